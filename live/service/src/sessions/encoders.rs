//! Questions between nodes about an encoder. The session of a stream with a failover shows the
//! encoder that is on air, which may send to another node than the switcher's.

use std::time::Duration;

use cluster_mesh::{Channel, LinkError, Mesh, NodeStream};
use live_origin::{StreamRegistry, registry::PublisherSource};
use proto::id::StreamName;
use serde::{Deserialize, Serialize};
use state_streams::stream_sessions::{ClientName, Source};
use tokio::time::timeout;

/// A report is held up at most this long for an answer.
const ANSWERS_WITHIN: Duration = Duration::from_millis(500);

/// Finds the encoders of all nodes.
pub(super) struct Encoders {
    mesh: Mesh,
    registry: StreamRegistry,
}

/// A node's answer about its encoder.
#[derive(Serialize, Deserialize)]
struct Encoder {
    source: Source,
    /// The encoding of a source leaves it out.
    client_name: Option<ClientName>,
}

impl Encoders {
    /// Also answers the other nodes.
    pub(super) fn start(mesh: &Mesh, registry: &StreamRegistry) -> Self {
        mesh.answer_streams(Channel::Encoders, registry.clone(), answer);
        Self { mesh: mesh.clone(), registry: registry.clone() }
    }

    /// `None`: the name has no encoder, or its node does not answer promptly.
    pub(super) async fn source_of(&self, name: &StreamName) -> Option<Source> {
        if let Some(source) = self.registry.source_of(name) {
            return Some(to_stored(source));
        }

        let node = self.registry.announced_by(name)?;
        let asking = self.mesh.ask::<Option<Encoder>>(node, Channel::Encoders, name);
        let Encoder { source, client_name } = timeout(ANSWERS_WITHIN, asking).await.ok()???;
        Some(Source { client_name, ..source })
    }
}

pub(super) fn to_stored(source: PublisherSource) -> Source {
    let client_name = source.client_name;
    Source {
        protocol: source.protocol.into(),
        address: source.address.map_or_else(String::new, |it| it.to_canonical().to_string()),
        query: source.query,
        client_name: client_name.map(|name| ClientName { app: name.app, stream: name.stream }),
    }
}

async fn answer(registry: StreamRegistry, mut line: NodeStream) -> Result<(), LinkError> {
    let Some(name) = line.receive::<StreamName>().await? else { return Ok(()) };
    let source = registry.source_of(&name).map(to_stored);
    let encoder = source.map(|source| Encoder { client_name: source.client_name.clone(), source });
    line.send(&encoder).await
}
