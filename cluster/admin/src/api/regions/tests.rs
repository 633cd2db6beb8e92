//! Tests of the order of nodes, of a client's position, and of the shared survey.

use std::{collections::BTreeSet, hash::RandomState, time::Duration};

use axum::{extract::Query, http::HeaderMap};
use futures_util::FutureExt as _;
use proto::id::NodeId;

use super::{
    NearestQuery,
    ranking::nearest_first,
    stated_position,
    survey::{Survey, SurveyCache, keep_silent_sites},
};
use crate::site::{Coordinates, Site, SiteReport};

fn at(latitude: f64, longitude: f64) -> Coordinates {
    Coordinates::new(Some(latitude), Some(longitude)).unwrap().unwrap()
}

/// Ready nodes as node 1 sees them. Each one's URL is the name of its region.
fn world() -> Survey {
    let node = |id, region: &str, coordinates, round_trip_ms| {
        let name = Some(region.to_owned());
        let site = Site { region: name.clone(), public_url: name, coordinates };
        let round_trip = Some(Duration::from_millis(round_trip_ms));
        (NodeId(id), Some(SiteReport { site, is_ready: true, round_trip }))
    };
    Survey::from([
        node(1, "frankfurt", Some(at(50.1, 8.7)), 0),
        node(2, "tokyo", Some(at(35.7, 139.7)), 230),
        node(3, "oregon", Some(at(45.8, -119.7)), 140),
        node(4, "office", None, 10),
    ])
}

fn report(survey: &mut Survey, id: u16) -> &mut SiteReport {
    survey.get_mut(&NodeId(id)).unwrap().as_mut().unwrap()
}

/// The URLs in their order, or the error.
fn answer(survey: &Survey, query: &str) -> String {
    let uri = format!("/?{query}").parse().unwrap();
    let Query(query) = Query::<NearestQuery>::try_from_uri(&uri).unwrap();
    match stated_position(&query, &HeaderMap::new(), survey) {
        Ok(position) => {
            let nodes = nearest_first(survey, position, &RandomState::new());
            nodes.into_iter().map(|node| node.url).collect::<Vec<_>>().join(" ")
        }
        Err(cause) => cause.to_owned(),
    }
}

#[test]
fn distances_go_the_short_way_round_the_globe() {
    assert_eq!(at(0.0, 179.5).distance_km(at(0.0, -179.5)), 111);
    assert_eq!(at(90.0, 0.0).distance_km(at(-90.0, 0.0)), 20_015);
    assert_eq!(at(50.1, 8.7).distance_km(at(50.1, 8.7)), 0);
}

#[test]
fn nodes_are_ordered_by_distance_and_without_one_by_round_trip() {
    for (query, expected) in [
        ("latitude=21.3&longitude=-157.9", "oregon tokyo frankfurt office"),
        ("region=tokyo", "tokyo oregon frankfurt office"),
        ("region=office", "office frankfurt oregon tokyo"),
        ("", "frankfurt office oregon tokyo"),
    ] {
        assert_eq!(answer(&world(), query), expected, "{query}");
    }
}

#[test]
fn a_wrong_position_is_refused_by_its_field() {
    for (query, expected) in [
        ("region=tokio", "region is"),
        ("latitude=1", "longitude is missing"),
        ("latitude=NaN&longitude=0", "latitude must"),
        ("latitude=0&longitude=181", "longitude must"),
        ("region=tokyo&latitude=0&longitude=0", "not both"),
    ] {
        assert!(answer(&world(), query).contains(expected), "{query}");
    }
}

#[test]
fn only_public_urls_of_ready_nodes_are_listed_and_each_once() {
    let mut survey = world();
    report(&mut survey, 2).is_ready = false;
    report(&mut survey, 3).site.public_url = None;
    report(&mut survey, 4).site.public_url = Some("frankfurt".into());
    assert_eq!(answer(&survey, "region=tokyo"), "frankfurt");
}

#[test]
fn the_nodes_of_a_region_share_its_clients() {
    let mut survey = world();
    report(&mut survey, 4).site.region = Some("frankfurt".into());
    let orders: BTreeSet<_> = (0..64).map(|_| answer(&survey, "region=frankfurt")).collect();
    assert_eq!(orders.len(), 2, "{orders:?}");
}

#[test]
fn the_clients_of_a_region_that_is_down_are_sent_on() {
    let mut survey = world();
    survey.insert(NodeId(2), None);
    assert_eq!(answer(&survey, "region=tokyo"), "frankfurt office oregon");

    keep_silent_sites(&mut survey, &world());
    assert_eq!(answer(&survey, "region=tokyo"), "oregon frankfurt office");
}

#[tokio::test]
async fn a_caller_that_hangs_up_leaves_its_survey_to_the_next() {
    let cache = SurveyCache::default();
    assert!(cache.get(async { world() }).now_or_never().is_none());
    assert_eq!(cache.get(async { Survey::new() }).await.unwrap().len(), 4);
}
