//! The progress of uploads and fetches, shown at every node. It is not in the log: each node tells
//! the others about its own, and forgets theirs when they fall silent.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cluster_mesh::{Channel, Mesh};
use parking_lot::Mutex;
use proto::id::NodeId;
use tokio::{
    sync::{Notify, watch},
    time::{Instant, MissedTickBehavior, interval},
};

use crate::Library;

const TOLD_EVERY: Duration = Duration::from_millis(500);
const FORGOTTEN_AFTER: Duration = Duration::from_secs(10);

/// From 0 to 1, by asset. Its JSON passes between nodes.
type Report = BTreeMap<String, f64>;

/// This node's uploads and fetches. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Board {
    own: Arc<Mutex<BTreeMap<String, watch::Receiver<f64>>>>,
    has_news: Arc<Notify>,
}

impl Board {
    /// Shows an asset's progress until the sender is dropped.
    pub(crate) fn track(&self, asset: &str) -> watch::Sender<f64> {
        let (sender, receiver) = watch::channel(0.0);
        self.own.lock().insert(asset.to_owned(), receiver);
        self.has_news.notify_one();
        sender
    }

    /// Keeps the library of this node and the other nodes informed.
    pub(crate) async fn share(self, mesh: Mesh, library: Library) {
        let (mut messages, mut ticks) =
            (mesh.subscribe_channel(Channel::Ingest), interval(TOLD_EVERY));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut reports, mut shown) =
            (BTreeMap::<NodeId, (Instant, Report)>::new(), Report::new());
        loop {
            tokio::select! {
                Some((node, message)) = messages.recv() => {
                    let report = serde_json::from_slice(&message).unwrap_or_default();
                    reports.insert(node, (Instant::now(), report));
                }
                _ = ticks.tick(), if !reports.is_empty() => {
                    reports.insert(mesh.node(), (Instant::now(), self.tell(&mesh)));
                }
                () = self.has_news.notified(), if !reports.contains_key(&mesh.node()) => {
                    reports.insert(mesh.node(), (Instant::now(), self.tell(&mesh)));
                }
            }
            reports.retain(|_, (at, report)| !report.is_empty() && at.elapsed() < FORGOTTEN_AFTER);
            let mut latest: Vec<_> = reports.values().collect();
            latest.sort_by_key(|(at, _)| *at);
            let all: Report = latest.into_iter().flat_map(|(_, report)| report.clone()).collect();
            for ended in shown.keys().filter(|asset| !all.contains_key(*asset)) {
                library.set_progress(ended, None);
            }
            all.iter().for_each(|(asset, progress)| library.set_progress(asset, Some(*progress)));
            shown = all;
        }
    }

    /// Sends this node's report to the others, and returns it.
    fn tell(&self, mesh: &Mesh) -> Report {
        let mut own = self.own.lock();
        let had_any = !own.is_empty();
        own.retain(|_, progress| progress.has_changed().is_ok());
        let report: Report =
            own.iter().map(|(asset, progress)| (asset.clone(), *progress.borrow())).collect();
        if had_any && let Ok(message) = serde_json::to_vec(&report) {
            for node in mesh.peers().borrow().keys() {
                // The next one follows soon.
                let _ = mesh.send(*node, Channel::Ingest, message.clone().into());
            }
        }
        report
    }
}
