//! Chat queries and their results. A client's query is answered with a message of the wire schema.

use alloc::{
    boxed::Box,
    collections::BTreeSet,
    string::{String, ToString},
    vec::Vec,
};

use proto::{
    id::ApplicationName,
    im::{
        account::{Account, AccountState, Credential, Settings},
        id::{ConversationId, GroupId, Sequence, SessionId, UserId, UserSeq},
        live_chat::{LiveChatId, LiveChatLease},
    },
    store::Direction,
    time::LogTime,
};

use crate::model::{group::Group, message::Message, thread::ThreadListCursor};

/// The body of a frame from the server.
pub type Response = proto_chat::server_frame::Body;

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
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct HeadCursor {
    /// The history that it belongs to: when the cluster was last restored from a backup, or else
    /// 0.
    pub epoch: u64,
    /// Those that moved before are known.
    pub at: LogTime,
    /// Of those that moved at `at`, those up to here are known; `None`: none.
    pub after: Option<ConversationId>,
}

/// Part of a list, by key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page<K, V> {
    /// Rows, ascending.
    pub rows: Vec<(K, V)>,
    /// There are more after the last one.
    pub more: bool,
}

impl<K: ToString, V> Page<K, V> {
    /// The cursor of the next page as a response has it: empty if this is the last.
    #[must_use]
    pub fn next(&self) -> String {
        self.rows.last().filter(|_| self.more).map(|(key, _)| key.to_string()).unwrap_or_default()
    }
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

/// The answer to a [`QueryKind`]. The kinds that only the node asks have variants of their name.
#[derive(Clone, Debug, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "nearly every answer is a response")]
pub enum Answer {
    /// To every kind that a client can ask. Its files have addresses, which are not yet links.
    Response(Response),
    /// To `Settings`.
    Settings(Settings),
    /// To `Credential`, with the account's state and epoch.
    Credential(Credential, AccountState, u32),
    /// To `Access`.
    Access(Access),
    /// To `Accounts`.
    Accounts(Page<UserId, Account>),
    /// To `Blockers`.
    Blockers(BTreeSet<UserId>),
    /// To `MayMessage`.
    MayMessage(bool),
    /// To `Memberships`.
    Memberships(Vec<GroupId>),
    /// To `Message`.
    Message(Box<Message>),
    /// To `Groups`.
    Groups(Page<GroupId, Group>),
    /// To `NextDue`.
    NextDue(Option<LogTime>),
    /// To `LiveChat`.
    LiveChat(Option<LiveChatLease>),
}

impl Answer {
    /// The response for a client; `None` if it answers a question of the node.
    #[must_use]
    pub fn into_response(self) -> Option<Response> {
        if let Self::Response(response) = self { Some(response) } else { None }
    }
}
