//! Data channels of a connection, by label. Reliable messages are queued for their receivers, with
//! backpressure on their senders; lossy ones are dropped.

mod acks;
mod allowance;
mod data_tracks;
mod intake;
mod outgoing;
mod raw;
#[cfg(test)]
mod tests;

use std::sync::Arc;

pub(super) use acks::Acks;
use bytes::Bytes;
use data_tracks::DataTrackChannel;
pub(crate) use intake::ReceiveQueue;
use mio::Waker;
use outgoing::SendQueue;
use proto::{media::Delivery, time::Instant, unit::Bitrate};
use str0m::{
    Rtc,
    channel::{ChannelConfig, ChannelId, Reliability},
};

use crate::{
    flow::Flow,
    metrics::{DropReason, ShardMetrics},
};

/// Bytes of lossy messages that wait for a client: later ones would come too late.
const LOSSY_BYTES_MAX: usize = 64 * 1024;

const RELIABLE: &str = "_reliable";
const LOSSY: &str = "_lossy";
const DATA_TRACK: &str = "_data_track";

/// A message to several peers; shared, not copied.
pub(crate) type Payload = Bytes;

/// The channels of one connection.
#[derive(Debug)]
pub(super) struct Channels {
    /// The shard's own offer has opened them.
    pub(super) offered: bool,
    reliable: Option<ChannelId>,
    lossy: Option<ChannelId>,
    pub(super) data_tracks: DataTrackChannel,
    raw: Vec<ChannelId>,
    outgoing: SendQueue,
    pub(super) intake: ReceiveQueue,
}

/// Channels that a shard's own offer opens.
pub(super) fn configs() -> [ChannelConfig; 3] {
    let unreliable = |label: &str| ChannelConfig {
        label: label.to_owned(),
        ordered: false,
        reliability: Reliability::MaxRetransmits { retransmits: 0 },
        ..ChannelConfig::default()
    };
    let reliable = ChannelConfig { label: RELIABLE.to_owned(), ..ChannelConfig::default() };
    [reliable, unreliable(LOSSY), unreliable(DATA_TRACK)]
}

impl Channels {
    /// Channels of a connection whose thread `waker` wakes.
    pub(super) fn new(waker: &Arc<Waker>) -> Self {
        let flow = || Flow::new(Arc::clone(waker));
        Self {
            offered: false,
            reliable: None,
            lossy: None,
            data_tracks: DataTrackChannel::default(),
            raw: Vec::new(),
            outgoing: SendQueue::default(),
            intake: ReceiveQueue::new(flow(), flow()),
        }
    }

    /// A channel opened; the first of its label counts.
    pub(super) fn on_open(&mut self, id: ChannelId, label: &str) {
        match label {
            RELIABLE => self.reliable = Some(id),
            LOSSY => self.lossy = Some(id),
            DATA_TRACK => self.data_tracks.id = Some(id),
            // What later SDKs may open beside these is not forwarded.
            _ if label.starts_with('_') || self.raw.len() >= raw::CHANNELS_MAX => {}
            _ => self.raw.push(id),
        }
    }

    /// A channel closed.
    pub(super) fn on_close(&mut self, id: ChannelId) {
        self.raw.retain(|raw| *raw != id);
        for place in [&mut self.reliable, &mut self.lossy, &mut self.data_tracks.id] {
            if *place == Some(id) {
                *place = None;
            }
        }
    }

    /// A message that came on a channel, and its delivery; `None` if it is not forwarded.
    pub(super) fn message(&self, id: ChannelId, bytes: Vec<u8>) -> Option<(Delivery, Payload)> {
        if self.reliable == Some(id) {
            Some((Delivery::Reliable, bytes.into()))
        } else if self.lossy == Some(id) {
            Some((Delivery::Lossy, bytes.into()))
        } else {
            self.raw.contains(&id).then(|| (Delivery::Reliable, raw::user_packet(&bytes)))
        }
    }

    /// Queues a reliable message and whether it is a broadcast, see [`Self::flush`].
    pub(super) fn queue(
        &mut self,
        now: Instant,
        message: (&Payload, bool),
        counters: &ShardMetrics,
    ) {
        self.outgoing.push(now, message, counters);
    }

    /// Sends a lossy message, or drops it.
    pub(super) fn send_lossy(&self, rtc: &mut Rtc, payload: &Payload, counters: &ShardMetrics) {
        let channel = self.lossy.and_then(|id| rtc.channel(id));
        let is_sent = channel.is_some_and(|mut channel| {
            channel.buffered_amount() < LOSSY_BYTES_MAX
                && matches!(channel.write(true, payload), Ok(true))
        });
        if !is_sent {
            counters.drop_one(DropReason::Data);
        }
    }

    /// Writes what waits, as far as it goes.
    pub(super) fn flush(&mut self, rtc: &mut Rtc, now: Instant, counters: &ShardMetrics) {
        if let Some(mut channel) = self.reliable.and_then(|id| rtc.channel(id)) {
            self.outgoing.write(&mut channel, now, counters);
        }
    }

    /// Whether the client reads reliable messages, and has lost some.
    pub(super) const fn has_lost_messages(&self) -> bool {
        self.reliable.is_some() && self.outgoing.has_overflowed()
    }

    /// Checks whether the client is slower than `waited_for`; if so, broadcasts stop waiting for
    /// it.
    pub(super) fn check_slow(
        &mut self,
        rtc: &mut Rtc,
        (now, waited_for): (Instant, Bitrate),
        counters: &ShardMetrics,
    ) {
        if !self.outgoing.is_watched() {
            return;
        }
        match self.reliable.and_then(|id| rtc.channel(id)) {
            Some(mut channel) => {
                self.outgoing.check_slow(&mut channel, (now, waited_for), counters);
            }
            None => self.outgoing.check_unopened(now, counters),
        }
    }
}
