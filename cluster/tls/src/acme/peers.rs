//! The exchange of private keys between nodes, and the wait until all know a challenge.

use std::time::Duration;

use anyhow::Result;
use cluster_log::LogClient;
use cluster_mesh::{Channel, Mesh, NodeStream};
use futures_util::{StreamExt as _, stream::FuturesUnordered};
use platform_runtime::spawn;
use proto::id::NodeId;
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256};
use serde::{Deserialize, Serialize};
use state_cluster::certificates::KeyId;
use state_machine::jobs::Jobs;
use tokio::{sync::mpsc, task::JoinSet, time::timeout};

use super::keys::{self, KeyFiles};
use crate::{challenges, resolver::refused};

const REQUESTS_MAX: usize = 256;
/// A node that takes longer is passed over.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);

/// The answer is an `Option<String>`. Both cross the wire: a new variant comes last.
#[derive(Serialize, Deserialize)]
enum Request {
    /// Answered with the key as PEM.
    Fetch(KeyId),
    /// A key as PEM, answered when it is on disk.
    Store(String),
    /// A challenge's token, answered when the node knows it.
    AwaitChallenge(String),
}

#[derive(Clone)]
pub(super) struct Peers {
    pub(super) files: KeyFiles,
    mesh: Mesh,
    pub(super) log: LogClient,
}

impl Peers {
    pub(super) fn start(files: KeyFiles, mesh: Mesh, log: LogClient) -> Self {
        let incoming = mesh.incoming_streams(Channel::Certificates);
        let peers = Self { files, mesh, log };
        spawn::task(peers.clone().serve(incoming));
        peers
    }

    /// A key from this disk, or else from the first node that has it.
    pub(super) async fn key(&self, id: KeyId) -> Option<KeyPair> {
        if let Some(key) = self.files.read(id).await {
            return Some(key);
        }
        let key = self.fetch(id).await?;
        if let Err(error) = self.files.write(&key).await {
            // No finding: a restart fetches the key again.
            tracing::warn!(error = format!("{error:#}"), "a private key is only in memory");
        }
        Some(key)
    }

    /// A key from the first other node that has it.
    pub(super) async fn fetch(&self, id: KeyId) -> Option<KeyPair> {
        keys::parse(&self.ask_all(&Request::Fetch(id)).await?, id)
    }

    /// A new P-256 key, stored here and on the connected nodes.
    pub(super) async fn generate_key(&self) -> Result<KeyPair> {
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        self.files.write(&key).await?;
        self.ask_all(&Request::Store(key.serialize_pem())).await;
        Ok(key)
    }

    /// Waits for the connected nodes, since the CA may ask any of them.
    pub(super) async fn until_all_know(&self, token: &str) {
        self.ask_all(&Request::AwaitChallenge(token.to_owned())).await;
    }

    /// The first answer with a text; `None` when all have answered without one, or failed.
    async fn ask_all(&self, request: &Request) -> Option<String> {
        let mut answers = FuturesUnordered::new();
        for node in self.mesh.peers().borrow().keys() {
            answers.push(timeout(ANSWER_WITHIN, self.ask(*node, request)));
        }
        loop {
            if let Ok(Some(text)) = answers.next().await? {
                return Some(text);
            }
        }
    }

    async fn ask(&self, node: NodeId, request: &Request) -> Option<String> {
        self.mesh.ask::<Option<String>>(node, Channel::Certificates, request).await.flatten()
    }

    async fn serve(self, mut incoming: mpsc::Receiver<(NodeId, NodeStream)>) {
        let mut tasks = JoinSet::new();
        while let Some((_, stream)) = incoming.recv().await {
            while tasks.try_join_next().is_some() {}
            if tasks.len() < REQUESTS_MAX {
                tasks.spawn(spawn::boxed(timeout(ANSWER_WITHIN, self.clone().answer(stream))));
            } else {
                refused("capacity").increment(1);
            }
        }
    }

    async fn answer(self, mut stream: NodeStream) -> Result<()> {
        let mut text = None;
        match stream.receive().await? {
            Some(Request::Fetch(id)) => {
                text = self.files.read(id).await.map(|key| key.serialize_pem());
            }
            Some(Request::Store(pem)) => self.files.write(&KeyPair::from_pem(&pem)?).await?,
            Some(Request::AwaitChallenge(token)) => {
                let mut jobs = self.log.subscribe::<Jobs>();
                while challenges::find(&self.log, |challenge| challenge.token == token).is_none() {
                    jobs.next().await;
                }
            }
            None => {}
        }
        Ok(stream.send(&text).await?)
    }
}

#[cfg(test)]
mod tests {
    use cluster_mesh::MemoryNetwork;
    use proto::time::LogTime;
    use state_registry::DOMAINS;

    use super::{super::KeyScrubber, *};

    #[tokio::test]
    async fn a_scrub_replaces_a_damaged_key_as_long_as_another_node_has_it() {
        let (network, folder) = (MemoryNetwork::default(), tempfile::tempdir().unwrap());
        let [first, second] = [1, 2].map(|id| {
            let files = KeyFiles { folder: folder.path().join(format!("{id}")) };
            let log = LogClient::in_memory(DOMAINS, NodeId(id), || LogTime(0));
            Peers::start(files, Mesh::in_memory(&network, NodeId(id)), log)
        });
        let id = keys::id_of(&first.generate_key().await.unwrap());
        let path = first.files.path(id);
        let scrubber = KeyScrubber(first.clone());

        std::fs::write(&path, "damage ".repeat(100)).unwrap();
        assert_eq!(scrubber.scrub_keys([id].into()).await.unwrap().mended, [path.as_path()]);
        assert!(first.files.read(id).await.is_some());

        std::fs::write(&path, "damage").unwrap();
        std::fs::remove_file(second.files.path(id)).unwrap();
        assert_eq!(scrubber.scrub_keys([id].into()).await.unwrap().damaged, [path]);
    }

    #[tokio::test]
    async fn a_key_reaches_the_connected_nodes_and_one_that_comes_later() {
        let (network, folder) = (MemoryNetwork::default(), tempfile::tempdir().unwrap());
        let start = |id| {
            let files = KeyFiles { folder: folder.path().join(format!("{id}")) };
            let log = LogClient::in_memory(DOMAINS, NodeId(id), || LogTime(0));
            Peers::start(files, Mesh::in_memory(&network, NodeId(id)), log)
        };
        let (first, second) = (start(1), start(2));
        let id = keys::id_of(&first.generate_key().await.unwrap());
        assert!(second.files.read(id).await.is_some());
        let late = start(3);
        assert!(late.key(id).await.is_some() && late.files.read(id).await.is_some());
        assert!(late.key(KeyId([0; 32])).await.is_none());
    }
}
