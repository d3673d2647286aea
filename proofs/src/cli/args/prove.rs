//! The arguments of `bisim prove`.

use std::path::PathBuf;

use super::PresetArg;

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Exit codes:
    0  proved
    1  invalid arguments, or an error in a file
    2  an invariant is not inductive, the specification diverges from its model or code,
       or --drop-guards found a guard that is marked wrongly
    3  vacuous: for example, no run takes a transition, or no state can violate the properties
    4  the solver could not decide, or the time ran out
   69  z3 is missing or has failed
  130  interrupted by a signal")]
pub(crate) struct ProveArgs {
    /// The specifications to prove: names of targets (algorithms), names of families such as
    /// `lock`, or files in mypyvy's language. A name of both a target and a family, such as
    /// `paxos`, selects only that target [default: all].
    #[arg(value_name = "TARGET | FILE.pyv")]
    pub(crate) subjects: Vec<String>,
    /// The time limit for the whole run, in seconds [default: 300 for each specification and each
    /// guard that --drop-guards removes].
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) timeout: Option<u64>,
    /// The name or path of the z3 executable.
    #[arg(long, value_name = "PROGRAM", default_value = "z3")]
    pub(crate) solver: PathBuf,
    /// The number of solver processes that run in parallel [default: one for each core].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
    pub(crate) workers: Option<u8>,
    /// How thoroughly each specification is tested against the algorithm's model and code. Larger
    /// presets compare more steps. The preset does not affect the proof.
    #[arg(long, value_enum, default_value_t = PresetArg::Standard)]
    pub(crate) preset: PresetArg,
    /// Also remove each guard (precondition of a transition) in turn, and check that the proof then
    /// fails, unless the guard is marked as not needed.
    #[arg(long)]
    pub(crate) drop_guards: bool,
    /// Print the results as one JSON object instead of text.
    #[arg(long)]
    pub(crate) json: bool,
}
