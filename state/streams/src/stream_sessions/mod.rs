//! The sessions of live streams, and their webhooks.
//!
//! Nodes report what their publishers did, and never wait for the log to admit one. The log makes
//! one history of these reports for each name: a start, interruptions and resumptions in turn, and
//! exactly one end. The leader reports for a node that is dead.
//!
//! Reports of two nodes may cross. If that leaves a stream without a publisher although it has one,
//! the [`Vacancy`] makes that publisher's node report it again.
//!
//! Codemap: `model` types; `rows` tables and indexes; `webhooks` their JSON.

mod model;
mod rows;
#[cfg(test)]
mod tests;
mod webhooks;

use alloc::{format, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::NodeError,
    id::{NodeId, StreamName},
    time::LogTime,
};
use state_machine::{
    Domain, Growth, Tick, Transaction,
    application_sweep::Sweep,
    outbox::{WebhookKind, mix},
};

use self::webhooks::announce;
pub use self::{
    model::{
        Change, ChangeKind, ClientName, EndReason, Feed, ReportId, Session, SessionState, Source,
        StreamSessionCommand, Vacancy, Video,
    },
    rows::{open_sessions, session},
    webhooks::WEBHOOK_FIELD,
};
use crate::stream_details;

/// How long a session waits for a publisher: the 7 s that viewers wait, and the 3 s that the next
/// publisher may need for its first frame.
pub const RESUME_WITHIN: Duration = Duration::from_secs(10);
/// How long a session can be read after its end.
pub const KEPT_FOR: Duration = Duration::from_mins(10);
/// A node with publishers reports at least this often. After a stop of the whole cluster, that is
/// all that tells how long they were there.
pub const REPORT_EVERY: Duration = Duration::from_mins(1);
/// Beyond this many sessions, those that end are forgotten at once. The others are bounded by the
/// nodes' limit of streams.
const SESSIONS_MAX: u64 = 100_000;
/// Sessions that one command of the leader changes at most, so that it does not hold up calls.
const EXPIRIES_MAX: usize = 1_024;

/// The sessions of live streams.
pub struct StreamSessions;

impl Domain for StreamSessions {
    const TAG: u8 = 21;
    const TRACE_NAME: &'static str = "state::stream_sessions::StreamSessions";
    type Command = StreamSessionCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = Vacancy;

    fn apply(tx: &mut Transaction<'_>, command: StreamSessionCommand) -> Result<(), NodeError> {
        match command {
            StreamSessionCommand::Report { id, changes } => apply_report(tx, id, changes),
            StreamSessionCommand::LoseNode(node) => lose_node(tx, node),
            StreamSessionCommand::Expire => expire(tx),
        }
        Ok(())
    }

    fn due(tick: &Tick<'_>) -> Vec<StreamSessionCommand> {
        let is_lost = |node: &NodeId| {
            !tick.reachable.contains(node) && !rows::published_on(tick.rows, *node, 1).is_empty()
        };
        let mut due: Vec<StreamSessionCommand> = rows::reporters(tick.rows)
            .filter(is_lost)
            .map(StreamSessionCommand::LoseNode)
            .collect();
        if !rows::overdue(tick.rows, tick.now, 1).is_empty() {
            due.push(StreamSessionCommand::Expire);
        }
        due
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        sweep.remove_owned(
            tx,
            &rows::SESSIONS,
            |session| session.stream.as_str(),
            |tx, _, session| rows::remove(tx, &session.stream),
        );
    }
}

impl Growth for StreamSessionCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// A back end disconnects or bans a stream. A session with a publisher ends with its node's next
/// report, which has the last peak of viewers.
pub(crate) fn order_end(tx: &mut Transaction<'_>, stream: &StreamName, reason: EndReason) {
    let Some(mut session) = session(tx, stream.as_str()) else { return };
    match session.state {
        SessionState::Live | SessionState::Silent { .. } => {
            session.ordered_end = Some(reason);
            rows::put(tx, &session);
        }
        SessionState::Interrupted { since, .. } => end(tx, session, since, reason),
        SessionState::Ended { .. } => {}
    }
}

fn apply_report(tx: &mut Transaction<'_>, id: ReportId, changes: Vec<Change>) {
    match rows::latest_report(tx, id.node) {
        Some(latest) if id.repeats(latest.id) => return,
        Some(latest) if latest.id.incarnation != id.incarnation => lose_node(tx, id.node),
        Some(_) | None => {}
    }
    rows::put_latest_report(tx, id);

    let seed = mix(id.incarnation.wrapping_add(id.sequence));
    for (index, change) in (0..).zip(changes) {
        apply_change(tx, id.node, change, mix(seed.wrapping_add(index)));
    }
}

/// `new_id` is for the session that the change may start.
fn apply_change(tx: &mut Transaction<'_>, node: NodeId, change: Change, new_id: u64) {
    let Change { stream, age_ms, peak_viewers, kind } = change;
    if tx.state().applications.is_deleted(stream.as_str()) {
        return;
    }

    let at = LogTime(tx.at.0.saturating_sub(age_ms));
    let open = session(tx, stream.as_str()).filter(|session| session.end_reason().is_none());

    if let Some(feed) = kind.feed() {
        let reported = Session {
            id: format!("SS_{new_id:016x}"),
            stream,
            node,
            state: SessionState::Live,
            started_at: at,
            resumed_at: at,
            feed,
            peak_viewers,
            ordered_end: None,
        };
        return match open {
            Some(session) => go_on(tx, session, reported),
            None => start(tx, &reported),
        };
    }

    // What becomes of a publisher that another has replaced is no longer news.
    let Some(mut session) = open.filter(|session| session.node == node) else { return };
    session.peak_viewers = session.peak_viewers.max(peak_viewers);
    let since = session.stopped_at().unwrap_or_else(|| at.max(session.resumed_at));
    match kind {
        ChangeKind::Live(_) | ChangeKind::LiveInApp(..) => {}
        ChangeKind::Silent => interrupt(tx, session, SessionState::Silent { since }),
        ChangeKind::Lost(reason) => wait_for_publisher(tx, session, since, reason),
        ChangeKind::Ended(reason) => end(tx, session, since, reason),
    }
}

fn start(tx: &mut Transaction<'_>, session: &Session) {
    rows::put(tx, session);
    announce(tx, WebhookKind::StreamStarted, session);
    stream_details::follow_start(tx, &session.stream);
}

/// Continues a session with a reported publisher. `reported` is the session that it would start.
fn go_on(tx: &mut Transaction<'_>, mut session: Session, reported: Session) {
    let at = reported.started_at;
    // The encoder is back at another node before its first has reported the end.
    if let Some(reason) = session.ordered_end.filter(|_| session.node != reported.node) {
        let since = session.stopped_at().unwrap_or(at);
        end(tx, session, since, reason);
        return start(tx, &reported);
    }

    match session.state {
        SessionState::Interrupted { since, until, reason }
            // The second bound is for a loss that was noticed late, as after a restart.
            if at >= until || at >= since + REPORT_EVERY + RESUME_WITHIN =>
        {
            end(tx, session, since, reason);
            return start(tx, &reported);
        }
        SessionState::Live if session.node != reported.node => {
            // The late report of a publisher that the present one has followed.
            if at < session.resumed_at {
                return;
            }
            session.state = SessionState::Silent { since: at };
            announce(tx, WebhookKind::StreamInterrupted, &session);
        }
        _ => {}
    }

    let is_resumed = session.state != SessionState::Live;
    let is_switched = reported.feed.input.is_some() && reported.feed.input != session.feed.input;
    // A slate, a call and a rerun stand in for the encoder before them. A back end knows the stream
    // by that encoder's names and query.
    let stands_in = matches!(reported.feed.input.as_deref(), Some("egress" | "rerun"));
    let source = match (reported.feed.source, session.feed.source) {
        (Some(Source { protocol, .. }), Some(encoder)) if stands_in => {
            Some(Source { protocol, ..encoder })
        }
        (source, before) => source.or(before),
    };
    let session = Session {
        node: reported.node,
        state: SessionState::Live,
        resumed_at: if is_resumed { at } else { session.resumed_at },
        feed: Feed { source, ..reported.feed },
        peak_viewers: session.peak_viewers.max(reported.peak_viewers),
        ..session
    };

    rows::put(tx, &session);
    if is_resumed {
        announce(tx, WebhookKind::StreamResumed, &session);
    }
    if is_switched {
        announce(tx, WebhookKind::StreamSwitched, &session);
    }
}

fn interrupt(tx: &mut Transaction<'_>, mut session: Session, state: SessionState) {
    let was_live = session.state == SessionState::Live;
    session.state = state;

    rows::put(tx, &session);
    if was_live {
        announce(tx, WebhookKind::StreamInterrupted, &session);
    }
    tx.emit::<StreamSessions>(vec![Vacancy(session.stream)]);
}

/// The wait begins now, not `since`: reports of the next publisher may have been held up as well.
fn wait_for_publisher(
    tx: &mut Transaction<'_>,
    session: Session,
    since: LogTime,
    reason: EndReason,
) {
    if let Some(reason) = session.ordered_end {
        return end(tx, session, since, reason);
    }
    let until = tx.at + RESUME_WITHIN;
    interrupt(tx, session, SessionState::Interrupted { since, until, reason });
}

fn end(tx: &mut Transaction<'_>, mut session: Session, since: LogTime, reason: EndReason) {
    // A switcher may see its input end before it learns why.
    let reason = session.ordered_end.take().unwrap_or(reason);
    session.state = SessionState::Ended { since, until: tx.at + KEPT_FOR, reason };

    if rows::count(tx) > SESSIONS_MAX {
        rows::remove(tx, &session.stream);
    } else {
        rows::put(tx, &session);
    }
    announce(tx, WebhookKind::StreamEnded, &session);
    tx.emit::<StreamSessions>(vec![Vacancy(session.stream)]);
}

fn lose_node(tx: &mut Transaction<'_>, node: NodeId) {
    let Some(latest) = rows::latest_report(tx, node) else { return };
    let lost_at = tx.at.min(latest.at + REPORT_EVERY);

    for stream in rows::published_on(tx, node, usize::MAX) {
        let Some(session) = session(tx, stream.as_str()) else { continue };
        let since = session.stopped_at().unwrap_or(lost_at);
        wait_for_publisher(tx, session, since, EndReason::NodeLost);
    }
}

fn expire(tx: &mut Transaction<'_>) {
    for stream in rows::overdue(tx, tx.at, EXPIRIES_MAX) {
        let Some(session) = session(tx, stream.as_str()) else { continue };
        match session.state {
            SessionState::Interrupted { since, reason, .. } => end(tx, session, since, reason),
            SessionState::Ended { .. } => rows::remove(tx, &stream),
            SessionState::Live | SessionState::Silent { .. } => {}
        }
    }
}
