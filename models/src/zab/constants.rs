//! The constants of `Zab.tla`.

use crate::common::{Parameter, ParameterError, Params};

/// A server, from 0.
pub type ServerId = u8;
/// An epoch. The first leader has epoch 1.
pub type Epoch = u16;
/// The place of a transaction in a history, from 1; 0 is before the first.
pub type Index = u16;

/// `Server` and `Parameters`: the specification stops the actions that would go beyond them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Constants {
    /// The number of servers.
    pub servers: ServerId,
    /// `MaxTimeoutFailures`: the timeouts and restarts.
    pub max_timeouts: u16,
    /// `MaxTransactionNum`: the length of the longest history.
    pub max_transactions: u16,
    /// `MaxEpoch`.
    pub max_epoch: Epoch,
    /// `MaxRestarts`.
    pub max_restarts: u16,
    /// Extension: each server notices by itself that a link is broken. See [`links`](super::links).
    pub links: bool,
}

impl Constants {
    /// The parameters of the model.
    pub const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("servers", "servers", (1, 8), [2, 2, 3]),
        Parameter::count("max_timeouts", "timeouts and restarts", (0, 100), [1, 2, 1]),
        Parameter::count("max_transactions", "longest history", (0, 100), [1, 2, 1]),
        Parameter::count("max_epoch", "largest epoch; the first is 1", (0, 100), [2, 3, 2]),
        Parameter::count("max_restarts", "restarts", (0, 100), [1, 1, 0]),
        Parameter::flag("links", "each server notices by itself that a link is broken", false),
    ];

    pub(super) fn try_from_params(params: &Params) -> Result<Self, ParameterError> {
        let small = |name| params.at_most(name, u16::MAX);
        Ok(Self {
            servers: params.set_size("servers")?,
            max_timeouts: small("max_timeouts")?,
            max_transactions: small("max_transactions")?,
            max_epoch: small("max_epoch")?,
            max_restarts: small("max_restarts")?,
            links: params.flag("links"),
        })
    }

    /// All servers.
    pub fn servers(&self) -> std::ops::Range<ServerId> {
        0..self.servers
    }
}
