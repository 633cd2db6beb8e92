//! Times, lengths and colours, each read in the forms that people write.

use std::{borrow::Cow, fmt, str::FromStr, time::Duration};

use jiff::{civil, tz::TimeZone};
use proto::time::LogTime;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};
use serde_json::Value;

/// Larger Unix times are milliseconds: as seconds they would be after the year 5000.
const UNIX_SECONDS_MAX: u64 = 100_000_000_000;
/// The end of the year 9998, in milliseconds.
const UNIX_MS_MAX: u64 = 253_370_764_799_000;
/// The longest time in a video: a year.
const SECONDS_MAX: f64 = 366.0 * 86_400.0;

/// Milliseconds since the Unix epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Timestamp(pub u64);

/// A time in a video, or a duration. Finite, and not negative.
#[derive(Clone, Copy, Debug, Default, PartialEq, PartialOrd, Serialize)]
pub struct Seconds(pub f64);

/// A time in a video, absolute or as a share of its duration.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Position {
    /// From its start.
    At(Seconds),
    /// From 0 to 100.
    Percent(f64),
}

/// A length in a frame, absolute or as a share of its width or height.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Length {
    /// Pixels.
    Pixels(u32),
    /// From 0 to 100.
    Percent(f64),
}

/// Red, green and blue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Colour(pub [u8; 3]);

impl From<LogTime> for Timestamp {
    fn from(time: LogTime) -> Self {
        Self(time.0)
    }
}

impl From<Timestamp> for LogTime {
    fn from(time: Timestamp) -> Self {
        Self(time.0)
    }
}

impl Seconds {
    /// As a duration.
    #[must_use]
    pub fn duration(self) -> Duration {
        Duration::try_from_secs_f64(self.0).unwrap_or_default()
    }
}

impl Position {
    /// The time in a video of this duration.
    #[must_use]
    pub fn of(self, duration: Seconds) -> Seconds {
        match self {
            Self::At(time) => time,
            Self::Percent(share) => Seconds(duration.0 * share / 100.0),
        }
    }
}

impl Length {
    /// The pixels along a side of this many.
    #[must_use]
    #[expect(clippy::cast_possible_truncation, reason = "at most `side`")]
    pub fn of(self, side: u32) -> u32 {
        match self {
            Self::Pixels(pixels) => pixels,
            Self::Percent(share) => (f64::from(side) * share / 100.0).round() as u32,
        }
    }
}

impl Default for Length {
    fn default() -> Self {
        Self::Pixels(0)
    }
}

/// A text that is not in any form of its unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0} is expected")]
pub struct UnitError(&'static str);

/// Gives a unit its text form, which `$parse` reads from trimmed text in lower case.
macro_rules! unit {
    ($unit:ident, $parse:ident, $forms:literal) => {
        impl FromStr for $unit {
            type Err = UnitError;

            fn from_str(text: &str) -> Result<Self, UnitError> {
                $parse(&text.trim().to_ascii_lowercase()).ok_or(UnitError($forms))
            }
        }

        impl<'de> Deserialize<'de> for $unit {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                match Value::deserialize(deserializer)? {
                    Value::String(text) => text.parse(),
                    other => other.to_string().parse(),
                }
                .map_err(D::Error::custom)
            }
        }

        impl JsonSchema for $unit {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                stringify!($unit).into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!({ "type": ["string", "number"], "title": $forms })
            }
        }
    };
}

unit!(Timestamp, timestamp, "a time such as 2027-01-31T12:00:00Z, a date, or a Unix time");
unit!(Seconds, seconds, "a time of up to a year, such as 3.5, 3.5s, 500ms, 2min or 1:02:03");
unit!(Position, position, "a time such as 3.5s or 1:02:03, or a share up to 100%");
unit!(Length, length, "a length such as 10px, or a share up to 100%");
unit!(Colour, colour, "a colour such as #ff8800, white or black");

macro_rules! serialize_as_text {
    ($($unit:ident)*) => {$(
        impl Serialize for $unit {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }
    )*};
}

serialize_as_text!(Timestamp Position Length Colour);

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = i64::try_from(self.0).ok().map(jiff::Timestamp::from_millisecond);
        time.and_then(Result::ok).unwrap_or(jiff::Timestamp::MAX).fmt(f)
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::At(Seconds(time)) => write!(f, "{time}s"),
            Self::Percent(share) => write!(f, "{share}%"),
        }
    }
}

impl fmt::Display for Length {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pixels(pixels) => write!(f, "{pixels}px"),
            Self::Percent(share) => write!(f, "{share}%"),
        }
    }
}

impl fmt::Display for Colour {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [red, green, blue] = self.0;
        write!(f, "#{red:02x}{green:02x}{blue:02x}")
    }
}

/// A time without an offset is in UTC.
fn timestamp(text: &str) -> Option<Timestamp> {
    let ms = match text.parse::<u64>() {
        Ok(seconds) if seconds < UNIX_SECONDS_MAX => seconds * 1_000,
        Ok(ms) => ms,
        Err(_) => {
            let in_utc = || TimeZone::UTC.to_timestamp(text.parse::<civil::DateTime>()?);
            text.parse().or_else(|_| in_utc()).ok()?.as_millisecond().try_into().ok()?
        }
    };
    (ms <= UNIX_MS_MAX).then_some(Timestamp(ms))
}

fn seconds(text: &str) -> Option<Seconds> {
    let units = [("ms", 0.001), ("s", 1.0), ("min", 60.0), ("m", 60.0), ("h", 3_600.0)];
    let with_unit = |(unit, scale): (&str, f64)| Some(number(text.strip_suffix(unit)?)? * scale);
    let on_a_clock =
        || text.splitn(3, ':').try_fold(0.0, |sum, part| Some(sum * 60.0 + number(part)?));
    let seconds = units.into_iter().find_map(with_unit).or_else(on_a_clock)?;
    (seconds <= SECONDS_MAX).then_some(Seconds(seconds))
}

fn position(text: &str) -> Option<Position> {
    percent(text).map(Position::Percent).or_else(|| seconds(text).map(Position::At))
}

fn length(text: &str) -> Option<Length> {
    let pixels = || text.strip_suffix("px").unwrap_or(text).trim().parse().ok();
    percent(text).map(Length::Percent).or_else(|| pixels().map(Length::Pixels))
}

fn colour(text: &str) -> Option<Colour> {
    let digits = match text {
        "white" => "ffffff",
        "black" => "000000",
        _ => text.strip_prefix('#').or_else(|| text.strip_prefix("0x")).unwrap_or(text),
    };
    let is_hex = digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
    let [_, rgb @ ..] = u32::from_str_radix(digits, 16).ok()?.to_be_bytes();
    is_hex.then_some(Colour(rgb))
}

fn percent(text: &str) -> Option<f64> {
    number(text.strip_suffix('%')?).filter(|share| *share <= 100.0)
}

fn number(text: &str) -> Option<f64> {
    let number: f64 = text.trim().parse().ok()?;
    (number.is_finite() && number.is_sign_positive()).then_some(number)
}

#[cfg(test)]
mod tests {
    use super::{Colour, Length, Position, Seconds, Timestamp};

    #[test]
    fn a_point_in_time_is_read_in_every_usual_form() {
        let midnight = Timestamp(1_801_353_600_000);
        assert_eq!(midnight.to_string(), "2027-01-31T00:00:00Z");
        for text in ["2027-01-31", "2027-01-31T08:00:00+08:00", "1801353600", "1801353600000"] {
            assert_eq!(text.parse(), Ok(midnight), "{text}");
        }
        assert!("tomorrow".parse::<Timestamp>().is_err());
    }

    #[test]
    fn times_lengths_and_colours_are_read_with_their_units() {
        for text in ["90", "90s", "90000 MS", "1.5min", "1:30", "0:01:30.0"] {
            assert_eq!(text.parse(), Ok(Seconds(90.0)), "{text}");
        }
        for text in ["-1", "nan", "inf", "1e30", "1:2:3:4", ""] {
            assert!(text.parse::<Seconds>().is_err(), "{text}");
        }
        assert_eq!("10 %".parse::<Position>().unwrap().of(Seconds(50.0)), Seconds(5.0));
        assert_eq!(
            ["10px", "10", "5%"].map(|text| text.parse::<Length>().unwrap().of(200)),
            [10; 3]
        );
        assert!("101%".parse::<Length>().is_err());
        assert_eq!("0xFF8800".parse(), Ok(Colour([255, 136, 0])));
    }
}
