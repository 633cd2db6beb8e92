//! Account endpoints: sign-up, import, state, password, deletion, presence.

use std::collections::BTreeSet;

use axum::{
    Router,
    extract::{Path, Request, State},
    response::Response,
    routing::{get, patch, post, put},
};
use bytes::Bytes;
use im_core::{
    requests::{self, output},
    wire::pb,
};
use platform_http::{
    Error,
    client_address::address,
    idempotency,
    rate_limit::network_of,
    rest::{Operation, encode, idempotency_key, object, query_of, respond},
};
use platform_password::PasswordHash;
use proto::{
    error::{ErrorCode, NodeError},
    im::{
        Answer, ChatCommand, ChatReply, Query,
        account::{AccountState, Credential, NewAccount},
        command::{AccountAction, ChatAction, Keep},
        event::ImportResult,
        id::UserId,
        query::{PageOf, QueryKind},
    },
    level::Level,
};
use tokio::time::Instant;

use super::{
    Decision,
    decision::respond_decided,
    erasures,
    handle::{called, caller},
    import::{ImportBody, Importer, Rows},
    passwords, review_options,
};
use crate::{
    Chat,
    rest::message::read,
    review::{ReviewSubject, SignUp},
};

pub(super) const OPERATIONS: &[Operation] = &[
    Operation {
        method: "POST",
        path: "/v1/accounts",
        request: Some("SignUp"),
        answer: "Account",
        summary: "Creates an account. Without a token only where sign-up is open.",
        secured: false,
        keyed: true,
        created: false,
        query: &[],
        headers: &[],
    },
    Operation {
        method: "GET",
        path: "/v1/accounts",
        request: None,
        answer: "Accounts",
        summary: "Lists accounts. Back ends only.",
        secured: true,
        keyed: false,
        created: false,
        query: &["after", "limit"],
        headers: &[],
    },
    Operation {
        method: "POST",
        path: "/v1/accounts/import",
        request: Some("Import"),
        answer: "ImportDone",
        summary: "Creates up to 500 accounts; existing ones are unchanged. Back ends only.",
        secured: true,
        keyed: false,
        created: false,
        query: &[],
        headers: &[],
    },
    Operation {
        method: "GET",
        path: "/v1/accounts/{user}",
        request: None,
        answer: "Account",
        summary: "Returns an account: the caller's own, or any for back ends.",
        secured: true,
        keyed: false,
        created: false,
        query: &[],
        headers: &[],
    },
    Operation {
        method: "DELETE",
        path: "/v1/accounts/{user}",
        request: None,
        answer: "Done",
        summary: "Deletes an account: one's own, or any by back ends. Its id is never reused. With \
                  erase=true it also erases the person's data, even of an account that is deleted.",
        secured: true,
        keyed: false,
        created: false,
        query: &["erase"],
        headers: &[],
    },
    Operation {
        method: "PATCH",
        path: "/v1/accounts/{user}/state",
        request: Some("StateSet"),
        answer: "Done",
        summary: "Enables or disables an account. Back ends only.",
        secured: true,
        keyed: false,
        created: false,
        query: &[],
        headers: &[],
    },
    Operation {
        method: "PUT",
        path: "/v1/accounts/{user}/password",
        request: Some("PasswordSet"),
        answer: "Done",
        summary: "Sets or changes a password and ends all other log-ins.",
        secured: true,
        keyed: false,
        created: false,
        query: &[],
        headers: &[],
    },
    Operation {
        method: "GET",
        path: "/v1/presence",
        request: None,
        answer: "Presences",
        summary: "Returns the presence of up to 100 users, as others see it.",
        secured: true,
        keyed: false,
        created: false,
        query: &["users"],
        headers: &[],
    },
];

pub(super) fn router() -> Router<Chat> {
    Router::new()
        .route("/v1/accounts", post(create).get(list))
        .route("/v1/accounts/import", post(import))
        .route("/v1/accounts/{user}", get(show).delete(erasures::delete_account))
        .route("/v1/accounts/{user}/state", patch(set_state))
        .route("/v1/accounts/{user}/password", put(set_password))
        .route("/v1/presence", get(presence))
}

async fn create(State(chat): State<Chat>, request: Request) -> Response {
    respond(Box::pin(try_create(&chat, request)).await)
}

async fn try_create(chat: &Chat, request: Request) -> Result<Bytes, Error> {
    let (parts, mut fields, bytes) = object(request).await?;
    let query = parts.uri.query();
    let is_backend = match chat.shared.authenticator.credentials(&parts.headers, query).token() {
        None => false,
        Some(_) => caller(chat, &parts).await?.is_backend(),
    };
    let review = review_options::take(&mut fields, query, is_backend)?;
    let sign_up: pb::SignUp = read("SignUp", fields, &bytes)?;
    let address = address(&parts.extensions);
    let network = network_of(address);
    if !is_backend {
        if !chat.config.sign_up {
            return Err(Error::SignUpClosed);
        }
        if !sign_up.password_hash.is_empty() {
            return Err(Error::field("passwordHash", "only a back end may give this"));
        }
        let name = format!("sign-up {network}");
        let per_minute = chat.limits.get().rest.sign_ups_per_minute;
        chat.entries.minute(Instant::now(), name, per_minute)?;
    }
    let who = if is_backend { "backend".to_owned() } else { format!("address {address}") };
    let key = idempotency_key(&who, &parts.headers)?;
    let key =
        key.map_or_else(|| chat.mint.key(chat.shared.clock.now()), |key| idempotency::key(&key));
    if sign_up.password.is_empty() && !is_backend {
        return Err(Error::PasswordWeak);
    }
    let place = if is_backend { None } else { Some(chat.hasher.place_for(network).await?) };
    let NewAccount { user, credential, profile, rules } = account(chat, sign_up).await?;
    drop(place);
    let mut sign_up = SignUp { user: user.clone(), profile, phone: None, by_backend: is_backend };
    if !review.is_skipped {
        chat.review(ReviewSubject::SignUp(&mut sign_up), &review.context).await?;
    }
    let action =
        AccountAction::Create { key, credential, profile: Box::new(sign_up.profile), rules };
    let action = ChatAction::Account { user: user.clone(), action };
    let command = ChatCommand { actor: Chat::by_backend(None), action };
    chat.change_with_context(command, review.context).await?;
    account_response(chat, user).await
}

/// An account to be made. Hashing waits its turn.
async fn account(chat: &Chat, sign_up: pb::SignUp) -> Result<NewAccount, Error> {
    let user = requests::user(&sign_up.user)?;
    let profile = requests::profile(sign_up.profile.unwrap_or_default())?;
    let rules = requests::read_rules(&sign_up.rules.unwrap_or_default())?;
    let credential = match (sign_up.password.is_empty(), sign_up.password_hash.trim()) {
        (true, "") => Credential::External,
        (true, hash) => imported_credential(chat, hash)?,
        (false, "") => {
            Credential::Password(chat.hasher.hash(sign_up.password, chat.mint.bytes()).await?)
        }
        (false, _) => return Err(Error::field("passwordHash", "give this or password, not both")),
    };
    Ok(NewAccount { user, credential, profile, rules })
}

fn imported_credential(chat: &Chat, hash: &str) -> Result<Credential, Error> {
    // Nodes of a lower level could not check it.
    if chat.shared.log.level() < Level::STORE {
        let message = format!("passwordHash needs feature level {}", Level::STORE);
        return Err(NodeError::new(ErrorCode::FeatureNotYet, message).into());
    }
    PasswordHash::parse(hash).map_err(|error| Error::field("passwordHash", error))?;
    Ok(Credential::Password(hash.to_owned()))
}

async fn by_backend(chat: &Chat, user: &UserId, action: AccountAction) -> Result<ChatReply, Error> {
    let action = ChatAction::Account { user: user.clone(), action };
    chat.change(ChatCommand { actor: Chat::by_backend(None), action }).await
}

async fn account_response(chat: &Chat, user: UserId) -> Result<Bytes, Error> {
    let query = Query { viewer: None, kind: QueryKind::Account(user.clone()) };
    let answer = chat.query(query).await?;
    let Answer::Account(account) = *answer else { return Err(Error::Internal) };
    encode(&requests::write_account(user.as_str(), &account))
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
                page.limit = limit.clamp(1, proto::im::limit::PAGE_MAX);
            }
            _ => {}
        }
    }
    Ok(page)
}

async fn list(State(chat): State<Chat>, request: Request) -> Response {
    respond(Box::pin(try_list(&chat, request)).await)
}

async fn try_list(chat: &Chat, request: Request) -> Result<Bytes, Error> {
    let (parts, _, _) = object(request).await?;
    caller(chat, &parts).await?.backend_only()?;
    let page = page_of(parts.uri.query(), |text| requests::id("after", text))?;
    let answer = chat.query(Query { viewer: None, kind: QueryKind::Accounts(page) }).await?;
    let Answer::Accounts(page) = *answer else { return Err(Error::Internal) };
    let (accounts, next) =
        output::rows(&page, |user, account| requests::write_account(user.as_str(), account));
    encode(&pb::Accounts { accounts, next })
}

async fn import(State(chat): State<Chat>, request: Request) -> Response {
    respond(Box::pin(try_import(&chat, request)).await)
}

async fn try_import(chat: &Chat, request: Request) -> Result<Bytes, Error> {
    let mut body = ImportBody::read(chat, request, "Import", &["accounts"]).await?;
    let accounts = import_accounts(&mut Importer::new(chat), &mut body).await?;
    encode(&pb::ImportDone { accounts })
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

async fn show(State(chat): State<Chat>, Path(user): Path<String>, request: Request) -> Response {
    let answer = async {
        let (parts, _, _) = object(request).await?;
        let caller = caller(&chat, &parts).await?;
        let user = requests::user(&user)?;
        if caller.user.as_ref() != Some(&user) {
            caller.backend_only()?;
        }
        account_response(&chat, user).await
    };
    respond(Box::pin(answer).await)
}

async fn set_state(
    State(chat): State<Chat>,
    Path(user): Path<String>,
    request: Request,
) -> Response {
    let answer = async {
        let (parts, fields, bytes) = object(request).await?;
        caller(&chat, &parts).await?.backend_only()?;
        // ProtoJSON writes `{}` for false, and released programs enable an account by that.
        let is_named = fields.is_empty() || fields.values().any(|value| !value.is_null());
        let set: pb::StateSet = read("StateSet", fields, &bytes)?;
        if !is_named {
            return Err(Error::field("disabled", "true or false is expected"));
        }

        let state = if set.disabled { AccountState::Disabled } else { AccountState::Active };
        by_backend(&chat, &requests::user(&user)?, AccountAction::SetState { state }).await?;
        Ok(Decision(vec![("disabled", set.disabled.to_string())]))
    };
    respond_decided(Box::pin(answer).await)
}

async fn set_password(
    State(chat): State<Chat>,
    Path(user): Path<String>,
    request: Request,
) -> Response {
    respond(Box::pin(try_set_password(&chat, &user, request)).await)
}

async fn try_set_password(chat: &Chat, user: &str, request: Request) -> Result<Bytes, Error> {
    let network = network_of(address(request.extensions()));
    let (caller, set): (_, pb::PasswordSet) = called(chat, request, "PasswordSet").await?;
    let user = requests::user(user)?;
    let keep = match caller.token() {
        None => Keep::Nothing,
        Some(own) if own.user == user => {
            passwords::authorize_change(chat, network, own, set.old_password).await?;
            own.login.map_or(Keep::Nothing, Keep::Session)
        }
        Some(_) => return Err(Error::GrantMissing("imAdmin")),
    };
    let hash = chat.hasher.hash(set.new_password, chat.mint.bytes()).await?;
    let credential = Credential::Password(hash);
    let action = AccountAction::SetCredential { credential, keep_only: Some(keep) };
    by_backend(chat, &user, action).await?;
    encode(&pb::Done {})
}

async fn presence(State(chat): State<Chat>, request: Request) -> Response {
    respond(Box::pin(try_presence(&chat, request)).await)
}

async fn try_presence(chat: &Chat, request: Request) -> Result<Bytes, Error> {
    let (parts, _, _) = object(request).await?;
    let caller = caller(chat, &parts).await?;
    let pairs = query_of(parts.uri.query(), &["users"])?;
    let lists = pairs.iter().filter(|(name, _)| name == "users").map(|(_, list)| list);
    let names = lists.flat_map(|list| list.split(',')).filter(|name| !name.is_empty());
    let users =
        names.map(|name| requests::id("users", name)).collect::<Result<BTreeSet<_>, _>>()?;
    if users.len() > proto::im::limit::PAGE_MAX {
        return Err(Error::TooMany { what: "users", limit: proto::im::limit::PAGE_MAX });
    }
    let blockers = match &caller.user {
        Some(viewer) => chat.blockers(viewer, &users).await?,
        None => BTreeSet::new(),
    };
    encode(&chat.hub(|hub| hub.presences(&users, &blockers)))
}
