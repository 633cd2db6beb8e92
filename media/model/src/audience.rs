//! What the viewers of a live stream did, along the time line of its recording.

use serde::{Deserialize, Serialize};

use crate::unit::Seconds;

/// The name of the recording's file with the role `report` that holds an [`AudienceTimeline`].
pub const AUDIENCE_FILE: &str = "audience.json";

/// Counts for each interval from the start of a recording. Absent intervals at the end are zero.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct AudienceTimeline {
    /// The length of an interval.
    pub interval: Seconds,
    pub likes: Vec<u32>,
    /// The chat messages.
    pub messages: Vec<u32>,
}
