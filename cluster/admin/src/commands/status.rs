//! `stoa cluster status`: shows what a node says, and fails by its findings.

use std::io::Write as _;

use futures_util::future::join_all;
use reqwest::Method;

use super::compare_keys;
use crate::{
    client::{ANSWER_WITHIN, Client},
    health::verdict::Severity,
    model::Status,
    output::{say, show},
};

/// The options of `stoa cluster status`.
#[derive(Debug, clap::Args)]
pub struct StatusCommand {
    /// Print the answer of `GET /v1/nodes`, in which `health` and `findings` say what is wrong.
    #[arg(long)]
    json: bool,
    /// Exit with 3 for warnings too.
    #[arg(long)]
    strict: bool,
}

/// The node has answered, and its cluster is not well. The program has an exit status for this.
#[derive(Debug, thiserror::Error)]
#[error("the cluster's health is: {}", .0.name())]
pub struct Unwell(Severity);

impl StatusCommand {
    /// Shows the nodes and the findings, and warns of nodes that refuse the command's API key.
    ///
    /// # Errors
    /// [`Unwell`], or the node does not answer or refuses.
    pub async fn run(&self, target: &Client) -> anyhow::Result<()> {
        let answer = target.ask(Method::GET, "/v1/nodes", None, Some(ANSWER_WITHIN)).await?;
        let answer = answer.bytes().await?;
        let status = Status::parse(&answer)?;

        if self.json {
            // As it came, with the fields that only a later program knows.
            let json: serde_json::Value = serde_json::from_slice(&answer)?;
            writeln!(std::io::stdout(), "{json:#}")?;
        } else {
            show(&status, &target.base())?;
        }

        // No node can know this, so it is no finding.
        let others = status.nodes.iter().filter(|other| other.linked && other.node != status.node);
        let asked = join_all(others.map(|other| compare_keys(target, other.node, &other.http)));
        let refusals: Vec<String> = asked.await.into_iter().flatten().collect();
        for warning in &refusals {
            if self.json {
                writeln!(std::io::stderr(), "{warning}")?;
            } else {
                say(warning)?;
            }
        }

        let of_keys = if refusals.is_empty() { Severity::Ok } else { Severity::Warning };
        let health = status.health.max(of_keys);
        let fails_from = if self.strict { Severity::Warning } else { Severity::Critical };
        if health >= fails_from { Err(Unwell(health).into()) } else { Ok(()) }
    }
}
