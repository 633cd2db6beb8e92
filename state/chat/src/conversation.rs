//! Per-user conversation state: cursors, settings and cleared history.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    string::String,
};

use proto::{
    im::{
        ConversationId, Reject, Sequence, UserId,
        reject::{LimitKind, Part},
    },
    level::Rule,
    time::LogTime,
};

use crate::{
    actor::VerifiedActor,
    check, guard, key,
    model::{
        ChatEvent, ChatReply, Entity, Head, Member, Message, UserConversation,
        command::{ConversationAction, SettingsChange},
        conversation::ConversationSettings,
        limit::{
            DRAFT_BYTES_MAX, FOLDERS_MAX, LABEL_BYTES_MAX, PAGE_MAX, PINNED_CONVERSATIONS_MAX,
        },
    },
    thread::OpenThread,
    thread_cursor,
    tx::Tx,
};

/// A conversation with one participant's part in it.
struct Participation<'a> {
    user: &'a UserId,
    conversation: &'a ConversationId,
    head: Head,
    member: Member,
    own: UserConversation,
}

impl<'a> Participation<'a> {
    /// `None` if the user is not in the conversation.
    fn read(tx: &Tx<'_>, user: &'a UserId, conversation: &'a ConversationId) -> Option<Self> {
        let head = tx.read(&key::head(conversation))?;
        let member = tx.read(&key::member(conversation, user))?;
        let own = tx.read(&key::own(user, conversation))?;
        Some(Self { user, conversation, head, member, own })
    }

    fn thread(&self, tx: &Tx<'_>, root: Sequence) -> Result<OpenThread<'a>, Reject> {
        OpenThread::new(tx, self.conversation, root, self.member.visible_from)
    }

    /// The last message, or the last one that was stored by a time.
    fn last_as_of(&self, tx: &Tx<'_>, time: Option<LogTime>) -> Sequence {
        let Self { conversation, head, .. } = self;
        time.map_or(head.head, |time| {
            guard::last_stored_by(tx, conversation, head, head.head, time)
        })
    }
}

/// The first message a participant can see.
pub(crate) fn first_visible(head: &Head, member: &Member, own: &UserConversation) -> Sequence {
    head.first.max(member.visible_from).max(own.cleared.next())
}

/// Does what a user asks about a conversation of its. Clearing and hiding spare the messages that
/// are later than `as_of`.
pub(crate) fn act(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    conversation: &ConversationId,
    action: &ConversationAction,
    as_of: Option<LogTime>,
) -> Result<ChatReply, Reject> {
    let user = actor.user()?;
    let part = Participation::read(tx, user, conversation).ok_or(Reject::ConversationNotFound)?;
    match action {
        ConversationAction::Read { seq } => read(tx, part, *seq),
        ConversationAction::Delivered { seq } => delivered(tx, part, *seq),
        ConversationAction::Update(change) => update(tx, part, change),
        ConversationAction::Clear => Ok(clear(tx, part, as_of)),
        ConversationAction::Hide { clear } => Ok(hide(tx, part, *clear, as_of)),
        ConversationAction::HideMessages { seqs } => hide_messages(tx, &part, seqs),
        ConversationAction::ReadThread { root, seq } => read_thread(tx, &part, *root, *seq),
        ConversationAction::FollowThread { root, on } => {
            let thread = part.thread(tx, *root)?;
            thread_cursor::update(tx, &thread, user, |cursor| cursor.following = *on);
            Ok(ChatReply::Done)
        }
    }
}

/// Moves the user's delivery cursors, skipping unknown conversations and messages.
pub(crate) fn delivered_many(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    cursors: &BTreeMap<ConversationId, Sequence>,
) -> Result<ChatReply, Reject> {
    let user = actor.user()?;
    check::within(Part::List, cursors.len(), PAGE_MAX)?;
    for (conversation, seq) in cursors {
        let part = Participation::read(tx, user, conversation);
        if let Some(part) = part.filter(|part| *seq <= part.head.head) {
            delivered(tx, part, *seq)?;
        }
    }
    Ok(ChatReply::Done)
}

fn read(tx: &mut Tx<'_>, mut part: Participation<'_>, seq: Sequence) -> Result<ChatReply, Reject> {
    if seq > part.head.head {
        return Err(Reject::MessageNotFound { seq });
    }
    if move_read(tx, &mut part, seq) {
        tx.changed(part.user, Entity::Conversation(part.conversation.clone()));
    }
    Ok(ChatReply::Done)
}

fn read_thread(
    tx: &mut Tx<'_>,
    part: &Participation<'_>,
    root: Sequence,
    seq: Sequence,
) -> Result<ChatReply, Reject> {
    if seq > part.head.head {
        return Err(Reject::MessageNotFound { seq });
    }
    let thread = part.thread(tx, root)?;
    let before = thread_cursor::read_up_to(tx, part.user, part.conversation, root);
    thread_cursor::update(tx, &thread, part.user, |cursor| cursor.read = cursor.read.max(seq));

    if seq > before {
        tx.emit(ChatEvent::ThreadRead {
            conversation: part.conversation.clone(),
            user: part.user.clone(),
            root,
            thread_read: seq,
            read: part.member.read,
            delivered: part.member.delivered,
        });
    }
    Ok(ChatReply::Done)
}

/// Moves the read cursor forward; returns whether it moved.
fn move_read(tx: &mut Tx<'_>, part: &mut Participation<'_>, seq: Sequence) -> bool {
    if seq <= part.member.read {
        return false;
    }
    part.member.read = seq;
    part.member.read_counted = counted_at(tx, part.conversation, &part.head, seq);
    part.member.delivered = part.member.delivered.max(seq);
    keep_cursors(tx, part);
    true
}

/// How many messages up to `seq` count as unread. Before the first that is kept it is what was
/// counted when that was cut off, which makes no difference to what is unread.
pub(crate) fn counted_at(
    tx: &Tx<'_>,
    conversation: &ConversationId,
    head: &Head,
    seq: Sequence,
) -> u64 {
    if seq >= head.head {
        return head.counted;
    }
    let message: Option<Message> = tx.read(&key::message(conversation, seq));
    message.map_or(head.counted_before, |message| message.counted)
}

fn keep_cursors(tx: &mut Tx<'_>, part: &Participation<'_>) {
    tx.put(key::member(part.conversation, part.user), &part.member);
    tx.emit(ChatEvent::Receipt {
        conversation: part.conversation.clone(),
        user: part.user.clone(),
        read: part.member.read,
        delivered: part.member.delivered,
    });

    let peer = part.conversation.pair().and_then(|pair| pair.other(part.user));
    if let Some(peer) = peer
        && tx.level.has(Rule::PeerSync)
        && tx.has(&key::own(peer, part.conversation))
    {
        let now = tx.at;
        tx.put(key::peer_moved(peer, part.conversation), &now);
    }
}

fn delivered(
    tx: &mut Tx<'_>,
    mut part: Participation<'_>,
    seq: Sequence,
) -> Result<ChatReply, Reject> {
    if seq > part.head.head {
        return Err(Reject::MessageNotFound { seq });
    }
    if seq > part.member.delivered {
        part.member.delivered = seq;
        keep_cursors(tx, &part);
    }
    Ok(ChatReply::Done)
}

fn update(
    tx: &mut Tx<'_>,
    part: Participation<'_>,
    change: &SettingsChange,
) -> Result<ChatReply, Reject> {
    let old = &part.own.settings;
    let settings = ConversationSettings {
        pinned: change.pinned.unwrap_or(old.pinned),
        muted_until: change.muted_until.unwrap_or(old.muted_until),
        marks: change.marks.unwrap_or(old.marks),
        draft: change.draft.as_ref().unwrap_or(&old.draft).clone(),
        folders: change.folders.as_ref().unwrap_or(&old.folders).clone(),
    };
    check::within(Part::Draft, settings.draft.len(), DRAFT_BYTES_MAX)?;
    check_folders(&settings.folders)?;
    if settings == *old {
        return Ok(ChatReply::Done);
    }
    if settings.pinned && !old.pinned {
        let pinned = tx.account_counts(part.user).pinned;
        check::room(LimitKind::PinnedConversations, pinned, PINNED_CONVERSATIONS_MAX)?;
    }
    count_pinned(tx, part.user, old.pinned, settings.pinned);
    keep(tx, &part, &UserConversation { settings, ..part.own.clone() });
    Ok(ChatReply::Done)
}

fn check_folders(folders: &BTreeSet<String>) -> Result<(), Reject> {
    check::at_most(LimitKind::Folders, folders.len(), FOLDERS_MAX)?;
    folders.iter().try_for_each(|folder| check::filled(Part::Name, folder.len(), LABEL_BYTES_MAX))
}

/// Keeps count of pinned conversations.
pub(crate) fn count_pinned(tx: &mut Tx<'_>, user: &UserId, before: bool, after: bool) {
    match (before, after) {
        (false, true) => tx.count(user, |counts| counts.pinned += 1),
        (true, false) => tx.count(user, |counts| counts.pinned -= 1),
        (true, true) | (false, false) => {}
    }
}

fn keep(tx: &mut Tx<'_>, part: &Participation<'_>, own: &UserConversation) {
    if own.cleared > part.own.cleared {
        thread_cursor::schedule_cleanup(tx, part.user, part.conversation);
    }
    tx.put(key::own(part.user, part.conversation), own);
    tx.changed(part.user, Entity::Conversation(part.conversation.clone()));
}

fn clear(tx: &mut Tx<'_>, mut part: Participation<'_>, as_of: Option<LogTime>) -> ChatReply {
    let cleared = part.last_as_of(tx, as_of).max(part.own.cleared);
    let moved = move_read(tx, &mut part, cleared);
    if moved || part.own.cleared < cleared {
        keep(tx, &part, &UserConversation { cleared, ..part.own.clone() });
    }
    ChatReply::Done
}

fn hide(
    tx: &mut Tx<'_>,
    mut part: Participation<'_>,
    and_clear: bool,
    as_of: Option<LogTime>,
) -> ChatReply {
    let last = part.last_as_of(tx, as_of);
    let mut own = UserConversation { hidden: part.own.hidden.max(Some(last)), ..part.own.clone() };
    own.settings.pinned = false;
    let mut moved = false;
    if and_clear {
        moved = move_read(tx, &mut part, last);
        own.cleared = own.cleared.max(last);
    }
    if moved || own != part.own {
        count_pinned(tx, part.user, part.own.settings.pinned, false);
        keep(tx, &part, &own);
    }
    ChatReply::Done
}

fn hide_messages(
    tx: &mut Tx<'_>,
    part: &Participation<'_>,
    seqs: &BTreeSet<Sequence>,
) -> Result<ChatReply, Reject> {
    check::within(Part::List, seqs.len(), PAGE_MAX)?;
    for seq in seqs {
        if *seq < part.head.first || *seq > part.head.head {
            return Err(Reject::MessageNotFound { seq: *seq });
        }
        let row = key::hidden(part.user, part.conversation, *seq);
        if !tx.has(&row) {
            tx.put(row, &());
            tx.changed(part.user, Entity::Hidden(part.conversation.clone(), *seq));
        }
    }
    Ok(ChatReply::Done)
}
