//! Data messages of one connection, between its channels and the shard.

use proto::{time::Instant, unit::Bitrate};
use str0m::channel::ChannelData;

use super::{
    connection::{Connection, Happening, Sink},
    data::{Intake, Payload},
};
use crate::{
    counters::{Counters, Drop},
    error::Error,
};

impl Connection {
    pub(super) fn on_message(&mut self, data: ChannelData, sink: &mut Sink<'_>) {
        let Some(delivery) = self.channels.delivery(data.id) else {
            return sink.counters.drop_one(Drop::Data);
        };
        self.channels.intake.push(sink.now.us, (delivery, data.data.into()), sink.counters);
        sink.happenings.push((self.slot, Happening::Message));
    }

    /// Sends a reliable message, as soon as the client takes it.
    pub(crate) fn send(
        &mut self,
        payload: &Payload,
        may_miss: bool,
        sink: &mut Sink<'_>,
    ) -> Result<(), Error> {
        self.channels.queue(sink.now.us, (payload, may_miss), sink.counters);
        self.channels.go_on(&mut self.rtc, sink.now.us, sink.counters);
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
    pub(crate) fn intake(&mut self) -> &mut Intake {
        &mut self.channels.intake
    }

    /// Applies backpressure while the client's receivers are behind. Returns whether it waits for a
    /// window update.
    pub(crate) fn hold_back(&mut self, now: Instant) -> bool {
        let is_full = self.channels.intake.is_full(now);
        self.keys.acks().shut(is_full)
    }

    /// Checks whether the client is below the minimum data rate.
    pub(crate) fn judge_receiver(
        &mut self,
        now: Instant,
        waited_for: Bitrate,
        counters: &Counters,
    ) {
        self.channels.judge(&mut self.rtc, (now, waited_for), counters);
    }
}
