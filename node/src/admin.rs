//! Cluster admin API: `/v1/nodes` and `/v1/backup`. Requires a token with the claim `nodeAdmin`.

use std::{
    fs::File,
    io::{self, BufWriter, Seek as _, SeekFrom, Write as _},
    path::PathBuf,
    sync::Arc,
};

use axum::{
    Json, Router,
    body::{Body, Bytes},
    extract::{Path, State},
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
    routing::{delete, get, post},
};
use cluster::{ChangeError, ClusterHandle, Member, Role, link::Peers};
use gateway::{
    Error,
    auth::{AuthError, Keys},
    node_api::NodeError,
};
use proto::{
    error::{ErrorCode, Retry},
    id::NodeId,
};
use serde::{Deserialize, Serialize};
use tokio::io::AsyncReadExt as _;

use crate::telemetry;

/// Bytes of one piece.
const PIECE_BYTES: usize = 1 << 18;
/// After this long a refused change may be tried again.
const RETRY_AFTER: std::time::Duration = std::time::Duration::from_secs(1);

struct Admin {
    log: ClusterHandle,
    /// Where a backup lies while it is sent.
    data: PathBuf,
    keys: Keys,
    /// What is wrong with the configuration.
    warnings: Vec<String>,
}

type Shared = State<Arc<Admin>>;

/// A node that is to become part of the cluster.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct AddNodeRequest {
    /// Its id.
    pub(crate) node: u16,
    /// Where other nodes reach it, `host:port`.
    pub(crate) address: String,
    /// Where clients are sent.
    #[serde(default)]
    pub(crate) http: String,
    /// It follows the log and has no vote.
    #[serde(default)]
    pub(crate) learner: bool,
}

/// One node, as operators see it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Node {
    /// Its id.
    pub(crate) node: u16,
    /// Where other nodes reach it.
    pub(crate) address: String,
    /// Where clients are sent.
    pub(crate) http: String,
    /// `voter` or `learner`.
    pub(crate) role: String,
    /// It leads.
    pub(crate) leads: bool,
    /// The node that answers has a link to it, or is it.
    #[serde(default)]
    pub(crate) linked: bool,
    /// Why it is not linked, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) trouble: Option<String>,
}

/// The cluster, as one node sees it.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Status {
    /// The node that answers.
    pub(crate) node: u16,
    /// The leader, if known and backed by a majority.
    pub(crate) leader: Option<u16>,
    /// The term of the leader.
    pub(crate) term: u64,
    /// Last entry in its log.
    pub(crate) last: Option<u64>,
    /// Last entry it has applied.
    pub(crate) applied: Option<u64>,
    /// Last entry in its snapshot.
    pub(crate) snapshot: Option<u64>,
    /// Bytes of its log on disk.
    pub(crate) log_bytes: u64,
    /// Bytes of its rows on disk.
    pub(crate) store_bytes: u64,
    /// Every node.
    pub(crate) nodes: Vec<Node>,
    /// How often it saw another leader since it started.
    #[serde(default)]
    pub(crate) leader_changes: u64,
    /// A change of voters that is half made.
    #[serde(default)]
    pub(crate) change: Option<VoterChange>,
    /// The version of its program.
    #[serde(default)]
    pub(crate) version: String,
    /// Warnings for the operator.
    #[serde(default)]
    pub(crate) warnings: Vec<String>,
}

/// Until a change of voters is finished, writes need a majority of both.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct VoterChange {
    /// The old voters.
    pub(crate) from: Vec<u16>,
    /// The new voters.
    pub(crate) to: Vec<u16>,
}

/// The routes. `warnings` are those of the configuration.
pub(crate) fn router(
    log: ClusterHandle,
    data: PathBuf,
    keys: Keys,
    warnings: Vec<String>,
) -> Router {
    Router::new()
        .route("/v1/nodes", get(nodes).post(add))
        .route("/v1/nodes/drain", post(drain))
        .route("/v1/nodes/{node}", delete(remove))
        .route("/v1/backup", get(backup))
        .with_state(Arc::new(Admin { log, data, keys, warnings }))
}

impl Admin {
    /// Authorizes the request and returns the caller, for logging.
    fn check(&self, headers: &HeaderMap) -> Result<String, Error> {
        let bearer = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
        let token = bearer.and_then(|value| value.strip_prefix("Bearer "));
        let claims =
            self.keys.verify(token.ok_or(AuthError::Missing)?, self.log.now().as_secs())?;
        let flag = claims.token.other.get("nodeAdmin").and_then(serde_json::Value::as_bool);
        if flag != Some(true) {
            return Err(Error::GrantMissing("nodeAdmin"));
        }
        Ok(claims.identity.map_or(claims.key, |identity| identity.to_string()))
    }

    /// Warnings for the operator.
    fn warnings(&self, status: &cluster::Status, peers: &Peers) -> Vec<String> {
        let mut warnings = self.warnings.clone();
        if status.leader.is_none() {
            warnings.push(leaderless(status));
        }
        warnings.extend(quorum_warning(status, peers));
        if let Some((from, to)) = &status.joint {
            warnings.push(format!(
                "A change of voters from {} to {} is in progress. The leader finishes it; until then writes need a majority of both.",
                listed(from),
                listed(to)
            ));
        }
        if let Ok(free) = cluster::free_bytes(&self.data)
            && free < cluster::FREE_BYTES_MIN
        {
            warnings.push(format!(
                "The disk under {} has {} MB left; when it is full, node {} stops.",
                self.data.display(),
                free / 1_000_000,
                status.node.0
            ));
        }
        warnings
    }

    /// Writes a backup to a file without a name, at its beginning again.
    fn write_backup(&self) -> anyhow::Result<File> {
        let mut file = tempfile::tempfile_in(&self.data)?;
        let mut out = BufWriter::new(&mut file);
        self.log.snapshot_to(&mut out)?;
        out.flush()?;
        drop(out);
        file.seek(SeekFrom::Start(0))?;
        Ok(file)
    }
}

async fn nodes(State(admin): Shared, headers: HeaderMap) -> Result<Json<Status>, Error> {
    admin.check(&headers)?;
    let status = admin.log.status();
    let peers = admin.log.peers().borrow().clone();
    let node = |(id, (member, role)): (NodeId, (Member, Role))| {
        let linked = id == status.node || peers.contains_key(&id);
        Node {
            node: id.0,
            address: member.address,
            http: member.http,
            role: role.to_string(),
            leads: status.leader == Some(id),
            linked,
            trouble: admin.log.last_link_error(id).filter(|_| !linked),
        }
    };
    Ok(Json(Status {
        node: status.node.0,
        leader: status.leader.map(|leader| leader.0),
        term: status.term,
        last: status.last,
        applied: status.applied,
        snapshot: status.snapshot,
        log_bytes: status.disk_bytes.0,
        store_bytes: status.disk_bytes.1,
        leader_changes: status.leader_changes,
        change: status.joint.as_ref().map(|(from, to)| VoterChange {
            from: from.iter().map(|node| node.0).collect(),
            to: to.iter().map(|node| node.0).collect(),
        }),
        version: telemetry::version().to_owned(),
        warnings: admin.warnings(&status, &peers),
        nodes: status.nodes.into_iter().map(node).collect(),
    }))
}

/// What an operator is to do while a node knows no leader.
fn leaderless(status: &cluster::Status) -> String {
    let node = status.node.0;
    if status.nodes.is_empty() {
        return format!(
            "Node {node} belongs to no cluster yet: `stoa cluster add` at one of its nodes makes it part of it."
        );
    }
    if !status.nodes.contains_key(&status.node) {
        return format!(
            "Node {node} was removed from this cluster, which goes on without it: stop it."
        );
    }
    format!(
        "Node {node} knows no leader with a majority: nothing can be written there until most voters reach each other."
    )
}

/// Warns while one more voter that stops would take the majority with it.
fn quorum_warning(status: &cluster::Status, peers: &Peers) -> Option<String> {
    let voters = status.nodes.iter().filter(|(_, (_, role))| *role == Role::Voter);
    let voters: Vec<NodeId> = voters.map(|(node, _)| *node).collect();
    let is_reached = |node: &NodeId| *node == status.node || peers.contains_key(node);
    let (reached, missing): (Vec<NodeId>, Vec<NodeId>) =
        voters.iter().partition(|node| is_reached(node));
    let is_last = status.leader.is_some() && reached.len().saturating_sub(1) * 2 <= voters.len();
    (is_last && !missing.is_empty()).then(|| {
        format!(
            "Node {} does not reach {}. When one more voter stops, nothing can be written.",
            status.node.0,
            listed(&missing)
        )
    })
}

fn listed(nodes: &[NodeId]) -> String {
    let nodes: Vec<String> = nodes.iter().map(|node| node.0.to_string()).collect();
    nodes.join(", ")
}

async fn add(State(admin): Shared, headers: HeaderMap, body: Bytes) -> Result<StatusCode, Error> {
    let by = admin.check(&headers)?;
    let newcomer: AddNodeRequest = serde_json::from_slice(&body)
        .map_err(|error| refused(ErrorCode::MalformedRequest, error.to_string(), Retry::Never))?;
    let member = Member { address: newcomer.address, http: newcomer.http };
    let role = if newcomer.learner { Role::Learner } else { Role::Voter };
    tracing::info!(node = newcomer.node, address = member.address, by, "adding a node");
    admin.log.add(NodeId(newcomer.node), member, role).await.map_err(unchanged)?;
    Ok(StatusCode::NO_CONTENT)
}

async fn remove(
    State(admin): Shared,
    headers: HeaderMap,
    Path(node): Path<u16>,
) -> Result<StatusCode, Error> {
    let by = admin.check(&headers)?;
    tracing::info!(node, by, "removing a node");
    admin.log.remove(NodeId(node)).await.map_err(unchanged)?;
    Ok(StatusCode::NO_CONTENT)
}

async fn drain(State(admin): Shared, headers: HeaderMap) -> Result<StatusCode, Error> {
    admin.check(&headers)?;
    admin.log.drain().await.map_err(unchanged)?;
    Ok(StatusCode::NO_CONTENT)
}

/// A backup. It is written to disk first, as fast as the disk takes it, because nothing is flushed
/// meanwhile: a reader that stalls must not stall the node.
async fn backup(State(admin): Shared, headers: HeaderMap) -> Result<Response, Error> {
    admin.check(&headers)?;
    let written = tokio::task::spawn_blocking(move || admin.write_backup()).await;
    let file = match written {
        Ok(Ok(file)) => tokio::fs::File::from_std(file),
        Ok(Err(error)) => {
            tracing::error!(%error, "the backup could not be written");
            return Err(refused(ErrorCode::Internal, error.to_string(), Retry::Never));
        }
        Err(_) => return Err(Error::Internal),
    };
    let body = futures_util::stream::try_unfold(file, |mut file| async move {
        let mut piece = Vec::with_capacity(PIECE_BYTES);
        let read = (&mut file).take(PIECE_BYTES as u64).read_to_end(&mut piece).await?;
        Ok::<_, io::Error>((read > 0).then(|| (Bytes::from(piece), file)))
    });
    let kind = [(header::CONTENT_TYPE, "application/octet-stream")];
    Ok((kind, Body::from_stream(body)).into_response())
}

fn unchanged(error: ChangeError) -> Error {
    match error {
        ChangeError::NoLeader => {
            refused(ErrorCode::NoLeader, error.to_string(), Retry::After(RETRY_AFTER))
        }
        ChangeError::CatchesUp(_) => {
            refused(ErrorCode::ClusterUnchanged, error.to_string(), Retry::After(RETRY_AFTER))
        }
        error => refused(ErrorCode::ClusterUnchanged, error.to_string(), Retry::Never),
    }
}

fn refused(code: ErrorCode, message: String, retry: Retry) -> Error {
    Error::Refused(NodeError { code, message, retry })
}
