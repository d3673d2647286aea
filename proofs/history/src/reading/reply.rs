//! Determines the outcome and the result of an operation from the fields of its record or event.

use crate::datum::Datum;
use crate::object::Function;
use crate::reading::context::Context;
use crate::reading::ending::Ending;
use crate::reading::entry::{Kind, Verb};
use crate::reading::fields::{Field, Fields, Names, is_set};
use crate::reading::ignored::Hint;
use crate::reading::status::{
    APPLIED, CODES, Claim, ERRORS, FOUND, RESULTS, STATUS, SUCCESS, SWAPPED, Status, claims, code,
    flag, is_duration, is_none, is_not_found, own_flags,
};

const VALUE: Names = &["value", "val"];

const CURE: &str = "set `status` to ok if the operation succeeded, fail if it took no effect, or \
                    info if its outcome is unknown";

/// The fields of a record that describe the outcome and the result of its operation.
pub(crate) struct Reply {
    verb: Verb,
    /// A `status` or `type` field that holds Jepsen's `ok`, `fail` or `info`. The last two take
    /// precedence over fields that report an error.
    kind: Option<(Kind, Field)>,
    claims: Vec<Claim>,
    /// The record's field `output` or `result`, unless it holds a map.
    result: Option<Field>,
    /// The field `value` of the output.
    value: Option<Datum>,
    /// The field `value` of the record itself, unless it is the argument.
    flat_value: Option<Datum>,
    /// The names of the output's unknown, non-zero fields, or `None` if the output is not a map.
    unread: Option<Vec<String>>,
    found: Option<bool>,
    /// Whether the update took effect, by a flag such as `swapped` or `acquired`.
    swapped: Option<bool>,
    /// The unrecognized fields that may state the outcome. Empty if `kind` is `Some`.
    hints: Vec<Hint>,
}

impl Reply {
    /// Reads the output of a record, and removes the other fields of the reply from the record.
    pub(crate) fn new(
        verb: Verb,
        kind: Option<(Kind, Field)>,
        output: Option<Field>,
        record: &mut Fields,
    ) -> Result<Self, String> {
        let is_update = !verb.function().answers();
        let inner = output.as_ref().and_then(|output| Fields::within(&output.value));
        let (is_map, result) = (inner.is_some(), output.filter(|_| inner.is_none()));
        let mut inner = inner.unwrap_or_default();
        let value = match &inner.0[..] {
            // Serde writes a `Result` as `{"Ok": value}`. A boolean there may be a Go success flag
            // instead, so it does not count as the value.
            [ok] if !is_update
                && ok.spelling.text() == Some("Ok")
                && !matches!(ok.value, Datum::Bool(_)) =>
            {
                inner.take(&["ok"])?
            }
            _ => inner.take(VALUE)?,
        };
        let has_output = is_map || result.is_some();
        let flat_value = if is_update && has_output { None } else { record.take(VALUE)? };
        let mut flag_of = |names| match (inner.take_field(names)?, record.take_field(names)?) {
            (Some(one), Some(other)) if flag(&one.value) != flag(&other.value) => {
                Err(conflict(&one, &other))
            }
            (one, other) => Ok(one.or(other).and_then(|field| Some((flag(&field.value)?, field)))),
        };
        let found = flag_of(FOUND)?.map(|(flag, _)| flag);
        let own_flag = flag_of(own_flags(verb.function()))?;
        // A Go program that shares one output struct writes `swapped` for every function.
        flag_of(SWAPPED)?;
        let swapped = own_flag.as_ref().map(|(flag, _)| *flag);
        let mut all = claims(&mut inner, is_update);
        all.extend(claims(record, is_update));
        if let Some((false, field)) = own_flag
            && !matches!(verb.function(), Function::Cas | Function::Acquire)
        {
            all.push(Claim { status: Status::Unclear, field });
        }
        all.shrink_to_fit();
        let unread = is_map.then(|| inner.names().collect());
        let unknown = [&inner, &*record].into_iter().filter(|_| kind.is_none());
        let hints = unknown.flat_map(|fields| Hint::find(fields, is_update)).collect();
        let claims = all;
        Ok(Self { verb, kind, claims, result, value, flat_value, unread, found, swapped, hints })
    }

    /// Updates `context` with this record's use of status fields, codes and results.
    pub(crate) fn add_to(&self, context: &mut Context) {
        let (function, result) = (self.verb.function(), self.result.as_ref());
        let status = result.and_then(|result| Status::of_word(result.value.text()?));
        context.has_unused_values |= function.answers()
            && self.flat_value.is_some()
            && (self.value.is_some() || (result.is_some() && status.is_none()));
        if let Some(result) = result.filter(|_| !function.answers()) {
            context.observe_result(&result.value);
        }
        context.lacks_time_limit |= !self.claims.iter().any(|claim| is_time_limit(&claim.field));
        let codes = self.claims.iter().map(|claim| &claim.field).filter(|field| is_code(field));
        codes.for_each(|field| context.observe_code(field));
        let result = result.filter(|result| {
            matches!(status, Some(Status::Ok | Status::Returned))
                || result.value == Datum::Bool(true)
        });
        let claims = self.claims.iter().filter(|claim| claim.status == Status::Ok);
        let kind = self.kind.iter().filter(|(kind, _)| *kind == Kind::Ok).map(|(_, field)| field);
        if !function.answers() {
            let responses = self.claims.iter().filter(|claim| {
                matches!(claim.status, Status::Ok | Status::Returned) && !claim.field.is(ERRORS)
            });
            let fields = responses.map(|claim| &claim.field).chain(result).chain(kind.clone());
            fields.for_each(|field| context.confirm(self.verb, field));
        }
        context.observe(function, claims.map(|claim| &claim.field).chain(result).chain(kind));
    }

    /// Returns the names of the unknown fields of the output.
    pub(crate) fn unread(&self) -> &[String] {
        self.unread.as_deref().unwrap_or_default()
    }

    /// Estimates the bytes that the reply takes.
    pub(crate) fn weight(&self) -> usize {
        let fields = self.claims.iter().map(|claim| &claim.field).chain(&self.result);
        let fields = fields.chain(self.kind.iter().map(|(_, field)| field)).map(Field::weight);
        let values = self.value.iter().chain(&self.flat_value).map(Datum::weight);
        let hints = self.hints.iter().map(Hint::weight);
        size_of::<Self>() + fields.chain(values).chain(hints).sum::<usize>()
    }

    /// Returns the error of a read or a dequeue, which may mean that it found no value. Returns
    /// `None` for a flag, for a word such as `timeout`, and beside the status `info`, which cannot
    /// mean that. A code such as 503 takes precedence over the text of the error.
    pub(crate) fn error_of_read(&self) -> Option<&Field> {
        let in_result = self.result.iter().filter(|it| Status::of_result(&it.value).is_some());
        let claims = self.claims.iter().filter(|claim| claim.status == Status::Unknown);
        let errors = claims.map(|claim| &claim.field).chain(in_result);
        let is_specific = |field: &&Field| {
            let is_word = field.value.text().and_then(Status::of_word).is_some();
            !(is_word || flag(&field.value).is_some() || is_time_limit(field))
        };
        let function = self.verb.function();
        let may_find_none = function.reads() || function == Function::Dequeue;
        let is_info = matches!(self.kind, Some((Kind::Info, _)));
        let errors = errors.filter(|field| may_find_none && !is_info && is_specific(field));
        let is_failure = |field: &Field| is_code(field) && code(&field.value).is_some();
        errors.min_by_key(|field| (!is_failure(field), !is_not_found(&field.value)))
    }

    /// Returns whether an update has a result that its [`Ending`] may leave out: whether its key
    /// existed, or the number that an `acquire` returned.
    pub(crate) fn has_other_result(&self) -> bool {
        let is_number = |field: &Field| matches!(field.value, Datum::Int(_));
        match self.verb {
            Verb::Delete => self.found.is_some(),
            Verb::Call(Function::Acquire) => self.result.as_ref().is_some_and(is_number),
            // A Go program that shares one output struct writes `found: false` for every function.
            verb => !verb.function().answers() && self.found == Some(true),
        }
    }

    /// Returns whether the record says that its operation failed or has an unknown outcome.
    pub(crate) fn reports_trouble(&self) -> bool {
        match self.kind {
            Some((kind, _)) => kind != Kind::Ok,
            None => {
                self.claims.iter().any(|it| it.status.is_trouble() && !is_time_limit(&it.field))
            }
        }
    }

    /// Removes the unknown fields that may state the outcome.
    pub(crate) fn take_hints(&mut self) -> Vec<Hint> {
        std::mem::take(&mut self.hints)
    }

    /// Determines the outcome of an operation that has a return time. Fails if its fields are
    /// ambiguous or contradict each other.
    pub(crate) fn resolve(mut self, argument: &Datum, context: &Context) -> Result<Ending, String> {
        self.classify_result(argument, context);
        let has_state = self.claims.iter().any(|claim| claim.field.is(&["state"]));
        self.drop_false_alarms(context);
        self.reconsider_numbers(context);
        match self.kind.take() {
            Some((Kind::Fail, field)) => {
                return match self.stated_success() {
                    Some(success) => Err(conflict(&field, success)),
                    None => Ok(Ending::Failed { has_error: self.says(Status::Unknown).is_some() }),
                };
            }
            Some((Kind::Ok, field)) => {
                if let Some(error) = self.says(Status::Unknown) {
                    return Err(conflict(&field, error));
                }
                self.claims.push(Claim { status: Status::Ok, field });
            }
            Some(_) => return Ok(Ending::Unknown),
            None if self.says(Status::Unknown).is_some() => return Ok(Ending::Error),
            None if self.is_refused_acquire() => {}
            None if self.withholds_success(context) => return Ok(Ending::Unknown),
            None if !has_state && self.omits_success(context) => return Ok(Ending::Unconfirmed),
            None => {}
        }
        self.conclude(context)
    }

    /// Determines the result of an event of the type `ok`.
    ///
    /// The type decides the outcome, unless a flag says that an update took no effect. Also returns
    /// the other fields that put the success in doubt, as `"status": 404` does.
    pub(crate) fn resolve_event(
        mut self,
        argument: &Datum,
        context: &Context,
    ) -> Result<(Ending, Vec<Claim>), String> {
        let function = self.verb.function();
        // A try-lock may report a refusal as 0, or as a status code.
        let is_refusal = |code| code == 0 || (code >= 400 && context.results_are_codes());
        let refusal = self.result.take_if(|result| {
            function == Function::Acquire && code(&result.value).is_some_and(is_refusal)
        });
        self.claims.extend(refusal.map(|field| Claim { status: Status::Unclear, field }));
        // Only `value` holds a fencing token. A number in `result` may be a status or a revision.
        let is_bare = function == Function::Acquire && self.result.is_some();
        self.classify_result(argument, context);
        self.value.take_if(|value| is_bare && matches!(value, Datum::Int(_)));
        self.drop_false_alarms(context);

        let is_doubt = |Claim { status, field }: &mut Claim| match function {
            Function::Cas if is_success_flag(field) => false,
            Function::Acquire if is_success_flag(field) && !field.is(RESULTS) => false,
            Function::Cas | Function::Acquire if *status == Status::Unrecognized => true,
            _ => status.is_trouble() && !field.is(own_flags(function)),
        };
        let mut doubts: Vec<_> = self.claims.extract_if(.., is_doubt).collect();
        // `found` shows that a read got a response, whatever a flag such as `ok` says.
        doubts.retain(|it| !(function.answers() && self.found.is_some() && it.field.is(SUCCESS)));
        if let Some(flag) = self.says(Status::Unclear)
            && function != Function::Cas
            && !self.is_refused_acquire()
        {
            return Err(may_have_failed(self.verb, flag));
        }

        let is_result = |value: &Datum| !value.is_nil() || context.has_results_in_value;
        if self.flat_value.as_ref().is_some_and(is_result) {
            self.unread = None;
        }
        let (_, field) = self.kind.take().expect("an event has a type");
        self.claims.push(Claim { status: Status::Ok, field });
        Ok((self.conclude(context)?, doubts))
    }

    /// Returns whether this is an `acquire` with a flag that says that it did not get the lock.
    fn is_refused_acquire(&self) -> bool {
        self.verb.function() == Function::Acquire && self.swapped == Some(false)
    }

    /// Determines the outcome of an operation that got a response.
    fn conclude(self, context: &Context) -> Result<Ending, String> {
        let function = self.verb.function();
        match (self.says(Status::Ok), self.says(Status::Fail)) {
            _ if self.is_refused_acquire() => Ok(Ending::Failed { has_error: false }),
            (Some(success), Some(failure)) => Err(conflict(success, failure)),
            (None, Some(_)) => Ok(Ending::Failed { has_error: false }),
            _ if function == Function::Cas => self.comparison(),
            _ if function.answers() => self.answer(context),
            _ => self.refuse_ambiguity().map(|()| self.acknowledgement()),
        }
    }

    /// Decides whether `result` is a status or data. Moves a status to `claims`, data to `value`.
    fn classify_result(&mut self, argument: &Datum, context: &Context) {
        let Some(field) = self.result.take() else { return };
        let status = match self.verb.function() {
            function if function.answers() => {
                let has_answer = self.flat_value.as_ref().is_some_and(is_set);
                match context.status_of_read(&field.value, has_answer) {
                    _ if self.found == Some(true) && !has_answer => None,
                    // Without a field `value` or `found`, a result such as `ok` is ambiguous. It
                    // may be a status, or a wrong value that the read returned.
                    Some(Status::Ok | Status::Returned)
                        if self.flat_value.is_none() && self.found.is_none() =>
                    {
                        Some(Status::Unclear)
                    }
                    status => status,
                }
            }
            _ if field.value == *argument && !argument.is_nil() => None,
            Function::Acquire if field.value == Datum::Bool(false) => None,
            function => context.status_of_update(&field, function),
        };
        match status {
            Some(status) => self.claims.push(Claim { status, field }),
            None => self.value = Some(field.value),
        }
    }

    /// Discards the fields that only seem to state an outcome: a `timeout` that is a time limit, an
    /// empty error on a success, or a `state` that holds a value of the object.
    fn drop_false_alarms(&mut self, context: &Context) {
        let is_ok = matches!(self.kind, Some((Kind::Ok, _))) || self.stated_success().is_some();
        self.claims.retain(|Claim { field, .. }| {
            let is_number = matches!(field.value, Datum::Int(_) | Datum::Number(_));
            let is_limit = (is_ok && field.is(&["timeout"]) && is_number)
                || (is_time_limit(field) && (is_ok || !context.lacks_time_limit));
            let is_no_error = is_ok && field.is(ERRORS) && is_none(&field.value);
            let is_object_state = field.is(&["state"]) && context.may_hold(&field.value);
            !(is_limit || is_no_error || is_object_state)
        });
    }

    /// Reinterprets a duration in `timeout`, and the status code 0, unless the record has one of
    /// Jepsen's event types (`kind`).
    fn reconsider_numbers(&mut self, context: &Context) {
        for Claim { status, field } in &mut self.claims {
            if is_time_limit(field) && self.kind.is_none() {
                // A duration in `timeout` is ambiguous: it may be the time limit of the call, or
                // mean that the call timed out.
                *status = Status::Unclear;
            } else if is_code(field) && code(&field.value) == Some(0) && self.kind.is_none() {
                *status = context.status_of_zero(field).unwrap_or(*status);
            }
        }
    }

    /// Returns whether this is an update other than `cas` that reports no outcome, although other
    /// records report their success. It may have failed: Go's `omitempty` drops a false flag.
    fn omits_success(&self, context: &Context) -> bool {
        let function = self.verb.function();
        let has_result = self.value.as_ref().is_some_and(|value| !is_none(value));
        !function.answers()
            && function != Function::Cas
            && self.claims.iter().all(|claim| claim.status == Status::Blank)
            && self.found != Some(true)
            && context.expects_confirmation(self.verb, has_result)
    }

    /// Returns a field `status` or `outcome` that states a success.
    fn stated_success(&self) -> Option<&Field> {
        let successes = self.claims.iter().filter(|claim| claim.status == Status::Ok);
        successes.map(|claim| &claim.field).find(|field| field.is(STATUS))
    }

    /// Returns whether the reply has no status and no value, and has a null or empty field that
    /// other records use to report success.
    fn withholds_success(&self, context: &Context) -> bool {
        let is_affirmed = |claim: &Claim| context.is_affirmed(&claim.field, self.verb.function());
        self.claims.iter().all(|claim| claim.status == Status::Blank)
            && self.claims.iter().any(is_affirmed)
            && self.value.iter().chain(&self.flat_value).all(Datum::is_nil)
            && self.found.or(self.swapped).is_none()
    }

    /// Returns the first field with this status.
    fn says(&self, status: Status) -> Option<&Field> {
        self.claims.iter().find(|claim| claim.status == status).map(|claim| &claim.field)
    }

    fn refuse_ambiguity(&self) -> Result<(), String> {
        let is_stated = match self.verb.function() {
            // A `cas` request can succeed and still report a mismatch in an unrecognized word. So a
            // success status is not enough to ignore such a word: `self.swapped` must be known.
            Function::Cas => self.swapped.is_some(),
            _ => self.says(Status::Ok).is_some() || self.found.is_some(),
        };
        let unrecognized = self.says(Status::Unrecognized).filter(|_| !is_stated);
        let Some(field) = self.says(Status::Unclear).or(unrecognized) else { return Ok(()) };
        let other = match self.verb.function().answers() {
            true => "; set `found` to false if the operation found no value",
            false => "",
        };
        Err(format!("{} with {field} is ambiguous: instead, {CURE}{other}", self.verb))
    }

    /// Returns the outcome of a `cas`. If the record has no flag `swapped`, a success flag such as
    /// `ok`, or a boolean result, says whether it swapped.
    fn comparison(mut self) -> Result<Ending, String> {
        let flags: Vec<_> = self.claims.extract_if(.., |it| is_success_flag(&it.field)).collect();
        if let (None, [first, rest @ ..]) = (self.swapped, &flags[..]) {
            if let Some(other) = rest.iter().find(|other| other.status != first.status) {
                return Err(conflict(&first.field, &other.field)
                    + "; add the field `swapped` (true or false) to the output of cas to say \
                       whether it wrote the new value");
            }
            self.swapped = Some(first.status == Status::Ok);
        }
        if let (None, Some(Datum::Bool(flag))) = (self.swapped, &self.value) {
            self.swapped = Some(*flag);
        }
        self.refuse_ambiguity()?;
        match (self.swapped, self.says(Status::Ok)) {
            (Some(swapped), _) => Ok(Ending::Answered(Datum::Bool(swapped))),
            (None, Some(_)) => Ok(self.acknowledgement()),
            (None, None) => Err(
                "the output of cas does not say whether it swapped: set `ok` to true or false, or \
                 set `status` to info if there was no response"
                    .to_owned(),
            ),
        }
    }

    /// Returns the outcome of a successful update, with its result, which may be a fencing token. A
    /// result of 0 or an empty string becomes nil, but `false` is kept.
    fn acknowledgement(self) -> Ending {
        let answer = self.value.or(self.flat_value);
        Ending::Answered(
            answer.filter(|it| is_set(it) || *it == Datum::Bool(false)).unwrap_or_default(),
        )
    }

    /// Returns the outcome of an operation that returns a value, such as a read or a dequeue.
    fn answer(mut self, context: &Context) -> Result<Ending, String> {
        if self.found.is_some() {
            // A Go program that shares one output struct writes the `ok: false` of a `cas` for
            // reads too. `found` shows that this read got a response, so ignore that flag.
            self.claims.retain(|it| !(it.field.is(SUCCESS) && it.status == Status::Unclear));
        }
        if self.found == Some(false) {
            self.claims.retain(|it| !(is_code(&it.field) && code(&it.field.value) == Some(404)));
        }
        self.refuse_ambiguity()?;
        let has_status = self.says(Status::Ok).or(self.says(Status::Returned)).is_some();
        let is_unused = self.unread.is_some() || context.has_unused_values;
        let flat_value = self.flat_value.filter(|value| is_set(value) || !is_unused);
        Ok(match (self.value.or(flat_value), self.unread.as_deref()) {
            _ if self.found == Some(false) => Ending::Answered(Datum::Nil),
            (Some(value), _) => Ending::Answered(value),
            (None, Some([name, ..])) => {
                let verb = self.verb;
                return Err(format!(
                    "the output of {verb} has no field `value`: if `{name}` holds the result, \
                     rename it to `value`"
                ));
            }
            _ if has_status || self.found.is_some() => Ending::AnswerOmitted,
            (None, Some([])) => Ending::EmptyOutput,
            (None, None) => Ending::NoResponse,
        })
    }
}

/// Returns the error for an event of the type `ok` whose `field` may say that it took no effect.
pub(crate) fn may_have_failed(verb: Verb, field: &Field) -> String {
    let cure = match verb.function().answers() {
        true => "set `found` to false where it found no value, and otherwise use the type fail",
        false => {
            "use the type fail where the operation took no effect, and otherwise remove the field"
        }
    };
    format!(
        "{verb} has the type ok but also the field {field}, and the verdict may depend on its \
         outcome: {cure}"
    )
}

fn is_success_flag(field: &Field) -> bool {
    (field.is(SUCCESS) || field.is(APPLIED) || field.is(RESULTS)) && flag(&field.value).is_some()
}

fn is_time_limit(field: &Field) -> bool {
    field.is(&["timeout"]) && is_duration(&field.value)
}

fn is_code(field: &Field) -> bool {
    field.is(STATUS) || field.is(CODES)
}

fn conflict(one: &Field, other: &Field) -> String {
    format!("the field {one} contradicts {other}: remove the wrong one")
}
