//! The jobs that erase people and remove what users wrote. [`Round`] says what to do next.

use std::{sync::Arc, time::Duration};

use cluster_log::{
    LogClient,
    jobs::{Attempt, AttemptEnd, Runner, Worker},
};
use proto::error::NodeError;
use state_chat::erasures::{ErasureCommand, Erasures, RemoveMessages, Round};
use tokio::{
    sync::Semaphore,
    time::{Instant, sleep},
};

/// After each step, others have the rows and the log for so many times as long as it took.
const PAUSE_FACTOR: u32 = 3;
/// A step that has waited for a new leader has loaded nothing.
const PAUSE_MAX: Duration = Duration::from_millis(100);
/// How much of a scan the next node repeats at most.
const CHECKPOINT_EVERY: Duration = Duration::from_secs(5);

/// Runs those jobs on this node.
pub fn run_removals(log: &LogClient) {
    Runner::start(log, Arc::new(Remover { turn: Semaphore::new(1) }));
}

struct Remover {
    /// The jobs take their steps in turn, so that many load the node no more than one.
    turn: Semaphore,
}

impl Worker for Remover {
    type Kind = RemoveMessages;

    async fn run(&self, attempt: Attempt<RemoveMessages>) -> AttemptEnd<RemoveMessages> {
        match attempt.cancel.run_until_cancelled(self.work(&attempt)).await {
            Some(Ok(())) => AttemptEnd::Done(()),
            Some(Err(error)) => AttemptEnd::Retry(error.to_string()),
            None => AttemptEnd::Release,
        }
    }
}

impl Remover {
    async fn work(&self, attempt: &Attempt<RemoveMessages>) -> Result<(), NodeError> {
        if let Some(round) = attempt.checkpoint.clone() {
            self.complete(attempt, round).await?;
        }

        loop {
            let group = attempt.spec.clone();
            let next = attempt.log.read(move |rows| Round::begin(rows, group.as_ref())).await?;
            let Some(round) = next else { return Ok(()) };
            self.complete(attempt, round).await?;
        }
    }

    async fn complete(
        &self,
        attempt: &Attempt<RemoveMessages>,
        mut round: Round,
    ) -> Result<(), NodeError> {
        let mut saved_at = Instant::now();
        loop {
            let _turn = self.turn.acquire().await;
            let began_at = Instant::now();
            let level = attempt.log.level();
            let step = attempt.log.read(move |rows| {
                let command = round.step(rows, level);
                (round, command)
            });
            let (stepped, command) = step.await?;
            round = stepped;

            if let Some(command) = command {
                // The last checkpoint of the scan may have the text of a reaction.
                if matches!(command, ErasureCommand::Finish { from: None, .. }) {
                    attempt.save(&round).await?;
                }
                let output = attempt.log.submit_until_applied::<Erasures>(&command).await?;
                let Some(next) = round.on_applied(&command, output) else { return Ok(()) };
                round = next;
            }

            if saved_at.elapsed() >= CHECKPOINT_EVERY {
                attempt.save(&round).await?;
                saved_at = Instant::now();
            }
            sleep((began_at.elapsed() * PAUSE_FACTOR).min(PAUSE_MAX)).await;
        }
    }
}
