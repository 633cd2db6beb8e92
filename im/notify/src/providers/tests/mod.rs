//! Tests of the pure parts and of the guard. Those against stand-ins are in `tests/e2e/push`.

mod answers;
mod config;
mod encryption;
mod payloads;
mod targets;

use std::time::Duration;

use proto::time::LogTime;

use crate::providers::{
    Action, Alert, Config, Kind, Notification, Preview, Providers, Registration, Setup,
    Subscription, Target,
};

const NOW: LogTime = LogTime(1_800_000_000_000);
/// The receiver of RFC 8291, appendix A.
const P256DH: &str =
    "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
const AUTH: &str = "BTBZMqHH6r4Tts7J_aSIgg";

fn browser(endpoint: &str) -> Registration<'_> {
    Registration { p256dh: P256DH, auth: AUTH, ..Registration::new(Kind::WebPush, endpoint) }
}

fn subscription() -> Subscription {
    match browser("https://push.example/1").parse(&[], false) {
        Ok(Target::WebPush(subscription)) => subscription,
        other => panic!("{other:?}"),
    }
}

fn alert() -> Alert {
    Alert {
        conversation: "c:ada:bob".into(),
        sequence: 7,
        count: 1,
        sender: "ada".into(),
        sender_name: "Ada".into(),
        text: "Lunch?".into(),
        ..Alert::default()
    }
}

fn push(action: Action) -> Notification {
    Notification {
        id: [0xab; 16],
        user: "bob".into(),
        device: "phone".into(),
        action,
        preview: Preview::Full,
        collapse: "A".repeat(22),
        ttl: Duration::from_hours(1),
        badge: None,
        closed: Vec::new(),
    }
}

fn setup() -> Setup {
    Setup { keys: [("key", "secret")].into_iter().collect(), vapid_seed: [1; 32], is_dev: false }
}

fn providers(config: &Config) -> Providers {
    Providers::new(config, &setup()).unwrap()
}
