//! Reads the reason for a test's failure from the panics that it has printed.

/// A panic as the standard library prints it.
struct Panic<'a> {
    /// The file, the line and the column.
    place: &'a str,
    message: &'a str,
}

impl<'a> Panic<'a> {
    /// Parses the text that follows "panicked at".
    fn parse(text: &'a str) -> Option<Self> {
        let (place, rest) = text.split_once(":\n")?;
        let message = rest.split("note: run with").next()?.split("\nthread '").next()?.trim();
        Some(Self { place, message })
    }

    /// Returns the place from the root of the clone, if it is in a pair's model or code. A test
    /// includes those two files through its parent folders.
    fn place_in_pair(&self) -> Option<&'a str> {
        let (_, place) = self.place.rsplit_once("../")?;
        ["models/", "impls/"].iter().any(|folder| place.starts_with(folder)).then_some(place)
    }
}

/// Returns the message of a test's last panic. The earlier ones belong to cases before shrinking.
/// If the model or the code has panicked, the result ends with that place.
pub(crate) fn failure(stderr: &str) -> Option<String> {
    let panics: Vec<_> = stderr.split(" panicked at ").skip(1).filter_map(Panic::parse).collect();
    let last = panics.last()?.message;
    let shrunk = last.strip_prefix("Test failed: ");
    let text = match shrunk {
        // The numbered steps say more than the input from which they came.
        Some(why) if why.starts_with("counterexample") => {
            why.split(".\nminimal failing input").next()?.to_owned()
        }
        Some(why) => format!("counterexample: the code panics: {why}"),
        None if last.starts_with("the sample is vacuous") => {
            format!("{last}. If you have set PROPTEST_CASES, raise it.")
        }
        None => last.to_owned(),
    };

    // Shrinking may have left a panic behind, and ended at another failure. A search does not
    // shrink, but its last panic only says that one of its threads has failed.
    let causes = panics.iter().rev().filter(|it| shrunk.is_none() || text.contains(it.message));
    Some(match causes.filter_map(|it| Some((it.place_in_pair()?, it.message))).next() {
        Some((place, message)) if text.contains(message) => {
            format!("{text}\nthe panic is at {place}")
        }
        Some((place, message)) => format!("{message}\nthe panic is at {place}"),
        None => text,
    })
}

#[cfg(test)]
mod tests {
    use super::failure;

    const OVERFLOW: &str = "thread 'a' panicked at proofs/../impls/a.rs:7:9:\noverflow\n\n";

    fn after_overflow(message: &str) -> Option<String> {
        failure(&format!("{OVERFLOW}thread 'a' panicked at proofs/a.rs:2:2:\n{message}\n"))
    }

    #[test]
    fn a_failure_is_the_shrunk_counterexample() {
        let last = "Test failed: counterexample:\n   1  a step\nwrong.\nminimal failing input: 1";
        assert_eq!(after_overflow(last).unwrap(), "counterexample:\n   1  a step\nwrong");
        assert_eq!(failure("killed"), None);
    }

    #[test]
    fn a_panic_of_the_pair_has_its_place() {
        for last in [
            "Test failed: counterexample:\nthis step panics: overflow.\nminimal failing input: 1",
            "Test failed: overflow",
            "a thread of the search has failed",
        ] {
            let text = after_overflow(last).unwrap();
            assert!(text.ends_with("overflow\nthe panic is at impls/a.rs:7:9"), "{text}");
        }
    }
}
