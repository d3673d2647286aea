//! A cell that is written once, and whose accesses are no steps of an execution.

/// The standard library's `OnceLock`. Reading an empty one does nothing that an explorer sees.
#[derive(Debug)]
pub(crate) struct OnceLock<T>(std::sync::OnceLock<T>);

impl<T> OnceLock<T> {
    pub(crate) fn new() -> Self {
        Self(std::sync::OnceLock::new())
    }

    pub(crate) fn get(&self) -> Option<&T> {
        self.0.get().inspect(|_| synchronize())
    }

    /// `create` must take no step, because the explorer cannot switch to a thread that waits for
    /// it.
    pub(crate) fn get_or_init(&self, create: impl FnOnce() -> T) -> &T {
        let value = self.0.get_or_init(create);
        synchronize();
        value
    }
}

/// Shows loom that the value's creation happens before its use. It orders all `SeqCst` fences.
fn synchronize() {
    #[cfg(model_loom)]
    if !std::thread::panicking() {
        loom::sync::atomic::fence(super::Ordering::SeqCst);
    }
}
