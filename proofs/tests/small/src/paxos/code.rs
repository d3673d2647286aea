//! The calls into the small Paxos, or into an edited copy of it.
//!
//! Each copy has types of its own. The cluster keeps those of the original, and converts them for
//! each call.

/// Defines `fn paxos_mutant(slug: &str) -> Option<Code<Paxos>>`, and compiles the edited copies for
/// it. Import this macro, and write `paxos_copies!(paxos_mutants);`.
#[macro_export]
macro_rules! paxos_mutants {
    ($(($module:ident, $slug:literal, $path:literal))*) => {
        #[allow(warnings, missing_docs, clippy::all)]
        mod paxos_mutants {
            $(#[path = $path] pub mod $module;)*
        }

        fn paxos_mutant(slug: &str) -> Option<$crate::cluster::Code<$crate::paxos::Paxos>> {
            $(if slug == $slug {
                use self::paxos_mutants::$module;
                return Some($crate::paxos_code!($module));
            })*
            None
        }
    };
}

/// Returns the `Code` of a module that holds the small Paxos.
#[doc(hidden)]
#[macro_export]
macro_rules! paxos_code {
    ($copy:ident) => {{
        use $crate::bisim_small::paxos as original;
        use $crate::cluster::{Code, Id, Input, Output, Value};
        use $crate::paxos::{Message, Node, Paxos};

        $crate::paxos_conversions!(Inward: original => $copy);
        $crate::paxos_conversions!(Outward: $copy => original);

        fn start(id: Id, nodes: usize) -> Node {
            Outward::node(&$copy::Node::new(id, nodes, $copy::Durable::default()))
        }

        fn call(stored: &mut Node, input: &Input<Message>) -> Output<Paxos> {
            let mut node = Inward::node(stored);
            let messages = match input {
                Input::Propose(value) => node.propose(*value),
                Input::Deliver(message) => node.receive(Inward::message(message)),
                Input::Restart => {
                    node = $copy::Node::new(node.id, node.nodes, node.durable);
                    Vec::new()
                }
                _ => Vec::new(),
            };
            *stored = Outward::node(&node);
            (messages.iter().map(Outward::message).collect(), ())
        }

        Code::<Paxos> { start, call }
    }};
}

/// Defines a type whose functions convert the values of one copy into those of another.
#[doc(hidden)]
#[macro_export]
macro_rules! paxos_conversions {
    ($name:ident: $from:ident => $to:ident) => {
        struct $name;

        impl $name {
            fn vote(vote: &Option<$from::Vote<Value>>) -> Option<$to::Vote<Value>> {
                vote.as_ref().map(|vote| $to::Vote { ballot: vote.ballot, value: vote.value })
            }

            fn attempt(attempt: &$from::Attempt<Value>) -> $to::Attempt<Value> {
                let mut promises = ::std::collections::BTreeMap::new();
                for (&id, vote) in &attempt.promises {
                    promises.insert(id, Self::vote(vote));
                }
                $to::Attempt { ballot: attempt.ballot, wanted: attempt.wanted, promises }
            }

            fn node(node: &$from::Node<Value>) -> $to::Node<Value> {
                let $from::Node { id, nodes, chosen, .. } = *node;
                let $from::Durable { last_ballot, promised, ref last_vote } = node.durable;
                let last_vote = Self::vote(last_vote);
                let durable = $to::Durable { last_ballot, promised, last_vote };
                let attempt = node.attempt.as_ref().map(Self::attempt);
                $to::Node { id, nodes, durable, attempt, voters: node.voters.clone(), chosen }
            }

            fn message(message: &$from::Message<Value>) -> $to::Message<Value> {
                let body = match message.body {
                    $from::Body::Prepare => $to::Body::Prepare,
                    $from::Body::Promise { ref last_vote } => {
                        $to::Body::Promise { last_vote: Self::vote(last_vote) }
                    }
                    $from::Body::Accept { value } => $to::Body::Accept { value },
                    $from::Body::Accepted { value } => $to::Body::Accepted { value },
                    $from::Body::Refused => $to::Body::Refused,
                };
                $to::Message { from: message.from, to: message.to, ballot: message.ballot, body }
            }
        }
    };
}
