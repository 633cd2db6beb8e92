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
    media::Unit,
    rtp::opus_config,
    url_signing::{AccessRequest, AccessRules, Action, Protocol, StreamAccess},
};

use super::{BackEnd, Grant, Verdict};
use crate::registry::{Banned, Config, Eviction, Publisher, StreamError, StreamRegistry, ViewerId};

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
    AccessRequest { action: Action::Push, protocol, stream, query, referer: None, address }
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
    let query = registry.sign(&"show".into(), crate::clock::unix_s() + 3_600);

    let grant = registry.admit_viewer(&play("show", &query)).await.unwrap();
    assert!(grant.lifetime.unwrap() <= Duration::from_hours(1));
    let grant = open_registry().admit_viewer(&play("show", &query)).await.unwrap();
    assert_eq!(grant.lifetime, None);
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
