//! `stoa operator`: the first operator, and the way back in for one who has lost the password.

use std::time::Duration;

use anyhow::Context as _;
use clap::Subcommand;
use cluster_admin::say;
use reqwest::Method;
use serde_json::{Value, json};

use crate::{cli::Target, setup_link};

/// A node hashes a password and writes a row within this.
const ANSWER_WITHIN: Duration = Duration::from_secs(30);

/// `stoa operator`.
#[derive(Debug, Subcommand)]
pub(crate) enum Operator {
    /// Print a link that makes the first operator in a browser. This needs no running node.
    SetupLink(setup_link::Args),
    /// Add an operator, and print a random password for it.
    Add {
        /// The name to sign in with.
        name: String,
        /// What the operator may do.
        #[arg(long, value_parser = ["viewer", "moderator", "admin"])]
        role: String,
        #[command(flatten)]
        target: Target,
    },
    /// Give an operator a new random password, print it, and end the operator's sessions.
    ResetPassword {
        /// The operator's name.
        name: String,
        #[command(flatten)]
        target: Target,
    },
    /// Let a disabled operator sign in again.
    Enable {
        /// The operator's name.
        name: String,
        #[command(flatten)]
        target: Target,
    },
}

impl Operator {
    /// Does what was asked, and prints any new password. As an argument, others could see it.
    ///
    /// # Errors
    /// The node does not answer or refuses.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let mut random = [0; 16];
        aws_lc_rs::rand::fill(&mut random).ok().context("the system has no randomness")?;
        let password = hex::encode(random);

        match self {
            Self::SetupLink(args) => return setup_link::print(args).await,
            Self::Add { name, role, target } => {
                let body = json!({ "name": name, "role": role, "password": password });
                ask(target, Method::POST, "/v1/operators", &body).await?;
            }
            Self::ResetPassword { name, target } => {
                ask(target, Method::PATCH, &path_of(name), &json!({ "password": password }))
                    .await?;
            }
            Self::Enable { name, target } => {
                let body = json!({ "disabled": false });
                return ask(target, Method::PATCH, &path_of(name), &body).await;
            }
        }
        say(&password)
    }
}

fn path_of(name: &str) -> String {
    let segment: String = name.bytes().map(|byte| format!("%{byte:02X}")).collect();
    format!("/v1/operators/{segment}")
}

async fn ask(target: &Target, method: Method, path: &str, body: &Value) -> anyhow::Result<()> {
    let body = body.to_string().into_bytes();
    target.client()?.ask(method, path, Some(body), Some(ANSWER_WITHIN)).await.map(drop)
}
