//! Pushes in the form of each provider.

use sdk_core::{NotificationAction, decode_push};
use serde_json::{Value, json};

fn fields() -> Value {
    json!({
        "action": "alert", "event": "message", "collapse": "T", "badge": 4, "closed": ["U"],
        "conversation": "c:ada:bob", "sequence": 7, "count": 2, "thread": 3,
        "sender": "ada", "senderName": "Ada", "text": "12",
    })
}

#[test]
fn one_push_reads_the_same_from_every_provider() {
    let words = json!({ "title": "Ada", "body": "12 (+1 more)" });
    let apns = json!({ "aps": { "alert": words }, "stoa": fields() });
    let web =
        json!({ "notification": { "title": "Ada", "body": words["body"], "data": fields() } });
    let webhook = json!({ "title": "Ada", "body": words["body"], "data": fields() });

    let mut fcm = words;
    for (name, value) in fields().as_object().unwrap() {
        fcm[name] = value.as_str().map_or_else(|| value.to_string(), String::from).into();
    }

    let push = decode_push(&apns.to_string()).unwrap();
    assert_eq!((push.action, push.badge), (NotificationAction::Alert, Some(4)));
    assert_eq!((push.conversation.as_str(), push.seq, push.count), ("c:ada:bob", Some(7), 2));
    assert_eq!([&push.title, &push.body, &push.text], ["Ada", "12 (+1 more)", "12"]);
    assert_eq!(push.closed, ["U"]);
    assert_eq!(push.thread, Some(3));

    for other in [web, webhook, fcm] {
        assert_eq!(decode_push(&other.to_string()).unwrap(), push, "{other}");
    }
}

#[test]
fn a_call_is_read_from_the_json_inside_a_text() {
    let fcm = json!({ "action": "ring", "call": r#"{"id":"room","video":true}"# });
    let call = decode_push(&fcm.to_string()).unwrap().call.unwrap();

    assert_eq!((call.id.as_str(), call.video), ("room", true));
}

#[test]
fn a_later_action_is_unknown_and_another_senders_push_is_refused() {
    let later = decode_push(r#"{"data":{"action":"wave"}}"#).unwrap();
    assert_eq!(later.action, NotificationAction::Unknown);

    let foreign = decode_push(r#"{"aps":{"alert":"Sale"}}"#).unwrap_err();
    assert_eq!(foreign.to_string(), "payload: has no action of Stoa");
}
