//! `GET /v1/health` and `GET /v1/figures`. The node that is asked gathers both from all members.

use std::sync::Arc;

use axum::{
    Json,
    extract::{Query, State, rejection::QueryRejection},
};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, Unread},
};
use futures_util::future::join_all;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{AdminApi, malformed};
use crate::{
    Admin,
    health::{
        figures::{Series, Window},
        verdict::Verdict,
    },
    model::LastBackup,
    survey::{COUNTED_WITHIN, Survey},
};

const HEALTH: Endpoint<Caller> = Endpoint::get(
    "/v1/health",
    Caller::NODE_ADMIN,
    "Says how the cluster is doing, and what to do.",
);
const FIGURES: Endpoint<Caller> = Endpoint::get(
    "/v1/figures",
    Caller::NODE_ADMIN,
    "Returns the figures of every member, from up to a day. `seconds` is the length of the range, \
     from 10 to 86400, by default 3600. `to` is its end in seconds since 1970, by default now. \
     `step` is the seconds from one value to the next. It is rounded up to a multiple of 10, or of \
     60 if the range begins more than an hour ago.",
)
.query(&["to", "seconds", "step"]);

/// How the cluster is doing, as one node sees it.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "ClusterHealth")]
pub(crate) struct Health {
    #[serde(flatten)]
    verdict: Verdict,
    /// The node that judges.
    node: u16,
    leader: Option<u16>,
    nodes: Vec<NodeLink>,
    rooms: u64,
    /// This and `viewers` count those of the nodes that answer.
    participants: u64,
    viewers: u64,
    #[serde(rename = "lastBackup")]
    last_backup: Option<LastBackup>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct NodeLink {
    node: u16,
    /// Where clients are sent.
    http: String,
    linked: bool,
}

/// The query of figures: see [`Window::new`].
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FiguresQuery {
    to: Option<u64>,
    seconds: Option<u64>,
    step: Option<u64>,
}

/// The figures of every member.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "ClusterFigures")]
pub(crate) struct Figures {
    #[serde(flatten)]
    window: Window,
    nodes: Vec<NodeFigures>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct NodeFigures {
    node: u16,
    /// If not, its series is empty.
    answers: bool,
    #[serde(flatten)]
    series: Series,
}

pub(super) fn endpoints() -> Endpoints<AdminApi> {
    Endpoints::default().serve(HEALTH, health).serve(FIGURES, figures)
}

async fn health(
    State(admin): State<Arc<Admin>>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Json<Health>, Error> {
    let Survey { facts, verdict, status, .. } = admin.survey(COUNTED_WITHIN).await;

    let locations = admin.cluster.locations();
    let nodes = status.nodes.into_iter().zip(&facts.members).map(|((id, (member, _)), seen)| {
        let http = locations.get(&id).map_or(member.http, |location| location.actual.http.clone());
        NodeLink { node: id.0, http, linked: seen.is_linked }
    });

    Ok(Json(Health {
        verdict,
        node: status.node.0,
        leader: status.leader.map(|leader| leader.0),
        nodes: nodes.collect(),
        rooms: facts.reports().map(|(_, vitals)| vitals.rooms).max().unwrap_or(0),
        participants: facts.reports().map(|(_, vitals)| vitals.participants).sum(),
        viewers: facts.reports().map(|(_, vitals)| vitals.viewers).sum(),
        last_backup: admin.last_backup(),
    }))
}

async fn figures(
    State(admin): State<Arc<Admin>>,
    query: Result<Query<FiguresQuery>, QueryRejection>,
    _: ApiRequest<Caller, Unread>,
) -> Result<Json<Figures>, Error> {
    let Query(FiguresQuery { to, seconds, step }) =
        query.map_err(|error| malformed(error.body_text()))?;
    let window =
        Window::new(admin.cluster.now().as_secs(), to, seconds, step).map_err(malformed)?;

    let mut ids = admin.cluster.members();
    ids.insert(admin.cluster.node());
    let answers = join_all(ids.iter().map(|node| admin.process.series_of(*node, window))).await;
    let nodes = ids.iter().zip(answers).map(|(node, series)| NodeFigures {
        node: node.0,
        answers: series.is_some(),
        series: series.unwrap_or_default(),
    });
    Ok(Json(Figures { window, nodes: nodes.collect() }))
}
