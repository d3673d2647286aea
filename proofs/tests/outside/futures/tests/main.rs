//! Published async primitives under `Test::lock`, `Test::channel` and a model of a notification.

/// Adds the four usual methods of a channel. `$some` turns the result of a receive into an
/// `Option`.
macro_rules! channel {
    ($new:expr, $send:ident, $recv:ident $(, $some:ident)?) => {
        $new.send(async |tx, value| tx.$send(value).await.is_ok())
            .try_send(|tx, value| tx.try_send(value).is_ok())
            .recv(async |rx| rx.$recv().await$(.$some())?)
            .try_recv(|rx| rx.try_recv().ok())
    };
}

/// Describes a semaphore whose methods take a number of permits.
macro_rules! weighted {
    ($new:expr) => {
        Lock::with_permits($new)
            .acquire_many(|it, count| it.acquire(count))
            .try_acquire_many(|it, count| it.try_acquire(count))
    };
}

mod faults;
mod notify;
mod passes;
mod plain;
mod swapped;
