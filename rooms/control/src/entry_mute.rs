//! The rule that everybody is muted on entry, for clients that publish their microphone unmuted.
//!
//! An SDK ignores a mute that comes before it has finished publishing, and then corrects the
//! server's state to its own. So the mute is held and repeated until the client confirms it.

use std::time::Duration;

use proto::{
    id::{ParticipantSid, TrackSid},
    media::{MediaKind, Source},
    room::Publication,
    time::LogTime,
};
use rooms_signal::node_api::SessionEvent;

use super::Control;

/// A first microphone that comes later than this after the join is somebody who unmutes.
const ENTRY_LASTS: Duration = Duration::from_secs(30);
/// A client that has not confirmed the mute after this time gets it once more, and may unmute.
const HELD_FOR: Duration = Duration::from_secs(2);

/// How far a session is with its mute on entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum EntryMute {
    /// It has announced no microphone yet.
    #[default]
    Due,
    /// This track is muted, and not yet published.
    Announced(TrackSid),
    /// It is published, and the client has not confirmed.
    Held { track: TrackSid, until: LogTime },
    /// The microphone is the client's own matter.
    Over,
}

impl Control {
    /// Mutes a track that a session announces, if it is the microphone with which it enters.
    pub(super) fn mute_on_entry(&mut self, sid: &ParticipantSid, publication: &mut Publication) {
        if publication.kind != MediaKind::Audio || publication.source == Source::ScreenShareAudio {
            return;
        }
        let now = self.now();
        let state = self.log.state();
        let session = self.sessions.get_mut(sid);
        let Some(session) = session.filter(|own| own.uplink.entry_mute == EntryMute::Due) else {
            return;
        };

        let participant = state.rooms.participant(&session.room, &session.identity);
        let is_entering = participant.is_none_or(|who| now < who.joined_at + ENTRY_LASTS);
        // What comes without a token is the ingress of a host, and could never unmute.
        let is_bound = session.token.is_some()
            && state.rules_for(&session.room, &session.identity).muted_on_entry;
        session.uplink.entry_mute = if is_bound && is_entering && !publication.muted {
            publication.muted = true;
            EntryMute::Announced(publication.sid.clone())
        } else {
            EntryMute::Over
        };
    }

    /// Tells a client of the mute when its track is published.
    pub(super) fn begin_entry_mute(&mut self, sid: &ParticipantSid, published: &TrackSid) {
        let until = self.now() + HELD_FOR;
        let Some(session) = self.sessions.get_mut(sid) else { return };
        if matches!(&session.uplink.entry_mute, EntryMute::Announced(track) if track == published) {
            session.uplink.entry_mute = EntryMute::Held { track: published.clone(), until };
            self.notify(sid, SessionEvent::Muted { track: published.clone(), muted: true });
        }
    }

    /// Follows a client's own mute or unmute, and returns whether that is to be ignored.
    pub(super) fn holds_entry_mute(
        &mut self,
        sid: &ParticipantSid,
        track: &TrackSid,
        muted: bool,
    ) -> bool {
        let Some(session) = self.sessions.get_mut(sid) else { return false };
        let (EntryMute::Announced(held) | EntryMute::Held { track: held, .. }) =
            &session.uplink.entry_mute
        else {
            return false;
        };
        if held != track {
            return false;
        }

        if muted {
            session.uplink.entry_mute = EntryMute::Over;
        } else {
            self.notify(sid, SessionEvent::Muted { track: track.clone(), muted: true });
        }
        !muted
    }

    /// Repeats the mutes that no client has confirmed in time, and lets go of them.
    pub(super) fn release_entry_mutes(&mut self, now: LogTime) {
        let mut unconfirmed = Vec::new();
        for session in self.sessions.values_mut() {
            if let EntryMute::Held { track, until } = &session.uplink.entry_mute
                && *until <= now
            {
                unconfirmed.push((session.sid.clone(), track.clone()));
                session.uplink.entry_mute = EntryMute::Over;
            }
        }
        for (sid, track) in unconfirmed {
            self.notify(&sid, SessionEvent::Muted { track, muted: true });
        }
    }
}
