//! Chat state machine: accounts and their logins, relations, groups, conversations with their
//! messages, cursors, and a change log for every user. Commands go in with the log's time, a reply
//! and events or a refusal come out, and every replica ends with the same rows.
//!
//! It is *not* a server: it opens no sockets, reads no clock, draws no random numbers, hashes no
//! passwords, logs nothing and does not know that it is replicated. It has no std, so it could not
//! if it wanted to. Typing, presence and live chats do not pass through here.
//!
//! # The loop
//! 1. The gateway turns a request into a [`ChatCommand`], minting and hashing whatever is in it,
//!    and proposes it to the log.
//! 2. Each replica passes the committed command, with the leader's time stamp, to
//!    [`apply_at_level`], and writes the batch.
//! 3. Nodes hand the events to the sockets they hold; endpoints return the reply, and read with
//!    [`query()`], which answers a client with the message that goes on the wire.
//! 4. When [`QueryKind::NextDue`](crate::model::QueryKind::NextDue) is due, the leader proposes
//!    `ChatAction::Expire`.
//!
//! ```
//! use proto::im::*;
//! use state_chat::model::{command::*, *};
//! use proto::store::{Batch, Memory};
//! use proto::time::LogTime;
//!
//! let mut rows = Memory::default();
//! let mut ask = |command: ChatCommand| {
//!     let mut batch = Batch::new();
//!     let outcome = state_chat::apply(&rows, LogTime(1_000), &command, &mut batch)?;
//!     rows.write(batch);
//!     Ok::<_, Reject>(outcome)
//! };
//! let (ada, bob): (UserId, UserId) = ("ada".parse().unwrap(), "bob".parse().unwrap());
//! for user in [&ada, &bob] {
//!     let action = AccountAction::Create {
//!         key: ClientKey([0; 16]),
//!         credential: Credential::External,
//!         profile: Box::default(),
//!         rules: account::ContactRules::default(),
//!     };
//!     let action = ChatAction::Account { user: user.clone(), action };
//!     ask(ChatCommand { actor: Actor::Backend { user: None }, action })?;
//! }
//! let conversation = ConversationId::between(&ada, &bob).unwrap();
//! let content = Content::Text { text: "hello".into() };
//! let send = Send { conversation, key: ClientKey([1; 16]), content, options: Default::default() };
//! let actor = Actor::User { user: ada, session: None, epoch: None };
//! let outcome = ask(ChatCommand { actor, action: ChatAction::Send(Box::new(send)) })?;
//! assert!(matches!(outcome.reply, ChatReply::Sent { seq: Sequence(1), duplicate: false, .. }));
//! # Ok::<(), Reject>(())
//! ```
//!
//! # Invariants
//! - `apply` is total and deterministic, and bounded in time and memory: what could be long is left
//!   to `Expire`. A refusal changed nothing.
//! - Sequences are dense from 1; a client's key is known for at least a week, so that a repeated
//!   send is one message.
//! - Both sides of a relation are written by one command and agree; so are the two indexes of a
//!   membership.
//! - Nothing is written per member when a message comes: unread is derived (`head.counted` less
//!   what the reader's cursor has counted), devices find moved conversations by their heads.
//!   Sending reads as far as its sender had seen. A reply in a thread is counted and read in its
//!   thread alone.
//! - A user's change log has one row for each thing that changed, and a floor under what was
//!   forgotten.
//!
//! # Feature levels
//! A command is applied by the rules of the cluster's [`Level`], which [`proto::level::Rule`]
//! lists. A raise rewrites no row, and queries do not depend on the level.
//!
//! # Rows
//! Every key begins with `space::IM`, a table and its owner: an account or a conversation. `key`
//! lists them. A send reads the account, two buckets of keys, the head and the member (in private
//! also the other's account and block), and writes message, head, member and key, and in a
//! group two rows of `sender_index`. If it crosses a message that its sender has not seen, it
//! writes the four of an entry in the sender's change log, and in private one of `own_unread`.
//!
//! # Domains
//! [`domain`] makes these rules a domain of the state machine, and [`model`] has their vocabulary.
//! The other public modules are the domains that follow chat: [`callbacks`], [`files`], [`push`],
//! [`sms`], [`chat_invitations`], [`chat_moderation`], [`reports`], [`gifts`], [`envelopes`],
//! [`exports`], [`erasures`], [`oidc_bindings`] and [`rosters`].
//!
//! Codemap of the rules: `account`, `session`, `profile` identity; `relation` friends, blocks and
//! follows; `blocking` what a block hides; `group` and its modules;
//! `message` sending; `import` and `message_import` history;
//! `community` its channels; `member_index` members by name;
//! `content` content validation;
//! `message_edit` edits, recalls, reactions and pins; `reaction` their spellings; `mute` what
//! a mute covers; `slow_mode` the wait between a member's messages;
//! `conversation` cursors and settings; `thread` replies; `thread_cursor` who has read and
//! follows them; `scheduled` messages that are sent later;
//! `guard` conditions of late and repeated requests; `request_key` their keys;
//! `idempotency` the keys of sends; `expiry` scheduled tasks; `housekeeping` their runner; `query`
//! reading; [`to_wire`] rows as wire messages; `offline` reading for push; `people` search by name;
//! `actor` caller verification; `moderator` who may judge whose messages;
//! `traces` all that a user has left; `own_unread` own messages after the cursor;
//! `sender_index` a group's messages by sender;
//! `remains` what is left of a deleted application; `listing` the accounts of rosters;
//! `restore` what accounts have lost since an older backup;
//! `key`, `scan`, `tx` rows; `invariant` consistency checks.
#![no_std]
extern crate alloc;
#[cfg(test)]
extern crate std;

mod account;
mod actor;
pub mod audience;
mod blocking;
pub mod call_message;
pub mod callbacks;
pub mod chat_invitations;
pub mod chat_moderation;
mod check;
mod community;
mod content;
mod conversation;
pub mod domain;
pub mod envelopes;
pub mod erasures;
mod expiry;
pub mod exports;
pub mod files;
pub mod gifts;
mod group;
mod guard;
mod housekeeping;
mod idempotency;
mod import;
mod invariant;
mod key;
mod listing;
mod live_chat_lease;
mod member_index;
mod message;
mod message_edit;
mod message_import;
pub mod model;
mod moderator;
mod mute;
mod offline;
pub mod oidc_bindings;
mod own_unread;
mod people;
mod profile;
pub mod push;
mod query;
mod reaction;
mod relation;
mod remains;
pub mod reports;
mod request_key;
pub mod restore;
pub mod rosters;
mod scan;
mod scheduled;
mod sender_index;
mod session;
mod slow_mode;
pub mod sms;
#[cfg(test)]
mod test_domains;
mod thread;
mod thread_cursor;
pub mod to_wire;
mod traces;
mod tx;

use alloc::vec::Vec;

use proto::{
    im::{Reject, account::Settings},
    level::Level,
    store::{Batch, View},
    time::LogTime,
};

use crate::{
    actor::VerifiedActor,
    message::SendTiming,
    model::{ChatAction, ChatCommand, ChatEvent, ChatReply, CommandOutput},
    tx::Tx,
};
pub use crate::{
    blocking::Signal,
    import::{is_erased, mark_erased},
    invariant::{Rule, Violation, check_invariants},
    listing::{NameDigest, listed_name, mark_listed},
    moderator::{GroupModerator, whole_of},
    offline::ChatRows,
    people::{FINDABLE_FIELD, FindableByDefault, FoundPeople, PeopleSearch},
    query::{
        communities::find_communities,
        conversation::Unread,
        query,
        search::{
            MessagePlace, SearchMethod,
            indexed::{CandidateQuery, SearchIndex},
            matcher::{Matcher, plain_text},
            search,
            source::{ConversationExtent, MessageWrite},
        },
    },
    remains::{LIVE_CHAT_ROWS, is_remains, prefixes_of_remains, remove_remains},
    request_key::KeyedRequest,
    thread_cursor::ThreadCursor,
    traces::{
        Trace, TraceKind, TracePage, TraceScope, TraceSearch, check_may_remove_traces, find_traces,
        remove_traces, retire_id,
    },
};

/// [`apply_at_level`] with the rules of [`Level::MAX`].
///
/// # Errors
/// As [`apply_at_level`].
pub fn apply(
    view: &dyn View,
    at: LogTime,
    command: &ChatCommand,
    batch: &mut Batch,
) -> Result<CommandOutput, Reject> {
    apply_at_level(view, at, Level::MAX, command, batch)
}

/// Applies a committed command. `view` shows the rows before it, with or without what `batch` holds
/// already; its own changes are added to `batch`. `at` is the log's time, which only an
/// operator's reset sets back.
///
/// # Errors
/// A [`Reject`] says why the command was refused; `batch` is as it was.
///
/// # Panics
/// When a row cannot be read: the replica is damaged and must not go on.
pub fn apply_at_level(
    view: &dyn View,
    at: LogTime,
    level: Level,
    command: &ChatCommand,
    batch: &mut Batch,
) -> Result<CommandOutput, Reject> {
    apply_with_refusals(view, at, level, &|_, _| None, command, batch)
}

/// As [`apply_at_level`]. A scheduled message that is due fails if `refusal` gives a reason.
///
/// # Errors
/// As there.
pub fn apply_with_refusals(
    view: &dyn View,
    at: LogTime,
    level: Level,
    refusal: &dyn Fn(&proto::im::UserId, proto::im::ClientKey) -> Option<Reject>,
    command: &ChatCommand,
    batch: &mut Batch,
) -> Result<CommandOutput, Reject> {
    let mut tx = Tx::new(view, batch, at, level);
    tx.refusal = refusal;
    let reply = dispatch(&mut tx, command)?;
    group::channel::follow_events(&mut tx);
    member_index::follow_events(&mut tx);
    let (own, events): (Batch, Vec<ChatEvent>) = tx.finish();
    batch.merge(own);
    Ok(CommandOutput { reply, events })
}

/// Fails a scheduled message because the login or key behind it has ended, and returns the events.
pub fn fail_scheduled(
    view: &dyn View,
    at: LogTime,
    level: Level,
    (user, key): (&proto::im::UserId, proto::im::ClientKey),
    batch: &mut Batch,
) -> Vec<ChatEvent> {
    let mut tx = Tx::new(view, batch, at, level);
    scheduled::fail_early(&mut tx, user, key);
    let (own, events) = tx.finish();
    batch.merge(own);
    events
}

/// Has devices fetch those of a conversation's messages again that still exist, and returns the
/// events.
pub fn refresh_messages(
    view: &dyn View,
    at: LogTime,
    level: Level,
    (conversation, seqs): (&proto::im::ConversationId, &[proto::im::Sequence]),
    batch: &mut Batch,
) -> Vec<ChatEvent> {
    let mut tx = Tx::new(view, batch, at, level);
    let messages = seqs.iter().filter_map(|seq| tx.read(&key::message(conversation, *seq)));
    let messages = messages.collect();
    message_edit::refresh(&mut tx, conversation, messages);
    let (own, events) = tx.finish();
    batch.merge(own);
    events
}

fn dispatch(tx: &mut Tx<'_>, command: &ChatCommand) -> Result<ChatReply, Reject> {
    let actor = VerifiedActor::new(tx, command)?;
    match &command.action {
        ChatAction::Guarded { guard, action } => guard::act(tx, &actor, guard, action),
        action => act(tx, &actor, action, SendTiming::Now),
    }
}

/// Applies an action that has no guard, or whose guard is satisfied. `timing` is for a send.
fn act(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    action: &ChatAction,
    timing: SendTiming,
) -> Result<ChatReply, Reject> {
    mute::check(tx, actor, action)?;
    match action {
        ChatAction::Guarded { .. } => Err(Reject::NotPermitted),
        ChatAction::Account { user, action } => account::act(tx, actor, user, action),
        ChatAction::ImportAccounts { accounts } => account::import(tx, actor, accounts),
        ChatAction::Relation { peer, action } => relation::act(tx, actor, peer, action),
        ChatAction::FriendGroup(action) => relation::friend_group::act(tx, actor, action),
        ChatAction::Group { group, action } => group::act(tx, actor, group, action),
        ChatAction::Send(send) => message::send(tx, actor, send, timing),
        ChatAction::Message { conversation, seq, action } => {
            message_edit::act(tx, actor, conversation, *seq, action)
        }
        ChatAction::Conversation { conversation, action } => {
            conversation::act(tx, actor, conversation, action, None)
        }
        ChatAction::Configure(settings) => configure(tx, actor, settings),
        ChatAction::Live { room, action } => live_chat_lease::act(tx, actor, room, action),
        ChatAction::Expire { rows } => housekeeping::expire(tx, actor, *rows),
        ChatAction::ImportFriends { friends } => import::friends(tx, actor, friends),
        ChatAction::ImportGroups { groups } => import::groups(tx, actor, groups),
        ChatAction::ImportChannels { channels } => import::channels(tx, actor, channels),
        ChatAction::ImportMessages { conversation, messages } => {
            import::messages(tx, actor, conversation, messages)
        }
        ChatAction::ImportHistory { conversation, rows } => {
            message_import::import(tx, actor, conversation, rows)
        }
        ChatAction::DeliveredMany(cursors) => conversation::delivered_many(tx, actor, cursors),
        ChatAction::Schedule { send, at } => scheduled::schedule(tx, actor, send, *at),
        ChatAction::CancelScheduled(key) => scheduled::cancel(tx, actor.user()?, *key),
    }
}

fn configure(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    settings: &Settings,
) -> Result<ChatReply, Reject> {
    actor.backend_only()?;
    if tx::settings(tx).retention != settings.retention {
        expiry::begin_retention_change(tx);
    }
    tx.put(key::settings(), settings);
    tx.emit(ChatEvent::Configured);
    Ok(ChatReply::Done)
}

#[cfg(test)]
mod tests;
