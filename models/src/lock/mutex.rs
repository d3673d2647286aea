//! The three-state futex mutex, one action for each atomic step.
//!
//! It follows Ulrich Drepper, "Futexes Are Tricky" (2011), section 6, "Mutex, Take 3", as Mara Bos
//! presents it in *Rust Atomics and Locks* (2023), chapter 9. It adds calls that give up, either at
//! once (`TryLock`) or at a deadline (`TimedLock`).
//!
//! Each thread makes `rounds` calls, and chooses the kind of a call when its first attempt fails. A
//! thread that finds the lock held spins for a while (`Spinning`), marks the lock as contended, and
//! then sleeps. The kernel compares the word and puts the thread to sleep in one step. A wake-up
//! picks *any* sleeper, because futex(2) promises no order.
//!
//! Left out: plain loads of the word (correctness must not depend on them), time (a deadline may
//! pass whenever its thread sleeps), spurious wake-ups (the thread retries, as after any wake-up),
//! and memory orderings (the steps are sequentially consistent; loom checks the orderings of the
//! implementation).

mod action;
mod state;
mod temporal;

pub use action::Action;
pub use state::{Call, Pc, State, Thread, Word};

use crate::common::{
    Disabled, Parameter, ParameterError, Params, Spec, StateProperty, Strength, TemporalProperty,
};
use crate::spec_model;

/// The model `mutex`: threads that share one futex mutex.
#[derive(Clone, Debug)]
pub struct Mutex {
    threads: u8,
    rounds: u8,
    /// True if threads make calls forever, instead of using up their rounds.
    endless: bool,
    fairness: Strength,
}

type Next = Result<State, Disabled>;

impl Mutex {
    /// Takes a free lock by the compare-and-swap of the fast path.
    fn acquire(&self, state: &State, thread: u8) -> Next {
        let me = state.thread(thread);
        match me.pc {
            Pc::Idle if me.rounds == 0 => return Err(Disabled("the thread has no rounds left")),
            Pc::Idle | Pc::Spinning => {}
            _ => return Err(Disabled("the thread is not trying the fast path")),
        }
        if state.word != Word::Unlocked {
            return Err(Disabled("the lock is taken"));
        }
        let mut next = state.clone();
        next.word = Word::Locked;
        let me = next.thread_mut(thread);
        me.begin(self.endless);
        me.pc = Pc::Holding;
        me.timed = false;
        Ok(next)
    }

    /// Finds the lock taken: `try_lock` returns, and the other calls spin.
    fn fail(&self, state: &State, thread: u8, call: Call) -> Next {
        let me = state.thread(thread);
        let possible = match me.pc {
            Pc::Idle => me.rounds > 0,
            Pc::Spinning => call == if me.timed { Call::TimedLock } else { Call::Lock },
            _ => false,
        };
        if !possible {
            return Err(Disabled("the thread is not trying the fast path in this call"));
        }
        if state.word == Word::Unlocked {
            return Err(Disabled("the lock is free"));
        }
        let mut next = state.clone();
        let me = next.thread_mut(thread);
        me.begin(self.endless);
        me.pc = if call == Call::TryLock { Pc::Idle } else { Pc::Spinning };
        me.timed = call == Call::TimedLock;
        Ok(next)
    }

    /// Sets the word to `Contended`, and takes the lock if it was free.
    fn mark(&self, state: &State, thread: u8) -> Next {
        if !matches!(state.thread(thread).pc, Pc::Spinning | Pc::Marking) {
            return Err(Disabled("the thread is not about to wait"));
        }
        let mut next = state.clone();
        next.word = Word::Contended;
        let me = next.thread_mut(thread);
        if state.word == Word::Unlocked {
            me.pc = Pc::Holding;
            me.timed = false;
        } else {
            me.pc = Pc::Waiting;
        }
        Ok(next)
    }

    /// Puts the thread to sleep if the word is still contended.
    fn sleep(&self, state: &State, thread: u8) -> Next {
        if state.thread(thread).pc != Pc::Waiting {
            return Err(Disabled("the thread is not about to sleep"));
        }
        if state.word != Word::Contended {
            return Err(Disabled("the word is not the one that the thread expects"));
        }
        let mut next = state.clone();
        let me = next.thread_mut(thread);
        me.pc = Pc::Sleeping;
        me.woken = false;
        Ok(next)
    }

    /// Returns from the futex wait at once, because the word has changed.
    fn refuse(&self, state: &State, thread: u8) -> Next {
        if state.thread(thread).pc != Pc::Waiting {
            return Err(Disabled("the thread is not about to sleep"));
        }
        if state.word == Word::Contended {
            return Err(Disabled("the word is the one that the thread expects"));
        }
        let mut next = state.clone();
        next.thread_mut(thread).pc = Pc::Marking;
        Ok(next)
    }

    /// Ends the call of a sleeper whose deadline has passed.
    fn expire(&self, state: &State, thread: u8) -> Next {
        let me = state.thread(thread);
        if me.pc != Pc::Sleeping || !me.timed {
            return Err(Disabled("the thread does not sleep with a deadline"));
        }
        let mut next = state.clone();
        next.thread_mut(thread).end();
        Ok(next)
    }

    /// Unlocks the word. If it was contended, the thread must wake a sleeper next.
    fn release(&self, state: &State, thread: u8) -> Next {
        if state.thread(thread).pc != Pc::Holding {
            return Err(Disabled("the thread does not hold the lock"));
        }
        let mut next = state.clone();
        next.word = Word::Unlocked;
        let me = next.thread_mut(thread);
        me.end();
        if state.word == Word::Contended {
            me.pc = Pc::Waking;
        }
        Ok(next)
    }

    /// Wakes any one sleeper, if there is one.
    fn wake(&self, state: &State, thread: u8, woken: Option<u8>) -> Next {
        if state.thread(thread).pc != Pc::Waking {
            return Err(Disabled("the thread is not about to wake a sleeper"));
        }
        let mut next = state.clone();
        match woken {
            Some(woken) if woken >= self.threads => {
                return Err(Disabled("there is no such thread to wake"));
            }
            Some(woken) if state.thread(woken).pc == Pc::Sleeping => {
                let sleeper = next.thread_mut(woken);
                sleeper.pc = Pc::Marking;
                sleeper.woken = true;
            }
            Some(_) => return Err(Disabled("the thread to be woken does not sleep")),
            None if state.sleepers().next().is_some() => {
                return Err(Disabled("there is a sleeper to wake"));
            }
            None => {}
        }
        next.thread_mut(thread).end();
        Ok(next)
    }
}

impl Spec for Mutex {
    const NAME: &'static str = "mutex";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("threads", "threads that use the lock", (1, 6), [2, 3, 4]),
        Parameter::count("rounds", "calls that each thread makes", (1, 4), [2, 2, 2]),
        Parameter::flag("endless", "threads make calls for ever, whatever their rounds", false),
        Parameter::fairness(
            "fairness to each thread within a call, but not to its deadline",
            Strength::Weak,
        ),
    ];

    crate::action_classes! {
        Acquire: "Drepper 2011, Take 3: cmpxchg in lock(); Bos ch. 9",
        Fail: "Drepper 2011, Take 3: cmpxchg in lock(); Bos ch. 9",
        Mark: "Drepper 2011, Take 3: c becomes 2 in lock(); Bos ch. 9",
        Sleep: "Drepper 2011, Take 3: futex_wait; futex(2), FUTEX_WAIT",
        Refuse: "futex(2), FUTEX_WAIT: EAGAIN",
        Expire: "futex(2), FUTEX_WAIT: ETIMEDOUT",
        Release: "Bos ch. 9: swap in unlock(); Drepper 2011, Take 3: unlock()",
        Wake: "Drepper 2011, Take 3: futex_wake; futex(2), FUTEX_WAKE",
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self {
            threads: params.byte("threads")?,
            rounds: params.byte("rounds")?,
            endless: params.flag("endless"),
            fairness: Strength::of(params.get("fairness")),
        })
    }

    fn initial(&self) -> Vec<State> {
        vec![State::initial(self.threads, self.rounds)]
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        for thread in 0..self.threads {
            match state.thread(thread).pc {
                Pc::Idle | Pc::Spinning => {
                    actions.push(Action::Acquire { thread });
                    actions.extend(Call::ALL.map(|call| Action::Fail { thread, call }));
                    actions.push(Action::Mark { thread });
                }
                Pc::Marking => actions.push(Action::Mark { thread }),
                Pc::Waiting => {
                    actions.push(Action::Sleep { thread });
                    actions.push(Action::Refuse { thread });
                }
                Pc::Sleeping => actions.push(Action::Expire { thread }),
                Pc::Holding => actions.push(Action::Release { thread }),
                Pc::Waking => {
                    let woken = state.sleepers().map(Some).chain([None]);
                    actions.extend(woken.map(|woken| Action::Wake { thread, woken }));
                }
            }
        }
    }

    fn step(&self, state: &State, action: &Action) -> Next {
        if action.thread() >= self.threads {
            return Err(Disabled("there is no such thread"));
        }
        match *action {
            Action::Acquire { thread } => self.acquire(state, thread),
            Action::Fail { thread, call } => self.fail(state, thread, call),
            Action::Mark { thread } => self.mark(state, thread),
            Action::Sleep { thread } => self.sleep(state, thread),
            Action::Refuse { thread } => self.refuse(state, thread),
            Action::Expire { thread } => self.expire(state, thread),
            Action::Release { thread } => self.release(state, thread),
            Action::Wake { thread, woken } => self.wake(state, thread, woken),
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        vec![
            StateProperty::always("mutual exclusion", "Dijkstra 1965", |_, s: &State| {
                s.count(Pc::Holding) <= 1
            }),
            StateProperty::always(
                "ownership",
                "Drepper 2011, section 6: the word",
                |_, s: &State| (s.word == Word::Unlocked) == (s.count(Pc::Holding) == 0),
            ),
            StateProperty::always("no lost wake-up", "Drepper 2011, section 5", |_, s: &State| {
                !s.wake_up_is_lost()
            }),
            StateProperty::always(
                "sleepers are announced",
                "Drepper 2011, Take 3",
                |_, s: &State| s.sleepers().next().is_none() || s.somebody_will_wake(),
            ),
            StateProperty::sometimes("contention", "Drepper 2011, Take 3", |_, s: &State| {
                s.count(Pc::Holding) == 1 && s.count(Pc::Sleeping) > 0
            }),
            StateProperty::sometimes("hand-over", "Drepper 2011, Take 3", |_, s: &State| {
                s.threads.iter().any(|thread| thread.pc == Pc::Holding && thread.woken)
            }),
        ]
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        self.what_must_happen()
    }

    /// Returns whether every thread is between calls.
    fn is_final(&self, state: &State) -> bool {
        state.threads.iter().all(|thread| thread.pc == Pc::Idle)
    }

    fn lanes(&self) -> Vec<String> {
        (0..self.threads).map(|thread| format!("thread {thread}")).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(action.thread().into())
    }
}

spec_model!(Mutex, State, Action, all_invariants);
