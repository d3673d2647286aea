//! Random states with nested collections have one key exactly if they are equal.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt::Debug;
use std::hash::Hash;

use fastrand::Rng;

use super::neighbours::{Inspector, Sets, large_numbers};
use super::{fingerprint, with_sets};

#[expect(clippy::disallowed_types, reason = "other people's models use it")]
type Set<T = u8> = stateright::util::HashableHashSet<T>;
#[expect(clippy::disallowed_types, reason = "other people's models use it")]
type Map<K, V> = stateright::util::HashableHashMap<K, V>;

/// A type with few random values, so that equal values and equal digests are frequent.
trait Random: Clone + Debug + Eq + Hash {
    fn random(rng: &mut Rng) -> Self;
}

impl Random for u8 {
    fn random(rng: &mut Rng) -> Self {
        rng.u8(..2)
    }
}

/// A plain number that equals the digest of a member of a set.
impl Random for u64 {
    fn random(rng: &mut Rng) -> Self {
        large_numbers(&Set::<u8>::from_iter([u8::random(rng)]))[0]
    }
}

impl<A: Random, B: Random> Random for (A, B) {
    fn random(rng: &mut Rng) -> Self {
        (A::random(rng), B::random(rng))
    }
}

/// Fills a collection with up to two members, which it inserts in random order.
macro_rules! random_collection {
    ($collection:ty, $member:ty, $($parameters:tt)*) => {
        impl<$($parameters)*> Random for $collection {
            fn random(rng: &mut Rng) -> Self {
                (0..rng.u8(..3)).map(|_| <$member>::random(rng)).collect()
            }
        }
    };
}

random_collection!(Vec<T>, T, T: Random);
random_collection!(Set<T>, T, T: Random);
random_collection!(BTreeSet<T>, T, T: Random + Ord);
random_collection!(Map<K, V>, (K, V), K: Random, V: Random);
random_collection!(BTreeMap<K, V>, (K, V), K: Random + Ord, V: Random);

/// Checks, on 3,000 random states, that `with_sets` gives two states the same key exactly if they
/// are equal, and that an `Inspector` flags unequal states that share a plain hash.
fn assert_exact<T: Random>() {
    let (mut keys, mut by_key, mut by_hash) = (HashMap::new(), HashMap::new(), HashMap::new());
    for seed in 0..3_000 {
        let state = T::random(&mut Rng::with_seed(seed));
        let key = with_sets(&state);
        assert_eq!(*by_key.entry(key).or_insert_with(|| state.clone()), state, "seed {seed}");
        assert_eq!(*keys.entry(state.clone()).or_insert(key), key, "seed {seed}: {state:?}");
        let first = &*by_hash.entry(fingerprint(&state)).or_insert_with(|| state.clone());
        let is_noticed = |state: &T| matches!(Inspector::default().inspect(state), Sets::Adjacent);
        assert!(*first == state || is_noticed(first) && is_noticed(&state), "{first:?} {state:?}");
    }
    assert!(by_hash.len() < by_key.len(), "the plain hash must confuse some of the states");
}

#[test]
fn a_known_timestamp_hides_no_adjacent_sets() {
    let mut inspector = Inspector::default();
    let state = |members: &[u8]| (1_u64 << 40, Set::from_iter(members.to_vec()), Set::<u8>::new());
    assert!(matches!(inspector.inspect(&state(&[])), Sets::Absent));
    assert!(matches!(inspector.inspect(&state(&[1])), Sets::Adjacent));
}

#[test]
fn two_states_have_one_key_exactly_if_they_are_equal() {
    assert_exact::<Vec<Set>>();
    assert_exact::<((Set, u8), (Set, Set))>();
    assert_exact::<((Map<u8, Set>, u8), Map<u8, (Set, Set)>)>();
    assert_exact::<(Map<u8, Set>, Set<(u8, (Set, Set))>)>();
    assert_exact::<(Set<Set>, Map<Set, Set>)>();
    assert_exact::<Map<u8, Map<u8, Vec<Set>>>>();
    assert_exact::<(BTreeMap<u8, Set>, (Set, BTreeSet<u8>))>();
    assert_exact::<(BTreeSet<Set>, Set)>();
    assert_exact::<Set<(BTreeMap<u8, Set>, Set)>>();
    assert_exact::<((u64, BTreeSet<u8>), (Set, Set))>();
}
