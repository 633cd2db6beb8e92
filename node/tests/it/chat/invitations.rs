//! The invitation links of groups.

use serde_json::{Value, json};

use super::support::{refusal, school, string};
use crate::harness::{Client, Request, simulate};

const LINK: &str = "/v1/groups/class/link";

fn accept(user: &Client, link: &Value) -> Request {
    user.post("/v1/group-invitation/accept", json!({ "code": link["code"] }))
}

#[test]
fn a_link_admits_without_approval_on_any_node_but_not_the_banned_and_not_once_it_is_replaced() {
    simulate(async |world| {
        let [first, second, _] = world.cluster(json!({})).await;
        let [teacher, pupil, _, outsider] = school(&first).await;

        assert_eq!(refusal(pupil.post(LINK, Value::Null)).await, "ChatNotPermitted");
        let replaced = teacher.post(LINK, Value::Null).ok().await;
        let link = teacher.post(LINK, Value::Null).ok().await;
        assert_eq!(refusal(pupil.get(LINK)).await, "ChatNotPermitted");
        assert_eq!(refusal(accept(&outsider, &replaced)).await, "NotFound");
        let preview = format!("/v1/group-invitation?code={}", string(&link["code"]));
        let expected = json!({ "group": "class", "name": "Class", "members": 3 });
        assert_eq!(outsider.at(&second).get(&preview).ok().await, expected);

        teacher.put("/v1/groups/class/bans/outsider", json!({})).ok().await;
        assert_eq!(refusal(accept(&outsider, &link)).await, "Banned");
        teacher.delete("/v1/groups/class/bans/outsider").ok().await;
        assert_eq!(accept(&outsider.at(&second), &link).ok().await["member"], true);

        teacher
            .post("/v1/groups/class/members/remove", json!({ "users": ["outsider"] }))
            .ok()
            .await;
        assert_eq!(refusal(accept(&outsider, &link)).await, "NotFound");
    });
}

#[test]
fn a_link_names_its_maker_and_does_not_return_with_a_maker_who_left() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob, cleo, dan] = node.enroll(["ada", "bob", "cleo", "dan"]).await;
        ada.post("/v1/groups", json!({ "id": "class", "members": ["bob"] })).ok().await;
        let link = bob.post(LINK, Value::Null).ok().await;
        assert_eq!(ada.get(LINK).ok().await["maker"], "bob");

        accept(&cleo, &link).ok().await;
        assert_eq!(cleo.get("/v1/groups/class").ok().await["member"]["inviter"], "bob");

        bob.post("/v1/groups/class/leave", json!({})).ok().await;
        ada.post("/v1/groups/class/members", json!({ "users": ["bob"] })).ok().await;
        assert_eq!(refusal(accept(&dan, &link)).await, "NotFound");
    });
}
