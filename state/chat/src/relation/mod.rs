//! Relations: friends, requests, blocks and follows. One command writes both sides.

pub(crate) mod friend_group;

use alloc::{collections::BTreeSet, string::String};

use proto::{
    im::{
        Reject, UserId,
        account::FriendRule,
        reject::{LimitKind, Part},
    },
    time::LogTime,
};

use crate::{
    actor::{VerifiedActor, existing},
    blocking, check,
    expiry::{self, ExpiryTask},
    key,
    model::{
        Block, ChatReply, Entity, Follow, Friend, FriendRequest,
        command::RelationAction,
        event::RequestOutcome,
        limit::{
            BLOCKS_MAX, FOLLOWING_MAX, FRIENDS_MAX, LABEL_BYTES_MAX, REQUEST_BYTES_MAX,
            REQUESTS_MAX,
        },
        relation::FriendGroups,
    },
    tx::{self, Tx},
};

/// Does what a user asks about another.
pub(crate) fn act(
    tx: &mut Tx<'_>,
    requester: &VerifiedActor,
    peer: &UserId,
    action: &RelationAction,
) -> Result<ChatReply, Reject> {
    let user = requester.user()?;
    if user == peer {
        return Err(Reject::Oneself);
    }
    match action {
        RelationAction::Request { message, source, remark } => {
            let words = FriendRequest {
                message: message.clone(),
                source: source.clone(),
                remark: remark.clone(),
                ..FriendRequest::default()
            };
            request(tx, user, peer, words)
        }
        RelationAction::Cancel => withdraw(tx, user, peer),
        RelationAction::Accept { remark } => accept(tx, user, peer, remark),
        RelationAction::Refuse => withdraw(tx, peer, user),
        RelationAction::Befriend { source } => {
            requester.backend_only()?;
            existing(tx, peer)?;
            check::within(Part::Name, source.len(), LABEL_BYTES_MAX)?;
            befriend(tx, (user, ""), (peer, ""), source)
        }
        RelationAction::Unfriend => unfriend(tx, user, peer),
        RelationAction::SetFriend { remark, groups } => {
            set_friend(tx, user, peer, remark.as_ref(), groups.as_ref())
        }
        RelationAction::Block => block(tx, user, peer),
        RelationAction::Unblock => unblock(tx, user, peer),
        RelationAction::Follow => follow(tx, user, peer),
        RelationAction::Unfollow => {
            unfollow(tx, user, peer);
            Ok(ChatReply::Done)
        }
    }
}

/// Whether they are friends.
pub(crate) fn are_friends(tx: &Tx<'_>, one: &UserId, other: &UserId) -> bool {
    tx.has(&key::friend(one, other))
}

/// Refuses if one of them blocked the other.
pub(crate) fn check_blocks(tx: &Tx<'_>, one: &UserId, other: &UserId) -> Result<(), Reject> {
    if tx.has(&key::block(one, other)) || tx.has(&key::block(other, one)) {
        return Err(Reject::Blocked);
    }
    Ok(())
}

fn request(
    tx: &mut Tx<'_>,
    user: &UserId,
    peer: &UserId,
    words: FriendRequest,
) -> Result<ChatReply, Reject> {
    check::within(Part::Request, words.message.len(), REQUEST_BYTES_MAX)?;
    check::within(Part::Name, words.source.len(), LABEL_BYTES_MAX)?;
    check::within(Part::Name, words.remark.len(), LABEL_BYTES_MAX)?;
    let rules = existing(tx, peer)?.rules;
    if are_friends(tx, user, peer) {
        return Ok(ChatReply::Request(RequestOutcome::Accepted));
    }
    check_blocks(tx, user, peer)?;
    if let Some(theirs) = waiting(tx, peer, user) {
        return befriend(tx, (user, &words.remark), (peer, &theirs.remark), &theirs.source);
    }
    match rules.friends {
        FriendRule::Anyone => befriend(tx, (user, &words.remark), (peer, ""), &words.source),
        FriendRule::Nobody => Err(Reject::ContactRefused { user: peer.clone() }),
        FriendRule::Approval => ask(tx, user, peer, words),
    }
}

/// The request of `asker` that `asked` has not answered, if its time is not over.
fn waiting(tx: &Tx<'_>, requester: &UserId, recipient: &UserId) -> Option<FriendRequest> {
    tx.read(&key::request_out(requester, recipient)).filter(|request| request.expires_at > tx.at)
}

/// Files a request with both, in place of an earlier one.
fn ask(
    tx: &mut Tx<'_>,
    user: &UserId,
    peer: &UserId,
    words: FriendRequest,
) -> Result<ChatReply, Reject> {
    if !tx.has(&key::request_out(user, peer)) {
        check::room(LimitKind::Requests, tx.account_counts(user).requests_out, REQUESTS_MAX)?;
        check::room(LimitKind::Requests, tx.account_counts(peer).requests_in, REQUESTS_MAX)?;
    }
    remove_request(tx, user, peer);
    let expires_at = tx.at + tx::settings(tx).request_lives;
    let request = FriendRequest { at: tx.at, expires_at, ..words };
    tx.put(key::request_out(user, peer), &request);
    tx.put(key::request_in(peer, user), &FriendRequest { remark: String::new(), ..request });
    expiry::schedule(
        tx,
        expires_at,
        &ExpiryTask::FriendRequest { requester: user.clone(), recipient: peer.clone() },
    );
    tx.count(user, |counts| counts.requests_out += 1);
    tx.count(peer, |counts| counts.requests_in += 1);
    emit_request(tx, user, peer);
    Ok(ChatReply::Request(RequestOutcome::Waits))
}

/// Removes a request from both, if there is one; returns whether there was.
fn remove_request(tx: &mut Tx<'_>, requester: &UserId, recipient: &UserId) -> bool {
    let Some(request) = tx.read(&key::request_out(requester, recipient)) else {
        return false;
    };
    let task =
        ExpiryTask::FriendRequest { requester: requester.clone(), recipient: recipient.clone() };
    expiry::unschedule(tx, request.expires_at, &task);
    tx.remove(key::request_out(requester, recipient));
    tx.remove(key::request_in(recipient, requester));
    tx.count(requester, |counts| counts.requests_out -= 1);
    tx.count(recipient, |counts| counts.requests_in -= 1);
    true
}

fn emit_request(tx: &mut Tx<'_>, requester: &UserId, recipient: &UserId) {
    tx.changed(requester, Entity::RequestOut(recipient.clone()));
    tx.changed(recipient, Entity::RequestIn(requester.clone()));
}

/// Ends a request without an answer that makes friends.
pub(crate) fn drop_request(tx: &mut Tx<'_>, requester: &UserId, recipient: &UserId) -> bool {
    let was = remove_request(tx, requester, recipient);
    if was {
        emit_request(tx, requester, recipient);
    }
    was
}

fn withdraw(tx: &mut Tx<'_>, requester: &UserId, recipient: &UserId) -> Result<ChatReply, Reject> {
    if drop_request(tx, requester, recipient) {
        Ok(ChatReply::Done)
    } else {
        Err(Reject::RequestNotFound)
    }
}

fn accept(
    tx: &mut Tx<'_>,
    user: &UserId,
    peer: &UserId,
    remark: &str,
) -> Result<ChatReply, Reject> {
    check::within(Part::Name, remark.len(), LABEL_BYTES_MAX)?;
    if are_friends(tx, user, peer) {
        return Ok(ChatReply::Request(RequestOutcome::Accepted));
    }
    let theirs = waiting(tx, peer, user).ok_or(Reject::RequestNotFound)?;
    existing(tx, peer)?;
    befriend(tx, (user, remark), (peer, &theirs.remark), &theirs.source)
}

/// Makes them friends on both sides, and ends their requests.
fn befriend(
    tx: &mut Tx<'_>,
    one: (&UserId, &str),
    other: (&UserId, &str),
    source: &str,
) -> Result<ChatReply, Reject> {
    let now = tx.at;
    import_friendship(tx, one, other, source, now)?;
    Ok(ChatReply::Request(RequestOutcome::Accepted))
}

/// Makes them friends since then; `false` if they are friends already.
pub(crate) fn import_friendship(
    tx: &mut Tx<'_>,
    one: (&UserId, &str),
    other: (&UserId, &str),
    source: &str,
    since: LogTime,
) -> Result<bool, Reject> {
    if are_friends(tx, one.0, other.0) {
        return Ok(false);
    }
    for (user, _) in [one, other] {
        check::room(LimitKind::Friends, tx.account_counts(user).friends, FRIENDS_MAX)?;
    }
    drop_request(tx, one.0, other.0);
    drop_request(tx, other.0, one.0);
    for ((user, remark), (peer, _)) in [(one, other), (other, one)] {
        let friend =
            Friend { since, remark: remark.into(), groups: BTreeSet::new(), source: source.into() };
        tx.put(key::friend(user, peer), &friend);
        tx.count(user, |counts| counts.friends += 1);
        tx.changed(user, Entity::Friend(peer.clone()));
    }
    Ok(true)
}

fn unfriend(tx: &mut Tx<'_>, user: &UserId, peer: &UserId) -> Result<ChatReply, Reject> {
    if end_friendship(tx, user, peer) {
        Ok(ChatReply::Done)
    } else {
        Err(Reject::NotFriends { user: peer.clone() })
    }
}

/// Ends a friendship on both sides; returns whether there was one.
pub(crate) fn end_friendship(tx: &mut Tx<'_>, one: &UserId, other: &UserId) -> bool {
    if !are_friends(tx, one, other) {
        return false;
    }
    for (user, peer) in [(one, other), (other, one)] {
        tx.remove(key::friend(user, peer));
        tx.count(user, |counts| counts.friends -= 1);
        tx.changed(user, Entity::Friend(peer.clone()));
    }
    true
}

fn set_friend(
    tx: &mut Tx<'_>,
    user: &UserId,
    peer: &UserId,
    remark: Option<&String>,
    groups: Option<&BTreeSet<u16>>,
) -> Result<ChatReply, Reject> {
    let row = key::friend(user, peer);
    let before = tx.read(&row).ok_or_else(|| Reject::NotFriends { user: peer.clone() })?;
    let mut friend = before.clone();
    if let Some(remark) = remark {
        check::within(Part::Name, remark.len(), LABEL_BYTES_MAX)?;
        friend.remark.clone_from(remark);
    }
    if let Some(groups) = groups {
        let known: FriendGroups = tx.read(&key::friend_groups(user)).unwrap_or_default();
        if !groups.iter().all(|number| known.names.contains_key(number)) {
            return Err(Reject::FriendGroupNotFound);
        }
        friend.groups.clone_from(groups);
    }
    if friend != before {
        tx.put(row, &friend);
        tx.changed(user, Entity::Friend(peer.clone()));
    }
    Ok(ChatReply::Done)
}

/// The friendship stays, for the day it is taken back; requests and follows end.
fn block(tx: &mut Tx<'_>, user: &UserId, peer: &UserId) -> Result<ChatReply, Reject> {
    existing(tx, peer)?;
    let row = key::block(user, peer);
    if tx.has(&row) {
        return Ok(ChatReply::Done);
    }
    check::room(LimitKind::Blocks, tx.account_counts(user).blocks, BLOCKS_MAX)?;
    tx.put(row, &Block { since: tx.at });
    tx.count(user, |counts| counts.blocks += 1);
    tx.changed(user, Entity::Block(peer.clone()));
    drop_request(tx, user, peer);
    drop_request(tx, peer, user);
    unfollow(tx, user, peer);
    unfollow(tx, peer, user);
    blocking::on_changed(tx, user, peer);
    Ok(ChatReply::Done)
}

fn unblock(tx: &mut Tx<'_>, user: &UserId, peer: &UserId) -> Result<ChatReply, Reject> {
    let row = key::block(user, peer);
    if tx.has(&row) {
        tx.remove(row);
        tx.count(user, |counts| counts.blocks -= 1);
        tx.changed(user, Entity::Block(peer.clone()));
        blocking::on_changed(tx, user, peer);
    }
    Ok(ChatReply::Done)
}

fn follow(tx: &mut Tx<'_>, user: &UserId, peer: &UserId) -> Result<ChatReply, Reject> {
    existing(tx, peer)?;
    if tx.has(&key::following(user, peer)) {
        return Ok(ChatReply::Done);
    }
    check_blocks(tx, user, peer)?;
    check::room(LimitKind::Follows, tx.account_counts(user).following, FOLLOWING_MAX)?;
    let since: LogTime = tx.at;
    tx.put(key::following(user, peer), &Follow { since });
    tx.put(key::follower(peer, user), &Follow { since });
    tx.count(user, |counts| counts.following += 1);
    tx.count(peer, |counts| counts.followers += 1);
    tx.changed(user, Entity::Following(peer.clone()));
    Ok(ChatReply::Done)
}

/// Ends a follow on both sides, if there is one. Followers are not in the change log of whom they
/// follow: there may be millions.
pub(crate) fn unfollow(tx: &mut Tx<'_>, user: &UserId, peer: &UserId) {
    if tx.has(&key::following(user, peer)) {
        tx.remove(key::following(user, peer));
        tx.remove(key::follower(peer, user));
        tx.count(user, |counts| counts.following -= 1);
        tx.count(peer, |counts| counts.followers -= 1);
        tx.changed(user, Entity::Following(peer.clone()));
    }
}
