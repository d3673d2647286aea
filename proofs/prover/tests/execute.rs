//! Executing a specification: the meaning of formulas, guards and updates.

use bisim_prover::Universe;

use super::{LOCK, edited, spec};

/// A specification whose transition gives `r` the value of `formula`.
fn assigning(formula: &str) -> String {
    format!(
        "sort s
         immutable constant a: s
         immutable relation le(s, s)
         mutable relation r(s, s)
         init r(X, Y) <-> le(X, Y)
         definition above(x: s) = exists Y. le(x, Y) & Y != x
         transition step(p: s) modifies r forall X, Y. new(r(X, Y)) <-> ({formula})
         safety r(a, a)"
    )
}

#[test]
fn updates_compute_their_formulas() {
    type Meaning = fn(usize, usize) -> bool;
    let cases: [(&str, Meaning); 14] = [
        ("r(Y, X)", |x, y| y <= x),
        ("!r(X, Y)", |x, y| x > y),
        ("r(X, Y) & r(Y, X)", |x, y| x == y),
        ("r(X, Y) | X = p & Y = a", |x, y| x <= y || (x, y) == (1, 0)),
        ("r(X, Y) <-> X = p", |x, y| (x <= y) == (x == 1)),
        ("if X = p then Y = a else r(X, Y)", |x, y| if x == 1 { y == 0 } else { x <= y }),
        ("if X = p then false else Y = a | true", |x, _| x != 1),
        ("X = a -> Y = a -> false", |x, y| (x, y) != (0, 0)),
        ("| & X = a & Y = a | & X = p", |x, y| (x, y) == (0, 0) || x == 1),
        ("exists Z. r(X, Z) & r(Z, Y) & distinct(X, Y, Z)", |x, y| x + 2 <= y),
        ("forall Z. r(X, Z) -> r(Y, Z)", |x, y| y <= x),
        ("forall X. r(X, Y)", |_, y| y == 2),
        ("above(Y)", |_, y| y < 2),
        ("let z = X in exists X. ~r(z, X)", |x, _| x > 0),
    ];
    for (formula, meaning) in cases {
        let spec = spec(&assigning(formula));
        let universe = Universe::new(&spec, &[("s", 3)]).unwrap();
        let before = universe.order("le").unwrap().start().unwrap();
        let mut after = before.clone();
        after.fire("step", &[1]).unwrap();
        assert_eq!(after.agrees("r", |[x, y]| meaning(x, y)), Ok(()), "{formula}");
        assert_eq!(before.agrees("r", |[x, y]| x <= y), Ok(()), "a clone keeps its state");
        assert_eq!(after.check_invariants().is_ok(), meaning(0, 0), "{formula}");
    }
}

#[test]
fn a_shadow_takes_only_enabled_transitions() {
    let spec = spec(LOCK);
    let mut shadow = Universe::new(&spec, &[("client", 2)]).unwrap().start().unwrap();
    shadow.fire("send", &[1]).unwrap();
    assert_eq!(shadow.fire("send", &[0]), Err("send(0): the guard free is false".into()));
    for (name, arguments) in [("receive", &[2][..]), ("receive", &[]), ("take", &[1])] {
        assert!(shadow.fire(name, arguments).is_err(), "{name}{arguments:?}");
    }
    assert_eq!(shadow.take_fired(), ["send"]);
    assert_eq!(shadow.find("grant", &[]), Ok([1]));
    let difference = shadow.agrees("grant", |[_]| false).unwrap_err();
    assert_eq!(difference, "grant(1) is true in the specification, not false");
}

#[test]
fn a_shadow_ignores_no_axiom_init_or_constraint() {
    for (from, to, error) in [
        ("init free", "axiom [one] forall A: client, B. A = B", "one is false"),
        ("init free", "init [some] exists C. holds(C)", "some is false"),
        ("!new(free)", "(new(free) | free)", "only guards and updates"),
        ("!new(free)", "!new(free) & new(free)", "only guards and updates"),
    ] {
        let spec = spec(&edited(from, to));
        let shadow = Universe::new(&spec, &[("client", 2)]).unwrap().start();
        let found = shadow.and_then(|mut shadow| shadow.fire("send", &[0])).unwrap_err();
        assert!(found.contains(error), "{to}: {found}");
    }
}
