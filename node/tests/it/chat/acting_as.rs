//! A back end that acts `as` a user has that user's view and limits.

use serde_json::{Value, json};

use super::support::{column, refusal, school};
use crate::harness::{Client, MINUTE, Request, now_ms, pass, simulate, text};

const MESSAGES: &str = "/v1/conversations/g:class/messages";

fn say(backend: &Client, user: &str) -> Request {
    backend.post(&format!("{MESSAGES}?as={user}"), json!({ "content": text("hello") }))
}

#[test]
fn it_has_the_users_limits_but_needs_no_membership_to_send() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [teacher, ..] = school(&node).await;
        let backend = node.backend();
        say(&backend, "outsider").ok().await;

        teacher
            .put("/v1/groups/class/mutes/pupil", json!({ "until": now_ms() + 600_000 }))
            .ok()
            .await;
        teacher.put("/v1/blocks/pupil", Value::Null).ok().await;
        let private = json!({ "user": "teacher", "content": text("hello") });
        assert_eq!(refusal(say(&backend, "pupil")).await, "Muted");
        assert_eq!(refusal(backend.post("/v1/messages?as=pupil", private)).await, "Blocked");
        assert_eq!(refusal(backend.delete("/v1/groups/class?as=pupil")).await, "ChatNotPermitted");
        let link = backend.post("/v1/groups/class/link?as=pupil", Value::Null);
        assert_eq!(refusal(link).await, "ChatNotPermitted");
        assert_eq!(
            backend.post("/v1/groups/class/join?as=outsider", json!({})).ok().await,
            json!({})
        );

        teacher.put("/v1/groups/class/bans/outsider", json!({})).ok().await;
        assert_eq!(refusal(say(&backend, "outsider")).await, "Banned");
        backend.patch("/v1/accounts/parent/state", json!({ "disabled": true })).ok().await;
        assert_eq!(refusal(say(&backend, "parent")).await, "AccountDisabled");
        backend.delete("/v1/sessions?as=parent").ok().await;

        backend.delete("/v1/accounts/outsider").ok().await;
        for (user, name) in [("parent", "AccountDisabled"), ("outsider", "AccountNotFound")] {
            let call = json!({ "user": "teacher", "call": "room" });
            let ring = backend.post(&format!("/v1/push/calls?as={user}"), call);
            assert_eq!(refusal(ring).await, name);
        }
    });
}

#[test]
fn it_has_the_users_view_and_without_a_user_sees_all() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [teacher, ..] = school(&node).await;
        let backend = node.backend();
        let phone = json!({ "phone": { "value": "1", "visibility": "VISIBILITY_PRIVATE" } });
        teacher.patch("/v1/profile", json!({ "custom": phone })).ok().await;

        let history = backend.get(&format!("{MESSAGES}?as=outsider"));
        assert_eq!(refusal(history).await, "ConversationNotFound");
        backend.get(MESSAGES).ok().await;
        for (query, custom) in [("&as=pupil", Value::Null), ("", phone)] {
            let shown = backend.get(&format!("/v1/profiles?users=teacher{query}")).ok().await;
            assert_eq!(shown["profiles"][0]["custom"], custom);
        }
    });
}

#[test]
fn a_repeated_or_misspelt_parameter_is_refused() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        school(&node).await;
        let backend = node.backend();

        for query in ["as=teacher&as=outsider", "As=outsider", "as%5B%5D=outsider"] {
            let history = backend.get(&format!("{MESSAGES}?{query}"));
            assert_eq!(refusal(history).await, "MalformedRequest", "{query}");
        }
    });
}

#[test]
fn a_scheduled_message_meets_the_mute_or_the_removal_that_came_meanwhile() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [teacher, ..] = school(&node).await;
        let backend = node.backend();
        let send = json!({ "conversation": "g:class", "content": text("later") });
        let schedule = json!({ "send": send, "at": now_ms() + 30_000 });
        for user in ["pupil", "parent", "outsider"] {
            backend.post(&format!("/v1/scheduled?as={user}"), schedule.clone()).ok().await;
        }

        teacher
            .put("/v1/groups/class/mutes/pupil", json!({ "until": now_ms() + 600_000 }))
            .ok()
            .await;
        teacher.post("/v1/groups/class/members/remove", json!({ "users": ["parent"] })).ok().await;
        pass(MINUTE).await;

        for (user, failures) in
            [("pupil", json!(["Muted"])), ("parent", json!(["NotMember"])), ("outsider", json!([]))]
        {
            let listed = backend.get(&format!("/v1/scheduled?as={user}")).ok().await;
            assert_eq!(column(&listed["messages"], "failure/name"), failures);
        }
    });
}
