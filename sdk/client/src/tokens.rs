//! Access tokens: from the application's back end, or by rotating a refresh token.

use std::{sync::Arc, time::Duration};

use base64::{Engine as _, prelude::BASE64_URL_SAFE_NO_PAD};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use sdk_core::{Config, Token, ids, model::EndReason, pb};
use serde_json::Value;
use tokio::{sync::Mutex, time::timeout};

use crate::{
    Error, Login, LoginStorage, TokenProvider, clock,
    error::code,
    server::{self, REQUEST_TIMEOUT, Server},
};

/// A refresh whose response is lost may be repeated for 30 s, so all attempts fit into that time.
const REFRESH_ATTEMPTS: u32 = 3;
const REFRESH_TIMEOUT: Duration = Duration::from_secs(8);
/// A token that expires sooner is not used again.
const EXPIRY_MARGIN_S: u64 = 10;
const LOGGED_OUT: Error = Error::Ended { reason: EndReason::LoggedOut };

/// The server, as one user reaches it.
pub(crate) struct Tokens {
    pub(crate) server: Server,
    user: String,
    source: Source,
    /// It is held during a fetch, since two refreshes at once could end the login.
    state: Mutex<State>,
}

enum Source {
    Backend(Arc<dyn TokenProvider>),
    Refresh(Arc<dyn LoginStorage>),
}

#[derive(Default)]
struct State {
    access: Option<Token>,
    /// When it is not worth trying any more, by the device's clock in Unix seconds.
    stale_at_s: Option<u64>,
    /// A refresh token that the storage has failed to take.
    unsaved: Option<String>,
}

impl State {
    fn keep(&mut self, token: Token) {
        // A new token that seems stale shows a wrong clock. It then serves until it is refused.
        let stale_at_s = token.expires_at_s.map(|at| at.saturating_sub(EXPIRY_MARGIN_S));
        self.stale_at_s = stale_at_s.filter(|at| *at > clock::now().unix_ms / 1_000);
        self.access = Some(token);
    }
}

impl Tokens {
    /// Logs in by password, or checks that there is a stored login and takes its device.
    pub(crate) async fn start(
        server: Server,
        config: &mut Config,
        login: Login,
    ) -> Result<Self, Error> {
        let user = config.user.clone();
        let mut state = State::default();

        let source = match login {
            Login::Backend(provider) => Source::Backend(provider),
            Login::Stored(storage) => {
                let stored = storage.load(user.clone()).await.map_err(Error::storage)?;
                // The login may be older than the folder, as the Keychain is after a reinstall.
                if let Some(device) = device_of(&stored.ok_or(LOGGED_OUT)?) {
                    device.clone_into(&mut config.device);
                }
                Source::Refresh(storage)
            }
            Login::Password { password, storage } => {
                let (access, refresh) = log_in(&server, config, password).await?;
                storage.save(user.clone(), Some(refresh)).await.map_err(Error::storage)?;
                state.keep(access);
                Source::Refresh(storage)
            }
        };
        Ok(Self { server, user, source, state: Mutex::new(state) })
    }

    /// An access token. A `fresh` one has not been returned before.
    pub(crate) async fn get(self: &Arc<Self>, fresh: bool) -> Result<Token, Error> {
        // In a task of its own, so that a caller that gives up does not lose a rotated token.
        let tokens = Arc::clone(self);
        tokio::spawn(async move { tokens.fetch(fresh).await }).await.map_err(|_| Error::Closed)?
    }

    /// Sends a request with a token, and once more with a fresh one if that is refused.
    pub(crate) async fn send(self: &Arc<Self>, request: RequestBuilder) -> Result<Response, Error> {
        let repeat = request.try_clone();
        let response = request.bearer_auth(self.get(false).await?.text).send().await?;

        match repeat.filter(|_| response.status() == StatusCode::UNAUTHORIZED) {
            Some(repeat) => Ok(repeat.bearer_auth(self.get(true).await?.text).send().await?),
            None => Ok(response),
        }
    }

    /// Has the next attempt get a new token, since the server has not taken the last one.
    pub(crate) fn drop_access_token(&self) {
        // A fetch that holds the lock brings a new one anyway.
        if let Ok(mut state) = self.state.try_lock() {
            state.access = None;
        }
    }

    /// Waits until a rotation in flight is stored.
    pub(crate) async fn settle(&self) {
        if let Source::Refresh(_) = self.source {
            drop(timeout(REFRESH_TIMEOUT, self.state.lock()).await);
        }
    }

    /// Ends the device's login on the server. A back end's tokens have no login, so only their push
    /// target is removed.
    pub(crate) async fn end_login(self: &Arc<Self>, device: &str) -> Result<(), Error> {
        let path: &[&str] = match self.source {
            Source::Backend(_) => &["push", "targets", device],
            Source::Refresh(_) => &["sessions", "current"],
        };

        let request = self.server.rest(Method::DELETE, path).await?;
        let outcome = async { server::check(self.send(request).await?).await };
        match outcome.await {
            Err(error) if error.has_code(code::TOKEN_REFUSED) => Err(error),
            // There is nothing to end.
            Err(Error::Refused { failure }) if failure.code != 0 => Ok(()),
            Err(Error::Ended { .. }) if matches!(self.source, Source::Refresh(_)) => Ok(()),
            outcome => outcome.map(drop),
        }
    }

    /// Removes the refresh token from the device.
    pub(crate) async fn forget(&self) -> Result<(), Error> {
        let Source::Refresh(storage) = &self.source else { return Ok(()) };
        let mut state = self.state.lock().await;
        *state = State::default();
        storage.save(self.user.clone(), None).await.map_err(Error::storage)
    }

    async fn fetch(&self, fresh: bool) -> Result<Token, Error> {
        let mut state = self.state.lock().await;
        let is_stale = state.stale_at_s.is_some_and(|at| at <= clock::now().unix_ms / 1_000);
        state.access.take_if(|_| fresh || is_stale);
        if let Some(token) = &state.access {
            return Ok(token.clone());
        }

        let token = match &self.source {
            Source::Backend(provider) => ask_backend(provider.as_ref()).await?,
            Source::Refresh(storage) => self.rotate(storage.as_ref(), &mut state).await?,
        };
        // Only the socket's handshake names its user. An upload or a push target would be the
        // other's.
        if user_of(&token.text).is_some_and(|user| user != self.user) {
            return Err(Error::Ended { reason: EndReason::WrongUser });
        }

        state.keep(token.clone());
        Ok(token)
    }

    async fn rotate(&self, storage: &dyn LoginStorage, state: &mut State) -> Result<Token, Error> {
        let current = match state.unsaved.clone() {
            Some(unsaved) => Some(unsaved),
            None => storage.load(self.user.clone()).await.map_err(Error::storage)?,
        };
        let body = pb::Refresh { refresh_token: current.ok_or(LOGGED_OUT)? };

        let (access, next) = match self.refresh(&body).await {
            Err(error) if error.has_code(code::LOGIN_ENDED) => {
                state.unsaved = None;
                storage.save(self.user.clone(), None).await.map_err(Error::storage)?;
                return Err(LOGGED_OUT);
            }
            Err(error) if error.has_code(code::ACCOUNT_ENDED) => {
                return Err(Error::Ended { reason: EndReason::Forbidden });
            }
            result => result?,
        };

        state.unsaved = Some(next.clone());
        storage.save(self.user.clone(), Some(next)).await.map_err(Error::storage)?;
        state.unsaved = None;
        Ok(access)
    }

    async fn refresh(&self, body: &pb::Refresh) -> Result<(Token, String), Error> {
        let mut attempts = 0;
        loop {
            attempts += 1;
            let request = self.server.rest(Method::POST, &["sessions", "refresh"]).await?;
            match server::with_json(request, body)?.timeout(REFRESH_TIMEOUT).send().await {
                Err(error) if !error.is_connect() && attempts < REFRESH_ATTEMPTS => {}
                response => return read_pair(response?).await,
            }
        }
    }
}

async fn ask_backend(provider: &dyn TokenProvider) -> Result<Token, Error> {
    let answer = timeout(REQUEST_TIMEOUT, provider.token()).await;
    let answer = answer.unwrap_or_else(|_| Err("it did not answer in time".to_owned()));
    let text =
        answer.map_err(|cause| Error::unreachable(format!("the token provider: {cause}")))?;
    text.map(access_token).ok_or(LOGGED_OUT)
}

async fn log_in(
    server: &Server,
    config: &Config,
    password: String,
) -> Result<(Token, String), Error> {
    let body = pb::LogIn {
        user: config.user.clone(),
        password,
        device: config.device.clone(),
        platform: config.platform.into(),
        name: String::new(),
    };
    let request = server.rest(Method::POST, &["sessions"]).await?;
    read_pair(server::with_json(request, &body)?.send().await?).await
}

/// The access token and the refresh token of a `TokenPair`.
async fn read_pair(response: Response) -> Result<(Token, String), Error> {
    let pair = server::read_json(response).await?;
    let refresh = server::text(&pair, "refreshToken");
    if refresh.is_empty() {
        return Err(Error::unreachable("its response has no refresh token"));
    }
    Ok((access_token(server::text(&pair, "accessToken")), refresh))
}

/// A refresh token is `USER:DEVICE:SESSION:SECRET`.
fn device_of(refresh_token: &str) -> Option<&str> {
    refresh_token.split(':').nth(1).filter(|device| ids::check_id("device", device).is_ok())
}

fn access_token(text: String) -> Token {
    // RFC 7519, section 2, allows a fraction of a second.
    let whole_seconds = |exp: Value| exp.to_string().split('.').next()?.parse().ok();
    let expires_at_s = claim(&text, "exp").and_then(whole_seconds);
    Token { text, expires_at_s }
}

/// As on the server, `jti` stands in for an empty `sub`, and an id may be a number.
fn user_of(token: &str) -> Option<String> {
    ["sub", "jti"].into_iter().find_map(|name| match claim(token, name)? {
        Value::String(user) if !user.is_empty() => Some(user),
        Value::Number(user) => Some(user.to_string()),
        _ => None,
    })
}

/// Reads a claim of a JWT. Checking it is the server's job.
fn claim(token: &str, name: &str) -> Option<Value> {
    let json = BASE64_URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    serde_json::from_slice::<Value>(&json).ok()?.get(name).cloned()
}
