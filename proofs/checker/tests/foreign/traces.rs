//! A printed trace has every counterexample, and the whole change of each step.

use bisim_checker::Check;
use stateright::Property;

use super::{Small, counter};

#[test]
fn a_search_that_goes_on_prints_every_counterexample_once() {
    let mut model = counter(9).always(|_, &n| n < 4);
    model.properties.push(Property::always("tiny", |_, &n| n < 2));
    model.properties.push(Property::always("not four", |_, &n| n != 4));
    let text = Check::of(model).keep_going().run().to_string();
    assert!(text.contains("shortest trace that violates safe, not four: 4 steps"), "{text}");
    assert!(text.contains("shortest trace that violates tiny: 2 steps"), "{text}");
    assert_eq!(text.matches("0→1").count(), 2, "{text}");
    assert!(text.ends_with("violated: tiny; safe; not four"), "{text}");
}

#[test]
fn a_counterexample_ends_with_its_whole_last_state() {
    let model = Small::new((0, vec![5, 7]), |(count, rest), _| Some((count + 1, rest.clone())));
    let text = Check::of(model.always(|_, state| state.0 < 2)).run().to_string();
    assert!(text.contains("\n  last state: [2,[5,7]]\n"), "{text}");
}

#[test]
fn a_step_shows_its_whole_change() {
    let model = Small::new((vec![5, 7, 7], None), |_, _| Some((vec![7, 9], Some(None::<u8>))));
    let text = Check::of(model.always(|_, state| state.1.is_none())).run().to_string();
    assert!(text.contains("0: [5,7,7]→[7,9], 1: –→Some(–)"), "{text}");
}
