//! Tests of nodes whose files are damaged, old or another cluster's.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use cluster_raft::{Config, DataFault, Role, Start, StartError};
use proto::id::NodeId;
use tokio::time::{interval, timeout};

use crate::harness::{List, Node, PATIENCE, Site, agree, check, copy_dir, run, write};

pub(crate) async fn until(what: &str, is_so: impl Fn() -> bool) {
    let mut ticks = interval(Duration::from_millis(20));
    let waited = timeout(PATIENCE, async {
        while !is_so() {
            ticks.tick().await;
        }
    });
    waited.await.expect(what);
}

fn first_segment(site: &Site, id: u16) -> PathBuf {
    let files = fs::read_dir(site.path(id).join("log")).unwrap().map(|file| file.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|end| end == "log")).min().unwrap()
}

/// In place, so that a running node sees it.
fn flip(path: &Path, at: u64) {
    use std::os::unix::fs::FileExt;
    let file = fs::OpenOptions::new().read(true).write(true).open(path).unwrap();
    let mut byte = [0];
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[byte[0] ^ 4], at).unwrap();
}

fn put_back(copy: &Path, dir: &Path) {
    fs::remove_dir_all(dir).unwrap();
    copy_dir(copy, dir);
}

fn has_mended(node: &Node, file: &str) -> bool {
    let names_it =
        |fault: &DataFault| matches!(fault, DataFault::Mended { what } if what.contains(file));
    node.handle.faults().iter().any(names_it)
}

async fn refusal(config: Config) -> String {
    match cluster_raft::start(config, List::default()).await.map(drop) {
        Err(error @ StartError::Unmendable { .. }) => error.to_string(),
        other => panic!("{other:?}"),
    }
}

async fn follower_of(nodes: &[Node]) -> u16 {
    if nodes[0].leader(|leader| leader.is_some()).await == Some(NodeId(3)) { 2 } else { 3 }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_node_mends_damage_among_the_entries_that_it_has_applied() {
    let site = Site::new();
    let node = site.run(1, Start::Bootstrap).await;
    let mut all = write(node.clone(), "applied".into(), 20).await;
    node.stop().await;
    // These are only in the log.
    let node = site.run(1, Start::Bootstrap).await;
    all.extend(write(node.clone(), "logged".into(), 5).await);
    node.kill().await;
    flip(&first_segment(&site, 1), 700);

    let node = site.run(1, Start::Bootstrap).await;
    check(&agree(&[&node]).await, &all);
    assert!(has_mended(&node, "0.log"), "{:?}", node.handle.faults());
    node.stop().await;

    fs::remove_dir_all(site.path(1).join("store")).unwrap();
    check(&agree(&[&site.run(1, Start::Bootstrap).await]).await, &all);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_node_refuses_a_log_that_is_missing_old_or_foreign_until_its_loss_is_accepted() {
    let (site, other) = (Site::new(), Site::new());
    let foreign = other.run(1, Start::Bootstrap).await;
    write(foreign.clone(), "other".into(), 30).await;
    foreign.stop().await;

    let (log, old) = (site.path(1).join("log"), site.dir.path().join("old"));
    site.run(1, Start::Bootstrap).await.stop().await;
    copy_dir(&log, &old);
    let node = site.run(1, Start::Bootstrap).await;
    let all = write(node.clone(), "own".into(), 10).await;
    let identity = node.handle.identity();
    node.stop().await;

    for copy in [Some(old), None, Some(other.path(1).join("log"))] {
        fs::remove_dir_all(&log).unwrap();
        copy.inspect(|copy| copy_dir(copy, &log));
        for _again in 0..2 {
            let words = refusal(site.config(1, Start::Bootstrap)).await;
            assert!(words.contains("1/log") && words.contains("--accept-lost-log"), "{words}");
        }
    }

    let node = run(Config { accepts_lost_log: true, ..site.config(1, Start::Bootstrap) }).await;
    let list = agree(&[&node]).await;
    check(&list, &all);
    assert_eq!((list.len(), node.handle.identity()), (10, identity));
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_of_another_cluster_are_rebuilt_from_the_log() {
    let (site, other) = (Site::new(), Site::new());
    let mut written = Vec::new();
    for (site, name) in [(&other, "other"), (&site, "own")] {
        let node = site.run(1, Start::Bootstrap).await;
        written = write(node.clone(), name.into(), 10).await;
        node.stop().await;
    }
    put_back(&other.path(1).join("store"), &site.path(1).join("store"));

    let node = site.run(1, Start::Bootstrap).await;
    check(&agree(&[&node]).await, &written);
    assert!(has_mended(&node, "store belonged to cluster"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_answers_a_damaged_entry_or_snapshot_with_a_new_snapshot() {
    let site = Site::new();
    let first = site.run(1, Start::Bootstrap).await;
    let all = write(first.clone(), "x".repeat(900), 100).await;

    let snapshot = site.path(1).join("snapshot/current.snapshot");
    for (id, file, name) in
        [(2, first_segment(&site, 1), "0.log"), (3, snapshot, "current.snapshot")]
    {
        flip(&file, 20_000);
        let new = site.run(id, Start::Join).await;
        first.handle.add(NodeId(id), site.member(id), Role::Learner).await.unwrap();

        check(&agree(&[&first, &new]).await, &all);
        until(name, || has_mended(&first, name)).await;
        assert!(!*first.handle.failed().borrow());
        assert_eq!(new.handle.faults(), []);
        new.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_leader_whose_old_entries_are_damaged_still_commits() {
    let site = Site::new();
    let nodes = site.cluster(3).await;
    let mut all = write(nodes[0].clone(), "x".repeat(900), 100).await;
    agree(&[&nodes[0], &nodes[1], &nodes[2]]).await;

    // A new leader looks for its followers from the middle of its log on.
    let leader = nodes[0].leader(|leader| leader.is_some()).await.unwrap();
    for id in (1..=3).filter(|id| *id != leader.0) {
        (30_000..60_000).step_by(500).for_each(|at| flip(&first_segment(&site, id), at));
    }
    nodes[usize::from(leader.0) - 1].handle.drain().await.unwrap();

    let later = write(nodes[0].clone(), "later".into(), 2).await;
    assert!(!later.is_empty());
    all.extend(later);
    check(&agree(&[&nodes[0], &nodes[1], &nodes[2]]).await, &all);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_scrub_mends_what_only_a_rebuild_would_have_read() {
    let site = Site::new();
    let node = site.run(1, Start::Bootstrap).await;
    let mut all = write(node.clone(), "before".into(), 20).await;
    node.handle.reclaim_space(tokio::sync::mpsc::channel(1).0).await.unwrap();

    for name in ["current.snapshot", ".log", "cluster-id"] {
        all.extend(write(node.clone(), name.into(), 20).await);
        assert_eq!(node.handle.scrub().await.unwrap().faults, []);
        match name {
            "current.snapshot" => flip(&site.path(1).join("snapshot").join(name), 300),
            "cluster-id" => flip(&site.path(1).join(name), 3),
            _ => flip(&first_segment(&site, 1), 300),
        }
        let faults = node.handle.scrub().await.unwrap().faults;
        assert!(faults.len() == 1 && has_mended(&node, name), "{name}: {faults:?}");
    }
    node.stop().await;

    fs::remove_dir_all(site.path(1).join("store")).unwrap();
    check(&agree(&[&site.run(1, Start::Bootstrap).await]).await, &all);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_without_its_log_makes_no_majority_with_a_node_that_lags() {
    lose_and_recover("log").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn neither_does_a_member_with_an_empty_folder() {
    lose_and_recover("").await;
}

/// Node 2 loses a part of its folder while node 1 is down and node 3 lags.
async fn lose_and_recover(part: &str) {
    let site = Site::new();
    let nodes = site.cluster(3).await;
    write(nodes[0].clone(), "all".into(), 3).await;
    agree(&[&nodes[0], &nodes[1], &nodes[2]]).await;
    nodes[2].clone().stop().await;
    nodes[1].clone().stop().await;

    // Its rows stay behind as well, so only node 1 has these writes.
    let second = site.run(2, Start::Join).await;
    let all = write(nodes[0].clone(), "only two".into(), 5).await;
    assert!(!all.is_empty());
    nodes[0].kill().await;
    second.kill().await;
    fs::remove_dir_all(site.path(2).join(part)).unwrap();

    let (second, third) = (site.run(2, Start::Join).await, site.run(3, Start::Join).await);
    assert!(third.handle.linearizable().await.is_err());
    let waits = DataFault::Recovering { is_catching_up: false };
    until("the wait", || second.handle.reason_to_stand_aside().as_ref() == Some(&waits)).await;

    let first = site.run(1, Start::Bootstrap).await;
    until("the recovery", || second.handle.reason_to_stand_aside().is_none()).await;
    check(&agree(&[&first, &second, &third]).await, &all);
    assert!(!site.path(2).join("recovering").exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_that_was_rolled_back_is_caught_up_and_named() {
    let site = Site::new();
    let mut nodes = site.cluster(3).await;
    let id = follower_of(&nodes).await;
    let old = site.dir.path().join("old");
    nodes.remove(usize::from(id) - 1).stop().await;
    copy_dir(&site.path(id), &old);

    let follower = site.run(id, Start::Join).await;
    let all = write(follower.clone(), "later".into(), 10).await;
    follower.kill().await;
    put_back(&old, &site.path(id));

    let follower = site.run(id, Start::Join).await;
    check(&agree(&[&nodes[0], &nodes[1], &follower]).await, &all);
    let names_it =
        |fault: &DataFault| matches!(fault, DataFault::WentBackwards { node, .. } if node.0 == id);
    assert!(nodes.iter().any(|node| node.handle.faults().iter().any(names_it)));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_node_with_writes_that_an_old_majority_has_lost_keeps_them_and_says_so() {
    let site = Site::new();
    let nodes = site.cluster(3).await;
    let old = site.dir.path().join("old");
    agree(&[&nodes[0], &nodes[1], &nodes[2]]).await;
    nodes[2].clone().stop().await;
    nodes[1].clone().stop().await;
    copy_dir(&site.path(2), &old);

    let second = site.run(2, Start::Join).await;
    let lost = write(nodes[0].clone(), "lost".into(), 30).await;
    nodes[0].clone().stop().await;
    second.stop().await;
    put_back(&old, &site.path(2));

    // Its terms must pass those that node 1 has seen, or that would lead and bring the writes back.
    let third = site.run(3, Start::Join).await;
    let mut second = site.run(2, Start::Join).await;
    while second.handle.status().term <= nodes[0].handle.status().term {
        write(second.clone(), "afterwards".into(), 1).await;
        let _follows = (second.handle.drain().await, third.handle.drain().await);
        second.stop().await;
        second = site.run(2, Start::Join).await;
    }
    write(third.clone(), "at last".into(), 1).await;

    let first = site.run(1, Start::Bootstrap).await;
    let says_so =
        || matches!(first.handle.reason_to_stand_aside(), Some(DataFault::LostByCluster { .. }));
    until("the finding", says_so).await;
    until("the marker", || site.path(1).join("recovering").exists()).await;
    first.stop().await;

    let first = site.run(1, Start::Bootstrap).await;
    assert!(matches!(first.handle.reason_to_stand_aside(), Some(DataFault::LostByCluster { .. })));
    check(&first.list(), &lost);
    assert_eq!(write(third, "goes on".into(), 1).await.len(), 1);

    // Any other voter without its log would take the leader's data.
    first.stop().await;
    fs::remove_dir_all(site.path(1).join("log")).unwrap();
    let words = refusal(site.config(1, Start::Bootstrap)).await;
    assert!(words.contains("writes that the cluster has lost"), "{words}");

    fs::write(site.path(1).join("recovering"), "lost-by-clustEr\n").unwrap();
    let words = refusal(site.config(1, Start::Bootstrap)).await;
    assert!(words.contains("recovering is damaged"), "{words}");
}
