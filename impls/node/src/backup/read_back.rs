//! The check that the program which writes a backup can also read it.

use std::any::type_name;
use std::{hint, io, thread};

use bytes::Bytes;
use tokio::sync::oneshot;

use crate::encoding::decode_within_stack;
use crate::machine::{SERDE, STACK, guarded};
use crate::{ErrorKind, StateMachine};

/// Checks that `state` decodes as `M`. The returned channel receives a warning if decoding fails or
/// panics, or if the check cannot start. It closes without a message if the state is readable.
///
/// Decoding runs on its own thread, because it must neither block a runtime nor overflow the
/// caller's stack. This check does not detect fields that decoding silently drops.
pub(crate) fn read_back<M: StateMachine>(state: Bytes) -> oneshot::Receiver<String> {
    // The decoder fails once it has used a member's stack. But serde decodes a flattened, untagged
    // or internally tagged value from a buffer, where the decoder cannot stop it. The larger stack
    // is a margin for that recursion, which can still overflow it. A process with little address
    // space gets a smaller margin, because the decoded state needs room too.
    let wanted_bytes = state.len().saturating_mul(32).saturating_add(16 * STACK);
    let has_room = hint::black_box(&mut Vec::<u8>::new()).try_reserve(wanted_bytes).is_ok();
    let started = start::<M>(state, if has_room { 8 * STACK } else { 2 * STACK });
    started.unwrap_or_else(|why| {
        let (warn, warning) = oneshot::channel();
        _ = warn.send(format!(
            "the program could not start a thread to read the backup back ({why}): verify the \
             backup with a restore"
        ));
        warning
    })
}

fn start<M: StateMachine>(
    state: Bytes,
    stack_bytes: usize,
) -> io::Result<oneshot::Receiver<String>> {
    let (warn, warning) = oneshot::channel();
    let check = move || {
        let decoded = guarded(|| decode_within_stack::<M>(&state, STACK).map(drop));
        if let Err(why) = decoded.and_then(|it| it.map_err(|why| why.to_string())) {
            let line = ErrorKind::Machine.because(format!(
                "the program could not read the backup back as a {} ({why}), so it cannot restore \
                 it: {SERDE}; correct the type, and the backup may still restore",
                type_name::<M>()
            ));
            _ = warn.send(line.to_string());
        }
    };
    thread::Builder::new().name("bisim-backup".into()).stack_size(stack_bytes).spawn(check)?;
    Ok(warning)
}
