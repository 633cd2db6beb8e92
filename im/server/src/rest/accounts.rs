//! Account endpoints: sign-up, import, state, password, deletion, presence.

use std::collections::BTreeSet;

use axum::extract::{Path, State};
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Endpoint, Endpoints},
    idempotency,
    rate_limit::network_of,
    rest::{Decision, idempotency_key, query_of},
};
use im_core::{requests, wire::pb};
use platform_http::{password::PasswordHash, protojson::ProtoJson};
use proto::{
    error::ErrorCode,
    im::{
        account::{AccountState, Credential, NewAccount},
        id::UserId,
    },
};
use state_chat::{
    model::{
        Answer, ChatCommand, ChatReply, Query, Response,
        command::{AccountAction, ChatAction, Keep},
        event::ImportResult,
        query::{PageOf, QueryKind},
    },
    to_wire,
};
use tokio::time::Instant;

use super::{
    ChatCaller,
    caller::authenticate,
    decision::{Decided, decided},
    import::{ImportBody, Importer, Rows},
    own_page::own_page,
    passwords, review_options,
};
use crate::{
    Chat,
    review::{ReviewSubject, SignUp},
};

const CREATE: Endpoint<Anonymous> = Endpoint::post(
    "/v1/accounts",
    Anonymous::proof_in_handler("imAdmin, unless sign-up is open"),
    "Creates an account.",
)
.names_in_handler()
.idempotency_key()
.errors(&[
    ErrorCode::SignUpClosed,
    ErrorCode::PasswordWeak,
    ErrorCode::AccountExists,
    ErrorCode::CallbackRefused,
]);
const LIST: Endpoint<ChatCaller> =
    Endpoint::get("/v1/accounts", ChatCaller::BACKEND, "Lists accounts.")
        .names_in_handler()
        .query(&["after", "limit"]);
const IMPORT: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/accounts/import",
    ChatCaller::BACKEND,
    "Creates up to 500 accounts; existing ones are unchanged.",
)
.names_in_handler();
const SHOW: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/accounts/{user}",
    ChatCaller::TOKEN.and_in_handler("imAdmin for another user's account"),
    "Returns an account: the caller's own, or any for back ends.",
)
.names_in_path()
.errors(&[ErrorCode::AccountNotFound]);
const SET_STATE: Endpoint<ChatCaller> = Endpoint::patch(
    "/v1/accounts/{user}/state",
    ChatCaller::BACKEND,
    "Enables or disables an account.",
)
.names_in_path()
.errors(&[ErrorCode::AccountNotFound]);
const SET_PASSWORD: Endpoint<ChatCaller> = Endpoint::put(
    "/v1/accounts/{user}/password",
    ChatCaller::TOKEN.and_in_handler("imAdmin for another user's account"),
    "Sets or changes a password and ends all other log-ins.",
)
.names_in_path()
.errors(&[
    ErrorCode::AccountNotFound,
    ErrorCode::PasswordWrong,
    ErrorCode::PasswordWeak,
    ErrorCode::ChatNotPermitted,
]);
const PRESENCE: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/presence",
    ChatCaller::TOKEN,
    "Returns the presence of up to 100 users, as others see it.",
)
.names_in_handler()
.query(&["users"]);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default()
        .serve(CREATE, create)
        .serve(LIST, list)
        .serve(IMPORT, import)
        .serve(SHOW, show)
        .serve(SET_STATE, set_state)
        .serve(SET_PASSWORD, set_password)
        .serve(PRESENCE, presence)
}

async fn create(
    State(chat): State<Chat>,
    mut request: ApiRequest<Anonymous, ProtoJson<pb::SignUp>>,
) -> Result<ProtoJson<pb::Account>, Error> {
    let parts = &request.parts;
    let query = parts.uri.query();
    let backend = match chat.shared.authenticator.credentials(&parts.headers, query).token() {
        None => None,
        Some(_) => Some(authenticate(&chat, parts).await?).filter(ChatCaller::is_backend),
    };
    let is_backend = backend.is_some();
    let review = review_options::take(&mut request.fields, query, is_backend)?;
    let sign_up = request.required_body()?;
    let address = request.address();
    let network = network_of(address);
    if let Some(backend) = &backend {
        backend.reach.require(&sign_up.user)?;
    } else {
        if !chat.application_allows_sign_up(&sign_up.user).unwrap_or(chat.config.sign_up) {
            return Err(Error::SignUpClosed);
        }
        chat.shared.log.require_active(&sign_up.user)?;
        if !sign_up.password_hash.is_empty() {
            return Err(Error::field("passwordHash", "only a back end may give this"));
        }
        let name = format!("sign-up {network}");
        let per_minute = chat.limits.get().rest.sign_ups_per_minute;
        chat.entries.minute(Instant::now(), name, per_minute)?;
    }
    let who = backend.as_ref().map_or_else(|| format!("address {address}"), ChatCaller::name);
    let key = idempotency_key(&who, &parts.headers)?;
    let key =
        key.map_or_else(|| chat.mint.key(chat.shared.clock.now()), |key| idempotency::key(&key));
    if sign_up.password.is_empty() && !is_backend {
        return Err(Error::PasswordWeak);
    }
    let place = if is_backend { None } else { Some(chat.hasher.place_for(network).await?) };
    let NewAccount { user, credential, profile, rules } = account(&chat, sign_up).await?;
    drop(place);
    let mut sign_up = SignUp { user: user.clone(), profile, phone: None, by_backend: is_backend };
    if !review.is_skipped {
        chat.review(ReviewSubject::SignUp(&mut sign_up), &review.context).await?;
    }
    chat.check_files_of_sign_up(&sign_up)?;
    let action =
        AccountAction::Create { key, credential, profile: Box::new(sign_up.profile), rules };
    let action = ChatAction::Account { user: user.clone(), action };
    let command = ChatCommand { actor: Chat::by_backend(None), action };
    chat.change_with_context(command, review.context).await?;
    account_response(&chat, user).await
}

/// An account to be made. Hashing waits its turn.
async fn account(chat: &Chat, sign_up: pb::SignUp) -> Result<NewAccount, Error> {
    let user = requests::unchecked_id("user", &sign_up.user)?;
    let profile = requests::profile(sign_up.profile.unwrap_or_default())?;
    let rules = requests::read_rules(&sign_up.rules.unwrap_or_default())?;
    let credential = match (sign_up.password.is_empty(), sign_up.password_hash.trim()) {
        (true, "") => Credential::External,
        (true, hash) => imported_credential(hash)?,
        (false, "") => {
            Credential::Password(chat.hasher.hash(sign_up.password, chat.mint.bytes()).await?)
        }
        (false, _) => return Err(Error::field("passwordHash", "give this or password, not both")),
    };
    Ok(NewAccount { user, credential, profile, rules })
}

fn imported_credential(hash: &str) -> Result<Credential, Error> {
    PasswordHash::parse(hash).map_err(|error| Error::field("passwordHash", error))?;
    Ok(Credential::Password(hash.to_owned()))
}

async fn by_backend(chat: &Chat, user: &UserId, action: AccountAction) -> Result<ChatReply, Error> {
    let action = ChatAction::Account { user: user.clone(), action };
    chat.change(ChatCommand { actor: Chat::by_backend(None), action }).await
}

async fn account_response(chat: &Chat, user: UserId) -> Result<ProtoJson<pb::Account>, Error> {
    let query = Query { viewer: None, kind: QueryKind::Account(user) };
    let answer = chat.query(query).await?;
    let Answer::Response(Response::Account(account)) = *answer else { return Err(Error::Internal) };
    Ok(ProtoJson(account))
}

/// The part of a list that a query asks for.
pub(super) fn page_of<K>(
    query: Option<&str>,
    key: impl Fn(&str) -> Result<K, Error>,
) -> Result<PageOf<K>, Error> {
    let mut page = PageOf { after: None, limit: 50 };
    for (name, value) in query_of(query, &["after", "limit"])? {
        match name.as_str() {
            "after" if !value.is_empty() => page.after = Some(key(&value)?),
            "limit" => {
                let limit: usize =
                    value.parse().map_err(|_| Error::field("limit", "this is not a number"))?;
                page.limit = limit.clamp(1, state_chat::model::limit::PAGE_MAX);
            }
            _ => {}
        }
    }
    Ok(page)
}

async fn list(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Accounts>, Error> {
    let page = page_of(request.parts.uri.query(), |text| requests::unchecked_id("after", text))?;
    let unwrap = |answer| if let Answer::Accounts(page) = answer { Some(page) } else { None };
    let page = own_page(&chat, &request.caller, page, QueryKind::Accounts, unwrap).await?;
    let accounts = page.rows.iter().map(|(user, account)| to_wire::account(user.as_str(), account));
    Ok(ProtoJson(pb::Accounts { accounts: accounts.collect(), next: page.next() }))
}

async fn import(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::Import>>,
) -> Result<ProtoJson<pb::ImportDone>, Error> {
    let mut importer = Importer::new(&chat, &request.caller);
    let mut body = ImportBody::read(request, &["accounts"])?;
    let accounts = import_accounts(&mut importer, &mut body).await?;
    Ok(ProtoJson(pb::ImportDone { accounts }))
}

/// Imports the list `accounts`, and returns each row's result.
pub(super) async fn import_accounts(
    importer: &mut Importer<'_>,
    body: &mut ImportBody,
) -> Result<Vec<pb::ImportedOne>, Error> {
    let chat = importer.chat;
    let Rows { rows: given, ignored: passed } = body.take("accounts")?;
    let mut rows = Vec::with_capacity(given.len());
    let mut accounts = Vec::with_capacity(given.len());
    for one in given {
        let one: Result<pb::SignUp, Error> = one;
        let named = one.as_ref().map(|one| one.user.clone()).unwrap_or_default();
        let made = match one {
            Ok(one) => account(chat, one).await,
            Err(error) => Err(error),
        };
        match made {
            Ok(account) => {
                rows.push((named, None));
                accounts.push(account);
            }
            // An invalid entry does not fail the others.
            Err(error) if error.status().is_client_error() => rows.push((named, Some(error))),
            Err(error) => return Err(error),
        }
    }
    let step = |accounts| ChatAction::ImportAccounts { accounts };
    let outcomes = importer.in_batches(accounts, step).await?;
    let mut outcomes = outcomes.iter();
    let accounts = rows.into_iter().map(|(user, wrong)| match wrong {
        Some(error) => refused(user, error.code(), error.to_string()),
        None => outcomes.next().map_or_else(
            || refused(user.clone(), ErrorCode::Internal, String::new()),
            |outcome| imported(user.clone(), outcome),
        ),
    });
    let mut accounts: Vec<pb::ImportedOne> = accounts.collect();
    for (row, passed) in accounts.iter_mut().zip(&passed) {
        if row.outcome == "created" {
            super::import::note(&mut row.message, passed);
        }
    }
    Ok(accounts)
}

fn refused(user: String, code: ErrorCode, message: String) -> pb::ImportedOne {
    pb::ImportedOne { user, outcome: "refused".to_owned(), code: code.number().into(), message }
}

fn imported(user: String, outcome: &ImportResult) -> pb::ImportedOne {
    let done = |user, outcome: &str| pb::ImportedOne {
        user,
        outcome: outcome.to_owned(),
        ..pb::ImportedOne::default()
    };
    match outcome {
        // Only messages have sequence numbers, and only groups have failed members.
        ImportResult::Created | ImportResult::Placed { .. } | ImportResult::Without { .. } => {
            done(user, "created")
        }
        ImportResult::Exists | ImportResult::ExistsWithout { .. } => done(user, "exists"),
        ImportResult::Refused(reject) | ImportResult::RefusedInPlace { reject, .. } => {
            refused(user, reject.code(), reject.to_string())
        }
    }
}

async fn show(
    State(chat): State<Chat>,
    Path(user): Path<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Account>, Error> {
    let user = requests::user(&request.caller.reach, "user", &user)?;
    request.caller.check_may_manage(&user)?;
    let ProtoJson(account) = account_response(&chat, user.clone()).await?;
    let listed = chat.shared.log.read(move |rows| state_chat::listed_name(rows, &user).is_some());
    Ok(ProtoJson(pb::Account { listed: listed.await?, ..account }))
}

async fn set_state(
    State(chat): State<Chat>,
    Path(user): Path<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::StateSet>>,
) -> Result<Decided, Error> {
    let fields = &request.fields;
    // ProtoJSON writes `{}` for false, so that enables an account.
    let is_named = fields.is_empty() || fields.values().any(|value| !value.is_null());
    let set = request.required_body()?;
    if !is_named {
        return Err(Error::field("disabled", "true or false is expected"));
    }

    let state = if set.disabled { AccountState::Disabled } else { AccountState::Active };
    let user = requests::user(&request.caller.reach, "user", &user)?;
    by_backend(&chat, &user, AccountAction::SetState { state }).await?;
    Ok(decided(Decision(vec![("disabled", set.disabled.to_string())])))
}

async fn set_password(
    State(chat): State<Chat>,
    Path(user): Path<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::PasswordSet>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let network = network_of(request.address());
    let set = request.required_body()?;
    let user = requests::user(&request.caller.reach, "user", &user)?;
    request.caller.check_may_manage(&user)?;
    let keep = match request.caller.token() {
        None => Keep::Nothing,
        Some(own) => {
            passwords::authorize_change(&chat, network, own, set.old_password).await?;
            own.login.map_or(Keep::Nothing, Keep::Session)
        }
    };
    let hash = chat.hasher.hash(set.new_password, chat.mint.bytes()).await?;
    let credential = Credential::Password(hash);
    let action = AccountAction::SetCredential { credential, keep_only: Some(keep) };
    by_backend(&chat, &user, action).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn presence(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Presences>, Error> {
    let pairs = query_of(request.parts.uri.query(), PRESENCE.operation.query)?;
    let lists = pairs.iter().filter(|(name, _)| name == "users").map(|(_, list)| list);
    let names = lists.flat_map(|list| list.split(',')).filter(|name| !name.is_empty());
    let users = names.map(|name| requests::user(&request.caller.reach, "users", name));
    let users = users.collect::<Result<BTreeSet<_>, _>>()?;
    if users.len() > state_chat::model::limit::PAGE_MAX {
        return Err(Error::TooMany { what: "users", limit: state_chat::model::limit::PAGE_MAX });
    }
    let blockers = match &request.caller.user {
        Some(viewer) => chat.blockers(viewer, &users).await?,
        None => BTreeSet::new(),
    };
    Ok(ProtoJson(chat.hub(|hub| hub.presences(&users, &blockers))))
}
