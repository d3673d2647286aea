//! The conventions of a whole file, which are needed to interpret a single record.
//!
//! The text `timeout` in a field `result` may be a status or a value. Only the other records can
//! tell, so the reader collects a [`Context`] before it decides any outcome.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashSet;

use crate::datum::Datum;
use crate::object::Function;
use crate::reading::entry::Verb;
use crate::reading::fields::Field;
use crate::reading::status::{CODES, RESULTS, STATUS, Status, code, flag, is_http_code, is_none};

/// A summary of all records of a file, which decides whether a field holds a status or a value.
#[derive(Default)]
pub(crate) struct Context {
    /// The strings, booleans and integers that the object may hold.
    stored: FxHashSet<Datum>,
    /// The lengths of the non-empty strings in `stored`.
    lengths: BTreeSet<usize>,
    has_appends: bool,
    /// True if a stored string is a status word, such as `pending`.
    stores_words: bool,
    /// True if a stored string is a status word or looks like an error message.
    stores_messages: bool,
    /// The fields in which some record states a success. [`Context::place`] builds the keys.
    affirmed: FxHashSet<(String, Option<Function>)>,
    /// The update functions for which some record reports a success or a response.
    confirmed: Vec<Verb>,
    /// True if some update other than a `cas` reports its success in a general field, such as
    /// `status`. An update that reports no outcome may then have failed.
    confirms_all_updates: bool,
    /// The status fields that hold HTTP codes. The value is true if one of the codes is 2xx.
    http_fields: BTreeMap<String, bool>,
    /// The update results that may be HTTP status codes, and how often each occurs.
    result_codes: BTreeMap<i64, usize>,
    /// True if some update returns an integer that is not a common HTTP status code.
    has_numeric_results: bool,
    /// True if some record lacks a `timeout` field that holds a duration.
    pub(crate) lacks_time_limit: bool,
    /// True if some read has a `value` field in addition to its result. A zero or empty `value` in
    /// a read is then taken for an unused argument field, not for the result.
    pub(crate) has_unused_values: bool,
    /// True if some event has the result of a read in `value`. A nil in that field is then a result
    /// too, and not a sign that an unknown field holds the result.
    pub(crate) has_results_in_value: bool,
}

impl Context {
    /// Records a value that the object may hold: an argument or the initial value.
    pub(crate) fn store(&mut self, value: &Datum) {
        value.members().iter().for_each(|member| self.store(member));
        let may_be_status = matches!(value, Datum::Text(_) | Datum::Bool(_) | Datum::Int(_));
        if may_be_status
            && self.stored.insert(value.clone())
            && let Some(text) = value.text().filter(|text| !text.is_empty())
        {
            self.lengths.insert(text.len());
            self.stores_words = self.stores_words || Status::of_word(text).is_some();
            self.stores_messages = self.stores_messages || Status::of_text(text).is_some();
        }
    }

    /// Notes the function of a record, and the fields in which it states a success.
    pub(crate) fn observe<'f>(
        &mut self,
        function: Function,
        successes: impl Iterator<Item = &'f Field>,
    ) {
        self.has_appends |= function == Function::Append;
        if function == Function::Acquire {
            // A read of a mutex returns a boolean, so booleans may be values in this history.
            self.stored.extend([false, true].map(Datum::Bool));
        }
        self.affirmed.extend(successes.map(|field| Self::place(field, function)));
    }

    /// Notes a field in which an update states that it succeeded or got a response.
    pub(crate) fn confirm(&mut self, verb: Verb, field: &Field) {
        if !self.confirmed.contains(&verb) {
            self.confirmed.push(verb);
        }
        // For a delete or an acquire, a success flag may be the operation's own result. It does not
        // imply that other updates have the flag too.
        let has_own_flag = matches!(verb, Verb::Delete | Verb::Call(Function::Acquire));
        self.confirms_all_updates |= verb.function() != Function::Cas
            && (field.is(STATUS) || field.is(CODES) || !(has_own_flag || field.is(RESULTS)));
    }

    /// Returns whether an update with this `verb` should report its success, because other records
    /// do. `has_result` is true if the update returned a value. That value is confirmation enough,
    /// unless `confirms_all_updates` is set.
    pub(crate) fn expects_confirmation(&self, verb: Verb, has_result: bool) -> bool {
        let answers_codes = self.results_are_codes() && self.has_successful_code();
        self.confirms_all_updates
            || (!has_result && (self.confirmed.contains(&verb) || answers_codes))
    }

    /// Records in `http_fields` that `field` holds HTTP codes, if its value is from 100 to 599.
    pub(crate) fn observe_code(&mut self, field: &Field) {
        if let Some(code @ 100..=599) = code(&field.value) {
            *self.http_fields.entry(field.name.clone()).or_default() |= code / 100 == 2;
        }
    }

    /// Returns the meaning of the code 0 in `field`, or `None` if the field does not seem to hold
    /// HTTP codes. HTTP clients report 0 when no response arrived.
    pub(crate) fn status_of_zero(&self, field: &Field) -> Option<Status> {
        match self.http_fields.get(&field.name) {
            _ if field.name.starts_with("http") => Some(Status::Unknown),
            Some(true) => Some(Status::Unknown),
            Some(false) => Some(Status::Unrecognized),
            None => None,
        }
    }

    /// Records the result of an update if it is an integer, to detect HTTP status codes later.
    pub(crate) fn observe_result(&mut self, result: &Datum) {
        match code(result) {
            Some(code) if is_http_code(code) => *self.result_codes.entry(code).or_default() += 1,
            Some(_) => self.has_numeric_results = true,
            None => {}
        }
    }

    /// Returns whether the numeric results of updates look like HTTP status codes, rather than like
    /// revisions or the values that the updates replaced.
    pub(crate) fn results_are_codes(&self) -> bool {
        let is_replaced = |(code, count): (&i64, &usize)| {
            let spellings = [Datum::Int(*code), Datum::from(&*code.to_string())];
            *code == 0 || (*count == 1 && spellings.iter().any(|it| self.stored.contains(it)))
        };
        !self.has_numeric_results && !self.result_codes.iter().all(is_replaced)
    }

    /// Returns whether `result` may describe the response to a read, as `"found"` or 200 does,
    /// and is no value that the object may hold.
    pub(crate) fn is_label(&self, result: &Datum) -> bool {
        let is_word = matches!(result, Datum::Text(_) | Datum::Bool(_));
        (is_word || code(result).is_some_and(is_http_code)) && !self.may_hold(result)
    }

    fn has_successful_code(&self) -> bool {
        self.result_codes.range(200..300).next().is_some()
    }

    /// Returns whether some record states a success in a field of this name.
    pub(crate) fn is_affirmed(&self, field: &Field, function: Function) -> bool {
        self.affirmed.contains(&Self::place(field, function))
    }

    /// Returns the key of `field` in `affirmed`: its name, and also `function` if the meaning of
    /// the field depends on the function.
    fn place(field: &Field, function: Function) -> (String, Option<Function>) {
        let is_own = field.is(RESULTS) || (function == Function::Cas && !field.is(STATUS));
        (field.name.clone(), is_own.then_some(function))
    }

    /// Returns whether the history stores strings that resemble `result`, which may then be a value
    /// rather than a status. If `result` is a status word, only status words resemble it. Otherwise
    /// error messages do too.
    fn stores_the_like_of(&self, result: &Datum) -> bool {
        match result.text().and_then(Status::of_word) {
            Some(_) => self.stores_words,
            None => self.stores_messages,
        }
    }

    /// Returns whether the object may hold `value`: either it was stored, or the history has
    /// appends and `value` begins and ends with stored strings.
    pub(crate) fn may_hold(&self, value: &Datum) -> bool {
        let is_stored = |piece: &str| self.stored.contains(&piece.into());
        let is_joined = |text: &str| {
            let cuts = || self.lengths.range(..text.len());
            let mut starts = cuts().filter_map(|length| text.get(..*length));
            let mut ends = cuts().filter_map(|length| text.get(text.len() - length..));
            starts.any(is_stored) && ends.any(is_stored)
        };
        self.stored.contains(value) || (self.has_appends && value.text().is_some_and(is_joined))
    }

    /// Interprets the result of a read or a dequeue as a status. Returns `None` if it is the value
    /// that was read. `has_answer` is true if another field holds that value.
    pub(crate) fn status_of_read(&self, result: &Datum, has_answer: bool) -> Option<Status> {
        match (result, Status::of_result(result)) {
            (_, Some(status @ (Status::Ok | Status::Returned))) if has_answer => Some(status),
            _ if self.may_hold(result) => None,
            (Datum::Bool(true), _) if has_answer => Some(Status::Ok),
            (Datum::Bool(false), _) => Some(Status::Unclear),
            (_, status) => status.filter(|_| has_answer || !self.stores_the_like_of(result)),
        }
    }

    /// Interprets the result of an update as a status. Returns `None` if it is data, such as a
    /// revision or the value that the update replaced.
    pub(crate) fn status_of_update(&self, field: &Field, function: Function) -> Option<Status> {
        let result = &field.value;
        if let Some(code) = code(result)
            && function != Function::Acquire
            && !matches!(code, 200 | 201 | 204)
            && self.results_are_codes()
        {
            return Some(Status::Unrecognized);
        }
        let is_identifier = |text: &str| {
            text.contains(|next: char| next.is_ascii_digit()) && !text.contains(char::is_whitespace)
        };
        let of_flag = || flag(result).map(|flag| if flag { Status::Ok } else { Status::Unclear });
        match (result, Status::of_result(result)) {
            (Datum::Nil, _) => Some(Status::Blank),
            (Datum::Bool(_), _) => of_flag(),
            // The result looks like a failure, but the object may also hold it. It could be the
            // value that the update replaced.
            (_, Some(status)) if status.is_trouble() && self.may_hold(result) => {
                Some(Status::Unrecognized)
            }
            (_, Some(status)) => Some(status),
            _ if is_none(result) || self.may_hold(result) => None,
            (Datum::Text(text), _) if !is_identifier(text) || is_error_code(text) => {
                of_flag().or(Some(Status::Unrecognized))
            }
            (Datum::Int(..0), _) if function != Function::Add => Some(Status::Unrecognized),
            // Other records of this function report success in this field, so a different value may
            // be an error.
            _ if self.is_affirmed(field, function) => Some(Status::Unrecognized),
            _ => None,
        }
    }
}

/// Returns whether a text looks like `E1001` or `ORA-00060`.
fn is_error_code(text: &str) -> bool {
    let prefix = text.trim_end_matches(|next: char| next.is_ascii_digit());
    ["E", "ER", "ORA", "SQL", "HTTP"].contains(&prefix.trim_end_matches(['-', '_']))
}
