//! The timers of an open socket: acknowledgements, liveness and the renewal of its token.

use std::time::Duration;

use super::pacer::Pacer;
use crate::{pb, time::Timer};

const ACK_EVERY_PUSHES: u64 = 50;
const ACK_AFTER: Duration = Duration::from_secs(2);
/// For a server that announces no interval.
const PING_EVERY_MIN: Duration = Duration::from_secs(1);
/// A token is renewed this long before it expires, or after half its life if that is later.
const RENEW_MARGIN: Duration = Duration::from_mins(1);
const RENEW_RETRY_AFTER: Duration = Duration::from_secs(5);

/// An open socket after its handshake.
#[derive(Debug)]
pub(super) struct Session {
    pub(super) limits: pb::Limits,
    pub(super) pacer: Pacer,
    pub(super) renewal: Renewal,
    /// The request id of a ping without a response.
    pub(super) ping: Option<u32>,
    pub(super) heard_at: Duration,
    ping_every: Duration,
    /// The server's clock at the uptime 0, in Unix milliseconds. A device's clock may be wrong.
    server_origin_ms: u64,
    unacknowledged: Option<Unacknowledged>,
}

/// Where the renewal of the socket's token stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Renewal {
    /// It begins at a time.
    At(Duration),
    /// A fresh token is being fetched.
    Fetching,
    /// It is in flight.
    Sent { rid: u32, expires_at_s: Option<u64> },
    /// The token has no known end.
    Never,
}

/// Pushes that are handled and not acknowledged.
#[derive(Debug)]
struct Unacknowledged {
    count: u64,
    due_at: Duration,
}

impl Session {
    pub(super) fn new(timer: &Timer, connected: &pb::Connected) -> Self {
        let limits = connected.limits.unwrap_or_default();
        let uptime_ms = u64::try_from(timer.now.uptime.as_millis()).unwrap_or(u64::MAX);
        let mut session = Self {
            limits,
            pacer: Pacer::new(&limits),
            renewal: Renewal::Never,
            ping: None,
            heard_at: timer.now.uptime,
            ping_every: Duration::from_millis(connected.ping_every_ms.into()).max(PING_EVERY_MIN),
            server_origin_ms: connected.server_time.saturating_sub(uptime_ms),
            unacknowledged: None,
        };

        session.plan_renewal(timer, Some(connected.token_expires_at).filter(|at| *at > 0));
        session
    }

    /// The socket has a token that expires at this time, in Unix seconds.
    pub(super) fn plan_renewal(&mut self, timer: &Timer, expires_at_s: Option<u64>) {
        self.renewal = expires_at_s.map_or(Renewal::Never, |expires_at_s| {
            let end_ms = expires_at_s.saturating_mul(1_000).saturating_sub(self.server_origin_ms);
            let life = Duration::from_millis(end_ms).saturating_sub(timer.now.uptime);
            let delay = life.saturating_sub(RENEW_MARGIN).max(life / 2);

            // A provider may hand out the same token until it expires.
            Renewal::At(timer.after(delay.max(Duration::from_secs(1))))
        });
    }

    pub(super) fn retry_renewal(&mut self, timer: &Timer) {
        self.renewal = Renewal::At(timer.after(RENEW_RETRY_AFTER));
    }

    pub(super) fn on_numbered_push(&mut self, timer: &Timer) {
        let due_at = timer.after(ACK_AFTER);
        self.unacknowledged.get_or_insert(Unacknowledged { count: 0, due_at }).count += 1;
    }

    /// Whether an acknowledgement is due. It then counts as sent.
    pub(super) fn take_due_ack(&mut self, timer: &mut Timer) -> bool {
        let is_due = |pushes: &mut Unacknowledged| {
            pushes.count >= ACK_EVERY_PUSHES || timer.is_due(pushes.due_at)
        };
        self.unacknowledged.take_if(is_due).is_some()
    }

    pub(super) fn is_ping_due(&self, timer: &mut Timer) -> bool {
        self.ping.is_none() && timer.is_due(self.heard_at + self.ping_every)
    }
}
