//! What an application's key may sign, and whose names, callbacks, agents and trunks are.

use serde_json::{Value, json};

use super::{BLOG, NAME_NOT_OWNED, SHOP, signer, two_applications, write};
use crate::{
    chat::support::{column, refusal, string},
    files::upload,
    harness::{
        API_KEY, Answer, Client, SECOND, SignalSocket, StandIn, claims_of, join_claims, pass, sign,
        simulate,
    },
    rooms::agents::worker::Worker,
};

#[test]
fn a_key_signs_for_no_foreign_name_and_opens_no_route_of_the_cluster() {
    simulate(async |world| {
        let node = world.node(two_applications()).await;
        node.enroll(["ada", "blog--ada"]).await;
        let bearer = |claims: Value| node.anonymous().with_token(&SHOP.sign(claims));

        for name in ["ada", "blog--ada", "shop--", "shop-2--ada"] {
            let user = bearer(json!({ "sub": name, "im": true }));
            assert_eq!(user.get("/v1/account").refused().await, NAME_NOT_OWNED, "{name}");
            let join = SignalSocket::refused(&node, &SHOP.sign(join_claims(name, "ada"))).await;
            assert!(join.text().contains("NameNotOwned"), "{name}: {join:?}");
            let video = json!({ "roomAdmin": true, "room": "shop--hall", "destinationRoom": name });
            let request = bearer(json!({ "video": video })).get("/v1/rooms/shop--hall/admission");
            assert_eq!(request.refused().await, NAME_NOT_OWNED, "{name}");
        }

        let operator = bearer(json!({ "nodeAdmin": true }));
        assert_eq!(operator.get("/v1/usage").refused().await, (403, 1070));
        let backend = SHOP.backend(&node);
        for request in [
            backend.get("/v1/nodes"),
            backend.get("/v1/callbacks"),
            backend.get("/v1/files/status"),
            backend.post("/v1/config/reload", Value::Null),
            backend.patch("/v1/settings", json!({ "editWithinMs": 1_000 })),
            backend.delete("/v1/applications/blog"),
        ] {
            assert_eq!(request.refused().await, (403, 1072));
        }
    });
}

#[test]
fn a_grant_that_its_key_may_not_sign_lets_no_token_name_a_foreign_user() {
    simulate(async |world| {
        let mut config = two_applications();
        config["key_grants"] = json!({ "key-of-shop": ["im"] });
        let node = world.node(config).await;
        BLOG.enroll(&node, ["ada"]).await;

        let token = SHOP.sign(json!({ "sub": "blog--ada", "im": true, "imAdmin": true }));
        assert_eq!(node.anonymous().with_token(&token).get("/v1/account").await.status, 403);
    });
}

#[test]
fn a_user_without_a_prefix_and_one_of_an_application_do_not_reach_each_other() {
    simulate(async |world| {
        let node = world.node(two_applications()).await;
        for name in ["ada", "bob", "shop--ada", "shop--bob"] {
            let [user] = node.enroll([name]).await;
            user.patch("/v1/profile", json!({ "name": "Smith" })).ok().await;
        }

        for (name, peer, outsider) in
            [("ada", "bob", "shop--bob"), ("shop--ada", "shop--bob", "bob")]
        {
            let user = node.user(name);
            let friendship = format!("/v1/friends/requests?as={name}");
            for request in [
                write(&user, outsider, "hello"),
                user.get(&format!("/v1/profiles?users={outsider}")),
                user.get(&format!("/v1/presence?users={outsider}")),
                user.post("/v1/groups", json!({ "members": [outsider] })),
                user.post("/v1/groups", json!({ "id": outsider })),
                node.backend().post(&friendship, json!({ "user": outsider })),
            ] {
                assert_eq!(request.refused().await, NAME_NOT_OWNED);
            }

            let found = user.get("/v1/people?words=smith").ok().await;
            assert_eq!(column(&found["people"], "user"), json!([peer]));
            write(&user, peer, "hello").ok().await;
        }
    });
}

#[test]
fn a_new_group_a_call_and_an_owned_room_inherit_the_prefix() {
    simulate(async |world| {
        let node = world.node(two_applications()).await;
        let [ada, _] = SHOP.enroll(&node, ["ada", "bob"]).await;

        let group = ada.post("/v1/groups", json!({ "members": ["shop--bob"] })).ok().await;
        let path = format!("/v1/conversations/g:{}/call", string(&group["id"]));
        let call = ada.post(&path, json!({})).ok().await;
        let owned = ada.post("/v1/owned-rooms", Value::Null).ok().await;
        for name in [&group["id"], &call["room"], &owned["room"]] {
            assert!(string(name).starts_with("shop--"), "{name}");
        }

        // Not even the cluster's back end takes a room out of its application.
        node.enroll(["eve"]).await;
        let path = format!("/v1/owned-rooms/{}/owner", string(&owned["room"]));
        assert_eq!(ada.put(&path, json!({ "to": "eve" })).refused().await, NAME_NOT_OWNED);
        assert_eq!(node.backend().put(&path, json!({ "to": "eve" })).refused().await, (404, 3001));

        let path = format!("/v1/owned-rooms/{}/token", string(&owned["room"]));
        for access in [call, ada.post(&path, Value::Null).ok().await] {
            SignalSocket::join(&node, string(&access["token"])).await;
        }
    });
}

#[test]
fn an_application_reviews_only_its_own_messages_and_the_cluster_has_the_last_word() {
    simulate(async |world| {
        // Each address refuses the message that consists of its path.
        let backend = StandIn::start(|call| {
            let is_allowed = call.json["content"]["text"]["text"] != call.path;
            Answer::json(json!({ "allow": is_allowed }))
        })
        .await;
        let mut config = two_applications();
        let url = backend.url();
        config["callbacks"]["before"] = json!([
            { "url": format!("{url}/all"), "kinds": ["message"] },
            { "url": format!("{url}/own"), "kinds": ["message"], "application": "shop" },
        ]);
        let node = world.node(config).await;
        let [shopper, _] = SHOP.enroll(&node, ["ada", "bob"]).await;
        let [blogger, _] = BLOG.enroll(&node, ["ada", "bob"]).await;

        write(&blogger, "blog--bob", "/own").ok().await;
        assert_eq!(write(&blogger, "shop--bob", "hello").refused().await, NAME_NOT_OWNED);
        for words in ["/own", "/all"] {
            assert_eq!(refusal(write(&shopper, "shop--bob", words)).await, "CallbackRefused");
        }

        let calls: Value =
            backend.calls().iter().map(|call| json!([call.path, signer(call)])).collect();
        let of_cluster = json!(["/all", API_KEY]);
        let of_shop = json!(["/own", SHOP.key()]);
        assert_eq!(calls, json!([of_cluster, of_shop, of_shop, of_cluster]));
    });
}

#[test]
fn an_unnamed_worker_gets_only_the_rooms_of_its_keys_application() {
    simulate(async |world| {
        let node = world.node(two_applications()).await;
        let owners =
            [("key-of-shop", "shop--hall"), ("key-of-blog", "blog--hall"), (API_KEY, "hall")];
        let mut workers = Vec::new();
        for (key, room) in owners {
            let token = sign(json!({ "iss": key, "video": { "agent": true } }));
            workers.push(Worker::with_token(&node, &token, json!({}), json!({})).await);
            let admin = node.room_admin(room);
            admin.twirp("RoomService/CreateRoom", json!({ "name": room })).ok().await;
        }
        pass(SECOND * 3).await;

        for (worker, (key, room)) in workers.iter().zip(owners) {
            let assignment = worker.nth("assignment", 0).await;
            assert_eq!(claims_of(string(&assignment["token"]))["iss"], key);
            let offers = Value::from(worker.all("availability"));
            assert_eq!(column(&offers, "job/room/name"), json!([room]));
        }
    });
}

#[test]
fn trunks_and_rules_belong_to_the_application_that_made_them() {
    simulate(async |world| {
        let mut config = two_applications();
        config["sip"] = json!({ "secret": "7d1f4c9be2a85036c47e19b0f5d3a68e" });
        config["egress"] = json!({ "worker": world.folder().join("no-mixer") });
        let node = world.node(config).await;
        let [shop, blog] = [SHOP, BLOG].map(|application| application.backend(&node));
        let create_trunk = |backend: &Client, numbers: Value| {
            let trunk = json!({ "numbers": numbers, "allowedAddresses": ["127.0.0.1"] });
            backend.twirp("SIP/CreateSIPInboundTrunk", json!({ "trunk": trunk }))
        };

        let id = create_trunk(&shop, json!(["+15550101"])).ok().await["sip_trunk_id"].take();
        assert!(string(&id).starts_with("shop--"), "{id}");
        let create_rule = |backend: &Client, room: &str| {
            let rule = json!({ "dispatchRuleDirect": { "roomName": room } });
            backend.twirp("SIP/CreateSIPDispatchRule", json!({ "rule": rule, "trunkIds": [id] }))
        };
        for (request, error) in [
            (create_trunk(&blog, json!(["+15550101"])), "SipOverlap"),
            (create_trunk(&blog, json!([])), "MalformedRequest"),
            (create_rule(&shop, "blog--hall"), "NameNotOwned"),
            (create_rule(&blog, "blog--hall"), "SipEntryNotFound"),
            (blog.twirp("SIP/DeleteSIPTrunk", json!({ "sipTrunkId": id })), "SipEntryNotFound"),
        ] {
            assert_eq!(request.await.json["meta"]["name"], error);
        }

        create_rule(&shop, "shop--hall").ok().await;
        for list in ["SIP/ListSIPInboundTrunk", "SIP/ListSIPDispatchRule"] {
            assert!(shop.twirp(list, json!({})).ok().await["items"][0].is_object());
            assert!(blog.twirp(list, json!({})).ok().await["items"][0].is_null());
        }
    });
}

#[test]
fn gifts_envelopes_and_imports_name_no_foreign_account() {
    simulate(async |world| {
        let node = world.node(two_applications()).await;
        let shop = SHOP.backend(&node);
        let cluster = node.backend();
        let eve = "blog--eve";
        let gift = json!({ "id": "1", "sender": eve, "kind": "rose", "price": 1 });
        let envelope = json!({ "id": "1", "sender": eve, "amount": 9, "shares": 3 });
        let friends = json!({ "friends": [{ "user": "shop--ada", "peer": eve }] });

        for (backend, path, body) in [
            (&shop, "/v1/rooms/shop--stage/live/gifts", json!({ "gifts": [gift] })),
            (&shop, "/v1/rooms/shop--stage/live/envelopes", envelope),
            (&shop, "/v1/rooms/shop--stage/live/envelopes/1/claims", json!({ "who": eve })),
            (&cluster, "/v1/friends/import", friends),
        ] {
            assert_eq!(backend.post(path, body).refused().await, NAME_NOT_OWNED, "{path}");
        }
    });
}

#[test]
fn the_file_of_a_user_goes_into_no_message_or_profile_of_another_application() {
    simulate(async |world| {
        let mut config = two_applications();
        config["files"] = json!({ "limits": { "reserve_bytes": 1_000_000 } });
        let node = world.node(config).await;
        let [ada, _] = SHOP.enroll(&node, ["ada", "bob"]).await;
        let [eve, _] = BLOG.enroll(&node, ["eve", "bob"]).await;
        let [outsider, _] = node.enroll(["eve", "bob"]).await;
        let id = upload(&ada, "payslip.txt", b"payslip").await.id;

        let (file, address) = (json!({ "file": { "id": id } }), format!("stoa:{id}"));
        let elsewhere = json!({ "url": "https://example.org/a.png" });
        let contents = [
            json!({ "file": file }),
            json!({ "text": { "attachments": [{ "file": file }] } }),
            json!({ "image": { "file": elsewhere, "thumbnail": address } }),
            // A report of it would link to the file.
            json!({ "custom": { "kind": "card", "summary": id } }),
        ];
        for (user, prefix) in [(&ada, "shop--"), (&eve, "blog--"), (&outsider, "")] {
            let peer = format!("{prefix}bob");
            let sent = write(user, &peer, "hello").ok().await;
            let chat = string(&sent["conversation"]);
            let (first, group) =
                (format!("/v1/conversations/{chat}/messages/1"), format!("{prefix}g"));
            let mut requests = vec![
                user.put(&first, json!({ "content": contents[1] })),
                user.patch("/v1/profile", json!({ "avatar": address })),
                user.post("/v1/groups", json!({ "id": group, "name": "G", "avatar": address })),
            ];
            for content in &contents {
                requests
                    .push(user.post("/v1/messages", json!({ "user": peer, "content": content })));
            }

            for request in requests {
                if prefix == "shop--" {
                    request.ok().await;
                } else {
                    assert_eq!(request.refused().await, NAME_NOT_OWNED);
                }
            }
        }
    });
}
