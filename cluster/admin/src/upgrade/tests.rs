//! Tests of the plan and of the advice.

use proto::level::Level;
use serde_json::json;

use super::{
    advice,
    plan::{Goal, Obstacle, check_done, check_restart, plan},
};
use crate::model::{ProcessStatus, Status, Supervisor, VoterChange};

const NEW: &str = "0.3.0+bb";

/// Healthy voters with a new program on disk. Node 1 leads.
fn cluster(size: u16) -> Status {
    let node = |id| {
        json!({
            "node": id, "address": "", "http": "", "role": "voter", "leads": id == 1,
            "linked": true, "applied": 100 - id, "instance": "first", "version": "0.2.0-rc.1+aa",
            "commit": "a", "versionOnDisk": NEW, "commitOnDisk": "b", "levelOnDisk": Level::MAX,
            "supervisor": "systemd", "draining": false, "drainSeconds": 60,
        })
    };
    let status = json!({
        "node": 1, "health": "ok", "leader": 1, "term": 1, "logBytes": 0, "storeBytes": 0,
        "nodes": (1..=size).map(node).collect::<Vec<_>>(),
        "level": { "current": Level::FLOOR, "highest": Level::FLOOR },
    });
    serde_json::from_value(status).unwrap()
}

fn process(status: &mut Status, id: usize) -> &mut ProcessStatus {
    status.nodes[id - 1].process.as_mut().unwrap()
}

fn order(status: &Status) -> Vec<u16> {
    plan(status, &Goal::Upgrade, false).unwrap().iter().map(|step| step.node).collect()
}

#[track_caller]
fn refuses(words: &str, change: impl FnOnce(&mut Status)) {
    let mut status = cluster(3);
    change(&mut status);
    let text = advice::obstacles(&status, &plan(&status, &Goal::Upgrade, false).unwrap_err());
    assert!(text.contains(words), "{text}");
}

#[test]
fn learners_go_first_and_the_leader_last() {
    let mut status = cluster(4);
    status.nodes[3].role = "learner".into();
    assert_eq!(order(&status), [4, 2, 3, 1]);
}

#[test]
fn a_second_run_skips_upgraded_nodes_and_first_awaits_one_that_drains() {
    let mut status = cluster(3);
    process(&mut status, 2).version = NEW.into();
    assert_eq!(order(&status), [3, 1]);
    process(&mut status, 1).draining = true;
    process(&mut status, 1).not_ready = Some("draining".into());
    assert_eq!(order(&status), [1, 3]);
}

#[test]
fn an_unhealthy_cluster_is_left_alone() {
    refuses("no leader", |s| s.leader = None);
    refuses("change of voters", |s| s.change = Some(VoterChange { from: vec![], to: vec![] }));
    refuses("node 2 is not ready: behind", |s| process(s, 2).not_ready = Some("behind".into()));
    refuses("node 3 is not reached", |s| (s.nodes[2].process, s.nodes[2].linked) = (None, false));
    refuses("node 3 is linked but", |s| s.nodes[2].process = None);
}

#[test]
fn a_cluster_below_the_floor_can_be_restarted_but_not_upgraded_node_by_node() {
    let mut status = cluster(3);
    status.level.current = Level::RELEASE_0_4;

    let obstacles = plan(&status, &Goal::Upgrade, false).unwrap_err();
    assert_eq!(obstacles, [Obstacle::BelowFloor(Level::RELEASE_0_4)]);
    assert!(obstacles[0].is_permanent());
    assert_eq!(plan(&status, &Goal::restart_all(&status), false).unwrap().len(), 3);
}

#[test]
fn the_status_of_too_old_a_program_is_refused_with_the_step_to_take() {
    for answer in [r#"{"node":1}"#, r#"{"node":1,"level":{"current":5,"highest":5}}"#] {
        let refusal = Status::parse(answer.as_bytes()).unwrap_err().to_string();
        assert!(refusal.contains("stop all nodes"), "{refusal}");
    }
}

#[test]
fn a_node_that_would_not_come_back_stops_the_upgrade_before_it_begins() {
    refuses("does not run", |s| process(s, 1).level_on_disk = None);
    refuses("configuration: a key", |s| process(s, 1).configuration_error = Some("a key".into()));
    refuses("only a backup", |s| process(s, 1).level_on_disk = Some(Level::BASE));
    refuses("--supervised", |s| process(s, 1).supervisor = Supervisor::Unknown);
}

#[test]
fn disks_must_agree_on_release_and_commit_but_not_on_the_build() {
    refuses("node 3 has 0.2.0 (b)", |s| process(s, 3).version_on_disk = Some("0.2.0".into()));
    refuses("node 3 has 0.3.0 (c)", |s| process(s, 3).commit_on_disk = Some("c".into()));
    let mut status = cluster(3);
    process(&mut status, 3).version_on_disk = Some("0.3.0+cc".into());
    assert_eq!(order(&status), [2, 3, 1]);
}

#[test]
fn a_restart_keeps_the_quorum_where_one_can_be_kept() {
    for (size, obstacle) in [(2, None), (3, Some(1)), (4, Some(1)), (5, None)] {
        let mut status = cluster(size);
        process(&mut status, 2).not_ready = Some("behind".into());
        assert_eq!(check_restart(&status, 1, false).err(), obstacle.map(Obstacle::Quorum));
        assert!(check_restart(&status, 2, false).is_ok());
    }
}

#[test]
fn a_node_at_its_disks_reserve_holds_up_no_restart() {
    let mut status = cluster(3);
    let reason = format!("the disk of /data {}", cluster_store::AT_RESERVE);
    process(&mut status, 2).not_ready = Some(reason);
    assert_eq!(order(&status), [2, 3, 1]);
    assert!(check_restart(&status, 3, false).is_ok());
}

#[test]
fn a_step_awaits_a_new_process_its_version_its_readiness_and_its_log() {
    let mut status = cluster(3);
    let step = plan(&status, &Goal::Upgrade, false).unwrap().remove(0);
    assert_eq!(check_done(&status, &step), Err(Obstacle::StillRuns(2)));
    process(&mut status, 2).instance = "second".into();
    assert!(matches!(check_done(&status, &step), Err(Obstacle::WrongVersion { .. })));
    process(&mut status, 2).version = NEW.into();
    process(&mut status, 2).not_ready = Some("no leader".into());
    assert!(matches!(check_done(&status, &step), Err(Obstacle::NotReady { .. })));
    process(&mut status, 2).not_ready = None;
    assert_eq!(check_done(&status, &step), Err(Obstacle::Behind(2)));
    status.nodes[1].applied = Some(99);
    assert_eq!(check_done(&status, &step), Ok("second".into()));
}

#[test]
fn small_clusters_and_kubernetes_are_told_what_to_expect() {
    let overview =
        |status: &Status| advice::overview(status, &plan(status, &Goal::Upgrade, false).unwrap());
    assert!(overview(&cluster(1)).contains("a single node"));
    assert!(overview(&cluster(2)).contains("writes pause"));
    let mut status = cluster(3);
    assert!(!overview(&status).contains("pause"));
    process(&mut status, 1).supervisor = Supervisor::Kubernetes;
    assert!(overview(&status).contains("helm upgrade"));
}

#[test]
fn the_way_back_can_be_pasted_into_a_shell() {
    let step = plan(&cluster(3), &Goal::Upgrade, false).unwrap().remove(0);
    let command = ["stoa", "--config", "ada's file"].map(String::from).into_iter();
    let text = advice::way_back(None, &step, command);
    assert!(text.contains("./stoa*_0.2.0~rc.1[_+]*.deb"), "{text}");
    assert!(text.ends_with(r"stoa --config 'ada'\''s file'"), "{text}");
}

#[test]
fn a_restart_takes_each_process_once_although_no_program_is_new() {
    let mut status = cluster(3);
    for id in 1..=3 {
        process(&mut status, id).version = NEW.into();
        process(&mut status, id).instance = format!("first of {id}");
    }
    assert!(advice::overview(&status, &[]).contains("stoa cluster restart"));

    let goal = Goal::restart_all(&status);
    let mut restarted = Vec::new();
    while let Some(step) = plan(&status, &goal, false).unwrap().first() {
        assert!(!advice::way_back(None, step, std::iter::empty()).contains("apt install"));
        process(&mut status, step.node.into()).instance = "second".into();
        restarted.push(step.node);
    }
    assert_eq!(restarted, [2, 3, 1]);
}

#[test]
fn only_a_wait_for_copies_outlasts_the_timeout() {
    let is_work = |awaits: Option<u64>, leader: Option<u16>| {
        let mut status = cluster(3);
        let store = json!({ "node": 2, "objects": 0, "bytes": 0, "report": { "awaits": awaits } });
        let storage = json!({ "collections": [], "nodes": [store], "lost": [] });
        status.storage = serde_json::from_value(storage).unwrap();
        status.leader = leader;
        process(&mut status, 2).not_ready = Some("not yet".into());
        plan(&status, &Goal::Upgrade, false).unwrap_err().iter().any(Obstacle::is_work)
    };

    assert!(is_work(Some(7), Some(1)));
    assert!(!is_work(Some(7), None));
    assert!(!is_work(Some(0), Some(1)));
    assert!(!is_work(None, Some(1)));
}
