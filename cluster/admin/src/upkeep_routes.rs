//! Routes that begin a scrub or a compaction at any member, and tell how far it is.

use std::sync::Arc;

use axum::{
    Extension, Json,
    extract::{Path, State, rejection::PathRejection},
    http::StatusCode,
};
use platform_http::Error;
use proto::{
    error::{ErrorCode, Retry},
    id::NodeId,
};

use crate::{
    Admin,
    routes::{Operator, RETRY_AFTER, refused},
    upkeep::model::{UpkeepRefusal, UpkeepRun, UpkeepStatus, UpkeepTask},
};

type NodePath = Result<Path<u16>, PathRejection>;

pub(crate) async fn scrub(
    State(admin): State<Arc<Admin>>,
    Extension(Operator(by)): Extension<Operator>,
    node: NodePath,
) -> Result<(StatusCode, Json<UpkeepRun>), Error> {
    begin(&admin, member(&admin, node)?, UpkeepTask::Scrub, by).await
}

pub(crate) async fn compact(
    State(admin): State<Arc<Admin>>,
    Extension(Operator(by)): Extension<Operator>,
    node: NodePath,
) -> Result<(StatusCode, Json<UpkeepRun>), Error> {
    begin(&admin, member(&admin, node)?, UpkeepTask::Compact, by).await
}

pub(crate) async fn status(
    State(admin): State<Arc<Admin>>,
    node: NodePath,
) -> Result<Json<UpkeepStatus>, Error> {
    let node = member(&admin, node)?;
    admin.process.upkeep_of(node).await.map(Json).ok_or_else(|| unanswered(&admin, node))
}

async fn begin(
    admin: &Admin,
    node: NodeId,
    task: UpkeepTask,
    by: String,
) -> Result<(StatusCode, Json<UpkeepRun>), Error> {
    let mut statuses = admin.upkeep.of_others().await;
    statuses.insert(admin.cluster.node(), admin.upkeep.status());
    let now = admin.cluster.now();
    for (other, status) in statuses {
        if let Some(task) = status.awaited_task(now) {
            return Err(busy(other, task));
        }
    }

    match admin.process.begin_upkeep_at(node, task, by).await {
        Some(Ok(run)) => Ok((StatusCode::ACCEPTED, Json(run))),
        Some(Err(UpkeepRefusal::Busy(task))) => Err(busy(node, task)),
        Some(Err(UpkeepRefusal::Obstacle(obstacle))) => {
            Err(lasting(format!("node {} cannot begin: {obstacle}", node.0)))
        }
        None => Err(unanswered(admin, node)),
    }
}

fn member(admin: &Admin, node: NodePath) -> Result<NodeId, Error> {
    let Ok(Path(node)) = node else {
        let cause = "a node's id is a number up to 65535".to_owned();
        return Err(refused(ErrorCode::MalformedRequest, cause, Retry::Never));
    };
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
    let cause = if is_linked {
        "does not answer: it is starting or overloaded, or its program is older than 0.4.0"
    } else {
        "is not reached"
    };
    lasting(format!("node {} {cause}", node.0))
}

fn lasting(message: String) -> Error {
    refused(ErrorCode::ClusterUnchanged, message, Retry::Never)
}
