//! Tests of submitting and subscribing.

use std::{sync::Arc, time::Duration};

use futures_util::FutureExt as _;
use proto::{
    error::{ErrorCode, NodeError, Retry},
    id::NodeId,
    im,
    level::Level,
    room::{Reject, RoomCommand, RoomSettings, command::RoomAction},
    time::LogTime,
};
use state_chat::{chat_invitations::calls, domain::Chat, model};
use state_machine::{Domain, Transaction, rooms::Rooms};
use state_registry::DOMAINS;

use crate::{
    CommandSender, LogClient, MemoryLog, Screening, SubmitError, Submitted, Subscription, Update,
    subscription::BACKLOG_MAX,
};

/// A log whose clock is the runtime's.
pub(crate) fn start() -> (Arc<MemoryLog>, LogClient) {
    let began = tokio::time::Instant::now();
    MemoryLog::start(DOMAINS, NodeId(1), move || LogTime(0) + began.elapsed())
}

/// Lets the runtime's paused clock run, with all timers on the way.
pub(crate) async fn pass(duration: Duration) {
    let _elapsed = tokio::time::timeout(duration, std::future::pending::<()>()).await;
}

fn create(room: &str) -> RoomCommand {
    let action = RoomAction::Create { sid: "RM_1".into(), settings: RoomSettings::default() };
    RoomCommand { room: room.into(), action }
}

#[tokio::test]
async fn a_subscription_shows_events_then_the_result_each_with_the_state_of_its_time() {
    let (_, log) = start();
    let (mut own, mut other) = (Subscription::<Rooms, &str>::new(&log), log.subscribe::<Rooms>());
    for room in ["hall", "yard"] {
        own.submitter().submit::<Rooms>(&create(room), room);
    }
    assert_eq!((log.state().rooms.count(), own.state().rooms.count()), (2, 0));
    for (count, room) in [(1, "hall"), (2, "yard")] {
        let Update::Events { events, .. } = own.next().await else { panic!("events come first") };
        assert_eq!(own.state().rooms.count(), count);
        assert!(matches!(own.next().await, Update::Done(done, Ok(())) if done == room));
        assert!(
            matches!(other.next().await, Update::Events { events: same, .. } if same == events)
        );
    }
}

#[tokio::test]
async fn a_slow_subscriber_gets_a_gap_but_all_its_results() {
    let (_, log) = start();
    let mut slow = Subscription::<Rooms, ()>::new(&log);
    slow.submitter().submit::<Rooms>(&create("hall"), ());
    let expire = RoomCommand { room: "none".into(), action: RoomAction::Expire };
    (2..BACKLOG_MAX).for_each(|_| drop(log.submit::<Rooms>(&expire)));
    log.submit::<Rooms>(&create("yard")).await.unwrap();
    assert!(matches!(slow.next().await, Update::Done((), Ok(()))));
    assert!(matches!(slow.next().await, Update::Gap));
    assert_eq!(slow.state().rooms.count(), 2);
    assert!(slow.try_next().is_none());
}

#[tokio::test]
async fn a_command_above_the_level_does_not_enter_the_log() {
    /// A domain whose commands need a level that no program has.
    enum Unreleased {}

    impl Domain for Unreleased {
        const TAG: u8 = Rooms::TAG;
        const TRACE_NAME: &'static str = "unreleased";

        type Command = RoomCommand;
        type Output = ();
        type Reject = Reject;
        type Event = ();

        fn level(_: &RoomCommand) -> Level {
            Level(Level::MAX.0 + 1)
        }

        fn apply(_: &mut Transaction<'_>, _: RoomCommand) -> Result<(), Reject> {
            Ok(())
        }
    }

    let (_, log) = start();
    let refused = log.submit_until_applied::<Unreleased>(&create("hall")).await;
    let NodeError { code, message, .. } = refused.unwrap_err().into();
    assert_eq!(code, ErrorCode::FeatureNotYet);
    let levels = format!("needs level {}, the cluster has {}: ", Level::MAX.0 + 1, Level::MAX);
    assert!(message.starts_with(&levels), "{message}");
    assert_eq!(log.state().rooms.count(), 0);
}

#[tokio::test]
async fn a_node_that_has_not_reached_the_floor_asks_for_a_retry() {
    let (memory, log) = start();
    memory.set_level(Level(Level::FLOOR.0 - 1));
    let refused = log.submit::<Rooms>(&create("hall")).await;
    let NodeError { code, retry, .. } = refused.unwrap_err().into();
    assert_eq!(code, ErrorCode::NoLeader);
    assert_eq!(retry, Retry::After(Duration::from_millis(500)));
    assert_eq!(log.state().rooms.count(), 0);
    // Its rows are empty, so any answer from them would be wrong.
    assert_eq!(log.catch_up_or_refuse().await.unwrap_err().code, ErrorCode::NoLeader);

    memory.set_level(Level::FLOOR);
    log.submit::<Rooms>(&create("hall")).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_retried_command_waits_for_a_leader_and_ends_with_a_rejection() {
    let (memory, log) = start();
    memory.set_has_leader(false);
    let close = RoomCommand { room: "hall".into(), action: RoomAction::Close };
    let mut retried = Box::pin(log.submit_until_applied::<Rooms>(&close));
    assert!((&mut retried).now_or_never().is_none());
    memory.set_has_leader(true);
    assert!(matches!(retried.await, Err(SubmitError::Rejected(Reject::RoomNotFound { .. }))));
}

#[tokio::test(start_paused = true)]
async fn the_leader_submits_what_is_due() {
    let (_, log) = start();
    log.submit::<Rooms>(&create("hall")).await.unwrap();
    let mut rooms = log.subscribe::<Rooms>();
    tokio::time::timeout(Duration::from_hours(1), rooms.next()).await.unwrap();
    assert_eq!(rooms.state().rooms.count(), 0);
}

fn as_ada(action: model::ChatAction) -> model::ChatCommand {
    model::ChatCommand {
        actor: model::Actor::Backend { user: Some("ada".try_into().unwrap()) },
        action,
    }
}

fn conversation() -> im::ConversationId {
    let [ada, bob] = ["ada", "bob"].map(|user| im::UserId::try_from(user).unwrap());
    im::ConversationId::between(&ada, &bob).unwrap()
}

fn message(key: u8, content: model::Content) -> Box<model::command::Send> {
    let key = im::ClientKey([key; 16]);
    let options = model::MessageOptions::default();
    Box::new(model::command::Send { conversation: conversation(), key, content, options })
}

fn hello() -> model::Content {
    model::Content::Text { text: "hello".into() }
}

/// A log with two accounts and one message.
async fn start_chat() -> (Arc<MemoryLog>, LogClient) {
    let (memory, log) = start();
    for user in ["ada", "bob"] {
        let action = model::command::AccountAction::Create {
            key: im::ClientKey::default(),
            credential: im::Credential::External,
            profile: Box::default(),
            rules: im::account::ContactRules::default(),
        };
        let action = model::ChatAction::Account { user: user.try_into().unwrap(), action };
        let command = model::ChatCommand { actor: model::Actor::Backend { user: None }, action };
        log.submit::<Chat>(&command).await.unwrap();
    }
    log.submit::<Chat>(&as_ada(model::ChatAction::Send(message(1, hello())))).await.unwrap();
    (memory, log)
}

#[tokio::test]
async fn a_full_disk_refuses_a_message_on_every_way_into_the_log() {
    let (memory, log) = start_chat().await;
    let mut chat = Subscription::<Chat, ()>::new(&log);
    let send = as_ada(model::ChatAction::Send(message(2, hello())));
    let is_refusal = |submitted: Submitted<Chat>| {
        matches!(
            submitted,
            Err(SubmitError::Refused(NodeError {
                code: ErrorCode::DiskFull,
                retry: Retry::After(_),
                ..
            }))
        )
    };

    memory.set_out_of_space(true);
    assert!(is_refusal(log.submit::<Chat>(&send).await));
    assert!(is_refusal(log.submit_screened::<Chat>(&send).await));
    chat.submitter().submit::<Chat>(&send, ());
    chat.submitter().submit_from::<Chat>(CommandSender::new("ada", Screening::Large), &send, ());
    for _ in 0..2 {
        let Update::Done((), submitted) = chat.next().await else { panic!("it was applied") };
        assert!(is_refusal(submitted));
    }

    memory.set_out_of_space(false);
    log.submit::<Chat>(&send).await.unwrap();
}

#[tokio::test]
async fn reading_deleting_and_calls_go_on_while_the_disk_is_full() {
    let (memory, log) = start_chat().await;
    memory.set_out_of_space(true);

    let seq = im::Sequence(1);
    let read = model::command::ConversationAction::Read { seq };
    let recall =
        model::command::MessageAction::Withdraw { how: model::message::RemovalReason::Recalled };
    for action in [
        model::ChatAction::Conversation { conversation: conversation(), action: read },
        model::ChatAction::Message { conversation: conversation(), seq, action: recall },
        model::ChatAction::Send(message(2, calls::message_content(true, None))),
    ] {
        log.submit::<Chat>(&as_ada(action)).await.unwrap();
    }
    log.submit::<Rooms>(&create("hall")).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_message_that_was_scheduled_before_the_disk_filled_is_sent() {
    let (memory, log) = start_chat().await;
    let at = log.log_time() + Duration::from_mins(5);
    let schedule = |key| as_ada(model::ChatAction::Schedule { send: message(key, hello()), at });
    log.submit::<Chat>(&schedule(2)).await.unwrap();

    memory.set_out_of_space(true);
    assert!(matches!(log.submit::<Chat>(&schedule(3)).await, Err(SubmitError::Refused(_))));
    pass(Duration::from_mins(6)).await;

    // Only a message that exists can be recalled.
    let action =
        model::command::MessageAction::Withdraw { how: model::message::RemovalReason::Recalled };
    let recall =
        model::ChatAction::Message { conversation: conversation(), seq: im::Sequence(2), action };
    log.submit::<Chat>(&as_ada(recall)).await.unwrap();
}
