//! Stream relay between nodes: every node serves every live stream of the cluster. Nodes announce
//! their streams; a node with viewers pulls one copy, frame by frame, while it is watched.
//!
//! Announcements are soft state, repeated on change, on each new link, and periodically. When a
//! node dies, remote viewers wait as for any interrupted publisher and resume when another node has
//! the stream.
//!
//! Codemap: `claims` one publisher for each name; `hls_relay` HLS from a stream's own node.

mod claims;
mod hls_relay;
#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use bytes::Bytes;
use cluster_mesh::{Channel, LinkError, Mesh, NodeStream, Peers};
use live_core::gop_cache::NewUnits;
use live_origin::{
    Hls, StreamRegistry,
    registry::{Eviction, RemotePull, StreamError},
};
use platform_runtime::spawn;
use proto::id::{NodeId, StreamName};
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{mpsc, watch},
    time::{Instant, MissedTickBehavior, interval, sleep, timeout},
};

use self::{
    claims::{Announcements, ClaimClient},
    hls_relay::HlsClient,
};
use crate::announcement;

/// The nodes' channel for this.
const LIVE: Channel = Channel::LiveStreams;
/// Most streams pulled from other nodes. All may be on one link, together with the requests for
/// HLS, and quinn holds back up to an eighth of a link's streams.
const COPIES_MAX: usize = 8_000;
/// So many pulls begin at once, and the next ones after this pause: the other node drops what it
/// cannot dispatch, and raft's streams would be among that.
const PULL_BURST_MAX: usize = 256;
const PULL_BURST_GAP: Duration = Duration::from_millis(25);
/// A message may be lost, so everything is announced again this often.
const ANNOUNCE_EVERY: Duration = Duration::from_secs(10);
/// A node without streams repeats that for this long only, so that an idle cluster is quiet.
const EMPTY_REPEATED_FOR: Duration = Duration::from_secs(60);
/// Between two messages: streams may come and go by hundreds.
const ANNOUNCE_GAP_MIN: Duration = Duration::from_millis(100);
/// Interval for checking whether an interrupted stream continues on another node.
const CHECK_EVERY: Duration = Duration::from_millis(250);
/// A copy without viewers is kept this long: viewers reload pages, and HLS players only poll.
const IDLE_MAX: Duration = Duration::from_secs(30);
/// The reason of an end follows it at once. A node that has died in between is not waited for.
const REASON_WITHIN: Duration = Duration::from_millis(500);

/// What a node sends of a stream that another asked for by its name.
#[derive(Serialize, Deserialize)]
enum StreamMessage {
    /// What is new; first the newest key frame and what came since.
    Fresh(NewUnits),
    /// The stream has ended. Without this the push broke off. An [`Eviction`] follows if that was
    /// why, as a message of its own.
    Ended,
}

/// Serves streams of this node to others, and those of others here.
pub(crate) fn start(mesh: &Mesh, registry: &StreamRegistry, hls: &Hls) {
    let (known, announcements) = watch::channel(Announcements::new());
    spawn::task(announce(mesh.clone(), registry.clone()));
    spawn::task(receive_announcements(
        mesh.subscribe_channel(LIVE),
        mesh.peers(),
        registry.clone(),
        known,
    ));
    spawn::task(serve(mesh.incoming_streams(LIVE), registry.clone()));
    spawn::task(fetch_all(mesh.clone(), registry.remote_pulls()));

    registry.set_remote_publishers(Arc::new(ClaimClient(mesh.clone())));
    mesh.answer_streams(Channel::Publishers, registry.clone(), claims::answer);
    spawn::task(claims::settle_duplicates(mesh.clone(), registry.clone(), announcements));

    hls.set_remote_origins(Arc::new(HlsClient::new(mesh.clone())));
    mesh.answer_streams(Channel::HlsRelay, hls.clone(), hls_relay::answer);

    registry.set_copies_max(COPIES_MAX);
}

/// Announces this node's streams to the others.
async fn announce(mesh: Mesh, registry: StreamRegistry) {
    let (mut changes, mut peers) = (registry.changes(), mesh.peers());
    let mut again = interval(ANNOUNCE_EVERY);
    again.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut reported = (Peers::new(), Vec::new());
    let mut changed_at = Instant::now();
    loop {
        let is_due = tokio::select! {
            changed = changes.changed() => if changed.is_err() { return } else { false },
            changed = peers.changed() => if changed.is_err() { return } else { false },
            _ = again.tick() => true,
        };
        let now = (peers.borrow_and_update().clone(), announced_streams(&registry));
        let has_changed = now != reported;
        if has_changed {
            changed_at = Instant::now();
        }

        let is_known = now.1.is_empty() && changed_at.elapsed() > EMPTY_REPEATED_FOR;
        if has_changed || (is_due && !is_known) {
            reported = now;
            send(&mesh, &reported.0, &reported.1);
        }
        sleep(ANNOUNCE_GAP_MIN).await;
    }
}

fn announced_streams(registry: &StreamRegistry) -> Vec<StreamName> {
    let mut streams = registry.published();
    let count = announcement::fitting(&streams);
    let unannounced = streams.drain(count..).len();
    metrics::counter!("stoa_live_streams_unannounced_total").increment(unannounced as u64);
    streams
}

fn send(mesh: &Mesh, peers: &Peers, streams: &[StreamName]) {
    // Names can always be written.
    let Ok(frame) = postcard::to_vec(streams) else { return };
    let frame = Bytes::from(frame);
    for node in peers.keys() {
        // What is lost is announced again.
        let _ = mesh.send(*node, LIVE, frame.clone());
    }
}

/// Tracks the announcements of other nodes while they are linked.
async fn receive_announcements(
    mut frames: mpsc::Receiver<(NodeId, Bytes)>,
    mut peers: watch::Receiver<Peers>,
    registry: StreamRegistry,
    known: watch::Sender<Announcements>,
) {
    let mut looks = interval(CHECK_EVERY);
    looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let can_pull = claims::has_streams(&known.borrow());
        tokio::select! {
            // Links first: what a node says is worth nothing before it is there.
            biased;
            changed = peers.changed() => {
                if changed.is_err() {
                    return;
                }
                let linked = peers.borrow_and_update();
                known.send_modify(|known| known.retain(|node, _| linked.contains_key(node)));
            }
            frame = frames.recv() => {
                let Some((from, frame)) = frame else { return };
                // A node with another version may say it otherwise.
                let Ok(streams) = postcard::from_bytes(&frame) else { continue };
                if known.borrow().get(&from) == Some(&streams) {
                    continue;
                }
                known.send_modify(|known| _ = known.insert(from, streams));
            }
            _ = looks.tick(), if can_pull => {
                registry.pull_interrupted();
                continue;
            }
        }
        registry.set_remote_streams(locations(&known.borrow()));
        registry.pull_interrupted();
    }
}

/// Where each stream is; of one that several nodes have until their claims are settled, the first.
fn locations(known: &Announcements) -> BTreeMap<StreamName, NodeId> {
    let mut places = BTreeMap::new();
    for (node, streams) in known {
        for stream in streams {
            places.entry(stream.clone()).or_insert(*node);
        }
    }
    places
}

/// Sends streams to nodes that ask for them.
async fn serve(mut lines: mpsc::Receiver<(NodeId, NodeStream)>, registry: StreamRegistry) {
    while let Some((node, line)) = lines.recv().await {
        let registry = registry.clone();
        spawn::task(async move {
            if let Err(error) = send_stream(&registry, line).await {
                tracing::debug!(node = node.0, %error, "stream relay to another node ended");
            }
        });
    }
}

/// Sends one stream until it ends, or is not sent to this node any more.
async fn send_stream(registry: &StreamRegistry, mut line: NodeStream) -> Result<(), LinkError> {
    let Some(stream) = line.receive::<StreamName>().await? else { return Ok(()) };
    if registry.publisher_of(&stream).is_some()
        && let Ok(mut follower) = registry.follow_as(&stream)
    {
        // An interrupted publisher may reconnect to another node, so do not wait for it here.
        while let Some(fresh) = follower.next_while_published().await {
            line.send(&StreamMessage::Fresh(fresh)).await?;
        }
    }
    if registry.follow_as(&stream).is_err_and(|refused| refused == StreamError::Ended) {
        line.send(&StreamMessage::Ended).await?;
        if let Some(eviction) = registry.ending_eviction(&stream) {
            line.send(&eviction).await?;
        }
    }
    Ok(())
}

/// Fetches what is wanted here. The hub sees to it that there are not too many.
async fn fetch_all(mesh: Mesh, mut fetches: mpsc::Receiver<RemotePull>) {
    let mut burst = 0;
    while let Some(fetch) = fetches.recv().await {
        burst = (burst + 1) % PULL_BURST_MAX;
        if burst == 0 {
            sleep(PULL_BURST_GAP).await;
        }

        let mesh = mesh.clone();
        spawn::task(async move {
            let (stream, from) = (fetch.into.name().clone(), fetch.from.0);
            if let Err(error) = pull_stream(&mesh, fetch).await {
                tracing::info!(%stream, from, %error, "stream relay from another node interrupted");
            }
        });
    }
}

/// Fetches one stream until it ends, is sent to this node, or has had no viewers for a while.
async fn pull_stream(mesh: &Mesh, RemotePull { from, into }: RemotePull) -> Result<(), LinkError> {
    let mut line = mesh.open_stream(from, LIVE).await?;
    line.send(into.name()).await?;
    let mut watched_at = Instant::now();
    while let Some(said) = line.receive().await? {
        let StreamMessage::Fresh(NewUnits { units, opus }) = said else {
            let reason = timeout(REASON_WITHIN, line.receive::<Eviction>()).await;
            into.end_after(reason.ok().and_then(Result::ok).flatten());
            return Ok(());
        };
        if !units.into_iter().all(|unit| into.push(unit)) {
            return Ok(());
        }
        opus.into_iter().for_each(|frame| into.push_opus(frame));
        let now = Instant::now();
        if into.is_watched() {
            watched_at = now;
        } else if now - watched_at >= IDLE_MAX {
            into.end();
            return Ok(());
        }
    }
    Ok(())
}
