//! What an egress takes of its room: the parts of its spec that follow from that, and its end.

use alloc::vec::Vec;

use proto::{
    egress::{
        Container, Egress, EgressEvent, EgressSpec, EndReason, Exports, Layout, PassthroughSource,
        Reject, Selection, VideoSpec, command::Start, reject::Fault, selection::is_recordable,
    },
    id::{EgressId, RoomName, TrackSid},
    level::{Level, Rule},
    media::{Codec, MediaKind, Source},
    room::{self, LeaveReason, Participant, Publication, event::EventKind},
    time::LogTime,
    utc::Utc,
};

use super::Egresses;
use crate::Rooms;

impl Egresses {
    /// Ends the egresses whose room, participant or tracks have gone with these events of one room.
    /// `rooms` is the state after them.
    pub fn end_orphans(
        &mut self,
        at: LogTime,
        level: Level,
        rooms: &Rooms,
        events: &[room::RoomEvent],
    ) -> Vec<EgressEvent> {
        let is_loss = |event: &&room::RoomEvent| {
            matches!(
                event.kind,
                EventKind::RoomClosed(..)
                    | EventKind::ParticipantLeft(..)
                    | EventKind::TrackUnpublished(..)
            )
        };
        let Some(room::RoomEvent { room, .. }) = events.iter().find(is_loss) else {
            return Vec::new();
        };
        self.at = self.at.max(at);

        let is_deletion = |event: &room::RoomEvent| {
            matches!(event.kind, EventKind::RoomClosed(_, LeaveReason::RoomDeleted))
        };
        let is_deleted = level.has(Rule::DeletionEndsRecording) && events.iter().any(is_deletion);

        let running = self.of_room(room).filter(|egress| egress.runs());
        let orphans: Vec<(EgressId, EndReason)> = running
            .filter_map(|egress| Some((egress.id.clone(), loss(egress, rooms, level, is_deleted)?)))
            .collect();
        orphans.into_iter().flat_map(|(id, reason)| self.end(&id, reason)).collect()
    }
}

/// Why a running egress cannot go on, if it cannot.
fn loss(egress: &Egress, rooms: &Rooms, level: Level, is_deleted: bool) -> Option<EndReason> {
    let room = &egress.room;
    // The next room of that name is another meeting. At older levels some egresses wait for it.
    let needs_room = level.has(Rule::EgressEndsWithMeeting)
        || (is_deleted && !egress.is_broadcast())
        || !egress.waits_for_speakers();
    if needs_room && rooms.room(room).is_none() {
        return Some(EndReason::RoomClosed);
    }

    let is_published = |sid: &TrackSid| rooms.track(room, sid).is_some();
    let is_there = match egress.spec.selection.as_ref()? {
        Selection::Participant { identity, .. } => rooms.participant(room, identity).is_some(),
        Selection::Tracks { audio, video } => audio.iter().chain(video).any(is_published),
        Selection::Track(sid) => is_published(sid),
    };
    (!is_there).then_some(EndReason::SourceGone)
}

/// The spec of a new egress, with what follows from its room and the time.
pub(super) fn resolve(
    start: &Start,
    rooms: &Rooms,
    at: LogTime,
    level: Level,
) -> Result<EgressSpec, Reject> {
    let mut spec = start.spec.clone();
    if !spec.ends_with_room() {
        return Ok(spec);
    }
    let name = &start.room;
    let room = rooms.room(name).ok_or_else(|| Reject::RoomNotFound { room: name.clone() })?;

    let bind_name =
        if level.has(Rule::HashedPathNames) { Exports::bind_name } else { Exports::bind };
    let now = Utc::from_unix_ms(at.0);
    bind_name(&mut spec.exports, "room_name", name.as_str());
    spec.exports.bind("room_id", room.sid.as_str());
    spec.exports.bind("time", &now.dashed());
    spec.exports.bind("utc", &now.digits());

    match &start.spec.selection {
        None => {}
        Some(Selection::Participant { identity, .. }) => {
            let absent = || Reject::ParticipantNotFound { identity: identity.clone() };
            if rooms.participant(name, identity).ok_or_else(absent)?.permission.hidden {
                return Err(Reject::SpecInvalid(Fault::Selection));
            }
            bind_name(&mut spec.exports, "publisher_identity", identity.as_str());
        }
        Some(Selection::Tracks { audio, video }) => {
            for (sid, kind) in [(video, MediaKind::Video), (audio, MediaKind::Audio)] {
                let Some(sid) = sid else { continue };
                let (owner, track) = find_track(rooms, name, sid)?;
                if track.kind != kind {
                    return Err(Reject::SpecInvalid(Fault::Selection));
                }
                // The owner of the audio would otherwise be shown for speaking.
                if kind == MediaKind::Video {
                    spec.layout = Layout::Single { identity: Some(owner.identity.clone()) };
                }
                bind_name(&mut spec.exports, "publisher_identity", owner.identity.as_str());
            }
        }
        Some(Selection::Track(sid)) => {
            let (owner, track) = find_track(rooms, name, sid)?;
            bind_name(&mut spec.exports, "publisher_identity", owner.identity.as_str());
            pass_through(&mut spec, owner, track);
        }
    }
    Ok(spec)
}

fn find_track<'a>(
    rooms: &'a Rooms,
    room: &RoomName,
    sid: &TrackSid,
) -> Result<(&'a Participant, &'a Publication), Reject> {
    let absent = || Reject::TrackNotFound { track: sid.clone() };
    let (owner, track) = rooms.track(room, sid).ok_or_else(absent)?;
    if !is_recordable(owner, track) || track.codec == Some(Codec::H265) {
        return Err(Reject::SpecInvalid(Fault::Selection));
    }
    Ok((owner, track))
}

/// Makes a spec that of one track as it is sent.
fn pass_through(spec: &mut EgressSpec, owner: &Participant, track: &Publication) {
    let (kind, source, container) = match (track.kind, track.codec) {
        (MediaKind::Audio, _) => ("audio", Source::Microphone, Container::Ogg),
        (MediaKind::Video, None | Some(Codec::Vp8 | Codec::Vp9)) => {
            ("video", Source::Camera, Container::WebM)
        }
        (MediaKind::Video, Some(_)) => ("video", Source::Camera, Container::Mp4),
    };
    spec.layout = Layout::Single { identity: Some(owner.identity.clone()) };
    spec.passthrough = Some(PassthroughSource { source, alone: true });
    spec.video = (track.kind == MediaKind::Video).then(VideoSpec::default);
    if let Some(file) = &mut spec.exports.file {
        file.container = container;
    }

    spec.exports.bind("track_id", track.sid.as_str());
    spec.exports.bind("track_type", kind);
    spec.exports.bind("track_source", track.source.name());
}
