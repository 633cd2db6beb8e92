//! The network between a device and its node.

use std::{ops::Range, sync::Arc};

use im_core::{resume_buffer::ResumeBuffer, wire::Codec};

use crate::{
    DeviceName, Fault, Rule, Violation,
    agenda::{Agenda, Fifo},
    event::{DeviceEvent, ServerEvent, SocketEvent},
};

/// One way on a healthy network.
const LATENCY_MS: u64 = 10;

/// A device's way to the cluster, which outlasts its sockets.
#[derive(Debug)]
pub(super) struct Route {
    pub(super) node: usize,
    pub(super) latency_ms: u64,
    /// No socket opens before this time.
    pub(super) down_until_ms: u64,
    /// The client reads nothing before this time.
    pub(super) stalled_until_ms: u64,
    /// Faults that wait for a request.
    pub(super) pending: Vec<Fault>,
}

impl Route {
    pub(super) const fn to(node: usize) -> Self {
        Self {
            node,
            latency_ms: LATENCY_MS,
            down_until_ms: 0,
            stalled_until_ms: 0,
            pending: Vec::new(),
        }
    }

    /// Whether a fault was waiting. It is then used up.
    pub(super) fn take(&mut self, fault: Fault) -> bool {
        let place = self.pending.iter().position(|pending| *pending == fault);
        place.map(|place| self.pending.remove(place)).is_some()
    }
}

/// A socket, until the server has noticed its end.
#[derive(Debug)]
pub(super) struct Socket {
    pub(super) id: u64,
    pub(super) device: DeviceName,
    pub(super) node: usize,
    pub(super) codec: Codec,
    /// When its token was accepted and when it expires, if it does, in Unix milliseconds.
    pub(super) token_life: Option<Range<u64>>,
    /// After the handshake: its session, and its number among that session's sockets.
    pub(super) session: Option<(Arc<ResumeBuffer>, u64)>,
    pub(super) loses_uplink: bool,
    pub(super) loses_downlink: bool,
    pub(super) uplink: Fifo,
    pub(super) downlink: Fifo,
}

impl Socket {
    /// Takes a token that expires at this time in Unix seconds, or with 0 never.
    pub(super) fn accept_token(&mut self, agenda: &mut Agenda, expires_at_s: u64) {
        let now_ms = agenda.now().unix_ms;
        self.token_life = (expires_at_s > 0).then_some(now_ms..expires_at_s * 1_000);
        if let Some(life) = &self.token_life {
            agenda.for_server(life.end.saturating_sub(now_ms), ServerEvent::Wake);
        }
    }

    /// Both clients wait for at least half of a token's life.
    pub(super) fn check_renewal(&self, now_ms: u64) -> Result<(), Violation> {
        let is_due =
            |life: &Range<u64>| now_ms >= life.start + life.end.saturating_sub(life.start) / 4;
        Rule::RenewsInTime.check(self.token_life.as_ref().is_some_and(is_due), || {
            format!("{} renews a token of {:?} at {now_ms}", self.device, self.token_life)
        })
    }

    pub(super) fn tell_client(&mut self, agenda: &mut Agenda, latency_ms: u64, event: SocketEvent) {
        if !self.loses_downlink {
            let delay_ms = self.downlink.delay(agenda, latency_ms);
            agenda.for_device(delay_ms, self.device, DeviceEvent::Socket(self.id, event));
        }
    }
}
