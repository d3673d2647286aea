//! Validates the functions, arguments and results of each object, and converts them for the search.
//!
//! The search would report an operation that the object cannot apply as a violation. This module
//! therefore rejects such an operation first, with an error that names its line.

use std::iter::repeat_n;
use std::mem::take;

use crate::budget::Budget;
use crate::datum::Datum;
use crate::error::ReadError;
use crate::interpreting::request::{Conventions, Request};
use crate::object::Function::{
    Acquire, Add, AddAndGet, Append, Cas, Dequeue, Enqueue, Get, Put, Read, Release, Txn, Write,
};
use crate::object::Object::{Counter, KeyValue, Mutex, Queue, Register, Registers, Set, Tokens};
use crate::object::{Call, Object, Output};
use crate::reading::entry::Verb;
use crate::reading::status::Status;
use crate::specification::Operation;
use crate::value::Value;

/// The estimated memory for one dequeue of a drain across all phases, in bytes.
const STEP: usize = 320;

/// The rules that validate the operations on one key and convert them for the search.
#[derive(Clone, Debug)]
pub(crate) struct Shapes {
    object: Object,
    pub(crate) conventions: Conventions,
    deleted: Datum,
    /// True if the value must be an integer: the object is a counter, or it is a register or a key
    /// of a key-value store that has adds.
    adds: bool,
    /// True if the object's value must be a string or `nil`, because the key has appends.
    appends: bool,
}

impl Shapes {
    pub(crate) fn new(
        object: Object,
        requests: &[Request],
        conventions: Conventions,
        deleted: Datum,
    ) -> Self {
        let has = |function| requests.iter().any(|request| request.function() == function);
        let is_scalar = matches!(object, Register | KeyValue);
        let adds = object == Counter || (is_scalar && (has(Add) || has(AddAndGet)));
        Self { object, conventions, deleted, adds, appends: is_scalar && has(Append) }
    }

    /// Converts the initial value for the search. Returns `None` if the object's default applies.
    pub(crate) fn initial(
        &self,
        initial: &Datum,
        requests: &[Request],
    ) -> Result<Option<Value>, ReadError> {
        // If the first operation is a write that completes before the next one begins, no operation
        // sees the initial value, so its type does not matter.
        let is_hidden = matches!(requests, [first, second, ..] if first.function().overwrites()
            && first.end.is_some_and(|end| end.event < second.begin.event));
        let state = match (self.object, initial) {
            (Register | KeyValue, _) if is_hidden => Ok(initial.exact()),
            (Register | KeyValue | Registers, _) => self.stored(initial),
            (_, Datum::Nil) => return Ok(None),
            (Mutex, Datum::Bool(_)) | (Counter | Tokens, Datum::Int(_)) => Ok(initial.exact()),
            (Mutex, _) => Err("expected true or false"),
            (Counter | Tokens, _) => Err(WHOLE),
            (Queue | Set, _) => self.observed(initial),
        };
        state.map(Some).map_err(|why| ReadError {
            line: requests.first().map_or(1, |first| first.begin.line),
            why: format!(
                "the object {} with these operations cannot have the initial value {initial}: \
                 {why}; change --initial or --object",
                self.object.name()
            ),
        })
    }

    /// Fails if `initial` plus some subset of the adds would overflow a 64-bit counter.
    pub(crate) fn check_range(&self, initial: &Datum, all: &[Request]) -> Result<(), ReadError> {
        let mut bounds = [if let Datum::Int(first) = initial { *first } else { 0 }; 2];
        for request in all.iter().filter(|_| self.adds) {
            if let (Add | AddAndGet, Datum::Int(amount)) = (request.function(), &request.input) {
                let bound = &mut bounds[usize::from(*amount > 0)];
                let sum = bound.checked_add(*amount);
                *bound = sum.ok_or_else(|| {
                    request.wrong_input("the sum of the adds may overflow a 64-bit counter")
                })?;
            }
        }
        Ok(())
    }

    /// Converts the operations for the search. A completed drain becomes one dequeue per element
    /// and a last one that finds the queue empty, all with the times of the drain.
    pub(crate) fn operations(
        &self,
        requests: &[Request],
        initial: &Datum,
        budget: &Budget<'_>,
    ) -> Result<Vec<Operation<Call>>, ReadError> {
        let enqueues = requests.iter().filter(|request| request.function() == Enqueue);
        let (mut elements, mut all) = (enqueues.count() + initial.members().len(), Vec::new());
        all.reserve_exact(requests.len());
        refuse_failures_as_answers(requests, initial)?;
        for request in requests {
            let (operation, before) = (self.operation(request)?, all.len());
            match (request.verb, &request.answer) {
                (Verb::Drain, Some(answer)) => {
                    let answers = answer.members().iter().map(Datum::exact).chain([Value::Nil]);
                    all.extend(answers.map(|answer| {
                        let call = Call { output: Output::Value(answer), ..operation.call.clone() };
                        Operation { call, ..operation }
                    }));
                }
                // An unfinished drain may have removed every element. The first such drain becomes
                // one unfinished dequeue per element. Later ones add no dequeues, because those of
                // the first can already empty the queue at any later time.
                (Verb::Drain, None) => all.extend(repeat_n(operation, take(&mut elements))),
                _ => all.push(operation),
            }
            let added = (all.len() - before).saturating_sub(1);
            budget.spend(added * STEP).map_err(ReadError::at(1))?;
        }
        Ok(all)
    }

    fn operation(&self, request: &Request) -> Result<Operation<Call>, ReadError> {
        let function = request.function();
        let is_known = match self.object {
            Register | KeyValue => !matches!(function, Acquire | Release | Enqueue | Dequeue | Txn),
            Counter => matches!(function, Read | Get | Write | Put | Cas | Add | AddAndGet),
            Mutex => matches!(function, Acquire | Release | Read),
            Tokens => matches!(function, Acquire | Release),
            Queue => matches!(function, Enqueue | Dequeue | Read),
            Set => matches!(function, Add | Read | Get),
            Registers => function == Txn,
        };
        if !is_known {
            let (object, verb) = (self.object.name(), request.verb);
            let why = format!(
                "the object {object} does not support {verb}: choose another with --object"
            );
            return Err(ReadError { line: request.begin.line, why });
        }
        let input = self.input(request).map_err(|why| request.wrong_input(why))?;
        let output = match &request.answer {
            None if request.end.is_none() => Output::Unknown,
            None => Output::Failed,
            Some(answer) => {
                self.output(request, answer).map_err(|why| request.wrong_answer(why))?
            }
        };
        let (begin, end) = (request.begin.event, request.end.map(|end| end.event));
        Ok(Operation { call: Call { function, input, output }, begin, end })
    }

    fn input(&self, request: &Request) -> Result<Value, &'static str> {
        let input = &request.input;
        match request.function() {
            _ if request.verb == Verb::Delete => match input.is_nil() || !request.key.is_nil() {
                true => self.stored(&self.deleted),
                false => Err("delete takes no argument: put the key in the field `key`"),
            },
            Read | Get | Dequeue | Acquire | Release => Ok(Value::Nil),
            Append if input.text().is_none() => Err(TEXT),
            Write | Put | Append | Add | AddAndGet | Enqueue => self.stored(input),
            Cas => {
                let [old, new] = input.pair().ok_or(match request.key.is_nil() {
                    true => "expected [old new] as the argument, or [key [old new]]",
                    false => "expected [old new] as the argument, without the key",
                })?;
                Ok(vec![old.exact(), self.stored(new)?].into())
            }
            Txn => self.steps(request.answer.as_ref().filter(|_| input.is_nil()).unwrap_or(input)),
        }
    }

    fn output(&self, request: &Request, answer: &Datum) -> Result<Output, &'static str> {
        let input = &request.input;
        let says_done = answer.is_acknowledgement() || answer == input;
        match (request.function(), answer) {
            (Read, Datum::Nil) if !self.conventions.strict_nil => Ok(Output::Unknown),
            (Read | Get, _) => self.observed(answer).map(Output::Value),
            (_, Datum::Nil | Datum::List(_)) if request.verb == Verb::Drain => Ok(Output::Unknown),
            _ if request.verb == Verb::Drain => {
                Err("expected a list of the drained elements, in dequeue order")
            }
            (Dequeue, _) => Ok(Output::Value(answer.exact())),
            (AddAndGet, _) => self.stored(answer).map(Output::Value),
            (Txn, _) => self.transaction(input, answer),
            (Acquire, Datum::Int(token)) => Ok(Output::Value(Value::Int(*token))),
            (Acquire, _) if self.object == Tokens => {
                Err("expected an integer as the fencing token, which an event has in `value`")
            }
            (Cas, Datum::Bool(false)) => Ok(Output::Failed),
            (Cas, _) if !says_done && !input.members().contains(answer) => {
                Err("expected true, false or a copy of the argument as the result")
            }
            _ if says_done => Ok(Output::Unknown),
            (_, Datum::Bool(false)) => {
                Err("the type ok with the result false is ambiguous: use the type fail if the \
                     operation took no effect, or omit the result if it succeeded")
            }
            (Write | Put | Add | Enqueue, _) if input.is_nil() && request.verb != Verb::Delete => {
                Err("only the completion has a value: put the argument in the invocation")
            }
            _ => Ok(Output::Unknown),
        }
    }

    /// Converts an argument or a result. Fails if the operations on this key need another type.
    fn stored(&self, value: &Datum) -> Result<Value, &'static str> {
        match value {
            _ if self.adds && !matches!(value, Datum::Int(_)) => Err(WHOLE),
            _ if self.appends && !matches!(value, Datum::Nil | Datum::Text(_)) => Err(TEXT),
            _ => Ok(value.exact()),
        }
    }

    /// Converts the result of a read. `nil` means 0 for a counter, and empty for a collection.
    fn observed(&self, answer: &Datum) -> Result<Value, &'static str> {
        match (self.object, answer) {
            (Set, Datum::Set(_)) | (Set | Queue, Datum::Nil | Datum::List(_)) => {
                let mut elements: Vec<_> = answer.members().iter().map(Datum::exact).collect();
                if self.object == Set {
                    elements.sort_unstable();
                }
                Ok(elements.into())
            }
            (Set | Queue, _) => Err("expected a list of the elements"),
            (Counter, Datum::Nil) => Ok(0.into()),
            (Counter, Datum::Number(_)) | (Mutex, Datum::Bool(_)) => Ok(answer.exact()),
            (Mutex, _) => Err("expected true or false from a mutex"),
            (_, Datum::Nil) => Ok(Value::Nil),
            _ => self.stored(answer),
        }
    }

    fn steps(&self, steps: &Datum) -> Result<Value, &'static str> {
        const STEPS: &str = "expected a list of [r key value] and [w key value] steps; use Elle to \
                             check other transactions";
        let steps = steps.list().ok_or(STEPS)?.iter();
        let steps = steps.filter(|step| !self.conventions.ignores(step)).map(|step| {
            let Some([name, key, value]) = step.list() else { return Err(STEPS) };
            let is_known = matches!(name.text(), Some("r" | "read" | "w" | "write"));
            is_known.then(|| Value::List([name, key, value].map(Datum::exact).into())).ok_or(STEPS)
        });
        steps.collect::<Result<Vec<_>, _>>().map(Value::from)
    }

    fn transaction(&self, input: &Datum, answer: &Datum) -> Result<Output, &'static str> {
        let reads = |step: &Datum| matches!(step.members()[0].text(), Some("r" | "read"));
        if answer.is_acknowledgement() {
            return match input.members().iter().any(reads) {
                true => Err(
                    "the result lacks the values that the transaction read: record its steps with \
                     those values",
                ),
                false => Ok(Output::Unknown),
            };
        }
        let steps = self.steps(answer)?;
        let asked = |step: &Datum| step.members()[1..if reads(step) { 2 } else { 3 }].to_vec();
        let is_same = input.members().iter().map(asked).eq(answer.members().iter().map(asked));
        match is_same || input.is_nil() {
            true => Ok(Output::Value(steps)),
            false => Err("the steps in the result differ from those in the invocation"),
        }
    }
}

/// Fails if a successful update returned a word such as `"timeout"`. A key that stores such words
/// is exempt, because an update may return the value that it replaced.
fn refuse_failures_as_answers(requests: &[Request], initial: &Datum) -> Result<(), ReadError> {
    fn is_failure(value: &Datum) -> bool {
        value.text().and_then(Status::of_word).is_some_and(Status::is_trouble)
    }
    let mut updates = requests.iter().filter(|request| !request.function().answers());
    let differs =
        |it: &&Request| it.answer.as_ref().is_some_and(|a| *a != it.input && is_failure(a));
    let Some(request) = updates.find(differs) else { return Ok(()) };
    let inputs = requests.iter().map(|request| &request.input).chain([initial]);
    if inputs.flat_map(|input| input.members().iter().chain([input])).any(is_failure) {
        return Ok(());
    }
    Err(request.wrong_answer(
        "the type ok with this result is ambiguous: use the type fail if the operation took no \
         effect, or info if its outcome is unknown",
    ))
}

const WHOLE: &str = "expected a 64-bit integer";
const TEXT: &str = "expected a string, because the history uses append on this key";
