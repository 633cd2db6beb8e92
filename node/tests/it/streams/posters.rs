//! A stream's poster, and the page where its viewers buy gifts.

use live_core::url_signing;
use serde_json::{Value, json};

use super::{PLAY_KEY, SIGNED_UNTIL_S, string};
use crate::harness::{Client, Node, Request, World, simulate};

const DETAILS: &str = "/v1/streams/show/details";
const POSTER: &str = "/v1/streams/show/poster";

async fn start(world: &World) -> Node {
    let files = json!({ "limits": { "reserve_bytes": 1_000_000 } });
    world.node(json!({ "live": { "play": { "keys": [PLAY_KEY] } }, "files": files })).await
}

fn host_of(node: &Node, stream: &str) -> Client {
    let video = json!({ "roomAdmin": true, "room": format!("stoa.stream.{stream}") });
    node.anonymous().with_claims(json!({ "sub": "host", "video": video }))
}

fn as_viewer(node: &Node, path: &str) -> Request {
    let signature = url_signing::sign(PLAY_KEY, "show", SIGNED_UNTIL_S);
    node.anonymous().get(&format!("{path}?{signature}"))
}

/// The segments of a JPEG of this width, with a comment.
fn jpeg(width: u16, comment: &str) -> Vec<u8> {
    let segment = |marker: u8, data: &[u8]| {
        let length = u16::try_from(data.len() + 2).unwrap().to_be_bytes();
        [&[0xff, marker], &length, data].concat()
    };
    let [high, low] = width.to_be_bytes();
    [
        vec![0xff, 0xd8],
        segment(0xfe, comment.as_bytes()),
        segment(0xc0, &[8, 0, 9, high, low, 1, 1, 0x11, 0]),
        segment(0xda, &[1, 1, 0, 0, 63, 0]),
        vec![0x2a, 0xff, 0xd9],
    ]
    .concat()
}

fn upload(client: &Client, file: Vec<u8>) -> Request {
    client.request("PUT", POSTER, Value::Null).body("image/jpeg", file)
}

#[test]
fn a_poster_is_checked_loses_its_metadata_and_is_only_for_those_who_may_play() {
    simulate(async |world| {
        let node = start(world).await;
        let host = host_of(&node, "show");
        let (status, _) = upload(&host_of(&node, "other"), jpeg(16, "")).refused().await;
        assert!(matches!(status, 401 | 403), "{status}");
        for (file, status) in [
            (b"<svg onload='alert(1)'/>".to_vec(), 415),
            (jpeg(16, "")[..9].to_vec(), 400),
            (jpeg(4_097, ""), 400),
            ([jpeg(16, ""), vec![0; 2 << 20]].concat(), 413),
        ] {
            assert_eq!(upload(&host, file).await.status, status);
        }

        let first = upload(&host, jpeg(16, "")).ok().await;
        let second = upload(&host, jpeg(32, "taken at home")).ok().await;
        assert_eq!(as_viewer(&node, DETAILS).ok().await["poster"], second["id"]);
        let [first, second] = [first, second].map(|it| format!("{POSTER}/{}", string(&it["id"])));
        let picture = as_viewer(&node, &second).await;
        assert_eq!(picture.header("content-type"), Some("image/jpeg"));
        assert!(picture.body.ends_with(&[0x2a, 0xff, 0xd9]) && !picture.text().contains("home"));
        assert_eq!(as_viewer(&node, &first).await.status, 404);
        assert_eq!(node.anonymous().get(&second).await.status, 403);

        host.delete(DETAILS).ok().await;
        assert_eq!(as_viewer(&node, &second).await.status, 404);
    });
}

#[test]
fn the_page_for_gifts_is_an_https_url_that_goes_with_the_details() {
    simulate(async |world| {
        let node = start(world).await;
        let host = host_of(&node, "show");
        let too_long = format!("https://shop.example/{}", "x".repeat(1_024));
        for wrong in [
            "http://shop.example/",
            "javascript:alert(1)",
            "shop.example",
            "https://bank.example@shop.example/",
            &too_long,
        ] {
            let refusal = host.put(DETAILS, json!({ "giftUrl": wrong })).await;
            assert!(refusal.status == 400 && refusal.text().contains("giftUrl"), "{wrong}");
        }

        host.put(DETAILS, json!({ "giftUrl": " HTTPS://Shop.example " })).ok().await;
        assert_eq!(as_viewer(&node, DETAILS).ok().await["giftUrl"], "https://shop.example/");
        host.delete(DETAILS).ok().await;
        assert_eq!(
            host.put(DETAILS, json!({ "title": "Talk" })).ok().await["giftUrl"],
            Value::Null
        );
    });
}
