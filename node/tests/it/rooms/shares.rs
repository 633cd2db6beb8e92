//! What the hosts of one meeting can take of the ingresses and egresses that all share.

use futures_util::future::join_all;
use serde_json::{Value, json};

use super::{HALL, manage, string};
use crate::harness::{Client, Node, Request, SignalSocket, host_token, join_token, simulate};

/// A host's token for one room.
struct Host {
    room: String,
    client: Client,
}

impl Host {
    fn new(node: &Node, room: &str, identity: &str) -> Self {
        let client = node.anonymous().with_token(&host_token(room, identity));
        Self { room: room.to_owned(), client }
    }

    fn create_ingress(&self, metadata_bytes: usize) -> Request {
        let spec = json!({ "metadata": "m".repeat(metadata_bytes) });
        self.client.post(&format!("/v1/rooms/{}/ingress", self.room), spec)
    }

    /// Sends the teacher's tracks out as they are, which needs no mixer.
    fn start_egress(&self) -> Request {
        let spec = json!({ "identity": "teacher", "transcode": false });
        self.client.post(&format!("/v1/rooms/{}/egress", self.room), spec)
    }
}

/// The teacher is in the hall and in its two breakout rooms, with a token for each.
async fn start_meeting(node: &Node) -> (Vec<Host>, Vec<SignalSocket>) {
    let mut tabs = vec![SignalSocket::join(node, &host_token(HALL, "teacher")).await];
    let mut hosts = vec![Host::new(node, HALL, "teacher")];
    let opened = manage(node, "PUT", "breakouts", json!({ "titles": ["Red", "Blue"] })).await;
    for breakout in opened["rooms"].as_array().unwrap() {
        let room = string(&breakout["room"]);
        tabs.push(SignalSocket::join(node, &host_token(room, "teacher")).await);
        hosts.push(Host::new(node, room, "teacher"));
    }
    (hosts, tabs)
}

/// Sends requests at once, and returns their statuses in ascending order.
async fn statuses(requests: impl Iterator<Item = Request>) -> Vec<u16> {
    let responses = join_all(requests.map(IntoFuture::into_future)).await;
    let mut statuses: Vec<u16> = responses.iter().map(|response| response.status).collect();
    statuses.sort_unstable();
    statuses
}

#[test]
fn concurrent_ingresses_in_breakout_rooms_share_the_bytes_of_one_meeting() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let (hosts, _tabs) = start_meeting(&node).await;

        let large = hosts.iter().map(|host| host.create_ingress(500_000));
        assert_eq!(statuses(large).await, [201, 201, 403]);
        assert_eq!(hosts[1].create_ingress(500_000).await.json["name"], "TooManyIngresses");
        assert_eq!(node.metric("stoa_ingresses_refused_total", &[]).await, 2);
        assert_ne!(node.metric("stoa_log_commands_screened_out_total", &[]).await, 0);

        hosts[1].create_ingress(100).ok().await;
        Host::new(&node, "yard", "colleague").create_ingress(500_000).ok().await;
        manage(&node, "POST", "ingress", json!({ "metadata": "m".repeat(500_000) })).await;

        manage(&node, "DELETE", "breakouts", Value::Null).await;
        let red = &hosts[1].room;
        let left = node.room_admin(red).get(&format!("/v1/rooms/{red}/ingress")).ok().await;
        assert_eq!(left.get("ingresses"), None);
    });
}

#[test]
fn concurrent_egresses_of_one_host_leave_half_to_others() {
    simulate(async |world| {
        let node = world.node(json!({ "egress": { "active_per_key": 4 } })).await;
        let (hosts, _tabs) = start_meeting(&node).await;
        let _in_yard = SignalSocket::join(&node, &join_token("yard", "teacher")).await;

        assert_eq!(statuses(hosts.iter().map(Host::start_egress)).await, [201, 201, 403]);
        let same_user = Host::new(&node, "yard", "teacher").start_egress().await;
        assert_eq!(same_user.json["name"], "TooManyMixes");
        assert_eq!(node.metric("stoa_egress_room_limited_total", &[]).await, 2);

        Host::new(&node, "yard", "colleague").start_egress().ok().await;
    });
}

#[test]
fn the_hosts_of_one_owners_rooms_have_one_share_of_egresses() {
    simulate(async |world| {
        let config = json!({ "egress": { "active_per_key": 2 }, "meetings": { "owners": "all" } });
        let node = world.node(config).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;

        let mut tabs = Vec::new();
        for (owner, host, status) in [(&ada, "one", 201), (&ada, "two", 403), (&bob, "three", 201)]
        {
            let room = owner.post("/v1/owned-rooms", Value::Null).ok().await;
            let room = string(&room["room"]);
            tabs.push(SignalSocket::join(&node, &host_token(room, "teacher")).await);
            assert_eq!(Host::new(&node, room, host).start_egress().await.status, status, "{host}");
        }
    });
}
