//! This node's replica of the cluster's state: raft below, the domains in it, and the typed client
//! above.
//!
//! Generic code and `async fn`s are compiled with the crate that uses them. This crate is optimised
//! for speed and uses the hot ones, so that `stoa`, which only wires, need not be. For the same
//! reason it sets the program's allocator.
//!
//! Codemap: `domains` the state machine that raft hosts; `raft_log` raft as the client's log.

mod domains;
mod raft_log;

use std::sync::Arc;

use cluster_log::{Dispatcher, LogClient, Replica};
use cluster_raft::{ClusterHandle, Config, StartError};
use futures_util::future::BoxFuture;
use im_search::Feed;
use platform_runtime::spawn;
use tokio::task::JoinHandle;

use crate::{
    domains::Domains,
    raft_log::{RaftLog, log_event},
};

/// Packet buffers and small state are freed by other threads than those that made them: the
/// system's allocator is slower at that.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A log that has replayed its entries.
pub struct RunningLog {
    pub cluster: ClusterHandle,
    pub log: LogClient,
    /// The task that hands the log's events to their submitters and subscribers.
    pub dispatcher: JoinHandle<()>,
}

/// Starts raft with all domains. `feed` tells the search index which messages were written.
///
/// # Errors
/// Those of [`cluster_raft::start`].
pub fn start(
    config: Config,
    feed: Option<Feed>,
) -> BoxFuture<'static, Result<RunningLog, StartError>> {
    Box::pin(async move {
        let replica = Replica::new(state_registry::DOMAINS);
        let dispatcher = Dispatcher::of(&replica);
        let (cluster, mut events) = cluster_raft::start(config, Domains { replica, feed }).await?;
        let log = LogClient::new(Arc::new(RaftLog(cluster.clone())), Arc::clone(&dispatcher));
        let dispatcher = spawn::task(async move {
            while let Some(round) = events.next_batch().await {
                dispatcher.dispatch(round.into_iter().map(log_event));
            }
            dispatcher.close();
        });
        Ok(RunningLog { cluster, log, dispatcher })
    })
}
