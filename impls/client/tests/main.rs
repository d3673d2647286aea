//! Tests on real etcd servers, which they start.

#![expect(clippy::unwrap_used, reason = "a test may panic")]

/// Lists the tests of a module, after the programs that they need. The compiler warns of a function
/// that is missing here.
macro_rules! tests {
    ($([$($program:ident),*]: $($test:ident),+;)+) => {
        pub(crate) fn tests() -> Vec<bisim_test_support::Test> {
            let mut tests = Vec::new();
            $(
                let needs = &[$(bisim_test_support::$program),*];
                $(
                    let path = concat!(module_path!(), "::", stringify!($test));
                    let (_, name) = path.split_once("::").expect("a path starts with the crate");
                    let run = || crate::block_on($test());
                    tests.push(bisim_test_support::Test { name, needs, run });
                )+
            )+
            tests
        }
    };
}

mod backoff;
mod cancelled;
mod clusters;
mod compactions;
mod connection;
mod cost;
mod counter;
mod crowd;
mod deleted;
mod deployment;
mod differential;
mod examples;
mod exit;
mod fake;
mod faults;
mod lock;
mod old_servers;
#[allow(dead_code, reason = "the relay reads only some messages")]
#[path = "../src/proto.rs"]
mod proto;
mod queue;
mod refusals;
mod relay;
mod relayed;
mod sans_io;
mod security;
mod server;
mod stored_hints;
mod stored_keys;
#[cfg(target_os = "linux")]
mod table;

fn main() -> std::process::ExitCode {
    if let Some(client) = faults::own_client() {
        block_on(client);
        return std::process::ExitCode::SUCCESS;
    }
    let modules = [
        backoff::tests(),
        cancelled::tests(),
        clusters::tests(),
        compactions::tests(),
        connection::tests(),
        cost::tests(),
        counter::tests(),
        deleted::tests(),
        deployment::tests(),
        differential::tests(),
        examples::tests(),
        exit::tests(),
        faults::tests(),
        lock::tests(),
        old_servers::tests(),
        queue::tests(),
        refusals::tests(),
        relayed::tests(),
        sans_io::tests(),
        security::tests(),
        stored_hints::tests(),
        stored_keys::tests(),
        #[cfg(target_os = "linux")]
        table::forks::tests(),
        #[cfg(target_os = "linux")]
        table::lookups::tests(),
        #[cfg(target_os = "linux")]
        table::reopening::tests(),
        #[cfg(target_os = "linux")]
        table::runtimes::tests(),
    ];
    bisim_test_support::run(modules.into_iter().flatten())
}

fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(future)
}
