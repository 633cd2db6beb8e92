//! Rooms that accounts own. Such a room has a title, a short link and a schedule, and keeps its
//! admission settings, its board and its recordings until it is deleted. The same accounts own
//! streams, and hand out recordings by links.
//!
//! Codemap: `model` rows and commands; `rows` tables and queries; `owners` who may own, and what
//! ends with that; `recordings` those that hosts have started; `streams`;
//! `recording_links`; `restore` what an older backup must not bring back; this file a room's life.

mod model;
mod owners;
mod recording_links;
mod recordings;
mod restore;
mod rows;
mod streams;
#[cfg(test)]
mod tests;

use alloc::{format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    egress::Egress,
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    im::UserId,
    level::Rule,
    room::{self, event::EventKind},
    store::View,
};
use state_machine::{
    Domain, Growth, Tick, Transaction, application_sweep::Sweep, chat_table::AccountEvent, endings,
    endings::Thing, hosting, hosting::MeetingRules, owned_room_table, standing_table,
};
pub use state_machine::{
    owned_room_table::{OwnerPolicy, Ownership, ROOMS_OF_ACCOUNT_MAX},
    standing_table::login_identity,
};

pub use self::{
    model::{
        LinkCode, NewRoom, OwnedRoom, OwnedRoomAction, OwnedRoomCommand, OwnedRoomEvent,
        OwnedRoomOutput, Schedule,
    },
    owners::may_own,
    recording_links::{
        LinkLimits, OwnedSource, RecordingLink, no_such_recording, recording_link,
        recording_link_of_code,
    },
    recordings::{
        DiscardedRecording, HostedRecording, RECORDING_ARRIVES_WITHIN, RECORDINGS_OF_ROOM_MAX,
        discarded_recordings, recording, recordings,
    },
    rows::{get, is_marked, of_code, of_owner, page},
    streams::{
        DeletedStream, NewStream, OWNED_STREAMS_MAX, OwnedStream, OwnedStreamAction,
        OwnedStreamCommand, STREAMS_OF_ACCOUNT_MAX, SecretLink, deleted_streams, no_such_stream,
        open_stream, stream, stream_count, stream_of_code, streams, streams_of_owner,
    },
};
use crate::{
    admissions::{AdmissionAction, AdmissionCommand, Admissions},
    board,
};

/// Most owned rooms. Each takes one of the cluster's admission records.
pub const OWNED_ROOMS_MAX: usize = 50_000;
/// The longest title, in characters.
pub const TITLE_CHARS_MAX: usize = 100;
/// The longest text of a schedule. The routes check what it says.
const SCHEDULE_TEXT_BYTES_MAX: usize = 64;

/// The domain of owned rooms.
pub struct OwnedRooms;

impl Domain for OwnedRooms {
    const TAG: u8 = owned_room_table::TAG;
    const TRACE_NAME: &'static str = "state::owned_rooms::OwnedRooms";
    type Command = OwnedRoomCommand;
    type Output = OwnedRoomOutput;
    type Reject = NodeError;
    type Event = OwnedRoomEvent;

    fn apply(
        tx: &mut Transaction<'_>,
        command: OwnedRoomCommand,
    ) -> Result<OwnedRoomOutput, NodeError> {
        let mut concerned = None;
        match command {
            OwnedRoomCommand::Create(new) => concerned = Some(create(tx, new)?),
            OwnedRoomCommand::Change { room, user, action } => {
                change(tx, &room, user.as_ref(), action)?;
                concerned = Some(room);
            }
            OwnedRoomCommand::Mark { user, is_marked } => owners::mark(tx, &user, is_marked)?,
            OwnedRoomCommand::SetPolicy(policy) => owners::set_policy(tx, policy),
            OwnedRoomCommand::ApplyPolicy => owners::apply_policy(tx),
            OwnedRoomCommand::RecordingDeleted { due_at, egress } => {
                recordings::note_deleted(tx, due_at, &egress);
            }
            OwnedRoomCommand::WithSpareCode(spare, command) => {
                return apply_with_spare_code(tx, spare, *command);
            }
            OwnedRoomCommand::Stream(command) => streams::apply(tx, command)?,
            OwnedRoomCommand::ShareRecording(link) => recording_links::share(tx, link)?,
            OwnedRoomCommand::RevokeRecordingLink { owner, recording } => {
                recording_links::revoke(tx, &owner, &recording)?;
            }
        }
        Ok(OwnedRoomOutput { room: concerned, seen: tx.state().standings.last_ending() })
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        for event in events.iter().filter(|event| matches!(event.kind, EventKind::RoomClosed(..))) {
            if tx.level.has(Rule::OwnedRooms) && !tx.state().is_owned(&event.room) {
                recordings::forget_all(tx, &event.room);
            }
        }
    }

    fn follow_accounts(tx: &mut Transaction<'_>, events: &[AccountEvent]) {
        if tx.level.has(Rule::OwnedRooms) {
            owners::follow_accounts(tx, events);
        }
    }

    fn follow_egress(tx: &mut Transaction<'_>, egress: &Egress) {
        if tx.level.has(Rule::OwnedRooms) {
            recordings::follow_egress(tx, egress);
        }
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        restore::needs_row(key)
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        restore::repeat(tx, later)
    }

    fn follow_ending(tx: &mut Transaction<'_>, thing: &Thing) {
        match thing {
            Thing::ShortLink(room) => take_spare_code(tx, room),
            Thing::RecordingLink(recording) => recording_links::remove(tx, recording),
            _ => streams::follow_ending(tx, thing),
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<OwnedRoomCommand> {
        let is_pending =
            tick.state.owned_rooms.count() > 0 && rows::POLICY_CURSOR.get(tick.rows, &[]).is_some();
        if is_pending { vec![OwnedRoomCommand::ApplyPolicy] } else { Vec::new() }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        // The rooms and streams go with their owners.
        recordings::sweep(tx, sweep);
        streams::sweep(tx, sweep);
    }
}

impl Growth for OwnedRoomCommand {
    fn adds_data(&self) -> bool {
        matches!(self, Self::Create(_) | Self::Stream(OwnedStreamCommand::Create(_)))
            || matches!(self, Self::WithSpareCode(_, command) if command.adds_data())
    }
}

/// An owner's identity in calls. As in the call of a conversation it is the user's id, by which
/// the history is exported and erased, and shares are counted.
#[must_use]
pub fn owner_identity(owner: &UserId) -> Identity {
    owner.as_str().into()
}

/// The source, in a token's lineage, that stands for a room's short link.
#[must_use]
pub fn short_link_identity() -> Identity {
    "stoa:short-link".into()
}

/// The refusal of a room that does not exist, or is another account's.
#[must_use]
pub fn no_such_room() -> NodeError {
    NodeError::new(ErrorCode::RoomNotFound, "there is no such owned room")
}

fn create(tx: &mut Transaction<'_>, new: NewRoom) -> Result<RoomName, NodeError> {
    let NewRoom { owner, name_bits, code, title, request } = new;
    let prefix = tx.state().applications.prefix_of(owner.as_str());
    let name = owned_room_table::room_name(&prefix, name_bits);
    owners::check_may_own(tx, &owner)?;

    let own = of_owner(tx, &owner);
    let is_same =
        |own: &&OwnedRoom| own.room == name || (request.is_some() && own.request == request);
    if let Some(earlier) = own.iter().find(is_same) {
        return Ok(earlier.room.clone());
    }
    check_title(&title)?;
    check_code_is_free(tx, code)?;
    check_account_has_space(tx, &owner)?;
    if tx.state().owned_rooms.count() >= OWNED_ROOMS_MAX {
        let message = format!("the cluster has {OWNED_ROOMS_MAX} owned rooms already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    change_admission(tx, &name, AdmissionAction::Set { locked: None, waiting_room: Some(true) })?;
    let room = OwnedRoom {
        room: name.clone(),
        code,
        schedule: None,
        created_at: tx.at,
        revision: 0,
        request,
        logins: Vec::new(),
    };
    rows::insert(tx, &owner, &room);
    let ownership = Ownership {
        room: room.room,
        owner,
        title,
        is_suspended: false,
        ended_at: None,
        meeting_number: 1,
    };
    owned_room_table::save(tx, ownership);
    Ok(name)
}

fn change(
    tx: &mut Transaction<'_>,
    name: &RoomName,
    user: Option<&UserId>,
    action: OwnedRoomAction,
) -> Result<(), NodeError> {
    let ownership = tx.state().owned_rooms.get(name.as_str());
    let ownership = ownership.filter(|own| user.is_none_or(|user| *user == own.owner)).cloned();
    let (ownership, room) = ownership.zip(get(tx, name)).ok_or_else(no_such_room)?;
    let revision = room.revision.saturating_add(1);

    match action {
        OwnedRoomAction::Rename(title) if title != ownership.title => {
            check_title(&title)?;
            rows::save(tx, &OwnedRoom { revision, ..room });
            owned_room_table::save(tx, Ownership { title, ..ownership });
        }
        OwnedRoomAction::Schedule(schedule) if schedule != room.schedule => {
            schedule.as_ref().map_or(Ok(()), check_schedule)?;
            rows::save(tx, &OwnedRoom { schedule, revision, ..room });
        }
        OwnedRoomAction::ReplaceLink(code) if code != room.code => {
            check_code_is_free(tx, code)?;
            end_short_link(tx, name)?;
            rows::erase(tx, &ownership.owner, &room);
            rows::insert(tx, &ownership.owner, &OwnedRoom { code, revision, ..room });
        }
        OwnedRoomAction::Transfer(to) if to != ownership.owner => {
            owners::check_transfer(tx, user, &ownership.owner, &to)?;
            transfer(tx, ownership, room, to)?;
        }
        OwnedRoomAction::Rename(_)
        | OwnedRoomAction::Schedule(_)
        | OwnedRoomAction::ReplaceLink(_)
        | OwnedRoomAction::Transfer(_) => {}
        OwnedRoomAction::Host(login) => owners::note_host(tx, &ownership.owner, room, login)?,
        OwnedRoomAction::DiscardRecording(egress) => recordings::discard(tx, name, &egress)?,
        OwnedRoomAction::Delete => delete(tx, &ownership.owner, &room),
    }
    Ok(())
}

/// The meeting ends, because the former owner may be in it as another host, by a link of their own.
fn transfer(
    tx: &mut Transaction<'_>,
    ownership: Ownership,
    room: OwnedRoom,
    to: UserId,
) -> Result<(), NodeError> {
    let name = room.room.clone();
    check_account_has_space(tx, &to)?;
    board::check_fits_account(tx, &name, &to)?;

    rows::change_owner(tx, &name, &ownership.owner, &to);
    rows::save(tx, &OwnedRoom { request: None, logins: Vec::new(), ..room });
    recording_links::transfer_all_of(tx, name.as_str(), &to);

    let ended_at = Some(standing_table::next_ending(tx));
    owned_room_table::save(tx, Ownership { owner: to, is_suspended: false, ended_at, ..ownership });
    owners::end_meeting(tx, &name);
    Ok(())
}

fn apply_with_spare_code(
    tx: &mut Transaction<'_>,
    spare: LinkCode,
    command: OwnedRoomCommand,
) -> Result<OwnedRoomOutput, NodeError> {
    let (OwnedRoomCommand::Create(NewRoom { code, .. })
    | OwnedRoomCommand::Change { action: OwnedRoomAction::ReplaceLink(code), .. }) = command
    else {
        return Err(NodeError::new(ErrorCode::Internal, "the command makes no short link"));
    };
    let output = OwnedRooms::apply(tx, command)?;

    // A repeated request finds the room of the first, with another code.
    if let Some(room) = of_code(tx, code) {
        rows::SPARE_CODES.put(tx, room.as_str().as_bytes(), &spare);
        endings::note(tx, &Thing::ShortLink(room));
    }
    Ok(output)
}

/// Replaces a short link whose maker has ended.
fn take_spare_code(tx: &mut Transaction<'_>, name: &RoomName) {
    let owner = tx.state().owned_rooms.get(name.as_str()).map(|own| own.owner.clone());
    let spare = rows::SPARE_CODES.get(tx, name.as_str().as_bytes());
    let (Some(owner), Some(spare), Some(room)) = (owner, spare, get(tx, name)) else { return };

    // The code must go even then. The tokens that it has given last six hours at most.
    let _remembers_too_many = end_short_link(tx, name);
    set_code(tx, &owner, room, spare);
}

/// Gives a room this code, or the next free one if another room has drawn it.
fn set_code(tx: &mut Transaction<'_>, owner: &UserId, room: OwnedRoom, mut code: LinkCode) {
    rows::erase(tx, owner, &room);
    while of_code(tx, code).is_some() {
        code = code.next();
    }
    let revision = room.revision.saturating_add(1);
    rows::insert(tx, owner, &OwnedRoom { code, revision, ..room });
}

fn end_short_link(tx: &mut Transaction<'_>, room: &RoomName) -> Result<(), NodeError> {
    let link = short_link_identity();
    if !tx.state().standings.has_capacity(room, &link, standing_table::StandingTier::Removal) {
        let message = "the meeting, or the cluster, remembers too many people to end the old link";
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    standing_table::end(tx, room, &link);
    crate::admissions::withdraw_guests(tx, room);
    Ok(())
}

fn delete(tx: &mut Transaction<'_>, owner: &UserId, room: &OwnedRoom) {
    let name = &room.room;
    recordings::discard_all(tx, name);
    rows::erase(tx, owner, room);
    owned_room_table::erase(tx, name);

    owners::end_meeting(tx, name);
    board::delete(tx, name);
    // Rules would keep its admission record for a month, and one account could use up all of those.
    hosting::save_rules(tx, name, MeetingRules::default());
    hosting::save_phase(tx, name, None);
    let no_waiting_room = AdmissionAction::Set { locked: None, waiting_room: Some(false) };
    let _had_no_record = change_admission(tx, name, no_waiting_room);
    // Its tokens are void by its name. Otherwise one account could use up all standings.
    let logins = owners::ended_logins(tx, name);
    for identity in logins.into_iter().chain([owner_identity(owner), short_link_identity()]) {
        standing_table::keep_only_for(tx, name, &identity, Duration::ZERO);
    }
}

fn change_admission(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    action: AdmissionAction,
) -> Result<(), NodeError> {
    Admissions::apply(tx, AdmissionCommand { room: room.clone(), action })
}

fn check_account_has_space(tx: &Transaction<'_>, owner: &UserId) -> Result<(), NodeError> {
    if owned_room_table::names_of_owner(tx, owner).len() < ROOMS_OF_ACCOUNT_MAX {
        return Ok(());
    }
    let message = format!("the account owns {ROOMS_OF_ACCOUNT_MAX} rooms already");
    Err(NodeError::new(ErrorCode::TooMany, message))
}

fn check_title(title: &str) -> Result<(), NodeError> {
    let characters = title.chars().count();
    if (1..=TITLE_CHARS_MAX).contains(&characters) {
        return Ok(());
    }
    let message = format!("title has {characters} characters, and may have 1 to {TITLE_CHARS_MAX}");
    Err(NodeError::new(ErrorCode::FieldLength, message))
}

fn check_schedule(schedule: &Schedule) -> Result<(), NodeError> {
    let is_short = |text: &String| text.len() <= SCHEDULE_TEXT_BYTES_MAX;
    if is_short(&schedule.start) && is_short(&schedule.time_zone) {
        return Ok(());
    }
    let message = format!("start and timeZone may have {SCHEDULE_TEXT_BYTES_MAX} bytes");
    Err(NodeError::new(ErrorCode::FieldLength, message))
}

fn check_code_is_free(tx: &Transaction<'_>, code: LinkCode) -> Result<(), NodeError> {
    if of_code(tx, code).is_some() { Err(code_is_taken()) } else { Ok(()) }
}

fn code_is_taken() -> NodeError {
    NodeError::new(ErrorCode::RoomExists, "another link has the code that was drawn; try again")
}
