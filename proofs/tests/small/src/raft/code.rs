//! The calls into the small Raft, or into an edited copy of it.
//!
//! Each copy has types of its own. The cluster keeps those of the original, and converts them for
//! each call. So the cluster and the mapping are compiled once, however many copies there are.

/// Defines `fn raft_mutant(slug: &str) -> Option<Code<Raft>>`, and compiles the edited copies for
/// it. Import this macro, and write `raft_copies!(raft_mutants);`.
#[macro_export]
macro_rules! raft_mutants {
    ($(($module:ident, $slug:literal, $path:literal))*) => {
        #[allow(warnings, missing_docs, clippy::all)]
        mod raft_mutants {
            $(#[path = $path] pub mod $module;)*
        }

        fn raft_mutant(slug: &str) -> Option<$crate::cluster::Code<$crate::raft::Raft>> {
            $(if slug == $slug {
                use self::raft_mutants::$module;
                return Some($crate::raft_code!($module));
            })*
            None
        }
    };
}

/// Returns the `Code` of a module that holds the small Raft.
#[doc(hidden)]
#[macro_export]
macro_rules! raft_code {
    ($copy:ident) => {{
        use $crate::bisim_small::raft as original;
        use $crate::cluster::{Code, Id, Input, Output, Value};
        use $crate::raft::{Message, Node, Raft, Results};

        $crate::raft_conversions!(Inward: original => $copy);
        $crate::raft_conversions!(Outward: $copy => original);

        fn start(id: Id, servers: usize) -> Node {
            // raft.tla starts one term later than the paper.
            let mut durable = $copy::Durable::default();
            durable.term += 1;
            Outward::node(&$copy::Node::new(id, servers, durable))
        }

        fn call(stored: &mut Node, input: &Input<Message>) -> Output<Raft> {
            let mut node = Inward::node(stored);
            let output = match input {
                Input::Timeout => Some(node.timeout()),
                Input::Heartbeat => Some(node.heartbeat()),
                Input::Propose(command) => node.propose(*command),
                Input::Deliver(message) => Some(node.receive(Inward::message(message))),
                Input::Restart => {
                    node = $copy::Node::new(node.id, node.servers, node.durable);
                    None
                }
                Input::Drop(_) | Input::Duplicate(_) => None,
            };
            *stored = Outward::node(&node);

            // A bug can truncate committed entries. `committed` would then panic, and end a page.
            let is_intact = node.commit_index <= node.durable.log.len();
            let results = Results {
                reset_timer: output.as_ref().is_some_and(|output| output.reset_timer),
                accepted: output.is_some() && matches!(input, Input::Propose(_)),
                committed: Outward::log(if is_intact { node.committed() } else { &[] }),
            };
            let messages = output.map_or(Vec::new(), |output| output.messages);
            (messages.iter().map(Outward::message).collect(), results)
        }

        Code::<Raft> { start, call }
    }};
}

/// Defines a type whose functions convert the values of one copy into those of another.
#[doc(hidden)]
#[macro_export]
macro_rules! raft_conversions {
    ($name:ident: $from:ident => $to:ident) => {
        struct $name;

        impl $name {
            fn log(log: &[$from::Entry<Value>]) -> Vec<$to::Entry<Value>> {
                log.iter().map(|it| $to::Entry { term: it.term, command: it.command }).collect()
            }

            fn node(node: &$from::Node<Value>) -> $to::Node<Value> {
                let $from::Node { id, servers, commit_index, .. } = *node;
                let $from::Durable { term, voted_for, ref log } = node.durable;
                let durable = $to::Durable { term, voted_for, log: Self::log(log) };
                let role = match &node.role {
                    $from::Role::Follower => $to::Role::Follower,
                    $from::Role::Candidate { votes } => {
                        $to::Role::Candidate { votes: votes.clone() }
                    }
                    $from::Role::Leader { followers: known } => {
                        let mut followers = ::std::collections::BTreeMap::new();
                        for (&id, &$from::Progress { next_index, match_index }) in known {
                            followers.insert(id, $to::Progress { next_index, match_index });
                        }
                        $to::Role::Leader { followers }
                    }
                };
                $to::Node { id, servers, durable, role, commit_index }
            }

            fn message(message: &$from::Message<Value>) -> $to::Message<Value> {
                let body = match message.body {
                    $from::Body::RequestVote { last_term, last_index } => {
                        $to::Body::RequestVote { last_term, last_index }
                    }
                    $from::Body::Vote { granted } => $to::Body::Vote { granted },
                    $from::Body::AppendEntries { prev_index, prev_term, ref entries, commit } => {
                        let entries = Self::log(entries);
                        $to::Body::AppendEntries { prev_index, prev_term, entries, commit }
                    }
                    $from::Body::Appended { match_index } => $to::Body::Appended { match_index },
                };
                $to::Message { from: message.from, to: message.to, term: message.term, body }
            }
        }
    };
}
