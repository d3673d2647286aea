//! A single-pass check for queues whose elements are distinct, as in Jepsen's tests.
//!
//! The general search cannot order two overlapping enqueues until their elements are dequeued. With
//! distinct elements, the dequeues determine that order, so one pass can build a linearization: it
//! dequeues as early and enqueues as late as possible. If the pass gets stuck, it returns the
//! suspect operations, and a search of those must prove the violation.

use std::collections::{BTreeSet, VecDeque};

use rustc_hash::FxHashMap;

use crate::object::{Call, Function, Object, Output};
use crate::searching::project::Projection;
use crate::specification::Operation;
use crate::value::Value;

/// The result of `pass`, the single-pass check of a queue.
pub(crate) enum Pass {
    /// A linearization.
    Order(Vec<usize>),
    /// Projections of the history that may not be linearizable, smallest first.
    Suspects(Vec<Projection>),
}

/// Tries to linearize the history of an initially empty queue in one pass. Returns `None` if an
/// element is `nil` or enqueued twice, if a call is neither an enqueue nor a dequeue, or if `stop`
/// returns true.
pub(crate) fn pass(history: &[Operation<Call>], stop: &dyn Fn() -> bool) -> Option<Pass> {
    let mut queue = Queue::new(history)?;
    let mut events: Vec<_> = history.iter().enumerate().map(|(id, one)| (one.begin, id)).collect();
    events.extend(history.iter().enumerate().filter_map(|(id, one)| Some((one.end?, id))));
    events.sort_unstable();
    let impossible = events.iter().find(|(_, id)| queue.is_impossible(*id));
    if let Some((_, id)) = impossible {
        return Some(Pass::Suspects(vec![queue.project(*id, &[], &[])]));
    }
    for (time, id) in events {
        if stop() {
            return None;
        }
        queue.now = time;
        match history[id].call.function {
            _ if time == history[id].begin => queue.begin(id),
            _ if queue.is_done[id] => {}
            Function::Enqueue => queue.force(id),
            _ => return Some(Pass::Suspects(queue.suspects(id))),
        }
    }
    Some(Pass::Order(queue.order))
}

/// The state of the single-pass check. An element is identified by the index of its enqueue in
/// `history`.
struct Queue<'h> {
    history: &'h [Operation<Call>],
    enqueues: FxHashMap<&'h Value, usize>,
    /// For each element, the first dequeue that returns it. An element that no dequeue returns may
    /// be assigned an unfinished dequeue instead.
    taker: Vec<Option<usize>>,
    /// The elements whose enqueue completed but that no dequeue returns, in order of completion.
    lost: Vec<usize>,
    now: usize,
    /// The in-flight enqueues that are not linearized yet and whose element some dequeue returns.
    open: Vec<usize>,
    /// The dequeues that return `nil`, have begun, and are not linearized yet.
    empties: Vec<usize>,
    /// The contents of the queue: each element, and the enqueue whose response forced the pass to
    /// insert it (the element itself if none did).
    elements: VecDeque<(usize, usize)>,
    is_done: Vec<bool>,
    order: Vec<usize>,
}

impl<'h> Queue<'h> {
    fn new(history: &'h [Operation<Call>]) -> Option<Self> {
        let (mut enqueues, mut dequeues) = (FxHashMap::default(), Vec::new());
        for (id, Operation { call, .. }) in history.iter().enumerate() {
            match call.function {
                Function::Dequeue => dequeues.push(id),
                Function::Enqueue
                    if call.input != Value::Nil && enqueues.insert(&call.input, id).is_none() => {}
                _ => return None,
            }
        }
        let mut taker = vec![None; history.len()];
        for &id in dequeues.iter().rev() {
            if let Some(element) = history[id].call.expects().and_then(|it| enqueues.get(it)) {
                taker[*element] = Some(id);
            }
        }
        let is_lost = |id: &usize| history[*id].end.is_some() && taker[*id].is_none();
        let mut lost: Vec<_> = enqueues.values().copied().filter(is_lost).collect();
        lost.sort_unstable_by_key(|id| history[*id].end);
        let unfinished = dequeues.into_iter().filter(|id| history[*id].end.is_none());
        lost.iter().zip(unfinished).for_each(|(element, id)| taker[*element] = Some(id));
        let (open, empties, elements, order) = Default::default();
        let is_done = vec![false; history.len()];
        Some(Self {
            history,
            enqueues,
            taker,
            lost,
            now: 0,
            open,
            empties,
            elements,
            is_done,
            order,
        })
    }

    /// Returns whether the dequeue `id` returns an element that was never enqueued, or that a
    /// dequeue with an earlier index also returns.
    fn is_impossible(&self, id: usize) -> bool {
        let element = self.history[id].call.expects().filter(|element| **element != Value::Nil);
        element.is_some_and(|it| self.enqueues.get(it).and_then(|at| self.taker[*at]) != Some(id))
    }

    /// Returns whether two dequeues are steps of one completed drain, and `first` comes first.
    fn drains_before(&self, first: usize, second: usize) -> bool {
        let [one, other] = [first, second].map(|id| &self.history[id]);
        first < second && one.begin == other.begin && one.end.is_some()
    }

    /// Returns whether the dequeue `id` has begun and, if it is a step of a completed drain, the
    /// earlier steps are done.
    fn is_ready(&self, id: usize) -> bool {
        let waits = id > 0 && self.drains_before(id - 1, id) && !self.is_done[id - 1];
        self.history[id].begin <= self.now && !waits
    }

    fn ready_taker(&self, element: usize) -> Option<usize> {
        self.taker[element].filter(|taker| self.is_ready(*taker))
    }

    fn place(&mut self, id: usize) {
        self.is_done[id] = true;
        self.order.push(id);
    }

    fn begin(&mut self, id: usize) {
        if self.history[id].call.output == Output::Value(Value::Nil) {
            self.empties.push(id);
        } else if self.taker[id].is_some_and(|taker| self.history[taker].end.is_some()) {
            self.open.push(id);
        }
        self.settle();
    }

    /// Linearizes every dequeue that is possible now. While the queue is empty, also linearizes
    /// each in-flight enqueue whose element can be dequeued at once.
    fn settle(&mut self) {
        loop {
            if let Some(&(head, _)) = self.elements.front() {
                let Some(taker) = self.ready_taker(head) else { return };
                self.elements.pop_front();
                self.place(taker);
            } else if let Some(at) = self.empties.iter().position(|id| self.is_ready(*id)) {
                let id = self.empties.swap_remove(at);
                self.place(id);
            } else if let Some(&id) = self.open.iter().find(|id| self.ready_taker(**id).is_some()) {
                self.enqueue(id, id);
            } else {
                return;
            }
        }
    }

    fn enqueue(&mut self, element: usize, cause: usize) {
        self.open.retain(|id| *id != element);
        self.elements.push_back((element, cause));
        self.place(element);
    }

    /// Linearizes the enqueue of `element`, whose response has arrived. In-flight enqueues whose
    /// elements must be dequeued earlier go first.
    fn force(&mut self, element: usize) {
        let precedes = |id: &usize| {
            let (taker, end) = self.taker[*id].map(|taker| (taker, self.history[taker].end))?;
            let is_earlier = self.taker[element].is_none_or(|own| {
                end < Some(self.history[own].begin) || self.drains_before(taker, own)
            });
            is_earlier.then_some((end, taker, *id))
        };
        let earlier: BTreeSet<_> = self.open.iter().filter_map(precedes).collect();
        for id in earlier.into_iter().map(|(.., id)| id).chain([element]) {
            if !self.is_done[id] {
                self.enqueue(id, element);
                self.settle();
            }
        }
    }

    /// Returns projections that may show why the pass could not linearize the dequeue `blocked`.
    fn suspects(&self, mut blocked: usize) -> Vec<Projection> {
        let Some(&(head, cause)) = self.elements.front() else {
            return vec![self.project(blocked, &[], &[])];
        };
        // If the dequeue of the front element waits for earlier steps of its drain, suspect the
        // first of those steps that is not linearized.
        if let Some(taker) = self.taker[head].filter(|id| self.history[*id].begin <= self.now) {
            let steps = (0..taker).rev().take_while(|id| self.drains_before(*id, taker));
            blocked = steps.filter(|id| !self.is_done[*id]).last().unwrap_or(blocked);
        }
        // An element is lost if no dequeue returns it. Unfinished dequeues may have removed some
        // lost elements, but perhaps not all. So try up to three projections, which add none of the
        // lost elements enqueued so far, those up to `head` or `cause`, and all of them.
        let lost = &self.lost[..self.lost.partition_point(|id| self.is_done[*id])];
        let enough = lost.iter().position(|id| [head, cause].contains(id)).map(|at| &lost[..=at]);
        let parts = [Some(&[][..]), enough, Some(lost)].into_iter().flatten();
        parts.map(|lost| self.project(blocked, &[head, cause], lost)).collect()
    }

    /// Restricts the history to `dequeue`, the element that it returns, and the elements in
    /// `others` and `alike`. The `alike` elements all get the same value, so that the search need
    /// not permute them.
    fn project(&self, dequeue: usize, others: &[usize], alike: &[usize]) -> Projection {
        let element = |id: &usize| &self.history[*id].call.input;
        let answer = self.history[dequeue].call.expects().filter(|it| **it != Value::Nil);
        let same: BTreeSet<_> = alike.iter().map(element).collect();
        let kept: BTreeSet<_> = others.iter().chain(alike).map(element).chain(answer).collect();
        let (mut ids, mut operations, mut unfinished) = (Vec::new(), Vec::new(), 0);
        for (id, operation) in self.history.iter().enumerate() {
            let is_kept = match operation.call.stores().or(operation.call.expects()) {
                // This omits each dequeue that returns `nil`, except `dequeue` itself. Such a
                // dequeue does not change the queue.
                Some(element) => id == dequeue || kept.contains(element),
                // An unfinished dequeue removes at most one element, so keep only the earliest
                // ones, one for each element in `kept`.
                None => {
                    unfinished += 1;
                    unfinished <= kept.len()
                }
            };
            if is_kept {
                let mut operation = operation.clone();
                if same.contains(&operation.call.input) {
                    operation.call.input = element(&alike[0]).clone();
                }
                ids.push(id);
                operations.push(operation);
            }
        }
        Projection { object: Object::Queue, initial: None, operations, ids, is_single: false }
    }
}
