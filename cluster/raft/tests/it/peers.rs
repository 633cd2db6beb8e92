//! Tests of links, channels and streams between nodes.

use cluster_mesh::Channel;
use cluster_raft::Start;
use proto::id::NodeId;
use tokio::time::timeout;

use crate::harness::{Node, PATIENCE, Site};

/// The nodes a node has a link to, when they are as many.
async fn linked(node: &Node, count: usize) -> Vec<u64> {
    let mut peers = node.handle.mesh().peers();
    let seen = timeout(PATIENCE, peers.wait_for(|peers| peers.len() == count)).await;
    seen.unwrap().unwrap().values().copied().collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_opens_more_live_streams_than_the_handshake_allows() {
    let site = Site::new();
    let nodes = site.cluster(2).await;
    let mut open = Vec::new();
    for (from, to) in [(0, 1), (1, 0)] {
        let origin = nodes[to].handle.mesh();
        let mesh = nodes[from].handle.mesh();
        let mut incoming = origin.incoming_streams(Channel::LiveStreams);
        for _ in 0..1_100 {
            let stream = timeout(PATIENCE, mesh.open_stream(origin.node(), Channel::LiveStreams));
            open.push(stream.await.unwrap().unwrap());
            open.push(timeout(PATIENCE, incoming.recv()).await.unwrap().unwrap().1);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_node_is_linked_to_every_other_and_notices_when_one_goes_and_comes() {
    let site = Site::new();
    let mut nodes = site.cluster(3).await;
    for node in &nodes {
        linked(node, 2).await;
    }
    // Not the leader, so only the links can notice.
    nodes.pop().unwrap().kill().await;
    for node in &nodes {
        linked(node, 1).await;
    }
    nodes.push(site.run(3, Start::Join).await);
    for node in &nodes {
        linked(node, 2).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_came_back_hears_what_is_sent_once_its_link_is_up() {
    let site = Site::new();
    let mut nodes = site.cluster(2).await;
    linked(&nodes[0], 1).await;
    nodes[0].handle.mesh().send(NodeId(2), Channel::RoomData, "to nobody".into()).unwrap();
    nodes.pop().unwrap().kill().await;
    let back = site.run(2, Start::Join).await;
    let mut heard = back.handle.mesh().subscribe_channel(Channel::RoomData);
    let mut peers = nodes[0].handle.mesh().peers();
    loop {
        let up = timeout(PATIENCE, peers.wait_for(|peers| !peers.is_empty())).await;
        drop(up.unwrap().unwrap());
        // A link replaced while in use may lose it: the sender is notified of the next link.
        nodes[0].handle.mesh().send(NodeId(2), Channel::RoomData, "welcome".into()).unwrap();
        tokio::select! {
            heard = heard.recv() => {
                assert_eq!(heard, Some((NodeId(1), "welcome".into())));
                return;
            }
            changed = timeout(PATIENCE, peers.changed()) => changed.unwrap().unwrap(),
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn who_looks_late_is_told_of_the_links_that_are_up() {
    let site = Site::new();
    let nodes = site.cluster(2).await;
    linked(&nodes[0], 1).await;
    let mut peers = nodes[0].handle.mesh().peers();
    timeout(PATIENCE, peers.changed()).await.unwrap().unwrap();
    assert_eq!(peers.borrow_and_update().len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_carries_all_messages_both_ways_until_an_end_is_dropped() {
    let site = Site::new();
    let nodes = site.cluster(2).await;
    let mut lines = nodes[1].handle.mesh().incoming_streams(Channel::RoomData);
    let mut near = nodes[0].handle.mesh().open_stream(NodeId(2), Channel::RoomData).await.unwrap();
    let (from, mut far) = timeout(PATIENCE, lines.recv()).await.unwrap().unwrap();
    assert_eq!(from, NodeId(1));
    // More than the network and both nodes hold: who sends has to wait.
    let message = |number: u32| (number, vec![7_u8; 1 << 20]);
    let sending = tokio::spawn(async move {
        for number in 0..50 {
            near.send(&message(number)).await.unwrap();
        }
        near
    });
    for number in 0..50 {
        let heard = timeout(PATIENCE, far.receive::<(u32, Vec<u8>)>()).await.unwrap();
        assert!(heard.unwrap().unwrap() == message(number), "message {number}");
    }
    let mut near = sending.await.unwrap();
    far.send(&"thanks").await.unwrap();
    let heard = timeout(PATIENCE, near.receive::<String>()).await.unwrap();
    assert_eq!(heard.unwrap().as_deref(), Some("thanks"));
    drop(far);
    let heard = timeout(PATIENCE, near.receive::<String>()).await.unwrap();
    assert!(!matches!(heard, Ok(Some(_))), "nobody is there");
}
