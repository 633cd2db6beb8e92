//! The way to a session from any node: requests and RTMP connections go to the node in their key.
//!
//! Each has a stream of the mesh. It begins with a [`Relayed`] and its answer, and then carries the
//! units of a pusher or a player. If the other node is gone, so are its sessions.

use std::{sync::Arc, time::Duration};

use cluster_mesh::{Channel, LinkError, NodeStream};
use futures_util::future::BoxFuture;
use live_core::media::Unit;
use live_origin::{
    StreamRegistry,
    registry::{CallStreams, StreamError},
};
use platform_runtime::spawn;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::{
    sync::{OwnedSemaphorePermit, mpsc},
    time::{Instant, timeout},
};

use super::{
    Refusal, RtmpSessions, keys,
    player::PlayerQueue,
    quota,
    session::{ClientRequest, SessionHandle},
    view::RtmpSession,
};

/// Most requests and connections that a node relays at once.
pub(super) const RELAYS_MAX: usize = 2_048;
/// Longer than a request waits for a change.
const ANSWER_WITHIN: Duration = Duration::from_secs(15);
/// A pusher's units that wait for the other node.
const UNITS_MAX: usize = 64;

/// What is asked of the node that has made a key. Variants are append-only.
#[derive(Serialize, Deserialize)]
enum Relayed {
    /// Answered by a `Result<RtmpSession, Refusal>`.
    Request(ClientRequest),
    /// Answered by a `Result<(), Refusal>`, as is the next.
    Push,
    Play,
}

/// A stream to another node, within this node's limit.
struct RelayLine {
    line: NodeStream,
    _permit: OwnedSemaphorePermit,
}

/// Serves this node's RTMP connections, and what other nodes relay.
pub(super) fn serve(sessions: &Arc<RtmpSessions>, registry: &StreamRegistry) {
    registry.set_call_streams(Arc::<RtmpSessions>::clone(sessions));

    let mut lines = sessions.links.mesh.incoming_streams(Channel::RtmpSessions);
    let sessions = Arc::downgrade(sessions);
    spawn::task(async move {
        while let Some((_, line)) = lines.recv().await
            && let Some(sessions) = sessions.upgrade()
        {
            spawn::task(async move { sessions.answer_node(line).await });
        }
    });
}

impl RtmpSessions {
    /// Has a session answer its client, on whichever node it is.
    pub(super) async fn ask(
        &self,
        key: &str,
        request: ClientRequest,
    ) -> Result<RtmpSession, Refusal> {
        if self.is_own(key) {
            return self.find(key)?.answer(key, request).await;
        }
        Ok(self.relay(key, Relayed::Request(request)).await?.0)
    }

    async fn open_push(&self, key: &str) -> Result<mpsc::Sender<Unit>, Refusal> {
        if self.is_own(key) {
            return self.find(key)?.push(key).await;
        }
        let ((), relay) = self.relay(key, Relayed::Push).await?;
        let (units, pushed) = mpsc::channel(UNITS_MAX);
        spawn::task(async move {
            let RelayLine { line, _permit } = relay;
            send_units(line, pushed).await;
        });
        Ok(units)
    }

    async fn open_play(&self, key: &str) -> Result<mpsc::Receiver<Unit>, Refusal> {
        if self.is_own(key) {
            return self.find(key)?.play(key).await;
        }
        let ((), relay) = self.relay(key, Relayed::Play).await?;
        let (mut queue, units) = PlayerQueue::new();
        // It never waits for the player: the mesh would buffer seconds for one that is slow.
        spawn::task(async move {
            let RelayLine { mut line, _permit } = relay;
            while !queue.is_over() {
                let received = tokio::select! {
                    () = queue.closed() => break,
                    received = line.receive::<Unit>() => received,
                };
                let Ok(Some(unit)) = received else { break };
                queue.offer(&unit);
            }
        });
        Ok(units)
    }

    fn is_own(&self, key: &str) -> bool {
        keys::node_of(key) == Some(self.api.log.node())
    }

    /// The local session of a key, within the rate limit that each key has.
    fn find(&self, key: &str) -> Result<Arc<SessionHandle>, Refusal> {
        let session = self.keys.find(key).ok_or(Refusal::UnknownKey)?;
        let bucket = format!("RTMP session {key}");
        let per_second = self.api.limits.rest_user_per_second;
        let counted = self.api.rest_limiter.second(Instant::now(), bucket, per_second);
        counted.map(|()| session).map_err(|_| Refusal::RateLimited)
    }

    async fn relay<T: DeserializeOwned>(
        &self,
        key: &str,
        relayed: Relayed,
    ) -> Result<(T, RelayLine), Refusal> {
        let mesh = &self.links.mesh;
        let node = keys::node_of(key).filter(|node| mesh.peers().borrow().contains_key(node));
        let node = node.ok_or(Refusal::UnknownKey)?;
        let Ok(permit) = Arc::clone(&self.relays).try_acquire_owned() else {
            quota::count_refusal("relays");
            return Err(Refusal::TooManyRelays);
        };

        let asking = async {
            let mut line = mesh.open_stream(node, Channel::RtmpSessions).await.ok()?;
            line.send(&(key, relayed)).await.ok()?;
            let answer: Result<T, Refusal> = line.receive().await.ok()??;
            Some(answer.map(|answer| (answer, RelayLine { line, _permit: permit })))
        };
        if let Ok(Some(answer)) = timeout(ANSWER_WITHIN, asking).await {
            return answer;
        }

        // A node that is still linked is only busy, and a new join would replace its session.
        let is_linked = mesh.peers().borrow().contains_key(&node);
        Err(if is_linked { Refusal::NoAnswer } else { Refusal::UnknownKey })
    }

    async fn answer_node(&self, mut line: NodeStream) -> Result<(), LinkError> {
        let Some((key, relayed)) = line.receive::<(String, Relayed)>().await? else {
            return Ok(());
        };
        let session = match self.find(&key) {
            Ok(session) => session,
            Err(refusal) => return line.send(&Err::<(), _>(refusal)).await,
        };

        match relayed {
            Relayed::Request(request) => line.send(&session.answer(&key, request).await).await?,
            Relayed::Push => {
                let opened = session.push(&key).await;
                line.send(&opened.as_ref().map(drop)).await?;
                if let Ok(units) = opened {
                    receive_units(line, units).await;
                }
            }
            Relayed::Play => {
                let opened = session.play(&key).await;
                line.send(&opened.as_ref().map(drop)).await?;
                if let Ok(units) = opened {
                    send_units(line, units).await;
                }
            }
        }
        Ok(())
    }
}

impl CallStreams for RtmpSessions {
    fn push<'a>(&'a self, key: &'a str) -> BoxFuture<'a, Result<mpsc::Sender<Unit>, StreamError>> {
        Box::pin(async move { self.open_push(key).await.map_err(to_rtmp) })
    }

    fn play<'a>(
        &'a self,
        key: &'a str,
    ) -> BoxFuture<'a, Result<mpsc::Receiver<Unit>, StreamError>> {
        Box::pin(async move { self.open_play(key).await.map_err(to_rtmp) })
    }
}

fn to_rtmp(refusal: Refusal) -> StreamError {
    if refusal == Refusal::UnknownKey {
        metrics::counter!("stoa_live_denied_total").increment(1);
    }
    StreamError::Refused(refusal.to_string())
}

/// Sends units to the other node until either end closes.
async fn send_units(line: NodeStream, mut units: mpsc::Receiver<Unit>) {
    let (mut sender, mut receiver) = line.split();
    let sending = async {
        while let Some(unit) = units.recv().await
            && sender.send_value(&unit).await.is_ok()
        {}
    };
    // The other end says nothing more, so this only ends when it closes.
    tokio::select! {
        () = sending => {}
        _ = receiver.receive_value::<()>() => {}
    }
}

/// Passes a pusher's units on until either end closes.
async fn receive_units(mut line: NodeStream, units: mpsc::Sender<Unit>) {
    let receiving = async {
        while let Ok(Some(unit)) = line.receive().await
            && units.send(unit).await.is_ok()
        {}
    };
    tokio::select! {
        () = receiving => {}
        () = units.closed() => {}
    }
}
