//! Tests of node startup, shutdown and restart.

use std::time::Duration;

use cluster_raft::{COMMAND_BYTES_MAX, Config, ProposeError, Timing};
use proto::id::NodeId;
use tokio::time::timeout;

use crate::harness::{PATIENCE, agree, check, run, write};

#[tokio::test(flavor = "multi_thread")]
async fn a_single_node_is_ready_at_once_and_keeps_what_it_acknowledged() {
    let dir = tempfile::tempdir().unwrap();
    // A node that waited for its election timeout would not start within the test.
    let election = (Duration::from_hours(1), Duration::from_hours(2));
    let timing = Timing { election, ..Timing::default() };
    let config = || Config { timing, ..Config::alone(NodeId(0), dir.path().to_owned()) };
    let mut all = Vec::new();
    for life in 0..3 {
        let node = timeout(PATIENCE, run(config())).await.unwrap();
        all.extend(write(node.clone(), format!("life{life}"), 50).await);
        check(&node.list(), &all);
        assert_eq!(node.list().len(), 50 * (life + 1));
        // Once in order, once as if killed.
        if life == 0 { node.stop().await } else { node.kill().await }
    }
    let node = run(config()).await;
    check(&agree(&[&node]).await, &all);
    assert_eq!(all.len(), 150);
}

#[tokio::test(flavor = "multi_thread")]
async fn many_writers_share_entries_and_syncs() {
    let dir = tempfile::tempdir().unwrap();
    let node = run(Config::alone(NodeId(0), dir.path().to_owned())).await;
    let writers: Vec<_> =
        (0..64).map(|writer| tokio::spawn(write(node.clone(), format!("w{writer}"), 20))).collect();
    let mut all = Vec::new();
    for writer in writers {
        all.extend(writer.await.unwrap());
    }
    assert_eq!(all.len(), 64 * 20);
    check(&agree(&[&node]).await, &all);
    let metrics = node.handle.status().log;
    assert!(metrics.entries < 1280 && metrics.syncs <= metrics.entries, "{metrics:?}");
    let seen = node.seen.lock().unwrap().clone();
    assert_eq!(seen, (0..1280).collect::<Vec<u64>>(), "events come in log order");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_that_is_too_large_is_refused_and_the_largest_is_not() {
    let dir = tempfile::tempdir().unwrap();
    let node = run(Config::alone(NodeId(0), dir.path().to_owned())).await;
    let refused = node.append("x".repeat(COMMAND_BYTES_MAX + 1)).await;
    let (bytes, limit) = (COMMAND_BYTES_MAX + 1, COMMAND_BYTES_MAX);
    assert_eq!(refused, Err(ProposeError::TooLarge { bytes, limit }));
    assert_eq!(node.append("y".repeat(COMMAND_BYTES_MAX)).await, Ok(0));
    node.handle.shutdown().await.unwrap();
    assert_eq!(node.append("z".into()).await, Err(ProposeError::Stopping));
}
