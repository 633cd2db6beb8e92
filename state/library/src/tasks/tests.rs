//! Tests of versions, indexes, limits and expiry.

use alloc::{boxed::Box, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    time::LogTime,
};
use state_machine::{jobs::JobKind as _, testing::Replica};
use state_registry::DOMAINS;

use super::{
    Callback, Definition, Document, Folder, FolderWatch, KEEP_FOR, Mark, NewTask, Notice,
    OPEN_TASKS_OF_KEY_MAX, Status, TaskCommand, Tasks, Update, listed, marks, open_tasks,
    queued_callbacks, task,
};

fn status(finished_at: Option<LogTime>) -> Status {
    let list = if finished_at.is_some() { "ended" } else { "open" };
    Status { json: String::new(), finished_at, lists: vec![list.into()] }
}

fn new_task(id: &str, key: &str) -> NewTask {
    let (spec, status) = (Document::default(), status(None));
    NewTask {
        id: id.into(),
        library: String::new(),
        key: key.into(),
        spec,
        status,
        notices: vec![],
    }
}

fn create(replica: &mut Replica, id: &str, key: &str) -> Result<bool, NodeError> {
    replica.apply::<Tasks>(&TaskCommand::Create(Box::new(new_task(id, key))))
}

fn ending(id: &str, version: u64) -> Update {
    let status = status(Some(LogTime(0)));
    Update { id: id.into(), version, status, library: None, notices: vec![], then: vec![] }
}

fn update(replica: &mut Replica, update: Update) -> bool {
    replica.apply::<Tasks>(&TaskCommand::Update(Box::new(update))).unwrap()
}

fn ids(replica: &Replica, list: &str) -> Vec<String> {
    listed(&replica.rows, ("", list), u64::MAX, 10).into_iter().map(|(_, id)| id).collect()
}

fn define(replica: &mut Replica, number: u32, version: u64, name: &str) -> Result<bool, NodeError> {
    replica.apply::<Tasks>(&TaskCommand::Define(Box::new(Definition {
        library: String::new(),
        kind: "orchestration".into(),
        number,
        version,
        key: "shop".into(),
        unique_name: name.into(),
        document: Document::default(),
        watched: Some(Folder { location: "drop".into(), path: name.into() }),
    })))
}

fn watch_id(replica: &Replica) -> u64 {
    let mut jobs = replica.machine.state().jobs.of_kind(FolderWatch::KIND);
    jobs.next().unwrap().spec::<FolderWatch>().unwrap().id
}

#[test]
fn an_update_of_an_outdated_version_has_none_of_its_effects() {
    let mut replica = Replica::new(DOMAINS);
    assert_eq!(create(&mut replica, "a", "shop"), Ok(true));
    assert_eq!(create(&mut replica, "a", "shop"), Ok(false));
    let (key, subject, request) = ("shop".into(), "a".into(), Document::default());
    let notices = vec![Notice::Callback(Callback { id: "EV_1".into(), key, subject, request })];
    let whole = Update { notices, then: vec![new_task("b", "shop")], ..ending("a", 1) };
    let before = replica.rows.clone();
    assert!(!update(&mut replica, Update { version: 7, ..whole.clone() }));
    assert_eq!(replica.rows, before);
    assert!(update(&mut replica, whole.clone()));
    assert!(!update(&mut replica, whole));
    assert_eq!(open_tasks(&replica.rows), ["b"]);
    assert_eq!(queued_callbacks(&replica.rows).len(), 1);
}

#[test]
fn tasks_are_listed_newest_first_and_removed_thirty_days_after_their_end() {
    let mut replica = Replica::new(DOMAINS);
    for id in ["b", "c", "a"] {
        create(&mut replica, id, "shop").unwrap();
    }
    update(&mut replica, ending("c", 1));
    assert_eq!(ids(&replica, "open"), ["a", "b"]);
    assert_eq!(ids(&replica, "ended"), ["c"]);
    assert_eq!(replica.tick(&[1]), 0);
    replica.at = LogTime(0) + KEEP_FOR;
    assert_eq!((replica.tick(&[1]), replica.tick(&[1])), (1, 0));
    assert_eq!((task(&replica.rows, "c"), ids(&replica, "ended")), (None, vec![]));
    assert_eq!(open_tasks(&replica.rows), ["a", "b"]);
}

#[test]
fn a_key_with_a_full_queue_is_refused_until_a_task_ends() {
    let mut replica = Replica::new(DOMAINS);
    for number in 0..OPEN_TASKS_OF_KEY_MAX {
        create(&mut replica, &alloc::format!("{number}"), "shop").unwrap();
    }
    assert_eq!(create(&mut replica, "more", "shop").unwrap_err().code, ErrorCode::TooManyTasks);
    assert_eq!(create(&mut replica, "0", "shop"), Ok(false));
    assert_eq!(create(&mut replica, "other", "school"), Ok(true));
    update(&mut replica, ending("0", 1));
    assert_eq!(create(&mut replica, "more", "shop"), Ok(true));
}

#[test]
fn a_definition_needs_a_new_number_or_the_next_version_and_its_own_name() {
    let mut replica = Replica::new(DOMAINS);
    assert_eq!(define(&mut replica, 5, 1, "in"), Ok(true));
    assert_eq!(define(&mut replica, 5, 1, "in"), Ok(false));
    assert_eq!(define(&mut replica, 4, 1, "out"), Ok(false));
    assert_eq!(define(&mut replica, 6, 1, "in").unwrap_err().code, ErrorCode::NameTaken);
    assert_eq!(define(&mut replica, 5, 2, "in"), Ok(true));
}

#[test]
fn a_written_file_stays_marked_until_its_watch_is_replaced() {
    let mut replica = Replica::new(DOMAINS);
    define(&mut replica, 5, 1, "in").unwrap();
    let watch = watch_id(&replica);
    let written = Mark { path: "in/a.mp4".into(), version: None, at: LogTime(0) };
    let seen = Mark { version: Some("1".into()), ..written.clone() };
    let marking = |put: &Mark| TaskCommand::Mark {
        watch,
        put: vec![put.clone()],
        forget: vec![seen.clone()],
    };
    assert_eq!(replica.apply::<Tasks>(&marking(&written)), Ok(true));
    assert_eq!(replica.apply::<Tasks>(&marking(&seen)), Ok(true));
    define(&mut replica, 5, 2, "in").unwrap();
    assert_eq!((watch_id(&replica), marks(&replica.rows, watch)), (watch, vec![written]));
    define(&mut replica, 5, 3, "elsewhere").unwrap();
    assert_eq!(replica.apply::<Tasks>(&marking(&seen)), Ok(false));
    assert_eq!((replica.tick(&[1]), replica.tick(&[1])), (1, 0));
    assert_eq!(marks(&replica.rows, watch), []);
}
