//! The events that a back end gets, their gaps, and addresses that pause or leave.

use serde_json::{Value, json};

use super::support::{config, failed_calls, status};
use crate::{
    chat::support::{
        ADA_AND_BOB, assert_says, column, holder, log_in, online, rows, string, table,
    },
    harness::{
        Answer, Call, ChatSocket, MINUTE, Node, SECOND, StandIn, World, pass, simulate, until,
    },
};

/// A node that reports these events to a back end, which answers with `http_status`.
async fn reporting(world: &World, events: &str, http_status: u16) -> (Node, StandIn) {
    let backend = StandIn::start(move |_| Answer::status(http_status)).await;
    let address = json!({ "url": backend.url(), "events": [events] });
    let node = world.node(config(json!({ "after": [address] }))).await;
    subscription(&node, |_| true).await;
    (node, backend)
}

/// The status of the only subscription, as soon as it passes the test.
async fn subscription(node: &Node, test: impl Fn(&Value) -> bool) -> Value {
    let look = async || status(node).await["after"].get(0).cloned().filter(&test);
    until("the subscription to be as expected", look).await
}

fn events_of(calls: &[Call]) -> Value {
    calls.iter().flat_map(|call| rows(&call.json["events"])).cloned().collect()
}

/// The events whose `field` has a value, which must form a chain by their `previous`.
async fn chain(backend: &StandIn, field: &str, value: &str) -> Value {
    pass(SECOND).await;
    let all = events_of(&backend.calls());
    let events: Vec<&Value> = rows(&all).iter().filter(|event| event[field] == value).collect();
    for pair in events.windows(2) {
        assert_eq!(pair[1]["previous"], pair[0]["id"]);
    }
    json!(events)
}

/// Lets a paused address accept events again, and returns those of its backlog.
async fn resume(node: &Node, backend: &StandIn) -> Vec<Call> {
    let earlier = backend.calls().len();
    backend.answer(|_| Answer::status(204));
    node.backend().post("/v1/callbacks/after/default/resume", Value::Null).ok().await;
    subscription(node, |subscription| subscription["backlog"].is_null()).await;
    backend.calls().split_off(earlier)
}

#[test]
fn a_back_end_is_told_of_a_groups_life_in_order() {
    simulate(async |world| {
        let (node, backend) = reporting(world, "*", 204).await;
        let [ada, bob, _] = online(&node, ["ada", "bob", "cyd"]).await;
        let club = json!({
            "id": "club", "kind": "GROUP_KIND_PUBLIC", "name": "Club", "members": ["bob", "cyd"],
        });

        ada.ok(json!({ "groupCreate": club })).await;
        ada.ok(json!({ "groupUpdate": { "group": "club", "name": "Team" } })).await;
        bob.ok(json!({ "groupLeave": { "group": "club" } })).await;
        ada.ok(json!({ "groupRemove": { "group": "club", "users": ["cyd"] } })).await;
        ada.ok(json!({ "groupDismiss": { "group": "club" } })).await;

        let expected = json!([
            ["group_created", "ada", null, "Club"],
            ["members_joined", "ada", ["ada"], null],
            ["members_joined", "ada", ["bob", "cyd"], null],
            ["group_changed", "ada", null, "Team"],
            ["members_left", "bob", ["bob"], null],
            ["members_removed", "ada", ["cyd"], null],
            ["group_dismissed", "ada", null, null],
        ]);
        let events = chain(&backend, "group", "club").await;
        assert_eq!(table(&events, &["event", "user", "users", "name"]), expected);
    });
}

#[test]
fn a_back_end_is_told_of_accounts_logins_and_sockets_but_not_of_imports() {
    simulate(async |world| {
        let (node, backend) = reporting(world, "*", 204).await;
        node.enroll(["imported"]).await;
        node.backend().post("/v1/accounts", json!({ "user": "eve" })).ok().await;
        let eve = holder(&node, &log_in(&node, "eve", "phone").await);

        let phone = ChatSocket::connect(&eve, "phone").await;
        pass(SECOND).await;
        phone.ok(json!({ "profileSet": { "name": "Eve" } })).await;
        drop(phone);
        pass(SECOND).await;
        eve.delete("/v1/sessions/current").ok().await;
        for is_disabled in [true, false] {
            let state = json!({ "disabled": is_disabled });
            node.backend().patch("/v1/accounts/eve/state", state).ok().await;
        }
        node.backend().delete("/v1/accounts/eve").ok().await;

        let expected = json!([
            ["account_created", null],
            ["logged_in", "phone"],
            ["device_online", "phone"],
            ["profile_changed", null],
            ["device_offline", "phone"],
            ["logged_out", "phone"],
            ["account_disabled", null],
            ["account_enabled", null],
            ["account_deleted", null],
        ]);
        assert_eq!(table(&chain(&backend, "user", "eve").await, &["event", "device"]), expected);
        assert_eq!(chain(&backend, "user", "imported").await, json!([]));
    });
}

/// An address that took message 1, and is paused with the messages 2 to 6 in its backlog.
struct PausedAddress {
    node: Node,
    backend: StandIn,
    ada: ChatSocket,
}

impl PausedAddress {
    async fn start(world: &World) -> Self {
        let (node, backend) = reporting(world, "message_sent", 204).await;
        let [ada, _] = online(&node, ["ada", "bob"]).await;
        ada.send("bob", "1").await;
        subscription(&node, |subscription| subscription["delivered"] == "1").await;

        backend.answer(|_| Answer::status(410));
        for words in ["2", "3", "4", "5", "6"] {
            ada.send("bob", words).await;
        }
        subscription(&node, |subscription| subscription["paused"] == true).await;
        Self { node, backend, ada }
    }

    /// Reloads the node with these keys of the address, and lets a second pass.
    async fn configure(&self, mut address: Value) {
        address["url"] = self.backend.url().into();
        address["events"] = json!(["message_sent"]);
        self.node.reload(config(json!({ "after": [address] }))).await;
        pass(SECOND).await;
    }

    async fn dropped(&self) -> Value {
        subscription(&self.node, |_| true).await["dropped"].take()
    }

    /// Sends message 7 and resumes. The events must be `expected`, and tell of `lost` others.
    async fn assert_gap(&self, lost: u64, expected: Value) {
        self.configure(json!({})).await;
        self.ada.send("bob", "7").await;
        let calls = resume(&self.node, &self.backend).await;

        let events = events_of(&calls);
        assert_eq!(table(&events, &["message/content/text/text", "dropped"]), expected);
        let first = events_of(&self.backend.calls())[0].take();
        let prefix = string(&first["id"]).strip_suffix('1').unwrap();
        assert_eq!(events[0]["previous"], format!("{prefix}{}", 1 + lost));
        assert_eq!(calls.last().unwrap().json["droppedTotal"], lost);
        let labels = [("outcome", "dropped")];
        assert_eq!(self.node.metric("stoa_callbacks_after_total", &labels).await, lost);
    }
}

#[test]
fn beyond_the_count_of_events_to_keep_dropped_and_previous_name_what_is_missing() {
    simulate(async |world| {
        let address = PausedAddress::start(world).await;
        address.configure(json!({ "keep_events": 3 })).await;

        assert_eq!(address.dropped().await, "2");
        address.assert_gap(2, json!([["4", 2], ["5", 0], ["6", 0], ["7", 0]])).await;
    });
}

#[test]
fn beyond_the_time_to_keep_events_dropped_and_previous_name_what_is_missing() {
    simulate(async |world| {
        let address = PausedAddress::start(world).await;
        address.configure(json!({ "keep_s": 60 })).await;

        pass(MINUTE - 3 * SECOND).await;
        assert_eq!(address.dropped().await, Value::Null);
        pass(4 * SECOND).await;
        assert_eq!(address.dropped().await, "5");
        address.assert_gap(5, json!([["7", 5]])).await;
    });
}

#[test]
fn a_backlog_goes_in_batches_of_at_most_100_events_or_100_kib_without_recalled_texts() {
    simulate(async |world| {
        let (node, backend) = reporting(world, "message_sent", 410).await;
        let [ada, _] = online(&node, ["ada", "bob"]).await;
        ada.send("bob", "regretted").await;
        subscription(&node, |subscription| subscription["paused"] == true).await;
        ada.ok(json!({ "withdraw": { "conversation": ADA_AND_BOB, "seq": "1" } })).await;

        let short = (0..150).map(|index| index.to_string());
        let mut expected = vec![Value::Null];
        for words in short.chain(std::iter::repeat_n("x".repeat(8_000), 30)) {
            ada.send("bob", &words).await;
            expected.push(words.into());
        }
        pass(MINUTE).await;
        assert_eq!(backend.calls().len(), 1, "a paused address is left alone");

        let calls = resume(&node, &backend).await;
        assert_eq!(column(&events_of(&calls), "message/content/text/text"), json!(expected));
        assert_eq!(subscription(&node, |_| true).await["delivered"], "181");
        assert_eq!(calls.iter().map(|call| rows(&call.json["events"]).len()).max(), Some(100));
        assert!(calls.len() < 7, "{} calls", calls.len());
        assert!(calls.iter().all(|call| call.body.len() < 100 << 10));
    });
}

#[test]
fn a_backlog_can_be_discarded_and_an_address_that_leaves_the_configuration_is_unsubscribed() {
    simulate(async |world| {
        let (node, _backend) = reporting(world, "message_sent", 503).await;
        let [ada, _] = online(&node, ["ada", "bob"]).await;
        let path = "/v1/callbacks/after/default";
        ada.send("bob", "unwanted").await;
        assert_eq!(subscription(&node, |_| true).await["backlog"], "1");
        let test = node.backend().post(&format!("{path}/test"), Value::Null).ok().await;
        assert_says(&test["cause"], "status 503");

        assert_eq!(node.user("ada").delete(path).await.status, 403);
        node.backend().delete(path).ok().await;
        assert_eq!(subscription(&node, |_| true).await["backlog"], Value::Null);

        node.reload(config(json!({}))).await;
        pass(10 * SECOND).await;
        assert_eq!(status(&node).await["after"], Value::Null);
        assert_eq!(node.backend().delete(path).await.status, 404);
    });
}

#[test]
fn any_node_shows_the_failures_of_all_and_reports_events_to_an_address_that_only_one_has() {
    simulate(async |world| {
        let takes_only_events =
            |call: &Call| Answer::status(if call.json["event"] == "events" { 200 } else { 500 });
        let backend = StandIn::start(takes_only_events).await;
        let [first, second, third] = world.cluster(json!({})).await;
        let before = json!([{ "url": backend.url(), "kinds": ["message"], "on_failure": "open" }]);
        let after = json!([{ "url": backend.url() }]);
        second.reload(json!({ "callbacks": { "before": before, "after": after } })).await;
        subscription(&first, |_| true).await;

        let [ada, _] = second.enroll(["ada", "bob"]).await;
        ChatSocket::connect(&ada, "phone").await.send("bob", "asked").await;
        ChatSocket::connect(&ada.at(&third), "laptop").await.send("bob", "not asked").await;

        let shown = subscription(&first, |subscription| subscription["delivered"] == "2").await;
        assert_eq!(json!([shown["node"], shown["origin"]]), json!([2, backend.url()]));
        assert_eq!(table(&status(&first).await["before"], &["node", "failed"]), json!([[2, "1"]]));
        let failed = table(&failed_calls(&first).await, &["node", "event"]);
        assert_eq!(failed, json!([[2, "before_message"]]));
    });
}
