//! Validation of registrations, and the address guard.

use std::{io::ErrorKind, net::TcpListener};

use super::{AUTH, NOW, P256DH, alert, browser, providers, push, subscription};
use crate::providers::{Action, Config, Kind, Outcome, Registration, Subscription, Target};

fn refusal(registration: &Registration<'_>) -> String {
    registration.parse(&["org.example".to_owned()], false).unwrap_err().to_string()
}

#[test]
fn private_addresses_are_refused_in_every_notation_unless_allowed() {
    for host in ["127.0.0.1", "2130706433", "0x7f.1", "10.0.0.1:8443", "[::1]", "[::ffff:a00:1]"] {
        let endpoint = format!("https://{host}/push");
        assert!(refusal(&browser(&endpoint)).contains("push.private_networks"), "{host}");
        assert!(browser(&endpoint).parse(&[], true).is_ok());
    }
    assert!(browser("http://ntfy.lan/up").parse(&[], true).is_ok());
}

#[tokio::test]
async fn a_private_address_or_a_name_for_one_is_never_connected_to() {
    let own = TcpListener::bind("127.0.0.1:0").unwrap();
    own.set_nonblocking(true).unwrap();
    for host in ["localhost", "127.0.0.1"] {
        let endpoint = format!("https://{host}:{}/push", own.local_addr().unwrap().port());
        let target = Target::WebPush(Subscription { endpoint, ..subscription() });
        let providers = providers(&Config::default());
        let report = providers.send(&target, &push(Action::Alert(alert())), NOW).await;
        assert_eq!(report.outcome, Outcome::Rejected, "{report:?}");
        assert!(report.reason.ends_with("push.private_networks allows it"), "{report:?}");
    }
    assert_eq!(own.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[test]
fn a_refusal_names_the_field_and_the_cause() {
    let (good, token) = (browser("https://push.example/1"), "a".repeat(64));
    let (off_curve, long) = (P256DH.replace("Aiw4", "Aiww"), "t".repeat(1_001));
    let iphone = Registration::new(Kind::Apns, &token);
    for (registration, message) in [
        (browser(""), "address is missing"),
        (browser("push.example"), "address is not a URL"),
        (browser("http://push.example/1"), "address is not an https URL"),
        (browser("https://a:b@push.example/1"), "address holds a user name"),
        (Registration { p256dh: &off_curve, ..good }, "p256dh is not"),
        (Registration { auth: "", ..good }, "auth is not 16 bytes"),
        (Registration { page: "javascript:1", ..good }, "page is not an http"),
        (Registration { address: "../../x", ..iphone }, "address is not 32 to 100 bytes"),
        (Registration { voip_token: "abc", ..iphone }, "voip_token is not"),
        (Registration { topic: "org.other", ..iphone }, "topic is not in"),
        (Registration::new(Kind::Fcm, "two words"), "address is not printable"),
        (Registration::new(Kind::Fcm, &long), "address is longer"),
    ] {
        assert!(refusal(&registration).starts_with(message), "{}", refusal(&registration));
    }
}

#[test]
fn keys_and_tokens_are_read_as_platforms_print_them() {
    let standard = |text: &str| text.replace('-', "+").replace('_', "/");
    let (p256dh, auth) = (standard(P256DH) + "=", standard(AUTH) + "==");
    let padded = Registration { p256dh: &p256dh, auth: &auth, ..browser("https://push.example/1") };
    assert_eq!(padded.parse(&[], false), Ok(Target::WebPush(subscription())));
    let printed = format!("<{}>", ["ABCD0123"; 8].join(" "));
    let iphone = Registration::new(Kind::Apns, &printed).parse(&["org.example".into()], false);
    assert_eq!(iphone.unwrap().address(), "abcd0123".repeat(8));
}

#[test]
fn only_a_hint_of_the_address_is_shown() {
    let target = browser("https://push.example/secret-part-123456").parse(&[], false).unwrap();
    assert_eq!(format!("{target:?}"), "Target(web_push push.example/…123456)");
    assert_eq!(Target::Fcm("short".into()).hint(), "…t");
}

#[tokio::test]
async fn what_cannot_be_sent_is_skipped_without_a_request() {
    let providers = providers(&Config::default());
    let silent =
        providers.send(&Target::WebPush(subscription()), &push(Action::Withdraw), NOW).await;
    let unserved = providers.send(&Target::Fcm("t".into()), &push(Action::Badge), NOW).await;
    assert_eq!([silent.outcome, unserved.outcome], [Outcome::Skipped; 2]);
    let refused = providers.validate(&Registration::new(Kind::Fcm, "t")).unwrap_err();
    assert_eq!(refused.to_string(), "push of the kind fcm is not configured");
}
