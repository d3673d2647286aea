//! The starts of a search: each stable network, with each state that faults can leave.

use smallvec::{SmallVec, smallvec};

use super::{LastEntry, RaftElections, Role, Server, State, Timing};
use crate::common::{ParameterError, SmallSet};

/// The servers of a cluster, by id.
pub(super) type Servers = SmallVec<[Server; 5]>;
/// For each server, the other servers that its messages reach.
pub(super) type Links = SmallVec<[SmallSet; 5]>;

/// The most combinations of servers and networks from which the starts are selected.
const MOST_COMBINATIONS: usize = 100_000_000;

/// The values of the parameter `network`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Network {
    OneWay,
    TwoWay,
    Chain,
    /// Server 0 is the hub.
    Star,
    Complete,
}

impl Network {
    pub(super) const ALL: [Self; 5] =
        [Self::OneWay, Self::TwoWay, Self::Chain, Self::Star, Self::Complete];

    /// Returns the networks of this kind. Of those that differ only in the servers' ids, it returns
    /// one: 16 and 218 with one-way links for three and four servers, and 34 without for five.
    fn instances(self, servers: usize) -> Vec<Links> {
        let links = |reaches: &dyn Fn(usize, usize) -> bool| -> Links {
            let receivers = |from| (0..servers).filter(move |&to| to != from && reaches(from, to));
            (0..servers).map(|from| receivers(from).collect()).collect()
        };
        match self {
            Self::Chain => return vec![links(&|from, to| from.abs_diff(to) == 1)],
            Self::Star => return vec![links(&|from, to| from == 0 || to == 0)],
            Self::Complete => return vec![links(&|_, _| true)],
            Self::OneWay | Self::TwoWay => {}
        }
        let ids: Vec<_> = (0..servers).collect();
        let mut orders = combinations(&vec![ids; servers]).collect::<Vec<Vec<_>>>();
        orders.retain(|order| order.iter().copied().collect::<SmallSet>().len() == servers);
        let is_first = |network: &Links| {
            orders.iter().all(|order| {
                // Lazy rows let most comparisons end at the first server.
                let row = |&from: &usize| -> SmallSet {
                    (0..servers).filter(|&to| network[from].contains(order[to])).collect()
                };
                network.iter().copied().le(order.iter().map(row))
            })
        };
        let is_allowed = |network: &Links| {
            self == Self::OneWay || *network == links(&|from, to| network[to].contains(from))
        };
        let receivers = |from| subsets(servers).filter(|it| !it.contains(from)).collect();
        let choices: Vec<_> = (0..servers).map(receivers).collect();
        combinations(&choices).filter(is_allowed).filter(is_first).collect()
    }
}

impl RaftElections {
    pub(super) fn initial_states(&self) -> Box<dyn Iterator<Item = State> + '_> {
        let count = self.ids().len();
        if self.timing == Timing::None {
            let empty = move |links| State::new(smallvec![Server::default(); count], links);
            return Box::new(Network::Complete.instances(count).into_iter().map(empty));
        }
        Box::new(self.network.instances(count).into_iter().flat_map(|links| {
            self.starts().iter().map(move |it| State::new(it.clone(), links.clone()))
        }))
    }

    /// Returns whether a search on a stable network starts with these servers.
    pub(super) fn is_start(&self, servers: &Servers) -> bool {
        self.starts().binary_search(&reduced(servers.clone())).is_ok()
    }

    /// Refuses bounds whose starts would take minutes to list, or would not fit into memory.
    pub(super) fn check_number_of_starts(&self) -> Result<(), ParameterError> {
        let networks = match (self.timing, self.network, self.rules.servers) {
            (Timing::None, ..) if !self.has_all_starts => return Ok(()),
            (Timing::None, ..) | (_, Network::Chain | Network::Star | Network::Complete, _) => 1,
            (_, Network::OneWay, 4) => 218,
            (_, Network::OneWay, 5) => 9_608,
            _ => 34,
        };
        let combinations = self.states_of(0).len().saturating_pow(self.rules.servers.into());
        if combinations.saturating_mul(networks) <= MOST_COMBINATIONS {
            return Ok(());
        }
        let cure = "set starts=voted, or lower max_term or max_commands, or choose fewer networks";
        Err(ParameterError(format!("these bounds have too many starts: {cure}")))
    }

    fn starts(&self) -> &[Servers] {
        self.starts.get_or_init(|| {
            let choices: Vec<_> = self.ids().map(|id| self.states_of(id)).collect();
            let possible = combinations(&choices).filter(|it| self.is_possible(it));
            let mut starts: Vec<_> = possible.map(reduced).collect();
            starts.sort_unstable();
            starts.dedup();
            starts
        })
    }

    /// Returns the reduced states that server `id` may have at a start.
    fn states_of(&self, id: u8) -> Vec<Server> {
        let everyone = SmallSet::below(self.ids().len());
        let only_me = SmallSet::EMPTY.with(id.into());
        let mut leaders = vec![Role::Leader { responded: everyone, caught_up: only_me }];
        if self.has_all_starts {
            let sets = || subsets(everyone.len()).filter(|it| it.is_superset(only_me));
            let roles =
                |responded| sets().map(move |caught_up| Role::Leader { responded, caught_up });
            leaders = sets().flat_map(roles).collect();
        }
        let mut states = Vec::new();
        for current_term in 0..=self.max_term {
            let of_term =
                |term| (0..=self.max_commands).map(move |offset| LastEntry { term, offset });
            for last_entry in (1..=current_term).flat_map(of_term).chain([LastEntry::default()]) {
                let new = Server { current_term, last_entry, ..Server::default() };
                let voted = Server { voted_for: Some(id), knows_leader: true, ..new };
                states.push(voted);
                if self.has_all_starts {
                    states.extend([new, Server { knows_leader: true, ..new }]);
                    states.push(Server { knows_leader: false, ..voted });
                }
                if last_entry.term == current_term && current_term > 0 {
                    states.extend(leaders.iter().map(|&role| Server { role, ..voted }));
                }
            }
        }
        states
    }

    /// Returns whether the servers satisfy invariants of Raft that hold under any faults.
    fn is_possible(&self, servers: &Servers) -> bool {
        let those = |test: &dyn Fn(&Server) -> bool| -> SmallSet {
            (0..servers.len()).filter(|&id| test(&servers[id])).collect()
        };
        servers.iter().all(|server| {
            // A term with entries has had a leader, so a majority has voted in it or has left it.
            let term = server.last_entry.term;
            let voters = those(&|it| (it.current_term, it.voted_for.is_some()) > (term, false));
            let was_elected = term == 0 || self.rules.is_majority(voters);
            let Role::Leader { responded, caught_up } = server.role else { return was_elected };
            // A leader is the only one of its term, and has every entry of that term.
            was_elected
                && those(&|it| it.leads() && it.current_term == term).len() == 1
                && those(&|it| it.last_entry.term == term && it.last_entry > server.last_entry)
                    .is_empty()
                && (!self.has_all_starts
                    || those(&|it| it.current_term >= term).is_superset(responded))
                && those(&|it| it.last_entry >= server.last_entry).is_superset(caught_up)
        })
    }
}

fn reduced(servers: Servers) -> Servers {
    let mut state = State::new(servers, Links::new());
    state.reduce();
    state.servers
}

/// Returns every set of ids below `count`.
fn subsets(count: usize) -> impl Iterator<Item = SmallSet> {
    (0..1_usize << count).map(move |bits| (0..count).filter(|id| bits >> id & 1 == 1).collect())
}

/// Returns every list that has one item from each of `choices`.
fn combinations<T: Copy, List: FromIterator<T>>(choices: &[Vec<T>]) -> impl Iterator<Item = List> {
    (0..choices.iter().map(Vec::len).product()).map(|mut number: usize| {
        let pick = |items: &Vec<T>| {
            let item = items[number % items.len()];
            number /= items.len();
            item
        };
        choices.iter().map(pick).collect()
    })
}

#[cfg(test)]
mod tests {
    use super::Network;

    /// The numbers of unlabelled directed and undirected graphs (OEIS A000273 and A000088).
    #[test]
    fn there_is_one_network_of_each_shape() {
        assert_eq!([3, 4].map(|servers| Network::OneWay.instances(servers).len()), [16, 218]);
        assert_eq!([3, 4, 5].map(|servers| Network::TwoWay.instances(servers).len()), [4, 11, 34]);
    }
}
