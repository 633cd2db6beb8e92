//! The routes under `/v1/join-tokens`. All require a token with the claim `nodeAdmin`.

use std::time::Duration;

use axum::{
    Json,
    extract::{FromRef, State},
    http::StatusCode,
};
use cluster_http::{
    Authenticator, Caller, Error,
    endpoint::{ApiRequest, Content, Endpoint, Endpoints, Right, Unread},
    rest::PathParameters,
};
use platform_auth::Keys;
use proto::{
    error::{ErrorCode, NodeError},
    level::Rule,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_cluster::joins::{self, JoinCommand, Joins, TokenDigest};

use crate::{
    api::read_body,
    join::{
        credential::{Token, TokenKind, random, unhex},
        service::JoinService,
    },
};

pub(crate) const PATH: &str = "/v1/join-tokens";

/// A path or a body that cannot be read is refused before the right.
const OPERATOR: Right<Caller> =
    Right::new("a token", |_: &Caller, _| Ok(())).and_in_handler("nodeAdmin");

const CREATE: Endpoint<Caller> =
    Endpoint::post(PATH, OPERATOR, "Creates a token with which nodes join the cluster.")
        .accepts(Content::json::<Limits>())
        .errors(&[ErrorCode::FeatureNotYet, ErrorCode::ClusterUnchanged]);
const LIST: Endpoint<Caller> =
    Endpoint::get(PATH, Caller::NODE_ADMIN, "Lists the join tokens that can still be used.");
const REVOKE: Endpoint<Caller> =
    Endpoint::delete("/v1/join-tokens/{id}", OPERATOR, "Revokes a join token.")
        .errors(&[ErrorCode::NotFound]);

/// The limits of a new token; 0 is none.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "JoinTokenSpec")]
pub(crate) struct Limits {
    pub(crate) uses: u32,
    pub(crate) ttl_seconds: u32,
}

impl Default for Limits {
    fn default() -> Self {
        Self { uses: 1, ttl_seconds: 3_600 }
    }
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "JoinToken")]
pub(crate) struct Created {
    pub(crate) id: String,
    pub(crate) token: String,
    /// The mesh address of the node that answered.
    pub(crate) address: String,
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "JoinTokenList")]
pub(crate) struct List {
    pub(crate) tokens: Vec<Listed>,
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "ListedJoinToken")]
pub(crate) struct Listed {
    pub(crate) id: String,
    pub(crate) uses_left: Option<u32>,
    pub(crate) expires_in_seconds: Option<u64>,
}

/// The state of the endpoints.
#[derive(Clone)]
struct JoinApi {
    service: JoinService,
    authenticator: Authenticator,
}

impl FromRef<JoinApi> for Authenticator {
    fn from_ref(api: &JoinApi) -> Self {
        api.authenticator.clone()
    }
}

impl JoinService {
    /// The endpoints.
    #[must_use]
    pub fn endpoints(&self, keys: Keys) -> Endpoints<()> {
        let authenticator = Authenticator::new(keys, self.log.clone());
        Endpoints::default()
            .serve(CREATE, create)
            .serve(LIST, list)
            .serve(REVOKE, revoke)
            .with_state(JoinApi { service: self.clone(), authenticator })
    }
}

async fn create(
    State(JoinApi { service, authenticator }): State<JoinApi>,
    request: ApiRequest<Caller, Unread>,
) -> Result<Json<Created>, Error> {
    let caller = request.caller.clone();
    let body = read_body(request.into_http()).await?;
    caller.require_node_admin()?;
    let limits =
        if body.is_empty() { Ok(Limits::default()) } else { serde_json::from_slice(&body) };
    let Limits { uses, ttl_seconds } =
        limits.map_err(|error| NodeError::new(ErrorCode::MalformedRequest, error))?;
    let log = &service.log;
    let (token, digest) = mint(&service)
        .await
        .map_err(|error| NodeError::new(ErrorCode::ClusterUnchanged, format!("{error:#}")))?;
    let row = joins::Token {
        digest,
        expires_at: (ttl_seconds > 0)
            .then(|| log.log_time() + Duration::from_secs(ttl_seconds.into())),
        uses_left: (uses > 0).then_some(uses),
    };
    let provenance = authenticator.provenance(&caller);
    log.submit_for::<Joins>(&provenance, &JoinCommand::Create(row)).await?;
    let id = hex::encode(token.id);
    tracing::info!(id, uses, ttl_seconds, by = caller.name(), "join token created");
    Ok(Json(Created { id, token: token.reveal(), address: service.address() }))
}

/// A new token, and what the cluster stores of it.
async fn mint(service: &JoinService) -> anyhow::Result<(Token, TokenDigest)> {
    let can_sign = service.log.level().has(Rule::PinnedKeys);
    let kind = if can_sign { TokenKind::Signing } else { TokenKind::Sent };
    let authority = kind.authority(service.open().await?);

    let token = Token { authority, id: random()?, secret: random()? };
    let digest = TokenDigest { id: token.id, hash: token.verifier(kind)? };
    Ok((token, digest))
}

async fn list(
    State(JoinApi { service, .. }): State<JoinApi>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Json<List>, Error> {
    service.log.linearizable().await?;
    let rows = service.log.read(joins::tokens).await?;
    let now = service.log.log_time();
    let tokens = rows.iter().filter(|token| token.is_usable(now)).map(|token| Listed {
        id: hex::encode(token.digest.id),
        uses_left: token.uses_left,
        expires_in_seconds: token.expires_at.map(|at| at.since(now).as_secs()),
    });
    Ok(Json(List { tokens: tokens.collect() }))
}

async fn revoke(
    State(JoinApi { service, .. }): State<JoinApi>,
    id: Result<PathParameters<String>, Error>,
    ApiRequest { caller, .. }: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let PathParameters(id) = id?;
    caller.require_node_admin()?;
    let revocation = JoinCommand::Revoke(unhex(&id).ok_or(Error::NotFound)?);
    service.log.submit::<Joins>(&revocation).await?;
    tracing::info!(id, by = caller.name(), "join token revoked");
    Ok(StatusCode::NO_CONTENT)
}
