//! Seeded bugs and a correct variant of the pair `channel`.

use crate::case::Expected::{Fails, Passes, Violates};
use crate::case::{Case, case};

const ROOM: &str = "k < state.receives + self.capacity";
const CLOSE: &str = "truncate(state.receives + self.capacity)";
const DRAINED: &str = "Receiving(_) if state.is_closed";
const JOIN: &str = "state.receivers.push_back(Arc::clone(&waiter));";

#[rustfmt::skip]
pub(crate) const CASES: &[Case] = &[
    case("channel", "the newest value", Violates("sent values are received once, in order"))
        .model(&[("state.sends[k]", "state.sends[state.sends.len() - 1]")]),
    case("channel", "one value too many", Violates("the buffer stays within its capacity"))
        .model(&[(ROOM, "k <= state.receives + self.capacity")]),
    case("channel", "ignores the buffer", Violates("a sender waits only at a full buffer"))
        .model(&[(ROOM, "k < state.receives")]),
    case("channel", "a lazy receive", Violates("a receiver waits only if no value is offered"))
        .model(&[("Receiving(k) if k <",
            "Receiving(k) if (state.is_closed || state.sends.len() >= self.capacity) && k <")]),
    case("channel", "a close discards", Violates("a receiver sees the close after all values"))
        .model(&[(CLOSE, "truncate(state.receives)")]),
    case("channel", "a second waiter fails", Violates("no call fails before the close"))
        .model(&[("if !state.is_closed {",
            "if !state.is_closed && state.sends.len() <= state.receives + self.capacity {")]),
    case("channel", "a close wakes one receiver", Violates("no call waits after the close"))
        .model(&[(DRAINED, "Receiving(k) if state.is_closed && k == state.sends.len()")]),
    case("channel", "a close keeps taking", Violates("no send succeeds after the close"))
        .model(&[("if !state.is_closed {",
            "if !state.is_closed || (state.receives + 1..state.receives + self.capacity)
                .contains(&state.sends.len()) {")]),

    case("channel", "joins its queue later", Fails("deadlock")).code(&[(JOIN,
        "drop(state); let mut state = self.state.lock().unwrap();
        state.receivers.push_back(Arc::clone(&waiter));")]),
    case("channel", "the newest sender first", Fails("differ"))
        .code(&[("state.senders.pop_front()", "state.senders.pop_back()")]),
    case("channel", "refills at the front", Fails("differ"))
        .code(&[("push_back(offered)", "push_front(offered)")]),
    case("channel", "a close wakes one sender", Fails("deadlock"))
        .code(&[("state.senders.drain(..)", "state.senders.drain(..).take(1)")]),
    case("channel", "a close empties the buffer", Fails("differ"))
        .code(&[("state.is_closed = true;", "state.is_closed = true; state.buffer.clear();")]),
    case("channel", "trusts a wake-up", Fails("spuriously")).code(&[(
        "self.woken.wait_while(result, |it| it.is_none())",
        "if result.is_some() { Ok(result) } else { self.woken.wait(result) }")]),

    case("channel", "wakes after unlocking", Passes)
        .code(&[("receiver.wake(Some(value));", "drop(state); receiver.wake(Some(value));")]),
];
