//! Login, token refresh and logout endpoints.
//!
//! A refresh token names its user, device and login, and is single-use.

use std::{net::IpAddr, time::Duration};

use axum::{extract::State, http::StatusCode};
use cluster_http::{
    Error, Provenance,
    endpoint::{Anonymous, ApiRequest, Endpoint, Endpoints},
    rate_limit::network_of,
};
use im_core::{
    requests,
    token::{Access, refresh_hash},
    wire::pb,
};
use platform_http::protojson::ProtoJson;
use proto::{
    error::ErrorCode,
    im::{
        Platform,
        account::{AccountState, Credential},
        id::{DeviceId, SessionId, UserId},
        reject::Reject,
    },
    time::LogTime,
};
use state_chat::{
    ChatRows,
    model::{
        Answer, ChatCommand, ChatReply, Query,
        command::{AccountAction, ChatAction, Login},
        query::QueryKind,
    },
    oidc_bindings,
};
use state_machine::endings::{self, Thing};
use tokio::time::Instant;

use super::{ChatCaller, caller::authenticate, passwords};
use crate::Chat;

/// A network may present this many wrong refresh tokens for each wrong password: they cost no hash,
/// and devices that were logged out present one each.
const REFRESH_FAILURES_PER_LOGIN: u32 = 10;

const LOG_IN: Endpoint<Anonymous> = Endpoint::post(
    "/v1/sessions",
    Anonymous::proof_in_handler("the account's password, or imAdmin"),
    "Logs a device in, by a password or by a back end. A back end's token needs no password and \
     refuses one, so pass a user's login on without that token. A login that a back end or an \
     operator has made ends when its key is revoked, or the operator loses rights.",
)
.names_in_handler()
.errors(&[ErrorCode::PasswordWrong, ErrorCode::AccountDisabled]);
const REFRESH: Endpoint<Anonymous> = Endpoint::post(
    "/v1/sessions/refresh",
    Anonymous::proof_in_handler("a refresh token"),
    "Exchanges a refresh token for new tokens. Reuse within 30 s returns the same refresh token; \
     later reuse ends the login.",
)
.names_in_token()
.errors(&[ErrorCode::RefreshInvalid, ErrorCode::SessionEnded]);
const REVOKE: Endpoint<ChatCaller> =
    Endpoint::delete("/v1/sessions", ChatCaller::USER, "Ends all logins and revokes all tokens.")
        .names_in_token()
        .query(&["as"])
        .errors(&[ErrorCode::SessionEnded]);
const LOG_OUT: Endpoint<ChatCaller> = Endpoint::delete(
    "/v1/sessions/current",
    ChatCaller::TOKEN.and_in_handler("a user's login behind it"),
    "Logs out.",
)
.names_in_token();

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default()
        .serve(LOG_IN, log_in)
        .serve(REFRESH, refresh)
        .serve(REVOKE, revoke)
        .serve(LOG_OUT, log_out)
}

async fn log_in(
    State(chat): State<Chat>,
    request: ApiRequest<Anonymous, ProtoJson<pb::LogIn>>,
) -> Result<ProtoJson<pb::TokenPair>, Error> {
    let asked = request.required_body()?;
    let parts = &request.parts;
    let query = parts.uri.query();
    let caller = match chat.shared.authenticator.credentials(&parts.headers, query).token() {
        None => None,
        Some(_) => Some(authenticate(&chat, parts).await?),
    };
    let platform = requests::read_platform(asked.platform());
    let user: UserId = requests::unchecked_id("user", &asked.user)?;
    let device: DeviceId = requests::device(&asked.device)?;
    let mut provenance = Provenance::default();
    if let Some(backend) = caller.filter(ChatCaller::is_backend) {
        backend.check_may_manage(&user)?;
        // Checking it would hide the mistake of a back end that passes users' forms on, until
        // somebody leaves the field empty.
        if !asked.password.is_empty() {
            let cause = "a back end's token logs anybody in; to check a password, send no token";
            return Err(Error::field("password", cause));
        }
        provenance.clone_from(backend.provenance());
    } else {
        let network = network_of(request.address());
        let hash =
            check_password(&chat, network, PasswordUse::LogIn, &user, &asked.password).await?;
        if let Err(error) = passwords::replace_imported(&chat, &user, &hash, &asked.password).await
        {
            tracing::debug!(%error, "an imported password hash stays until the next login");
        }
    }
    let (login, token) = chat.new_login(&user, device, platform, asked.name);
    let command = command(&user, AccountAction::Login(Box::new(login.clone())));
    let pending = chat.start_command_for(provenance.clone(), command).await?;
    let reply = chat.wait_for_reply(pending).await?;
    let ChatReply::LoggedIn { epoch, .. } = reply else { return Err(Error::Internal) };

    let access = Access { user, device: login.device, login: login.session, epoch, provenance };
    pair(&chat, access, token, login.expires_at).map(ProtoJson)
}

/// For services that log users in by other means than a password.
impl Chat {
    /// A login that is yet to be submitted, and its refresh token.
    #[must_use]
    pub fn new_login(
        &self,
        user: &UserId,
        device: DeviceId,
        platform: Platform,
        name: String,
    ) -> (Login, String) {
        let session = self.mint.session();
        let (token, expires_at) =
            refresh_token((user, &device, session), &self.mint.refresh(), self);
        (
            Login { device, session, platform, name, refresh: refresh_hash(&token), expires_at },
            token,
        )
    }

    /// The tokens of a login that was accepted with the account's `epoch`.
    ///
    /// # Errors
    /// The access token could not be signed.
    pub fn token_pair(
        &self,
        user: UserId,
        login: Login,
        epoch: u32,
        refresh_token: String,
    ) -> Result<pb::TokenPair, Error> {
        let provenance = Provenance::default();
        let access = Access { user, device: login.device, login: login.session, epoch, provenance };
        pair(self, access, refresh_token, login.expires_at)
    }

    /// Whether people may create their own accounts.
    #[must_use]
    pub fn allows_sign_up(&self) -> bool {
        self.config.sign_up
    }

    /// Counts a login request of a network, which many users may share.
    ///
    /// # Errors
    /// It has made too many on this node.
    pub fn count_login_from(&self, network: IpAddr) -> Result<(), Error> {
        let per_minute = self.limits.get().rest.logins_per_minute.saturating_mul(6);
        self.entries.minute(Instant::now(), format!("log-in from {network}"), per_minute)
    }
}

/// What a password is presented for. An account's attempts are counted for each alone, so that
/// wrong logins of others do not keep its owner from changing it.
#[derive(Clone, Copy, Debug)]
pub(super) enum PasswordUse {
    LogIn,
    Change,
}

/// Checks a password within the limits of the caller's network and of the account. Only wrong
/// passwords count against a network, which many users may share. Returns the password's hash.
pub(super) async fn check_password(
    chat: &Chat,
    network: IpAddr,
    purpose: PasswordUse,
    user: &UserId,
    password: &str,
) -> Result<String, Error> {
    let limits = chat.limits.get().rest;
    let _place = chat.hasher.place_for(network).await?;

    // A network over its limit uses up none of the account's attempts.
    let attempt = async {
        let name = format!("{purpose:?} {user}");
        chat.entries.minute(Instant::now(), name, limits.logins_per_minute)?;
        verify_password(chat, user, password).await
    };
    let is_wrong = |error: &Error| matches!(error, Error::PasswordWrong);
    let name = format!("password {network}");
    chat.failures.count_failure(name, limits.failed_logins_per_minute, is_wrong, attempt).await
}

/// Whether it is the account's password. An unknown account takes as long as a known one, and is
/// indistinguishable.
async fn verify_password(chat: &Chat, user: &UserId, password: &str) -> Result<String, Error> {
    let query = Query { viewer: None, kind: QueryKind::Credential(user.clone()) };
    let (hash, state) = match chat.query(query).await {
        Ok(answer) => match *answer {
            Answer::Credential(Credential::Password(hash), state, _) => (Some(hash), state),
            Answer::Credential(Credential::External, state, _) => (None, state),
            _ => return Err(Error::Internal),
        },
        Err(Error::Rejected(_)) => (None, AccountState::Active),
        Err(error) => return Err(error),
    };
    chat.hasher.verify(password.to_owned(), hash.clone()).await?;
    match state {
        AccountState::Active => hash.ok_or(Error::PasswordWrong),
        AccountState::Disabled => Err(Reject::AccountDisabled { user: user.clone() }.into()),
        AccountState::Deleted => Err(Error::PasswordWrong),
    }
}

async fn refresh(
    State(chat): State<Chat>,
    request: ApiRequest<Anonymous, ProtoJson<pb::Refresh>>,
) -> Result<ProtoJson<pb::TokenPair>, Error> {
    let asked = request.required_body()?;
    let name = format!("refresh {}", network_of(request.address()));
    let per_minute = chat.limits.get().rest.failed_logins_per_minute;
    let per_minute = per_minute.saturating_mul(REFRESH_FAILURES_PER_LOGIN);
    let is_wrong = |error: &Error| matches!(error, Error::Rejected(_));
    let rotated = chat.failures.count_failure(name, per_minute, is_wrong, rotate(&chat, asked));
    rotated.await.map_err(|error| match error {
        // Browsers forget their login at 401 and 403, and it is to work again after a resume.
        Error::Refused(refusal) if refusal.code == ErrorCode::ApplicationSuspended => {
            Error::WithStatus(StatusCode::SERVICE_UNAVAILABLE, refusal)
        }
        error => error,
    })
}

/// Exchanges a refresh token for the next pair of tokens.
async fn rotate(chat: &Chat, asked: pb::Refresh) -> Result<ProtoJson<pb::TokenPair>, Error> {
    let presented = refresh_hash(&asked.refresh_token);
    let named = named(&asked.refresh_token).ok_or(Reject::RefreshInvalid)?;
    let (user, device, session) = named;
    // Keyed by login id, which only its holder knows, so that no caller can exhaust another's
    // attempts.
    let name = format!("refresh {session}");
    chat.attempts.minute(Instant::now(), name, chat.limits.get().rest.logins_per_minute * 6)?;
    // Before the rotation, so that the token still works if a withdrawn API key returns.
    makers_of_login(chat, &user, session).await?;
    // What follows a token is always the same: two tabs that renew at once, and a request that
    // comes again, get one pair.
    let random = chat.tokens.get().after(&asked.refresh_token);
    let (token, expires_at) = refresh_token((&user, &device, session), &random, chat);
    let end = end_of_login(chat, &user, &device, session).await?;
    let expires_at = end.map_or(expires_at, |end| end.min(expires_at));
    let next = refresh_hash(&token);
    let action =
        AccountAction::Refresh { device: device.clone(), session, presented, next, expires_at };
    let ChatReply::Refreshed { epoch } = chat.change(command(&user, action)).await? else {
        // It had been used before: the login is over.
        return Err(Reject::RefreshInvalid.into());
    };
    // It was made to last longer. The command has stored its end, which stops pushes.
    if end.is_some_and(|end| end <= chat.shared.log.log_time()) {
        return Err(Reject::SessionEnded.into());
    }

    let provenance = makers_of_login(chat, &user, session).await?;
    let access = Access { user, device, login: session, epoch, provenance };
    pair(chat, access, token, expires_at).map(ProtoJson)
}

/// The API keys and the operator that have made a login. It is refused if one of them has ended.
async fn makers_of_login(
    chat: &Chat,
    user: &UserId,
    session: SessionId,
) -> Result<Provenance, Error> {
    let login = Thing::Login(user.clone(), session);
    let makers = chat.shared.log.read(move |rows| endings::provenance_of(rows, &login)).await?;
    if makers.has_ended(&chat.shared.log.state()) {
        return Err(Reject::SessionEnded.into());
    }
    Ok(makers)
}

/// When a login ends although it is in use. That of an identity provider's account does, since only
/// the next login shows whether the provider still admits the person.
async fn end_of_login(
    chat: &Chat,
    user: &UserId,
    device: &DeviceId,
    session: SessionId,
) -> Result<Option<LogTime>, Error> {
    let (user, device, now) = (user.clone(), device.clone(), chat.shared.log.log_time());
    let found = chat.shared.log.read(move |rows| {
        oidc_bindings::of_user(rows, &user)?;
        let recheck = oidc_bindings::rechecks::of_account(rows, &user);
        let is_rechecked = recheck.is_some_and(|recheck| recheck.sealed_token.is_some());
        // A login that this node has not applied yet is new.
        let login = ChatRows(rows).login(&user, &device).filter(|login| login.session == session);
        Some((login.map_or(now, |login| login.since), is_rechecked))
    });
    Ok(found.await?.map(|(since, is_rechecked)| since + chat.oidc_lifetime(is_rechecked)))
}

/// What a refresh token names; ids have no colons.
fn named(token: &str) -> Option<(UserId, DeviceId, SessionId)> {
    let mut parts = token.split(':');
    let user = parts.next()?.parse().ok()?;
    let device = parts.next()?.parse().ok()?;
    let session = requests::session(parts.next()?).ok()?;
    parts.next().filter(|random| !random.is_empty())?;
    Some((user, device, session))
}

fn refresh_token(
    (user, device, session): (&UserId, &DeviceId, SessionId),
    random: &str,
    chat: &Chat,
) -> (String, LogTime) {
    let token = format!("{user}:{device}:{session}:{random}");
    let expires_at = chat.shared.clock.now() + chat.config.refresh_ttl;
    (token, chat.shared.log.log_time_at(expires_at))
}

fn pair(
    chat: &Chat,
    access: Access,
    refresh: String,
    until: LogTime,
) -> Result<pb::TokenPair, Error> {
    let now_s = chat.now_s();
    let lives: Duration = chat.config.access_ttl;
    let expires_at_s = now_s.saturating_add(lives.as_secs());
    Ok(pb::TokenPair {
        user: access.user.to_string(),
        session: access.login.to_string(),
        access_token: chat.tokens.get().sign(&access, now_s, expires_at_s)?,
        access_expires_at: expires_at_s,
        refresh_token: refresh,
        refresh_expires_at: until.as_secs(),
    })
}

async fn revoke(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let caller = &request.caller;
    let user = caller.acting_user()?;
    let action = ChatAction::Account { user, action: AccountAction::RevokeAll };
    chat.change(ChatCommand { actor: caller.actor(), action }).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn log_out(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let caller = &request.caller;
    let token = caller.token().ok_or(Error::Malformed("a back end has no log-in"))?;
    let session = token.login.ok_or(Error::Malformed("the token has no log-in"))?;
    let action =
        ChatAction::Account { user: token.user.clone(), action: AccountAction::Logout { session } };
    chat.change(ChatCommand { actor: caller.actor(), action }).await?;
    Ok(ProtoJson(pb::Done {}))
}

fn command(user: &UserId, action: AccountAction) -> ChatCommand {
    let action = ChatAction::Account { user: user.clone(), action };
    ChatCommand { actor: Chat::by_backend(None), action }
}

#[cfg(test)]
mod tests {
    use proto::im::id::SessionId;

    use super::named;

    #[test]
    fn a_refresh_token_names_whose_it_is() {
        let token = "ada:phone:se_000000000000feed:random";
        let (user, device, session) = named(token).unwrap();
        assert_eq!((user.as_str(), device.as_str(), session), ("ada", "phone", SessionId(0xfeed)));
        for bad in ["", "ada", "ada:phone", "ada:phone:se_1:", "a b:phone:se_1:x", "ada:phone:1:x"]
        {
            assert!(named(bad).is_none(), "{bad}");
        }
    }
}
