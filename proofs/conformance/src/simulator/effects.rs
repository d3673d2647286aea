//! Delivers events to simulated nodes, and applies the effects that they produce.

use bisim::protocol::{Effect, Event, NodeId};

use super::event::{What, short};
use super::host::{Alarm, Pending, scene};
use super::world::World;
use super::{Clock, Invariants, Micros, Moment, Simulated, Sketch, View, Workload};
use crate::checker::fingerprint;
use crate::cluster::Checked;
use crate::panics::guarded;
use crate::progress;
use crate::report::to_value;

impl<S: Simulated> World<S> {
    /// The time that a disk takes to write.
    const WRITE: std::ops::RangeInclusive<Micros> = 100..=3_000;

    /// Gives a node an event, and checks the node after it.
    pub(super) fn give(&mut self, node: usize, event: Event<S::Node>) -> Result<(), String> {
        let id = NodeId(node as u32);
        let told = self.hashes.then(|| fingerprint(&(self.hash, self.now, id, &event)));
        let line = (self.lines > 0).then(|| (to_value(&event), received(id, &event)));
        self.log(node, || short(&event));
        self.note(node, Some(&event));
        let observed = self.observer.is_some().then(|| event.clone());
        let before = self.observer.as_mut().zip(scene(&self.hosts, node, Some(&event)));
        let before = before.map_or(Ok(()), |(observer, scene)| observer.arriving(&scene));
        let react = || self.hosts[node].react(&self.subject, event, self.mutation.as_ref());
        let (reaction, spent) = Clock::time(self.now, || guarded(react));
        // Report a panic only after the event that caused it has been added to the transcript.
        let panic = reaction.as_ref().err().cloned();
        let (effects, steps) = reaction.unwrap_or_default();
        self.hash = told.map_or(0, |told| fingerprint(&(told, &steps, effects.len())));
        for taken in &steps {
            self.log(node, || format!("takes the step {}", short(&taken.step)));
        }
        if let Some((event, received)) = line {
            let steps = steps.iter().map(|taken| short(&taken.step)).collect();
            let sent = effects.iter().filter_map(|effect| match effect {
                Effect::Send { to, message, .. } => Some(message_text(id, *to, message)),
                _ => None,
            });
            let sent = sent.collect();
            self.write_down(Moment { at: self.now, node: id, event, steps, sent, received });
        }
        panic.map_or(Ok(()), Err)?;
        let scene = scene(&self.hosts, node, observed.as_ref());
        let observer = self.observer.as_mut().zip(scene);
        let observed = observer.map_or(Ok(()), |(observer, scene)| {
            observer.stepped(&scene, &steps)?;
            observer.handled(&scene, &effects)
        });
        self.carry_out_after(spent, node, effects)?;
        self.look(node)?;
        before.and(observed).or_else(|why| self.violates(why))
    }

    /// Keeps `node` busy for `spent` microseconds, and applies `effects` at the end of that time.
    fn carry_out_after(
        &mut self,
        spent: Micros,
        node: usize,
        effects: Vec<Effect<S::Node>>,
    ) -> Result<(), String> {
        let began = self.now;
        if spent > 0 {
            self.now = began.saturating_add(spent);
            let host = &mut self.hosts[node];
            (host.paused_until, host.busy_until) = (host.paused_until.max(self.now), self.now);
        }
        let result = effects.into_iter().try_for_each(|effect| self.carry_out(node, effect));
        self.now = began;
        result
    }

    /// Drops the observer after a violation. Fails the run only if `why` contains `self.wanted`.
    fn violates(&mut self, why: String) -> Result<(), String> {
        self.observer = None;
        if why.contains(self.wanted) { Err(why) } else { Ok(()) }
    }

    /// Checks the invariants on the current state of `node`.
    pub(super) fn look(&mut self, node: usize) -> Result<(), String> {
        self.sketch(node);
        let host = &self.hosts[node];
        self.invariants.look(&View {
            id: NodeId(node as u32),
            node: host.node.as_ref(),
            disk: &host.disk,
            pending: host.pending.iter().any(|pending| !pending.behind),
            now: self.now,
            paused_until: host.paused_until,
        })
    }

    /// Applies one effect of `node`, or queues it until the write that it depends on is durable.
    pub(super) fn carry_out(&mut self, node: usize, effect: Effect<S::Node>) -> Result<(), String> {
        let host = &mut self.hosts[node];
        if let Effect::Send { after, .. } | Effect::Reply { after, .. } = &effect
            && let Some(waiting) = host.waiting(*after)
        {
            waiting.push(effect);
            return Ok(());
        }
        match effect {
            Effect::Write { id, record, behind } => {
                let sync = self.rng.within(Self::WRITE) * self.swarm.slowness[node];
                host.disk_free_at = match self.hardware.as_ref().and_then(|it| it.writing(&record))
                {
                    Some(writing) => host.disk_free_at.max(self.now + sync) + writing,
                    None => host.disk_free_at.max(self.now) + sync,
                };
                match host.undelayed_writes.checked_sub(1) {
                    Some(rest) => host.undelayed_writes = rest,
                    None => host.disk_free_at = host.disk_free_at.max(self.now + host.write_delay),
                }
                host.pending.push_back(Pending { id, record, behind, waiting: Vec::new() });
                let (life, later) = (host.life, host.disk_free_at - self.now);
                self.schedule(later, What::Written { node, life, id });
            }
            Effect::Send { to, message, .. } => {
                if let Some((observer, sender)) = self.observer.as_ref().zip(host.node.as_ref()) {
                    let checked = observer.sent(sender, &host.disk, &message);
                    checked.or_else(|why| self.violates(format!("n{node}: {why}")))?;
                }
                self.transmit(NodeId(node as u32), to, message)?;
            }
            Effect::Reply { reply, .. } if S::Workload::LOCAL => return self.answers(node, reply),
            Effect::Reply { reply, .. } => {
                let from = NodeId(node as u32);
                for (delay, _) in self.network.delays(&mut self.rng).into_iter().flatten() {
                    self.schedule(delay, What::Answers { from, reply: reply.clone() });
                }
            }
            Effect::Disconnect(peer) => self.end_link(NodeId(node as u32), peer),
            Effect::Arm(timer) => {
                let usual = self.rng.within(S::timer(&timer));
                let lasts = self.mutation.map_or(usual, |bug| (bug.lasting)(&timer, usual));
                let runs = lasts * host.clock / 1000 / self.swarm.haste[node];
                let (life, due) = (host.life, self.now + runs);
                match host.timers.get_mut(&timer) {
                    Some(alarm) if alarm.looked_at <= due => alarm.due = Some(due),
                    _ => {
                        let alarm = Alarm { due: Some(due), looked_at: due };
                        host.timers.insert(timer.clone(), alarm);
                        self.schedule(runs, What::Rings { node, life, timer });
                    }
                }
            }
            Effect::Cancel(timer) => {
                if let Some(alarm) = host.timers.get_mut(&timer) {
                    alarm.due = None;
                }
            }
            Effect::Ignore(_) => {}
        }
        Ok(())
    }

    pub(super) fn send(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: <S::Node as bisim::protocol::Protocol>::Message,
    ) {
        if S::LINKS {
            return self.send_on_link(from, to, message);
        }
        self.hold(from, to, &message);
        if !self.network.reaches(from, to) {
            self.count("messages cut off");
            return;
        }
        let delays = self.network.delays(&mut self.rng);
        match delays {
            [None, _] => self.count("messages lost"),
            [_, Some(_)] => self.count("messages doubled"),
            _ => {}
        }
        for (delay, late) in delays.into_iter().flatten() {
            self.add("messages much delayed", u64::from(late));
            let message = message.clone();
            self.schedule(delay, What::Arrives { from, to: to.0 as usize, message });
        }
    }

    /// Writes a line about `node` to stderr with the current time, if the run is verbose.
    pub(super) fn log(&self, node: usize, line: impl FnOnce() -> String) {
        if self.is_verbose {
            progress::log(format_args!("{:>9.3} ms  n{node}  {}", self.now as f64 / 1e3, line()));
        }
    }

    /// Summarizes the current state of `node`.
    pub(super) fn sketch_of(&self, node: usize) -> Sketch {
        let mut sketch = self.hosts[node].node.as_ref().map_or(Sketch::new("down"), |node| {
            self.observer.as_ref().and_then(|it| it.sketch(node)).unwrap_or(Sketch::new("up"))
        });
        if self.defers(node) {
            sketch.role = "paused";
        }
        sketch
    }

    /// Adds the current state of `node` and of the network to the timeline, if one is recorded.
    fn sketch(&mut self, node: usize) {
        let sketch = self.timeline.is_some().then(|| self.sketch_of(node));
        let Some((timeline, sketch)) = self.timeline.as_mut().zip(sketch) else { return };
        timeline.end = self.now;
        let answers = self.users.iter().map(|user| user.served).sum();
        timeline.note_progress(sketch.decided.unwrap_or_default(), answers);
        timeline.note_network(&self.network.cut);
        timeline.note_node(node, sketch);
    }

    /// Appends an event to the transcript, which keeps only the last `self.lines` events.
    fn write_down(&mut self, moment: Moment) {
        if self.transcript.len() == self.lines {
            self.transcript.pop_front();
        }
        self.sketch(moment.node.0 as usize);
        if let Some(timeline) = &mut self.timeline {
            timeline.keep_state(self.lines);
        }
        self.transcript.push_back(moment);
    }
}

fn message_text<M: serde::Serialize>(from: NodeId, to: NodeId, message: &M) -> String {
    format!("{from} to {to}: {}", short(message))
}

fn received<P: Checked>(node: NodeId, event: &Event<P>) -> Option<String> {
    match event {
        Event::Message { from, message } => Some(message_text(*from, node, message)),
        _ => None,
    }
}
