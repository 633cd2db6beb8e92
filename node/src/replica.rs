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
    journal::{self, RoomNews},
    machine::{self, Became, Venue},
};

/// Names a command on its way through the log; chosen by the control loop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Ticket(pub u64);

/// A command that was applied, with the result.
#[derive(Debug)]
pub(crate) struct Applied {
    /// The command id; `None` for another node's command.
    pub(crate) ticket: Option<Ticket>,
    /// When, by the log's clock.
    pub(crate) at: LogTime,
    /// What happened, or why nothing did.
    pub(crate) result: Result<Vec<Event>, Reject>,
    /// The egress events it caused.
    pub(crate) mixes: Vec<egress::Event>,
    /// The ingress events it caused.
    pub(crate) ingresses: Vec<ingress::Event>,
}

/// What comes out of the log.
#[derive(Debug)]
pub(crate) enum Happened {
    /// A command about a room was applied.
    Applied(Applied),
    /// A command about an egress was applied.
    Mixed {
        /// The command id; `None` for another node's command.
        ticket: Option<Ticket>,
        /// What happened, or why nothing did.
        result: Result<Vec<egress::Event>, egress::Reject>,
    },
    /// A command about an ingress was applied.
    Ingress {
        /// The command id; `None` for another node's command.
        ticket: Option<Ticket>,
        /// What happened, or why nothing did.
        result: Result<Vec<ingress::Event>, ingress::Reject>,
    },
    /// A command of this node was not applied, or its outcome is unknown.
    Refused {
        /// The command id.
        ticket: Ticket,
        /// Why, and what to do.
        refusal: NodeError,
    },
    /// The state was replaced; the events in between are skipped.
    Restored,
}

/// The replicated room state.
pub(crate) trait Replica {
    /// Submits a command. [`Replica::next_event`] yields its result.
    fn submit(&mut self, at: LogTime, ticket: Ticket, command: &Command);

    /// As [`Replica::submit`], for a command about an egress.
    fn submit_mix(&mut self, at: LogTime, ticket: Ticket, command: &egress::Command);

    /// As [`Replica::submit`], for a command about an ingress.
    fn submit_ingress(&mut self, at: LogTime, ticket: Ticket, command: &ingress::Command);

    /// The next event, in log order. Cancel safe.
    fn happened(&mut self) -> impl Future<Output = Happened> + Send;

    /// The next event, if one is ready.
    fn try_happened(&mut self) -> Option<Happened>;

    /// The rooms after everything that was taken out so far.
    fn state(&self) -> &Rooms;

    /// The egresses, likewise.
    fn mixes(&self) -> &Egresses;

    /// The ingresses, likewise.
    fn ingresses(&self) -> &Ingresses;

    /// This node's id.
    fn node(&self) -> NodeId;

    /// The time by which commands are stamped here.
    fn now(&self) -> LogTime;

    /// Whether this node knows a leader.
    fn is_led(&self) -> bool;

    /// Whether this node does the cluster's housekeeping.
    fn leads(&self) -> bool;
}

/// The rooms and egresses of the log.
pub(crate) struct Replicated {
    log: cluster::ClusterHandle,
    news: mpsc::Receiver<RoomNews>,
    /// Commands that did not get as far as the log.
    refused: VecDeque<(Ticket, NodeError)>,
    /// Follows the log by applying the same commands.
    venue: Venue,
}

impl Replicated {
    /// Follows a log from the state it has now.
    ///
    /// # Errors
    /// The stored rows are damaged or do not read.
    pub(crate) fn follow(
        log: cluster::ClusterHandle,
        news: mpsc::Receiver<RoomNews>,
    ) -> anyhow::Result<Self> {
        let venue = log.read(|view| Venue::read(view))??;
        Ok(Self { log, news, refused: VecDeque::new(), venue })
    }

    /// Applies a commit to the local copy; `None` for a command that the state had already when it
    /// was read.
    fn take(&mut self, news: RoomNews) -> Option<Happened> {
        match news {
            RoomNews::Applied { count, .. } if count <= self.venue.position.count => None,
            RoomNews::Applied { count: _, at, tag, asked } => {
                Some(happened(at, tag.map(Ticket), self.venue.apply(at, &asked)))
            }
            RoomNews::Refused { tag, refusal } => {
                Some(Happened::Refused { ticket: Ticket(tag), refusal })
            }
            RoomNews::Restored => {
                self.reload();
                Some(Happened::Restored)
            }
        }
    }

    #[expect(clippy::panic, reason = "a replica whose rows are damaged must not go on")]
    fn reload(&mut self) {
        match self.log.read(|view| Venue::read(view)) {
            Ok(Ok(venue)) => self.venue = venue,
            Ok(Err(error)) => panic!("room state is corrupt: {error}"),
            Err(error) => panic!("room state is unreadable: {error}"),
        }
    }
}

impl Replicated {
    fn propose(&mut self, ticket: Ticket, entry: postcard::Result<Vec<u8>>) {
        let proposed = match entry {
            Ok(entry) => self.log.try_propose(ticket.0, Bytes::from(entry)),
            Err(_) => Err(cluster::ProposeError::Stopping),
        };
        if let Err(refusal) = proposed {
            self.refused.push_back((ticket, journal::refusal(&refusal)));
        }
    }
}

fn happened(at: LogTime, ticket: Option<Ticket>, became: Became) -> Happened {
    match became {
        Became::Room(result, mixes, ingresses) => {
            Happened::Applied(Applied { ticket, at, result, mixes, ingresses })
        }
        Became::Mix(result) => Happened::Mixed { ticket, result },
        Became::Ingress(result) => Happened::Ingress { ticket, result },
    }
}

impl Replica for Replicated {
    fn submit(&mut self, _: LogTime, ticket: Ticket, command: &Command) {
        self.propose(ticket, machine::room_entry(command));
    }

    fn submit_mix(&mut self, _: LogTime, ticket: Ticket, command: &egress::Command) {
        self.propose(ticket, machine::mix_entry(command));
    }

    fn submit_ingress(&mut self, _: LogTime, ticket: Ticket, command: &ingress::Command) {
        self.propose(ticket, machine::ingress_entry(command));
    }

    async fn happened(&mut self) -> Happened {
        loop {
            if let Some(happened) = self.try_happened() {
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

    fn try_happened(&mut self) -> Option<Happened> {
        if let Some((ticket, refusal)) = self.refused.pop_front() {
            return Some(Happened::Refused { ticket, refusal });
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
        &self.venue.rooms
    }

    fn mixes(&self) -> &Egresses {
        &self.venue.mixes
    }

    fn ingresses(&self) -> &Ingresses {
        &self.venue.ingresses
    }

    fn node(&self) -> NodeId {
        self.log.node()
    }

    fn now(&self) -> LogTime {
        self.log.now()
    }

    fn is_led(&self) -> bool {
        self.log.has_leader()
    }

    fn leads(&self) -> bool {
        self.log.leader() == Some(self.log.node())
    }
}

/// One replica, applied at once, in memory.
#[cfg(test)]
#[derive(Debug, Default)]
pub(crate) struct Local {
    venue: Venue,
    applied: VecDeque<Happened>,
    /// Simulates having no leader.
    pub(crate) leaderless: std::sync::Arc<std::sync::atomic::AtomicBool>,
}

#[cfg(test)]
impl Replica for Local {
    fn submit(&mut self, at: LogTime, ticket: Ticket, command: &Command) {
        let became = self.venue.apply(at, &machine::Asked::Room(Box::new(command.clone())));
        self.applied.push_back(happened(at, Some(ticket), became));
    }

    fn submit_mix(&mut self, at: LogTime, ticket: Ticket, command: &egress::Command) {
        let became = self.venue.apply(at, &machine::Asked::Mix(Box::new(command.clone())));
        self.applied.push_back(happened(at, Some(ticket), became));
    }

    fn submit_ingress(&mut self, at: LogTime, ticket: Ticket, command: &ingress::Command) {
        let became = self.venue.apply(at, &machine::Asked::Ingress(Box::new(command.clone())));
        self.applied.push_back(happened(at, Some(ticket), became));
    }

    async fn happened(&mut self) -> Happened {
        match self.try_happened() {
            Some(happened) => happened,
            None => std::future::pending().await,
        }
    }

    fn try_happened(&mut self) -> Option<Happened> {
        self.applied.pop_front()
    }

    fn state(&self) -> &Rooms {
        &self.venue.rooms
    }

    fn mixes(&self) -> &Egresses {
        &self.venue.mixes
    }

    fn ingresses(&self) -> &Ingresses {
        &self.venue.ingresses
    }

    fn node(&self) -> NodeId {
        NodeId(0)
    }

    fn now(&self) -> LogTime {
        crate::clock::log_time()
    }

    fn is_led(&self) -> bool {
        !self.leaderless.load(std::sync::atomic::Ordering::Relaxed)
    }

    fn leads(&self) -> bool {
        true
    }
}
