//! The component `VTIMEZONE` (RFC 5545, section 3.6.5), in the form that Outlook keeps.
//!
//! Outlook reduces a zone to one `STANDARD` and one `DAYLIGHT` part, each on a weekday of a month
//! in every year (MS-STANOICAL 2.2.47). A zone whose clocks change that way gets those two parts.
//! Any other, such as Morocco's, gets a part for each change, which is exact in other calendars.

use jiff::{
    SignedDuration, Timestamp,
    civil::{Date, DateTime},
    tz::{Offset, TimeZone},
};

use super::date_time;
use crate::schedule::LocalSchedule;

/// For how long a file has to be right. In twelve years a date falls on every weekday.
const YEARS_AHEAD: u8 = 12;
const YEAR: SignedDuration = SignedDuration::from_hours(366 * 24);
const LAST_OF_MONTH: i8 = -1;

/// The lines of the component, which covers the schedule's first meeting and the coming ones.
pub(super) fn lines(schedule: &LocalSchedule, now: Timestamp) -> Vec<String> {
    let zone = &schedule.zone;
    let first = schedule.start_in_week(0).unwrap_or(now);
    let (next, ahead) = if schedule.is_weekly {
        (first.max(now), YEAR * i32::from(YEARS_AHEAD))
    } else {
        (first, SignedDuration::from_mins(schedule.duration_minutes.into()))
    };
    let parts = yearly_parts(zone, next, schedule.start.year() - 1)
        .unwrap_or_else(|| listed_parts(zone, first, next.checked_add(ahead).unwrap_or(next)));

    let mut lines = vec!["BEGIN:VTIMEZONE".to_owned(), format!("TZID:{}", schedule.zone_name())];
    lines.extend(parts);
    lines.push("END:VTIMEZONE".to_owned());
    lines
}

/// Two parts that begin in `first_year`, if they give the offset at `from` and all later changes.
fn yearly_parts(zone: &TimeZone, from: Timestamp, first_year: i16) -> Option<Vec<String>> {
    let before_last = zone.preceding(from).nth(1)?.timestamp();
    let count = 2 * usize::from(YEARS_AHEAD);
    let changes: Vec<ClockChange> = changes_after(zone, before_last).take(count).collect();
    if changes.len() < count {
        return None;
    }

    let mut parts = Vec::new();
    for season in 0..2 {
        let change = changes.get(season)?;
        let holds = |nth: &i8| {
            let mut by_year = changes.iter().skip(season).step_by(2).zip(change.local.year()..);
            by_year.all(|(actual, year)| change.in_year(year, *nth) == Some(*actual))
        };
        let nth = [LAST_OF_MONTH, 1, 2, 3, 4].into_iter().find(holds)?;
        parts.extend(change.in_year(first_year, nth)?.part(Some(nth)));
    }
    Some(parts)
}

fn listed_parts(zone: &TimeZone, first: Timestamp, until: Timestamp) -> Vec<String> {
    let from = first.checked_sub(SignedDuration::from_hours(48)).unwrap_or(first);
    let offset = zone.to_offset(from);
    let initial = ClockChange { local: offset.to_datetime(from), before: offset, after: offset };

    let later = changes_after(zone, from)
        .take_while(|change| change.local <= change.before.to_datetime(until));
    [initial].into_iter().chain(later).flat_map(|change| change.part(None)).collect()
}

fn changes_after(zone: &TimeZone, from: Timestamp) -> impl Iterator<Item = ClockChange> {
    zone.following(from).scan(zone.to_offset(from), |offset, transition| {
        let after = transition.offset();
        let before = std::mem::replace(offset, after);
        Some(ClockChange { local: before.to_datetime(transition.timestamp()), before, after })
    })
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct ClockChange {
    /// What the clocks show just before they change.
    local: DateTime,
    before: Offset,
    after: Offset,
}

impl ClockChange {
    /// The same change in another year, on the `nth` such weekday of its month.
    fn in_year(self, year: i16, nth: i8) -> Option<Self> {
        let month = Date::new(year, self.local.month(), 1).ok()?;
        let date = month.nth_weekday_of_month(nth, self.local.weekday()).ok()?;
        Some(Self { local: date.to_datetime(self.local.time()), ..self })
    }

    /// With `yearly_nth`, the part recurs on that one of its month's such weekdays.
    fn part(self, yearly_nth: Option<i8>) -> Vec<String> {
        // By the offsets, because the database calls Ireland's winter its daylight saving time.
        let kind = if self.after > self.before { "DAYLIGHT" } else { "STANDARD" };
        let mut lines = vec![
            format!("BEGIN:{kind}"),
            format!("DTSTART:{}", date_time(self.local)),
            format!("TZOFFSETFROM:{}", utc_offset(self.before)),
            format!("TZOFFSETTO:{}", utc_offset(self.after)),
        ];
        if let Some(nth) = yearly_nth {
            let weekday = self.local.strftime("%^a").to_string();
            let month = self.local.month();
            lines.push(format!("RRULE:FREQ=YEARLY;BYDAY={nth}{weekday:.2};BYMONTH={month}"));
        }
        lines.push(format!("END:{kind}"));
        lines
    }
}

/// As `+0530` (section 3.3.14).
fn utc_offset(offset: Offset) -> String {
    let sign = if offset.is_negative() { '-' } else { '+' };
    let minutes = offset.seconds().unsigned_abs() / 60;
    format!("{sign}{:02}{:02}", minutes / 60, minutes % 60)
}

#[cfg(test)]
mod tests {
    use crate::schedule::{LocalSchedule, tests::weekly};

    /// The values of the parts' lines, for a meeting in July.
    fn parts(zone: &str, is_weekly: bool) -> String {
        let schedule = LocalSchedule { is_weekly, ..weekly("2027-07-06T09:00", zone).unwrap() };
        let lines = super::lines(&schedule, "2027-01-01T00:00:00Z".parse().unwrap());
        let fields = lines.iter().skip(2).filter_map(|line| line.split_once(':'));
        let values = fields.filter(|(name, _)| *name != "END").map(|(_, value)| value);
        values.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_zone_with_summer_time_has_two_yearly_parts() {
        for (zone, expected) in [
            (
                "Europe/Dublin",
                "DAYLIGHT 20260329T010000 +0000 +0100 FREQ=YEARLY;BYDAY=-1SU;BYMONTH=3 \
                 STANDARD 20261025T020000 +0100 +0000 FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10",
            ),
            (
                "America/St_Johns",
                "DAYLIGHT 20260308T020000 -0330 -0230 FREQ=YEARLY;BYDAY=2SU;BYMONTH=3 \
                 STANDARD 20261101T020000 -0230 -0330 FREQ=YEARLY;BYDAY=1SU;BYMONTH=11",
            ),
            (
                "Australia/Sydney",
                "STANDARD 20260405T030000 +1100 +1000 FREQ=YEARLY;BYDAY=1SU;BYMONTH=4 \
                 DAYLIGHT 20261004T020000 +1000 +1100 FREQ=YEARLY;BYDAY=1SU;BYMONTH=10",
            ),
        ] {
            assert_eq!([parts(zone, true), parts(zone, false)], [expected; 2], "{zone}");
        }
    }

    #[test]
    fn any_other_zone_begins_with_standard_time_and_lists_its_changes() {
        assert_eq!(parts("Asia/Kolkata", true), "STANDARD 20270704T090000 +0530 +0530");

        // Summer begins there on the Friday before the last Sunday of March.
        let initial = "STANDARD 20270704T090000 +0300 +0300";
        let changes = "STANDARD 20271031T020000 +0300 +0200 DAYLIGHT 20280324T020000 +0200 +0300";
        assert_eq!(parts("Asia/Jerusalem", false), initial);
        assert!(
            parts("Asia/Jerusalem", true).starts_with(&format!("{initial} {changes} STANDARD"))
        );
    }
}
