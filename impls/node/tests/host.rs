//! Runs the sans-I/O `Driver` as a node of the simulator, which supplies a disk, a network and one
//! timer in place of real I/O.
//!
//! The driver itself delays messages until their writes are durable, so this adapter never asks the
//! simulator to do so.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::time::Duration;

use bisim::protocol::{Event, NodeId, Out, Protocol};
use bisim::service::{
    Core, Journal, Machine, Member, Membership, Record, Reply, Request, Settings, Work,
};
use bisim_conformance::simulation::{Clock, Hardware, Micros};
use bytes::{Buf as _, Bytes};
use serde::{Deserialize, Serialize};

use crate::driver::{Action, Driver, Frame, Reason, Tuning};

/// The time in microseconds for which a host collects input before it calls `Driver::flush`.
const BATCH: Micros = 10;

/// A state machine that counts its commands, and keeps the last one for each key. See [`order`].
#[derive(Clone, Default)]
pub(crate) struct Store {
    pub(crate) count: u64,
    values: BTreeMap<u64, Bytes>,
}

/// The key of a command that makes snapshots slow. After `order(WEIGHT, time, _)`, encoding or
/// restoring a snapshot takes `time`.
pub(crate) const WEIGHT: u64 = u64::MAX;
/// The key of a command that deletes all values.
pub(crate) const CLEAR: u64 = u64::MAX - 1;
/// Like [`WEIGHT`], but only restoring takes the time.
pub(crate) const RESTORE_WEIGHT: u64 = u64::MAX - 2;

/// Returns a command or query for `key` that takes `time` to run (but see `WEIGHT`). It has `size`
/// bytes, but at least 16.
pub(crate) fn order(key: u64, time: Micros, size: usize) -> Bytes {
    let mut bytes = [key, time].map(u64::to_be_bytes).concat();
    bytes.resize(size.max(bytes.len()), 0);
    bytes.into()
}

fn parse(mut order: &[u8]) -> (u64, Micros) {
    (order.get_u64(), order.get_u64())
}

impl Store {
    fn spend_weight(&self, key: u64) {
        Clock::spend(self.values.get(&key).map_or(0, |order| parse(order).1));
    }
}

impl Machine for Store {
    fn apply(&mut self, command: &Bytes) -> Bytes {
        let (key, time) = parse(command);
        if key == CLEAR {
            self.values.clear();
        }
        self.values.insert(key, command.clone());
        self.count += 1;
        self.query(&order(key, if matches!(key, WEIGHT | RESTORE_WEIGHT) { 0 } else { time }, 0))
    }

    fn query(&self, query: &Bytes) -> Bytes {
        Clock::spend(parse(query).1);
        self.count.to_be_bytes().to_vec().into()
    }

    fn snapshot(&self) -> Vec<Bytes> {
        self.spend_weight(WEIGHT);
        let count = Bytes::from(self.count.to_be_bytes().to_vec());
        [count].into_iter().chain(self.values.values().cloned()).collect()
    }

    fn restore(parts: &[Bytes]) -> Option<Self> {
        let (count, values) = parts.split_first()?;
        let values = values.iter().map(|value| (parse(value).0, value.clone())).collect();
        let store = Self { count: count.clone().get_u64(), values };
        store.spend_weight(WEIGHT);
        store.spend_weight(RESTORE_WEIGHT);
        Some(store)
    }
}

/// The configuration of a simulated host. `tick`, `held_bytes` and `backlog_bytes` default to the
/// values that a real member uses.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Options {
    pub(crate) founders: Membership,
    pub(crate) settings: Settings,
    pub(crate) tick: Duration,
    pub(crate) seed: u64,
    pub(crate) held_bytes: usize,
    pub(crate) backlog_bytes: usize,
    /// Whether the host tells the driver when a connection breaks.
    pub(crate) notices_breaks: bool,
    /// Whether copies of members send frames too. Otherwise an invalid message fails the test.
    pub(crate) has_copies: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            founders: Membership::of((0..3).map(NodeId)),
            settings: Settings::default(),
            tick: Duration::from_millis(100),
            seed: 0,
            held_bytes: 8 << 20,
            backlog_bytes: 64 << 20,
            notices_breaks: true,
            has_copies: false,
        }
    }
}

impl Options {
    pub(crate) fn host<C: Core>(&self, id: NodeId, life: u64) -> Host<C> {
        let options = Self { seed: self.seed + 101 * life + u64::from(id.0), ..self.clone() };
        Host { id, options, alarm: None, driver: None, long_steps: Vec::new() }
    }
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(bound = "")]
pub(crate) struct Host<C: Core> {
    id: NodeId,
    options: Options,
    /// The armed timer, if any. The simulator identifies a timer by its duration.
    alarm: Option<Micros>,
    #[serde(skip)]
    driver: Option<Driver<C, Store>>,
    /// The kinds of the state machine steps that the driver has reported for taking more than half
    /// an election timeout.
    #[serde(skip)]
    pub(crate) long_steps: Vec<Work>,
}

impl<C: Core<Ignored: Reason>> Host<C> {
    pub(crate) fn member(&self) -> Option<&Member<C, Store>> {
        self.driver.as_ref().map(Driver::member)
    }

    /// Returns hardware whose links carry `link` bytes a second, in `piece`-byte fragments.
    pub(crate) fn hardware(link: u64, piece: u64) -> Hardware<Self> {
        let mut hardware = Hardware::<Self>::new(
            |frame| frame.as_ref().map_or(0, |frame| frame.size::<C>() as u64),
            |group| group.iter().map(|record| record.size() as u64).sum(),
            |host| host.member().map_or(0, Member::held_bytes),
        );
        (hardware.link, hardware.pieces) = (Some(link), Some((piece, None)));
        hardware
    }

    fn recover(&mut self, journal: Journal<C::Hard>) {
        let Options { settings, tick, seed, held_bytes, backlog_bytes, .. } = self.options;
        let member = match self.options.founders.contains(self.id) {
            true => Member::founding(self.id, self.options.founders.clone(), settings),
            false => Member::joining(self.id, settings),
        };
        let tuning = Tuning { tick, seed, held_bytes, backlog_bytes };
        self.driver = Some(Driver::recover(member, journal, tuning));
    }

    fn flush(&mut self, out: &mut impl Out<Self>) {
        let Some(driver) = &mut self.driver else { return };
        let clock = || Duration::from_micros(Clock::now());
        for action in driver.flush(clock) {
            match action {
                Action::Write(group) => _ = out.write(group),
                Action::Send(to, frame) => out.send(None, to, Some(frame)),
                Action::Reply(reply) => out.reply(None, reply),
            }
        }
        self.long_steps.extend(driver.take_long_step().map(|(work, _)| work));
        let wait = driver.deadline().map(|time| time.saturating_sub(clock()).as_micros() as u64);
        self.alarm = wait.map(|wait| wait.max(BATCH)).inspect(|wait| out.arm(*wait));
    }
}

impl<C: Core<Ignored: Reason>> PartialEq for Host<C> {
    fn eq(&self, other: &Self) -> bool {
        self.member() == other.member()
    }
}

impl<C: Core<Ignored: Reason>> Eq for Host<C> {}

impl<C: Core<Ignored: Reason>> Hash for Host<C> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.member().hash(state);
    }
}

impl<C: Core> fmt::Debug for Host<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.id.fmt(f)
    }
}

impl<C: Core<Ignored: Reason>> Protocol for Host<C> {
    type Durable = Journal<C::Hard>;
    type Record = Vec<Record<C::Hard>>;
    /// A frame, or `None` for a fragment of a frame that is still arriving.
    type Message = Option<Frame<C::Message>>;
    type Request = Request;
    type Reply = Reply;
    type Timer = Micros;
    type Step = ();
    type Ignored = ();

    fn apply(journal: &mut Self::Durable, group: &Self::Record) {
        group.iter().for_each(|record| journal.push(record.clone()));
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        match (event, &mut self.driver) {
            (Event::Recover(journal), _) => self.recover(journal),
            (Event::Fired(_), _) => return self.flush(out),
            (Event::Message { from, message: Some(frame) }, Some(driver)) => {
                let invalid = driver.receive(from, frame);
                assert!(invalid.is_none() || self.options.has_copies, "{invalid:?} from {from}");
            }
            (Event::Message { from, message: None }, Some(driver)) => driver.hearing(from),
            (Event::Request(request), Some(driver)) => driver.request(request),
            (Event::Durable(_), Some(driver)) => driver.synced(),
            (Event::Disconnected(peer), Some(driver)) if self.options.notices_breaks => {
                driver.disconnected(peer);
            }
            _ => {}
        }
        if self.alarm != Some(BATCH) {
            self.alarm.replace(BATCH).into_iter().for_each(|alarm| out.cancel(alarm));
            out.arm(BATCH);
        }
    }
}
