//! Users report messages, and moderators review them.

use serde_json::json;

use super::support::{refusal, rows, school, string, table};
use crate::harness::{simulate, text};

const MESSAGES: &str = "/v1/conversations/g:class/messages";

#[test]
fn a_report_keeps_what_was_said_and_only_moderators_see_and_close_it_on_any_node() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(json!({})).await;
        let [teacher, pupil, _, outsider] = school(&first).await;
        let moderator = first.backend();
        let seq =
            pupil.post(MESSAGES, json!({ "content": text("Buy now") })).ok().await["seq"].take();
        let report = |reason: &str| {
            let conversation = "g:class";
            json!({ "conversation": conversation, "seq": seq, "reason": reason, "comment": "hm" })
        };

        let by_outsider = outsider.post("/v1/reports", report("REPORT_REASON_SPAM"));
        assert_eq!(refusal(by_outsider).await, "ConversationNotFound");
        assert_eq!(refusal(teacher.post("/v1/reports", report("SPAM"))).await, "MalformedRequest");
        teacher.post("/v1/reports", report("REPORT_REASON_SPAM")).ok().await;
        let edit = json!({ "content": text("Good morning") });
        pupil.put(&format!("{MESSAGES}/{}", string(&seq)), edit).ok().await;

        let queue = moderator.at(&second).get("/v1/reports").ok().await;
        assert_eq!(queue["waiting"], 1);
        let shown = table(&queue["reports"], &["sender", "reporter", "content"]);
        assert_eq!(shown, json!([["pupil", "teacher", text("Buy now")]]));

        let review = format!("/v1/reports/{}/review", string(&queue["reports"][0]["id"]));
        assert_eq!(refusal(teacher.get("/v1/reports")).await, "GrantMissing");
        let by_sender = pupil.post(&review, json!({ "deleteMessage": false }));
        assert_eq!(refusal(by_sender).await, "GrantMissing");
        assert_eq!(refusal(moderator.post(&review, json!({}))).await, "MalformedRequest");

        moderator.at(&third).post(&review, json!({ "deleteMessage": true })).ok().await;
        assert_eq!(moderator.get("/v1/reports").ok().await, json!({}));
        let page = teacher.get(MESSAGES).ok().await;
        assert_eq!(rows(&page["messages"]).last().unwrap()["gone"]["how"], "GONE_HOW_DELETED");
    });
}
