//! The history of calls: who took part, on which device and node, how good the connection was, and
//! why each left.
//!
//! Joins, migrations and departures are taken from the events of rooms, in their transactions, so
//! they cost no command. Nodes add devices and samples in batches.
//!
//! A session is kept for the retention after its end, and a call as long as one of its sessions.
//!
//! Codemap: `model` types; `room_events` calls and sessions; `samples` their series, and how it is
//! thinned; `findings` what stands out in a series; `sweep` lost nodes, ends and retention;
//! `shares` whose sessions give way; `rows` tables and indexes; `queries` reading; `webhook` the
//! summary's JSON; `erasure` the sessions of erased people.

mod erasure;
mod findings;
mod model;
mod queries;
mod room_events;
mod rows;
mod samples;
mod shares;
mod sweep;
#[cfg(test)]
mod tests;
mod webhook;

use alloc::{collections::BTreeSet, vec::Vec};

use proto::{error::NodeError, id::NodeId, im::UserId, level::Rule, room};
use state_machine::{
    Domain, Growth, Tick, Transaction,
    application_sweep::{ROWS_EACH, Sweep},
};

pub use self::{
    findings::{Finding, FindingKind, findings},
    model::{
        Call, CallHistoryCommand, Departure, Evicted, NodeFate, Report, Session, SessionReport,
        Settings, Stay,
    },
    queries::{
        CallFilter, Page, call, call_with_prefix, calls, session, sessions, settings,
        verified_sessions,
    },
    samples::{SAMPLES_MAX, Sample},
};

/// The most sessions in one [`Report`], so that it does not hold up calls.
pub const REPORT_SESSIONS_MAX: usize = 256;
/// The most ended sessions that are kept of one room; the oldest gives way.
pub const ROOM_SESSIONS_MAX: u32 = 10_000;

/// The history of calls.
pub struct CallHistory;

impl Domain for CallHistory {
    const TAG: u8 = 29;
    const TRACE_NAME: &'static str = "state::call_history::CallHistory";
    type Command = CallHistoryCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = Evicted;

    fn apply(tx: &mut Transaction<'_>, command: CallHistoryCommand) -> Result<(), NodeError> {
        match command {
            CallHistoryCommand::Configure(settings) => {
                rows::change_head(tx, |head| head.settings = settings);
            }
            CallHistoryCommand::Report(report) => apply_report(tx, report),
            CallHistoryCommand::Sweep { lost_nodes } => sweep::apply(tx, &lost_nodes),
        }
        Ok(())
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        if tx.level.has(Rule::CallHistory) {
            events.iter().for_each(|event| room_events::follow(tx, event));
        }
    }

    fn erase(tx: &mut Transaction<'_>, people: &BTreeSet<UserId>, from: &[u8]) -> Option<Vec<u8>> {
        erasure::erase(tx, people, from)
    }

    fn due(tick: &Tick<'_>) -> Vec<CallHistoryCommand> {
        sweep::due(tick).into_iter().collect()
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        // A call goes with its last session.
        sweep.visit(tx, &rows::ENDED, |tx, _, (_, session)| {
            let call = rows::call(tx, session.call);
            if !call.is_some_and(|call| application.owns(call.room.as_str())) {
                return 0;
            }
            rows::remove_session(tx, session);
            4 * ROWS_EACH
        });
    }
}

impl Growth for CallHistoryCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

fn apply_report(tx: &mut Transaction<'_>, report: Report) {
    for reported in report.sessions.into_iter().take(REPORT_SESSIONS_MAX) {
        apply_session_report(tx, report.node, report.is_stopping, reported);
    }
}

fn apply_session_report(
    tx: &mut Transaction<'_>,
    node: NodeId,
    is_stopping: bool,
    report: SessionReport,
) {
    let Some(mut session) = rows::connected_session(tx, &report.session) else { return };
    let before = session.clone();

    if let Some(device) = report.device {
        session.device = device;
    }
    if is_stopping && let Some(stay) = session.latest_stay_on(node) {
        stay.fate = NodeFate::Stopped;
    }

    if !report.samples.is_empty() {
        let mut series = rows::series(tx, session.key);
        samples::append(&mut series, &report.samples);
        rows::put_series(tx, session.key, &series);

        if !session.is_troubled && findings::is_troubled(&series) {
            rows::mark_troubled(tx, &mut session);
        }
    }

    if session != before {
        rows::put_session(tx, &session);
    }
}
