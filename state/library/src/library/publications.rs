//! Whether viewers get an asset yet.
//!
//! An asset is published from its creation on, unless it is *withheld*: by its plan, or by tasks
//! that it awaits. After every change of an asset, [`Publication::is_due`] decides whether the wait
//! is over, so no service has to remember to publish.
//!
//! ```text
//! published --plan, await, withdraw--> pending --all tasks done, or publish--> published
//!                                       |   ^
//!                            a task fails   it is restarted
//!                                       v   |
//!                                      stopped --publish--> published
//! ```
//!
//! A *replacement* is an asset that is withheld from its creation on. Publishing it gives its video
//! to another asset; see `replacements`.

use alloc::{collections::BTreeMap, string::String, vec::Vec};

use proto::time::LogTime;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use state_machine::dates::rfc3339;

use super::{Asset, Stage};

/// When a new asset is published.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum PublishWhen {
    /// At once, unless a task is to protect it.
    #[default]
    Protected,
    /// When all the tasks that it starts have ended.
    AfterTasks,
    /// On request.
    Manual,
}

/// What a new asset says of its publication.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublicationPlan {
    pub when: PublishWhen,
    /// The id of the asset whose video it replaces.
    pub replaces: Option<String>,
    /// Its first [`Asset::encryption`].
    pub encryption: Option<Vec<u8>>,
}

/// Where an awaited task stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskOutcome {
    /// It waits or runs.
    Open,
    /// It has done all that the publication needs.
    Done,
    /// It has ended without that. The text is the fault, as JSON.
    Failed(String),
}

/// A change of an asset's publication.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PublicationChange {
    /// For an asset that the same command creates.
    Plan(PublicationPlan),
    /// Withholds it until the task of this id is done.
    Await(String),
    /// Records where a task stands, if the asset exists and awaits it.
    Report { task: String, outcome: TaskOutcome },
    /// Withholds it until it is published on request. The text is the fault, as JSON.
    Stop(String),
    /// Ends every wait, but for the review of a replacement.
    Publish,
    /// Withholds it until it is published on request.
    Withdraw,
    /// Rejects the command unless this is its [`Publication::replacements`].
    RequireReplacements(u32),
    /// Sets [`Publication::watermarks`].
    Watermark(Option<Vec<u8>>),
    /// Extends [`Publication::recorded`] to a file with this start. A clip notes an empty one,
    /// because it is a copy, and has no say over the files.
    Record(String),
    /// Notes a file that the asset's deletion closes.
    RecordFile(RecordedStart),
}

/// Tells a recorded file from the others of its stream. Its name would not, because that can
/// change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RecordedStart {
    /// Such as `20270131-120000`.
    pub start: String,
    /// The id of the egress that has written it, or empty if none has. `None`: it is unknown.
    pub egress: Option<String>,
}

/// The publication of an asset. The default is that of one that viewers have had from the start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Publication {
    /// Whether viewers do not get it yet.
    pub is_withheld: bool,
    pub when: PublishWhen,
    /// The tasks that it waits for, each with its fault if it has failed.
    pub awaited: BTreeMap<String, Option<String>>,
    /// Why only a request publishes it, as JSON.
    pub fault: Option<String>,
    /// The id of the asset whose video it replaces, or has replaced.
    pub replaces: Option<String>,
    /// The id of the asset that is to replace its video.
    pub replacement: Option<String>,
    /// How often its video was replaced, or moved to the asset that it replaces.
    pub replacements: u32,
    /// When that happened last.
    pub replaced_at: Option<LogTime>,
    /// What the old video had then, and the new one lacked: a role, and a track's language.
    pub lost: Vec<(String, String)>,
    /// What steps drew on the version that viewers get, sealed. It outlasts their tasks.
    pub watermarks: Option<Vec<u8>>,
    /// The files of its stream that it was made of. Time shift plays the same files.
    pub recorded: Option<RecordedSpan>,
}

/// Recorded files of a stream, by the starts that their names give, such as `20270131-120000`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedSpan {
    pub first: String,
    pub last: String,
}

impl Publication {
    pub(super) fn planned(when: PublishWhen, replaces: Option<String>) -> Self {
        let is_withheld = when != PublishWhen::Protected || replaces.is_some();
        Self { is_withheld, when, replaces, ..Self::default() }
    }

    /// Whether it is a replacement that has given its video away.
    #[must_use]
    pub const fn is_spent(&self) -> bool {
        self.replaces.is_some() && !self.is_withheld
    }

    pub(super) fn await_task(&mut self, task: String) {
        self.is_withheld = true;
        self.awaited.entry(task).or_default();
    }

    pub(super) fn report(&mut self, task: &str, outcome: TaskOutcome) {
        let Some(fault) = self.awaited.get_mut(task) else { return };
        match outcome {
            TaskOutcome::Open => *fault = None,
            TaskOutcome::Failed(json) => *fault = Some(json),
            TaskOutcome::Done => drop(self.awaited.remove(task)),
        }
    }

    pub(super) fn stop(&mut self, fault: String) {
        self.is_withheld = true;
        self.fault = Some(fault);
    }

    pub(super) const fn withdraw(&mut self) {
        self.is_withheld = true;
        self.when = PublishWhen::Manual;
    }

    /// The file of a node that was down arrives after later ones.
    pub(super) fn record(&mut self, start: String) {
        self.recorded = Some(match self.recorded.take() {
            Some(RecordedSpan { first, last }) => {
                RecordedSpan { first: first.min(start.clone()), last: last.max(start) }
            }
            None => RecordedSpan { first: start.clone(), last: start },
        });
    }

    /// Forgets the tasks and faults that it waits on.
    pub(super) fn end_waits(&mut self) {
        self.awaited.clear();
        self.fault = None;
    }

    /// Whether a withheld asset waits for nothing any more. The old video plays on while a review
    /// withholds its replacement.
    pub(super) fn is_due(asset: &Asset) -> bool {
        let publication = &asset.publication;
        publication.is_withheld
            && asset.stage == Stage::Ready
            && publication.when != PublishWhen::Manual
            && publication.awaited.is_empty()
            && publication.fault.is_none()
            && (publication.replaces.is_none() || !asset.review.is_withheld())
    }

    /// As the API shows it. `None`: there is nothing to say.
    pub(super) fn to_json(&self) -> Option<Value> {
        if !self.is_withheld && self.replacements == 0 {
            return None;
        }

        let fault = self.fault.as_ref().or_else(|| self.awaited.values().flatten().next());
        let state = match fault {
            _ if !self.is_withheld => "published",
            Some(_) => "stopped",
            None => "pending",
        };
        let lost =
            self.lost.iter().map(|(role, language)| json!({ "role": role, "language": language }));
        let mut json = json!({
            "state": state,
            "manual": self.when == PublishWhen::Manual,
            "tasks": Vec::from_iter(self.awaited.keys()),
            "fault": fault.and_then(|text| serde_json::from_str::<Value>(text).ok()),
            "replacements": self.replacements,
            "replacedAt": self.replaced_at.map(rfc3339),
            "lost": (!self.lost.is_empty()).then(|| Vec::from_iter(lost)),
        });
        json.as_object_mut()?.retain(|_, value| !value.is_null());
        Some(json)
    }
}
