//! The check that the program which writes a backup can also read it.

use std::any::type_name;
use std::thread;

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
    // The thread gets twice a member's stack. A state that nests too deeply for a member then fails
    // to decode before it can overflow this thread's stack.
    let builder = thread::Builder::new().name("bisim-backup".into()).stack_size(2 * STACK);
    let Err(why) = builder.spawn(check) else { return warning };
    let (warn, warning) = oneshot::channel();
    _ = warn.send(format!(
        "the program could not start a thread to read the backup back ({why}): verify the backup \
         with a restore"
    ));
    warning
}
