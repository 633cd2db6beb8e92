//! Track selection for a WHEP viewer with a limited number of media sections.

use std::collections::{BTreeMap, BTreeSet};

use cluster_http::Error;
use proto::{
    error::ErrorCode,
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    media::{Codec, MediaKind, Source},
    room::{Participant, Publication},
};
use rooms_signal::{
    node_api::{AdminAnswer, AdminCall},
    whip::offer::Offer,
};

use super::refusal::{nothing_fits, nothing_published};
use crate::state::CallState;

/// How many tracks of each kind an offer has room for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Slots {
    pub(super) audio: usize,
    pub(super) video: usize,
}

impl Slots {
    pub(super) fn of(offer: &Offer) -> Self {
        let count = |kind| {
            let fitting = offer.sections.iter().filter(|s| s.kind == kind);
            fitting.filter(|s| s.direction.receives()).count()
        };
        Self { audio: count(MediaKind::Audio), video: count(MediaKind::Video) }
    }
}

/// A WHEP viewer.
#[derive(Clone, Debug)]
pub(super) struct Viewer {
    pub(super) identity: Identity,
    /// The publisher it asked for; `None`: any.
    pub(super) whose: Option<Identity>,
    pub(super) slots: Slots,
    /// What it can play, by its offer.
    pub(super) codecs: BTreeSet<Codec>,
    /// What it receives.
    pub(super) chosen: BTreeSet<TrackSid>,
    /// What could not be served to it.
    pub(super) refused: BTreeSet<TrackSid>,
}

type Candidate<'a> = (&'a Participant, &'a Publication);

impl Viewer {
    /// Selects tracks from `roster`: screen shares before cameras, audio that matches the video,
    /// unmuted tracks first, then current subscriptions, then join order.
    pub(super) fn choose(
        &self,
        roster: &BTreeMap<ParticipantSid, Participant>,
    ) -> BTreeSet<TrackSid> {
        let video = self.best(roster, MediaKind::Video, self.slots.video, &BTreeSet::new());
        let seen = video.iter().map(|(owner, _)| &owner.sid).collect();
        let audio = self.best(roster, MediaKind::Audio, self.slots.audio, &seen);
        video.iter().chain(&audio).map(|(_, publication)| publication.sid.clone()).collect()
    }

    fn best<'a>(
        &self,
        roster: &'a BTreeMap<ParticipantSid, Participant>,
        kind: MediaKind,
        count: usize,
        seen: &BTreeSet<&ParticipantSid>,
    ) -> Vec<Candidate<'a>> {
        let mut candidates: Vec<Candidate<'a>> = roster
            .values()
            .filter(|owner| self.may_watch(owner))
            .flat_map(|owner| owner.publications.values().map(move |track| (owner, track)))
            .filter(|(_, track)| track.kind == kind && !self.refused.contains(&track.sid))
            .filter(|(_, track)| self.plays(track))
            .filter(|(owner, track)| owner.audience.admits(&self.identity, &track.sid))
            .collect();
        candidates.sort_by_key(|(owner, track)| {
            let kept = self.chosen.contains(&track.sid);
            let beside = seen.contains(&owner.sid);
            (track.muted, !beside, rank(track.source), !kept, owner.joined_at, &track.sid)
        });
        candidates.truncate(count);
        candidates
    }

    /// A track whose codec is not known yet may turn out to fit.
    fn plays(&self, track: &Publication) -> bool {
        track.codec.is_none_or(|codec| codec == Codec::OpusRed || self.codecs.contains(&codec))
    }

    /// Whether there would be something to receive if codecs did not matter.
    pub(super) fn lacks_codecs(&self, roster: &BTreeMap<ParticipantSid, Participant>) -> bool {
        !Self { codecs: Codec::ALL.into(), ..self.clone() }.choose(roster).is_empty()
    }

    fn may_watch(&self, owner: &Participant) -> bool {
        owner.identity != self.identity
            && !owner.permission.hidden
            && self.whose.as_ref().is_none_or(|whose| *whose == owner.identity)
    }
}

/// Smaller goes first.
const fn rank(source: Source) -> u8 {
    match source {
        Source::ScreenShare | Source::Microphone => 0,
        Source::Camera | Source::ScreenShareAudio => 1,
        Source::Unknown => 2,
    }
}

/// Refuses a viewer before it joins when nothing could be shown to it: joining might open the room.
pub(super) async fn something_to_watch(
    shared: &CallState,
    room: &RoomName,
    viewer: &Viewer,
) -> Result<(), Error> {
    let listed = shared.rooms.call(AdminCall::ListParticipants { room: room.clone() }).await;
    let roster = match listed {
        Ok(AdminAnswer::Participants(all)) => all,
        Err(refusal) if refusal.code == ErrorCode::RoomNotFound => Vec::new(),
        Err(refusal) => return Err(refusal.into()),
        Ok(_) => return Err(Error::Internal),
    };
    let roster = roster.into_iter().map(|p| (p.sid.clone(), p)).collect();
    if !viewer.choose(&roster).is_empty() {
        return Ok(());
    }
    Err(if viewer.lacks_codecs(&roster) { nothing_fits() } else { nothing_published() })
}
