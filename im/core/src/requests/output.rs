//! Conversion of the node's results into the wire schema.

use std::time::Duration;

use cluster_http::Error;
use proto::{
    error::{ErrorCode, Retry},
    im::{
        id::{Sequence, UserId, UserSeq},
        reject::Reject,
    },
};
use state_chat::model::{
    conversation::Entity,
    event::{ChatReply, RequestOutcome},
    query::{Answer, ConversationView, HistoryPage, Page, ProfileView, SyncAnswer, Value},
};

use super::{
    accounts,
    content::{self, names},
    group, scheduled, text, threads,
};
use crate::wire::pb::{self, server_frame::Body};

/// A duration in whole milliseconds.
pub fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// The answer to a change. `about`: what the request said it is about.
#[must_use]
pub fn reply(reply: ChatReply, subject: &str) -> Body {
    match reply {
        ChatReply::Sent { seq, at, duplicate } => Body::Sent(pb::Sent {
            conversation: subject.to_owned(),
            seq: seq.0,
            at: at.0,
            duplicate,
        }),
        ChatReply::Request(outcome) => {
            Body::Requested(pb::Requested { accepted: outcome == RequestOutcome::Accepted })
        }
        ChatReply::FriendGroup(number) => {
            Body::FriendGroup(pb::FriendGroup { number: number.into(), name: subject.to_owned() })
        }
        ChatReply::Members { done, failed } => {
            let failed = failed.iter().map(|(user, reject)| member_failed(user, reject)).collect();
            Body::MembersDone(pb::MembersDone { done, failed })
        }
        ChatReply::Attribute { version } => {
            Body::Attribute(pb::Attribute { value: subject.to_owned(), version })
        }
        ChatReply::Counter { value } => Body::Counter(pb::Counter { value }),
        ChatReply::Revised { revision } => Body::Revised(pb::Revised { revision }),
        // Account and housekeeping replies are rendered by their own endpoints.
        ChatReply::Done
        | ChatReply::Reused
        | ChatReply::Imported(_)
        | ChatReply::LoggedIn { .. }
        | ChatReply::Refreshed { .. }
        | ChatReply::Live(_)
        | ChatReply::Expired { .. } => Body::Done(pb::Done {}),
    }
}

/// Why a change of one member was refused, in its wire form.
pub fn member_failed(user: &UserId, reject: &Reject) -> pb::MemberFailed {
    let code = reject.code();
    pb::MemberFailed {
        user: user.to_string(),
        code: code.number().into(),
        name: code.name().to_owned(),
        message: reject.to_string(),
    }
}

/// An error in wire form.
#[must_use]
pub fn error(error: &Error) -> pb::Error {
    let code = error.code();
    let (retry_after_ms, retry_node) = match error.retry() {
        Retry::Never => (None, None),
        Retry::After(after) => (Some(u32::try_from(after.as_millis()).unwrap_or(u32::MAX)), None),
        Retry::Elsewhere(node) => (Some(0), Some(node.0.into())),
    };

    // Clients resend by themselves after `retry_after_ms`, and their users would not learn why
    // the message hangs.
    let is_users_wait = code == ErrorCode::SlowMode;
    pb::Error {
        code: code.number().into(),
        name: code.name().to_owned(),
        message: error.to_string(),
        remedy: code.action().to_owned(),
        retry_after_ms: retry_after_ms.filter(|_| !is_users_wait),
        wait_ms: retry_after_ms.filter(|_| is_users_wait),
        retry_node,
        unknown: matches!(error, Error::OutcomeUnknown | Error::LiveUnavailable { unknown: true }),
    }
}

/// The result of the query after a command, merged with the command's reply: the users who could
/// not be added to a new group.
#[must_use]
pub fn completed(answer: &Answer, reply: &ChatReply, subject: &str) -> Option<Body> {
    let mut response = self::answer(answer, subject)?;
    if let (Body::Group(group), ChatReply::Members { failed, .. }) = (&mut response, reply) {
        group.failed = failed.iter().map(|(user, why)| member_failed(user, why)).collect();
    }
    Some(response)
}

/// The answer to a query, `about` what the request said; `None` for queries that no client asks.
#[must_use]
pub fn answer(answer: &Answer, subject: &str) -> Option<Body> {
    let body = match answer {
        Answer::Account(account) => Body::Account(accounts::write_account(subject, account)),
        Answer::Devices(devices) => {
            let devices = devices.iter().map(accounts::write_device).collect();
            Body::Devices(pb::Devices { devices })
        }
        Answer::Profiles(profiles) => {
            Body::Profiles(pb::Profiles { profiles: profiles.iter().map(profile).collect() })
        }
        Answer::Conversations(page) => {
            let next = if page.more { page.rows.last() } else { None };
            Body::Conversations(pb::Conversations {
                conversations: page.rows.iter().map(|(_, view)| conversation(view)).collect(),
                next: next.map(|(place, _)| text::page_cursor_text(place)).unwrap_or_default(),
            })
        }
        Answer::Conversation(view) => Body::Conversation(conversation(view)),
        Answer::Unread(unread) => Body::Unread(pb::Unread {
            messages: unread.messages,
            badge: unread.badge,
            conversations: unread.conversations,
            thread_unread: unread.thread_unread,
        }),
        Answer::Sync(sync) => Body::Synced(synced(sync)),
        Answer::History(page) => Body::Messages(history(page, subject)),
        Answer::Found(found) => Body::Found(pb::Found {
            messages: found
                .messages
                .iter()
                .map(|(conversation, message)| pb::MessagePush {
                    conversation: conversation.to_string(),
                    message: Some(content::write_message(message)),
                    sender_read: None,
                })
                .collect(),
            next: found.next.as_ref().map(text::search_text).unwrap_or_default(),
        }),
        Answer::Revisions(page) => Body::Revisions(pb::Revisions {
            messages: page.messages.iter().map(content::write_message).collect(),
            revision: page.revision,
            more: page.more,
        }),
        Answer::Edits(edits) => {
            let one = |edit: &state_chat::model::message::Edit| pb::EditInfo {
                content: Some(content::write(&edit.content)),
                until: edit.until.0,
            };
            Body::Edits(pb::Edits { edits: edits.iter().map(one).collect() })
        }
        Answer::Threads(page) => Body::Threads(threads::write_page(page)),
        Answer::Thread(thread) => Body::Thread(threads::write(thread)),
        Answer::Scheduled(messages) => Body::ScheduledMessages(pb::ScheduledMessages {
            messages: messages.iter().map(scheduled::write).collect(),
        }),
        Answer::Pins(pins) => sequences(pins.iter().map(|(seq, _)| *seq)),
        Answer::Mentions(seqs) => sequences(seqs.iter().copied()),
        Answer::Receipts(receipts) => Body::Receipts(pb::Receipts {
            read: names(&receipts.read),
            delivered: names(&receipts.delivered),
            unread: names(&receipts.unread),
        }),
        other => return answer_accounts(other, subject).or_else(|| answer_group(other)),
    };
    Some(body)
}

fn answer_accounts(answer: &Answer, subject: &str) -> Option<Body> {
    Some(match answer {
        Answer::Relation(relation) => {
            Body::Relation(accounts::write_relation(&subject.parse().ok()?, relation))
        }
        Answer::Friends(page) => {
            let (friends, next) = rows(page, accounts::write_friend);
            Body::Friends(pb::Friends { friends, next })
        }
        Answer::FriendGroups(groups) => Body::FriendGroups(accounts::write_friend_groups(groups)),
        Answer::Requests(page) => {
            let (requests, next) = rows(page, accounts::write_request);
            Body::FriendRequests(pb::FriendRequests { requests, next })
        }
        Answer::Blocks(page) => users(page),
        Answer::Follows(page) => users(page),
        Answer::Reactions(page) => users(page),
        Answer::Cursors(page) => {
            let (cursors, next) = rows(page, |user, cursor| pb::Cursor {
                user: user.to_string(),
                read: cursor.read.0,
                delivered: cursor.delivered.0,
                visible_from: Some(cursor.visible_from.0).filter(|seq| *seq > 1).unwrap_or(0),
            });
            Body::Cursors(pb::Cursors { cursors, next })
        }
        _ => return None,
    })
}

fn answer_group(answer: &Answer) -> Option<Body> {
    Some(match answer {
        Answer::Group(view) => Body::Group(group::write(view)),
        Answer::Channels(channels) => Body::Groups(pb::Groups {
            groups: channels.iter().map(group::write).collect(),
            next: String::new(),
        }),
        Answer::Members(page) => {
            let (members, next) =
                rows(page, |user, member| group::write_member(Some(user), member));
            Body::Members(pb::Members { members, next })
        }
        Answer::FoundMembers(found) => {
            let write = |(user, member): &(UserId, _)| group::write_member(Some(user), member);
            Body::Members(pb::Members {
                members: found.rows.iter().map(write).collect(),
                next: found.next.as_ref().map(text::member_cursor_text).unwrap_or_default(),
            })
        }
        Answer::Communities(found) => Body::Groups(pb::Groups {
            groups: found.rows.iter().map(group::write).collect(),
            next: found.next.as_ref().map(ToString::to_string).unwrap_or_default(),
        }),
        Answer::JoinRequests(page) => {
            let (joins, next) = rows(page, |user, request| group::write_join(Some(user), request));
            Body::Joins(pb::Joins { joins, next })
        }
        Answer::Bans(page) => {
            let (bans, next) = rows(page, group::write_ban);
            Body::Bans(pb::Bans { bans, next })
        }
        Answer::Attributes(attributes) => {
            let one = |attribute: &state_chat::model::group::Attribute| pb::Attribute {
                value: attribute.value.clone(),
                version: attribute.version,
            };
            let attributes = attributes.iter().map(|(key, value)| (key.clone(), one(value)));
            Body::Attributes(pb::Attributes { attributes: attributes.collect() })
        }
        Answer::Counters(counters) => Body::Counters(pb::Counters { counters: counters.clone() }),
        _ => return None,
    })
}

/// The rows of a page, and the key to go on after.
pub fn rows<K: ToString, V, T>(
    page: &Page<K, V>,
    mut write: impl FnMut(&K, &V) -> T,
) -> (Vec<T>, String) {
    let next = if page.more { page.rows.last() } else { None };
    let next = next.map(|(key, _)| key.to_string()).unwrap_or_default();
    (page.rows.iter().map(|(key, value)| write(key, value)).collect(), next)
}

fn profile(view: &ProfileView) -> pb::Profile {
    profile_of(&view.user, &view.profile)
}

/// A user's profile in wire form.
#[must_use]
pub fn profile_of(user: &UserId, profile: &proto::im::Profile) -> pb::Profile {
    accounts::write_profile(user.as_str(), profile)
}

fn users<V>(page: &Page<UserId, V>) -> Body {
    let (users, next) = rows(page, |user, _| user.to_string());
    Body::Users(pb::Users { users, next })
}

fn sequences(seqs: impl Iterator<Item = Sequence>) -> Body {
    Body::Sequences(pb::Sequences { seqs: seqs.map(|seq| seq.0).collect() })
}

fn history(page: &HistoryPage, subject: &str) -> pb::Messages {
    pb::Messages {
        conversation: subject.to_owned(),
        messages: page.messages.iter().map(content::write_message).collect(),
        first: page.first.0,
        head: page.head.0,
        revision: page.revision,
        next: page.next.map(|seq| seq.0),
    }
}

/// A conversation in its wire form.
pub fn conversation(view: &ConversationView) -> pb::Conversation {
    let settings = &view.own.settings;
    let peer = view.peer.unwrap_or_default();
    let (community, community_title) = view.community.clone().unzip();
    pb::Conversation {
        id: view.conversation.to_string(),
        head: view.head.head.0,
        first: view.head.first.0,
        revision: view.head.revision,
        version: view.head.version,
        at: view.head.at.0,
        members: view.head.members,
        read: view.member.read.0,
        delivered: view.member.delivered.0,
        unread: view.unread,
        pinned: settings.pinned,
        muted_until: settings.muted_until.0,
        marks: settings.marks,
        draft: settings.draft.clone(),
        folders: settings.folders.iter().cloned().collect(),
        listed: view.listed,
        last: view.last.as_deref().map(content::write_message),
        role: group::write_role(view.member.role).into(),
        title: view.title.clone(),
        avatar: view.avatar.clone(),
        mentioned: view.mentioned,
        peer_read: peer.read.0,
        peer_delivered: peer.delivered.0,
        first_visible: view.first_visible.0,
        active_at: view.active_at.0,
        thread_unread: view.thread_unread,
        no_unread: !view.head.counts,
        community: community.map(|id| id.to_string()).unwrap_or_default(),
        community_title: community_title.unwrap_or_default(),
    }
}

fn synced(sync: &SyncAnswer) -> pb::Synced {
    pb::Synced {
        changes: sync.changes.iter().map(|(seq, what, value)| change(*seq, what, value)).collect(),
        conversations: sync.heads.iter().map(conversation).collect(),
        user_seq: sync.next.0,
        heads: text::heads_text(&sync.next_heads),
        more: sync.more,
        reset: sync.reset,
        profiles: sync.profiles.iter().map(profile).collect(),
    }
}

/// What an entity is, its id, and the message if it is about one.
pub(crate) fn entity(entity: &Entity) -> (pb::Entity, String, u64) {
    let (what, id) = match entity {
        Entity::Account => (pb::Entity::Account, String::new()),
        Entity::Profile => (pb::Entity::Profile, String::new()),
        Entity::Device(device) => (pb::Entity::Device, device.to_string()),
        Entity::Friend(user) => (pb::Entity::Friend, user.to_string()),
        Entity::RequestIn(user) => (pb::Entity::RequestIn, user.to_string()),
        Entity::RequestOut(user) => (pb::Entity::RequestOut, user.to_string()),
        Entity::FriendGroups => (pb::Entity::FriendGroups, String::new()),
        Entity::Block(user) => (pb::Entity::Block, user.to_string()),
        Entity::Following(user) => (pb::Entity::Following, user.to_string()),
        Entity::Conversation(conversation) => (pb::Entity::Conversation, conversation.to_string()),
        Entity::Hidden(conversation, seq) => {
            return (pb::Entity::HiddenMessage, conversation.to_string(), seq.0);
        }
        Entity::JoinRequest(group) => (pb::Entity::JoinRequest, group.to_string()),
        Entity::Thread(conversation, root) => {
            return (pb::Entity::Thread, conversation.to_string(), root.0);
        }
        Entity::Scheduled => (pb::Entity::Scheduled, String::new()),
    };
    (what, id, 0)
}

fn change(user_seq: UserSeq, what: &Entity, value: &Value) -> pb::Change {
    use pb::change::Value as Change;
    let (kind, id, seq) = entity(what);
    let user = || id.parse::<UserId>().ok();
    let response = match value {
        Value::Gone | Value::There | Value::Block(_) | Value::Follow(_) => None,
        Value::Account(account) => Some(Change::Account(accounts::write_account("", account))),
        Value::Profile(profile) => Some(Change::Profile(accounts::write_profile("", profile))),
        Value::Device(device) => Some(Change::Device(accounts::write_device(device))),
        Value::Friend(friend) => {
            user().map(|user| Change::Friend(accounts::write_friend(&user, friend)))
        }
        Value::Request(request) => {
            user().map(|user| Change::Request(accounts::write_request(&user, request)))
        }
        Value::FriendGroups(groups) => {
            Some(Change::FriendGroups(accounts::write_friend_groups(groups)))
        }
        Value::Conversation(view) => Some(Change::Conversation(conversation(view))),
        Value::JoinRequest(request) => Some(Change::Join(group::write_join(None, request))),
        Value::Thread(thread) => Some(Change::Thread(threads::write(thread))),
    };
    pb::Change {
        user_seq: user_seq.0,
        entity: kind.into(),
        id,
        seq,
        gone: matches!(value, Value::Gone),
        value: response,
    }
}

/// A code on its own, for closing frames.
#[must_use]
pub fn code(code: ErrorCode) -> pb::Error {
    pb::Error {
        code: code.number().into(),
        name: code.name().to_owned(),
        message: code.text().to_owned(),
        remedy: code.action().to_owned(),
        ..pb::Error::default()
    }
}

/// A message in wire form.
#[must_use]
pub fn message(message: &state_chat::model::message::Message) -> pb::Message {
    content::write_message(message)
}

/// A content in wire form.
#[must_use]
pub fn content(content: &state_chat::model::Content) -> pb::Content {
    content::write(content)
}
