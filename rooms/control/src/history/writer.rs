//! The task that submits a node's reports, and on the leader the settings of its configuration.

use std::time::Duration;

use cluster_log::{LogClient, Update};
use platform_auth::Reloadable;
use rooms_signal::node_api::{HistoryPolicy, RoomPolicy};
use state_calls::call_history::{self, CallHistory, CallHistoryCommand, Report, Settings};
use tokio::sync::mpsc;

/// How soon a new leader or a reloaded configuration changes the cluster's settings.
const CONFIGURE_EVERY: Duration = Duration::from_secs(1);

/// Runs until the sender of `reports` is dropped.
pub(super) async fn run(
    log: LogClient,
    policy: Reloadable<RoomPolicy>,
    mut reports: mpsc::Receiver<Report>,
) {
    let mut evictions = log.subscribe::<CallHistory>();
    let mut ticks = log.ticks(CONFIGURE_EVERY);
    let mut confirmed = None;

    loop {
        tokio::select! {
            report = reports.recv() => match report {
                Some(report) => submit(&log, report).await,
                None => return,
            },
            update = evictions.next() => {
                if let Update::Events { events, .. } = update {
                    let evicted = events.len() as u64;
                    metrics::counter!("stoa_history_sessions_evicted_total").increment(evicted);
                }
            }
            _ = ticks.tick() => {
                let wanted = to_settings(policy.get().history);
                confirmed = configure(&log, wanted, confirmed).await;
            }
        }
    }
}

pub(super) fn count_dropped_report() {
    metrics::counter!("stoa_history_reports_dropped_total").increment(1);
}

/// The samples around a leader's death are those that somebody will look for, so this waits.
async fn submit(log: &LogClient, report: Report) {
    if let Err(error) =
        log.submit_until_applied::<CallHistory>(&CallHistoryCommand::Report(report)).await
    {
        tracing::debug!(%error, "a report for the history of calls was not applied");
        count_dropped_report();
    }
}

/// Makes the leader's settings those of the cluster. Returns the settings that the cluster is known
/// to have, which spares the next call its read.
async fn configure(
    log: &LogClient,
    wanted: Settings,
    confirmed: Option<Settings>,
) -> Option<Settings> {
    if !log.is_leader() {
        return None;
    }
    if confirmed != Some(wanted) && log.read(call_history::settings).await.ok()? != wanted {
        log.submit::<CallHistory>(&CallHistoryCommand::Configure(wanted)).await.ok()?;
    }
    Some(wanted)
}

const fn to_settings(policy: HistoryPolicy) -> Settings {
    let HistoryPolicy { retention_days, sessions_max, has_webhook } = policy;
    Settings { retention_days, sessions_max, has_webhook }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_default_configuration_costs_no_command() {
        assert_eq!(to_settings(HistoryPolicy::default()), Settings::DEFAULT);
    }
}
