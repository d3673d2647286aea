//! A change to one pair of the tour, and the result that the pair's tests must then give.

/// Pairs of an old and a new text, applied in order. Each old text occurs exactly once in its file.
pub(crate) type Replacements = &'static [(&'static str, &'static str)];

/// A seeded bug or a correct variant, such as
/// `case("counter", "stops early", Violates("…")).model(&[("<= limit", "< limit")])`.
#[derive(Clone, Copy)]
pub(crate) struct Case {
    /// The name of the pair's three files, without `.rs`.
    pub(crate) pair: &'static str,
    pub(crate) name: &'static str,
    pub(crate) expected: Expected,
    pub(crate) model: Replacements,
    pub(crate) code: Replacements,
    pub(crate) test: Replacements,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Expected {
    /// The property test and the scripts pass. The search passes too, which is tested unless the
    /// case changes the code and not the model.
    Passes,
    /// The search of the model prints `"PROPERTY" counterexample` for this property.
    Violates(&'static str),
    /// On at least four of five seeds, the property test prints `counterexample`, numbered steps
    /// and this text, which may be empty.
    Fails(&'static str),
    /// The test with this name, such as a script, fails and prints this text.
    Harms(&'static str, &'static str),
}

/// Returns a case that has no replacements yet.
pub(crate) const fn case(pair: &'static str, name: &'static str, expected: Expected) -> Case {
    Case { pair, name, expected, model: &[], code: &[], test: &[] }
}

impl Case {
    pub(crate) const fn model(self, model: Replacements) -> Self {
        Self { model, ..self }
    }

    pub(crate) const fn code(self, code: Replacements) -> Self {
        Self { code, ..self }
    }

    pub(crate) const fn test(self, test: Replacements) -> Self {
        Self { test, ..self }
    }
}
