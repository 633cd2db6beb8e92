//! Data messages of one connection, between its channels and the shard.

use proto::{time::Instant, unit::Bitrate};
use str0m::channel::ChannelData;

use super::{
    connection::{Connection, ConnectionEvent, Sink},
    data::{Payload, ReceiveQueue},
};
use crate::{
    error::Error,
    metrics::{DropReason, ShardMetrics},
};

impl Connection {
    pub(super) fn on_message(&mut self, data: ChannelData, sink: &mut Sink<'_>) {
        let Some(message) = self.channels.message(data.id, data.data) else {
            return sink.counters.drop_one(DropReason::Data);
        };
        self.channels.intake.push(sink.now.us, message, sink.counters);
        sink.events.push((self.slot, ConnectionEvent::Message));
    }

    /// Sends a reliable message, as soon as the client takes it.
    pub(crate) fn send(
        &mut self,
        payload: &Payload,
        may_miss: bool,
        sink: &mut Sink<'_>,
    ) -> Result<(), Error> {
        self.channels.queue(sink.now.us, (payload, may_miss), sink.counters);
        self.channels.flush(&mut self.rtc, sink.now.us, sink.counters);
        self.flush(sink)
    }

    /// Sends a lossy message, or drops it.
    pub(crate) fn send_lossy(
        &mut self,
        payload: &Payload,
        sink: &mut Sink<'_>,
    ) -> Result<(), Error> {
        self.channels.send_lossy(&mut self.rtc, payload, sink.counters);
        self.flush(sink)
    }

    /// What the client has sent and the node has not taken yet.
    pub(crate) fn intake(&mut self) -> &mut ReceiveQueue {
        &mut self.channels.intake
    }

    /// Applies backpressure while the client's receivers are behind. Returns whether it waits for a
    /// window update.
    pub(crate) fn apply_backpressure(&mut self, now: Instant) -> bool {
        let is_full = self.channels.intake.is_full(now);
        self.keys.acks().shut(is_full)
    }

    /// Checks whether the client is below the minimum data rate.
    pub(crate) fn check_slow_receiver(
        &mut self,
        now: Instant,
        waited_for: Bitrate,
        counters: &ShardMetrics,
    ) {
        self.channels.check_slow(&mut self.rtc, (now, waited_for), counters);
    }
}
