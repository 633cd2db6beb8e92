//! The index of chat messages on this node.

use std::{io, path::PathBuf};

use anyhow::Context as _;
use cluster_http::part::{Part, Stage};
use cluster_log::LogClient;
use im_search::{ERASE_WITHIN, Host, Index, Indexer, Settings};
use im_server::Mint;
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::store::View;

use crate::config::Config;

/// The thread that keeps the index, unless that is switched off.
pub(crate) struct SearchIndexer(Mutex<Option<Indexer>>);

impl SearchIndexer {
    pub(crate) fn start(config: &Config, log: &LogClient, index: &Index) -> anyhow::Result<Self> {
        let dir = folder(config);
        if config.chat.search_index_disabled {
            metrics::gauge!("stoa_im_search_index_complete").set(0);
            // Nothing would erase recalled text from an index that stayed.
            return match std::fs::remove_dir_all(&dir) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    Err(error).with_context(|| format!("deleting {}", dir.display()))
                }
                Ok(()) | Err(_) => Ok(Self(Mutex::default())),
            };
        }

        let salt = u64::from_le_bytes(Mint::system().bytes());
        let settings = Settings { dir, salt, erase_within: ERASE_WITHIN };
        let host = NodeHost { log: log.clone(), disk: crate::log::directory(&config.data) };
        let indexer = index.start(settings, host).context("starting the search index")?;
        Ok(Self(Mutex::new(Some(indexer))))
    }
}

impl Part for SearchIndexer {
    type Settings = ();

    async fn stop(&self, stage: Stage) {
        let indexer = self.0.lock().take_if(|_| stage == Stage::Flush);
        if let Some(indexer) = indexer {
            // Without its last changes, the index catches up at the next start.
            let _panicked = spawn::blocking(|| indexer.stop()).await;
        }
    }
}

/// Beside the rows, so that the index cannot outlast them: a restore needs that folder empty.
pub(crate) fn folder(config: &Config) -> PathBuf {
    crate::log::directory(&config.data).join("search")
}

struct NodeHost {
    log: LogClient,
    disk: PathBuf,
}

impl Host for NodeHost {
    fn read(&self, look: &mut dyn FnMut(&dyn View)) {
        // The indexer notices that it was shown nothing.
        let _stopping = self.log.view(look);
    }

    fn free_bytes(&self) -> u64 {
        // A disk that does not say is tried.
        cluster_raft::free_bytes(&self.disk).unwrap_or(u64::MAX)
    }
}
