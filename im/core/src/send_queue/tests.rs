//! Tests of the send queue's ordering and load shedding.

use bytes::Bytes;
use proto::im::id::{ConversationId, Sequence, UserId, UserSeq};

use super::{
    BYTES_MAX, DequeuedItem, FRAMES_MAX, Priority, QueueItem, QueueOverflow, SendQueue, Summary,
};

fn frame(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

fn group(name: &str) -> ConversationId {
    format!("g:{name}").parse().unwrap()
}

fn user(name: &str) -> UserId {
    name.parse().unwrap()
}

fn control(text: &str) -> QueueItem {
    QueueItem::Control(frame(text))
}

fn message(name: &str, seq: u64) -> QueueItem {
    QueueItem::Message(frame(&format!("m{seq}")), group(name), Sequence(seq))
}

fn change(seq: u64) -> QueueItem {
    QueueItem::Change(frame(&format!("c{seq}")), UserSeq(seq))
}

fn live(text: &str, priority: Priority) -> QueueItem {
    QueueItem::Live(frame(text), priority)
}

fn presence(name: &str, text: &str) -> QueueItem {
    QueueItem::Presence(frame(text), user(name))
}

/// Everything that leaves, in words.
fn drain(send_queue: &mut SendQueue) -> Vec<String> {
    let mut left = Vec::new();
    while let Some(outgoing) = send_queue.pop() {
        left.push(match outgoing {
            DequeuedItem::Frame { frame, kept } => {
                format!("{}{}", if kept { "+" } else { "" }, String::from_utf8_lossy(&frame))
            }
            DequeuedItem::Summary(Summary::Hint { conversation, head, changed }) => {
                format!("hint {conversation} {head}{}", if changed { " changed" } else { "" })
            }
            DequeuedItem::Summary(Summary::Sync(seq)) => format!("sync {seq}"),
        });
    }
    assert!(send_queue.is_empty());
    assert_eq!(send_queue.waiting(), (0, 0));
    left
}

fn fill(send_queue: &mut SendQueue, count: usize, item: impl Fn(usize) -> QueueItem) {
    for index in 0..count {
        send_queue.push(item(index)).unwrap();
    }
}

#[test]
fn frames_leave_by_class_and_in_order_within_one() {
    let mut send_queue = SendQueue::default();
    for item in [
        QueueItem::Typing(frame("typing")),
        live("low", Priority::Low),
        message("a", 1),
        live("high", Priority::High),
        change(4),
        message("a", 2),
        live("normal", Priority::Normal),
        QueueItem::Receipt(frame("receipt")),
        control("answer"),
        presence("ada", "online"),
    ] {
        send_queue.push(item).unwrap();
    }
    let expected =
        ["answer", "+c4", "+receipt", "+m1", "+m2", "high", "normal", "low", "typing", "online"];
    assert_eq!(drain(&mut send_queue), expected);
}

/// One row: what fills the send queue, what comes on top, what leaves of what.
struct Row {
    fill: &'static dyn Fn(usize) -> QueueItem,
    then: QueueItem,
    left: Vec<String>,
    dropped: u64,
    folded: u64,
}

#[test]
fn a_full_outbox_gets_coarser_in_the_documented_order() {
    let full = FRAMES_MAX as u64;
    let rows = [
        Row {
            fill: &|_| live("x", Priority::Low),
            then: message("a", 1),
            left: vec!["+m1".into()],
            dropped: full,
            folded: 0,
        },
        Row {
            fill: &|_| QueueItem::Typing(frame("x")),
            then: control("answer"),
            left: vec!["answer".into()],
            dropped: full,
            folded: 0,
        },
        Row {
            fill: &|index| presence(if index % 2 == 0 { "ada" } else { "bob" }, "old"),
            then: presence("ada", "new"),
            left: vec!["old".into(), "old".into(), "new".into()],
            dropped: full - 2,
            folded: 0,
        },
        Row {
            fill: &|_| live("x", Priority::High),
            then: change(1),
            left: vec!["+c1".into()],
            dropped: full,
            folded: 0,
        },
        Row {
            fill: &|index| message(if index % 2 == 0 { "a" } else { "b" }, 1 + index as u64 / 2),
            then: message("a", 129),
            left: vec!["hint g:a 129".into(), "hint g:b 128".into()],
            dropped: 0,
            folded: full + 1,
        },
        Row {
            fill: &|index| change(1 + index as u64),
            then: QueueItem::Receipt(frame("r")),
            left: vec!["sync 256".into()],
            dropped: 0,
            folded: full + 1,
        },
        Row {
            fill: &|_| control("x"),
            then: message("a", 7),
            left: [vec!["x".to_owned(); FRAMES_MAX], vec!["hint g:a 7".to_owned()]].concat(),
            dropped: 0,
            folded: 1,
        },
        Row {
            fill: &|_| control("x"),
            then: QueueItem::Typing(frame("typing")),
            left: vec!["x".to_owned(); FRAMES_MAX],
            dropped: 1,
            folded: 0,
        },
    ];
    for (index, row) in rows.into_iter().enumerate() {
        let mut send_queue = SendQueue::default();
        fill(&mut send_queue, FRAMES_MAX, row.fill);
        send_queue.push(row.then).unwrap();
        let dropped = send_queue.dropped();
        assert_eq!((dropped.dropped, dropped.folded), (row.dropped, row.folded), "row {index}");
        assert_eq!(drain(&mut send_queue), row.left, "row {index}");
    }
}

#[test]
fn what_is_dropped_first_spares_what_comes_later() {
    let mut send_queue = SendQueue::default();
    fill(&mut send_queue, 100, |index| message("a", 1 + index as u64));
    fill(&mut send_queue, 155, |_| live("low", Priority::Low));
    send_queue.push(control("answer")).unwrap();
    send_queue.push(message("a", 101)).unwrap();
    let left = drain(&mut send_queue);
    assert_eq!(left.len(), 102);
    assert_eq!(left.last().unwrap(), "+m101");
}

#[test]
fn a_conversation_stays_a_hint_until_the_hint_has_left() {
    let mut send_queue = SendQueue::default();
    fill(&mut send_queue, FRAMES_MAX, |index| message("a", 1 + index as u64));
    send_queue.push(control("answer")).unwrap();
    send_queue.push(message("a", 300)).unwrap();
    send_queue.push(message("b", 1)).unwrap();
    let changed = QueueItem::MessageChanged(frame("edit"), group("a"), Sequence(300));
    send_queue.push(changed).unwrap();
    assert_eq!(drain(&mut send_queue), ["answer", "hint g:a 300 changed", "+m1"]);
    send_queue.push(message("a", 301)).unwrap();
    assert_eq!(drain(&mut send_queue), ["+m301"]);
}

#[test]
fn only_answers_that_nobody_reads_end_a_session() {
    let mut send_queue = SendQueue::default();
    fill(&mut send_queue, FRAMES_MAX, |_| control("x"));
    assert_eq!(send_queue.push(control("y")), Err(QueueOverflow));
    assert_eq!(send_queue.waiting().0, FRAMES_MAX);
}

#[test]
fn bytes_are_bounded_as_frames_are_and_one_large_answer_gets_through() {
    let large = Bytes::from(vec![b'x'; BYTES_MAX + 1]);
    let mut send_queue = SendQueue::default();
    for _ in 0..2 {
        for answer in [control("before"), QueueItem::Control(large.clone()), control("after")] {
            send_queue.push(answer).unwrap();
        }
        assert_eq!(send_queue.push(QueueItem::Control(large.clone())), Err(QueueOverflow));
        assert_eq!(drain(&mut send_queue).len(), 3);
    }

    let half = Bytes::from(vec![b'x'; BYTES_MAX / 2]);
    fill(&mut send_queue, 2, |index| {
        QueueItem::Message(half.clone(), group("a"), Sequence(1 + index as u64))
    });
    send_queue.push(control("y")).unwrap();
    assert_eq!(drain(&mut send_queue), ["y", "hint g:a 2"]);
}

#[test]
fn a_call_outlasts_a_flood_of_changes_or_ends_the_session() {
    let mut send_queue = SendQueue::default();
    send_queue.push(QueueItem::Call(frame("rings"))).unwrap();
    fill(&mut send_queue, 2 * FRAMES_MAX, |index| change(1 + index as u64));
    send_queue.push(QueueItem::Call(frame("ended"))).unwrap();
    assert_eq!(drain(&mut send_queue), ["sync 512", "+rings", "+ended"]);

    fill(&mut send_queue, FRAMES_MAX, |_| control("x"));
    assert_eq!(send_queue.push(QueueItem::Call(frame("rings"))), Err(QueueOverflow));
}

#[test]
fn a_receipt_that_finds_no_room_beside_answers_becomes_a_sync() {
    let mut send_queue = SendQueue::default();
    fill(&mut send_queue, FRAMES_MAX, |_| control("x"));
    send_queue.push(QueueItem::Receipt(frame("joined"))).unwrap();
    assert_eq!(drain(&mut send_queue).pop().unwrap(), "sync 0");
}
