//! Push notifications, as `docs/chat/push.md` describes them.
//!
//! `services` stands for the push services. The other modules are tests.

mod answers;
mod api;
mod calls;
mod cluster;
mod corrections;
mod logins;
mod recipients;
mod services;

use serde_json::{Value, json};

use self::services::{Device, PushServices};
use crate::harness::{Client, Node, World, now_ms, text};

/// The private conversation of ada and bob.
const CHAT: &str = "c:ada:bob";
/// A group of both.
const GROUP: &str = "g:team";

/// A node on which ada writes, and bob is notified.
struct Pair {
    node: Node,
    services: PushServices,
    ada: Client,
    bob: Client,
}

impl Pair {
    /// With every service but FCM, whose key takes long to make.
    async fn start(world: &World) -> Self {
        let services = PushServices::start(world).await;
        Self::with_config(world, services.config(), services).await
    }

    async fn with_fcm(world: &World) -> Self {
        let services = PushServices::start(world).await;
        Self::with_config(world, services.config_with_fcm(), services).await
    }

    async fn with_config(world: &World, config: Value, services: PushServices) -> Self {
        let node = world.node(config).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        import_group(&node, &["bob"]).await;
        Self { node, services, ada, bob }
    }

    /// Registers a device of bob.
    async fn register(&self, name: &str, device: Device) -> Device {
        self.bob.put(&format!("/v1/push/targets/{name}"), device.target.clone()).ok().await;
        // The first target starts the job that sends, and this waits for it.
        status(&self.node).await;
        device
    }

    /// Gives bob a phone behind the webhook.
    async fn phone(&self) -> Device {
        self.register("phone", self.services.webhook_device()).await
    }

    /// Has bob mute a conversation for an hour.
    async fn mute(&self, conversation: &str) {
        let path = format!("/v1/conversations/{conversation}");
        self.bob.patch(&path, json!({ "mutedUntil": now_ms() + 3_600_000 })).ok().await;
    }
}

/// Makes ada's [`GROUP`] without inviting anybody.
async fn import_group(node: &Node, members: &[&str]) {
    let group =
        json!({ "id": "team", "owner": "ada", "kind": "GROUP_KIND_COMMUNITY", "name": "Team" });
    node.backend().post("/v1/groups/import", json!({ "groups": [group] })).ok().await;

    for some in members.chunks(500) {
        let some: Value = some.iter().map(|user| json!({ "user": user })).collect();
        node.backend()
            .post("/v1/groups/team/members/import", json!({ "members": some }))
            .ok()
            .await;
    }
}

/// Sends a text, and returns its sequence number.
async fn say(sender: &Client, conversation: &str, words: &str) -> u64 {
    let path = format!("/v1/conversations/{conversation}/messages");
    let sent = sender.post(&path, json!({ "content": text(words) })).ok().await;
    sent["seq"].as_str().unwrap().parse().unwrap()
}

async fn status(node: &Node) -> Value {
    node.backend().get("/v1/push/status").ok().await
}

/// How many devices were left out for a reason.
async fn skipped(node: &Node, reason: &str) -> u64 {
    node.metric("stoa_push_skipped_total", &[("reason", reason)]).await
}
