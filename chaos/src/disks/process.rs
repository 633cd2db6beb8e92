//! One process of the program, as its operator and its users reach it.

use std::{
    fs::{self, File},
    net::{TcpListener, UdpSocket},
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use jsonwebtoken::{EncodingKey, Header};
use reqwest::{Client, Method, RequestBuilder};
use serde_json::{Value, json};
use tokio::{
    process::{Child, Command},
    time::{sleep, timeout},
};

use crate::rng::Rng;

const KEY: &str = "sweep";
const SECRET: &str = "a-secret-of-the-disk-sweep-0123456789";
/// The ports of a node follow its first one. That of the mesh is the tenth.
const PORTS: u16 = 20;
const MESH_PORT: u16 = 10;
const RTMP_PORT: u16 = 11;
/// Far above what any step takes, also on a busy machine.
const PATIENCE: Duration = Duration::from_secs(90);
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// A node's folder, ports and process. The process is killed when this is dropped.
pub(super) struct Process {
    program: PathBuf,
    pub(super) data: PathBuf,
    config: PathBuf,
    log: PathBuf,
    port: u16,
    /// Keeps other stages from taking these ports while the process is down.
    _claim: TcpListener,
    http: Client,
    child: Option<Child>,
}

/// What a command has printed, and whether it succeeded.
pub(super) struct Printed {
    pub(super) is_success: bool,
    pub(super) text: String,
}

impl Process {
    /// A node named `name` below `dir`, which does not run yet.
    pub(super) fn new(program: &Path, dir: &Path, name: &str) -> Result<Self> {
        let (port, claim) = free_ports()?;
        let data = dir.join(name);
        let config = data.with_extension("toml");
        let settings = format!(
            "data = {}\nbind = \"127.0.0.1\"\nport_base = {port}\nkeys.{KEY} = \"{SECRET}\"\nchat.limits.rest_per_second = 2000\nlive.push.open = true\n",
            json!(data)
        );
        fs::write(&config, settings)?;

        let http = Client::builder().no_proxy().timeout(Duration::from_secs(20)).build()?;
        let log = data.with_extension("log");
        Ok(Self {
            program: program.to_owned(),
            data,
            config,
            log,
            port,
            _claim: claim,
            http,
            child: None,
        })
    }

    /// Starts the process with a new log.
    pub(super) fn start(&mut self, flags: &[String]) -> Result<()> {
        let log = File::create(&self.log)?;
        let mut serve = self.command(&["serve"]);
        self.child = Some(serve.args(flags).stdout(log.try_clone()?).stderr(log).spawn()?);
        Ok(())
    }

    /// The flags with which an empty node joins this one.
    pub(super) async fn invitation(&self) -> Result<Vec<String>> {
        let token = self.command(&["cluster", "token"]).output().await?;
        ensure!(token.status.success(), "no token: {}", String::from_utf8_lossy(&token.stderr));
        let file = self.data.with_extension("token");
        fs::write(&file, token.stdout)?;

        let address = format!("127.0.0.1:{}", self.port + MESH_PORT);
        Ok(vec!["--join".into(), address, "--token-file".into(), file.display().to_string()])
    }

    pub(super) fn rtmp_url(&self, stream: &str) -> String {
        format!("rtmp://127.0.0.1:{}/live/{stream}", self.port + RTMP_PORT)
    }

    pub(super) fn is_running(&mut self) -> bool {
        self.child.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(None)))
    }

    /// Whether the process ends within a few seconds, as one does that has closed its port.
    pub(super) async fn ends_soon(&mut self) -> bool {
        let Some(child) = &mut self.child else { return true };
        timeout(Duration::from_secs(10), child.wait()).await.is_ok()
    }

    /// Waits until the node is ready, and returns false if it ends first.
    pub(super) async fn becomes_ready(&mut self) -> Result<bool> {
        let waited = timeout(PATIENCE, async {
            while self.is_running() {
                let answer = self.request(Method::GET, "/readyz", None).send().await;
                if answer.is_ok_and(|answer| answer.status().is_success()) {
                    return true;
                }
                sleep(LOOK_EVERY).await;
            }
            false
        });
        let waited = waited.await;
        waited.with_context(|| format!("a node neither gets ready nor ends: {}", self.last_words()))
    }

    pub(super) async fn expect_ready(&mut self) -> Result<()> {
        ensure!(self.becomes_ready().await?, "a sound node has ended: {}", self.last_words());
        Ok(())
    }

    /// Stops the process as its supervisor would.
    pub(super) async fn stop(&mut self) -> Result<()> {
        let Some(mut child) = self.child.take() else { return Ok(()) };
        if let Some(pid) =
            child.id().and_then(|id| rustix::process::Pid::from_raw(id.cast_signed()))
        {
            rustix::process::kill_process(pid, rustix::process::Signal::TERM)?;
        }
        timeout(PATIENCE, child.wait()).await.context("a node does not stop")??;
        Ok(())
    }

    pub(super) async fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            let _has_ended = child.kill().await;
        }
    }

    /// The end of the log.
    pub(super) fn last_words(&self) -> String {
        let log = fs::read_to_string(&self.log).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        lines.get(lines.len().saturating_sub(4)..).unwrap_or_default().join("\n")
    }

    /// The error with which the process has ended.
    pub(super) fn error(&self) -> String {
        let log = fs::read_to_string(&self.log).unwrap_or_default();
        log.rfind("stoa: ").and_then(|at| log.get(at..)).unwrap_or_default().to_owned()
    }

    /// Runs a command of the program with this node's configuration.
    pub(super) async fn run(&self, words: &[&str]) -> Result<Printed> {
        let output = timeout(PATIENCE, self.command(words).output()).await;
        let output =
            output.with_context(|| format!("`stoa {}` does not end", words.join(" ")))??;
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        Ok(Printed { is_success: output.status.success(), text })
    }

    pub(super) async fn expect(&self, words: &[&str]) -> Result<()> {
        let Printed { is_success, text } = self.run(words).await?;
        ensure!(is_success, "`stoa {}` failed: {text}", words.join(" "));
        Ok(())
    }

    /// A request of a chat user, or else of the operator.
    pub(super) fn request(&self, method: Method, path: &str, user: Option<&str>) -> RequestBuilder {
        let mut claims = match user {
            Some(user) => json!({ "sub": user, "im": true }),
            None => json!({
                "sub": "operator",
                "imAdmin": true,
                "nodeAdmin": true,
                "library": "admin",
                "video": { "roomRecord": true },
            }),
        };
        if let Some(claims) = claims.as_object_mut() {
            let now_s = jsonwebtoken::get_current_timestamp();
            claims.extend([("iss".into(), json!(KEY)), ("exp".into(), json!(now_s + 3_600))]);
        }
        let token = EncodingKey::from_secret(SECRET.as_bytes())
            .and_then(|key| jsonwebtoken::encode(&Header::default(), &claims, &key))
            .unwrap_or_default();
        self.http
            .request(method, format!("http://127.0.0.1:{}{path}", self.port))
            .bearer_auth(token)
    }

    /// The answer to a request with JSON. It is repeated while the node cannot answer yet.
    pub(super) async fn ask(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Result<(u16, Value)> {
        let request = || {
            let request = self.request(method.clone(), path, None);
            match &body {
                Some(body) => {
                    request.header("content-type", "application/json").body(body.to_string())
                }
                None => request,
            }
        };
        let answer = patiently(path, request).await?;
        Ok((
            answer.status().as_u16(),
            serde_json::from_slice(&answer.bytes().await?).unwrap_or_default(),
        ))
    }

    /// This node's id, and that of its leader.
    pub(super) async fn leadership(&self) -> Result<(Option<u64>, Option<u64>)> {
        let (_, status) = self.ask(Method::GET, "/v1/nodes", None).await?;
        let id = |field| status.get(field).and_then(Value::as_u64);
        Ok((id("node"), id("leader")))
    }

    fn command(&self, words: &[&str]) -> Command {
        let mut command = Command::new(&self.program);
        command.args(words).arg("--config").arg(&self.config);
        // The sweep's own environment must not configure the node.
        command.env_clear().env("PATH", std::env::var_os("PATH").unwrap_or_default());
        command.stdin(Stdio::null()).kill_on_drop(true);
        command
    }
}

/// Sends a request until its answer is no refusal for the moment. A node that has ended is an
/// error.
pub(super) async fn patiently(
    what: &str,
    request: impl Fn() -> RequestBuilder,
) -> Result<reqwest::Response> {
    let mut last = String::new();
    let answered = timeout(PATIENCE, async {
        loop {
            match request().send().await {
                Ok(answer) if answer.status().is_server_error() || answer.status() == 429 => {
                    last = answer.text().await.unwrap_or_default();
                }
                Err(error) if !error.is_connect() => last = error.to_string(),
                answer => return answer,
            }
            sleep(LOOK_EVERY).await;
        }
    });
    let answered = answered.await;
    Ok(answered.with_context(|| format!("{what} is not answered: {last}"))??)
}

/// Waits until `is_so` holds.
pub(super) async fn until(what: &str, is_so: impl AsyncFn() -> Result<bool>) -> Result<()> {
    let waited = timeout(PATIENCE, async {
        while !is_so().await? {
            sleep(LOOK_EVERY).await;
        }
        Ok(())
    });
    waited.await.with_context(|| format!("gave up waiting until {what}"))?
}

/// The first of some free ports, below those of the kernel and the tests' harness.
fn free_ports() -> Result<(u16, TcpListener)> {
    let mut rng = Rng::new(std::process::id().into());
    for _ in 0..500 {
        let first = 14_000 + u16::try_from(rng.below(300))? * PORTS;
        let Ok(claim) = TcpListener::bind(("127.0.0.1", first + PORTS - 1)) else { continue };
        let is_free = |port| {
            TcpListener::bind(("127.0.0.1", port)).is_ok()
                && UdpSocket::bind(("127.0.0.1", port)).is_ok()
        };
        if (first..first + PORTS - 1).all(is_free) {
            return Ok((first, claim));
        }
    }
    bail!("no ports are free")
}
