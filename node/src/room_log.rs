//! The control loop's replica of room, egress and ingress state.
//!
//! The loop submits commands and receives results, matched by command id. [`LogReplica`] proposes
//! them to the log and follows the applied entries; `LocalReplica` applies them at once and is the
//! reference for tests.

use std::{collections::VecDeque, future::Future};

use bytes::Bytes;
use gateway::node_api::NodeError;
use proto::{
    egress,
    id::NodeId,
    ingress,
    room::{Command, Event, Reject},
    time::LogTime,
};
use rooms::{Rooms, egress::Egresses, ingress::Ingresses};
use tokio::sync::mpsc;

use crate::{
    domains::{self, DomainOutput, RoomDomains},
    log_client::{self, RoomCommit},
};

/// Names a command on its way through the log; chosen by the control loop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct CommandId(pub u64);

/// A command that was applied, with the result.
#[derive(Debug)]
pub(crate) struct AppliedRoomCommand {
    /// The command id; `None` for another node's command.
    pub(crate) command_id: Option<CommandId>,
    /// When, by the log's clock.
    pub(crate) at: LogTime,
    /// What happened, or why nothing did.
    pub(crate) result: Result<Vec<Event>, Reject>,
    /// The egress events it caused.
    pub(crate) egresses: Vec<egress::Event>,
    /// The ingress events it caused.
    pub(crate) ingresses: Vec<ingress::Event>,
}

/// What comes out of the log.
#[derive(Debug)]
pub(crate) enum RoomLogEvent {
    /// A command about a room was applied.
    Applied(AppliedRoomCommand),
    /// A command about an egress was applied.
    Egress {
        /// The command id; `None` for another node's command.
        command_id: Option<CommandId>,
        /// What happened, or why nothing did.
        result: Result<Vec<egress::Event>, egress::Reject>,
    },
    /// A command about an ingress was applied.
    Ingress {
        /// The command id; `None` for another node's command.
        command_id: Option<CommandId>,
        /// What happened, or why nothing did.
        result: Result<Vec<ingress::Event>, ingress::Reject>,
    },
    /// A command of this node was not applied, or its outcome is unknown.
    Refused {
        /// The command id.
        command_id: CommandId,
        /// Why, and what to do.
        refusal: NodeError,
    },
    /// The state was replaced; the events in between are skipped.
    Restored,
}

/// The replicated room state.
pub(crate) trait Replica {
    /// Submits a command. [`Replica::next_event`] yields its result.
    fn submit(&mut self, at: LogTime, ticket: CommandId, command: &Command);

    /// As [`Replica::submit`], for a command about an egress.
    fn submit_egress(&mut self, at: LogTime, ticket: CommandId, command: &egress::Command);

    /// As [`Replica::submit`], for a command about an ingress.
    fn submit_ingress(&mut self, at: LogTime, ticket: CommandId, command: &ingress::Command);

    /// The next event, in log order. Cancel safe.
    fn next_event(&mut self) -> impl Future<Output = RoomLogEvent> + Send;

    /// The next event, if one is ready.
    fn try_next_event(&mut self) -> Option<RoomLogEvent>;

    /// The rooms after everything that was taken out so far.
    fn state(&self) -> &Rooms;

    /// The egresses, likewise.
    fn egresses(&self) -> &Egresses;

    /// The ingresses, likewise.
    fn ingresses(&self) -> &Ingresses;

    /// This node's id.
    fn node(&self) -> NodeId;

    /// The time by which commands are stamped here.
    fn now(&self) -> LogTime;

    /// Whether this node knows a leader.
    fn has_leader(&self) -> bool;

    /// Whether this node does the cluster's housekeeping.
    fn is_leader(&self) -> bool;
}

/// The rooms and egresses of the log.
pub(crate) struct LogReplica {
    log: cluster::ClusterHandle,
    news: mpsc::Receiver<RoomCommit>,
    /// Commands that did not get as far as the log.
    refused: VecDeque<(CommandId, NodeError)>,
    /// Follows the log by applying the same commands.
    domains: RoomDomains,
}

impl LogReplica {
    /// Follows a log from the state it has now.
    ///
    /// # Errors
    /// The stored rows are damaged or do not read.
    pub(crate) fn follow(
        log: cluster::ClusterHandle,
        news: mpsc::Receiver<RoomCommit>,
    ) -> anyhow::Result<Self> {
        let domains = log.read(|view| RoomDomains::read(view))??;
        Ok(Self { log, news, refused: VecDeque::new(), domains })
    }

    /// Applies a commit to the local copy; `None` for a command that the state had already when it
    /// was read.
    fn take(&mut self, news: RoomCommit) -> Option<RoomLogEvent> {
        match news {
            RoomCommit::Applied { count, .. } if count <= self.domains.position.count => None,
            RoomCommit::Applied { count: _, at, tag, command } => {
                Some(happened(at, tag.map(CommandId), self.domains.apply(at, &command)))
            }
            RoomCommit::Refused { tag, refusal } => {
                Some(RoomLogEvent::Refused { command_id: CommandId(tag), refusal })
            }
            RoomCommit::Restored => {
                self.reload();
                Some(RoomLogEvent::Restored)
            }
        }
    }

    #[expect(clippy::panic, reason = "a replica whose rows are damaged must not go on")]
    fn reload(&mut self) {
        match self.log.read(|view| RoomDomains::read(view)) {
            Ok(Ok(domains)) => self.domains = domains,
            Ok(Err(error)) => panic!("room state is corrupt: {error}"),
            Err(error) => panic!("room state is unreadable: {error}"),
        }
    }
}

impl LogReplica {
    fn propose(&mut self, ticket: CommandId, entry: postcard::Result<Vec<u8>>) {
        let proposed = match entry {
            Ok(entry) => self.log.try_propose(ticket.0, Bytes::from(entry)),
            Err(_) => Err(cluster::ProposeError::Stopping),
        };
        if let Err(refusal) = proposed {
            self.refused.push_back((ticket, log_client::refusal(&refusal)));
        }
    }
}

fn happened(at: LogTime, command_id: Option<CommandId>, became: DomainOutput) -> RoomLogEvent {
    match became {
        DomainOutput::Room(result, egresses, ingresses) => {
            RoomLogEvent::Applied(AppliedRoomCommand {
                command_id,
                at,
                result,
                egresses,
                ingresses,
            })
        }
        DomainOutput::Egress(result) => RoomLogEvent::Egress { command_id, result },
        DomainOutput::Ingress(result) => RoomLogEvent::Ingress { command_id, result },
    }
}

impl Replica for LogReplica {
    fn submit(&mut self, _: LogTime, ticket: CommandId, command: &Command) {
        self.propose(ticket, domains::room_entry(command));
    }

    fn submit_egress(&mut self, _: LogTime, ticket: CommandId, command: &egress::Command) {
        self.propose(ticket, domains::egress_entry(command));
    }

    fn submit_ingress(&mut self, _: LogTime, ticket: CommandId, command: &ingress::Command) {
        self.propose(ticket, domains::ingress_entry(command));
    }

    async fn next_event(&mut self) -> RoomLogEvent {
        loop {
            if let Some(happened) = self.try_next_event() {
                return happened;
            }
            let Some(news) = self.news.recv().await else {
                // The log has stopped; the loop ends with the program.
                return std::future::pending().await;
            };
            if let Some(happened) = self.take(news) {
                return happened;
            }
        }
    }

    fn try_next_event(&mut self) -> Option<RoomLogEvent> {
        if let Some((command_id, refusal)) = self.refused.pop_front() {
            return Some(RoomLogEvent::Refused { command_id, refusal });
        }
        while let Ok(news) = self.news.try_recv() {
            let happened = self.take(news);
            if happened.is_some() {
                return happened;
            }
        }
        None
    }

    fn state(&self) -> &Rooms {
        &self.domains.rooms
    }

    fn egresses(&self) -> &Egresses {
        &self.domains.egresses
    }

    fn ingresses(&self) -> &Ingresses {
        &self.domains.ingresses
    }

    fn node(&self) -> NodeId {
        self.log.node()
    }

    fn now(&self) -> LogTime {
        self.log.now()
    }

    fn has_leader(&self) -> bool {
        self.log.has_leader()
    }

    fn is_leader(&self) -> bool {
        self.log.leader() == Some(self.log.node())
    }
}

/// One replica, applied at once, in memory.
#[cfg(test)]
#[derive(Debug, Default)]
pub(crate) struct LocalReplica {
    domains: RoomDomains,
    applied: VecDeque<RoomLogEvent>,
    /// Simulates having no leader.
    pub(crate) leaderless: std::sync::Arc<std::sync::atomic::AtomicBool>,
}

#[cfg(test)]
impl Replica for LocalReplica {
    fn submit(&mut self, at: LogTime, ticket: CommandId, command: &Command) {
        let became =
            self.domains.apply(at, &domains::DomainCommand::Room(Box::new(command.clone())));
        self.applied.push_back(happened(at, Some(ticket), became));
    }

    fn submit_egress(&mut self, at: LogTime, ticket: CommandId, command: &egress::Command) {
        let became =
            self.domains.apply(at, &domains::DomainCommand::Egress(Box::new(command.clone())));
        self.applied.push_back(happened(at, Some(ticket), became));
    }

    fn submit_ingress(&mut self, at: LogTime, ticket: CommandId, command: &ingress::Command) {
        let became =
            self.domains.apply(at, &domains::DomainCommand::Ingress(Box::new(command.clone())));
        self.applied.push_back(happened(at, Some(ticket), became));
    }

    async fn next_event(&mut self) -> RoomLogEvent {
        match self.try_next_event() {
            Some(happened) => happened,
            None => std::future::pending().await,
        }
    }

    fn try_next_event(&mut self) -> Option<RoomLogEvent> {
        self.applied.pop_front()
    }

    fn state(&self) -> &Rooms {
        &self.domains.rooms
    }

    fn egresses(&self) -> &Egresses {
        &self.domains.egresses
    }

    fn ingresses(&self) -> &Ingresses {
        &self.domains.ingresses
    }

    fn node(&self) -> NodeId {
        NodeId(0)
    }

    fn now(&self) -> LogTime {
        crate::clock::log_time()
    }

    fn has_leader(&self) -> bool {
        !self.leaderless.load(std::sync::atomic::Ordering::Relaxed)
    }

    fn is_leader(&self) -> bool {
        true
    }
}
