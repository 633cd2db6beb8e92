//! A room's schedule as an iCalendar file (RFC 5545). Pure.

mod time_zone;

use jiff::{Timestamp, civil::DateTime, tz::Offset};

use crate::schedule::LocalSchedule;

/// The longest line, without its end (section 3.1).
const LINE_BYTES_MAX: usize = 75;

/// The one event of a file.
pub(crate) struct CalendarEvent<'a> {
    /// It never changes, so that a calendar replaces the event of an earlier file.
    pub(crate) uid: &'a str,
    /// It rises with every change.
    pub(crate) sequence: u32,
    pub(crate) title: &'a str,
    /// The short link.
    pub(crate) url: &'a str,
    pub(crate) schedule: &'a LocalSchedule,
}

impl CalendarEvent<'_> {
    /// The whole file, made at `now`.
    pub(crate) fn to_file(&self, now: Timestamp) -> String {
        let Self { uid, sequence, title, url, schedule } = self;
        let head = ["BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Stoa//Meetings//EN"];
        let mut lines: Vec<String> = head.map(str::to_owned).into();
        lines.extend(time_zone::lines(schedule, now));

        lines.extend([
            "BEGIN:VEVENT".to_owned(),
            format!("UID:{uid}"),
            format!("DTSTAMP:{}Z", date_time(Offset::UTC.to_datetime(now))),
            format!("SEQUENCE:{sequence}"),
            format!("DTSTART;TZID={}:{}", schedule.zone_name(), date_time(schedule.start)),
            format!("DURATION:PT{}M", schedule.duration_minutes),
            format!("SUMMARY:{}", escaped(title)),
            format!("LOCATION:{}", escaped(url)),
            format!("DESCRIPTION:{}", escaped(url)),
            format!("URL:{url}"),
        ]);
        lines.extend(schedule.is_weekly.then(|| "RRULE:FREQ=WEEKLY".to_owned()));
        lines.extend(["END:VEVENT", "END:VCALENDAR"].map(str::to_owned));
        lines.iter().map(|line| folded(line)).collect()
    }
}

fn date_time(local: DateTime) -> String {
    local.strftime("%Y%m%dT%H%M%S").to_string()
}

/// A value of the type `TEXT` (section 3.3.11).
fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace(';', "\\;").replace(',', "\\,").replace('\n', "\\n")
}

/// A content line with its end, broken between characters (section 3.1).
fn folded(line: &str) -> String {
    let mut text = String::new();
    let mut line_bytes = 0;
    for letter in line.chars() {
        if line_bytes + letter.len_utf8() > LINE_BYTES_MAX {
            text.push_str("\r\n ");
            line_bytes = 1;
        }
        text.push(letter);
        line_bytes += letter.len_utf8();
    }
    text + "\r\n"
}

#[cfg(test)]
mod tests {
    use super::{CalendarEvent, LINE_BYTES_MAX};
    use crate::schedule::tests::weekly;

    fn file(title: &str, zone: &str) -> String {
        let schedule = weekly("2027-03-23T09:00", zone).unwrap();
        let url = "https://example.org/m/abc-defg-hjk";
        let event = CalendarEvent { uid: "room", sequence: 3, title, url, schedule: &schedule };
        event.to_file("2027-01-01T00:00:00Z".parse().unwrap())
    }

    #[test]
    fn a_title_is_escaped_and_folded_between_its_characters() {
        let file = file(&format!("a;b,c\\d {}", "四年级".repeat(20)), "UTC");
        assert!(file.split("\r\n").all(|line| line.len() <= LINE_BYTES_MAX));
        let summary = format!("\r\nSUMMARY:a\\;b\\,c\\\\d {}\r\n", "四年级".repeat(20));
        assert!(file.replace("\r\n ", "").contains(&summary), "{file}");
    }

    #[test]
    fn a_weekly_meeting_is_in_local_time_with_the_changes_of_its_clocks() {
        let file = file("Maths", "America/St_Johns");
        for lines in [
            "DTSTART;TZID=America/St_Johns:20270323T090000\r\nDURATION:PT45M",
            "RRULE:FREQ=WEEKLY",
            "TZID:America/St_Johns\r\nBEGIN:DAYLIGHT\r\nDTSTART:20260308T020000",
        ] {
            assert!(file.contains(lines), "{lines} in {file}");
        }
    }
}
