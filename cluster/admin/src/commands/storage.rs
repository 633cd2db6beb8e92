//! Operator commands about stored bytes.

use std::time::Duration;

use anyhow::ensure;
use cluster_store::{NodeReport, Status};
use reqwest::Method;

use crate::{
    client::Client,
    model::ScrubStarted,
    output::{Progress, megabytes, or_dash, say, table},
};

/// How often a scrub's progress is asked for.
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// Shows the stored objects, their copies by node, and those that are lost.
///
/// # Errors
/// The node does not answer or refuses.
pub async fn storage(target: &Client) -> anyhow::Result<()> {
    show(&status(target).await?)
}

/// Has every node check its copies against their checksums, and waits until they have mended what
/// they can.
///
/// # Errors
/// The node does not answer or refuses, or the store is not whole afterwards.
pub async fn scrub(target: &Client) -> anyhow::Result<()> {
    let answer = target.ask(Method::POST, "/v1/storage/scrub", None, None).await?;
    let ScrubStarted { nodes } = serde_json::from_slice(&answer.bytes().await?)?;
    let progress = Progress::default();

    let status = loop {
        let status = status(target).await?;
        let is_busy = |report: &NodeReport| report.scrubbing || report.missing > 0;
        let busy = status.nodes.iter().filter(|node| node.report.as_ref().is_some_and(is_busy));
        match busy.count() {
            0 => break status,
            busy => progress.update(&format!("{busy} of {} nodes are at work", nodes.len())),
        }
        tokio::time::sleep(LOOK_EVERY).await;
    };
    drop(progress);

    show(&status)?;
    for node in &status.nodes {
        let has_checked = nodes.contains(&node.node) && node.report.is_some();
        ensure!(has_checked, "node {} did not answer, so its copies are not checked", node.node);
        ensure!(
            node.report.as_ref().is_some_and(|report| !report.scrub_interrupted),
            "node {} has not checked all its copies; `stoa cluster status` shows what ails it",
            node.node
        );
    }
    ensure!(status.warnings().is_empty(), "the store is not whole");
    Ok(())
}

/// Makes the buckets and the nodes' folders this cluster's, whichever cluster had them.
///
/// # Errors
/// The node does not answer or refuses, or a member has not stamped its folders.
pub async fn take_over(target: &Client) -> anyhow::Result<()> {
    let answer = target.ask(Method::POST, "/v1/storage/take-over", None, None).await?;
    let taken: cluster_store::TakenOver = serde_json::from_slice(&answer.bytes().await?)?;

    for bucket in &taken.buckets {
        say(&format!("{bucket} is this cluster's"))?;
    }
    for node in &taken.nodes {
        say(&format!("the folders of node {node} are this cluster's"))?;
    }
    let failed: Vec<String> = taken.failed_nodes.iter().map(u16::to_string).collect();
    ensure!(
        failed.is_empty(),
        "these nodes are down, or could not write to their folders: {}. Repeat this when they work",
        failed.join(", ")
    );
    Ok(())
}

pub(crate) async fn status(target: &Client) -> anyhow::Result<Status> {
    let answer = target.ask(Method::GET, "/v1/storage", None, None).await?;
    Ok(serde_json::from_slice(&answer.bytes().await?)?)
}

fn show(status: &Status) -> anyhow::Result<()> {
    let head =
        ["collection", "objects", "size", "copies", "in S3", "lack a copy", "unavailable", "lost"];
    let collections = status.collections.iter().map(|collection| {
        [
            collection.collection.name().to_owned(),
            collection.objects.to_string(),
            megabytes(collection.bytes),
            collection.copies.to_string(),
            collection.in_bucket.to_string(),
            collection.under_replicated.to_string(),
            collection.unavailable.to_string(),
            collection.lost.to_string(),
        ]
    });
    table(head, collections)?;

    say("")?;
    let nodes = status.nodes.iter().map(|node| {
        let report = node.report.as_ref();
        let room = report.and_then(|report| report.room_bytes.values().copied().min());
        let scrubbed = report.and_then(|report| {
            let finished = report.scrubbed_at.map(state_machine::dates::rfc3339);
            if report.scrubbing { Some("now".to_owned()) } else { finished }
        });
        let room = or_dash(room.map(megabytes));
        [
            node.node.to_string(),
            node.objects.to_string(),
            megabytes(node.bytes),
            room,
            or_dash(scrubbed),
        ]
    });
    table(["node", "objects", "size", "room", "scrubbed"], nodes)?;

    for node in &status.nodes {
        for failure in node.report.iter().flat_map(|report| &report.failures) {
            let at = state_machine::dates::rfc3339(failure.at);
            let reason = failure.reason.replace(char::is_control, " ");
            say(&format!("{at} node {}: {}: {reason}", node.node, failure.object))?;
        }
    }
    for lost in &status.lost {
        let assets: String =
            lost.assets.iter().map(|asset| format!(", of asset {asset}")).collect();
        say(&format!("lost: {} in {}{assets}", lost.object, lost.collection.name()))?;
    }
    let warnings = [status.warnings(), status.cautions()].concat();
    warnings.iter().try_for_each(|warning| say(&format!("warning: {warning}")))
}
