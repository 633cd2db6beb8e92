//! The endpoints of a login at the provider, and that of an account's binding.

use std::net::IpAddr;

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Endpoint, Endpoints, PathParameters, Unread},
    rate_limit::network_of,
};
use im_core::{requests, wire::pb};
use platform_http::{
    oidc::{Identity, Provider, Purpose, Redeemed, Ticket},
    protojson::ProtoJson,
};
use proto::{
    error::{ErrorCode, NodeError},
    im::{Credential, DeviceId, Platform, Profile, UserId},
};
use state_chat::{
    ChatRows,
    model::{ChatAction, ChatCommand, command::AccountAction, limit::NAME_BYTES_MAX},
    oidc_bindings::{self, OidcBindings, OidcCommand, OidcSubject},
};
use tokio::time::Instant;

use super::{OidcLogins, names};
use crate::{
    Chat,
    rest::{ChatCaller, passwords},
    review::SignUp,
};

/// A network may make this many requests for each login that one account may make: a whole school
/// logs in from one address.
const NETWORK_REQUESTS_PER_LOGIN: u32 = 60;
/// How often a login is submitted while others take its name, or make its person's account.
const ATTEMPTS_MAX: usize = 5;

const INFO: Endpoint<Anonymous> = Endpoint::get(
    "/v1/sessions/oidc",
    Anonymous::PUBLIC,
    "Tells a login page whether there is an identity provider.",
);
const START: Endpoint<Anonymous> = Endpoint::post(
    "/v1/sessions/oidc/start",
    Anonymous::PUBLIC,
    "Starts a user's login at the identity provider.",
)
.errors(&[ErrorCode::UnsupportedRequest, ErrorCode::ProviderFailed]);
const FINISH: Endpoint<Anonymous> = Endpoint::post(
    "/v1/sessions/oidc/finish",
    Anonymous::proof_in_handler("the ticket, and the provider's code"),
    "Logs in a user who is back from the identity provider, and makes the account the first \
     time. Any node takes it.",
)
.errors(&[
    ErrorCode::UnsupportedRequest,
    ErrorCode::SignInRefused,
    ErrorCode::ProviderFailed,
    ErrorCode::ChatNotPermitted,
    ErrorCode::AccountDisabled,
    ErrorCode::CallbackRefused,
]);
const BINDING: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/accounts/{user}/oidc",
    ChatCaller::TOKEN.and_in_handler("imAdmin for another user's account"),
    "Returns whom at an identity provider an account belongs to.",
)
.names_in_path()
.errors(&[ErrorCode::AccountNotFound]);

pub(super) fn endpoints() -> Endpoints<OidcLogins> {
    Endpoints::default()
        .serve(INFO, info)
        .serve(START, start)
        .serve(FINISH, finish)
        .serve(BINDING, binding)
}

async fn info(
    State(logins): State<OidcLogins>,
    _: ApiRequest<Anonymous, Unread>,
) -> Result<ProtoJson<pb::OidcInfo>, Error> {
    let provider = provider(&logins).map(Provider::label).unwrap_or_default();
    Ok(ProtoJson(pb::OidcInfo { provider }))
}

async fn start(
    State(logins): State<OidcLogins>,
    request: ApiRequest<Anonymous, ProtoJson<pb::OidcStart>>,
) -> Result<ProtoJson<pb::OidcStarted>, Error> {
    let start = request.required_body()?;
    count_request(&logins.chat, request.address())?;

    let (ticket, secret) = Ticket::issue(Purpose::Account, &start.redirect_url)?;
    let url = provider(&logins)?.authorization_url(&ticket).await?;
    Ok(ProtoJson(pb::OidcStarted { url: url.into(), ticket: secret }))
}

async fn finish(
    State(logins): State<OidcLogins>,
    request: ApiRequest<Anonymous, ProtoJson<pb::OidcLogIn>>,
) -> Result<ProtoJson<pb::OidcLoggedIn>, Error> {
    let asked = request.required_body()?;
    let chat = &logins.chat;
    count_request(chat, request.address())?;

    // Before the code is used up.
    let device = NewDevice::read(&asked)?;
    let ticket =
        Ticket::presented(Purpose::Account, &asked.ticket, &asked.redirect_url, &asked.state)?;
    let Redeemed { claims, user_info_failure, refresh_token } =
        provider(&logins)?.redeem(&ticket, &asked.code, chat.now_s()).await?;

    let config = logins.config.get();
    let identity = Identity::read(&claims, &config.groups_claim);
    let person = OidcSubject { issuer: config.issuer.clone(), subject: identity.subject.into() };
    let per_minute = chat.limits.get().rest.logins_per_minute;
    chat.entries.minute(Instant::now(), format!("oidc subject {}", person.subject), per_minute)?;

    if !config.admits(&identity) {
        // Claims that are missing by a fault say nothing against the person.
        user_info_failure.map_or(Ok(()), Err)?;
        if identity.has_withheld_groups && !config.groups.is_empty() {
            return Err(platform_http::oidc::withheld_groups(&config.groups_claim));
        }
        end_logins(chat, &person).await?;
        let grounds = identity.grounds(&config.groups_claim);
        let message = format!("chat.oidc does not admit this person: {grounds}");
        return Err(NodeError::new(ErrorCode::ChatNotPermitted, message).into());
    }
    // An id is for good, so a fault must not leave a new account without a readable one.
    if let Some(error) = user_info_failure
        && identity.user_name.or(identity.email).is_none()
        && identity.full_name.is_empty()
        && account_of(chat, &person).await?.is_none()
    {
        return Err(error);
    }

    let attempt = || log_in(&logins, &person, &identity, &device, refresh_token.as_deref());
    for _ in 1..ATTEMPTS_MAX {
        match attempt().await {
            Err(error) if error.code() == ErrorCode::AccountExists => {}
            outcome => return outcome.map(ProtoJson),
        }
    }
    attempt().await.map(ProtoJson)
}

/// The device that logs in.
struct NewDevice {
    id: DeviceId,
    platform: Platform,
    name: String,
}

impl NewDevice {
    fn read(asked: &pb::OidcLogIn) -> Result<Self, Error> {
        if asked.name.len() > NAME_BYTES_MAX {
            return Err(Error::NameTooLong { what: "name", limit: NAME_BYTES_MAX });
        }
        Ok(Self {
            id: requests::device(&asked.device)?,
            platform: requests::read_platform(asked.platform()),
            name: asked.name.clone(),
        })
    }
}

/// Logs in to the person's account, or to a new one.
async fn log_in(
    logins: &OidcLogins,
    person: &OidcSubject,
    identity: &Identity<'_>,
    device: &NewDevice,
    providers_token: Option<&str>,
) -> Result<pb::OidcLoggedIn, Error> {
    let chat = &logins.chat;
    let (user, sign_up) = if let Some(user) = account_of(chat, person).await? {
        (user, None)
    } else {
        let (user, profile) = new_account(chat, identity).await?;
        (user, Some((chat.mint.key(chat.shared.clock.now()), Box::new(profile))))
    };

    let created = sign_up.is_some();
    let (mut login, refresh_token) =
        chat.new_login(&user, device.id.clone(), device.platform, device.name.clone());
    let lifetime = chat.oidc_lifetime(providers_token.is_some());
    login.expires_at = login.expires_at.min(chat.shared.log.log_time() + lifetime);
    let command = OidcCommand::LogIn {
        person: person.clone(),
        user: user.clone(),
        login: login.clone(),
        sign_up,
    };
    let epoch = chat.shared.submit::<OidcBindings>(&command).await?;
    if let Some(rechecker) = &logins.rechecker {
        rechecker.begin(&user, providers_token).await?;
    }

    let tokens = chat.token_pair(user, login, epoch, refresh_token)?;
    Ok(pb::OidcLoggedIn { tokens: Some(tokens), created })
}

/// A free id, and the profile that the back end has approved.
async fn new_account(chat: &Chat, identity: &Identity<'_>) -> Result<(UserId, Profile), Error> {
    let ids = names::user_ids(identity, rand::random_range(100_000..1_000_000));
    let free = chat
        .shared
        .log
        .read(move |rows| ids.into_iter().find(|id| ChatRows(rows).account(id).is_none()));
    let user = free.await?.ok_or(ErrorCode::AccountExists)?;

    let profile = Profile { name: names::display_name(identity), ..Profile::default() };
    let sign_up = SignUp { user: user.clone(), profile, phone: None, by_backend: false };
    Ok((user, chat.review_sign_up(sign_up).await?))
}

/// What the provider has taken away must not live on in earlier logins.
async fn end_logins(chat: &Chat, person: &OidcSubject) -> Result<(), Error> {
    let Some(user) = account_of(chat, person).await? else { return Ok(()) };
    let action = ChatAction::Account { user, action: AccountAction::RevokeAll };
    chat.change(ChatCommand { actor: Chat::by_backend(None), action }).await.map(drop)
}

async fn account_of(chat: &Chat, person: &OidcSubject) -> Result<Option<UserId>, Error> {
    let person = person.clone();
    Ok(chat.shared.log.read(move |rows| oidc_bindings::owner(rows, &person)).await?)
}

async fn binding(
    State(logins): State<OidcLogins>,
    PathParameters(user): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::OidcBinding>, Error> {
    let user = requests::user(&request.caller.reach, "user", &user)?;
    request.caller.check_may_manage(&user)?;
    let chat = &logins.chat;
    let has_password = passwords::credential(chat, &user).await? != Credential::External;
    let binding = chat.shared.log.read(move |rows| oidc_bindings::of_user(rows, &user)).await?;
    let Some(binding) = binding else { return Ok(ProtoJson(pb::OidcBinding::default())) };

    let OidcSubject { issuer, subject } = binding.person;
    let configured = logins.provider.as_deref().filter(|_| issuer == logins.config.get().issuer);
    let provider = configured.map_or_else(|| issuer.clone(), Provider::label);
    let since = binding.since.0;
    Ok(ProtoJson(pb::OidcBinding { issuer, subject, provider, since, has_password }))
}

fn provider(logins: &OidcLogins) -> Result<&Provider, Error> {
    logins.provider.as_deref().ok_or(Error::Unsupported("chat.oidc is not configured"))
}

/// Counts a request that causes others to the provider.
fn count_request(chat: &Chat, address: IpAddr) -> Result<(), Error> {
    let logins_per_minute = chat.limits.get().rest.logins_per_minute;
    let per_minute = logins_per_minute.saturating_mul(NETWORK_REQUESTS_PER_LOGIN);
    chat.entries.minute(Instant::now(), format!("oidc from {}", network_of(address)), per_minute)
}
