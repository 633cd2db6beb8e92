//! The rule that everybody is muted on entry, for clients that open their microphone by themselves.
//!
//! An SDK ignores a mute that comes before it has finished publishing, and then corrects the
//! server's state to its own. So the mute is held and repeated until the client confirms it.
//!
//! Some SDKs announce the microphone as muted before they have the device, and unmute it when its
//! capture begins. That looks like a person who joins muted and then presses the button. So the
//! first unmute of an entry is answered with a mute, and such a person has to press twice.

use std::time::Duration;

use proto::{
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    media::{MediaKind, Source},
    room::{Publication, command::ParticipantAction},
    time::LogTime,
};
use rooms_signal::node_api::SessionEvent;
use state_machine::State;

use super::{Continuation, Control};

/// A microphone that first opens later than this after the join is somebody who unmutes.
const ENTRY_LASTS: Duration = Duration::from_secs(30);
/// A client that has not confirmed the mute after this time gets it once more, and may unmute.
const HELD_FOR: Duration = Duration::from_secs(2);

/// How far a session is with its mute on entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum EntryMute {
    /// It has announced no microphone yet.
    #[default]
    Due,
    /// This track was announced while the rule was off, and is not yet published.
    BeforeRule(TrackSid),
    /// The client has announced this track as muted, and has not unmuted it yet.
    Unopened(TrackSid),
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
        // What comes without a token is the ingress of a host, and could never unmute.
        let Some(session) = self.sessions.get_mut(sid).filter(|own| own.token.is_some()) else {
            return;
        };
        // The node itself announces an injected track, and does so only when it has audio.
        let is_unopened = publication.muted && session.feeds.is_none();
        let track = publication.sid.clone();
        if !state.rules_for(&session.room, &session.identity).muted_on_entry {
            let is_further = matches!(
                session.uplink.entry_mute,
                EntryMute::BeforeRule(_) | EntryMute::Unopened(_)
            );
            if !is_further || publication.source == Source::Microphone {
                session.uplink.entry_mute = if is_unopened {
                    EntryMute::Unopened(track)
                } else {
                    EntryMute::BeforeRule(track)
                };
            }
            return;
        }
        // A client that was refused its device announces another track when it tries again.
        if !matches!(session.uplink.entry_mute, EntryMute::Due | EntryMute::Unopened(_)) {
            return;
        }

        let is_entering = is_entering(&state, &session.room, &session.identity, now);
        session.uplink.entry_mute = if is_unopened {
            EntryMute::Unopened(track)
        } else if is_entering && !publication.muted {
            publication.muted = true;
            EntryMute::Announced(track)
        } else {
            EntryMute::Over
        };
    }

    /// Begins to hold the mute of a track that its client unmutes for the first time, if the rule
    /// applies by now.
    fn on_first_unmute(&mut self, sid: &ParticipantSid, track: &TrackSid) {
        let now = self.now();
        let state = self.log.state();
        let Some(session) = self.sessions.get_mut(sid) else { return };
        if !matches!(&session.uplink.entry_mute, EntryMute::Unopened(own) if own == track) {
            return;
        }

        let applies = state.rules_for(&session.room, &session.identity).muted_on_entry
            && is_entering(&state, &session.room, &session.identity, now);
        let is_published = self.updates.state().rooms.track(&session.room, track).is_some();
        session.uplink.entry_mute = match (applies, is_published) {
            (false, _) => EntryMute::Over,
            (true, false) => EntryMute::Announced(track.clone()),
            (true, true) => EntryMute::Held { track: track.clone(), until: now + HELD_FOR },
        };
    }

    /// Tells a client of the mute when its track is published. A host who has turned the rule on
    /// since the announcement could not see the track, so it is muted here.
    pub(super) fn begin_entry_mute(&mut self, sid: &ParticipantSid, published: &Publication) {
        let until = self.now() + HELD_FOR;
        let track = &published.sid;
        let Some(session) = self.sessions.get_mut(sid) else { return };
        let is_to_mute = match &session.uplink.entry_mute {
            EntryMute::Announced(own) if own == track => true,
            EntryMute::BeforeRule(own) if own == track => {
                let rules = self.log.state().rules_for(&session.room, &session.identity);
                rules.muted_on_entry && !published.muted
            }
            _ => return,
        };
        if !is_to_mute {
            session.uplink.entry_mute = EntryMute::Over;
            return;
        }

        session.uplink.entry_mute = EntryMute::Held { track: track.clone(), until };
        self.notify(sid, SessionEvent::Muted { track: track.clone(), muted: true });
        if !published.muted {
            let action = ParticipantAction::SetMuted { track: track.clone(), muted: true };
            self.submit_for(sid, action, Continuation::None);
        }
    }

    /// Follows a client's own mute or unmute, and returns whether that is to be ignored.
    pub(super) fn holds_entry_mute(
        &mut self,
        sid: &ParticipantSid,
        track: &TrackSid,
        muted: bool,
    ) -> bool {
        if !muted {
            self.on_first_unmute(sid, track);
        }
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

/// Whether a participant has only just joined.
fn is_entering(state: &State, room: &RoomName, identity: &Identity, now: LogTime) -> bool {
    state.rooms.participant(room, identity).is_none_or(|who| now < who.joined_at + ENTRY_LASTS)
}
