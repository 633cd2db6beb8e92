//! SSRCs of simulcast encodings, in a form that another node can take over.
//!
//! Offers do not list them, and libwebrtc stops sending mid and rid with the first receiver report.

use std::{collections::VecDeque, time::Duration};

use proto::{media::Ssrc, time::Instant};
use sfu_rtp::inbound::{EncodingId, Role, SsrcRoute};

/// As many as the RTP engine receives at once; the oldest gives way.
const SSRCS_MAX: usize = 64;
/// The shortest time between two reports.
const REPORT_PAUSE: Duration = Duration::from_millis(200);

/// The newest SSRC of each simulcast encoding and of its retransmissions.
#[derive(Debug, Default)]
pub(super) struct SimulcastSsrcs {
    routes: VecDeque<(Ssrc, SsrcRoute)>,
    is_changed: bool,
    report_at: Instant,
}

impl SimulcastSsrcs {
    /// Reads what [`Self::poll_report`] wrote, and skips anything else.
    pub(super) fn parse(report: &str) -> Self {
        let entry = |entry: &str| {
            let (encoding, ssrc) = entry.split_once(['m', 'r'])?;
            let role = if entry.contains('r') { Role::Repair } else { Role::Media };
            let encoding = EncodingId(encoding.parse().ok()?);
            Some((Ssrc(ssrc.parse().ok()?), SsrcRoute { encoding, role }))
        };
        let routes = report.split(' ').take(SSRCS_MAX).filter_map(entry).collect();
        Self { routes, ..Self::default() }
    }

    pub(super) fn get(&self, ssrc: Ssrc) -> Option<SsrcRoute> {
        self.routes.iter().find(|(known, _)| *known == ssrc).map(|(_, route)| *route)
    }

    pub(super) fn insert(&mut self, ssrc: Ssrc, route: SsrcRoute) {
        if self.get(ssrc) == Some(route) {
            return;
        }
        self.routes.retain(|known| known.0 != ssrc && known.1 != route);
        if self.routes.len() >= SSRCS_MAX {
            self.routes.pop_front();
        }
        self.routes.push_back((ssrc, route));
        self.is_changed = true;
    }

    /// Forgets the encodings that are no longer negotiated.
    pub(super) fn retain(&mut self, is_sent: impl Fn(EncodingId) -> bool) {
        self.routes.retain(|(_, route)| is_sent(route.encoding));
    }

    /// All entries, if any is new. Other versions of the program read this text.
    pub(super) fn poll_report(&mut self, now: Instant) -> Option<String> {
        if !self.is_changed || now < self.report_at {
            return None;
        }
        (self.is_changed, self.report_at) = (false, now + REPORT_PAUSE);
        let entry = |(ssrc, route): &(Ssrc, SsrcRoute)| {
            let role = if route.role == Role::Repair { 'r' } else { 'm' };
            format!("{}{role}{}", route.encoding.0, ssrc.0)
        };
        Some(self.routes.iter().map(entry).collect::<Vec<_>>().join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_restores_the_newest_ssrc_of_each_encoding() {
        let route = |role| SsrcRoute { encoding: EncodingId(9), role };
        let (mut ssrcs, now) = (SimulcastSsrcs::default(), Instant(1));
        ssrcs.insert(Ssrc(1), route(Role::Media));
        assert_eq!(ssrcs.poll_report(now).as_deref(), Some("9m1"));
        ssrcs.insert(Ssrc(2), route(Role::Media));
        ssrcs.insert(Ssrc(3), route(Role::Repair));
        assert_eq!(ssrcs.poll_report(now), None);
        let report = ssrcs.poll_report(now + REPORT_PAUSE).unwrap();
        let restored = SimulcastSsrcs::parse(&format!("m 1m-1 {report}"));
        let found = [1, 2, 3].map(|ssrc| restored.get(Ssrc(ssrc)));
        assert_eq!(found, [None, Some(route(Role::Media)), Some(route(Role::Repair))]);
    }
}
