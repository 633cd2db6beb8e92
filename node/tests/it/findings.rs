//! The one list of findings: the health, the status and the metric show the same.

use serde_json::{Value, json};

use crate::{
    applications::keys::Key,
    harness::{API_KEY, Answer, MINUTE, Node, SECOND, StandIn, pass, simulate, until},
    operators::{add_operator, sign_in},
};

/// Whether FFmpeg is installed must not matter.
fn config() -> Value {
    json!({ "media": { "tasks": { "run_steps": false } } })
}

/// The finding with a name, after checking that the status has exactly the health's.
pub(crate) async fn finding(node: &Node, name: &str) -> Option<Value> {
    let health = node.operator().get("/v1/health").ok().await;
    let status = node.operator().get("/v1/nodes").ok().await;
    let find = |answer: &Value| {
        answer["findings"].as_array().unwrap().iter().find(|found| found["name"] == name).cloned()
    };

    let (Some(found), Some(in_status)) = (find(&health), find(&status)) else {
        assert_eq!(find(&health), find(&status));
        return None;
    };
    for field in ["severity", "text", "action", "manual"] {
        assert_eq!(found[field], in_status[field]);
    }
    assert_eq!(health["status"], status["health"]);

    let [text, action, manual] = ["text", "action", "manual"].map(|it| found[it].as_str().unwrap());
    assert!(status["warnings"].as_array().unwrap().contains(&format!("{text} {action}").into()));
    let (page, _) = manual.split_once('#').unwrap_or((manual, ""));
    assert_eq!(node.anonymous().get(page).await.status, 200);
    Some(found)
}

#[test]
fn a_receiver_that_keeps_failing_is_a_finding_of_a_single_node_until_it_answers() {
    simulate(async |world| {
        let receiver = StandIn::start(|_| Answer::status(503)).await;
        let mut config = config();
        config["webhook"] =
            json!({ "urls": [format!("{}?hidden", receiver.url())], "api_key": API_KEY });
        let node = world.node(config).await;
        let lobby = json!({ "name": "lobby" });
        node.room_admin("lobby").twirp("RoomService/CreateRoom", lobby).ok().await;

        pass(30 * SECOND).await;
        assert_eq!(finding(&node, "webhookFailing").await, None);

        // Nobody asks the health before the scrape.
        pass(MINUTE).await;
        let labels = [("kind", "webhookFailing"), ("severity", "warning")];
        assert_eq!(node.metric("stoa_findings", &labels).await, 1);
        let text = finding(&node, "webhookFailing").await.unwrap()["text"].to_string();
        assert!(text.contains("it answers 503") && !text.contains("hidden"), "{text}");

        receiver.answer(|_| Answer::status(200));
        pass(MINUTE).await;
        assert_eq!(node.metric("stoa_findings", &labels).await, 0);
        assert_eq!(finding(&node, "webhookFailing").await, None);
    });
}

#[test]
fn a_rule_that_has_lost_its_key_is_a_finding_before_any_call_and_until_it_is_replaced() {
    simulate(async |world| {
        let mut config = config();
        config["sip"] =
            json!({ "secret": "7d1f4c9be2a85036c47e19b0f5d3a68e", "spoken_prompts": false });
        config["egress"] = json!({ "worker": world.folder().join("no-mixer") });
        let node = world.node(config).await;
        let key = Key::create(&node, json!({ "name": "former", "cluster": true })).await;
        let claims = json!({ "sip": { "admin": true }, "video": { "roomRecord": true } });
        let rule = json!({
            "rule": { "dispatchRuleDirect": { "roomName": "desk" } },
            "roomConfig": { "egress": { "tracks": { "filepath": "{track_id}" } } },
        });
        let former = node.anonymous().with_token(&key.sign(claims.clone()));
        let stored = former.twirp("SIP/CreateSIPDispatchRule", rule.clone()).ok().await;
        let id = &stored["sip_dispatch_rule_id"];
        pass(10 * SECOND).await;
        assert_eq!(finding(&node, "ruleNotRecording").await, None);

        // An admin who saves it in the console does not take its recording along.
        let replacement = json!({ "sipDispatchRuleId": id, "replace": rule });
        add_operator(&node, "dana", "admin").await;
        let dana = sign_in(&node, "dana").await;
        dana.twirp("SIP/UpdateSIPDispatchRule", replacement.clone()).ok().await;
        node.operator().delete("/v1/operators/dana").ok().await;
        pass(10 * SECOND).await;
        assert_eq!(finding(&node, "ruleNotRecording").await, None);

        node.operator().delete(&key.path()).ok().await;
        pass(10 * SECOND).await;
        let text = finding(&node, "ruleNotRecording").await.unwrap()["text"].to_string();
        assert!(text.contains(id.as_str().unwrap()) && text.contains("key former"), "{text}");

        let heir = node.anonymous().with_claims(claims);
        heir.twirp("SIP/UpdateSIPDispatchRule", replacement).ok().await;
        pass(10 * SECOND).await;
        assert_eq!(finding(&node, "ruleNotRecording").await, None);
    });
}

#[test]
fn the_findings_of_an_application_name_it_and_that_of_a_limit_ends_with_its_change() {
    simulate(async |world| {
        let receiver = StandIn::start(|_| Answer::status(503)).await;
        let node = world.node(config()).await;
        let limits = |bytes: u64| json!({ "stored_bytes": bytes });
        let new = json!({ "name": "shop", "limits": limits(0), "webhookUrls": [receiver.url()] });
        let shop = Key::of_new_application(&node, new).await.backend(&node);
        pass(SECOND).await;
        shop.twirp("RoomService/CreateRoom", json!({ "name": "shop--hall" })).ok().await;
        pass(2 * MINUTE).await;
        let text = finding(&node, "webhookFailing").await.unwrap()["text"].to_string();
        assert!(text.contains("of the application shop"), "{text}");

        let recording = shop.put("/v1/streams/shop--show/recording", json!({}));
        assert_eq!(recording.refused().await, (403, 1073));
        pass(10 * SECOND).await;
        assert!(finding(&node, "applicationLimited").await.is_some());
        let raised = json!({ "limits": limits(1_000) });
        node.operator().patch("/v1/applications/shop", raised).ok().await;
        pass(10 * SECOND).await;
        assert_eq!(finding(&node, "applicationLimited").await, None);
    });
}

#[test]
fn a_node_that_is_cut_off_finds_no_quorum_and_the_others_miss_it() {
    simulate(async |world| {
        let [first, _second, third] = world.cluster(config()).await;
        third.cut_off(true);

        let scraped = async |node: &Node, labels: &[(&str, &str)]| {
            pass(10 * SECOND).await;
            (node.metric("stoa_findings", labels).await == 1).then_some(())
        };
        let critical = [("kind", "noQuorum"), ("severity", "critical")];
        until("the lost quorum", async || scraped(&third, &critical).await).await;
        until("the lost node", async || scraped(&first, &[("kind", "unreachable")]).await).await;

        assert_eq!(finding(&third, "noQuorum").await.unwrap()["severity"], "critical");
        assert_eq!(finding(&first, "unreachable").await.unwrap()["node"], 3);
        assert_eq!(finding(&first, "noQuorum").await, None);
    });
}

#[test]
fn a_refused_reload_is_a_finding_until_one_succeeds() {
    simulate(async |world| {
        let node = world.node(config()).await;
        node.write_config(json!({ "webhook": { "urls": ["no URL"] } }));
        assert_ne!(node.operator().post("/v1/config/reload", Value::Null).await.status, 200);
        let found = finding(&node, "reloadFailed").await.unwrap();
        assert!(found["text"].to_string().contains("webhook"), "{found}");

        node.reload(config()).await;
        assert_eq!(finding(&node, "reloadFailed").await, None);
    });
}
