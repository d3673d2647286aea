//! The client's errors, and their conversion from gRPC statuses.

use std::{fmt, iter};

use bisim::store;
use tonic::{Code, Status};

/// Advice on the credentials that `etcdctl` takes, but rustls does not.
pub(crate) const TLS_LIMITS: &str = "X.509 v1 certificates, server certificates with CA:TRUE, and \
    P-521 keys, as from --auto-tls, are not supported";

/// The failure at a member that accepts no token. It avoids etcd's own text, which would count as a
/// refusal and so cause no failover.
pub(crate) const REJECTS_TOKENS: &str = "the member rejects each new token; restart or upgrade it";

/// An error from a connection to etcd, or from a lock, counter or queue that uses one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Error {
    /// An endpoint is not a valid address such as `http://127.0.0.1:2379`. Contains the invalid
    /// endpoint, without any credentials.
    Address(String),
    /// The request was rejected for the given reason, such as missing permissions. It changed
    /// nothing, and retrying does not help until the cause is fixed.
    Refused(String),
    /// The outcome of the request is unknown for the given reason, such as a timeout. etcd may have
    /// applied the request, or may still apply it.
    Unanswered(String),
    /// The client is still waiting for an earlier request, and has not sent this one.
    Busy,
    /// The client's lease has expired or may have, or its key was deleted. The client no longer
    /// holds, or waits for, its lock or task.
    Lost,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(found) => {
                let found = found.escape_debug();
                write!(f, "invalid etcd endpoint `{found}`: use host:port, or an http or https URL")
            }
            Self::Refused(why) => write!(f, "the etcd request was refused: {why}"),
            Self::Unanswered(why) => write!(f, "no definite response from etcd: {why}"),
            Self::Busy => f.write_str(
                "the request was not sent, because an earlier one is still pending; retry later",
            ),
            Self::Lost => f.write_str(
                "the lock or task was lost: its etcd lease was not renewed in time, or its key was \
                 deleted",
            ),
        }
    }
}

impl std::error::Error for Error {}

impl Error {
    /// Adds advice on the likely fix to an error from `Etcd::connect`. Also turns an `Unanswered`
    /// that mentions a certificate into a `Refused`.
    pub(crate) fn with_advice(self) -> Self {
        match self {
            Self::Unanswered(why) if why.to_lowercase().contains("certificate") => {
                Self::Refused(format!(
                    "{why}; check the CA, the host name and the client certificate; {TLS_LIMITS}"
                ))
            }
            Self::Unanswered(why) if why.contains("fatal alert") => Self::Unanswered(format!(
                "{why}; check the address, and whether etcd needs a client certificate; \
                 {TLS_LIMITS}"
            )),
            Self::Unanswered(why) if why != REJECTS_TOKENS => Self::Unanswered(format!(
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
            // A learner's rejection or a transient fault is not final: a retry may succeed.
            _ if is_learner(status) || is_transient(&why) => Self::Unanswered(why),
            // etcd may have applied a request for which it reports a full database.
            _ if is_full(&why) => Self::Unanswered(format!(
                "{why}; free space with `etcdctl compact` and `etcdctl defrag`, then run `etcdctl \
                 alarm disarm`"
            )),
            // Match login and permission errors by text, because etcd's proxy drops the gRPC code.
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

/// Returns the store error that `status` stands for, if any. Matches on the message text, as etcd's
/// own clients do.
pub(crate) fn of_store(status: &Status) -> Option<store::Error> {
    if status.message().contains("larger than max") {
        return Some(store::Error::TooLarge);
    }
    let text = status.message().strip_prefix("etcdserver: ")?;
    store::Error::ALL.into_iter().find(|error| error.to_string() == text)
}

/// Returns `message` followed by the root cause of `error`, unless it already contains that cause.
pub(crate) fn with_cause(message: &str, error: &dyn std::error::Error) -> String {
    let causes = iter::successors(error.source(), |cause| (*cause).source());
    match causes.last().map(ToString::to_string) {
        Some(cause) if !message.contains(&cause) => format!("{message}: {cause}"),
        _ => message.into(),
    }
}

/// Returns whether `why` describes a transient fault, which etcd may report like a refusal.
pub(crate) fn is_transient(why: &str) -> bool {
    let texts = ["not leader", "not capable", "no leader", "leader changed", "timed out"];
    texts.iter().any(|text| why.contains(text)) || why.contains("code = Unavailable")
}

pub(crate) fn is_full(why: &str) -> bool {
    why.contains("database space exceeded")
}

/// Returns whether a learner rejected the request. Matches on the text, because the status code
/// differs between etcd versions.
pub(crate) fn is_learner(status: &Status) -> bool {
    status.message().contains("not supported for learner")
}

pub(crate) fn needs_login(status: &Status) -> bool {
    let texts = ["invalid auth token", "user name is empty"];
    texts.iter().any(|text| status.message().contains(text)) || is_token_outdated(status)
}

/// Returns whether etcd has recognized the token, but users or roles have changed since the login.
pub(crate) fn is_token_outdated(status: &Status) -> bool {
    let texts = ["revision of auth store is old", "revision in header is old"];
    texts.iter().any(|text| status.message().contains(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_errors_of_tls_name_its_limits() {
        for (why, is_of_tls) in [
            ("invalid peer certificate: Other(OtherError(CaUsedAsEndEntity))", true),
            ("received fatal alert: HandshakeFailure", true),
            ("cannot connect: Connection refused (os error 111)", false),
            ("no response within 5.0s", false),
        ] {
            let error = Error::Unanswered(why.into()).with_advice();
            assert_eq!(error.to_string().contains(TLS_LIMITS), is_of_tls, "{error}");
        }
    }

    #[test]
    fn an_alert_may_come_from_a_wrong_address() {
        let error = Error::Unanswered("received fatal alert: NoApplicationProtocol".into());
        assert!(error.with_advice().to_string().contains("check the address"));
    }
}
