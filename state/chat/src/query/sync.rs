//! Incremental device sync: the user's changed entities and updated conversations.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    string::ToString as _,
    vec::Vec,
};

use proto::{
    im::{ConversationId, Reject, UserId, UserSeq},
    store::RESTORED_AT_KEY,
    time::LogTime,
};
use proto_chat::{self as pb, change::Value};

use super::{Reader, account, conversation, relation, thread::VisibleThreads};
use crate::{
    ChatRows,
    key::{self, table},
    model::{
        Entity, UserConversation,
        conversation::ChangeHead,
        limit::{CONVERSATIONS_MAX, FRIENDS_MAX, PAGE_MAX},
        query::{HeadCursor, SyncFrom},
    },
    scan::Scan,
    to_wire, tx,
};

pub(super) fn respond(reader: &Reader<'_>, from: &SyncFrom) -> Result<pb::Synced, Reject> {
    reader.only(&from.user)?;

    // After a restore, sequence numbers that the device knows are given to other messages. After a
    // reset of log time, its cursor lies in the future.
    let epoch = epoch(reader);
    let is_of_lost_history = from.heads.epoch != epoch && from.heads != HeadCursor::default();

    let mut answer = pb::Synced::default();
    let known = if from.from_now || is_of_lost_history {
        present(reader, from, &mut answer)
    } else {
        let limit = from.limit.clamp(1, PAGE_MAX);
        changes(reader, from, limit, &mut answer);
        heads(reader, from, limit, &mut answer)
    };
    answer.heads = HeadCursor { epoch, ..known }.to_string();
    Ok(answer)
}

fn epoch(reader: &Reader<'_>) -> u64 {
    let restored_at = reader.view.get(RESTORED_AT_KEY);
    restored_at.and_then(|bytes| bytes.first_chunk().copied()).map_or(0, u64::from_be_bytes)
}

/// Things that changed after the last change the device knows.
fn changes(reader: &Reader<'_>, from: &SyncFrom, limit: usize, answer: &mut pb::Synced) {
    let user = &from.user;
    let log: ChangeHead = reader.read(&key::change_head(user)).unwrap_or_default();
    // Before the floor something may be missing; beyond the head is a log that is not this one.
    if (from.after < log.floor && from.after > UserSeq(0)) || from.after > log.head {
        answer.reset = true;
        answer.user_seq = log.head.0;
        return;
    }
    // Most syncs end here, and are spared a search in every segment of the store.
    if from.after == log.head {
        answer.user_seq = log.head.0;
        return;
    }

    let prefix = key::of_user(table::CHANGE, user);
    let scan = Scan::new(reader.view, prefix).at_least(from.after.next().0);
    let page = scan.page::<UserSeq, Entity>(limit, |rest| rest.number().map(UserSeq));
    answer.more |= page.more;
    answer.user_seq = page.rows.last().filter(|_| page.more).map_or(log.head, |(seq, _)| *seq).0;
    answer.changes = page.rows.iter().map(|(seq, what)| change(reader, user, *seq, what)).collect();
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

/// Adds one page of the conversations and profiles that moved, and returns the position after it.
fn heads(
    reader: &Reader<'_>,
    from: &SyncFrom,
    limit: usize,
    answer: &mut pb::Synced,
) -> HeadCursor {
    let moved = moved(reader, from);
    let more = moved.len() > limit;
    answer.more |= more;
    let mut known = HeadCursor { at: from.heads.at, ..HeadCursor::default() };

    for ((at, id), moved) in moved.into_iter().take(limit) {
        if moved.conversation {
            answer.conversations.extend(conversation::view(reader, &from.user, &id));
        }
        if let Some(peer) =
            id.pair().and_then(|pair| pair.other(&from.user)).filter(|_| moved.profile)
        {
            let as_user = Reader { viewer: Some(&from.user), ..*reader };
            answer.profiles.extend(account::profile(&as_user, peer));
        }
        // On the last page all are known; others that move within the same millisecond are returned
        // next time, these perhaps once more.
        known.at = at;
        known.after = more.then_some(id);
    }
    known
}

/// The position from which a device misses nothing that is applied later. It is taken from the
/// rows, since this node's clock may be ahead of the entries that it has yet to apply.
fn present(reader: &Reader<'_>, from: &SyncFrom, answer: &mut pb::Synced) -> HeadCursor {
    let log: ChangeHead = reader.read(&key::change_head(&from.user)).unwrap_or_default();
    let from_start = SyncFrom { heads: HeadCursor::default(), ..from.clone() };
    let at = moved(reader, &from_start).pop_last().map(|((at, _), _)| at).unwrap_or_default();
    answer.reset = true;
    answer.user_seq = log.head.0;
    HeadCursor { at, ..HeadCursor::default() }
}

/// A thing that changed, as it is now.
fn change(reader: &Reader<'_>, user: &UserId, user_seq: UserSeq, what: &Entity) -> pb::Change {
    let value = value(reader, user, what);
    let exists = match what {
        Entity::Block(peer) => reader.has_blocked(user, peer),
        Entity::Following(peer) => reader.read(&key::following(user, peer)).is_some(),
        Entity::Hidden(id, seq) => reader.read(&key::hidden(user, id, *seq)).is_some(),
        Entity::Scheduled => true,
        _ => value.is_some(),
    };
    let (entity, id, seq) = to_wire::entity(what);
    pb::Change { user_seq: user_seq.0, entity: entity.into(), id, seq, gone: !exists, value }
}

/// The present value of a thing; `None` if it is gone, or if its entity says all.
fn value(reader: &Reader<'_>, user: &UserId, what: &Entity) -> Option<Value> {
    let request = |peer, row| Some(to_wire::friend_request(peer, &reader.read(&row)?));
    Some(match what {
        Entity::Account => Value::Account(to_wire::account("", &reader.read(&key::account(user))?)),
        Entity::Profile => Value::Profile(to_wire::profile("", &reader.read(&key::profile(user))?)),
        Entity::Device(id) => {
            Value::Device(to_wire::device(id, &ChatRows(reader.view).login(user, id)?))
        }
        Entity::Friend(peer) => Value::Friend(relation::friend(reader, user, peer)?),
        Entity::RequestIn(peer) => Value::Request(request(peer, key::request_in(user, peer))?),
        Entity::RequestOut(peer) => Value::Request(request(peer, key::request_out(user, peer))?),
        Entity::FriendGroups => {
            Value::FriendGroups(to_wire::friend_groups(&relation::friend_groups(reader, user)))
        }
        Entity::Conversation(id) => Value::Conversation(conversation::view(reader, user, id)?),
        Entity::JoinRequest(group) => {
            Value::Join(to_wire::join_request(None, &reader.read(&key::join_request(group, user))?))
        }
        Entity::Thread(id, root) => {
            Value::Thread(VisibleThreads::read(reader, user, id).ok()?.view(*root).ok()?)
        }
        Entity::Block(_) | Entity::Following(_) | Entity::Hidden(..) | Entity::Scheduled => {
            return None;
        }
    })
}
