//! Times in requests and answers.

use media_model::{json, unit::Timestamp};
use proto::{time::LogTime, utc::Utc};
use serde_json::Value;

use crate::{Failure, table::field};

/// The length of `2018-11-29T19:00:00`.
const DATE_AND_TIME_BYTES: usize = 19;
/// How far Beijing is ahead of UTC, all year.
const BEIJING_OFFSET_MS: u64 = 8 * 3_600_000;

/// How a time is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Zone {
    /// `2018-11-29T19:00:00Z`. A request may also name another offset.
    Utc,
    /// `2018-11-30 03:00:00`, without an offset.
    Beijing,
}

impl Zone {
    pub(super) fn write(self, time: LogTime) -> String {
        let date_and_time = |unix_ms| {
            let mut text = Utc::from_unix_ms(unix_ms).to_string();
            text.truncate(DATE_AND_TIME_BYTES);
            text
        };
        match self {
            Self::Utc => format!("{}Z", date_and_time(time.0)),
            Self::Beijing => date_and_time(time.0 + BEIJING_OFFSET_MS).replace('T', " "),
        }
    }
}

/// The time in a field of a request, and how it is written.
pub(super) fn read(given: &Value, name: &str) -> Result<Option<(LogTime, Zone)>, Failure> {
    let invalid = || {
        let cause = "a time such as 2018-11-29T19:00:00Z or 2018-11-30 03:00:00 is expected";
        Failure::invalid(cause).within(name)
    };
    field::<String>(given, name)?.map(|text| parse(text.trim()).ok_or_else(invalid)).transpose()
}

fn parse(text: &str) -> Option<(LogTime, Zone)> {
    let after_seconds = text.get(DATE_AND_TIME_BYTES..)?;
    // This takes a time without an offset for UTC.
    let Timestamp(unix_ms) = json::read(&Value::from(text)).ok()?;

    if after_seconds.contains(['Z', 'z', '+', '-']) {
        Some((LogTime(unix_ms), Zone::Utc))
    } else {
        Some((LogTime(unix_ms.checked_sub(BEIJING_OFFSET_MS)?), Zone::Beijing))
    }
}
