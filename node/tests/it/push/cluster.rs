//! Push on three nodes, of which one sends.

use std::{collections::BTreeSet, env};

use futures_util::future::join_all;
use serde_json::json;

use super::{CHAT, Device, GROUP, PushServices, import_group, say, skipped, status};
use crate::harness::{ChatSocket, Node, SECOND, pass, simulate, until};

/// Gives a user an iPhone.
async fn register(node: &Node, services: &PushServices, user: &str) -> Device {
    let phone = services.apns_device();
    node.user(user).put("/v1/push/targets/phone", phone.target.clone()).ok().await;
    phone
}

/// The node that sends, and another one.
async fn holder_and_other(nodes: &[Node; 3]) -> (&Node, &Node) {
    let holder = status(&nodes[0]).await["node"].take();
    let index = nodes.iter().position(|node| holder == node.id().0).unwrap();
    (&nodes[index], &nodes[(index + 1) % 3])
}

/// Waits until a node says that another than `former` sends.
async fn until_succeeded(asked: &Node, former: &Node) {
    until("another node to send", async || {
        let holder = asked.backend().get("/v1/push/status").await.json["node"].take();
        (holder.is_number() && holder != former.id().0).then_some(())
    })
    .await;
}

#[test]
fn a_device_that_is_invisible_and_connected_on_another_node_gets_no_push() {
    simulate(async |world| {
        let services = PushServices::start(world).await;
        let nodes = world.cluster(services.config()).await;
        let [ada, bob] = nodes[0].enroll(["ada", "bob"]).await;
        let phone = register(&nodes[0], &services, "bob").await;
        let (holder, other) = holder_and_other(&nodes).await;

        let app = ChatSocket::connect(&bob.at(other), "phone").await;
        app.ok(json!({ "presenceSet": { "status": "STATUS_INVISIBLE" } })).await;
        say(&ada.at(other), CHAT, "hello").await;

        pass(10 * SECOND).await;
        assert_eq!(skipped(holder, "connected").await, 1);
        assert_eq!(phone.all("text"), json!([]));
    });
}

/// The group has more members than one service gets requests at once. `THOROUGH=1` gives it 1 000.
#[test]
fn when_the_holder_is_cut_off_during_pushes_none_is_missing_and_it_sends_nothing_new() {
    simulate(async |world| {
        let devices = if env::var_os("THOROUGH").is_some() { 1_000 } else { 140 };
        let services = PushServices::start(world).await;
        let nodes = world.cluster(services.config()).await;
        let [ada, _] = nodes[0].enroll(["ada", "bob"]).await;
        let bobs = register(&nodes[0], &services, "bob").await;
        let members: Vec<String> = (0..devices).map(|number| format!("m{number}")).collect();
        let members: Vec<&str> = members.iter().map(String::as_str).collect();
        for some in members.chunks(50) {
            nodes[0].import_accounts(some).await;
            join_all(some.iter().map(|user| register(&nodes[0], &services, user))).await;
        }
        import_group(&nodes[0], &members).await;

        let (holder, other) = holder_and_other(&nodes).await;
        services.set_delay(SECOND);
        say(&ada.at(other), GROUP, "to all").await;
        until("the first pushes", async || services.pushes().pop()).await;
        holder.cut_off(true);
        until_succeeded(other, holder).await;
        say(&ada.at(other), CHAT, "meanwhile").await;
        pass(10 * SECOND).await;

        holder.cut_off(false);
        until_succeeded(holder, holder).await;
        say(&ada.at(holder), CHAT, "afterwards").await;
        pass(5 * SECOND).await;
        assert_eq!(bobs.all("text"), json!(["meanwhile", "afterwards"]));

        let mut pushes = services.pushes();
        let tokens: BTreeSet<_> =
            pushes.iter().map(|push| &push.headers["authorization"]).collect();
        assert_eq!(tokens.len(), 1, "APNs has seen one token");

        pushes.retain(|push| push.data["conversation"] == GROUP);
        let reached: BTreeSet<_> = pushes.iter().map(|push| &push.token).collect();
        let shown = pushes.iter().map(|push| (&push.token, &push.headers["apns-collapse-id"]));
        assert_eq!([reached.len(), shown.collect::<BTreeSet<_>>().len()], [devices; 2]);
        assert!(pushes.iter().any(|push| push.data["action"] == "replace"), "no silent repetition");
    });
}
