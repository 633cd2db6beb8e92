//! Asks the provider again about each person who is logged in, by their refresh token.
//!
//! The leader asks by the clock, not when a device renews its tokens: a phone that only gets pushes
//! renews none.

use std::{sync::Arc, time::Duration};

use conditions::Condition;
use futures_util::future::join_all;
use platform_auth::{Reloadable, secret::Secrets};
use platform_http::Error;
use platform_oidc::{Provider, Refreshed};
use proto::{im::UserId, level::Rule, time::LogTime};
use state_chat::ChatRows;
use state_chat_services::oidc_bindings::{
    OidcBindings, OidcCommand,
    rechecks::{self, Recheck, RecheckStep},
};
use tokio::sync::watch;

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

/// Keeps and presents the provider's refresh tokens. Cheap to clone.
#[derive(Clone)]
pub(super) struct Rechecker {
    pub(super) chat: Chat,
    pub(super) provider: Arc<Provider>,
    /// The issuer and the client's id.
    pub(super) client: String,
    pub(super) secrets: Reloadable<Secrets>,
}

impl Rechecker {
    /// Keeps the token of a login, or that it has brought none.
    pub(super) async fn begin(&self, user: &UserId, token: Option<&str>) -> Result<(), Error> {
        if !self.chat.shared.log.level().has(Rule::OidcRechecks) {
            return Ok(());
        }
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
        match self.provider.refresh(token).await {
            Ok(Refreshed::Granted { refresh_token }) => {
                let sealed_token = Some(self.seal(user, &refresh_token)?);
                Ok(RecheckStep::Renew { since, sealed_token })
            }
            Ok(Refreshed::Refused) => {
                tracing::info!(%user, "the identity provider has refused; the logins end");
                Ok(RecheckStep::Refuse { since })
            }
            Err(failure) => {
                let log = &self.chat.shared.log;
                let id = user.clone();
                let confirmed_at = log.read(move |rows| rechecks::confirmed_at(rows, &id)).await?;
                if confirmed_at.is_none_or(|at| log.log_time() < at + UNCONFIRMED_FOR_MAX) {
                    return Err(failure);
                }
                tracing::info!(%user, "the identity provider has failed too long; the logins end");
                Ok(RecheckStep::Refuse { since })
            }
        }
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
