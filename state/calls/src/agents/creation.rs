//! Which jobs a room needs, and their ids.

use alloc::{collections::BTreeSet, string::String, sync::Arc, vec, vec::Vec};

use proto::{
    id::{Identity, RoomName},
    level::{Level, Rule},
};
use state_machine::{
    State, Transaction,
    agent_table::{self, ID_COUNT},
    mix_room::is_mix_room,
    outbox::mix,
};

use super::{
    AgentEvent, Agents, Dispatch, DispatchSpec, JOBS_MAX, JOBS_OF_MEETING_MAX, JOBS_OF_ROOM_MAX,
    Job, JobKey, JobType, Pool, Status, put_job,
};

/// The alphabet of sids.
const ALPHABET: &[u8; 58] = b"123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
const ID_LETTERS: usize = 12;

/// What a job is for: its dispatch, its pool and its person.
type Purpose<'a> = (&'a str, &'a Pool, Option<&'a Identity>);

/// An id like a sid: `prefix` and 12 characters that are drawn from `bits`.
#[must_use]
pub fn id_from(prefix: &str, mut bits: u128) -> String {
    let base = ALPHABET.len() as u128;
    let mut id = String::from(prefix);
    for _ in 0..ID_LETTERS {
        let letter = usize::try_from(bits % base).ok().and_then(|digit| ALPHABET.get(digit));
        id.extend(letter.copied().map(char::from));
        bits /= base;
    }
    id
}

/// An id that every replica makes alike. The time keeps apart two clusters that were restored from
/// one backup.
pub(super) fn next_id(tx: &mut Transaction<'_>, prefix: &str) -> String {
    let count = ID_COUNT.get(tx, &[]).unwrap_or_default() + 1;
    ID_COUNT.put(tx, &[], &count);
    id_from(prefix, (u128::from(mix(tx.at.0)) << 64) | u128::from(mix(count)))
}

pub(super) fn new_dispatch(tx: &mut Transaction<'_>, spec: DispatchSpec) -> Dispatch {
    Dispatch { id: next_id(tx, "AD_"), created_at: tx.at, spec: Arc::new(spec) }
}

/// Makes the jobs that an open room lacks. With `only`, other people are not looked at.
pub(super) fn create_missing(tx: &mut Transaction<'_>, room: &RoomName, only: Option<&Identity>) {
    add_default_dispatch(tx, room);

    // A snapshot, which stays readable while jobs are written.
    let state = tx.state().clone();
    let jobs = state.agents.jobs_of(room);
    let existing = jobs.filter(|job| !matches!(job.status, Status::Stopping { .. }));
    let existing: BTreeSet<Purpose<'_>> =
        existing.map(|job| (job.dispatch.as_str(), &job.pool, job.participant.as_ref())).collect();
    // Most joins need no job, so the others are counted only when one is to be made.
    let mut free = None;

    for dispatch in state.agents.dispatches(room) {
        let pools = state.agents.pools_for(&state.applications, room);
        for pool in pools.filter(|pool| dispatch.spec.asks_for(pool)) {
            for person in subjects(&state, room, pool.job_type, only) {
                let purpose = (dispatch.id.as_str(), pool, person);
                if existing.contains(&purpose) {
                    continue;
                }
                let free = free.get_or_insert_with(|| free_jobs(&state, tx.level, room));
                if *free == 0 {
                    tx.emit::<Agents>(vec![AgentEvent::JobsRefused(room.clone())]);
                    return;
                }
                *free -= 1;
                create_job(tx, room, purpose);
            }
        }
    }
}

/// How many more jobs a room may have.
fn free_jobs(state: &State, level: Level, room: &RoomName) -> usize {
    let count = |room: &RoomName| state.agents.jobs_of(room).count();
    let free_in_cluster = JOBS_MAX.saturating_sub(state.agents.job_count());
    let free = JOBS_OF_ROOM_MAX.saturating_sub(count(room)).min(free_in_cluster);
    if !level.has(Rule::MeetingQuotas) {
        return free;
    }

    let of_meeting = state.rooms.rooms_of_meeting(room).map(count).sum();
    free.min(JOBS_OF_MEETING_MAX.saturating_sub(of_meeting))
}

fn add_default_dispatch(tx: &mut Transaction<'_>, room: &RoomName) {
    // An agent would speak into the mix.
    if is_mix_room(room) {
        return;
    }

    let spec = DispatchSpec::default();
    let State { agents, applications, .. } = tx.state();
    let mut row = agents.row(room);
    if !row.awaits_default || !agents.pools_for(applications, room).any(|pool| spec.asks_for(pool))
    {
        return;
    }

    row.awaits_default = false;
    row.dispatches.push(new_dispatch(tx, spec));
    agent_table::put_dispatches(tx, row);
}

/// Whom jobs of a type are for; `None` stands for the room.
fn subjects<'a>(
    state: &'a State,
    room: &'a RoomName,
    job_type: JobType,
    only: Option<&Identity>,
) -> Vec<Option<&'a Identity>> {
    let participants: Vec<_> = match (job_type, only) {
        (JobType::Room, _) => return vec![None],
        (_, Some(identity)) => state.rooms.participant(room, identity).into_iter().collect(),
        (_, None) => state.rooms.participants(room).collect(),
    };
    let people = participants.into_iter().filter(|participant| participant.keeps_open());
    people
        .filter(|person| job_type == JobType::Participant || !person.publications.is_empty())
        .map(|person| Some(&person.identity))
        .collect()
}

fn create_job(tx: &mut Transaction<'_>, room: &RoomName, (dispatch, pool, person): Purpose<'_>) {
    let job = Job {
        key: JobKey { room: room.clone(), id: next_id(tx, "AJ_") },
        dispatch: dispatch.into(),
        pool: pool.clone(),
        participant: person.cloned(),
        created_at: tx.at,
        failures: 0,
        last_error: String::new(),
        deserted_at: None,
        status: Status::Waiting { not_before: tx.at },
    };
    put_job(tx, job);
}
