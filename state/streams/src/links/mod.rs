//! Links between rooms: two hosts, each forwarded into the other's room.
//!
//! A forwarding ends with its session, while a link brings back a host who rejoins. It does so by
//! a command of its own, which the leader submits: within the join's transaction, the new session
//! would reach the other room before the departure of the old one.

#[cfg(test)]
mod tests;

use alloc::{
    format,
    string::{String, ToString as _},
    vec::Vec,
};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, ParticipantSid, RoomName},
    room::{
        self, LeaveReason, Participant, RoomSettings,
        command::{ParticipantAction, RoomAction},
        event::EventKind,
    },
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, State, Table, Tick, Transaction,
    rooms::{RoomTransactions, Rooms},
};

/// Most links of one room.
pub const LINKS_OF_ROOM_MAX: usize = 16;
/// A link ends when one of its hosts has been away for this long.
pub const ABSENCE_MAX: Duration = Duration::from_mins(1);
/// Links reviewed in one tick at most.
const REVIEWS_MAX: usize = 64;

/// By id.
const LINKS: Table<Link> = Table::of::<Links>(0);
/// By room: the ids of its links, the oldest first.
const OF_ROOM: Table<Vec<String>> = Table::of::<Links>(1);
/// By id: the links that are to be reviewed, and when.
const REVIEWS: Table<(String, LogTime)> = Table::of::<Links>(2);

/// One end of a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Host {
    /// The room that the host is connected to.
    pub room: RoomName,
    /// The host's identity, in both rooms.
    pub identity: Identity,
}

/// Two hosts who appear in each other's room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// Unique in the cluster.
    pub id: String,
    /// Its ends, in different rooms.
    pub hosts: [Host; 2],
    /// When it was made.
    pub created_at: LogTime,
    /// Why a room refused the other room's host, who had rejoined.
    pub fault: Option<String>,
    /// The sessions of the hosts at the last review.
    sessions: Vec<ParticipantSid>,
    /// Since when a host is away.
    waiting_since: Option<LogTime>,
    /// It ends at its next review.
    is_over: bool,
}

/// A command about a link. Variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkCommand {
    /// Links two hosts who are in their rooms, unless they are linked already.
    Create {
        /// The id of the new link.
        id: String,
        /// Its ends.
        hosts: [Host; 2],
    },
    /// Ends a link.
    End {
        /// One of its rooms.
        room: RoomName,
        id: String,
    },
    /// Forwards hosts who have come back, or ends a link that is over.
    Review { id: String },
}

/// The link domain.
pub struct Links;

impl Domain for Links {
    const TAG: u8 = 24;
    const TRACE_NAME: &'static str = "state::links::Links";
    type Command = LinkCommand;
    /// The link after the command, or as it was last.
    type Output = Link;
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: LinkCommand) -> Result<Link, NodeError> {
        match command {
            LinkCommand::Create { id, hosts } => create(tx, id, hosts),
            LinkCommand::End { room, id } => {
                let link = of_room(tx, &room).into_iter().find(|link| link.id == id);
                Ok(end(tx, link.ok_or_else(not_found)?))
            }
            LinkCommand::Review { id } => {
                let link = LINKS.get(tx, id.as_bytes()).ok_or_else(not_found)?;
                Ok(review(tx, link))
            }
        }
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        let matters = |event: &&room::RoomEvent| {
            matches!(
                event.kind,
                EventKind::ParticipantJoined(_)
                    | EventKind::ParticipantLeft(..)
                    | EventKind::RoomClosed(..)
            )
        };
        let Some(first) = events.iter().find(matters) else { return };

        for mut link in of_room(tx, &first.room) {
            if events.iter().any(|event| link.is_ended_by(&event.kind)) {
                link.is_over = true;
                LINKS.put(tx, link.id.as_bytes(), &link);
            } else if !events.iter().any(|event| link.is_concerned_by(event)) {
                continue;
            }
            let now = tx.at;
            schedule_review(tx, &link, now);
            tx.wake_leader();
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<LinkCommand> {
        let reviews = REVIEWS.list(tick.rows, &[], usize::MAX).into_iter();
        let due = reviews.filter(|(_, at)| *at <= tick.now).take(REVIEWS_MAX);
        due.map(|(id, _)| LinkCommand::Review { id }).collect()
    }
}

impl Growth for LinkCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

impl Host {
    /// The host's own session, if it is in its room.
    fn session<'a>(&self, state: &'a State) -> Option<&'a Participant> {
        state.rooms.participant(&self.room, &self.identity).filter(|who| !who.kind.is_forwarded())
    }

    /// Whether the host's session is forwarded to a room.
    fn is_shown_in(&self, state: &State, room: &RoomName) -> bool {
        let guest = state.rooms.participant(room, &self.identity);
        self.session(state).zip(guest).is_some_and(|(own, guest)| own.sid == guest.sid)
    }

    /// The command that forwards the host to an open room.
    fn forward_to(&self, room: &RoomName) -> room::RoomCommand {
        let action = RoomAction::Forward {
            source: self.room.clone(),
            identity: self.identity.clone(),
            // These two are only for a room that the command opens.
            room_sid: "".into(),
            settings: RoomSettings::default(),
        };
        room::RoomCommand { room: room.clone(), action }
    }
}

impl Link {
    /// Whether each host is in both rooms.
    #[must_use]
    pub fn is_live(&self, state: &State) -> bool {
        self.directions().iter().all(|(host, room)| host.is_shown_in(state, room))
    }

    /// Each host, with the room that it is forwarded to.
    fn directions(&self) -> [(&Host, &RoomName); 2] {
        let [first, second] = &self.hosts;
        [(first, &second.room), (second, &first.room)]
    }

    /// A link must not bring back somebody whom a moderator has removed.
    fn is_ended_by(&self, event: &EventKind) -> bool {
        match event {
            EventKind::RoomClosed(..) => true,
            EventKind::ParticipantLeft(who, LeaveReason::Removed) => {
                self.sessions.contains(&who.sid)
            }
            _ => false,
        }
    }

    fn is_concerned_by(&self, room::RoomEvent { room, kind }: &room::RoomEvent) -> bool {
        let is_host = |who: &Participant| {
            self.hosts.iter().any(|host| host.room == *room && host.identity == who.identity)
        };
        match kind {
            EventKind::ParticipantJoined(who) => is_host(who),
            // Any departure may make way for a host who was refused.
            EventKind::ParticipantLeft(who, _) => {
                self.fault.is_some() || self.sessions.contains(&who.sid)
            }
            _ => false,
        }
    }
}

/// The links of a room, the oldest first.
#[must_use]
pub fn of_room(rows: &dyn View, room: &RoomName) -> Vec<Link> {
    let ids = ids_of(rows, room);
    let links = ids.iter().filter_map(|id| LINKS.get(rows, id.as_bytes()));
    links.filter(|link| !link.is_over).collect()
}

fn ids_of(rows: &dyn View, room: &RoomName) -> Vec<String> {
    OF_ROOM.get(rows, room.as_str().as_bytes()).unwrap_or_default()
}

fn create(tx: &mut Transaction<'_>, id: String, hosts: [Host; 2]) -> Result<Link, NodeError> {
    let [first, second] = &hosts;
    if first.room == second.room {
        return Err(NodeError::new(ErrorCode::MalformedRequest, "peerRoom is the room itself"));
    }
    let is_same = |link: &Link| link.hosts.contains(first) && link.hosts.contains(second);
    if let Some(link) = of_room(tx, &first.room).into_iter().find(is_same) {
        return Ok(link);
    }
    for (host, other) in [(first, second), (second, first)] {
        check_host(tx, host)?;
        if tx.state().is_kept_out(&other.room, &host.identity) {
            let message = format!("a host keeps {} out of the room {}", host.identity, other.room);
            return Err(NodeError::new(ErrorCode::AdmissionDenied, message));
        }
    }

    let forwards = [first.forward_to(&second.room), second.forward_to(&first.room)];
    RoomTransactions::apply(tx, forwards.into())?;

    for host in &hosts {
        let mut ids = ids_of(tx, &host.room);
        ids.push(id.clone());
        OF_ROOM.put(tx, host.room.as_str().as_bytes(), &ids);
    }
    let link = Link {
        id,
        sessions: sessions_of(tx.state(), &hosts),
        hosts,
        created_at: tx.at,
        fault: None,
        waiting_since: None,
        is_over: false,
    };
    LINKS.put(tx, link.id.as_bytes(), &link);
    Ok(link)
}

fn check_host(tx: &Transaction<'_>, Host { room, identity }: &Host) -> Result<(), NodeError> {
    let rooms = &tx.state().rooms;
    if rooms.room(room).is_none() {
        return Err(room::Reject::RoomNotFound { room: room.clone() }.into());
    }
    if rooms.participant(room, identity).is_none() {
        let message = format!("{identity} is not in the room {room}");
        return Err(NodeError::new(ErrorCode::ParticipantNotFound, message));
    }
    if ids_of(tx, room).len() >= LINKS_OF_ROOM_MAX {
        let message = format!("the room {room} has {LINKS_OF_ROOM_MAX} links already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    Ok(())
}

fn sessions_of(state: &State, hosts: &[Host]) -> Vec<ParticipantSid> {
    hosts.iter().filter_map(|host| host.session(state)).map(|who| who.sid.clone()).collect()
}

fn review(tx: &mut Transaction<'_>, mut link: Link) -> Link {
    link.sessions = sessions_of(tx.state(), &link.hosts);
    let is_waiting = link.sessions.len() < link.hosts.len();
    link.waiting_since = is_waiting.then_some(link.waiting_since.unwrap_or(tx.at));
    let ends_at = link.waiting_since.map(|since| since + ABSENCE_MAX);
    // A host may have been put out of the other room while it was away.
    let is_unwelcome =
        link.directions().iter().any(|(host, room)| tx.state().is_kept_out(room, &host.identity));
    if link.is_over || is_unwelcome || ends_at.is_some_and(|ends_at| ends_at <= tx.at) {
        return end(tx, link);
    }

    let mut fault = None;
    for (host, room) in link.directions() {
        let is_missing = host.session(tx.state()).is_some() && !host.is_shown_in(tx.state(), room);
        if is_missing && let Err(reject) = Rooms::apply(tx, host.forward_to(room)) {
            fault = Some(reject.to_string());
        }
    }
    link.fault = fault;

    LINKS.put(tx, link.id.as_bytes(), &link);
    match ends_at {
        Some(ends_at) => schedule_review(tx, &link, ends_at),
        None => REVIEWS.remove(tx, link.id.as_bytes()),
    }
    link
}

fn schedule_review(tx: &mut Transaction<'_>, link: &Link, at: LogTime) {
    REVIEWS.put(tx, link.id.as_bytes(), &(link.id.clone(), at));
}

/// Forgets a link, and takes each host out of the other room unless another link shows it there.
fn end(tx: &mut Transaction<'_>, link: Link) -> Link {
    LINKS.remove(tx, link.id.as_bytes());
    REVIEWS.remove(tx, link.id.as_bytes());
    for Host { room, .. } in &link.hosts {
        let mut ids = ids_of(tx, room);
        ids.retain(|id| *id != link.id);
        OF_ROOM.put_or_remove(tx, room.as_str().as_bytes(), &ids);
    }

    for (host, room) in link.directions() {
        let is_wanted = of_room(tx, room).iter().any(|other| other.hosts.contains(host));
        if is_wanted || !host.is_shown_in(tx.state(), room) {
            continue;
        }
        let leave = ParticipantAction::Leave { reason: LeaveReason::Removed };
        let identity = host.identity.clone();
        let action = RoomAction::Participant { identity, sid: None, action: leave };
        // Never rejected: the host is there.
        let _ = Rooms::apply(tx, room::RoomCommand { room: room.clone(), action });
    }
    link
}

fn not_found() -> NodeError {
    NodeError::new(ErrorCode::NotFound, "the room has no such link")
}
