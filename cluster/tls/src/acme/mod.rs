//! ACME (RFC 8555) for a cluster.
//!
//! Every node serves the stored certificate of its subject, and queues the order when that is
//! missing or due. The job's name makes it one order.
//!
//! Codemap: `order` the job; `ca` the client; `schedule` renewal times and back-off; `keys` private
//! keys on disk, and `scrub` their check; `peers` keys and challenges between nodes.

mod ca;
mod keys;
mod order;
mod peers;
mod schedule;
mod scrub;

use std::{path::PathBuf, sync::Arc};

use anyhow::{Result, bail};
use cluster_log::{LogClient, jobs::Runner};
use cluster_mesh::Mesh;
use proto::time::LogTime;
use rcgen::KeyPair;
use state_cluster::certificates::{self, AcmeOrder, Certificate, KeyId, Subject};
use state_machine::jobs::{self, Job, JobId, Jobs};
use tokio::sync::watch;

pub use self::scrub::KeyScrub;
pub(crate) use self::scrub::KeyScrubber;
use self::{keys::KeyFiles, order::Orderer, peers::Peers, schedule::Renewal};
use crate::{
    challenges,
    config::Config,
    identity::{Identity, parse_chain},
    resolver::Resolver,
};

/// One node's part.
pub(crate) struct Acme {
    log: LogClient,
    peers: Peers,
    resolver: Arc<Resolver>,
    /// Of the stored certificate, while it is served.
    renewal: Option<Renewal>,
    /// Since when no node has provided the stored certificate's key.
    missing_since: Option<LogTime>,
}

impl Acme {
    pub(crate) fn start(
        settings: watch::Receiver<Config>,
        folder: PathBuf,
        log: &LogClient,
        mesh: Mesh,
        resolver: Arc<Resolver>,
    ) -> Self {
        let peers = Peers::start(KeyFiles { folder }, mesh, log.clone());
        Runner::start(log, Arc::new(Orderer { settings, peers: peers.clone() }));
        Self { log: log.clone(), peers, resolver, renewal: None, missing_since: None }
    }

    pub(crate) fn key_scrubber(&self) -> KeyScrubber {
        KeyScrubber(self.peers.clone())
    }

    /// Serves the best certificate whose key is on this disk. After a change of domains, that is
    /// the previous one.
    pub(crate) async fn load_local(&self, subject: &Subject) -> Result<()> {
        for stored in schedule::best_first(self.log.read(certificates::all).await?, subject) {
            if let Some(key) = self.peers.files.read(stored.key).await {
                return self.install(&stored, key);
            }
        }
        Ok(())
    }

    /// Serves the subject's certificate, and queues an order if one is due.
    pub(crate) async fn poll(
        &mut self,
        config: &Config,
        subject: Subject,
        is_reloaded: bool,
    ) -> Result<()> {
        if is_reloaded {
            self.renewal = None;
            self.end_backoff(&subject).await?;
        }
        if self.resolver.is_empty() {
            self.load_local(&subject).await?;
        }
        let all = self.log.read(certificates::all).await?;
        let Some(stored) = all.iter().find(|stored| stored.subject == subject) else {
            return self.queue(config, subject, None).await;
        };
        if self.renewal.as_ref().is_none_or(|renewal| renewal.key != stored.key) {
            self.adopt(stored, &all).await?;
        }
        if self.due(config, stored).await <= self.log.now() {
            self.queue(config, subject, Some(stored.key)).await?;
        }
        if self.renewal.is_none() {
            bail!("no reachable node has the certificate's key; a new one will be ordered");
        }
        Ok(())
    }

    /// Serves a stored certificate, if any node has its key.
    async fn adopt(&mut self, stored: &Certificate, all: &[Certificate]) -> Result<()> {
        self.renewal = None;
        let Some(key) = self.peers.key(stored.key).await else { return Ok(()) };
        self.install(stored, key)?;
        (self.renewal, self.missing_since) = (Some(Renewal::of(stored)), None);
        // This node may outlive all that have the account.
        self.peers.key(stored.account).await;
        let orders = challenges::open_orders(&self.log);
        let ordered = orders.iter().flat_map(|order| [order.key, order.account]).flatten();
        let used = all.iter().flat_map(|stored| [stored.key, stored.account]).chain(ordered);
        let used: Vec<_> = used.collect();
        if let Err(error) = self.peers.files.prune(&used, self.log.now()).await {
            // No finding: the next renewal deletes them.
            tracing::warn!(%error, "unused private keys were not deleted");
        }
        Ok(())
    }

    fn install(&self, stored: &Certificate, key: KeyPair) -> Result<()> {
        self.resolver.install(Identity::new(parse_chain(&stored.chain)?, &key.into())?);
        Ok(())
    }

    /// When the certificate is to be replaced.
    async fn due(&mut self, config: &Config, stored: &Certificate) -> LogTime {
        let now = self.log.now();
        let Some(renewal) = &mut self.renewal else {
            let since = *self.missing_since.get_or_insert(now);
            return schedule::without_key(stored, since, self.log.is_alone(), config.retry());
        };
        if renewal.ask_at <= now {
            let window = ca::renewal_window(config, stored).await;
            let window = window.inspect_err(|error| tracing::debug!(%error, "no renewal window"));
            renewal.update(stored, window.ok(), now);
        }
        renewal.due_at.max(schedule::earliest(stored, config.retry()))
    }

    async fn queue(
        &self,
        config: &Config,
        subject: Subject,
        replaces: Option<KeyId>,
    ) -> Result<()> {
        if self.job(&subject).is_none_or(|job| job.is_finished()) {
            let policy = schedule::policy(config.retry(), self.log.log_time());
            let (name, spec) = (job_name(&subject), AcmeOrder { subject, replaces });
            self.log.submit::<Jobs>(&jobs::create::<AcmeOrder>(&name, &spec, policy)).await?;
        }
        Ok(())
    }

    /// Removes a failed job that waits, so that a new one is queued.
    async fn end_backoff(&self, subject: &Subject) -> Result<()> {
        if self.job(subject).is_some_and(|job| job.failures > 0 && job.lease().is_none()) {
            self.log.submit::<Jobs>(&jobs::remove::<AcmeOrder>(&job_name(subject))).await?;
        }
        Ok(())
    }

    /// Why the last attempt at an order has failed, while it has not succeeded.
    pub(crate) fn order_error(&self, subject: &Subject) -> Option<String> {
        self.job(subject).filter(|job| !job.is_finished())?.last_error
    }

    fn job(&self, subject: &Subject) -> Option<Job> {
        self.log.state().jobs.get(&JobId::of::<AcmeOrder>(&job_name(subject))).cloned()
    }
}

/// The first domain, and a hash of the whole subject.
fn job_name(subject: &Subject) -> String {
    let first = subject.domains.first().map_or("", String::as_str);
    format!("{first}-{:.12}", hex::encode(keys::sha256(&subject.key())))
}
