//! A model test of non-interference. The model is a node on which an application is alone: beside a
//! busy neighbour with the same local names, it must get the same answers, pushes and events.
//!
//! A seed shuffles `requests.txt`. Each request is made with own names, and once more for each of
//! its names with the neighbour's in that place.

use std::{collections::BTreeMap, time::Duration};

use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::SliceRandom as _};
use serde_json::{Value, json};
use tokio::time::timeout;

use super::{Application, BLOG, SHOP, masking::masked, signer, two_applications};
use crate::{
    chat::support::{rows, string},
    harness::{Answer, ChatSocket, Node, StandIn, World, pass, simulate},
};

const PAUSE_AFTER_STEP: Duration = Duration::from_millis(20);
/// Longer than presence and live chats gather their pushes.
const SETTLED_AFTER: Duration = Duration::from_millis(1_500);
/// A day after the test begins, in milliseconds since 1970.
const LATER: &str = "1767700800000";
/// The ids that the node makes: their kind, the end of the path that tells one, and its place in
/// the answer.
const MINTED_IDS: [(&str, &str, &str); 6] = [
    ("asset", "/assets", "/id"),
    ("ingress", "/CreateIngress", "/ingress_id"),
    ("link", "/link", "/code"),
    ("report", "/reports", "/reports/0/id"),
    ("room", "/owned-rooms", "/room"),
    ("session", "/sessions", "/session"),
];

#[test]
fn nothing_that_an_application_sees_depends_on_one_whose_names_come_before_its_own() {
    simulate(async |world| compare(world, SHOP, BLOG, 1).await);
}

#[test]
fn nothing_that_an_application_sees_depends_on_one_whose_names_come_after_its_own() {
    simulate(async |world| compare(world, BLOG, SHOP, 2).await);
}

#[test]
fn the_model_has_every_route_of_chats_table() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let document = node.anonymous().get("/v1/openapi.json").ok().await;
        let [_, lines] = request_lines();

        let mut count = 0;
        for (route, operations) in document["paths"].as_object().unwrap() {
            for (method, operation) in operations.as_object().unwrap() {
                // Only the table describes `as` in these words.
                if operation["parameters"].to_string().contains("on whose behalf a back end acts") {
                    let is_tried = lines.iter().any(|line| calls_route(line, method, route));
                    assert!(is_tried, "requests.txt lacks {method} {route}");
                    count += 1;
                }
            }
        }
        assert!(count >= 80, "only {count} routes were recognised");
    });
}

fn calls_route(line: &str, method: &str, route: &str) -> bool {
    let words: Vec<&str> = line.split([' ', '?']).collect();
    let mut segments = route.split('/').zip(words[2].split('/'));
    words[1].eq_ignore_ascii_case(method)
        && route.split('/').count() == words[2].split('/').count()
        && segments.all(|(pattern, segment)| pattern.starts_with('{') || pattern == segment)
}

/// Those of the set-up, and those of the sequences.
fn request_lines() -> [Vec<&'static str>; 2] {
    let (setup, sequence) = include_str!("requests.txt").split_once("\n---\n").unwrap();
    let is_request = |line: &&str| !line.is_empty() && !line.starts_with('#');
    [setup, sequence].map(|part| part.lines().filter(is_request).collect())
}

async fn compare(world: &World, observed: Application, other: Application, seed: u64) {
    let (quiet_node, quiet_receiver) = reporting_node(world, observed).await;
    let (busy_node, busy_receiver) = reporting_node(world, observed).await;
    let mut neighbour = Tenant::set_up(&busy_node, other).await;
    // Only the neighbour has an egress, since its worker keeps the machine's time.
    let egress = format!("/v1/rooms/{}/egress", other.prefixed("hall"));
    other.backend(&busy_node).post(&egress, json!({})).ok().await;
    let (mut alone, mut beside) =
        tokio::join!(Tenant::set_up(&quiet_node, observed), Tenant::set_up(&busy_node, observed));

    let mut rng = StdRng::seed_from_u64(seed);
    let mut differences = Vec::new();
    let mut answers = Vec::new();
    for (step, other_step) in sequence(&mut rng).into_iter().zip(sequence(&mut rng)) {
        neighbour.take(&other_step, &beside.names).await;

        // Where the application is alone, the number of the neighbour's report may be its own.
        let mut absent = neighbour.names.clone();
        absent.ids.insert("report", "999".to_owned());
        let (expected, actual) =
            tokio::join!(alone.take(&step, &absent), beside.take(&step, &neighbour.names));
        if masked(&expected) != masked(&actual) {
            differences.push(format!("{}\n  alone: {expected}\n  beside: {actual}", step.line));
        }
        answers.push((step, actual));
    }

    pass(SETTLED_AFTER * 5).await;
    let expected = alone.notifications(&quiet_receiver);
    let actual = beside.notifications(&busy_receiver);
    let mut surplus = actual.clone();
    for notification in expected {
        match surplus.iter().position(|found| *found == notification) {
            Some(place) => drop(surplus.remove(place)),
            None => differences.push(format!("only alone: {notification}")),
        }
    }
    differences.extend(surplus.iter().map(|notification| format!("only beside: {notification}")));

    assert!(differences.is_empty(), "seed {seed}:\n{}", differences.join("\n"));
    assert_was_exercised(&answers, &actual);
}

/// Two nodes that refuse everything, or tell nothing, would agree too.
fn assert_was_exercised(answers: &[(Step, Value)], notifications: &[Value]) {
    let mut own_steps = 0;
    let mut failures = Vec::new();
    let mut not_owned = 0;
    for (step, answer) in answers {
        if step.line.contains('~') {
            not_owned += usize::from(answer["error"].to_string().contains("NameNotOwned"));
        } else {
            own_steps += 1;
            failures.extend(answer.get("error").map(|error| format!("{}: {error}", step.line)));
        }
    }

    let listing = failures.join("\n");
    assert!(failures.len() * 4 < own_steps && !listing.contains("NameNotOwned"), "{listing}");
    let foreign_steps = answers.len() - own_steps;
    assert!(not_owned * 4 > foreign_steps * 3, "{not_owned} of {foreign_steps} got 1071");
    for kind in ["message", "typing", "presence", "live", "webhook", "callback"] {
        assert!(notifications.iter().any(|one| one.get(kind).is_some()), "no {kind} has come");
    }
}

/// A node, and the receiver of an application's webhooks and after-callbacks.
async fn reporting_node(world: &World, application: Application) -> (Node, StandIn) {
    let receiver = StandIn::start(|_| Answer::status(204)).await;
    let address = json!({ "application": application.0, "url": receiver.url(), "events": ["*"] });
    let mut config = two_applications();
    config["applications"][application.0]["webhook_urls"] = json!([receiver.url()]);
    config["callbacks"] = json!({ "after": [address] });
    config["egress"] = json!({ "worker": "/bin/true" });

    let node = world.node(config).await;
    pass(SETTLED_AFTER).await;
    (node, receiver)
}

/// A line of `requests.txt` with its choices made. `~` is for the neighbour what `@` is for the
/// caller.
struct Step {
    line: String,
    is_by_backend: bool,
}

fn sequence(rng: &mut StdRng) -> Vec<Step> {
    let [_, lines] = request_lines();
    let mut steps = Vec::new();
    for line in lines {
        let own = line
            .replace("USER", ["bob", "cyd", "dan"][rng.random_range(0..3_usize)])
            .replace("CHAT", if rng.random_bool(0.5) { "c:@ada:@bob" } else { "g:@club" })
            .replace("SEQ", if rng.random_bool(0.5) { "1" } else { "2" });

        let mut variants = vec![own.clone()];
        for (place, _) in own.match_indices('@') {
            if !own[..place].ends_with('@') {
                variants.push(format!("{}~{}", &own[..place], &own[place + 1..]));
            }
        }
        for variant in variants {
            // The neighbour's own conversation exists, unlike one with a user of each.
            let line = variant.replace("c:~ada:@bob", "c:~ada:~bob");
            steps.push(Step { line, is_by_backend: rng.random_bool(0.3) });
        }
    }
    steps.shuffle(rng);
    steps
}

/// What the marks in a line stand for.
#[derive(Clone)]
struct TenantNames {
    application: Application,
    /// The latest of each kind of [`MINTED_IDS`].
    ids: BTreeMap<&'static str, String>,
}

impl TenantNames {
    fn fill_in(&self, mark: char, mut line: String) -> String {
        for (kind, id) in &self.ids {
            line = line.replace(&format!("{mark}@{kind}"), id);
        }
        line.replace(mark, &self.application.prefixed(""))
    }
}

/// An application's clients at one node.
struct Tenant {
    node: Node,
    names: TenantNames,
    /// By user.
    sockets: BTreeMap<&'static str, ChatSocket>,
}

impl Tenant {
    async fn set_up(node: &Node, application: Application) -> Self {
        application.enroll(node, ["ada", "bob", "cyd", "dan"]).await;
        let mut sockets = BTreeMap::new();
        for user in ["ada", "bob"] {
            sockets.insert(user, ChatSocket::connect(&application.user(node, user), "phone").await);
        }

        let names = TenantNames { application, ids: BTreeMap::new() };
        let mut tenant = Self { node: node.clone(), names: names.clone(), sockets };
        let [lines, _] = request_lines();
        for line in lines {
            let step = Step { line: line.to_owned(), is_by_backend: false };
            let answer = tenant.take(&step, &names).await;
            assert!(answer.get("error").is_none(), "{line}: {answer}");
        }
        assert_eq!(tenant.names.ids.len(), MINTED_IDS.len(), "{:?}", tenant.names.ids);
        tenant
    }

    /// Returns the answer as `ok` or as `error`.
    async fn take(&mut self, step: &Step, foreign: &TenantNames) -> Value {
        let line = step.line.replace("TEXT", r#""content":{"text":{"text":"hello"}}"#);
        let line = self.names.fill_in('@', foreign.fill_in('~', line.replace("LATER", LATER)));
        let words: Vec<&str> = line.splitn(4, ' ').collect();
        let &[caller, method, path, ..] = words.as_slice() else { panic!("{line} is no request") };
        let body = words.get(3).map_or(Value::Null, |body| serde_json::from_str(body).unwrap());
        if method == "FRAME" {
            return self.send_frame(caller, json!({ path: body })).await;
        }

        let application = self.names.application;
        let backend = application.backend(&self.node);
        let response = if caller == "app" {
            backend.request(method, path, body).await
        } else if step.is_by_backend {
            let separator = if path.contains('?') { '&' } else { '?' };
            let path = format!("{path}{separator}as={}", application.prefixed(caller));
            backend.request(method, &path, body).await
        } else {
            application.user(&self.node, caller).request(method, path, body).await
        };
        pass(PAUSE_AFTER_STEP).await;

        assert!(response.status < 500, "{line}: {}", response.text());
        if response.status >= 400 {
            return json!({ "status": response.status, "error": response.json });
        }
        for (kind, ending, place) in MINTED_IDS {
            if let Some(id) = response.json.pointer(place).filter(|_| path.ends_with(ending)) {
                self.names.ids.insert(kind, string(id).to_owned());
            }
        }
        json!({ "status": response.status, "ok": response.json })
    }

    async fn send_frame(&self, user: &str, frame: Value) -> Value {
        // Typing is answered only if it is refused.
        let reply = timeout(SETTLED_AFTER, self.sockets[user].ask(frame)).await;
        match reply.unwrap_or(Ok(Value::Null)) {
            Ok(body) => {
                pass(SETTLED_AFTER).await;
                json!({ "ok": body })
            }
            Err(error) => json!({ "error": error }),
        }
    }

    /// All pushes, webhooks and callbacks, masked, and without the batches in which they came.
    fn notifications(&self, receiver: &StandIn) -> Vec<Value> {
        let mut all = Vec::new();
        for (user, socket) in &self.sockets {
            for mut frame in socket.unasked_frames() {
                if let Some(batch) = frame.get("live") {
                    let messages = rows(&batch["messages"]).iter();
                    all.extend(messages.map(|message| json!({ "to": user, "live": message })));
                } else if frame.get("rid").is_none() {
                    frame["push"] = Value::Null;
                    frame["to"] = json!(user);
                    all.push(frame);
                }
            }
        }

        for call in receiver.calls() {
            assert_eq!(signer(&call), self.names.application.key());
            if call.json["event"] != "events" {
                all.push(json!({ "webhook": call.json }));
            }
            for event in rows(&call.json["events"]) {
                let mut event = event.clone();
                // These depend on when the event is delivered.
                event["message"] = Value::Null;
                event["previous"] = Value::Null;
                all.push(json!({ "callback": event }));
            }
        }
        all.iter().map(masked).collect()
    }
}
