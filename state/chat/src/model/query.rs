//! Chat queries and their results.

use alloc::{
    boxed::Box,
    collections::{BTreeMap, BTreeSet},
    string::String,
    vec::Vec,
};

use proto::{
    id::ApplicationName,
    im::{
        account::{
            Account, AccountCounts, AccountState, Credential, DeviceInfo, Profile, Settings,
        },
        id::{ConversationId, GroupId, Sequence, SessionId, UserId, UserSeq},
        live_chat::{LiveChatId, LiveChatLease},
    },
    store::Direction,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::model::{
    command::{ExtraRules, ScheduledMessage},
    conversation::{Entity, Head, UserConversation},
    group::{Attribute, Ban, Channel, Group, JoinRequest, Member, Pin},
    message::{Edit, Message},
    relation::{Block, Follow, Friend, FriendGroups, FriendRequest, Relation},
    thread::{ThreadListCursor, ThreadView},
};

/// A query to the replicated state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Query {
    /// The caller, whose visibility applies; `None`: the back end, which sees everything.
    pub viewer: Option<UserId>,
    /// The request.
    pub kind: QueryKind,
}

/// A part of an ordered list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PageOf<K> {
    /// Begins after this key.
    pub after: Option<K>,
    /// At most so many, at most `PAGE_MAX`.
    pub limit: usize,
}

/// The request. "Own" are questions about an account that only it and the back end may ask.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QueryKind {
    /// The settings of the installation.
    Settings,
    /// An own account.
    Account(UserId),
    /// An account's credential. Back end only.
    Credential(UserId),
    /// Whether a token is good: its login lives, its epoch holds, its account is active. Back end
    /// only.
    Access {
        user: UserId,
        /// Which login.
        session: Option<SessionId>,
        epoch: Option<u32>,
        /// When a token without an epoch was issued, in seconds since 1970, if it says so.
        issued_at_s: Option<u64>,
    },
    /// Own logins.
    Devices(UserId),
    /// Accounts by id. Back end only.
    Accounts(PageOf<UserId>),
    /// How many of each an own account has.
    Counts(UserId),
    /// Profiles, at most `PAGE_MAX`, as far as the viewer may see.
    Profiles(Vec<UserId>),
    /// Everything between an own account and another.
    Relation {
        /// The own.
        user: UserId,
        /// The other.
        peer: UserId,
    },
    /// Which of some accounts a block, in either direction, hides from a user. Back end only.
    Blockers {
        user: UserId,
        /// The accounts.
        peers: BTreeSet<UserId>,
    },
    /// Whether blocks and contact rules let a user write to another. Back end only.
    MayMessage {
        /// The sender.
        user: UserId,
        /// The recipient.
        peer: UserId,
    },
    /// Own friends by id.
    Friends(UserId, PageOf<UserId>),
    /// Own friend groups.
    FriendGroups(UserId),
    /// Requests that wait for an own account, by id.
    RequestsIn(UserId, PageOf<UserId>),
    /// Requests that an own account waits for, by id.
    RequestsOut(UserId, PageOf<UserId>),
    /// Own blocks by id.
    Blocks(UserId, PageOf<UserId>),
    /// Whom an account follows, by id. Own.
    Following(UserId, PageOf<UserId>),
    /// Who follows an account, by id. Own.
    Followers(UserId, PageOf<UserId>),
    /// Own conversations, the latest first, pinned ones before all others.
    Conversations(UserId, PageOf<ListCursor>),
    /// One own conversation.
    Conversation(UserId, ConversationId),
    /// Ids of all groups an own account is in: for a node that gets its socket.
    Memberships(UserId),
    /// Unread messages of an own account over all conversations.
    Unread(UserId),
    /// What changed for an own account.
    Sync(Box<SyncFrom>),
    /// Messages.
    History {
        conversation: ConversationId,
        /// From here on, inclusive. Going down, 0 means the last.
        from: Sequence,
        /// Up or down. The answer has the order asked for.
        direction: Direction,
        /// At most so many, at most `PAGE_MAX`.
        limit: usize,
    },
    /// Messages that were changed after a revision, in order of change, one row each.
    Revisions {
        conversation: ConversationId,
        /// After this revision.
        after: u64,
        /// At most so many, at most `PAGE_MAX`.
        limit: usize,
    },
    /// One message.
    Message(ConversationId, Sequence),
    /// Earlier forms of a message, the oldest first.
    Edits(ConversationId, Sequence),
    /// Who gave a reaction, by id.
    Reactions(ConversationId, Sequence, String, PageOf<UserId>),
    /// Who has read and received a message, up to `RECEIPT_MEMBERS_MAX` members.
    Receipts(ConversationId, Sequence),
    /// Where the participants of a conversation stand, by id.
    Cursors(ConversationId, PageOf<UserId>),
    /// Pinned messages, by sequence number.
    Pins(ConversationId),
    /// Messages of a conversation that mention an own account, unread ones, at most `PAGE_MAX`.
    Mentions(UserId, ConversationId),
    /// A group; who is not a member sees what it may join, and nothing of a private one.
    Group(GroupId),
    /// Groups by id. Back end only.
    Groups(PageOf<GroupId>),
    /// Members by id. Members only.
    Members(GroupId, PageOf<UserId>),
    /// One member. Members only.
    Member(GroupId, UserId),
    /// Pending join requests. Administrators only.
    JoinRequests(GroupId, PageOf<UserId>),
    /// Who is banned. Administrators only.
    Bans(GroupId, PageOf<UserId>),
    /// Attributes. Members only.
    Attributes(GroupId),
    /// Counters. Members only.
    Counters(GroupId),
    /// The channels of a community that the viewer may see, the oldest first. Members only.
    Channels(GroupId),
    /// When housekeeping has something to do next. Back end only.
    NextDue,
    /// A live chat's lease, if any. Back end only.
    LiveChat(LiveChatId),
    /// Messages of own conversations by words.
    Search(Box<Search>),
    /// The replies in a thread, as `History` pages them.
    Replies {
        conversation: ConversationId,
        /// The thread's root.
        root: Sequence,
        /// From here on, inclusive. Going down, 0 means the last.
        from: Sequence,
        /// Up or down.
        direction: Direction,
        /// At most so many, at most `PAGE_MAX`.
        limit: usize,
    },
    /// Threads with replies: all of an own conversation, or else those that an own account follows.
    Threads(UserId, Option<ConversationId>, PageOf<ThreadListCursor>),
    /// The thread of a message in an own conversation.
    Thread(UserId, ConversationId, Sequence),
    /// Own scheduled messages, the earliest first.
    Scheduled(UserId),
    /// Members by their name, card or id. Members only.
    FindMembers {
        group: GroupId,
        /// Each of these must begin a word.
        words: String,
        page: PageOf<MemberCursor>,
    },
    /// Discoverable communities by id.
    Communities(Box<CommunitySearch>),
}

/// How far a search for members has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberCursor {
    /// The word in the group's index. Empty if the search goes through the members by id.
    pub word: String,
    pub user: UserId,
}

/// Which discoverable communities to list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommunitySearch {
    /// The caller's application, if any.
    pub application: Option<ApplicationName>,
    /// Each of these must be found in the name.
    pub words: String,
    pub page: PageOf<GroupId>,
}

/// Part of the results of a search whose work is bounded, so that even an empty part may go on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Matches<T, Cursor> {
    pub rows: Vec<T>,
    /// Where to go on; `None`: this was all.
    pub next: Option<Cursor>,
}

/// What to search for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    /// In whose conversations.
    pub user: UserId,
    /// All of these words, without case, whole or as parts of others.
    pub words: String,
    /// In this one only.
    pub conversation: Option<ConversationId>,
    /// In this community and its channels only.
    pub community: Option<GroupId>,
    /// Of this one only.
    pub sender: Option<UserId>,
    /// Goes on here.
    pub after: Option<SearchCursor>,
    /// At most so many, at most `PAGE_MAX`.
    pub limit: usize,
}

/// How far a search has come. Results descend by time, then conversation, then sequence number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchCursor {
    /// At this time. `None` within one conversation.
    pub at: Option<LogTime>,
    pub conversation: ConversationId,
    /// Before this message.
    pub before: Sequence,
}

/// What was found so far.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SearchResults {
    /// Messages, with where they are.
    pub messages: Vec<(ConversationId, Message)>,
    /// Where to go on; `None`: this was all.
    pub next: Option<SearchCursor>,
}

/// A place in a user's list of conversations, which is ordered by it, descending.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListCursor {
    /// Pinned ones come first.
    pub pinned: bool,
    /// Then the latest.
    pub at: LogTime,
    /// Then by id.
    pub conversation: ConversationId,
    /// When something was last said in any of them, as the list was read: what is later has moved
    /// up since.
    pub latest: LogTime,
}

/// A device's sync position. Repeat with the returned cursors until `more` is false.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyncFrom {
    pub user: UserId,
    /// The last change it knows; 0 for none.
    pub after: UserSeq,
    /// How far it knows the heads of conversations.
    pub heads: HeadCursor,
    /// At most so many changes and so many heads, at most `PAGE_MAX` each.
    pub limit: usize,
    /// Skips the past: the answer is a reset with the present position.
    pub from_now: bool,
    /// Also reports the cursors and profiles of friends and private peers, by the cursor `heads`.
    pub peers: bool,
}

/// How far a device knows the heads of its user's conversations.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct HeadCursor {
    /// The history that it belongs to: when the cluster was last restored from a backup, or else
    /// 0.
    pub epoch: u64,
    /// Those that moved before are known.
    pub at: LogTime,
    /// Of those that moved at `at`, those up to here are known; `None`: none.
    pub after: Option<ConversationId>,
}

/// The answer to a [`QueryKind::Sync`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SyncAnswer {
    /// Changes were dropped: the device needs a full resync, then continues from `next`.
    pub reset: bool,
    /// Things that changed, each once, with their present value.
    pub changes: Vec<(UserSeq, Entity, Value)>,
    /// The last change the device knows with this answer.
    pub next: UserSeq,
    /// Conversations whose head moved: messages came, or were changed, or the group was. Some may
    /// be known already.
    pub heads: Vec<ConversationView>,
    /// With `peers`: the profiles that changed.
    pub profiles: Vec<ProfileView>,
    /// How far the device knows the heads with this answer.
    pub next_heads: HeadCursor,
    /// There is more of either.
    pub more: bool,
}

/// The present value of a thing that changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// It is gone.
    Gone,
    /// It is there, and the entity says all.
    There,
    /// The account.
    Account(Box<Account>),
    /// The profile.
    Profile(Box<Profile>),
    /// A login.
    Device(Box<DeviceInfo>),
    /// A friend.
    Friend(Box<Friend>),
    /// A request.
    Request(Box<FriendRequest>),
    /// Friend groups.
    FriendGroups(Box<FriendGroups>),
    /// A block.
    Block(Block),
    /// A follow.
    Follow(Follow),
    /// A conversation.
    Conversation(Box<ConversationView>),
    /// A request to join.
    JoinRequest(Box<JoinRequest>),
    /// A thread.
    Thread(Box<ThreadView>),
}

/// A conversation as one user sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConversationView {
    pub conversation: ConversationId,
    /// Where it stands.
    pub head: Head,
    /// What the user keeps of it.
    pub own: UserConversation,
    /// The user's part in it: role, cursors, mute.
    pub member: Member,
    /// Where the other one stands, if it is private.
    pub peer: Option<CursorView>,
    /// How many messages the user has not read, without its own and those that do not count.
    pub unread: u64,
    /// Whether it is in the list: it is not hidden, or something came since.
    pub listed: bool,
    /// Its last message, if the user sees one.
    pub last: Option<Box<Message>>,
    /// The name of the group or of the peer.
    pub title: String,
    /// The avatar of the group or of the peer.
    pub avatar: String,
    /// Whether an unread message mentions the user.
    pub mentioned: bool,
    /// The first message that the user can see.
    pub first_visible: Sequence,
    /// The time by which the list is ordered.
    pub active_at: LogTime,
    /// Unread replies in the threads that the user follows.
    pub thread_unread: u64,
    /// The id and the name of its community, if it is a channel.
    pub community: Option<(GroupId, String)>,
}

/// A profile as another user may see it, with what the viewer needs beside it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProfileView {
    pub user: UserId,
    /// Whether the account may be used.
    pub state: AccountState,
    /// What the viewer may see.
    pub profile: Profile,
}

/// A group as the viewer may see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupView {
    pub group: GroupId,
    pub value: Group,
    /// Where its conversation stands: counts, version, whether all are muted.
    pub head: Head,
    /// The viewer's part in it, if it is a member.
    pub member: Option<Member>,
    /// Present if it is a channel.
    pub channel: Option<Channel>,
    /// The rules that `value` lacks, as they are in force.
    pub extra_rules: ExtraRules,
}

/// Part of a list, by key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page<K, V> {
    /// Rows, ascending.
    pub rows: Vec<(K, V)>,
    /// There are more after the last one.
    pub more: bool,
}

/// Messages, in the order asked for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryPage {
    /// The messages the viewer may see, without those it deleted for itself.
    pub messages: Vec<Message>,
    /// The first message the viewer could see now: pages end there.
    pub first: Sequence,
    /// The last message there is.
    pub head: Sequence,
    /// The conversation's revision.
    pub revision: u64,
    /// Where to go on; `None`: this was the end.
    pub next: Option<Sequence>,
}

/// Messages that were changed, in order of change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RevisionPage {
    /// Those that the viewer may see.
    pub messages: Vec<Message>,
    /// The revision to ask after next.
    pub revision: u64,
    /// There are later ones.
    pub more: bool,
}

/// Who has read and received a message.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Receipts {
    /// Who has read it, the sender not counted.
    pub read: BTreeSet<UserId>,
    /// Who has received it and not read it.
    pub delivered: BTreeSet<UserId>,
    /// Who could see it and has neither.
    pub unread: BTreeSet<UserId>,
}

/// Where a participant stands.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CursorView {
    /// Has read up to here.
    pub read: Sequence,
    /// Has received up to here.
    pub delivered: Sequence,
    /// Joined after the messages before this one, so the cursors say nothing of them.
    pub visible_from: Sequence,
}

/// Unread messages over all conversations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UnreadTotal {
    /// In all conversations of the list.
    pub messages: u64,
    /// Without muted conversations: the badge.
    pub badge: u64,
    /// Conversations with unread messages.
    pub conversations: u32,
    /// Unread replies in followed threads, which the other fields leave out.
    pub thread_unread: u64,
}

/// Whether a token is good.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Access {
    /// The account's state; `None`: there is no such account.
    pub state: Option<AccountState>,
    /// The account's epoch.
    pub epoch: u32,
    /// The login lives and the epoch holds and the account is active.
    pub good: bool,
}

/// The answer to a [`QueryKind`], of the like name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// To `Settings`.
    Settings(Settings),
    /// To `Account`.
    Account(Account),
    /// To `Credential`, with the account's state and epoch.
    Credential(Credential, AccountState, u32),
    /// To `Access`.
    Access(Access),
    /// To `Devices`.
    Devices(Vec<DeviceInfo>),
    /// To `Accounts`.
    Accounts(Page<UserId, Account>),
    /// To `Counts`.
    Counts(AccountCounts),
    /// To `Profiles`: those that exist.
    Profiles(Vec<ProfileView>),
    /// To `Relation`.
    Relation(Box<Relation>),
    /// To `Blockers`.
    Blockers(BTreeSet<UserId>),
    /// To `MayMessage`.
    MayMessage(bool),
    /// To `Friends`.
    Friends(Page<UserId, Friend>),
    /// To `FriendGroups`.
    FriendGroups(FriendGroups),
    /// To `RequestsIn` and `RequestsOut`.
    Requests(Page<UserId, FriendRequest>),
    /// To `Blocks`.
    Blocks(Page<UserId, Block>),
    /// To `Following` and `Followers`.
    Follows(Page<UserId, Follow>),
    /// To `Conversations`.
    Conversations(Page<ListCursor, ConversationView>),
    /// To `Conversation`.
    Conversation(Box<ConversationView>),
    /// To `Memberships`.
    Memberships(Vec<GroupId>),
    /// To `Unread`.
    Unread(UnreadTotal),
    /// To `Sync`.
    Sync(Box<SyncAnswer>),
    /// To `History` and `Replies`.
    History(HistoryPage),
    /// To `Revisions`.
    Revisions(RevisionPage),
    /// To `Message`.
    Message(Box<Message>),
    /// To `Edits`.
    Edits(Vec<Edit>),
    /// To `Reactions`.
    Reactions(Page<UserId, LogTime>),
    /// To `Receipts`.
    Receipts(Receipts),
    /// To `Cursors`.
    Cursors(Page<UserId, CursorView>),
    /// To `Pins`.
    Pins(Vec<(Sequence, Pin)>),
    /// To `Mentions`.
    Mentions(Vec<Sequence>),
    /// To `Group`.
    Group(Box<GroupView>),
    /// To `Groups`.
    Groups(Page<GroupId, Group>),
    /// To `Members`.
    Members(Page<UserId, Member>),
    /// To `Member`.
    Member(Box<Member>),
    /// To `JoinRequests`.
    JoinRequests(Page<UserId, JoinRequest>),
    /// To `Bans`.
    Bans(Page<UserId, Ban>),
    /// To `Attributes`.
    Attributes(BTreeMap<String, Attribute>),
    /// To `Counters`.
    Counters(BTreeMap<String, i64>),
    /// To `Channels`.
    Channels(Vec<GroupView>),
    /// To `NextDue`.
    NextDue(Option<LogTime>),
    /// To `LiveChat`.
    LiveChat(Option<LiveChatLease>),
    /// To `Search`.
    Found(Box<SearchResults>),
    /// To `Threads`.
    Threads(Page<ThreadListCursor, ThreadView>),
    /// To `Thread`.
    Thread(Box<ThreadView>),
    /// To `Scheduled`.
    Scheduled(Vec<ScheduledMessage>),
    /// To `FindMembers`.
    FoundMembers(Matches<(UserId, Member), MemberCursor>),
    /// To `Communities`.
    Communities(Matches<GroupView, GroupId>),
}
