//! The two bounded queues between [`Chat`](crate::Chat) and the tasks of [`log`](crate::log).
//!
//! Requests go out by one, and commands are proposed in its order. Events arrive by the other, in
//! the order of the log. Tests hold the far ends themselves, to play a node that is slow or fails.

use bytes::Bytes;
use im_core::{requests::RequestError, resume_buffer::InFlight, wire::PeerMessage};
use proto::id::NodeId;
use state_chat::model::{Answer, ChatCommand, ChatEvent, ChatReply, Query};
use tokio::sync::{mpsc, oneshot};

/// The queue towards the node.
pub type Requests = mpsc::Sender<Request>;

/// The queue from the node.
pub type NodeEvents = mpsc::Receiver<NodeEvent>;

/// Reply channel. Dropped without a reply if the node is stopping.
pub type ReplySender<T> = oneshot::Sender<Result<T, RequestError>>;

/// The destination of a command's reply.
#[derive(Debug)]
pub enum CommandReply {
    /// A waiting caller. Dropped without a reply if the node is stopping.
    Caller(ReplySender<ChatReply>),
    /// A session's resume buffer, as a frame: most commands are messages, whose replies need no
    /// intermediate task.
    Session(InFlight),
}

impl CommandReply {
    /// Sends the command's result. The caller may be gone.
    pub fn send(self, reply: Result<ChatReply, RequestError>) {
        match self {
            Self::Caller(back) => drop(back.send(reply)),
            Self::Session(in_flight) => in_flight.answer(reply),
        }
    }
}

/// A request from chat to the node.
#[derive(Debug)]
pub enum Request {
    /// A command. The reply comes with its events, once it is applied on this node.
    Propose {
        /// The command and its actor.
        command: Box<ChatCommand>,
        /// The makers behind it, if it makes a login or schedules a message.
        provenance: cluster_http::Provenance,
        /// The reply's destination.
        back: CommandReply,
        /// The span of the HTTP request that it came from.
        parent: platform_telemetry::traces::Parent,
    },
    /// A query. It sees all events delivered so far, and every command acknowledged on this node.
    Query {
        /// The query and its viewer.
        query: Box<Query>,
        /// The reply channel.
        back: ReplySender<Box<Answer>>,
    },
    /// Soft state for other nodes. May be lost.
    SendToPeer(PeerMessage),
}

/// A command's reply, sent after its events are queued so that a client receives both at once.
#[derive(Debug)]
pub struct CompletedCommand {
    /// The reply's destination.
    pub back: CommandReply,
    /// The command's result.
    pub reply: Result<ChatReply, RequestError>,
}

/// An event from the node.
#[derive(Debug)]
pub enum NodeEvent {
    /// Events of a stretch of the log, in its order, and answers to what was proposed here.
    Applied(Vec<ChatEvent>, Vec<CompletedCommand>),
    /// Part of the log was skipped, because a snapshot was installed: the missed events are
    /// unknown.
    Skipped,
    /// A frame of another node's gateway.
    FromPeer { from: NodeId, frame: Bytes },
    /// A link to another node came up.
    NodeUp(NodeId),
    /// A link to another node broke: its soft state is void.
    NodeDown(NodeId),
    /// Whether this node has links to a majority of voters. Assumed true until reported.
    Quorum(bool),
}
