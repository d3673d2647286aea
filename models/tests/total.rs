//! A step that names a thread, an acceptor or a value that does not exist is disabled, with a
//! reason; it is never a panic, for labels come from outside.

use bisim_models::common::{Disabled, Params, Preset, SmallSet, Spec};
use bisim_models::{channel, classics, counter, lock, paxos, raft, rpc, scheduler, service};

fn disabled<S: Spec>(actions: &[S::Action]) {
    let spec = S::new(&Params::preset(S::PARAMETERS, Preset::Standard)).expect("it is a preset");
    for state in spec.initial() {
        for action in actions {
            let reason = spec.step(&state, action).expect_err("nothing has this name");
            let is_unknown = reason.0.starts_with("there is no such");
            assert!(is_unknown || reason == Disabled::NOT_IN_FLIGHT, "{action:?}: {reason}");
        }
    }
}

#[test]
fn locks_and_counters_refuse_unknown_threads() {
    use lock::mutex::{Action as Lock, Call};
    disabled::<counter::Counter>(&[counter::Action::Inc(200), counter::Action::Done(200)]);
    disabled::<lock::mutex::Mutex>(&[
        Lock::Acquire { thread: 99 },
        Lock::Fail { thread: 99, call: Call::Lock },
        Lock::Wake { thread: 99, woken: None },
    ]);
    use lock::{actor_lock, lease_lock, rw_lock, semaphore, ticket_lock, wait_group};
    disabled::<rw_lock::RwLock>(&[
        rw_lock::Action::TakeRead { thread: 99 },
        rw_lock::Action::WakeWriter { thread: 99, woken: None },
    ]);
    disabled::<ticket_lock::TicketLock>(&[ticket_lock::Action::Draw { thread: 99 }]);
    disabled::<semaphore::Semaphore>(&[semaphore::Action::Look { thread: 99 }]);
    disabled::<lock::permits::Permits>(&[
        lock::permits::Action::Return { thread: 99 },
        lock::permits::Action::Join { thread: 0, count: 99, timed: false },
    ]);
    disabled::<lock::condvar::Condvar>(&[lock::condvar::Action::Lock { thread: 99 }]);
    disabled::<wait_group::WaitGroup>(&[wait_group::Action::Look { thread: 99 }]);
    disabled::<actor_lock::ActorLock>(&[actor_lock::Action::Leave { client: 99 }]);
    disabled::<lease_lock::LeaseLock>(&[
        lease_lock::Action::Acquire { client: 99 },
        lease_lock::Action::Hold { client: 99, token: 1 },
    ]);
    use counter::striped::{Action as Count, StripedCounter};
    disabled::<StripedCounter>(&[
        Count::Increment { thread: 99, stripe: 0 },
        Count::Increment { thread: 0, stripe: 99 },
    ]);
}

#[test]
fn classics_refuse_unknown_processes() {
    use classics::mutual_exclusion::{abstract_lock, bakery, dijkstra, lamport, readers_writers};
    disabled::<abstract_lock::AbstractLock>(&[abstract_lock::Action::L0(99)]);
    disabled::<dijkstra::DijkstraMutex>(&[dijkstra::Action::Li4b(99, None)]);
    disabled::<bakery::Bakery>(&[bakery::Action::E2(99, None)]);
    disabled::<lamport::LamportMutex>(&[
        lamport::Action::Request { p: 99 },
        lamport::Action::ReceiveAck { p: 0, q: 99 },
    ]);
    disabled::<readers_writers::ReadersWriters>(&[readers_writers::Action::Stop(99)]);
    use classics::peterson::{Action as Peterson, Peterson as Model};
    disabled::<Model>(&[Peterson::A0(2), Peterson::A3(200)]);
    use classics::two_phase_commit::{Action as Commit, TwoPhaseCommit};
    disabled::<TwoPhaseCommit>(&[
        Commit::TMRcvPrepared(99),
        Commit::RMPrepare(99),
        Commit::RMRcvAbortMsg(99),
    ]);
}

#[test]
fn protocols_refuse_unknown_nodes() {
    disabled::<paxos::consensus::Consensus>(&[paxos::consensus::Action::Choose { val: 200 }]);
    disabled::<paxos::voting::Voting>(&[
        paxos::voting::Action::IncreaseMaxBal { acc: 99, bal: 0 },
        paxos::voting::Action::VoteFor { acc: 99, bal: 0, val: 0 },
    ]);
    disabled::<paxos::paxos::Paxos>(&[
        paxos::paxos::Action::Phase1b { acc: 99, bal: 0 },
        paxos::paxos::Action::Phase2b { acc: 99, bal: 0, val: 0 },
    ]);
    use raft::{Action as Step, Message, Raft};
    let response = |msource, mdest| Message::AppendEntriesResponse {
        mterm: 1,
        msuccess: true,
        mmatch_index: 9,
        msource,
        mdest,
    };
    disabled::<Raft>(&[
        Step::Restart { i: 99 },
        Step::Timeout { i: 99 },
        Step::RequestVote { i: 99, j: 0 },
        Step::RequestVote { i: 0, j: 99 },
        Step::BecomeLeader { i: 99 },
        Step::ClientRequest { i: 0, v: 9_999 },
        Step::ClientRequest { i: 99, v: 0 },
        Step::AdvanceCommitIndex { i: 99 },
        Step::AppendEntries { i: 0, j: 99, entries: 1 },
        Step::Receive { m: response(99, 0) },
        Step::DuplicateMessage { m: response(0, 99) },
        Step::DropMessage { m: response(99, 0) },
        Step::StepDown { i: 99 },
        Step::SetNextIndex { i: 99, j: 0, next: 1 },
    ]);
}

#[test]
fn calls_refuse_unknown_clients_and_messages() {
    use rpc::alternating_bit::{Action as Bit, AlternatingBit};
    disabled::<AlternatingBit>(&[Bit::SndNewValue(99), Bit::LoseMsg(99), Bit::LoseAck(0)]);
    use rpc::rpc::{Action, CallId, Rpc};
    let id = CallId { client: 99, epoch: 1, number: 1 };
    disabled::<Rpc>(&[
        Action::Call(99),
        Action::CrashClient(99),
        Action::Execute { id, bound: 0 },
        Action::Return { id, effect: 1 },
    ]);
}

#[test]
fn replicas_refuse_unknown_nodes() {
    use counter::gossip::{Action as Gossip, EscrowCounter, GCounter, Payload, PnCounter};
    fn nodes<C: Payload>() {
        disabled::<counter::gossip::Gossip<C>>(&[
            Gossip::Increment { node: 99 },
            Gossip::Decrement { node: 99 },
            Gossip::Transfer { from: 0, to: 99 },
            Gossip::Gossip { from: 99, to: 0 },
            Gossip::Receive { to: 0, message: C::new(1) },
        ]);
    }
    nodes::<GCounter>();
    nodes::<PnCounter>();
    nodes::<EscrowCounter>();
    use counter::replicated_counter::{Action, Added, ReplicatedCounter, Seen};
    disabled::<ReplicatedCounter>(&[
        Action::Begin { client: 99, number: 1 },
        Action::Execute { client: 0, revision: 9, added: Added { number: 1, value: 1 } },
        Action::Learn { client: 0, seen: Seen::default() },
        Action::Crash { client: 99 },
    ]);
}

#[test]
fn schedulers_refuse_unknown_workers() {
    use classics::termination_detection::{Action as Token, TerminationDetection};
    disabled::<TerminationDetection>(&[Token::PassToken(99), Token::SendMsg { i: 0, j: 99 }]);
    use scheduler::lease_queue::{Action as Step, LeaseQueue, Run};
    use scheduler::{executor, resource_allocator, sleep_protocol, task_queue, work_stealing};
    disabled::<LeaseQueue>(&[
        Step::Submit(99),
        Step::Claim { worker: 99, task: 0 },
        Step::Begin { worker: 0, run: Run { task: 99, attempt: 1 } },
        Step::Complete(Run { task: 99, attempt: 1 }),
        Step::Stop(99),
    ]);
    disabled::<task_queue::TaskQueue>(&[task_queue::Action::Take(99), task_queue::Action::End(99)]);
    disabled::<work_stealing::WorkStealing>(&[work_stealing::Action::StealRaiseTop(99)]);
    disabled::<scheduler::timers::Timers>(&[scheduler::timers::Action::Begin(99)]);
    use scheduler::timing_wheel::{Action as Wheel, TimingWheel};
    disabled::<TimingWheel>(&[Wheel::Stop(99), Wheel::Expire { now: 0, timer: 99 }]);
    disabled::<sleep_protocol::SleepProtocol>(&[
        sleep_protocol::Action::Push(99),
        sleep_protocol::Action::Wake { caller: 99, woken: None },
        sleep_protocol::Action::Retire(99),
    ]);
    use scheduler::async_tasks::{Action as Task, AsyncTasks};
    disabled::<AsyncTasks>(&[Task::Spawn(99), Task::Begin(99), Task::Steal(0, 99)]);
    disabled::<executor::Executor>(&[
        executor::Action::Begin { worker: 99, task: 0 },
        executor::Action::GiveUp { worker: 0, task: 99 },
    ]);
    let set = SmallSet::below(1);
    disabled::<resource_allocator::ResourceAllocator>(&[
        resource_allocator::Action::Request { client: 99, set },
        resource_allocator::Action::Return { client: 0, set: SmallSet::EMPTY },
    ]);
}

#[test]
fn services_refuse_unknown_nodes() {
    use service::reconfiguration::{Action as Change, Entry, Reconfiguration};
    disabled::<Reconfiguration>(&[
        Change::Crash(99),
        Change::Decide(0, Entry::Command(99)),
        Change::Decide(0, Entry::Stop(SmallSet::below(9))),
    ]);
    use service::read_index::{Action, ReadIndex};
    disabled::<ReadIndex>(&[
        Action::Ready(99),
        Action::Confirm(0, 99),
        Action::Answer(0, 99),
        Action::Decide(0, Some(SmallSet::EMPTY)),
    ]);
}

#[test]
fn a_select_refuses_unknown_threads_and_channels() {
    use channel::select::{Action, Select};
    disabled::<Select>(&[
        Action::Return { thread: 99 },
        Action::Upgrade { thread: 0, channel: 99 },
    ]);
}
