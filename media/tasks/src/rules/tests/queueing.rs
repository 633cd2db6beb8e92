//! Tests of the order of steps, and of callbacks.

use std::time::Duration;

use media_model::{
    location::MediaInput,
    step::{Split, Step},
};
use proto::{id::NodeId, time::LogTime};
use state_library::tasks::QueuedCallback;

use crate::{
    board::{ProgressBoard, ProgressReport},
    rules::{
        outbox::{Outbox, SENDING_OF_KEY_MAX},
        queue::{
            AGEING, ClaimingNode, HEAD_START, NodeCapacity, OFF_PEAK_WAIT_MAX, Queue, QueuedTask,
        },
        spec::{Need, Needs, TaskSpec},
        status::TaskStatus,
    },
};

/// A queue, as node 1 of two sees it.
#[derive(Default)]
struct Bench {
    queue: Queue,
    now: LogTime,
    /// Whether the node runs another step.
    is_busy: bool,
    /// What the node lacks.
    lacks: Needs,
    board: ProgressBoard,
    tasks: Vec<(String, LogTime, TaskSpec, TaskStatus)>,
}

impl Bench {
    /// Adds a long task; its id is its position.
    fn add(&mut self, key: &str, priority: i8) {
        self.add_with(key, Step::Transcode(Box::default()), |spec, _| spec.priority = priority);
    }

    fn add_with(&mut self, key: &str, step: Step, edit: impl Fn(&mut TaskSpec, &mut TaskStatus)) {
        let mut spec = TaskSpec::plain(MediaInput::Asset("AS_1".into()), step);
        let mut status = TaskStatus::new(&spec, self.now);
        edit(&mut spec, &mut status);
        self.tasks.push((key.into(), self.now, spec, status));
        self.follow(self.tasks.len() - 1);
    }

    fn follow(&mut self, id: usize) {
        let (key, created_at, spec, status) = &self.tasks[id];
        let summary = QueuedTask::new((key, id as u64, *created_at), spec, status);
        self.queue.set(&id.to_string(), Some(summary), self.now);
    }

    /// Runs the next step for so many seconds.
    fn run(&mut self, room: NodeCapacity, seconds: u64) -> Option<usize> {
        let (task, lease) = self.queue.next(&ClaimingNode {
            node: NodeId(1),
            now: self.now,
            room,
            is_idle: !self.is_busy,
            reachable: &[NodeId(1), NodeId(2)].into(),
            can_run: &|needs| needs.is_disjoint(&self.lacks),
            is_outdone: &|needs, wishes| {
                let met = wishes.difference(&self.lacks).count();
                self.board.most_wishes_met(needs, wishes, [NodeId(2)].iter()) > met
            },
            is_busy_with: &|_, _| false,
        })?;
        let id: usize = task.parse().unwrap();
        let (_, _, spec, status) = &mut self.tasks[id];
        status.claim(spec, lease, self.now);
        self.follow(id);
        assert!(self.queue.may_hold(&task, lease));
        self.now = self.now + Duration::from_secs(seconds);
        self.queue.set(&task, None, self.now);
        assert!(!self.queue.may_hold(&task, lease));
        Some(id)
    }

    fn run_all(&mut self) -> Vec<usize> {
        std::iter::from_fn(|| self.run(NodeCapacity::Any, 10)).collect()
    }
}

#[test]
fn steps_go_by_priority_and_ten_minutes_of_waiting_are_one_step_of_it() {
    let mut bench = Bench::default();
    bench.add("shop", 0);
    bench.now = bench.now + AGEING + Duration::from_secs(1);
    for priority in [0, 1, 2, -1] {
        bench.add("shop", priority);
    }
    assert_eq!(bench.run_all(), [3, 0, 2, 1, 4]);
}

#[test]
fn an_off_peak_step_waits_for_an_idle_node_but_not_for_ever() {
    let mut bench = Bench::default();
    for _ in 0..2 {
        bench.add_with("shop", Step::Transcode(Box::default()), |spec, _| spec.off_peak = true);
    }
    bench.now = bench.now + OFF_PEAK_WAIT_MAX / 2;
    bench.add("shop", -10);
    bench.add("school", -10);
    assert_eq!([(); 3].map(|()| bench.run(NodeCapacity::Any, 0)), [Some(2), Some(3), Some(0)]);
    bench.is_busy = true;
    assert_eq!(bench.run(NodeCapacity::Any, 0), None);
    bench.now = bench.now + OFF_PEAK_WAIT_MAX / 2 + AGEING;
    bench.add("shop", 0);
    assert_eq!(bench.run_all(), [1, 4]);
}

#[test]
fn an_old_backlog_does_not_shut_out_another_key() {
    let mut bench = Bench::default();
    (0..4).for_each(|_| bench.add("shop", 0));
    for _ in 0..2 {
        bench.run(NodeCapacity::Any, AGEING.as_secs() - 1);
    }
    (0..2).for_each(|_| bench.add("school", 0));
    assert_eq!(bench.run(NodeCapacity::Any, 0), Some(4));
    assert_eq!(bench.run(NodeCapacity::Any, 0), Some(5));
}

#[test]
fn keys_with_equal_work_take_turns_unless_a_priority_is_higher() {
    let mut bench = Bench::default();
    for (key, priority) in [("shop", 0), ("shop", 0), ("school", 0), ("school", 0), ("shop", 1)] {
        bench.add(key, priority);
    }
    assert_eq!(bench.run_all()[..2], [4, 2]);
}

#[test]
fn a_split_is_left_to_a_node_that_can_run_it_with_more_engines() {
    let is_taken = |lacks_of_other: &[Need], waited: Duration| {
        let mut bench = Bench { lacks: [Need::Speech, Need::Language].into(), ..Bench::default() };
        let lacks = lacks_of_other.iter().map(|need| (need.clone(), String::new())).collect();
        bench.board.post(NodeId(2), ProgressReport { lacks, ..ProgressReport::default() });
        bench.add_with("shop", Step::Split(Split::default()), |_, _| {});
        bench.now = bench.now + waited;
        bench.run(NodeCapacity::Any, 0).is_some()
    };

    assert!(!is_taken(&[Need::Language], AGEING));
    assert!(is_taken(&[Need::Ffmpeg], HEAD_START));
    assert!(is_taken(&[Need::Speech, Need::Language], HEAD_START));
    assert!(!is_taken(&[Need::Speech, Need::Language], Duration::ZERO));
}

#[test]
fn a_node_with_the_input_gets_a_head_start() {
    let mut bench = Bench::default();
    bench.add_with("shop", Step::Probe, |_, status| status.holders = vec![NodeId(2)]);
    bench.add_with("shop", Step::Probe, |_, status| status.holders = vec![NodeId(3)]);
    assert_eq!((bench.run(NodeCapacity::Any, 0), bench.run(NodeCapacity::Any, 0)), (Some(1), None));
    bench.now = bench.now + HEAD_START;
    assert_eq!(bench.run(NodeCapacity::Any, 0), Some(0));
}

#[test]
fn the_steps_of_an_asset_wait_for_its_preparation() {
    let mut bench = Bench::default();
    for step in [Step::Probe, Step::Prepare] {
        bench.add_with("shop", step, |_, status| status.asset = Some("AS_1".into()));
    }
    assert_eq!(bench.run_all(), [1, 0]);
}

#[test]
fn a_full_node_has_one_place_for_short_steps_which_a_slow_one_gives_up() {
    let (long, short) = ((LogTime(0), NodeCapacity::Any), (LogTime(0), NodeCapacity::Short));
    let room = |running: &[_], seconds: u64| NodeCapacity::of(1, running, LogTime(seconds * 1_000));
    assert_eq!(
        (room(&[], 0), room(&[long], 0)),
        (Some(NodeCapacity::Any), Some(NodeCapacity::Short))
    );
    assert_eq!(
        (room(&[long, short], 9), room(&[long, short], 10)),
        (None, Some(NodeCapacity::Short))
    );
    assert_eq!(
        (room(&[short], 9), room(&[long, short, short, short], 10)),
        (Some(NodeCapacity::Any), None)
    );
    let mut bench = Bench::default();
    bench.add("shop", 10);
    bench.add_with("shop", Step::Probe, |_, _| {});
    assert_eq!(
        (bench.run(NodeCapacity::Short, 0), bench.run(NodeCapacity::Short, 0)),
        (Some(1), None)
    );
}

fn callback(sequence: u64, key: &str, subject: &str) -> QueuedCallback {
    let (id, key, subject) = (sequence.to_string(), key.into(), subject.into());
    QueuedCallback { id, key, subject, sequence, created_at: LogTime(0) }
}

#[test]
fn callbacks_of_a_subject_wait_for_the_one_before_through_growing_pauses() {
    let mut outbox = Outbox::default();
    for sequence in [1, 2, 2] {
        outbox.add(callback(sequence, "shop", "a"));
    }
    let mut attempts = Vec::new();
    while let Some(now) = outbox.due_at() {
        let next = outbox.next(now).unwrap();
        assert_eq!(outbox.next(now), None);
        attempts.push((next.sequence, now.as_secs()));
        outbox.on_attempt(&next, attempts.len() > 3, now);
    }
    assert_eq!(attempts, [(1, 0), (1, 1), (1, 3), (1, 7), (2, 0)]);
}

#[test]
fn a_silent_receiver_holds_up_no_other_key() {
    let mut outbox = Outbox::default();
    (1..=100).for_each(|sequence| outbox.add(callback(sequence, "a", &sequence.to_string())));
    outbox.add(callback(101, "b", "x"));
    let sending: Vec<_> = std::iter::from_fn(|| outbox.next(LogTime(0))).collect();
    assert_eq!((sending.len(), sending.last().unwrap().sequence), (SENDING_OF_KEY_MAX + 1, 101));
}
