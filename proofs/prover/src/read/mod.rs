//! Reads a `.pyv` file: tokens, syntax, names and sorts.

mod declare;
mod derived;
mod lexer;
mod parser;
mod resolve;
mod syntax;

use std::fmt;

use crate::{Specification, Statement};

/// The size of the largest specification.
const MAX_BYTES: usize = 1 << 20;

/// An error from [`Specification::read`]: the text is invalid, or uses an unsupported construct.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReadError {
    /// The line number of the error, starting at 1.
    pub line: usize,
    /// The column of the error, counted in characters and starting at 1.
    pub column: usize,
    /// A description of the error, usually with advice on how to fix it.
    pub message: String,
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: {}", self.line, self.column, self.message)
    }
}

impl std::error::Error for ReadError {}

type Read<T> = Result<T, ReadError>;

impl Specification {
    /// Parses the text of a `.pyv` file (mypyvy's language), and checks its names and sorts.
    ///
    /// # Errors
    /// Returns the first error or unsupported construct found, with its position. A text that is
    /// larger than 1 MiB, or has no `safety` or `invariant` declaration, is also an error.
    pub fn read(text: &str) -> Result<Self, ReadError> {
        let refuse = |message: &str| Err(ReadError { line: 1, column: 1, message: message.into() });
        if text.len() > MAX_BYTES {
            return refuse("the file is larger than 1 MiB, the limit for a specification");
        }
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
        let tokens = lexer::tokens(&text)?;
        let mut specification = declare::specification(&parser::parse(&tokens)?)?;
        if specification.invariants.is_empty() && specification.safety.is_empty() {
            return refuse("there is nothing to prove: add a `safety` or an `invariant`");
        }
        specification.statement = Statement {
            theorem: paragraph(&text, "Theorem:"),
            assumes: paragraph(&text, "Assumes:"),
            leaves_out: paragraph(&text, "Leaves out:"),
        };
        Ok(specification)
    }
}

/// The paragraph of comments that begins with `heading`, as one line.
fn paragraph(text: &str, heading: &str) -> Option<String> {
    let mut comments = text.lines().map(|line| line.trim().strip_prefix('#').unwrap_or("").trim());
    let first = comments.find_map(|comment| comment.strip_prefix(heading))?;
    let lines = std::iter::once(first).chain(comments.take_while(|comment| !comment.is_empty()));
    let words: Vec<_> = lines.flat_map(str::split_whitespace).collect();
    Some(words.join(" "))
}
