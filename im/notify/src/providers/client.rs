//! All configured providers behind one `send`.

use std::{fmt, sync::Arc};

use platform_auth::Keys;
use proto::time::LogTime;

use crate::providers::{
    Config, ConfigError, Kind, Notification, Outcome, Provider, Registration, Report, Target,
    TargetError, apns::Apns, fcm::Fcm, http::Roots, web::WebPush, webhook::Webhook,
};

/// What providers need of the node, beside their configuration.
#[derive(Clone)]
pub struct Setup {
    /// The API keys, for the webhook's signature.
    pub keys: Keys,
    /// Secret bytes from which the VAPID key is made unless one is configured. They must be the
    /// same on all nodes and should never change: subscriptions are bound to the key.
    pub vapid_seed: [u8; 32],
    /// Whether the node runs with `--dev`, which implies [`Config::private_networks`].
    pub is_dev: bool,
}

/// A provider token of APNs. Apple counts new ones by team, so the cluster shares one.
#[derive(Clone, PartialEq, Eq)]
pub struct ApnsToken {
    /// When it was signed. Two tokens of one key with the same time are interchangeable.
    pub issued_at: LogTime,
    /// The token, and which key signed it. Seal it before it is stored.
    pub secret: Vec<u8>,
}

/// The clients. They connect at their first push, and do nothing before. Cheap to clone.
#[derive(Clone)]
pub struct Providers {
    web: Option<Arc<WebPush>>,
    apns: Option<Arc<Apns>>,
    fcm: Option<Arc<Fcm>>,
    webhook: Option<Arc<Webhook>>,
}

impl Providers {
    /// Reads the files that `config` names. After a reload make new ones, and import the token.
    ///
    /// # Errors
    /// Names the invalid key and the cause.
    pub fn new(config: &Config, setup: &Setup) -> Result<Self, ConfigError> {
        let roots = Roots::read(&config.ca_file)?;
        let private_networks = config.private_networks || setup.is_dev;
        let web = WebPush::new(&config.web, &setup.vapid_seed, private_networks, &roots)?;
        Ok(Self {
            web: web.map(Arc::new),
            apns: Apns::new(&config.apns, &roots)?.map(Arc::new),
            fcm: Fcm::new(&config.fcm, config.apns.localize, &roots)?.map(Arc::new),
            webhook: Webhook::new(&config.webhook, &setup.keys, &roots).map(Arc::new),
        })
    }

    /// Whether targets of this kind are served.
    #[must_use]
    pub const fn serves(&self, kind: Kind) -> bool {
        match kind.provider() {
            Provider::WebPush => self.web.is_some(),
            Provider::Apns => self.apns.is_some(),
            Provider::Fcm => self.fcm.is_some(),
            Provider::Webhook => self.webhook.is_some(),
        }
    }

    /// The `applicationServerKey` with which browsers subscribe, in base64url.
    #[must_use]
    pub fn vapid_public_key(&self) -> Option<&str> {
        self.web.as_deref().map(WebPush::public_key)
    }

    /// Validates what a client registers, without I/O. Host names are guarded when they are
    /// resolved, at every connection.
    ///
    /// # Errors
    /// Its kind is not served, or a field is invalid.
    pub fn validate(&self, registration: &Registration<'_>) -> Result<Target, TargetError> {
        if !self.serves(registration.kind) {
            return Err(TargetError::NotConfigured(registration.kind));
        }
        let bundle_ids = self.apns.as_deref().map(Apns::bundle_ids).unwrap_or_default();
        registration.parse(bundle_ids, self.web.as_deref().is_some_and(WebPush::allows_private))
    }

    /// Sends one push, in a few requests of at most 10 s each. Call it concurrently: requests share
    /// connections, and those for the webhook are batched. Must be called within a runtime.
    pub async fn send(&self, target: &Target, notification: &Notification, now: LogTime) -> Report {
        if !target.kind().supports(&notification.action) {
            return Report::new(Outcome::Skipped, None, "browsers take no silent pushes");
        }
        let report = self.route(target, notification, now).await;
        report.unwrap_or_else(|| Report::new(Outcome::Skipped, None, "not configured"))
    }

    /// The APNs token to use at `now`: a new one if there is none or it is 50 minutes old. `None`
    /// without APNs. Call it before sending to APNs, and store it if it is not the stored one.
    #[must_use]
    pub fn apns_token(&self, now: LogTime) -> Option<ApnsToken> {
        self.apns.as_ref()?.tokens().export(now)
    }

    /// Goes on with a stored token, unless it is of another key or older than the one in use.
    pub fn import_apns_token(&self, token: &ApnsToken) {
        if let Some(apns) = &self.apns {
            apns.tokens().import(token);
        }
    }

    async fn route(&self, target: &Target, push: &Notification, now: LogTime) -> Option<Report> {
        Some(match target {
            Target::WebPush(to) | Target::UnifiedPush(to) => {
                self.web.as_ref()?.send(to, push, now).await
            }
            Target::Apns(to) => self.apns.as_ref()?.send(to, push, now).await,
            Target::Fcm(token) => self.fcm.as_ref()?.send(token, push, now).await,
            Target::Webhook(_, token) => {
                self.webhook.as_ref()?.send(target.kind(), token, push, now).await
            }
        })
    }
}

impl fmt::Debug for Providers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kinds = Kind::ALL.into_iter().filter(|kind| self.serves(*kind));
        f.debug_list().entries(kinds.map(Kind::name)).finish()
    }
}

impl fmt::Debug for ApnsToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ApnsToken").field("issued_at", &self.issued_at).finish_non_exhaustive()
    }
}

impl Config {
    /// Checks the keys, and the files that they name, as far as that works without a [`Setup`].
    ///
    /// # Errors
    /// Names the key and the cause.
    pub fn check(&self) -> Result<(), ConfigError> {
        for (key, value, range) in [
            ("delay_ms", self.delay_ms, 0..=60_000),
            ("active_delay_s", self.active_delay_s, 0..=600),
            ("group_interval_s", self.group_interval_s, 0..=3_600),
            ("ttl_s", self.ttl_s, 60..=28 * 86_400),
        ] {
            if !range.contains(&value) {
                return Err(ConfigError::Range { key, range });
            }
        }

        let roots = Roots::read(&self.ca_file)?;
        WebPush::new(&self.web, &[0; 32], false, &roots)?;
        Apns::new(&self.apns, &roots)?;
        Fcm::new(&self.fcm, self.apns.localize, &roots).map(drop)
    }
}
