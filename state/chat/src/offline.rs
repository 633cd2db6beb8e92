//! Rows as offline push reads them: without a viewer, and in pages of any size.

use alloc::{string::String, vec::Vec};

use proto::{
    im::{
        Account, AccountState, ConversationId, Device, DeviceId, GroupId, Profile, Reject,
        Sequence, UserId,
        account::{Allowed, Credential},
    },
    level::{Level, Rule},
    store::{View, after_prefix},
    time::LogTime,
};

use crate::{
    ThreadCursor, Unread,
    key::{self, Key, table},
    model::{
        ChatReply, Friend, FriendRequest, Group, Head, Member, Message, UserConversation,
        command::{ExtraRules, RequestKey},
        group::JoinRequest,
        limit::{CONVERSATIONS_MAX, REQUESTS_MAX},
        message::Edit,
    },
    mute, query, request_key,
    scan::Scan,
    session, thread_cursor, tx,
};

/// Chat's rows. Its methods panic when a row is damaged.
#[derive(Clone, Copy)]
pub struct ChatRows<'a>(pub &'a dyn View);

impl ChatRows<'_> {
    /// An account.
    #[must_use]
    pub fn account(self, user: &UserId) -> Option<Account> {
        tx::read(self.0, &key::account(user))
    }

    /// An account's profile.
    #[must_use]
    pub fn profile(self, user: &UserId) -> Option<Profile> {
        tx::read(self.0, &key::profile(user))
    }

    /// The login of a device. It may have expired.
    #[must_use]
    pub fn login(self, user: &UserId, device: &DeviceId) -> Option<Device> {
        tx::read(self.0, &key::device(user, device))
    }

    /// The logins of all devices of an account, including those that have run out.
    #[must_use]
    pub fn logins(self, user: &UserId) -> Vec<(DeviceId, Device)> {
        session::devices(self.0, user)
    }

    /// What `owner` holds about a friend.
    #[must_use]
    pub fn friend(self, owner: &UserId, peer: &UserId) -> Option<Friend> {
        tx::read(self.0, &key::friend(owner, peer))
    }

    /// Whether `owner` has blocked `peer`.
    #[must_use]
    pub fn has_blocked(self, owner: &UserId, peer: &UserId) -> bool {
        self.0.get(key::block(owner, peer).bytes()).is_some()
    }

    /// When `owner` blocked `peer`.
    #[must_use]
    pub fn blocked_since(self, owner: &UserId, peer: &UserId) -> Option<LogTime> {
        tx::read(self.0, &key::block(owner, peer)).map(|block| block.since)
    }

    /// When `owner` began to follow `peer`.
    #[must_use]
    pub fn following_since(self, owner: &UserId, peer: &UserId) -> Option<LogTime> {
        tx::read(self.0, &key::following(owner, peer)).map(|follow| follow.since)
    }

    /// When `peer` began to follow `owner`.
    #[must_use]
    pub fn follower_since(self, owner: &UserId, peer: &UserId) -> Option<LogTime> {
        tx::read(self.0, &key::follower(owner, peer)).map(|follow| follow.since)
    }

    /// Whether `owner` is active and takes private messages from `peer`.
    #[must_use]
    pub fn takes_messages(self, owner: &UserId, peer: &UserId) -> bool {
        let account = self.account(owner).filter(|account| account.state == AccountState::Active);
        let is_allowed = account.is_some_and(|account| match account.rules.messages {
            Allowed::Anyone => true,
            Allowed::Friends => self.friend(owner, peer).is_some(),
            Allowed::Nobody => false,
        });
        is_allowed && !self.has_blocked(owner, peer)
    }

    /// The request of `asker` that waits for the answer of `owner`.
    #[must_use]
    pub fn friend_request(self, owner: &UserId, requester: &UserId) -> Option<FriendRequest> {
        tx::read(self.0, &key::request_in(owner, requester))
    }

    /// The requests that wait for the answer of `owner`, by who asks.
    #[must_use]
    pub fn friend_requests(self, owner: &UserId) -> Vec<(UserId, FriendRequest)> {
        let prefix = key::of_user(table::REQUEST_IN, owner);
        tx::rows(self.0, &prefix, REQUESTS_MAX as usize, |rest| rest.user())
    }

    /// A page of all friend requests, by who is asked and who asks.
    #[must_use]
    pub fn all_friend_requests(
        self,
        after: Option<&(UserId, UserId)>,
        limit: usize,
    ) -> Vec<((UserId, UserId), FriendRequest)> {
        let from = after.map(|(owner, asker)| after_prefix(key::request_in(owner, asker).bytes()));
        let scan = Scan::new(self.0, Key::of(table::REQUEST_IN).bytes()).resume_at(from);
        scan.rows(limit, |rest| rest.user().zip(rest.user()))
    }

    /// A group.
    #[must_use]
    pub fn group(self, group: &GroupId) -> Option<Group> {
        tx::read(self.0, &key::group(group))
    }

    /// The rules of a group that its row lacks, as they are in force.
    #[must_use]
    pub fn extra_rules(self, group: &GroupId) -> ExtraRules {
        crate::group::extra_rules::read(self.0, group)
    }

    /// The id and the name of a channel's community.
    #[must_use]
    pub fn community(self, conversation: &ConversationId) -> Option<(GroupId, String)> {
        crate::community::id_and_name(self.0, conversation)
    }

    /// Until when a user has muted a conversation or its community, by the rules of a level. What
    /// changes no rows passes [`Level::MAX`].
    #[must_use]
    pub fn muted_until(
        self,
        user: &UserId,
        conversation: &ConversationId,
        level: Level,
    ) -> LogTime {
        let own = self.own(user, conversation).unwrap_or_default();
        if !level.has(Rule::CommunityInChannels) {
            return own.settings.muted_until;
        }
        crate::community::muted_until(self.0, user, conversation, &own)
    }

    /// The hash of an account's password, if it has one.
    #[must_use]
    pub fn password_hash(self, user: &UserId) -> Option<String> {
        match tx::read(self.0, &key::credential(user))? {
            Credential::Password(hash) => Some(hash),
            Credential::External => None,
        }
    }

    /// The profiles of the first accounts, by id.
    #[must_use]
    pub fn first_profiles(self, limit: usize) -> Vec<(UserId, Profile)> {
        tx::rows(self.0, &Key::of(table::PROFILE).bytes(), limit, |rest| rest.user())
    }

    /// Whether a user is banned from a group.
    #[must_use]
    pub fn is_banned(self, group: &GroupId, user: &UserId, now: LogTime) -> bool {
        let ban = tx::read(self.0, &key::ban(group, user));
        ban.is_some_and(|ban| ban.until.is_none_or(|until| until > now))
    }

    /// Where a conversation stands.
    #[must_use]
    pub fn head(self, conversation: &ConversationId) -> Option<Head> {
        tx::read(self.0, &key::head(conversation))
    }

    /// A page of all conversations.
    #[must_use]
    pub fn all_heads(
        self,
        after: Option<&ConversationId>,
        limit: usize,
    ) -> Vec<(ConversationId, Head)> {
        let from = after.map(|conversation| after_prefix(key::head(conversation).bytes()));
        let scan = Scan::new(self.0, Key::of(table::HEAD).bytes()).resume_at(from);
        scan.rows(limit, |rest| rest.conversation())
    }

    /// A message.
    #[must_use]
    pub fn message(self, conversation: &ConversationId, seq: Sequence) -> Option<Message> {
        tx::read(self.0, &key::message(conversation, seq))
    }

    /// The earlier forms of a message, the oldest first.
    ///
    /// # Errors
    /// The conversation or the message is gone.
    pub fn edits(self, conversation: &ConversationId, seq: Sequence) -> Result<Vec<Edit>, Reject> {
        query::history::edits(self.0, None, conversation, seq)
    }

    /// Fills in a message's thread and the viewer's own reactions, as queries do.
    pub fn add_details(
        self,
        viewer: Option<&UserId>,
        conversation: &ConversationId,
        message: &mut Message,
    ) {
        query::details::add(self.0, viewer, conversation, message);
    }

    /// The reactions that a user gave to a message, each with its time.
    #[must_use]
    pub fn reactions_of(
        self,
        user: &UserId,
        conversation: &ConversationId,
        message: &Message,
    ) -> Vec<(String, LogTime)> {
        let given = message.reactions.keys().filter_map(|reaction| {
            let at = tx::read(self.0, &key::reaction(conversation, message.seq, reaction, user))?;
            Some((reaction.clone(), at))
        });
        given.collect()
    }

    /// A user's request to join a group.
    #[must_use]
    pub fn join_request(self, group: &GroupId, user: &UserId) -> Option<JoinRequest> {
        tx::read(self.0, &key::join_request(group, user))
    }

    /// A user's cursors in the threads of a conversation, by root.
    #[must_use]
    pub fn thread_cursors(
        self,
        user: &UserId,
        conversation: &ConversationId,
    ) -> Vec<(Sequence, ThreadCursor)> {
        thread_cursor::in_conversation(self.0, user, conversation)
    }

    /// Whether a user has an unread reply in a thread of a conversation that they follow.
    #[must_use]
    pub fn has_unread_reply(self, user: &UserId, conversation: &ConversationId) -> bool {
        let cursors = self.thread_cursors(user, conversation);
        cursors.iter().filter(|(_, cursor)| cursor.following).any(|(root, cursor)| {
            let thread = tx::read(self.0, &key::thread(conversation, *root));
            thread.is_some_and(|thread| thread.has_reply_from(cursor.read.next()))
        })
    }

    /// A user's part in a conversation.
    #[must_use]
    pub fn member(self, conversation: &ConversationId, user: &UserId) -> Option<Member> {
        tx::read(self.0, &key::member(conversation, user))
    }

    /// The channels of a group, by id.
    #[must_use]
    pub fn channels(self, community: &GroupId) -> Vec<GroupId> {
        crate::community::channels_of(self.0, community)
    }

    /// Whether a user may not write in a group at this time.
    #[must_use]
    pub fn is_muted(self, group: &GroupId, user: &UserId, now: LogTime) -> bool {
        mute::muted_until(self.0, group, user, now).is_some()
    }

    /// A page of a conversation's members, in ascending order.
    #[must_use]
    pub fn members(
        self,
        conversation: &ConversationId,
        after: Option<&UserId>,
        limit: usize,
    ) -> Vec<UserId> {
        let prefix = key::of_conversation(table::MEMBER, conversation);
        let from = key::after(&prefix, after.map(UserId::as_str));
        Scan::new(self.0, prefix).resume_at(Some(from)).keys(limit, |rest| rest.user())
    }

    /// What a user keeps about a conversation.
    #[must_use]
    pub fn own(self, user: &UserId, conversation: &ConversationId) -> Option<UserConversation> {
        tx::read(self.0, &key::own(user, conversation))
    }

    /// Whether a user has hidden a message, or has cleared or hidden the conversation since.
    #[must_use]
    pub fn has_hidden(self, user: &UserId, conversation: &ConversationId, seq: Sequence) -> bool {
        self.hidden_up_to(user, conversation) >= seq
            || self.0.get(key::hidden(user, conversation, seq).bytes()).is_some()
    }

    /// The last message of a conversation when a user last cleared or hid it, or else 0.
    #[must_use]
    pub fn hidden_up_to(self, user: &UserId, conversation: &ConversationId) -> Sequence {
        let own = self.own(user, conversation);
        own.map_or(Sequence(0), |own| own.cleared.max(own.hidden.unwrap_or(Sequence(0))))
    }

    /// What a conversation adds to a user's unread total, if the user is in it.
    #[must_use]
    pub fn unread(self, user: &UserId, conversation: &ConversationId) -> Option<Unread> {
        query::unread_in(self.0, user, conversation)
    }

    /// The reply that a user's request got, if it has taken effect already.
    #[must_use]
    pub fn first_reply(self, user: &UserId, request: RequestKey) -> Option<ChatReply> {
        request_key::first_reply(self.0, user, request).ok()?
    }

    /// A user's conversations.
    #[must_use]
    pub fn conversations(self, user: &UserId) -> Vec<ConversationId> {
        let (prefix, limit) = (key::of_user(table::OWN, user), CONVERSATIONS_MAX as usize);
        let own =
            tx::rows::<UserConversation, _>(self.0, &prefix, limit, |rest| rest.conversation());
        own.into_iter().map(|(conversation, _)| conversation).collect()
    }
}
