//! What waiting webhooks keep of an erased person.

use alloc::{collections::BTreeSet, string::ToString as _, vec::Vec};

use proto::im::UserId;
use serde_json::Value;

use super::{Payload, Subject, queues, set_aside};
use crate::Transaction;

/// The fields that name whom an object is about, or who wrote it.
const AUTHORS: [&str; 2] = ["identity", "author"];
/// The fields of such an object that describe the person, or have their words.
const PERSONAL: [&str; 5] = ["attributes", "device", "metadata", "name", "text"];
/// The first byte of a position among the entries of queues.
const IN_QUEUES: u8 = 0;
/// The first byte of a position among the webhooks that are set aside.
const IN_SET_ASIDE: u8 = 1;

/// Erases the `people` in a page of webhooks, and returns the position of the next. The queues come
/// first, so that a webhook which is set aside meanwhile is not missed.
pub(super) fn erase(
    tx: &mut Transaction<'_>,
    people: &BTreeSet<UserId>,
    from: &[u8],
) -> Option<Vec<u8>> {
    let rewrite = |payload: &mut Payload| payload.erase(people);
    let (table, mut key) = from.split_first().unwrap_or((&IN_QUEUES, &[]));
    if *table == IN_QUEUES {
        if let Some(next) = queues::rewrite_payloads(tx, key, rewrite) {
            return Some([[IN_QUEUES].as_slice(), &next].concat());
        }
        key = &[];
    }
    let next = set_aside::rewrite_payloads(tx, key, rewrite)?;
    Some([[IN_SET_ASIDE].as_slice(), &next].concat())
}

impl Payload {
    /// Leaves only the identities of the `people`.
    fn erase(&mut self, people: &BTreeSet<UserId>) {
        if let Subject::Room { participant: Some(who), .. } = &mut self.subject
            && is_among(who.identity.as_str(), people)
        {
            who.name.clear();
            who.metadata.clear();
            who.attributes.clear();
        }

        for (_, json) in &mut self.fields {
            if let Ok(mut value) = serde_json::from_str(json)
                && erase_in(&mut value, people)
            {
                *json = value.to_string();
            }
        }
    }
}

/// Returns whether it has removed anything.
fn erase_in(value: &mut Value, people: &BTreeSet<UserId>) -> bool {
    let mut is_changed = false;
    let mut authors = AUTHORS.iter().filter_map(|name| value.get(name)?.as_str());
    let is_theirs = authors.any(|identity| is_among(identity, people));

    if let Some(fields) = value.as_object_mut() {
        let before = fields.len();
        fields.retain(|name, _| !is_theirs || !PERSONAL.contains(&name.as_str()));
        is_changed = fields.len() < before;
        fields.values_mut().for_each(|field| is_changed |= erase_in(field, people));
    } else if let Some(items) = value.as_array_mut() {
        items.iter_mut().for_each(|item| is_changed |= erase_in(item, people));
    }
    is_changed
}

fn is_among(identity: &str, people: &BTreeSet<UserId>) -> bool {
    UserId::try_from(identity).is_ok_and(|user| people.contains(&user))
}
