//! `bisim explore`.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bisim_models::common::Preset;

use super::args::ExploreArgs;
use super::check::{HarmSearch, usual_options};
use super::exit::Exit;
use super::interrupt::end_without_verdict;
use super::select::{self, Subject};

/// Serves Stateright's Explorer until a signal ends the process. If `check` finds a violation, the
/// Explorer has the same counterexample.
pub(super) fn run(args: &ExploreArgs, interrupt: &Arc<AtomicBool>) -> Result<Exit, String> {
    let target = select::one(&args.target, |_| true)?;
    let presets = (args.preset.map(Preset::from), Preset::Quick);
    let mut subject = Subject::new(&target, presets, &args.set, args.bug.as_deref())?;
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, args.port));
    // Stateright panics on a busy port: bind it first, and learn the port if it was 0.
    let listener = TcpListener::bind(address)
        .map_err(|why| format!("port {}: {why}; choose another with --port", args.port))?;
    let address = listener.local_addr().map_err(|why| why.to_string())?;
    // Stateright's server never returns, so another thread must exit the process on a signal.
    end_without_verdict(interrupt, "the Explorer has ended");
    let options = usual_options(interrupt);
    let mut outcome = subject.model.check(&options);
    if let Some(search) = outcome.violated().and_then(|_| HarmSearch::of(&subject, &options)) {
        let first = outcome.violated().map(|index| outcome.properties[index].name);
        let is_shown = first == Some(search.property) && search.params == subject.params;
        let harm = (!is_shown).then(|| search.model.check(&search.options));
        if let Some(harm) = harm.filter(|harm| harm.violated().is_some()) {
            (outcome, subject.params, subject.model) = (harm, search.params, search.model);
        }
    }
    let violated = outcome.violated().map(|place| &outcome.properties[place]);
    drop(listener);
    println!("{} · {} · http://{address}", target.name(), subject.bounds());
    if let Some(found) = violated
        && let Some(page) = subject.model.page_of(found)
    {
        println!("violated: {}: http://{address}{page}", found.name);
    }
    println!("The Explorer decides no temporal property; `bisim check` does");
    println!("Ctrl-C stops the server");
    subject.model.explore(address, violated);
    Ok(Exit::Holds)
}
