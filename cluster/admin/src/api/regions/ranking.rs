//! The order of the ready nodes for one client.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::BuildHasher,
    time::Duration,
};

use schemars::JsonSchema;
use serde::Serialize;

use super::survey::Survey;
use crate::site::{Coordinates, SiteReport};

/// Where a client is taken to be.
#[derive(Clone, Copy, Debug)]
pub(super) enum Position<'a> {
    Coordinates(Coordinates),
    Region(&'a str),
    /// Only the round trips of the answering node are left to go by.
    Unknown,
}

/// A ready node, or several behind one URL, as anybody may see it.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct NearNode {
    pub(super) url: String,
    pub(super) region: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) distance_km: Option<u32>,
}

/// The ready nodes with a public URL, by distance and then by the round trip to their region.
/// `shuffle` breaks ties, so that the nodes of a region share its clients.
pub(super) fn nearest_first(
    survey: &Survey,
    position: Position<'_>,
    shuffle: &impl BuildHasher,
) -> Vec<NearNode> {
    let (own_region, own_coordinates) = match position {
        Position::Coordinates(coordinates) => (None, Some(coordinates)),
        Position::Region(name) => {
            (Some(name), in_region(survey, name).find_map(|report| report.site.coordinates))
        }
        Position::Unknown => (None, None),
    };

    let mut nodes = Vec::new();
    let mut round_trips = BTreeMap::new();
    for report in survey.values().flatten().filter(|report| report.is_ready) {
        let site = &report.site;
        let (Some(region), Some(url)) = (&site.region, &site.public_url) else { continue };
        let distance_km = if own_region == Some(region.as_str()) {
            Some(0)
        } else {
            own_coordinates.zip(site.coordinates).map(|(from, to)| from.distance_km(to))
        };
        nodes.push(NearNode { url: url.clone(), region: region.clone(), distance_km });

        let shortest = round_trips.entry(region.as_str()).or_insert(Duration::MAX);
        *shortest = report.round_trip.unwrap_or(Duration::MAX).min(*shortest);
    }

    nodes.sort_by_cached_key(|node| {
        let is_elsewhere = own_region != Some(node.region.as_str());
        let distance_km = node.distance_km.unwrap_or(u32::MAX);
        let round_trip = round_trips.get(node.region.as_str()).copied();
        (is_elsewhere, distance_km, round_trip, shuffle.hash_one(&node.url))
    });
    let mut urls = BTreeSet::new();
    nodes.retain(|node| urls.insert(node.url.clone()));
    nodes
}

/// The members in a region, ready or not.
pub(super) fn in_region<'a>(
    survey: &'a Survey,
    name: &str,
) -> impl Iterator<Item = &'a SiteReport> {
    survey.values().flatten().filter(move |report| report.site.region.as_deref() == Some(name))
}
