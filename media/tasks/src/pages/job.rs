//! A page recording as a job, and what the log holds of it.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use media_library::api::Scope;
use media_model::{Fault, FaultKind};
use platform_auth::secret::Secrets;
use serde::{Deserialize, Serialize};
use state_machine::{
    endings::Provenance,
    jobs::{Job, JobKind},
};

use crate::pages::{NewPageRecording, PagePush, PageRecording, PageState, machine::Wish};

const SEAL_PURPOSE: &str = "page recording";

/// The job. Spec, checkpoint and output are each the JSON of a [`Row`], and the latest counts.
pub(crate) struct PageJob;

impl JobKind for PageJob {
    const KIND: &'static str = "page";
    type Spec = String;
    type Checkpoint = String;
    type Output = String;
}

/// All that another node needs to go on.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Row {
    pub(crate) page: PageRecording,
    pub(crate) scope: Scope,
    pub(crate) wish: Wish,
    /// The asset that is reserved for it, unless it is only live.
    pub(crate) asset: Option<String>,
    /// The name of its file, or empty, if it is an egress of LiveKit's API.
    pub(crate) egress: Option<String>,
    /// The latest state that receivers were told of.
    pub(crate) announced: Option<PageState>,
    /// Its makers. Their end stops it, whereas removing its job would lose what it has recorded.
    pub(crate) provenance: Provenance,
    /// The request; empty once it is over.
    pub(crate) sealed: String,
}

impl Row {
    pub(crate) fn of(job: &Job) -> Option<Self> {
        let latest = job.output::<PageJob>().or_else(|| job.checkpoint::<PageJob>());
        let mut row = Self::decode(&latest.or_else(|| job.spec::<PageJob>())?)?;
        row.page.node = job.lease().map(|lease| lease.node.0);
        if job.lease().is_none() && !row.page.state.has_ended() {
            row.page.state = PageState::Starting;
        }
        Some(row)
    }

    pub(crate) fn decode(json: &str) -> Option<Self> {
        serde_json::from_str(json).ok()
    }

    pub(crate) fn encode(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Stores the request, and shows its pushes.
    pub(crate) fn set_request(
        &mut self,
        secrets: &Secrets,
        request: &NewPageRecording,
    ) -> Result<(), Fault> {
        let json = serde_json::to_vec(request).ok();
        let sealed = json.and_then(|json| secrets.current.seal(SEAL_PURPOSE, &json));
        let failed = || Fault::new(FaultKind::WorkerDied, "the request could not be sealed");
        self.sealed = STANDARD.encode(sealed.ok_or_else(failed)?);
        let shown = |url: &String| PagePush {
            url: proto::egress::Target { url: url.clone() }.masked(),
            error: None,
        };
        self.page.push = request.push.iter().map(shown).collect();
        Ok(())
    }

    pub(crate) fn request(&self, secrets: &Secrets) -> Result<NewPageRecording, Fault> {
        let sealed = STANDARD.decode(&self.sealed).ok();
        let json = sealed.and_then(|sealed| secrets.open(SEAL_PURPOSE, &sealed));
        json.and_then(|json| serde_json::from_slice(&json).ok()).ok_or_else(|| {
            let cause = "the request was sealed with a secret that this node does not have";
            Fault::new(FaultKind::InvalidParameter, cause)
        })
    }
}
