//! Configuration reload, on SIGHUP or an operator's request.

use std::sync::Arc;

use anyhow::Context as _;
use cluster_operators::OperatorService;
use gateway::config::{ConfigReload, ReloadRequest};
use platform_runtime::{conditions::Condition, spawn};
use proto::error::{ErrorCode, NodeError};
use rooms_webhooks::Receivers;
use tokio::{signal::unix::Signal, sync::mpsc};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    chat::ChatServices,
    config::{Config, Source},
    defects,
    parts::Parts,
    secrets::SecretHolders,
    tls,
};

const RELOAD_FAILED: Condition = Condition::new(
    "reloadFailed",
    "Run `stoa check`, and reload. The node may not start with this configuration.",
    "/docs/operating/configuration.html#reload-without-a-restart",
);

/// Everything that a reload changes.
pub(crate) struct Reloader {
    pub(crate) parts: Arc<Parts>,
    pub(crate) secrets: SecretHolders,
    pub(crate) join: cluster_admin::join::JoinService,
    pub(crate) operators: OperatorService,
    pub(crate) tls: cluster_tls::Tls,
}

impl Reloader {
    /// Serves reloads, one at a time, for a node that was `started` with that configuration.
    pub(crate) async fn run(
        self,
        started: Config,
        mut hangups: Signal,
        mut requests: mpsc::Receiver<ReloadRequest>,
    ) {
        let shared = &self.secrets.shared;
        shared.applications.set_follower(self.secrets.follower(&started));
        let _registrar = AbortOnDropHandle::new(spawn::task(shared.applications.clone().run()));
        let mut current = started.clone();
        let mut of_config = shared.warnings.get().to_vec();
        // A key that becomes confined or ordinary without a reload changes them too.
        let mut of_applications = shared.applications.warnings().subscribe();
        loop {
            let warnings = of_applications.borrow_and_update().to_vec();
            shared.warnings.set([of_config.clone(), warnings].concat());

            let request = tokio::select! {
                Some(()) = hangups.recv() => None,
                Some(request) = requests.recv() => Some(request),
                Ok(()) = of_applications.changed() => continue,
                else => return,
            };
            let before = current.clone();
            let result = self.reload(&started, &mut current, &mut of_config).await;
            let result = result
                .map_err(|error| NodeError::new(ErrorCode::ConfigInvalid, format!("{error:#}")));
            let by = request.as_ref().map_or("SIGHUP", |request| &request.by);
            record(by, &result);
            if let Ok(reload) = &result {
                self.operators
                    .record_reload(by, &before.changes_in_detail(&current, &reload.applied));
            }
            if let Some(request) = request {
                let _ = request.reply.send(result);
            }
        }
    }

    async fn reload(
        &self,
        started: &Config,
        current: &mut Config,
        config_warnings: &mut Vec<String>,
    ) -> anyhow::Result<ConfigReload> {
        let SecretHolders { shared, webhooks, .. } = &self.secrets;
        let Source { file, flags, .. } = started.source.clone();
        let load = move || Config::load(file.as_deref(), flags).and_then(checked);
        let mut next = spawn::blocking(load).await??;
        // It implies an API key and open streams, which must not reach a public listener.
        anyhow::ensure!(next.dev == started.dev, "dev can only change at a restart");
        next.defects = defects::find(&next);
        defects::refuse(&next.defects, &current.defects)?;
        next.close_open_access();
        next.refuse_new_placeholders(Some(current))?;
        let (mut applied, mut restart_required) =
            (current.changes(&next)?, started.changes(&next)?);
        applied.retain(|key| started.can_reload(key, &next));
        restart_required.retain(|key| !started.can_reload(key, &next));
        shared.applications.check(&next.key_files()).await?;
        self.apply(started, &next)?;
        defects::report(shared.node, &started.data, &next.defects);
        let mut warnings = next.warnings();
        let pending =
            restart_required.iter().map(|key| format!("{key} changes at the next restart."));
        *config_warnings = warnings.iter().cloned().chain(pending).collect();
        shared.warnings.set(config_warnings.clone());
        warnings.extend_from_slice(&next.defects);
        *current = next;
        shared.applications.registered().await;
        webhooks.registered().await;
        warnings.extend_from_slice(&shared.applications.warnings().get());
        Ok(ConfigReload { applied, restart_required, warnings })
    }

    /// Whatever can fail comes before the first change.
    fn apply(&self, started: &Config, next: &Config) -> anyhow::Result<()> {
        let change_parts = self.parts.prepare_reload(next)?;
        let tls = if started.tls.is_enabled() { next.tls.clone() } else { tls::settings(started)? };
        let filter = next.log.filter()?;
        self.join.reload(&next.cluster)?;
        platform_telemetry::logging::set_filter(&filter.directives)?;
        self.tls.reload(tls);
        change_parts();
        Ok(())
    }
}

/// Tells a restart whether the node would come back.
pub(crate) fn probe(started: &Config) -> cluster_admin::ConfigurationProbe {
    let Source { file, flags, .. } = started.source.clone();
    let addresses = crate::addresses::for_media(started);
    Arc::new(move || {
        let config = Config::load(file.as_deref(), flags.clone()).and_then(checked);
        let outcome = config.and_then(|config| crate::preflight::check(&config, &addresses));
        outcome.err().map(|error| crate::failure::describe(&error))
    })
}

/// Checks what only a node reads of a configuration, without opening ports or data.
pub(crate) fn checked(config: Config) -> anyhow::Result<Config> {
    crate::live::settings(&config)?;
    Receivers::parse(config.webhooks()).context("reading webhook.urls and webhook.tencent")?;
    tls::settings(&config)?.check_files()?;
    ChatServices::check(&config)?;
    config.library_settings().check()?;
    config.check_event_archive()?;
    config.store_settings()?;
    config.brand.load()?;
    config.embed.load()?;
    if !config.live.store.bucket.is_empty() {
        platform_files::Bucket::open(&config.live.store).context("live.store")?;
    }
    Ok(config.with_file_digests()?)
}

fn record(by: &str, result: &Result<ConfigReload, NodeError>) {
    let outcome = if result.is_ok() { "ok" } else { "failed" };
    metrics::counter!("stoa_config_reloads_total", "outcome" => outcome).increment(1);
    match result {
        Ok(ConfigReload { applied, restart_required, warnings }) => {
            metrics::gauge!("stoa_config_restart_required").set(restart_required.len() as f64);
            RELOAD_FAILED.clear("");
            tracing::info!(by, ?applied, ?restart_required, "configuration reloaded");
            // Finding: configuration.
            warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
        }
        Err(error) => {
            tracing::error!(by, %error, "configuration not reloaded; nothing changed");
            RELOAD_FAILED.raise("", format_args!("The configuration was not reloaded: {error}"));
        }
    }
}
