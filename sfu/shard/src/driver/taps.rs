//! Taps: unmodified packets for consumers outside the shards. To the core a tap is one more link,
//! like those to other shards. Hot path: costs nothing without taps, and never blocks.

use proto::{id::TrackKey, media::Quality};
use sfu_core::input::{CoreInput, LinkId};
use slab::Slab;
use tokio::sync::mpsc::{Sender, error::TrySendError};

use super::state::{Origin, Shard};
use crate::{
    metrics::{DropReason, ShardMetrics},
    peer::BurstPacket,
    tap::{TapBurst, TapId, TapPacket},
};

/// Taps of one shard at most.
const TAPS_MAX: usize = 1_024;

/// Tracks of one tap at most, those included that are not published yet.
const TRACKS_MAX: usize = 1_024;

/// The taps of a shard.
#[derive(Debug)]
pub(super) struct Taps {
    /// The core's links from here on are taps.
    first: usize,
    open: Slab<Tap>,
}

#[derive(Debug)]
struct Tap {
    id: TapId,
    out: Sender<TapBurst>,
    /// What it gets, or will get when it is published.
    tracks: Vec<(TrackKey, Quality)>,
    burst: Vec<TapPacket>,
}

impl Taps {
    /// No taps, beside `links` links to other shards.
    pub(super) fn new(links: usize) -> Self {
        Self { first: links, open: Slab::new() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    /// Takes a packet for the tap behind a link.
    pub(super) fn take(&mut self, link: LinkId, packet: &BurstPacket) {
        let index = (link.0 as usize).checked_sub(self.first);
        if let Some(tap) = index.and_then(|index| self.open.get_mut(index)) {
            tap.burst.push(packet.tapped());
        }
    }

    /// Sends the collected packets; a tap that does not keep up loses them.
    pub(super) fn send(&mut self, counters: &ShardMetrics) {
        for (_, tap) in &mut self.open {
            if tap.burst.is_empty() {
                continue;
            }
            let burst = TapBurst { packets: std::mem::take(&mut tap.burst) };
            // One that has closed is ended by the next sweep.
            if let Err(TrySendError::Full(burst)) = tap.out.try_send(burst) {
                counters.drop_many(DropReason::TapFull, burst.packets.len() as u64);
            }
        }
    }

    /// A track has ended.
    pub(super) fn forget(&mut self, track: TrackKey) {
        for (_, tap) in &mut self.open {
            tap.tracks.retain(|(other, _)| *other != track);
        }
    }

    /// The taps of a track.
    fn of(&self, track: TrackKey) -> Vec<(LinkId, Quality)> {
        let wants = self.open.iter().filter_map(|(index, tap)| {
            let (_, quality) = tap.tracks.iter().find(|(other, _)| *other == track)?;
            Some((link(self.first, index)?, *quality))
        });
        wants.collect()
    }

    fn find(&mut self, id: TapId) -> Option<(LinkId, &mut Tap)> {
        let first = self.first;
        let (index, tap) = self.open.iter_mut().find(|(_, tap)| tap.id == id)?;
        Some((link(first, index)?, tap))
    }
}

fn link(first: usize, index: usize) -> Option<LinkId> {
    u32::try_from(first + index).ok().map(LinkId)
}

impl Shard {
    pub(super) fn open_tap(&mut self, id: TapId, out: Sender<TapBurst>) {
        self.untap(id);
        if self.media.taps.open.len() >= TAPS_MAX {
            // The queue closes with its sender: its reader sees the end.
            return self.counters.drop_one(DropReason::MapFull);
        }
        self.media.taps.open.insert(Tap { id, out, tracks: Vec::new(), burst: Vec::new() });
    }

    pub(super) fn tap_track(&mut self, id: TapId, track: TrackKey, quality_max: Option<Quality>) {
        let Some((link, tap)) = self.media.taps.find(id) else { return };
        let before = tap.tracks.iter().find(|(other, _)| *other == track).map(|(_, q)| *q);
        tap.tracks.retain(|(other, _)| *other != track);
        if tap.tracks.len() >= TRACKS_MAX && quality_max.is_some() {
            self.counters.drop_one(DropReason::MapFull);
        } else {
            tap.tracks.extend(quality_max.map(|quality| (track, quality)));
        }
        if !self.is_home(track) {
            return;
        }
        self.drive_core(CoreInput::Link { link, track, quality_max });
        if let Some(quality) = quality_max.filter(|_| quality_max > before) {
            // Nothing can be decoded before a key frame.
            self.drive_core(CoreInput::LinkKeyframeRequest { track, quality });
        }
    }

    /// Gives a track that begins to the taps that wait for it. One that begins mid-stream needs a
    /// key frame.
    pub(super) fn link_taps(&mut self, track: TrackKey, is_mid_stream: bool) {
        for (link, quality) in self.media.taps.of(track) {
            self.drive_core(CoreInput::Link { link, track, quality_max: Some(quality) });
            if is_mid_stream {
                self.drive_core(CoreInput::LinkKeyframeRequest { track, quality });
            }
        }
    }

    /// Takes a track whose home moves away from its taps.
    pub(super) fn unlink_taps(&mut self, track: TrackKey) {
        for (link, _) in self.media.taps.of(track) {
            self.drive_core(CoreInput::Link { link, track, quality_max: None });
        }
        self.media.taps.forget(track);
    }

    pub(super) fn untap(&mut self, id: TapId) {
        let Some((link, tap)) = self.media.taps.find(id) else { return };
        let tracks = std::mem::take(&mut tap.tracks);
        self.media.taps.open.retain(|_, tap| tap.id != id);
        for (track, _) in tracks {
            if self.is_home(track) {
                self.drive_core(CoreInput::Link { link, track, quality_max: None });
            }
        }
    }

    /// Ends taps whose readers have gone.
    pub(super) fn sweep_taps(&mut self) {
        let closed = self.media.taps.open.iter().filter(|(_, tap)| tap.out.is_closed());
        for id in closed.map(|(_, tap)| tap.id).collect::<Vec<_>>() {
            self.untap(id);
        }
    }

    /// Whether a track enters the node at this shard.
    fn is_home(&self, track: TrackKey) -> bool {
        self.origin(track).is_some_and(Origin::is_home)
    }
}
