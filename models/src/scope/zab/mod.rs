//! Zab's scopes, and the weights of its random walks.

mod reduction;
mod situations;

use situations::{CONFLICT, INHERITED, LATE, SAME_EPOCH, TRUNCATION, TWO_LEADERS, leaders};

use super::{Scope, Scopes};
use crate::common::{StateProperty, Symmetry};
use crate::zab::{Action, Role, State, Zab};

impl Scopes for Zab {
    const SCOPES: &'static [Scope] = &[
        Scope::new("new-leader", "three servers, one fault, two transactions")
            .at(&[("servers", 3), ("max_timeouts", 1)])
            .reaching(&[LATE, INHERITED, TRUNCATION, CONFLICT]),
        Scope::new("three", "three servers, two faults, three epochs, two transactions")
            .at(&[("servers", 3)])
            .reaching(&[LATE, INHERITED, TRUNCATION, CONFLICT]),
        Scope::new("long", "three servers, many epochs, as published")
            .at(&[
                ("servers", 3),
                ("max_timeouts", 12),
                ("max_transactions", 4),
                ("max_epoch", 12),
                ("max_restarts", 8),
            ])
            .walked(4_000, 200)
            .reaching(&[LATE, INHERITED, TRUNCATION, CONFLICT]),
        Scope::new("links", "three servers, many epochs, links that break")
            .at(&[("servers", 3), ("max_transactions", 4), ("max_epoch", 12), ("links", 1)])
            .walked(4_000, 300)
            .reaching(&[LATE, INHERITED, TRUNCATION, CONFLICT, TWO_LEADERS, SAME_EPOCH]),
        Scope::new("five", "five servers, links that break")
            .at(&[("servers", 5), ("max_transactions", 4), ("max_epoch", 12), ("links", 1)])
            .walked(1_000, 600)
            .reaching(&[LATE, INHERITED, TRUNCATION, CONFLICT]),
    ];

    fn situations() -> Vec<StateProperty<Self>> {
        situations::all()
    }

    fn reduction(&self) -> Symmetry<State> {
        reduction::of(self.constants.servers.into())
    }

    /// Most servers follow one that leads, and most messages arrive before the next fault.
    fn weight(&self, state: &State, action: &Action) -> u32 {
        let leads = |i| state.server(i).state == Role::Leading;
        match *action {
            Action::Restart { .. } => 2,
            Action::Timeout { .. } => 4,
            Action::GiveUp { .. } => 6,
            Action::UpdateLeader { .. } if leaders(state).next().is_some() => 20,
            Action::ConnectAndFollowerSendCEPOCH { i, .. } if !leads(i) => 3,
            Action::LeaderProcessRequest { .. } if self.constants.links => {
                60 / u32::from(self.constants.max_transactions.max(1))
            }
            Action::LeaderProcessRequest { .. } => 60,
            Action::FilterNonexistentMessage { .. } => 20,
            _ => 200,
        }
    }
}
