//! The status of a cluster's callbacks: backlogs from the log, breakers and calls from every node.

use std::{cmp::Reverse, sync::Arc, time::Duration};

use cluster_log::LogClient;
use cluster_mesh::{Channel, Mesh, NodeStream};
use futures_util::future::join_all;
use im_core::wire::pb::{self, Json as _};
use proto::{error::NodeError, id::NodeId};
use state_chat::callbacks::{self, Subscription};
use tokio::{sync::mpsc, time::timeout};

use crate::callbacks::{client::CALLS_MAX, service::Service};

/// How long a node has for its report.
const REPORT_WITHIN: Duration = Duration::from_secs(2);

/// Answers every stream that another node opens with this node's report.
pub(crate) async fn serve(
    service: Arc<Service>,
    mut streams: mpsc::Receiver<(NodeId, NodeStream)>,
) {
    while let Some((_, mut stream)) = streams.recv().await {
        let report = service.report().to_bytes().unwrap_or_default();
        // The other node may have given up.
        let _ = timeout(REPORT_WITHIN, stream.send(&report)).await;
    }
}

pub(crate) async fn of_cluster(
    service: &Service,
    log: &LogClient,
    mesh: &Mesh,
) -> Result<pb::CallbackStatus, NodeError> {
    let peers: Vec<NodeId> =
        mesh.peers().borrow().keys().copied().filter(|peer| *peer != mesh.node()).collect();
    let reports =
        join_all(peers.iter().map(|peer| timeout(REPORT_WITHIN, report_of(mesh, *peer)))).await;
    let mut status = service.report();
    for (peer, report) in peers.into_iter().zip(reports) {
        let Ok(Some(report)) = report else {
            status.silent_nodes.push(peer.0.into());
            continue;
        };
        status.before.extend(report.before);
        status.after.extend(report.after);
        status.calls.extend(report.calls);
    }
    status.before.sort_by(|a, b| (&a.name, a.node).cmp(&(&b.name, b.node)));
    let after = subscriptions(log, status.after).await?;
    Ok(pb::CallbackStatus { after, calls: latest(status.calls), ..status })
}

async fn report_of(mesh: &Mesh, peer: NodeId) -> Option<pb::CallbackStatus> {
    let mut stream = mesh.open_stream(peer, Channel::Callbacks).await.ok()?;
    pb::CallbackStatus::from_bytes(&stream.receive::<Vec<u8>>().await.ok()??).ok()
}

/// Every subscription, with the origin that a node's report has for it.
async fn subscriptions(
    log: &LogClient,
    origins: Vec<pb::CallbackAfter>,
) -> Result<Vec<pb::CallbackAfter>, NodeError> {
    let state = log.state();
    let now = log.log_time();
    log.read(move |rows| {
        let describe = |subscription: &Subscription| {
            let Subscription { id, terms, is_paused } = subscription;
            let backlog = callbacks::backlog(rows, *id);
            let lease = state.jobs.get(&subscription.job()).and_then(|job| job.lease());
            let origin = origins.iter().find(|one| one.name == terms.name);
            pb::CallbackAfter {
                name: terms.name.clone(),
                node: lease.map(|lease| lease.node.0.into()),
                origin: origin.map(|one| one.origin.clone()).unwrap_or_default(),
                events: terms.kinds.iter().map(|kind| kind.name().to_owned()).collect(),
                paused: *is_paused,
                backlog: backlog.waiting,
                oldest_ms: callbacks::oldest(rows, *id)
                    .map_or(0, |one| now.0.saturating_sub(one.at.0)),
                delivered: backlog.delivered,
                dropped: backlog.dropped,
            }
        };
        state.callbacks.all().iter().map(describe).collect()
    })
    .await
}

/// Failures are counted apart, so that many successes do not hide them.
fn latest(mut calls: Vec<pb::CallbackCall>) -> Vec<pb::CallbackCall> {
    calls.sort_by_key(|call| Reverse(call.at));
    let (mut failed, mut succeeded) = (0, 0);
    calls.retain(|call| {
        let seen = if call.outcome == "failed" { &mut failed } else { &mut succeeded };
        *seen += 1;
        *seen <= CALLS_MAX
    });
    calls
}
