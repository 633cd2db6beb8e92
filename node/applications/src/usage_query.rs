//! The query of `GET /v1/usage`.

use std::collections::BTreeMap;

use cluster_http::Error;
use jiff::civil::{Date, date};
use proto::time::LogTime;
use state_machine::{
    dates::{day_of, month_of, start_of_day},
    usage_table::{DAYS_MAX, Period},
};

/// The names of its parameters.
pub(crate) const PARAMETERS: &[&str] = &["from", "to", "by", "application", "format"];

/// A checked query.
pub(crate) struct UsageQuery {
    /// In the order of time. None is in the future.
    pub(crate) periods: Vec<Period>,
    /// `None`: all that the caller may see.
    pub(crate) application: Option<String>,
    pub(crate) is_csv: bool,
}

impl UsageQuery {
    /// Reads the parameters. Empty ones, as forms send them, count as absent.
    pub(crate) fn parse(
        parameters: &BTreeMap<String, String>,
        accepts_csv: bool,
        now: LogTime,
    ) -> Result<Self, Error> {
        let given = |name: &str| {
            parameters.get(name).map(|text| text.trim()).filter(|text| !text.is_empty())
        };
        let today = day_of(now);
        let month_of_day = |day: u32| month_of(start_of_day(day));

        let to =
            given("to").map_or(Ok(today), |text| day_number("to", text, Date::last_of_month))?;
        let last = to.min(today);
        let from = match given("from") {
            Some(text) => day_number("from", text, Date::first_of_month)?,
            None => (last.saturating_sub(30)..last)
                .find(|day| month_of_day(*day) == month_of_day(last))
                .unwrap_or(last),
        };
        if from > to {
            return Err(Error::field(
                "from",
                "this is after to, which is today unless it is given",
            ));
        }
        if from.saturating_add(DAYS_MAX) < today {
            return Err(Error::field("from", format!("usage is kept for {DAYS_MAX} days")));
        }

        let periods = match given("by") {
            None | Some("day") => (from..=last).map(Period::Day).collect(),
            Some("month") => (month_of_day(from)..=month_of_day(last)).map(Period::Month).collect(),
            Some(_) => return Err(Error::field("by", "this is neither day nor month")),
        };
        let is_csv = match given("format") {
            None => accepts_csv,
            Some("json") => false,
            Some("csv") => true,
            Some(_) => return Err(Error::field("format", "this is neither json nor csv")),
        };
        Ok(Self { periods, application: given("application").map(str::to_owned), is_csv })
    }
}

/// A date as days since 1970. Of a month, `within_month` picks the day.
fn day_number(field: &str, text: &str, within_month: fn(Date) -> Date) -> Result<u32, Error> {
    // A time of day would be dropped, and with it the zone that may put it on another day.
    let day = match text.len() {
        7 => format!("{text}-01").parse().ok().map(within_month),
        10 => text.parse::<Date>().ok(),
        _ => None,
    };
    let number = day
        .and_then(|day| u32::try_from(day.duration_since(date(1970, 1, 1)).as_hours() / 24).ok());
    number
        .ok_or_else(|| Error::field(field, "this is no day like 2027-01-31, or month like 2027-01"))
}
