//! The list of discoverable communities. One query reads a bounded number of them, by id.

use alloc::{string::String, vec::Vec};

use proto::{
    application::without_prefix,
    id::ApplicationName,
    im::{GroupId, Reject, UserId, reject::Part},
    store::{View, after_prefix},
    time::LogTime,
};
use proto_chat as pb;

use super::{Reader, group};
use crate::{
    check,
    key::{self, Key, table},
    model::{
        Response,
        limit::{NAME_BYTES_MAX, PAGE_MAX},
        query::CommunitySearch,
    },
    people::{name_has_words, plain, words_of},
    scan::Scan,
    to_wire,
};

/// Most communities of the caller's that one query reads.
const SCANNED_MAX: usize = 2_000;

/// Answers a search of `viewer`, or of the back end. Neither results nor cursor name a community
/// that is not in reach.
///
/// # Errors
/// The words are too long.
///
/// # Panics
/// When a row cannot be read: the replica is damaged and must not go on.
pub fn find_communities(
    view: &dyn View,
    viewer: Option<&UserId>,
    search: &CommunitySearch,
    is_in_reach: &dyn Fn(&str) -> bool,
) -> Result<Response, Reject> {
    check::within(Part::Request, search.words.len(), NAME_BYTES_MAX)?;
    let reader = Reader { view, at: LogTime(0), viewer };
    let query = plain(&search.words);
    let words = words_of(&query);
    let limit = search.page.limit.clamp(1, PAGE_MAX);
    let application = search.application.as_ref().map(ApplicationName::prefix).unwrap_or_default();

    let mut groups = Vec::new();
    let mut reached = search.page.after.clone();
    for _ in 0..SCANNED_MAX {
        let Some(id) = next(view, &application, reached.as_ref(), is_in_reach) else {
            return Ok(Response::Groups(pb::Groups { groups, next: String::new() }));
        };
        if groups.len() == limit {
            break;
        }

        let name = reader.read(&key::group(&id)).unwrap_or_default().info.name;
        if words.is_empty() || name_has_words(&name, &words) {
            groups.extend(group::group(&reader, &id));
        }
        reached = Some(id);
    }
    Ok(Response::Groups(pb::Groups { groups, next: to_wire::or_empty(reached.as_ref()) }))
}

/// The first discoverable community in reach that follows one, and whose id begins with
/// `application`. All communities of a foreign application are passed over in one step.
fn next(
    view: &dyn View,
    application: &str,
    after: Option<&GroupId>,
    is_in_reach: &dyn Fn(&str) -> bool,
) -> Option<GroupId> {
    let beginning_with = |text: &str| Key::of(table::DISCOVERABLE).raw(text.as_bytes()).bytes();
    let prefix = beginning_with(application);
    let from = key::after(&beginning_with(""), after.map(GroupId::as_str));
    let mut from = from.clamp(prefix.clone(), after_prefix(&prefix));

    loop {
        let scan = Scan::new(view, prefix.as_slice()).resume_at(Some(from));
        let id: String = scan.keys(1, |rest| Some([application, rest.text()?].concat())).pop()?;
        if is_in_reach(&id) {
            return GroupId::try_from(id).ok();
        }

        let foreign = id.strip_suffix(without_prefix(&id)).filter(|prefix| !prefix.is_empty());
        from = after_prefix(&beginning_with(foreign.unwrap_or(&id)));
    }
}
