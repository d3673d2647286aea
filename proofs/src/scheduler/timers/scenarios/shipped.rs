//! Adapters for the library's executor, compiled for loom and for shuttle.

use std::time::Duration;

use super::super::mapping::{Ended, HORIZON, TimerStep};
use super::{Body, Handle, Scheduler, Start, UNIT};
use crate::threads::{Loom, Shuttle};

macro_rules! shipped {
    ($($name:ident $copy:ident $runtime:ident),*) => {$(
        pub(in super::super) struct $name($copy::scheduler::Executor);

        impl Start for $name {
            type Runtime = $runtime;

            fn start(workers: u8, tell: impl Fn(TimerStep) + Send + 'static) -> Box<dyn Scheduler> {
                use $copy::scheduler::TimerStep as Noted;
                let executor = $copy::scheduler::Executor::new(workers.into());
                let number = |serial: std::num::NonZero<u64>| serial.get() as u8 - 1;
                executor.clock().start(UNIT * HORIZON.into(), move |step| {
                    tell(match step {
                        Noted::Schedule { timer, tick } => TimerStep::Schedule(number(timer), tick),
                        Noted::Cancel { timer, found } => TimerStep::Cancel(number(timer), found),
                        Noted::Expire(timer) => TimerStep::Expire(number(timer)),
                        Noted::Rest(until) => TimerStep::Rest(until),
                        Noted::Stop => TimerStep::Stop,
                        Noted::Begin { timer, found } => TimerStep::Begin(number(timer), found),
                        Noted::Finish { timer, tick } => TimerStep::Finish(number(timer), tick),
                        Noted::Close => TimerStep::Close,
                    });
                });
                Box::new(Self(executor))
            }
        }

        impl Scheduler for $name {
            fn schedule(
                &self,
                time: Duration,
                is_periodic: bool,
                mut body: Body,
            ) -> Option<Box<dyn Handle>> {
                let clock = self.0.clock().clone();
                let task = move || body(clock.now());
                let timer = match is_periodic {
                    true => self.0.spawn_every(time, task),
                    false => self.0.spawn_after(time, task),
                };
                Some(Box::new(timer.ok()?))
            }

            fn now(&self) -> Duration {
                self.0.clock().now()
            }

            fn advance_to(&self, time: Duration) {
                self.0.clock().advance_to(time);
            }

            fn shut_down(&self) {
                self.0.shutdown($copy::scheduler::Shutdown::Drain);
            }
        }

        impl Handle for $copy::scheduler::Timer<()> {
            fn cancel(&self) -> bool {
                self.cancel()
            }

            fn join(self: Box<Self>) -> Ended {
                match (*self).join() {
                    Ok(()) => Ended::Returned,
                    Err($copy::scheduler::JoinError::Panicked(_)) => Ended::Panicked,
                    Err($copy::scheduler::JoinError::Cancelled) => Ended::Cancelled,
                }
            }
        }
    )*};
}

shipped!(OnLoom bisim_loom Loom, OnShuttle bisim_shuttle Shuttle);
