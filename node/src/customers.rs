//! `stoa key` and `stoa application`, which ask a running node.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use clap::{Args, Subcommand};
use cluster_admin::say;
use reqwest::Method;
use serde_json::{Map, Value, json};

use crate::cli::Target;

/// Adopting names reads all accounts.
const ANSWER_WITHIN: Duration = Duration::from_mins(2);

/// `stoa key`.
#[derive(Debug, Subcommand)]
pub(crate) enum Key {
    /// Show all API keys, and when each was last used.
    List(Target),
    /// Make an API key, and print it as `NAME: SECRET`. The secret is not shown again.
    Create {
        /// Its name [default: its owner's name and random digits].
        name: Option<String>,
        /// The application that it belongs to.
        #[arg(long, required_unless_present = "cluster")]
        application: Option<String>,
        /// Let it reach the whole cluster, with all applications.
        #[arg(long, conflicts_with = "application")]
        cluster: bool,
        /// The grants that it may sign, as in `key_grants` and separated by commas [default: all].
        #[arg(long, value_delimiter = ',')]
        grants: Option<Vec<String>>,
        #[command(flatten)]
        target: Target,
    },
    /// Set the grants that an API key may sign.
    Limit {
        /// The key's name.
        name: String,
        /// The grants as in `key_grants`, separated by commas, or `all`.
        #[arg(long, value_delimiter = ',', required = true)]
        grants: Vec<String>,
        #[command(flatten)]
        target: Target,
    },
    /// Give an API key a new secret, and print it. Its logins, stream keys and signed URLs stay.
    Rotate {
        /// The key's name.
        name: String,
        /// Seconds for which the old secret works too. The tokens and invite links that it has
        /// signed end then.
        #[arg(long, default_value_t = 86_400)]
        overlap: u64,
        #[command(flatten)]
        target: Target,
    },
    /// End an API key on all nodes, with all that came from it. Its name cannot be used again.
    Revoke {
        /// The key's name.
        name: String,
        #[command(flatten)]
        target: Target,
    },
}

/// `stoa application`.
#[derive(Debug, Subcommand)]
pub(crate) enum Application {
    /// Show all applications, with their limits and what is used of them.
    List(Target),
    /// Make an application, and print its first API key as `NAME: SECRET`.
    Create {
        #[command(flatten)]
        application: Named,
        #[command(flatten)]
        settings: Settings,
        /// Take over what has its prefix already, or an application that has left the files.
        #[arg(long)]
        adopt: bool,
    },
    /// Change the settings that are given, and leave the others.
    Change {
        #[command(flatten)]
        application: Named,
        #[command(flatten)]
        settings: Settings,
    },
    /// Refuse its keys, logins and links, and end its calls and streams. Its data stays.
    Suspend(Named),
    /// Let a suspended application work again.
    Resume(Named),
    /// End the stream keys and signed URLs of an application, but those that configured keys sign.
    RotateSeed(Named),
    /// Delete a suspended or removed application for good. Its name cannot be used again.
    Delete {
        #[command(flatten)]
        application: Named,
        /// Also delete its accounts, messages, recordings, assets and all other data.
        #[arg(long)]
        erase: bool,
    },
}

/// One application of a running cluster.
#[derive(Debug, Args)]
pub(crate) struct Named {
    /// The application's name.
    name: String,
    #[command(flatten)]
    target: Target,
}

/// The settings of an application.
#[derive(Debug, Args)]
pub(crate) struct Settings {
    /// A limit, such as `participants=500`, or `participants=none` to lift it. Repeat it for
    /// others.
    #[arg(long, value_name = "NAME=NUMBER")]
    limit: Vec<String>,
    /// A URL that gets its webhooks, or `none`. Repeat it for others.
    #[arg(long, value_name = "URL")]
    webhook_url: Option<Vec<String>>,
    /// Whether anybody may create a chat account with its prefix.
    #[arg(long, value_name = "true|false", hide_possible_values = true)]
    sign_up: Option<bool>,
    /// The `SubAppId` that chooses its library in Tencent Cloud's API, or 0 for none.
    #[arg(long, value_name = "NUMBER")]
    sub_app_id: Option<u64>,
}

impl Key {
    /// Does what was asked.
    ///
    /// # Errors
    /// The node does not answer or refuses.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let path = |name: &str| format!("/v1/keys/{}", segment(name));
        match self {
            Self::List(target) => print_keys(&ask(target, Method::GET, "/v1/keys", None).await?),
            Self::Create { name, application, cluster, grants, target } => {
                let body = json!({
                    "name": name, "application": application, "cluster": cluster, "grants": grants,
                });
                print_secret(&ask(target, Method::POST, "/v1/keys", Some(body)).await?)
            }
            Self::Limit { name, grants, target } => {
                let body = json!({ "grants": grants });
                let key = ask(target, Method::PATCH, &path(name), Some(body)).await?;
                say(&format!("{name} may sign: {}", grants_of(&key)))
            }
            Self::Rotate { name, overlap, target } => {
                let (path, body) = (path(name) + "/rotate", json!({ "overlapSeconds": overlap }));
                print_secret(&ask(target, Method::POST, &path, Some(body)).await?)
            }
            Self::Revoke { name, target } => {
                print_revocation(name, &ask(target, Method::DELETE, &path(name), None).await?)
            }
        }
    }
}

impl Application {
    /// Does what was asked.
    ///
    /// # Errors
    /// The node does not answer or refuses.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        match self {
            Self::List(target) => {
                let all = ask(target, Method::GET, "/v1/applications", None).await?;
                print_applications(items(&all, "applications"))
            }
            Self::Create { application: Named { name, target }, settings, adopt } => {
                let mut body = settings.body()?;
                body.extend([("name".to_owned(), json!(name)), ("adopt".to_owned(), json!(adopt))]);
                let made = ask(target, Method::POST, "/v1/applications", Some(body.into())).await?;
                print_secret(made.get("key").unwrap_or(&Value::Null))
            }
            Self::Change { application, settings } => {
                let body = settings.body()?;
                ensure!(
                    body.values().any(|value| !value.is_null()),
                    "give a setting, such as --limit"
                );
                application.change(body.into()).await
            }
            Self::Suspend(application) => application.change(json!({ "suspended": true })).await,
            Self::Resume(application) => application.change(json!({ "suspended": false })).await,
            Self::RotateSeed(application) => {
                application.ask(Method::POST, "/rotate-seed", None).await?;
                say(&format!("{} has a new seed", application.name))
            }
            Self::Delete { application, erase } => {
                application.ask(Method::DELETE, &format!("?erase={erase}"), None).await?;
                say("deleting; `stoa application list` shows it until all its data is gone")
            }
        }
    }
}

impl Named {
    async fn ask(&self, method: Method, rest: &str, body: Option<Value>) -> anyhow::Result<Value> {
        let path = format!("/v1/applications/{}{rest}", segment(&self.name));
        ask(&self.target, method, &path, body).await
    }

    async fn change(&self, body: Value) -> anyhow::Result<()> {
        print_applications(&[self.ask(Method::PATCH, "", Some(body)).await?])
    }
}

impl Settings {
    /// What is not given is null.
    fn body(&self) -> anyhow::Result<Map<String, Value>> {
        let mut limits = Map::new();
        for limit in &self.limit {
            let (name, maximum) = limit
                .split_once('=')
                .context("--limit takes NAME=NUMBER, such as participants=500")?;
            let maximum = Some(maximum.trim()).filter(|maximum| *maximum != "none");
            // As in the configuration, it may have a unit.
            let maximum = crate::config::values::fit(name.trim(), json!(maximum), &Value::Null);
            limits.insert(name.trim().to_owned(), maximum);
        }

        let urls = self.webhook_url.clone().map(|mut urls| {
            urls.retain(|url| url != "none");
            urls
        });
        let fields = [
            ("limits", if limits.is_empty() { Value::Null } else { limits.into() }),
            ("webhookUrls", json!(urls)),
            ("signUp", json!(self.sign_up)),
            ("subAppId", json!(self.sub_app_id)),
        ];
        Ok(fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
    }
}

/// `stoa cluster rotate-seed`.
pub(crate) async fn rotate_seed(target: &Target, discards_keys: bool) -> anyhow::Result<()> {
    let body = json!({ "discardKeys": discards_keys });
    ask(target, Method::POST, "/v1/cluster/rotate-seed", Some(body)).await?;
    say("the cluster has a new seed")
}

/// The answer's JSON; null if it has none.
async fn ask(
    target: &Target,
    method: Method,
    path: &str,
    body: Option<Value>,
) -> anyhow::Result<Value> {
    let body = body.map(|body| body.to_string().into_bytes());
    let answer = target.client()?.ask(method, path, body, Some(ANSWER_WITHIN)).await?;
    let bytes = answer.bytes().await?;
    Ok(if bytes.is_empty() { Value::Null } else { serde_json::from_slice(&bytes)? })
}

fn segment(name: &str) -> String {
    name.bytes().map(|byte| format!("%{byte:02X}")).collect()
}

/// As `STOA_KEYS` takes it.
fn print_secret(key: &Value) -> anyhow::Result<()> {
    say(&format!("{}: {}", text(key, "name"), text(key, "secret")))
}

fn print_revocation(name: &str, answer: &Value) -> anyhow::Result<()> {
    say(&format!("{name} is revoked, with its tokens and links"))?;
    for (kind, count) in answer.get("ended").and_then(Value::as_object).into_iter().flatten() {
        say(&format!("{kind} ended: {count}"))?;
    }
    say("Dispatch rules that it has stored no longer record; `stoa cluster status` names them.")?;
    say(&format!(
        "Keys, operators, accounts and settings that it has made stay; \
         /v1/audit-log?actor={name} lists them."
    ))
}

fn print_keys(list: &Value) -> anyhow::Result<()> {
    let time = |key: &Value, field: &str| {
        let at = jiff::Timestamp::from_millisecond(key.get(field)?.as_i64()?).ok()?;
        Some(at.strftime("%Y-%m-%d %H:%M UTC").to_string())
    };
    let row = |key: &Value| {
        let overlap = time(key, "previousUntil").map(|until| format!(", old secret until {until}"));
        vec![
            text(key, "name").to_owned(),
            key.get("application").and_then(Value::as_str).unwrap_or("(cluster)").to_owned(),
            text(key, "source").to_owned(),
            format!("{}{}", text(key, "state"), overlap.unwrap_or_default()),
            time(key, "lastUsedAt").unwrap_or_else(|| "never".to_owned()),
            text(key, "createdBy").to_owned(),
            grants_of(key),
        ]
    };
    let head = ["KEY", "APPLICATION", "SOURCE", "STATE", "LAST USED", "MADE BY", "GRANTS"];
    print_table(&head, items(list, "keys").iter().map(row).collect())
}

fn print_applications(applications: &[Value]) -> anyhow::Result<()> {
    if applications.is_empty() {
        return say("there is no application; `stoa application create NAME` makes one");
    }
    let row = |application: &Value| {
        let limits = items(application, "limits").iter().map(|limit| {
            let number = |field: &str| limit.get(field).and_then(Value::as_u64).unwrap_or_default();
            format!("{} {} of {}", text(limit, "name"), number("used"), number("maximum"))
        });
        let is_removed = application.get("removed") == Some(&Value::Bool(true));
        vec![
            text(application, "name").to_owned(),
            text(application, "source").to_owned(),
            format!("{}{}", text(application, "state"), if is_removed { ", removed" } else { "" }),
            Vec::from_iter(limits).join(", "),
        ]
    };
    print_table(
        &["APPLICATION", "SOURCE", "STATE", "LIMITS"],
        applications.iter().map(row).collect(),
    )
}

fn print_table(head: &[&str], mut rows: Vec<Vec<String>>) -> anyhow::Result<()> {
    rows.insert(0, head.iter().map(|title| (*title).to_owned()).collect());
    let width =
        |column: usize| rows.iter().filter_map(|row| row.get(column)).map(String::len).max();
    let widths: Vec<usize> = (0..head.len()).filter_map(width).collect();

    for row in &rows {
        let cells = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:<width$}  "));
        say(cells.collect::<String>().trim_end())?;
    }
    Ok(())
}

fn grants_of(key: &Value) -> String {
    let Some(grants) = key.get("grants").and_then(Value::as_array) else { return "all".to_owned() };
    let names = Vec::from_iter(grants.iter().filter_map(Value::as_str));
    if names.is_empty() { "nothing".to_owned() } else { names.join(",") }
}

fn text<'a>(object: &'a Value, field: &str) -> &'a str {
    object.get(field).and_then(Value::as_str).unwrap_or_default()
}

fn items<'a>(object: &'a Value, field: &str) -> &'a [Value] {
    object.get(field).and_then(Value::as_array).map_or(&[], Vec::as_slice)
}
