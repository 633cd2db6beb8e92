//! Deleting an application removes its rows, and nobody else's. `deletion.txt` has the data.

use std::collections::BTreeMap;

use cluster_raft::store::{Options, Store};
use proto::store::{Direction, ScanControl};
use serde_json::{Value, json};

use super::{Application, SHOP, two_applications, write};
use crate::{
    chat::support::{rows, string, table},
    files,
    harness::{
        API_KEY, Answer, ChatSocket, Client, DAY, MINUTE, Node, SECOND, SignalSocket, StandIn,
        join_claims, now_ms, pass, sign, simulate, skip, text, until,
    },
};

/// Its names begin as those of [`SHOP`] do.
const SECOND_SHOP: Application = Application("shop-2");

const DELETED: Tenant =
    Tenant { key: "key-of-shop", prefix: "shop--", marker: "doomed", number: "+15550101" };
const NEIGHBOURS: [Tenant; 2] = [
    Tenant { key: "key-of-shop-2", prefix: "shop-2--", marker: "nextdoor", number: "+15550102" },
    // No application is called so.
    Tenant { key: API_KEY, prefix: "shopping--", marker: "outsider", number: "+15550103" },
];

/// The tables that keep the ids of erased people, by the first bytes of their keys: the deleted
/// account, the mark of its erasure, the time at which its profile went, the erasure that a restore
/// repeats, and the purge that nodes owe.
const KEPT_IDS: [&[u8]; 5] = [b"ia", b"i!", b"iN", &[b'd', 45, 0], &[b'd', 45, 3]];
/// It stays whole.
const AUDIT_LOG: &[u8] = &[b'd', 31];
/// Whom a push is being sent to, for a short time.
const PUSH_CLAIMS: &[u8] = &[b'd', 10, 5];
/// The table of jobs, whose leases change with a restart.
const JOBS: &[u8] = &[b'd', 4, 0];

type Rows = BTreeMap<Vec<u8>, Vec<u8>>;

#[test]
fn a_deleted_application_leaves_only_the_ids_of_its_people_and_others_lose_nothing() {
    simulate(async |world| {
        let (config, receiver) = configuration().await;
        let node = world.node(config).await;
        for tenant in [DELETED].iter().chain(&NEIGHBOURS) {
            tenant.fill(&node, &receiver).await;
        }
        let before = stop_and_read(&node).await;
        let marked = before.iter().filter(|row| has(*row, DELETED.marker));
        assert!(marked.count() > 40);

        node.restart().await;
        begin_deletion(&node).await;
        until_deleted(&node).await;

        let after = stop_and_read(&node).await;
        assert_nothing_is_left(&after);
        for Tenant { prefix, marker, .. } in NEIGHBOURS {
            let own = before.iter().filter(|row| has(*row, prefix) || has(*row, marker));
            let is_changed = |row: &(&Vec<u8>, &Vec<u8>)| match after.get(row.0) {
                Some(now) => has(*row, marker) && now != row.1 && !row.0.starts_with(JOBS),
                None => !row.0.starts_with(PUSH_CLAIMS),
            };
            let changed: Vec<String> = own.filter(is_changed).map(shown).collect();
            assert!(changed.is_empty(), "changed of {prefix}\n{}", changed.join("\n"));
        }
    });
}

#[test]
fn another_node_finishes_a_deletion_whose_node_is_lost() {
    simulate(async |world| {
        let (config, receiver) = configuration().await;
        let nodes = world.cluster(config).await;
        DELETED.fill(&nodes[0], &receiver).await;
        // More than one batch of erasures, and more messages than one command sweeps.
        let crowd: Vec<String> = (0..150).map(|number| format!("shop--fan{number}")).collect();
        for users in crowd.chunks(75) {
            nodes[0].import_accounts(&users.iter().map(String::as_str).collect::<Vec<_>>()).await;
        }
        for fan in &crowd[..6] {
            let message = json!({ "sender": fan, "at": now_ms(), "content": text(DELETED.marker) });
            let path = format!("/v1/conversations/c:shop--ada:{fan}/messages/import");
            let messages = json!({ "messages": vec![message; 100] });
            SHOP.backend(&nodes[0]).post(&path, messages).ok().await;
        }

        begin_deletion(&nodes[0]).await;
        let erasure = async |node: &Node, user: &str| {
            node.backend().get(&format!("/v1/erasures/{user}")).await.status
        };
        until("the first erasure", async || {
            (erasure(&nodes[0], "shop--ada").await == 200).then_some(())
        })
        .await;
        let holder = deletion_job(&nodes[0]).await.unwrap()["node"].take();
        let (lost, others): (Vec<&Node>, _) = nodes.iter().partition(|node| holder == node.id().0);
        lost[0].cut_off(true);

        until_deleted(others[0]).await;
        assert_eq!(erasure(others[0], "shop--fan99").await, 200);
        assert_nothing_is_left(&stop_and_read(others[0]).await);
    });
}

#[test]
fn a_deleted_application_keeps_its_usage_for_the_last_bill_and_is_not_in_later_ones() {
    for level_max in [6, 7] {
        simulate(async move |world| {
            let mut config = two_applications();
            config["files"] = json!({ "limits": { "reserve_bytes": 1_000_000 } });
            config["level_max"] = level_max.into();
            let node = world.node(config).await;
            let [ada, _] = SHOP.enroll(&node, ["ada", "bob"]).await;
            write(&ada, "shop--bob", "hello").ok().await;
            files::upload(&ada, "notes", b"words").await;
            pass(2 * MINUTE).await;
            let bill = async || {
                let report = node.operator().get("/v1/usage?by=month").ok().await;
                let all = table(&report["rows"], &["application", "messages", "storedBytes"]);
                rows(&all).iter().find(|row| row[0] == "shop").cloned()
            };
            let before = bill().await.unwrap();
            assert!(before[1] == 1 && before[2] != 0, "{before}");

            begin_deletion(&node).await;
            pass(2 * MINUTE).await;
            assert_eq!(bill().await, Some(before));
            if level_max == 7 {
                until_deleted(&node).await;
                skip(32 * DAY).await;
                assert_eq!(bill().await, None);
            }
        });
    }
}

/// The customer of an application, or one outside all.
struct Tenant {
    key: &'static str,
    prefix: &'static str,
    /// A word that only its data has.
    marker: &'static str,
    /// That of its SIP trunk.
    number: &'static str,
}

impl Tenant {
    async fn fill(&self, node: &Node, receiver: &StandIn) {
        let account = |name| json!({ "user": self.name(name), "profile": { "name": self.marker } });
        let accounts = json!({ "accounts": (["ada", "bob", "cyd", "dan"].map(account)) });
        self.caller(node, "app").post("/v1/accounts/import", accounts).ok().await;

        let ada = self.caller(node, "ada");
        let socket = ChatSocket::connect(&ada, "phone").await;
        socket.ok(json!({ "liveJoin": { "room": self.name("stage") } })).await;
        files::upload(&ada, self.marker, b"words").await;
        files::create(&ada, self.marker, 10).await;
        self.hold_call(node).await;

        let mut ids = BTreeMap::from([("RECEIVER", receiver.url().to_owned())]);
        let is_request = |line: &&str| !line.is_empty() && !line.starts_with('#');
        for line in include_str!("deletion.txt").lines().filter(is_request) {
            self.request(node, line, &mut ids).await;
        }
        pass(SECOND * 2).await;
    }

    /// Leaves a call in the history, with a participant whose tokens are revoked.
    async fn hold_call(&self, node: &Node) {
        let room = self.name("hall");
        let mut claims = join_claims(&room, "guest");
        claims["iss"] = self.key.into();
        claims["name"] = self.marker.into();
        let guest = SignalSocket::join(node, &sign(claims)).await;

        let removal = json!({ "room": room, "identity": "guest" });
        self.caller(node, "host").twirp("RoomService/RemoveParticipant", removal).ok().await;
        guest.closed().await;
    }

    async fn request(&self, node: &Node, line: &str, ids: &mut BTreeMap<&'static str, String>) {
        let mut line = line
            .replace("TEXT", r#""content":{"text":{"text":"MARK"}}"#)
            .replace("LATER", &(now_ms() + 86_400_000).to_string())
            .replace("NUMBER", self.number)
            .replace("MARK", self.marker)
            .replace('@', self.prefix);
        for (mark, id) in &*ids {
            line = line.replace(mark, id);
        }

        let words: Vec<&str> = line.splitn(4, ' ').collect();
        let body = words.get(3).map_or(Value::Null, |body| serde_json::from_str(body).unwrap());
        let response = self.caller(node, words[0]).request(words[1], words[2], body).await;
        assert!(response.status < 300, "{line}: {}", response.text());

        for (mark, ending, field) in
            [("ROOM", "/owned-rooms", "room"), ("TRUNK", "Trunk", "sip_trunk_id")]
        {
            if words[2].ends_with(ending) {
                ids.insert(mark, string(&response.json[field]).to_owned());
            }
        }
    }

    fn caller(&self, node: &Node, name: &str) -> Client {
        let mut claims = match name {
            "app" => json!({
                "sub": "backend", "imAdmin": true, "library": "admin", "sip": { "admin": true },
                "video": { "roomCreate": true, "roomList": true, "roomRecord": true },
            }),
            "host" => {
                json!({ "sub": "backend", "video": { "roomAdmin": true, "room": self.name("hall") } })
            }
            user => json!({ "sub": self.name(user), "im": true }),
        };
        claims["iss"] = self.key.into();
        node.anonymous().with_claims(claims)
    }

    fn name(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }
}

/// A configuration whose receiver takes nothing, so that all webhooks and callbacks wait. It has no
/// videos either, so that tasks end at once.
async fn configuration() -> (Value, StandIn) {
    let receiver =
        StandIn::start(|call| Answer::status(if call.path.ends_with(".mp4") { 404 } else { 503 }))
            .await;
    let url = receiver.url();
    let mut config = two_applications();
    SECOND_SHOP.configure(&mut config);
    config["webhook"] = json!({ "urls": [url], "api_key": API_KEY });
    config["applications"]["shop"]["webhook_urls"] = json!([format!("{url}/own")]);
    let own = json!({ "application": "shop", "url": url, "events": ["*"] });
    config["callbacks"] = json!({ "after": [own, { "url": url, "events": ["*"] }] });
    config["push"] = json!({ "webhook": { "url": url } });
    config["files"] = json!({ "limits": { "reserve_bytes": 1_000_000 } });
    config["library"] = json!({ "private_networks": true });
    config["egress"] = json!({ "worker": "/bin/true" });
    config["sip"] = json!({ "secret": "7d1f4c9be2a85036c47e19b0f5d3a68e" });
    (config, receiver)
}

async fn begin_deletion(node: &Node) {
    node.operator().patch("/v1/applications/shop", json!({ "suspended": true })).ok().await;
    node.operator().delete("/v1/applications/shop?erase=true").ok().await;
}

async fn deletion_job(node: &Node) -> Option<Value> {
    let jobs = node.operator().get("/v1/jobs").ok().await;
    rows(&jobs["jobs"]).iter().find(|job| job["kind"] == "delete_application").cloned()
}

async fn until_deleted(node: &Node) {
    until("the end of the deletion", async || {
        let list = node.operator().get("/v1/applications").await;
        let is_listed = rows(&list.json["applications"]).iter().any(|one| one["name"] == "shop");
        (list.status == 200 && !is_listed).then_some(())
    })
    .await;
}

async fn stop_and_read(node: &Node) -> Rows {
    node.stop().await;
    let (store, _) = Store::open(&node.data().join("cluster/store"), Options::default()).unwrap();
    let mut all = Rows::new();
    let read = store.read(|view| {
        assert_eq!(state_chat::check_invariants(view), Ok(()));
        view.scan(&[], &[0xff], Direction::Up, &mut |key, row| {
            all.insert(key.to_vec(), row.to_vec());
            ScanControl::Continue
        });
    });
    read.unwrap();
    all
}

fn assert_nothing_is_left(all: &Rows) {
    let is_left = |row: &(&Vec<u8>, &Vec<u8>)| {
        let may_have_prefix = KEPT_IDS.iter().any(|table| row.0.starts_with(table));
        has(*row, DELETED.marker) || (has(*row, DELETED.prefix) && !may_have_prefix)
    };
    let outside_audit_log = all.iter().filter(|(key, _)| !key.starts_with(AUDIT_LOG));
    let left: Vec<String> = outside_audit_log.filter(is_left).map(shown).collect();
    assert!(left.is_empty(), "left:\n{}", left.join("\n"));
}

fn has((key, row): (&Vec<u8>, &Vec<u8>), word: &str) -> bool {
    [key, row].iter().any(|bytes| String::from_utf8_lossy(bytes).contains(word))
}

fn shown((key, row): (&Vec<u8>, &Vec<u8>)) -> String {
    format!("{} = {:.200}", key.escape_ascii(), row.escape_ascii().to_string())
}
