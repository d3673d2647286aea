//! Known bugs of distributed locks.

use bisim::lock::lease_lock::{Client, Ignored, Timer};
use bisim::protocol::{Effect, Event};
use bisim::store::{
    Answer, By, Bytes, Direction, Keys, LeaseId, Message, Operation, Property, Relation, Request,
    Server, Store, Txn,
};
use bisim_models::common::{Preset, Spec as _};
use bisim_models::lock::lease_lock::{Action, LeaseLock, Message as Sent, State};

use super::mapping::{FENCE, NAME, SMALL};
use super::scenarios::{LOST_EARLY, WAITS_FOR_NOBODY};
use super::{LeaseLockNodes, SimulatedLock};
use crate::checker::{Mutation, step_with};
use crate::cluster::{Bounds, NodeMutation, Nodes, REPLIES, Role, Scope as _, txn_in};
use crate::evidence::{Bug, Mutant, explored, known};
use crate::refinement::Edges;
use crate::refinement::Failure::{self, Disabled, SilentChange};
use crate::shared::store_clients::LateErrors as _;
use crate::simulation::simulated;

type Code = NodeMutation<Role<Client, Server>>;

const KLEPPMANN: &str = "Kleppmann, How to do distributed locking, 2016";
const REDLOCK: &str = "it is a bug of locks on several independent servers, of which a majority \
                       must agree in time; this lock is one key in one consistent store";

pub(super) fn bugs() -> Vec<Bug> {
    vec![
        unfenced(),
        tokens_begin_again(),
        refuses_only_the_last(),
        release_of_another(),
        youngest_key_holds(),
        counts_from_the_answer(),
        ignores_the_end_of_its_lease(),
        renewals_put_off_the_retry(),
        error_means_unchanged(),
        unpadded_write_number(),
        keeps_the_old_timer(),
        loses_on_a_look(),
        waits_behind_any_key(),
        super::recovery::looks_once(),
        known("lock/no-margin-for-drift", "D11")
            .title("a client believes in its lease for its whole time to live, by its own clock")
            .source("etcd-io/etcd pull request 11490")
            .killed_by([simulated::<SimulatedLock>(Code::lasting(believing::<1_000>), TWO_HOLDERS)])
            .note("No clock is in the model."),
        known("lock/late-renewal", "D8")
            .title("the store renews a lease that has ended")
            .source("etcd-io/etcd pull request 11490")
            .cannot_show("the client stops by its own clock before its lease can have ended"),
        known("lock/clock-jump", "D4")
            .title("the clock of one of several lock servers jumps")
            .source(KLEPPMANN)
            .cannot_show(REDLOCK),
        known("lock/forgetful-server", "D5")
            .title("one of several lock servers restarts without its locks")
            .source("Redis distributed locks, delayed restarts")
            .cannot_show(REDLOCK),
        known("lock/late-majority", "D9")
            .title("a majority of lock servers that agreed too late still counts")
            .source("Redis distributed locks")
            .cannot_show(REDLOCK),
        known("lock/no-lock-delay", "D12")
            .title("the next holder begins while writes of the last one are under way")
            .source("Burrows, The Chubby lock service, 2006, section 2.4")
            .cannot_show(
                "the resource may accept such a write until the next holder has written: fencing \
                 keeps the writes in order, and a delay would only make that case rarer",
            ),
    ]
}

/// Nodes with a bug, killed where they no longer refine the model. The store changes so often
/// before the bug shows.
fn nodes(bug: Code, changes: u32, check: Failure) -> [Mutant; 2] {
    let scope = Bounds { max: changes, ..SMALL }.params();
    [
        Edges::<Nodes<LeaseLockNodes>>::mutant(bug, Some(scope), check),
        Nodes::<LeaseLockNodes>::sampled(bug, check),
    ]
}

/// The resource with another rule than "no token smaller than one before".
fn accepting(rule: fn(u8, u8) -> bool) -> Mutation<LeaseLock> {
    Mutation::new(move |_: &LeaseLock, state: &State, action| {
        let Action::Accept { token } = *action else { return None };
        let accepts = state.msgs.contains(&Sent::Write { token }) && rule(token, state.fence);
        let revision = state.revision + 1;
        accepts.then(|| Ok(State { fence: token, revision, ..state.clone() }))
    })
}

const STALE: &str = "the resource accepts no stale token";

fn unfenced() -> Bug {
    let code = Code::on_sending(|_, message| {
        if let Some(txn) = fenced_in(message) {
            txn.compare.clear();
        }
    });
    let [edges, schedules] = nodes(code, 4, Disabled);
    let overtaken = simulated::<SimulatedLock>(code, "a stale token was accepted");
    known("lock/unfenced", "D1")
        .title("the resource does not look at the token")
        .source(KLEPPMANN)
        .killed_by([explored(accepting(|_, _| true), STALE), edges, schedules, overtaken])
        .note(
            "A client stands still while its lease ends, another one writes, and then the first \
             one writes too.",
        )
}

/// The transaction of a write to the resource.
fn fenced_in(message: &mut Message) -> Option<&mut Txn> {
    txn_in(message).filter(|txn| txn.compare.iter().any(|of| of.relation == Relation::Less))
}

fn refuses_only_the_last() -> Bug {
    let code = Code::on_sending(|_, message| {
        if let Some(txn) = fenced_in(message) {
            txn.compare.truncate(1);
            txn.compare[0].relation = Relation::NotEqual;
        }
    });
    let [edges, schedules] = nodes(code, 4, Disabled);
    known("lock/refuses-only-the-last", "D3")
        .title("the resource compares the token with the last one for equality")
        .source(KLEPPMANN)
        .killed_by([explored(accepting(|token, fence| token != fence), STALE), edges, schedules])
}

/// In the model the store forgets its revision whenever no client waits for the lock.
fn tokens_begin_again() -> Bug {
    let model = Mutation::new(|model: &LeaseLock, state: &State, action| match action {
        Action::Acquire { .. } if state.queue.is_empty() => {
            step_with(model, state, action, |next| next.queue[0].token = 1)
        }
        _ => None,
    });
    let code = Code::on_recovery(|(_, store)| *store = Store::default());
    known("lock/tokens-begin-again", "D2")
        .title("the tokens begin again when the lock server restarts")
        .source("palantir/atlasdb 1504")
        .killed_by([
            explored(model, "a new token is the greatest"),
            Nodes::<LeaseLockNodes>::sampled(code, Disabled),
        ])
}

fn release_of_another() -> Bug {
    let code = Code::on_sending(|_, message| {
        if let Message::Request { request: request @ Request::LeaseRevoke(_), .. } = message {
            let keys = Keys::prefix(&NAME.into());
            *request = Request::Operation(Operation::DeleteRange(keys));
        }
    });
    known("lock/release-of-another", "D7")
        .title("a release deletes the key of whoever holds the lock")
        .source("the documentation of Redis SET")
        .killed_by(nodes(code, 3, SilentChange))
        .note("In the model a lease may end at any time, so that the bug would not show there.")
}

fn youngest_key_holds() -> Bug {
    let model = Mutation::new(|model: &LeaseLock, state: &State, action| {
        let Action::Grant { client } = *action else { return None };
        let key = state.queue.iter().find(|key| key.client == client)?;
        let mut first = state.clone();
        first.queue = vec![*key];
        Some(model.step(&first, action).map(|next| State { queue: state.queue.clone(), ..next }))
    });
    let code = Code::on_sending(|_, message| {
        let Some(txn) = txn_in(message) else { return };
        for operation in txn.success.iter_mut().chain(&mut txn.failure) {
            if let Operation::Range(range) = operation {
                range.order = (By::Create, Direction::Descending);
            }
        }
    });
    let [edges, schedules] = nodes(code, 4, Disabled);
    known("lock/youngest-key-holds", "D13")
        .title("a participant that joins takes itself for the leader")
        .source("apache/curator 568")
        .killed_by([
            explored(model, "no two leases hold the lock").from(Preset::Quick),
            edges,
            schedules,
        ])
}

const TWO_HOLDERS: &str = "two clients hold the lock";

/// A client believes in its lease for so many milliseconds, not for 800.
fn believing<const MILLISECONDS: u64>(timer: &Role<Timer, LeaseId>, usual: u64) -> u64 {
    match timer {
        Role::Client(Timer::Lease(_)) => MILLISECONDS * 1_000,
        _ => usual,
    }
}

fn counts_from_the_answer() -> Bug {
    let later = Code::on_effects(|_, _, effects, _| {
        let renewed = effects.iter().filter_map(|effect| match effect {
            Effect::Cancel(Role::Client(Timer::Lease(side))) => Some(!side),
            _ => None,
        });
        let renewed: Vec<_> = renewed.collect();
        // A client that gives its lease up cancels both timers.
        if let [side] = renewed[..] {
            effects.push(Effect::Arm(Role::Client(Timer::Lease(side))));
        }
    });
    let code = Code { lasting: believing::<815>, ..later };
    known("lock/counts-from-the-answer", "D6")
        .title("a client counts its lease from the answer, not from its request")
        .source("Redis distributed locks")
        .killed_by([simulated::<SimulatedLock>(code, TWO_HOLDERS)])
        .note("No clock is in the model.")
}

fn ignores_the_end_of_its_lease() -> Bug {
    let code = Code::on_event(|_, event| match event {
        Event::Fired(Role::Client(Timer::Lease(_))) => Vec::new(),
        other => vec![other],
    });
    known("lock/ignores-the-end-of-its-lease", "D10")
        .title("the holder takes no notice when its lease may have ended")
        .source("CURATOR-206")
        .killed_by([simulated::<SimulatedLock>(code, TWO_HOLDERS)])
        .note("In the model a client may believe in its lock for ever.")
}

fn renewals_put_off_the_retry() -> Bug {
    let code = Code::on_effects(|_, event, effects, _| {
        if let Event::Fired(Role::Client(Timer::Renew)) = event {
            effects.push(Effect::Arm(Role::Client(Timer::Retry)));
        }
    });
    known("lock/renewals-put-off-the-retry", "own")
        .title("each renewal starts the timer anew that repeats lost requests")
        .source("an earlier version of this client")
        .killed_by([simulated::<SimulatedLock>(code, "no progress")])
        .note("The client waits for ever for a lock that is its own.")
}

fn error_means_unchanged() -> Bug {
    let code = LeaseLockNodes::passing_on();
    let [edges, schedules] = LeaseLockNodes::misinforming(code);
    known("lock/error-means-unchanged", "own")
        .title("a write that the store applies and answers with an error is reported as refused")
        .source("etcd-io/etcd 16659")
        .killed_by([edges, schedules, simulated::<SimulatedLock>(code, "reported as refused")])
}

/// The value of a fence, with a write number of at least so many digits.
fn padded(value: &Bytes, digits: usize) -> Bytes {
    let text = String::from_utf8_lossy(value);
    let (token, number) = text.split_once(' ').expect("a fence holds a token and a number");
    format!("{token} {:0>digits$}", number.trim_start_matches('0')).into()
}

fn unpad(txn: &mut Txn) {
    for compare in &mut txn.compare {
        if let Property::Value(value) = &mut compare.property {
            *value = padded(value, 1);
        }
    }
    for operation in txn.success.iter_mut().chain(&mut txn.failure) {
        match operation {
            Operation::Put(put) if *put.key == *FENCE.as_bytes() => {
                put.value = padded(&put.value, 1)
            }
            Operation::Txn(nested) => unpad(nested),
            _ => {}
        }
    }
}

fn pad(answer: &mut Answer) {
    match answer {
        Answer::Txn { answers, .. } => answers.iter_mut().for_each(pad),
        Answer::Range { kvs, .. } => {
            let fences = kvs.iter_mut().filter(|kv| *kv.key == *FENCE.as_bytes());
            fences.for_each(|kv| kv.value = padded(&kv.value, 20));
        }
        _ => {}
    }
}

/// The store sees the numbers without their zeros, and the client still knows its own writes.
fn unpadded_write_number() -> Bug {
    let sending = Code::on_sending(|_, message| fenced_in(message).into_iter().for_each(unpad));
    let arrival = |_: &_, _, message: &mut Message| {
        if let Message::Response { result: Ok(response), .. } = message {
            pad(&mut response.answer);
        }
    };
    known("lock/unpadded-write-number", "own")
        .title("the fence compares write numbers as text, in which 10 comes before 9")
        .source("the format of the value in fenced()")
        .killed_by([simulated::<SimulatedLock>(Code { arrival, ..sending }, LOST_EARLY)])
        .note("The model has no write numbers.")
}

fn keeps_the_old_timer() -> Bug {
    let code = Code::on_effects(|_, event, effects, _| {
        if let (Event::Message { .. }, [.., Effect::Cancel(Role::Client(Timer::Lease(_)))]) =
            (event, &effects[..])
        {
            effects.pop();
        }
    });
    known("lock/keeps-the-old-timer", "own")
        .title("a confirmed renewal does not stop the timer of the one before")
        .source("the cancellation in Session::answer")
        .killed_by([simulated::<SimulatedLock>(code, LOST_EARLY)])
        .note("No clock is in the model.")
}

fn loses_on_a_look() -> Bug {
    let code = Code::on_event(|_, event| match event {
        Event::Fired(Role::Client(Timer::Look)) => {
            vec![Event::Fired(Role::Client(Timer::Lease(false)))]
        }
        other => vec![other],
    });
    let [edges, schedules] = nodes(code, 3, Failure::Property(REPLIES));
    known("lock/loses-on-a-look", "own")
        .title("a waiting client takes another timer for the end of its lease")
        .source("the arms of Client::fired")
        .killed_by([edges, schedules, simulated::<SimulatedLock>(code, LOST_EARLY)])
        .note("In the model a client may stop at any time.")
}

fn waits_behind_any_key() -> Bug {
    let code = Code::on_effects(|_, _, effects, _| {
        if effects.contains(&Effect::Ignore(Role::Client(Ignored::ForeignKey))) {
            effects.retain(|effect| !matches!(effect, Effect::Send { .. }));
            effects.push(Effect::Arm(Role::Client(Timer::Look)));
        }
    });
    known("lock/waits-behind-any-key", "own")
        .title("a key under the lock's name that has no lease blocks the lock for ever")
        .source("the search for the oldest contender in Client::look")
        .killed_by([simulated::<SimulatedLock>(code, WAITS_FOR_NOBODY)])
        .note("The model has no other keys.")
}
