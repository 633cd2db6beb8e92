//! An asset in the API's form, which answers and events share.

use alloc::{format, string::String};

use proto::time::LogTime;
use serde_json::{Value, json};

use super::{Asset, Stage};

impl Stage {
    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Uploading => "uploading",
            Self::Preparing => "preparing",
            Self::Ready => "ready",
            Self::Failed => "failed",
        }
    }
}

impl Asset {
    /// As the API shows it. Absent values are left out.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let (about, details) = (&self.about, &self.about.details);
        let parsed = |text: &Option<String>| serde_json::from_str::<Value>(text.as_ref()?).ok();
        let mut json = json!({
            "id": self.id,
            "state": self.stage.name(),
            "source": about.source,
            "stream": (!about.stream.is_empty()).then_some(&about.stream),
            "name": details.name,
            "description": details.description,
            "category": details.category,
            "tags": details.tags,
            "context": details.context,
            "cover": self.cover,
            "info": parsed(&self.info),
            "bytes": self.bytes,
            "fault": parsed(&self.fault),
            "review": self.review.to_json(),
            "orchestration": about.orchestration,
            "taskContext": about.task_context,
            "createdAt": rfc3339(self.created_at),
            "expiresAt": details.expires_at.map(rfc3339),
            "version": self.version,
        });
        if let Some(fields) = json.as_object_mut() {
            fields.retain(|_, value| !value.is_null());
        }
        json
    }
}

/// A time as RFC 3339 writes it: in UTC, without trailing zeros in the fraction.
#[must_use]
pub fn rfc3339(LogTime(ms): LogTime) -> String {
    let (seconds, days) = (ms / 1_000, ms / 86_400_000);
    // Years that begin in March end with their leap day, and repeat every 146 097 days.
    let (cycle, day) = ((days + 719_468) / 146_097, (days + 719_468) % 146_097);
    let year = (day - day / 1_460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (365 * year + year / 4 - year / 100);
    let month = (5 * day + 2) / 153;
    let (day, year) = (day - (153 * month + 2) / 5 + 1, cycle * 400 + year + month / 10);
    let (hour, minute, second) = (seconds / 3_600 % 24, seconds / 60 % 60, seconds % 60);
    let (month, fraction) = ((month + 2) % 12 + 1, format!(".{:03}", ms % 1_000));
    let fraction = fraction.trim_end_matches(['0', '.']);
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}{fraction}Z")
}
