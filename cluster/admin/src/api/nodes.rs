//! Routes of the admin API about members, the feature level and jobs.

use std::{collections::BTreeMap, sync::Arc};

use axum::{
    Json,
    extract::{
        Path, Query, State,
        rejection::{PathRejection, QueryRejection},
    },
    http::StatusCode,
};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiRequest, Content, Endpoint, Endpoints, Unread},
};
use cluster_raft::{ChangeError, Member, Role};
use futures_util::future::join_all;
use proto::{
    error::{ErrorCode, Retry},
    id::NodeId,
};
use state_cluster::joins::{self, Joins};

use super::{AdminApi, malformed, read_body, refused, unchanged};
use crate::{
    admin::Admin,
    model::{
        AddNodeRequest, Advice, Job, Jobs, LevelStatus, Levels, Node, RETRY_AFTER, RestartQuery,
        Status, VoterChange,
    },
    survey::Survey,
    upgrade::check_restart,
};

/// The status is most needed when a disk hangs, so it does without the rows after this long.
const ROWS_READ_WITHIN: std::time::Duration = std::time::Duration::from_secs(5);

const NODES: Endpoint<Caller> = Endpoint::get(
    "/v1/nodes",
    Caller::NODE_ADMIN,
    "Returns the members, the feature level, the stored bytes and the findings.",
);
const ADD: Endpoint<Caller> = Endpoint::post(
    "/v1/nodes",
    Caller::NODE_ADMIN,
    "Adds a node to the cluster, or changes whether it votes.",
)
.accepts(Content::json::<AddNodeRequest>())
.errors(&[ErrorCode::ClusterUnchanged]);
const DRAIN: Endpoint<Caller> = Endpoint::post(
    "/v1/nodes/drain",
    Caller::NODE_ADMIN,
    "Has this node give up the leadership, if it leads.",
)
.errors(&[ErrorCode::ClusterUnchanged]);
const RESTART: Endpoint<Caller> = Endpoint::post(
    "/v1/nodes/{node}/restart",
    Caller::NODE_ADMIN,
    "Has a node drain and exit, so that its supervisor starts the program on its disk.",
)
.query(&["supervised", "instance"])
.errors(&[ErrorCode::ClusterUnchanged]);
const HOLD: Endpoint<Caller> =
    Endpoint::post("/v1/level/hold", Caller::NODE_ADMIN, "Keeps the feature level from rising.")
        .errors(&[ErrorCode::ClusterUnchanged]);
const RELEASE: Endpoint<Caller> =
    Endpoint::post("/v1/level/release", Caller::NODE_ADMIN, "Lets the feature level rise again.")
        .errors(&[ErrorCode::ClusterUnchanged]);
const RAISE: Endpoint<Caller> =
    Endpoint::post("/v1/level/raise", Caller::NODE_ADMIN, "Raises the feature level.")
        .errors(&[ErrorCode::ClusterUnchanged]);
const JOBS: Endpoint<Caller> =
    Endpoint::get("/v1/jobs", Caller::NODE_ADMIN, "Lists the cluster's jobs.");

pub(super) fn endpoints() -> Endpoints<AdminApi> {
    Endpoints::default()
        .serve(NODES, nodes)
        .serve(ADD, add)
        .serve(DRAIN, drain)
        .serve(RESTART, restart)
        .serve(HOLD, hold)
        .serve(RELEASE, release)
        .serve(RAISE, raise)
        .serve(JOBS, jobs)
}

impl Admin {
    async fn cluster_id(&self) -> Option<String> {
        let cluster = self.cluster.clone();
        Some(self.process.ask_disk(move || cluster.identity()).await??.id.to_string())
    }

    /// Refuses a vote for a node that never votes, and keeps the leader from giving one to a node
    /// that the operator wants as a learner.
    async fn prepare_role(&self, node: NodeId, role: Role) -> Result<(), Error> {
        if role == Role::Voter && self.log.read(move |rows| joins::never_votes(rows, node)).await? {
            let reason = format!("node {} has joined with cluster.learner and never votes", node.0);
            return Err(unchanged(ChangeError::Refused(reason)));
        }
        if role == Role::Learner {
            self.log.submit::<Joins>(&joins::JoinCommand::StandDown(node)).await?;
        }
        Ok(())
    }
}

async fn nodes(
    State(admin): State<Arc<Admin>>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Json<Status>, Error> {
    Ok(Json(cluster_status(&admin).await))
}

async fn cluster_status(admin: &Admin) -> Status {
    let programs = async {
        let hellos = admin.cluster.hellos().await;
        let processes = join_all(hellos.keys().map(|node| admin.process.status_of(*node))).await;
        (hellos, processes)
    };
    let ((hellos, processes), survey, cluster_id) =
        tokio::join!(programs, admin.survey(ROWS_READ_WITHIN), admin.cluster_id());
    let Survey { verdict, status, storage, learners, .. } = survey;
    let mut processes: BTreeMap<_, _> = hellos.keys().copied().zip(processes).collect();
    let current = admin.cluster.level();
    let highest = hellos.values().map(|hello| hello.highest).fold(current, Ord::max);
    let waits_for = (highest > current).then(|| admin.cluster.level_obstacle());
    let peers = admin.cluster.mesh().peers().borrow().clone();
    let findings: Vec<Advice> = verdict.findings.into_iter().map(Advice::from).collect();

    let locations = admin.cluster.locations();
    let node = |(id, (member, role)): (NodeId, (Member, Role))| {
        let linked = id == status.node || peers.contains_key(&id);
        let hello = hellos.get(&id);
        let location = locations.get(&id);
        Node {
            node: id.0,
            address: location.map_or(member.address, cluster_raft::Location::address),
            http: location.map_or(member.http, |location| location.actual.http.clone()),
            role: role.to_string(),
            standby: role == Role::Learner && learners.standbys.contains(&id),
            never_votes: learners.never_voting.contains(&id),
            leads: status.leader == Some(id),
            linked,
            trouble: admin.cluster.last_link_error(id).filter(|_| !linked),
            program: hello.map(|hello| hello.program.clone()),
            levels: hello.map(|hello| Levels { lowest: hello.lowest, highest: hello.highest }),
            holds: hello.map(|hello| hello.is_held),
            applied: hello.and_then(|hello| hello.applied),
            process: processes.remove(&id).flatten(),
        }
    };
    Status {
        node: status.node.0,
        cluster_id,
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
        version: admin.cluster.program().to_owned(),
        health: verdict.status,
        warnings: findings.iter().map(|found| format!("{} {}", found.text, found.action)).collect(),
        findings,
        storage: storage.unwrap_or_default(),
        last_backup: admin.last_backup(),
        trial: platform_outbound::trial::is_on(),
        may_be_clone: admin.store.may_be_clone(),
        nodes: status.nodes.into_iter().map(node).collect(),
        level: LevelStatus { current, highest, waits_for },
    }
}

async fn add(
    State(admin): State<Arc<Admin>>,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let by = request.caller.name().to_owned();
    let body = read_body(request.into_http()).await?;
    let newcomer: AddNodeRequest = serde_json::from_slice(&body).map_err(malformed)?;
    let member = Member { address: newcomer.address, http: newcomer.http };
    let role = if newcomer.learner { Role::Learner } else { Role::Voter };
    tracing::info!(node = newcomer.node, address = member.address, by, "adding a node");
    let node = NodeId(newcomer.node);
    admin.prepare_role(node, role).await?;
    admin.cluster.add(node, member, role).await.map_err(unchanged)?;
    if role == Role::Learner {
        // This node may not have heard yet that the other one votes.
        admin.cluster.linearizable().await.map_err(|_| unchanged(ChangeError::NoLeader))?;
        if admin.cluster.status().nodes.get(&node).is_some_and(|(_, role)| *role == Role::Voter) {
            admin.cluster.demote(node).await.map_err(unchanged)?;
        }
    }
    Ok(StatusCode::NO_CONTENT)
}

async fn restart(
    State(admin): State<Arc<Admin>>,
    (node, query): (Result<Path<u16>, PathRejection>, Result<Query<RestartQuery>, QueryRejection>),
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let Path(node) = node.map_err(|_| malformed("a node's id is a number up to 65535"))?;
    let Query(query) = query.map_err(|error| malformed(error.body_text()))?;
    let status = cluster_status(&admin).await;
    let process = check_restart(&status, node, query.supervised)
        .map_err(|obstacle| unchanged(ChangeError::Refused(obstacle.to_string())))?;
    let instance = query.instance.unwrap_or_else(|| process.instance.clone());
    let by = request.caller.name().to_owned();
    if admin.process.restart_node(NodeId(node), instance, by).await {
        return Ok(StatusCode::ACCEPTED);
    }
    let message = format!("node {node} did not confirm its restart");
    Err(refused(ErrorCode::OutcomeUnknown, message, Retry::After(RETRY_AFTER)))
}

async fn drain(
    State(admin): State<Arc<Admin>>,
    _: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    admin.cluster.drain().await.map_err(unchanged)?;
    Ok(StatusCode::NO_CONTENT)
}

async fn hold(
    State(admin): State<Arc<Admin>>,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let by = request.caller.name();
    tracing::info!(by, "holding the feature level");
    admin.cluster.hold_level().await.map_err(unchanged)?;
    Ok(StatusCode::NO_CONTENT)
}

async fn release(
    State(admin): State<Arc<Admin>>,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let by = request.caller.name();
    tracing::info!(by, "releasing the feature level");
    admin.cluster.release_level().await.map_err(unchanged)?;
    Ok(StatusCode::NO_CONTENT)
}

async fn raise(
    State(admin): State<Arc<Admin>>,
    request: ApiRequest<Caller, Unread>,
) -> Result<StatusCode, Error> {
    let by = request.caller.name();
    tracing::info!(by, "raising the feature level");
    admin.cluster.raise_level().await.map_err(unchanged)?;
    Ok(StatusCode::NO_CONTENT)
}

async fn jobs(
    State(admin): State<Arc<Admin>>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Json<Jobs>, Error> {
    Ok(Json(Jobs { jobs: admin.log.state().jobs.all().map(Job::from).collect() }))
}
