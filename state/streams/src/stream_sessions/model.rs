//! Sessions, and the reports from which they are made.

use alloc::{string::String, vec::Vec};
use core::time::Duration;

use proto::{
    id::{NodeId, StreamName},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

/// A stream from its first frame to its end, across reconnects and changes of node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Session {
    /// `SS_` and 16 hexadecimal digits.
    pub id: String,
    pub stream: StreamName,
    /// The node of its latest publisher.
    pub node: NodeId,
    /// Whether media arrives.
    pub state: SessionState,
    /// When its first frame arrived.
    pub started_at: LogTime,
    /// When its latest publisher began, or went on after a silence.
    pub resumed_at: LogTime,
    /// What its latest publisher sends.
    pub feed: Feed,
    /// The most viewers at one time, on all nodes together.
    pub peak_viewers: u32,
    /// A back end has disconnected or banned it, and its node has not reported that yet.
    pub ordered_end: Option<EndReason>,
}

impl Session {
    /// When media stopped arriving; `None` while it arrives.
    #[must_use]
    pub const fn stopped_at(&self) -> Option<LogTime> {
        match self.state {
            SessionState::Live => None,
            SessionState::Silent { since }
            | SessionState::Interrupted { since, .. }
            | SessionState::Ended { since, .. } => Some(since),
        }
    }

    /// From its first frame to its last, interruptions included; `None` before its end.
    #[must_use]
    pub const fn duration(&self) -> Option<Duration> {
        match self.state {
            SessionState::Ended { since, .. } => Some(since.since(self.started_at)),
            SessionState::Live | SessionState::Silent { .. } | SessionState::Interrupted { .. } => {
                None
            }
        }
    }

    /// What its encoder calls the stream, if that uses another application than `live`.
    #[must_use]
    pub fn client_name(&self) -> Option<&ClientName> {
        self.feed.source.as_ref()?.client_name.as_ref()
    }

    /// Why it has ended; `None` before its end.
    #[must_use]
    pub const fn end_reason(&self) -> Option<EndReason> {
        match self.state {
            SessionState::Ended { reason, .. } => Some(reason),
            SessionState::Live | SessionState::Silent { .. } | SessionState::Interrupted { .. } => {
                None
            }
        }
    }
}

/// Whether the media of a session arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SessionState {
    /// It does.
    Live,
    /// Its publisher is connected, but sends nothing.
    Silent {
        /// When media stopped.
        since: LogTime,
    },
    /// It has no publisher, and waits for one.
    Interrupted {
        /// When media stopped.
        since: LogTime,
        /// When it ends, unless a publisher comes.
        until: LogTime,
        /// The reason of that end.
        reason: EndReason,
    },
    /// It is over.
    Ended {
        /// When media stopped.
        since: LogTime,
        /// When it is forgotten.
        until: LogTime,
        /// Why it has ended.
        reason: EndReason,
    },
}

impl SessionState {
    /// Its name in webhooks and the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Live => "live",
            Self::Silent { .. } | Self::Interrupted { .. } => "interrupted",
            Self::Ended { .. } => "ended",
        }
    }

    /// When it changes by itself; `None` as long as there is a publisher.
    pub(super) const fn deadline(self) -> Option<LogTime> {
        match self {
            Self::Live | Self::Silent { .. } => None,
            Self::Interrupted { until, .. } | Self::Ended { until, .. } => Some(until),
        }
    }
}

/// Why a session has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EndReason {
    /// Its publisher said that this was all.
    Stopped,
    /// Its publisher was lost, and none came in time.
    Timeout,
    /// Its node died, stopped or was cut off, and no publisher came to another in time.
    NodeLost,
    /// A back end disconnected its publisher.
    Disconnected,
    /// A back end banned the stream.
    Banned,
    /// The lifetime that a back end gave its publisher is over.
    LifetimeOver,
    /// The ingress whose key its publisher used was deleted.
    KeyRemoved,
}

impl EndReason {
    /// Its name in webhooks and the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Stopped => "stopped",
            Self::Timeout => "timeout",
            Self::NodeLost => "node_lost",
            Self::Disconnected => "disconnected",
            Self::Banned => "banned",
            Self::LifetimeOver => "lifetime_over",
            Self::KeyRemoved => "key_removed",
        }
    }
}

/// What a publisher sends, and where from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Feed {
    /// `None`: a switched stream, whose source on air is not known.
    pub source: Option<Source>,
    /// For a switched stream: `primary`, `backup`, `egress`, `rerun` or `slate`.
    pub input: Option<String>,
    pub video: Option<Video>,
    /// The name of its audio codec.
    pub audio: Option<String>,
}

impl Feed {
    /// Whether an egress can become an input beside this publisher. A task, a page and an egress
    /// hold the stream's name themselves.
    #[must_use]
    pub fn takes_inputs(&self) -> bool {
        let holds_name = |source: &Source| matches!(&*source.protocol, "egress" | "page" | "task");
        self.input.is_some() || !self.source.as_ref().is_some_and(holds_name)
    }
}

/// Where a stream comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    /// An encoder's protocol, or the part of the node that publishes, such as `pull`.
    pub protocol: String,
    /// An encoder's IP address, or nothing.
    pub address: String,
    /// The query of an encoder's URL without its signature, or nothing.
    pub query: String,
    /// What an encoder calls the stream, if it uses another application than `live`. Released rows
    /// and reports have no place for it, so it has a table and a [`ChangeKind`] of its own.
    #[serde(skip)]
    pub client_name: Option<ClientName>,
}

/// What an encoder calls a stream. A rule of `live.applications` leads from this to its name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientName {
    /// The application.
    pub app: String,
    /// The name within it.
    pub stream: String,
}

/// The video of a stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Video {
    /// The codec's name.
    pub codec: String,
    /// In pixels.
    pub width: u32,
    /// In pixels.
    pub height: u32,
}

/// Tells a node's reports apart. It repeats each until that is applied, and only then makes the
/// next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportId {
    pub node: NodeId,
    /// A random number, which is new whenever the node has forgotten what it reported.
    pub incarnation: u64,
    /// Rises within an incarnation.
    pub sequence: u64,
}

impl ReportId {
    /// Whether it was applied already, if `latest` is the node's latest report that was.
    pub(crate) const fn repeats(self, latest: Self) -> bool {
        self.incarnation == latest.incarnation && self.sequence <= latest.sequence
    }
}

/// What happened to the publisher of one stream on the reporting node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    pub stream: StreamName,
    /// How long before the report it happened. Unlike a time, this needs no common clock.
    pub age_ms: u64,
    /// The most viewers that this publisher has had.
    pub peak_viewers: u32,
    /// What happened.
    pub kind: ChangeKind,
}

/// What happened to a publisher.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChangeKind {
    /// It sends this: for the first time, again, or still.
    Live(Feed),
    /// It is connected, but sends nothing.
    Silent,
    /// It is gone, without having ended the stream. That is the reason if no other comes.
    Lost(EndReason),
    /// The stream was ended.
    Ended(EndReason),
    /// As [`Self::Live`], with the [`Source::client_name`].
    LiveInApp(Feed, ClientName),
}

impl ChangeKind {
    /// The report that a publisher sends this.
    #[must_use]
    pub fn live(mut feed: Feed) -> Self {
        let client_name = feed.source.as_mut().and_then(|source| source.client_name.take());
        match client_name {
            Some(client_name) => Self::LiveInApp(feed, client_name),
            None => Self::Live(feed),
        }
    }

    /// The whole feed of a publisher that sends.
    pub(super) fn feed(&self) -> Option<Feed> {
        match self {
            Self::Live(feed) => Some(feed.clone()),
            Self::LiveInApp(feed, name) => {
                let named = |source| Source { client_name: Some(name.clone()), ..source };
                Some(Feed { source: feed.source.clone().map(named), ..feed.clone() })
            }
            Self::Silent | Self::Lost(_) | Self::Ended(_) => None,
        }
    }
}

/// A change of sessions. Each may be applied twice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StreamSessionCommand {
    /// A node's changes in their order, or none as a sign of life. A new incarnation has none of
    /// the publishers of the one before.
    Report { id: ReportId, changes: Vec<Change> },
    /// A node has lost its publishers: the leader does not reach it, or it stops.
    LoseNode(NodeId),
    /// Ends the sessions for which no publisher came, and forgets those that ended long ago.
    Expire,
}

/// No media of this stream arrives, as far as the log knows. A node that knows better reports so.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vacancy(pub StreamName);
