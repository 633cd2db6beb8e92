//! One stream for all heartbeats to a node. A stream for each would cost both ends several tasks
//! and packets, and every linearizable read sends heartbeats.

use std::{io, time::Duration};

use cluster_mesh::{ConnectionClass, FrameReceiver, FrameSender, LinkError, RpcClient, Service};
use parking_lot::Mutex;
use proto::id::NodeId;
use serde::{Serialize, de::DeserializeOwned};
use tokio::time::{sleep, sleep_until};

use crate::clock;

/// Carries one request at a time.
#[derive(Default)]
pub(super) struct HeartbeatStream {
    /// Only a stream whose last request was answered. A call that is cancelled drops its stream,
    /// so that a late answer cannot confirm a later heartbeat, and with it a stale read. The mutex
    /// is never locked: openraft wants its clients to be `Sync`.
    idle: Mutex<Option<(FrameSender, FrameReceiver)>>,
}

impl HeartbeatStream {
    /// Sends a heartbeat, and waits for its answer without a timeout.
    pub(super) async fn call<A: DeserializeOwned>(
        &mut self,
        links: &RpcClient,
        node: NodeId,
        request: &impl Serialize,
    ) -> Result<A, LinkError> {
        // The stream has ended if its connection has, as after a restart of the node.
        if let Some(stream) = self.idle.get_mut().take()
            && let Ok(answer) = self.exchange(stream, request).await
        {
            return Ok(answer);
        }

        let stream = links.begin(node, ConnectionClass::Main, Service::Heartbeat).await?;
        self.exchange(stream, request).await
    }

    async fn exchange<A: DeserializeOwned>(
        &mut self,
        (mut sender, mut receiver): (FrameSender, FrameReceiver),
        request: &impl Serialize,
    ) -> Result<A, LinkError> {
        sender.send_value(request).await?;
        let answer = receiver.receive_value().await?;
        let answer = answer.ok_or_else(|| io::Error::from(io::ErrorKind::UnexpectedEof))?;
        *self.idle.get_mut() = Some((sender, receiver));
        Ok(answer)
    }
}

/// Sends a heartbeat again and again, each time on a stream of its own, until one is answered.
///
/// openraft sends no further heartbeat while it waits for an answer, which a long link or the
/// follower's disk delays. The follower must not take that for the silence of a dead leader.
pub(super) async fn repeat_until_answered<A: DeserializeOwned>(
    links: &RpcClient,
    node: NodeId,
    request: &impl Serialize,
    every: Duration,
) -> A {
    sleep(every).await;
    loop {
        let next_at = clock::instant() + every;
        if let Ok(answer) = links.call(node, Service::Heartbeat, request, every).await {
            return answer;
        }
        sleep_until(next_at).await;
    }
}

#[cfg(test)]
mod tests {
    use std::{sync::Arc, time::Duration};

    use cluster_mesh::{MemoryNetwork, Mesh};
    use tokio::time::{Instant, timeout};

    use super::{FrameReceiver, FrameSender, HeartbeatStream, NodeId, RpcClient};

    const FOLLOWER: NodeId = NodeId(2);
    const ANSWER_AFTER: Duration = Duration::from_millis(10);

    /// Links to a node that answers with the request and its place in its stream.
    fn links_to_follower(answers_per_stream: u8) -> RpcClient {
        let network = MemoryNetwork::default();
        let (transport, incoming) = network.connect(FOLLOWER);
        let echo = move |_, mut sender: FrameSender, mut receiver: FrameReceiver| async move {
            for place in 0..answers_per_stream {
                let Some(request) = receiver.receive_value::<char>().await? else { break };
                tokio::time::sleep_until(Instant::now() + ANSWER_AFTER).await;
                sender.send_value(&(request, place)).await?;
            }
            sender.finish().await
        };
        tokio::spawn(Mesh::new(FOLLOWER, Arc::new(transport)).serve(incoming, echo));
        RpcClient { transport: Arc::new(network.connect(NodeId(1)).0) }
    }

    async fn beat(stream: &mut HeartbeatStream, links: &RpcClient, request: char) -> (char, u8) {
        stream.call(links, FOLLOWER, &request).await.unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn heartbeats_share_a_stream_and_a_late_answer_confirms_no_later_one() {
        let links = links_to_follower(u8::MAX);
        let mut stream = HeartbeatStream::default();
        assert_eq!(beat(&mut stream, &links, 'a').await, ('a', 0));
        assert_eq!(beat(&mut stream, &links, 'b').await, ('b', 1));

        timeout(ANSWER_AFTER / 2, beat(&mut stream, &links, 'c')).await.unwrap_err();
        assert_eq!(beat(&mut stream, &links, 'd').await, ('d', 0));
    }

    #[tokio::test(start_paused = true)]
    async fn a_heartbeat_whose_stream_has_ended_is_sent_on_a_new_one() {
        let links = links_to_follower(1);
        let mut stream = HeartbeatStream::default();
        for request in ['a', 'b', 'c'] {
            assert_eq!(beat(&mut stream, &links, request).await, (request, 0));
        }
    }
}
