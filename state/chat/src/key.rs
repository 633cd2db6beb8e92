//! Row key layout. A key is the space, a table, then ids (terminated by a zero byte, which no id
//! has) and big-endian numbers. Rows belong to one owner, an account or a conversation, whose id
//! comes first.

use alloc::{
    borrow::ToOwned,
    collections::{BTreeMap, BTreeSet},
    string::String,
    vec::Vec,
};
use core::marker::PhantomData;

use proto::{
    im::{
        Account, Credential, Device, DeviceId, GroupId, LiveChatId, LiveChatLease, Pair, Profile,
        Sequence, Settings, UserId, UserSeq,
        account::AccountCounts,
        id::{ClientKey, ConversationId},
    },
    store::space,
    time::LogTime,
};

use crate::{
    expiry::ExpiryTask,
    idempotency::CompletedRequest,
    listing::NameDigest,
    live_chat_lease::LeaseCount,
    model::{
        Block, Follow, Friend, FriendRequest, Group, Head, Member, Message, UserConversation,
        command::ScheduledMessage,
        conversation::{ChangeHead, Entity},
        group::{Attribute, Ban, Channel, JoinRequest, Pin},
        message::Edit,
        relation::FriendGroups,
    },
    request_key::{KeyRange, Outcome},
    thread::Thread,
    thread_cursor::ThreadCursor,
};

/// All attributes of a group: there are few.
pub(crate) type Attributes = BTreeMap<String, Attribute>;
/// All counters of a group.
pub(crate) type Counters = BTreeMap<String, i64>;

/// The words by which a member is found.
pub(crate) type Words = BTreeSet<String>;

/// The tables. A letter is never used for another table.
pub(crate) mod table {
    use state_machine::chat_table;

    pub(crate) const ACCOUNT: u8 = chat_table::ACCOUNT;
    pub(crate) const CREDENTIAL: u8 = chat_table::CREDENTIAL;
    pub(crate) const TOKENS_REVOKED: u8 = b'T';
    pub(crate) const PROFILE: u8 = b'p';
    pub(crate) const DEVICE: u8 = b'd';
    pub(crate) const COUNTS: u8 = b'k';
    pub(crate) const FRIEND: u8 = b'f';
    pub(crate) const REQUEST_IN: u8 = b'q';
    pub(crate) const REQUEST_OUT: u8 = b'Q';
    pub(crate) const BLOCK: u8 = chat_table::BLOCK;
    pub(crate) const FOLLOWING: u8 = b'w';
    pub(crate) const FOLLOWER: u8 = b'W';
    pub(crate) const FRIEND_GROUPS: u8 = b'G';
    pub(crate) const OWN: u8 = b'c';
    pub(crate) const CHANGE_HEAD: u8 = b'L';
    pub(crate) const CHANGE: u8 = b'l';
    pub(crate) const CHANGED_AT: u8 = b'e';
    pub(crate) const HIDDEN: u8 = b'H';
    pub(crate) const GROUP: u8 = b'g';
    pub(crate) const HEAD: u8 = b'h';
    pub(crate) const MEMBER: u8 = b'm';
    pub(crate) const BAN: u8 = b'n';
    pub(crate) const JOIN_REQUEST: u8 = b'j';
    pub(crate) const ATTRIBUTES: u8 = b'v';
    pub(crate) const COUNTERS: u8 = b'u';
    pub(crate) const MESSAGE: u8 = b's';
    pub(crate) const DONE: u8 = b'x';
    pub(crate) const EDIT: u8 = b'E';
    pub(crate) const REACTION: u8 = b't';
    pub(crate) const PIN: u8 = b'i';
    pub(crate) const REVISION: u8 = b'r';
    pub(crate) const MENTION: u8 = b'@';
    pub(crate) const GONE: u8 = b'U';
    pub(crate) const MUTE: u8 = b'M';
    pub(crate) const WHEEL: u8 = b'z';
    pub(crate) const SETTINGS: u8 = b'S';
    pub(crate) const LIVE: u8 = chat_table::LIVE;
    pub(crate) const LIVE_COUNTS: u8 = b'Y';
    pub(crate) const THREAD: u8 = b'D';
    pub(crate) const THREAD_ORDER: u8 = b'O';
    pub(crate) const REPLY: u8 = b'R';
    pub(crate) const REPLY_GONE: u8 = b'X';
    pub(crate) const THREAD_CURSOR: u8 = b'C';
    pub(crate) const THREAD_READER: u8 = b'F';
    pub(crate) const THREAD_CURSOR_AGE: u8 = b'o';
    pub(crate) const THREAD_CURSOR_COUNT: u8 = b'K';
    pub(crate) const SCHEDULED: u8 = b'Z';
    pub(crate) const SCHEDULE_WHEEL: u8 = b'J';
    pub(crate) const SENT_LATER: u8 = b'y';
    pub(crate) const OWN_UNREAD: u8 = b'+';
    pub(crate) const SENDER_INDEX: u8 = b'B';
    pub(crate) const PEER_MOVED: u8 = b'P';
    pub(crate) const PROFILE_CHANGED: u8 = b'N';
    pub(crate) const CHANNEL: u8 = b'&';
    pub(crate) const COMMUNITY_CHANNEL: u8 = b'*';
    pub(crate) const WAITING_MEMBER: u8 = b'~';
    pub(crate) const ERASED: u8 = b'!';
    pub(crate) const IMPORTED_UP_TO: u8 = b'^';
    pub(crate) const HISTORY_START: u8 = b'[';
    pub(crate) const MEMBERS_EDIT: u8 = b'=';
    pub(crate) const RIGHTS_VERSION: u8 = b']';
    pub(crate) const SLOW_MODE: u8 = b'(';
    pub(crate) const LAST_SENT: u8 = b')';
    pub(crate) const DISCOVERABLE: u8 = b'?';
    pub(crate) const MEMBER_INDEX: u8 = b'/';
    pub(crate) const MEMBER_BY_WORD: u8 = b'<';
    pub(crate) const MEMBER_WORDS: u8 = b'>';
    pub(crate) const LISTED_NAME: u8 = b':';
    pub(crate) const REQUEST_KEY: u8 = b'#';
    pub(crate) const REQUEST_KEY_ORDER: u8 = b'$';
    pub(crate) const REQUEST_KEY_RANGE: u8 = b'%';
}

/// The key of a row that holds a `T`.
pub(crate) struct Row<T> {
    key: Vec<u8>,
    holds: PhantomData<fn() -> T>,
}

impl<T> Row<T> {
    /// The bytes of the key.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.key
    }

    /// The bytes of the key.
    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.key
    }
}

/// A key being written.
pub(crate) struct Key(Vec<u8>);

impl Key {
    /// The prefix of a table.
    pub(crate) fn of(table: u8) -> Self {
        let mut key = Vec::with_capacity(96);
        key.extend([space::IM, table]);
        Self(key)
    }

    /// An id, closed.
    pub(crate) fn text(mut self, id: &str) -> Self {
        self.0.extend_from_slice(id.as_bytes());
        self.0.push(0);
        self
    }

    pub(crate) fn user(self, user: &UserId) -> Self {
        self.text(user.as_str())
    }

    pub(crate) fn conversation(mut self, conversation: &ConversationId) -> Self {
        match conversation {
            ConversationId::Private(pair) => {
                self.0.push(b'c');
                self.user(pair.low()).user(pair.high())
            }
            ConversationId::Group(group) => {
                self.0.push(b'g');
                self.text(group.as_str())
            }
        }
    }

    pub(crate) fn number(mut self, number: u64) -> Self {
        self.0.extend(number.to_be_bytes());
        self
    }

    pub(crate) fn raw(mut self, bytes: &[u8]) -> Self {
        self.0.extend_from_slice(bytes);
        self
    }

    pub(crate) fn bytes(self) -> Vec<u8> {
        self.0
    }

    fn row<T>(self) -> Row<T> {
        Row { key: self.0, holds: PhantomData }
    }
}

pub(crate) fn settings() -> Row<Settings> {
    Key::of(table::SETTINGS).row()
}

pub(crate) fn account(user: &UserId) -> Row<Account> {
    Key::of(table::ACCOUNT).user(user).row()
}

pub(crate) fn credential(user: &UserId) -> Row<Credential> {
    Key::of(table::CREDENTIAL).user(user).row()
}

/// When all tokens of an account were last revoked.
pub(crate) fn tokens_revoked(user: &UserId) -> Row<LogTime> {
    Key::of(table::TOKENS_REVOKED).user(user).row()
}

/// A deleted account whose person asked to be erased.
pub(crate) fn erased(user: &UserId) -> Row<()> {
    Key::of(table::ERASED).user(user).row()
}

pub(crate) fn profile(user: &UserId) -> Row<Profile> {
    Key::of(table::PROFILE).user(user).row()
}

pub(crate) fn device(user: &UserId, device: &DeviceId) -> Row<Device> {
    Key::of(table::DEVICE).user(user).text(device.as_str()).row()
}

pub(crate) fn account_counts(user: &UserId) -> Row<AccountCounts> {
    Key::of(table::COUNTS).user(user).row()
}

pub(crate) fn friend(owner: &UserId, peer: &UserId) -> Row<Friend> {
    Key::of(table::FRIEND).user(owner).user(peer).row()
}

pub(crate) fn request_in(owner: &UserId, requester: &UserId) -> Row<FriendRequest> {
    Key::of(table::REQUEST_IN).user(owner).user(requester).row()
}

pub(crate) fn request_out(owner: &UserId, recipient: &UserId) -> Row<FriendRequest> {
    Key::of(table::REQUEST_OUT).user(owner).user(recipient).row()
}

pub(crate) fn block(owner: &UserId, peer: &UserId) -> Row<Block> {
    Key::of(table::BLOCK).user(owner).user(peer).row()
}

pub(crate) fn following(owner: &UserId, peer: &UserId) -> Row<Follow> {
    Key::of(table::FOLLOWING).user(owner).user(peer).row()
}

pub(crate) fn follower(owner: &UserId, peer: &UserId) -> Row<Follow> {
    Key::of(table::FOLLOWER).user(owner).user(peer).row()
}

pub(crate) fn friend_groups(owner: &UserId) -> Row<FriendGroups> {
    Key::of(table::FRIEND_GROUPS).user(owner).row()
}

/// What a user keeps of a conversation.
pub(crate) fn own(user: &UserId, conversation: &ConversationId) -> Row<UserConversation> {
    Key::of(table::OWN).user(user).conversation(conversation).row()
}

pub(crate) fn change_head(user: &UserId) -> Row<ChangeHead> {
    Key::of(table::CHANGE_HEAD).user(user).row()
}

pub(crate) fn change(user: &UserId, at: UserSeq) -> Row<Entity> {
    Key::of(table::CHANGE).user(user).number(at.0).row()
}

/// The lease of a live chat.
pub(crate) fn live(room: &LiveChatId) -> Row<LiveChatLease> {
    Key::of(table::LIVE).text(room.as_str()).row()
}

/// What is known of all live chats together.
pub(crate) fn lease_count() -> Row<LeaseCount> {
    Key::of(table::LIVE_COUNTS).row()
}

/// Where in its user's change log an entity stands.
pub(crate) fn changed_at(user: &UserId, entity: &Entity) -> Row<UserSeq> {
    Key::of(table::CHANGED_AT).user(user).raw(&crate::tx::encode(entity)).row()
}

/// A message that a user deleted for itself.
pub(crate) fn hidden(user: &UserId, conversation: &ConversationId, seq: Sequence) -> Row<()> {
    Key::of(table::HIDDEN).user(user).conversation(conversation).number(seq.0).row()
}

pub(crate) fn group(group: &GroupId) -> Row<Group> {
    Key::of(table::GROUP).text(group.as_str()).row()
}

/// Only a group that is a channel has it.
pub(crate) fn channel(group: &GroupId) -> Row<Channel> {
    Key::of(table::CHANNEL).text(group.as_str()).row()
}

/// An imported group that nobody has left, and up to where all its messages are imported ones.
pub(crate) fn imported_up_to(group: &GroupId) -> Row<Sequence> {
    Key::of(table::IMPORTED_UP_TO).text(group.as_str()).row()
}

/// The time before which a member sees no imported message. Only dated members have this row.
pub(crate) fn history_start(group: &GroupId, user: &UserId) -> Row<LogTime> {
    Key::of(table::HISTORY_START).text(group.as_str()).user(user).row()
}

/// The index of channels by community.
pub(crate) fn community_channel(community: &GroupId, channel: &GroupId) -> Row<()> {
    Key::of(table::COMMUNITY_CHANNEL).text(community.as_str()).text(channel.as_str()).row()
}

/// When a community's member was added, while housekeeping has yet to bring them into its channels.
pub(crate) fn waiting_member(community: &GroupId, user: &UserId) -> Row<LogTime> {
    Key::of(table::WAITING_MEMBER).text(community.as_str()).user(user).row()
}

pub(crate) fn head(conversation: &ConversationId) -> Row<Head> {
    Key::of(table::HEAD).conversation(conversation).row()
}

pub(crate) fn member(conversation: &ConversationId, user: &UserId) -> Row<Member> {
    Key::of(table::MEMBER).conversation(conversation).user(user).row()
}

pub(crate) fn ban(group: &GroupId, user: &UserId) -> Row<Ban> {
    Key::of(table::BAN).text(group.as_str()).user(user).row()
}

/// Until when a user may not write who left the group while muted.
pub(crate) fn mute(group: &GroupId, user: &UserId) -> Row<LogTime> {
    Key::of(table::MUTE).text(group.as_str()).user(user).row()
}

pub(crate) fn join_request(group: &GroupId, user: &UserId) -> Row<JoinRequest> {
    Key::of(table::JOIN_REQUEST).text(group.as_str()).user(user).row()
}

/// The owner's choice whether members may edit. Without it, the group's kind says.
pub(crate) fn members_edit(group: &GroupId) -> Row<bool> {
    Key::of(table::MEMBERS_EDIT).text(group.as_str()).row()
}

/// A number that rises whenever a right in a group is taken from somebody. It outlasts the group.
pub(crate) fn rights_version(group: &GroupId) -> Row<u64> {
    Key::of(table::RIGHTS_VERSION).text(group.as_str()).row()
}

/// The group's own interval between a member's messages. Zero in a channel lifts its community's.
pub(crate) fn slow_mode(group: &GroupId) -> Row<core::time::Duration> {
    Key::of(table::SLOW_MODE).text(group.as_str()).row()
}

/// When a user last wrote to a group while its slow mode applied to them.
pub(crate) fn last_sent(group: &GroupId, user: &UserId) -> Row<LogTime> {
    Key::of(table::LAST_SENT).text(group.as_str()).user(user).row()
}

/// A community that is listed for all users of its application.
pub(crate) fn discoverable(community: &GroupId) -> Row<()> {
    Key::of(table::DISCOVERABLE).text(community.as_str()).row()
}

/// Whether a group's index of members is complete. Only a group with an index has it.
pub(crate) fn member_index(group: &GroupId) -> Row<bool> {
    Key::of(table::MEMBER_INDEX).text(group.as_str()).row()
}

pub(crate) fn member_by_word(group: &GroupId, word: &str, user: &UserId) -> Row<()> {
    Key::of(table::MEMBER_BY_WORD).text(group.as_str()).text(word).user(user).row()
}

/// The words under which a group's index has a member.
pub(crate) fn member_words(user: &UserId, group: &GroupId) -> Row<Words> {
    Key::of(table::MEMBER_WORDS).user(user).text(group.as_str()).row()
}

pub(crate) fn attributes(group: &GroupId) -> Row<Attributes> {
    Key::of(table::ATTRIBUTES).text(group.as_str()).row()
}

pub(crate) fn counters(group: &GroupId) -> Row<Counters> {
    Key::of(table::COUNTERS).text(group.as_str()).row()
}

pub(crate) fn message(conversation: &ConversationId, seq: Sequence) -> Row<Message> {
    Key::of(table::MESSAGE).conversation(conversation).number(seq.0).row()
}

/// What was done for a client's key, in a bucket of time.
pub(crate) fn completed_request(
    bucket: u64,
    conversation: &ConversationId,
    user: &UserId,
    key: ClientKey,
) -> Row<CompletedRequest> {
    Key::of(table::DONE).number(bucket).conversation(conversation).user(user).raw(&key.0).row()
}

/// What came of a user's request with a key.
pub(crate) fn request_key(user: &UserId, key: ClientKey) -> Row<Outcome> {
    Key::of(table::REQUEST_KEY).user(user).raw(&key.0).row()
}

/// A user's request keys in the order of their use, with its time.
pub(crate) fn request_key_order(user: &UserId, number: u64) -> Row<(ClientKey, LogTime)> {
    Key::of(table::REQUEST_KEY_ORDER).user(user).number(number).row()
}

pub(crate) fn request_key_range(user: &UserId) -> Row<KeyRange> {
    Key::of(table::REQUEST_KEY_RANGE).user(user).row()
}

pub(crate) fn edit(conversation: &ConversationId, seq: Sequence, number: u16) -> Row<Edit> {
    Key::of(table::EDIT).conversation(conversation).number(seq.0).number(number.into()).row()
}

/// When a user gave a reaction.
pub(crate) fn reaction(
    conversation: &ConversationId,
    seq: Sequence,
    reaction: &str,
    user: &UserId,
) -> Row<LogTime> {
    Key::of(table::REACTION)
        .conversation(conversation)
        .number(seq.0)
        .text(reaction)
        .user(user)
        .row()
}

pub(crate) fn pin(conversation: &ConversationId, seq: Sequence) -> Row<Pin> {
    Key::of(table::PIN).conversation(conversation).number(seq.0).row()
}

/// Which message was changed with a revision.
pub(crate) fn revision(conversation: &ConversationId, revision: u64) -> Row<Sequence> {
    Key::of(table::REVISION).conversation(conversation).number(revision).row()
}

/// A message that mentions a user, or all members (`None`).
pub(crate) fn mention(
    conversation: &ConversationId,
    user: Option<&UserId>,
    seq: Sequence,
) -> Row<()> {
    mentions(conversation, user).number(seq.0).row()
}

/// A message that was counted as unread and holds nothing any more.
pub(crate) fn gone(conversation: &ConversationId, seq: Sequence) -> Row<()> {
    Key::of(table::GONE).conversation(conversation).number(seq.0).row()
}

/// The prefix of messages that mention a user, or all members (`None`).
pub(crate) fn mentions(conversation: &ConversationId, user: Option<&UserId>) -> Key {
    // No id is empty, so the empty string means all members.
    Key::of(table::MENTION).conversation(conversation).text(user.map_or("", UserId::as_str))
}

pub(crate) fn thread(conversation: &ConversationId, root: Sequence) -> Row<Thread> {
    Key::of(table::THREAD).conversation(conversation).number(root.0).row()
}

/// The root of the thread whose newest reply this is.
pub(crate) fn thread_order(conversation: &ConversationId, last: Sequence) -> Row<Sequence> {
    Key::of(table::THREAD_ORDER).conversation(conversation).number(last.0).row()
}

/// The prefix of a thread's rows in a table.
pub(crate) fn in_thread(table: u8, conversation: &ConversationId, root: Sequence) -> Key {
    Key::of(table).conversation(conversation).number(root.0)
}

/// How many earlier replies of the thread count as unread.
pub(crate) fn reply(conversation: &ConversationId, root: Sequence, seq: Sequence) -> Row<u64> {
    in_thread(table::REPLY, conversation, root).number(seq.0).row()
}

/// A reply that was counted as unread and holds nothing any more.
pub(crate) fn reply_gone(conversation: &ConversationId, root: Sequence, seq: Sequence) -> Row<()> {
    in_thread(table::REPLY_GONE, conversation, root).number(seq.0).row()
}

pub(crate) fn thread_cursor(
    user: &UserId,
    conversation: &ConversationId,
    root: Sequence,
) -> Row<ThreadCursor> {
    Key::of(table::THREAD_CURSOR).user(user).conversation(conversation).number(root.0).row()
}

/// The index of thread cursors by thread.
pub(crate) fn thread_reader(
    conversation: &ConversationId,
    root: Sequence,
    user: &UserId,
) -> Row<()> {
    in_thread(table::THREAD_READER, conversation, root).user(user).row()
}

/// The index of a user's thread cursors by when they were last written.
pub(crate) fn thread_cursor_age(
    user: &UserId,
    at: LogTime,
    conversation: &ConversationId,
    root: Sequence,
) -> Row<()> {
    let of_user = Key::of(table::THREAD_CURSOR_AGE).user(user);
    of_user.number(at.0).conversation(conversation).number(root.0).row()
}

pub(crate) fn thread_cursor_count(user: &UserId) -> Row<u32> {
    Key::of(table::THREAD_CURSOR_COUNT).user(user).row()
}

pub(crate) fn scheduled(user: &UserId, key: ClientKey) -> Row<ScheduledMessage> {
    Key::of(table::SCHEDULED).user(user).raw(&key.0).row()
}

/// A message that was scheduled before `Rule::SendReadsSeen`, and must not count as unread for its
/// sender.
pub(crate) fn sent_later(conversation: &ConversationId, sender: &UserId, seq: Sequence) -> Row<()> {
    Key::of(table::SENT_LATER).conversation(conversation).user(sender).number(seq.0).row()
}

/// The number of a message in an `OwnUnread` or a `SenderList`, whose rows begin with `list`.
pub(crate) fn message_number(list: Key, seq: Sequence) -> Row<u64> {
    list.number(seq.0).row()
}

/// The last message of a `SenderList` with its number. No message has this row's place, 0.
pub(crate) fn last_of_sender(list: Key) -> Row<(Sequence, u64)> {
    list.number(0).row()
}

/// When the peer of a user's private conversation last moved a cursor without sending.
pub(crate) fn peer_moved(user: &UserId, conversation: &ConversationId) -> Row<LogTime> {
    Key::of(table::PEER_MOVED).user(user).conversation(conversation).row()
}

/// When a profile was last changed or removed.
pub(crate) fn profile_changed(user: &UserId) -> Row<LogTime> {
    Key::of(table::PROFILE_CHANGED).user(user).row()
}

/// The name under which a roster has listed an account.
pub(crate) fn listed_name(user: &UserId) -> Row<NameDigest> {
    Key::of(table::LISTED_NAME).user(user).row()
}

/// Work that is due at a time. Scheduled messages are filed apart, so as not to wait for purges.
pub(crate) fn expiry_task(due: LogTime, task: &ExpiryTask) -> Row<()> {
    let is_send = matches!(task, ExpiryTask::Scheduled { .. });
    let wheel = if is_send { table::SCHEDULE_WHEEL } else { table::WHEEL };
    Key::of(wheel).number(due.0).raw(&crate::tx::encode(task)).row()
}

/// What is left of a key after a prefix.
pub(crate) struct Rest<'a>(&'a [u8]);

impl<'a> Rest<'a> {
    /// What follows `prefix` in `key`; nothing if it does not start so.
    pub(crate) fn of(key: &'a [u8], prefix: &[u8]) -> Self {
        Self(key.strip_prefix(prefix).unwrap_or_default())
    }

    /// The next id's text.
    pub(crate) fn text(&mut self) -> Option<&'a str> {
        let end = self.0.iter().position(|byte| *byte == 0)?;
        let (text, rest) = self.0.split_at_checked(end)?;
        self.0 = rest.get(1..)?;
        core::str::from_utf8(text).ok()
    }

    pub(crate) fn user(&mut self) -> Option<UserId> {
        UserId::try_from(self.text()?).ok()
    }

    pub(crate) fn conversation(&mut self) -> Option<ConversationId> {
        let (kind, rest) = self.0.split_first()?;
        self.0 = rest;
        match kind {
            b'c' => Pair::new(self.user()?, self.user()?).ok().map(ConversationId::Private),
            b'g' => GroupId::try_from(self.text()?).ok().map(ConversationId::Group),
            _ => None,
        }
    }

    pub(crate) fn number(&mut self) -> Option<u64> {
        let (number, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(u64::from_be_bytes(*number))
    }

    pub(crate) fn sequence(&mut self) -> Option<Sequence> {
        self.number().map(Sequence)
    }

    pub(crate) fn client_key(&mut self) -> Option<ClientKey> {
        self.take(size_of::<ClientKey>())?.try_into().ok().map(ClientKey)
    }

    /// The next so many bytes.
    pub(crate) fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count)?;
        self.0 = rest;
        Some(taken)
    }

    /// Everything that is left.
    pub(crate) fn raw(&self) -> &'a [u8] {
        self.0
    }
}

/// The prefix of a user's rows in a table.
pub(crate) fn of_user(table: u8, user: &UserId) -> Vec<u8> {
    Key::of(table).user(user).bytes()
}

/// The prefix of a conversation's rows in a table.
pub(crate) fn of_conversation(table: u8, conversation: &ConversationId) -> Vec<u8> {
    Key::of(table).conversation(conversation).bytes()
}

/// The prefix of a group's rows in a table that only groups have.
pub(crate) fn of_group(table: u8, group: &GroupId) -> Vec<u8> {
    Key::of(table).text(group.as_str()).bytes()
}

/// The key after which a page goes on: the prefix and the id it ended with, or just the prefix.
pub(crate) fn after(prefix: &[u8], id: Option<&str>) -> Vec<u8> {
    let mut key = prefix.to_owned();
    if let Some(id) = id {
        key.extend_from_slice(id.as_bytes());
        // Ids are closed by 0; what follows the row itself has 1 in that place.
        key.push(1);
    }
    key
}
