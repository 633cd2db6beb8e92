//! Connection failures: rate-limited logging and redial backoff. A node with a wrong certificate
//! may retry for days.

use std::{collections::HashMap, net::IpAddr, time::Duration};

use proto::id::NodeId;
use quinn::ConnectionError;
use tokio::time::Instant;

use crate::transport::TOO_OLD;

/// The same refusal has a line this often.
const LOG_EVERY: Duration = Duration::from_secs(60);
/// Maximum number of distinct addresses and reasons counted.
const COUNTED_MAX: usize = 256;
/// A node that did not answer is dialled again after this long..
const AGAIN_AFTER: Duration = Duration::from_millis(250);
/// ..and one that answered and refused after this.
const REFUSED_AGAIN_AFTER: Duration = Duration::from_secs(2);
/// Codes of QUIC that stand for an alert of TLS (RFC 9001, 4.8).
const ALERTS: std::ops::Range<u64> = 0x100..0x200;
/// The alert `no_application_protocol` (RFC 7301, 3.2).
const NO_COMMON_PROTOCOL: u64 = 0x178;

/// How the reason begins when TLS has refused a certificate.
pub(super) const OTHER_AUTHORITY: &str = "the certificates are not of one authority";

/// Why a connection failed, as an operator needs it.
pub(super) fn reason(error: &ConnectionError) -> String {
    let code = match error {
        ConnectionError::TransportError(error) => Some(u64::from(error.code)),
        ConnectionError::ConnectionClosed(close) => Some(u64::from(close.error_code)),
        ConnectionError::ApplicationClosed(close) => {
            return format!("the node refused: {}", String::from_utf8_lossy(&close.reason));
        }
        _ => None,
    };
    if code == Some(NO_COMMON_PROTOCOL) {
        return TOO_OLD.to_owned();
    }
    if code.is_some_and(|code| ALERTS.contains(&code)) {
        return format!("{OTHER_AUTHORITY}, or another node's ({error})");
    }
    error.to_string()
}

/// Refusals of one kind.
struct Count {
    /// Since the last line.
    refusals: u32,
    said_at: Option<Instant>,
}

/// Counts refused links, so that each kind has one line a minute.
#[derive(Default)]
pub(super) struct Refusals {
    counted: HashMap<(IpAddr, String), Count>,
}

impl Refusals {
    /// Counts a refusal. Returns how many there were since the last line if there is to be one. The
    /// first of a kind has one unless it `may_pass`, as a handshake that a restart broke off.
    pub(super) fn count(
        &mut self,
        now: Instant,
        from: IpAddr,
        reason: &str,
        may_pass: bool,
    ) -> Option<u32> {
        if self.counted.len() >= COUNTED_MAX {
            self.counted
                .retain(|_, count| count.said_at.is_some_and(|said_at| now < said_at + LOG_EVERY));
        }
        if self.counted.len() >= COUNTED_MAX {
            return None;
        }
        let new = Count { refusals: 0, said_at: None };
        let count = self.counted.entry((from, reason.to_owned())).or_insert(new);
        count.refusals = count.refusals.saturating_add(1);
        let is_due = match count.said_at {
            None => !may_pass || count.refusals > 2,
            Some(said_at) => now >= said_at + LOG_EVERY,
        };
        is_due.then(|| {
            count.said_at = Some(now);
            std::mem::take(&mut count.refusals)
        })
    }
}

/// Why a node could not be reached, and when it is dialled again.
struct DialFailure {
    reason: String,
    again_at: Instant,
    /// It answered, and did not want the connection.
    is_refusal: bool,
}

/// Nodes that could not be reached.
#[derive(Default)]
pub(super) struct DialFailures {
    of: HashMap<NodeId, DialFailure>,
}

impl DialFailures {
    /// A node was not reached.
    pub(super) fn note(&mut self, now: Instant, node: NodeId, reason: String) {
        let again_at = now + AGAIN_AFTER;
        self.of.insert(node, DialFailure { reason, again_at, is_refusal: false });
    }

    /// A node found out who dialled, and hung up.
    pub(super) fn refused(&mut self, now: Instant, node: NodeId, reason: String) {
        let again_at = now + REFUSED_AGAIN_AFTER;
        self.of.insert(node, DialFailure { reason, again_at, is_refusal: true });
    }

    /// Whether a node refused the last connection: the next one is none before it has lasted.
    pub(super) fn is_refused(&self, node: NodeId) -> bool {
        self.of.get(&node).is_some_and(|trouble| trouble.is_refusal)
    }

    pub(super) fn clear(&mut self, node: NodeId) {
        self.of.remove(&node);
    }

    /// The reason of the last failure.
    pub(super) fn last(&self, node: NodeId) -> Option<String> {
        self.of.get(&node).map(|trouble| trouble.reason.clone())
    }

    /// The reason of a failure that was only just: dialling again at once would fail again.
    pub(super) fn fresh(&self, now: Instant, node: NodeId) -> Option<String> {
        let trouble = self.of.get(&node)?;
        (now < trouble.again_at).then(|| trouble.reason.clone())
    }
}

#[cfg(test)]
mod tests {
    use std::{net::IpAddr, time::Duration};

    use super::{COUNTED_MAX, Refusals};
    use crate::clock;

    #[test]
    fn a_refusal_that_goes_on_has_a_line_a_minute() {
        let (began, from) = (clock::instant(), IpAddr::from([127, 0, 0, 1]));
        let mut refusals = Refusals::default();
        let mut lines = Vec::new();
        for half in 0..600 {
            let now = began + Duration::from_millis(500 * half);
            lines.extend(refusals.count(now, from, "it is not a member", false));
        }
        assert_eq!(lines, [1, 120, 120, 120, 120]);
    }

    #[test]
    fn a_handshake_that_broke_off_once_has_no_line() {
        let (now, from) = (clock::instant(), IpAddr::from([127, 0, 0, 1]));
        let mut refusals = Refusals::default();
        assert_eq!(refusals.count(now, from, "timed out", true), None);
        assert_eq!(refusals.count(now, from, "timed out", true), None);
        assert_eq!(refusals.count(now, from, "timed out", true), Some(3));
    }

    #[test]
    fn strangers_do_not_fill_the_memory() {
        let now = clock::instant();
        let mut refusals = Refusals::default();
        for from in 0..10_000_u32 {
            refusals.count(now, IpAddr::from(from.to_be_bytes()), "timed out", true);
        }
        assert!(refusals.counted.len() <= COUNTED_MAX);
    }
}
