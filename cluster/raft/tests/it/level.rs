//! Tests of the feature level: raise, hold, the bars against older programs, and strict apply.

use std::{fs::File, time::Duration};

use cluster_raft::{Config, Incompatible, Role, Start, StartError, restore, set_hold, start};
use proto::{id::NodeId, level::Level};
use tokio::time::{interval, timeout};

use crate::harness::{List, Node, PATIENCE, POISON, Site, agree, run};

/// The highest level of a program that cannot link to this one.
const OLDER: Level = Level(Level::FLOOR.0 - 1);
const TOO_OLD: Incompatible = Incompatible::Level { needed: Level::MAX, highest: Level::BASE };

fn config(site: &Site, id: u16, highest: Level) -> Config {
    let mut config = site.config(id, if id == 1 { Start::Bootstrap } else { Start::Join });
    config.level.floor = highest.min(Level::FLOOR);
    config.level.highest = highest;
    config.level.raise_after = Duration::ZERO;
    config
}

async fn until(holds: impl Fn() -> bool) {
    let mut ticks = interval(Duration::from_millis(20));
    timeout(PATIENCE, async {
        while !holds() {
            ticks.tick().await;
        }
    })
    .await
    .unwrap();
}

async fn refusal(config: Config) -> Incompatible {
    match start(config, List::default()).await.err() {
        Some(StartError::Incompatible(error)) => error,
        other => panic!("{other:?}"),
    }
}

fn backup(node: &Node) -> Vec<u8> {
    let mut bytes = Vec::new();
    node.handle.snapshot_to(&mut bytes).unwrap();
    bytes
}

async fn restored(
    site: &Site,
    id: u16,
    backup: impl std::io::Read + Send + 'static,
) -> Result<(), StartError> {
    let (dir, member) = (site.path(id), site.member(id));
    let restored = tokio::task::spawn_blocking(move || restore(backup, &dir, NodeId(id), member));
    restored.await.unwrap().map(drop)
}

/// Three voters of a program below the floor, killed after they have acknowledged "kept".
async fn killed_old_cluster(site: &Site) {
    let first = run(config(site, 1, OLDER)).await;
    let mut nodes = vec![first.clone()];
    for id in [2, 3] {
        nodes.push(run(config(site, id, OLDER)).await);
        first.handle.add(NodeId(id), site.member(id), Role::Voter).await.unwrap();
    }
    first.append("kept".into()).await.unwrap();
    drop(first);
    for node in nodes {
        node.kill().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_node_raises_at_once_unless_held_and_keeps_a_way_back() {
    let site = Site::new();
    let node = run(config(&site, 1, Level::FLOOR)).await;
    node.append("kept".into()).await.unwrap();
    node.stop().await;
    for (is_held, level) in [(true, Level::FLOOR), (false, Level::MAX)] {
        set_hold(&site.path(1), is_held).unwrap();
        let node = site.run(1, Start::Bootstrap).await;
        assert_eq!(node.handle.level(), level);
        assert_eq!(u16::from(backup(&node)[4]), level.0 + 1);
        node.kill().await;
    }
    assert_eq!(refusal(config(&site, 1, Level::BASE)).await, TOO_OLD);
    let kept = site.path(1).join(format!("before-level-{}.backup", Level::MAX));
    restored(&site, 2, File::open(kept).unwrap()).await.unwrap();
    assert_eq!(run(config(&site, 2, Level::FLOOR)).await.list(), ["kept"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hold_below_the_floor_stops_the_start_and_leaves_the_data_to_the_old_program() {
    let site = Site::new();
    let node = run(config(&site, 1, OLDER)).await;
    node.append("kept".into()).await.unwrap();
    node.stop().await;
    set_hold(&site.path(1), true).unwrap();

    let held = Incompatible::Held { held: OLDER, floor: Level::FLOOR };
    assert_eq!(refusal(config(&site, 1, Level::MAX)).await, held);
    assert_eq!(agree(&[&run(config(&site, 1, OLDER)).await]).await, ["kept"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_quorum_raises_old_data_to_the_floor_after_a_backup_and_a_late_node_follows() {
    let site = Site::new();
    killed_old_cluster(&site).await;

    // The node that led stays on its old program, so the other two have no quorum one by one.
    let old = run(config(&site, 1, OLDER)).await;
    let second = site.run(2, Start::Join).await;
    until(|| second.handle.floor_obstacle().contains("Node 1 is not reached: one of the two"))
        .await;
    assert!(second.handle.floor_obstacle().contains("stop all nodes"));
    assert!(second.handle.is_below_floor());

    let third = site.run(3, Start::Join).await;
    until(|| !second.handle.is_below_floor() && !third.handle.is_below_floor()).await;
    assert_eq!(second.handle.level(), Level::FLOOR);
    second.append("new".into()).await.unwrap();

    old.kill().await;
    let late = site.run(1, Start::Join).await;
    assert_eq!(agree(&[&late, &second, &third]).await, ["kept", "new"]);
    assert_eq!(late.handle.level(), Level::FLOOR);

    let name = format!("before-level-{}.backup", Level::FLOOR);
    let kept = [2, 3].into_iter().find_map(|id| File::open(site.path(id).join(&name)).ok());
    restored(&site, 4, kept.unwrap()).await.unwrap();
    assert_eq!(run(config(&site, 4, OLDER)).await.list(), ["kept"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_old_a_dead_or_a_holding_learner_keeps_the_level() {
    let site = Site::new();
    std::fs::create_dir(site.path(1)).unwrap();
    set_hold(&site.path(1), true).unwrap();
    let first = run(config(&site, 1, Level::MAX)).await;
    let waits_for = async |words: &str| {
        until(|| first.handle.level_obstacle().contains(words)).await;
        first.handle.raise_level().await.unwrap_err();
        assert_eq!(first.handle.level(), Level::FLOOR);
    };
    let second = run(config(&site, 2, Level::FLOOR)).await;
    first.handle.add(NodeId(2), site.member(2), Role::Learner).await.unwrap();
    first.handle.release_level().await.unwrap();
    waits_for("node 2 runs").await;
    second.stop().await;
    waits_for("node 2 is not reached").await;
    set_hold(&site.path(2), true).unwrap();
    let second = run(config(&site, 2, Level::MAX)).await;
    waits_for("node 2 holds").await;
    first.handle.release_level().await.unwrap();
    until(|| first.handle.level() == Level::MAX && second.handle.level() == Level::MAX).await;
    until(|| first.handle.identity().is_some() && second.handle.identity().is_some()).await;
    assert!(backup(&first) == backup(&second));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_old_node_is_not_added_and_a_snapshot_or_backup_brings_the_bars() {
    let site = Site::new();
    let first = site.run(1, Start::Bootstrap).await;
    assert_eq!(first.handle.level(), Level::MAX);
    first.handle.compact().await;
    first.handle.snapshots().wait_for(Option::is_some).await.unwrap();
    first.handle.purge_log().await;
    let add = || first.handle.add(NodeId(2), site.member(2), Role::Learner);
    let old = run(config(&site, 2, Level::BASE)).await;
    let refused = add().await.unwrap_err().to_string();
    assert!(refused.contains("too old"), "{refused}");
    assert_eq!(first.handle.status().nodes.len(), 1);
    old.stop().await;
    let mut second = site.run(2, Start::Join).await;
    // The link remembers its last failure for a moment.
    timeout(PATIENCE, async { while add().await.is_err() {} }).await.unwrap();
    timeout(PATIENCE, second.restored.wait_for(|index| *index > 0)).await.unwrap().unwrap();
    assert_eq!(second.handle.level(), Level::MAX);
    second.kill().await;
    let mut bytes = backup(&first);
    restored(&site, 3, std::io::Cursor::new(bytes.clone())).await.unwrap();
    for id in [2, 3] {
        assert!(site.path(id).join(format!("snapshot/needs-level-{}", Level::MAX)).is_dir());
        assert_eq!(refusal(config(&site, id, Level::BASE)).await, TOO_OLD);
    }
    bytes[4] += 1;
    let later = restored(&site, 4, std::io::Cursor::new(bytes)).await;
    assert!(matches!(later, Err(StartError::Incompatible(_))), "{later:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unreadable_command_stops_the_node_at_every_start_until_it_is_skipped() {
    let site = Site::new();
    let node = site.run(1, Start::Bootstrap).await;
    node.append("before".into()).await.unwrap();
    node.handle.propose(u64::MAX, POISON.into()).await.unwrap();
    timeout(PATIENCE, node.handle.failed().wait_for(|failed| *failed)).await.unwrap().unwrap();
    let error = node.handle.incompatible().unwrap();
    let Incompatible::Entry { index, .. } = error else { panic!("{error}") };
    assert_eq!(node.handle.status().applied, Some(index - 1));
    node.stop().await;
    let skipping = |entries: &[u64]| {
        let mut config = config(&site, 1, Level::MAX);
        config.level.skip_entries = entries.into();
        config
    };
    assert_eq!(refusal(skipping(&[index - 1])).await, error);
    let node = run(skipping(&[index])).await;
    node.append("after".into()).await.unwrap();
    node.stop().await;
    // Rebuilding the rows replays the entry.
    std::fs::remove_dir_all(site.path(1).join("store")).unwrap();
    assert_eq!(refusal(skipping(&[])).await, error);
    assert_eq!(agree(&[&run(skipping(&[index - 1, index])).await]).await, ["before", "after"]);
}
