//! Tests of asking the back end, of bans, and of disconnecting.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use futures_util::{
    FutureExt as _,
    future::{BoxFuture, join_all},
};
use live_core::{
    back_end::{BackEnd, Grant, Verdict},
    media::Unit,
    name_rules::{ApplicationRule, OutputChoice},
    rtp::opus_config,
    url_signing::{AccessDenied, AccessRequest, AccessRules, Action, Protocol, StreamAccess, sign},
};

use crate::registry::{
    Banned, Config, Eviction, LeaveReason, ListedViewer, Publisher, StreamError, StreamRegistry,
    ViewerId, ViewerInquiry,
};

/// Answers as the query says, and counts the questions.
#[derive(Default)]
struct Application(AtomicUsize);

impl BackEnd for Application {
    fn reviews(&self, _: Action) -> bool {
        true
    }

    fn ask<'a>(&'a self, request: &'a AccessRequest<'a>) -> BoxFuture<'a, Verdict> {
        self.0.fetch_add(1, Ordering::Relaxed);
        let grant = Grant::default();
        let verdict = match request.unsigned_query().split_once('=') {
            Some(("refuse", message)) => Verdict::Refused(message.to_owned()),
            Some(("as", name)) => Verdict::Allowed(Grant { stream: Some(name.into()), ..grant }),
            Some(("user", name)) => Verdict::Allowed(Grant { viewer: Some(name.into()), ..grant }),
            Some(("record", _)) => {
                let outputs = OutputChoice { record: Some(true), targets: None };
                Verdict::Allowed(Grant { outputs, ..grant })
            }
            Some(("expired", _)) => {
                Verdict::Allowed(Grant { lifetime: Some(Duration::ZERO), ..grant })
            }
            Some(_) | None => Verdict::Allowed(grant),
        };
        Box::pin(async {
            tokio::task::yield_now().await;
            verdict
        })
    }
}

fn open_registry() -> StreamRegistry {
    let rules = AccessRules { open: true, ..AccessRules::default() };
    let access = StreamAccess { push: rules.clone(), play: rules };
    StreamRegistry::new(Config { access, ..Config::default() })
}

fn reviewed_registry() -> (StreamRegistry, Arc<Application>) {
    let registry = open_registry();
    let application = Arc::new(Application::default());
    registry.set_back_end(application.clone());
    (registry, application)
}

fn push<'a>(stream: &'a str, query: &'a str) -> AccessRequest<'a> {
    let address = Some([192, 0, 2, 1].into());
    let protocol = Protocol::Rtmp;
    AccessRequest {
        action: Action::Push,
        protocol,
        app: None,
        stream,
        query,
        referer: None,
        address,
    }
}

fn play<'a>(stream: &'a str, query: &'a str) -> AccessRequest<'a> {
    AccessRequest { action: Action::Play, ..push(stream, query) }
}

/// Why a publisher's next unit is not taken, if it is not.
fn eviction_of(publisher: &Publisher) -> Option<Eviction> {
    (!publisher.push(Unit::Audio(Arc::new(opus_config())))).then(|| publisher.eviction())
}

#[tokio::test]
async fn a_back_end_refuses_renames_and_limits_publishers() {
    let (registry, _) = reviewed_registry();

    let refused = registry.publish(&push("show", "refuse=unpaid")).await;
    assert_eq!(refused.unwrap_err(), StreamError::Refused("unpaid".to_owned()));

    let renamed = registry.publish(&push("key", "as=show")).await.unwrap();
    assert_eq!(renamed.name().as_str(), "show");
    assert_eq!(eviction_of(&renamed), None);

    let limited = registry.publish(&push("trial", "expired=1")).await.unwrap();
    assert_eq!(eviction_of(&limited), Some(Eviction::LifetimeOver));
}

#[tokio::test]
async fn a_viewers_lifetime_ends_with_the_signature_that_it_needs() {
    let play_rules = AccessRules { keys: vec!["key".to_owned()], ..AccessRules::default() };
    let access = StreamAccess { play: play_rules, ..StreamAccess::default() };
    let registry = StreamRegistry::new(Config { access, ..Config::default() });
    let query = registry.sign(&"show".into(), crate::clock::unix_s() + 3_600, None);

    let grant = registry.admit_viewer(&play("show", &query)).await.unwrap();
    assert!(grant.lifetime.unwrap() <= Duration::from_hours(1));
    let grant = open_registry().admit_viewer(&play("show", &query)).await.unwrap();
    assert_eq!(grant.lifetime, None);
}

#[tokio::test]
async fn a_viewer_is_disconnected_once_the_rules_refuse_its_signature() {
    let access = |keys: &[&str], open| {
        let keys = keys.iter().map(ToString::to_string).collect();
        StreamAccess {
            play: AccessRules { keys, open, ..AccessRules::default() },
            ..StreamAccess::default()
        }
    };
    let registry =
        StreamRegistry::new(Config { access: access(&["a", "b"], true), ..Config::default() });
    let _publisher = registry.publish_as(&"show".into()).unwrap();
    let signed = |key| sign(key, "show", 4_000_000_000);
    let mut viewers = Vec::new();
    for (name, query) in [("a", signed("a")), ("b", signed("b")), ("unsigned", String::new())] {
        viewers.push((name, registry.watch(&play("show", &query)).await.unwrap()));
    }

    for (keys, open, expected) in [
        (["c", "b", "a"].as_slice(), true, ["a", "b", "unsigned"].as_slice()),
        (["b", "a"].as_slice(), false, ["a", "b"].as_slice()),
        (["b"].as_slice(), false, ["b"].as_slice()),
    ] {
        registry.set_access(access(keys, open));
        viewers.retain(|(_, viewer)| viewer.evicted().now_or_never().is_none());
        assert_eq!(Vec::from_iter(viewers.iter().map(|(name, _)| *name)), expected);
    }
}

#[tokio::test]
async fn nobody_enters_before_the_back_end_is_set() {
    let registry = open_registry();
    registry.hold_admission();
    let request = push("show", "refuse=unpaid");
    let mut early = Box::pin(registry.publish(&request));
    assert!((&mut early).now_or_never().is_none());

    registry.set_back_end(Arc::new(Application::default()));
    assert!(early.await.is_err());
}

#[tokio::test]
async fn a_ban_ends_the_publisher_and_holds_under_any_alias_until_it_is_lifted() {
    let (registry, _) = reviewed_registry();
    let publisher = registry.publish(&push("show", "")).await.unwrap();
    let banned = Banned { stream: "show".into(), viewer: None };

    registry.ban(&banned);
    assert_eq!(eviction_of(&publisher), Some(Eviction::Banned));
    assert_eq!(registry.publish(&push("key", "as=show")).await.unwrap_err(), StreamError::Banned);
    assert_eq!(registry.publish_as(&"show".into()).unwrap_err(), StreamError::Banned);

    registry.lift_ban(&banned);
    assert!(registry.publish(&push("show", "")).await.is_ok());
}

#[tokio::test]
async fn only_the_viewer_with_a_banned_label_is_disconnected_and_refused() {
    let (registry, _) = reviewed_registry();
    let _publisher = registry.publish_as(&"show".into()).unwrap();
    let mut ada = registry.watch(&play("show", "user=ada")).await.unwrap();
    let mut bob = registry.watch(&play("show", "user=bob")).await.unwrap();

    let viewer = Some(ViewerId::Label("ada".to_owned()));
    registry.ban(&Banned { stream: "show".into(), viewer });

    assert!(ada.next().await.is_none());
    assert!(bob.next().now_or_never().is_none());
    let again = play("show", "user=ada");
    assert_eq!(registry.watch(&again).await.unwrap_err(), StreamError::ViewerBanned);
    assert_eq!(registry.admit_request(&again).await, Err(StreamError::ViewerBanned));
    assert!(registry.admit_request(&play("other", "user=ada")).await.is_ok());
}

#[tokio::test]
async fn the_requests_of_an_hls_viewer_share_one_question_until_it_is_disconnected() {
    let (registry, application) = reviewed_registry();
    let questions = || application.0.load(Ordering::Relaxed);
    let requests = [play("alias", "as=show"), play("alias", "_HLS_msn=7&as=show")];

    for admitted in join_all(requests.iter().map(|request| registry.admit_request(request))).await {
        assert_eq!(admitted.unwrap(), "show");
    }
    assert_eq!(questions(), 1);

    registry.admit_request(&play("alias", "user=bob")).await.unwrap();
    assert_eq!(questions(), 2);

    registry.disconnect_viewers(&"show".into(), None);
    registry.admit_request(&play("alias", "user=bob")).await.unwrap();
    registry.admit_request(&requests[0]).await.unwrap();
    assert_eq!(questions(), 3);
}

fn in_app<'a>(app: &'a str, request: AccessRequest<'a>) -> AccessRequest<'a> {
    AccessRequest { app: Some(app), ..request }
}

#[tokio::test]
async fn a_signature_is_for_the_name_that_the_rule_of_an_application_gives() {
    let rules = AccessRules { keys: vec!["key".to_owned()], ..AccessRules::default() };
    let access = StreamAccess { push: rules.clone(), play: rules };
    let applications = vec![ApplicationRule { name: "tv".into(), stream: "tv.{stream}".into() }];
    let registry = StreamRegistry::new(Config { access, applications, ..Config::default() });
    let [own, of_other] =
        ["tv.show", "show"].map(|name| registry.sign(&name.into(), 4_000_000_000, None));

    let forged = registry.publish(&in_app("tv", push("show", &of_other))).await;
    assert_eq!(forged.unwrap_err(), AccessDenied::Forged.into());
    let unknown = registry.publish(&in_app("radio", push("show", &of_other))).await;
    assert_eq!(unknown.unwrap_err(), AccessDenied::Application.into());

    let publisher = registry.publish(&in_app("tv", push("show", &own))).await.unwrap();
    let viewer = registry.watch(&in_app("tv", play("show", &own))).await.unwrap();
    assert_eq!([publisher.name().as_str(), viewer.name().as_str()], ["tv.show"; 2]);
    let client_name = publisher.source().unwrap().client_name.unwrap();
    assert_eq!([client_name.app, client_name.stream], ["tv", "show"]);

    assert_eq!(registry.admit_request(&in_app("tv", play("show", &own))).await.unwrap(), "tv.show");
    let forged = registry.admit_request(&in_app("tv", play("show", &of_other))).await;
    assert_eq!(forged.unwrap_err(), AccessDenied::Forged.into());
}

#[tokio::test]
async fn a_key_selects_its_stream_whatever_the_rule_of_its_application() {
    let applications = vec![ApplicationRule { name: "tv".into(), stream: "tv.{stream}".into() }];
    let registry = StreamRegistry::new(Config { applications, ..Config::default() });
    registry.set_access(StreamAccess::clone(&open_registry().access()));
    registry.set_keys([("k3y".to_owned(), "show".into())].into());

    let publisher = registry.publish(&in_app("tv", push("k3y", ""))).await.unwrap();
    assert_eq!(publisher.name().as_str(), "show");
    assert_eq!(publisher.source().unwrap().client_name, None, "it would show the key");
}

#[tokio::test]
async fn an_application_without_a_rule_needs_a_stream_from_the_back_end() {
    let (registry, _) = reviewed_registry();

    let unnamed = registry.publish(&in_app("tv", push("show", ""))).await;
    assert_eq!(unnamed.unwrap_err(), AccessDenied::Application.into());
    let named = registry.publish(&in_app("tv", push("show", "as=tv1"))).await.unwrap();
    assert_eq!(named.name().as_str(), "tv1");
}

#[tokio::test]
async fn the_outputs_of_an_answer_stay_with_its_publisher() {
    let (registry, _) = reviewed_registry();
    let publisher = registry.publish(&push("show", "record=1")).await.unwrap();
    assert_eq!(publisher.source().unwrap().outputs.unwrap().record, Some(true));
}

fn listed(registry: &StreamRegistry, from: u64, limit: usize) -> Vec<ListedViewer> {
    registry.answer_inquiry(&ViewerInquiry::List { stream: "show".into(), only: None, from, limit })
}

#[tokio::test]
async fn each_admitted_viewer_is_listed_can_be_disconnected_alone_and_leaves_once() {
    let (registry, _) = reviewed_registry();
    registry.watch(&play("show", "user=early")).await.unwrap_err();
    let _publisher = registry.publish_as(&"show".into()).unwrap();
    let mut phone = registry.watch(&play("show", "user=ada")).await.unwrap();
    let phone_id = listed(&registry, 0, 10)[0].id;
    let mut laptop = registry.watch(&play("show", "user=ada")).await.unwrap();
    for _ in 0..2 {
        registry.follow_hls_viewer("show", 7, None, Some(&"bob".into()));
    }

    let all = listed(&registry, 0, 10);
    assert_eq!(all.len(), 3);
    assert_eq!(listed(&registry, all[1].id, 1), all[1..2]);

    let disconnect = ViewerInquiry::Disconnect { stream: "show".into(), id: phone_id };
    assert_eq!(registry.answer_inquiry(&disconnect).len(), 1);
    assert!(phone.next().await.is_none());
    assert!(laptop.next().now_or_never().is_none());
    drop(phone);
    registry.end_all_viewings();
    drop(laptop);

    let departures = registry.take_departures(10);
    let left: Vec<_> = departures.iter().map(|it| (&it.viewer.protocol[..], it.reason)).collect();
    let stopped = LeaveReason::NodeStopped;
    assert_eq!(left, [("rtmp", LeaveReason::Disconnected), ("rtmp", stopped), ("hls", stopped)]);
    assert_eq!(departures[2].viewer.label.as_deref(), Some("bob"));
}
