//! What other products need of chat: its accounts, and the end of a room's live chat. The domain
//! that writes these rows is `state_chat::domain::Chat`.

use alloc::vec::Vec;
use core::time::Duration;

use proto::{
    id::RoomName,
    im::{Account, AccountState, LiveChatId, SessionId, UserId},
    level::Rule,
    store::{View, space},
};
use serde::de::DeserializeOwned;

use crate::{
    Domain as _, Transaction,
    jobs::{self, JobKind, JobPolicy, Jobs},
};

/// The layout of rows: their first byte. A later layout gets another number and knows how to read
/// this one.
pub const LAYOUT: u8 = 1;

/// The table of accounts.
pub const ACCOUNT: u8 = b'a';
/// The table of the accounts' credentials.
pub const CREDENTIAL: u8 = b'A';
/// The table of blocks between users.
pub const BLOCK: u8 = b'b';
/// The table of the leases of live chats.
pub const LIVE: u8 = b'V';

/// A change that takes rights from an account, for [`crate::Domain::follow_accounts`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AccountEvent {
    /// The account's state has changed, or its tokens were revoked.
    Changed { user: UserId, state: AccountState },
    /// One login has ended.
    LoginEnded { user: UserId, session: SessionId },
}

/// The job of ending the live chat of a room that closed, named by the room. It is no rule of the
/// state, because the configuration says whether calls have live chats.
pub struct EndLiveChat;

impl JobKind for EndLiveChat {
    const KIND: &'static str = "end_live_chat";
    type Spec = ();
    type Checkpoint = ();
    type Output = ();
}

/// The account of a user, against which the tokens that came from it are checked.
#[must_use]
pub fn account(rows: &dyn View, user: &UserId) -> Option<Account> {
    rows.get(&key(ACCOUNT, &[user.as_str()])).map(|row| decode(&row))
}

/// Whether the row with this key is an account or its credential.
#[must_use]
pub const fn is_account_row(key: &[u8]) -> bool {
    matches!(key, [space::IM, ACCOUNT | CREDENTIAL, ..])
}

/// Whether `owner` has blocked `peer`.
#[must_use]
pub fn has_blocked(rows: &dyn View, owner: &UserId, peer: &UserId) -> bool {
    rows.get(&key(BLOCK, &[owner.as_str(), peer.as_str()])).is_some()
}

/// Whether a live chat has a lease.
#[must_use]
pub fn has_live_chat(rows: &dyn View, room: &LiveChatId) -> bool {
    rows.get(&key(LIVE, &[room.as_str()])).is_some()
}

/// Queues the [end](EndLiveChat) of a room's live chat, and returns whether it has one.
pub fn end_live_chat(tx: &mut Transaction<'_>, room: &RoomName) -> bool {
    let chat = LiveChatId::try_from(room.as_str());
    let has_chat =
        tx.level.has(Rule::LiveChatEndJob) && chat.is_ok_and(|chat| has_live_chat(tx, &chat));
    if has_chat {
        let policy = JobPolicy { keep_for: Duration::ZERO, ..JobPolicy::default() };
        // Beyond the job limit, the live chat ends when its last member leaves.
        let _ = Jobs::apply(tx, jobs::put::<EndLiveChat>(room.as_str(), &(), policy));
    }
    has_chat
}

/// Reads a row's bytes back.
///
/// # Panics
/// When the bytes are not a row: the replica is damaged and must not go on.
#[must_use]
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> T {
    let value = bytes.strip_prefix(&[LAYOUT]).map(postcard::from_bytes);
    let Some(Ok(value)) = value else {
        unreachable!("a row of {} bytes cannot be read: the replica is damaged", bytes.len());
    };
    value
}

/// The key of a row. Each id ends with a zero byte.
fn key(table: u8, ids: &[&str]) -> Vec<u8> {
    let ids = ids.iter().flat_map(|id| id.bytes().chain([0]));
    [space::IM, table].into_iter().chain(ids).collect()
}
