//! Path selection: echoes to every candidate address until one returns, then to that one alone.

use std::{net::SocketAddr, time::Duration};

use proto::time::Instant;

use crate::message::Echo;

/// Addresses of a shard that are tried at most, besides the one that its echoes come from.
const CANDIDATES_MAX: usize = 16;

const ECHO_EVERY: Duration = Duration::from_millis(250);
/// Every two nodes have a link, and most carry nothing. This pause after an answered echo still
/// shows a blocked port before a call needs it, and keeps the mappings of NATs and firewalls.
const IDLE_ECHO_AFTER: Duration = Duration::from_secs(5);
/// A path is idle so long after its last use. The origin of a silent track still sends its status
/// every second.
const IDLE_AFTER: Duration = Duration::from_secs(5);

/// Unanswered rounds of echoes after which all candidates are tried again, and after which the
/// link is down. Rounds are counted instead of time, so that a stalled thread blames no path.
const SEARCH_AFTER: u8 = 3;
const DOWN_AFTER: u8 = 6;

/// The way to the other shard.
#[derive(Debug)]
pub(crate) struct Path {
    candidates: Vec<SocketAddr>,
    /// The source of the other side's last echo, which differs behind address translation.
    reflexive: Option<SocketAddr>,
    /// It stays in use while the link is down: only the way back may be broken.
    pub(crate) selected: Option<SocketAddr>,
    unanswered: u8,
    idle_at: Instant,
    pub(crate) echo_at: Instant,
    pub(crate) round_trip: Option<Duration>,
}

impl Path {
    pub(crate) fn new(candidates: &[SocketAddr]) -> Self {
        let usable = candidates.iter().filter(|address| !address.ip().is_unspecified());
        Self {
            candidates: usable.copied().take(CANDIDATES_MAX).collect(),
            reflexive: None,
            selected: None,
            unanswered: 0,
            idle_at: Instant(0),
            echo_at: Instant(0),
            round_trip: None,
        }
    }

    /// `None` while the first echoes are under way.
    pub(crate) fn is_up(&self) -> Option<bool> {
        if self.unanswered > DOWN_AFTER { Some(false) } else { self.selected.map(|_| true) }
    }

    /// The echoes that are due.
    pub(crate) fn poll_echoes(&mut self, now: Instant) -> Vec<(SocketAddr, Echo)> {
        if now < self.echo_at {
            return Vec::new();
        }
        self.echo_at = now + ECHO_EVERY;
        self.unanswered = self.unanswered.saturating_add(1);
        let is_tried = |to: &SocketAddr| match self.selected {
            _ if self.unanswered > SEARCH_AFTER => true,
            Some(selected) => selected == *to,
            None => self.reflexive != Some(*to),
        };
        let tried = self.addresses().zip(0..).filter(|(to, _)| is_tried(to));
        tried.map(|(to, candidate)| (to, Echo { candidate, sent_at: now })).collect()
    }

    pub(crate) fn on_echo(&mut self, source: SocketAddr) {
        if !self.candidates.contains(&source) {
            self.reflexive = Some(source);
        }
        if self.selected.is_none() && self.unanswered == 1 {
            // The first round may have come before the other node was introduced.
            self.echo_at = Instant(0);
        }
    }

    pub(crate) fn on_reply(&mut self, now: Instant, echo: Echo) {
        let Some(address) = self.addresses().nth(usize::from(echo.candidate)) else { return };
        if self.selected.is_none() || self.unanswered > SEARCH_AFTER {
            (self.selected, self.round_trip) = (Some(address), None);
        }
        if self.selected == Some(address) {
            self.unanswered = 0;
            let sample = now.since(echo.sent_at);
            self.round_trip = Some(self.round_trip.map_or(sample, |old| (old * 3 + sample) / 4));
            if self.idle_at <= now {
                self.echo_at = now + IDLE_ECHO_AFTER;
            }
        }
    }

    /// Something depends on the path, so its failure must show quickly.
    pub(crate) fn on_use(&mut self, now: Instant) {
        self.idle_at = now + IDLE_AFTER;
        self.echo_at = self.echo_at.min(now + ECHO_EVERY);
    }

    /// Media arrives over the selected path, even if congestion drops its echoes.
    pub(crate) const fn on_report(&mut self) {
        self.unanswered = 0;
    }

    fn addresses(&self) -> impl Iterator<Item = SocketAddr> {
        self.candidates.iter().copied().chain(self.reflexive)
    }
}
