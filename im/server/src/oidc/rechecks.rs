//! Asks the provider again about each person who is logged in, by their refresh token.
//!
//! The leader asks by the clock, not when a device renews its tokens: a phone that only gets pushes
//! renews none.

use std::{sync::Arc, time::Duration};

use cluster_http::Error;
use futures_util::future::join_all;
use platform_auth::{Reloadable, secret::Secrets};
use platform_http::oidc::{Claims, CurrentClaims, FreshTokens, Identity, Provider, Refreshed};
use platform_runtime::conditions::Condition;
use proto::{im::UserId, level::Rule, time::LogTime};
use state_chat::{
    ChatRows, oidc_bindings,
    oidc_bindings::{
        OidcBindings, OidcCommand, rechecks,
        rechecks::{Recheck, RecheckStep},
    },
};
use tokio::sync::watch;

use super::AccountOidcConfig;
use crate::Chat;

const LOOK_EVERY: Duration = Duration::from_mins(1);
/// Rechecks at once. Most of the provider's requests stay free for logins.
const AT_ONCE_MAX: usize = 8;

/// For how long logins go on while the provider fails. Some fail for ever about a person who has
/// left, as Dex does with the status 500.
const UNCONFIRMED_FOR_MAX: Duration = Duration::from_hours(12);

const LOGINS_UNCHECKED: Condition = Condition::new(
    "oidcLoginsUnchecked",
    "Let the provider grant offline_access, and have these people log in again. If it cannot, \
     set chat.oidc.offline_access to false.",
    "/docs/chat/oidc.html#lock-out-a-person-who-has-left",
);

/// Whether the configuration still admits a person whose grant the provider has refreshed.
enum Admission {
    Confirmed,
    Lost,
    /// The claims that would decide it could not be read.
    Unknown,
}

/// Keeps and presents the provider's refresh tokens. Cheap to clone.
#[derive(Clone)]
pub(super) struct Rechecker {
    pub(super) chat: Chat,
    pub(super) provider: Arc<Provider>,
    /// The issuer and the client's id.
    pub(super) client: String,
    /// Says who is admitted.
    pub(super) config: Reloadable<AccountOidcConfig>,
    pub(super) secrets: Reloadable<Secrets>,
}

impl Rechecker {
    /// Keeps the token of a login, or that it has brought none.
    pub(super) async fn begin(&self, user: &UserId, token: Option<&str>) -> Result<(), Error> {
        let sealed_token = token.map(|token| self.seal(user, token)).transpose()?;
        self.submit(user, RecheckStep::Begin { sealed_token }).await
    }

    /// Stops only between rounds, because a rotated token that is not stored logs its person out.
    pub(super) async fn run(self, mut stop: watch::Receiver<()>) {
        while tokio::time::timeout(LOOK_EVERY, stop.changed()).await.is_err() {
            let log = &self.chat.shared.log;
            if !log.is_leader() {
                LOGINS_UNCHECKED.clear("");
                continue;
            }

            while self.recheck_due().await && matches!(stop.has_changed(), Ok(false)) {}
            if let Ok(count) = log.read(rechecks::tokenless).await {
                let text = format!(
                    "Stoa has no refresh token of the identity provider for {count} of its \
                     accounts, so their logins end only with chat.oidc.session_h, by default after \
                     12 hours"
                );
                LOGINS_UNCHECKED.set("", (count > 0).then_some(text));
            }
        }
    }

    /// Does one round, and returns whether any recheck succeeded. So a provider that is down gets
    /// one round a minute.
    async fn recheck_due(&self) -> bool {
        let now = self.chat.shared.log.log_time();
        let due = self.chat.shared.log.read(move |rows| rechecks::due(rows, now, AT_ONCE_MAX));
        let due = due.await.unwrap_or_default();
        // The provider's failures are logged where they occur, and become a finding there.
        join_all(due.iter().map(|user| self.recheck(user))).await.iter().any(Result::is_ok)
    }

    async fn recheck(&self, user: &UserId) -> Result<(), Error> {
        self.submit(user, RecheckStep::Claim).await?;
        let log = &self.chat.shared.log;
        let id = user.clone();
        let stored = log
            .read(move |rows| Some((rechecks::of_account(rows, &id)?, ChatRows(rows).logins(&id))));
        let Some((Recheck { sealed_token, since, .. }, logins)) = stored.await? else {
            return Ok(());
        };

        let token = sealed_token.and_then(|sealed| self.open(user, &sealed));
        let now = log.log_time();
        let has_run_out = since + self.chat.oidc_lifetime(token.is_some()) <= now;
        // Such a login was stored with a later end, until which its device would get pushes.
        let has_overdue_login =
            logins.iter().any(|(_, login)| login.since <= since && login.expires_at > now);
        let step = match token {
            _ if has_run_out && has_overdue_login => RecheckStep::Refuse { since },
            _ if has_run_out || logins.is_empty() => RecheckStep::Forget { since },
            Some(token) => self.ask(user, token, since).await?,
            None => RecheckStep::Renew { since, sealed_token: None },
        };
        self.submit(user, step).await
    }

    /// Presents the token of the recheck that began at `since`, and returns the step that follows.
    async fn ask(
        &self,
        user: &UserId,
        token: String,
        since: LogTime,
    ) -> Result<RecheckStep, Error> {
        let (refresh_token, tokens) = match self.provider.refresh(token).await {
            Ok(Refreshed::Granted { refresh_token, tokens }) => (refresh_token, tokens),
            Ok(Refreshed::Refused) => return Ok(refuse(user, since, "has refused the person")),
            Err(failure) => {
                if self.is_unconfirmed_too_long(user).await? {
                    return Ok(refuse(user, since, "has failed for too long"));
                }
                return Err(failure);
            }
        };

        let sealed_token = self.seal(user, &refresh_token)?;
        let log = &self.chat.shared.log;
        match self.admission(user, &tokens).await? {
            Admission::Lost => Ok(refuse(user, since, "gives no claim that chat.oidc admits")),
            Admission::Unknown if log.level().has(Rule::OidcConfirmations) => {
                // Some providers never repeat the claims. A login there lasts like an unchecked
                // one.
                let is_recent = log.log_time() < since + self.chat.oidc_lifetime(false);
                if is_recent || !self.is_unconfirmed_too_long(user).await? {
                    return Ok(RecheckStep::RenewUnconfirmed { since, sealed_token });
                }
                Ok(refuse(user, since, "has not repeated the claims for too long"))
            }
            Admission::Confirmed | Admission::Unknown => {
                Ok(RecheckStep::Renew { since, sealed_token: Some(sealed_token) })
            }
        }
    }

    async fn is_unconfirmed_too_long(&self, user: &UserId) -> Result<bool, Error> {
        let log = &self.chat.shared.log;
        let id = user.clone();
        let confirmed_at = log.read(move |rows| rechecks::confirmed_at(rows, &id)).await?;
        Ok(confirmed_at.is_some_and(|at| at + UNCONFIRMED_FOR_MAX <= log.log_time()))
    }

    /// Holds the person's claims of today against the configuration.
    async fn admission(&self, user: &UserId, tokens: &FreshTokens) -> Result<Admission, Error> {
        let id = user.clone();
        let binding = self.chat.shared.log.read(move |rows| oidc_bindings::of_user(rows, &id));
        let Some(subject) = binding.await?.map(|binding| binding.person.subject) else {
            return Ok(Admission::Lost);
        };

        let config = self.config.get();
        let subject_alone = Claims::from_iter([("sub".to_owned(), subject.as_str().into())]);
        if config.admits(&Identity::read(&subject_alone, &config.groups_claim)) {
            return Ok(Admission::Confirmed);
        }

        let CurrentClaims { claims, is_complete } =
            self.provider.current_claims(tokens, &subject).await;
        let identity = Identity::read(&claims, &config.groups_claim);
        let has_withheld_groups = identity.has_withheld_groups && !config.groups.is_empty();
        Ok(if config.admits(&identity) {
            Admission::Confirmed
        } else if is_complete && !has_withheld_groups {
            Admission::Lost
        } else {
            Admission::Unknown
        })
    }

    async fn submit(&self, user: &UserId, step: RecheckStep) -> Result<(), Error> {
        let command = OidcCommand::Recheck { user: user.clone(), step };
        self.chat.shared.submit::<OidcBindings>(&command).await.map(drop)
    }

    fn seal(&self, user: &UserId, token: &str) -> Result<Vec<u8>, Error> {
        let sealed = self.secrets.get().current.seal(&self.purpose(user), token.as_bytes());
        sealed.ok_or(Error::Internal)
    }

    fn open(&self, user: &UserId, sealed: &[u8]) -> Option<String> {
        String::from_utf8(self.secrets.get().open(&self.purpose(user), sealed)?).ok()
    }

    /// After a change of the configuration, a token does not open for another provider or client.
    fn purpose(&self, user: &UserId) -> String {
        format!("oidc refresh token {} {user}", self.client)
    }
}

/// The step that ends a person's logins. `cause` says what the provider has done.
fn refuse(user: &UserId, since: LogTime, cause: &str) -> RecheckStep {
    tracing::info!(%user, "the identity provider {cause}; the logins end");
    RecheckStep::Refuse { since }
}
