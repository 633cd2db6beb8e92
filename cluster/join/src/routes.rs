//! The routes under `/v1/join-tokens`. All require a token with the claim `nodeAdmin`.

use std::time::Duration;

use axum::{
    Extension, Json, Router,
    body::Bytes,
    extract::Path,
    http::StatusCode,
    routing::{delete, get},
};
use platform_auth::Keys;
use platform_http::{Authenticator, Caller, Error};
use proto::{
    error::{ErrorCode, NodeError},
    level::Level,
};
use serde::{Deserialize, Serialize};
use state_cluster::joins::{self, JoinCommand, Joins, TokenDigest};

use crate::{
    credential::{Token, random, sha256, unhex},
    service::JoinService,
};

pub(crate) const PATH: &str = "/v1/join-tokens";

/// The limits of a new token; 0 is none.
#[derive(Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub(crate) struct Limits {
    pub(crate) uses: u32,
    pub(crate) ttl_seconds: u32,
}

impl Default for Limits {
    fn default() -> Self {
        Self { uses: 1, ttl_seconds: 3_600 }
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Created {
    pub(crate) id: String,
    pub(crate) token: String,
    /// The mesh address of the node that answered.
    pub(crate) address: String,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct List {
    pub(crate) tokens: Vec<Listed>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Listed {
    pub(crate) id: String,
    pub(crate) uses_left: Option<u32>,
    pub(crate) expires_in_seconds: Option<u64>,
}

impl JoinService {
    /// The routes.
    pub fn router(&self, keys: Keys) -> Router {
        let (log, service) = (self.log.clone(), Extension(self.clone()));
        Router::new()
            .route(PATH, get(list).post(create))
            .route(&format!("{PATH}/{{id}}"), delete(revoke))
            .route_layer(service)
            .with_state(Authenticator::new(keys, log))
    }
}

async fn create(
    caller: Caller,
    service: Extension<JoinService>,
    body: Bytes,
) -> Result<Json<Created>, Error> {
    caller.require_node_admin()?;
    let limits =
        if body.is_empty() { Ok(Limits::default()) } else { serde_json::from_slice(&body) };
    let Limits { uses, ttl_seconds } =
        limits.map_err(|error| NodeError::new(ErrorCode::MalformedRequest, error))?;
    let log = &service.log;
    // Before the node makes a CA and opens a port for nothing.
    if log.level() < Level::JOBS {
        let message =
            format!("tokens need feature level {}: {}", Level::JOBS, log.level_obstacle());
        return Err(NodeError::new(ErrorCode::FeatureNotYet, message).into());
    }
    let token = mint(&service)
        .await
        .map_err(|error| NodeError::new(ErrorCode::ClusterUnchanged, format!("{error:#}")))?;
    let row = joins::Token {
        digest: TokenDigest { id: token.id, hash: sha256(&token.secret) },
        expires_at: (ttl_seconds > 0)
            .then(|| log.log_time() + Duration::from_secs(ttl_seconds.into())),
        uses_left: (uses > 0).then_some(uses),
    };
    log.submit::<Joins>(&JoinCommand::Create(row)).await?;
    let id = hex::encode(token.id);
    tracing::info!(id, uses, ttl_seconds, by = caller.name(), "join token created");
    Ok(Json(Created { id, token: token.reveal(), address: service.address() }))
}

async fn mint(service: &JoinService) -> anyhow::Result<Token> {
    Ok(Token { authority: service.open().await?, id: random()?, secret: random()? })
}

async fn list(caller: Caller, service: Extension<JoinService>) -> Result<Json<List>, Error> {
    caller.require_node_admin()?;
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
    caller: Caller,
    service: Extension<JoinService>,
    Path(id): Path<String>,
) -> Result<StatusCode, Error> {
    caller.require_node_admin()?;
    service.log.submit::<Joins>(&JoinCommand::Revoke(unhex(&id).ok_or(Error::NotFound)?)).await?;
    tracing::info!(id, by = caller.name(), "join token revoked");
    Ok(StatusCode::NO_CONTENT)
}
