//! The requests of clients: a leader proposes a command once.

use alloc::vec::Vec;

use super::inner::Inner;
use super::proposals::{Admission, Intake};
use super::{Ignored, Replica};
use crate::consensus::{Consensus, Request, Size as _};
use crate::protocol::{Event, Out};
use crate::state_machine::{Command, Logged, LoggedOf, Snapshot};

impl<C, M> Replica<C, M>
where
    M: Snapshot,
    C: Consensus<Command = LoggedOf<M>>,
{
    /// A leader proposes the commands that are new. All others have their answer at once, or it is
    /// on its way.
    pub(super) fn request<O: Out<Self>>(
        &mut self,
        request: Request<Command<M::Command>>,
        out: &mut O,
    ) {
        let mut answered = false;
        let mut is_new = |command: &Command<M::Command>| match self.admit(command) {
            Admission::New => {
                self.undecided += command.size();
                true
            }
            Admission::InFlight => false,
            Admission::Answered(reply) => {
                out.reply(out.latest_write(), reply);
                answered = true;
                false
            }
        };
        let (request, any) = match request {
            Request::Propose(command) => {
                let is_new = is_new(&command);
                (Request::Propose(Logged::Command(command)), is_new)
            }
            Request::ProposeAll(mut commands) => {
                commands.retain(is_new);
                let commands: Vec<_> = commands.into_iter().map(Logged::Command).collect();
                let any = !commands.is_empty();
                (Request::ProposeAll(commands), any)
            }
        };
        if any {
            self.core.handle(Event::Request(request), &mut Inner::of(out));
        } else if !answered {
            out.ignore(Ignored::UnderWay);
        }
    }

    /// Judges a command.
    fn admit(&mut self, command: &Command<M::Command>) -> Admission<M::Output> {
        let intake = match self.core.leads() {
            true if self.undecided < self.most_undecided => Intake::Open,
            true => Intake::Busy,
            false => Intake::Redirect(self.core.leader()),
        };
        self.proposed.admit((command.client, command.sequence), self.replicated.sessions(), intake)
    }
}
