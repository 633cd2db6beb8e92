//! The room domain. Its rules are in the crate `state-rooms`.

use alloc::{collections::BTreeMap, string::String, vec, vec::Vec};

use proto::{
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    level::Rule,
    room::{
        self, LeaveReason, Participant, ParticipantState, Reject, RoomCommand,
        command::{ParticipantAction, RoomAction},
        event::EventKind,
    },
    store::{Direction, ScanControl, View},
};
use serde::Serialize;

use crate::{
    Domain, Tick, Transaction,
    application_limits::Demand,
    application_sweep::{SWEPT_ROWS_MAX, Sweep, first_text},
    egress_empty_rooms, hosting, moved_participants, outbox,
    snapshot::{self, MEMBER, REVOKED, ROOM, ROOM_HEAD},
};

/// Rooms closed in one tick at most, so that a flood of expiries does not hold up calls.
const EXPIRIES_MAX: usize = 64;

/// Rooms, participants and tracks.
pub struct Rooms;

/// What the nodes that host participants act on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoomDomainEvent {
    /// The events of one command in one room.
    Changed(Vec<room::RoomEvent>),
    /// An egress of the room changed: participants see whether they are watched.
    EgressChanged(RoomName),
    /// Tokens for a meeting may have ended, or give something else now.
    RightsChanged {
        /// Its main room.
        meeting: RoomName,
        /// Whose tokens; `None`: anybody's.
        bearer: Option<Identity>,
    },
    /// The ingress of this participant was changed or deleted: it must leave.
    Dismissed(ParticipantSid),
    /// A data message for every participant of a room; see [`announce`].
    Announced {
        room: RoomName,
        /// The event's name.
        event: &'static str,
        /// Its subject, as JSON.
        json: String,
    },
    /// A moderator has muted a track that was muted already. Its owner may be about to unmute it
    /// unasked, as a telephone does after a hold.
    MutedAgain { owner: ParticipantSid, track: TrackSid },
}

impl Domain for Rooms {
    const TAG: u8 = 0;
    const TRACE_NAME: &'static str = "state::rooms::Rooms";
    type Command = RoomCommand;
    type Output = ();
    type Reject = Reject;
    type Event = RoomDomainEvent;

    fn apply(tx: &mut Transaction<'_>, mut command: RoomCommand) -> Result<(), Reject> {
        let (at, level) = (snapshot::advance(tx), tx.level);
        check_not_ended(tx, &command)?;
        check_rules(tx, &command)?;
        check_forwarded(tx, &command)?;
        check_application(tx, &command)?;
        if is_stale_expiry(tx, &command) {
            return Ok(());
        }

        hosting::keep_given_name(tx, &mut command);
        tx.connecting = connecting(tx, &command);
        let mut events = tx.state_mut().rooms.apply_at_level(at, level, &command)?;
        // This precedes the followers, whose own room commands would replace the noted changes.
        if level.has(Rule::MemberRows) {
            write_changes(tx);
        }

        if events.is_empty()
            && let Some(event) = muted_again(tx, &command)
        {
            tx.emit::<Self>(vec![event]);
        }

        let in_destinations =
            events.split_off(events.partition_point(|event| event.room == command.room));
        let of_outer_command =
            core::mem::replace(&mut tx.sets_permission, sets_permission(&command));
        commit(tx, &command.room, events);
        tx.sets_permission = of_outer_command;
        for events in in_destinations.chunk_by(|a, b| a.room == b.room) {
            if let Some(first) = events.first() {
                commit(tx, &first.room, events.to_vec());
            }
        }
        Ok(())
    }

    fn due(tick: &Tick<'_>) -> Vec<RoomCommand> {
        let rooms = &tick.state.rooms;
        let due = rooms.due(tick.now, tick.level);
        let due = due
            .filter(|room| !tick.state.admissions.keeps_open(room, rooms, tick.now, tick.level))
            .filter(|room| !egress_empty_rooms::keeps_open(tick, room))
            .take(EXPIRIES_MAX);
        let command = |room: &RoomName, action| RoomCommand { room: room.clone(), action };
        let mut commands: Vec<_> = due.map(|room| command(room, RoomAction::Expire)).collect();
        for room in shut_out_rooms(tick).take(EXPIRIES_MAX) {
            commands.push(command(room, RoomAction::Close));
        }
        commands
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        for prefix in [ROOM, ROOM_HEAD] {
            sweep.visit_bytes(tx, prefix, &mut |tx, key, _| {
                let room = RoomName::from(first_text(key));
                if !application.owns(room.as_str()) {
                    return 0;
                }
                let _is_open = Self::apply(tx, RoomCommand { room, action: RoomAction::Close });
                // A room can be large, so it is the last thing that this command removes.
                SWEPT_ROWS_MAX
            });
        }

        sweep.visit_bytes(tx, REVOKED, &mut |tx, key, _| {
            let room = first_text(key);
            if !application.owns(room) {
                return 0;
            }
            let identity = first_text(key.get(room.len() + 1..).unwrap_or_default());
            tx.state_mut().rooms.forget_revocation(room.into(), identity.into());
            tx.set_row(REVOKED, key, None);
            1
        });
    }
}

/// Several room commands that take effect together or not at all, such as the two halves of a move.
/// Their events are those of [`Rooms`].
pub struct RoomTransactions;

impl Domain for RoomTransactions {
    const TAG: u8 = 6;
    const TRACE_NAME: &'static str = "state::rooms::RoomTransactions";
    type Command = Vec<RoomCommand>;
    type Output = ();
    type Reject = Reject;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, mut commands: Vec<RoomCommand>) -> Result<(), Reject> {
        let moved = refresh_moved(tx, &mut commands);
        if let (Some(_), [from, to]) = (&moved, commands.as_mut_slice()) {
            if let RoomAction::Join { participant, .. } = &mut to.action {
                screen_arrival(tx, &from.room, &to.room, participant)?;
            }
            tx.stays_in_application =
                tx.state().applications.have_same_owner(from.room.as_str(), to.room.as_str());
        }

        let mut trial = tx.state().rooms.clone();
        for command in &commands {
            check_application(tx, command)?;
            check_not_ended(tx, command)?;
            check_forwarded(tx, command)?;
            trial.apply_at_level(snapshot::now(tx), tx.level, command)?;
        }
        if let Some(sid) = moved {
            moved_participants::note(tx, &sid);
        }
        commands.into_iter().try_for_each(|command| Rooms::apply(tx, command))
    }
}

/// Lets a moved participant arrive as it is now. The move has a copy from the time of its proposal,
/// which lacks the changes that have reached the log since. Returns its new sid.
fn refresh_moved(tx: &Transaction<'_>, commands: &mut [RoomCommand]) -> Option<ParticipantSid> {
    if tx.level.has(Rule::TrackedMoves)
        && let [departure, arrival] = commands
        && let RoomAction::Participant { identity, action, .. } = &departure.action
        && matches!(action, ParticipantAction::Leave { reason: LeaveReason::Moved })
        && let RoomAction::Join { participant, .. } = &mut arrival.action
        && let Some(present) = tx.state().rooms.participant(&departure.room, identity)
    {
        let (sid, publications) = (participant.sid.clone(), BTreeMap::new());
        **participant = Participant { sid, publications, ..present.clone() };
        return Some(participant.sid.clone());
    }
    None
}

/// A move or a forwarding brings no token that the destination could judge, so the domains do that.
fn screen_arrival(
    tx: &Transaction<'_>,
    source: &RoomName,
    destination: &RoomName,
    who: &mut Participant,
) -> Result<(), Reject> {
    if !tx.level.has(Rule::ScreenedArrivals) || source.shares_meeting_with(destination) {
        return Ok(());
    }
    tx.domains.iter().try_for_each(|domain| (domain.screen_arrival)(tx, destination, who))
}

fn check_forwarded(tx: &Transaction<'_>, command: &RoomCommand) -> Result<(), Reject> {
    let RoomAction::Forward { source, identity, .. } = &command.action else { return Ok(()) };
    let Some(original) = tx.state().rooms.participant(source, identity) else { return Ok(()) };
    screen_arrival(tx, source, &command.room, &mut original.clone())
}

/// Keeps a breakout room closed once it has ended: no host could reach whoever got in.
///
/// The command that ends a breakout room closes it. So one that is unlisted and open dates from
/// before [`Rule::BreakoutsEndForGood`], may be a back end's own, and goes on until it closes.
///
/// # Errors
/// The command would open a breakout room that no meeting lists.
pub fn check_not_ended(tx: &Transaction<'_>, command: &RoomCommand) -> Result<(), Reject> {
    let RoomCommand { room, action } = command;
    let may_open = matches!(
        action,
        RoomAction::Create { .. } | RoomAction::Join { .. } | RoomAction::Forward { .. }
    );
    if may_open
        && tx.level.has(Rule::BreakoutsEndForGood)
        && tx.state().admissions.is_ended_breakout(room)
        && tx.state().rooms.room(room).is_none()
    {
        return Err(Reject::RoomNotFound { room: room.clone() });
    }
    Ok(())
}

/// Refuses a shared screen that was announced before a rule forbade it, or that comes with a move.
fn check_rules(tx: &Transaction<'_>, command: &RoomCommand) -> Result<(), Reject> {
    if let RoomAction::Participant { identity, action, .. } = &command.action
        && let ParticipantAction::Publish { publication }
        | ParticipantAction::PublishWithTrailers { publication, .. } = action
        && !tx.state().rules_allow_source(&command.room, identity, publication.source)
    {
        return Err(Reject::PublishNotPermitted { publish: publication.source });
    }
    Ok(())
}

fn check_application(tx: &Transaction<'_>, command: &RoomCommand) -> Result<(), Reject> {
    let demand = match &command.action {
        RoomAction::Join { participant, .. } if !tx.stays_in_application => {
            Demand::Join(&participant.identity, participant.kind)
        }
        RoomAction::Join { .. } | RoomAction::Create { .. } | RoomAction::Forward { .. } => {
            Demand::Unmetered
        }
        _ => return Ok(()),
    };
    tx.state().permit(command.room.as_str(), demand, tx.at)?;
    Ok(())
}

/// The open rooms of applications that are suspended or deleted.
fn shut_out_rooms<'a>(tick: &Tick<'a>) -> impl Iterator<Item = &'a RoomName> + use<'a> {
    let state = tick.state;
    let rooms = state.applications.has_shut_out().then(|| state.rooms.names_with(""));
    rooms.into_iter().flatten().filter(|room| state.applications.is_shut_out(room.as_str()))
}

/// Whether another room of its meeting has come into use since the leader found a room due.
fn is_stale_expiry(tx: &Transaction<'_>, command: &RoomCommand) -> bool {
    matches!(command.action, RoomAction::Expire)
        && tx.level.has(Rule::BreakoutsStayOpen)
        && tx.state().admissions.keeps_open(&command.room, &tx.state().rooms, tx.at, tx.level)
}

/// Announces a domain's event about a room: to its participants as a data message with the topic
/// `stoa.EVENT`, and to back ends as the webhook `EVENT` with the subject under `field`.
pub fn announce(
    tx: &mut Transaction<'_>,
    room: &RoomName,
    event: &'static str,
    field: &'static str,
    subject: &impl Serialize,
) {
    // Only a map with keys that are no texts fails, on every node alike.
    let json = serde_json::to_string(subject).unwrap_or_else(|_| "null".into());
    outbox::on_announcement(tx, room, event, field, &json);
    tx.emit::<Rooms>(vec![RoomDomainEvent::Announced { room: room.clone(), event, json }]);
}

/// Writes the rows of the rooms and members that the last command changed.
fn write_changes(tx: &mut Transaction<'_>) {
    let rooms = tx.state().rooms.clone();
    for room in rooms.changed_rooms() {
        let name = room.as_str().as_bytes();
        let members_prefix = [MEMBER, name, &[0xff]].concat();

        // The rows say which layout a room has, so a restart makes no difference.
        let members: Vec<&Identity> = if tx.get(&[ROOM, name].concat()).is_some() {
            tx.set_row(ROOM, name, None);
            rooms.participants(room).map(|who| &who.identity).collect()
        } else {
            rooms.changed_members(room).collect()
        };
        for identity in members {
            let row = rooms.member_row(room, identity);
            tx.set_row(&members_prefix, identity.as_str().as_bytes(), row);
        }

        let head = rooms.head_row(room);
        if head.is_none() {
            remove_rows(tx, &members_prefix);
        }
        tx.set_row(ROOM_HEAD, name, head);
    }
}

fn remove_rows(tx: &mut Transaction<'_>, prefix: &[u8]) {
    let mut keys: Vec<Vec<u8>> = Vec::new();
    tx.scan_prefix(prefix, Direction::Up, &mut |key, _| {
        keys.push(key.to_vec());
        ScanControl::Continue
    });
    keys.into_iter().for_each(|key| tx.batch.remove(key));
}

/// Writes the other rows that a command changed in one room, and passes that room's events on.
fn commit(tx: &mut Transaction<'_>, room: &RoomName, events: Vec<room::RoomEvent>) {
    if !tx.level.has(Rule::MemberRows) {
        tx.set_row(ROOM, room.as_str().as_bytes(), tx.state().rooms.row(room));
    }
    write_revocations(tx, &events);
    for domain in tx.domains {
        (domain.follow)(tx, &events);
    }
    tx.emit::<Rooms>(vec![RoomDomainEvent::Changed(events)]);
}

/// The event for a command that has changed nothing, if it is a moderator's mute. A participant's
/// own commands name their session.
fn muted_again(tx: &Transaction<'_>, command: &RoomCommand) -> Option<RoomDomainEvent> {
    let RoomAction::Participant { identity, sid: None, action } = &command.action else {
        return None;
    };
    let ParticipantAction::SetMuted { track, muted: true } = action else { return None };
    let owner = tx.state().rooms.participant(&command.room, identity)?.sid.clone();
    let event = RoomDomainEvent::MutedAgain { owner, track: track.clone() };
    tx.level.has(Rule::Telephone).then_some(event)
}

const fn sets_permission(command: &RoomCommand) -> bool {
    matches!(
        command.action,
        RoomAction::Participant { action: ParticipantAction::SetPermission { .. }, .. }
    )
}

/// The participants without media whom a command may remove. The event of a departure does not say
/// how far the connection had come, so this is read before the command.
fn connecting(tx: &Transaction<'_>, command: &RoomCommand) -> Vec<ParticipantSid> {
    if !tx.level.has(Rule::AbortedWebhook) {
        return Vec::new();
    }

    let rooms = &tx.state().rooms;
    let sid_if_connecting =
        |who: &Participant| (who.state == ParticipantState::Joined).then(|| who.sid.clone());
    let identity = match &command.action {
        RoomAction::Join { participant, .. } => &participant.identity,
        RoomAction::Participant { identity, .. } => identity,
        RoomAction::Close | RoomAction::Expire | RoomAction::Lose { .. } => {
            return rooms.participants(&command.room).filter_map(sid_if_connecting).collect();
        }
        RoomAction::Create { .. }
        | RoomAction::SetMetadata { .. }
        | RoomAction::SetPlayoutDelay { .. }
        | RoomAction::Forward { .. }
        | RoomAction::Revoke { .. } => return Vec::new(),
    };
    rooms.participant(&command.room, identity).and_then(sid_if_connecting).into_iter().collect()
}

fn write_revocations(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
    for event in events {
        let (room, identity) = match &event.kind {
            EventKind::TokensRevoked(identity) => (&event.room, identity),
            EventKind::RevocationEnded(room, identity) => (room, identity),
            _ => continue,
        };
        let name = [room.as_str().as_bytes(), identity.as_str().as_bytes()].join(&0xff);
        tx.set_row(REVOKED, &name, tx.state().rooms.revocation_row(room, identity));
    }
}
