//! The ring of libketama, with which memcached clients assign keys to servers.

use alloc::format;
use alloc::vec::Vec;

use super::continuum::Continuum;

/// A ring that places keys as libketama does (Richard Jones, Last.fm, 2007). Each digest
/// `md5("name-k")` gives four 32-bit points, and a server of average weight has 40 digests.
///
/// A server's name is its address with its port, `10.0.1.1:11211`.
///
/// The number of digests is rounded down, as in libketama. So a server with less than a fortieth of
/// the average weight gets no points and no keys, and is not among the [replicas](Self::replicas):
///
/// ```
/// let ring = bisim::hash_ring::compat::Ketama::new([("a:1", 1024), ("b:1", 1024), ("c:1", 5)]);
/// assert!(ring.points().all(|(_, server)| *server != "c:1"));
/// ```
///
/// The weighted modes of libmemcached and twemproxy differ from libketama in two ways. They omit
/// the port from the name if it is 11211, and hash `10.0.1.1-0`; to match them, pass the name
/// without that port. They also compute the number of digests with another floating-point
/// precision: with 25 servers of equal weight, each has 39 digests there and 40 here.
///
/// A pool of twemproxy also needs `hash: md5`, because it hashes keys differently by default.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ketama<N> {
    servers: Vec<N>,
    continuum: Continuum,
}

impl<N: AsRef<str>> Ketama<N> {
    /// Creates the ring from pairs of server and weight, in the order of the configuration.
    pub fn new(servers: impl IntoIterator<Item = (N, u32)>) -> Self {
        let (servers, weights): (Vec<_>, Vec<_>) = servers.into_iter().unzip();
        let total: u64 = weights.iter().map(|&weight| u64::from(weight)).sum();
        let mut points = Vec::new();
        for (server, (name, weight)) in servers.iter().zip(weights).enumerate() {
            for digest in 0..digests(weight, total, servers.len()) {
                let words = words(format!("{}-{digest}", name.as_ref()).as_bytes());
                points.extend(words.map(|word| (word, server)));
            }
        }
        Self { servers, continuum: Continuum::of(points) }
    }

    /// Returns the server that owns `key`, or `None` if no server has points.
    pub fn node(&self, key: impl AsRef<[u8]>) -> Option<&N> {
        let [hash, ..] = words(key.as_ref());
        self.continuum.server(hash).map(|server| &self.servers[server])
    }

    /// Returns the distinct servers that follow `key` on the ring, starting with its owner. If a
    /// server fails, try the next one.
    pub fn replicas(&self, key: impl AsRef<[u8]>) -> impl Iterator<Item = &N> {
        let [hash, ..] = words(key.as_ref());
        self.continuum.servers(hash).map(|server| &self.servers[server])
    }

    /// Returns the points in ascending order, each with its server.
    pub fn points(&self) -> impl ExactSizeIterator<Item = (u32, &N)> {
        self.continuum.points.iter().map(|&(point, server)| (point, &self.servers[server]))
    }
}

/// Returns the MD5 digest of `bytes` as four little-endian words.
fn words(bytes: &[u8]) -> [u32; 4] {
    let md5::Digest(digest) = md5::compute(bytes);
    let (words, _) = digest.as_chunks();
    core::array::from_fn(|word| u32::from_le_bytes(words[word]))
}

/// Returns the number of digests for a server of this `weight`, among `servers` servers whose
/// weights add up to `total`. The average is about 40.
///
/// The floating-point operations and their order are libketama's, including its rounding: with 61
/// servers of equal weight, each has 39 digests.
fn digests(weight: u32, total: u64, servers: usize) -> u32 {
    let share = weight as f32 / total as f32;
    // The cast to `u32` acts as libketama's `floorf`. If all weights are 0, it turns NaN into 0.
    (f64::from(share) * 40.0 * f64::from(servers as f32)) as f32 as u32
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::{Ketama, digests, words};

    /// The figures are those of the same expression in C.
    #[test]
    fn digests_are_counted_in_floats() {
        for servers in 1..=200 {
            let expected = if [61, 122].contains(&servers) { 39 } else { 40 };
            assert_eq!(digests(600, servers as u64 * 600, servers), expected, "{servers} servers");
        }
        let others = [(1, 4, 2, 20), (3, 4, 2, 60), (600, 3500, 8, 54), (7, 100, 13, 36)];
        for (weight, total, servers, expected) in others {
            assert_eq!(digests(weight, total, servers), expected);
        }
        assert_eq!(digests(0, 0, 1), 0);
    }

    #[test]
    fn points_are_the_words_of_the_digests() {
        let ring = Ketama::new([("10.0.1.1:11211", 600), ("10.0.1.2:11211", 600)]);
        assert_eq!(ring.points().len(), 2 * 160);
        assert!(ring.points().map(|(point, _)| point).is_sorted());
        for word in words(b"10.0.1.2:11211-39") {
            assert!(ring.points().any(|point| point == (word, &"10.0.1.2:11211")));
        }
    }

    #[test]
    fn a_key_goes_to_the_first_point_at_or_after_its_first_word() {
        let ring = Ketama::new([("a:1", 1), ("b:1", 1), ("c:1", 2)]);
        for key in 0..2000 {
            let key = format!("key{key}");
            let [hash, ..] = words(key.as_bytes());
            let at_or_after = ring.points().find(|(point, _)| *point >= hash);
            let expected = at_or_after.or(ring.points().next()).map(|(_, server)| server);
            assert_eq!(ring.node(&key), expected);
            let replicas: Vec<_> = ring.replicas(&key).collect();
            assert_eq!(replicas.first().copied(), expected);
            assert_eq!(replicas.iter().collect::<BTreeSet<_>>().len(), 3);
            assert_eq!(replicas.len(), 3);
        }
        assert_eq!(Ketama::<&str>::new([]).node("key"), None);
        assert_eq!(Ketama::new([("a:1", 0)]).node("key"), None);
    }
}
