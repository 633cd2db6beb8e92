//! The hours in which marketing may leave.

use std::{ops::Range, time::Duration};

use jiff::{Timestamp, tz::TimeZone};
use proto::time::LogTime;
use state_chat::sms::Country;

use crate::sms::country;

/// Every time zone's hours begin at a multiple of this.
const STEP_MS: u64 = 15 * 60 * 1000;
/// A day, and an hour that a change of clocks may add.
const SEARCHED: Duration = Duration::from_hours(25);

/// Hours of the local day.
#[derive(Clone, Debug)]
pub(crate) struct Hours(Range<u8>);

impl Hours {
    pub(crate) fn new([from, until]: [u8; 2]) -> Option<Self> {
        (from < until && until <= 24).then_some(Self(from..until))
    }

    /// The first moment from `at` on that is within the hours in all of a country. If it is too
    /// wide for that, its westernmost zone decides.
    pub(crate) fn next_opening(&self, country: Country, at: LogTime) -> LogTime {
        let names = country::time_zones(country);
        let zones: Vec<TimeZone> = names.filter_map(|name| TimeZone::get(name).ok()).collect();
        let in_one = || self.first_in(zones.get(..1)?, at);
        self.first_in(&zones, at).or_else(in_one).unwrap_or(at)
    }

    fn first_in(&self, zones: &[TimeZone], from: LogTime) -> Option<LogTime> {
        let steps = (from.0 / STEP_MS + 1..).map(|step| LogTime(step * STEP_MS));
        let mut moments = [from].into_iter().chain(steps).take_while(|at| *at <= from + SEARCHED);
        moments.find(|at| zones.iter().all(|zone| self.contains(zone, *at)))
    }

    fn contains(&self, zone: &TimeZone, at: LogTime) -> bool {
        let hour = |at| zone.to_datetime(at).hour().cast_unsigned();
        timestamp(at).is_some_and(|at| self.0.contains(&hour(at)))
    }
}

pub(crate) fn timestamp(at: LogTime) -> Option<Timestamp> {
    Timestamp::from_millisecond(at.0.try_into().ok()?).ok()
}

#[cfg(test)]
mod tests {
    use proto::time::LogTime;
    use state_chat::sms::Country;

    use super::{Hours, timestamp};

    fn opening(hours: [u8; 2], country: &[u8; 2], at: &str) -> String {
        let at = LogTime(at.parse::<jiff::Timestamp>().unwrap().as_millisecond().cast_unsigned());
        let opening = Hours::new(hours).unwrap().next_opening(Country(*country), at);
        timestamp(opening).unwrap().to_string()
    }

    #[test]
    fn marketing_waits_for_the_morning_of_its_country() {
        assert_eq!(opening([9, 20], b"DE", "2027-01-10T12:34:56Z"), "2027-01-10T12:34:56Z");
        assert_eq!(opening([9, 20], b"DE", "2027-01-10T19:00:00Z"), "2027-01-11T08:00:00Z");
        assert_eq!(opening([9, 20], b"DE", "2027-03-27T19:00:00Z"), "2027-03-28T07:00:00Z");
        assert_eq!(opening([9, 20], b"NP", "2027-01-10T00:00:00Z"), "2027-01-10T03:15:00Z");
    }

    #[test]
    fn a_wide_country_is_open_only_while_all_of_it_is() {
        assert_eq!(opening([9, 20], b"US", "2027-01-10T15:00:00Z"), "2027-01-10T19:00:00Z");
        assert_eq!(opening([9, 20], b"US", "2027-01-11T01:00:00Z"), "2027-01-11T19:00:00Z");
        assert_eq!(opening([10, 12], b"RU", "2027-01-10T00:00:00Z"), "2027-01-10T08:00:00Z");
    }
}
