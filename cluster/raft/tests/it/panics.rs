//! Tests of a state machine that panics.

use std::time::Duration;

use cluster_raft::{CommandName, Config, Incompatible, Role, Start, StartError, start};
use proto::id::NodeId;
use tokio::time::{interval, timeout};

use crate::harness::{List, Node, PANIC, PATIENCE, Site, agree, run, run_with};

fn skipping(site: &Site, id: u16, commands: &[CommandName]) -> Config {
    let mut config = site.config(id, Start::Join);
    config.level.skip_commands = commands.into();
    config
}

/// Waits until the node has stopped over a panic, and returns the command that it names.
async fn panicked(node: Node) -> CommandName {
    timeout(PATIENCE, node.handle.failed().wait_for(|failed| *failed)).await.unwrap().unwrap();
    let error = node.handle.incompatible().unwrap();
    node.stop().await;

    let text = error.to_string();
    assert!(text.contains("a bug in the list"), "{text}");
    let (_, flag) = text.split_once("`stoa serve --skip-command ").unwrap();
    flag.trim_end_matches('`').parse().unwrap()
}

async fn refusal(config: Config) -> Incompatible {
    match start(config, List::default()).await.err() {
        Some(StartError::Incompatible(error)) => error,
        other => panic!("{other:?}"),
    }
}

async fn until_purged(node: &Node, command: CommandName) {
    let mut ticks = interval(Duration::from_millis(20));
    let purged = async {
        while node.handle.status().purged < Some(command.index) {
            ticks.tick().await;
        }
    };
    timeout(PATIENCE, purged).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_panic_stops_the_node_until_its_command_is_skipped_and_is_never_replayed() {
    let site = Site::new();
    let node = site.run(1, Start::Bootstrap).await;
    node.append("before".into()).await.unwrap();
    node.handle.propose(u64::MAX, PANIC.into()).await.unwrap();
    let command = panicked(node).await;

    let mistyped = CommandName { checksum: !command.checksum, ..command };
    for commands in [&[][..], &[mistyped]] {
        let error = refusal(skipping(&site, 1, commands)).await;
        assert!(matches!(error, Incompatible::Panic { command: named, .. } if named == command));
    }

    let node = run(skipping(&site, 1, &[command])).await;
    node.append("after".into()).await.unwrap();
    until_purged(&node, command).await;
    node.stop().await;
    run(skipping(&site, 1, &[command])).await.stop().await;

    // Neither rebuilt rows nor a new node need the flag, although their program would apply it.
    std::fs::remove_dir_all(site.path(1).join("store")).unwrap();
    let first = run_with(skipping(&site, 1, &[]), List::corrected()).await;
    let second = run_with(skipping(&site, 2, &[]), List::corrected()).await;
    first.handle.add(NodeId(2), site.member(2), Role::Learner).await.unwrap();
    assert_eq!(agree(&[&first, &second]).await, ["before", "after"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn three_nodes_skip_the_same_command_whatever_their_programs() {
    let site = Site::new();
    let mut nodes = site.cluster(3).await;
    nodes[0].append("before".into()).await.unwrap();
    nodes.pop().unwrap().stop().await;
    let leader = nodes[0].leader(|leader| leader.is_some_and(|id| id != NodeId(3))).await.unwrap();
    let leader = nodes.remove(usize::from(leader.0) - 1);
    leader.handle.propose(u64::MAX, PANIC.into()).await.unwrap();
    let command = panicked(leader).await;
    // The follower has the entry, but may not have heard that it is committed.
    nodes.pop().unwrap().kill().await;

    let first = run(skipping(&site, 1, &[command])).await;
    let second = run_with(skipping(&site, 2, &[command]), List::corrected()).await;
    let third = run(skipping(&site, 3, &[command])).await;
    first.append("after".into()).await.unwrap();
    assert_eq!(agree(&[&first, &second, &third]).await, ["before", "after"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_has_applied_a_command_refuses_to_skip_it() {
    let site = Site::new();
    let node = run_with(site.config(1, Start::Bootstrap), List::corrected()).await;
    node.append(PANIC.into()).await.unwrap();
    let index = node.handle.status().applied.unwrap();
    node.stop().await;

    let command = CommandName { index, checksum: crc32fast::hash(PANIC.as_bytes()) };
    assert_eq!(refusal(skipping(&site, 1, &[command])).await, Incompatible::NotSkipped(command));
}
