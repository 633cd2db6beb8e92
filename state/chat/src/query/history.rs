//! Message history queries. Users see messages from where they joined or cleared, except those they
//! deleted for themselves.

use alloc::{collections::BTreeSet, string::ToString as _, vec::Vec};

use proto::{
    im::{ConversationId, Reject, Sequence, UserId},
    store::{Direction, ScanControl, View},
    time::LogTime,
};
use proto_chat as pb;

use super::{Reader, conversation::sequences, details, users};
use crate::{
    blocking::ContributionFilter,
    conversation::first_visible,
    key::{self, Key, table},
    model::{
        Head, Member, Message, QueryKind, Response, UserConversation,
        limit::{EDITS_MAX, PAGE_MAX, PINS_MAX, RECEIPT_MEMBERS_MAX},
        message::Edit,
        query::{Page, PageOf},
    },
    scan::Scan,
    thread_cursor, to_wire, tx,
};

pub(super) fn respond(reader: &Reader<'_>, ask: &QueryKind) -> Result<Response, Reject> {
    match ask {
        QueryKind::History { conversation, from, direction, limit } => {
            let sight = VisibleRange::new(reader, conversation)?;
            Ok(Response::Messages(sight.history(None, *from, *direction, *limit)))
        }
        QueryKind::Replies { conversation, root, from, direction, limit } => {
            let sight = VisibleRange::new(reader, conversation)?;
            let thread = reader.read(&key::thread(conversation, *root));
            let message = reader.read(&key::message(conversation, *root));
            crate::thread::check_root(thread.as_ref(), message.as_ref(), *root, sight.first)?;
            Ok(Response::Messages(sight.history(Some(*root), *from, *direction, *limit)))
        }
        QueryKind::Revisions { conversation, after, limit } => {
            let sight = VisibleRange::new(reader, conversation)?;
            Ok(Response::Revisions(sight.revisions(*after, *limit)))
        }
        QueryKind::Edits(conversation, seq) => {
            let one = |edit: &Edit| pb::EditInfo {
                content: Some(to_wire::content(&edit.content)),
                until: edit.until.0,
            };
            let edits = edits(reader.view, reader.viewer, conversation, *seq)?;
            Ok(Response::Edits(pb::Edits { edits: edits.iter().map(one).collect() }))
        }
        QueryKind::Reactions(conversation, seq, reaction, page) => {
            let sight = VisibleRange::new(reader, conversation)?;
            let spellings = crate::reaction::stored_spellings(&sight.message(*seq)?, reaction);
            let spelling = spellings.first().unwrap_or(reaction);
            Ok(users(&sight.reactions(*seq, spelling, page)))
        }
        QueryKind::Receipts(conversation, seq) => {
            let sight = VisibleRange::new(reader, conversation)?;
            sight.receipts(*seq).map(Response::Receipts)
        }
        QueryKind::Cursors(conversation, page) => {
            let sight = VisibleRange::new(reader, conversation)?;
            Ok(Response::Cursors(sight.cursors(page)))
        }
        QueryKind::Pins(conversation) => {
            VisibleRange::new(reader, conversation)?;
            let prefix = key::of_conversation(table::PIN, conversation);
            let seqs = tx::keys(reader.view, &prefix, PINS_MAX, |rest| rest.number());
            Ok(Response::Sequences(pb::Sequences { seqs }))
        }
        _ => Err(Reject::NotPermitted),
    }
}

/// The earlier forms of a message that `viewer`, or else the back end, can see, the oldest first.
pub(crate) fn edits(
    view: &dyn View,
    viewer: Option<&UserId>,
    conversation: &ConversationId,
    seq: Sequence,
) -> Result<Vec<Edit>, Reject> {
    VisibleRange::new(&Reader { view, at: LogTime(0), viewer }, conversation)?.message(seq)?;
    let prefix = Key::of(table::EDIT).conversation(conversation).number(seq.0).bytes();
    Ok(Scan::new(view, prefix).values(EDITS_MAX.into()))
}

/// What of a conversation the viewer can see.
pub(super) struct VisibleRange<'a> {
    reader: &'a Reader<'a>,
    pub(super) conversation: &'a ConversationId,
    head: Head,
    first: Sequence,
}

impl<'a> VisibleRange<'a> {
    pub(super) fn new(
        reader: &'a Reader<'a>,
        conversation: &'a ConversationId,
    ) -> Result<Self, Reject> {
        let head: Option<Head> = reader.read(&key::head(conversation));
        let head = head.ok_or(Reject::ConversationNotFound)?;
        let first = match (reader.viewer, reader.share(conversation)?) {
            (Some(viewer), Some(member)) => {
                let own: Option<UserConversation> = reader.read(&key::own(viewer, conversation));
                first_visible(&head, &member, &own.unwrap_or_default())
            }
            _ => head.first,
        };
        Ok(Self { reader, conversation, head, first })
    }

    /// What the viewer deleted for itself between two sequence numbers, both included.
    fn hidden(&self, from: Sequence, to: Sequence) -> BTreeSet<Sequence> {
        let Some(viewer) = self.reader.viewer else { return BTreeSet::new() };
        let rows = Key::of(table::HIDDEN).user(viewer).conversation(self.conversation);
        sequences(self.reader, rows, from..to.next())
    }

    /// A page of all messages, or of the replies in the thread of `root`.
    fn history(
        &self,
        root: Option<Sequence>,
        from: Sequence,
        direction: Direction,
        limit: usize,
    ) -> pb::Messages {
        let head = self.head.head;
        let (from, to) = match direction {
            Direction::Up => (from.max(self.first), head),
            Direction::Down if from == Sequence(0) => (self.first, head),
            Direction::Down => (self.first, from.min(head)),
        };
        let limit = limit.clamp(1, PAGE_MAX);
        let mut messages = match root {
            None => self.range((from, to), direction, limit + 1),
            Some(root) => self.replies(root, (from, to), direction, limit + 1),
        };
        let has_more = messages.len() > limit;
        messages.truncate(limit);
        let next = messages.last().filter(|_| has_more).map(|last| match direction {
            Direction::Up => last.seq.next(),
            Direction::Down => last.seq.previous(),
        });

        let bounds = messages.first().zip(messages.last()).map(|(a, b)| (a.seq, b.seq));
        if let Some((a, b)) = bounds {
            let hidden = self.hidden(a.min(b), a.max(b));
            messages.retain(|message| !hidden.contains(&message.seq));
        }
        pb::Messages {
            conversation: self.conversation.into(),
            messages: messages.into_iter().map(|message| self.shown(message)).collect(),
            first: self.first.0,
            head: head.0,
            revision: self.head.revision,
            next: next.map(|seq| seq.0),
        }
    }

    fn shown(&self, message: Message) -> pb::Message {
        details::shown(self.reader.view, self.reader.viewer, self.conversation, message)
    }

    /// The replies in a thread between two sequence numbers, both included.
    fn replies(
        &self,
        root: Sequence,
        (from, to): (Sequence, Sequence),
        direction: Direction,
        limit: usize,
    ) -> Vec<Message> {
        let prefix = key::in_thread(table::REPLY, self.conversation, root).bytes();
        let scan = Scan::new(self.reader.view, prefix).at_least(from.0).below(to.next().0);
        let seqs = scan.direction(direction).keys(limit, |rest| rest.sequence());

        let read = |seq| self.reader.read(&key::message(self.conversation, seq));
        seqs.into_iter().filter_map(read).collect()
    }

    /// Messages between two sequence numbers, both included.
    fn range(
        &self,
        (from, to): (Sequence, Sequence),
        direction: Direction,
        limit: usize,
    ) -> Vec<Message> {
        let prefix = key::of_conversation(table::MESSAGE, self.conversation);
        let scan = Scan::new(self.reader.view, prefix).at_least(from.0).below(to.next().0);
        scan.direction(direction).values(limit)
    }

    /// The first message that the viewer can see, and the conversation's head.
    pub(super) const fn bounds(&self) -> (Sequence, &Head) {
        (self.first, &self.head)
    }

    /// Visits messages from there down (0: from the last), until it has seen enough.
    pub(super) fn down(&self, from: Sequence, visit: &mut dyn FnMut(Message) -> bool) {
        let head = self.head.head;
        let from = if from == Sequence(0) { head } else { from.min(head) };
        let start = key::message(self.conversation, self.first).into_bytes();
        let end = key::message(self.conversation, from.next()).into_bytes();
        self.reader.view.scan(&start, &end, Direction::Down, &mut |_, value| {
            if visit(tx::decode(value)) { ScanControl::Continue } else { ScanControl::Stop }
        });
    }

    /// Whether the viewer did not delete it for itself.
    pub(super) fn sees(&self, seq: Sequence) -> bool {
        let hidden = |viewer| key::hidden(viewer, self.conversation, seq);
        self.reader
            .viewer
            .is_none_or(|viewer| self.reader.view.get(hidden(viewer).bytes()).is_none())
    }

    pub(super) fn message(&self, seq: Sequence) -> Result<Message, Reject> {
        let sees = seq >= self.first && !self.hidden(seq, seq).contains(&seq);
        let found = sees.then(|| self.reader.read(&key::message(self.conversation, seq))).flatten();
        found.ok_or(Reject::MessageNotFound { seq })
    }

    fn revisions(&self, after: u64, limit: usize) -> pb::Revisions {
        let limit = limit.clamp(1, PAGE_MAX);
        let prefix = key::of_conversation(table::REVISION, self.conversation);
        let scan = Scan::new(self.reader.view, prefix).at_least(after.saturating_add(1));
        let Page { rows: found, more } = scan.page::<u64, Sequence>(limit, |rest| rest.number());

        // The page ends where the scan did, whether or not the viewer sees that message.
        let last = found.last().filter(|_| more);
        let revision = last.map_or(self.head.revision, |(revision, _)| *revision);
        let visible = found.into_iter().filter_map(|(_, seq)| self.message(seq).ok());
        pb::Revisions {
            messages: visible.map(|message| self.shown(message)).collect(),
            revision,
            more,
        }
    }

    fn reactions(
        &self,
        seq: Sequence,
        reaction: &str,
        page: &PageOf<UserId>,
    ) -> Page<UserId, LogTime> {
        let of_message = Key::of(table::REACTION).conversation(self.conversation).number(seq.0);
        let prefix = of_message.text(reaction).bytes();
        let Reader { view, viewer, .. } = *self.reader;
        let filter = ContributionFilter::new(view, viewer, self.conversation);

        let after = key::after(&prefix, page.after.as_ref().map(UserId::as_str));
        let is_shown = |user: &UserId| filter.as_ref().is_none_or(|filter| filter.shows(user));
        let scan = Scan::new(view, prefix).resume_at(Some(after));
        scan.page(page.limit.clamp(1, PAGE_MAX), |rest| rest.user().filter(is_shown))
    }

    /// Computed from cursors, for a reply from those of its thread: no row is written per message
    /// read.
    fn receipts(&self, seq: Sequence) -> Result<pb::Receipts, Reject> {
        let message = self.message(seq)?;
        if self.head.members > RECEIPT_MEMBERS_MAX {
            return Err(Reject::GroupTooLarge { limit: RECEIPT_MEMBERS_MAX });
        }
        let most = usize::try_from(RECEIPT_MEMBERS_MAX).unwrap_or(usize::MAX);
        let prefix = key::of_conversation(table::MEMBER, self.conversation);
        let members: Vec<(UserId, Member)> =
            tx::rows(self.reader.view, &prefix, most, |rest| rest.user());
        let mut receipts = pb::Receipts::default();
        for (user, member) in members {
            if message.sender.as_ref() == Some(&user) || !self.is_recipient(&member, &message) {
                continue;
            }
            let in_thread =
                |root| thread_cursor::read_up_to(self.reader.view, &user, self.conversation, root);
            let read = message.options.thread.map_or(member.read, in_thread);
            let list = if !self.shows_cursors_of(&user) {
                &mut receipts.unread
            } else if read >= seq {
                &mut receipts.read
            } else if member.delivered >= seq {
                &mut receipts.delivered
            } else {
                &mut receipts.unread
            };
            list.push(user.to_string());
        }
        Ok(receipts)
    }

    fn cursors(&self, page: &PageOf<UserId>) -> pb::Cursors {
        let page = self.reader.users(&key::of_conversation(table::MEMBER, self.conversation), page);
        let cursor = |(user, member): &(UserId, Member)| {
            let first = self.first_received(member).0;
            let is_shown = self.shows_cursors_of(user);
            pb::Cursor {
                user: user.to_string(),
                read: if is_shown { member.read.0 } else { 0 },
                delivered: if is_shown { member.delivered.0 } else { 0 },
                visible_from: if first > 1 { first } else { 0 },
            }
        };
        pb::Cursors { cursors: page.rows.iter().map(cursor).collect(), next: page.next() }
    }

    /// A member whose cursors a block hides seems to have received nothing.
    fn shows_cursors_of(&self, user: &UserId) -> bool {
        self.reader.viewer.is_none_or(|viewer| self.reader.shows_activity(user, viewer))
    }

    /// Whether a member counts in the receipts of a message. In a group with an open history, a
    /// newcomer's cursors begin after the earlier messages, and so say nothing of them.
    fn is_recipient(&self, member: &Member, message: &Message) -> bool {
        let is_before_joining = self.conversation.group().is_some()
            && message.seq <= member.read
            && message.at < member.joined_at;
        message.seq >= member.visible_from && !is_before_joining
    }

    /// The first message of which a member [is a recipient](Self::is_recipient).
    fn first_received(&self, member: &Member) -> Sequence {
        let is_recipient = |seq| {
            let message = self.reader.read(&key::message(self.conversation, Sequence(seq)));
            message.is_none_or(|message| self.is_recipient(member, &message))
        };
        let mut before = member.visible_from.max(self.head.first).0;
        if is_recipient(before) {
            return member.visible_from;
        }

        // No row keeps where a member has joined, so it is found by bisection.
        let mut first = member.read.next().0;
        while first - before > 1 {
            let middle = before.midpoint(first);
            if is_recipient(middle) {
                first = middle;
            } else {
                before = middle;
            }
        }
        Sequence(first)
    }
}
