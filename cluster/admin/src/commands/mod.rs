//! What `stoa cluster` does. Each command prints its outcome.
//!
//! Codemap: this file has those about members, jobs, the feature level and the time; `status` shows
//! the cluster; [`storage`] stored bytes; `upkeep` scrubs and compactions.

pub(crate) mod status;
pub mod storage;
pub(crate) mod upkeep;

use std::{convert::Infallible, io::Write as _, path::Path, time::Duration};

use anyhow::bail;
use cluster_mesh::pki::Authority;
use proto::id::NodeId;
use reqwest::Method;

use crate::{
    client::{ANSWER_WITHIN, Client, refusal},
    model::{AddNodeRequest, Jobs, RESET_PATH, TimeReset},
    output::{say, show_jobs, show_level},
};

/// Polling interval for a new node's progress.
const LOOK_EVERY: Duration = Duration::from_secs(2);

/// Shows the jobs.
///
/// # Errors
/// The node does not answer or refuses.
pub async fn jobs(target: &Client) -> anyhow::Result<()> {
    let answer = target.ask(Method::GET, "/v1/jobs", None, Some(ANSWER_WITHIN)).await?;
    show_jobs(&serde_json::from_slice::<Jobs>(&answer.bytes().await?)?.jobs)
}

/// Sets the cluster's time back to the clock, and says by how much.
///
/// # Errors
/// The node does not answer or refuses.
pub async fn reset_time(target: &Client) -> anyhow::Result<()> {
    let answer = target.ask(Method::POST, RESET_PATH, None, None).await?;
    match serde_json::from_slice::<TimeReset>(&answer.bytes().await?)?.back_seconds {
        0 => say("the cluster's time is not ahead of the clock, so nothing was changed"),
        seconds => say(&format!(
            "the cluster's time went back by {seconds} s; what was dated or scheduled while it was ahead keeps its date"
        )),
    }
}

/// Asks to `hold`, `release` or `raise` the feature level, and shows it.
///
/// # Errors
/// The node does not answer or refuses.
pub async fn level(target: &Client, action: &str) -> anyhow::Result<()> {
    // Too old a node must be refused before the request takes effect there.
    target.status().await?;
    target.ask(Method::POST, &format!("/v1/level/{action}"), None, None).await?;
    show_level(&target.status().await?)
}

/// Takes a node out, after the others have copied what it holds; with `force`, at once.
///
/// # Errors
/// The node does not answer or refuses.
pub async fn remove(target: &Client, node: u16, force: bool) -> anyhow::Result<()> {
    let path = format!("/v1/nodes/{node}{}", if force { "?force=true" } else { "" });
    loop {
        let (url, answer) = target.send(Method::DELETE, &path, None, None).await?;
        let status = answer.status();
        if status.is_success() {
            break;
        }

        let text = answer.text().await.unwrap_or_default();
        if !is_in_progress(&text) {
            bail!("{url} refused: {}", refusal(status, &text));
        }
        // The node has waited before it answered.
        let _closed = writeln!(std::io::stderr(), "{}", refusal(status, &text));
    }
    say(&format!("node {node} is no longer part of the cluster"))
}

/// Has the node hand leadership to another.
///
/// # Errors
/// The node does not answer or refuses.
pub async fn drain(target: &Client) -> anyhow::Result<()> {
    target.ask(Method::POST, "/v1/nodes/drain", None, None).await?;
    say("another node leads")
}

/// Adds a node, and returns when it has caught up.
///
/// # Errors
/// The node does not answer or refuses.
pub async fn add(target: &Client, newcomer: &AddNodeRequest) -> anyhow::Result<()> {
    let (node, body) = (newcomer.node, serde_json::to_vec(newcomer)?);
    tokio::select! {
        added = add_until_caught_up(target, body) => added?,
        never = report_join_progress(target, node) => match never {},
    };
    say(&format!("node {node} is part of the cluster"))?;
    if let Some(warning) = compare_keys(target, node, &newcomer.http).await {
        let _closed = writeln!(std::io::stderr(), "{warning}");
    }
    Ok(())
}

/// Asks until the new node has caught up: a request ends before a large state is sent.
async fn add_until_caught_up(target: &Client, newcomer: Vec<u8>) -> anyhow::Result<()> {
    loop {
        let asked = target.send(Method::POST, "/v1/nodes", Some(newcomer.clone()), None);
        let (url, answer) = asked.await?;
        let status = answer.status();
        if status.is_success() {
            return Ok(());
        }
        let text = answer.text().await.unwrap_or_default();
        if !is_in_progress(&text) {
            bail!("{url} refused: {}", refusal(status, &text));
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// A warning if a node has other API keys: it works, and refuses the back ends of the others.
pub(crate) async fn compare_keys(target: &Client, node: u16, http: &str) -> Option<String> {
    // Its address for clients may be none for this machine.
    if http.is_empty() || target.is_key_known_at(http, None).await? {
        return None;
    }
    Some(format!(
        "warning: node {node} does not take the API key of this command: give every node the same keys"
    ))
}

/// Whether a refusal only says that the cluster is not there yet.
pub(crate) fn is_in_progress(problem: &str) -> bool {
    let problem: serde_json::Value = serde_json::from_str(problem).unwrap_or_default();
    problem.get("name").is_some_and(|name| name == "ClusterUnchanged")
        && problem.get("retry").is_some_and(|retry| !retry.is_null())
}

/// Says what a node that is being added waits for, if that takes a while.
async fn report_join_progress(target: &Client, id: u16) -> Infallible {
    let mut text = String::new();
    loop {
        tokio::time::sleep(LOOK_EVERY).await;
        // The other request tells what is wrong with the asked node.
        let Ok(status) = target.status().await else { continue };
        let found = status.nodes.iter().find(|node| node.node == id);
        let now = match found {
            None => continue,
            Some(node) if node.linked => format!("node {id} is reached and catches up"),
            Some(node) => format!(
                "node {id} is not reached at {}: does it run, with its certificate and cluster.join, and is that UDP port open? Add it again to change the address",
                node.address
            ),
        };
        if now != text {
            let _closed = writeln!(std::io::stderr(), "{now}");
            text = now;
        }
    }
}

/// Makes the cluster's authority if there is none, and a certificate for each node.
///
/// # Errors
/// A node has one already, or the disk fails.
pub fn init(out: &Path, nodes: &[u16]) -> anyhow::Result<()> {
    let authority = if out.join("ca.key").exists() {
        Authority::load(out)?
    } else {
        let authority = Authority::generate()?;
        authority.save(out)?;
        authority
    };
    for node in nodes {
        let dir = out.join(format!("node-{node}"));
        if dir.exists() {
            bail!("{} exists; remove it to make a new certificate", dir.display());
        }
        authority.issue_into(NodeId(*node), &dir)?;
        say(&format!("{}: for node {node}; set cluster.certificates to it", dir.display()))?;
    }
    say(&format!("keep {} away from the nodes: it makes new ones", out.join("ca.key").display()))
}
