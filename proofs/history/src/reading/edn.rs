//! A reader of EDN (edn-format.org) as Clojure prints it.
//!
//! The reader also parses JSON, which it treats as EDN with colons and `null`. `serde_json` only
//! validates the syntax, because it would round numbers. Its `arbitrary_precision` feature avoids
//! that, but would affect every crate in a user's build.

use serde::de::IgnoredAny;

use crate::budget::Budget;
use crate::datum::Datum;
use crate::reading::number::number;

/// The maximum nesting depth of a value.
const DEPTH: usize = 64;
const BAD_ESCAPE: &str = "\\u must be followed by the four hex digits of a character";

/// An EDN or JSON parser that tracks its line number.
pub(crate) struct Edn<'t> {
    /// The input that has not been parsed yet.
    pub(crate) text: &'t str,
    pub(crate) line: usize,
    pub(crate) is_json: bool,
    /// True once the parser has read a symbol: a bare word that it treats as a string.
    has_symbols: bool,
    budget: &'t Budget<'t>,
    /// The bytes charged to `budget` for the event or value that is being parsed.
    spent: usize,
}

impl<'t> Edn<'t> {
    pub(crate) fn new(text: &'t str, line: usize, budget: &'t Budget<'t>) -> Self {
        Self { text, line, is_json: false, has_symbols: false, budget, spent: 0 }
    }

    /// Parses `text` as a single JSON value, or else as EDN. Malformed JSON is often valid EDN with
    /// another meaning, so the function rejects EDN that contains a symbol or the characters `":`.
    pub(crate) fn argument(text: &str) -> Result<Datum, String> {
        let budget = Budget::unlimited();
        let is_json = serde_json::from_str::<IgnoredAny>(text).is_ok();
        let mut edn = Edn { is_json, ..Edn::new(text, 1, &budget) };
        let value = edn.value().and_then(|value| match edn.peek(0)? {
            None if is_json || !(edn.has_symbols || text.contains("\":")) => Ok(value),
            _ => Err(format!("cannot parse {}", Datum::from(text))),
        });
        let cure = r#"write JSON or EDN, such as null, 0, '"text"' or '{0 50, 1 50}'"#;
        value.map_err(|why| format!("{why}: {cure}"))
    }

    /// Returns the next character after white space, commas, comments and discarded values.
    pub(crate) fn peek(&mut self, depth: usize) -> Result<Option<char>, String> {
        while let Some(next) = self.text.chars().next() {
            match next {
                ';' if !self.is_json => {
                    self.text = &self.text[self.text.find('\n').unwrap_or(self.text.len())..];
                }
                '#' if !self.is_json && self.text.starts_with("#_") => {
                    self.text = &self.text[2..];
                    self.nested(depth + 1)?;
                }
                ':' if self.is_json => self.skip(next),
                ',' | '\u{feff}' => self.skip(next),
                _ if next.is_whitespace() => self.skip(next),
                _ => return Ok(Some(next)),
            }
        }
        Ok(None)
    }

    pub(crate) fn skip(&mut self, next: char) {
        self.line += usize::from(next == '\n');
        self.text = &self.text[next.len_utf8()..];
    }

    pub(crate) fn value(&mut self) -> Result<Datum, String> {
        let value = self.nested(0);
        self.budget.refund(std::mem::take(&mut self.spent));
        value
    }

    /// Parses the map of an event, which may have a tag. Returns its keys and values, alternating.
    pub(crate) fn fields(&mut self) -> Result<Vec<Datum>, String> {
        if self.is_json {
            self.check_json()?;
        } else if self.text.starts_with('#') && !self.text.starts_with("#{") {
            self.word()?;
        }
        if self.peek(0)? != Some('{') {
            return Err(
                "expected an event: a map with the fields process, type, f and value".to_owned()
            );
        }
        let fields = self.pairs(0);
        self.budget.refund(std::mem::take(&mut self.spent));
        fields
    }

    fn check_json(&self) -> Result<(), String> {
        let mut values = serde_json::Deserializer::from_str(self.text).into_iter::<IgnoredAny>();
        let Some(Err(why)) = values.next() else { return Ok(()) };
        // `serde_json` reports a position relative to the start of this event, not of the file.
        let line = self.text.lines().nth(why.line().saturating_sub(1)).unwrap_or_default();
        let rest = line.get(why.column().saturating_sub(1)..).unwrap_or_default();
        let why = why.to_string();
        let why = match why.split(" at line").next().unwrap_or(&why) {
            _ if rest.starts_with("NaN") || rest.starts_with("Infinity") => {
                "NaN and Infinity are not allowed, so write null instead"
            }
            "key must be a string" if rest.starts_with('}') => "remove the comma before }",
            why => why,
        };
        Err(format!("invalid JSON: {why}"))
    }

    fn nested(&mut self, depth: usize) -> Result<Datum, String> {
        if depth > DEPTH {
            return Err(format!(
                "the value is nested more than {DEPTH} levels deep, which is the limit: flatten \
                 it, or record it as a string"
            ));
        }
        self.spent += 4 * size_of::<Datum>();
        self.budget.spend(4 * size_of::<Datum>())?;
        match self.peek(depth)?.ok_or("the input ends where a value is expected")? {
            '[' => Ok(Datum::List(self.sequence(']', depth)?.into())),
            '(' => Ok(Datum::List(self.sequence(')', depth)?.into())),
            '{' => self.map(None, depth),
            '"' => self.string(),
            '#' => self.dispatch(depth),
            '\\' => self.character(),
            next @ (']' | ')' | '}') => {
                Err(format!("the closing {next} has no matching opening bracket"))
            }
            _ => Ok(match self.word()? {
                "nil" => Datum::Nil,
                "null" if self.is_json => Datum::Nil,
                "true" => Datum::Bool(true),
                "false" => Datum::Bool(false),
                word => number(word).unwrap_or_else(|| {
                    self.has_symbols |= !word.starts_with(':');
                    word.strip_prefix(':').unwrap_or(word).into()
                }),
            }),
        }
    }

    /// Reads a form that begins with `#`.
    fn dispatch(&mut self, depth: usize) -> Result<Datum, String> {
        self.skip('#');
        if self.text.starts_with('{') {
            let mut elements = self.sequence('}', depth)?;
            elements.sort_unstable();
            elements.dedup();
            return Ok(Datum::Set(elements.into()));
        }
        let tag = self.word()?;
        match tag.split_at_checked(1) {
            Some(("#", _)) => Ok(Datum::Number(format!("#{tag}").into())),
            Some(("'", name)) => Ok(name.into()),
            Some((":", space)) if self.peek(depth)? == Some('{') => self.map(Some(space), depth),
            // Drop any other tag, such as `#inst`, and use the tagged value. UUIDs are converted to
            // lower case.
            _ => Ok(match self.nested(depth + 1)? {
                Datum::Text(text) if tag == "uuid" => (&*text.to_lowercase()).into(),
                value => value,
            }),
        }
    }

    fn map(&mut self, namespace: Option<&str>, depth: usize) -> Result<Datum, String> {
        let pair = |pair: &[Datum]| match (namespace, pair[0].text()) {
            (Some(space), Some(name)) if !name.contains('/') => {
                Datum::List([(&*format!("{space}/{name}")).into(), pair[1].clone()].into())
            }
            _ => Datum::List(pair.into()),
        };
        let mut pairs: Vec<_> = self.pairs(depth)?.chunks(2).map(pair).collect();
        pairs.sort_unstable();
        Ok(Datum::Map(pairs.into()))
    }

    fn pairs(&mut self, depth: usize) -> Result<Vec<Datum>, String> {
        let values = self.sequence('}', depth)?;
        match values.len() % 2 {
            0 => Ok(values),
            _ => Err("a map has a key without a value".to_owned()),
        }
    }

    fn sequence(&mut self, end: char, depth: usize) -> Result<Vec<Datum>, String> {
        self.text = &self.text[1..];
        let mut values = Vec::with_capacity(16);
        while self.peek(depth)?.ok_or_else(|| format!("the closing {end} is missing"))? != end {
            values.push(self.nested(depth + 1)?);
        }
        self.skip(end);
        Ok(values)
    }

    fn string(&mut self) -> Result<Datum, String> {
        self.skip('"');
        let mut text = String::new();
        while let Some(end) = self.text.bytes().position(|byte| matches!(byte, b'"' | b'\\')) {
            let (plain, rest) = self.text.split_at(end);
            self.line += plain.bytes().filter(|byte| *byte == b'\n').count();
            self.text = &rest[1..];
            if rest.starts_with('"') {
                return Ok(if text.is_empty() { plain.into() } else { (&*(text + plain)).into() });
            }
            text.push_str(plain);
            let Some(next) = self.text.chars().next() else { break };
            self.skip(next);
            text.push(match next {
                'n' => '\n',
                't' => '\t',
                'r' => '\r',
                'b' => '\u{8}',
                'f' => '\u{c}',
                'u' => self.unicode().ok_or(BAD_ESCAPE)?,
                other => other,
            });
        }
        Err("a string has no closing quote".to_owned())
    }

    /// Reads the four hex digits after `\u`, and a second escape if they begin a surrogate pair.
    fn unicode(&mut self) -> Option<char> {
        let mut unit = |prefix| {
            let (digits, rest) = self.text.strip_prefix(prefix)?.split_at_checked(4)?;
            self.text = rest;
            u16::from_str_radix(digits, 16).ok()
        };
        let first = unit("")?;
        char::from_u32(first.into())
            .or_else(|| char::decode_utf16([first, unit("\\u")?]).next()?.ok())
    }

    /// Parses a character literal, such as `\a` or `\newline`, into a string.
    fn character(&mut self) -> Result<Datum, String> {
        self.skip('\\');
        let first = self.text.chars().next().ok_or("a character is missing after \\")?;
        self.skip(first);
        let escaped = (first == 'u' && self.text.starts_with(char::is_alphanumeric))
            .then(|| self.unicode().ok_or(BAD_ESCAPE));
        let name = format!("{}{}", escaped.unwrap_or(Ok(first))?, self.word()?);
        Ok(Datum::from(match &*name {
            "newline" => "\n",
            "return" => "\r",
            "space" => " ",
            "tab" => "\t",
            name => name,
        }))
    }

    fn word(&mut self) -> Result<&'t str, String> {
        let ends = |next: char| {
            next.is_whitespace()
                || matches!(next, ',' | ';' | '(' | ')' | '[' | ']' | '{' | '}' | '"')
        };
        let (word, rest) = self.text.split_at(self.text.find(ends).unwrap_or(self.text.len()));
        self.text = rest;
        if word.contains(|next: char| next.is_control() || matches!(next, '\u{200b}' | '\u{feff}'))
        {
            return Err(format!("{} contains a control character: remove it", Datum::from(word)));
        }
        Ok(word)
    }
}
