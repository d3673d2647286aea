//! Each seeded bug of the hash ring differs from the model, and the counterexample names its rule.

mod killed;
mod ring;

macro_rules! test {
    ($copy:ident, $slug:literal) => {
        #[test]
        fn is_killed() {
            let answer = crate::ring::check(bisim_small_proofs::new_ring!($copy), <_>::default());
            crate::killed::by(&answer, &bisim_small_proofs::edits::RING, $slug);
        }
    };
}

bisim_small_proofs::hash_ring_copies!(test each with test);
