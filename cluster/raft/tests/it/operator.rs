//! Tests of the guards against operator mistakes, and of health reporting.

use std::time::Duration;

use cluster_raft::{ChangeError, Config, ProposeError, Role, Start, StartError, start};
use proto::id::NodeId;
use tokio::time::{interval, timeout};

use crate::harness::{List, Node, PATIENCE, Site, agree, check, write};

pub(crate) async fn until(what: &str, is: impl Fn() -> bool) {
    let mut looks = interval(Duration::from_millis(20));
    let reached = async {
        while !is() {
            looks.tick().await;
        }
    };
    assert!(timeout(PATIENCE, reached).await.is_ok(), "{what}");
}

/// The node that leads, and the others.
async fn leader_first(mut nodes: Vec<Node>) -> Vec<Node> {
    let leader = nodes[0].leader(|leader| leader.is_some()).await.unwrap();
    nodes.sort_by_key(|node| node.handle.node() != leader);
    nodes
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removal_that_would_leave_no_majority_is_refused_and_writes_go_on() {
    let site = Site::new();
    let mut nodes = leader_first(site.cluster(3).await).await;
    let dead = nodes.pop().unwrap();
    let (gone, alive) = (dead.handle.node(), nodes[1].handle.node());
    dead.kill().await;
    let refused = timeout(PATIENCE, nodes[1].handle.remove(alive)).await.unwrap();
    let Err(ChangeError::NoMajority { missing, reached: 1, .. }) = refused else {
        panic!("{refused:?}")
    };
    assert_eq!(missing, [gone.0]);
    let all = write(nodes[1].clone(), "after".into(), 5).await;
    assert_eq!(all.len(), 5);
    // The dead one may go, and then neither of the two that are left is too many.
    timeout(PATIENCE, nodes[1].handle.remove(gone)).await.unwrap().unwrap();
    check(&agree(&nodes.iter().collect::<Vec<_>>()).await, &all);
    let status = nodes[0].handle.status();
    assert_eq!((status.nodes.len(), status.joint), (2, None));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_can_be_removed_through_any_node() {
    let site = Site::new();
    let mut nodes = leader_first(site.cluster(3).await).await;
    let leader = nodes.remove(0);
    timeout(PATIENCE, nodes[1].handle.remove(leader.handle.node())).await.unwrap().unwrap();
    let all = write(nodes[0].clone(), "after".into(), 5).await;
    check(&agree(&nodes.iter().collect::<Vec<_>>()).await, &all);
    assert_eq!(nodes[0].handle.status().nodes.len(), 2);
    until("the removed node to know that nobody follows it", || !leader.handle.has_leader()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_without_a_majority_says_that_nobody_leads_also_after_a_restart() {
    let site = Site::new();
    let mut nodes = leader_first(site.cluster(3).await).await;
    let last = nodes.pop().unwrap();
    until("the follower to know its leader", || last.handle.status().leader.is_some()).await;
    for node in nodes {
        node.kill().await;
    }
    until("the loss to be noticed", || !last.handle.has_leader()).await;
    assert_eq!(last.handle.status().leader, None);
    let id = last.handle.node().0;
    last.kill().await;
    let again = site.run(id, Start::Join).await;
    assert_eq!(again.handle.linearizable().await, Err(ProposeError::NoLeader));
    assert!(!again.handle.has_leader());
    assert_eq!(again.handle.status().leader, None);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_does_not_run_is_named_and_can_be_added_once_it_does() {
    let site = Site::new();
    let first = site.run(1, Start::Bootstrap).await;
    let added = timeout(PATIENCE, first.handle.add(NodeId(2), site.member(2), Role::Voter)).await;
    let address = site.member(2).address;
    assert_eq!(added.unwrap(), Err(ChangeError::NotReached { node: 2, address }));
    let second = site.run(2, Start::Join).await;
    let added = timeout(PATIENCE, first.handle.add(NodeId(2), site.member(2), Role::Voter)).await;
    added.unwrap().unwrap();
    let all = write(second.clone(), "both".into(), 5).await;
    check(&agree(&[&first, &second]).await, &all);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_by_itself_becomes_the_first_of_a_cluster_and_tells_where_it_is() {
    let site = Site::new();
    let alone = crate::harness::run(Config::alone(NodeId(1), site.path(1))).await;
    let all = write(alone.clone(), "alone".into(), 3).await;
    alone.stop().await;
    let first = site.run(1, Start::Bootstrap).await;
    let known = || first.handle.status().nodes.get(&NodeId(1)).cloned();
    until("its address to be known", || known() == Some((site.member(1), Role::Voter))).await;
    let second = site.run(2, Start::Join).await;
    let added = timeout(PATIENCE, first.handle.add(NodeId(2), site.member(2), Role::Voter)).await;
    added.unwrap().unwrap();
    check(&agree(&[&first, &second]).await, &all);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_data_of_one_node_is_not_used_by_another() {
    let dir = tempfile::tempdir().unwrap();
    let config = |node| Config::alone(NodeId(node), dir.path().to_owned());
    let node = crate::harness::run(config(13)).await;
    let all = write(node.clone(), "a".into(), 3).await;
    node.stop().await;
    let refused = start(config(14), List::default()).await.err();
    assert!(
        matches!(refused, Some(StartError::OtherNode { owner: 13, node: 14, .. })),
        "{refused:?}"
    );
    // Data of versions that did not write down whose it is goes by its only member, and is marked.
    std::fs::remove_file(dir.path().join("node")).unwrap();
    assert!(start(config(14), List::default()).await.is_err());
    let node = crate::harness::run(config(13)).await;
    check(&node.list(), &all);
    assert_eq!(std::fs::read_to_string(dir.path().join("node")).unwrap(), "13\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_lock_is_released_when_a_stop_or_a_refused_start_returns() {
    let site = Site::new();
    let node = site.run(1, Start::Bootstrap).await;
    let lock = std::fs::File::open(site.path(1).join("log/LOCK")).unwrap();
    let is_free = || lock.try_lock().is_ok() && lock.unlock().is_ok();
    let stop = async || node.handle.shutdown().await.is_ok() && is_free();
    assert_eq!(tokio::join!(stop(), stop()), (true, true));
    let taken = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let (listen, identity) = (taken.local_addr().unwrap(), Box::new(site.identity(1)));
    let config = |node| Config::alone(NodeId(node), site.path(1));
    let without_port =
        Config { link: cluster_raft::LinkConfig::Quic { listen, identity }, ..config(1) };
    for refused in [config(2), without_port].iter().cycle().take(10) {
        assert!(start(refused.clone(), List::default()).await.is_err());
        assert!(is_free());
    }
}
