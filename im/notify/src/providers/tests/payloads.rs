//! What each provider is sent.

use std::collections::BTreeMap;

use serde_json::{Value, from_slice, json};

use super::{NOW, alert, push};
use crate::providers::{
    Action, Alert, ApnsTarget, Call, Environment, Event, Notification, Preview,
    apns::payload::Payload,
    content::{Content, Size},
    fcm, web,
};

fn iphone() -> ApnsTarget {
    let (token, voip_token, topic) = ("a".repeat(64), "b".repeat(64), "org.example".to_owned());
    ApnsTarget { token, voip_token, topic, environment: Environment::Production }
}

fn apns(push: &Notification, is_voip: bool) -> (BTreeMap<&'static str, String>, Value) {
    let payload = Payload { to: &iphone(), push, is_voip, localize: false };
    (payload.headers(NOW).into_iter().collect(), from_slice(&payload.body(Size::Whole)).unwrap())
}

fn fcm_message(push: &Notification) -> Value {
    let body = fcm::payload::body("t", push, Size::Whole, false, NOW);
    from_slice::<Value>(&body).unwrap()["message"].take()
}

fn words(alert: Alert, preview: Preview) -> String {
    let push = Notification { preview, ..push(Action::Alert(alert)) };
    let content = Content::new(&push, Size::Whole);
    format!("{} | {}", content.title, content.body)
}

#[test]
fn titles_and_bodies_follow_the_event_and_the_preview() {
    let group = || Alert { group_name: "Team".into(), ..alert() };
    let of = |event| Alert { event, ..alert() };
    assert_eq!(words(alert(), Preview::Full), "Ada | Lunch?");
    assert_eq!(words(alert(), Preview::Sender), "Ada | New message");
    assert_eq!(words(group(), Preview::None), "Messages | New message");
    assert_eq!(words(Alert { count: 3, ..group() }, Preview::Full), "Team | Ada: Lunch? (+2 more)");
    assert_eq!(words(Alert { count: 3, ..group() }, Preview::Sender), "Team | 3 new messages");
    let channel = || Alert { community: "acme".into(), community_title: "Acme".into(), ..group() };
    assert_eq!(words(channel(), Preview::Full), "Team · Acme | Ada: Lunch?");
    assert_eq!(words(channel(), Preview::None), "Messages | New message");
    assert_eq!(words(of(Event::Image), Preview::Full), "Ada | Picture: Lunch?");
    assert_eq!(words(of(Event::Image), Preview::Sender), "Ada | New message");
    assert_eq!(words(of(Event::Recalled), Preview::Full), "Ada | Message recalled");
    assert_eq!(
        words(Alert { sender_name: String::new(), ..alert() }, Preview::Full),
        "ada | Lunch?"
    );
}

#[test]
fn a_reply_names_its_thread() {
    let push = push(Action::Alert(Alert { thread: Some(3), ..alert() }));
    assert_eq!(apns(&push, false).1["stoa"]["thread"], 3);
    assert_eq!(fcm_message(&push)["data"]["thread"], "3");
}

#[test]
fn without_a_preview_apple_and_google_learn_no_name() {
    let push = Notification { preview: Preview::None, ..push(Action::Alert(alert())) };
    let google =
        String::from_utf8(fcm::payload::body("token", &push, Size::Whole, false, NOW)).unwrap();
    for sent in [format!("{:?}", apns(&push, false)), google] {
        assert!(["ada", "Ada", "bob", "Lunch"].iter().all(|word| !sent.contains(word)), "{sent}");
    }
}

#[test]
fn the_longest_texts_fit_every_provider() {
    for unit in ["x", "\"", "\u{1}", "語", "😀"] {
        let long = unit.repeat(10_000);
        let alert = Alert {
            conversation: format!("c:{0}:{0}", "|".repeat(64)),
            sender_name: long.clone(),
            group_name: long.clone(),
            community: "|".repeat(64),
            community_title: long.clone(),
            avatar: "a".repeat(400),
            text: long,
            ..alert()
        };
        let push = Notification { closed: vec!["B".repeat(22); 100], ..push(Action::Alert(alert)) };
        let plaintext = web::payload::plaintext(&push, &"p".repeat(200), Size::Whole);
        assert!(plaintext.len() <= 2_560, "{unit}: {}", plaintext.len());
        assert!(apns(&push, false).1.to_string().len() <= 4_096);
        assert!(
            fcm::payload::body(&"t".repeat(200), &push, Size::Whole, false, NOW).len() <= 4_096
        );
    }
}

#[test]
fn a_web_push_is_declarative_and_names_the_conversation() {
    let push = Notification { badge: Some(4), ..push(Action::Replace(alert())) };
    let sent = web::payload::plaintext(&push, "https://chat.example/", Size::Whole);
    let sent: Value = from_slice(&sent).unwrap();
    let shown = &sent["notification"];
    assert_eq!([&sent["web_push"], &sent["app_badge"], &shown["app_badge"]], [8030, 4, 4]);
    assert_eq!(shown["navigate"], "https://chat.example/#messages/c%3Aada%3Abob");
    assert_eq!([&shown["silent"], &shown["renotify"]], [true, false]);
}

#[test]
fn each_action_has_its_push_type_and_priority_at_apns() {
    let kind = |push: &Notification, is_voip| {
        let (headers, body) = apns(push, is_voip);
        let aps: Vec<_> = body["aps"].as_object().unwrap().keys().cloned().collect();
        let fields = ["sound", "badge", "content-available"].into_iter();
        let fields: Vec<_> = fields.filter(|name| aps.iter().any(|key| key == name)).collect();
        format!("{} {} {fields:?}", headers["apns-push-type"], headers["apns-priority"])
    };
    let badged = |action| Notification { badge: Some(0), ..push(action) };
    assert_eq!(kind(&push(Action::Alert(alert())), false), r#"alert 10 ["sound"]"#);
    assert_eq!(kind(&push(Action::Replace(alert())), false), "alert 5 []");
    assert_eq!(kind(&push(Action::Withdraw), false), r#"background 5 ["content-available"]"#);
    assert_eq!(kind(&badged(Action::Withdraw), false), r#"alert 5 ["badge", "content-available"]"#);
    assert_eq!(kind(&badged(Action::Badge), false), r#"alert 5 ["badge"]"#);
    assert_eq!(kind(&badged(Action::Ring(alert())), true), "voip 10 []");
}

#[test]
fn a_call_expires_in_thirty_seconds_and_is_named_at_every_preview() {
    let call = Some(Call { id: "room".into(), video: true, data: String::new() });
    let ring = push(Action::Ring(Alert { event: Event::Call, call, ..alert() }));
    let (headers, body) = apns(&Notification { preview: Preview::None, ..ring }, true);
    assert_eq!(headers["apns-expiration"], (NOW.as_secs() + 30).to_string());
    assert_eq!(headers["apns-topic"], "org.example.voip");
    assert_eq!(body["stoa"]["call"]["id"], "room");
}

#[test]
fn a_localized_alert_has_a_key_in_place_of_its_body() {
    let push = push(Action::Alert(Alert { event: Event::Image, ..alert() }));
    let payload = Payload { to: &iphone(), push: &push, is_voip: false, localize: true };
    assert_eq!(
        from_slice::<Value>(&payload.body(Size::Whole)).unwrap()["aps"]["alert"],
        json!({ "title": "Ada", "loc-key": "STOA_IMAGE_TEXT", "loc-args": ["Ada", "Lunch?", "1"] })
    );
}

#[test]
fn expo_on_android_finds_the_text_and_the_tag_under_its_own_keys() {
    let push = push(Action::Replace(alert()));
    let data = &fcm_message(&push)["data"];
    assert_eq!([&data["message"], &data["tag"]], ["Lunch?", push.collapse.as_str()]);
}

#[test]
fn a_withdrawal_is_a_data_message_of_normal_priority_at_fcm() {
    let push = Notification { badge: Some(2), closed: vec!["B".into()], ..push(Action::Withdraw) };
    let data = json!({ "action": "withdraw", "collapse": push.collapse, "badge": "2", "closed": "[\"B\"]" });
    let android = json!({ "priority": "NORMAL", "ttl": "3600s" });
    let mut sent = fcm_message(&push);
    sent.as_object_mut().unwrap().remove("apns");
    assert_eq!(sent, json!({ "token": "t", "android": android, "data": data }));
}

#[test]
fn an_iphone_gets_through_fcm_what_it_gets_from_apns() {
    for action in
        [Action::Alert(alert()), Action::Replace(alert()), Action::Withdraw, Action::Badge]
    {
        let push = Notification { badge: Some(2), ..push(action) };
        let (mut headers, body) = apns(&push, false);
        headers.retain(|name, _| !["apns-topic", "apns-id"].contains(name));
        let expected = json!({ "headers": headers, "payload": { "aps": body["aps"] } });
        assert_eq!(fcm_message(&push)["apns"], expected);
    }
}

#[test]
fn a_cut_halves_no_flag_joined_emoji_or_accented_letter() {
    for unit in ["🇩🇪", "👨\u{200d}👩\u{200d}👧", "👍🏽", "e\u{301}", "\u{1112}\u{1161}\u{11ab}"]
    {
        for offset in 0..unit.len() {
            let long = "x".repeat(offset) + &unit.repeat(300);
            let push =
                push(Action::Alert(Alert { sender_name: long.clone(), text: long, ..alert() }));
            let Content { title, body, .. } = Content::new(&push, Size::Whole);
            for cut in [title, body] {
                assert!(cut.contains(unit), "{cut}");
                assert_eq!(cut.replace(unit, ""), "x".repeat(offset) + "…");
            }
        }
    }
}
