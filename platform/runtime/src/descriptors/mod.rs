//! The budget of file descriptors. A log that cannot open a file stops its node, so clients never
//! get the last ones.
//!
//! The kernel gives out the lowest number that is free, and none from the limit of open files on.
//! So the budget is one of numbers: a connection with too high a number is closed, and the numbers
//! above stay free for others. That needs no permit to follow a socket through upgrades and
//! hand-overs, and it counts all that the process has open.
//!
//! Every listener takes its connections by [`accept`], or checks them by [`admits`]. Every HTTP
//! request but a probe takes a [`RequestClaim`], for the files and connections that it may open.
//! A [`TimedSocket`] gives its descriptor back when its peer takes nothing.

mod census;
mod send_timeout;

use std::{
    io::{self, ErrorKind},
    net::SocketAddr,
    os::fd::AsRawFd,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use parking_lot::Mutex;
use rustix::process::{Resource, getrlimit};
use tokio::{
    net::{TcpListener, TcpStream},
    time::{Instant, sleep},
};

pub use self::send_timeout::{SendTimeout, TimedSocket};

/// The most descriptors that are kept for the process's own files. It is an eighth of a low limit.
const OWN_RESERVE_MAX: u64 = 1_024;
/// What a request is taken to open: a stored file, its checksums, and a connection to S3 or a back
/// end.
const DESCRIPTORS_PER_REQUEST: u64 = 3;
/// The pause after the system ran out of descriptors or memory. The connection still waits then,
/// so another try at once would spin.
const ACCEPT_AGAIN_AFTER: Duration = Duration::from_millis(100);
const WARN_EVERY: Duration = Duration::from_secs(60);

/// The requests that hold a [`RequestClaim`].
static CLAIMS: AtomicU64 = AtomicU64::new(0);
static WARNED_AT: Mutex<Option<Instant>> = Mutex::new(None);

/// Waits for a connection that fits the budget, and closes those that do not. `protocol` names the
/// listener in the log. No connection is lost if the future is dropped.
pub async fn accept(listener: &TcpListener, protocol: &'static str) -> (TcpStream, SocketAddr) {
    loop {
        match listener.accept().await {
            Ok((socket, address)) if admits(&socket, protocol) => return (socket, address),
            // Closing at once is a clearer signal to load balancers than waiting.
            Ok(_surplus) => {}
            Err(error) if concerns_one_connection(&error) => {}
            Err(error) => {
                report_accept_error(&error, protocol);
                sleep(ACCEPT_AGAIN_AFTER).await;
            }
        }
    }
}

/// Whether a socket that was just opened for a client fits the budget. If not, the refusal is
/// counted, and the caller must close the socket.
#[must_use]
pub fn admits(socket: &impl AsRawFd, protocol: &'static str) -> bool {
    let budget = Budget::current();
    let fits = number(socket) < budget.connections_end;
    if fits {
        census::note_opened();
    } else {
        budget.report_refusal(protocol);
    }
    fits
}

/// Whether an error of `accept` only means that a peer has hung up, so that the next try may work.
#[must_use]
pub fn concerns_one_connection(error: &io::Error) -> bool {
    use ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset, Interrupted};
    matches!(error.kind(), ConnectionAborted | ConnectionRefused | ConnectionReset | Interrupted)
}

/// Logs that a listener cannot accept, unless there was a warning lately.
pub fn report_accept_error(error: &io::Error, protocol: &'static str) {
    if is_warning_due() {
        // Finding: filesExhausted, which is its usual cause.
        tracing::error!(%error, protocol, "connections cannot be accepted");
    }
}

/// Room for the descriptors that a request may open. It is held for as long as the request may open
/// any: what it keeps open after that is found by the `census`.
#[derive(Debug)]
#[must_use]
pub struct RequestClaim(());

impl RequestClaim {
    /// Takes room, or counts a refusal.
    pub fn take() -> Option<Self> {
        let claims = CLAIMS.fetch_add(1, Ordering::Relaxed) + 1;
        let claim = Self(());

        let budget = Budget::current();
        let fits = |open| budget.fits_request(open, claims);
        if fits(census::estimate()) || fits(census::recount()) {
            return Some(claim);
        }
        budget.report_refusal("HTTP request");
        None
    }
}

impl Drop for RequestClaim {
    fn drop(&mut self) {
        CLAIMS.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Which numbers of descriptors clients may cause to be taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Budget {
    /// Connections get the numbers below this.
    connections_end: u64,
    /// What their requests open also gets those up to this, so that a full node still serves the
    /// clients that it has.
    requests_end: u64,
    /// The limit of open files.
    limit: u64,
}

impl Budget {
    /// The limit is read each time, so that `prlimit` helps a running node.
    fn current() -> Self {
        Self::of(getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX))
    }

    fn of(limit: u64) -> Self {
        let own_reserve = OWN_RESERVE_MAX.min(limit / 8);
        let requests_end = limit - own_reserve;
        Self { connections_end: requests_end - own_reserve / 2, requests_end, limit }
    }

    /// All `claims` count, since their requests may not have opened anything yet.
    const fn fits_request(self, open: u64, claims: u64) -> bool {
        open.saturating_add(claims * DESCRIPTORS_PER_REQUEST) <= self.requests_end
    }

    fn report_refusal(self, what: &'static str) {
        metrics::counter!("stoa_descriptors_refused_total").increment(1);
        if is_warning_due() {
            // Finding: filesExhausted.
            tracing::warn!(
                what,
                limit = self.limit,
                "clients are refused for lack of file descriptors: raise the limit of open files"
            );
        }
    }
}

fn number(descriptor: &impl AsRawFd) -> u64 {
    descriptor.as_raw_fd().unsigned_abs().into()
}

fn is_warning_due() -> bool {
    let mut warned_at = WARNED_AT.lock();
    let is_due = warned_at.is_none_or(|at| at.elapsed() >= WARN_EVERY);
    if is_due {
        *warned_at = Some(Instant::now());
    }
    is_due
}

#[cfg(test)]
mod tests {
    use super::Budget;

    #[test]
    fn the_reserve_is_a_share_of_a_low_limit_and_a_fixed_number_of_a_high_one() {
        let ends = |limit| (Budget::of(limit).connections_end, Budget::of(limit).requests_end);
        assert_eq!(ends(1_024), (832, 896));
        assert_eq!(ends(1 << 20), ((1 << 20) - 1_536, (1 << 20) - 1_024));
        assert_eq!(ends(0), (0, 0));
    }

    #[test]
    fn a_burst_of_requests_cannot_claim_the_own_reserve() {
        let budget = Budget::of(1_024);
        assert!(budget.fits_request(budget.connections_end, 21));
        assert!(!budget.fits_request(budget.connections_end, 22));
        assert!(!budget.fits_request(budget.requests_end, 1));
        assert!(!budget.fits_request(u64::MAX, 1));
    }
}
