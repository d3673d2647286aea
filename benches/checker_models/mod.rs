//! Models as users of Stateright write them: with derived traits, standard collections, and no
//! hints for the search.

pub(crate) mod commit;
pub(crate) mod dials;
pub(crate) mod election;
pub(crate) mod leases;
pub(crate) mod philosophers;
pub(crate) mod register;
pub(crate) mod replicas;
