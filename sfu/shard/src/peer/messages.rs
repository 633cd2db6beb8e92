//! Data messages of one connection, between its channels and the shard.

use proto::{time::Instant, unit::Bitrate};
use str0m::channel::{ChannelConfig, ChannelData};

use super::{
    connection::{Connection, ConnectionEvent, Sink},
    data::{self, Payload, ReceiveQueue},
};
use crate::{
    data_track::DataTrackHeader,
    error::Error,
    metrics::{DropReason, ShardMetrics},
};

impl Connection {
    /// Creates the well-known channels on streams that both sides know already. It must be called
    /// once at most: str0m panics at a stream that it has.
    pub(crate) fn create_negotiated_channels(&mut self, channels: &[(String, u16)]) {
        let mut created = Vec::new();
        for config in data::configs() {
            let id = channels.iter().find(|(label, _)| *label == config.label).map(|(_, id)| *id);
            if id.is_some() && !created.contains(&id) {
                created.push(id);
                self.rtc
                    .direct_api()
                    .create_data_channel(ChannelConfig { negotiated: id, ..config });
            }
        }
    }

    pub(super) fn on_message(&mut self, data: ChannelData, sink: &mut Sink<'_>) {
        if self.channels.data_tracks.id == Some(data.id) {
            return sink.events.push((self.slot, ConnectionEvent::DataTrackPacket(data.data)));
        }
        let Some(message) = self.channels.message(data.id, data.data) else {
            return sink.counters.drop_one(DropReason::Data);
        };
        // Receivers on other shards may have drained it since the last turn.
        self.keys.acks().widen(self.channels.intake.take_drained_bytes());
        self.channels.intake.push(sink.now.us, message, sink.counters);
        // Not only at the end of the turn: each acknowledgement until then would invite more.
        self.apply_backpressure(sink.now.us);
        sink.events.push((self.slot, ConnectionEvent::Message));
    }

    /// Sends a reliable message, as soon as the client takes it.
    pub(crate) fn send(
        &mut self,
        payload: &Payload,
        is_broadcast: bool,
        sink: &mut Sink<'_>,
    ) -> Result<(), Error> {
        self.channels.queue(sink.now.us, (payload, is_broadcast), sink.counters);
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

    /// Sends a packet of a data track, or drops it.
    pub(crate) fn send_data_track(
        &mut self,
        header: DataTrackHeader,
        packet: &[u8],
        sink: &mut Sink<'_>,
    ) -> Result<(), Error> {
        if !self.channels.data_tracks.send(&mut self.rtc, sink.now.us, header, packet) {
            sink.counters.drop_one(DropReason::DataTrackUndelivered);
            return Ok(());
        }
        self.flush(sink)
    }

    /// What the client has sent and the node has not taken yet.
    pub(crate) fn intake(&mut self) -> &mut ReceiveQueue {
        &mut self.channels.intake
    }

    /// Applies backpressure while the client's receivers are behind. Returns whether it waits for a
    /// window update.
    pub(crate) fn apply_backpressure(&mut self, now: Instant) -> bool {
        let is_full = self.channels.intake.update_backpressure(now);
        let mut acks = self.keys.acks();
        if is_full {
            acks.narrow(self.channels.intake.reopened_bytes());
        } else {
            acks.widen(self.channels.intake.take_drained_bytes());
        }
        acks.shut(is_full)
    }

    /// Whether the client has lost reliable messages, because it took them too slowly.
    pub(crate) const fn has_lost_messages(&self) -> bool {
        self.channels.has_lost_messages()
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
