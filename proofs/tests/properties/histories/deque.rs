//! The work-stealing deque. Thread 0 owns it, and the others steal.

use std::collections::VecDeque;
use std::sync::Mutex;

use bisim_shuttle::scheduler::{Deque, Steal, Stealer};

use crate::specification::{System, check, locked};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Call {
    Push,
    Take,
    /// Steals, and retries after each lost race.
    Steal,
}

struct Ends(Mutex<Deque<Box<u8>>>, Stealer<Box<u8>>);

impl Default for Ends {
    fn default() -> Self {
        let deque = Deque::new(1);
        let stealer = deque.stealer();
        Self(Mutex::new(deque), stealer)
    }
}

impl System for Ends {
    type Call = Call;
    type Reply = Option<u8>;
    type State = VecDeque<u8>;

    fn may_call(&self, thread: usize, call: Call) -> bool {
        (thread == 0) != (call == Call::Steal)
    }

    fn call(&self, _: usize, call: Call, id: u8) -> Option<u8> {
        match call {
            Call::Push => {
                locked(&self.0).push(Box::new(id));
                None
            }
            Call::Take => locked(&self.0).take().map(|task| *task),
            Call::Steal => loop {
                match self.1.steal() {
                    Steal::Task(task) => break Some(*task),
                    Steal::Empty => break None,
                    Steal::Lost => {}
                }
            },
        }
    }

    fn replies(tasks: &VecDeque<u8>, _: Call) -> Vec<Option<u8>> {
        vec![None, tasks.front().copied(), tasks.back().copied()]
    }

    fn allows(tasks: &mut VecDeque<u8>, call: Call, id: u8, reply: &Option<u8>) -> bool {
        match call {
            Call::Push => {
                tasks.push_back(id);
                true
            }
            Call::Take => tasks.pop_back() == *reply,
            Call::Steal => tasks.pop_front() == *reply,
        }
    }
}

#[test]
fn deque() {
    check::<Ends>(20_000, &[Call::Push, Call::Take, Call::Steal]);
}
