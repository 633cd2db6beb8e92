//! The tasks of a node's log. A node without one of them would run, and never work again.

use std::panic::AssertUnwindSafe;

use futures_util::{FutureExt, future::BoxFuture};
use platform_runtime::spawn;
use tokio::{sync::watch, task::JoinSet};

/// Tasks whose panic fails the node.
pub(crate) struct VitalTasks {
    running: JoinSet<()>,
    failed: watch::Sender<bool>,
}

impl VitalTasks {
    pub(crate) fn new(failed: watch::Sender<bool>) -> Self {
        Self { running: JoinSet::new(), failed }
    }

    /// Fails the node when it is set to true.
    pub(crate) fn failure(&self) -> watch::Sender<bool> {
        self.failed.clone()
    }

    pub(crate) fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        self.spawn_boxed(spawn::boxed(task));
    }

    fn spawn_boxed(&mut self, task: BoxFuture<'static, ()>) {
        let failed = self.failed.clone();
        self.running.spawn(spawn::boxed(async move {
            if AssertUnwindSafe(task).catch_unwind().await.is_err() {
                // No finding: the node stops.
                tracing::error!("a task of the log has panicked; the node must stop");
                failed.send_replace(true);
            }
        }));
    }

    pub(crate) async fn shutdown(&mut self) {
        self.running.shutdown().await;
    }
}
