//! Times as days and as text, in UTC.

use alloc::{format, string::String};

use proto::{time::LogTime, utc::Utc};

const DAY_MS: u64 = 86_400_000;

/// The days since 1970 in UTC.
#[must_use]
pub fn day_of(time: LogTime) -> u32 {
    u32::try_from(time.0 / DAY_MS).unwrap_or(u32::MAX)
}

/// When a day since 1970 begins.
#[must_use]
pub fn start_of_day(day: u32) -> LogTime {
    LogTime(u64::from(day) * DAY_MS)
}

/// The months since 1970 in UTC.
#[must_use]
pub fn month_of(time: LogTime) -> u32 {
    u32::try_from(Utc::from_unix_ms(time.0).months()).unwrap_or(u32::MAX)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_written_in_utc() {
        let times = [0, 951_825_599_990, 1_801_353_600_000].map(|ms| rfc3339(LogTime(ms)));
        assert_eq!(
            times,
            ["1970-01-01T00:00:00Z", "2000-02-29T11:59:59.99Z", "2027-01-31T00:00:00Z"]
        );
    }
}
