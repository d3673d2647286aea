//! The states and steps of the alternating bit protocol, in plain words.

use bisim_models::rpc::alternating_bit::{Action, State};

use crate::report::Trace;
use crate::shared::sentences;

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let [sent, acknowledged, received] = [state.s_bit, state.s_ack, state.r_bit].map(u8::from);
    format!(
        "the sender has value {} with bit {sent}, and an acknowledgment of bit {acknowledged}; the \
         receiver has value {} with bit {received}",
        state.sent, state.rcvd
    )
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let message = |&(bit, value): &(bool, u8)| format!("value {value} with bit {}", u8::from(bit));
    let acknowledgment = |&bit: &bool| format!("an acknowledgment of bit {}", u8::from(bit));
    Some(match action {
        Action::SndNewValue(_) => {
            format!("the sender sends the new {}", message(after.msg_q.last()?))
        }
        Action::ReSndMsg => format!("the sender sends {} again", message(after.msg_q.last()?)),
        Action::RcvMsg => format!("the receiver receives {}", message(before.msg_q.first()?)),
        Action::SndAck => format!("the receiver sends {}", acknowledgment(after.ack_q.last()?)),
        Action::RcvAck => {
            let (received, bit) = (acknowledgment(before.ack_q.first()?), u8::from(after.s_ack));
            format!("the sender receives {received}, and takes bit {bit} as acknowledged")
        }
        Action::LoseMsg(_) => {
            format!("the channel loses {}", message(lost(&before.msg_q, &after.msg_q)?))
        }
        Action::LoseAck(_) => {
            format!("the channel loses {}", acknowledgment(lost(&before.ack_q, &after.ack_q)?))
        }
    })
}

/// Returns the item that `after` lacks.
fn lost<'a, T: PartialEq>(before: &'a [T], after: &[T]) -> Option<&'a T> {
    before.get(before.iter().zip(after).take_while(|(old, new)| old == new).count())
}
