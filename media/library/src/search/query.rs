//! A search, read from query parameters.

use std::ops::RangeInclusive;

use base64::{Engine as _, prelude::BASE64_URL_SAFE_NO_PAD};
use media_model::{
    FieldError, json,
    unit::{Seconds, Timestamp},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use state_library::library::{ReviewState, Stage};

use super::Term;
use crate::change::stage;

/// The query parameters.
pub(crate) const PARAMETERS: &[&str] = &[
    "query",
    "tag",
    "category",
    "state",
    "review",
    "source",
    "stream",
    "day",
    "from",
    "to",
    "minDuration",
    "maxDuration",
    "sort",
    "after",
    "limit",
];
const LIMIT_DEFAULT: usize = 50;
const LIMIT_MAX: usize = 200;
/// Most words, tags and other conditions of one search.
const CLAUSES_MAX: usize = 35;
/// Most alternatives of one condition.
const TERMS_MAX: usize = 20;
const DAY_MS: u64 = 86_400_000;

/// Which assets to list. All its conditions must hold.
#[derive(Clone, Debug)]
pub struct Search {
    /// In each, one of the terms must hold.
    pub(crate) clauses: Vec<Vec<Term>>,
    pub(super) stage: Option<Stage>,
    pub(super) created_ms: RangeInclusive<u64>,
    pub(super) duration_ms: RangeInclusive<u64>,
    pub(super) order: Order,
    pub(crate) after: Option<Cursor>,
    /// The matches that are skipped before the page.
    pub(super) offset: usize,
    pub(crate) limit: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Order {
    pub(super) by: SortField,
    pub(super) is_descending: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum SortField {
    CreatedAt,
    Name,
    Duration,
    Bytes,
}

/// A value of the parameter `review`.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "camelCase")]
enum ReviewFilter {
    /// It was never reviewed.
    None,
    Held,
    Passed,
    Marked,
    Blocked,
}

/// The order, and the sort key of the last asset of a page.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Cursor(pub(super) Order, pub(super) (u64, String, String));

impl Search {
    /// Reads the query parameters of `GET /v1/assets`. Empty values, as forms send them, count as
    /// absent.
    ///
    /// # Errors
    /// The first parameter that is unknown or wrong.
    pub fn read<'a>(
        parameters: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Self, FieldError> {
        let mut search = Self {
            clauses: Vec::new(),
            stage: None,
            created_ms: 0..=u64::MAX,
            duration_ms: 0..=u64::MAX,
            order: Order { by: SortField::CreatedAt, is_descending: true },
            after: None,
            offset: 0,
            limit: LIMIT_DEFAULT,
        };
        for (name, value) in parameters.into_iter().filter(|(_, value)| !value.trim().is_empty()) {
            search.set(name, value.trim()).map_err(|error| error.within(name))?;
        }
        if search.after.as_ref().is_some_and(|Cursor(order, _)| *order != search.order) {
            return Err(FieldError::new("after", "belongs to a list with another sort"));
        }
        Ok(search)
    }

    /// Adds the condition that one of these terms holds; none is no condition.
    ///
    /// # Errors
    /// They are too many.
    pub fn require_any(&mut self, terms: Vec<Term>) -> Result<(), FieldError> {
        if terms.len() > TERMS_MAX {
            return Err(FieldError::new("", format!("at most {TERMS_MAX} alternatives")));
        }
        self.clauses.extend(Some(terms).filter(|terms| !terms.is_empty()));
        self.check_clauses()
    }

    /// Chooses the page by its position. Unlike a cursor, that shifts when assets come or go.
    ///
    /// # Errors
    /// The limit is out of its range.
    pub fn set_page(&mut self, offset: usize, limit: usize) -> Result<(), FieldError> {
        if !(1..=LIMIT_MAX).contains(&limit) {
            return Err(FieldError::new("", format!("it is not from 1 to {LIMIT_MAX}")));
        }
        (self.offset, self.limit) = (offset, limit);
        Ok(())
    }

    fn set(&mut self, name: &str, value: &str) -> Result<(), FieldError> {
        match name {
            "query" => self.require_all(value.split_whitespace(), Term::Anywhere),
            "tag" => self.require_tags(value),
            "category" => self.clauses.push(vec![Term::Category(value.into())]),
            "state" => self.stage = Some(stage(parse(value)?)),
            "review" => {
                let states = value.split(',').map(|state| parse(state.trim()).map(review_term));
                self.require_any(states.collect::<Result<_, _>>()?)?;
            }
            "source" => self.clauses.push(vec![Term::Source(parse(value)?)]),
            "stream" => self.clauses.push(vec![Term::Stream(value.into())]),
            "day" => {
                let start = time(value)?;
                narrow(&mut self.created_ms, start..=start + DAY_MS - 1);
            }
            "from" => narrow(&mut self.created_ms, time(value)?..=u64::MAX),
            "to" => {
                // A date stands for all of its day.
                let is_date = value.contains('-') && !value.contains(':');
                let last = time(value)? + if is_date { DAY_MS - 1 } else { 0 };
                narrow(&mut self.created_ms, 0..=last);
            }
            "minDuration" => narrow(&mut self.duration_ms, duration(value)?..=u64::MAX),
            "maxDuration" => narrow(&mut self.duration_ms, 0..=duration(value)?),
            "sort" => {
                let is_descending = value.starts_with('-');
                self.order = Order { by: parse(value.trim_start_matches('-'))?, is_descending };
            }
            "after" => self.after = Some(Cursor::read(value)?),
            "limit" => self.limit = parse::<usize>(value)?.clamp(1, LIMIT_MAX),
            _ => return Err(FieldError::new("", "there is no such parameter")),
        }
        self.check_clauses()
    }

    fn require_all<'a>(&mut self, texts: impl Iterator<Item = &'a str>, term: fn(String) -> Term) {
        self.clauses.extend(texts.filter(|it| !it.is_empty()).map(|it| vec![term(it.into())]));
    }

    /// Commas separate the tags, but an asset also matches if the whole text is one of its tags.
    fn require_tags(&mut self, text: &str) {
        let whole = text.contains(',').then(|| text.trim());
        for tag in text.split(',').map(str::trim).filter(|tag| !tag.is_empty()) {
            let alternatives = [tag].into_iter().chain(whole);
            self.clauses.push(alternatives.map(|tag| Term::Tag(tag.into())).collect());
        }
    }

    fn check_clauses(&self) -> Result<(), FieldError> {
        if self.clauses.len() > CLAUSES_MAX {
            let cause = format!("at most {CLAUSES_MAX} words, tags and other conditions");
            return Err(FieldError::new("", cause));
        }
        Ok(())
    }
}

impl Cursor {
    /// The id of the asset after which it goes on.
    pub(crate) fn asset(&self) -> &str {
        &self.1.2
    }

    pub(crate) fn write(&self) -> String {
        BASE64_URL_SAFE_NO_PAD.encode(serde_json::json!(self).to_string())
    }

    fn read(text: &str) -> Result<Self, FieldError> {
        let json = BASE64_URL_SAFE_NO_PAD.decode(text).unwrap_or_default();
        serde_json::from_slice(&json).map_err(|_| FieldError::new("", "is not the next of a list"))
    }
}

const fn review_term(filter: ReviewFilter) -> Term {
    Term::Review(match filter {
        ReviewFilter::None => None,
        ReviewFilter::Held => Some(ReviewState::Held),
        ReviewFilter::Passed => Some(ReviewState::Passed),
        ReviewFilter::Marked => Some(ReviewState::Marked),
        ReviewFilter::Blocked => Some(ReviewState::Blocked),
    })
}

fn parse<T: DeserializeOwned>(text: &str) -> Result<T, FieldError> {
    json::read(&text.into())
}

/// The `+` of an offset arrives as a space unless it is escaped.
pub(crate) fn time(text: &str) -> Result<u64, FieldError> {
    let with_offset = text.rsplit_once(' ').filter(|(time, _)| time.contains(':'));
    let text = with_offset.map_or_else(|| text.into(), |(time, offset)| format!("{time}+{offset}"));
    parse(&text).map(|Timestamp(ms)| ms)
}

fn duration(text: &str) -> Result<u64, FieldError> {
    Ok(parse::<Seconds>(text)?.duration().as_millis().try_into().unwrap_or(u64::MAX))
}

fn narrow(range: &mut RangeInclusive<u64>, to: RangeInclusive<u64>) {
    *range = *range.start().max(to.start())..=*range.end().min(to.end());
}
