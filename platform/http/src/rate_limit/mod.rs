//! Rate limits (token buckets) and resource limits for clients.

mod guest_shares;
mod requests;

use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv6Addr},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use parking_lot::Mutex;
use platform_auth::Reloadable;
use tokio::time::Instant;

use self::guest_shares::{GuestPermit, GuestShares};
pub use self::requests::RequestLimits;
use crate::Error;

/// Most addresses whose joins are counted at once; beyond it the fullest buckets are forgotten
/// first.
pub const ADDRESSES_MAX: usize = 65_536;

/// A rate limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate {
    /// On average.
    pub per_second: u32,
    /// At once.
    pub burst: u32,
}

/// The bounds. Each has a counter that rises when it is hit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Most TCP connections at once that have not become sockets. Each may hold a head of 128 KiB.
    pub connections_max: usize,
    /// Most signalling sockets at once.
    pub sockets_max: usize,
    /// Joins from one address. Generous: whole schools sit behind one address.
    pub joins: Rate,
    /// REST requests a second with the room tokens of one identity.
    pub rest_user_per_second: u32,
    /// REST requests a second of one API key's back ends, whose tokens name no identity.
    pub rest_backend_per_second: u32,
    /// Largest HTTP body in bytes.
    pub body_bytes_max: usize,
    /// Largest signal frame in bytes. A client that resumes sends an offer and an answer in one.
    pub frame_bytes_max: usize,
    /// Largest `join_request` after inflating, in bytes.
    pub join_bytes_max: usize,
    /// Messages that may wait for a slow socket. More would only delay its resume.
    pub send_queue_messages_max: usize,
    /// Bytes that may wait for a slow socket.
    pub send_queue_bytes_max: usize,
    /// Events of the node that may wait for one session.
    pub events_max: usize,
    /// Largest data message in bytes. Descriptions announce 256 KiB; clients that do not read them
    /// stay at 64 kB.
    pub data_bytes_max: usize,
    /// A request's head has to arrive within this, and its body and answer within this again.
    pub request_after_max: Duration,
    /// A connection whose client reads nothing for this long is closed; streaming responses would
    /// otherwise block forever.
    pub send_timeout: Duration,
    /// The same during a response of a known length. Players stop reading while their buffers are
    /// full.
    pub download_timeout: Duration,
    /// Signal frames a second from one client, on average.
    pub frames_per_second: u32,
    /// A socket that sends nothing for this long is dead. Clients ping every 5 s.
    pub idle_after_max: Duration,
    /// The node has to answer a request within this.
    pub answer_after_max: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            connections_max: 8_192,
            sockets_max: 16_384,
            joins: Rate { per_second: 50, burst: 200 },
            rest_user_per_second: 20,
            rest_backend_per_second: 2_000,
            body_bytes_max: 10 * 1024 * 1024,
            frame_bytes_max: 2 * proto::media::SDP_BYTES_MAX,
            join_bytes_max: 1024 * 1024,
            send_queue_messages_max: 256,
            send_queue_bytes_max: 1024 * 1024,
            events_max: 256,
            data_bytes_max: 256 * 1024,
            request_after_max: Duration::from_secs(30),
            send_timeout: Duration::from_secs(15),
            download_timeout: Duration::from_mins(5),
            frames_per_second: 200,
            idle_after_max: Duration::from_secs(30),
            answer_after_max: Duration::from_secs(10),
        }
    }
}

/// A token bucket in which the level rises with time.
#[derive(Clone, Copy, Debug)]
pub struct TokenBucket {
    level: f64,
    at: Instant,
}

impl TokenBucket {
    /// A full bucket.
    #[must_use]
    pub fn full(now: Instant, burst: u32) -> Self {
        Self { level: f64::from(burst), at: now }
    }

    /// Takes one token, or says how long to wait for it.
    ///
    /// # Errors
    /// The time until a token is there.
    pub fn take(&mut self, now: Instant, per_second: u32, burst: u32) -> Result<(), Duration> {
        self.take_at(now, f64::from(per_second.max(1)), burst)
    }

    /// As [`Self::take`], at a rate in tokens a second that may be below one.
    ///
    /// # Errors
    /// The time until a token is there.
    pub fn take_at(&mut self, now: Instant, rate: f64, burst: u32) -> Result<(), Duration> {
        let since = now.saturating_duration_since(self.at).as_secs_f64();
        self.level = (self.level + since * rate).min(f64::from(burst));
        self.at = now;
        if self.level < 1.0 {
            return Err(Duration::from_secs_f64((1.0 - self.level) / rate));
        }
        self.level -= 1.0;
        Ok(())
    }

    /// Takes tokens for work that is done already. A debt delays the next [`Self::take`].
    pub fn charge(&mut self, tokens: u32) {
        self.level -= f64::from(tokens);
    }
}

/// Buckets by key, of which only so many are remembered.
#[derive(Debug)]
pub(crate) struct TokenBuckets<K> {
    buckets: BTreeMap<K, TokenBucket>,
    kept_max: usize,
}

impl<K: Ord> TokenBuckets<K> {
    pub(crate) const fn new(kept_max: usize) -> Self {
        Self { buckets: BTreeMap::new(), kept_max }
    }

    /// Takes one token from the bucket of `key`. When too many are remembered, those that are full
    /// again by now are forgotten, and if that is not enough, all.
    ///
    /// # Errors
    /// The time until a token is there.
    pub(crate) fn take(
        &mut self,
        now: Instant,
        key: K,
        rate: f64,
        burst: u32,
    ) -> Result<(), Duration> {
        if self.buckets.len() >= self.kept_max && !self.buckets.contains_key(&key) {
            let refill = Duration::from_secs_f64(f64::from(burst) / rate);
            self.buckets.retain(|_, bucket| now.saturating_duration_since(bucket.at) < refill);
            if self.buckets.len() >= self.kept_max {
                metrics::counter!("stoa_gateway_rate_limit_evictions_total").increment(1);
                self.buckets.clear();
            }
        }
        let bucket = self.buckets.entry(key).or_insert_with(|| TokenBucket::full(now, burst));
        bucket.take_at(now, rate, burst)
    }

    /// Puts back a token that was taken from the bucket of `key`.
    pub(crate) fn refund(&mut self, key: &K) {
        if let Some(bucket) = self.buckets.get_mut(key) {
            bucket.level += 1.0;
        }
    }
}

/// Enforces the process-wide limits.
#[derive(Debug)]
pub struct RequestLimiter {
    /// The limits in force.
    pub limits: Reloadable<Limits>,
    sockets: Arc<AtomicUsize>,
    guests: Arc<GuestShares>,
    joins: Mutex<TokenBuckets<IpAddr>>,
}

impl RequestLimiter {
    /// A limiter that has counted nothing.
    #[must_use]
    pub fn new(limits: Limits) -> Self {
        Self {
            limits: Reloadable::new(limits),
            sockets: Arc::default(),
            guests: Arc::default(),
            joins: Mutex::new(TokenBuckets::new(ADDRESSES_MAX)),
        }
    }

    /// Room for one more socket, given back when the permit is dropped.
    ///
    /// # Errors
    /// There are too many.
    pub fn socket(&self) -> Result<SocketPermit, Error> {
        let most = self.limits.get().sockets_max;
        let taken =
            self.sockets.try_update(Relaxed, Relaxed, |open| (open < most).then_some(open + 1));
        taken.map(|_| SocketPermit { open: Arc::clone(&self.sockets), guest: None }).map_err(|_| {
            metrics::counter!("stoa_gateway_sockets_refused_total").increment(1);
            Error::Overloaded
        })
    }

    /// Also counts a socket against the shares of a guest and of its network.
    ///
    /// # Errors
    /// One of them is used up.
    pub fn charge_guest(
        &self,
        permit: &mut SocketPermit,
        room: &str,
        identity: &str,
        address: IpAddr,
    ) -> Result<(), Error> {
        if permit.guest.is_none() {
            let share = self.guests.take(room, identity, address, self.limits.get().sockets_max)?;
            permit.guest = Some(Box::new(share));
        }
        Ok(())
    }

    /// Counts a join from `address`.
    ///
    /// # Errors
    /// The limit is reached.
    pub fn join(&self, now: Instant, address: IpAddr) -> Result<(), Error> {
        let Rate { per_second, burst } = self.limits.get().joins;
        let address = network_of(address);
        let mut joins = self.joins.lock();
        let rate = f64::from(per_second.max(1));
        joins.take(now, address, rate, burst).map_err(|after| {
            metrics::counter!("stoa_gateway_joins_limited_total").increment(1);
            Error::RateLimited { after }
        })
    }
}

/// Counts as one open socket until it is dropped.
#[derive(Debug)]
pub struct SocketPermit {
    open: Arc<AtomicUsize>,
    guest: Option<Box<GuestPermit>>,
}

impl Drop for SocketPermit {
    fn drop(&mut self) {
        self.open.fetch_sub(1, Relaxed);
    }
}

/// One subscriber of an access network holds a whole /64 of IPv6 addresses.
pub const fn network_of(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(_) => address,
        IpAddr::V6(address) => match address.to_ipv4_mapped() {
            Some(mapped) => IpAddr::V4(mapped),
            None => IpAddr::V6(Ipv6Addr::from_bits(address.to_bits() >> 64 << 64)),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bucket_refuses_beyond_its_burst_and_recovers_with_time() {
        let now = Instant::now();
        let mut bucket = TokenBucket::full(now, 2);
        assert_eq!(bucket.take(now, 10, 2), Ok(()));
        assert_eq!(bucket.take(now, 10, 2), Ok(()));
        assert_eq!(bucket.take(now, 10, 2), Err(Duration::from_millis(100)));
        assert_eq!(bucket.take(now + Duration::from_millis(100), 10, 2), Ok(()));
    }

    #[test]
    fn when_too_many_are_remembered_those_that_used_theirs_are_kept_longest() {
        let now = Instant::now();
        let mut buckets = TokenBuckets::new(2);
        let mut take =
            |after_s, who| buckets.take(now + Duration::from_secs(after_s), who, 1.0, 1).is_ok();
        assert!(take(0, "ada") && take(1, "bob"));
        assert!(take(1, "eve"), "ada's is full again: it is forgotten");
        assert!(!take(1, "bob"), "bob's is not, and is remembered");
        assert!(take(1, "dan"), "nobody's is full: all are forgotten");
        assert!(take(1, "bob"));
    }

    #[test]
    fn one_busy_address_does_not_limit_another() {
        let limits = Limits { joins: Rate { per_second: 1, burst: 1 }, ..Limits::default() };
        let limiter = RequestLimiter::new(limits);
        let (a, b) = ([10, 0, 0, 1].into(), [10, 0, 0, 2].into());
        let now = Instant::now();
        assert_eq!(limiter.join(now, a), Ok(()));
        assert!(matches!(limiter.join(now, a), Err(Error::RateLimited { .. })));
        assert_eq!(limiter.join(now, b), Ok(()));
    }

    #[test]
    fn addresses_of_one_ipv6_network_count_together() {
        let network = |text: &str| network_of(text.parse().unwrap());
        assert_eq!(network("2001:db8::1"), network("2001:db8::ffff:1"));
        assert_ne!(network("2001:db8:0:1::1"), network("2001:db8::1"));
        assert_eq!(network("::ffff:10.0.0.1"), network("10.0.0.1"));
    }

    #[test]
    fn sockets_beyond_the_limit_are_refused_until_one_closes() {
        let limiter = RequestLimiter::new(Limits { sockets_max: 1, ..Limits::default() });
        let first = limiter.socket().unwrap();
        assert_eq!(limiter.socket().unwrap_err(), Error::Overloaded);
        drop(first);
        assert!(limiter.socket().is_ok());
    }
}
