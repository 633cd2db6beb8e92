//! The leader's timer: submits the commands that domains declare due. They follow from the state,
//! so the next leader finds the same ones.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use futures_util::future::join_all;
use state_machine::Tick;
use tokio::time::{Interval, MissedTickBehavior, interval_at};

use crate::{Dispatcher, LogClient, client::Inner};

/// The resolution of expiries, and part of the time that a takeover takes.
pub(crate) const TICK: Duration = Duration::from_millis(250);

/// Ticks at once, and then in step with all others of this client: each kind of job has its own,
/// and an idle node wakes once for them all.
pub(crate) fn ticks(log: &LogClient) -> Interval {
    let mut ticks = interval_at(log.0.started_at, TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    ticks
}

/// Runs until the client is dropped.
pub(crate) async fn run(client: Weak<Inner>, dispatcher: Arc<Dispatcher>) {
    loop {
        let _ = tokio::time::timeout(TICK, dispatcher.due.notified()).await;
        let Some(log) = client.upgrade().map(LogClient) else { return };
        if log.is_leader() {
            // What is refused is still due at the next tick.
            join_all(due(&log).into_iter().map(|command| log.submit_encoded(Ok(command)))).await;
        }
    }
}

fn due(log: &LogClient) -> Vec<Vec<u8>> {
    let now = log.log_time();
    let level = log.level();
    let leader = log.node();
    let (reachable, state) = (&log.reachable(), &*log.state());
    let mut due = Vec::new();
    // Unreadable rows stop the node.
    let _ = log.view(&mut |rows| {
        due = state_machine::due(&Tick { now, level, leader, reachable, state, rows });
    });
    due
}
