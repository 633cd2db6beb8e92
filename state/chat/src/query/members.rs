//! Search of a group's members. The index of a large group proposes candidates, or else the list of
//! members does, and the rows decide. The work of one query is bounded.

use alloc::{string::String, vec::Vec};
use core::cmp::Reverse;

use proto::{
    application::{claimant, without_prefix},
    im::{AccountState, ConversationId, GroupId, Reject, UserId, reject::Part},
    store::after_prefix,
};
use proto_chat as pb;

use super::Reader;
use crate::{
    ChatRows, check,
    community::community_of,
    key::{self, Key, table},
    member_index::{UNINDEXED_MAX, words},
    model::{
        Member,
        limit::{NAME_BYTES_MAX, PAGE_MAX},
        query::{MemberCursor, PageOf},
    },
    scan::Scan,
    to_wire,
};

/// Most candidates of one query.
const CANDIDATES_MAX: usize = 2_000;
/// Candidates that are read at once.
const CHUNK: usize = 32;

/// Where candidates come from.
enum Source {
    /// All members, by id.
    Members,
    /// The entries of this group's index whose word begins with `typed`, by word and id.
    Index { group: GroupId, typed: String },
}

/// One page of the members of `group` of whose words each of the query's begins one.
pub(super) fn find(
    reader: &Reader<'_>,
    group: &GroupId,
    query: &str,
    page: &PageOf<MemberCursor>,
    finds_disabled: bool,
) -> Result<pb::Members, Reject> {
    check::within(Part::Request, query.len(), NAME_BYTES_MAX)?;
    // The index has ids without their application.
    let has_prefix = claimant(query).is_some() && claimant(query) == claimant(group.as_str());
    let typed = words::of_query(if has_prefix { without_prefix(query) } else { query });

    let conversation = ConversationId::Group(group.clone());
    let source = Source::choose(reader, group, &typed, page.after.as_ref());
    let limit = page.limit.clamp(1, PAGE_MAX);

    let mut members = Vec::new();
    let mut reached = page.after.clone();
    for _ in 0..CANDIDATES_MAX / CHUNK {
        let candidates = source.after(reader, &conversation, reached.as_ref());
        let is_last = candidates.len() < CHUNK;
        for candidate in candidates {
            if members.len() == limit {
                return Ok(pb::Members { members, next: to_wire::or_empty(reached.as_ref()) });
            }
            if let Some(member) = matching(reader, &conversation, &source, &typed, &candidate)
                && (finds_disabled || !is_disabled(reader, &candidate.user))
            {
                members.push(to_wire::member(Some(&candidate.user), &member));
            }
            reached = Some(candidate);
        }
        if is_last {
            return Ok(pb::Members { members, next: String::new() });
        }
    }
    Ok(pb::Members { members, next: to_wire::or_empty(reached.as_ref()) })
}

fn is_disabled(reader: &Reader<'_>, user: &UserId) -> bool {
    reader.read(&key::account(user)).is_some_and(|account| account.state == AccountState::Disabled)
}

/// The member, if the candidate is one and has all typed words.
fn matching(
    reader: &Reader<'_>,
    conversation: &ConversationId,
    source: &Source,
    typed: &[String],
    MemberCursor { word, user }: &MemberCursor,
) -> Option<Member> {
    let member = reader.read(&key::member(conversation, user))?;
    let name = reader.read(&key::profile(user)).unwrap_or_default().name;
    let words = words::of_member(user, &name, &member.card);
    let first_with = |typed: &String| words.iter().find(|word| word.starts_with(typed));

    // A member who stands under several of the index's words is found under the first.
    let is_first = match source {
        Source::Members => true,
        Source::Index { typed, .. } => first_with(typed) == Some(word),
    };
    (is_first && typed.iter().all(|typed| first_with(typed).is_some())).then_some(member)
}

impl Source {
    /// A search goes on in the source in which it began.
    fn choose(
        reader: &Reader<'_>,
        group: &GroupId,
        typed: &[String],
        after: Option<&MemberCursor>,
    ) -> Self {
        let indexed = community_of(reader.view, group).unwrap_or_else(|| group.clone());
        let head = reader.read(&key::head(&ConversationId::Group(group.clone())));
        let has_index = head.is_some_and(|head| head.members > UNINDEXED_MAX)
            && reader.read(&key::member_index(&indexed)) == Some(true);

        let chosen = match after {
            Some(after) => typed.iter().find(|typed| after.word.starts_with(*typed)),
            None if has_index => rarest(reader, &indexed, typed),
            None => None,
        };
        chosen.map_or(Self::Members, |typed| Self::Index { group: indexed, typed: typed.clone() })
    }

    /// The next [`CHUNK`] candidates.
    fn after(
        &self,
        reader: &Reader<'_>,
        conversation: &ConversationId,
        after: Option<&MemberCursor>,
    ) -> Vec<MemberCursor> {
        match self {
            Self::Members => {
                let after = after.map(|after| &after.user);
                let users = ChatRows(reader.view).members(conversation, after, CHUNK);
                users.into_iter().map(|user| MemberCursor { word: String::new(), user }).collect()
            }
            Self::Index { group, typed } => entries(reader, group, typed, after),
        }
    }
}

/// The typed word with the fewest entries, as far as one chunk tells, or else the longest.
fn rarest<'a>(reader: &Reader<'_>, group: &GroupId, typed: &'a [String]) -> Option<&'a String> {
    if let [only] = typed {
        return Some(only);
    }
    typed
        .iter()
        .min_by_key(|typed| (entries(reader, group, typed, None).len(), Reverse(typed.len())))
}

/// The next [`CHUNK`] entries of a group's index whose word begins with `typed`.
fn entries(
    reader: &Reader<'_>,
    group: &GroupId,
    typed: &str,
    after: Option<&MemberCursor>,
) -> Vec<MemberCursor> {
    let prefix = Key::of(table::MEMBER_BY_WORD).text(group.as_str()).raw(typed.as_bytes()).bytes();
    let row = after.map(|after| key::member_by_word(group, &after.word, &after.user));
    let scan = Scan::new(reader.view, prefix).resume_at(row.map(|row| after_prefix(row.bytes())));
    scan.keys(CHUNK, |rest| {
        Some(MemberCursor { word: [typed, rest.text()?].concat(), user: rest.user()? })
    })
}
