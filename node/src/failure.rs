//! What ends a process that cannot work any more, so that its supervisor starts it again.

use std::{future::pending, thread, time::Duration};

use anyhow::anyhow;
use cluster_raft::{ClusterHandle, DataFault};
use tokio::task::JoinHandle;

/// For finishing recordings and flushing rows, after the drain.
const STOP_WITHIN: Duration = Duration::from_secs(60);
/// After a failure, and with a disk that is known to hang, little is left to wait for.
const ABANDON_WITHIN: Duration = Duration::from_secs(10);
/// Standard error may be a file on the disk that hangs.
const LAST_WORDS_WITHIN: Duration = Duration::from_secs(1);

/// An error with its causes. Many errors quote their source, which is then not told again.
pub(crate) fn describe(error: &anyhow::Error) -> String {
    let mut text = error.to_string();
    for cause in error.chain().skip(1).map(ToString::to_string) {
        if !text.ends_with(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}

/// Waits until the log or its disk fails. What the disk holds is then unknown, and a fresh start
/// reads it.
pub(crate) async fn of_log(cluster: &ClusterHandle) -> anyhow::Error {
    // An error means that the sender is gone, which is a failure as well.
    let _ = cluster.failed().wait_for(|has_failed| *has_failed).await;
    cluster.incompatible().map_or_else(|| log_error(&cluster.faults()), Into::into)
}

fn log_error(faults: &[DataFault]) -> anyhow::Error {
    let critical = faults.iter().filter(|fault| fault.is_critical());
    let causes: String = critical.map(|fault| format!("\n{fault}")).collect();
    anyhow!("the log or the disk under it has failed{causes}")
}

/// Waits until a task panics. One that returns does so because the log has ended, which has the
/// better explanation. `task` must not be awaited again if it has ended.
pub(crate) async fn of_task<T>(name: &str, task: &mut JoinHandle<T>) -> anyhow::Error {
    match task.await {
        Ok(_) => pending().await,
        Err(error) => anyhow!("{name} has failed: {error}"),
    }
}

/// Waits until a media thread ends. None does before it is told to.
pub(crate) async fn of_media(threads: &sfu_shard::Threads) -> anyhow::Error {
    threads.any_ended().await;
    anyhow!("a media thread has failed")
}

/// Bounds the time that a process takes to exit: any step of that may wait for a disk that hangs.
#[derive(Clone, Copy)]
pub(crate) enum ExitDeadline {
    /// The node has the process to itself.
    Enforced,
    /// The process is a test's.
    Ignored,
}

impl ExitDeadline {
    /// Starts the time of an orderly stop.
    pub(crate) fn start_for_stop(self, faults: &[DataFault]) {
        match faults.iter().find(|fault| matches!(fault, DataFault::DiskHangs { .. })) {
            Some(hung) => self.start(ABANDON_WITHIN, hung.to_string()),
            None => self.start(STOP_WITHIN, "The next start recovers as after a crash.".to_owned()),
        }
    }

    /// Starts the time of an exit with this error.
    pub(crate) fn start_for_failure(self, error: &anyhow::Error) {
        self.start(ABANDON_WITHIN, format!("{error:#}"));
    }

    /// On a thread of its own, because those of the runtime may all wait for the disk.
    #[expect(clippy::disallowed_methods, reason = "a deadline that must not need the runtime")]
    fn start(self, within: Duration, cause: String) {
        if matches!(self, Self::Ignored) {
            return;
        }

        let seconds = within.as_secs();
        let enforce = move || {
            thread::sleep(within);
            // No finding: the node is stopping.
            let say = move || tracing::error!(seconds, cause, "the stop takes too long; exiting");
            let _unsaid = thread::Builder::new().spawn(say);
            thread::sleep(LAST_WORDS_WITHIN);
            std::process::exit(1);
        };
        if let Err(error) = thread::Builder::new().name("exit-deadline".to_owned()).spawn(enforce) {
            // No finding: the node is stopping.
            tracing::warn!(%error, "the stop has no time limit");
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::{DataFault, describe, log_error, of_task};

    #[test]
    fn a_cause_that_a_layer_quotes_is_told_once() {
        let error = anyhow::anyhow!("no route").context("sending: no route").context("backing up");
        assert_eq!(describe(&error), "backing up: sending: no route");
    }

    #[test]
    fn the_error_of_a_failed_log_names_the_critical_faults() {
        let faults = [
            DataFault::Mended { what: "the snapshot".into() },
            DataFault::Damaged { what: "the store".into(), remedy: "Start again.".into() },
        ];
        let text = log_error(&faults).to_string();
        assert!(text.contains("the store. Start again.") && !text.contains("snapshot"), "{text}");
    }

    #[tokio::test]
    async fn a_task_fails_by_a_panic_and_not_by_returning() {
        let mut returning = tokio::spawn(async {});
        let mut panicking = tokio::spawn(async { panic!("on purpose") });

        let error = of_task::<()>("the loop", &mut panicking).await;
        assert!(error.to_string().starts_with("the loop has failed"));
        assert!(returning.is_finished());
        assert!(of_task("the loop", &mut returning).now_or_never().is_none());
    }
}
