//! Fits the summary that `bisim` prints without arguments to the width of the terminal.

use crate::report::{fold, line};

/// The width of the summary's tables and paragraphs, in characters.
const WIDTH: usize = 100;

/// The arrangement of the summary.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Layout {
    /// Lines of up to `WIDTH` characters, for a pipe or a wide terminal.
    Wide,
    /// Tables of up to 80 characters, and text that is wrapped to the terminal.
    Narrow,
}

impl Layout {
    pub(super) fn of_stdout() -> Self {
        if line(&"-".repeat(WIDTH)).contains('\n') { Self::Narrow } else { Self::Wide }
    }

    /// Wraps each line of `text` that a narrow terminal would break. `indent` is that of the rest.
    pub(super) fn wrapped(self, text: &str, indent: usize) -> String {
        match self {
            Self::Wide => text.to_owned(),
            Self::Narrow => Vec::from_iter(text.split('\n').map(|it| fold(it, indent))).join("\n"),
        }
    }

    /// Returns a paragraph whose later lines begin with `indent` spaces.
    pub(super) fn paragraph(self, text: &str, indent: usize) -> String {
        match self {
            Self::Wide => text.to_owned(),
            Self::Narrow => self.wrapped(&text.replace(&format!("\n{:indent$}", ""), " "), indent),
        }
    }

    /// Returns a table, or in a narrow terminal two tables. Both then begin with the first `names`
    /// characters of each row, and the second has the columns from the character `second` on.
    pub(super) fn table(self, table: &str, names: usize, second: usize) -> String {
        if self == Self::Wide {
            return table.to_owned();
        }
        let parts = [names..second, second..usize::MAX].map(|columns| {
            let rows = table.lines().map(|row| {
                let kept =
                    row.chars().enumerate().filter(|(at, _)| *at < names || columns.contains(at));
                kept.map(|(_, it)| it).collect::<String>().trim_end().to_owned()
            });
            Vec::from_iter(rows).join("\n")
        });
        self.wrapped(&parts.join("\n\n"), names)
    }
}
