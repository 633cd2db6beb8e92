//! SMS and voice messages: templates, routing between carriers, budgets and verification codes.
//!
//! Any node turns requests into commands of [`state_chat::sms`]. One node holds the
//! dispatch job: it claims what is due, submits it through `im-notify`, and records what the
//! carriers say. Numbers, texts and codes are readable only here, in memory, and are never logged.
//!
//! | module | job |
//! |---|---|
//! | `config`, `setup` | the section `[sms]`, and its checked form |
//! | `number`, `numbering_plan` | numbers as typed, and their reading by libphonenumber; pure |
//! | `stored_number` | the spelling of a number that its rows are stored under |
//! | `country`, `hours` | time zones and local time; pure |
//! | `text`, `language` | templates, parameters, signatures and translations; pure |
//! | `routing` | the order of carriers, and the choice for an attempt; pure |
//! | `voice` | who may be called, spoken codes, and a code's way by SMS or call; pure |
//! | `keys`, `draft` | MACs and sealing, and messages made with them |
//! | `reports` | the carriers' outcomes, receipts and replies as commands |
//! | `dispatch` | the job, with the push of last resort |
//! | `rest`, `telemetry` | routes and metrics |

mod config;
mod country;
mod dispatch;
mod draft;
mod hours;
mod keys;
mod language;
mod number;
mod numbering_plan;
mod reports;
mod rest;
mod routing;
mod setup;
mod stored_number;
mod telemetry;
mod text;
mod voice;

use std::{sync::Arc, time::Duration};

use axum::extract::FromRef;
use cluster_http::{Error, rest::Endpoints};
use cluster_log::jobs::Runner;
use im_server::{Chat, ServiceContext};
use parking_lot::Mutex;
use platform_auth::Reloadable;
use platform_runtime::spawn;
use proto::{error::ErrorCode, im::UserId, store::View};
use serde_json::{Value, json};
use state_chat::sms::{Digest, Dispatch, Output, SmsCommand, phones};
use state_machine::jobs::Jobs;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

pub use self::{
    config::{
        BudgetConfig, CodesConfig, Config, ConfigError, RouteConfig, SecretText, VoiceConfig,
    },
    number::{NumberError, PhoneNumber},
    text::{TextError, render},
};
use self::{dispatch::DispatchWorker, keys::Keys, setup::Setup};

/// The pause between attempts to catch up while the cluster has no leader.
const CATCH_UP_RETRY_AFTER: Duration = Duration::from_secs(1);

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Sms {
    context: ServiceContext,
    /// `None` while there is no carrier.
    setup: Reloadable<Option<Arc<Setup>>>,
    /// What `setup` is made from.
    sources: Arc<Mutex<SetupSources>>,
    stopping: CancellationToken,
    tasks: TaskTracker,
}

struct SetupSources {
    config: Config,
    /// The values that `sms.secret` has had in this cluster, the oldest first.
    kept_secrets: Vec<String>,
    /// The fingerprint of the secret under which the rows had numbers when the service began.
    stored_secret: Option<Digest>,
}

impl SetupSources {
    fn setup(&self, is_dev: bool) -> Result<Option<Arc<Setup>>, ConfigError> {
        let Some(mut setup) = Setup::new(&self.config, is_dev)? else { return Ok(None) };
        if let Some(keys) = Keys::lasting(&self.kept_secrets, self.stored_secret) {
            setup.keys = keys;
        }
        Ok(Some(Arc::new(setup)))
    }
}

impl Sms {
    /// Starts it. Without a carrier it does nothing until a reload brings one. `kept_secrets` are
    /// as for [`Self::set_kept_secrets`].
    ///
    /// # Errors
    /// The configuration is invalid.
    pub fn start(
        config: &Config,
        kept_secrets: Vec<String>,
        context: &ServiceContext,
    ) -> Result<Self, ConfigError> {
        telemetry::register();
        let sources = SetupSources { config: config.clone(), kept_secrets, stored_secret: None };
        let sms = Self {
            context: context.clone(),
            setup: Reloadable::new(sources.setup(context.is_dev)?),
            sources: Arc::new(Mutex::new(sources)),
            stopping: CancellationToken::new(),
            tasks: TaskTracker::new(),
        };
        sms.tasks.spawn(spawn::boxed(sms.clone().run()));
        sms.tasks.close();
        Ok(sms)
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        rest::endpoints().with_state(self.clone())
    }

    /// A user's phone number, for the export of that person. It is `null` if it is sealed under a
    /// secret that this node does not have.
    #[must_use]
    pub fn personal_data(&self, rows: &dyn View, user: &UserId) -> Value {
        let Some(phone) = phones::of_user(rows, user) else { return json!({}) };
        let number = self.current_setup().and_then(|setup| setup.keys.open_number(&phone.sealed));
        let number = number.map(|number| number.e164());
        json!({ "phone": { "number": number, "since": phone.since.0.to_string() } })
    }

    /// Applies a checked configuration.
    pub fn reload(&self, config: &Config) {
        let mut sources = self.sources.lock();
        sources.config = config.clone();
        self.apply(&sources);
    }

    /// Takes the values that `sms.secret` has had in this cluster, the oldest first.
    pub fn set_kept_secrets(&self, secrets: Vec<String>) {
        let mut sources = self.sources.lock();
        if sources.kept_secrets != secrets {
            sources.kept_secrets = secrets;
            self.apply(&sources);
        }
    }

    /// Reads which secret the stored numbers need, in case that is not the oldest one.
    async fn read_stored_secret(&self) {
        if let Ok(stored @ Some(_)) = self.context.log.read(phones::stored_secret).await {
            let mut sources = self.sources.lock();
            if sources.stored_secret != stored {
                sources.stored_secret = stored;
                self.apply(&sources);
            }
        }
    }

    /// Reads that secret again when this node has caught up. A node that joins starts without rows.
    async fn confirm_stored_secret(&self) {
        while self.context.log.linearizable().await.is_err() {
            tokio::time::sleep(CATCH_UP_RETRY_AFTER).await;
        }
        self.read_stored_secret().await;
    }

    fn apply(&self, sources: &SetupSources) {
        match sources.setup(self.context.is_dev) {
            Ok(setup) => self.setup.set(setup),
            // No finding: a reload has checked the section before.
            Err(error) => tracing::error!(%error, "[sms] is invalid and was not reloaded"),
        }
    }

    /// Hands this node's work to others.
    pub async fn stop(&self) {
        self.stopping.cancel();
        self.tasks.wait().await;
    }

    async fn run(self) {
        if self.stopping.run_until_cancelled(self.until_configured()).await.is_none() {
            return;
        }
        self.read_stored_secret().await;
        let runner = Runner::start(&self.context.log, Arc::new(DispatchWorker(self.clone())));
        let work = async {
            tokio::join!(self.confirm_stored_secret(), self.keep_job(), telemetry::run(&self))
        };
        self.stopping.run_until_cancelled(work).await;
        runner.stop().await;
    }

    async fn until_configured(&self) {
        let _ = self.setup.subscribe().wait_for(|setup| setup.is_some()).await;
    }

    /// Real carriers are bound before anything is sent: they may have receipts and replies.
    async fn keep_job(&self) {
        let (log, mut setups) = (&self.context.log, self.setup.subscribe());
        let is_real = |setup: &Arc<Setup>| !setup.is_dev();
        let _ = setups.wait_for(|setup| Option::as_ref(setup).is_some_and(is_real)).await;
        if Dispatch::job(&log.state()).is_none() {
            // The first message creates it too.
            let _ = log.submit_until_applied::<Jobs>(&Dispatch::create()).await;
        }
    }

    fn current_setup(&self) -> Option<Arc<Setup>> {
        Option::clone(&self.setup.get())
    }

    /// The setup, for a request that needs one.
    fn setup(&self) -> Result<Arc<Setup>, Error> {
        Ok(self.current_setup().ok_or(ErrorCode::SmsNotConfigured)?)
    }

    async fn submit(&self, command: &SmsCommand) -> Result<Output, Error> {
        self.context.submit::<state_chat::sms::Sms>(command).await
    }

    /// Reads rows with everything that any node has acknowledged.
    async fn read<T: Send + 'static>(
        &self,
        look: impl FnOnce(&dyn View) -> T + Send + 'static,
    ) -> Result<T, Error> {
        self.context.log.linearizable().await?;
        Ok(self.context.log.read(look).await?)
    }
}

impl FromRef<Sms> for Chat {
    fn from_ref(sms: &Sms) -> Self {
        sms.context.chat.clone()
    }
}
