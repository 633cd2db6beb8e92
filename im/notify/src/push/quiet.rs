//! Quiet hours: weekly periods of civil time, as intervals of the log's time.

use std::ops::Range;

use jiff::{Timestamp, ToSpan as _, civil::Date, tz::TimeZone};
use proto::time::LogTime;
use state_chat::push::{QuietHours, QuietPeriod, Settings};

/// How many days before and after a time are searched for periods that join the present one.
const DAYS_AROUND: i32 = 7;

/// Whether it is within the user's quiet hours.
#[must_use]
pub fn is_quiet(settings: &Settings, now: LogTime) -> bool {
    intervals(&settings.quiet_hours, now, 1).iter().any(|interval| interval.contains(&now))
}

/// The quiet time around `now`, if it is quiet. Periods that touch or overlap are one.
pub(crate) fn interval(hours: &QuietHours, now: LogTime) -> Option<Range<LogTime>> {
    let around = |days| intervals(hours, now, days).into_iter().find(|one| one.contains(&now));
    let near = around(1)?;
    // Only periods that span days can reach beyond those that were looked at.
    if near.end.since(near.start).as_secs() < 20 * 3_600 { Some(near) } else { around(DAYS_AROUND) }
}

/// The joined periods that begin up to `days` before or after the day of `now`.
fn intervals(hours: &QuietHours, now: LogTime, days: i32) -> Vec<Range<LogTime>> {
    let Some((zone, today)) = local_date(hours, now) else { return Vec::new() };
    let dates = (-days..=days).filter_map(|offset| today.checked_add(offset.days()).ok());
    let zone = &zone;
    let on = |date| hours.periods.iter().filter_map(move |period| on_date(period, date, zone));
    let mut all: Vec<_> = dates.flat_map(on).collect();
    all.sort_by_key(|interval| interval.start);
    all.dedup_by(|later, earlier| {
        let touches = later.start <= earlier.end;
        if touches {
            earlier.end = earlier.end.max(later.end);
        }
        touches
    });
    all
}

fn local_date(hours: &QuietHours, now: LogTime) -> Option<(TimeZone, Date)> {
    hours.periods.first()?;
    let zone = TimeZone::get(&hours.time_zone).ok()?;
    let now = Timestamp::from_millisecond(i64::try_from(now.0).ok()?).ok()?;
    let date = zone.to_datetime(now).date();
    Some((zone, date))
}

fn on_date(period: &QuietPeriod, date: Date, zone: &TimeZone) -> Option<Range<LogTime>> {
    if period.days & (1 << date.weekday().to_monday_zero_offset()) == 0 {
        return None;
    }
    let last = if period.end > period.start { date } else { date.tomorrow().ok()? };
    Some(instant(date, period.start, zone)?..instant(last, period.end, zone)?)
}

/// A time that the clocks skip is as much later as they jump; one that they repeat is the first.
fn instant(date: Date, minutes: u16, zone: &TimeZone) -> Option<LogTime> {
    let civil = date.at(0, 0, 0, 0).checked_add(i64::from(minutes).minutes()).ok()?;
    u64::try_from(zone.to_timestamp(civil).ok()?.as_millisecond()).ok().map(LogTime)
}
