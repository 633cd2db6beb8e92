//! A request for statistics, read from query parameters. Pure.

use std::{collections::BTreeMap, ops::RangeInclusive};

use media_model::{FieldError, json};
use proto::time::LogTime;
use state_library::library::DAYS_MAX;
use state_machine::dates::day_of;

use crate::search;

/// The query parameters.
pub(super) const PARAMETERS: &[&str] = &["from", "to", "asset", "limit"];
const DAYS_DEFAULT: u32 = 30;
const LIMIT_DEFAULT: usize = 20;
const LIMIT_MAX: usize = 1_000;

/// Which statistics to show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Query {
    /// Since 1970, in UTC; only such as are kept.
    pub(super) days: RangeInclusive<u32>,
    /// `None`: the whole library.
    pub(super) asset: Option<String>,
    /// How many of the most played assets to list.
    pub(super) limit: usize,
}

impl Query {
    /// Empty values, as forms send them, count as absent.
    pub(super) fn read(
        parameters: &BTreeMap<String, String>,
        now: LogTime,
    ) -> Result<Self, FieldError> {
        let text =
            |name: &str| parameters.get(name).map(|it| it.trim()).filter(|it| !it.is_empty());
        let day = |name: &str| {
            let time = text(name).map(search::time).transpose();
            time.map(|ms| ms.map(LogTime).map(day_of)).map_err(|error| error.within(name))
        };
        let (today, from, to) = (day_of(now), day("from")?, day("to")?);
        if from.zip(to).is_some_and(|(from, to)| from > to) {
            return Err(FieldError::new("from", "is after to"));
        }
        let last = to.map_or(today, |to| to.min(today));
        let first = from.unwrap_or_else(|| last.saturating_sub(DAYS_DEFAULT - 1));
        let limit = json::read::<Option<usize>>(&text("limit").into());
        let limit = limit.map_err(|error| error.within("limit"))?.unwrap_or(LIMIT_DEFAULT);
        Ok(Self {
            days: first.max(today.saturating_sub(DAYS_MAX - 1))..=last,
            asset: text("asset").map(String::from),
            limit: limit.min(LIMIT_MAX),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{LogTime, Query};

    /// 2027-01-31.
    const TODAY: u32 = 20_849;

    fn days(parameters: &[(&str, &str)]) -> Result<(u32, usize), String> {
        let parameters = parameters.iter().map(|(name, value)| ((*name).into(), (*value).into()));
        let query = Query::read(&parameters.collect(), LogTime(1_801_353_600_000 + 5));
        let days = query.map_err(|error| error.to_string())?.days;
        Ok((*days.start(), days.count()))
    }

    #[test]
    fn the_days_are_those_asked_for_that_are_kept() {
        assert_eq!(days(&[("from", " "), ("limit", "")]), Ok((TODAY - 29, 30)));
        assert_eq!(days(&[("from", "2027-01-30"), ("to", "2030-01-01")]), Ok((TODAY - 1, 2)));
        assert_eq!(days(&[("to", "2027-01-30T23:00:00Z")]), Ok((TODAY - 30, 30)));
        assert_eq!(days(&[("from", "2001-01-01")]), Ok((TODAY - 399, 400)));
        assert_eq!(days(&[("from", "2027-02-01")]), Ok((TODAY + 1, 0)));
    }

    #[test]
    fn a_wrong_parameter_is_named() {
        assert!(days(&[("to", "yesterday")]).unwrap_err().starts_with("to"));
        assert!(days(&[("limit", "many")]).unwrap_err().starts_with("limit"));
        let reversed = days(&[("from", "2027-01-02"), ("to", "2027-01-01")]);
        assert!(reversed.unwrap_err().starts_with("from"));
    }
}
