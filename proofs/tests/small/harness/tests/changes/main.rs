//! The tests of properties pass every correct variant of the small files, and fail every bug.
//!
//! Only the full suite builds this program, because it compiles a copy of a file for each change.

#[expect(dead_code, reason = "only the build script of `bisim-small-proofs` applies the changes")]
mod list;
mod reports;
mod sizes;

use bisim_small_harness::Question::Properties;
use bisim_small_harness::{
    Answer, check_counter, check_hash_ring, check_mutex, check_paxos, check_raft, check_thread_pool,
};

/// The seeded edits that keep every property, each with the reason.
const HARMLESS: [(&str, &str); 3] = [
    ("sleeps-without-a-mark", "No thread ever sleeps, so the mutex has become a spin lock."),
    ("ignores-refusal", "Each proposal still has a higher ballot, so the proposer catches up."),
    ("strictly-after", "The ring is the same with every point moved back by one position."),
];

/// Checks the answer for a seeded edit or a change of a file.
fn verify(file: &str, slug: &str, answer: &Answer) {
    println!("{answer}");
    let change = list::of(file).iter().find(|change| change.slug == slug);
    match (change, HARMLESS.iter().any(|(harmless, _)| *harmless == slug)) {
        (Some(change), _) => {
            assert!(answer.to_string().contains(change.answer), "{}", change.answer)
        }
        (None, true) => answer.assert_holds(),
        (None, false) => assert!(matches!(answer, Answer::Violated(_)), "the bug has survived"),
    }
}

/// Defines a module with the tests of each seeded edit and each change of a file.
macro_rules! tests {
    ($file:ident, $copies:ident, $changes:ident, $check:ident $(, $question:ident)?) => {
        mod $file {
            macro_rules! test {
                ($copy:ident, $slug:literal) => {
                    fn verify(seed: u64) {
                        let sampling = bisim_small_harness::Sampling { seed, cases: None };
                        let answer = crate::$check!($copy, $(crate::$question,)? sampling);
                        crate::verify(stringify!($file), $slug, &answer);
                    }

                    #[test]
                    fn gets_its_verdict() {
                        verify(0);
                    }

                    #[test]
                    #[ignore = "twenty samples that share no case"]
                    fn deep_seeds() {
                        (1..=20).for_each(|number| verify(number * 1_000_000));
                    }
                };
            }
            bisim_small_proofs::$copies!(test each with test);
            bisim_small_proofs::$changes!(test each with test);
        }
    };
}

tests!(mutex, mutex_copies, mutex_changes, check_mutex, Properties);
tests!(counter, counter_copies, counter_changes, check_counter, Properties);
tests!(thread_pool, thread_pool_copies, thread_pool_changes, check_thread_pool, Properties);
tests!(paxos, paxos_copies, paxos_changes, check_paxos);
tests!(raft, raft_copies, raft_changes, check_raft);
tests!(hash_ring, hash_ring_copies, hash_ring_changes, check_hash_ring);
