//! Validation of client timestamps, in milliseconds since 1970.
//!
//! A value in another unit would lie in the distant past or future, and the request would succeed
//! without effect. It is rejected with an error that names the unit.

use std::ops::RangeInclusive;

use proto::time::LogTime;

use crate::Error;

/// March 1973 in milliseconds, and the year 5138 in seconds.
const MILLIS_FROM: u64 = 100_000_000_000;
/// 1973 to 5138 in seconds.
const SECONDS_FROM: u64 = 100_000_000;
/// 2001 to 2128 in microseconds and in nanoseconds. Numbers between and above stand for ever in
/// several languages.
const MICROS: RangeInclusive<u64> = 1_000_000_000_000_000..=4_999_999_999_999_999;
const NANOS: RangeInclusive<u64> = 1_000_000_000_000_000_000..=4_999_999_999_999_999_999;

/// A moment; 0 where the field says what it stands for.
///
/// # Errors
/// It is not in milliseconds.
pub fn timestamp(field: &str, ms: u64) -> Result<LogTime, Error> {
    let unit = match ms {
        0 => return Ok(LogTime(0)),
        SECONDS_FROM..MILLIS_FROM => "in seconds",
        1..SECONDS_FROM => "a duration",
        _ if MICROS.contains(&ms) => "in microseconds",
        _ if NANOS.contains(&ms) => "in nanoseconds",
        _ => return Ok(LogTime(ms)),
    };
    let cause = format!("{ms} seems to be {unit}; times are milliseconds since 1970");
    Err(Error::field(field, cause))
}

#[cfg(test)]
mod tests {
    use super::{LogTime, timestamp};

    #[test]
    fn a_time_in_another_unit_is_named_and_not_taken() {
        for (ms, unit) in [
            (1_800_000_000, "in seconds"),
            (3_600_000, "a duration"),
            (1_800_000_000_000_000, "microseconds"),
            (1_800_000_000_000_000_000, "nanoseconds"),
        ] {
            let refused = timestamp("until", ms).unwrap_err().to_string();
            assert!(refused.contains("until: ") && refused.contains(unit), "{refused}");
        }
        // Never, now, the year 9999, and the largest numbers of JavaScript, Java and protobuf.
        let largest = (1 << 53) - 1;
        for ms in
            [0, 1_800_000_000_000, 253_402_300_799_999, largest, i64::MAX.unsigned_abs(), u64::MAX]
        {
            assert_eq!(timestamp("until", ms), Ok(LogTime(ms)));
        }
    }
}
