//! Tests of the search on explicit graphs and other simple models. Some also assert a wrong result
//! of Stateright 0.31, and will fail when a later version fixes it.

mod bounds;
mod graph;
mod left_out;
mod random;
mod stateright_is_wrong;
mod verdicts;
mod workers;
