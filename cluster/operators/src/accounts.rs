//! The endpoints that manage operators: `/v1/operators`. The middleware has checked the role of an
//! operator who calls them.

use std::collections::BTreeMap;

use axum::{Json, extract::State, http::request::Parts};
use cluster_http::{
    Error, Maker, count_made,
    endpoint::{ApiCaller, ApiRequest, Created, Endpoint, Endpoints, PathParameters, Unread},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{error::ErrorCode, level::Rule, time::LogTime};
use schemars::JsonSchema;
use serde::Serialize;
use state_cluster::operators::{
    self, Change, Credential, Operator, OperatorCommand, Operators, Role,
};

use crate::{AuditNote, Shared, session::SignedIn};

const ALL: &str = "/v1/operators";
const ONE: &str = "/v1/operators/{name}";

const LIST: Endpoint<ApiCaller> = Endpoint::get(ALL, ApiCaller::NODE_ADMIN, "Lists the operators.");
const ADD: Endpoint<ApiCaller> =
    Endpoint::post(ALL, ApiCaller::NODE_ADMIN, "Adds an operator who signs in by password.")
        .errors(&[
            ErrorCode::OperatorExists,
            ErrorCode::PasswordWeak,
            ErrorCode::FieldLength,
            ErrorCode::TooMany,
        ]);
const CHANGE: Endpoint<ApiCaller> = Endpoint::patch(
    ONE,
    ApiCaller::NODE_ADMIN,
    "Changes an operator's role or password, or disables it, which ends its sessions.",
)
.errors(&[ErrorCode::NotFound, ErrorCode::PasswordWeak, ErrorCode::PreconditionFailed]);
const REMOVE: Endpoint<ApiCaller> =
    Endpoint::delete(ONE, ApiCaller::NODE_ADMIN, "Removes an operator, which ends its sessions.")
        .errors(&[ErrorCode::NotFound, ErrorCode::PreconditionFailed]);

/// What has ended with an operator, and what has not.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct OperatorRemoval {
    /// How many of each kind have ended, such as `logins`, `scheduledMessages` or `ingresses`.
    ended: BTreeMap<String, u64>,
    /// The API keys that it has made. They stay valid.
    keys: Vec<String>,
    /// If it was an admin: the admins who were added after it, and so perhaps by it. They stay.
    later_admins: Vec<String>,
}

pub(crate) fn endpoints() -> Endpoints<Shared> {
    Endpoints::default()
        .serve(LIST, list)
        .serve(ADD, add)
        .serve(CHANGE, change)
        .serve(REMOVE, remove)
}

/// A name as it is stored. Phones capitalise the first letter of what is typed.
pub(crate) fn stored_name(typed: &str) -> String {
    typed.trim().to_ascii_lowercase()
}

pub(crate) async fn hash(shared: &Shared, password: String) -> Result<String, Error> {
    shared.hasher.hash(password, rand::random()).await
}

pub(crate) fn to_wire(operator: &Operator, now: LogTime) -> pb::Operator {
    let sign_in = match operator.credential {
        Credential::Password(_) => "password",
        Credential::Provider { .. } => "oidc",
    };
    let sessions = operator.sessions.iter().filter(|session| now < session.expires_at).count();

    pb::Operator {
        name: operator.name.clone(),
        role: operator.role.name().to_owned(),
        sign_in: sign_in.to_owned(),
        disabled: operator.is_disabled,
        created_at: operator.created_at.0,
        signed_in_at: operator.signed_in_at.map_or(0, |at| at.0),
        sessions: u32::try_from(sessions).unwrap_or(u32::MAX),
    }
}

async fn list(
    State(shared): State<Shared>,
    _: ApiRequest<ApiCaller, Unread>,
) -> Result<ProtoJson<pb::Operators>, Error> {
    let log = &shared.api.log;
    log.try_catch_up().await;

    let all = log.read(operators::all).await?;
    let operators = all.iter().map(|operator| to_wire(operator, log.log_time())).collect();
    Ok(ProtoJson(pb::Operators { operators }))
}

async fn add(
    State(shared): State<Shared>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::OperatorSpec>>,
) -> Result<Created<ProtoJson<pb::Operator>>, Error> {
    let spec = request.body()?;
    let name = stored_name(&spec.name);
    let role = role_named(&spec.role)?;
    AuditNote::add_targets(
        &request.parts.extensions,
        &[("name", name.as_str()), ("role", role.name())],
    );

    let password_hash = hash(&shared, spec.password).await?;
    let added =
        submit_addition(&shared, &OperatorCommand::Add { name, role, password_hash }).await?;
    Ok(Created(ProtoJson(to_wire(&added, shared.api.log.log_time()))))
}

/// Submits a command that may add an operator, and counts it if there is no room for one.
pub(crate) async fn submit_addition(
    shared: &Shared,
    command: &OperatorCommand,
) -> Result<Operator, Error> {
    let added = shared.api.submit::<Operators>(command).await;
    if added.as_ref().is_err_and(|error| error.code() == ErrorCode::TooMany) {
        metrics::counter!("stoa_operators_refused_total").increment(1);
    }
    added
}

async fn change(
    State(shared): State<Shared>,
    PathParameters(name): PathParameters<String>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::OperatorChange>>,
) -> Result<ProtoJson<pb::Operator>, Error> {
    let wanted = request.body()?;
    let role = wanted.role.as_deref().map(role_named).transpose()?;
    let password_hash = match wanted.password {
        Some(password) => Some(hash(&shared, password).await?),
        None => None,
    };

    let changes = [
        ("role", role.map_or("", Role::name)),
        ("disabled", wanted.disabled.map_or("", |is_so| if is_so { "true" } else { "false" })),
        ("password", if password_hash.is_some() { "changed" } else { "" }),
    ];
    AuditNote::add_targets(&request.parts.extensions, &changes);

    let change = Change { role, is_disabled: wanted.disabled, password_hash };
    let command = OperatorCommand::Change(stored_name(&name), change);
    let command = keeping_admin(&shared, &request.parts, command).await?;
    let operator = shared.api.submit::<Operators>(&command).await?;
    Ok(ProtoJson(to_wire(&operator, shared.api.log.log_time())))
}

async fn remove(
    State(shared): State<Shared>,
    PathParameters(name): PathParameters<String>,
    request: ApiRequest<ApiCaller, Unread>,
) -> Result<Json<OperatorRemoval>, Error> {
    let name = stored_name(&name);
    let log = &shared.api.log;
    log.try_catch_up().await;
    let since_s = log.state().operators.rights_since_s(&name);
    let maker = since_s.map(|since_s| Maker::Operator { name: name.clone(), since_s });
    let read = log.read(move |rows| {
        (maker.map(|maker| count_made(rows, &maker)).unwrap_or_default(), operators::all(rows))
    });
    // A count that fails holds up no removal.
    let (ended, all) = read.await.unwrap_or_default();
    let command = OperatorCommand::Remove(name.clone());
    let command = keeping_admin(&shared, &request.parts, command).await?;
    let removed = shared.api.submit::<Operators>(&command).await?;

    let counts = Vec::from_iter(ended.iter().map(|(kind, count)| format!("{kind}:{count}")));
    AuditNote::add_targets(&request.parts.extensions, &[("ended", counts.join(",").as_str())]);

    let state = log.state();
    let keys = state.api_keys.all().filter(|key| key.secrets.is_some() && key.created_by == name);
    let is_later_admin = |other: &Operator| {
        [other.role, removed.role] == [Role::Admin; 2] && other.created_at > removed.created_at
    };
    Ok(Json(OperatorRemoval {
        ended,
        keys: keys.map(|key| key.name.clone()).collect(),
        later_admins: all.into_iter().filter(is_later_admin).map(|admin| admin.name).collect(),
    }))
}

/// The form of a command that leaves an admin, if an operator asks for it. The holder of an API key
/// needs no admin to get in, and must be able to stop the last one after a leak.
async fn keeping_admin(
    shared: &Shared,
    request: &Parts,
    command: OperatorCommand,
) -> Result<OperatorCommand, Error> {
    if request.extensions.get::<SignedIn>().is_none() {
        return Ok(command);
    }
    let (name, guarded) = match command.clone() {
        OperatorCommand::Change(name, change) if change.ends_admin_rights() => {
            (name.clone(), OperatorCommand::ChangeKeepingAdmin(name, change))
        }
        OperatorCommand::Remove(name) => (name.clone(), OperatorCommand::RemoveKeepingAdmin(name)),
        _ => return Ok(command),
    };

    let log = &shared.api.log;
    if log.level().has(Rule::LastAdminStays) {
        return Ok(guarded);
    }
    log.read(move |rows| operators::check_is_not_last_admin(rows, &name)).await??;
    Ok(command)
}

fn role_named(name: &str) -> Result<Role, Error> {
    let role = Role::ALL.into_iter().find(|role| role.name() == name);
    role.ok_or_else(|| Error::field("role", "it must be viewer, moderator or admin"))
}
