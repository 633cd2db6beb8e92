//! `stoa-loadgen bench-peers`: the same load for Stoa and for Debian's Janus, one after the other,
//! and what it cost each of them.

use std::{
    fs,
    net::{IpAddr, SocketAddr, TcpListener, UdpSocket},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};

use anyhow::{Context as _, Result, ensure};
use clap::ValueEnum;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::net::TcpStream;

use super::{outcome::Outcome, run::run, scenario};
use crate::{
    bench::node::{Nodes, until},
    chat::write_json,
    report::{self, float, ms},
};

/// Where Debian keeps the parts of Janus.
const JANUS: &str = "/usr/lib/x86_64-linux-gnu/janus";
/// The load unless something else is asked for: one camera and its audience.
const LOAD: &str = "publishers = 1\nsubscribers = 100\nkbps = 1500\nduration = 10";
/// What tells the kernel which of our addresses faces the world (RFC 5737). Nothing is sent there.
const OUTSIDE: &str = "198.51.100.1:9";

/// Which server, and how it is set up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Kind {
    /// A node with one media thread.
    Stoa,
    /// Janus as it comes, with a thread for each connection.
    Janus,
    /// Janus with as many event loops as there are processors.
    JanusLoops,
}

/// Flags of `stoa-loadgen bench-peers`.
#[derive(clap::Args)]
pub(crate) struct Args {
    /// The program under test, best a release build.
    #[arg(long)]
    stoa: PathBuf,
    /// Where servers keep their data. It is emptied of what this makes.
    #[arg(long, default_value = "target/bench-peers")]
    data: PathBuf,
    /// Only these servers, in this order.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = [Kind::Stoa, Kind::Janus, Kind::JanusLoops])]
    servers: Vec<Kind>,
    /// Where the results are written as JSON.
    #[arg(long)]
    json: Option<PathBuf>,
    /// Flags of `stoa-loadgen media` for another load than a camera of 1.5 Mbit/s with 100
    /// viewers.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    load: Vec<String>,
}

/// Runs the command.
///
/// # Errors
/// A server does not start.
pub(crate) async fn command(args: Args) -> Result<()> {
    fs::create_dir_all(&args.data)
        .with_context(|| format!("cannot make {}", args.data.display()))?;
    report::say(&format!("\n## the same load for each (load before: {:.2})\n", report::load()));
    let mut outcomes = Vec::new();
    for kind in &args.servers {
        let server = Peer::start(*kind, &args.stoa, &args.data).await?;
        let place = [
            format!("--url={}", server.url),
            format!("--server={}", if *kind == Kind::Stoa { "stoa" } else { "janus" }),
            format!("--api-key={}", server.key.0),
            format!("--api-secret={}", server.key.1),
            format!("--pid={}", server.pid),
        ];
        let words = [args.load.as_slice(), &place].concat();
        outcomes.push((*kind, run(scenario::parse(LOAD, &words)?).await?));
    }
    report::head(&[
        "server",
        "there",
        "packets/s",
        "cores",
        "us a packet",
        "video p50 ms",
        "p99 ms",
        "lost %",
        "frozen %",
        "generator",
    ]);
    outcomes.iter().for_each(|(kind, outcome)| report::row(&row(*kind, outcome)));
    report::say("");
    compare(&outcomes);
    let json: Vec<Value> = outcomes
        .iter()
        .map(|(kind, outcome)| json!({ "server": format!("{kind:?}"), "outcome": outcome.json() }))
        .collect();
    write_json(args.json.as_deref(), &Value::Array(json))
}

fn row(kind: Kind, outcome: &Outcome) -> Vec<String> {
    let seconds = outcome.time.as_secs_f64().max(1e-3);
    let (stats, [expected, here]) = (&outcome.stats, outcome.participants);
    let is_rested = outcome.saturation.complaints().is_empty();
    vec![
        format!("{kind:?}"),
        format!("{here} of {expected}"),
        format!("{:.0}", float(stats.media.there) / seconds),
        format!("{:.2}", outcome.server_s.unwrap_or(0.0) / seconds),
        format!("{:.2}", outcome.server_us_each().unwrap_or(0.0)),
        ms(stats.latencies.frame.ms(500)),
        ms(stats.latencies.frame.ms(990)),
        format!("{:.2}", stats.media.missing() * 100.0),
        format!("{:.2}", stats.video.frozen_part() * 100.0),
        String::from(if is_rested { "rested" } else { "tired" }),
    ]
}

/// Compares Stoa with the other servers, except those that did not serve all participants.
fn compare(outcomes: &[(Kind, Outcome)]) {
    let served = |outcome: &Outcome| {
        let [expected, here] = outcome.participants;
        outcome.server_us_each().filter(|us| here == expected && *us > 0.0)
    };
    let ours = outcomes.iter().find(|(kind, _)| *kind == Kind::Stoa);
    let Some(ours) = ours.and_then(|(_, outcome)| served(outcome)) else { return };
    for (kind, outcome) in outcomes.iter().filter(|(kind, _)| *kind != Kind::Stoa) {
        if let Some(theirs) = served(outcome) {
            let ratio = ours / theirs;
            report::say(&format!("a packet costs us {ratio:.2} of what it costs {kind:?}"));
        }
    }
}

/// A server. It ends when this is dropped.
struct Peer {
    url: String,
    key: (String, String),
    pid: u32,
    _keeps: Resources,
}

/// What ends with it.
enum Resources {
    Stoa { _nodes: Nodes },
    Janus { _janus: Running, _folder: TempDir },
}

struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ended = self.0.kill().and_then(|()| self.0.wait());
    }
}

impl Peer {
    async fn start(kind: Kind, stoa: &Path, data: &Path) -> Result<Self> {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        match kind {
            Kind::Stoa => Self::stoa(stoa, data).await,
            Kind::Janus => Self::janus(data, 0).await,
            Kind::JanusLoops => Self::janus(data, processors).await,
        }
    }

    async fn stoa(stoa: &Path, data: &Path) -> Result<Self> {
        let nodes = Nodes::start(stoa, data, 1).await?;
        let node = nodes.nodes.first().context("no node")?;
        let pid = node.pid().context("the node has ended")?;
        let key = (nodes.key.name.clone(), nodes.key.secret.clone());
        Ok(Self { url: node.api.url.clone(), key, pid, _keeps: Resources::Stoa { _nodes: nodes } })
    }

    async fn janus(data: &Path, loops: usize) -> Result<Self> {
        ensure!(Path::new(JANUS).exists(), "Janus is missing: apt-get install janus");
        let folder = tempfile::tempdir_in(data)?;
        let root = fs::canonicalize(folder.path())?;
        let address = SocketAddr::new(outside()?, 0);
        let address = TcpListener::bind(address)?.local_addr()?;
        fs::write(root.join("janus.jcfg"), config(&root, address.ip(), loops)?)?;
        fs::write(root.join("janus.transport.websockets.jcfg"), sockets(address))?;
        let log = fs::File::create(root.join("log"))?;
        let janus = Command::new("janus")
            .arg("-F")
            .arg(&root)
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn();
        let janus = Running(janus.context("cannot start janus")?);
        until("Janus to answer", || async { TcpStream::connect(address).await.is_ok() }).await?;
        let (url, pid) = (format!("http://{address}"), janus.0.id());
        let _keeps = Resources::Janus { _janus: janus, _folder: folder };
        Ok(Self { url, key: ("none".into(), "none".into()), pid, _keeps })
    }
}

/// Our address as others see it: Janus takes no connections over loopback.
fn outside() -> Result<IpAddr> {
    let socket = UdpSocket::bind("0.0.0.0:0")?;
    socket.connect(OUTSIDE).context("Janus needs an address other than loopback")?;
    Ok(socket.local_addr()?.ip())
}

/// One plugin and one transport; the rest would only start threads.
fn config(root: &Path, ip: IpAddr, loops: usize) -> Result<String> {
    let others = |folder: &str, needed: &str| -> Result<String> {
        let mut names = Vec::new();
        for entry in fs::read_dir(Path::new(JANUS).join(folder))? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            if name.ends_with(".so") && name != needed {
                names.push(name);
            }
        }
        Ok(names.join(","))
    };
    let plugins = others("plugins", "libjanus_videoroom.so")?;
    let transports = others("transports", "libjanus_websockets.so")?;
    let loops = if loops > 0 { format!("event_loops = {loops}\n") } else { String::new() };
    Ok(format!(
        "general: {{\nconfigs_folder = \"{}\"\nplugins_folder = \"{JANUS}/plugins\"\ntransports_folder = \"{JANUS}/transports\"\n\
         debug_level = 2\n{loops}}}\nnat: {{ ice_enforce_list = \"{ip}\" }}\n\
         plugins: {{ disable = \"{plugins}\" }}\ntransports: {{ disable = \"{transports}\" }}\n",
        root.display()
    ))
}

fn sockets(address: SocketAddr) -> String {
    let (ip, port) = (address.ip(), address.port());
    format!("general: {{\njson = \"compact\"\nws = true\nws_ip = \"{ip}\"\nws_port = {port}\n}}\n")
}
