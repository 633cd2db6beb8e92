//! The caller of chat's routes, also of those in other crates, and its rights.

use axum::{
    extract::{FromRef, FromRequestParts},
    http::request::Parts,
};
use cluster_http::{
    Error, Provenance, Reach,
    endpoint::Right,
    idempotency::Name,
    rest::{AuditedUser, idempotency_key, pairs},
};
use im_core::{
    links::Links,
    requests,
    token::{Bearer, TokenOrigin, User},
};
use platform_auth::{AuthError, Token, lineage::Lineage};
use proto::{
    error::{ErrorCode, NodeError},
    id::ApplicationName,
    im::{AccountState, UserId},
};
use state_chat::{ChatRows, model::command::Actor};
use tokio::time::Instant;

use crate::Chat;

pub(super) const USER_MISSING: Error =
    Error::Malformed("a back end must name the acting user with the parameter as");

/// The caller, and the user it acts for.
pub struct ChatCaller {
    bearer: Bearer,
    origin: TokenOrigin,
    /// The user that acts, if one does.
    pub user: Option<UserId>,
    /// The names that it may touch: those of that user, or else those of its key.
    pub reach: Reach,
}

impl ChatCaller {
    /// Any user or back end. Most routes add [`Right::and_in_handler`] to it.
    pub const TOKEN: Right<Self> = Right::new("the token of a user or a back end", |_, _| Ok(()));
    /// A user acts, whom [`Self::acting_user`] returns.
    pub const USER: Right<Self> =
        Right::new("a user's token, or a back end's with the parameter as", |caller, _| {
            caller.acting_user().map(drop)
        });
    /// As [`Self::USER`], where the handler refuses something else first.
    pub const USER_IN_HANDLER: Right<Self> =
        Self::TOKEN.and_in_handler("with a back end's the parameter as");
    /// Back ends and administrators.
    pub const BACKEND: Right<Self> = Right::new("imAdmin", |caller, _| caller.backend_only());

    /// The user of the token, or the one whom a back end names.
    ///
    /// # Errors
    /// A back end names none.
    pub fn acting_user(&self) -> Result<UserId, Error> {
        self.user.clone().ok_or(USER_MISSING)
    }

    /// A digest of the caller and its `Idempotency-Key`, if it sent one.
    ///
    /// # Errors
    /// The key is empty or too long.
    pub fn idempotency_key(&self, parts: &Parts) -> Result<Option<Name>, Error> {
        idempotency_key(&self.name(), &parts.headers)
    }

    /// Whether it is a back end or an administrator.
    #[must_use]
    pub const fn is_backend(&self) -> bool {
        matches!(self.bearer, Bearer::Backend(_))
    }

    /// The claims of a user's token.
    #[must_use]
    pub const fn token(&self) -> Option<&User> {
        match &self.bearer {
            Bearer::User(user) => Some(user),
            Bearer::Backend(_) => None,
        }
    }

    /// The makers behind it, with whom all ends that it sets up.
    #[must_use]
    pub const fn provenance(&self) -> &Provenance {
        &self.origin.provenance
    }

    /// Signs its links to files, which end with its makers.
    #[must_use]
    pub fn links(&self, chat: &Chat) -> Links {
        chat.links_for(self.provenance())
    }

    /// The actor for commands to the node.
    #[must_use]
    pub fn actor(&self) -> Actor {
        match &self.bearer {
            Bearer::User(user) => user.actor(),
            Bearer::Backend(_) => Actor::Backend { user: self.user.clone() },
        }
    }

    /// Only back ends and administrators.
    ///
    /// # Errors
    /// The caller is a user.
    pub const fn backend_only(&self) -> Result<(), Error> {
        if self.is_backend() { Ok(()) } else { Err(Error::GrantMissing("imAdmin")) }
    }

    /// Only `user`, and a back end that acts as nobody else.
    ///
    /// # Errors
    /// The caller is another user, or acts as one.
    pub fn check_may_manage(&self, user: &UserId) -> Result<(), Error> {
        self.reach.require(user.as_str())?;
        if self.user.as_ref().is_none_or(|acting| acting == user) {
            return Ok(());
        }
        self.backend_only()?;
        let message = "a back end that acts as one user cannot manage another; leave out as";
        Err(NodeError::new(ErrorCode::ChatNotPermitted, message).into())
    }

    /// For a route that stores something in the acting user's name, which no erasure would look
    /// for again. A user's own token has been checked already. A name without an account passes.
    ///
    /// # Errors
    /// A back end acts as a deleted account, or the rows cannot be read.
    pub async fn check_not_deleted(&self, chat: &Chat) -> Result<(), Error> {
        let Some(user) = self.user.clone().filter(|_| self.is_backend()) else { return Ok(()) };

        let log = &chat.shared.log;
        log.try_catch_up().await;
        let account = log.read(move |rows| ChatRows(rows).account(&user)).await?;
        if account.is_some_and(|account| account.state == AccountState::Deleted) {
            return Err(ErrorCode::AccountNotFound.into());
        }
        Ok(())
    }

    /// Logins outlast their application, and a key of the cluster would sign for their calls.
    ///
    /// # Errors
    /// No user acts, or the user's application was removed.
    pub fn check_application(&self, chat: &Chat) -> Result<(), Error> {
        let state = chat.shared.log.state();
        let application = state.applications.owner(self.acting_user()?.as_str());
        if application.is_some_and(|own| own.has_ended(|key| chat.shared.keys.contains(key))) {
            let message = "the user's application was removed";
            return Err(NodeError::new(ErrorCode::ChatNotPermitted, message).into());
        }
        Ok(())
    }

    /// Signs a room token for the acting user. Besides its own lineage, it ends with the API key
    /// and the operator behind this request.
    ///
    /// # Errors
    /// That key or the user's application was removed, or no key may sign the token.
    pub fn sign_room_token(&self, chat: &Chat, token: Token) -> Result<String, Error> {
        let keys = &chat.shared.keys;
        self.check_application(chat)?;
        let source = |name| keys.source(name).ok_or(AuthError::UnknownKey);
        let lineage = Lineage {
            key: self.origin.key.as_deref().map(source).transpose()?,
            operator: self.origin.operator.clone(),
            ..token.lineage().unwrap_or_default()
        };
        let token =
            chat.shared.authenticator.vouch(token.with_lineage(&lineage), self.provenance());
        keys.sign(None, &token).map_err(|error| {
            // No finding: the client gets the error.
            tracing::error!(%error, "a room token for an account cannot be signed");
            Error::Internal
        })
    }

    /// A key that identifies this caller.
    pub(super) fn name(&self) -> String {
        match &self.bearer {
            Bearer::User(user) => format!("user {}", user.user),
            Bearer::Backend(application) => name_of_backend(application.as_ref()),
        }
    }
}

impl<S: Send + Sync> FromRequestParts<S> for ChatCaller
where
    Chat: FromRef<S>,
{
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Error> {
        authenticate(&Chat::from_ref(state), parts).await
    }
}

/// Verifies the token and applies its bearer's rate limit.
pub(super) async fn authenticate(chat: &Chat, parts: &Parts) -> Result<ChatCaller, Error> {
    let query = parts.uri.query();
    let credentials = chat.shared.authenticator.credentials(&parts.headers, query);
    let (bearer, origin) = chat.verify(credentials.token().unwrap_or_default())?;
    let (now, limits) = (Instant::now(), chat.limits.get().rest);
    let caller = match bearer {
        Bearer::User(user) => {
            let name = format!("user {}", user.user);
            chat.attempts.second(now, name, limits.user_per_second)?;
            chat.check_access(&user).await?;
            if let Some(AuditedUser(audited)) = parts.extensions.get::<AuditedUser>() {
                audited.get_or_init(|| user.user.to_string());
            }
            let name = Some(user.user.clone());
            ChatCaller {
                reach: chat.reach_of(&user.user),
                bearer: Bearer::User(user),
                origin,
                user: name,
            }
        }
        Bearer::Backend(application) => {
            // An application can sign any claim, and would choose its bucket.
            let name = match (&application, &origin.operator) {
                (None, Some(operator)) => format!("operator {}", operator.name),
                _ => name_of_backend(application.as_ref()),
            };
            chat.attempts.second(now, name, limits.backend_per_second)?;
            let named = value_of_as(query)?;
            let of_key = Reach::of_key(application.clone());
            let named =
                named.map(|name| requests::user(&of_key, "as", &with_plus(&name))).transpose()?;

            let reach = match (&application, &named) {
                (None, Some(user)) => chat.reach_of(user),
                _ => of_key,
            };
            ChatCaller { user: named, reach, bearer: Bearer::Backend(application), origin }
        }
    };
    caller.reach.check_route(parts)?;
    Ok(caller)
}

/// The back ends of one application share their rate limit and their idempotency keys.
fn name_of_backend(application: Option<&ApplicationName>) -> String {
    application.map_or_else(|| "backend".to_owned(), |own| format!("backend of {own}"))
}

/// The parameter `as`. A second one may come from the user whose request a back end passes on, and
/// ignoring a misspelt one would leave the request all of a back end's rights.
fn value_of_as(query: Option<&str>) -> Result<Option<String>, Error> {
    let mut given = pairs(query)?;
    given.retain(|(name, _)| name.eq_ignore_ascii_case("as") || name.starts_with("as["));

    match given.as_slice() {
        [] => Ok(None),
        [(name, value)] if name == "as" => Ok(Some(value.clone())),
        _ => Err(Error::field("as", "give this once, in lower case and without brackets")),
    }
}

/// An id of a query. It has no spaces: there was a plus that was not escaped.
pub(super) fn with_plus(id: &str) -> String {
    id.replace(' ', "+")
}
