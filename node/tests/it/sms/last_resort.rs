//! The SMS that tells of a chat message which has stayed unread.

use std::time::Duration;

use serde_json::{Value, json};

use super::{NUMBER, messages_to, node_with_carrier};
use crate::harness::{Client, DAY, MINUTE, Node, SECOND, pass, simulate, skip, text};

/// How long a message stays unread before the SMS.
const WAIT: Duration = Duration::from_mins(15);

/// Creates an account with a number and these push settings.
async fn user_with(node: &Node, name: &str, number: &str, settings: Value) -> Client {
    let [user] = node.enroll([name]).await;
    node.backend().put(&format!("/v1/phone?as={name}"), json!({ "number": number })).ok().await;
    user.patch("/v1/push/settings", settings).ok().await;
    user
}

async fn write(sender: &Client, user: &str) {
    sender.post("/v1/messages", json!({ "user": user, "content": text("a secret") })).ok().await;
}

#[test]
fn the_last_resort_comes_after_fifteen_minutes_and_once_a_day() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        let [ada] = node.enroll(["ada"]).await;
        user_with(&node, "bob", NUMBER, json!({ "smsLastResort": true })).await;

        write(&ada, "bob").await;
        skip(WAIT - MINUTE).await;
        pass(MINUTE - SECOND).await;
        assert_eq!(carrier.texts(), []);
        pass(2 * SECOND).await;
        assert_eq!(carrier.texts()[0].words, "You have unread messages.");

        // These two are due within the day after the SMS, and after that day.
        for (pause, texts) in [(DAY - 2 * WAIT, 1), (WAIT, 2)] {
            skip(pause).await;
            write(&ada, "bob").await;
            skip(WAIT).await;
            pass(MINUTE).await;
            assert_eq!(carrier.texts_to(NUMBER).len(), texts);
        }
    });
}

#[test]
fn the_last_resort_comes_for_a_mention_and_not_after_reading_in_quiet_hours_or_unasked() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        let [ada] = node.enroll(["ada"]).await;
        let numbers = ["+4915110000100", "+4915110000101", "+4915110000102", "+4915110000103"];
        let asked = json!({ "smsLastResort": true });
        let noon = json!({ "timeZone": "UTC", "periods": [{ "start": "11:00", "end": "14:00" }] });
        let asleep = json!({ "smsLastResort": true, "quietHours": noon });
        let reader = user_with(&node, "reader", numbers[0], asked.clone()).await;
        user_with(&node, "sleeper", numbers[1], asleep).await;
        user_with(&node, "unasked", numbers[2], json!({ "smsLastResort": false })).await;
        user_with(&node, "mentioned", numbers[3], asked).await;

        for user in ["reader", "sleeper", "unasked"] {
            write(&ada, user).await;
        }
        reader.put("/v1/conversations/c:ada:reader/read", json!({ "seq": 1 })).ok().await;
        let team = json!({ "id": "team", "name": "Team", "members": ["reader", "mentioned"] });
        ada.post("/v1/groups", team).ok().await;
        let mention = json!({ "content": text("look"), "options": { "mentions": ["mentioned"] } });
        ada.post("/v1/conversations/g:team/messages", mention).ok().await;

        skip(WAIT).await;
        pass(MINUTE).await;
        for (number, count) in numbers.into_iter().zip([0, 0, 0, 1]) {
            assert_eq!(messages_to(&node, number).await.len(), count, "{number}");
            assert_eq!(carrier.texts_to(number).len(), count, "{number}");
        }
    });
}
