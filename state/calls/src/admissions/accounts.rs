//! Accounts that have come by a link. Their identities are pseudonyms, and no row says whose.

use alloc::{collections::BTreeSet, format, string::String, vec::Vec};

use aws_lc_rs::digest::{SHA256, digest};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use proto::{
    id::{Identity, RoomName},
    im::{AccountState, UserId},
    level::{Level, Rule},
    room::{
        LeaveReason,
        command::{ParticipantAction, RoomAction},
    },
    store::View,
};
use state_machine::{Domain as _, State, Transaction, chat_table::AccountEvent};

use super::{AdmissionAction, AdmissionCommand, Admissions, breakouts::act, visitors};

/// The characters of a pseudonym that only the room and the account decide.
const SALT_LENGTH: usize = 8;

/// The [verified](Identity::is_verified) identity that a link of the role `guest` or `host` gives
/// to somebody who is signed in as `user`. It is the same on each of their devices.
///
/// From [`Rule::VerifiedSessionsEnd`] on, its second part is a digest of its first part and the
/// account. So it is recognised without its room, in any meeting that its bearer is moved into.
#[must_use]
pub fn verified_identity(role: &str, room: &RoomName, user: &str, level: Level) -> Identity {
    let mut shown = pseudonym(room.main_room(), user);
    if level.has(Rule::VerifiedSessionsEnd) {
        shown.truncate(SALT_LENGTH);
        shown = format!("{shown}{}", pseudonym(&shown, user));
    }
    format!("{role}-.{shown:.19}").into()
}

/// The identity under which an account knocks. A meeting that remembers the account from before
/// [`Rule::VerifiedSessionsEnd`] keeps that identity, and with it the hosts' decisions.
#[must_use]
pub fn knocking_identity(
    state: &State,
    rows: &dyn View,
    level: Level,
    role: &str,
    room: &RoomName,
    user: &str,
) -> Identity {
    let meeting = state.meeting(room);
    let earlier = verified_identity(role, room, user, Level::BASE);
    let is_remembered = state.standings.get(meeting.main_room(), &earlier).is_some()
        || meeting.session(&earlier).is_some()
        || visitors::is_listed(rows, meeting.main_room(), &earlier);
    if is_remembered { earlier } else { verified_identity(role, room, user, level) }
}

/// Whether a link has given this identity, which is in the meeting of `room`, to this account.
pub(crate) fn is_verified_as(identity: &Identity, room: &RoomName, user: &UserId) -> bool {
    let parts = identity.as_str().split_once('.').filter(|_| identity.is_verified());
    let Some((_, shown)) = parts else { return false };

    let is_salted = |(salt, rest): (&str, &str)| pseudonym(salt, user.as_str()).starts_with(rest);
    shown.split_at_checked(SALT_LENGTH).is_some_and(is_salted)
        || pseudonym(room.main_room(), user.as_str()).starts_with(shown)
}

fn pseudonym(salt: &str, user: &str) -> String {
    let named = [salt.as_bytes(), user.as_bytes()].join(&0xff);
    URL_SAFE_NO_PAD.encode(digest(&SHA256, &named))
}

/// Removes a disabled or deleted account from its meetings, as their hosts would. The hosts so see
/// who is missing, and can let them in again once the account is enabled. An account whose tokens
/// are only revoked is disconnected, and may knock again.
pub(super) fn follow_accounts(tx: &mut Transaction<'_>, events: &[AccountEvent]) {
    for event in events {
        let AccountEvent::Changed { user, state } = event else { continue };
        if *state != AccountState::Active {
            for (meeting, identity) in visits_of(tx.state(), user) {
                remove(tx, &meeting, &identity);
            }
        } else if tx.level.has(Rule::VerifiedSessionsEnd) {
            tx.ends_login = true;
            for (meeting, identity) in visits_of(tx.state(), user) {
                disconnect(tx, &meeting, &identity);
            }
            tx.ends_login = false;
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
    disconnect(tx, meeting, identity);
}

fn disconnect(tx: &mut Transaction<'_>, meeting: &RoomName, identity: &Identity) {
    let appearances = tx.state().meeting(meeting).appearances(identity);
    let rooms: Vec<RoomName> = appearances.map(|(room, _)| room.clone()).collect();
    for room in rooms {
        let action = ParticipantAction::Leave { reason: LeaveReason::Removed };
        act(tx, &room, RoomAction::Participant { identity: identity.clone(), sid: None, action });
    }
}
