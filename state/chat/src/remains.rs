//! The rows of a deleted application that outlast its groups and accounts: private conversations,
//! the rows of dismissed groups, the keys of sends, and tasks that are due later.
//!
//! A private conversation with somebody outside, from before the application adopted its names,
//! stays with that person.

use alloc::{vec, vec::Vec};

use proto::{
    id::ApplicationName,
    im::{ConversationId, GroupId},
    store::{Batch, Overlay, View, space},
    time::LogTime,
};

use crate::{
    expiry::ExpiryTask,
    idempotency, is_erased,
    key::{self, Key, Rest, table},
    model::Group,
    tx,
};

/// The tables whose keys begin with a conversation. The index of thread cursors goes with those.
const OF_CONVERSATIONS: [u8; 15] = [
    table::HEAD,
    table::MEMBER,
    table::MESSAGE,
    table::EDIT,
    table::REACTION,
    table::PIN,
    table::REVISION,
    table::MENTION,
    table::GONE,
    table::SENT_LATER,
    table::OWN_UNREAD,
    table::THREAD,
    table::THREAD_ORDER,
    table::REPLY,
    table::REPLY_GONE,
];

/// What the keys of the leases of live chats begin with. The chat's id and a zero byte follow.
pub const LIVE_CHAT_ROWS: [u8; 2] = [space::IM, table::LIVE];

/// What the keys of the rows begin with that may be [remains](is_remains). They are as many at any
/// time.
#[must_use]
pub fn prefixes_of_remains(application: &ApplicationName, now: LogTime) -> Vec<Vec<u8>> {
    let bucket = idempotency::bucket(now);
    let mut prefixes = vec![Key::of(table::WHEEL).bytes()];
    for name in application.prefixes() {
        let mut add = |start: Key| prefixes.push(start.raw(name.as_bytes()).bytes());

        add(Key::of(table::GROUP));
        for table in OF_CONVERSATIONS {
            add(Key::of(table).raw(b"c"));
        }
        for bucket in [bucket.saturating_sub(1), bucket] {
            add(Key::of(table::DONE).number(bucket).raw(b"c"));
            add(Key::of(table::DONE).number(bucket).raw(b"g"));
        }
    }
    prefixes
}

/// Whether a row with one of those prefixes is the application's, and can simply be removed.
/// Housekeeping must have forgotten the application's dismissed groups before.
#[must_use]
pub fn is_remains(rows: &dyn View, application: &ApplicationName, key: &[u8], row: &[u8]) -> bool {
    let owns = |conversation: &ConversationId| match conversation {
        ConversationId::Group(group) => application.owns(group.as_str()),
        ConversationId::Private(pair) => {
            application.owns(pair.low().as_str()) && application.owns(pair.high().as_str())
        }
    };
    let Some(&[_, table]) = key.first_chunk() else { return false };
    let mut rest = Rest::of(key, &[space::IM, table]);
    if matches!(table, table::WHEEL | table::DONE) {
        let _time = rest.number();
    }

    match table {
        table::GROUP => {
            rest.text().is_some_and(|group| application.owns(group))
                && tx::decode::<Group>(row).dismissed_at.is_some()
        }
        table::WHEEL => match tx::decode(rest.raw()) {
            ExpiryTask::Message { conversation, .. } | ExpiryTask::Trim { conversation } => {
                owns(&conversation)
            }
            ExpiryTask::JoinRequest { group, .. } => application.owns(group.as_str()),
            ExpiryTask::RequestKeys(user) => {
                application.owns(user.as_str()) && is_erased(rows, &user)
            }
            // The others are due at once, or are cancelled with their subjects.
            _ => false,
        },
        _ => rest.conversation().is_some_and(|conversation| owns(&conversation)),
    }
}

/// Removes a row that is [remains](is_remains), with the one that outlasts a group beside it.
pub fn remove_remains(rows: &dyn View, key: Vec<u8>, batch: &mut Batch) {
    let groups = Key::of(table::GROUP).bytes();
    if key.starts_with(&groups)
        && let Some(Ok(group)) = Rest::of(&key, &groups).text().map(GroupId::try_from)
        && tx::read(&Overlay { base: rows, batch }, &key::rights_version(&group)).is_some()
    {
        batch.remove(key::rights_version(&group).into_bytes());
    }
    batch.remove(key);
}
