//! Tests of real processes. Each member is the example `kv`.
#![cfg(all(test, target_os = "linux"))]

mod bounds;
mod cluster;
mod demo;
mod faults;
mod format;
#[path = "../examples/kv/ports.rs"]
mod ports;
mod proxy;
mod refusals;
#[path = "../examples/kv/store.rs"]
mod store;
