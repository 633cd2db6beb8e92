//! What the parts of the service share.

use std::sync::{Arc, OnceLock};

use axum::extract::FromRef;
use cluster_log::jobs::Runner;
use media_library::{
    Library, api::MediaContext, blobs::Blobs, playback::Playback, sources::Sources,
};
use media_sandbox::Sandbox;
use media_speech::{Speech, dubbing::Dubbing};
use media_steps::review::Classifier;
use parking_lot::Mutex;
use proto::{error::NodeError, store::View};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{board::ProgressBoard, config::Config, downloads::Downloads};

/// The services that tasks use.
#[derive(Clone)]
pub struct Parts {
    /// Assets and their files.
    pub library: Library,
    /// Their bytes.
    pub blobs: Blobs,
    /// URLs, buckets and folders.
    pub sources: Sources,
    /// The packager of encrypted exports.
    pub playback: Playback,
    /// Runs the workers.
    pub sandbox: Sandbox,
    /// Speech recognition, translation and summaries.
    pub speech: Speech,
    /// Speech synthesis.
    pub dubbing: Dubbing,
    /// Reviews snapshots.
    pub classifier: Classifier,
    /// Whether an original stays after it was converted for playback.
    pub keep_original: bool,
}

/// What a callback tells, as a webhook would.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CallbackEvent {
    /// Such as `task_finished`.
    pub name: String,
    /// The key of `body`, such as `task`.
    pub field: String,
    /// What it is about.
    pub body: Value,
}

/// Writes the body of an attempt from its event and the callback's key; `None`: nothing is sent.
pub type MpsWriter = Arc<dyn Fn(&CallbackEvent, Option<&str>) -> Option<Value> + Send + Sync>;

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Tasks {
    pub(crate) context: MediaContext,
    pub(crate) parts: Arc<Parts>,
    pub(crate) config: Arc<Config>,
    pub(crate) board: Arc<ProgressBoard>,
    pub(crate) downloads: Arc<Downloads>,
    pub(crate) mps_writer: Arc<Mutex<Option<MpsWriter>>>,
    pub(crate) stopping: CancellationToken,
    pub(crate) loops: TaskTracker,
    pub(crate) runners: Arc<OnceLock<[Runner; 2]>>,
}

impl Tasks {
    /// Sets what writes callbacks in the format `mps`.
    pub fn set_mps_writer(&self, writer: MpsWriter) {
        *self.mps_writer.lock() = Some(writer);
    }

    /// Ends when this node knows all that was acknowledged anywhere.
    pub(crate) async fn until_current(&self) -> Result<(), NodeError> {
        self.context.log.linearizable().await
    }

    /// A linearizable read.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        look: impl FnOnce(&dyn View) -> T + Send + 'static,
    ) -> Result<T, NodeError> {
        self.until_current().await?;
        self.context.log.read(look).await
    }
}

impl FromRef<Tasks> for MediaContext {
    fn from_ref(tasks: &Tasks) -> Self {
        tasks.context.clone()
    }
}
