//! Notices that clients cannot reach the media ports.
//!
//! One client may sit behind a firewall of its own. So a failure counts at once only on a node that
//! no client has reached yet, which is how a wrong address or a closed port shows.

use std::time::Duration;

use platform_runtime::conditions::Condition;

/// A client that leaves sooner has not waited for its connection. LiveKit's SDKs wait 15 s.
const TRIED_FOR_MIN: Duration = Duration::from_secs(8);
const FAILURES_IN_A_ROW: u32 = 5;

const MEDIA_UNREACHABLE: Condition = Condition::new(
    "mediaUnreachable",
    "Open or publish these media ports. Behind NAT or in a container, set rtc.node_ips to the public address. `stoa check --url` tries them from outside.",
    "/docs/operating/start.html#if-it-does-not-work",
);

/// The latest outcomes of clients' attempts to connect their media.
pub(crate) struct Reachability {
    /// Where clients are told to send media, in words.
    addresses: String,
    /// Further failures that are not yet a finding.
    failures_tolerated: u32,
}

impl Reachability {
    pub(crate) const fn new(addresses: String) -> Self {
        Self { addresses, failures_tolerated: 0 }
    }

    pub(crate) fn on_connected(&mut self) {
        self.failures_tolerated = FAILURES_IN_A_ROW - 1;
        MEDIA_UNREACHABLE.clear("");
    }

    /// A session has ended whose media never connected.
    pub(crate) fn on_given_up(&mut self, tried_for: Duration) {
        if tried_for < TRIED_FOR_MIN {
            return;
        }
        if let Some(fewer) = self.failures_tolerated.checked_sub(1) {
            self.failures_tolerated = fewer;
            return;
        }

        let text = "Clients join calls, but their media does not connect. They send it to";
        MEDIA_UNREACHABLE.occurred("", format_args!("{text} {}", self.addresses));
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use platform_runtime::conditions;

    use super::*;

    #[test]
    fn one_failure_counts_until_a_client_has_connected_and_then_only_five_in_a_row() {
        Arc::new(conditions::Board::default()).use_on_this_thread();
        let is_found = || !conditions::current().is_empty();
        let mut media = Reachability::new("192.0.2.11".to_owned());

        media.on_given_up(Duration::from_secs(1));
        assert!(!is_found());
        media.on_given_up(TRIED_FOR_MIN);
        assert!(conditions::current()[0].1.ends_with("192.0.2.11."));

        media.on_connected();
        for _ in 0..FAILURES_IN_A_ROW {
            assert!(!is_found());
            media.on_given_up(TRIED_FOR_MIN);
        }
        assert!(is_found());
    }
}
