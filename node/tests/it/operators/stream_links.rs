//! The links of a stream that an admin makes in the console.

use live_core::url_signing;
use serde_json::json;

use super::{add_operator, installer, read_audit_log, sign_in};
use crate::harness::{SignalSocket, simulate};

const PUSH_KEY: &str = "a key for encoders, long enough to be one";
const PLAY_KEY: &str = "a key for viewers, long enough to be one";
const LINKS: &str = "/v1/streams/show/links";
const HOST_LINKS: &str = "/v1/streams/show/host-links";
const DETAILS: &str = "/v1/streams/show/details";

#[test]
fn an_admin_signs_the_links_of_a_stream_that_is_not_live_and_the_audit_log_says_so() {
    simulate(async |world| {
        let [push, play] =
            [PUSH_KEY, PLAY_KEY].map(|key| json!({ "keys": [key], "sign_with_keys": true }));
        let node = world.node(json!({ "live": { "push": push, "play": play } })).await;
        add_operator(&node, "ada", "admin").await;
        let ada = sign_in(&node, "ada").await;

        let links = ada.post(LINKS, json!({ "validFor": 7 * 86_400 })).ok().await;
        let until_s = links["expiresAt"].as_str().unwrap().parse().unwrap();
        let signature = url_signing::sign(PUSH_KEY, "show", until_s);
        assert_eq!(links["streamKey"], format!("show?{signature}"));
        let (_, play) = links["watchUrl"].as_str().unwrap().split_once("/watch/show?").unwrap();
        let (signature, date) = play.split_once("&txSince=").unwrap();
        assert_eq!(signature, url_signing::sign(PLAY_KEY, "show", until_s));
        let since_s = u64::from_str_radix(date.split_once('&').unwrap().0, 16).unwrap();
        assert_eq!(since_s, until_s - 7 * 86_400);

        let entries = json!(read_audit_log(&node, "actor=ada&text=links").await).to_string();
        assert!(entries.contains("show") && !entries.contains("txSecret"), "{entries}");

        let backend = node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }));
        assert_eq!(backend.post(LINKS, json!({})).refused().await.1, 1006);
        assert_eq!(ada.post("/v1/streams/a%20b/links", json!({})).await.status, 400);
        assert_eq!(ada.post(HOST_LINKS, json!({ "validFor": 31 * 86_400 })).await.status, 400);
    });
}

#[test]
fn a_hosts_link_ends_even_if_its_bearer_sits_in_the_call_of_the_streams_name() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        add_operator(&node, "ada", "admin").await;
        let ada = sign_in(&node, "ada").await;

        let revocation = ada.delete("/v1/rooms/stoa.stream.show/invite-links/host");
        let demotion = installer(&node).patch("/v1/operators/ada", json!({ "role": "moderator" }));
        for ending in [revocation, demotion] {
            let link = ada.post(HOST_LINKS, json!({})).ok().await;
            let host = node.anonymous().with_token(link["token"].as_str().unwrap());
            let _in_call = SignalSocket::open(&host).await.unwrap();
            host.put(DETAILS, json!({ "title": "Talk" })).ok().await;

            ending.ok().await;
            assert_eq!(host.put(DETAILS, json!({ "title": "Mine" })).await.status, 401);
        }
    });
}
