//! Batches newly reached states, looks them up, checks the new ones and queues them.

use bisim_models::common::Plain;
use stateright::{Model, Property};

use super::{Cursor, End, Worker};
use crate::PlainAction;
use crate::search::batch::{Batch, Contents};
use crate::search::store::tree::Origin;
use crate::search::store::visited::{IN_TREE, Lookup};

/// The number of states that are looked up or sent together: enough to make a lock or a message
/// cheap, few enough to stay in the cache.
const BATCH: usize = 1 << 8;

/// The batch size for states whose heap memory is not reused. It is small, because the allocator is
/// faster if duplicate states are freed soon.
const ALLOCATED_BATCH: usize = 1 << 4;

/// The number of states in full batches, over all shards, at which a worker stops buffering and
/// waits for a locked shard. Below it, the worker keeps exploring while a shard's table grows.
const BACKLOG: usize = 64 * BATCH;

/// The number of states that a worker buffers between two checks of the free memory.
const UNWATCHED: usize = 16;

/// A state that a step has reached.
pub(super) struct Arrival<S, A> {
    pub(super) state: S,
    pub(super) fingerprint: u64,
    /// The fingerprint of the state that it was reached from; its own for an initial state.
    pub(super) parent: u64,
    /// The action that led to the state, which selects the state's sleep set. `None` if sleep sets
    /// are off, for an initial state, or if another process sent the state and this worker cannot
    /// identify the action.
    pub(super) last: Option<A>,
    /// The step's position in the search tree, if the state is to be recomputed instead of stored.
    pub(super) origin: Option<Origin>,
}

pub(super) type ArrivalOf<M> = Arrival<<M as Model>::State, <M as Model>::Action>;

impl<M: Model<State: Plain, Action: PlainAction>> Worker<M> {
    /// Buffers a state of the next level for its shard. Delivers the buffer when it holds a full
    /// batch, unless `holds_back` postpones that.
    #[inline]
    pub(super) fn pack(&mut self, arrival: ArrivalOf<M>, send: &mut dyn FnMut(Batch)) {
        let shard = self.shard_of(arrival.fingerprint);
        self.outgoing[shard].push(arrival);
        self.packed += 1;
        if self.packed.is_multiple_of(UNWATCHED) {
            self.control.watch_memory();
        }
        let packed = self.outgoing[shard].len();
        let is_full = match std::mem::needs_drop::<M::State>() && !self.reuses_states() {
            true => packed.is_multiple_of(ALLOCATED_BATCH),
            false => packed.is_multiple_of(BATCH),
        };
        if is_full && !self.holds_back(shard) {
            self.deliver(shard, send);
        }
    }

    /// Returns whether the worker should keep buffering for `shard`: the shard's lock is busy, and
    /// the worker's backlog is not yet full.
    fn holds_back(&self, shard: usize) -> bool {
        let backlog = self.outgoing.iter().map(|packed| packed.len() / BATCH * BATCH);
        !self.control.is_elsewhere(shard)
            && self.visited.is_busy(shard)
            && backlog.sum::<usize>() < BACKLOG
    }

    /// Delivers all buffered states. If this worker has found a state to explore in the next level,
    /// it then notifies every worker of this process, itself included, that the level has work.
    pub(super) fn end_level(&mut self, send: &mut dyn FnMut(Batch)) {
        let workers = self.outgoing.len();
        for shard in (self.index..workers).chain(0..self.index) {
            if !self.outgoing[shard].is_empty() {
                self.deliver(shard, send);
            }
        }
        self.queue_links();
        if self.found.depth > self.at {
            for to in (0..workers).filter(|&to| !self.control.is_elsewhere(to)) {
                send(Batch { to, contents: Contents::Queued });
            }
        }
    }

    /// Passes the states buffered for `shard` to `visit`, or sends them to the process that owns
    /// the shard.
    fn deliver(&mut self, shard: usize, send: &mut dyn FnMut(Batch)) {
        let mut arrivals = std::mem::take(&mut self.outgoing[shard]);
        if self.control.is_elsewhere(shard) {
            send(Batch { to: shard, contents: Contents::States(self.write(&arrivals)) });
        } else {
            self.visit(shard, self.at + 1, &mut arrivals);
        }
        self.recycle_all(&mut arrivals);
        arrivals.shrink_to(2 * BATCH);
        self.outgoing[shard] = arrivals;
    }

    /// Inserts `arrivals` into the visited set of `shard`. Checks the properties in the new states,
    /// and queues those within the boundary for exploration.
    pub(super) fn visit(&mut self, shard: usize, depth: u32, arrivals: &mut Vec<ArrivalOf<M>>) {
        if self.control.ended() {
            return;
        }
        if self.control.too_deep(depth) {
            self.leave_out_deeper(arrivals);
        }
        let Some(lookups) = self.look_up(shard, depth, arrivals) else { return };
        let one_by_one = self.control.options.max_states.is_some();
        let (mut block, mut admitted, explored) = (Vec::new(), 0, self.cursor);
        if self.origin.is_none() {
            block.reserve_exact(lookups.iter().filter(|&&lookup| lookup == Lookup::New).count());
        }
        for (arrival, lookup) in arrivals.drain(..).zip(lookups) {
            if lookup != Lookup::New {
                self.recycle(arrival.state);
                continue;
            }
            let here = End { depth, fingerprint: arrival.fingerprint };
            self.cursor = Cursor::at(here);
            if let Some(origin) = arrival.origin {
                self.next_level.add(origin, self.link_key(&arrival));
            }
            let within = self.search.model.within_boundary(&arrival.state);
            if within && one_by_one && !self.control.admit(1) {
                break;
            }
            self.judge(&arrival.state, here);
            if self.control.strategy.is_tentative {
                self.audit_sets(&arrival.state);
            }
            admitted += u64::from(within);
            if !within {
                self.control.shortcut().inspect(|shortcut| shortcut.fail());
            } else if arrival.origin.is_none() {
                block.push(arrival);
            } else {
                self.recycle(arrival.state);
            }
        }
        self.cursor = explored;
        if admitted == 0 {
            return;
        }
        self.found.distinct += admitted;
        self.found.depth = self.found.depth.max(depth);
        if (one_by_one || self.control.admit(admitted)) && !block.is_empty() {
            // Split a large batch into several blocks, so that several workers can explore it.
            while block.len() > self.block {
                let last = block.split_off(block.len() - self.block);
                self.queues.push(self.index, depth, Box::new(last));
            }
            block.shrink_to_fit();
            self.queues.push(self.index, depth, Box::new(block));
        }
    }

    /// Inserts states into a shard, as [`Visited::insert`](super::Visited::insert) does. Abandons
    /// the graph-free check of `eventually` properties (`Shortcut`) if a step returns to a state of
    /// an earlier level in which a goal is false, since that step may close a cycle.
    fn look_up(&self, shard: usize, depth: u32, arrivals: &[ArrivalOf<M>]) -> Option<Vec<Lookup>> {
        // The search tree records the parent of a state that has an `origin`, so the shard need
        // not. Symmetry reduction is the exception: a path then needs the fingerprints of
        // representatives, which the tree does not hold.
        let tree_has_paths = !self.is_symmetric();
        let keys = arrivals.iter().map(|it| match it.origin {
            Some(_) if tree_has_paths => (it.fingerprint, IN_TREE),
            _ => (it.fingerprint, it.parent),
        });
        let keys: Vec<_> = keys.collect();
        let lookups = self.visited.insert((shard, depth), &keys, &self.control)?;
        if let Some(shortcut) = self.control.shortcut() {
            for (arrival, &lookup) in arrivals.iter().zip(&lookups) {
                let holds = |it: &Property<M>| (it.condition)(&self.search.model, &arrival.state);
                if lookup == Lookup::Earlier && !self.search.goals.iter().all(holds) {
                    shortcut.fail();
                }
            }
        }
        Some(lookups)
    }

    /// Given `arrivals` that are deeper than `max_depth`, removes those within the boundary, and
    /// records whether one of them is new. The others stay, so their properties are still checked.
    fn leave_out_deeper(&self, arrivals: &mut Vec<ArrivalOf<M>>) {
        arrivals.retain(|arrival| {
            let within = self.search.model.within_boundary(&arrival.state);
            if within && !self.control.has_met_deeper() && !self.is_visited(arrival.fingerprint) {
                self.control.met_deeper();
            }
            !within
        });
    }

    /// Returns whether a state that this process owns has been visited.
    pub(super) fn is_visited(&self, fingerprint: u64) -> bool {
        self.visited.contains(self.shard_of(fingerprint), fingerprint)
    }

    /// Returns whether the model's steps can write their next state into the memory of a discarded
    /// one. The steps of a `Spec` and of a packed actor system can.
    #[inline]
    fn reuses_states(&self) -> bool {
        self.search.same_action.is_some() || self.search.is_packed
    }

    /// Keeps `state` so that a later step can reuse its heap memory. Drops it instead if it has
    /// none, the model's steps cannot reuse it, it is large to move, or enough states are kept.
    #[inline]
    pub(super) fn recycle(&mut self, state: M::State) {
        let is_worth_it = std::mem::needs_drop::<M::State>() && size_of::<M::State>() <= 128;
        if is_worth_it && self.reuses_states() && self.old.len() < 4 * BATCH {
            self.old.push(state);
        }
    }

    fn recycle_all(&mut self, arrivals: &mut Vec<ArrivalOf<M>>) {
        arrivals.drain(..).for_each(|arrival| self.recycle(arrival.state));
    }

    /// The shard of a state, among those of all processes.
    #[inline]
    fn shard_of(&self, fingerprint: u64) -> usize {
        (fingerprint % self.outgoing.len() as u64) as usize
    }
}
