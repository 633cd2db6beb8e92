//! Incremental device sync: the user's changed entities and updated conversations.

use alloc::{
    boxed::Box,
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use proto::{
    im::{ConversationId, Reject, UserId, UserSeq},
    store::RESTORED_AT_KEY,
    time::LogTime,
};

use super::{Reader, account, conversation, relation, thread::VisibleThreads};
use crate::{
    key::{self, table},
    model::{
        Answer, Entity, UserConversation,
        conversation::ChangeHead,
        limit::{CONVERSATIONS_MAX, FRIENDS_MAX, PAGE_MAX},
        query::{HeadCursor, SyncAnswer, SyncFrom, Value},
    },
    scan::Scan,
    tx,
};

pub(super) fn answer(reader: &Reader<'_>, from: &SyncFrom) -> Result<Answer, Reject> {
    reader.only(&from.user)?;

    // After a restore, sequence numbers that the device knows are given to other messages. After a
    // reset of log time, its cursor lies in the future.
    let epoch = epoch(reader);
    let is_of_lost_history = from.heads.epoch != epoch && from.heads != HeadCursor::default();

    let mut answer = SyncAnswer::default();
    if from.from_now || is_of_lost_history {
        answer = present(reader, from);
    } else {
        let limit = from.limit.clamp(1, PAGE_MAX);
        changes(reader, from, limit, &mut answer);
        heads(reader, from, limit, &mut answer);
    }
    answer.next_heads.epoch = epoch;
    Ok(Answer::Sync(Box::new(answer)))
}

fn epoch(reader: &Reader<'_>) -> u64 {
    let restored_at = reader.view.get(RESTORED_AT_KEY);
    restored_at.and_then(|bytes| bytes.first_chunk().copied()).map_or(0, u64::from_be_bytes)
}

/// Things that changed after the last change the device knows.
fn changes(reader: &Reader<'_>, from: &SyncFrom, limit: usize, answer: &mut SyncAnswer) {
    let user = &from.user;
    let log: ChangeHead = reader.read(&key::change_head(user)).unwrap_or_default();
    // Before the floor something may be missing; beyond the head is a log that is not this one.
    if (from.after < log.floor && from.after > UserSeq(0)) || from.after > log.head {
        answer.reset = true;
        answer.next = log.head;
        return;
    }
    // Most syncs end here, and are spared a search in every segment of the store.
    if from.after == log.head {
        answer.next = log.head;
        return;
    }

    let prefix = key::of_user(table::CHANGE, user);
    let scan = Scan::new(reader.view, prefix).at_least(from.after.next().0);
    let page = scan.page::<UserSeq, Entity>(limit, |rest| rest.number().map(UserSeq));
    answer.more |= page.more;
    let last = page.rows.last().map(|(seq, _)| *seq);
    answer.next = if page.more { last.unwrap_or(log.head) } else { log.head };
    let with_value = |(seq, entity): (UserSeq, Entity)| {
        let value = value(reader, user, &entity);
        (seq, entity, value)
    };
    answer.changes = page.rows.into_iter().map(with_value).collect();
}

/// What the cursor `heads` passes over. A profile stands under the id of the private conversation
/// with its owner, whether or not that exists.
#[derive(Clone, Copy, Default)]
struct Moved {
    conversation: bool,
    profile: bool,
}

/// What moved since the device looked last, in the order of the cursor. It is found by the user's
/// lists, so that a message or a new profile writes nothing for those who get it.
fn moved(reader: &Reader<'_>, from: &SyncFrom) -> BTreeMap<(LogTime, ConversationId), Moved> {
    let user = &from.user;
    let known = &from.heads;
    let is_news = |at: LogTime, conversation: &ConversationId| {
        at > known.at || (at == known.at && known.after.as_ref().is_none_or(|id| conversation > id))
    };

    // What is dated in the future is from before a reset of log time, and counts as of that reset.
    // Otherwise it would draw the cursor past all that happens until then.
    let reset_at = LogTime(epoch(reader));
    let dated = |at: LogTime| if reset_at.0 > 0 && at > reader.at { reset_at } else { at };

    let own = conversation::own_rows(reader, user);
    let mut moved: BTreeMap<_, Moved> = BTreeMap::new();
    let mut peers_at = BTreeMap::new();
    if from.peers {
        let prefix = key::of_user(table::PEER_MOVED, user);
        let most = CONVERSATIONS_MAX as usize;
        peers_at
            .extend(tx::rows::<LogTime, _>(reader.view, &prefix, most, |rest| rest.conversation()));
        // That a conversation has moved would tell when its peer has read it.
        peers_at.retain(|conversation: &ConversationId, at: &mut LogTime| {
            let peer = conversation.pair().and_then(|pair| pair.other(user));
            !is_news(dated(*at), conversation)
                || peer.is_none_or(|peer| reader.shows_activity(peer, user))
        });
        for (conversation, at) in profile_changes(reader, user, &own) {
            let at = dated(at);
            if is_news(at, &conversation) {
                moved.entry((at, conversation.clone())).or_default().profile = true;
            }
            let latest = peers_at.entry(conversation).or_default();
            *latest = at.max(dated(*latest));
        }
    }

    for (conversation, own) in own {
        let Some(head) = reader.read(&key::head(&conversation)) else { continue };
        let peer_at = peers_at.get(&conversation).copied().unwrap_or_default();
        let at = dated(head.at).max(dated(own.since)).max(dated(peer_at));
        if is_news(at, &conversation) {
            moved.entry((at, conversation)).or_default().conversation = true;
        }
    }
    moved
}

/// When the profiles of a user's friends and private peers last changed, for those that ever did.
fn profile_changes(
    reader: &Reader<'_>,
    user: &UserId,
    own: &[(ConversationId, UserConversation)],
) -> Vec<(ConversationId, LogTime)> {
    let friends = key::of_user(table::FRIEND, user);
    let friends = tx::keys(reader.view, &friends, FRIENDS_MAX as usize, |rest| rest.user());
    let peers = own.iter().filter_map(|(conversation, _)| conversation.pair()?.other(user));
    let others: BTreeSet<&UserId> = peers.chain(&friends).collect();

    let change = |other| {
        let at = reader.read(&key::profile_changed(other))?;
        Some((ConversationId::between(user, other).ok()?, at))
    };
    others.into_iter().filter_map(change).collect()
}

/// One page of the conversations and profiles that moved.
fn heads(reader: &Reader<'_>, from: &SyncFrom, limit: usize, answer: &mut SyncAnswer) {
    let moved = moved(reader, from);
    let more = moved.len() > limit;
    answer.more |= more;
    answer.next_heads.at = from.heads.at;

    for ((at, id), moved) in moved.into_iter().take(limit) {
        if moved.conversation {
            answer.heads.extend(conversation::view(reader, &from.user, &id));
        }
        if let Some(peer) =
            id.pair().and_then(|pair| pair.other(&from.user)).filter(|_| moved.profile)
        {
            let as_user = Reader { viewer: Some(&from.user), ..*reader };
            answer.profiles.extend(account::shown(&as_user, peer));
        }
        // On the last page all are known; others that move within the same millisecond are returned
        // next time, these perhaps once more.
        answer.next_heads.at = at;
        answer.next_heads.after = more.then_some(id);
    }
}

/// The position from which a device misses nothing that is applied later. It is taken from the
/// rows, since this node's clock may be ahead of the entries that it has yet to apply.
fn present(reader: &Reader<'_>, from: &SyncFrom) -> SyncAnswer {
    let log: ChangeHead = reader.read(&key::change_head(&from.user)).unwrap_or_default();
    let from_start = SyncFrom { heads: HeadCursor::default(), ..from.clone() };
    let at = moved(reader, &from_start).pop_last().map(|((at, _), _)| at).unwrap_or_default();
    let next_heads = HeadCursor { at, ..HeadCursor::default() };
    SyncAnswer { reset: true, next: log.head, next_heads, ..SyncAnswer::default() }
}

/// The present value of a thing.
fn value(reader: &Reader<'_>, user: &UserId, entity: &Entity) -> Value {
    let found = match entity {
        Entity::Account => reader.read(&key::account(user)).map(Box::new).map(Value::Account),
        Entity::Profile => reader.read(&key::profile(user)).map(Box::new).map(Value::Profile),
        Entity::Device(device) => account::devices(reader, user)
            .into_iter()
            .find(|info| info.device == *device)
            .map(|info| Value::Device(Box::new(info))),
        Entity::Friend(peer) => reader.read(&key::friend(user, peer)).map(|mut friend| {
            relation::hide_gone(&mut friend, &relation::friend_groups(reader, user));
            Value::Friend(Box::new(friend))
        }),
        Entity::RequestIn(peer) => {
            reader.read(&key::request_in(user, peer)).map(Box::new).map(Value::Request)
        }
        Entity::RequestOut(peer) => {
            reader.read(&key::request_out(user, peer)).map(Box::new).map(Value::Request)
        }
        Entity::FriendGroups => {
            Some(Value::FriendGroups(Box::new(relation::friend_groups(reader, user))))
        }
        Entity::Block(peer) => reader.read(&key::block(user, peer)).map(Value::Block),
        Entity::Following(peer) => reader.read(&key::following(user, peer)).map(Value::Follow),
        Entity::Conversation(id) => {
            conversation::view(reader, user, id).map(Box::new).map(Value::Conversation)
        }
        Entity::Hidden(id, seq) => reader.read(&key::hidden(user, id, *seq)).map(|()| Value::There),
        Entity::JoinRequest(group) => {
            reader.read(&key::join_request(group, user)).map(Box::new).map(Value::JoinRequest)
        }
        Entity::Thread(id, root) => {
            let thread = VisibleThreads::read(reader, user, id).and_then(|all| all.view(*root));
            thread.ok().map(Box::new).map(Value::Thread)
        }
        Entity::Scheduled => Some(Value::There),
    };
    found.unwrap_or(Value::Gone)
}
