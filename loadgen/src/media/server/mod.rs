//! Signalling clients for each server, using only its public protocol.

mod floor;
mod janus;
pub(crate) mod message;
mod port_map;
mod stoa;
mod websocket;

use std::{
    net::IpAddr,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use anyhow::{Context as _, Result};
pub(crate) use port_map::PortMapping;
use tokio_util::sync::CancellationToken;

use super::{
    client::{Sections, Setup},
    pool::{ClientSlot, WorkerPool},
    scenario::{Args, Server},
    test_media::Video,
};
use crate::token::Key;

/// A simulated participant.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Participant {
    /// Which room, from 1.
    pub(crate) room: u32,
    /// Their number there, from 1; publishers and others each have their own.
    pub(crate) number: u32,
    pub(crate) publishes: bool,
    /// Their number among all participants.
    pub(crate) id: u32,
}

/// State shared by all sessions of a run.
pub(crate) struct RunContext {
    pub(crate) crew: WorkerPool,
    pub(crate) args: Args,
    /// When measuring began, in microseconds since the program began.
    pub(crate) measured_from: AtomicU64,
}

/// One participant's session in a room.
pub(crate) struct ParticipantSession {
    pub(crate) shared: Arc<RunContext>,
    pub(crate) person: Participant,
    /// They are to leave.
    pub(crate) leaves: CancellationToken,
}

impl ParticipantSession {
    /// Comes, stays until it is time to leave, and leaves.
    ///
    /// # Errors
    /// The server did not let them in, or sent them away.
    pub(crate) async fn attend(self) -> Result<()> {
        match self.shared.args.target.server {
            Server::Stoa => stoa::attend(&self).await,
            Server::Janus => janus::attend(&self).await,
            Server::Floor => floor::attend(&self).await,
        }
    }

    fn url(&self) -> Result<&str> {
        self.shared.args.urls_of(self.person).first().copied().context("no server was named")
    }

    fn key(&self) -> Key {
        let target = &self.shared.args.target;
        Key { name: target.api_key.clone(), secret: target.api_secret.clone() }
    }

    fn room(&self) -> String {
        format!("{}-{}", self.shared.args.target.room, self.person.room)
    }

    fn name(&self) -> String {
        let role = if self.person.publishes { "publisher" } else { "subscriber" };
        format!("{role}-{}", self.person.number)
    }

    /// Whether they receive.
    fn receives(&self) -> bool {
        !self.person.publishes || self.shared.args.load.call
    }

    /// What there will be to receive.
    fn sections(&self) -> Sections {
        let load = &self.shared.args.load;
        let others = load.publishers.saturating_sub(u32::from(self.person.publishes));
        let others = if self.receives() { usize::try_from(others).unwrap_or(0) } else { 0 };
        let if_any = |any: bool| if any { others } else { 0 };
        Sections { audio: if_any(load.audio), video: if_any(load.video != Video::Off) }
    }

    /// The client's configuration for the worker pool. Without `offers` the server makes the offer.
    fn setup(&self, began: Duration, ip: IpAddr) -> Setup {
        let (load, person) = (&self.shared.args.load, &self.person);
        let order = person.number + if person.publishes { 0 } else { load.publishers };
        let turn = (person.number.saturating_sub(1) % load.publishers.max(1), load.publishers);
        Setup {
            began,
            ip,
            number: person.id,
            camera: if person.publishes { load.camera() } else { Vec::new() },
            microphone: (person.publishes && load.audio).then_some(turn),
            sections: self.sections(),
            has_channels: true,
            writes: load.writes(order),
            lies: person.publishes && load.lies,
        }
    }

    /// When measuring began, since the program began.
    fn measured_from(&self) -> Duration {
        Duration::from_micros(self.shared.measured_from.load(Ordering::Relaxed))
    }

    /// Leaves the threads.
    async fn close(&self, place: ClientSlot) -> Result<()> {
        self.shared.crew.close(place, self.measured_from()).await
    }
}
