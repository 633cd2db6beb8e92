//! Pushes that make a device ring.

use serde_json::{Value, json};

use super::{CHAT, GROUP, Pair, say};
use crate::harness::{MINUTE, Request, SECOND, pass, simulate};

const CHAT_CALL: &str = "/v1/conversations/c:ada:bob/call";
const GROUP_CALL: &str = "/v1/conversations/g:team/call";

/// The request by which ada rings bob for a call that is not Stoa's own, or stops that.
fn ring(pair: &Pair, is_cancelled: bool) -> Request {
    let call = json!({ "user": "bob", "call": "room", "video": true, "cancel": is_cancelled });
    pair.ada.post("/v1/push/calls", call)
}

/// Sends a request that must succeed, and gives its pushes the time to arrive.
async fn act(request: Request) -> Value {
    let response = request.ok().await;
    pass(5 * SECOND).await;
    response
}

#[test]
fn a_call_rings_by_voip_in_a_muted_conversation_and_can_be_cancelled() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let ios = pair.register("ios", pair.services.voip_device()).await;
        let phone = pair.phone().await;
        say(&pair.bob, CHAT, "do not write").await;
        pair.mute(CHAT).await;

        assert_eq!(ring(&pair, false).ok().await, json!({ "devices": 2 }));
        let [voip] = ios.pushes().try_into().unwrap();
        assert_eq!(voip.headers["apns-push-type"], "voip");
        assert_eq!(
            json!([voip.data["call"]["id"], voip.data["call"]["video"]]),
            json!(["room", true])
        );

        ring(&pair, true).ok().await;
        let [rang, missed] = phone.pushes().try_into().unwrap();
        assert_eq!(rang.data["action"], "ring");
        assert_eq!(
            missed.fields(&["event", "collapse"]),
            json!(["missed_call", rang.data["collapse"]])
        );
    });
}

#[test]
fn a_user_rings_another_ten_times_a_minute_and_never_one_who_blocks_her() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        pair.phone().await;

        for count in 0..10 {
            ring(&pair, count == 1).ok().await;
        }
        pass(MINUTE - 2 * SECOND).await;
        assert_eq!(ring(&pair, false).await.json["name"], "RateLimited");
        pass(2 * SECOND).await;
        ring(&pair, false).ok().await;

        pair.bob.put("/v1/blocks/ada", json!({})).ok().await;
        assert_eq!(ring(&pair, false).await.json["name"], "ContactRefused");
    });
}

#[test]
fn a_private_call_stops_ringing_when_it_is_missed_or_answered_elsewhere() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let phone = pair.phone().await;

        let call = act(pair.ada.post(CHAT_CALL, json!({ "video": true }))).await;
        let ring = phone.push_with("action", "ring").await;
        assert_eq!(
            ring.data["call"],
            json!({ "id": call["room"], "video": true, "data": "stoa.call" })
        );
        assert_eq!(ring.data["conversation"], CHAT);
        act(pair.ada.delete(CHAT_CALL)).await;
        phone.push_with("event", "missed_call").await;

        act(pair.ada.post(CHAT_CALL, json!({}))).await;
        act(pair.bob.post(&format!("{CHAT_CALL}/answer"), json!({ "device": "laptop" }))).await;
        let withdrawal = phone.push_with("action", "withdraw").await;
        assert_eq!(withdrawal.data["collapse"], ring.data["collapse"]);

        // No alert: the call's message is not pushed as well.
        assert_eq!(phone.all("action"), json!(["ring", "replace", "ring", "withdraw"]));
    });
}

#[test]
fn a_groups_call_rings_each_kind_of_device_and_stops_when_it_is_declined() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let phone = pair.phone().await;
        act(pair.ada.post(CHAT_CALL, json!({}))).await;
        act(pair.ada.delete(CHAT_CALL)).await;
        let private_tag = phone.push_with("action", "ring").await.data["collapse"].take();

        let ios = pair.register("ios", pair.services.voip_device()).await;
        let browser =
            pair.register("browser", pair.services.web_device("PUSH_KIND_WEB_PUSH")).await;
        act(pair.ada.post(GROUP_CALL, json!({}))).await;
        let voip = ios.push_with("action", "ring").await;
        assert_eq!(voip.headers["apns-push-type"], "voip");
        assert_eq!(voip.data["conversation"], GROUP);
        assert_ne!(
            voip.data["collapse"], private_tag,
            "it would replace the caller's private call"
        );

        let shown = browser.push_with("action", "ring").await.payload["notification"].take();
        assert_eq!(
            json!([shown["title"], shown["navigate"]]),
            json!(["Team", "/#messages/g%3Ateam"])
        );

        act(pair.bob.delete(GROUP_CALL)).await;
        let withdrawal = phone.push_with("action", "withdraw").await;
        assert_eq!(withdrawal.data["collapse"], voip.data["collapse"]);
    });
}

#[test]
fn without_a_preview_a_call_names_neither_its_caller_nor_its_group() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let phone = pair.phone().await;
        pair.bob
            .patch("/v1/push/settings", json!({ "preview": "PUSH_PREVIEW_NOTHING" }))
            .ok()
            .await;

        let call = act(pair.ada.post(GROUP_CALL, json!({}))).await;
        act(pair.ada.delete(GROUP_CALL)).await;
        assert_eq!(phone.all("event"), json!(["call", "missed_call"]));
        for push in phone.pushes() {
            assert_eq!(push.data["call"]["id"], call["room"]);
            for name in ["\"ada\"", GROUP] {
                assert!(!push.payload.to_string().contains(name), "the service reads {name}");
            }
        }
    });
}
