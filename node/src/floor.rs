//! The wait for the floor, the lowest feature level at which this program serves.
//!
//! Services assume the floor. A node with older data therefore runs only its log, and answers
//! health checks, until the leader has raised the cluster. A node without data has nothing old to
//! serve: it starts its services at once, and stays unready until it has caught up.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, bail};
use cluster_raft::ClusterHandle;
use proto::level::Level;
use tokio::{net::TcpListener, sync::watch, time::sleep};

use crate::{failure, systemd};

const LOOK_EVERY: Duration = Duration::from_millis(100);

/// Returns when this node has applied the raise to the floor. Until then, it keeps telling
/// `explain` what it waits for.
pub(crate) async fn until_reached(cluster: &ClusterHandle, explain: impl Fn(String)) {
    while cluster.is_below_floor() {
        explain(reason(cluster));
        sleep(LOOK_EVERY).await;
    }
}

/// Waits for the floor, and meanwhile answers health checks at `http`.
///
/// # Errors
/// The port is taken, or the log has failed.
pub(crate) async fn wait_before_serving(
    cluster: &ClusterHandle,
    http: SocketAddr,
) -> anyhow::Result<()> {
    let listener = TcpListener::bind(http).await.with_context(|| format!("listening on {http}"))?;
    // Whoever starts the nodes in turn must get on to the next, which this one needs for a quorum.
    systemd::listening();

    let (shown, reasons) = watch::channel(String::new());
    let explain = |reason: String| {
        systemd::waiting(&reason);
        if *shown.borrow() != reason {
            tracing::info!(reason, "not serving yet");
            shown.send_replace(reason);
        }
    };
    tokio::select! {
        biased;
        () = until_reached(cluster, explain) => Ok(()),
        error = failure::of_log(cluster) => Err(error),
        () = cluster_admin::join::serve_health(listener, reasons) => bail!("the HTTP listener failed"),
    }
}

fn reason(cluster: &ClusterHandle) -> String {
    let faults = cluster.faults().into_iter().map(|fault| format!(". {fault}"));
    let faults: String = faults.map(|fault| fault.trim_end_matches('.').to_owned()).collect();
    format!(
        "the node's data is at feature level {}, and it serves from level {} on: {}{faults}",
        cluster.level(),
        Level::FLOOR,
        cluster.floor_obstacle()
    )
}
