//! Tests of events that a receiver fails at.

use state_machine::outbox::{Outbox, OutboxCommand, set_aside};

use super::*;

const BROKEN: StatusCode = StatusCode::INTERNAL_SERVER_ERROR;
const STARTED: &str = "room_started";
const JOINED: &str = "participant_joined";
const FINISHED: &str = "room_finished";

/// A back end with these answers, first first, that is sent the three events of a short call.
async fn call(answers: &[StatusCode], strict_order: bool) -> (BackEnd, Webhooks) {
    let back_end = BackEnd::new(&Vec::from_iter(answers.iter().rev().copied())).await;
    let (urls, api_key) = (vec![back_end.url.clone()], KEY.to_owned());
    let config = Config { urls, api_key, strict_order, ..Config::default() };
    let keys = platform_auth::fixtures::keys();
    let webhooks = Webhooks::start(config, keys, &memory_log().1).unwrap();
    for kind in
        [WebhookKind::RoomStarted, WebhookKind::ParticipantJoined, WebhookKind::RoomFinished]
    {
        webhooks.notify(kind, &fixtures::room("a"), None, None);
    }
    (back_end, webhooks)
}

#[tokio::test]
async fn events_that_fail_while_a_later_one_is_taken_are_set_aside_and_can_be_sent_again() {
    let answers = [[BROKEN; 6].as_slice(), &[StatusCode::OK, BROKEN, BROKEN]].concat();
    let (mut back_end, webhooks) = call(&answers, false).await;
    let first = back_end.json().await;
    assert_eq!(back_end.names(4).await, [STARTED; 4]);
    assert_eq!(back_end.names(4).await, [JOINED, FINISHED, STARTED, JOINED]);

    let log = &webhooks.log;
    until(|| webhooks.counts().set_aside == 2 && outbox::failures(&log.state()).len() == 1).await;
    let rows = log.read(|rows| set_aside::page(rows, ReceiverId(0), 0, 9)).await.unwrap();
    let shown = rows.iter().map(|row| (row.webhook.payload.event.as_str(), row.status));
    assert_eq!(Vec::from_iter(shown), [(STARTED, 500), (JOINED, 500)]);

    log.submit::<Outbox>(&OutboxCommand::ResendSetAside).await.unwrap();
    assert_eq!(back_end.json().await, first);
    assert_eq!(back_end.names(1).await, [JOINED]);
    until(|| outbox::failures(&log.state()).is_empty()).await;
    assert_eq!(webhooks.counts(), WebhookCounts { sent: 3, refused: 0, dropped: 0, set_aside: 2 });
}

#[tokio::test]
async fn a_later_event_is_found_behind_many_that_the_filter_holds_back() {
    let answers = [[BROKEN, StatusCode::OK].as_slice(), &[BROKEN; 5]].concat();
    let mut back_end = BackEnd::new(&answers).await;
    let (urls, api_key) = (vec![back_end.url.clone()], KEY.to_owned());
    let exclude_events = vec![JOINED.to_owned()];
    let config = Config { urls, api_key, exclude_events, ..Config::default() };
    let keys = platform_auth::fixtures::keys();
    let webhooks = Webhooks::start(config, keys, &memory_log().1).unwrap();
    let notify = |kind| webhooks.notify(kind, &fixtures::room("a"), None, None);
    notify(WebhookKind::RoomStarted);
    for _ in 0..2 * worker::TURN_ENTRIES_MAX {
        notify(WebhookKind::ParticipantJoined);
    }
    notify(WebhookKind::RoomFinished);

    assert_eq!(back_end.names(7).await[4..], [STARTED, FINISHED, STARTED]);
    until(|| webhooks.counts().set_aside == 1).await;
}

#[tokio::test]
async fn a_receiver_that_fails_at_everything_gets_all_in_order_when_it_recovers() {
    let (mut back_end, webhooks) = call(&[BROKEN; 7], false).await;
    assert_eq!(back_end.names(7).await[4..], [STARTED, JOINED, FINISHED]);
    assert_eq!(back_end.names(3).await, [STARTED, JOINED, FINISHED]);
    assert_eq!(webhooks.counts().set_aside, 0);
}

#[tokio::test]
async fn the_next_node_tries_what_is_set_aside_unasked() {
    let answers = [[BROKEN; 5].as_slice(), &[StatusCode::OK, BROKEN]].concat();
    let (mut back_end, first) = call(&answers, false).await;
    assert_eq!(back_end.names(8).await[5..], [JOINED, STARTED, FINISHED]);
    first.drain(PATIENCE).await;

    let _second = start(&[&back_end.url], &first.log);
    assert_eq!(back_end.names(1).await, [STARTED]);
}

#[tokio::test]
async fn no_event_is_passed_if_the_receiver_is_busy_or_the_order_is_strict() {
    let check = async |status, strict_order| {
        let (mut back_end, _webhooks) = call(&[status; 5], strict_order).await;
        assert_eq!(back_end.names(6).await, [STARTED; 6]);
    };
    tokio::join!(check(StatusCode::SERVICE_UNAVAILABLE, false), check(BROKEN, true),);
}
