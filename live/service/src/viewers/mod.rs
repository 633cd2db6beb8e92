//! Counts viewers over the cluster: once a second, each node samples its own and announces them to
//! the others, which add them up.
//!
//! Announcements are soft state. A node's share goes with its link.
//!
//! Codemap: `history` the samples of a minute, for the log; `departures` the webhooks of those who
//! have left.

mod departures;
mod history;

use std::{cmp::Reverse, collections::BTreeMap, time::Duration};

use bytes::Bytes;
use cluster_log::LogClient;
use cluster_mesh::{Channel, Mesh, Peers};
use live_origin::{
    StreamRegistry,
    registry::{AudienceSample, ViewerCounts},
};
use platform_runtime::spawn;
use proto::id::{NodeId, StreamName};
use state_machine::usage_table::Meter;
use tokio::time::{Instant, MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;

pub(crate) use self::departures::DepartureReporter;
use self::history::History;
use crate::announcement;

/// Each sample stands for one second of its viewers' time.
const SAMPLE_EVERY: Duration = Duration::from_secs(1);
/// A message may be lost, so viewers are announced again this often.
const ANNOUNCE_EVERY: Duration = Duration::from_secs(5);
/// A share that is not announced again within this time is gone: the word of that was lost.
const SHARE_LASTS: Duration = Duration::from_secs(16);

/// The streams that are watched on one node.
type Share = Vec<(StreamName, ViewerCounts)>;

/// Counts the viewers. After `stop` it reports the minute that has begun, and ends.
pub(crate) async fn count(
    log: LogClient,
    mesh: Mesh,
    registry: StreamRegistry,
    stop: CancellationToken,
) {
    spawn::task(receive_shares(mesh.clone(), registry.clone()));

    let mut history = History::start(&log);
    let mut announcer = Announcer { mesh, latest: Share::new(), announced_at: Instant::now() };
    let mut ticks = log.ticks(SAMPLE_EVERY);

    while stop.run_until_cancelled(ticks.tick()).await.is_some() {
        let samples = registry.sample_audiences();
        for AudienceSample { stream, bytes, .. } in &samples {
            log.count_usage(stream.as_str(), Meter::ViewerBytes, bytes.iter().sum());
        }
        announcer.announce(share_of(&samples));
        history.add(log.now(), &samples, &registry);
    }
    history.finish().await;
}

/// Of too many streams, those with the most viewers.
fn share_of(samples: &[AudienceSample]) -> Share {
    let mut share: Share = samples.iter().map(|it| (it.stream.clone(), it.viewers)).collect();
    if announcement::fitting(&share) < share.len() {
        share.sort_by_key(|(_, viewers)| Reverse(viewers.total()));
        let unannounced = share.drain(announcement::fitting(&share)..).len();
        metrics::counter!("stoa_live_audiences_unannounced_total").increment(unannounced as u64);
    }
    share
}

struct Announcer {
    mesh: Mesh,
    latest: Share,
    announced_at: Instant,
}

impl Announcer {
    fn announce(&mut self, share: Share) {
        let is_due = !share.is_empty() && self.announced_at.elapsed() >= ANNOUNCE_EVERY;
        if share == self.latest && !is_due {
            return;
        }
        // Names and numbers can always be written.
        let Ok(frame) = postcard::to_vec(&share).map(Bytes::from) else { return };

        let peers = self.mesh.peers().borrow().clone();
        for node in peers.into_keys() {
            // What is lost is announced again.
            let _ = self.mesh.send(node, Channel::Viewers, frame.clone());
        }
        self.latest = share;
        self.announced_at = Instant::now();
    }
}

/// Keeps the registry's sum of the other nodes' viewers.
async fn receive_shares(mesh: Mesh, registry: StreamRegistry) {
    let mut frames = mesh.subscribe_channel(Channel::Viewers);
    let mut peers = mesh.peers();
    let mut shares = RemoteShares::default();
    let mut expiries = interval(ANNOUNCE_EVERY);
    expiries.set_missed_tick_behavior(MissedTickBehavior::Delay);

    loop {
        tokio::select! {
            changed = peers.changed() => if changed.is_err() { return },
            frame = frames.recv() => {
                let Some((from, frame)) = frame else { return };
                let Ok(share) = postcard::from_bytes(&frame) else { continue };
                shares.0.insert(from, (Instant::now(), share));
            }
            _ = expiries.tick(), if !shares.0.is_empty() => {}
        }
        shares.expire(Instant::now(), &peers.borrow());
        registry.set_remote_viewers(shares.sum());
    }
}

/// The latest share of each other node, with the time of its announcement.
#[derive(Default)]
struct RemoteShares(BTreeMap<NodeId, (Instant, Share)>);

impl RemoteShares {
    fn expire(&mut self, now: Instant, linked: &Peers) {
        self.0.retain(|node, (at, _)| linked.contains_key(node) && now - *at < SHARE_LASTS);
    }

    fn sum(&self) -> BTreeMap<StreamName, ViewerCounts> {
        let mut sum = BTreeMap::<StreamName, ViewerCounts>::new();
        for (stream, viewers) in self.0.values().flat_map(|(_, share)| share) {
            *sum.entry(stream.clone()).or_default() += *viewers;
        }
        sum
    }
}

#[cfg(test)]
mod tests {
    use live_core::url_signing::NAME_BYTES_MAX;

    use super::*;

    #[test]
    fn a_share_counts_while_its_node_is_linked_and_repeats_it() {
        let now = Instant::now();
        let share = |count| (now, vec![(StreamName::from("show"), ViewerCounts([0, count, 0, 0]))]);
        let mut shares = RemoteShares([(NodeId(1), share(1)), (NodeId(2), share(2))].into());
        assert_eq!(shares.sum()["show"].total(), 3);

        let linked = Peers::from([(NodeId(2), 0)]);
        shares.expire(now, &linked);
        assert_eq!(shares.sum()["show"].total(), 2);

        shares.expire(now + SHARE_LASTS, &linked);
        assert!(shares.sum().is_empty());
    }

    #[test]
    fn the_largest_share_fits_into_a_message_and_has_the_most_watched_streams() {
        let sample = |number: u32| AudienceSample {
            stream: format!("{number:0NAME_BYTES_MAX$}").into(),
            viewers: ViewerCounts([(1 << 29) + number; 4]),
            bytes: [0; 4],
        };
        let samples: Vec<AudienceSample> = (0..7_000).map(sample).collect();

        let share = share_of(&samples);
        assert_eq!(share[0].0, sample(6_999).stream);
        assert!(postcard::to_vec(&share).unwrap().len() <= cluster_mesh::MESSAGE_BYTES_MAX);
    }
}
