//! The changes of the mutex, the counter and the thread pool.

use super::{Change, correct, failing};

const FAST_PATH: &str = "if let Some(guard) = self.try_lock() {";
const SLEEP: &str = "atomic_wait::wait(&self.state, CONTENDED);";
const WAKE: &str = "atomic_wait::wake_one(&self.mutex.state);";
const SPIN_FIRST: (&str, &str) = (
    FAST_PATH,
    "for _ in 0..100 { if self.state.load(Relaxed) != LOCKED { break; } std::hint::spin_loop(); }
     if let Some(guard) = self.try_lock() {",
);

#[rustfmt::skip]
pub(super) const MUTEX: &[Change] = &[
    correct("spins-first", &[SPIN_FIRST]),
    correct("tries-repeatedly", &[(FAST_PATH,
        "let attempt = |_| self.try_lock().or_else(|| { std::thread::yield_now(); None });
         if let Some(guard) = (0..40).find_map(attempt) {")]),
    correct("spin-lock", &[(SLEEP, "while self.state.load(Relaxed) != UNLOCKED {}")]),
    correct("drepper-unlock", &[
        ("swap(UNLOCKED, Release) == CONTENDED {",
         "fetch_sub(1, Release) != LOCKED { self.mutex.state.store(UNLOCKED, Release);"),
    ]),
    correct("counts-sleeps", &[
        ("state: AtomicU32,", "state: AtomicU32, sleeps: std::sync::atomic::AtomicUsize,"),
        ("Self { state:", "Self { sleeps: std::sync::atomic::AtomicUsize::new(0), state:"),
        (SLEEP, "self.sleeps.fetch_add(1, Relaxed); atomic_wait::wait(&self.state, CONTENDED);"),
    ]),
    failing("relaxed-store", "data race", &[
        ("pub const fn new", "pub fn new"),
        ("AtomicU32::new(UNLOCKED)", "AtomicU32::from(UNLOCKED)"),
        ("swap(UNLOCKED, Release) == CONTENDED {",
         "fetch_sub(1, Release) != LOCKED { self.mutex.state.store(UNLOCKED, Relaxed);"),
    ]),
    failing("spins-and-wakes-nobody", "deadlock", &[SPIN_FIRST, (WAKE, "")]),
    failing("spins-for-ever", "loops without end",
        &[(SLEEP, "while self.state.load(Relaxed) != LOCKED { std::hint::spin_loop(); }")]),
    failing("two-holders", "are both in the critical section",
        &[("Acquire) != UNLOCKED {", "Acquire) == CONTENDED {")]),
    failing("trusts-its-third-load", "two guards", &[("// The swap tells",
        "if (0..3).position(|_| self.state.load(Acquire) == UNLOCKED) == Some(2) {
             return Guard { mutex: self, access: PhantomData };
         } // The swap tells")]),
    failing("trusts-its-last-load", "two guards", &[("// The swap tells",
        "if (0..100).position(|_| self.state.load(Acquire) == UNLOCKED) == Some(99) {
             return Guard { mutex: self, access: PhantomData };
         } // The swap tells")]),
    failing("try-lock-waits", "deadlock", &[
        ("Relaxed).ok()?;", "Relaxed).map_err(|_| std::mem::forget(self.lock())).ok();"),
        (FAST_PATH, "if let Some(guard) = None {"),
    ]),
    failing("always-send", "Mutex<Rc<u8>> is Send",
        &[("impl<T> Mutex<T> {", "unsafe impl<T> Send for Mutex<T> {} impl<T> Mutex<T> {")]),
    failing("guard-always-send", "Guard<Rc<u8>> is Send",
        &[("impl<T> Mutex<T> {", "unsafe impl<T> Send for Guard<'_, T> {} impl<T> Mutex<T> {")]),
    failing("always-sync", "Mutex<Rc<u8>> is Sync", &[("impl<T: Send> Sync", "impl<T> Sync")]),
    failing("guard-is-clone", "Guard<u8> is Clone",
        &[("pub struct Guard", "#[derive(Clone)] pub struct Guard")]),
];

const FIRST_LOAD: &str = "let mut old = self.get();";

#[rustfmt::skip]
pub(super) const COUNTER: &[Change] = &[
    correct("fetch-update", &[(FIRST_LOAD,
        "return self.count.fetch_update(SeqCst, SeqCst, &change).map(|old| change(old).unwrap());
         let mut old = self.get();")]),
    correct("writes-under-a-lock", &[
        ("count: AtomicU64,", "count: AtomicU64, writer: std::sync::Mutex<()>,"),
        ("Self { count:", "Self { writer: std::sync::Mutex::new(()), count:"),
        (FIRST_LOAD, "let _writer = self.writer.lock().unwrap(); let mut old = self.get();"),
    ]),
    failing("refuses-with-a-later-count", "not linearizable",
        &[("return Err(old);", "return Err(self.get());")]),
    failing("takes-many-steps", "the search is too large", &[
        ("count: AtomicU64,", "count: AtomicU64, steps: AtomicU64,"),
        ("Self { count:", "Self { steps: AtomicU64::new(0), count:"),
        ("loop {", "for _ in 0..80 { self.steps.fetch_add(1, SeqCst); } loop {"),
    ]),
];

const UNPARK: &str = "self.workers.iter().for_each(|it| it.thread().unpark());";
const WAIT: &str = "queue = self.changed.wait(queue).expect(\"no thread panics under the lock\");";

#[rustfmt::skip]
pub(super) const POOL: &[Change] = &[
    correct("wait-while", &[
        ("while queue.tasks.is_empty() && !queue.is_closed {", "{"),
        (".wait(queue)", ".wait_while(queue, |it| it.tasks.is_empty() && !it.is_closed)"),
    ]),
    correct("named-threads", &[("thread::spawn(move || shared.work())",
        "thread::Builder::new().name(\"worker\".into()).spawn(move || shared.work()).unwrap()")]),
    correct("polls", &[(WAIT,
        "queue = self.changed.wait_timeout(queue, std::time::Duration::MAX).unwrap().0;")]),
    correct("parks", &[
        (WAIT, "drop(queue); thread::park(); queue = self.lock();"),
        ("self.shared.changed.notify_one();", UNPARK),
        ("self.shared.changed.notify_all();", UNPARK),
    ]),
    correct("channel", &[
        ("shared: Arc<Shared>,", "sender: Option<std::sync::mpsc::Sender<Task>>,"),
        ("let mut pool = Self { shared: Arc::default(),",
         "let (sender, receiver) = std::sync::mpsc::channel::<Task>();
          let receiver = Arc::new(Mutex::new(receiver));
          let mut pool = Self { sender: Some(sender),"),
        ("&pool.shared", "&receiver"),
        ("shared.work()", "loop {
             let Ok(task) = shared.lock().unwrap().recv() else { break };
             let _ = panic::catch_unwind(AssertUnwindSafe(task));
         }"),
        ("self.shared.lock().tasks.push_back(", "let _ = self.sender.as_ref().unwrap().send("),
        ("self.shared.changed.notify_one();", ""),
        ("self.shared.lock().is_closed = true;", "self.sender = None;"),
        ("self.shared.changed.notify_all();", ""),
    ]),
];
