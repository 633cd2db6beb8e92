//! What a classifier made of a video's snapshots, and what people decided.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::unit::{Seconds, Timestamp};

/// What is to become of a video or stream. The order is that of severity.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Verdict {
    /// No rule applies.
    #[default]
    Pass,
    /// A person should look at it.
    Mark,
    /// Viewers do not get it.
    Block,
}

/// One label of a classifier's answer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ScoredLabel {
    /// Such as `nsfw`.
    pub label: String,
    /// From 0 to 1.
    pub score: f64,
}

/// What a step `review` found. Its JSON stays below 4 KiB, because tasks show it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ReviewReport {
    /// The most severe of all snapshots.
    pub verdict: Verdict,
    /// How many snapshots the classifier saw.
    pub snapshots: u32,
    /// How many of them did not pass.
    pub offending: u32,
    /// The 12 most severe, by time.
    pub findings: Vec<Finding>,
}

/// Consecutive snapshots that did not pass, because of the same label.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
// Its released name in the OpenAPI document, where `Finding` is that of an inspection.
#[schemars(rename = "Finding2")]
pub struct Finding {
    /// The time of the first.
    pub at: Seconds,
    /// The time of the last.
    pub end: Seconds,
    /// That of the worst.
    pub verdict: Verdict,
    /// The label, as its rule names it.
    pub label: String,
    /// The label's highest score, from 0 to 1.
    pub score: f64,
    /// The name of the asset's file that is the worst snapshot; empty if none was kept.
    pub evidence: String,
}

/// How an asset stands with its review.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AssetReview {
    /// What is in force: the decision if there is one, or else the classifier's verdict.
    pub state: ReviewState,
    /// What the classifier found.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub classifier: Option<ClassifierReview>,
    /// What a person decided.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub decision: Option<ReviewDecision>,
}

/// The outcome of an asset's review.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum ReviewState {
    /// Viewers do not get it until it has passed.
    Held,
    /// Viewers get it.
    Passed,
    /// Viewers get it, and a person should look at it.
    Marked,
    /// Viewers do not get it.
    Blocked,
}

/// The run of the classifier whose verdict counts for an asset.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ClassifierReview {
    /// What it found.
    #[serde(flatten)]
    pub report: ReviewReport,
    /// The task that it was a step of.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub task: Option<String>,
    /// When it was recorded.
    pub at: Timestamp,
}

/// A person's decision about an asset.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ReviewDecision {
    /// What was decided.
    pub verdict: Verdict,
    /// Why.
    pub note: String,
    /// The API key that sent it.
    pub key: String,
    /// When it was recorded.
    pub at: Timestamp,
}

impl Verdict {
    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Pass => "pass",
            Self::Mark => "mark",
            Self::Block => "block",
        }
    }
}
