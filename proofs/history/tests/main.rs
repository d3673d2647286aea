//! Tests of the linearizability checker.

mod brute;
mod comments;
mod evidence;
mod formats;
mod generate;
mod input;
mod limits;
mod meaning;
mod misread;
mod oracle;
mod order;
mod outcomes;
mod recorded;
mod records;
mod results;
mod sets;
mod synthetic;
mod timeouts;
mod workloads;
