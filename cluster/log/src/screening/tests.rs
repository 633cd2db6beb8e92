//! Tests of screening, on a node that lags behind its log.

use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed},
    },
};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    level::Level,
    room::{Reject, RoomCommand, RoomSettings, command::RoomAction, model::METADATA_BYTES_MAX},
    store::{Batch, Direction, Memory, ScanControl, View},
    time::LogTime,
};
use state_chat::{domain::Chat, model};
use state_machine::rooms::Rooms;
use state_registry::DOMAINS;

use super::{
    CommandSender, Screening,
    senders::{QUEUE_COMMANDS_MAX, SCREENED_FOR},
};
use crate::{
    Dispatcher, Log, LogClient, LogEvent, Replica, SubmitError, Submitted, Subscription, Update,
};

/// A log that applies its entries only on request, or when it must catch up.
struct LaggingLog {
    replica: Mutex<(Replica, Memory)>,
    dispatcher: Arc<Dispatcher>,
    unapplied: Mutex<Vec<(Option<u64>, Bytes)>>,
    proposed: AtomicUsize,
    /// Its rows are garbage, over which chat panics.
    is_damaged: AtomicBool,
}

struct Garbage;

impl View for Garbage {
    fn get(&self, _: &[u8]) -> Option<Vec<u8>> {
        Some(vec![0xff])
    }

    fn scan(
        &self,
        _: &[u8],
        _: &[u8],
        _: Direction,
        _: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
    }
}

impl LaggingLog {
    fn start() -> (Arc<Self>, LogClient) {
        let replica = Replica::new(DOMAINS);
        let dispatcher = Dispatcher::of(&replica);
        let log = Arc::new(Self {
            replica: Mutex::new((replica, Memory::default())),
            dispatcher: Arc::clone(&dispatcher),
            unapplied: Mutex::default(),
            proposed: AtomicUsize::new(0),
            is_damaged: AtomicBool::new(false),
        });
        (Arc::clone(&log), LogClient::new(log, dispatcher))
    }

    fn apply_all(&self) {
        let (replica, rows) = &mut *self.replica.lock();
        for (id, command) in std::mem::take(&mut *self.unapplied.lock()) {
            let mut batch = Batch::new();
            let outcome = replica.apply(rows, self.now(), self.level(), &command, &mut batch);
            rows.write(batch);
            self.dispatcher.dispatch([LogEvent::Applied { id, outcome: outcome.unwrap() }]);
        }
    }

    /// Applies entries while it waits for a future.
    async fn drive<T>(&self, future: impl Future<Output = T>) -> T {
        tokio::pin!(future);
        loop {
            tokio::select! {
                biased;
                output = &mut future => return output,
                () = tokio::task::yield_now() => {}
            }
            // Entries of other nodes stay behind until one of this node follows them.
            if self.unapplied.lock().iter().any(|(id, _)| id.is_some()) {
                self.apply_all();
            }
        }
    }
}

impl Log for LaggingLog {
    fn propose(&self, id: u64, command: Bytes) -> Result<(), NodeError> {
        self.proposed.fetch_add(1, Relaxed);
        self.unapplied.lock().push((Some(id), command));
        Ok(())
    }

    fn view(&self, look: &mut dyn FnMut(&dyn View)) -> Result<(), NodeError> {
        if self.is_damaged.load(Relaxed) {
            look(&Garbage);
        } else {
            look(&self.replica.lock().1);
        }
        Ok(())
    }

    /// This node's own proposals are not acknowledged yet, so it does not wait for them.
    fn linearizable(&self) -> BoxFuture<'_, Result<(), NodeError>> {
        if self.unapplied.lock().iter().all(|(id, _)| id.is_none()) {
            self.apply_all();
        }
        Box::pin(std::future::ready(Ok(())))
    }

    fn node(&self) -> NodeId {
        NodeId(1)
    }

    fn now(&self) -> LogTime {
        LogTime(0)
    }

    fn level(&self) -> Level {
        Level::MAX
    }

    fn level_obstacle(&self) -> String {
        String::new()
    }

    fn is_leader(&self) -> bool {
        false
    }

    fn has_leader(&self) -> bool {
        true
    }

    fn expects_panics(&self) -> bool {
        self.is_damaged.load(Relaxed)
    }

    fn reachable(&self) -> BTreeSet<NodeId> {
        BTreeSet::new()
    }

    fn members(&self) -> BTreeSet<NodeId> {
        BTreeSet::new()
    }
}

fn create() -> RoomCommand {
    let action = RoomAction::Create { sid: "RM_1".into(), settings: RoomSettings::default() };
    RoomCommand { room: "hall".into(), action }
}

fn set_metadata(bytes: usize) -> RoomCommand {
    RoomCommand {
        room: "hall".into(),
        action: RoomAction::SetMetadata { metadata: "m".repeat(bytes) },
    }
}

fn user(name: &str) -> CommandSender {
    CommandSender::new(name, Screening::AfterRejection)
}

async fn next_result(updates: &mut Subscription<Rooms, ()>) -> Submitted<Rooms> {
    loop {
        if let Update::Done((), result) = updates.next().await {
            return result;
        }
    }
}

#[tokio::test]
async fn a_rejected_command_does_not_enter_the_log() {
    let (node, log) = LaggingLog::start();
    node.drive(log.submit_screened::<Rooms>(&create())).await.unwrap();
    let refused = log.submit_screened::<Rooms>(&set_metadata(METADATA_BYTES_MAX + 1)).await;
    assert!(matches!(refused, Err(SubmitError::Rejected(Reject::MetadataTooLarge { .. }))));
    assert_eq!(node.proposed.load(Relaxed), 1);
}

#[tokio::test]
async fn what_another_node_has_just_allowed_is_not_refused() {
    let (node, log) = LaggingLog::start();
    let elsewhere = state_machine::encode::<Rooms>(&create()).unwrap();
    node.unapplied.lock().push((None, elsewhere.into()));
    node.drive(log.submit_screened::<Rooms>(&set_metadata(1))).await.unwrap();
}

#[tokio::test]
async fn a_screened_command_waits_for_the_commands_that_are_on_their_way() {
    let (node, log) = LaggingLog::start();
    drop(log.submit::<Rooms>(&create()));
    let mut caught_up = Box::pin(log.catch_up());
    assert!(futures_util::FutureExt::now_or_never(&mut caught_up).is_none());
    node.apply_all();
    caught_up.await.unwrap();
}

#[tokio::test]
async fn a_screened_command_is_not_refused_while_reads_are() {
    let (node, log) = LaggingLog::start();
    let all = u32::try_from(log.0.reads.available_permits()).unwrap();
    let reads = log.0.reads.acquire_many(all).await.unwrap();
    let command = create();
    let mut submitted = Box::pin(log.submit_screened::<Rooms>(&command));
    assert!(futures_util::FutureExt::now_or_never(&mut submitted).is_none());
    drop(reads);
    node.drive(submitted).await.unwrap();
}

#[tokio::test]
async fn a_senders_commands_keep_their_order() {
    let (node, log) = LaggingLog::start();
    let mut updates = Subscription::<Rooms, ()>::new(&log);
    for command in [create(), set_metadata(100_000), set_metadata(1)] {
        updates.submitter().submit_from::<Rooms>(user("ada"), &command, ());
    }
    for _ in 0..3 {
        node.drive(next_result(&mut updates)).await.unwrap();
    }
    assert_eq!(log.state().rooms.room(&"hall".into()).unwrap().settings.metadata, "m");
}

#[tokio::test(start_paused = true)]
async fn small_commands_are_screened_for_a_while_after_their_sender_was_rejected() {
    let (node, log) = LaggingLog::start();
    let mut updates = Subscription::<Rooms, ()>::new(&log);
    let mut entries_after = async |name| {
        updates.submitter().submit_from::<Rooms>(user(name), &set_metadata(1), ());
        let refused = node.drive(next_result(&mut updates)).await;
        assert!(matches!(refused, Err(SubmitError::Rejected(Reject::RoomNotFound { .. }))));
        node.proposed.load(Relaxed)
    };
    assert_eq!(entries_after("ada").await, 1);
    assert_eq!(entries_after("bob").await, 2);
    assert_eq!(entries_after("ada").await, 2);
    tokio::time::advance(SCREENED_FOR).await;
    assert_eq!(entries_after("bob").await, 3);
}

#[tokio::test]
async fn a_sender_fills_only_its_own_queue() {
    let (node, log) = LaggingLog::start();
    let mut flood = Subscription::<Rooms, ()>::new(&log);
    let anonymous = |name: &str| CommandSender::new(name, Screening::Always);
    let close = RoomCommand { room: "yard".into(), action: RoomAction::Close };
    for _ in 0..=QUEUE_COMMANDS_MAX {
        flood.submitter().submit_from::<Rooms>(anonymous("eve"), &close, ());
    }
    flood.submitter().submit_from::<Rooms>(anonymous("ada"), &create(), ());

    let overflow = NodeError::from(next_result(&mut flood).await.unwrap_err());
    assert_eq!(overflow.code, ErrorCode::NodeOverloaded);
    while node.drive(next_result(&mut flood)).await.is_err() {}
    assert_eq!(node.proposed.load(Relaxed), 1);
}

#[tokio::test]
async fn a_command_that_panics_is_not_proposed() {
    let (node, log) = LaggingLog::start();
    node.is_damaged.store(true, Relaxed);
    let actor = model::Actor::Backend { user: Some("ada".parse().unwrap()) };
    let command = model::ChatCommand { actor, action: model::ChatAction::Expire { rows: 1 } };
    for refused in [log.submit::<Chat>(&command).await, log.submit_screened::<Chat>(&command).await]
    {
        assert_eq!(NodeError::from(refused.unwrap_err()).code, ErrorCode::Internal);
    }
    assert_eq!(node.proposed.load(Relaxed), 0);
}
