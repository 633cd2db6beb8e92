//! Quality inspection: what is checked, and what is found.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::unit::Seconds;

/// What an inspection checks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Inspect {
    /// The groups whose checks are on; none: all.
    pub groups: Vec<CheckGroup>,
    /// Exceptions and other limits.
    pub checks: Vec<Check>,
    /// Whether only those in `checks` are on, and no group.
    pub only_listed: bool,
    /// Whether the report has the score alone.
    pub score_only: bool,
    /// Between the frames that are looked at; absent: 0.5 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interval: Option<Seconds>,
}

/// A group of checks.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum CheckGroup {
    /// Of the decoded video.
    Picture,
    /// Of the decoded audio.
    Audio,
    /// Of the container and its packets.
    Format,
}

/// The settings of one check.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Check {
    /// The fault that it finds, such as `SolidColorScreen`.
    pub name: String,
    /// Absent: on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
    /// Shorter faults are not reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duration_min: Option<Seconds>,
    /// In the check's own unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub threshold: Option<f64>,
}

/// The result of an inspection.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct InspectionReport {
    /// From 0 to 100: how much of the video has no fault.
    pub score: u8,
    /// Whether the input has no video.
    pub no_video: bool,
    /// Whether the input has no audio.
    pub no_audio: bool,
    /// In order of time; of too many, the most severe.
    pub findings: Vec<Finding>,
    /// How many more the report's file lists.
    pub findings_omitted: u32,
}

/// A fault in a video or a live stream.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Finding {
    /// Such as `SolidColorScreen` or `TimestampFallback`.
    pub name: String,
    /// Its group.
    pub group: CheckGroup,
    /// Of a format fault and of opposite phase, such as `TimeStampException`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub category: Option<String>,
    /// How bad it is.
    pub severity: Severity,
    /// From when.
    pub start: Seconds,
    /// Until when; absent: a live stream still has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end: Option<Seconds>,
    /// From 0 to 100.
    pub confidence: u8,
    /// Left, top, right and bottom, in pixels.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub area: Option<[u32; 4]>,
    /// What a QR code or barcode says, cut to 300 bytes. It is untrusted input.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// For people.
    pub description: String,
}

/// How bad a fault is.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Severity {
    /// Worth knowing.
    Info,
    /// Unusual.
    Notice,
    /// Viewers may notice it.
    Warning,
    /// Viewers notice it, or some players fail.
    Error,
    /// It does not play.
    Fatal,
}
