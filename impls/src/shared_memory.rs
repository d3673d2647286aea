// The modules that `bisim-loom` and `bisim-shuttle` compile again. Their roots include this file,
// so it cannot have a module's doc comment. `bisim` itself declares these modules in `lib.rs`.

pub mod channel;
pub mod counter;
pub mod lock;
pub mod scheduler;
pub mod sync;
pub mod task;
