//! UTC date and time formatting.

use alloc::{format, string::String};
use core::fmt;

/// A moment, from milliseconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Utc {
    year: u64,
    month: u64,
    day: u64,
    /// Milliseconds since midnight.
    ms: u64,
}

impl Utc {
    /// From milliseconds since 1970.
    #[must_use]
    pub const fn from_unix_ms(unix_ms: u64) -> Self {
        // Days since 1 March of the year 0, in eras of 400 years: Howard Hinnant,
        // "chrono-compatible low-level date algorithms".
        let days = unix_ms / 86_400_000 + 719_468;
        let (era, day_of_era) = (days / 146_097, days % 146_097);
        let year_of_era =
            (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
        let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
        let month_from_march = (5 * day_of_year + 2) / 153;
        let day = day_of_year - (153 * month_from_march + 2) / 5 + 1;
        let month = if month_from_march < 10 { month_from_march + 3 } else { month_from_march - 9 };
        let year = year_of_era + era * 400 + if month <= 2 { 1 } else { 0 };
        Self { year, month, day, ms: unix_ms % 86_400_000 }
    }

    /// The months since January 1970.
    #[must_use]
    pub const fn months(self) -> u64 {
        (self.year - 1970) * 12 + self.month - 1
    }

    /// `20261217-055737`, as file names carry it.
    #[must_use]
    pub fn compact(self) -> String {
        let (hour, minute, second) = self.clock();
        let Self { year, month, day, .. } = self;
        format!("{year:04}{month:02}{day:02}-{hour:02}{minute:02}{second:02}")
    }

    /// `2026-12-17T055737`, as LiveKit's paths carry it.
    #[must_use]
    pub fn dashed(self) -> String {
        let (hour, minute, second) = self.clock();
        let Self { year, month, day, .. } = self;
        format!("{year:04}-{month:02}-{day:02}T{hour:02}{minute:02}{second:02}")
    }

    /// `20261217055737123`, with milliseconds.
    #[must_use]
    pub fn digits(self) -> String {
        format!("{self}").chars().filter(char::is_ascii_digit).collect()
    }

    const fn clock(self) -> (u64, u64, u64) {
        let seconds = self.ms / 1_000;
        (seconds / 3_600, seconds / 60 % 60, seconds % 60)
    }
}

/// `2026-12-17T05:57:37.123Z` (RFC 3339).
impl fmt::Display for Utc {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (hour, minute, second) = self.clock();
        let Self { year, month, day, ms } = self;
        let ms = ms % 1_000;
        write!(f, "{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{ms:03}Z")
    }
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString as _;

    use super::Utc;

    #[test]
    fn dates_are_those_of_the_calendar() {
        for (ms, text) in [
            (0, "1970-01-01T00:00:00.000Z"),
            (951_782_400_000, "2000-02-29T00:00:00.000Z"),
            (951_868_799_999, "2000-02-29T23:59:59.999Z"),
            (1_797_487_057_123, "2026-12-17T05:57:37.123Z"),
            (4_107_542_400_000, "2100-03-01T00:00:00.000Z"),
        ] {
            assert_eq!(Utc::from_unix_ms(ms).to_string(), text);
        }
        assert_eq!(Utc::from_unix_ms(951_868_799_999).compact(), "20000229-235959");
    }
}
