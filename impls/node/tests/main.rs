//! Tests of real processes of the example `kv`, and of the driver in the simulator.
#![cfg(test)]
#![cfg(target_os = "linux")]

mod backup;
mod bounds;
mod cluster;
mod demo;
#[expect(dead_code, reason = "the simulated machines have no digests")]
#[path = "../src/driver/mod.rs"]
mod driver;
mod example;
mod faults;
mod forks;
mod format;
mod host;
mod manual;
#[path = "../examples/kv/ports.rs"]
mod ports;
mod proxy;
mod refusals;
mod simulation;
mod slow;
#[path = "../examples/kv/store.rs"]
mod store;
mod throttled;
mod upgrade;
