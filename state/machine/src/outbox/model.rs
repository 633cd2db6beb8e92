//! Webhooks and their receivers, and the commands and events of the outbox.

use alloc::{boxed::Box, format, string::String, sync::Arc, vec::Vec};

use proto::{
    egress::Egress,
    id::{ApplicationName, RoomName, RoomSid},
    ingress::{Ingress, IngressSession},
    room::{self, LeaveReason, Participant, Publication, Room},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::jobs::{JobId, JobKind};

/// Names a receiver by a hash of its URL, which may hold a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ReceiverId(pub u64);

impl ReceiverId {
    /// Its job, which exists exactly while it is registered.
    #[must_use]
    pub fn job(self) -> JobId {
        JobId::of::<Delivery>(&format!("{:016x}", self.0))
    }
}

/// The job of delivering to one receiver. It never finishes.
pub struct Delivery;

impl JobKind for Delivery {
    const KIND: &'static str = "webhook";
    type Spec = ReceiverId;
    /// Which events the receiver does not get at the moment: an archive that fails says so, and a
    /// URL with events that are set aside.
    type Checkpoint = Option<String>;
    type Output = ();
}

/// An event as every attempt sends it to every receiver. Its encoding is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Webhook {
    /// Lets a receiver recognise a repetition.
    pub id: u64,
    /// When it happened.
    pub created_at: LogTime,
    /// What happened.
    pub payload: Payload,
}

impl Webhook {
    /// Its id as its receivers see it.
    #[must_use]
    pub fn event_id(&self) -> String {
        format!("EV_{:016x}", self.id)
    }

    /// The length of its encoding.
    #[must_use]
    pub fn bytes(&self) -> usize {
        let size = postcard::ser_flavors::Size::default();
        postcard::serialize_with_flavor(self, size).unwrap_or_default()
    }
}

/// The contents of a webhook.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Payload {
    /// The event's name.
    pub event: String,
    /// The room, or the stream without one, among whose events it keeps its place.
    pub queue: RoomName,
    /// The fields that LiveKit defines.
    pub subject: Subject,
    /// Further fields: names, and values as JSON.
    pub fields: Vec<(String, String)>,
}

/// What a webhook is about, as it was at the time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Subject {
    /// Only its further fields.
    None,
    /// A room, or something in it.
    Room {
        room: Room,
        participant: Option<Box<Participant>>,
        /// Why the participant left.
        reason: Option<LeaveReason>,
        track: Option<Box<Publication>>,
    },
    /// A room that is not open.
    RoomName(RoomName),
    /// An egress, without stream keys.
    Egress(Box<Egress>),
    /// An ingress, without its stream key.
    Ingress(Box<Ingress>),
    /// An egress with the room that it began in. Needs `Rule::EgressRoomSid`.
    EgressInRoom(Box<Egress>, RoomSid),
    /// An ingress with its latest session. Needs `Rule::IngressSessions`.
    IngressWithSession(Box<Ingress>, Box<IngressSession>),
}

/// A webhook that one receiver is owed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Its position in the outbox.
    pub sequence: u64,
    /// How many webhooks of its queue were lost right before it.
    pub dropped_before: u32,
    pub webhook: Webhook,
}

/// A receiver's final answer to an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ack {
    /// [`Entry::sequence`].
    pub sequence: u64,
    /// Otherwise it was refused, and counts as lost before the next entry.
    pub is_accepted: bool,
}

/// A change of the outbox. Applied twice, it at worst repeats webhooks under their ids.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OutboxCommand {
    /// Stores webhooks for these receivers from now on, as far as there is room for receivers.
    Register {
        receivers: Vec<ReceiverId>,
        /// Randomness for the ids of later webhooks.
        seed: u64,
    },
    /// Adds webhooks whose cause is not in this log.
    Append {
        /// The webhooks, in order.
        webhooks: Vec<Webhook>,
        /// The receivers that get them by another way.
        except: Vec<ReceiverId>,
    },
    /// Adds what a node held in memory before a receiver was registered: after earlier imports, and
    /// ahead of all other entries.
    Import {
        receiver: ReceiverId,
        /// The entries, in order. They get new sequence numbers.
        entries: Vec<Entry>,
    },
    /// Removes answered entries. It needs no epoch: an answer holds whichever node got it.
    Acknowledge {
        receiver: ReceiverId,
        /// The answers, in the order of each queue.
        acks: Vec<Ack>,
    },
    /// Drops a receiver's entries that are too old, and forgets it if no node serves it.
    Expire(ReceiverId),
    /// [Sets an entry aside](super::set_aside), as far as there is room.
    SetAside {
        receiver: ReceiverId,
        sequence: u64,
        /// The HTTP status with which the receiver failed at it.
        status: u16,
    },
    /// Removes a webhook that was set aside: it is answered, or an operator gives it up.
    RemoveSetAside { receiver: ReceiverId, sequence: u64 },
    /// Has all webhooks that are set aside tried again now.
    ResendSetAside,
    /// As [`Self::Register`], for receivers that get only the webhooks of their application.
    RegisterOfApplications {
        /// The receivers, with their applications.
        receivers: Vec<(ReceiverId, ApplicationName)>,
    },
}

/// What the nodes that deliver act on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OutboxEvent {
    /// A command caused webhooks. The leader keeps them in memory for those of its receivers that
    /// are not registered yet.
    Caused {
        at: LogTime,
        cause: Arc<Cause>,
        /// The receivers for which the outbox took them.
        registered: Vec<ReceiverId>,
    },
    /// A queue that was empty has an entry.
    Queued(ReceiverId, RoomName),
    /// So many entries were over a limit.
    Dropped(u64),
    /// A receiver has more or fewer webhooks that are set aside.
    SetAsideChanged(ReceiverId),
    /// See [`OutboxCommand::ResendSetAside`].
    ResendAsked,
}

/// The cause of webhooks, which is cheaper to make than their payloads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cause {
    /// Events of one room command. A participant who left before its media came up has the state
    /// `Joined` in them.
    Room(Vec<room::RoomEvent>),
    /// Anything else.
    Other(Box<Payload>),
}
