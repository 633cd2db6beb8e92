//! The part of the replicated state that is kept in memory, as an immutable snapshot.

use alloc::{sync::Arc, vec::Vec};
use core::time::Duration;

use proto::{
    level::Rule,
    store::{Direction, ScanControl, View, space},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_rooms::{RestoreError, Rooms, egress::Egresses, ingress::Ingresses};

use crate::{
    Transaction,
    admission_table::AdmissionTable,
    agent_table::AgentTable,
    api_key_table::ApiKeyTable,
    application_table::ApplicationTable,
    backup_table::{self, StoredBackup},
    callback_table::Subscriptions,
    egress_room_table::EgressRoomSids,
    hosting::HostingTable,
    ingress_sessions::IngressSessions,
    jobs::JobTable,
    operator_table::OperatorTable,
    owned_room_table::OwnedRoomTable,
    standing_table::StandingTable,
    table,
    withdrawal_table::WithdrawnKeys,
};

/// Row of [`Position`].
pub(crate) const POSITION: &[u8] = &[space::ROOMS, 0];
/// Prefix of the rows of open rooms with all their members; the name follows. With
/// `Rule::MemberRows`, a room's next change replaces this row by a [`ROOM_HEAD`] and a [`MEMBER`]
/// for each member.
pub(crate) const ROOM: &[u8] = &[space::ROOMS, 1];
/// Row of what belongs to no single egress.
pub(crate) const EGRESS_HEAD: &[u8] = &[space::ROOMS, 2];
/// Prefix of the rows of egresses; the id follows.
pub(crate) const EGRESS: &[u8] = &[space::ROOMS, 3];
/// Prefix of the rows of ingresses; the id follows.
pub(crate) const INGRESS: &[u8] = &[space::ROOMS, 8];
/// Prefix of the rows of revoked tokens; room and identity follow, with 0xff between them.
pub(crate) const REVOKED: &[u8] = &[space::ROOMS, 9];
/// Prefix of the rows of open rooms without their members; the name follows.
pub(crate) const ROOM_HEAD: &[u8] = &[space::ROOMS, 10];
/// Prefix of the rows of members; room and identity follow, with 0xff between them.
pub(crate) const MEMBER: &[u8] = &[space::ROOMS, 11];

/// A command that is so much earlier than the last one follows a reset of log time. A smaller step
/// comes from the rehearsal of a command by a node's own clock.
const RESET_FROM: Duration = Duration::from_secs(10);

/// What is read too often to be decoded from rows. A clone shares its contents.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// Open rooms and revoked tokens.
    pub rooms: Rooms,
    /// Running and recently ended egresses.
    pub egresses: Egresses,
    pub ingresses: Ingresses,
    pub jobs: JobTable,
    /// Subscriptions to after-callbacks.
    pub callbacks: Arc<Subscriptions>,
    /// Pools of agent workers, dispatches and their jobs.
    pub agents: AgentTable,
    /// Locks, waiting rooms and breakout rooms.
    pub admissions: AdmissionTable,
    /// The rules of meetings, and the timers of their breakout rooms.
    pub hosting: HostingTable,
    /// What people may still do in meetings.
    pub standings: StandingTable,
    /// Since when each operator has had its rights.
    pub operators: OperatorTable,
    /// The rooms that accounts own.
    pub owned_rooms: OwnedRoomTable,
    /// The applications, and the limits that they have reached.
    pub applications: ApplicationTable,
    /// The API keys that the cluster stores or has revoked.
    pub api_keys: ApiKeyTable,
    /// The API keys that have left the files of all nodes.
    pub withdrawn_keys: WithdrawnKeys,
    /// The last backup that was reported as stored.
    pub last_backup: Option<StoredBackup>,
    pub(crate) egress_room_sids: EgressRoomSids,
    pub(crate) ingress_sessions: IngressSessions,
    position: Position,
}

/// The progress of rooms, egress and ingress together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Position {
    /// The latest time a command came with.
    at: LogTime,
    /// Applied commands. Programs of level 0 find their place in the log by it.
    count: u64,
}

/// The rows whose keys begin with `prefix`.
pub(crate) fn rows_with(view: &dyn View, prefix: &[u8]) -> Vec<Vec<u8>> {
    let mut rows = Vec::new();
    view.scan_prefix(prefix, Direction::Up, &mut |_, row| {
        rows.push(row.to_vec());
        ScanControl::Continue
    });
    rows
}

impl State {
    /// Reads it from the rows.
    ///
    /// # Errors
    /// A row is damaged, or was written by a later program.
    pub fn read(view: &dyn View) -> Result<Self, RestoreError> {
        let position = match view.get(POSITION) {
            None => Position::default(),
            Some(row) => postcard::from_bytes(&row).map_err(|_| RestoreError::Malformed)?,
        };
        let rows = |prefix: &[u8]| rows_with(view, prefix);
        let (at, head) = (position.at, view.get(EGRESS_HEAD));
        let rooms = Rooms::from_split_rows(
            at,
            rows(ROOM).iter().chain(&rows(ROOM_HEAD)).map(Vec::as_slice),
            rows(MEMBER).iter().map(Vec::as_slice),
        )?
        .with_revocations(rows(REVOKED).iter().map(Vec::as_slice))?;
        let egresses =
            Egresses::from_rows(at, head.as_deref(), rows(EGRESS).iter().map(Vec::as_slice))?;
        let ingresses = Ingresses::from_rows(rows(INGRESS).iter().map(Vec::as_slice))?;
        let (jobs, callbacks) = (JobTable::read(view), Subscriptions::read(view));
        let agents = AgentTable::read(view);
        let admissions = AdmissionTable::read(view);
        let last_backup = backup_table::LAST.get(view, &[]);
        Ok(Self {
            rooms,
            egresses,
            ingresses,
            jobs,
            callbacks,
            agents,
            admissions,
            hosting: HostingTable::read(view),
            standings: StandingTable::read(view),
            operators: OperatorTable::read(view),
            owned_rooms: OwnedRoomTable::read(view),
            applications: ApplicationTable::read(view),
            api_keys: ApiKeyTable::read(view),
            withdrawn_keys: WithdrawnKeys::read(view),
            last_backup,
            egress_room_sids: EgressRoomSids::read(view),
            ingress_sessions: IngressSessions::read(view),
            position,
        })
    }
}

/// The time of the next command of rooms, egress or ingress.
pub fn now(tx: &Transaction<'_>) -> LogTime {
    let latest = tx.state().position.at;
    let was_reset = tx.level.has(Rule::TimeReset) && latest.since(tx.at) >= RESET_FROM;
    if was_reset { tx.at } else { latest.max(tx.at) }
}

/// Counts a command of rooms, egress or ingress, and returns its time. They share one clock, so
/// that a replica restored from rows continues like the one that wrote them.
pub fn advance(tx: &mut Transaction<'_>) -> LogTime {
    let position = Position { at: now(tx), count: tx.state().position.count + 1 };
    tx.at = position.at;
    let state = tx.state_mut();
    if position.at < state.position.at {
        state.rooms.set_time_back(position.at);
        state.egresses.set_time_back(position.at);
    }
    state.position = position;
    tx.set_row(POSITION, &[], Some(table::encode(&position)));
    position.at
}
