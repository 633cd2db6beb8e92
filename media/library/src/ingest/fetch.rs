//! Fetching an asset's original from a URL, a bucket or a folder, as a job. A node that takes it
//! over begins again.

use std::{path::PathBuf, sync::Arc, time::Duration};

use cluster_log::jobs::{Attempt, AttemptEnd, Worker};
use media_model::{
    Fault, FaultKind,
    asset::AssetState,
    location::{MediaInput, ObjectPath},
};
use percent_encoding::percent_decode_str;
use platform_files::disk;
use proto::error::{ErrorCode, NodeError};
use serde::{Deserialize, Serialize};
use state_machine::jobs::{self, JobKind, JobPolicy, Jobs};
use tokio::{sync::Semaphore, time::sleep};
use tokio_util::sync::CancellationToken;

use crate::{
    Change,
    api::{Error, Scope, invalid},
    ingest::{
        counters::{Outcome, Way, count_end},
        original::{Original, file_name, is_settled},
        service::Service,
    },
    sources::Sources,
};

const SEAL: &str = "library fetch";
/// Attempts that end in a passing fault before the asset fails.
const ATTEMPTS_MAX: u32 = 3;
const BACKOFF: Duration = Duration::from_secs(2);
/// How soon a fetch notices that its asset is gone.
const CHECK_EVERY: Duration = Duration::from_secs(1);

/// What is fetched. Its JSON is stored.
#[derive(Serialize, Deserialize)]
pub(crate) enum Source {
    Url(String),
    Object(ObjectPath),
}

/// The job's name is the asset's id.
pub(crate) struct Fetch;

#[derive(Serialize, Deserialize)]
pub(crate) struct Spec {
    /// The bucket or folder that a node must have; `None` for a URL.
    location: Option<String>,
    /// The [`Source`]: a URL may hold a secret.
    sealed: Vec<u8>,
}

impl JobKind for Fetch {
    const KIND: &'static str = "fetch";
    type Spec = Spec;
    /// The attempts that ended in a passing fault.
    type Checkpoint = u32;
    type Output = ();
}

impl Source {
    pub(crate) async fn check(
        sources: &Sources,
        scope: &Scope,
        input: MediaInput,
    ) -> Result<Self, Error> {
        match input {
            MediaInput::Url(url) => {
                sources.check_url(&url).await.map_err(NodeError::from)?;
                Ok(Self::Url(url))
            }
            MediaInput::Object(object) => {
                let checked = sources.check_object(scope, &object);
                checked.map_err(|error| invalid(error.within("source.object")))?;
                if file_name(&object.path).is_empty() {
                    return Err(Error::field("source.object.path", "must name a file"));
                }
                Ok(Self::Object(object))
            }
            MediaInput::Asset(_) | MediaInput::File(_) => Err(Error::field(
                "source",
                "must be a url or an object; a task copies within the library",
            )),
        }
    }

    /// May be empty. It has nothing of a URL's query or credentials.
    pub(crate) fn file_name(&self) -> String {
        match self {
            Self::Object(object) => file_name(&object.path),
            Self::Url(url) => {
                let url = url::Url::parse(url).ok();
                let path = url.as_ref().map(url::Url::path).unwrap_or_default();
                file_name(&percent_decode_str(path).decode_utf8_lossy())
            }
        }
    }
}

impl Service {
    /// Queues the fetch of a new asset. If that is refused, the asset goes.
    pub(crate) async fn queue_fetch(&self, asset: &str, source: &Source) -> Result<(), Error> {
        let json = serde_json::to_vec(source).map_err(|_| Error::Internal)?;
        let sealed = self.context.access.get().secrets.current.seal(SEAL, &json);
        let location = match source {
            Source::Url(_) => None,
            Source::Object(object) => Some(object.location.clone()),
        };
        let spec = Spec { location, sealed: sealed.ok_or(Error::Internal)? };
        let policy = JobPolicy {
            backoff: BACKOFF,
            deadline: Some(self.context.log.log_time() + state_library::library::UPLOAD_IDLE_MAX),
            keep_for: Duration::ZERO,
            prefer: Some(self.context.log.node()),
            ..JobPolicy::default()
        };
        let queued =
            self.context.submit::<Jobs>(&jobs::create::<Fetch>(asset, &spec, policy)).await;
        if queued.as_ref().is_err_and(|error| error.code() != ErrorCode::OutcomeUnknown) {
            // If this fails too, the asset expires.
            let _ = self.delete_incomplete(asset).await;
        }
        queued.map(drop)
    }
}

/// Runs fetches.
pub(crate) struct Fetcher {
    service: Arc<Service>,
    places: Semaphore,
}

/// A file that is removed when this is dropped.
struct Temporary(PathBuf);

impl Drop for Temporary {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.0);
    }
}

impl Worker for Fetcher {
    type Kind = Fetch;

    fn can_run(&self, _: &str, spec: &Spec) -> bool {
        let has = |location: &String| self.service.sources.has_location(location);
        self.places.available_permits() > 0 && spec.location.as_ref().is_none_or(has)
    }

    async fn run(&self, attempt: Attempt<Fetch>) -> AttemptEnd<Fetch> {
        let fetched = tokio::select! {
            biased;
            () = attempt.cancel.cancelled() => return AttemptEnd::Release,
            outcome = self.until_settled(&attempt.name) => Ok(outcome),
            fetched = self.fetch(&attempt.name, &attempt.spec) => fetched.map(|()| Outcome::Stored),
        };
        match fetched {
            Ok(outcome) => {
                count_end(Way::Fetch, outcome);
                AttemptEnd::Done(())
            }
            Err(fault) => self.on_fault(&attempt, fault).await,
        }
    }
}

impl Fetcher {
    pub(crate) fn new(service: &Arc<Service>) -> Self {
        Self {
            service: Arc::clone(service),
            places: Semaphore::new(service.config.fetches_max.into()),
        }
    }

    /// Ends when the asset does not wait for its original any more.
    async fn until_settled(&self, asset: &str) -> Outcome {
        loop {
            match self.service.library.record(asset).await.map(|record| record.asset.state) {
                Ok(AssetState::Preparing | AssetState::Ready) => return Outcome::Stored,
                Ok(AssetState::Failed) => return Outcome::Failed,
                Err(error) if is_settled(&error) => return Outcome::Abandoned,
                Ok(AssetState::Uploading) | Err(_) => sleep(CHECK_EVERY).await,
            }
        }
    }

    async fn fetch(&self, asset: &str, spec: &Spec) -> Result<(), Fault> {
        let _place = self.places.acquire().await.map_err(|_| Fault::cancelled())?;
        let Service { context, sources, blobs, .. } = &*self.service;
        let json = context.access.get().secrets.open(SEAL, &spec.sealed);
        let source = json.and_then(|json| serde_json::from_slice(&json).ok());
        let source: Source = source.ok_or_else(|| {
            Fault::new(
                FaultKind::SourceRefused,
                "the source was sealed with a secret that the node lacks",
            )
        })?;
        let (file, progress) =
            (Temporary(blobs.temporary().await?), self.service.progress.track(asset));
        let omission = match &source {
            Source::Url(url) => {
                let cancel = CancellationToken::new();
                let outline = sources.fetch(url, &file.0, &progress, &cancel).await?;
                outline.require_whole()?;
                outline.omission
            }
            Source::Object(object) => {
                sources.get_with_progress(object, &file.0, &progress).await?;
                None
            }
        };
        let (sha256, name) = (disk::sha256(&file.0).await?, source.file_name());
        let original = Original { path: &file.0, sha256, name: &name, omission };
        Ok(self.service.add_original(asset, original).await?)
    }

    async fn on_fault(&self, attempt: &Attempt<Fetch>, fault: Fault) -> AttemptEnd<Fetch> {
        let attempts = attempt.checkpoint.unwrap_or(0) + 1;
        if fault.kind.is_transient() && attempts < ATTEMPTS_MAX {
            // Without the checkpoint there is one attempt more.
            let _ = attempt.save(&attempts).await;
            return AttemptEnd::Retry(fault.message);
        }
        let asset = attempt.name.clone();
        let require = Change::RequireState { asset: asset.clone(), state: AssetState::Uploading };
        match self.service.library.commit(vec![require, Change::Fail { asset, fault }]).await {
            Err(error) if !is_settled(&error) => AttemptEnd::Retry(error.message),
            Ok(()) | Err(_) => {
                count_end(Way::Fetch, Outcome::Failed);
                AttemptEnd::Done(())
            }
        }
    }
}
