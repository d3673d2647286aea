//! Tests on generated histories that are linearizable by construction. Changing one read to an
//! impossible value must then cause a violation.

use bisim_history::{
    Call, Function, Limits, Object, Observed, Operation, Outcome, Output, Specification, Value,
    search,
};

const HISTORIES: u64 = 10_000;
const OPERATIONS: usize = 24;
const PROCESSES: u64 = 5;

/// SplitMix64 (Steele, Lea and Flood 2014).
pub(crate) struct Random(pub(crate) u64);

impl Random {
    pub(crate) fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
        (mixed ^ mixed >> 31) % end
    }
}

/// Returns a random call on a register or a counter, with its correct result in `state`.
fn call(object: Object, state: &Value, random: &mut Random) -> Call {
    let value = Value::from(random.below(4) as i64);
    let (function, input) = match (object, random.below(3)) {
        (_, 0) => (Function::Read, Value::Nil),
        (Object::Counter, _) => (Function::AddAndGet, value),
        (_, 1) => (Function::Write, value),
        _ => (Function::Cas, vec![Value::from(random.below(4) as i64), value].into()),
    };
    let mut call = Call { function, input, output: Output::Unknown };
    call.output = match (function, object.step(state, &call)) {
        (Function::Read, _) => Output::Value(state.clone()),
        (Function::AddAndGet, Some(next)) => Output::Value(next),
        (_, Some(_)) => Output::Value(call.input.clone()),
        (_, None) => Output::Failed,
    };
    call
}

fn history(object: Object, random: &mut Random) -> Vec<Operation<Call>> {
    let (mut state, mut operations) = (object.initial(), Vec::new());
    // `idle[p]` is the time at which the last operation of process `p` ends.
    let mut idle = vec![0; PROCESSES as usize];
    let mut moment = 0;
    for _ in 0..OPERATIONS {
        moment += 1_000;
        let process = random.below(PROCESSES) as usize;
        let call = call(object, &state, random);
        let early = random.below(3_000) as usize;
        let begin = (moment - early.min(moment - 1)).max(idle[process] + 1).min(moment);
        let end = moment + 1 + random.below(3_000) as usize;
        if idle[process] >= moment {
            continue;
        }
        idle[process] = end;
        state = object.step(&state, &call).expect("this is the answer");
        let lost = random.below(10) == 0;
        let output = if lost { Output::Unknown } else { call.output.clone() };
        let end = (!lost).then_some(end);
        operations.push(Operation { call: Call { output, ..call }, begin, end });
    }
    // Renumber the times so that no two events coincide.
    let mut times: Vec<_> =
        operations.iter().flat_map(|o| [Some(o.begin), o.end]).flatten().collect();
    times.sort_unstable();
    for (id, operation) in operations.iter_mut().enumerate() {
        let place = |time: usize| times.partition_point(|other| *other < time) * 100 + id;
        (operation.begin, operation.end) = (place(operation.begin), operation.end.map(place));
    }
    operations
}

#[test]
fn generated_histories_pass_until_a_read_is_corrupted() {
    let mut random = Random(7);
    for _ in 0..HISTORIES {
        for object in [Object::Register, Object::Counter] {
            let mut history = history(object, &mut random);
            let outcome = search(&object, &history, Limits::default()).outcome();
            assert_eq!(outcome, Outcome::Linearizable, "{history:?}");
            let read = history.iter_mut().find(|operation| {
                operation.call.function == Function::Read && operation.end.is_some()
            });
            if let Some(read) = read {
                read.call.output = Output::Value((-1).into());
                let outcome = search(&object, &history, Limits::default()).outcome();
                assert_eq!(outcome, Outcome::NotLinearizable, "{history:?}");
            }
        }
    }
}

#[test]
fn an_exponential_search_stops_at_its_limits() {
    // 40 concurrent adds of 2, 4, 8 and so on, and a read of 1, which no subset of them explains.
    let add = |id: usize| Operation {
        call: Call {
            function: Function::Add,
            input: (1_i64 << (id + 1)).into(),
            output: Output::Unknown,
        },
        begin: id,
        end: Some(100 + id),
    };
    let mut history: Vec<_> = (0..40).map(add).collect();
    let call =
        Call { function: Function::Read, input: Value::Nil, output: Output::Value(1.into()) };
    history.push(Operation { call, begin: 50, end: Some(99) });
    let limits = Limits { memory: 100_000, ..Limits::default() };
    assert_eq!(search(&Object::Counter, &history, limits).outcome(), Outcome::Unknown);
    let limits = Limits { stop: &|| true, ..Limits::default() };
    assert_eq!(search(&Object::Counter, &history, limits).outcome(), Outcome::Unknown);
}

/// Unfinished writes that only an unfinished `cas` expects must cost the search nothing, unless a
/// read observes that `cas`.
#[test]
fn a_chain_of_unfinished_updates_counts_only_if_its_end_is_read() {
    let unfinished = |function, input: Value| Call { function, input, output: Output::Unknown };
    let cas = |old: i64| unfinished(Function::Cas, vec![old.into(), (old + 1).into()].into());
    let chain =
        |at: i64| [unfinished(Function::Write, (10 * at).into()), cas(10 * at), cas(10 * at + 1)];
    for (seen, outcome) in [(392, Outcome::Linearizable), (393, Outcome::NotLinearizable)] {
        let calls = (0..40).flat_map(chain).zip(0..);
        let mut history: Vec<_> =
            calls.map(|(call, begin)| Operation { call, begin, end: None }).collect();
        let call =
            Call { output: Output::Value(seen.into()), ..unfinished(Function::Read, Value::Nil) };
        history.push(Operation { call, begin: 200, end: Some(201) });
        let register = Observed::new(Object::Register, None, &history);
        let limits = Limits { memory: 10, ..Limits::default() };
        assert_eq!(search(&register, &history, limits).outcome(), outcome);
    }
}

#[test]
fn a_search_without_a_response_is_vacuous() {
    let call = Call { function: Function::Add, input: 1.into(), output: Output::Unknown };
    let history = [Operation { call, begin: 0, end: None }];
    assert_eq!(search(&Object::Counter, &history, Limits::default()).outcome(), Outcome::Vacuous);
}
