//! Configuration reload, on SIGHUP or an operator's request.

use std::sync::Arc;

use anyhow::Context as _;
use applications::{Keyring, KeyringFollower, Registrar, SealingSecret};
use cluster_log::LogClient;
use cluster_operators::OperatorService;
use gateway::{
    GatewayState,
    config::{ConfigReload, ReloadRequest},
};
use im_server::Chat;
use live_service::LiveService;
use platform_auth::{Keys, Reloadable};
use platform_runtime::{conditions::Condition, spawn};
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
};
use rooms_signal::node_api::RoomPolicy;
use rooms_webhooks::{Receivers, Webhooks};
use tokio::{signal::unix::Signal, sync::mpsc};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    chat_services::ChatServices,
    config::{Config, Source},
    defects,
    startup::{self, ReasonToWait},
    tls,
};

const RELOAD_FAILED: Condition = Condition::new(
    "reloadFailed",
    "Run `stoa check`, and reload. The node may not start with this configuration.",
    "/docs/operating/configuration.html#reload-without-a-restart",
);

/// The settings of which several services hold a handle.
pub(crate) struct SharedSettings {
    pub(crate) applications: Registrar,
    pub(crate) brand: Reloadable<gateway::Brand>,
    pub(crate) embed: Reloadable<gateway::EmbedOrigins>,
    pub(crate) keys: Keys,
    pub(crate) node: NodeId,
    pub(crate) owners: Reloadable<meetings::OwnerPolicy>,
    pub(crate) reason_to_wait: ReasonToWait,
    pub(crate) rooms: Reloadable<RoomPolicy>,
    pub(crate) sip: Reloadable<phone_service::SipConfig>,
    /// The values that `sip.secret` has had, the oldest first.
    pub(crate) sip_secrets: Reloadable<Vec<String>>,
    pub(crate) warnings: Reloadable<Vec<String>>,
}

impl SharedSettings {
    /// Also sets the keyring of `config`, so it comes before all that uses a secret.
    pub(crate) async fn start(config: &mut Config, log: &LogClient) -> anyhow::Result<Self> {
        let keys = Keys::default();
        let applications = Registrar::new(log, &keys, &config.data);
        applications.configure(config.key_files(), None);
        applications.registered().await;
        config.keyring = applications.keyring();
        defects::report(log.node(), &config.data, &config.defects);

        Ok(Self {
            applications,
            brand: Reloadable::new(config.brand.load()?),
            embed: Reloadable::new(config.embed.load()?),
            keys,
            node: log.node(),
            owners: Reloadable::new(config.meetings.policy(config.dev)),
            reason_to_wait: startup::first_reason(),
            rooms: Reloadable::new(config.room_policy()),
            sip: Reloadable::new(config.sip.clone()),
            sip_secrets: Reloadable::new(config.keyring.kept_secrets(SealingSecret::Sip)),
            warnings: Reloadable::new(config.warnings()),
        })
    }
}

/// Everything that a reload changes.
pub(crate) struct Reloader {
    pub(crate) shared: SharedSettings,
    pub(crate) api: GatewayState,
    pub(crate) chat: Chat,
    pub(crate) join: cluster_admin::join::JoinService,
    pub(crate) services: ChatServices,
    pub(crate) live: Arc<LiveService>,
    pub(crate) library: crate::library::MediaService,
    pub(crate) operators: OperatorService,
    pub(crate) webhooks: Webhooks,
    pub(crate) tls: cluster_tls::Tls,
    pub(crate) turn: Option<sfu_turn::Issuer>,
}

impl Reloader {
    /// Serves reloads, one at a time, for a node that was `started` with that configuration.
    pub(crate) async fn run(
        self,
        started: Config,
        mut hangups: Signal,
        mut requests: mpsc::Receiver<ReloadRequest>,
    ) {
        self.shared.applications.set_follower(self.keyring_follower(&started));
        let _registrar =
            AbortOnDropHandle::new(spawn::task(self.shared.applications.clone().run()));
        let mut current = started.clone();
        let mut of_config = self.shared.warnings.get().to_vec();
        // A key that becomes confined or ordinary without a reload changes them too.
        let mut of_applications = self.shared.applications.warnings().subscribe();
        loop {
            let warnings = of_applications.borrow_and_update().to_vec();
            self.shared.warnings.set([of_config.clone(), warnings].concat());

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

    /// What gives the services their secrets under `config`, whenever the keyring changes.
    fn keyring_follower(&self, config: &Config) -> KeyringFollower {
        let (config, live, library) =
            (config.clone(), Arc::clone(&self.live), self.library.clone());
        let (services, webhooks, turn) =
            (self.services.clone(), self.webhooks.clone(), self.turn.clone());
        let sip_secrets = self.shared.sip_secrets.clone();
        Box::new(move |keyring: &Keyring| {
            let config = Config { keyring: keyring.clone(), ..config.clone() };
            let access = crate::live::access(&config);
            live.set_keys(keyring.opening_secrets(), keyring.earlier_api_secrets(), access);
            sip_secrets.set(keyring.kept_secrets(SealingSecret::Sip));
            services.set_secrets(&config);
            library.set_access(&config.library_settings());
            turn.iter().for_each(|turn| turn.rotate(&keyring.turn_secrets()));

            match Receivers::parse(config.webhooks()) {
                Ok(receivers) => webhooks.set_receivers(receivers),
                // No finding: every address was checked when it was given.
                Err(error) => tracing::error!(%error, "the webhook addresses are not changed"),
            }
        })
    }

    async fn reload(
        &self,
        started: &Config,
        current: &mut Config,
        config_warnings: &mut Vec<String>,
    ) -> anyhow::Result<ConfigReload> {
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
        self.shared.applications.check(&next.key_files()).await?;
        self.apply(started, &next)?;
        defects::report(self.shared.node, &started.data, &next.defects);
        let mut warnings = next.warnings();
        let pending =
            restart_required.iter().map(|key| format!("{key} changes at the next restart."));
        *config_warnings = warnings.iter().cloned().chain(pending).collect();
        self.shared.warnings.set(config_warnings.clone());
        warnings.extend_from_slice(&next.defects);
        *current = next;
        self.shared.applications.registered().await;
        self.webhooks.registered().await;
        warnings.extend_from_slice(&self.shared.applications.warnings().get());
        Ok(ConfigReload { applied, restart_required, warnings })
    }

    /// Whatever can fail comes before the first change.
    fn apply(&self, started: &Config, next: &Config) -> anyhow::Result<()> {
        let live = crate::live::settings(next)?;
        let tls = if started.tls.is_enabled() { next.tls.clone() } else { tls::settings(started)? };
        let brand = next.brand.load()?;
        let embed = next.embed.load()?;
        let filter = next.log.filter()?;
        self.join.reload(&next.cluster)?;
        platform_telemetry::logging::set_filter(&filter.directives)?;
        self.tls.reload(tls);
        self.live.reload(live);
        self.shared.applications.configure(next.key_files(), Some(self.keyring_follower(next)));
        self.shared.brand.set(brand);
        self.shared.embed.set(embed);
        self.shared.owners.set(next.meetings.policy(next.dev));
        self.shared.rooms.set(next.room_policy());
        // A telephone that is turned off keeps its limits until the restart.
        if next.sip.is_enabled() {
            self.shared.sip.set(next.sip.clone());
        }
        self.api.set_limits(next.gateway_limits());
        self.chat.set_limits(next.chat.limits.over(im_server::Limits::default()));
        self.services.reload(next);
        self.library.reload(&next.library_settings());
        self.operators.reload(&next.operators);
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
