//! A report tells a harmful change from a variant that only differs from the model.

use std::panic;

use bisim_small_harness::{Report, Sampling, check_mutex};

macro_rules! reports {
    ($(($module:ident, $slug:literal, $path:literal))*) => {
        $(#[allow(warnings, clippy::all, clippy::restriction)] #[path = $path] mod $module;)*

        /// Returns the report on a change of the mutex.
        fn report(slug: &str, sampling: Sampling) -> Report {
            Report::of_threads("mutex", |question| match slug {
                $($slug => check_mutex!($module, question, sampling),)*
                _ => panic!("the change `{slug}` does not apply"),
            })
        }
    };
}

bisim_small_proofs::mutex_changes!(reports);

/// Returns the text with which a report fails its test.
fn failure(slug: &str, sampling: Sampling) -> String {
    let report = report(slug, sampling);
    assert!(panic::catch_unwind(|| report.assert_holds()).is_err(), "{report}");
    report.to_string()
}

#[test]
fn a_safe_variant_fails_without_being_called_wrong() {
    let text = failure("drepper-unlock", Sampling::default());
    assert!(text.contains("may be a safe variant") && text.contains("the model expects"), "{text}");
    assert!(text.ends_with("cargo test --release --test small_properties mutex"), "{text}");
    assert!(!text.contains("broken rule"), "{text}");
}

#[test]
fn a_bug_shows_its_harm_and_its_rule() {
    let text = failure("two-holders", Sampling::default());
    assert!(
        text.contains("both in the critical section") && text.contains("broken rule"),
        "{text}"
    );
    assert!(!text.contains("safe variant"), "{text}");
}

#[test]
fn a_bounded_spin_still_reaches_every_action_of_the_model() {
    report("spins-first", Sampling::default()).assert_holds();
}

#[test]
fn a_vacuous_check_names_the_actions_that_it_has_missed() {
    let text = failure("spins-first", Sampling { seed: 0, cases: 1.try_into().ok() });
    assert!(text.contains("vacuous") && text.contains("\"Sleep\""), "{text}");
}
