//! What the hosts of a live chat decide beside its mutes and bans, which are in its lease: its slow
//! mode, its pinned message, and the names under which muted and banned guests are listed.

mod pins;
#[cfg(test)]
mod tests;

use alloc::{collections::BTreeSet, format, string::String, vec, vec::Vec};
use core::any::Any;

use proto::{
    error::{ErrorCode, NodeError},
    im::{LiveChatAction, LiveChatId, Restriction, id::UserId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Domain, Growth, Table, Transaction, application_sweep::Sweep, check_size};
use state_streams::stream_details;

pub use self::pins::{Pin, Sender, pins};
use crate::{
    domain::ChatChange,
    model::{Answer, ChatAction, ChatEvent, Query, QueryKind},
};

/// The longest pause of slow mode, in seconds.
pub const SLOW_MODE_S_MAX: u32 = 300;
/// The longest name of a guest.
pub const NAME_BYTES_MAX: usize = 256;

/// By chat. Only chats with a lease, and those of streams with details, have a row.
const SLOW_MODES: Table<SlowMode> = Table::of::<ChatModeration>(0);
/// By chat: at most one for each of its mutes and bans.
const NAMES: Table<Vec<GuestName>> = Table::of::<ChatModeration>(1);

/// How often a user may write in a live chat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlowMode {
    pub room: LiveChatId,
    /// Between two messages; 0: slow mode is off.
    pub seconds: u32,
}

/// What a muted or banned guest was called.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestName {
    /// In a call, or of a viewer's pass.
    pub identity: String,
    pub name: String,
}

/// A decision of a live chat's host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChatModerationCommand {
    /// Sets the slow mode of a chat. It ends with the chat, and a stream's when that is turned off.
    SetSlowMode(SlowMode),
    /// Keeps a guest's name for as long as that guest is muted or banned.
    NameGuest { room: LiveChatId, guest: GuestName },
    /// Pins a message in place of an earlier one. The pin ends as a slow mode does.
    Pin(Pin),
    /// Unpins a chat's message.
    Unpin(LiveChatId),
    /// Unpins a sender's deleted message: that of the time `at`, or any for 0.
    UnpinDeleted { room: LiveChatId, sender: Sender, at: u64 },
}

/// A change that the members of a live chat see.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChatModerationEvent {
    /// A slow mode has begun, changed or ended.
    SlowMode(SlowMode),
    /// A message is pinned.
    Pinned(Pin),
    /// A chat has no pinned message any more.
    Unpinned(LiveChatId),
}

/// The domain of slow modes, of pinned messages and of the names of restricted guests.
pub struct ChatModeration;

impl Domain for ChatModeration {
    const TAG: u8 = 63;
    const TRACE_NAME: &'static str = "state::chat_moderation::ChatModeration";
    type Command = ChatModerationCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ChatModerationEvent;

    fn apply(tx: &mut Transaction<'_>, command: ChatModerationCommand) -> Result<(), NodeError> {
        match command {
            ChatModerationCommand::SetSlowMode(mode) => set_slow_mode(tx, mode)?,
            ChatModerationCommand::NameGuest { room, guest } => name_guest(tx, &room, guest)?,
            ChatModerationCommand::Pin(pin) => pins::pin(tx, pin)?,
            ChatModerationCommand::Unpin(room) => pins::unpin(tx, &room),
            ChatModerationCommand::UnpinDeleted { room, sender, at } => {
                pins::unpin_of(tx, &room, &sender, at);
            }
        }
        Ok(())
    }

    fn follow_chat(tx: &mut Transaction<'_>, change: &dyn Any) {
        let change = ChatChange::of(change);
        if let ChatAction::Live { room, action } = &change.command.action {
            prune_names(tx, room);
            // A stream's chat may have no lease when it is turned off, and then makes no event.
            if *action == (LiveChatAction::End { epoch: None }) {
                end_slow_mode(tx, room.as_str());
                pins::unpin(tx, room);
            }
            if let LiveChatAction::Restrict(Restriction { who, guest, out: true, until }) = action
                && *until > tx.at
            {
                pins::unpin_of(tx, room, &Sender { who: who.clone(), guest: *guest }, 0);
            }
        }

        for event in &change.events {
            let ChatEvent::LiveEnded { room, .. } = event else { continue };
            prune_names(tx, room);
            if stream_details::stream_of(room.as_str()).is_none() {
                end_slow_mode(tx, room.as_str());
                pins::unpin(tx, room);
            }
        }
    }

    fn erase(tx: &mut Transaction<'_>, people: &BTreeSet<UserId>, from: &[u8]) -> Option<Vec<u8>> {
        pins::erase(tx, people, from)
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        sweep.remove_owned(
            tx,
            &SLOW_MODES,
            |mode| mode.room.as_str(),
            |tx, _, mode| end_slow_mode(tx, mode.room.as_str()),
        );
        sweep.remove_owned(
            tx,
            &pins::PINS,
            |pin| pin.room.as_str(),
            |tx, _, pin| pins::unpin(tx, &pin.room),
        );
    }
}

impl Growth for ChatModerationCommand {
    fn adds_data(&self) -> bool {
        // Hosts must keep order while the disks are full, and the other tables are small.
        matches!(self, Self::Pin(_))
    }
}

/// The seconds of a chat's slow mode; 0 if it is off.
#[must_use]
pub fn slow_mode_s(rows: &dyn View, room: &LiveChatId) -> u32 {
    SLOW_MODES.get(rows, room.as_str().as_bytes()).map_or(0, |mode| mode.seconds)
}

/// All chats that are in slow mode.
#[must_use]
pub fn slow_modes(rows: &dyn View) -> Vec<SlowMode> {
    SLOW_MODES.list(rows, &[], usize::MAX)
}

/// The mutes and bans that are in force, the oldest first. Each has its guest's name, if known.
#[must_use]
pub fn named_restrictions(
    rows: &dyn View,
    room: &LiveChatId,
    now: LogTime,
) -> Vec<(Restriction, Option<String>)> {
    let names = NAMES.get(rows, room.as_str().as_bytes()).unwrap_or_default();
    let with_name = |restriction: Restriction| {
        let guest = names.iter().find(|guest| guest.is_named_by(&restriction));
        (restriction, guest.map(|guest| guest.name.clone()))
    };
    restrictions(rows, room, now).into_iter().map(with_name).collect()
}

impl GuestName {
    fn is_named_by(&self, restriction: &Restriction) -> bool {
        restriction.guest && restriction.who == self.identity
    }
}

fn set_slow_mode(tx: &mut Transaction<'_>, mode: SlowMode) -> Result<(), NodeError> {
    if mode.seconds > SLOW_MODE_S_MAX {
        let message =
            format!("seconds: this is {}, and may be 0 to {SLOW_MODE_S_MAX}", mode.seconds);
        return Err(NodeError::new(ErrorCode::MalformedRequest, message));
    }
    if mode.seconds == 0 {
        end_slow_mode(tx, mode.room.as_str());
        return Ok(());
    }

    require_chat(tx, &mode.room)?;
    SLOW_MODES.put(tx, mode.room.as_str().as_bytes(), &mode);
    tx.emit::<ChatModeration>(vec![ChatModerationEvent::SlowMode(mode)]);
    Ok(())
}

fn require_chat(tx: &Transaction<'_>, room: &LiveChatId) -> Result<(), NodeError> {
    let exists = match stream_details::stream_of(room.as_str()) {
        Some(stream) => stream_details::details(tx, stream.as_str()).is_some_and(|it| it.has_chat),
        None => state_machine::chat_table::has_live_chat(tx, room),
    };
    if !exists {
        return Err(NodeError::new(ErrorCode::NotFound, "there is no such live chat"));
    }
    Ok(())
}

/// Switches a chat's slow mode off, if it is on.
fn end_slow_mode(tx: &mut Transaction<'_>, room: &str) {
    let Some(mode) = SLOW_MODES.get(tx, room.as_bytes()) else { return };
    SLOW_MODES.remove(tx, room.as_bytes());
    tx.emit::<ChatModeration>(vec![ChatModerationEvent::SlowMode(SlowMode { seconds: 0, ..mode })]);
}

fn name_guest(
    tx: &mut Transaction<'_>,
    room: &LiveChatId,
    guest: GuestName,
) -> Result<(), NodeError> {
    check_size("name", guest.name.len(), NAME_BYTES_MAX)?;
    if !restrictions(tx, room, tx.at).iter().any(|restriction| guest.is_named_by(restriction)) {
        return Err(NodeError::new(ErrorCode::NotFound, "this guest is neither muted nor banned"));
    }

    let key = room.as_str().as_bytes();
    let mut names = NAMES.get(tx, key).unwrap_or_default();
    names.retain(|other| other.identity != guest.identity);
    names.push(guest);
    NAMES.put(tx, key, &names);
    Ok(())
}

/// Removes the names of those whose mute or ban has ended.
fn prune_names(tx: &mut Transaction<'_>, room: &LiveChatId) {
    let key = room.as_str().as_bytes();
    let Some(mut names) = NAMES.get(tx, key) else { return };

    let in_force = restrictions(tx, room, tx.at);
    let count = names.len();
    names.retain(|guest| in_force.iter().any(|restriction| guest.is_named_by(restriction)));
    if names.is_empty() {
        NAMES.remove(tx, key);
    } else if names.len() < count {
        NAMES.put(tx, key, &names);
    }
}

fn restrictions(rows: &dyn View, room: &LiveChatId, now: LogTime) -> Vec<Restriction> {
    let query = Query { viewer: None, kind: QueryKind::LiveChat(room.clone()) };
    let Ok(Answer::LiveChat(Some(lease))) = crate::query(rows, now, &query) else {
        return Vec::new();
    };
    lease.restrictions.into_iter().filter(|restriction| restriction.until > now).collect()
}
