//! Validation of the times and durations in requests of chat.

use std::time::Duration;

use cluster_http::Error;
pub use platform_http::protojson::time::timestamp;
use proto::time::LogTime;

/// Clocks may differ by so much.
const AHEAD_MAX: Duration = Duration::from_secs(10);
/// Shortest time that anything is done for.
const LASTS_MIN: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_mins(1);

/// A moment that has passed; 0: not known.
///
/// # Errors
/// It is not in milliseconds, or lies in the future.
pub fn past(field: &str, ms: u64, now: LogTime) -> Result<LogTime, Error> {
    let at = timestamp(field, ms)?;
    if at > now + AHEAD_MAX {
        return Err(Error::field(field, format!("{ms} is in the future; it is {} now", now.0)));
    }
    Ok(at)
}

/// How long something lasts; 0 where the field says what it stands for.
///
/// # Errors
/// It is implausible as a length of time.
pub fn duration(field: &str, ms: u64) -> Result<Duration, Error> {
    let time = Duration::from_millis(ms);
    if ms > 0 && time < LASTS_MIN {
        let cause = format!("{ms} milliseconds are less than a second");
        return Err(Error::field(field, cause));
    }
    Ok(time)
}

/// How long messages are kept. What is older goes at once and for good, so that days in seconds
/// must not pass for milliseconds: those never come to whole minutes but for every 25th.
pub(crate) fn retention(field: &str, ms: u64) -> Result<Duration, Error> {
    let time = Duration::from_millis(ms);
    let is_whole = time.as_millis().is_multiple_of(MINUTE.as_millis());
    if time < MINUTE || (time < Duration::from_hours(24) && !is_whole) {
        let cause = format!(
            "{ms} milliseconds are less than a minute, or less than a day and no whole minutes"
        );
        return Err(Error::field(field, cause));
    }
    Ok(time)
}

/// A day as `YYYYMMDD`; 0: none. Month and day may be 0 where they are not known.
pub(crate) fn day(field: &str, number: u32) -> Result<u32, Error> {
    let (year, month, day) = (number / 10_000, number / 100 % 100, number % 100);
    let is_leap = year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400));
    let days = match month {
        2 if is_leap || year == 0 => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    };
    if year > 9_999 || month > 12 || day > days {
        return Err(Error::field(field, format!("{number} is not a date in the form YYYYMMDD")));
    }
    Ok(number)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use proto::time::LogTime;

    use super::{day, duration, past, retention};

    const NOW: LogTime = LogTime(1_800_000_000_000);

    #[test]
    fn what_was_does_not_lie_ahead() {
        assert_eq!(past("at", NOW.0 + 2_000, NOW), Ok(LogTime(NOW.0 + 2_000)));
        assert!(past("at", NOW.0 + 60_000, NOW).unwrap_err().to_string().contains("future"));
    }

    #[test]
    fn a_number_of_seconds_is_no_time_to_keep_messages_for() {
        for days in [1, 7, 30, 90, 180, 365] {
            assert!(retention("retentionMs", days * 86_400).is_err(), "{days} days in seconds");
            let time = Duration::from_hours(24 * days);
            assert_eq!(retention("retentionMs", days * 86_400_000), Ok(time));
        }
        for minutes in [1, 5, 60] {
            let time = Duration::from_mins(minutes);
            assert_eq!(retention("retentionMs", 60_000 * minutes), Ok(time));
        }
        assert!(duration("ttlMs", 60).is_err());
        assert_eq!(duration("ttlMs", 1_000), Ok(Duration::from_secs(1)));
    }

    #[test]
    fn a_birthday_is_a_day() {
        for good in [0, 19_901_231, 20_000_229, 19_900_000, 512] {
            assert_eq!(day("birthday", good), Ok(good));
        }
        for bad in [20_261_399, 20_260_431, 19_000_229, 631_152_000] {
            assert!(day("birthday", bad).is_err(), "{bad}");
        }
    }
}
