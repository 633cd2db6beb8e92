//! A node's process: its program, its readiness, and requests to restart it.
//!
//! Other nodes ask the process for all that only this node knows. Its monitor and its upkeep start
//! later and attach themselves, so it cannot answer for them while the node starts or ends.
//!
//! Codemap: `rpc` requests between processes; `on_disk` the program that a restart would run;
//! `faults` what is wrong with the node's data; `monitor` its vitals and figures; `upkeep` its
//! scrubs and compactions.

pub(crate) mod faults;
pub(crate) mod monitor;
mod on_disk;
mod rpc;
pub(crate) mod upkeep;

use std::{
    env,
    ffi::OsString,
    hash::{BuildHasher as _, RandomState},
    sync::{
        Arc, OnceLock, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use cluster_mesh::Mesh;
use cluster_raft::ClusterHandle;
use futures_util::future::BoxFuture;
use platform_runtime::spawn;
use proto::error::NodeError;
use tokio::{
    sync::{Semaphore, watch},
    time::timeout,
};

pub(crate) use self::rpc::{round_trips_between, site_report_of};
use self::{faults::NodeFaults, monitor::Monitor, on_disk::OnDisk, upkeep::Upkeep};
use crate::{
    build_info::BuildInfo,
    health::verdict::{Fault, Vitals},
    model::{EngineStatus, ProcessStatus, Supervisor},
    site::{Site, SiteReport},
};

const CONTROL_LOOP_WITHIN: Duration = Duration::from_secs(3);
/// As long as `/readyz` waits.
const READY_WITHIN: Duration = Duration::from_secs(2);
/// A little less than another node waits for the vitals.
const DISK_WITHIN: Duration = Duration::from_millis(2_500);
/// The threads that a disk which hangs can take through requests for the status.
const DISK_QUESTIONS_MAX: usize = 4;

/// Asks the node's control loop whether it takes new sessions; `None`: the loop has ended.
pub type ReadinessProbe =
    Box<dyn Fn() -> BoxFuture<'static, Option<Result<(), NodeError>>> + Send + Sync>;

/// Looks which engines the node has. It may block.
pub type EnginesProbe = Arc<dyn Fn() -> Vec<EngineStatus> + Send + Sync>;

/// Reads the configuration again, and says why the node would not start with it. It may block.
pub type ConfigurationProbe = Arc<dyn Fn() -> Option<String> + Send + Sync>;

/// This process, and the way to those of other nodes.
pub struct Process {
    build: BuildInfo,
    on_disk: OnDisk,
    instance: String,
    site: Site,
    drain_s: u64,
    probe: ReadinessProbe,
    mesh: Mesh,
    is_draining: watch::Sender<bool>,
    is_leaving: AtomicBool,
    monitor: OnceLock<Weak<Monitor>>,
    upkeep: OnceLock<Weak<Upkeep>>,
    engines: OnceLock<EnginesProbe>,
    configuration: OnceLock<(ConfigurationProbe, Vec<OsString>)>,
    disk_questions: Arc<Semaphore>,
    pub(crate) faults: NodeFaults,
}

impl Process {
    /// Starts to answer other nodes, until the mesh closes.
    #[must_use]
    pub fn start(
        build: BuildInfo,
        site: Site,
        drain_s: u64,
        probe: ReadinessProbe,
        cluster: &ClusterHandle,
    ) -> Arc<Self> {
        let process = Arc::new(Self {
            on_disk: OnDisk::new(build.clone()),
            build,
            instance: format!("{:016x}", RandomState::new().hash_one(std::process::id())),
            site,
            drain_s,
            probe,
            mesh: cluster.mesh(),
            is_draining: watch::Sender::new(false),
            is_leaving: AtomicBool::new(false),
            monitor: OnceLock::new(),
            upkeep: OnceLock::new(),
            engines: OnceLock::new(),
            configuration: OnceLock::new(),
            disk_questions: Arc::new(Semaphore::new(DISK_QUESTIONS_MAX)),
            faults: NodeFaults::new(cluster.clone()),
        });
        spawn::task(Arc::clone(&process).serve());
        process
    }

    /// Adds the engines to the status. Only the first call counts.
    pub fn report_engines(&self, probe: EnginesProbe) {
        self.engines.get_or_init(|| probe);
    }

    /// Adds the configuration's error to the status. Another program on the disk is asked for it
    /// with `check_arguments`. Only the first call counts.
    pub fn report_configuration(&self, probe: ConfigurationProbe, check_arguments: Vec<OsString>) {
        self.configuration.get_or_init(|| (probe, check_arguments));
    }

    /// Marks the process as draining. Unlike a second signal, a second call cuts nothing short.
    pub fn begin_drain(&self) {
        self.is_draining.send_replace(true);
    }

    /// Says whether the node is being removed, in which case no client is sent to it.
    pub fn set_leaving(&self, is_leaving: bool) {
        self.is_leaving.store(is_leaving, Ordering::Relaxed);
    }

    /// Returns when the process is to drain and exit.
    pub async fn restart_requested(&self) {
        // The sender is in `self`, so this cannot fail.
        let _ = self.is_draining.subscribe().wait_for(|is_draining| *is_draining).await;
    }

    /// Whether the node is ready, or why not; `None` if its control loop does not answer.
    pub async fn readiness(&self) -> Option<Result<(), String>> {
        let answer = timeout(CONTROL_LOOP_WITHIN, (self.probe)()).await.ok()??;
        if *self.is_draining.borrow() {
            return Some(Err("draining".to_owned()));
        }
        Some(answer.map_err(|error| error.message))
    }

    /// What is wrong with this node's data, disk and links. It waits for no disk.
    #[must_use]
    pub fn faults(&self) -> Vec<Fault> {
        self.faults.all()
    }

    /// Runs what may wait for a disk. `None` if that does not answer in time.
    pub async fn ask_disk<T: Send + 'static>(
        &self,
        question: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        let asked = async {
            let permit = Arc::clone(&self.disk_questions).acquire_owned().await.ok()?;
            let (answer, _permit) = spawn::blocking(move || (question(), permit)).await.ok()?;
            Some(answer)
        };
        timeout(DISK_WITHIN, asked).await.ok()?
    }

    /// Lets other nodes ask `upkeep` for as long as it exists. Only the first call counts.
    pub(crate) fn attach_upkeep(&self, upkeep: &Arc<Upkeep>) {
        self.upkeep.get_or_init(|| Arc::downgrade(upkeep));
    }

    /// `None` while the node starts or ends.
    fn upkeep(&self) -> Option<Arc<Upkeep>> {
        self.upkeep.get()?.upgrade()
    }

    /// Lets other nodes ask `monitor` for as long as it exists. Only the first call counts.
    pub(crate) fn attach(&self, monitor: &Arc<Monitor>) {
        self.monitor.get_or_init(|| Arc::downgrade(monitor));
    }

    /// `None` while the node starts or ends.
    fn monitor(&self) -> Option<Arc<Monitor>> {
        self.monitor.get()?.upgrade()
    }

    pub(crate) const fn site(&self) -> &Site {
        &self.site
    }

    async fn site_report(&self) -> SiteReport {
        // The control loop is ready before HTTP is served, and the monitor lives with the routes.
        let is_serving = self.monitor().is_some() && !self.is_leaving.load(Ordering::Relaxed);
        let is_ready = is_serving && self.readiness().await == Some(Ok(()));
        SiteReport { site: self.site.clone(), is_ready, round_trip: Some(Duration::ZERO) }
    }

    async fn vitals(&self) -> Option<Vitals> {
        let monitor = self.monitor()?;
        let vitals = self.ask_disk(move || monitor.vitals());
        let (readiness, vitals) = tokio::join!(timeout(READY_WITHIN, self.readiness()), vitals);
        let not_ready = match readiness {
            Ok(Some(readiness)) => readiness.err(),
            Ok(None) | Err(_) => Some("its control loop does not answer".to_owned()),
        };
        let draining = *self.is_draining.borrow();
        Some(Vitals { draining, not_ready, ..vitals? })
    }

    /// Empty if the disk of the models does not answer: the status must come all the same.
    async fn engines(&self) -> Vec<EngineStatus> {
        let Some(probe) = self.engines.get().cloned() else { return Vec::new() };
        self.ask_disk(move || probe()).await.unwrap_or_default()
    }

    /// Why the `next` program refuses the configuration. It may know other keys than this one.
    async fn configuration_error(&self, next: Option<&BuildInfo>) -> Option<String> {
        let (probe, check_arguments) = self.configuration.get()?;
        let version = &next?.version;
        if *version != self.build.version {
            return self.on_disk.refusal(version, check_arguments).await;
        }

        let probe = Arc::clone(probe);
        self.ask_disk(move || probe()).await?
    }

    async fn status(&self) -> ProcessStatus {
        let of_disk = async {
            let on_disk = self.on_disk.build().await;
            let configuration_error = self.configuration_error(on_disk.as_ref().ok()).await;
            (on_disk, configuration_error)
        };
        let (readiness, (on_disk, configuration_error), engines) =
            tokio::join!(self.readiness(), of_disk, self.engines());
        let readiness = readiness.unwrap_or_else(|| Err("its control loop does not answer".into()));
        let next = on_disk.as_ref().ok();
        ProcessStatus {
            instance: self.instance.clone(),
            version: self.build.version.clone(),
            commit: self.build.commit.clone(),
            version_on_disk: next.map(|build| build.version.clone()),
            commit_on_disk: next.map(|build| build.commit.clone()),
            level_on_disk: next.map(|build| build.level),
            error_on_disk: on_disk.err(),
            configuration_error,
            supervisor: supervisor(),
            not_ready: readiness.err(),
            draining: *self.is_draining.borrow(),
            drain_seconds: self.drain_s,
            region: self.site.region.clone(),
            public_url: self.site.public_url.clone(),
            engines,
        }
    }

    fn restart(&self, instance: &str, by: &str) {
        if instance == self.instance && !self.is_draining.send_replace(true) {
            tracing::info!(by, "restarting on request");
        }
    }
}

/// `INVOCATION_ID` would prove nothing: every shell below a unit inherits it.
fn supervisor() -> Supervisor {
    if env::var("SYSTEMD_EXEC_PID").is_ok_and(|pid| pid.parse() == Ok(std::process::id())) {
        Supervisor::Systemd
    } else if env::var_os("KUBERNETES_SERVICE_HOST").is_some() {
        Supervisor::Kubernetes
    } else {
        Supervisor::Unknown
    }
}
