//! Tries, limits and budgets count over all nodes.

use std::{cell::Cell, collections::BTreeSet, env};

use futures_util::{
    StreamExt as _,
    future::{join, join_all},
    stream,
};
use serde_json::{Value, json};

use super::{
    BUDGET_SPENT, CODE_WRONG, Carrier, NUMBER, RATE_LIMITED, approve, config, enter_code,
    error_code, from_phone, other_code_than, receive_code, request_code,
};
use crate::harness::{Answer, Node, SECOND, pass, simulate, until, within};

/// Waits until no message is queued or on its way to a carrier.
async fn until_drained(node: &Node) {
    until("the queue to drain", async || {
        let status = node.backend().get("/v1/sms/status").ok().await;
        let claimed = node.backend().get("/v1/sms/messages?status=claimed").ok().await;
        (status["queued"].is_null() && claimed["messages"].is_null()).then_some(())
    })
    .await;
}

/// How many texts have left. Each must be for another number.
fn count_distinct_texts(carrier: &Carrier) -> usize {
    let numbers: BTreeSet<String> = carrier.texts().into_iter().map(|text| text.to).collect();
    assert_eq!(numbers.len(), carrier.texts().len(), "a number got two texts");
    numbers.len()
}

#[test]
fn a_code_has_five_tries_over_three_nodes() {
    simulate(async |world| {
        let carrier = Carrier::of_texts("only").await;
        let nodes = world.cluster(config(&[&carrier], json!({}))).await;
        let code_after_wrong_tries = async |number, tries| {
            let code = receive_code(&nodes[0], &carrier, number).await;
            for node in nodes.iter().cycle().take(tries) {
                let guess = enter_code(node, number, json!({ "code": other_code_than(&code) }));
                assert_eq!(error_code(guess).await, CODE_WRONG);
            }
            json!({ "code": code })
        };

        let valid = code_after_wrong_tries("+4915130010001", 4).await;
        enter_code(&nodes[2], "+4915130010001", valid).ok().await;

        let void = code_after_wrong_tries(NUMBER, 5).await;
        for node in &nodes {
            assert_eq!(error_code(enter_code(node, NUMBER, void.clone())).await, CODE_WRONG);
        }
    });
}

#[test]
fn a_code_is_sent_by_one_of_three_nodes_and_works_on_only_one() {
    simulate(async |world| {
        let carrier = Carrier::of_texts("only").await;
        let nodes = world.cluster(config(&[&carrier], json!({}))).await;
        let code = json!({ "code": receive_code(&nodes[1], &carrier, NUMBER).await });
        assert_eq!(error_code(request_code(&nodes[2], NUMBER, json!({}))).await, RATE_LIMITED);

        let log_in = async |node| enter_code(node, NUMBER, code.clone()).await.status;
        let mut statuses = join_all(nodes.iter().map(log_in)).await;
        statuses.sort_unstable();
        assert_eq!(statuses, [200, 401, 401]);
    });
}

/// `THOROUGH=1` requests a code for every number of the prefix.
#[test]
fn of_a_flood_of_requests_from_500_addresses_for_one_prefix_20_texts_leave() {
    simulate(async |world| {
        let requests = if env::var_os("THOROUGH").is_some() { 10_000 } else { 500 };
        let carrier = Carrier::of_texts("only").await;
        let nodes = world.cluster(config(&[&carrier], json!({}))).await;
        let request = async |index: usize| {
            let address = format!("2001:db8:{:x}::1", index % 500);
            let body = from_phone(&format!("+491513002{index:04}"), json!({}));
            let client = nodes[index % 3].anonymous().with_address(&address);
            client.post("/v1/sms/codes", body).await.status
        };

        let flood = stream::iter(0..requests).map(request).buffer_unordered(25);
        let statuses: Vec<u16> = flood.collect().await;
        let count = |wanted| statuses.iter().filter(|status| **status == wanted).count();
        assert_eq!([count(200), count(429)], [20, requests - 20]);

        until_drained(&nodes[0]).await;
        assert_eq!(count_distinct_texts(&carrier), 20);
    });
}

#[test]
fn the_budget_is_never_exceeded_also_while_leaders_change() {
    simulate(async |world| {
        // With a slow carrier, more is queued than the budget will pay for.
        let carrier = Carrier::of_texts("only").await;
        carrier.server.answer(|_| Answer::json(json!({})).after(SECOND));
        let keys = json!({ "countries": ["FR"], "budgets": [{ "country": "FR", "daily": 30 }] });
        let [leader, second, third] = world.cluster(config(&[&carrier], keys)).await;
        approve(&leader, "note", json!({ "kind": "notice", "text": "A note." })).await;

        let last_number = Cell::new(0);
        let spenders = [&second, &second, &third, &third].map(|node| spend(node, &last_number));
        let cut_off_leader = async {
            carrier.server.call("the first text", |_| true).await;
            leader.cut_off(true);
        };
        within("the budget to be spent", join(cut_off_leader, join_all(spenders))).await;
        leader.cut_off(false);
        until_drained(&second).await;
        pass(5 * SECOND).await;

        let budget = third.backend().get("/v1/sms/budgets").ok().await["budgets"][1].take();
        let spent = budget["spentMicros"].as_str().unwrap().parse::<usize>().unwrap() / 1_000_000;
        let texts = count_distinct_texts(&carrier);
        assert!(0 < texts && texts <= spent && spent <= 30, "{texts} texts, {budget}");
    });
}

/// Sends to new numbers until the budget refuses.
async fn spend(node: &Node, last_number: &Cell<u32>) {
    loop {
        let new_number = |_| format!("+336123{:05}", last_number.replace(last_number.get() + 1));
        let body = json!({ "to": (0..4).map(new_number).collect::<Value>(), "template": "note" });
        if node.backend().post("/v1/sms/messages", body).await.json["code"] == BUDGET_SPENT {
            return;
        }
        pass(SECOND / 2).await;
    }
}
