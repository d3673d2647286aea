//! The reasons why there is no answer of a store.

use std::{fmt, iter};

use bisim::store;
use tonic::{Code, Status};

/// The reason why etcd has not answered a request as a store would.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Error {
    /// This is not the address of an endpoint, such as `http://127.0.0.1:2379`.
    Address(String),
    /// etcd refuses the request for a reason outside the store, such as missing rights. Nothing has
    /// changed, and to repeat the request does not help until the cause is gone.
    Refused(String),
    /// There is no answer. etcd may have carried the request out, or may still do so.
    Unanswered(String),
    /// The client still works on an earlier request, and has not begun this one.
    Busy,
    /// The client no longer has what it held or waited for: its lease has run out, or may have.
    Lost,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(found) => {
                let found = found.escape_debug();
                write!(f, "an endpoint is host:port, or a URL with http or https, not {found}")
            }
            Self::Refused(why) => write!(f, "etcd refuses the request: {why}"),
            Self::Unanswered(why) => write!(f, "etcd does not answer: {why}"),
            Self::Busy => f.write_str("an earlier request has no answer yet"),
            Self::Lost => f.write_str("the lease was not renewed in time, or its key is gone"),
        }
    }
}

impl std::error::Error for Error {}

impl Error {
    /// Adds the likely cure to the failure of a first request.
    pub(crate) fn with_advice(self) -> Self {
        match self {
            Self::Unanswered(why) if why.to_lowercase().contains("certificate") => Self::Refused(
                format!("{why}; check the CA, the host name and the client certificate"),
            ),
            Self::Unanswered(why) => Self::Unanswered(format!(
                "{why}; check the address, and whether etcd needs TLS or a client certificate"
            )),
            Self::Refused(why) if why.contains("user name is empty") => {
                Self::Refused(format!("{why}; log in with Options::with_user"))
            }
            other => other,
        }
    }
}

impl From<&Status> for Error {
    fn from(status: &Status) -> Self {
        let why = match status.message() {
            "" => with_cause(status.code().description(), status),
            message => with_cause(message, status),
        };
        match status.code() {
            // Another member may answer.
            _ if is_learner(status) || is_transient(&why) => Self::Unanswered(why),
            // etcd may have applied the request.
            _ if is_full(&why) => {
                Self::Unanswered(format!("{why}; compact, defragment and disarm the alarm"))
            }
            // etcd's proxy drops the code.
            _ if why.ends_with("etcdserver: permission denied")
                || why.contains("etcdserver: authentication failed")
                || needs_login(status) =>
            {
                Self::Refused(why)
            }
            Code::InvalidArgument
            | Code::NotFound
            | Code::FailedPrecondition
            | Code::OutOfRange
            | Code::PermissionDenied
            | Code::Unauthenticated
            | Code::Unimplemented => Self::Refused(why),
            _ => Self::Unanswered(why),
        }
    }
}

/// The error of a store that etcd means, if it is one. etcd's clients know errors by these texts.
pub(crate) fn of_store(status: &Status) -> Option<store::Error> {
    if status.message().contains("larger than max") {
        return Some(store::Error::TooLarge);
    }
    let text = status.message().strip_prefix("etcdserver: ")?;
    store::Error::ALL.into_iter().find(|error| error.to_string() == text)
}

/// A message with the root cause of an error.
pub(crate) fn with_cause(message: &str, error: &dyn std::error::Error) -> String {
    let causes = iter::successors(error.source(), |cause| (*cause).source());
    match causes.last().map(ToString::to_string) {
        Some(cause) if !message.contains(&cause) => format!("{message}: {cause}"),
        _ => message.into(),
    }
}

/// Returns whether a text names a fault that passes, although etcd sends it like a refusal.
pub(crate) fn is_transient(why: &str) -> bool {
    let texts = ["not leader", "not capable", "no leader", "leader changed", "timed out"];
    texts.iter().any(|text| why.contains(text)) || why.contains("code = Unavailable")
}

pub(crate) fn is_full(why: &str) -> bool {
    why.contains("database space exceeded")
}

/// The code of this answer differs between versions of etcd.
pub(crate) fn is_learner(status: &Status) -> bool {
    status.message().contains("not supported for learner")
}

pub(crate) fn needs_login(status: &Status) -> bool {
    let texts = [
        "invalid auth token",
        "user name is empty",
        "revision of auth store is old",
        "revision in header is old",
    ];
    texts.iter().any(|text| status.message().contains(text))
}
