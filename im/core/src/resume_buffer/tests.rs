//! Tests of the resume buffer.

use std::{
    pin::pin,
    sync::Arc,
    task::{Context, Waker},
    time::Duration,
};

use bytes::Bytes;
use prost::Message as _;
use proto::im::id::Sequence;
use tokio::time::Instant;

use super::{Close, Owner, RING_FRAMES_MAX, RING_KEPT, ResumeBuffer, in_flight::InFlight};
use crate::{
    send_queue::{FRAMES_MAX, QueueItem},
    wire::{
        Codec,
        pb::{self, server_frame::Body},
    },
};

fn resume_buffer() -> ResumeBuffer {
    let owner = Owner {
        user: "ada".parse().unwrap(),
        device: "phone".parse().unwrap(),
        login: None,
        epoch: None,
    };
    ResumeBuffer::new(7, owner, Codec::Protobuf)
}

fn message(seq: u64) -> QueueItem {
    let push = pb::MessagePush {
        conversation: "g:a".to_owned(),
        message: Some(pb::Message { seq, ..pb::Message::default() }),
        sender_read: None,
    };
    let frame = Codec::Protobuf.push(Body::Message(push));
    QueueItem::Message(frame, "g:a".parse().unwrap(), Sequence(seq))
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
    let (resume_buffer, now) = (resume_buffer(), Instant::now());
    for seq in 11..=13 {
        resume_buffer.push(message(seq));
    }
    assert_eq!(read(&resume_buffer.take(now).unwrap()), [(1, 11), (2, 12), (3, 13)]);
    assert_eq!(resume_buffer.take(now), None);
    let again = |push| resume_buffer.missed(push).map(|all| all.iter().flat_map(read).collect());
    assert_eq!(again(0), Some(vec![(1, 11), (2, 12), (3, 13)]));
    assert_eq!(again(2), Some(vec![(3, 13)]));
    assert_eq!(again(3), Some(vec![]));
    assert_eq!(again(4), None, "more than was pushed");
    resume_buffer.acknowledge(2);
    assert_eq!(again(2), Some(vec![(3, 13)]));
    assert_eq!(again(1), None, "it said that it had more");
}

#[test]
fn what_is_old_or_too_much_is_not_kept() {
    let (resume_buffer, now) = (resume_buffer(), Instant::now());
    for seq in 1..=RING_FRAMES_MAX as u64 + 1 {
        resume_buffer.push(message(seq));
        let _ = resume_buffer.take(now);
    }
    assert_eq!(resume_buffer.missed(0), None);
    assert_eq!(resume_buffer.missed(1).unwrap().len(), RING_FRAMES_MAX);
    resume_buffer.trim(now + RING_KEPT + Duration::from_millis(1));
    assert_eq!(resume_buffer.missed(1), None);
    assert_eq!(resume_buffer.missed(RING_FRAMES_MAX as u64 + 1), Some(vec![]));
}

#[test]
fn messages_that_became_a_hint_are_told_again_as_a_hint() {
    let (resume_buffer, now) = (resume_buffer(), Instant::now());
    for seq in 1..=FRAMES_MAX as u64 + 1 {
        resume_buffer.push(message(seq));
    }
    assert_eq!(read(&resume_buffer.take(now).unwrap()), [(1, 257)]);
    assert_eq!(read(&resume_buffer.missed(0).unwrap()[0]), [(1, 257)]);
}

#[test]
fn a_client_that_reads_no_answers_is_closed_and_cannot_resume() {
    let resume_buffer = resume_buffer();
    for _ in 0..=FRAMES_MAX {
        resume_buffer.answer(1, Body::Done(pb::Done {}));
    }
    assert_eq!(resume_buffer.closed(), Some(Close::TooSlow));
    assert_eq!(resume_buffer.missed(0), None);
    resume_buffer.close(Close::Gone);
    assert_eq!(resume_buffer.closed(), Some(Close::TooSlow), "the first reason stands");
    resume_buffer.reopen();
    assert_eq!(resume_buffer.closed(), Some(Close::TooSlow));
}

#[test]
fn a_lost_socket_can_be_taken_over() {
    let resume_buffer = resume_buffer();
    resume_buffer.close(Close::Idle);
    resume_buffer.push(message(1));
    resume_buffer.reopen();
    assert_eq!(resume_buffer.closed(), None);
    assert_eq!(read(&resume_buffer.take(Instant::now()).unwrap()), [(1, 1)]);
}

#[test]
fn a_new_socket_gets_no_answer_to_an_earlier_one() {
    let resume_buffer = resume_buffer();
    let done = || Body::Done(pb::Done {});
    let earlier = resume_buffer.reopen();
    resume_buffer.put_answer_for(earlier, 1, done());
    resume_buffer.push(message(1));

    let later = resume_buffer.reopen();
    resume_buffer.put_answer_for(earlier, 2, done());
    assert_eq!(read(&resume_buffer.take(Instant::now()).unwrap()), [(1, 1)]);

    assert!(resume_buffer.put_answer_for(later, 3, done()), "nothing else waits");
    let answer = resume_buffer.take(Instant::now()).unwrap();
    assert_eq!(pb::ServerFrame::decode(answer.as_ref()).unwrap().rid, 3);
}

#[test]
fn the_end_of_a_change_of_an_earlier_socket_only_wakes_the_new_one() {
    let resume_buffer = Arc::new(resume_buffer());
    let is_woken = || {
        let notified = pin!(resume_buffer.wake.notified());
        notified.poll(&mut Context::from_waker(Waker::noop())).is_ready()
    };
    let change = InFlight::new(&resume_buffer, (resume_buffer.reopen(), 1), String::new());
    resume_buffer.reopen();
    assert!(is_woken());
    assert!(!is_woken());

    drop(change);
    assert!(is_woken());
    assert_eq!(resume_buffer.take(Instant::now()), None);
}
