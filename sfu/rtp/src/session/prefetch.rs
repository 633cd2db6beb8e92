//! Prefetching of a session's state. Hot path.
//!
//! Between two frames that state leaves the processor's caches. Sending would then miss its lines
//! one after the other, because too much work lies between two of them for the processor to look
//! ahead. Read together, they arrive together. A prefetch instruction needs `unsafe` code, so
//! these are plain reads, which [`black_box`] keeps from being optimised away.

use std::hint::black_box;

use super::RtpSession;
use crate::outbound::StreamId;

impl RtpSession {
    /// Brings what [`Self::send`] needs for a stream into the processor's caches. It changes
    /// nothing, and pays before the first packet of a frame.
    #[inline]
    pub fn prefetch(&self, stream: StreamId) {
        self.outbound.prefetch();
        black_box(self.keys.as_ref().map(|(_, sealer)| sealer.overhead()));
        if let Some(control) = &self.control {
            black_box(control.pacer.active_probe());
            control.estimator.prefetch();
        }
        self.outbound.prefetch_stream(stream);
    }

    /// Does the same for transport feedback, which is most of a subscriber's RTCP.
    #[inline]
    pub(super) fn prefetch_for_feedback(&self) {
        self.outbound.prefetch();
        black_box((self.reader, self.share, self.meter.round_trip()));
        black_box((self.scratch.reports.len(), self.events.len()));
        if let Some(control) = &self.control {
            control.estimator.prefetch_for_feedback();
        }
    }
}
