//! Tests the properties of each small file, with only the calls that a user makes.
//!
//! This program gives a verdict even if the comparison with the model no longer compiles.

use bisim_small::{hash_ring, paxos, raft};
use bisim_small_harness::Question::Properties;
use bisim_small_harness::{
    Sampling, check_counter, check_hash_ring, check_mutex, check_paxos, check_raft,
    check_thread_pool,
};

include!(concat!(env!("OUT_DIR"), "/modules.rs"));

#[test]
fn mutex() {
    check_mutex!(mutex, Properties, Sampling::from_environment()).assert_holds();
}

#[test]
fn counter() {
    check_counter!(counter, Properties, Sampling::from_environment()).assert_holds();
}

#[test]
fn thread_pool() {
    check_thread_pool!(thread_pool, Properties, Sampling::from_environment()).assert_holds();
}

#[test]
fn paxos() {
    check_paxos!(paxos, Sampling::from_environment()).assert_holds();
}

#[test]
fn raft() {
    check_raft!(raft, Sampling::from_environment()).assert_holds();
}

#[test]
fn hash_ring() {
    check_hash_ring!(hash_ring, Sampling::from_environment()).assert_holds();
}
