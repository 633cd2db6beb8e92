//! Passthrough egress worker, driven by this process's clock.

use std::time::Duration;

use live_core::{
    passthrough::PassthroughEgress,
    worker_protocol::{FromMixer, ToMixer},
};
use live_origin::{clock::Clock, supervisor::PipeEvent};

/// Longest and shortest interval between checks for timed-out packets.
const LOOKS_EVERY: Duration = Duration::from_secs(1);
const LOOKS_EVERY_MIN: Duration = Duration::from_millis(5);

/// Forwards one participant's tracks.
pub(super) struct PassthroughWorker {
    relay: PassthroughEgress,
    clock: Clock,
    /// Output not yet received.
    next: Option<FromMixer>,
    is_over: bool,
}

impl PassthroughWorker {
    pub(super) fn start() -> Self {
        Self {
            relay: PassthroughEgress::default(),
            clock: Clock::start(),
            next: None,
            is_over: false,
        }
    }

    pub(super) fn take(&mut self, message: &ToMixer) {
        self.is_over |= *message == ToMixer::Stop;
        self.relay.handle(self.clock.now(), message);
    }

    /// Waits until there may be output. Cancel safe.
    pub(super) async fn next_event(&mut self) -> PipeEvent {
        if self.is_over {
            return PipeEvent::Closed;
        }
        let now = self.clock.now();
        self.next = self.next.take().or_else(|| self.relay.poll(now));
        if self.next.is_none() {
            let wait = self.relay.next_at().map_or(LOOKS_EVERY, |at| at.since(now));
            tokio::time::sleep(wait.clamp(LOOKS_EVERY_MIN, LOOKS_EVERY)).await;
        }
        PipeEvent::In
    }

    pub(super) fn receive(&mut self) -> Option<FromMixer> {
        self.next.take().or_else(|| self.relay.poll(self.clock.now()))
    }
}
