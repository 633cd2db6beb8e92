//! The setup link.

use cluster_operators::{SETUP_LINK_LIFETIME, setup_secret};
use platform_auth::{KeyGrants, Keys};
use serde_json::json;

use super::{installer, password_of, read_audit_log, sign_in};
use crate::harness::{API_KEY, API_SECRET, Node, Request, now_ms, simulate, skip, until};

const USED: (u16, u64) = (403, 1022);
const FORGED: (u16, u64) = (401, 1004);

fn secret_by(key: &str, secret: &str) -> String {
    let keys = Keys::with_grants([(key.to_owned(), secret.to_owned(), KeyGrants::default())]);
    setup_secret(&keys, now_ms() / 1_000).unwrap()
}

fn set_up(node: &Node, secret: &str, name: &str) -> Request {
    let first = json!({ "secret": secret, "name": name, "password": password_of(name) });
    node.anonymous().post("/v1/console/setup", first)
}

#[test]
fn a_setup_link_makes_one_admin_on_two_nodes_and_never_another() {
    simulate(async |world| {
        let [one, two, three] = world.cluster(json!({})).await;
        let secret = secret_by(API_KEY, API_SECRET);
        let weak = json!({ "secret": secret, "name": "ada", "password": "short" });
        assert_eq!(one.anonymous().post("/v1/console/setup", weak).refused().await, (400, 3042));

        let (ada, bob) = tokio::join!(async { set_up(&one, &secret, "ada").await }, async {
            set_up(&two, &secret, "bob").await
        });
        let (made, refused) = if ada.status == 200 { (ada, bob) } else { (bob, ada) };
        assert_eq!(refused.json["code"], USED.1);
        let admin = three.anonymous().with_token(made.json["token"].as_str().unwrap());
        let list = admin.get("/v1/operators").ok().await;
        assert_eq!(list["operators"].as_array().unwrap().len(), 1);

        let name = made.json["operator"]["name"].as_str().unwrap();
        sign_in(&three, name).await;
        until("the audit log to tell", async || {
            let entries = read_audit_log(&three, "text=setup&outcome=done").await;
            entries.iter().any(|entry| entry["actor"] == name).then_some(())
        })
        .await;

        installer(&one).delete(&format!("/v1/operators/{name}")).ok().await;
        assert_eq!(set_up(&two, &secret, "cleo").refused().await, USED);
        assert_eq!(two.anonymous().get("/v1/console/sign-in").ok().await["hadOperator"], true);
        assert!(!world.log().contains(secret.rsplit('.').next().unwrap()));
    });
}

#[test]
fn a_setup_link_needs_an_admins_key_expires_and_opens_nothing_else() {
    simulate(async |world| {
        let site_secret = "c7Hq2mXv9LbN4tRz8KdW3yFs6JgP5aEu";
        let keys =
            json!({ "keys": { "site": site_secret }, "key_grants": { "site": ["roomJoin"] } });
        let node = world.node(keys).await;
        let secret = secret_by(API_KEY, API_SECRET);
        let check =
            || node.anonymous().post("/v1/console/setup/check", json!({ "secret": secret }));
        check().ok().await;
        assert_eq!(node.anonymous().with_token(&secret).get("/v1/operators").await.status, 401);

        let prolonged = secret.replacen('.', ".9", 1);
        let foreign = secret_by(API_KEY, site_secret);
        for wrong in [&prolonged, &foreign, &secret_by("site", site_secret), &secret[..30]] {
            assert_eq!(set_up(&node, wrong, "ada").refused().await, FORGED, "{wrong}");
        }

        skip(SETUP_LINK_LIFETIME).await;
        assert_eq!(check().refused().await, (401, 1005));
        assert_eq!(set_up(&node, &secret, "ada").refused().await, (401, 1005));
        set_up(&node, &secret_by(API_KEY, API_SECRET), "ada").ok().await;
    });
}
