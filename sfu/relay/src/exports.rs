//! The tracks that a link sends: their demand, and shedding when they do not fit.
//!
//! Shedding first replaces encodings by smaller ones, then pauses video, and last drops the
//! quietest audio. Within each stage cameras go before screens, large encodings before small ones,
//! and few viewers before many. Recovery takes the reverse order.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, BinaryHeap},
    time::Duration,
};

use proto::{
    backoff::Backoff,
    id::TrackKey,
    media::{Quality, RtpTime},
    time::Instant,
    unit::Bitrate,
};
use sfu_core::{Availability, Encodings, LinkDemand, SenderClock};

use crate::{
    media::{Alias, KeyframePart, RelayedPacket},
    message::Status,
};

/// Tracks of one link at most.
const EXPORTS_MAX: usize = 4_096;

/// So many of the loudest audio tracks are never shed.
const AUDIO_KEPT: usize = 5;

/// A shed audio track replaces one that is quieter by this much: 6 dB.
const LOUDNESS_MARGIN: u16 = 6 * 32;

/// A status is repeated soon after a change, then ever more slowly.
const STATUS_EVERY: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(1));

/// A restored encoding counts as load for this long, until viewers have switched to it.
const RESERVED_FOR: Duration = Duration::from_secs(5);

/// Key frame requests this soon after a GOP replay were made before it arrived.
const REPLAY_COVERS: Duration = Duration::from_millis(300);

/// What a link's headers add to an encoding's rate, roughly.
const OVERHEAD: Bitrate = Bitrate::from_kbps(12);
const OVERHEAD_PERCENT: u64 = 103;

/// How long a track is spared from shedding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// Shed first.
    Camera,
    /// A shared screen.
    Screen,
    /// Shed last.
    Audio,
}

/// A change of what a link is to be handed of a track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Change {
    pub track: TrackKey,
    /// The encodings until now. Others have to begin with a key frame.
    pub before: Encodings,
    /// The encodings from now on; `None`: the track is no longer exported.
    pub demand: Option<LinkDemand>,
}

/// Position in the order of shedding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    pauses: bool,
    priority: Priority,
    loudness: u16,
    quality: Reverse<Quality>,
    viewers: u16,
}

#[derive(Debug)]
struct Export {
    alias: Alias,
    revision: u16,
    demand: LinkDemand,
    priority: Priority,
    source: Availability,
    /// What shedding leaves.
    allowed: Encodings,
    /// As of the last [`Change`].
    sending: Encodings,
    reserved_until: Instant,
    replayed_until: [Instant; 3],
    status_at: Instant,
    status_every: Duration,
    clocks: [Option<SenderClock>; 3],
    keyframe_times: [Option<RtpTime>; 3],
    /// Moving sum of audio levels above silence.
    loudness: u16,
}

impl Export {
    fn available(&self) -> Encodings {
        self.source.encodings & self.allowed
    }

    fn encodings(&self) -> Encodings {
        self.demand.encodings.within(self.available())
    }

    /// The encodings that viewers would take if they were allowed.
    fn shed(&self) -> Encodings {
        Encodings::up_to(self.demand.quality_max).within(self.source.encodings) - self.allowed
    }

    fn rate(&self, quality: Quality) -> Bitrate {
        let rate = self.source.rate(quality);
        if rate == Bitrate::ZERO { rate } else { rate.percent(OVERHEAD_PERCENT) + OVERHEAD }
    }

    fn load(&self, now: Instant) -> Bitrate {
        let sent: Bitrate = self.encodings().iter().map(|quality| self.rate(quality)).sum();
        let largest = self.available().nearest(self.demand.quality_max);
        largest.filter(|_| now < self.reserved_until).map_or(sent, |q| sent.max(self.rate(q)))
    }

    fn rank(&self, quality: Quality) -> Rank {
        Rank {
            pauses: self.source.encodings.iter().next() == Some(quality),
            priority: self.priority,
            loudness: self.loudness,
            quality: Reverse(quality),
            viewers: self.demand.viewers,
        }
    }

    fn next_to_shed(&self, now: Instant) -> Option<Rank> {
        let largest = self.available().iter().next_back();
        largest.filter(|_| self.load(now) > Bitrate::ZERO).map(|quality| self.rank(quality))
    }

    fn next_to_restore(&self) -> Option<Rank> {
        self.shed().iter().next().map(|quality| self.rank(quality))
    }

    fn status(&mut self, now: Instant) -> Status {
        self.status_every = STATUS_EVERY.after(self.status_every);
        self.status_at = now + self.status_every;
        let available = Some(Availability { encodings: self.available(), ..self.source });
        Status { alias: self.alias, revision: self.revision, available }
    }
}

/// The tracks that a link sends. After any call, [`Self::poll_change`] must be drained.
#[derive(Debug, Default)]
pub struct Exports {
    tracks: BTreeMap<TrackKey, Export>,
    changed: BTreeSet<TrackKey>,
    /// The statuses to be sent next.
    pub(crate) statuses: BTreeMap<Alias, Status>,
}

impl Exports {
    /// Takes the other node's demand; `false` if the link has too many tracks.
    pub fn set_demand(
        &mut self,
        track: TrackKey,
        alias: Alias,
        revision: u16,
        demand: LinkDemand,
        priority: Priority,
    ) -> bool {
        let known = self.tracks.remove(&track).filter(|export| export.alias == alias);
        if self.tracks.len() >= EXPORTS_MAX {
            return false;
        }
        let export = known.unwrap_or_else(|| Export {
            alias,
            revision,
            demand,
            priority,
            source: Availability::default(),
            allowed: Encodings::ALL,
            sending: Encodings::NONE,
            reserved_until: Instant(0),
            replayed_until: [Instant(0); 3],
            status_at: Instant(0),
            status_every: Duration::ZERO,
            clocks: [None; 3],
            keyframe_times: [None; 3],
            loudness: 0,
        });
        self.tracks.insert(track, Export { revision, demand, ..export });
        self.changed.insert(track);
        true
    }

    /// Records what a track's publisher sends; `true` if that is a [`Change`].
    pub fn set_source(&mut self, track: TrackKey, source: Availability) -> bool {
        let Some(export) = self.tracks.get_mut(&track) else { return false };
        let before = std::mem::replace(&mut export.source, source);
        before.encodings != source.encodings && self.changed.insert(track)
    }

    /// The exported tracks.
    pub fn tracks(&self) -> impl Iterator<Item = TrackKey> {
        self.tracks.keys().copied()
    }

    /// Ends an export that the other node no longer wants.
    pub fn stop(&mut self, alias: Alias) {
        let ended = self.tracks.extract_if(.., |_, export| export.alias == alias);
        self.changed.extend(ended.map(|(track, _)| track));
        self.statuses.remove(&alias);
    }

    /// Ends the export of a track that ended or has another origin; `false` if there is none.
    pub fn withdraw(&mut self, track: TrackKey) -> bool {
        let Some(Export { alias, revision, .. }) = self.tracks.remove(&track) else { return false };
        self.statuses.insert(alias, Status { alias, revision, available: None });
        self.changed.insert(track);
        true
    }

    /// Records that an encoding began with its cached GOP.
    pub fn on_replay(&mut self, now: Instant, track: TrackKey, quality: Quality) {
        let export = self.tracks.get_mut(&track);
        if let Some(until) = export.and_then(|e| e.replayed_until.get_mut(quality.index())) {
            *until = now + REPLAY_COVERS;
        }
    }

    /// The encoding of which the publisher has to send a key frame for a request, if any.
    #[must_use]
    pub fn keyframe_for(&self, now: Instant, track: TrackKey, quality: Quality) -> Option<Quality> {
        let export = self.tracks.get(&track)?;
        let quality = export.sending.nearest(quality)?;
        (now >= *export.replayed_until.get(quality.index())?).then_some(quality)
    }

    /// The next change of what the link is to be handed.
    pub fn poll_change(&mut self, now: Instant) -> Option<Change> {
        let track = self.changed.pop_first()?;
        let Some(export) = self.tracks.get_mut(&track) else {
            return Some(Change { track, before: Encodings::NONE, demand: None });
        };
        export.status_every = Duration::ZERO;
        self.statuses.insert(export.alias, export.status(now));
        let encodings = export.encodings();
        let before = std::mem::replace(&mut export.sending, encodings);
        // Shed audio is still handed over, to be measured.
        let encodings = if export.priority == Priority::Audio { Encodings::ALL } else { encodings };
        Some(Change { track, before, demand: Some(LinkDemand { encodings, ..export.demand }) })
    }

    /// The alias under which a packet is sent, if it is. Drops a sender clock that was sent before,
    /// except where a receiver may start. Hot path.
    pub(crate) fn admit(&mut self, track: TrackKey, media: &mut RelayedPacket) -> Option<Alias> {
        let export = self.tracks.get_mut(&track)?;
        if let Some(audio) = media.content.extensions.audio_level {
            export.loudness -= export.loudness / 32;
            export.loudness += u16::from(127_u8.saturating_sub(audio.level));
        }
        let starts = media.keyframe == KeyframePart::First;
        let keyframe_time = export.keyframe_times.get_mut(media.quality.index())?;
        if starts {
            *keyframe_time = Some(media.time);
        } else if *keyframe_time == Some(media.time) {
            media.keyframe = KeyframePart::Rest;
        }
        let clock = export.clocks.get_mut(media.quality.index())?;
        if std::mem::replace(clock, media.sender_clock) == media.sender_clock && !starts {
            media.sender_clock = None;
        }
        export.sending.contains(media.quality).then_some(export.alias)
    }

    pub(crate) fn is_sent(&self, track: TrackKey, quality: Quality) -> bool {
        self.tracks.get(&track).is_some_and(|export| export.encodings().contains(quality))
    }

    pub(crate) fn shed_count(&self) -> u64 {
        self.tracks.values().map(|export| export.shed().iter().count() as u64).sum()
    }

    pub(crate) fn repeat_statuses(&mut self, now: Instant) {
        let due = self.tracks.values_mut().filter(|export| export.status_at <= now);
        self.statuses.extend(due.map(|export| (export.alias, export.status(now))));
    }

    /// Sheds until the load fits into a budget.
    pub(crate) fn shed(&mut self, now: Instant, budget: Bitrate) {
        let mut load = self.load(now);
        let steps = self.tracks.iter().filter_map(|(key, e)| Some((e.next_to_shed(now)?, *key)));
        let mut steps: BinaryHeap<_> = steps.map(Reverse).collect();
        while load > budget
            && let Some(Reverse((rank, track))) = steps.pop()
            && (rank.priority != Priority::Audio || steps.len() >= AUDIO_KEPT)
            && let Some(export) = self.tracks.get_mut(&track)
        {
            load = load - export.load(now);
            export.allowed = Encodings::up_to(rank.quality.0) - Encodings::only(rank.quality.0);
            load = load + export.load(now);
            steps.extend(export.next_to_shed(now).map(|rank| Reverse((rank, track))));
            self.changed.insert(track);
        }
    }

    /// Restores what fits into a budget; `None`: everything.
    pub(crate) fn restore(&mut self, now: Instant, budget: Option<Bitrate>) {
        let steps = self.tracks.iter().filter_map(|(key, e)| Some((e.next_to_restore()?, *key)));
        let mut steps: BinaryHeap<_> = steps.collect();
        let mut load = if steps.is_empty() { return } else { self.load(now) };
        while let Some((rank, track)) = steps.pop()
            && let Some(export) = self.tracks.get_mut(&track)
        {
            // Both encodings flow while viewers switch.
            if budget.is_some_and(|budget| load + export.rate(rank.quality.0) > budget) {
                continue;
            }
            load = load - export.load(now);
            export.allowed = Encodings::up_to(rank.quality.0);
            export.reserved_until = now + RESERVED_FOR;
            load = load + export.load(now);
            steps.extend(export.next_to_restore().map(|rank| (rank, track)));
            self.changed.insert(track);
        }
    }

    /// Swaps the loudest audio track that is shed with the quietest that is sent.
    pub(crate) fn follow_speakers(&mut self) {
        let audio = || self.tracks.iter().filter(|(_, export)| export.priority == Priority::Audio);
        let levels = |is_shed: bool| {
            let chosen = audio().filter(move |(_, e)| e.available().is_empty() == is_shed);
            chosen.map(|(track, export)| (export.loudness, *track))
        };
        let Some((loud, quiet)) = levels(true).max().zip(levels(false).min()) else { return };
        if loud.0 <= quiet.0 + LOUDNESS_MARGIN {
            return;
        }
        for (track, allowed) in [(loud.1, Encodings::ALL), (quiet.1, Encodings::NONE)] {
            self.tracks.entry(track).and_modify(|export| export.allowed = allowed);
            self.changed.insert(track);
        }
    }

    fn load(&self, now: Instant) -> Bitrate {
        self.tracks.values().map(|export| export.load(now)).sum()
    }
}
