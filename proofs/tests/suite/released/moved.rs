//! Every public item that moved out of `bisim-proofs`, by its released path. `cargo semver-checks`
//! cannot follow a re-export into another crate, so the compiler checks these.

#![expect(unused_imports, reason = "the check is that each path resolves")]

mod cluster {
    use bisim_proofs::cluster::{
        ActionOf, Bag, Before, Bounds, ChangeEffects, Checked, Cluster, ClusterAction,
        ClusterState, Envelope, Leaseholder, Links, Move, Network, NoSuchMessage, NodeMapping,
        NodeMutation, NodeRefinement, Nodes, NodesOf, Note, NotedBag, OnLink, Pending,
        RememberedBag, Remembers, Role, Schedules, Scope, SentSet, Shared, Site, StateOf,
        Transition, client_or_store, kind_of, kinds, schedules, small, store_of, txn_in,
    };
}

mod evidence {
    use bisim_proofs::evidence::{
        Bug, BugOptions, CheckReport, ConformOptions, ConformReport, Conformance, Deferred,
        Evidence, Fate, Figure, Instance, Known, Mutant, MutatedModel, PropertyInfo,
        PropertyReport, Seeded, Simulate, Target, TargetModel, breaks, deferred, explored,
        explored_at, known, params_of, replay_path, stale, verdict_of,
    };
}

mod refinement {
    use bisim_proofs::refinement::{
        AbstractAction, AbstractState, BoundedRefinement, Claim, ConcreteAction, ConcreteState,
        Coverage, Divergence, Edges, Exception, ExceptionCount, Failure, LabelledEnd,
        MOST_EXCEPTIONS, MOST_STATES, Refined, RefinedOf, RefinedPath, Refinement, check_edge,
        concrete, refine, replay_refinement,
    };
}

mod sampling {
    use bisim_proofs::sampling::{Choice, Failed, Sampled, Sampling, Scheduled, Walk, sample};
}

mod sequences {
    use bisim_proofs::sequences::{
        Bounds, Failed, Sampled, Sequences, Sequential, bounds, sample, values,
    };
}

mod simulation {
    use bisim_proofs::simulation::{
        Agreement, Algorithm, Answers, Clients, FAULTY, FROM_SLEEPERS, Failed, Follows, Healed,
        Invariants, LINES, Local, Micros, Moment, Operation, Outcome, PATIENCE, Replicas, Rng,
        SECOND, Simulated, Simulation, Store, Summary, Turn, View, Workload, lease_timer, shipped,
        simulate, simulated,
    };
}

mod threads {
    use bisim_proofs::threads::{
        Absent, ActionOf, Algorithm, At, Atomic, Body, Bounds, ChannelSeen, ChannelStep, Choices,
        CodeMutant, Compared, Event, EventOf, Exploration, Failure, Group, Lockstep, Loom, Mapping,
        Noted, Observed, Observer, Operation, Ordered, Plain, Possible, Recorded, Runtime, Sampled,
        SampledMutant, Samples, Scenario, ScenarioOf, Schedule, Setup, Shuttle, StateOf, Std, Step,
        Survivor, System, TIMEOUT, Taken, Tally, Tell, Threads, Unmapped, Unobserved, Watch, What,
        Word, conform_group, explore, interleaved, model_of, orderings, pairs, possible, relaxed,
        same, same_sleepers, sample, sampled, stress, trace_of, trios, weaken,
    };
}
