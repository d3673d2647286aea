//! `bisim check` with named scopes and with random walks.
