//! Wrappers around the library's thread pools, in which a mutant replaces one call.

use std::marker::PhantomData;

use bisim_shuttle::scheduler::{JoinError, Shutdown};

use super::tasks::{Call, Outcome, Pool, Runs, TaskStep, Tasks, Work};
use crate::evidence::Mutant;
use crate::threads::{Algorithm, Check, SampledMutant};

/// The calls that a mutant may override. By default, each forwards to the pool `P`.
pub(super) trait Variant<P: Runs>: Send + Sync + 'static {
    fn join(handle: P::Handle) -> Result<bool, JoinError> {
        P::join(handle)
    }

    fn shut_down(pool: &P, how: Shutdown) {
        pool.shut_down(how);
    }
}

struct Varied<P, V>(P, PhantomData<V>);

impl<P: Runs, V: Variant<P>> Runs for Varied<P, V> {
    type Handle = P::Handle;

    fn start(pool: &Pool) -> Self {
        Self(P::start(pool), PhantomData)
    }

    fn submit(&self, work: Work) -> Option<Self::Handle> {
        self.0.submit(work)
    }

    fn join(handle: Self::Handle) -> Result<bool, JoinError> {
        V::join(handle)
    }

    fn shut_down(&self, how: Shutdown) {
        V::shut_down(&self.0, how);
    }
}

/// Returns the mutant `V` of the pool `P`. Random scenarios must find it diverging from the model.
pub(super) fn diverging<A, P: Runs, V: Variant<P>>() -> Mutant
where
    A: Algorithm<Setup = Pool, Call = Call, Outcome = Outcome, Step = TaskStep>,
{
    SampledMutant::<A, Tasks<Varied<P, V>>>::failing(Check::Divergence)
}

/// A mutant whose shutdown cancels the queued tasks even when it should run them.
pub(super) struct AlwaysCancels;

impl<P: Runs> Variant<P> for AlwaysCancels {
    fn shut_down(pool: &P, _how: Shutdown) {
        pool.shut_down(Shutdown::Cancel);
    }
}
