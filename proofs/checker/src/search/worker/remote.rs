//! Encodes and decodes the states that one process sends to another.

use bisim_models::common::Plain;
use stateright::Model;

use super::{Arrival, ArrivalOf, Worker};
use crate::PlainAction;
use crate::identity::fingerprint::fingerprint_with;
use crate::search::hosts::codec::{Codec, Frame};

impl<M: Model<State: Plain, Action: PlainAction>> Worker<M> {
    pub(super) fn write(&mut self, arrivals: &[ArrivalOf<M>]) -> Vec<u8> {
        let (mut out, mut state) = (Vec::new(), Vec::new());
        for arrival in arrivals {
            let last = arrival.last.as_ref().and_then(|action| self.name_of(action)).unwrap_or(0);
            state.clear();
            (self.codec().write)(&arrival.state, &mut state);
            let Arrival { fingerprint, parent, .. } = *arrival;
            Frame { fingerprint, parent, last, state: &state }.write(&mut out);
        }
        out
    }

    /// Decodes the states in `bytes` that are not yet in this worker's shard, and skips the others.
    pub(super) fn read(&self, bytes: &[u8]) -> Vec<ArrivalOf<M>> {
        let frames = self.visited.unvisited(self.index, Frame::read_all(bytes));
        let mut arrivals = Vec::with_capacity(frames.len());
        for Frame { fingerprint, parent, last, mut state } in frames {
            let state = (self.codec().read)(&mut state);
            debug_assert_eq!(self.search.key(&self.control, &state), fingerprint, "it is the same");
            let last = self.names.index(last).map(|index| self.named[index].clone());
            arrivals.push(Arrival { state, fingerprint, parent, last, origin: None });
        }
        arrivals
    }

    fn codec(&self) -> &Codec<M::State> {
        self.search.codec.as_ref().expect("only a `Spec` can be searched by several processes")
    }

    fn name_of(&mut self, action: &M::Action) -> Option<u64> {
        let (same, hash) = (self.search.same_action?, self.search.hash_action);
        let hash = fingerprint_with(&|hasher| hash(action, hasher));
        let (index, name) = self.names.learn(hash, action)?;
        if index == self.named.len() {
            self.named.push(action.clone());
        }
        same(&self.named[index], action).then_some(name)
    }
}
