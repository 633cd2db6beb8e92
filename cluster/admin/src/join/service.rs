//! The join service of a running node, and the step from a single node to a cluster.

use std::{
    path::PathBuf,
    sync::{Arc, OnceLock},
    time::Duration,
};

use anyhow::{Context as _, ensure};
use cluster_log::LogClient;
use cluster_mesh::{join::Acceptor, pki::Authority};
use cluster_raft::{ClusterHandle, Role, ScrubReport, StartError};
use platform_auth::Reloadable;
use platform_runtime::spawn;
use state_cluster::joins;
use tokio::{sync::OnceCell, time::sleep};

use crate::join::{
    admission::{self, Registrar, Responder},
    credential::{SharedSecret, sha256},
    dead_voters::DeadVoterWatch,
    founding, identity,
    identity_check::{self, IdentityFiles, LOST_IDENTITY_REMEDY},
    pinning, promotion,
    settings::{Local, Settings},
    succession,
    voters::Voters,
};

/// How often a node looks for its own entry of `cluster.peers` until one resolves to it.
const RESOLVE_EVERY: Duration = Duration::from_secs(5);
/// How often a node that starts looks whether it has its role.
const PLACED_LOOK_EVERY: Duration = Duration::from_millis(100);

/// Admits new nodes and manages their tokens. Cheap to clone.
#[derive(Clone)]
pub struct JoinService {
    pub(crate) log: LogClient,
    cluster: ClusterHandle,
    local: Arc<Local>,
    /// The shared secret that admits nodes now.
    secret: Reloadable<Option<SharedSecret>>,
    /// Whether this process began without data.
    is_new: bool,
    /// SHA-256 of the CA's certificate, once the node takes join requests.
    fingerprint: Arc<OnceCell<[u8; 32]>>,
    /// The files in the node's own folder, once it has any.
    identity: Arc<OnceLock<IdentityFiles>>,
}

impl JoinService {
    /// Starts it for the life of the runtime. A single node without peers opens no port until its
    /// first token is made. `is_new` says that the node had no data before this start.
    ///
    /// # Errors
    /// The mesh port is taken, or the disk fails.
    pub async fn start(
        local: Local,
        is_new: bool,
        cluster: ClusterHandle,
        log: LogClient,
    ) -> anyhow::Result<Self> {
        let voters = Voters::new(cluster.clone(), log.clone(), &local.settings);
        let region = local.settings.site()?.region;
        let dead_after = local.settings.dead_voter_after();
        let watch = dead_after.map(|after| DeadVoterWatch::new(cluster.node(), region, after));
        spawn::task(promotion::run(Arc::new(voters), local.settings.replace_after(), watch));

        cluster.set_seeds(local.settings.peers()?);
        let is_clustered = local.settings.has_secret();
        let service = Self {
            log,
            cluster,
            secret: Reloadable::new(local.settings.secret()?),
            local: Arc::new(local),
            is_new,
            fingerprint: Arc::default(),
            identity: Arc::default(),
        };
        service.remember_identity()?;
        if is_clustered || Authority::load(&service.folder()).is_ok() {
            service.open().await?;
        }
        let has_offline_authority = service.local.settings.certificates().is_some()
            && Authority::load(&service.folder()).is_err();
        spawn::task(pinning::run(
            service.cluster.clone(),
            service.log.clone(),
            has_offline_authority,
        ));
        service.watch_for_other_clusters();
        spawn::task(service.clone().advertise());
        Ok(service)
    }

    /// Admits nodes by the shared secret of `settings` from now on, and by no earlier one. A node
    /// that has started without a secret takes none.
    ///
    /// # Errors
    /// The secret cannot be read, or is too short.
    pub fn reload(&self, settings: &Settings) -> anyhow::Result<()> {
        if self.local.settings.has_secret() {
            self.secret.set(settings.secret()?);
        }
        Ok(())
    }

    /// Listens for a cluster that takes this node's address for a member's, or has replaced this
    /// one. A caller proves no membership, so it stops only a node that began without data.
    fn watch_for_other_clusters(&self) {
        let Some(quic) = self.cluster.quic() else { return };
        spawn::task(succession::answer_predecessors(self.cluster.clone(), self.log.clone()));
        spawn::task(succession::look_for_successor(self.cluster.clone()));
        if quic.address().is_some() {
            let settings = &self.local.settings;
            if self.is_new && settings.certificates().is_some() && !settings.join {
                spawn::task(founding::watch_for_old_peers(self.cluster.clone()));
            }
            return;
        }

        let early_caller = quic.watch_for_callers(self.local.mesh);
        if self.is_new {
            let cluster = self.cluster.clone();
            spawn::task(async move {
                if let Ok(caller) = early_caller.await {
                    let _stops = spawn::blocking(move || cluster.on_called_as_member(caller)).await;
                }
            });
        }
    }

    /// Whether this process began without data.
    #[must_use]
    pub const fn is_new(&self) -> bool {
        self.is_new
    }

    /// Returns when this node has the role that its join gives it, and says whether it is new.
    /// Before that, it may be about to take over a vote, and the cluster can spare no other voter.
    pub async fn until_placed(&self, explain: impl Fn(String) + Send + Sync) -> bool {
        let node = self.cluster.node();
        let mut is_new = self.is_new;

        while !self.cluster.members().iter().eq([&node]) {
            let read = async {
                self.log.linearizable().await?;
                let read = self.log.read(move |rows| {
                    let is_joining = joins::admissions(rows).iter().any(|join| join.node == node);
                    let stays_learner =
                        joins::never_votes(rows, node) || joins::standbys(rows).contains(&node);
                    (is_joining, stays_learner)
                });
                read.await
            };
            if let Ok((is_joining, stays_learner)) = read.await {
                // A node may be restarted while the one that it replaces is still a member.
                is_new |= is_joining;
                let status = self.cluster.status();
                let votes = matches!(status.nodes.get(&node), Some((_, Role::Voter)));
                if !is_joining || stays_learner || (votes && status.joint.is_none()) {
                    break;
                }
                explain("the node has joined, and waits for its vote".to_owned());
            }
            sleep(PLACED_LOOK_EVERY).await;
        }
        is_new
    }

    /// Compares the files of the node's identity with those that it runs with, and mends them. It
    /// blocks.
    #[must_use]
    pub fn scrub_identity(&self) -> ScrubReport {
        match self.local.settings.certificates() {
            Some(folder) => identity_check::scrub_configured(folder, self.cluster.node()),
            None => self.identity.get().map(IdentityFiles::scrub).unwrap_or_default(),
        }
    }

    /// Keeps the files of the node's identity for the scrub, and their checksums for the next
    /// start.
    fn remember_identity(&self) -> anyhow::Result<()> {
        if self.local.settings.certificates().is_some() || self.cluster.quic().is_none() {
            return Ok(());
        }

        let folder = self.folder();
        let Some(files) = IdentityFiles::read(&folder)? else {
            let what = format!(
                "this node has other members, but {} is missing and cluster.certificates is not set",
                folder.display()
            );
            let is_alone = self.cluster.members().iter().all(|node| *node == self.cluster.node());
            ensure!(is_alone, StartError::Unmendable { what, remedy: LOST_IDENTITY_REMEDY });
            return Ok(());
        };
        if let Err(error) = files.record() {
            // A node must start on a full disk.
            // No finding: the next start saves them.
            tracing::warn!(%error, "the checksums of the node's identity were not saved");
        }
        self.identity.get_or_init(|| files);
        Ok(())
    }

    /// A node that has left the addresses of `cluster.peers` advertises its machine's.
    async fn advertise(self) {
        loop {
            match self.local.advertised().await {
                Ok(advertised) => return self.cluster.advertise(advertised),
                Err(_) => self.cluster.advertise(self.local.guessed()),
            }
            sleep(RESOLVE_EVERY).await;
        }
    }

    /// Takes join requests from now on, and returns the CA's fingerprint.
    pub(crate) async fn open(&self) -> anyhow::Result<[u8; 32]> {
        self.fingerprint.get_or_try_init(|| self.listen()).await.copied()
    }

    /// Where new nodes are admitted: here, or at the leader if this node has no CA key.
    pub(crate) fn address(&self) -> String {
        let leader = self.cluster.leader().filter(|_| self.local.settings.learner);
        let node = leader.unwrap_or_else(|| self.cluster.node());
        let listed = self.cluster.status().nodes.remove(&node);
        listed.map(|(member, _)| member.address).unwrap_or_default()
    }

    fn folder(&self) -> PathBuf {
        let configured = self.local.settings.certificates();
        configured.map_or_else(|| identity::folder(&self.local.dir), PathBuf::from)
    }

    async fn listen(&self) -> anyhow::Result<[u8; 32]> {
        if self.local.settings.learner {
            // It admits nobody, but it can make tokens with which the others do.
            return Ok(sha256(identity::load(&self.folder())?.authority()));
        }
        if self.local.settings.certificates().is_none() {
            self.found().await?;
        }
        let folder = self.folder();
        let authority = Authority::load(&folder).with_context(|| {
            format!("tokens need the CA's key: copy ca.key into {}, or use `stoa cluster init` and `add`", folder.display())
        })?;
        let identity = identity::load(&folder)?;
        let quic = self.cluster.quic().context("the node has no mesh port")?;
        if quic.address().is_none() {
            quic.bind(self.local.mesh, &identity)?;
        }
        let (acceptor, arrivals) = Acceptor::new(Some(&identity))?;
        quic.accept_joins(acceptor);
        let registrar =
            Registrar { cluster: self.cluster.clone(), log: self.log.clone(), authority };
        spawn::task(admission::serve(arrivals, self.secret.clone(), Responder::Member(registrar)));
        Ok(sha256(identity.authority()))
    }

    /// Gives the only member its current address, and a CA if it has none.
    async fn found(&self) -> anyhow::Result<()> {
        let (node, dir) = (self.cluster.node(), self.local.dir.clone());
        let has_identity = identity::node(&dir)?.is_some();
        if !self.cluster.status().nodes.keys().eq([&node]) {
            ensure!(
                has_identity,
                "the node has other members and no certificate: set cluster.certificates"
            );
            return Ok(());
        }
        match self.local.advertised().await {
            Ok(advertised) => self.cluster.add(node, advertised.member, Role::Voter).await?,
            // Finding: addressWrong.
            Err(error) if has_identity => tracing::warn!(%error, "the node keeps its address"),
            Err(error) => return Err(error),
        }
        if !has_identity {
            let install = move || identity::install(&dir, node, &Authority::generate()?);
            spawn::blocking(install).await??;
            self.remember_identity()?;
            tracing::info!(address = self.address(), "cluster CA created; other nodes can join");
        }
        Ok(())
    }
}
