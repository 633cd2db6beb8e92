//! `GET /v1/nearest` and LiveKit's `GET /settings/regions`: the ready nodes, nearest first.
//!
//! Both take no token. So they name only URLs that the operator has declared public, and all
//! callers share one survey of the members.

mod ranking;
mod survey;
#[cfg(test)]
mod tests;

use std::{hash::RandomState, sync::Arc, time::Duration};

use axum::{
    Json,
    extract::{Query, State, rejection::QueryRejection},
    http::{HeaderMap, HeaderName, header},
};
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Endpoint, Endpoints, Reply, Unread},
};
use cluster_raft::ClusterHandle;
use futures_util::future::join_all;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use self::{
    ranking::{NearNode, Position},
    survey::{Survey, SurveyCache},
};
use crate::{process::Process, site::Coordinates};

/// The headers in which Cloudflare and CloudFront pass a client's latitude and longitude. They
/// need no trust: a forged one only changes its sender's answer.
const CDN_HEADERS: [(&str, &str); 2] = [
    ("cf-iplatitude", "cf-iplongitude"),
    ("cloudfront-viewer-latitude", "cloudfront-viewer-longitude"),
];
/// A member that is linked may not answer yet. It is asked again after this long, and after twice
/// as long each further time.
const RELEARN_AFTER: Duration = Duration::from_secs(3);
/// A CDN must not give one client's answer to another.
const UNCACHED: [(HeaderName, &str); 1] = [(header::CACHE_CONTROL, "no-store")];

const QUERY: &[&str] = &["region", "latitude", "longitude"];
const NEAREST: Endpoint<Anonymous> =
    Endpoint::get("/v1/nearest", Anonymous::PUBLIC, "Lists the ready nodes, nearest first.")
        .query(QUERY);
const LIVEKIT_REGIONS: Endpoint<Anonymous> = Endpoint::get(
    "/settings/regions",
    Anonymous::PUBLIC,
    "Lists the ready nodes for LiveKit's clients, nearest first.",
)
.query(QUERY);

#[derive(Clone)]
struct Regions {
    cluster: ClusterHandle,
    process: Arc<Process>,
    surveys: SurveyCache,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct NearestQuery {
    region: Option<String>,
    latitude: Option<f64>,
    longitude: Option<f64>,
}

#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "NearNodeList")]
struct Nearest {
    /// `coordinates`, `region` or `node`.
    measured_from: &'static str,
    nodes: Vec<NearNode>,
}

/// LiveKit's list of regions.
#[derive(Debug, Serialize, JsonSchema)]
struct RegionSettings {
    regions: Vec<RegionInfo>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct RegionInfo {
    /// In metres. In LiveKit's JSON a 64-bit number is a string.
    distance: String,
    region: String,
    url: String,
}

pub(crate) fn endpoints(cluster: ClusterHandle, process: Arc<Process>) -> Endpoints<()> {
    let regions = Regions { cluster, process, surveys: SurveyCache::default() };
    if regions.process.site().region.is_some() {
        spawn::task(regions.clone().learn_sites());
    }

    Endpoints::default()
        .serve(NEAREST, nearest)
        .serve(LIVEKIT_REGIONS, livekit_regions)
        .with_state(regions)
}

async fn nearest(
    State(regions): State<Regions>,
    query: Result<Query<NearestQuery>, QueryRejection>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<Reply<Json<Nearest>>, Error> {
    let nearest = regions.nearest(query, &request.parts.headers).await?;
    Ok(Reply::new(Json(nearest)).with(UNCACHED))
}

async fn livekit_regions(
    State(regions): State<Regions>,
    query: Result<Query<NearestQuery>, QueryRejection>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<Reply<Json<RegionSettings>>, Error> {
    let nearest = regions.nearest(query, &request.parts.headers).await?;
    let entries = nearest.nodes.into_iter().map(|node| {
        let metres = u64::from(node.distance_km.unwrap_or(0)) * 1_000;
        RegionInfo { distance: metres.to_string(), region: node.region, url: node.url }
    });
    Ok(Reply::new(Json(RegionSettings { regions: entries.collect() })).with(UNCACHED))
}

impl Regions {
    async fn nearest(
        &self,
        query: Result<Query<NearestQuery>, QueryRejection>,
        headers: &HeaderMap,
    ) -> Result<Nearest, Error> {
        let malformed =
            |cause: &str| Error::from(NodeError::new(ErrorCode::MalformedRequest, cause));
        let Query(query) = query.map_err(|error| malformed(&error.body_text()))?;
        let survey = self.surveys.get(self.clone().ask_members()).await;
        let survey = survey.map_err(|_| Error::Internal)?;

        let stated = stated_position(&query, headers, &survey).map_err(malformed)?;
        let own_region = self.process.site().region.as_deref();
        let (measured_from, position) = match stated {
            Position::Coordinates(_) => ("coordinates", stated),
            Position::Region(_) => ("region", stated),
            Position::Unknown => ("node", own_region.map_or(stated, Position::Region)),
        };
        let nodes = ranking::nearest_first(&survey, position, &RandomState::new());
        Ok(Nearest { measured_from, nodes })
    }

    /// Learns each member's site while it runs. Its clients ask here only when it is down.
    async fn learn_sites(self) {
        let mut peers = self.cluster.mesh().peers();
        let mut known = Arc::<Survey>::default();
        let mut pause = RELEARN_AFTER;
        loop {
            let is_known = |node: &NodeId| known.get(node).is_some_and(Option::is_some);
            if peers.borrow_and_update().keys().all(is_known) {
                pause = Duration::MAX;
            } else {
                known = self.surveys.learn(self.clone().ask_members().await).await;
            }

            pause = match timeout(pause, peers.changed()).await {
                Ok(Ok(())) => RELEARN_AFTER,
                Ok(Err(_)) => return,
                Err(_) => pause.saturating_mul(2),
            };
        }
    }

    async fn ask_members(self) -> Survey {
        let members = self.cluster.members();
        let reports = join_all(members.iter().map(|node| self.process.site_of(*node))).await;
        members.into_iter().zip(reports).collect()
    }
}

/// Where the query says that the client is, or else a CDN.
fn stated_position<'a>(
    query: &'a NearestQuery,
    headers: &HeaderMap,
    survey: &Survey,
) -> Result<Position<'a>, &'static str> {
    let coordinates = Coordinates::new(query.latitude, query.longitude)?;
    if let Some(name) = &query.region {
        if coordinates.is_some() {
            return Err("give region, or latitude and longitude, not both");
        }
        if ranking::in_region(survey, name).next().is_some() {
            return Ok(Position::Region(name));
        }
        // Otherwise it may be the region of a member that is down, whose clients need an answer.
        if survey.values().all(Option::is_some) {
            return Err("region is the cluster.region of no node");
        }
    }

    let coordinates = coordinates.or_else(|| cdn_coordinates(headers));
    Ok(coordinates.map_or(Position::Unknown, Position::Coordinates))
}

/// Unusable values are no error, because the client cannot mend them.
fn cdn_coordinates(headers: &HeaderMap) -> Option<Coordinates> {
    let degrees = |name: &str| headers.get(name)?.to_str().ok()?.parse::<f64>().ok();
    CDN_HEADERS.into_iter().find_map(|(latitude, longitude)| {
        Coordinates::new(degrees(latitude), degrees(longitude)).ok()?
    })
}
