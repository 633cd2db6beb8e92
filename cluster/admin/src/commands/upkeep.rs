//! `stoa cluster scrub` and `stoa cluster compact`, which go through the nodes one at a time.

use std::time::Duration;

use anyhow::{bail, ensure};
use reqwest::Method;
use tokio::time::{Instant, sleep};

use super::{is_in_progress, storage};
use crate::{
    client::{ANSWER_WITHIN, Client, refusal},
    model::RETRY_AFTER,
    output::{megabytes, say},
    process::upkeep::model::{UpkeepOutcome, UpkeepRun, UpkeepStatus, UpkeepTask},
};

const LOOK_EVERY: Duration = Duration::from_millis(250);
/// A node that has not answered for so long is taken to have stopped.
const SILENCE_MAX: Duration = Duration::from_secs(10);
const AFTER_A_STOP: &str = "A node that finds its rows damaged stops, and rebuilds them from its snapshot and log at its next start, without a loss. Its log says whether that was the cause. Start it if nothing else does, and repeat this command";

/// What became of one node.
enum NodeResult {
    Done,
    /// It has damage that it could not mend.
    Damaged,
    /// It did not do all of the work.
    LeftOut,
    /// It has stopped, or nobody knows.
    Stopped,
}

/// Has every node read all of its files, and mend them.
///
/// # Errors
/// The node does not answer or refuses, damage is left, or a node could not be checked.
pub async fn scrub(target: &Client) -> anyhow::Result<()> {
    // The stored files come first, because damaged rows may stop the node that is asked.
    let stored = storage::scrub(target).await;
    match (stored, on_every_node(target, UpkeepTask::Scrub).await) {
        (Ok(()), Ok(())) => say("every node is scrubbed, and no damage is left"),
        (Err(stored), Err(nodes)) if stored.to_string() != nodes.to_string() => {
            bail!("{stored:#}; {nodes:#}")
        }
        (Err(error), _) | (_, Err(error)) => Err(error),
    }
}

/// Has every node rid its files of what was deleted.
///
/// # Errors
/// The node does not answer or refuses, or a node was left out.
pub async fn compact(target: &Client) -> anyhow::Result<()> {
    on_every_node(target, UpkeepTask::Compact).await?;
    say("every node is compacted")
}

async fn on_every_node(target: &Client, task: UpkeepTask) -> anyhow::Result<()> {
    let status = target.status().await?;
    let mut nodes: Vec<u16> = status.nodes.iter().map(|node| node.node).collect();
    ensure!(nodes.contains(&status.node), "node {} is not a member of a cluster", status.node);
    // The others are reached through the node that is asked, so that one may stop last.
    nodes.sort_by_key(|node| *node == status.node);

    let mut damaged = Vec::new();
    let mut left_out = Vec::new();
    let mut nodes = nodes.into_iter();
    while let Some(node) = nodes.next() {
        match on_node(target, node, task).await? {
            NodeResult::Done => {}
            NodeResult::Damaged => damaged.push(node),
            NodeResult::LeftOut => left_out.push(node),
            // A second node that stops could take the majority with it.
            NodeResult::Stopped => left_out.extend([node].into_iter().chain(nodes.by_ref())),
        }
    }
    conclude(task, &damaged, &left_out)
}

fn conclude(task: UpkeepTask, damaged: &[u16], left_out: &[u16]) -> anyhow::Result<()> {
    let listed = |nodes: &[u16]| nodes.iter().map(u16::to_string).collect::<Vec<_>>().join(", ");
    let mut failures = Vec::new();
    if !damaged.is_empty() {
        failures.push(format!("damage is left on node {}", listed(damaged)));
    }
    if !left_out.is_empty() {
        failures.push(match task {
            UpkeepTask::Scrub => format!("node {} could not be checked", listed(left_out)),
            UpkeepTask::Compact => {
                format!("node {} was left out, and may still have deleted text", listed(left_out))
            }
        });
    }
    ensure!(failures.is_empty(), failures.join("; "));
    Ok(())
}

async fn on_node(target: &Client, node: u16, task: UpkeepTask) -> anyhow::Result<NodeResult> {
    let run = match begin(target, node, task).await {
        Ok(run) => run,
        Err(error) => {
            say(&format!("node {node}: left out: {error:#}"))?;
            return Ok(NodeResult::LeftOut);
        }
    };

    let mut steps_shown = 0;
    let mut answered_at = Instant::now();
    loop {
        sleep(LOOK_EVERY).await;
        let Ok(status) = status_of(target, node).await else {
            if answered_at.elapsed() < SILENCE_MAX {
                continue;
            }
            say(&format!("node {node}: it stopped answering during its {task}. {AFTER_A_STOP}."))?;
            return Ok(NodeResult::Stopped);
        };
        answered_at = Instant::now();

        let Some(run) = status.run.filter(|now| now.started_at == run.started_at) else {
            say(&format!("node {node}: it has restarted during its {task}. {AFTER_A_STOP}."))?;
            return Ok(NodeResult::Stopped);
        };
        for step in run.steps.iter().skip(steps_shown) {
            say(&format!("node {node}: {step}"))?;
        }
        steps_shown = run.steps.len();

        if let Some(outcome) = &run.outcome {
            return show_outcome(node, task, outcome);
        }
        if let Some(obstacle) = status.obstacle {
            say(&format!("node {node}: left out: {obstacle}"))?;
            return Ok(NodeResult::LeftOut);
        }
    }
}

/// Waits for whatever a node is doing by its schedule, or for another operator.
async fn begin(target: &Client, node: u16, task: UpkeepTask) -> anyhow::Result<UpkeepRun> {
    let path = format!("/v1/nodes/{node}/{}", task.command());
    let mut awaited = String::new();
    loop {
        let (_, answer) = target.send(Method::POST, &path, None, Some(ANSWER_WITHIN)).await?;
        let status = answer.status();
        let text = answer.text().await?;
        if status.is_success() {
            return Ok(serde_json::from_str(&text)?);
        }

        let cause = refusal(status, &text);
        ensure!(is_in_progress(&text), cause);
        if cause != awaited {
            say(&format!("node {node}: waiting: {cause}"))?;
            awaited = cause;
        }
        sleep(RETRY_AFTER).await;
    }
}

async fn status_of(target: &Client, node: u16) -> anyhow::Result<UpkeepStatus> {
    let path = format!("/v1/nodes/{node}/upkeep");
    let answer = target.ask(Method::GET, &path, None, Some(ANSWER_WITHIN)).await?;
    Ok(serde_json::from_slice(&answer.bytes().await?)?)
}

fn show_outcome(
    node: u16,
    task: UpkeepTask,
    outcome: &UpkeepOutcome,
) -> anyhow::Result<NodeResult> {
    for fault in &outcome.faults {
        say(&format!("node {node}: {}", fault.text))?;
    }
    if let Some(error) = &outcome.error {
        if outcome.stops_node {
            say(&format!("node {node}: it stops, because {error}. {AFTER_A_STOP}."))?;
            return Ok(NodeResult::Stopped);
        }
        say(&format!("node {node}: its {task} did not finish: {error}"))?;
        return Ok(NodeResult::LeftOut);
    }

    let unmended = outcome.faults.iter().filter(|fault| fault.is_critical).count();
    say(&match task {
        UpkeepTask::Scrub => format!(
            "node {node}: {} read, {} mended, {unmended} not mended",
            megabytes(outcome.read_bytes),
            outcome.faults.len() - unmended
        ),
        UpkeepTask::Compact => format!(
            "node {node}: {} before, {} after",
            megabytes(outcome.bytes_before),
            megabytes(outcome.bytes_after)
        ),
    })?;
    Ok(if unmended == 0 { NodeResult::Done } else { NodeResult::Damaged })
}
