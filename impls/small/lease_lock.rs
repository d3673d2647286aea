//! A distributed lock with leases and fencing tokens.
//!
//! The [`Server`] lends the lock for a limited time, so a crashed holder cannot keep it (Gray and
//! Cheriton, "Leases", 1989). While the clocks are good, at most one [`Client`] holds the lock. But
//! a holder may pause beyond its lease, and then continue. So the data is in a [`Fenced`] resource,
//! which loses no update whatever the clocks do (Burrows, "The Chubby lock service", 2006).
//!
//! Nothing here has a socket, disk or clock. `now` is the caller's own monotonic clock. The network
//! may lose, duplicate and reorder requests and grants.
//!
//! | when | call |
//! |---|---|
//! | you want the lock, or your client [has ended](Client::has_ended) | [`Client::new`] |
//! | at once, and then about ten times per lease | [`Client::poll`] |
//! | a message arrives | [`Server::receive`] or [`Client::receive`] |
//! | you use the data | [`Client::token`], and then [`Fenced::read`] or [`Fenced::write`] |
//! | you have finished | [`Client::release`] |
//!
//! **The lock is not fair.** The first request to find it free gets it, so a client may wait for
//! ever while others take the lock again and again.
//!
//! This file needs only the standard library. It leaves out an order among waiters, and replicas of
//! the server. `bisim::lock::lease_lock` has both, because it builds on a store such as etcd.

/// The name of one acquisition, such as a random number. It must never be used again.
pub type Id = u64;
/// A fencing token: a number that is greater for each later lease.
pub type Token = u64;
/// A reading of one machine's clock, or a duration, in a unit of your choice.
pub type Time = u64;

/// The settings of a lock. They must be the same for all parties, and across restarts.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// The length of a lease. Choose it much longer than a round trip and the margin.
    pub ttl: Time,
    /// The most that the server's clock may gain on a client's during one lease.
    pub margin: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lease {
    pub id: Id,
    pub token: Token,
}

/// A message to the server. `sent_at` is by the client's clock, and the server only echoes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Request {
    Acquire { id: Id, sent_at: Time },
    Renew { lease: Lease, sent_at: Time },
    Release { id: Id },
}

/// The server's response when it has started or renewed a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Grant {
    pub lease: Lease,
    pub sent_at: Time,
}

/// The state that must survive a crash of the server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Durable {
    pub lease: Option<Lease>,
    /// No lease has had a greater token.
    pub last_token: Token,
}

#[derive(Clone, Debug)]
pub struct Server {
    pub durable: Durable,
    ttl: Time,
    /// The end of the lease. It is not saved, because the clock may not survive a crash.
    expires_at: Time,
}

impl Server {
    /// Starts the server, or restarts it from its saved state.
    pub fn new(now: Time, Settings { ttl, .. }: Settings, durable: Durable) -> Self {
        // The holder may have renewed just before the crash, so it gets a whole lease.
        Self { durable, ttl, expires_at: now.saturating_add(ttl) }
    }

    /// Handles a request. **First save `durable`** if it has changed, and then send the grant.
    #[must_use]
    pub fn receive(&mut self, now: Time, request: Request) -> Option<Grant> {
        let Durable { lease: current, last_token } = &mut self.durable;
        if now >= self.expires_at {
            *current = None;
        }
        let (lease, sent_at) = match request {
            Request::Acquire { id, sent_at } => {
                if current.is_none() {
                    *last_token += 1;
                    *current = Some(Lease { id, token: *last_token });
                }
                // A client whose grant was lost asks again, and gets the same lease.
                (current.filter(|lease| lease.id == id)?, sent_at)
            }
            Request::Renew { lease, sent_at } if *current == Some(lease) => (lease, sent_at),
            // A lease that has ended cannot return: another client may have had the lock since.
            Request::Renew { .. } => return None,
            Request::Release { id } => {
                // A late release must not end the lease of the next holder.
                current.take_if(|lease| lease.id == id);
                return None;
            }
        };
        self.expires_at = now.saturating_add(self.ttl);
        Some(Grant { lease, sent_at })
    }
}

/// One acquisition of the lock. After a loss or a release, start again with a new client.
#[derive(Clone, Debug)]
pub struct Client {
    id: Id,
    settings: Settings,
    phase: Phase,
    next_request_at: Time,
}

/// The phases of a client, in order. A holder has lost the lock once its clock reaches `until`.
#[derive(Clone, Copy, Debug)]
enum Phase {
    Waiting,
    Holding { token: Token, until: Time },
    Released,
}

impl Client {
    /// Creates a client that waits for the lock.
    pub fn new(id: Id, settings: Settings) -> Self {
        assert!(settings.margin < settings.ttl, "the margin must be shorter than the lease");
        Self { id, settings, phase: Phase::Waiting, next_request_at: 0 }
    }

    /// Returns a request for the lock or for a renewal, if one is due.
    #[must_use]
    pub fn poll(&mut self, now: Time) -> Option<Request> {
        if now < self.next_request_at {
            return None;
        }
        // Three requests per lease let the holder survive the loss of one.
        self.next_request_at = now.saturating_add((self.settings.ttl - self.settings.margin) / 3);
        if let Phase::Waiting = self.phase {
            return Some(Request::Acquire { id: self.id, sent_at: now });
        }
        // Renewals end with a loss or a release. Otherwise they would block the lock for ever.
        let token = self.token(now)?;
        Some(Request::Renew { lease: Lease { id: self.id, token }, sent_at: now })
    }

    /// Handles a grant.
    pub fn receive(&mut self, now: Time, Grant { lease, sent_at }: Grant) {
        // The grant may have been on its way for long, so the lease counts from the request.
        let until = sent_at.saturating_add(self.settings.ttl) - self.settings.margin;
        let is_wanted = match self.phase {
            Phase::Waiting => now < until,
            // Another token means a gap between two leases, in which the data may have changed.
            Phase::Holding { until: old, .. } => {
                self.token(now) == Some(lease.token) && until > old
            }
            Phase::Released => false,
        };
        if lease.id == self.id && is_wanted {
            self.phase = Phase::Holding { token: lease.token, until };
        }
    }

    /// Returns the token while this client holds the lock. It may be stale when you use it.
    pub fn token(&self, now: Time) -> Option<Token> {
        match self.phase {
            Phase::Holding { token, until } if now < until => Some(token),
            _ => None,
        }
    }

    /// Returns whether this client has lost or released the lock, and will never hold it again.
    pub fn has_ended(&self, now: Time) -> bool {
        !matches!(self.phase, Phase::Waiting) && self.token(now).is_none()
    }

    /// Stops holding or waiting. If the request is lost or overtakes an `Acquire`, the lock stays
    /// taken until the lease expires.
    #[must_use]
    pub fn release(&mut self) -> Request {
        self.phase = Phase::Released;
        Request::Release { id: self.id }
    }
}

/// The protected resource. **Save [`Fenced::durable`] before you respond**, even to a read.
///
/// A token does not order the accesses of its own holder. So deliver each access at most once, and
/// release the lock if one gets no response.
#[derive(Clone, Debug, Default)]
pub struct Fenced<T> {
    /// The greatest token of any read or write so far.
    fence: Token,
    data: T,
}

impl<T> Fenced<T> {
    /// Restores a resource from its saved state. A new resource has the fence 0.
    pub fn restore(fence: Token, data: T) -> Self {
        Self { fence, data }
    }

    /// Returns the fence and the data, which must survive a crash together. This checks no token,
    /// so never serve a client from it.
    pub fn durable(&self) -> (Token, &T) {
        (self.fence, &self.data)
    }

    /// Returns the data, or `None` if the token is stale.
    ///
    /// A read raises the fence too. Otherwise an earlier holder could still write after this read,
    /// and the reader would then overwrite that update.
    pub fn read(&mut self, token: Token) -> Option<&T> {
        self.admit(token).then_some(&self.data)
    }

    /// Replaces the data and returns the old value, or returns `None` if the token is stale.
    #[must_use]
    pub fn write(&mut self, token: Token, data: T) -> Option<T> {
        self.admit(token).then(|| std::mem::replace(&mut self.data, data))
    }

    fn admit(&mut self, token: Token) -> bool {
        self.fence = self.fence.max(token);
        token == self.fence
    }
}

/// An example: a holder pauses beyond its lease, and the resource refuses its write.
pub fn main() {
    let settings = Settings { ttl: 10, margin: 1 };
    let mut server = Server::new(0, settings, Durable::default());
    let mut acquire = |id, now| {
        let mut client = Client::new(id, settings);
        let grant = server.receive(now, client.poll(now)?)?;
        client.receive(now, grant);
        client.token(now)
    };
    let mut counter = Fenced::<u32>::default();

    let anna = acquire(1, 0).expect("the lock is free");
    println!("Anna has token {anna}, reads {:?}, and pauses", counter.read(anna));
    let bert = acquire(2, 10).expect("Anna's lease has expired");
    println!("Bert has token {bert}, and reads {:?}", counter.read(bert));
    for (name, token) in [("Anna", anna), ("Bert", bert)] {
        let outcome = counter.write(token, 1).map_or("refused", |_| "accepted");
        println!("{name}'s write is {outcome}");
    }
}
