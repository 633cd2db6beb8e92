//! The receiving side's state of one track: its demand, repeated until the origin acknowledges it,
//! and packets that overtook the start of their key frame, at which no viewer could begin then.

use std::time::Duration;

use proto::{
    media::{Quality, RtpTime},
    time::Instant,
};
use sfu_core::{LinkDemand, SenderClock};

use crate::{
    media::{KeyframePart, RelayedPacket},
    message::Status,
    request::RequestKind,
};

/// The first retry. A migrating publisher's new node often learns of the track a moment later.
const RETRY_MIN: Duration = Duration::from_millis(100);
const RETRY_MAX: Duration = Duration::from_secs(1);

/// An origin that sends no status for this long has forgotten the demand.
const STATUS_TIMEOUT: Duration = Duration::from_secs(3);

/// Packets wait for their key frame's first one for this long, and so many of them, at most.
const HOLD_MAX: Duration = Duration::from_millis(50);
const HELD_MAX: usize = 256;

/// A track that comes from another node.
#[derive(Debug, Default)]
pub struct Import {
    demand: Option<LinkDemand>,
    revision: u16,
    due_at: Option<Instant>,
    backoff: Duration,
    clocks: [Option<SenderClock>; 3],
    keyframe_times: [Option<RtpTime>; 3],
    /// The encoding that is held, and until when.
    hold: Option<(Quality, Instant)>,
    held: Vec<RelayedPacket>,
}

impl Import {
    /// Changes the demand; a request is due at once.
    pub fn set_demand(&mut self, now: Instant, demand: Option<LinkDemand>) {
        if std::mem::replace(&mut self.demand, demand) != demand {
            self.revision = self.revision.wrapping_add(1);
            (self.due_at, self.backoff) = (Some(now), Duration::ZERO);
        }
    }

    /// Repeats the demand at once, if there is any.
    pub fn renew(&mut self, now: Instant) {
        (self.due_at, self.backoff) = (self.demand.map(|_| now), Duration::ZERO);
    }

    /// Takes the origin's status.
    pub fn on_status(&mut self, now: Instant, status: &Status) {
        if status.revision == self.revision {
            self.due_at = Some(now + STATUS_TIMEOUT);
        } else {
            self.due_at.get_or_insert(now + RETRY_MIN);
        }
    }

    /// Takes a packet, and completes it with the sender's clock, which only some carry. Returns it
    /// unless it is held. [`Self::poll_held`] follows. Hot path.
    pub fn on_media(&mut self, now: Instant, mut media: RelayedPacket) -> Option<RelayedPacket> {
        let clock = self.clocks.get_mut(media.quality.index())?;
        *clock = media.sender_clock.or(*clock);
        media.sender_clock = *clock;
        let keyframe_time = self.keyframe_times.get_mut(media.quality.index())?;
        let is_new = media.keyframe != KeyframePart::None
            && keyframe_time.replace(media.time) != Some(media.time);
        if media.keyframe == KeyframePart::First {
            self.hold.take_if(|(quality, _)| *quality == media.quality);
        } else if is_new {
            self.hold.get_or_insert((media.quality, now + HOLD_MAX));
        }
        if self.hold.is_none_or(|(quality, _)| quality != media.quality) {
            return Some(media);
        }
        self.held.push(media);
        None
    }

    /// The held packets, once the key frame's first one came or is given up.
    pub fn poll_held(&mut self, now: Instant) -> Vec<RelayedPacket> {
        self.hold.take_if(|(_, until)| *until <= now || self.held.len() >= HELD_MAX);
        if self.hold.is_some() { Vec::new() } else { std::mem::take(&mut self.held) }
    }

    /// The request that is due, if any.
    pub fn poll_request(&mut self, now: Instant) -> Option<RequestKind> {
        self.due_at.take_if(|at| *at <= now)?;
        let Some(demand) = self.demand else { return Some(RequestKind::Stop) };
        self.backoff = (self.backoff * 5 / 4).clamp(RETRY_MIN, RETRY_MAX);
        self.due_at = Some(now + self.backoff);
        Some(RequestKind::Demand(self.revision, demand))
    }
}
