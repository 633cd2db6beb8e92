//! When the meetings of a room take place, in its own time zone. Pure.

use std::ops::RangeInclusive;

use cluster_http::Error;
use jiff::{SignedDuration, Span, Timestamp, civil::DateTime, tz::TimeZone};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_calls::owned_rooms::Schedule;

const MINUTES: RangeInclusive<u32> = 1..=24 * 60;
const YEARS: RangeInclusive<i16> = 2000..=2200;
const WEEK_S: i64 = 7 * 86_400;

/// When a room's meetings take place. The room and its link work at any other time too.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RoomSchedule {
    /// The first meeting's date and time in `timeZone`, as `2027-01-05T09:00`.
    start: String,
    /// From 1 to 1440.
    duration_minutes: u32,
    /// Such as `Europe/Berlin`.
    time_zone: String,
    /// Whether it is repeated every week, at the same local time.
    #[serde(default)]
    weekly: bool,
}

impl From<Schedule> for RoomSchedule {
    fn from(Schedule { start, duration_minutes, time_zone, is_weekly }: Schedule) -> Self {
        Self { start, duration_minutes, time_zone, weekly: is_weekly }
    }
}

impl From<RoomSchedule> for Schedule {
    fn from(RoomSchedule { start, duration_minutes, time_zone, weekly }: RoomSchedule) -> Self {
        Self { start, duration_minutes, time_zone, is_weekly: weekly }
    }
}

/// A schedule whose texts were understood.
#[derive(Debug)]
pub(crate) struct LocalSchedule {
    pub(crate) start: DateTime,
    pub(crate) duration_minutes: u32,
    pub(crate) zone: TimeZone,
    pub(crate) is_weekly: bool,
}

impl LocalSchedule {
    /// Reads a schedule, and names the field that is wrong.
    pub(crate) fn read(schedule: &Schedule) -> Result<Self, Error> {
        let Schedule { start, duration_minutes, time_zone, is_weekly } = schedule;
        let zone = TimeZone::get(time_zone.trim()).ok().filter(|zone| zone.iana_name().is_some());
        let zone = zone
            .ok_or_else(|| Error::field("timeZone", "a name such as Europe/Berlin is expected"))?;
        if !MINUTES.contains(duration_minutes) {
            return Err(Error::field("durationMinutes", "1 to 1440 are allowed"));
        }

        // Other parsers would take a date alone for midnight, and drop an offset without a word.
        let text = start.trim().replacen(' ', "T", 1);
        let formats = ["%Y-%m-%dT%H:%M", "%Y-%m-%dT%H:%M:00"];
        let start = formats.into_iter().find_map(|format| DateTime::strptime(format, &text).ok());
        let cause = "a local time such as 2027-01-05T09:00 is expected, without an offset";
        let start = start.ok_or_else(|| Error::field("start", cause))?;
        if !YEARS.contains(&start.year()) {
            return Err(Error::field("start", "the years 2000 to 2200 are allowed"));
        }
        Ok(Self { start, duration_minutes: *duration_minutes, zone, is_weekly: *is_weekly })
    }

    pub(crate) fn to_row(&self) -> Schedule {
        Schedule {
            start: self.start.strftime("%Y-%m-%dT%H:%M").to_string(),
            duration_minutes: self.duration_minutes,
            time_zone: self.zone_name().to_owned(),
            is_weekly: self.is_weekly,
        }
    }

    pub(crate) fn zone_name(&self) -> &str {
        self.zone.iana_name().unwrap_or("UTC")
    }

    /// The start of the meeting so many weeks after the first.
    pub(crate) fn start_in_week(&self, week: i64) -> Option<Timestamp> {
        let local = self.start.checked_add(Span::new().try_weeks(week).ok()?).ok()?;
        self.zone.to_timestamp(local).ok()
    }

    /// The start of the first meeting that has not ended.
    pub(crate) fn next_start(&self, now: Timestamp) -> Option<Timestamp> {
        let weeks_since = now.duration_since(self.start_in_week(0)?).as_secs() / WEEK_S;
        // A change of the clocks can move a meeting into the week before or after.
        let weeks =
            if self.is_weekly { (weeks_since - 1).max(0)..weeks_since.max(0) + 3 } else { 0..1 };
        let duration = SignedDuration::from_mins(self.duration_minutes.into());
        let mut starts = weeks.filter_map(|week| self.start_in_week(week));
        starts.find(|start| now.duration_since(*start) < duration)
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::{Error, LocalSchedule, Schedule};

    pub(crate) fn weekly(start: &str, time_zone: &str) -> Result<LocalSchedule, Error> {
        let start = start.to_owned();
        let time_zone = time_zone.to_owned();
        LocalSchedule::read(&Schedule { start, duration_minutes: 45, time_zone, is_weekly: true })
    }

    #[test]
    fn a_weekly_meeting_keeps_its_local_time_when_the_clocks_change() {
        let mut schedule = weekly("2027-03-23T09:00", "Europe/Berlin").unwrap();
        for (now, next) in [
            ("2020-01-01T00:00:00Z", "2027-03-23T08:00:00Z"),
            ("2027-03-23T08:44:59Z", "2027-03-23T08:00:00Z"),
            ("2027-03-23T08:45:00Z", "2027-03-30T07:00:00Z"),
            ("2027-03-30T07:50:00Z", "2027-04-06T07:00:00Z"),
            ("2027-11-02T07:50:00Z", "2027-11-02T08:00:00Z"),
        ] {
            assert_eq!(schedule.next_start(now.parse().unwrap()), next.parse().ok(), "{now}");
        }
        schedule.is_weekly = false;
        assert_eq!(schedule.next_start("2027-03-23T08:45:00Z".parse().unwrap()), None);
    }

    #[test]
    fn a_schedule_is_read_as_people_write_it_or_refused_by_its_field() {
        for start in ["2027-01-05T09:00", " 2027-01-05 09:00", "2027-01-05T09:00:00"] {
            let row = weekly(start, "europe/berlin").unwrap().to_row();
            assert_eq!([row.start, row.time_zone], ["2027-01-05T09:00", "Europe/Berlin"]);
        }
        for (start, zone, field) in [
            ("2027-01-05", "UTC", "start"),
            ("2027-01-05T09:00Z", "UTC", "start"),
            ("2027-01-05T09:00+02:00", "UTC", "start"),
            ("2027-02-30T09:00", "UTC", "start"),
            ("0027-01-05T09:00", "UTC", "start"),
            ("2027-01-05T09:00", "Berlin", "timeZone"),
            ("2027-01-05T09:00", "Etc/Unknown", "timeZone"),
        ] {
            let refusal = weekly(start, zone).unwrap_err().to_string();
            assert!(refusal.contains(field), "{start} {zone}: {refusal}");
        }
    }
}
