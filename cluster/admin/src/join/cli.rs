//! The command `stoa cluster token`.

use std::{io::Write as _, time::Duration};

use anyhow::{Context as _, ensure};
use axum::http::Method;

use crate::{
    Client,
    join::{
        credential::{Token, unhex},
        routes::{Created, Limits, List, PATH},
    },
    say,
};

const ANSWER_WITHIN: Option<Duration> = Some(Duration::from_secs(30));

/// The arguments of `stoa cluster token`.
#[derive(Debug, clap::Args)]
pub struct TokenCommand {
    /// What to do.
    #[arg(value_enum, default_value = "create")]
    action: Action,
    /// The id of the token to revoke.
    #[arg(required_if_eq("action", "revoke"))]
    id: Option<String>,
    /// How many nodes a new token admits; 0 is any number.
    #[arg(long, default_value_t = 1)]
    uses: u32,
    /// How long a new token is valid, such as 90s, 30m, 12h or 7d; 0 is for ever.
    #[arg(long, default_value = "1h", value_parser = parse_ttl)]
    ttl: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Action {
    Create,
    List,
    Revoke,
}

impl TokenCommand {
    /// Asks a node and prints the outcome.
    ///
    /// # Errors
    /// The node does not answer or refuses.
    pub async fn run(&self, node: &Client) -> anyhow::Result<()> {
        ensure!(self.id.is_none() || self.action == Action::Revoke, "only `revoke` takes an id");
        match self.action {
            Action::Create => {
                create(node, &Limits { uses: self.uses, ttl_seconds: self.ttl }).await
            }
            Action::List => list(node).await,
            Action::Revoke => revoke(node, self.id.as_deref().unwrap_or_default()).await,
        }
    }
}

/// Standard output gets the token alone, so that it can go to a file.
async fn create(node: &Client, limits: &Limits) -> anyhow::Result<()> {
    let answer =
        node.ask(Method::POST, PATH, Some(serde_json::to_vec(limits)?), ANSWER_WITHIN).await?;
    let Created { id, token, address } = serde_json::from_slice(&answer.bytes().await?)?;
    say(&token)?;
    let _closed = writeln!(
        std::io::stderr(),
        "Token {id}. Put it in a file on the new node, give that node the same API keys, and run:\n  stoa serve --join {address} --token-file FILE"
    );
    Ok(())
}

async fn list(node: &Client) -> anyhow::Result<()> {
    let answer = node.ask(Method::GET, PATH, None, ANSWER_WITHIN).await?;
    let List { tokens } = serde_json::from_slice(&answer.bytes().await?)?;
    say(if tokens.is_empty() { "no valid join tokens" } else { "id        uses left  expires" })?;
    tokens.iter().try_for_each(|token| {
        let uses = token.uses_left.map_or_else(|| "any".to_owned(), |uses| uses.to_string());
        let minutes = token.expires_in_seconds.map(|seconds| seconds.div_ceil(60));
        let expiry = minutes.map(|minutes| format!("in {}h{:02}m", minutes / 60, minutes % 60));
        say(&format!("{}  {uses:<9}  {}", token.id, expiry.as_deref().unwrap_or("never")))
    })
}

async fn revoke(node: &Client, given: &str) -> anyhow::Result<()> {
    let id = given.parse().ok().map(|token: Token| token.id).or_else(|| unhex(given.trim()));
    let id = hex::encode(
        id.context("an id has eight hexadecimal digits: see `stoa cluster token list`")?,
    );
    node.ask(Method::DELETE, &format!("{PATH}/{id}"), None, ANSWER_WITHIN).await?;
    say(&format!("token {id} is revoked"))
}

/// Reads a lifetime as seconds.
///
/// # Errors
/// It is no whole number with at most one unit, or too large.
pub fn parse_ttl(text: &str) -> anyhow::Result<u32> {
    let text = text.trim().to_ascii_lowercase();
    let mut units = [("", 1), ("s", 1), ("m", 60), ("h", 3_600), ("d", 86_400)].into_iter();
    units
        .find_map(|(unit, seconds)| {
            text.strip_suffix(unit)?.trim().parse::<u32>().ok()?.checked_mul(seconds)
        })
        .context("write a whole number with s, m, h or d, such as 90m")
}
