//! Bounded priority send queue of a chat socket, which coalesces frames instead of growing.
//!
//! Frames leave by class, [`SendClass::Control`] first. A full queue sheds load in this order: it
//! drops low-priority live chat and typing, keeps only each user's latest presence, drops more live
//! chat, replaces messages with one [`Summary::Hint`] per conversation, and replaces changes and
//! receipts with one [`Summary::Sync`]. The client is disconnected ([`QueueOverflow`]) only when
//! responses and calls alone fill the queue. Everything dropped or coalesced can be fetched, and is
//! counted.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use proto::im::id::{ConversationId, Sequence, UserId, UserSeq};

#[cfg(test)]
mod tests;

/// Most frames that wait.
pub const FRAMES_MAX: usize = 256;
/// Most bytes that wait, besides one large answer.
pub const BYTES_MAX: usize = 1024 * 1024;
/// An answer above this size is large, such as the list of hundreds of channels.
const LARGE_ANSWER_BYTES: usize = BYTES_MAX / 2;

/// What a frame is, and so what may happen to it. Ordered: what leaves first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QueueItem {
    /// An answer. Never dropped while its socket has the session.
    Control(Bytes),
    /// Rows of the user's change log, up to this one.
    Change(Bytes, UserSeq),
    /// A user's cursor in a conversation, or another change that a sync brings too.
    Receipt(Bytes),
    /// A conversation's call. Never dropped, since no sync makes a device ring or stop ringing.
    Call(Bytes),
    /// A new message.
    Message(Bytes, ConversationId, Sequence),
    /// A message that changed; the conversation's last message is this.
    MessageChanged(Bytes, ConversationId, Sequence),
    /// A live chat.
    Live(Bytes, Priority),
    /// A user's presence.
    Presence(Bytes, UserId),
    /// A typing indicator.
    Typing(Bytes),
}

/// Priority of live chat messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// Dropped last.
    High,
    /// As usual.
    Normal,
    /// Dropped first.
    Low,
}

/// The order in which frames leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SendClass {
    /// Answers.
    Control,
    /// Changes and receipts.
    Sync,
    /// Messages.
    Message,
    /// Live chats.
    LiveHigh,
    /// Live chats.
    LiveNormal,
    /// Live chats.
    LiveLow,
    /// Typing and presence.
    Ephemeral,
}

impl SendClass {
    const ALL: [Self; 7] = [
        Self::Control,
        Self::Sync,
        Self::Message,
        Self::LiveHigh,
        Self::LiveNormal,
        Self::LiveLow,
        Self::Ephemeral,
    ];
}

/// A summary that replaces coalesced frames.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Summary {
    /// The conversation moved on to this message; older ones may have changed.
    Hint {
        conversation: ConversationId,
        /// Its last message.
        head: Sequence,
        /// Whether older messages changed.
        changed: bool,
    },
    /// The user's change log moved on to here.
    Sync(UserSeq),
}

/// A dequeued item.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DequeuedItem {
    /// A frame as it was put in. `kept`: it gets a push number and is kept for resuming.
    Frame {
        frame: Bytes,
        /// Whether it is kept for resuming.
        kept: bool,
    },
    /// Something that has yet to be written; it is kept for resuming.
    Summary(Summary),
}

/// Answers and calls alone fill the send queue: the client does not read what it asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the client reads too slowly")]
pub struct QueueOverflow;

/// What was dropped or folded so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DropCounts {
    /// Frames of live chats, typing, and answers to an earlier socket.
    pub dropped: u64,
    /// Frames that became a hint or a sync.
    pub folded: u64,
}

/// The send queue of one session.
#[derive(Debug, Default)]
pub struct SendQueue {
    queues: [VecDeque<QueueItem>; 7],
    hints: BTreeMap<ConversationId, (Sequence, bool)>,
    sync: Option<UserSeq>,
    frames: usize,
    bytes: usize,
    /// The size of the large answer that waits outside of [`BYTES_MAX`].
    large_answer: Option<usize>,
    dropped: DropCounts,
}

impl SendQueue {
    /// Puts an item in, making room for it if there is none.
    ///
    /// # Errors
    /// [`QueueOverflow`] when there is no way to make room.
    pub fn push(&mut self, item: QueueItem) -> Result<(), QueueOverflow> {
        let Some(item) = self.fold_into_waiting(item) else { return Ok(()) };
        if !self.has_room_for(&item) {
            self.make_room(&item);
            // What made room may have been of the same conversation.
            let Some(item) = self.fold_into_waiting(item) else { return Ok(()) };
            if self.has_room_for(&item) {
                self.keep(item);
                return Ok(());
            }
            return self.refuse(item);
        }
        self.keep(item);
        Ok(())
    }

    /// Takes the next one out.
    pub fn pop(&mut self) -> Option<DequeuedItem> {
        for class in SendClass::ALL {
            if class == SendClass::Sync
                && let Some(seq) = self.sync.take()
            {
                return Some(DequeuedItem::Summary(Summary::Sync(seq)));
            }
            if class == SendClass::Message
                && let Some((conversation, (head, changed))) = self.hints.pop_first()
            {
                let hint = Summary::Hint { conversation, head, changed };
                return Some(DequeuedItem::Summary(hint));
            }
            if let Some(item) = self.queue(class).pop_front() {
                self.frames -= 1;
                self.bytes -= item.frame().len();
                self.large_answer.take_if(|bytes| item.large_answer() == Some(*bytes));
                let kept = item.is_kept();
                return Some(DequeuedItem::Frame { frame: item.into_frame(), kept });
            }
        }
        None
    }

    /// Drops the answers that wait.
    pub(crate) fn drop_answers(&mut self) {
        self.drop_where(SendClass::Control, |_| true);
        self.large_answer = None;
    }

    /// Whether nothing waits.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.frames == 0 && self.hints.is_empty() && self.sync.is_none()
    }

    /// Frames and bytes that wait.
    #[must_use]
    pub const fn waiting(&self) -> (usize, usize) {
        (self.frames, self.bytes)
    }

    /// What was dropped or folded so far.
    #[must_use]
    pub const fn dropped(&self) -> DropCounts {
        self.dropped
    }

    /// A conversation that became a hint stays one until the hint has left; so does the change log.
    fn fold_into_waiting(&mut self, item: QueueItem) -> Option<QueueItem> {
        match &item {
            QueueItem::Message(_, conversation, seq)
            | QueueItem::MessageChanged(_, conversation, seq) => {
                let Some((head, changed)) = self.hints.get_mut(conversation) else {
                    return Some(item);
                };
                *head = (*head).max(*seq);
                *changed |= matches!(item, QueueItem::MessageChanged(..));
            }
            QueueItem::Change(_, seq) => {
                let Some(waiting) = &mut self.sync else { return Some(item) };
                *waiting = (*waiting).max(*seq);
            }
            QueueItem::Receipt(_) if self.sync.is_some() => {}
            QueueItem::Control(_)
            | QueueItem::Receipt(_)
            | QueueItem::Call(_)
            | QueueItem::Live(..)
            | QueueItem::Presence(..)
            | QueueItem::Typing(_) => return Some(item),
        }
        self.dropped.folded += 1;
        None
    }

    fn has_room_for(&self, item: &QueueItem) -> bool {
        let exempt = self.large_answer.or_else(|| item.large_answer()).unwrap_or(0);
        let bytes = self.bytes + item.frame().len() - exempt;
        self.frames == 0 || (self.frames < FRAMES_MAX && bytes <= BYTES_MAX)
    }

    fn keep(&mut self, item: QueueItem) {
        self.frames += 1;
        self.bytes += item.frame().len();
        self.large_answer = self.large_answer.or_else(|| item.large_answer());
        self.queue(item.class()).push_back(item);
    }

    fn make_room(&mut self, item: &QueueItem) {
        let steps: [fn(&mut Self); 6] = [
            |send_queue| send_queue.drop_where(SendClass::LiveLow, |_| true),
            |send_queue| {
                send_queue
                    .drop_where(SendClass::Ephemeral, |item| matches!(item, QueueItem::Typing(_)));
            },
            Self::fold_presence,
            |send_queue| {
                send_queue.drop_where(SendClass::LiveNormal, |_| true);
                send_queue.drop_where(SendClass::LiveHigh, |_| true);
            },
            Self::fold_messages,
            Self::fold_changes,
        ];
        for step in steps {
            step(self);
            if self.has_room_for(item) {
                return;
            }
        }
        // Presence is soft state: a client that needs it resubscribes.
        self.drop_where(SendClass::Ephemeral, |_| true);
    }

    /// Nothing can be made smaller any more: what can be fetched is folded, what is soft is
    /// dropped.
    fn refuse(&mut self, item: QueueItem) -> Result<(), QueueOverflow> {
        match item {
            QueueItem::Control(_) | QueueItem::Call(_) => return Err(QueueOverflow),
            QueueItem::Message(_, conversation, seq) => {
                self.hints.insert(conversation, (seq, false));
                self.dropped.folded += 1;
            }
            QueueItem::MessageChanged(_, conversation, seq) => {
                self.hints.insert(conversation, (seq, true));
                self.dropped.folded += 1;
            }
            QueueItem::Change(_, seq) => {
                self.sync = Some(seq);
                self.dropped.folded += 1;
            }
            QueueItem::Receipt(_) => {
                self.sync.get_or_insert(UserSeq(0));
                self.dropped.folded += 1;
            }
            QueueItem::Live(..) | QueueItem::Presence(..) | QueueItem::Typing(_) => {
                self.dropped.dropped += 1;
            }
        }
        Ok(())
    }

    fn drop_where(&mut self, class: SendClass, mut goes: impl FnMut(&QueueItem) -> bool) {
        let (mut frames, mut bytes) = (0, 0);
        self.queue(class).retain(|item| {
            let gone = goes(item);
            if gone {
                frames += 1;
                bytes += item.frame().len();
            }
            !gone
        });
        self.frames -= frames;
        self.bytes -= bytes;
        self.dropped.dropped += frames as u64;
    }

    /// Keeps the latest of each user.
    fn fold_presence(&mut self) {
        let queue = self.queue(SendClass::Ephemeral);
        let mut later = BTreeMap::<UserId, usize>::new();
        for item in queue.iter() {
            if let QueueItem::Presence(_, user) = item {
                *later.entry(user.clone()).or_default() += 1;
            }
        }
        self.drop_where(SendClass::Ephemeral, |item| {
            let QueueItem::Presence(_, user) = item else { return false };
            let Some(left) = later.get_mut(user) else { return false };
            *left -= 1;
            *left > 0
        });
    }

    fn fold_messages(&mut self) {
        for item in std::mem::take(self.queue(SendClass::Message)) {
            self.frames -= 1;
            self.bytes -= item.frame().len();
            self.dropped.folded += 1;
            let changes = matches!(item, QueueItem::MessageChanged(..));
            if let QueueItem::Message(_, conversation, seq)
            | QueueItem::MessageChanged(_, conversation, seq) = item
            {
                let (head, changed) = self.hints.entry(conversation).or_insert((seq, changes));
                *head = (*head).max(seq);
                *changed |= changes;
            }
        }
    }

    /// Receipts go with changes: the conversation's row in the change log covers them as well.
    fn fold_changes(&mut self) {
        let mut newest = self.sync;
        for item in std::mem::take(self.queue(SendClass::Sync)) {
            if matches!(item, QueueItem::Call(_)) {
                self.queue(SendClass::Sync).push_back(item);
                continue;
            }
            self.frames -= 1;
            self.bytes -= item.frame().len();
            self.dropped.folded += 1;
            let seq = if let QueueItem::Change(_, seq) = item { seq } else { UserSeq(0) };
            newest = newest.max(Some(seq));
        }
        self.sync = newest;
    }

    #[expect(clippy::indexing_slicing, reason = "there is a queue for each class")]
    const fn queue(&mut self, class: SendClass) -> &mut VecDeque<QueueItem> {
        &mut self.queues[class as usize]
    }
}

impl QueueItem {
    /// Its class.
    #[must_use]
    pub const fn class(&self) -> SendClass {
        match self {
            Self::Control(_) => SendClass::Control,
            Self::Change(..) | Self::Receipt(_) | Self::Call(_) => SendClass::Sync,
            Self::Message(..) | Self::MessageChanged(..) => SendClass::Message,
            Self::Live(_, Priority::High) => SendClass::LiveHigh,
            Self::Live(_, Priority::Normal) => SendClass::LiveNormal,
            Self::Live(_, Priority::Low) => SendClass::LiveLow,
            Self::Presence(..) | Self::Typing(_) => SendClass::Ephemeral,
        }
    }

    /// Whether it gets a push number and is kept for resuming.
    #[must_use]
    pub const fn is_kept(&self) -> bool {
        match self.class() {
            SendClass::Sync | SendClass::Message => true,
            SendClass::Control
            | SendClass::LiveHigh
            | SendClass::LiveNormal
            | SendClass::LiveLow
            | SendClass::Ephemeral => false,
        }
    }

    /// Its size, if it is a large answer.
    fn large_answer(&self) -> Option<usize> {
        let Self::Control(frame) = self else { return None };
        Some(frame.len()).filter(|bytes| *bytes > LARGE_ANSWER_BYTES)
    }

    const fn frame(&self) -> &Bytes {
        match self {
            Self::Control(frame)
            | Self::Change(frame, _)
            | Self::Receipt(frame)
            | Self::Call(frame)
            | Self::Message(frame, ..)
            | Self::MessageChanged(frame, ..)
            | Self::Live(frame, _)
            | Self::Presence(frame, _)
            | Self::Typing(frame) => frame,
        }
    }

    fn into_frame(self) -> Bytes {
        match self {
            Self::Control(frame)
            | Self::Change(frame, _)
            | Self::Receipt(frame)
            | Self::Call(frame)
            | Self::Message(frame, ..)
            | Self::MessageChanged(frame, ..)
            | Self::Live(frame, _)
            | Self::Presence(frame, _)
            | Self::Typing(frame) => frame,
        }
    }
}
