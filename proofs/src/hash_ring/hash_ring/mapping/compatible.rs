//! The rings of libketama and nginx in lockstep with the ring of [one key](super::one_key).
//!
//! A point of the model stands for the 160 points of one unit of weight. Its slot is the distance
//! from the key to the nearest of them. The libketama servers all have weight 1, because with
//! unequal weights libketama also moves keys between servers that did not change.

use std::sync::{LazyLock, OnceLock};

use bisim::hash_ring::compat::{Ketama, Nginx};
use bisim_models::hash_ring::ring::{Action, HashRing, State};
use proptest::prelude::Strategy;
use serde::{Deserialize, Serialize};

use super::ALLOWED;
use super::one_key::{KEY, OneKey};
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};
use crate::shared::sentences::weighs;

/// The name of each server, and the host and port that nginx hashes.
const SERVERS: [(&str, &str); 4] = [
    ("10.0.0.1:11211", "10.0.0.1\x0011211"),
    ("backend", "backend\0"),
    ("[::1]", "[::1]\0"),
    ("Unix:/run/cache:1", "/run/cache:1\0"),
];
/// The number of points on the ring per unit of weight.
const POINTS: usize = 160;
/// The number of distinct keys from which a test case draws its key.
const KEYS: u32 = 1 << 11;

/// A mutant's lookup, which finds the owner of a hash among sorted points.
pub(in super::super) type Search = fn(&[(u32, u8)], u32) -> Option<u8>;

/// An operation that sets a server's weight, or removes the server if `weight` is `None`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) struct Configure {
    node: u8,
    weight: Option<u8>,
}

/// The program whose key placement a ring reproduces.
#[derive(Clone, Copy)]
enum Program {
    Ketama,
    Nginx,
}

/// A position on the ring, and the bytes that were hashed to get it.
type Point = (u32, Vec<u8>);

/// The points of each server at its largest weight, for each program.
static DEFINED: LazyLock<[Vec<Point>; 2]> = LazyLock::new(|| {
    let ketama = SERVERS.iter().flat_map(|(name, _)| {
        (0..POINTS).map(move |point| {
            let key = format!("{name}-{}", point / 4).into_bytes();
            (word(&key, point % 4), key)
        })
    });
    let nginx = SERVERS.iter().flat_map(|(_, address)| {
        (0..2 * POINTS).scan(0_u32, |point, _| {
            let key = [address.as_bytes(), &point.to_le_bytes()].concat();
            *point = crc32fast::hash(&key);
            Some((*point, key))
        })
    });
    [ketama.collect(), nginx.collect()]
});

fn word(key: &[u8], number: usize) -> u32 {
    (u128::from_le_bytes(md5::compute(key).0) >> (32 * number)) as u32
}

impl Program {
    fn heaviest(self) -> u8 {
        match self {
            Self::Ketama => 1,
            Self::Nginx => 2,
        }
    }

    fn hash(self, key: &[u8]) -> u32 {
        match self {
            Self::Ketama => word(key, 0),
            Self::Nginx => crc32fast::hash(key),
        }
    }
}

/// A server, as an index into `SERVERS`.
struct Server(u8);

impl AsRef<str> for Server {
    fn as_ref(&self) -> &str {
        SERVERS[usize::from(self.0)].0
    }
}

/// A ring of the library. It is immutable, so each configuration is built once and cached.
enum Shipped {
    Ketama(Ketama<Server>),
    Nginx(Nginx<Server>),
}

impl Shipped {
    fn of(program: Program, weights: &[Option<u8>]) -> &'static Self {
        const CONFIGURATIONS: usize = 4_usize.pow(SERVERS.len() as u32);
        static BUILT: [[OnceLock<Shipped>; CONFIGURATIONS]; 2] =
            [const { [const { OnceLock::new() }; _] }; _];
        let digits = weights.iter().map(|weight| weight.map_or(0, |weight| weight + 1));
        let number = digits.fold(0, |number, digit| 4 * number + usize::from(digit));
        let members = (0..).zip(weights);
        let members = members.filter_map(|(node, weight)| Some((Server(node), (*weight)?.into())));
        BUILT[program as usize][number].get_or_init(|| match program {
            Program::Ketama => Self::Ketama(Ketama::new(members)),
            Program::Nginx => Self::Nginx(Nginx::new(members).expect("the weights are small")),
        })
    }
}

/// A check of one key's owner in a libketama or nginx ring against the model.
pub(in super::super) struct Compatible {
    program: Program,
    search: Option<Search>,
    key: Vec<u8>,
    ring: OneKey,
}

impl Compatible {
    /// Returns the node of `configure`, and the weight that the program gives it.
    fn resolved(&self, configure: &Configure) -> (u8, Option<u8>) {
        let node = configure.node % SERVERS.len() as u8;
        let weight = match self.program {
            Program::Ketama => configure.weight.map(|_| 1),
            Program::Nginx => configure.weight.map(|weight| weight.min(self.program.heaviest())),
        };
        (node, weight)
    }

    /// Returns the key's owner and replicas in the library's ring, as actions for the model.
    fn look_ups(&self) -> [Action; 2] {
        let weights = &self.ring.state.weights;
        // Take only as many replicas as exist, since asking for more would scan the whole ring.
        let servers = weights.iter().filter(|weight| **weight > Some(0)).count();
        macro_rules! ask {
            ($ring:ident) => {{
                let node = match self.search {
                    None => $ring.node(&self.key).map(|server| server.0),
                    Some(search) => {
                        let points = $ring.points().map(|(point, server)| (point, server.0));
                        search(&points.collect::<Vec<_>>(), self.program.hash(&self.key))
                    }
                };
                (node, $ring.replicas(&self.key).take(servers).map(|server| server.0).collect())
            }};
        }
        let (node, nodes) = match Shipped::of(self.program, weights) {
            Shipped::Ketama(ring) => ask!(ring),
            Shipped::Nginx(ring) => ask!(ring),
        };
        [Action::LookUp { key: KEY, node }, Action::PreferenceList { key: KEY, nodes }]
    }
}

impl Sequential for Compatible {
    type Model = HashRing;
    type Operation = Configure;
    type Bug = Search;

    const SYSTEM_NAME: &'static str = "compatible rings";
    const SAMPLED: &'static str =
        "one key in the rings of libketama and nginx, 4 servers, up to 60 changes";
    const CHECKS: &'static [&'static str] = &[ALLOWED];

    fn bounds() -> impl Strategy<Value = Bounds> {
        (0..=1_u32, 0..KEYS).prop_map(|(nginx, key)| bounds([("nginx", nginx), ("key", key)]))
    }

    fn operations() -> impl Strategy<Value = Configure> {
        let drawn = (0..SERVERS.len() as u8, 0..=3_u8);
        drawn.prop_map(|(node, weight)| Configure { node, weight: weight.checked_sub(1) })
    }

    /// Starts a test case. Low key numbers select the bytes of a point, to test exact hits.
    fn begin(bounds: &Bounds, search: Option<Search>, _: Option<&'static str>) -> Option<Self> {
        let [nginx, key] = values(bounds, [("nginx", 0..=1), ("key", 0..=KEYS)])?;
        let program = if nginx == 1 { Program::Nginx } else { Program::Ketama };
        let points = &DEFINED[program as usize];
        let key = points.get(key as usize).map_or(format!("key {key}").into(), |it| it.1.clone());
        let hash = program.hash(&key);
        let nearest = |unit: &[Point]| unit.iter().map(|point| point.0.wrapping_sub(hash)).min();
        let slots = points.chunks(POINTS).filter_map(nearest).map(u64::from).collect();
        let name = if nginx == 1 { "nginx" } else { "ketama" };
        let file = format!("impls/src/hash_ring/compat/{name}.rs");
        let subject = format!("{name}'s ring ({file}), key \"{}\"", key.escape_ascii());
        Some(Self { program, search, key, ring: OneKey::new(subject, program.heaviest(), slots) })
    }

    fn state(&self) -> &State {
        &self.ring.state
    }

    fn sentence(&self, configure: &Configure) -> Option<String> {
        let (node, weight) = self.resolved(configure);
        Some(format!("{}, and the caller looks up its key", weighs("node", node, weight)))
    }

    fn take(&mut self, configure: &Configure) -> Result<Vec<usize>, Failed> {
        let (node, weight) = self.resolved(configure);
        let mut classes = self.ring.take(self.ring.change(node, weight))?;
        classes.extend(self.ring.take(self.look_ups())?);
        Ok(classes)
    }
}
