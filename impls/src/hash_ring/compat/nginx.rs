//! The ring of nginx's `hash KEY consistent`.

use alloc::vec::Vec;

use crc32fast::Hasher;

use super::continuum::Continuum;
use crate::hash_ring::TooManyPoints;
use crate::hash_ring::member::MOST_POINTS;

/// A ring that places keys as an nginx `upstream` block with `hash KEY consistent` does. A server
/// has 160 points for each unit of weight. Each point is the CRC-32 of its host, its port and its
/// previous point.
///
/// A server's name is the text of its `server` line: `10.0.0.1:443`, `backend`, `unix:/socket`.
///
/// Empty keys are an exception: nginx distributes such requests round-robin, while this ring sends
/// them all to one server. [Failover](Self::replicas) can differ too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Nginx<N> {
    servers: Vec<N>,
    continuum: Continuum,
}

impl<N: AsRef<str>> Nginx<N> {
    /// The number of points for each unit of weight.
    pub const POINTS: u64 = 160;

    /// Creates the ring from pairs of server and weight, in the order of the configuration.
    ///
    /// # Errors
    /// Returns an error if the ring would have more points than a
    /// [`HashRing`](crate::hash_ring::HashRing) allows.
    pub fn new(servers: impl IntoIterator<Item = (N, u32)>) -> Result<Self, TooManyPoints> {
        let (servers, weights): (Vec<_>, Vec<_>) = servers.into_iter().unzip();
        let points = weights.iter().map(|&weight| u64::from(weight) * Self::POINTS);
        let count = points.fold(0, u64::saturating_add);
        if count > MOST_POINTS {
            return Err(TooManyPoints { points: count });
        }
        let mut points = Vec::with_capacity(count as usize);
        for (server, (name, weight)) in servers.iter().zip(weights).enumerate() {
            let (host, port) = host_and_port(name.as_ref());
            let mut base = Hasher::new();
            [host.as_bytes(), &[0], port.as_bytes()].iter().for_each(|part| base.update(part));
            let mut point: u32 = 0;
            for _ in 0..u64::from(weight) * Self::POINTS {
                let mut hasher = base.clone();
                hasher.update(&point.to_le_bytes());
                point = hasher.finalize();
                points.push((point, server));
            }
        }
        let mut continuum = Continuum::of(points);
        // nginx keeps only one of several equal points.
        continuum.points.dedup_by_key(|(point, _)| *point);
        Ok(Self { servers, continuum })
    }

    /// Returns the server that owns `key`, or `None` if no server has points.
    pub fn node(&self, key: impl AsRef<[u8]>) -> Option<&N> {
        self.continuum.server(crc32fast::hash(key.as_ref())).map(|server| &self.servers[server])
    }

    /// Returns the distinct servers that follow `key` on the ring, starting with its owner. nginx
    /// tries them in this order when a server fails.
    ///
    /// However, nginx turns to round-robin after it has tried more than 20 points of unavailable
    /// servers, while this iterator stays on the ring. So the two differ for some keys if the
    /// failed servers have most of the weight, as the first has with the weights 20, 1 and 1.
    pub fn replicas(&self, key: impl AsRef<[u8]>) -> impl Iterator<Item = &N> {
        let servers = self.continuum.servers(crc32fast::hash(key.as_ref()));
        servers.map(|server| &self.servers[server])
    }

    /// Returns the points in ascending order, each with its server.
    pub fn points(&self) -> impl ExactSizeIterator<Item = (u32, &N)> {
        self.continuum.points.iter().map(|&(point, server)| (point, &self.servers[server]))
    }
}

/// Splits a server's name into the host and the port that nginx hashes. The port is the digits
/// after the last colon, or empty. A name that starts with `unix:`, in upper or lower case, is a
/// path without a port.
fn host_and_port(name: &str) -> (&str, &str) {
    if let Some((scheme, path)) = name.split_at_checked(5)
        && scheme.eq_ignore_ascii_case("unix:")
    {
        return (path, "");
    }
    match name.rsplit_once(':') {
        Some((host, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => (host, port),
        _ => (name, ""),
    }
}

#[cfg(test)]
mod tests {
    use super::{Nginx, TooManyPoints, host_and_port};

    #[test]
    fn names_are_split_as_nginx_splits_them() {
        let cases = [
            ("10.0.0.1:443", ("10.0.0.1", "443")),
            ("backend", ("backend", "")),
            ("[::1]:80", ("[::1]", "80")),
            ("[::1]", ("[::1]", "")),
            ("host:", ("host", "")),
            ("host:80x", ("host:80x", "")),
            ("unix:/run/a:80", ("/run/a:80", "")),
            ("UNIX:a", ("a", "")),
            ("é:1", ("é", "1")),
            ("", ("", "")),
        ];
        for (name, expected) in cases {
            assert_eq!(host_and_port(name), expected, "{name}");
        }
    }

    #[test]
    fn equal_points_are_there_once() {
        let ring = Nginx::new([("a:1", 1), ("a:1", 2), ("b:1", 0)]).unwrap();
        assert_eq!(ring.points().len(), 320);
        assert!(ring.points().is_sorted_by(|(one, _), (other, _)| one < other));
        assert_eq!(Nginx::<&str>::new([]).unwrap().node("key"), None);
        assert_eq!(Nginx::new([("b:1", 0)]).unwrap().node("key"), None);
    }

    #[test]
    fn a_ring_that_would_not_fit_is_refused() {
        let points = 160 * 2 * u64::from(u32::MAX);
        let heavy = [("a:1", u32::MAX), ("b:1", u32::MAX)];
        assert_eq!(Nginx::new(heavy), Err(TooManyPoints { points }));
    }

    #[test]
    fn the_next_server_is_the_one_without_the_first() {
        fails_over_along_the_ring([("a:1", 1), ("b:1", 1), ("c:1", 2)]);
    }

    #[test]
    fn failover_stays_on_the_ring_where_nginx_turns_to_round_robin() {
        fails_over_along_the_ring([("a:1", 20), ("b:1", 1), ("c:1", 1)]);
    }

    fn fails_over_along_the_ring(all: [(&str, u32); 3]) {
        let ring = Nginx::new(all).unwrap();
        for key in 0_u32..500 {
            let replicas: Vec<_> = ring.replicas(key.to_le_bytes()).copied().collect();
            let mut without = all.to_vec();
            for replica in &replicas {
                let ring = Nginx::new(without.clone()).unwrap();
                assert_eq!(ring.node(key.to_le_bytes()), Some(replica));
                without.retain(|(name, _)| name != replica);
            }
            assert!(without.is_empty(), "every server comes");
        }
    }
}
