//! What the leader's timer brings about: verdicts on nodes, webhooks, and the end of retention.

use alloc::{collections::BTreeSet, vec};
use core::time::Duration;

use proto::{id::NodeId, store::View, time::LogTime};
use state_machine::{Tick, Transaction};

use super::{
    CallHistory, CallHistoryCommand, Evicted,
    model::SessionKey,
    room_events,
    rows::{self, ENDED, SUMMARIES, SUSPECTS},
    shares, webhook,
};

/// Sessions that one command judges or removes at most, so that it does not hold up calls.
const SESSIONS_MAX: usize = 256;
/// Webhooks that one command writes at most. As many rooms close in one tick.
const SUMMARIES_MAX: usize = 64;

/// Sessions may outlast their retention by this much, so that one command removes many.
const OVERDUE_MAX: Duration = Duration::from_mins(10);
/// For the same reason they may exceed their limit by one in so many.
const EXCESS_PART: u32 = 100;

/// Why a session is removed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Removal {
    Expiry,
    Limit,
}

pub(super) fn due(tick: &Tick<'_>) -> Option<CallHistoryCommand> {
    let suspects = SUSPECTS.list(tick.rows, &[], SESSIONS_MAX);
    let suspected_nodes = suspects.iter().map(|suspect| suspect.node);
    let lost_nodes: BTreeSet<NodeId> =
        suspected_nodes.filter(|node| !tick.reachable.contains(node)).collect();

    let is_due = !lost_nodes.is_empty()
        || suspects.first().is_some_and(|suspect| suspect.until <= tick.now)
        || SUMMARIES.has_due(tick.rows, tick.now)
        || is_removal_due(tick.rows, tick.now);
    is_due.then_some(CallHistoryCommand::Sweep { lost_nodes })
}

pub(super) fn apply(tx: &mut Transaction<'_>, lost_nodes: &BTreeSet<NodeId>) {
    judge_suspects(tx, lost_nodes);
    send_summaries(tx);

    for _ in 0..SESSIONS_MAX {
        let Some((session, removal)) = next_removal(tx, tx.at) else { break };
        rows::remove_session(tx, session);
        if removal == Removal::Limit {
            tx.emit::<CallHistory>(vec![Evicted]);
        }
    }
}

fn judge_suspects(tx: &mut Transaction<'_>, lost_nodes: &BTreeSet<NodeId>) {
    for suspect in SUSPECTS.list(tx, &[], SESSIONS_MAX) {
        let is_lost = lost_nodes.contains(&suspect.node);
        if is_lost || suspect.until <= tx.at {
            SUSPECTS.remove(tx, &suspect.key());
        }

        if is_lost && let Some(mut session) = rows::session(tx, suspect.session) {
            room_events::lose_node(tx, &mut session, suspect.node);
            rows::put_session(tx, &session);
        }
    }
}

fn send_summaries(tx: &mut Transaction<'_>) {
    for (due_at, number) in SUMMARIES.due(tx, tx.at, SUMMARIES_MAX) {
        SUMMARIES.remove(tx, &rows::summary_key(due_at, number));
        if let Some(call) = rows::call(tx, number) {
            webhook::announce(tx, &call);
        }
    }
}

fn is_removal_due(view: &dyn View, now: LogTime) -> bool {
    let Some((ended_at, _)) = ENDED.list(view, &[], 1).pop() else { return false };
    let rows::Head { settings, sessions, .. } = rows::head(view);

    !settings.is_enabled()
        || ended_at + settings.retention() + OVERDUE_MAX <= now
        || sessions.saturating_sub(settings.sessions_max) > settings.sessions_max / EXCESS_PART
}

/// The next session that is no longer to be kept.
fn next_removal(view: &dyn View, now: LogTime) -> Option<(SessionKey, Removal)> {
    let (ended_at, session) = ENDED.list(view, &[], 1).pop()?;
    let head = rows::head(view);

    if !head.settings.is_enabled() || ended_at + head.settings.retention() <= now {
        return Some((session, Removal::Expiry));
    }
    let sessions_max = head.settings.sessions_max;
    if head.sessions <= sessions_max {
        return None;
    }
    Some((shares::first_beyond_share(view, sessions_max).unwrap_or(session), Removal::Limit))
}
