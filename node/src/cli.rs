//! Operator commands for running or stopped nodes: `stoa backup`, `stoa restore` and `stoa
//! cluster`.

use std::{
    convert::Infallible,
    fs::File,
    io::{BufReader, IsTerminal as _, Write as _},
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context as _, anyhow, bail};
use clap::{Args, Subcommand};
use cluster::link::pki::Authority;
use gateway::auth::{Keys, Token};
use proto::id::NodeId;
use reqwest::{Method, Response, StatusCode};

use crate::{
    admin::{AddNodeRequest, Status},
    clock::log_time,
    config::{Config, Flags},
    log_client,
};

/// A token for one call is good for this long.
const TOKEN_LIVES_S: u64 = 600;
/// A node that does not take a connection by then is not there.
const CONNECT_WITHIN: Duration = Duration::from_secs(5);
/// Nodes answer at once how they are.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);
/// Polling interval for a new node's progress.
const LOOK_EVERY: Duration = Duration::from_secs(2);

/// A running node, and the key to it.
#[derive(Clone, Debug, Args)]
pub(crate) struct Target {
    /// The node's HTTP address [default: the configured address and port of this machine].
    #[arg(long, env = "STOA_URL")]
    url: Option<String>,
    /// Configuration file with the API keys.
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
    /// Use the development key.
    #[arg(long)]
    dev: bool,
}

/// `stoa backup`.
#[derive(Debug, Args)]
pub(crate) struct Backup {
    #[command(flatten)]
    target: Target,
    /// The file to write; it must not exist.
    file: PathBuf,
}

/// `stoa restore`.
#[derive(Debug, Args)]
pub(crate) struct Restore {
    /// The backup.
    file: PathBuf,
    /// Data directory of the new node; it must have no state.
    #[arg(long)]
    data: Option<PathBuf>,
    /// Configuration file of the new node.
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
    /// Use the development key.
    #[arg(long)]
    dev: bool,
}

/// `stoa cluster`.
#[derive(Debug, Subcommand)]
pub(crate) enum Cluster {
    /// Make the cluster's authority and a certificate for each node, or certificates for further
    /// nodes.
    Init {
        /// Folder of the authority; `node-N` in it is what node N needs.
        #[arg(long, default_value = "stoa-certificates")]
        out: PathBuf,
        /// Ids of the nodes.
        #[arg(long, value_delimiter = ',', default_value = "1,2,3")]
        nodes: Vec<u16>,
    },
    /// Show the nodes, the leader, and the queried node's log position.
    Status(Target),
    /// Make a node that was started with `cluster.join` part of the cluster; returns when it has
    /// caught up. A node that is part of it already gets the new addresses, and a vote unless
    /// it is to have none.
    Add {
        #[command(flatten)]
        target: Target,
        /// Its id.
        #[arg(long)]
        node: u16,
        /// Where other nodes reach it, `host:port` (UDP).
        #[arg(long)]
        address: String,
        /// Where clients are sent.
        #[arg(long, default_value = "")]
        http: String,
        /// It follows the log and has no vote.
        #[arg(long)]
        learner: bool,
    },
    /// Take a node out. Its id is not to be used again.
    Remove {
        #[command(flatten)]
        target: Target,
        /// Its id.
        #[arg(long)]
        node: u16,
    },
    /// Have the asked node hand leadership to another one.
    Drain(Target),
}

impl Backup {
    /// Writes the state of a running node to a file.
    ///
    /// # Errors
    /// The node does not answer or refuses, the disk fails, or the backup broke off.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        if self.file.exists() {
            bail!("{} exists; a backup does not overwrite another", self.file.display());
        }
        let part = self.file.with_extension("part");
        let mut out = File::create(&part).with_context(|| format!("making {}", part.display()))?;
        let written = self.write(&mut out, &part).await;
        if written.is_err() {
            // Half a backup is worth nothing, and why it broke off is what there is to say.
            let _stays = std::fs::remove_file(&part);
        }
        let (bytes, index) = written?;
        std::fs::rename(&part, &self.file)?;
        let upto = index.map_or_else(|| "nothing".to_owned(), |index| format!("entry {index}"));
        say(&format!("{}: {bytes} bytes, up to {upto}", self.file.display()))
    }

    /// Its size in bytes, and up to which entry it goes.
    async fn write(&self, out: &mut File, path: &Path) -> anyhow::Result<(u64, Option<u64>)> {
        let progress = Progress::default();
        progress.update("the node is exporting its state");
        let mut answer = self.target.ask(Method::GET, "/v1/backup", None, None).await?;
        let mut bytes = 0_u64;
        while let Some(piece) = answer.chunk().await.context("the backup was interrupted")? {
            out.write_all(&piece).with_context(|| format!("writing {}", path.display()))?;
            bytes += piece.len() as u64;
            progress.update(&format!("{} MB received", bytes / 1_000_000));
        }
        progress.update("checking it");
        out.sync_all()?;
        Ok((bytes, cluster::verify(path).context("the backup is truncated")?))
    }
}

/// A progress line, shown only on a terminal.
#[derive(Debug, Default)]
struct Progress(std::cell::RefCell<String>);

impl Progress {
    fn update(&self, what: &str) {
        let mut err = std::io::stderr();
        if err.is_terminal() && *self.0.borrow() != what {
            // Back to the beginning of the line, and nothing of what stood there.
            let _closed = write!(err, "\r\x1b[K{what}");
            what.clone_into(&mut self.0.borrow_mut());
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if !self.0.borrow().is_empty() {
            let _closed = write!(std::io::stderr(), "\r\x1b[K");
        }
    }
}

impl Restore {
    /// Makes a data directory from a backup.
    ///
    /// # Errors
    /// The directory has state, or the backup is damaged.
    pub(crate) fn run(&self) -> anyhow::Result<()> {
        let flags = Flags { dev: self.dev, data: self.data.clone(), ..Flags::default() };
        let config = Config::load(self.config.as_deref(), flags)?;
        let backup =
            File::open(&self.file).with_context(|| format!("opening {}", self.file.display()))?;
        let (node, member) = (NodeId(config.cluster.node), log_client::member(&config));
        let into = log_client::directory(&config.data);
        cluster::restore(BufReader::new(backup), &into, node, member).context("restoring")?;
        say(&format!("{} is restored as node {}; start it", into.display(), node.0))
    }
}

impl Cluster {
    /// Does what was asked.
    ///
    /// # Errors
    /// The node does not answer or refuses, or certificates cannot be written.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        match self {
            Self::Init { out, nodes } => init(out, nodes),
            Self::Status(target) => show(&target.status().await?),
            Self::Add { target, node, address, http, learner } => {
                let (address, at) = (address.clone(), http.clone());
                let newcomer = AddNodeRequest { node: *node, address, http: at, learner: *learner };
                let body = serde_json::to_vec(&newcomer)?;
                tokio::select! {
                    added = add(target, body) => added?,
                    never = report_join_progress(target, *node) => match never {},
                };
                say(&format!("node {node} is part of the cluster"))?;
                compare_keys(target, *node, http).await;
                Ok(())
            }
            Self::Remove { target, node } => {
                target.ask(Method::DELETE, &format!("/v1/nodes/{node}"), None, None).await?;
                say(&format!("node {node} is no longer part of the cluster"))
            }
            Self::Drain(target) => {
                target.ask(Method::POST, "/v1/nodes/drain", None, None).await?;
                say("another node leads")
            }
        }
    }
}

/// Asks until the new node has caught up: a request ends before a large state is sent.
async fn add(target: &Target, newcomer: Vec<u8>) -> anyhow::Result<()> {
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

/// Warns when a new node has other API keys: it works, and refuses the back ends of the others.
async fn compare_keys(target: &Target, node: u16, http: &str) {
    if http.is_empty() {
        return;
    }
    let there = Target { url: Some(http.to_owned()), ..target.clone() };
    let asked = there.send(Method::GET, "/v1/nodes", None, Some(ANSWER_WITHIN)).await;
    // Its address for clients may be none for this machine.
    if asked.is_ok_and(|(_, answer)| answer.status() == StatusCode::UNAUTHORIZED) {
        let _closed = writeln!(
            std::io::stderr(),
            "warning: node {node} does not take the API key of this command: give every node the same keys"
        );
    }
}

/// Whether a refusal only says that the cluster is not there yet.
fn is_in_progress(problem: &str) -> bool {
    let problem: serde_json::Value = serde_json::from_str(problem).unwrap_or_default();
    problem.get("name").is_some_and(|name| name == "ClusterUnchanged")
        && problem.get("retry").is_some_and(|retry| !retry.is_null())
}

/// Says what a node that is being added waits for, if that takes a while.
async fn report_join_progress(target: &Target, id: u16) -> Infallible {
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

fn init(out: &Path, nodes: &[u16]) -> anyhow::Result<()> {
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

fn show(status: &Status) -> anyhow::Result<()> {
    let line = |node: &str, role: &str, state: &str, address: &str, http: &str| {
        say(format!("{node:>5}  {role:<8} {state:<12} {address:<24} {http}").trim_end())
    };
    line("node", "role", "state", "address", "http")?;
    for node in &status.nodes {
        let state = match (node.leads, node.linked) {
            (true, _) => "leads",
            (false, true) => "follows",
            (false, false) => "not reached",
        };
        line(&node.node.to_string(), &node.role, state, &node.address, &node.http)?;
    }
    for node in &status.nodes {
        if let Some(trouble) = &node.trouble {
            say(&format!("node {} is not reached: {trouble}", node.node))?;
        }
    }
    if status.leader.is_none() {
        // The warnings say what that means.
        say("nobody leads")?;
    }
    for warning in &status.warnings {
        say(&format!("warning: {warning}"))?;
    }
    let number =
        |index: Option<u64>| index.map_or_else(|| "-".to_owned(), |index| index.to_string());
    say(&format!(
        "seen by node {}: term {}, applied {} of {}, snapshot {}, log {} bytes, rows {} bytes, version {}",
        status.node,
        status.term,
        number(status.applied),
        number(status.last),
        number(status.snapshot),
        status.log_bytes,
        status.store_bytes,
        if status.version.is_empty() { "unknown" } else { &status.version }
    ))
}

impl Target {
    async fn ask(
        &self,
        method: Method,
        path: &str,
        body: Option<Vec<u8>>,
        patience: Option<Duration>,
    ) -> anyhow::Result<Response> {
        let (url, answer) = self.send(method, path, body, patience).await?;
        if answer.status().is_success() {
            return Ok(answer);
        }
        let status = answer.status();
        bail!("{url} refused: {}", refusal(status, &answer.text().await.unwrap_or_default()))
    }

    /// The address that was asked, and its answer, whatever that is.
    async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<Vec<u8>>,
        patience: Option<Duration>,
    ) -> anyhow::Result<(String, Response)> {
        let flags = Flags { dev: self.dev, ..Flags::default() };
        let config = Config::load(self.config.as_deref(), flags)?;
        let keys: Keys = config.keys.clone().into_iter().collect();
        let token = Token {
            exp: Some(log_time().as_secs() + TOKEN_LIVES_S),
            other: [("nodeAdmin".to_owned(), true.into())].into(),
            ..Token::default()
        };
        let token = keys.sign(None, &token).context(
            "there is no API key to ask with: give --config with the node's file, or STOA_KEYS=\"key: secret\"",
        )?;
        let here = || format!("http://{}", reached_here(config.http()));
        // A variable that a template left empty names no node.
        let url = self.url.as_deref().filter(|url| !url.is_empty()).map_or_else(here, whole_url);
        let client = reqwest::Client::builder().connect_timeout(CONNECT_WITHIN).build()?;
        let mut request = client
            .request(method, format!("{}{path}", url.trim_end_matches('/')))
            .header("authorization", format!("Bearer {token}"));
        if let Some(body) = body {
            request = request.header("content-type", "application/json").body(body);
        }
        if let Some(patience) = patience {
            request = request.timeout(patience);
        }
        let answer = request.send().await.map_err(|error| unanswered(&url, &error))?;
        Ok((url, answer))
    }

    async fn status(&self) -> anyhow::Result<Status> {
        let answer = self.ask(Method::GET, "/v1/nodes", None, Some(ANSWER_WITHIN)).await?;
        Ok(serde_json::from_slice(&answer.bytes().await?)?)
    }
}

/// Where this machine reaches what listens on an address.
fn reached_here(listens: SocketAddr) -> SocketAddr {
    let ip = if listens.ip().is_unspecified() { Ipv4Addr::LOCALHOST.into() } else { listens.ip() };
    SocketAddr::new(ip, listens.port())
}

/// `HOST:PORT` is an address, too.
fn whole_url(given: &str) -> String {
    if given.contains("://") { given.to_owned() } else { format!("http://{given}") }
}

/// Why there was no answer, in words that help.
fn unanswered(url: &str, error: &reqwest::Error) -> anyhow::Error {
    let why = if error.is_connect() {
        "nothing answers there: does the node run, and is this its HTTP address?"
    } else if error.is_timeout() {
        "it takes connections and does not answer"
    } else {
        return anyhow!("asking {url}: {error}");
    };
    anyhow!("asking {url}: {why}")
}

/// A readable error message; a problem document says what happened and what to do.
fn refusal(status: StatusCode, body: &str) -> String {
    let problem: serde_json::Value = serde_json::from_str(body).unwrap_or_default();
    let part = |name: &str| problem.get(name).and_then(serde_json::Value::as_str);
    // There is nothing to add where the message says everything.
    let action = part("action").filter(|action| !action.starts_with("The message says"));
    match (part("detail").or_else(|| part("title")), action) {
        (Some(what), Some(action)) => format!("{what}. {action}"),
        (Some(what), None) => what.to_owned(),
        (None, _) => format!("{status} {body}"),
    }
}

fn say(line: &str) -> anyhow::Result<()> {
    writeln!(std::io::stdout(), "{line}")?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use reqwest::StatusCode;

    use super::{reached_here, refusal, whole_url};

    #[test]
    fn a_node_that_listens_on_one_address_is_asked_there() {
        for (listens, asked) in [
            ("0.0.0.0:7880", "127.0.0.1:7880"),
            ("[::]:7880", "127.0.0.1:7880"),
            ("192.0.2.11:7880", "192.0.2.11:7880"),
        ] {
            assert_eq!(reached_here(listens.parse().unwrap()), asked.parse().unwrap());
        }
    }

    #[test]
    fn a_node_is_asked_at_a_url_or_at_host_and_port() {
        assert_eq!(whole_url("https://a.example.org"), "https://a.example.org");
        assert_eq!(whole_url("127.0.0.1:7880"), "http://127.0.0.1:7880");
    }

    #[test]
    fn a_refusal_is_told_in_words() {
        let problem = r#"{"title":"RoomFull","detail":"node id 2 was used before","action":"The message says why."}"#;
        let text = refusal(StatusCode::CONFLICT, problem);
        assert_eq!(text, "node id 2 was used before");
        let problem = r#"{"title":"no grant","detail":"nodeAdmin is missing","action":"Ask for a token with it."}"#;
        let text = refusal(StatusCode::FORBIDDEN, problem);
        assert_eq!(text, "nodeAdmin is missing. Ask for a token with it.");
        assert_eq!(refusal(StatusCode::BAD_GATEWAY, "<html>"), "502 Bad Gateway <html>");
    }
}
