//! Routes that begin a scrub or a compaction at any member, and tell how far it is.

use std::sync::Arc;

use axum::{
    Json,
    extract::{Path, State, rejection::PathRejection},
    http::StatusCode,
};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, Reply, Unread},
};
use proto::{
    error::{ErrorCode, Retry},
    id::NodeId,
};

use super::{AdminApi, answers_accepted, malformed, refused};
use crate::{
    Admin,
    model::RETRY_AFTER,
    process::upkeep::model::{UpkeepRefusal, UpkeepRun, UpkeepStatus, UpkeepTask},
};

const SCRUB: Endpoint<Caller> = Endpoint::post(
    "/v1/nodes/{node}/scrub",
    Caller::NODE_ADMIN,
    "Has a node read all its files, and mend what is damaged.",
)
.errors(&[ErrorCode::ClusterUnchanged])
.amend(answers_accepted);
const COMPACT: Endpoint<Caller> = Endpoint::post(
    "/v1/nodes/{node}/compact",
    Caller::NODE_ADMIN,
    "Has a node write its files again without what was deleted.",
)
.errors(&[ErrorCode::ClusterUnchanged])
.amend(answers_accepted);
const STATUS: Endpoint<Caller> = Endpoint::get(
    "/v1/nodes/{node}/upkeep",
    Caller::NODE_ADMIN,
    "Says how far a node's scrub or compaction is.",
)
.errors(&[ErrorCode::ClusterUnchanged]);

type NodePath = Result<Path<u16>, PathRejection>;

pub(super) fn endpoints() -> Endpoints<AdminApi> {
    Endpoints::default().serve(SCRUB, scrub).serve(COMPACT, compact).serve(STATUS, status)
}

async fn scrub(
    State(admin): State<Arc<Admin>>,
    node: NodePath,
    request: ApiRequest<Caller, Unread>,
) -> Result<Reply<Json<UpkeepRun>>, Error> {
    begin(&admin, member(&admin, node)?, UpkeepTask::Scrub, request.caller.name()).await
}

async fn compact(
    State(admin): State<Arc<Admin>>,
    node: NodePath,
    request: ApiRequest<Caller, Unread>,
) -> Result<Reply<Json<UpkeepRun>>, Error> {
    begin(&admin, member(&admin, node)?, UpkeepTask::Compact, request.caller.name()).await
}

async fn status(
    State(admin): State<Arc<Admin>>,
    node: NodePath,
    _: ApiRequest<Caller, Unread>,
) -> Result<Json<UpkeepStatus>, Error> {
    let node = member(&admin, node)?;
    admin.process.upkeep_of(node).await.map(Json).ok_or_else(|| unanswered(&admin, node))
}

async fn begin(
    admin: &Admin,
    node: NodeId,
    task: UpkeepTask,
    by: &str,
) -> Result<Reply<Json<UpkeepRun>>, Error> {
    let mut statuses = admin.upkeep.of_others().await;
    statuses.insert(admin.cluster.node(), admin.upkeep.status());
    let now = admin.cluster.now();
    for (other, status) in statuses {
        if let Some(task) = status.awaited_task(now) {
            return Err(busy(other, task));
        }
    }

    match admin.process.begin_upkeep_at(node, task, by.to_owned()).await {
        Some(Ok(run)) => Ok(Reply::new(Json(run)).with_status(StatusCode::ACCEPTED)),
        Some(Err(UpkeepRefusal::Busy(task))) => Err(busy(node, task)),
        Some(Err(UpkeepRefusal::Obstacle(obstacle))) => {
            Err(lasting(format!("node {} cannot begin: {obstacle}", node.0)))
        }
        None => Err(unanswered(admin, node)),
    }
}

fn member(admin: &Admin, node: NodePath) -> Result<NodeId, Error> {
    let Path(node) = node.map_err(|_| malformed("a node's id is a number up to 65535"))?;
    if !admin.cluster.members().contains(&NodeId(node)) {
        return Err(lasting(format!("node {node} is not a member of this cluster")));
    }
    Ok(NodeId(node))
}

fn busy(node: NodeId, task: UpkeepTask) -> Error {
    let message = format!("node {} is busy with a {task}, and nodes take turns", node.0);
    refused(ErrorCode::ClusterUnchanged, message, Retry::After(RETRY_AFTER))
}

fn unanswered(admin: &Admin, node: NodeId) -> Error {
    let is_linked = admin.cluster.mesh().peers().borrow().contains_key(&node);
    let cause =
        if is_linked { "does not answer: it is starting or overloaded" } else { "is not reached" };
    lasting(format!("node {} {cause}", node.0))
}

fn lasting(message: String) -> Error {
    refused(ErrorCode::ClusterUnchanged, message, Retry::Never)
}
