//! Conversation queries: a user's list, unread counts and mentions.

use alloc::{collections::BTreeSet, string::String, vec::Vec};
use core::ops::Range;

use proto::{
    im::{ConversationId, Reject, Sequence, UserId},
    time::LogTime,
};
use proto_chat as pb;

use super::{Reader, details, thread::VisibleThreads};
use crate::{
    community,
    conversation::first_visible,
    key::{self, Key, table},
    model::{
        Body, Head, Member, Message, QueryKind, Response, UserConversation,
        limit::{CONVERSATIONS_MAX, PAGE_MAX},
        query::{ListCursor, PageOf},
    },
    own_unread::OwnUnread,
    scan::Scan,
    to_wire, tx,
};

/// What one conversation adds to a user's unread total.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Unread {
    /// The unread messages; 0 while the conversation is not in the user's list.
    pub messages: u64,
    /// They are left out of the badge until then.
    pub muted_until: LogTime,
}

impl Unread {
    /// What it adds to the badge at a time.
    #[must_use]
    pub fn badge(self, at: LogTime) -> u64 {
        if self.muted_until > at { 0 } else { self.messages }
    }
}

pub(super) fn respond(reader: &Reader<'_>, ask: &QueryKind) -> Result<Response, Reject> {
    match ask {
        QueryKind::Conversations(user, page) => {
            reader.only(user)?;
            Ok(Response::Conversations(list(reader, user, page)))
        }
        QueryKind::Conversation(user, conversation) => {
            reader.only(user)?;
            let found = view(reader, user, conversation).ok_or(Reject::ConversationNotFound)?;
            Ok(Response::Conversation(found))
        }
        QueryKind::Unread(user) => {
            reader.only(user)?;
            Ok(Response::Unread(unread_total(reader, user)))
        }
        QueryKind::Mentions(user, conversation) => {
            reader.only(user)?;
            let member = reader.read(&key::member(conversation, user));
            let member = member.ok_or(Reject::ConversationNotFound)?;
            let mut found = mentions(reader, user, conversation, &member, PAGE_MAX);
            if conversation.group().is_some() {
                found.extend(VisibleThreads::read(reader, user, conversation)?.mentions());
            }
            found.sort_unstable();
            found.truncate(PAGE_MAX);
            Ok(Response::Sequences(pb::Sequences { seqs: found.iter().map(|seq| seq.0).collect() }))
        }
        _ => Err(Reject::NotPermitted),
    }
}

/// What a user keeps of all its conversations.
pub(super) fn own_rows(
    reader: &Reader<'_>,
    user: &UserId,
) -> Vec<(ConversationId, UserConversation)> {
    let most = usize::try_from(CONVERSATIONS_MAX).unwrap_or(usize::MAX);
    tx::rows(reader.view, &key::of_user(table::OWN, user), most, |rest| rest.conversation())
}

/// How many messages a participant has not read and still can. What was cut off, withdrawn or
/// expired, or what it deleted for itself, is not unread any more, nor in a group what a user wrote
/// whom it has blocked.
fn unread(
    reader: &Reader<'_>,
    user: &UserId,
    conversation: &ConversationId,
    (head, member): (&Head, &Member),
) -> u64 {
    let counted = head.counted.saturating_sub(member.read_counted.max(head.counted_before));
    if counted == 0 {
        return 0;
    }
    let from = member.read.next().max(head.first);
    let unread = from..head.head.next();
    let gone = sequences(reader, Key::of(table::GONE).conversation(conversation), unread.clone());
    let exempt = exempt(reader, user, conversation, unread).into_iter().filter(|seq| {
        let message: Option<Message> = reader.read(&key::message(conversation, *seq));
        message.is_some_and(|message| message.may_count() && !gone.contains(seq))
    });
    let own = OwnUnread { conversation, sender: user, thread: None };
    counted.saturating_sub(own.count_ignored(reader.view, from, gone.iter().copied().chain(exempt)))
}

/// Messages in a range that are not unread for this user alone: hidden ones, and its own that
/// were scheduled before `Rule::SendReadsSeen`.
pub(super) fn exempt(
    reader: &Reader<'_>,
    user: &UserId,
    conversation: &ConversationId,
    range: Range<Sequence>,
) -> BTreeSet<Sequence> {
    let hidden = Key::of(table::HIDDEN).user(user).conversation(conversation);
    let own = Key::of(table::SENT_LATER).conversation(conversation).user(user);
    let mut exempt = sequences(reader, hidden, range.clone());
    exempt.extend(sequences(reader, own, range));
    exempt
}

/// Places of messages, in a range, that stand at the end of rows with a prefix.
pub(super) fn sequences(
    reader: &Reader<'_>,
    rows: Key,
    range: Range<Sequence>,
) -> BTreeSet<Sequence> {
    let scan = Scan::new(reader.view, rows.bytes()).at_least(range.start.0).below(range.end.0);
    scan.keys(usize::MAX, |rest| rest.sequence()).into_iter().collect()
}

/// Whether a conversation is in its user's list.
fn is_listed(head: &Head, own: &UserConversation) -> bool {
    own.hidden.is_none_or(|hidden| head.head > hidden)
}

/// A conversation as one user sees it, if it is in it.
pub(super) fn view(
    reader: &Reader<'_>,
    user: &UserId,
    conversation: &ConversationId,
) -> Option<pb::Conversation> {
    let own = reader.read(&key::own(user, conversation))?;
    let head = reader.read(&key::head(conversation))?;
    let member: Member = reader.read(&key::member(conversation, user))?;
    let is_hidden = || {
        let row = key::hidden(user, conversation, head.head);
        reader.view.get(row.bytes()).is_some()
    };
    let first_visible = first_visible(&head, &member, &own);
    let sees = head.head >= first_visible && !is_hidden();
    let last = sees.then(|| reader.read(&key::message(conversation, head.head))).flatten();
    let last = last.map(|last| details::shown(reader.view, Some(user), conversation, last));

    let (title, avatar) = title_and_avatar(reader, user, conversation).unwrap_or_default();
    let may_be_mentioned = conversation.group().is_some() && member.read < head.head;
    let mentioned =
        may_be_mentioned && !mentions(reader, user, conversation, &member, 1).is_empty();
    let threads = VisibleThreads::new(reader, user, conversation, first_visible);

    let peer = conversation.pair().and_then(|pair| pair.other(user));
    let peer = peer.filter(|peer| reader.shows_activity(peer, user));
    let peer: Option<Member> = peer.and_then(|peer| reader.read(&key::member(conversation, peer)));
    let (community, community_title) = community::id_and_name(reader.view, conversation).unzip();
    Some(pb::Conversation {
        id: conversation.into(),
        head: head.head.0,
        first: head.first.0,
        revision: head.revision,
        version: head.version,
        at: head.at.0,
        members: head.members,
        no_unread: !head.counts,
        role: to_wire::role(member.role).into(),
        read: member.read.0,
        delivered: member.delivered.0,
        peer_read: peer.as_ref().map_or(0, |peer| peer.read.0),
        peer_delivered: peer.map_or(0, |peer| peer.delivered.0),
        unread: unread(reader, user, conversation, (&head, &member)),
        thread_unread: thread_unread(&head, &threads),
        mentioned,
        listed: is_listed(&head, &own),
        active_at: active_at(&head, &own).0,
        first_visible: first_visible.0,
        last,
        title,
        avatar,
        community: to_wire::or_empty(community.as_ref()),
        community_title: community_title.unwrap_or_default(),
        pinned: own.settings.pinned,
        muted_until: own.settings.muted_until.0,
        marks: own.settings.marks,
        draft: own.settings.draft,
        folders: own.settings.folders.into_iter().collect(),
    })
}

/// Those of the group, or of the peer. A profile shows both even to whom its owner has blocked.
fn title_and_avatar(
    reader: &Reader<'_>,
    user: &UserId,
    conversation: &ConversationId,
) -> Option<(String, String)> {
    match conversation {
        ConversationId::Group(group) => {
            reader.read(&key::group(group)).map(|group| (group.info.name, group.info.avatar))
        }
        ConversationId::Private(pair) => {
            let profile = reader.read(&key::profile(pair.other(user)?))?;
            Some((profile.name, profile.avatar))
        }
    }
}

/// The time by which the list is ordered.
fn active_at(head: &Head, own: &UserConversation) -> LogTime {
    head.said_at.max(own.since)
}

/// One page of the list. It is sorted on each query: a user's conversations are few compared with
/// what ordering them at every message would write. What moved up since the page before comes with
/// the next one, or it would be missed.
fn list(reader: &Reader<'_>, user: &UserId, page: &PageOf<ListCursor>) -> pb::Conversations {
    let limit = page.limit.clamp(1, PAGE_MAX);
    let mut places: Vec<ListCursor> = own_rows(reader, user)
        .into_iter()
        .filter_map(|(conversation, own)| {
            let head: Head = reader.read(&key::head(&conversation))?;
            let (pinned, at) = (own.settings.pinned, active_at(&head, &own));
            let place = ListCursor { pinned, at, conversation, latest: LogTime(0) };
            is_listed(&head, &own).then_some(place)
        })
        .collect();
    let latest = places.iter().map(|place| place.at).max().unwrap_or_default();
    if let Some(after) = &page.after {
        let end = ListCursor { latest: LogTime(0), ..after.clone() };
        places.retain(|place| *place < end || place.at > after.latest);
    }
    places.sort_by(|a, b| b.cmp(a));
    places.iter_mut().for_each(|place| place.latest = latest);
    let next = to_wire::or_empty(places.get(limit - 1).filter(|_| places.len() > limit));
    let views =
        places.iter().take(limit).filter_map(|place| view(reader, user, &place.conversation));
    pb::Conversations { conversations: views.collect(), next }
}

fn unread_total(reader: &Reader<'_>, user: &UserId) -> pb::Unread {
    let mut total = pb::Unread::default();
    let has_threads = reader.read(&key::thread_cursor_count(user)).is_some();
    for (conversation, own) in own_rows(reader, user) {
        if has_threads {
            total.thread_unread += thread_share(reader, user, &conversation, &own).unwrap_or(0);
        }

        let unread = unread_share(reader, user, &conversation, &own).unwrap_or_default();
        if unread.messages == 0 {
            continue;
        }
        total.messages += unread.messages;
        total.conversations += 1;
        total.badge += unread.badge(reader.at);
    }
    total
}

/// The unread replies that a conversation adds to the total; `None` if it has ended or is unlisted.
fn thread_share(
    reader: &Reader<'_>,
    user: &UserId,
    conversation: &ConversationId,
    own: &UserConversation,
) -> Option<u64> {
    let head = reader.read(&key::head(conversation)).filter(|head| is_listed(head, own))?;
    let member = reader.read(&key::member(conversation, user))?;
    let first = first_visible(&head, &member, own);
    Some(thread_unread(&head, &VisibleThreads::new(reader, user, conversation, first)))
}

fn thread_unread(head: &Head, threads: &VisibleThreads<'_>) -> u64 {
    // A reply revises its root, so most conversations need no look at cursors.
    if head.revision == 0 { 0 } else { threads.followed_unread() }
}

/// `None` if the conversation has ended.
pub(super) fn unread_share(
    reader: &Reader<'_>,
    user: &UserId,
    conversation: &ConversationId,
    own: &UserConversation,
) -> Option<Unread> {
    let head: Head = reader.read(&key::head(conversation))?;
    let member: Member = reader.read(&key::member(conversation, user))?;
    let count = || unread(reader, user, conversation, (&head, &member));
    let messages = if is_listed(&head, own) { count() } else { 0 };
    let muted_until = community::muted_until(reader.view, user, conversation, own);
    Some(Unread { messages, muted_until })
}

/// Messages outside threads, after the read cursor, that mention the user.
fn mentions(
    reader: &Reader<'_>,
    user: &UserId,
    conversation: &ConversationId,
    member: &Member,
    limit: usize,
) -> Vec<Sequence> {
    let from = member.visible_from.max(member.read.next());
    let mut found: Vec<Sequence> = Vec::new();
    for whom in [Some(user), None] {
        let scan = Scan::new(reader.view, key::mentions(conversation, whom).bytes());
        found.extend(scan.at_least(from.0).keys(PAGE_MAX, |rest| rest.sequence()));
    }
    found.sort_unstable();
    found.dedup();
    found
        .into_iter()
        .filter(|seq| is_mention(reader, user, conversation, *seq))
        .take(limit)
        .collect()
}

/// Whether a message names the user or all members, and is neither gone, hidden, the user's own,
/// nor from somebody whom the user has blocked.
pub(super) fn is_mention(
    reader: &Reader<'_>,
    user: &UserId,
    conversation: &ConversationId,
    seq: Sequence,
) -> bool {
    let Some(message) = reader.read(&key::message(conversation, seq)) else { return false };
    let mentions = &message.options.mentions;
    let is_ignored = |sender: &UserId| sender == user || reader.has_blocked(user, sender);
    (mentions.all || mentions.users.contains(user))
        && matches!(message.body, Body::Content(_))
        && !message.sender.as_ref().is_some_and(is_ignored)
        && reader.read(&key::hidden(user, conversation, seq)).is_none()
}
