//! The two questions about a file, their answers, and the report that gives both.

use std::{fmt, panic, thread};

use bisim_conformance::Verdict;

/// A question about a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// Does the file keep the algorithm's properties? Only this question can call a change wrong.
    Properties,
    /// Does the file take the model's steps? A safe variant may not.
    Steps,
}

/// The result of a check.
#[derive(Clone, Debug)]
#[must_use = "call `assert_holds`, or the test passes whatever the check has found"]
pub enum Answer {
    /// The check found no violation. The text gives its bounds.
    Holds(String),
    /// The check found a violation. The text is the counterexample.
    Violated(String),
    /// The check was vacuous, or grew too large. The text says why.
    Undecided(String),
}

impl Answer {
    /// Prints the answer, and fails the test unless the check holds.
    #[track_caller]
    pub fn assert_holds(&self) {
        assert!(matches!(self, Self::Holds(_)), "{self}");
        println!("{self}");
    }

    /// Like [`assert_holds`](Self::assert_holds), for a further check of a file's steps. A failure
    /// is a [`Report`], which calls `properties` for its other answer.
    #[track_caller]
    pub fn assert_steps_hold(self, file: &'static str, properties: impl FnOnce() -> Self) {
        match self {
            Self::Holds(text) => println!("{text}"),
            steps => Report { file, properties: properties(), steps }.assert_holds(),
        }
    }

    /// Returns the answer to a sample that found no violation, but missed these situations.
    pub fn unless_vacuous(summary: String, missed: &[&str]) -> Self {
        match missed {
            [] => Self::Holds(summary),
            _ => Self::Undecided(format!(
                "vacuous: no case has reached {missed:?}. If you set PROPTEST_CASES, raise it."
            )),
        }
    }
}

impl From<&bisim_conformance::Report> for Answer {
    fn from(report: &bisim_conformance::Report) -> Self {
        match report.verdict() {
            Verdict::Holds => Self::Holds(report.to_string()),
            Verdict::Violated => Self::Violated(report.to_string()),
            _ => Self::Undecided(report.to_string()),
        }
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Holds(text) => write!(f, "Yes, within these bounds:\n{text}"),
            Self::Violated(text) => write!(f, "No.\n{text}"),
            Self::Undecided(text) => write!(f, "Undecided.\n{text}"),
        }
    }
}

/// The answers to both questions about a file.
#[derive(Debug)]
#[must_use = "call `assert_holds`, or the test passes whatever the checks have found"]
pub struct Report {
    /// The name of the file, without `.rs`.
    pub file: &'static str,
    /// The answer to [`Question::Properties`].
    pub properties: Answer,
    /// The answer to [`Question::Steps`].
    pub steps: Answer,
}

impl Report {
    /// Asks both questions at the same time.
    pub fn new(file: &'static str, ask: impl Fn(Question) -> Answer + Sync) -> Self {
        thread::scope(|scope| {
            let steps = scope.spawn(|| ask(Question::Steps));
            let properties = ask(Question::Properties);
            let steps = steps.join().unwrap_or_else(|why| panic::resume_unwind(why));
            Self { file, properties, steps }
        })
    }

    /// Asks about a file that uses threads. The check of its steps also asserts the properties, in
    /// the same schedules. So the properties need a check of their own only if that one fails.
    pub fn of_threads(file: &'static str, ask: impl Fn(Question) -> Answer) -> Self {
        let steps = ask(Question::Steps);
        let both_hold = matches!(steps, Answer::Holds(_));
        let properties = if both_hold { steps.clone() } else { ask(Question::Properties) };
        Self { file, properties, steps }
    }

    /// Prints the report, and fails the test unless both answers are yes.
    #[track_caller]
    pub fn assert_holds(&self) {
        let answers = (&self.properties, &self.steps);
        assert!(matches!(answers, (Answer::Holds(_), Answer::Holds(_))), "{self}");
        println!("{self}");
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { file, properties, steps } = self;
        let command = format!(" cargo test --release --test {file}\n");
        let text = |answer| format!("{answer}\n").replace(" cargo test\n", &command);
        // A step that differs has broken a rule only if it does harm.
        let steps_text = match properties {
            Answer::Violated(_) => text(steps),
            _ => text(steps).replace("broken rule:", "the model's rule for this step:"),
        };
        writeln!(f, "Does {file}.rs keep its properties? {}", text(properties))?;
        write!(f, "Does {file}.rs take the model's steps? {steps_text}")?;
        if let (Answer::Holds(_), Answer::Violated(_) | Answer::Undecided(_)) = (properties, steps)
        {
            write!(
                f,
                "\nNo property is violated, so your change may be a safe variant that the model \
                 does not have.\nTo test the properties alone, run: \
                 cargo test --release --test small_properties {file}"
            )?;
        }
        Ok(())
    }
}
