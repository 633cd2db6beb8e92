//! Accounts that have come by a link. Their identities are pseudonyms, and no row says whose.

use alloc::{collections::BTreeSet, format, string::String, vec::Vec};

use aws_lc_rs::digest::{SHA256, digest};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use proto::{
    id::{Identity, RoomName},
    im::{AccountState, ChatEvent, UserId},
    room::{
        LeaveReason,
        command::{ParticipantAction, RoomAction},
    },
};
use state_machine::{Domain as _, State, Transaction};

use super::{AdmissionAction, AdmissionCommand, Admissions, breakouts::act};

/// The [verified](Identity::is_verified) identity that a link of the role `guest` or `host` gives
/// to somebody who is signed in as `user`. It is the same on each of their devices.
#[must_use]
pub fn verified_identity(role: &str, room: &RoomName, user: &str) -> Identity {
    format!("{role}-.{:.19}", pseudonym(room, user)).into()
}

/// Whether a link into the meeting of `room` gives this identity to this account.
pub(crate) fn is_verified_as(identity: &Identity, room: &RoomName, user: &UserId) -> bool {
    let parts = identity.as_str().split_once('.').filter(|_| identity.is_verified());
    parts.is_some_and(|(_, shown)| pseudonym(room, user.as_str()).starts_with(shown))
}

fn pseudonym(room: &RoomName, user: &str) -> String {
    let named = [room.main_room().as_bytes(), user.as_bytes()].join(&0xff);
    URL_SAFE_NO_PAD.encode(digest(&SHA256, &named))
}

/// Removes a disabled or deleted account from its meetings, as their hosts would. The hosts so see
/// who is missing, and can let them in again once the account is enabled.
pub(super) fn follow_chat(tx: &mut Transaction<'_>, events: &[ChatEvent]) {
    for event in events {
        if let ChatEvent::AccountChanged { user, state, .. } = event
            && *state != AccountState::Active
        {
            for (meeting, identity) in visits_of(tx.state(), user) {
                remove(tx, &meeting, &identity);
            }
        }
    }
}

/// The open meetings that an account is or was in, each with its identity there. A participant who
/// has left still has a token.
fn visits_of(state: &State, user: &UserId) -> BTreeSet<(RoomName, Identity)> {
    let mut visits = BTreeSet::new();
    for room in state.rooms.names() {
        let present = state.rooms.participants(room).map(|who| &who.identity);
        let gone = state.standings.of_meeting(room).filter(|(_, own)| own.inside_until.is_some());
        let people = present.chain(gone.map(|(identity, _)| identity));
        for identity in people.filter(|identity| is_verified_as(identity, room, user)) {
            visits.insert((state.meeting(room).main_room().clone(), identity.clone()));
        }
    }
    visits
}

fn remove(tx: &mut Transaction<'_>, meeting: &RoomName, identity: &Identity) {
    let action =
        AdmissionAction::Decide { identity: identity.clone(), admitted: Some(false), muted: None };
    // If the meeting can remember no more people, the departure still ends their tokens.
    let _is_remembered = Admissions::apply(tx, AdmissionCommand { room: meeting.clone(), action });

    let appearances = tx.state().meeting(meeting).appearances(identity);
    let rooms: Vec<RoomName> = appearances.map(|(room, _)| room.clone()).collect();
    for room in rooms {
        let action = ParticipantAction::Leave { reason: LeaveReason::Removed };
        act(tx, &room, RoomAction::Participant { identity: identity.clone(), sid: None, action });
    }
}
