//! A node: its copy of the rows, which may be behind the log, and its sessions.

use std::{collections::BTreeMap, sync::Arc};

use im_core::{
    config::Limits,
    hub::{BlockCache, Hub},
    resume_buffer::{Owner, ResumeBuffer},
    wire::Codec,
};
use parking_lot::RwLock;
use proto::{level::Level, store::Memory, time::LogTime};
use sdk_core::{Now, pb};
use state_chat::{
    ChatRows,
    model::{Answer, Query, QueryKind},
};
use tokio::time::Instant;

use super::log::Log;
use crate::{
    Stage,
    agenda::{Agenda, Fifo},
};

/// A node.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) rows: Arc<RwLock<Memory>>,
    pub(super) hub: Hub,
    pub(super) lags_ms: BTreeMap<Stage, u64>,
    queues: BTreeMap<Stage, Fifo>,
    /// How many entries of the log the rows have.
    applied: usize,
    /// How many entries of the log the hub has seen.
    pushed: usize,
}

impl Node {
    pub(super) fn new() -> Self {
        let rows = Arc::new(RwLock::new(Memory::default()));
        let shared = Arc::clone(&rows);
        let blocks =
            BlockCache::new(move |owner| Some(ChatRows(&*shared.read()).blocked_by(owner)));
        Self {
            rows,
            hub: Hub::default().with_blocks(blocks),
            lags_ms: BTreeMap::new(),
            queues: BTreeMap::new(),
            applied: 0,
            pushed: 0,
        }
    }

    /// How long a stage takes for what enters it now. Only reads overtake each other.
    pub(super) fn delay(&mut self, agenda: &Agenda, stage: Stage) -> u64 {
        let lag_ms = self.lags_ms.get(&stage).copied().unwrap_or(0);
        match stage {
            Stage::ReadHistory | Stage::ReadState => lag_ms,
            _ => self.queues.entry(stage).or_default().delay(agenda, lag_ms),
        }
    }

    pub(super) fn apply(&mut self, log: &Log, entries: usize) {
        for entry in log.entries.iter().take(entries).skip(self.applied) {
            self.rows.write().write(entry.batch.clone());
            self.applied += 1;
        }
    }

    pub(super) fn push(&mut self, log: &Log, entries: usize) {
        for entry in log.entries.iter().take(entries).skip(self.pushed) {
            entry.events.iter().for_each(|event| self.hub.handle_event(event));
            self.pushed += 1;
        }
    }

    /// The session that a client asks for, and the pushes that it has missed.
    pub(super) fn resume(
        &mut self,
        now: Instant,
        owner: &Owner,
        resume: &pb::Resume,
    ) -> Option<(Arc<ResumeBuffer>, Vec<Vec<u8>>)> {
        let id = u128::from_str_radix(&resume.session, 16).ok()?;
        let session = self.hub.session(&owner.user, id)?;
        let missed = session.missed(resume.push)?;
        self.hub.connected(now, &owner.user);
        Some((session, missed.into_iter().map(Vec::from).collect()))
    }

    pub(super) fn begin_session(
        &mut self,
        now: Instant,
        id: u64,
        owner: Owner,
        codec: Codec,
    ) -> Arc<ResumeBuffer> {
        let user = owner.user.clone();
        let session = Arc::new(ResumeBuffer::new(id.into(), owner, codec));
        self.hub.attach(now, Arc::clone(&session));

        let query = Query { viewer: None, kind: QueryKind::Memberships(user.clone()) };
        let answer = state_chat::query(&*self.rows.read(), LogTime(0), &query);
        if let Ok(Answer::Memberships(groups)) = answer {
            self.hub.load(&user, groups);
        }
        session
    }
}

/// The response to `connect`, with the server's default limits.
pub(super) fn connected(
    now: Now,
    session: &ResumeBuffer,
    resumed: bool,
    token_expires_at: u64,
) -> pb::Connected {
    let limits = Limits::default();
    pb::Connected {
        session: session.name(),
        user: session.owner.user.to_string(),
        server_time: now.unix_ms,
        ping_every_ms: limits.ping_every.as_millis().try_into().unwrap_or(u32::MAX),
        resumed,
        limits: Some(pb::Limits {
            frames_per_second: limits.frames_per_second,
            frames_burst: limits.frames_burst,
            sends_per_second: limits.sends_per_second,
            sends_burst: limits.sends_burst,
            pulls_per_second: limits.pulls_per_second,
            pulls_burst: limits.pulls_burst,
            requests_in_flight: limits.in_flight_max.try_into().unwrap_or(u32::MAX),
            ..pb::Limits::default()
        }),
        token_expires_at,
        feature_level: Level::MAX.0.into(),
    }
}
