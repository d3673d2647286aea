//! Placing keys on nodes, and moving the keys that they displace.

use alloc::vec::Vec;

use super::{Ball, Bin, BoundedLoad, Class, Step};
use crate::hash_ring::{Member, RingHash};

impl<K: AsRef<[u8]>> Bin<K> {
    /// Returns whether this node accepts the key: it has room, or it holds a later key that this
    /// one can displace.
    fn takes(&self, ball: &Ball<K>) -> bool {
        self.held.len() < self.capacity || self.held.last().is_some_and(|last| ball < last)
    }

    /// If this node is over its capacity, removes and returns its last key, and records that the
    /// key has passed this node.
    pub(super) fn shed(&mut self) -> Option<Ball<K>> {
        if self.held.len() <= self.capacity {
            return None;
        }
        let ball = self.held.pop_last()?;
        self.passed.insert(ball.clone());
        Some(ball)
    }
}

impl<N, K, H> BoundedLoad<N, K, H>
where
    N: AsRef<[u8]> + Clone,
    K: AsRef<[u8]>,
    H: RingHash,
{
    /// Places all keys from scratch, and records which of them have moved. `before` is the list of
    /// members that the old placement refers to.
    ///
    /// This defines the placement: in ascending order, each key goes to the first node with room.
    pub(super) fn rebuild(&mut self, before: &[Member<N>]) {
        self.open();
        self.resize();
        let emptied = self.paths.iter_mut().map(|(ball, path)| {
            let from = path.last().map(|step| step.bin);
            path.clear();
            (ball.clone(), from)
        });
        let balls: Vec<_> = emptied.collect();
        balls.iter().for_each(|(ball, _)| self.push(ball.clone()));
        self.moved.clear();
        for ((ball, from), path) in balls.into_iter().zip(self.paths.values()) {
            let from = from.map(|bin| &before[bin as usize].name);
            if from.map(AsRef::as_ref) != self.end(path).map(AsRef::as_ref) {
                self.moved.push((ball, from.cloned()));
            }
        }
    }

    /// Creates an empty bin for each member, and groups the members by weight.
    fn open(&mut self) {
        let members = self.ring.members();
        let empty =
            || Bin { capacity: 0, held: Default::default(), passed: Default::default(), search: 0 };
        self.bins = members.iter().map(|_| empty()).collect();
        (self.total, self.classes, self.searches) = (0, Vec::new(), 0);
        if self.ring.live() == 0 {
            return;
        }
        let mut weights: Vec<_> = members.iter().map(|member| member.weight).zip(0..).collect();
        weights.sort_unstable();
        for nodes in weights.chunk_by(|(one, _), (other, _)| one == other) {
            let (weight, bins) = (nodes[0].0, nodes.iter().map(|(_, bin)| *bin).collect());
            self.total += u64::from(weight) * nodes.len() as u64;
            self.classes.push(Class { weight, capacity: 0, bins });
        }
    }

    /// Computes the capacity for each weight, and returns the nodes whose capacity has changed.
    pub(super) fn resize(&mut self) -> Vec<u32> {
        let mut resized = Vec::new();
        for class in &mut self.classes {
            let capacity = self.factor.capacity(self.paths.len(), class.weight, self.total);
            if capacity != class.capacity {
                class.capacity = capacity;
                class.bins.iter().for_each(|bin| self.bins[*bin as usize].capacity = capacity);
                resized.extend_from_slice(&class.bins);
            }
        }
        resized
    }

    /// Places a key at the next node that takes it, and then each key that this displaces.
    pub(super) fn push(&mut self, mut ball: Ball<K>) {
        while let Some(node) = self.search(&ball) {
            let bin = &mut self.bins[node as usize];
            bin.held.insert(ball);
            let Some(displaced) = bin.shed() else { return };
            self.left.push((displaced.clone(), node));
            ball = displaced;
        }
    }

    /// Walks clockwise to the next node that takes a key, extends the key's path to it, and returns
    /// that node. Even a full node takes the key if it holds a later one, which the caller then
    /// displaces. The nodes that refuse the key record that it has passed them.
    ///
    /// As in the paper, a key is a *ball*, and `bins[node]` is the *bin* that holds a node's keys.
    fn search(&mut self, ball: &Ball<K>) -> Option<u32> {
        let (points, live_nodes) = (self.ring.sorted(), self.ring.live());
        let path = self.paths.get_mut(ball).expect("a key that is placed has a path");

        // A node has many points, but a path visits it only once. So each search has a new number,
        // and stamps the visited bins with it, beginning with those already on the path.
        self.searches += 1;
        path.iter().for_each(|step| self.bins[step.bin as usize].search = self.searches);

        // Continue after the end of the path, or start at the successor of the key's hash.
        let mut next_index = match path.last() {
            Some(step) => step.point as usize + 1,
            None => self.ring.before(ball.hash),
        };

        // The capacities together hold all keys, so some node takes this one. The search fails only
        // if the ring is empty.
        while path.len() < live_nodes {
            let index = next_index % points.len();
            let node = points[index].node;
            let bin = &mut self.bins[node as usize];
            if bin.search != self.searches {
                bin.search = self.searches;
                path.push(Step { bin: node, point: index as u32 });
                if bin.takes(ball) {
                    return Some(node);
                }
                bin.passed.insert(ball.clone());
            }
            next_index = index + 1;
        }
        None
    }

    /// Moves keys that have passed these nodes back while there is room. Then does the same for the
    /// nodes that those keys have left.
    pub(super) fn fill(&mut self, mut open: Vec<u32>) {
        while let Some(node) = open.pop() {
            while self.bins[node as usize].held.len() < self.bins[node as usize].capacity {
                let Some(ball) = self.bins[node as usize].passed.pop_first() else { break };
                let path = self.paths.get_mut(&ball).expect("a key that has passed has a path");
                let position = path.iter().position(|step| step.bin == node);
                let mut behind = path.split_off(position.expect("the node is on the path") + 1);
                if let Some(Step { bin, .. }) = behind.pop() {
                    self.bins[bin as usize].held.remove(&ball);
                    self.left.push((ball.clone(), bin));
                    open.push(bin);
                }
                for step in behind {
                    self.bins[step.bin as usize].passed.remove(&ball);
                }
                self.bins[node as usize].held.insert(ball);
            }
        }
    }

    /// Computes `moved` at the end of a change: the keys that have left a node, except for those
    /// that have returned to it.
    pub(super) fn settle(&mut self) {
        // The sort is stable, so the first record of each key names its original node.
        self.left.sort_by(|(one, _), (other, _)| one.cmp(other));
        self.left.dedup_by(|(later, _), (earlier, _)| later == earlier);
        self.moved.clear();
        for (ball, from) in self.left.drain(..) {
            let to = self.paths.get(&ball).and_then(|path| path.last());
            if to.is_none_or(|step| step.bin != from) {
                let from = self.ring.members()[from as usize].name.clone();
                self.moved.push((ball, Some(from)));
            }
        }
    }
}
