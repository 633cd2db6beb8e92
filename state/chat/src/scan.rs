//! Reading a range of the rows whose keys share a prefix.

use alloc::{borrow::Cow, vec::Vec};

use proto::store::{Direction, ScanControl, View, after_prefix};
use serde::de::DeserializeOwned;

use crate::{key::Rest, model::query::Page, tx::decode};

/// The rows with a prefix: all of them in ascending order, unless its methods say otherwise.
///
/// The methods that read return at most `limit` rows. Their `parse` reads what follows the prefix
/// in a key, and a row for which it returns `None` is skipped.
pub(crate) struct Scan<'a> {
    view: &'a dyn View,
    prefix: Cow<'a, [u8]>,
    start: Option<Vec<u8>>,
    end: Option<Vec<u8>>,
    direction: Direction,
}

impl<'a> Scan<'a> {
    pub(crate) fn new(view: &'a dyn View, prefix: impl Into<Cow<'a, [u8]>>) -> Self {
        Self { view, prefix: prefix.into(), start: None, end: None, direction: Direction::Up }
    }

    /// Only the rows in which the number after the prefix is `number` or more.
    pub(crate) fn at_least(self, number: u64) -> Self {
        let start = [&*self.prefix, number.to_be_bytes().as_slice()].concat();
        Self { start: Some(start), ..self }
    }

    /// Only the rows in which the number after the prefix is less than `number`.
    pub(crate) fn below(self, number: u64) -> Self {
        let end = [&*self.prefix, number.to_be_bytes().as_slice()].concat();
        Self { end: Some(end), ..self }
    }

    /// Only the rows from a whole key on, if there is one.
    pub(crate) fn resume_at(self, start: Option<Vec<u8>>) -> Self {
        Self { start, ..self }
    }

    pub(crate) fn direction(self, direction: Direction) -> Self {
        Self { direction, ..self }
    }

    /// The keys with their values.
    pub(crate) fn rows<K, V: DeserializeOwned>(
        self,
        limit: usize,
        parse: impl Fn(&mut Rest<'_>) -> Option<K>,
    ) -> Vec<(K, V)> {
        let prefix = &*self.prefix;
        let start = self.start.as_deref().unwrap_or(prefix);
        let end = self.end.unwrap_or_else(|| after_prefix(prefix));

        let mut rows = Vec::new();
        if limit > 0 {
            self.view.scan(start, &end, self.direction, &mut |key, row| {
                rows.extend(parse(&mut Rest::of(key, prefix)).map(|key| (key, decode::<V>(row))));
                if rows.len() < limit { ScanControl::Continue } else { ScanControl::Stop }
            });
        }
        rows
    }

    pub(crate) fn keys<K>(
        self,
        limit: usize,
        parse: impl Fn(&mut Rest<'_>) -> Option<K>,
    ) -> Vec<K> {
        // Postcard ignores the bytes that follow a value.
        self.rows::<K, ()>(limit, parse).into_iter().map(|(key, ())| key).collect()
    }

    pub(crate) fn values<V: DeserializeOwned>(self, limit: usize) -> Vec<V> {
        self.rows::<(), V>(limit, |_| Some(())).into_iter().map(|((), value)| value).collect()
    }

    /// The keys with their values, and whether more follow.
    pub(crate) fn page<K, V: DeserializeOwned>(
        self,
        limit: usize,
        parse: impl Fn(&mut Rest<'_>) -> Option<K>,
    ) -> Page<K, V> {
        let mut rows = self.rows(limit + 1, parse);
        let more = rows.len() > limit;
        rows.truncate(limit);
        Page { rows, more }
    }
}
