//! Every model on the routes that know only Stateright's `Model`.

use std::fs;
use std::sync::Arc;

use bisim_conformance::{Operations, Test};
use bisim_models::common::{
    ActionClass, Disabled, Expectation, Kind, Parameter, ParameterError, Params, Preset, Spec,
    StateProperty, StepProperty,
};
use bisim_models::hash_ring::ring::{Action, HashRing, State};
use bisim_models::{
    channel, classics, counter, hash_ring, lock, paxos, raft, rpc, scheduler, service, zab,
};
use proptest::strategy::Just;
use stateright::{Checker, Model};

const BASELINES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../baselines");

fn quick<S: Spec>() -> Params {
    Params::preset(S::PARAMETERS, Preset::Quick)
}

fn check<S: Spec>() {
    let largest = S::PARAMETERS.iter().fold(quick::<S>(), |params, it| match it.kind {
        Kind::Count { max, .. } => params.with(it.name, max),
        _ => params,
    });
    let refusal = S::new(&largest).err().filter(|error| error.0.contains("does not fit the model"));
    assert_eq!(refusal, None, "the declared ranges of {} must fit", S::NAME);

    let model = S::new(&quick::<S>()).expect("a preset makes a model");
    let mut expected: Vec<_> = model.state_properties().iter().map(|it| it.name()).collect();
    let steps = model.step_properties().into_iter();
    expected.extend(steps.filter(|it| it.expectation == Expectation::Always).map(|it| it.name));
    expected.push("no deadlock");
    assert_eq!(model.properties().iter().map(|it| it.name).collect::<Vec<_>>(), expected);

    let baseline = fs::read_to_string(format!("{BASELINES}/{}.toml", S::NAME));
    let baseline: toml::Table = baseline.expect("it exists").parse().expect("it is TOML");
    let distinct = baseline["quick"]["distinct"].as_integer();
    let checker = model.checker().spawn_bfs().join();
    checker.assert_properties();
    assert_eq!(Some(checker.unique_state_count() as i64), distinct, "{}", S::NAME);
}

#[test]
fn stateright_checks_every_model_to_its_baseline() {
    let checks = [
        check::<channel::blocking_queue::BlockingQueue>,
        check::<channel::channel::Channel>,
        check::<channel::channel_futures::WithFutures>,
        check::<channel::fifo::Fifo>,
        check::<channel::rendezvous::Rendezvous>,
        check::<channel::select::Select>,
        check::<classics::mutual_exclusion::abstract_lock::AbstractLock>,
        check::<classics::mutual_exclusion::bakery::Bakery>,
        check::<classics::mutual_exclusion::dijkstra::DijkstraMutex>,
        check::<classics::mutual_exclusion::lamport::LamportMutex>,
        check::<classics::mutual_exclusion::readers_writers::ReadersWriters>,
        check::<classics::peterson::Peterson>,
        check::<classics::termination_detection::TerminationDetection>,
        check::<classics::two_phase_commit::TwoPhaseCommit>,
        check::<counter::Counter>,
        check::<counter::gossip::Gossip<counter::gossip::EscrowCounter>>,
        check::<counter::gossip::Gossip<counter::gossip::GCounter>>,
        check::<counter::gossip::Gossip<counter::gossip::PnCounter>>,
        check::<counter::replicated_counter::ReplicatedCounter>,
        check::<counter::shared::SharedCounter>,
        check::<counter::striped::StripedCounter>,
        check::<hash_ring::bounded_load::BoundedLoad>,
        check::<HashRing>,
        check::<lock::actor_lock::ActorLock>,
        check::<lock::condvar::Condvar>,
        check::<lock::lease_lock::LeaseLock>,
        check::<lock::mutex::Mutex>,
        check::<lock::permits::Permits>,
        check::<lock::rw_lock::RwLock>,
        check::<lock::semaphore::Semaphore>,
        check::<lock::ticket_lock::TicketLock>,
        check::<lock::wait_group::WaitGroup>,
        check::<paxos::consensus::Consensus>,
        check::<paxos::multi_paxos::MultiPaxos>,
        check::<paxos::paxos::Paxos>,
        check::<paxos::voting::Voting>,
        check::<raft::Raft>,
        check::<bisim_models::raft_elections::RaftElections>,
        check::<rpc::alternating_bit::AlternatingBit>,
        check::<rpc::rpc::Rpc>,
        check::<scheduler::async_tasks::AsyncTasks>,
        check::<scheduler::executor::Executor>,
        check::<scheduler::fork_join::ForkJoin>,
        check::<scheduler::lease_queue::LeaseQueue>,
        check::<scheduler::resource_allocator::ResourceAllocator>,
        check::<scheduler::sleep_protocol::SleepProtocol>,
        check::<scheduler::task_queue::TaskQueue>,
        check::<scheduler::timers::Timers>,
        check::<scheduler::timing_wheel::TimingWheel>,
        check::<scheduler::work_stealing::WorkStealing>,
        check::<service::journal::Journal>,
        check::<service::read_index::ReadIndex>,
        check::<service::reconfiguration::Reconfiguration>,
        check::<zab::Zab>,
    ];
    let files = fs::read_dir(BASELINES).unwrap().map(|file| file.unwrap().path());
    let models = files.filter(|it| it.extension() == Some("toml".as_ref())).count();
    // The catalogue erases the types of the models, and with them their plain properties.
    assert_eq!(checks.len(), models, "add the type of each model to `checks` in {}", file!());
    checks.iter().for_each(|check| check());
}

#[test]
fn a_single_gossiping_node_has_no_deadlock() {
    type Lone = counter::gossip::Gossip<counter::gossip::GCounter>;
    let model = Lone::new(&quick::<Lone>().with("nodes", 1)).unwrap();
    model.checker().spawn_bfs().join().assert_no_discovery("no deadlock");
}

#[test]
#[should_panic = "the parameter `threads` has no value"]
fn a_missing_parameter_is_named() {
    _ = lock::mutex::Mutex::new(&Params::default());
}

#[test]
#[should_panic = "no parameter `thread`; the parameters are: endless, fairness, rounds, threads"]
fn a_misspelt_parameter_is_named() {
    _ = quick::<lock::mutex::Mutex>().with("thread", 2);
}

#[test]
fn only_a_value_that_would_wrap_around_is_refused() {
    fn largest<S: Spec>(name: &str, value: u32) {
        assert!(S::new(&quick::<S>().with(name, value)).is_ok(), "{} {name}", S::NAME);
        for above in [value + 1, value + 3, u32::MAX] {
            let error = S::new(&quick::<S>().with(name, above)).err().unwrap();
            assert_eq!(
                error.0,
                format!("{name}={above} does not fit the model: use at most {value}")
            );
        }
    }
    largest::<scheduler::task_queue::TaskQueue>("tasks", 255);
    largest::<lock::mutex::Mutex>("rounds", 255);
    largest::<classics::two_phase_commit::TwoPhaseCommit>("managers", 15);
    largest::<paxos::paxos::Paxos>("max_ballot", 255);
    largest::<raft::Raft>("servers", 32);
    largest::<zab::Zab>("max_epoch", 65_535);
}

/// The ring's model, in which a look-up takes the point at `key % points`.
struct Modulo(HashRing);

bisim_models::spec_model!(Modulo, State, Action, all_invariants);

impl Spec for Modulo {
    const NAME: &'static str = "modulo";
    const PARAMETERS: &'static [Parameter] = HashRing::PARAMETERS;
    const ACTIONS: &'static [ActionClass] = HashRing::ACTIONS;

    fn new(params: &Params) -> Result<Self, ParameterError> {
        HashRing::new(params).map(Self)
    }

    fn initial(&self) -> Vec<State> {
        self.0.initial()
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        self.0.candidates(state, actions);
        for action in actions {
            if let Action::LookUp { key, node: Some(node) } = action {
                *node = state.ring[*key as usize % state.ring.len()].node;
            }
        }
    }

    fn step(&self, state: &State, action: &Action) -> Result<State, Disabled> {
        match action {
            Action::LookUp { .. } => Ok(state.clone()),
            _ => self.0.step(state, action),
        }
    }

    fn class_of(action: &Action) -> usize {
        HashRing::class_of(action)
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        Vec::new()
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        let lift = |inner: StepProperty<HashRing>| {
            let StepProperty { name, source, expectation, condition, applies } = inner;
            let lifted = move |it: &Self, state: &State, action: &Action, next: &State| {
                condition(&it.0, state, action, next)
            };
            StepProperty::<Self> { name, source, expectation, condition: Arc::new(lifted), applies }
        };
        self.0.step_properties().into_iter().map(lift).collect()
    }
}

#[test]
#[should_panic = "a look-up finds the first point at or after the key"]
fn stateright_names_the_invariant_that_a_wrong_look_up_violates() {
    Modulo::new(&quick::<Modulo>()).unwrap().checker().spawn_bfs().join().assert_properties();
}

#[test]
fn a_sampler_checks_the_invariants_of_steps_or_says_that_it_does_not() {
    let (model, test) = (Modulo::new(&quick::<Modulo>()).unwrap(), Test::new().seed(1).cases(32));
    let operations = || Operations::new(&model, |_| (), |(), _| {});
    let report = test.run(&operations()).to_string();
    assert!(report.contains("at or after the key\" is violated"), "{report}");
    let drawn = operations().strategy(|_| Just(Action::LookUp { key: 0, node: None }));
    let report = test.run(&drawn).to_string();
    assert!(report.contains("not checked, because a strategy"), "{report}");
}
