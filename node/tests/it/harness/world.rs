//! The runtime of one test, with the clock, the network, the log and the metrics of its nodes.

use std::{
    cell::RefCell,
    fmt, io,
    panic::{AssertUnwindSafe, resume_unwind},
    path::Path,
    sync::{Arc, mpsc},
    thread,
    time::Duration,
};

use cluster_raft::{Start, TimeSource};
use futures_util::{
    FutureExt as _,
    future::{LocalBoxFuture, join_all},
};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle, PrometheusRecorder};
use parking_lot::Mutex;
use platform_runtime::conditions::Board;
use proto::id::NodeId;
use serde_json::{Value, json};
use stoa::in_process::SimulatedCluster;
use tempfile::TempDir;
use tokio::runtime::Runtime;
use tracing::Dispatch;
use tracing_subscriber::{EnvFilter, fmt::format::Writer};

use super::{Node, network::Network, time};

/// The file system in memory that Linux has.
const MEMORY_FOLDER: &str = "/dev/shm";
/// The libraries are as quiet as in a node's own log.
const LOG_FILTER: &str = "info,openraft=error,tantivy=off";
/// A test that is blocked for this long by the machine's clock is ended. The paused clock stands
/// still during blocking work, so its timeouts cannot do that.
const HANGS_AFTER: Duration = Duration::from_mins(5);

/// Where the nodes of one test run. They share the log, the metrics and their parts' conditions.
pub(crate) struct World {
    time: TimeSource,
    recorder: PrometheusHandle,
    log: LogLines,
    set_log_filter: Box<dyn Fn(EnvFilter)>,
    folder: TempDir,
    nodes: RefCell<Vec<Node>>,
}

/// Runs a test in a world of its own, and stops its nodes. A failure prints their log.
pub(crate) fn simulate(test: impl AsyncFnOnce(&World) + 'static) {
    // Boxed, so that the runtime is compiled once and not for each test.
    run(Box::new(|world| test_future(test, world)));
}

fn test_future(test: impl AsyncFnOnce(&World) + 'static, world: &World) -> LocalBoxFuture<'_, ()> {
    Box::pin(async move { test(world).await })
}

type BoxedTest = Box<dyn for<'a> FnOnce(&'a World) -> LocalBoxFuture<'a, ()>>;

fn run(test: BoxedTest) {
    let _running = abort_if_it_hangs();

    let log = LogLines::default();
    let writer = log.clone();
    let logging = tracing_subscriber::fmt()
        .with_ansi(false)
        .with_timer(seconds_passed as fn(&mut Writer<'_>) -> fmt::Result)
        .with_writer(move || writer.clone())
        .with_env_filter(LOG_FILTER)
        .with_filter_reloading();
    let filter = logging.reload_handle();
    let logging = Dispatch::new(logging.finish());
    // The threads of the blocking pool borrow it for as long as they live.
    let recorder = Box::leak(Box::new(PrometheusBuilder::new().build_recorder()));
    let _logging = tracing::dispatcher::set_default(&logging);
    let _recording = metrics::set_default_local_recorder(recorder);

    let board = Arc::new(Board::default());
    Arc::clone(&board).use_on_this_thread();

    paused_runtime(logging, recorder, board).block_on(async {
        let world = World {
            time: time::start_clock(),
            recorder: recorder.handle(),
            log,
            set_log_filter: Box::new(move |new| filter.reload(new).unwrap()),
            folder: memory_folder(),
            nodes: RefCell::default(),
        };
        let outcome = AssertUnwindSafe(test(&world)).catch_unwind().await;
        let stopped = AssertUnwindSafe(world.stop_nodes()).catch_unwind().await;

        if let Err(panic) = outcome.and(stopped) {
            eprintln!("== the log of the nodes\n{}", world.log());
            resume_unwind(panic);
        }
    });
}

impl World {
    /// Starts a single node. `config` has the keys of the configuration file that differ from a
    /// production node's with one API key.
    pub(crate) async fn node(&self, config: Value) -> Node {
        let node = self.start(1, &Network::default(), config);
        node.until_ready().await;
        node
    }

    /// Starts a single node that must fail at once, and returns its error.
    pub(crate) async fn failed_start(&self, config: Value) -> String {
        self.start(1, &Network::default(), config).failure().await
    }

    /// Starts three nodes, and makes a cluster of them as an operator does. The first one leads.
    pub(crate) async fn cluster(&self, config: Value) -> [Node; 3] {
        let network = Network::default();
        let nodes = [1, 2, 3].map(|id| self.start(id, &network, config.clone()));
        let [first, others @ ..] = &nodes;
        first.until_ready().await;

        for node in others {
            admit(first, node).await;
        }
        nodes
    }

    /// Starts a further node, has a `member` add it, and returns when it is ready.
    pub(crate) async fn add(&self, member: &Node, id: u16, config: Value) -> Node {
        let node = self.start(id, member.network(), config);
        admit(member, &node).await;
        node
    }

    /// All that the nodes have logged.
    pub(crate) fn log(&self) -> String {
        String::from_utf8_lossy(&self.log.0.lock()).into_owned()
    }

    /// Logs more from now on, by directives such as `im_notify::sms=trace`.
    pub(crate) fn log_also(&self, directives: &str) {
        (self.set_log_filter)(EnvFilter::new(format!("{LOG_FILTER},{directives}")));
    }

    /// A folder for the test's own files, which is deleted afterwards.
    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    fn start(&self, id: u16, network: &Network, config: Value) -> Node {
        let start = if id == 1 { Start::Bootstrap } else { Start::Join };
        let cluster =
            SimulatedCluster { network: Arc::new(network.clone()), time: self.time, start };
        let mut nodes = self.nodes.borrow_mut();
        let folder = self.folder().join(format!("node-{}", nodes.len() + 1));

        let recorder = self.recorder.clone();
        let node = Node::start(NodeId(id), folder, cluster, network.clone(), recorder, config);
        nodes.push(node.clone());
        node
    }

    /// A node that is not stopped would leave its threads behind.
    async fn stop_nodes(&self) {
        let nodes = self.nodes.take();
        join_all(nodes.iter().map(Node::stop)).await;
    }
}

async fn admit(member: &Node, node: &Node) {
    let newcomer =
        json!({ "node": node.id().0, "address": node.mesh_address(), "http": node.url() });
    member.operator().post("/v1/nodes", newcomer).ok().await;
    node.until_ready().await;
}

/// A runtime whose blocking pool logs and counts like the test's own thread.
fn paused_runtime(
    logging: Dispatch,
    recorder: &'static PrometheusRecorder,
    board: Arc<Board>,
) -> Runtime {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_all().start_paused(true).on_thread_start(move || {
        std::mem::forget(tracing::dispatcher::set_default(&logging));
        std::mem::forget(metrics::set_default_local_recorder(recorder));
        Arc::clone(&board).use_on_this_thread();
    });
    builder.build().unwrap()
}

/// A folder in memory, or on disk where the system has none.
fn memory_folder() -> TempDir {
    let mut builder = tempfile::Builder::new();
    builder.prefix("stoa-");
    builder.tempdir_in(MEMORY_FOLDER).or_else(|_| builder.tempdir()).unwrap()
}

/// Ends the process unless the result is dropped in time.
fn abort_if_it_hangs() -> mpsc::SyncSender<()> {
    let (running, ended) = mpsc::sync_channel(0);
    let test = thread::current().name().unwrap_or("a test").to_owned();
    thread::spawn(move || {
        if ended.recv_timeout(HANGS_AFTER) == Err(mpsc::RecvTimeoutError::Timeout) {
            // Not `eprintln`, whose output the test runner keeps until a test ends.
            let _ = io::Write::write_all(&mut io::stderr(), format!("{test} hangs\n").as_bytes());
            std::process::abort();
        }
    });
    running
}

/// Stamps a line of the log with the paused clock. The blocking pool's lines have no stamp.
fn seconds_passed(line: &mut Writer<'_>) -> fmt::Result {
    time::passed().map_or(Ok(()), |passed| write!(line, "{:9.3}", passed.as_secs_f64()))
}

#[derive(Clone, Default)]
struct LogLines(Arc<Mutex<Vec<u8>>>);

impl io::Write for LogLines {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().extend(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
