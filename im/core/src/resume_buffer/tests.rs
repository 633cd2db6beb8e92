//! Tests of the resume buffer.

use std::{pin::pin, sync::Arc, time::Duration};

use bytes::Bytes;
use prost::Message as _;
use proto::im::{Reply, id::Sequence};
use tokio::time::Instant;

use super::{
    Close, Owner, RING_FRAMES_MAX, RING_KEPT, ResumeBuffer,
    deferred::{BUSY_IN_FLIGHT_MIN, DEFERRED_FOR_MAX, DEFERRED_FRAMES_MAX, DeferredPushes},
    in_flight::{InFlight, InFlightCount},
};
use crate::{
    send_queue::{FRAMES_MAX, Item},
    wire::{
        Codec,
        pb::{self, server_frame::Body},
    },
};

fn mailbox() -> ResumeBuffer {
    let owner = Owner {
        user: "ada".parse().unwrap(),
        device: "phone".parse().unwrap(),
        login: None,
        epoch: None,
    };
    ResumeBuffer::new(7, owner, Codec::Protobuf)
}

fn message(seq: u64) -> Item {
    let push = pb::MessagePush {
        conversation: "g:a".to_owned(),
        message: Some(pb::Message { seq, ..pb::Message::default() }),
    };
    let frame = Codec::Protobuf.push(Body::Message(push));
    Item::Message(frame, "g:a".parse().unwrap(), Sequence(seq))
}

/// Push number and sequence of every message in a frame.
fn read(frame: &Bytes) -> Vec<(u64, u64)> {
    let frame = pb::ServerFrame::decode(frame.as_ref()).unwrap();
    let one = |frame: &pb::ServerFrame| match &frame.body {
        Some(Body::Message(push)) => (frame.push, push.message.as_ref().unwrap().seq),
        Some(Body::Hint(hint)) => (frame.push, hint.head),
        other => panic!("{other:?}"),
    };
    match &frame.body {
        Some(Body::Batch(batch)) => batch.frames.iter().map(one).collect(),
        _ => vec![one(&frame)],
    }
}

#[test]
fn what_waits_leaves_as_one_numbered_batch_and_can_be_sent_again() {
    let (mailbox, now) = (mailbox(), Instant::now());
    for seq in 11..=13 {
        mailbox.push(message(seq));
    }
    assert_eq!(read(&mailbox.take(now).unwrap()), [(1, 11), (2, 12), (3, 13)]);
    assert_eq!(mailbox.take(now), None);
    let again = |push| mailbox.missed(push).map(|all| all.iter().flat_map(read).collect());
    assert_eq!(again(0), Some(vec![(1, 11), (2, 12), (3, 13)]));
    assert_eq!(again(2), Some(vec![(3, 13)]));
    assert_eq!(again(3), Some(vec![]));
    assert_eq!(again(4), None, "more than was pushed");
    mailbox.acknowledge(2);
    assert_eq!(again(2), Some(vec![(3, 13)]));
    assert_eq!(again(1), None, "it said that it had more");
}

#[test]
fn what_is_old_or_too_much_is_not_kept() {
    let (mailbox, now) = (mailbox(), Instant::now());
    for seq in 1..=RING_FRAMES_MAX as u64 + 1 {
        mailbox.push(message(seq));
        let _ = mailbox.take(now);
    }
    assert_eq!(mailbox.missed(0), None);
    assert_eq!(mailbox.missed(1).unwrap().len(), RING_FRAMES_MAX);
    mailbox.trim(now + RING_KEPT + Duration::from_millis(1));
    assert_eq!(mailbox.missed(1), None);
    assert_eq!(mailbox.missed(RING_FRAMES_MAX as u64 + 1), Some(vec![]));
}

#[test]
fn messages_that_became_a_hint_are_told_again_as_a_hint() {
    let (mailbox, now) = (mailbox(), Instant::now());
    for seq in 1..=FRAMES_MAX as u64 + 1 {
        mailbox.push(message(seq));
    }
    assert_eq!(read(&mailbox.take(now).unwrap()), [(1, 257)]);
    assert_eq!(read(&mailbox.missed(0).unwrap()[0]), [(1, 257)]);
}

#[test]
fn a_client_that_reads_no_answers_is_closed_and_cannot_resume() {
    let mailbox = mailbox();
    for _ in 0..=FRAMES_MAX {
        mailbox.answer(1, Body::Done(pb::Done {}));
    }
    assert_eq!(mailbox.closed(), Some(Close::TooSlow));
    assert_eq!(mailbox.missed(0), None);
    mailbox.close(Close::Gone);
    assert_eq!(mailbox.closed(), Some(Close::TooSlow), "the first reason stands");
    mailbox.reopen();
    assert_eq!(mailbox.closed(), Some(Close::TooSlow));
}

#[test]
fn a_lost_socket_can_be_taken_over() {
    let mailbox = mailbox();
    mailbox.close(Close::Idle);
    mailbox.push(message(1));
    mailbox.reopen();
    assert_eq!(mailbox.closed(), None);
    assert_eq!(read(&mailbox.take(Instant::now()).unwrap()), [(1, 1)]);
}

/// A node with one session that is watched, and messages of another in flight.
struct Node {
    session: Arc<ResumeBuffer>,
    deferred: DeferredPushes,
    count: InFlightCount,
    now: Instant,
    _others: Vec<InFlight>,
}

impl Node {
    fn with_in_flight(messages: usize) -> Self {
        let count = InFlightCount::default();
        let other = Arc::new(mailbox());
        let send = |_| InFlight::new(&count, &other, (0, 1), String::new());
        let others = (0..messages).map(send).collect();

        Self {
            session: Arc::new(mailbox()),
            deferred: DeferredPushes::default(),
            count,
            now: Instant::now(),
            _others: others,
        }
    }

    fn send(&self) -> InFlight {
        InFlight::new(&self.count, &self.session, (0, 9), String::new())
    }

    /// Does what the hub and its shell do with an event.
    fn deliver(&mut self, item: Item) {
        let asleep = self.session.put(item).then(|| Arc::clone(&self.session));
        self.deferred.wake(self.now, &self.count, asleep.into_iter().collect(), || {});
    }

    fn pass(&mut self, time: Duration) {
        self.now += time;
        self.deferred.handle_timeout(self.now);
    }

    /// Whether the session was woken since the last call.
    fn is_woken(&self) -> bool {
        pin!(self.session.wake.notified()).enable()
    }
}

#[test]
fn on_a_busy_node_a_push_leaves_with_the_response_that_is_due() {
    let mut node = Node::with_in_flight(BUSY_IN_FLIGHT_MIN - 1);
    let sent = node.send();
    node.deliver(message(1));
    assert!(!node.is_woken());

    sent.answer(Ok(Reply::Done));
    assert!(node.is_woken());
    assert_eq!(node.count.get(), BUSY_IN_FLIGHT_MIN - 1);

    let frame = pb::ServerFrame::decode(node.session.take(node.now).unwrap()).unwrap();
    let Some(Body::Batch(batch)) = frame.body else { panic!("no batch") };
    let numbers: Vec<_> = batch.frames.iter().map(|frame| (frame.rid, frame.push)).collect();
    assert_eq!(numbers, [(9, 0), (0, 1)]);

    node.pass(DEFERRED_FOR_MAX);
    assert!(!node.is_woken(), "nothing waits any more");
    assert_eq!(node.deferred.poll_timeout(), None);
}

#[test]
fn a_push_is_not_deferred_on_a_quiet_node_or_without_a_message_in_flight() {
    let mut quiet = Node::with_in_flight(BUSY_IN_FLIGHT_MIN - 2);
    let _sent = quiet.send();
    quiet.deliver(message(1));
    assert!(quiet.is_woken());

    let mut busy = Node::with_in_flight(BUSY_IN_FLIGHT_MIN);
    busy.deliver(message(1));
    assert!(busy.is_woken());
}

#[test]
fn a_push_waits_for_a_limited_time_from_its_own_arrival() {
    let half = DEFERRED_FOR_MAX / 2;
    let mut node = Node::with_in_flight(BUSY_IN_FLIGHT_MIN);
    let _sent = node.send();
    node.deliver(message(1));
    node.pass(half);
    assert!(node.session.take(node.now).is_some());

    node.deliver(message(2));
    node.pass(half);
    assert!(!node.is_woken(), "the first wait's end is not the second's");

    node.deliver(message(3));
    assert_eq!(node.deferred.poll_timeout(), Some(node.now + half));
    node.pass(half);
    assert!(node.is_woken(), "a later push does not prolong the wait");
}

#[test]
fn soft_state_and_a_run_of_pushes_end_the_wait() {
    let mut node = Node::with_in_flight(BUSY_IN_FLIGHT_MIN);
    let _sent = node.send();
    node.deliver(message(1));
    node.deliver(Item::Typing(Bytes::new()));
    assert!(node.is_woken());
    assert!(node.session.take(node.now).is_some());

    for _ in 0..DEFERRED_FRAMES_MAX {
        node.deliver(message(2));
    }
    assert!(!node.is_woken());
    node.deliver(message(3));
    assert!(node.is_woken());
}
