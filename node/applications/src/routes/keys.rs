//! `/v1/keys`, and the cluster's seed.

use std::{collections::BTreeMap, time::Duration};

use axum::{Extension, Json, extract::State, response::NoContent};
use cluster_http::{
    Caller, Error, Maker, count_made,
    endpoint::{ApiCaller, ApiRequest, Created, Endpoint, Endpoints, PathParameters, Reply},
    rest::Decision,
};
use platform_auth::{KeyGrant, KeyGrants};
use proto::{
    error::{ErrorCode, NodeError},
    id::ApplicationName,
    time::LogTime,
};
use schemars::JsonSchema;
use serde::Serialize;
use state_machine::{
    api_key_table,
    api_keys::{ApiKeyCommand, ApiKeys, NewKey},
};

use super::{Customers, fields::Fields};
use crate::vault::Sealed;

const NAME_BYTES_MAX: usize = 64;
/// Enough for a back end to be deployed again.
const OVERLAP_USUAL: Duration = Duration::from_hours(24);
const OVERLAP_MAX: Duration = Duration::from_hours(90 * 24);

const ALL: &str = "/v1/keys";
const ONE: &str = "/v1/keys/{key}";

const LIST: Endpoint<ApiCaller> = Endpoint::get(
    ALL,
    ApiCaller::NODE_ADMIN,
    "Lists the API keys of the cluster and of this node's files, without their secrets.",
);
const CREATE: Endpoint<ApiCaller> = Endpoint::post(
    ALL,
    ApiCaller::NODE_ADMIN,
    "Makes an API key for all nodes. Only this answer shows its secret.",
)
.errors(&[
    ErrorCode::NameTaken,
    ErrorCode::NotFound,
    ErrorCode::TooMany,
    ErrorCode::PreconditionFailed,
]);
const CHANGE: Endpoint<ApiCaller> = Endpoint::patch(
    ONE,
    ApiCaller::NODE_ADMIN,
    "Sets the grants that an API key may sign. A key from the files is stored in the cluster from \
     then on.",
)
.errors(&[ErrorCode::NotFound, ErrorCode::TooMany, ErrorCode::PreconditionFailed]);
const ROTATE: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/keys/{key}/rotate",
    ApiCaller::NODE_ADMIN,
    "Gives an API key a new secret, which only this answer shows. Its logins, stream keys and signed \
     URLs stay. A key from the files is stored in the cluster from then on.",
)
.errors(&[ErrorCode::NotFound, ErrorCode::TooMany, ErrorCode::PreconditionFailed]);
const REVOKE: Endpoint<ApiCaller> = Endpoint::delete(
    ONE,
    ApiCaller::NODE_ADMIN,
    "Revokes an API key on all nodes, also one that is or was in the files, and ends all that came \
     from it. Its name cannot be used again.",
)
.errors(&[ErrorCode::NotFound, ErrorCode::PreconditionFailed]);
const ROTATE_SEED: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/cluster/rotate-seed",
    ApiCaller::NODE_ADMIN,
    "Gives the cluster a new seed. That ends chat's access tokens and links to files, and the stream \
     keys and signed URLs that no application's key has asked for.",
)
.errors(&[ErrorCode::PreconditionFailed]);

#[derive(Serialize, JsonSchema)]
struct ApiKeyList {
    keys: Vec<ApiKey>,
}

/// An API key. Times are milliseconds since 1970.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct ApiKey {
    pub(super) name: String,
    /// Only when the key is made or rotated.
    #[serde(skip_serializing_if = "Option::is_none")]
    secret: Option<String>,
    /// Absent for a key of the cluster, which reaches all applications.
    #[serde(skip_serializing_if = "Option::is_none")]
    application: Option<String>,
    /// The grants that it may sign; absent: all.
    #[serde(skip_serializing_if = "Option::is_none")]
    grants: Option<Vec<String>>,
    /// `cluster` or `file`.
    source: &'static str,
    /// `valid`, `revoked`, or `removed` for a key that has left the files of all nodes.
    state: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    created_at: Option<u64>,
    /// An operator, or the identity or key of a token.
    #[serde(skip_serializing_if = "Option::is_none")]
    created_by: Option<String>,
    /// When it was last rotated, or revoked.
    #[serde(skip_serializing_if = "Option::is_none")]
    changed_at: Option<u64>,
    /// Until then, the secret before the last rotation is accepted too.
    #[serde(skip_serializing_if = "Option::is_none")]
    previous_until: Option<u64>,
    /// When a token of it was last accepted. Uses at other nodes show up to eleven minutes late.
    #[serde(skip_serializing_if = "Option::is_none")]
    last_used_at: Option<u64>,
}

/// What has ended with an API key, beside its tokens and signed links.
#[derive(Serialize, JsonSchema)]
struct Revocation {
    /// How many of each kind, such as `logins`, `scheduledMessages` or `ingresses`.
    ended: BTreeMap<String, u64>,
}

impl ApiKey {
    /// Names a new key in the audit log, which cannot find a generated name in the request.
    pub(super) fn for_audit_log(&self) -> Extension<Decision> {
        Extension(Decision(vec![("key", self.name.clone())]))
    }
}

#[derive(JsonSchema)]
struct NewApiKey {
    /// Up to 64 letters, digits, `-`, `_` and `.`. By default, its owner's name and random digits.
    name: Option<String>,
    /// The application that it belongs to.
    application: Option<String>,
    /// `true`, in place of an application: it reaches the whole cluster.
    cluster: Option<bool>,
    /// The grants that it may sign, as in `key_grants`. By default all.
    grants: Option<Vec<String>>,
}

#[derive(JsonSchema)]
struct ApiKeyChange {
    /// The grants that it may sign, as in `key_grants`, or `["all"]`.
    grants: Option<Vec<String>>,
}

#[derive(JsonSchema)]
#[serde(rename_all = "camelCase")]
struct ApiKeyRotation {
    /// For how long the present secret is accepted too: a day by default, and 90 days at most.
    overlap_seconds: Option<u64>,
}

#[derive(JsonSchema)]
#[serde(rename_all = "camelCase")]
struct SeedRotation {
    /// For a cluster that has lost every way to its master key: makes a new one. All stored keys
    /// and webhook URLs are lost, and so are assets that are encrypted without `library.secret`.
    discard_keys: Option<bool>,
}

pub(super) fn endpoints() -> Endpoints<Customers> {
    Endpoints::default()
        .serve(LIST, list)
        .serve(CREATE, create)
        .serve(CHANGE, change)
        .serve(ROTATE, rotate)
        .serve(REVOKE, revoke)
        .serve(ROTATE_SEED, rotate_seed)
}

async fn list(
    State(customers): State<Customers>,
    _: ApiRequest<ApiCaller>,
) -> Result<Json<ApiKeyList>, Error> {
    Ok(Json(ApiKeyList { keys: customers.all_keys().await? }))
}

async fn create(
    State(customers): State<Customers>,
    request: ApiRequest<ApiCaller, Json<NewApiKey>>,
) -> Result<Reply<Created<Json<ApiKey>>>, Error> {
    let fields = Fields::of(&request.fields, &["name", "application", "cluster", "grants"])?;
    let new = NewApiKey {
        name: fields.text("name")?.map(str::to_owned),
        application: fields.text("application")?.map(str::to_owned),
        cluster: fields.flag("cluster")?,
        grants: fields.texts("grants")?,
    };
    if new.application.is_some() == (new.cluster == Some(true)) {
        let cause = "name the application that the key belongs to, or else set cluster to true";
        return Err(Error::field("application", cause));
    }

    let application = new.application.map(ApplicationName::from);
    let grants = checked_grants(new.grants, application.as_ref())?;
    let made = customers.create_key(&request.caller, new.name, application, grants).await?;
    let audited = made.for_audit_log();
    Ok(Reply::new(Created(Json(made))).with(audited))
}

async fn change(
    State(customers): State<Customers>,
    PathParameters(name): PathParameters<String>,
    request: ApiRequest<ApiCaller, Json<ApiKeyChange>>,
) -> Result<Json<ApiKey>, Error> {
    let wanted =
        ApiKeyChange { grants: Fields::of(&request.fields, &["grants"])?.texts("grants")? };
    let key = customers.key(&name).await?;
    if wanted.grants.is_none() {
        return Ok(Json(key));
    }

    let grants =
        checked_grants(wanted.grants, key.application.map(ApplicationName::from).as_ref())?;
    customers.import(&request.caller, &name).await?;
    customers.submit::<ApiKeys>(&ApiKeyCommand::SetGrants { name: name.clone(), grants }).await?;
    Ok(Json(customers.key(&name).await?))
}

async fn rotate(
    State(customers): State<Customers>,
    PathParameters(name): PathParameters<String>,
    request: ApiRequest<ApiCaller, Json<ApiKeyRotation>>,
) -> Result<Json<ApiKey>, Error> {
    let fields = Fields::of(&request.fields, &["overlapSeconds"])?;
    let wanted = ApiKeyRotation { overlap_seconds: fields.number("overlapSeconds")? };
    let overlap = wanted.overlap_seconds.map_or(OVERLAP_USUAL, Duration::from_secs);
    if overlap > OVERLAP_MAX {
        let cause = format!("it may be {} at most", OVERLAP_MAX.as_secs());
        return Err(Error::field("overlapSeconds", cause));
    }

    customers.import(&request.caller, &name).await?;
    let secret = new_secret();
    let sealed = customers.registrar.master()?.seal(Sealed::Secret(&name), &secret)?;
    let command = ApiKeyCommand::Rotate { name: name.clone(), secret: sealed, overlap };
    customers.submit::<ApiKeys>(&command).await?;
    Ok(Json(customers.with_secret(&name, secret)))
}

async fn revoke(
    State(customers): State<Customers>,
    PathParameters(name): PathParameters<String>,
    request: ApiRequest<ApiCaller>,
) -> Result<Reply<Json<Revocation>>, Error> {
    let key = customers.key(&name).await?;
    customers.check_may_leave_files(&name)?;
    let files = customers.registrar.files();
    if let Some((setting, _)) = files.signers.iter().find(|(_, signer)| *signer == name) {
        let message = format!("{setting} names this key; name another on all nodes, and reload");
        return Err(NodeError::new(ErrorCode::PreconditionFailed, message).into());
    }

    let application = key.application.map(ApplicationName::from);
    if application.is_none() {
        // Stored, it still opens what operators have had sealed under it. Nothing holds up a
        // revocation, though.
        let _ = customers.import(&request.caller, &name).await;
    }
    let maker = Maker::Key(name.clone());
    let ended = customers.api.log.read(move |rows| count_made(rows, &maker)).await;
    let ended = ended.unwrap_or_default();
    customers.submit::<ApiKeys>(&ApiKeyCommand::Revoke { name, application }).await?;

    let counts = Vec::from_iter(ended.iter().map(|(kind, count)| format!("{kind}:{count}")));
    let audited = Extension(Decision(vec![("ended", counts.join(","))]));
    Ok(Reply::new(Json(Revocation { ended })).with(audited))
}

async fn rotate_seed(
    State(customers): State<Customers>,
    request: ApiRequest<ApiCaller, Json<SeedRotation>>,
) -> Result<NoContent, Error> {
    let fields = Fields::of(&request.fields, &["discardKeys"])?;
    let wanted = SeedRotation { discard_keys: fields.flag("discardKeys")? };
    let command = match (customers.registrar.master(), wanted.discard_keys == Some(true)) {
        (Ok(_), false) => ApiKeyCommand::RotateSeed(rand::random()),
        (Ok(_), true) => {
            return Err(Error::field(
                "discardKeys",
                "this node can open the stored keys; leave it out",
            ));
        }
        (Err(locked), true) if locked.code == ErrorCode::PreconditionFailed => {
            customers.registrar.vault_replacement()?
        }
        (Err(error), _) => return Err(error.into()),
    };
    customers.submit::<ApiKeys>(&command).await?;
    Ok(NoContent)
}

impl Customers {
    /// Stores a new key, and returns it with its secret.
    pub(super) async fn create_key(
        &self,
        caller: &Caller,
        name: Option<String>,
        application: Option<ApplicationName>,
        grants: Option<Vec<String>>,
    ) -> Result<ApiKey, Error> {
        let name = name.unwrap_or_else(|| {
            let owner = application.as_ref().map_or("cluster", ApplicationName::as_str);
            format!("{owner}-{:08x}", rand::random::<u32>())
        });
        check_name(&name)?;
        if self.registrar.files().keys.contains(&name) {
            let message = format!("name: the files have a key {name}");
            return Err(NodeError::new(ErrorCode::NameTaken, message).into());
        }

        let secret = new_secret();
        let sealed = self.registrar.master()?.seal(Sealed::Secret(&name), &secret)?;
        let created_by = maker_name(caller);
        let key = NewKey { name: name.clone(), application, grants, secret: sealed, created_by };
        self.submit::<ApiKeys>(&ApiKeyCommand::Create(key)).await?;
        Ok(self.with_secret(&name, secret))
    }

    /// Stores a key of the files as it is, unless the cluster has it already.
    async fn import(&self, caller: &Caller, name: &str) -> Result<(), Error> {
        let master = self.registrar.master()?;
        let (files, state) = (self.registrar.files(), self.api.log.state());
        if state.api_keys.get(name).is_some() {
            return Ok(());
        }
        let secret = files.keys.secret(name).ok_or_else(no_such_key)?;
        self.check_may_leave_files(name)?;

        let key = NewKey {
            name: name.to_owned(),
            application: files.owner_of(&state, name),
            grants: files.keys.grants_of(name).and_then(|grants| grants.names()),
            secret: master.seal(Sealed::Secret(name), &secret)?,
            created_by: maker_name(caller),
        };
        self.submit::<ApiKeys>(&ApiKeyCommand::Import(key)).await
    }

    /// Refuses to take the last key from the files with which commands and restores work.
    fn check_may_leave_files(&self, name: &str) -> Result<(), Error> {
        let (files, state) = (self.registrar.files(), self.api.log.state());
        if files.operating_keys(&state) != [name] && files.outside_keys(&state) != [name] {
            return Ok(());
        }
        let message = "commands on the nodes and restores need this key; first add another to the \
                       files of all nodes, and reload";
        Err(NodeError::new(ErrorCode::PreconditionFailed, message).into())
    }

    async fn all_keys(&self) -> Result<Vec<ApiKey>, Error> {
        let stored_uses = self.api.log.read(api_key_table::last_uses).await?;
        let own_uses = self.registrar.last_uses();
        let state = self.api.log.state();

        let mut names = self.registrar.files().keys.names();
        names.extend(state.api_keys.all().map(|key| key.name.clone()));
        names.extend(stored_uses.iter().map(|(name, _)| name.clone()));
        names.sort();
        names.dedup();

        let with_use = |name: &String| {
            let stored = stored_uses.binary_search_by(|(any, _)| any.cmp(name)).ok();
            let stored = stored.and_then(|index| stored_uses.get(index)?.1).map(|at| at.0);
            let own = own_uses.get(name).map(|at| at.0);
            ApiKey { last_used_at: stored.max(own), ..self.describe(name) }
        };
        Ok(names.iter().map(with_use).collect())
    }

    async fn key(&self, name: &str) -> Result<ApiKey, Error> {
        self.all_keys().await?.into_iter().find(|key| key.name == name).ok_or_else(no_such_key)
    }

    /// This cannot fail: the secret of a key that is stored must reach its caller.
    fn with_secret(&self, name: &str, secret: String) -> ApiKey {
        ApiKey { secret: Some(secret), ..self.describe(name) }
    }

    fn describe(&self, name: &str) -> ApiKey {
        let (files, state) = (self.registrar.files(), self.api.log.state());
        let Some(stored) = state.api_keys.get(name) else {
            let is_filed = files.keys.contains(name) || state.api_keys.is_in_files(name);
            let is_valid = is_filed && !state.withdrawn_keys.contains(name);
            return ApiKey {
                name: name.to_owned(),
                application: files.owner_of(&state, name).map(|owner| owner.to_string()),
                grants: shown_grants(files.keys.grants_of(name).and_then(|grants| grants.names())),
                source: "file",
                state: if is_valid { "valid" } else { "removed" },
                ..ApiKey::default()
            };
        };

        // A file's key that was revoked has a row, and no birth.
        let created_at = Some(stored.created_at).filter(|at| *at != LogTime::default());
        let previous = stored.secrets.as_ref().and_then(|secrets| secrets.previous.first());
        ApiKey {
            name: name.to_owned(),
            application: stored.application.as_ref().map(ToString::to_string),
            grants: shown_grants(stored.grants.clone()),
            source: if created_at.is_some() { "cluster" } else { "file" },
            state: if stored.secrets.is_some() { "valid" } else { "revoked" },
            created_at: created_at.map(|at| at.0),
            created_by: created_at.map(|_| stored.created_by.clone()),
            changed_at: stored.changed_at.map(|at| at.0),
            previous_until: previous.map(|(_, until)| until.0),
            ..ApiKey::default()
        }
    }
}

/// An application's key without a limit has every grant but one, which is shown as all.
fn shown_grants(grants: Option<Vec<String>>) -> Option<Vec<String>> {
    let is_operating = |name: &String| name == KeyGrant::NodeAdmin.name();
    grants.filter(|names| names.len() < KeyGrant::ALL.len() - 1 || names.iter().any(is_operating))
}

/// The grants as they are stored.
fn checked_grants(
    names: Option<Vec<String>>,
    application: Option<&ApplicationName>,
) -> Result<Option<Vec<String>>, Error> {
    let Some(names) = names else { return Ok(None) };
    if let Some(unknown) = KeyGrants::unknown_name(&names) {
        let unknown = cluster_http::json::quoted(unknown);
        let known = KeyGrant::ALL.map(KeyGrant::name).join(", ");
        return Err(Error::field("grants", format!("{unknown:?} is none of {known}, all")));
    }
    if application.is_some() && names.iter().any(|name| name == KeyGrant::NodeAdmin.name()) {
        return Err(Error::field("grants", "no application's key may sign nodeAdmin"));
    }
    Ok(KeyGrants::named(&names).names())
}

fn check_name(name: &str) -> Result<(), Error> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
    // Chat's own tokens have an issuer that begins so.
    if name.len() <= NAME_BYTES_MAX
        && name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name.bytes().all(is_allowed)
        && !name.starts_with("stoa.")
    {
        return Ok(());
    }
    let cause = format!(
        "a name has up to {NAME_BYTES_MAX} letters, digits, -, _ and ., and begins with a letter or \
         digit, but not with \"stoa.\""
    );
    Err(Error::field("name", cause))
}

fn maker_name(caller: &Caller) -> String {
    caller.name().chars().take(NAME_BYTES_MAX).collect()
}

fn new_secret() -> String {
    hex::encode(rand::random::<[u8; 32]>())
}

fn no_such_key() -> Error {
    NodeError::new(ErrorCode::NotFound, "there is no such key; `stoa key list` shows them").into()
}
