//! Shows the extra state of a seeded bug in a trace. A state holds it as one number, which this
//! module splits into named fields.

use serde_json::{Map, Value};

use super::{Change, Trace, TraceStep};

/// The key under which the JSON of a state holds the extra state of a seeded bug.
pub(crate) const MEMORY_OF_BUG: &str = "memory_of_bug";

/// The division of a seeded bug's 64 bits of extra state into named fields.
#[derive(Clone, Copy)]
pub(crate) enum Layout {
    /// One bit for each name and process, starting at the lowest bit.
    Flags(&'static [&'static str]),
    /// A number of `bits` bits for each process, or a single number if `bits` is 64. Each is stored
    /// with `offset` added, and a stored value below `offset` means "none".
    Numbers { name: &'static str, bits: u32, offset: u64 },
}

impl Layout {
    /// Splits `memory`, the bug's extra state, into the name and the value of each field.
    fn fields(self, memory: u64) -> Vec<(String, Value)> {
        match self {
            Self::Flags(names) => {
                let flag = |(bit, name): (usize, _)| {
                    (format!("{name}.{}", bit / names.len()), (memory >> bit & 1 == 1).into())
                };
                (0..64).zip(names.iter().cycle()).map(flag).collect()
            }
            Self::Numbers { name, bits, offset } => {
                let bits = bits.clamp(1, 64);
                let number = |process: u32| {
                    let field = memory >> (process * bits) & u64::MAX >> (64 - bits);
                    let name = if bits == 64 { name.into() } else { format!("{name}.{process}") };
                    (name, field.checked_sub(offset).into())
                };
                (0..64 / bits).map(number).collect()
            }
        }
    }

    /// Replaces each change of `memory_of_bug` in `trace` with the changes of its named fields.
    pub(crate) fn unpack(self, trace: &mut Trace) {
        for step in trace.stem.iter_mut().chain(&mut trace.cycle) {
            let packed = step.changed.extract_if(.., |it| it.path == MEMORY_OF_BUG).next();
            let Some(Change { before, after, .. }) = packed else { continue };
            let fields = |memory: Option<Value>| {
                self.fields(memory.and_then(|it| it.as_u64()).unwrap_or_default())
            };
            for ((name, old), (_, new)) in fields(before).into_iter().zip(fields(after)) {
                if old != new {
                    let path = format!("{MEMORY_OF_BUG}.{name}");
                    step.changed.push(Change { path, before: Some(old), after: Some(new) });
                }
            }
        }
    }
}

/// Returns the state after each step. Once a named field of `memory_of_bug` has changed, the fields
/// that have changed so far replace that packed number.
pub(super) fn unpacked_states(steps: &[&TraceStep]) -> Vec<Value> {
    let mut fields = Map::new();
    let unpacked = |step: &&TraceStep| {
        let changed = step.changed.iter().filter(|it| it.path.starts_with(MEMORY_OF_BUG));
        fields.extend(changed.map(|it| (it.path.clone(), it.after.clone().unwrap_or_default())));
        let mut state = step.state.clone();
        if let Some(state) = state.as_object_mut().filter(|_| !fields.is_empty()) {
            state.shift_remove(MEMORY_OF_BUG);
            state.extend(fields.clone());
        }
        state
    };
    steps.iter().map(unpacked).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Layout, Trace, unpacked_states};

    fn trace(layout: Layout, memories: [u64; 2]) -> Trace {
        let step =
            |memory| (json!("Step"), None, json!({ "a": 0, "b": 0, "memory_of_bug": memory }));
        let mut trace =
            Trace::new(Vec::new(), json!({ "a": 0, "b": 0 }), memories.map(step).into());
        layout.unpack(&mut trace);
        trace
    }

    fn changes(trace: &Trace) -> String {
        let changes = trace.stem.iter().flat_map(|step| &step.changed).map(ToString::to_string);
        changes.collect::<Vec<_>>().join(", ").replace("memory_of_bug.", "")
    }

    #[test]
    fn a_step_shows_the_fields_of_the_memory() {
        let flags = trace(Layout::Flags(&["looked", "last"]), [0b1100, 0b1101]);
        assert_eq!(
            changes(&flags),
            "looked.1: false→true, last.1: false→true, looked.0: false→true"
        );
        let read = trace(Layout::Numbers { name: "read", bits: 32, offset: 1 }, [1 << 32, 3]);
        assert_eq!(changes(&read), "read.1: –→0, read.0: –→2, read.1: 0→–");
        let top = trace(Layout::Numbers { name: "top", bits: 64, offset: 0 }, [2, 3]);
        assert_eq!(changes(&top), "top: 0→2, top: 2→3");
        let states = unpacked_states(&top.stem.iter().collect::<Vec<_>>());
        assert_eq!(states[1], json!({ "a": 0, "b": 0, "memory_of_bug.top": 3 }));
    }
}
