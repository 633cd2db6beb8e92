//! Tests of when a node counts as caught up.

use std::sync::Arc;

use cluster_raft::{Role, Start, StateMachine, Unreadable, start};
use proto::{
    id::NodeId,
    level::Level,
    store::{Batch, View},
    time::LogTime,
};
use tokio::sync::Mutex;

use crate::{
    harness::{Site, write},
    operator::until,
};

/// Applies nothing while its mutex is held.
struct Gated(Arc<Mutex<()>>);

impl StateMachine for Gated {
    type Outcome = ();

    fn restore(&mut self, _: &dyn View) -> Result<(), Unreadable> {
        Ok(())
    }

    fn apply(
        &mut self,
        _: &dyn View,
        _: LogTime,
        _: Level,
        _: &[u8],
        _: &mut Batch,
    ) -> Result<(), Unreadable> {
        drop(self.0.blocking_lock());
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_with_a_leader_has_not_caught_up_until_it_has_applied_the_backlog() {
    let site = Site::new();
    let first = site.run(1, Start::Bootstrap).await;
    write(first.clone(), "a".into(), 5).await;
    let gate = Arc::new(Mutex::new(()));
    let closed = gate.lock().await;
    let (slow, _events) =
        start(site.config(2, Start::Join), Gated(Arc::clone(&gate))).await.unwrap();
    first.handle.add(NodeId(2), site.member(2), Role::Learner).await.unwrap();
    until("a leader", || slow.has_leader()).await;
    assert!(slow.entries_to_catch_up() >= 5);
    drop(closed);
    until("the backlog to be applied", || slow.entries_to_catch_up() == 0).await;
}
