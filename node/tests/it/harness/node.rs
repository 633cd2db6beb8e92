//! One node: its configuration, its start and stop, and the callers that it knows.

use std::{
    cell::RefCell,
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    rc::Rc,
    time::Duration,
};

use jsonwebtoken::{EncodingKey, Header};
use metrics_exporter_prometheus::PrometheusHandle;
use proto::id::NodeId;
use serde_json::{Value, json};
use stoa::in_process::{InProcessNode, SimulatedCluster};
use tokio::io::DuplexStream;

use super::{Client, network::Network, now_ms, until, within};

pub(crate) const API_KEY: &str = "backend";
pub(crate) const API_SECRET: &str = "Zq4vN8sKd2Lw7XbT5mYc9RfH3jPe6GuA";
/// Tokens hold for so many seconds, unless their claims say otherwise.
const TOKEN_LIFE_S: u64 = 600;

/// A node of a [`World`](super::World). Clones are the same node.
#[derive(Clone)]
pub(crate) struct Node(Rc<NodeState>);

struct NodeState {
    id: NodeId,
    folder: PathBuf,
    cluster: SimulatedCluster,
    network: Network,
    recorder: PrometheusHandle,
    running: RefCell<Option<InProcessNode>>,
}

/// The secret of an API key. Applications may share none, so each `key-of-NAME` has its own.
pub(crate) fn secret_of(key: &str) -> String {
    format!("{API_SECRET}{}", key.strip_prefix("key-of-").unwrap_or(""))
}

/// A token as a back end signs it with its API key. `claims` may replace `iss` and `exp`.
pub(crate) fn sign(claims: Value) -> String {
    let mut all = json!({ "iss": API_KEY, "exp": now_ms() / 1_000 + TOKEN_LIFE_S });
    merge(&mut all, claims);
    let key =
        EncodingKey::from_secret(secret_of(all["iss"].as_str().unwrap_or("")).as_bytes()).unwrap();
    jsonwebtoken::encode(&Header::default(), &all, &key).unwrap()
}

impl Node {
    pub(super) fn start(
        id: NodeId,
        folder: PathBuf,
        cluster: SimulatedCluster,
        network: Network,
        recorder: PrometheusHandle,
        config: Value,
    ) -> Self {
        fs::create_dir_all(&folder).unwrap();
        let running = RefCell::default();
        let node = Self(Rc::new(NodeState { id, folder, cluster, network, recorder, running }));
        node.write_config(config);
        node.spawn();
        node
    }

    pub(crate) fn id(&self) -> NodeId {
        self.0.id
    }

    /// The node's public URL. Only a [`Client`] reaches it.
    pub(crate) fn url(&self) -> String {
        format!("http://node{}.test", self.id().0)
    }

    /// The node's data folder.
    pub(crate) fn data(&self) -> PathBuf {
        self.0.folder.join("data")
    }

    /// A caller without a token.
    pub(crate) fn anonymous(&self) -> Client {
        Client::new(self.clone())
    }

    /// The application's back end, with the rights of chat, push, SMS and files.
    pub(crate) fn backend(&self) -> Client {
        self.anonymous().with_claims(json!({ "sub": "backend", "imAdmin": true }))
    }

    /// An operator with the right `nodeAdmin`.
    pub(crate) fn operator(&self) -> Client {
        self.anonymous().with_claims(json!({ "sub": "operator", "nodeAdmin": true }))
    }

    /// A user of chat, with tokens that the back end signs.
    pub(crate) fn user(&self, user: &str) -> Client {
        self.anonymous().with_claims(json!({ "sub": user, "im": true }))
    }

    /// Creates accounts without passwords, as a back end does, and returns their users.
    pub(crate) async fn enroll<const N: usize>(&self, users: [&str; N]) -> [Client; N] {
        self.import_accounts(&users).await;
        users.map(|user| self.user(user))
    }

    /// As [`Self::enroll`], for any number of users.
    pub(crate) async fn import_accounts(&self, users: &[&str]) {
        let accounts: Vec<Value> = users.iter().map(|user| json!({ "user": user })).collect();
        let import = self.backend().post("/v1/accounts/import", json!({ "accounts": accounts }));
        for account in import.ok().await["accounts"].as_array().unwrap() {
            assert_eq!(account["outcome"], "created", "{account}");
        }
    }

    /// The sum of a metric's series that have these labels. Most metrics count for all nodes of the
    /// world together.
    pub(crate) async fn metric(&self, name: &str, labels: &[(&str, &str)]) -> u64 {
        let scrape = self.operator().get("/metrics").await.text();
        assert!(scrape.contains(&format!("# TYPE {name} ")), "the node has no metric {name}");

        let has_labels = |series: &str| {
            labels.iter().all(|(label, value)| series.contains(&format!("{label}=\"{value}\"")))
        };
        let samples = scrape.lines().filter_map(|line| line.rsplit_once(' '));
        samples
            .filter(|(series, _)| series.split('{').next() == Some(name) && has_labels(series))
            .map(|(_, value)| value.parse::<u64>().unwrap())
            .sum()
    }

    /// Replaces the configuration that the node was started with, and has the node reload it.
    pub(crate) async fn reload(&self, config: Value) -> Value {
        self.write_config(config);
        self.operator().post("/v1/config/reload", Value::Null).ok().await
    }

    /// Replaces the configuration file, for the next reload or start.
    pub(crate) fn write_config(&self, config: Value) {
        let mut all = json!({
            "data": self.data(),
            "bind": "127.0.0.1",
            "keys": { API_KEY: API_SECRET },
            "cluster": { "node": self.id().0, "address": self.mesh_address(), "http": self.url() },
            "rtc": { "shards": 1, "tcp_disabled": true },
        });
        merge(&mut all, config);
        fs::write(self.config_file(), toml::to_string(&all).unwrap()).unwrap();
    }

    /// Parts the node from the others, or joins it to them again. Clients still reach it.
    pub(crate) fn cut_off(&self, is_cut_off: bool) {
        self.0.network.cut_off(self.id(), is_cut_off);
    }

    /// Keeps new entries of the log from a follower for a time. It keeps its leader meanwhile.
    pub(crate) fn lag_for(&self, time: Duration) {
        self.0.network.hold_entries(self.id(), time);
    }

    /// Stops the node cleanly, if it runs. Tests that kill a node need a process of its own.
    pub(crate) async fn stop(&self) {
        if let Some(running) = self.0.running.take() {
            within("the node to stop", running.stop()).await.unwrap();
        }
    }

    /// Stops the node if it runs, and starts it with its data.
    pub(crate) async fn restart(&self) {
        self.stop().await;
        self.spawn();
        self.until_ready().await;
    }

    /// Waits until the node ends by itself, and returns its error.
    pub(super) async fn failure(&self) -> String {
        let running = self.0.running.take().unwrap();
        until("the node to fail", async || running.has_ended().then_some(())).await;
        format!("{:#}", running.stop().await.unwrap_err())
    }

    pub(super) async fn until_ready(&self) {
        until("the node to be ready", async || {
            let response = self.anonymous().get("/readyz").try_send().await;
            if self.0.running.borrow().as_ref().is_none_or(InProcessNode::has_ended) {
                self.stop().await;
                panic!("the node has ended by itself");
            }
            response.ok().filter(|response| response.status == 200)
        })
        .await;
    }

    /// The address in the cluster's list of members. The network in memory does not use it.
    pub(super) fn mesh_address(&self) -> String {
        format!("127.0.0.1:{}", self.id().0)
    }

    pub(super) fn network(&self) -> &Network {
        &self.0.network
    }

    pub(super) fn connect(&self, client: SocketAddr) -> anyhow::Result<DuplexStream> {
        match &*self.0.running.borrow() {
            Some(running) => running.connect(client),
            None => anyhow::bail!("the node is stopped"),
        }
    }

    fn spawn(&self) {
        let NodeState { cluster, recorder, running, .. } = &*self.0;
        let started = InProcessNode::start(&self.config_file(), cluster.clone(), recorder.clone());
        running.replace(Some(started.unwrap()));
    }

    fn config_file(&self) -> PathBuf {
        Path::join(&self.0.folder, "stoa.toml")
    }
}

/// Applies a JSON merge patch (RFC 7396): objects are merged, and `null` removes a key.
fn merge(target: &mut Value, patch: Value) {
    let Value::Object(patch) = patch else { return *target = patch };
    if !target.is_object() {
        *target = json!({});
    }

    let target = target.as_object_mut().unwrap();
    for (key, value) in patch {
        if value.is_null() {
            target.remove(&key);
        } else {
            merge(target.entry(key).or_insert(Value::Null), value);
        }
    }
}
