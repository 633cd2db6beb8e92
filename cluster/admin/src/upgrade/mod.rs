//! `stoa cluster upgrade` and `restart`: a rolling restart into the programs on the nodes' disks.
//!
//! It keeps no state and plans again after each node, so it follows a change of leader, and a
//! second upgrade continues the first. While the node that it asks restarts, it just keeps asking.

mod advice;
mod plan;
#[cfg(test)]
mod tests;

use std::time::Duration;

use anyhow::{Context as _, anyhow, bail};
use reqwest::Method;
use tokio::time::{Instant, sleep};

pub(crate) use self::plan::check_restart;
use self::plan::{Goal, Obstacle, Step};
use crate::{
    client::{ANSWER_WITHIN, Client},
    model::Status,
    output::{Progress, say, show_level},
};

const POLL_EVERY: Duration = Duration::from_millis(250);
/// The preflight outwaits an election, but not a node that is down.
const PREFLIGHT_WITHIN: Duration = Duration::from_secs(10);
/// A new process must stay ready this long, so that a crash loop does not spread.
const MIN_READY: Duration = Duration::from_secs(2);

/// The options of `stoa cluster upgrade` and `stoa cluster restart`.
#[derive(Debug, clap::Args)]
#[group(skip)]
pub struct Upgrade {
    /// Check the cluster and print the plan, but restart nothing.
    #[arg(long)]
    dry_run: bool,
    /// Something other than systemd starts a node again when it exits.
    #[arg(long)]
    supervised: bool,
    /// How long a node may take to be ready again after it has drained. The time in which it
    /// waits for copies of files does not count.
    #[arg(long, value_name = "SECONDS", default_value_t = 120, value_parser = clap::value_parser!(u32).range(1..))]
    timeout: u32,
}

impl Upgrade {
    /// Restarts the nodes that have another program on their disk, and prints its progress.
    ///
    /// # Errors
    /// The preflight fails, or a node does not come back; the message has the way back.
    pub async fn run(&self, target: &Client) -> anyhow::Result<()> {
        self.roll(target, |_| Goal::Upgrade).await
    }

    /// Restarts all nodes, likewise.
    ///
    /// # Errors
    /// The preflight fails, or a node does not come back.
    pub async fn restart_all(&self, target: &Client) -> anyhow::Result<()> {
        self.roll(target, Goal::restart_all).await
    }

    async fn roll(&self, target: &Client, goal_of: fn(&Status) -> Goal) -> anyhow::Result<()> {
        // Without this, a wrong address or key would be tried again until the timeout.
        target.status().await?;

        // The goal comes from a status in which every node has answered, or it would skip one.
        let preflight = self.plan(target, goal_of, self.timeout().min(PREFLIGHT_WITHIN));
        let (mut status, mut steps) = preflight.await.context("nothing was restarted")?;
        let goal = goal_of(&status);
        let (name, success) = advice::words(&goal);
        advice::overview(&status, &steps).lines().try_for_each(say)?;
        if steps.is_empty() || advice::is_kubernetes(&status) {
            return show_level(&status);
        }
        if self.dry_run {
            return say("dry run: nothing was restarted");
        }

        while let Some(step) = steps.first().cloned() {
            say(&format!("node {}: draining and restarting", step.node))?;
            (status, steps) = match self.take_step(target, &goal, &step).await {
                Ok(next) => next,
                Err(cause) => {
                    let now = target.status().await.ok();
                    let advice = advice::way_back(now.as_ref(), &step, std::env::args());
                    bail!("the {name} stopped at node {}: {cause:#}\n{advice}", step.node);
                }
            };
        }
        say(success)?;
        show_level(&status)?;
        advice::level(&status).map_or(Ok(()), say)
    }

    /// Restarts a node, and returns the plan that remains.
    async fn take_step(
        &self,
        target: &Client,
        goal: &Goal,
        step: &Step,
    ) -> anyhow::Result<(Status, Vec<Step>)> {
        let started = Instant::now();
        self.restart(target, step).await?;
        let seconds = started.elapsed().as_secs_f32();
        say(&format!("node {}: ready with {} after {seconds:.1} s", step.node, step.to))?;
        self.plan(target, |_| goal.clone(), self.timeout()).await
    }

    async fn plan(
        &self,
        target: &Client,
        goal_of: impl Fn(&Status) -> Goal,
        within: Duration,
    ) -> anyhow::Result<(Status, Vec<Step>)> {
        let progress = Progress::default();
        let mut give_up_at = Instant::now() + within;
        loop {
            let cause = match target.status().await {
                Ok(status) => match plan::plan(&status, &goal_of(&status), self.supervised) {
                    Ok(steps) => return Ok((status, steps)),
                    Err(obstacles) => {
                        let cause = advice::obstacles(&status, &obstacles);
                        if obstacles.iter().any(Obstacle::is_permanent) {
                            bail!(cause);
                        }
                        if obstacles.iter().all(Obstacle::is_work) {
                            progress.update(&cause);
                            give_up_at = Instant::now() + within;
                        }
                        anyhow!(cause)
                    }
                },
                Err(error) => error,
            };
            if Instant::now() >= give_up_at {
                return Err(cause);
            }
            sleep(POLL_EVERY).await;
        }
    }

    async fn restart(&self, target: &Client, step: &Step) -> anyhow::Result<()> {
        let (progress, started) = (Progress::default(), Instant::now());
        // The timeout runs from the end of the drain, and again from the end of a wait for copies.
        let mut excused_for = Duration::ZERO;
        let mut ready: Option<(String, Instant)> = None;
        loop {
            let cause = match target.status().await.map(|status| plan::check_done(&status, step)) {
                Ok(Ok(instance)) => {
                    match ready.get_or_insert_with(|| (instance.clone(), Instant::now())) {
                        (first, _) if *first != instance => Some(anyhow!("it keeps restarting")),
                        (_, since) if since.elapsed() >= MIN_READY => return Ok(()),
                        _ => None,
                    }
                }
                // Repeating is harmless, and covers a request or an answer that was lost.
                Ok(Err(running @ Obstacle::StillRuns(_))) => {
                    excused_for = started.elapsed().min(step.drain);
                    Some(self.request(target, step).await.err().unwrap_or_else(|| running.into()))
                }
                Ok(Err(obstacle)) if obstacle.is_permanent() => return Err(obstacle.into()),
                Ok(Err(obstacle)) => {
                    if obstacle.is_work() {
                        excused_for = started.elapsed();
                    }
                    Some(obstacle.into())
                }
                Err(error) => Some(error),
            };
            if let Some(cause) = cause {
                ready = None;
                progress.update(&cause.to_string());
                if started.elapsed() >= excused_for + self.timeout() {
                    return Err(cause.context(format!("after {} s", started.elapsed().as_secs())));
                }
            }
            sleep(POLL_EVERY).await;
        }
    }

    async fn request(&self, target: &Client, step: &Step) -> anyhow::Result<()> {
        let (Step { node, instance, .. }, supervised) = (step, self.supervised);
        let path = format!("/v1/nodes/{node}/restart?instance={instance}&supervised={supervised}");
        target.ask(Method::POST, &path, None, Some(ANSWER_WITHIN)).await.map(|_| ())
    }

    fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout.into())
    }
}
