//! What ends a signed URL of a stream, and what does not.

use live_core::url_signing;
use serde_json::{Value, json};

use super::{
    BLOG, SHOP,
    keys::{Key, with_other_key},
    two_applications,
};
use crate::{
    harness::{
        API_KEY, API_SECRET, Client, Node, RtmpConnection, SECOND, pass, secret_of, simulate,
        skip_to_today,
    },
    operators::{add_operator, sign_in},
};

/// The key and the watch link of a stream.
struct Links {
    stream: String,
    answer: Value,
}

impl Links {
    async fn fetch(maker: &Client, stream: &str) -> Self {
        let answer = maker.post(&format!("/v1/streams/{stream}/links"), json!({})).ok().await;
        Self { stream: stream.to_owned(), answer }
    }

    async fn plays(&self, node: &Node) -> bool {
        let (_, query) = self.answer["watchUrl"].as_str().unwrap().split_once('?').unwrap();
        plays(node, &self.stream, query).await
    }

    async fn watch(&self) -> RtmpConnection {
        let (_, signed) = self.answer["watchUrl"].as_str().unwrap().split_once("/watch/").unwrap();
        let server = self.answer["server"].as_str().unwrap();
        RtmpConnection::play(&format!("{server}/{signed}").into()).await.unwrap()
    }

    async fn push(&self) -> Result<RtmpConnection, String> {
        let [server, key] =
            ["server", "streamKey"].map(|field| self.answer[field].as_str().unwrap());
        RtmpConnection::push(&format!("{server}/{key}").into()).await
    }
}

async fn plays(node: &Node, stream: &str, query: &str) -> bool {
    let status = node.anonymous().get(&format!("/live/{stream}.m3u8?{query}")).await.status;
    assert!([403, 404].contains(&status), "{status}");
    status == 404
}

async fn which_play<const N: usize>(node: &Node, links: [&Links; N]) -> Vec<bool> {
    let mut verdicts = Vec::new();
    for link in links {
        verdicts.push(link.plays(node).await);
    }
    verdicts
}

async fn stays(encoder: &mut RtmpConnection) -> bool {
    for _ in 0..5 {
        encoder.speak();
        pass(SECOND / 5).await;
    }
    encoder.is_open()
}

fn owner(node: &Node) -> Client {
    node.anonymous().with_claims(json!({ "nodeAdmin": true, "video": { "roomRecord": true } }))
}

#[test]
fn a_link_ends_with_its_own_key_or_seed_and_with_no_other() {
    simulate(async |world| {
        skip_to_today().await;
        let mut config = two_applications();
        let node = world.node(config.clone()).await;
        let stored = Key::create(&node, json!({ "application": "shop" })).await;
        let of_stored = Links::fetch(&stored.backend(&node), "shop--a").await;
        let of_file = Links::fetch(&SHOP.backend(&node), "shop--b").await;
        let for_shop = Links::fetch(&owner(&node), "shop--c").await;
        let of_blog = Links::fetch(&BLOG.backend(&node), "blog--d").await;
        let of_cluster = Links::fetch(&owner(&node), "e").await;
        let all = [&of_stored, &of_file, &for_shop, &of_blog, &of_cluster];

        config["keys"]["monitor"] = secret_of("key-of-monitor").into();
        node.write_config(config.clone());
        node.restart().await;
        stored.rotate(&node, json!({ "overlapSeconds": 0 })).await;
        assert_eq!(which_play(&node, all).await, [true; 5]);

        config["keys"]["key-of-shop"] = secret_of("key-of-another").into();
        node.reload(config).await;
        assert_eq!(which_play(&node, all).await, [true, false, true, true, true]);

        node.operator().post("/v1/applications/shop/rotate-seed", json!({})).ok().await;
        assert_eq!(which_play(&node, all).await, [false, false, false, true, true]);
        assert!(Links::fetch(&owner(&node), "shop--c").await.plays(&node).await);

        node.operator().post("/v1/cluster/rotate-seed", json!({})).ok().await;
        assert_eq!(which_play(&node, all).await, [false, false, false, true, false]);

        for (is_suspended, plays) in [(true, false), (false, true)] {
            let change = json!({ "suspended": is_suspended });
            node.operator().patch("/v1/applications/blog", change).ok().await;
            assert_eq!(of_blog.plays(&node).await, plays);
        }
    });
}

#[test]
fn a_key_cannot_pass_its_links_off_as_an_operators() {
    simulate(async |world| {
        skip_to_today().await;
        let node = world.node(json!({})).await;
        add_operator(&node, "ada", "admin").await;
        let key = Key::of_new_application(&node, json!({ "name": "shop" })).await;
        let lineage = json!({ "operator": { "name": "ada", "sinceS": u32::MAX } });
        let token = key.sign(json!({ "video": { "roomRecord": true }, "stoaLineage": lineage }));
        let links = Links::fetch(&node.anonymous().with_token(&token), "shop--show").await;

        assert!(links.plays(&node).await);
        node.operator().delete(&key.path()).ok().await;
        assert!(!links.plays(&node).await);
    });
}

#[test]
fn an_encoder_is_ended_with_its_maker_and_not_by_a_change_of_the_files() {
    simulate(async |world| {
        skip_to_today().await;
        let node = world.node(two_applications()).await;
        add_operator(&node, "ada", "admin").await;
        let stored = Key::create(&node, json!({ "application": "shop" })).await;
        let of_operator = Links::fetch(&sign_in(&node, "ada").await, "show").await;
        let of_stored = Links::fetch(&stored.backend(&node), "shop--show").await;
        let of_file = Links::fetch(&BLOG.backend(&node), "blog--show").await;

        for (links, ending) in [(&of_operator, "/v1/operators/ada"), (&of_stored, &stored.path())] {
            let mut encoder = links.push().await.unwrap();
            assert!(stays(&mut encoder).await);
            node.operator().delete(ending).ok().await;
            assert!(!stays(&mut encoder).await, "{ending}");
            assert!(links.push().await.is_err() && !links.plays(&node).await, "{ending}");
        }

        let mut encoder = of_file.push().await.unwrap();
        let mut config = two_applications();
        config["keys"]["key-of-blog"] = secret_of("key-of-another").into();
        node.reload(config).await;
        assert!(stays(&mut encoder).await);
    });
}

#[test]
fn a_connected_viewer_is_ended_with_the_maker_of_its_link_and_with_no_other() {
    simulate(async |world| {
        skip_to_today().await;
        let node = world.node(two_applications()).await;
        add_operator(&node, "ada", "admin").await;
        let stored = Key::create(&node, json!({ "application": "shop" })).await;
        let mut encoder =
            Links::fetch(&SHOP.backend(&node), "shop--show").await.push().await.unwrap();
        assert!(stays(&mut encoder).await);

        let mut viewers = Vec::new();
        for maker in [sign_in(&node, "ada").await, stored.backend(&node), owner(&node)] {
            viewers.push(Links::fetch(&maker, "shop--show").await.watch().await);
        }
        for (ending, expected) in
            [("/v1/operators/ada", [false, true, true]), (&stored.path(), [false, false, true])]
        {
            node.operator().delete(ending).ok().await;
            assert!(stays(&mut encoder).await);
            assert_eq!(Vec::from_iter(viewers.iter_mut().map(RtmpConnection::is_open)), expected);
        }
    });
}

#[test]
fn a_link_from_before_the_vault_lasts_while_its_key_does() {
    simulate(async |world| {
        skip_to_today().await;
        let node = world.node(json!({})).await;
        pass(10 * SECOND).await;

        // A cluster without a vault derives the key of its links from its API keys.
        let keys = format!("live play\n{API_KEY}: {API_SECRET}\n");
        let key =
            hex::encode(aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, keys.as_bytes()));
        let present = Links::fetch(&owner(&node), "show").await;
        let until_s = present.answer["expiresAt"].as_str().unwrap().parse().unwrap();
        let signature = url_signing::sign(&key, "show", until_s);

        let (other, _) = with_other_key(&node);
        node.write_config(json!({ "keys": { "key-of-heir": other["keys"]["key-of-heir"] } }));
        node.restart().await;
        assert!(plays(&node, "show", &signature).await, "an added key and a restart end nothing");

        let path = format!("/v1/keys/{API_KEY}");
        node.operator().patch(&path, json!({ "grants": ["all"] })).ok().await;
        assert!(plays(&node, "show", &signature).await, "nor does storing the key");

        node.operator().delete(&path).ok().await;
        assert!(
            !plays(&node, "show", &signature).await,
            "whoever has the key can derive such links"
        );
        node.write_config(json!({}));
        node.restart().await;
        assert!(
            !plays(&node, "show", &signature).await,
            "also where it is the only key of the files"
        );
    });
}

#[test]
fn beside_configured_keys_a_link_ends_with_its_maker_or_with_those_keys() {
    simulate(async |world| {
        skip_to_today().await;
        let [push, play, next] = ["key-of-push", "key-of-play", "key-of-next"].map(secret_of);
        let with_keys = |push: Value, play: Value| json!({ "live": { "push": { "keys": push }, "play": { "keys": play } } });
        let node = world.node(with_keys(json!([push]), json!([play]))).await;
        add_operator(&node, "ada", "admin").await;
        let key = Key::of_new_application(&node, json!({ "name": "shop" })).await;
        let of_key = Links::fetch(&key.backend(&node), "shop--show").await;
        let ada = sign_in(&node, "ada").await;
        let of_ada = Links::fetch(&ada, "show").await;
        let of_owner = Links::fetch(&owner(&node), "other").await;
        let all = [&of_key, &of_ada, &of_owner];
        let mut encoder = Links::fetch(&ada, "live").await.push().await.unwrap();

        node.reload(with_keys(json!([secret_of("key-of-heir")]), json!([next, play]))).await;
        assert!(stays(&mut encoder).await && of_owner.push().await.is_err());
        assert_eq!(which_play(&node, all).await, [true; 3]);

        let mut for_a_cache = with_keys(json!([push]), json!([next, play]));
        for_a_cache["live"]["play"]["sign_with_keys"] = true.into();
        node.reload(for_a_cache).await;
        assert_eq!(which_play(&node, all).await, [true; 3]);

        node.operator().delete(&key.path()).ok().await;
        node.operator().delete("/v1/operators/ada").ok().await;
        assert!(!stays(&mut encoder).await);
        assert_eq!(which_play(&node, all).await, [false, false, true]);
        let of_back_end = url_signing::sign(&play, "shop--show", u32::MAX.into());
        assert!(plays(&node, "shop--show", &of_back_end).await);

        node.reload(with_keys(json!([push]), json!([next]))).await;
        assert!(!of_owner.plays(&node).await);
    });
}

#[test]
fn an_encoder_is_dropped_when_the_key_that_asked_for_its_link_leaves_the_files() {
    simulate(async |world| {
        skip_to_today().await;
        let mut config = two_applications();
        config["keys"]["key-of-heir"] = secret_of("key-of-heir").into();
        config["applications"]["shop"]["keys"] = json!([SHOP.key(), "key-of-heir"]);
        let node = world.node(config.clone()).await;
        let links = Links::fetch(&SHOP.backend(&node), "shop--show").await;
        let mut encoder = links.push().await.unwrap();
        assert!(stays(&mut encoder).await);

        config["keys"][SHOP.key()] = Value::Null;
        config["applications"]["shop"]["keys"] = json!(["key-of-heir"]);
        node.reload(config).await;
        assert!(!stays(&mut encoder).await);
    });
}

#[test]
fn for_a_cdn_configured_keys_sign_for_viewers_and_a_stream_key_still_ends_alone() {
    simulate(async |world| {
        skip_to_today().await;
        let mut config = two_applications();
        let [push, play] = ["key-of-push", "key-of-play"].map(secret_of);
        config["live"] = json!({ "push": { "keys": [push] }, "play": { "keys": [play] } });
        config["live"]["play"]["sign_with_keys"] = true.into();
        let node = world.node(config).await;
        let links = Links::fetch(&SHOP.backend(&node), "shop--show").await;
        let until_s = links.answer["expiresAt"].as_str().unwrap().parse().unwrap();
        let signature = url_signing::sign(&play, "shop--show", until_s);
        assert!(links.answer["watchUrl"].as_str().unwrap().contains(&signature));
        let published = Links::fetch(&SHOP.backend(&node), "shop--other").await;
        drop(published.push().await.unwrap());

        node.operator().delete("/v1/keys/key-of-shop").ok().await;
        assert!(links.push().await.is_err());
        node.operator().post("/v1/applications/shop/rotate-seed", json!({})).ok().await;
        assert!(links.plays(&node).await, "a CDN may check it with the configured key");

        add_operator(&node, "ada", "admin").await;
        let of_ada = Links::fetch(&sign_in(&node, "ada").await, "show").await;
        let mut encoder = of_ada.push().await.unwrap();
        assert!(stays(&mut encoder).await);
        node.operator().delete("/v1/operators/ada").ok().await;
        assert!(!stays(&mut encoder).await);
        assert!(of_ada.push().await.is_err());
    });
}

#[test]
fn no_viewer_is_admitted_once_the_bytes_of_the_month_are_used() {
    simulate(async |world| {
        skip_to_today().await;
        let node = world.node(json!({})).await;
        let key = Key::of_new_application(&node, json!({ "name": "shop" })).await;
        let links = Links::fetch(&key.backend(&node), "shop--show").await;
        for (maximum, plays) in [(json!(0), false), (Value::Null, true)] {
            let change = json!({ "limits": { "viewer_bytes_a_month": maximum } });
            node.operator().patch("/v1/applications/shop", change).ok().await;
            assert_eq!(links.plays(&node).await, plays);
        }
        let labels = [("application", "shop"), ("limit", "viewer_bytes_a_month")];
        assert_eq!(node.metric("stoa_application_limit_refusals_total", &labels).await, 1);

        // Pages tell by the code that a new link would not help.
        let (_, query) = links.answer["watchUrl"].as_str().unwrap().split_once('?').unwrap();
        let playlist = format!("/live/shop--show.m3u8?{query}");
        let limit = json!({ "limits": { "viewer_bytes_a_month": 0 } });
        for (change, code) in [(limit, 1073), (json!({ "suspended": true }), 1074)] {
            node.operator().patch("/v1/applications/shop", change).ok().await;
            assert_eq!(node.anonymous().get(&playlist).refused().await, (403, code));
        }
    });
}
