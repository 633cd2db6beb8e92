//! Who may own rooms, and what ends when an owner loses a login or that right.
//!
//! The end of a login ends the tokens, the links and the visit that came from it, and the others go
//! on. Revoking all logins ends the meeting, and nobody is spared. The loss of the right does the
//! same, and suspends the room.

use alloc::{vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    im::{AccountState, SessionId, UserId},
    room::{
        LeaveReason, RoomCommand,
        command::{ParticipantAction, RoomAction},
    },
    store::View,
};
use state_machine::{
    Domain as _, Transaction, chat_table,
    chat_table::AccountEvent,
    egress, ingress, owned_room_table,
    rooms::Rooms,
    standing_table::{self, StandingTier, is_login, login_identity},
};

use super::{
    OwnedRoom, OwnedRoomEvent, OwnedRooms, OwnerPolicy, Ownership, change_admission,
    owner_identity,
    rows::{self, MARKS, POLICY_CURSOR, ROOMS},
    streams,
};
use crate::admissions::{self, AdmissionAction, VisitorStatus};

/// The ended logins that one room tells apart. Each takes a standing for a month, and one account
/// must not use up all of those.
const ENDED_LOGINS_MAX: usize = 64;

/// Whether an account may own rooms under a policy.
#[must_use]
pub fn may_own(rows: &dyn View, policy: OwnerPolicy, user: &UserId) -> bool {
    let is_allowed = match policy {
        OwnerPolicy::Marked => rows::is_marked(rows, user),
        OwnerPolicy::All => true,
        OwnerPolicy::None => false,
    };
    let account = chat_table::account(rows, user);
    is_allowed && account.is_some_and(|account| account.state == AccountState::Active)
}

pub(super) fn check_may_own(tx: &Transaction<'_>, user: &UserId) -> Result<(), NodeError> {
    if may_own(tx, tx.state().owned_rooms.policy(), user) {
        return Ok(());
    }
    let message = "this account may not own rooms; an operator decides who may";
    Err(NodeError::new(ErrorCode::ChatNotPermitted, message))
}

/// Checks that a room or a stream may go from its owner to another account. `user` is the account
/// that asks, unless a back end does.
pub(super) fn check_transfer(
    tx: &Transaction<'_>,
    user: Option<&UserId>,
    owner: &UserId,
    to: &UserId,
) -> Result<(), NodeError> {
    if user.is_some() {
        // Otherwise an owner could undo the suspension of their links.
        check_may_own(tx, owner)?;
        if chat_table::has_blocked(tx, to, owner) {
            return Err(ErrorCode::Blocked.into());
        }
    }

    // Its name has the prefix of its application for good.
    let is_of_same_application =
        tx.state().applications.have_same_owner(owner.as_str(), to.as_str());
    let account = chat_table::account(tx, to).filter(|_| is_of_same_application);
    if account.is_none_or(|account| account.state == AccountState::Deleted) {
        let message = "to: the owner's application has no account with this user name";
        return Err(NodeError::new(ErrorCode::AccountNotFound, message));
    }
    if !may_own(tx, tx.state().owned_rooms.policy(), to) {
        let message = "to: this account is disabled or may not own rooms; an operator decides that";
        return Err(NodeError::new(ErrorCode::ChatNotPermitted, message));
    }
    Ok(())
}

pub(super) fn mark(
    tx: &mut Transaction<'_>,
    user: &UserId,
    is_marked: bool,
) -> Result<(), NodeError> {
    let account = chat_table::account(tx, user);
    if account.is_none_or(|account| account.state == AccountState::Deleted) {
        return Err(ErrorCode::AccountNotFound.into());
    }

    if is_marked {
        MARKS.put(tx, user.as_str().as_bytes(), user);
    } else {
        MARKS.remove(tx, user.as_str().as_bytes());
    }
    review_all_of(tx, user);
    Ok(())
}

pub(super) fn set_policy(tx: &mut Transaction<'_>, policy: OwnerPolicy) {
    if tx.state().owned_rooms.policy() != policy {
        owned_room_table::save_policy(tx, policy);
        POLICY_CURSOR.put(tx, &[], &Vec::new());
        apply_policy(tx);
        if streams::stream_count(tx) > 0 {
            tx.emit::<OwnedRooms>(vec![OwnedRoomEvent::PolicyChanged]);
        }
    }
}

pub(super) fn apply_policy(tx: &mut Transaction<'_>) {
    let Some(from) = POLICY_CURSOR.get(tx, &[]) else { return };
    match ROOMS.visit_page(tx, &from, |tx, _, room| review(tx, &room.room)) {
        Some(next) => {
            POLICY_CURSOR.put(tx, &[], &next);
            tx.wake_leader();
        }
        None => POLICY_CURSOR.remove(tx, &[]),
    }
}

/// Notes the login that gets a host's token. No other host can keep an owner out of the room.
pub(super) fn note_host(
    tx: &mut Transaction<'_>,
    owner: &UserId,
    mut room: OwnedRoom,
    login: Option<SessionId>,
) -> Result<(), NodeError> {
    check_may_own(tx, owner)?;
    // It may have ended since the request was checked.
    let logins = chat_table::account(tx, owner).map(|account| account.sessions).unwrap_or_default();
    if login.is_some_and(|login| !logins.contains(&login)) {
        return Err(ErrorCode::SessionEnded.into());
    }

    let identity = owner_identity(owner);
    let admission = tx.state().admissions.of(&room.room);
    let status = admission.map(|admission| admissions::visitor(tx, admission, &identity).status);
    if matches!(status, Some(VisitorStatus::Denied | VisitorStatus::Removed)) {
        let admit = AdmissionAction::Decide { identity, admitted: Some(true), muted: None };
        change_admission(tx, &room.room, admit)?;
    }

    if !room.logins.contains(&login) {
        room.logins.push(login);
        rows::save(tx, &room);
    }
    Ok(())
}

pub(super) fn follow_accounts(tx: &mut Transaction<'_>, events: &[AccountEvent]) {
    for event in events {
        match event {
            AccountEvent::Changed { user, state: AccountState::Deleted } => erase(tx, user),
            // The tokens that back ends have signed for the account are revoked.
            AccountEvent::Changed { user, state } => {
                let account = chat_table::account(tx, user);
                let has_login = account.is_some_and(|account| !account.sessions.is_empty());
                if *state == AccountState::Active && !has_login {
                    end_meetings_of(tx, user);
                }
                review_all_of(tx, user);
                end_login(tx, user, None);
            }
            AccountEvent::LoginEnded { user, session } => end_login(tx, user, Some(*session)),
        }
    }
}

/// Ends the meeting in a room, with what its participants have started.
pub(super) fn end_meeting(tx: &mut Transaction<'_>, room: &RoomName) {
    if tx.state().rooms.room(room).is_some() {
        let close = RoomCommand { room: room.clone(), action: RoomAction::Close };
        let _is_open = Rooms::apply(tx, close);
    } else {
        let _had_no_meeting = change_admission(tx, room, AdmissionAction::EndMeeting);
    }
    // At older levels, a recording would wait for the room to open again.
    egress::stop_all(tx, room);
    ingress::end_with_makers(tx, room);
    standing_table::announce_change(tx, room, None);
}

/// Whoever had a stolen login may be in a call as another host, whom the end of that login spares.
fn end_meetings_of(tx: &mut Transaction<'_>, owner: &UserId) {
    for room in owned_room_table::names_of_owner(tx, owner) {
        let ownership = tx.state().owned_rooms.get(room.as_str());
        let Some(ownership) = ownership.filter(|own| !own.is_suspended).cloned() else { continue };
        let ended_at = Some(standing_table::next_ending(tx));
        owned_room_table::save(tx, Ownership { ended_at, ..ownership });
        end_meeting(tx, &room);
    }
}

/// Removes all that a deleted account has here.
fn erase(tx: &mut Transaction<'_>, user: &UserId) {
    if rows::is_marked(tx, user) {
        MARKS.remove(tx, user.as_str().as_bytes());
    }
    for room in rows::of_owner(tx, user) {
        super::delete(tx, user, &room);
    }
    streams::delete_all_of(tx, user);
}

fn review_all_of(tx: &mut Transaction<'_>, owner: &UserId) {
    for room in owned_room_table::names_of_owner(tx, owner) {
        review(tx, &room);
    }
    streams::announce_all_of(tx, owner);
}

/// Suspends a room, or ends its suspension, as its owner's right demands.
pub(super) fn review(tx: &mut Transaction<'_>, room: &RoomName) {
    let table = &tx.state().owned_rooms;
    let Some(ownership) = table.get(room.as_str()).cloned() else { return };
    let is_suspended = !may_own(tx, table.policy(), &ownership.owner);
    if is_suspended == ownership.is_suspended {
        return;
    }

    // Also at its end: a link that is made meanwhile must not come to life.
    let ended_at = Some(standing_table::next_ending(tx));
    owned_room_table::save(tx, Ownership { is_suspended, ended_at, ..ownership });
    if is_suspended {
        end_meeting(tx, room);
    }
}

fn end_login(tx: &mut Transaction<'_>, owner: &UserId, login: Option<SessionId>) {
    for mut room in rows::of_owner(tx, owner) {
        if room.logins.contains(&login) {
            room.logins.retain(|other| *other != login);
            rows::save(tx, &room);
            end_login_in(tx, &room.room, &owner_identity(owner), &login_identity(login));
        }
    }
}

/// Ends what a login has got for a meeting. If the room cannot remember one more, that of all the
/// owner's logins ends.
fn end_login_in(tx: &mut Transaction<'_>, meeting: &RoomName, owner: &Identity, login: &Identity) {
    let standings = &tx.state().standings;
    let is_told_apart = ended_logins(tx, meeting).len() < ENDED_LOGINS_MAX
        && standings.has_capacity(meeting, login, StandingTier::Decision);
    // The note of a join may have failed.
    let inside = standings.get(meeting, owner).map(|own| own.logins.as_slice()).unwrap_or_default();
    let may_be_inside = inside.is_empty() || inside.contains(login);

    standing_table::end(tx, meeting, if is_told_apart { login } else { owner });
    if may_be_inside || !is_told_apart {
        put_out(tx, meeting, owner);
    }
    ingress::end_with_makers(tx, meeting);
}

/// The logins that have a standing in a meeting.
pub(super) fn ended_logins(tx: &Transaction<'_>, meeting: &RoomName) -> Vec<Identity> {
    let all = tx.state().standings.of_meeting(meeting).map(|(identity, _)| identity);
    all.filter(|identity| is_login(identity)).cloned().collect()
}

fn put_out(tx: &mut Transaction<'_>, meeting: &RoomName, identity: &Identity) {
    let rooms = &tx.state().rooms;
    let is_inside = |room: &&RoomName| rooms.participant(room, identity).is_some();
    let entered: Vec<RoomName> =
        rooms.rooms_of_meeting(meeting).filter(is_inside).cloned().collect();
    tx.ends_login = true;
    for room in entered {
        let leave = ParticipantAction::Leave { reason: LeaveReason::Removed };
        let action =
            RoomAction::Participant { identity: identity.clone(), sid: None, action: leave };
        let _has_left_already = Rooms::apply(tx, RoomCommand { room, action });
    }
    tx.ends_login = false;
}
