//! The one list of findings: the health, the status and the metric show the same.

use serde_json::{Value, json};

use crate::harness::{API_KEY, Answer, MINUTE, Node, SECOND, StandIn, pass, simulate, until};

/// Whether FFmpeg is installed must not matter.
fn config() -> Value {
    json!({ "media": { "tasks": { "run_steps": false } } })
}

/// The finding with a name, after checking that the status has exactly the health's.
async fn finding(node: &Node, name: &str) -> Option<Value> {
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
