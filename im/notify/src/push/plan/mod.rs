//! The planner: finds in the rows which devices a batch of tasks concerns. It has no clock or I/O.
//!
//! A read holds up the application of the log, so the planner works in short steps.

mod digest;
mod recovery;
mod review;
mod rules;

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use parking_lot::Mutex;
use proto::{
    im::{ConversationId, Sequence, UserId},
    store::View,
    time::LogTime,
};
use state_chat::{ChatRows, model::Head, push, push::Target};

pub(crate) use self::digest::is_pushed;
use self::{digest::Digest, recovery::Scan, rules::Recipient};
use crate::push::{
    counters::Skip,
    model::{Class, PushCandidate, PushSubject, PushTask, PushWork, Review, Topic, UnreadMessage},
    quiet,
    unread::UnreadCounts,
};

/// The rows of one page, and about those of one step.
const PAGE_ROWS: usize = 128;
/// Most digests that one planner keeps.
const DIGESTS_MAX: usize = 64;

/// The result of one step.
#[derive(Debug, Default)]
pub(crate) struct Plan {
    pub(crate) candidates: Vec<PushCandidate>,
    /// Withdrawals of what the devices probably show, although this holder has not pushed it.
    pub(crate) inherited: Vec<PushCandidate>,
    pub(crate) reviews: Vec<Review>,
    /// Summaries of quiet hours, and when they are due.
    pub(crate) summaries: Vec<(PushTask, LogTime)>,
    /// The rounds and reviews of large groups, and their numbers of members.
    pub(crate) groups: Vec<(PushWork, u32)>,
}

/// Plans one batch.
pub(crate) struct Planner {
    steps: VecDeque<Step>,
    /// Of groups. They are read after the tasks were taken, so they miss nothing of those.
    digests: BTreeMap<ConversationId, Arc<Digest>>,
    unread: Arc<Mutex<UnreadCounts>>,
}

enum Step {
    /// A task; if it is about all members, from the one after this.
    Task(PushTask, Option<UserId>),
    Scan(Scan, LogTime),
}

impl Planner {
    pub(crate) fn new(mut tasks: Vec<PushTask>, unread: Arc<Mutex<UnreadCounts>>) -> Self {
        // A digest also serves tasks that look back less far.
        tasks.sort_by_key(|task| task.since);
        let steps = tasks.into_iter().map(|task| Step::Task(task, None)).collect();
        Self { steps, digests: BTreeMap::new(), unread }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.steps.is_empty()
    }

    /// Reads about one page of rows.
    pub(crate) fn step(&mut self, rows: &dyn View, now: LogTime) -> Plan {
        let mut pass = Pass { planner: self, rows, now, plan: Plan::default(), cost: 0 };
        while pass.cost < PAGE_ROWS
            && let Some(step) = pass.planner.steps.pop_front()
        {
            pass.cost += 4;
            match step {
                Step::Task(task, after) => pass.task(&task, after.as_ref()),
                Step::Scan(scan, since) => pass.scan(&scan, since),
            }
        }
        pass.plan
    }
}

/// One step at work.
struct Pass<'a> {
    planner: &'a mut Planner,
    rows: &'a dyn View,
    now: LogTime,
    plan: Plan,
    /// An estimate of the rows that were read.
    cost: usize,
}

impl<'a> Pass<'a> {
    fn task(&mut self, task: &PushTask, after: Option<&UserId>) {
        let since = task.since;
        match &task.work {
            PushWork::Round(conversation) | PushWork::Refresh(conversation) => {
                let targets = self.page_of_targets(task, conversation, after);
                self.round(task, conversation, &targets);
            }
            PushWork::Member(conversation, user) => {
                self.round(task, conversation, &push::targets(self.rows, user));
            }
            PushWork::Recall(conversation, seq) => {
                let targets = self.page_of_targets(task, conversation, after);
                self.tell(&targets, &PushSubject::Recall(conversation.clone(), *seq), since);
            }
            PushWork::Withdrawal(conversation, user) => {
                let member = self.chat().member(conversation, user);
                let read = member.map_or(Sequence(u64::MAX), |member| member.read);
                let subject =
                    PushSubject::Withdrawal(Topic::Conversation(conversation.clone()), read);
                self.tell(&push::targets(self.rows, user), &subject, since);
            }
            PushWork::InheritedWithdrawal(conversation, user) => {
                self.inherited_withdrawal(conversation, user, since);
            }
            PushWork::Review(conversation) => {
                let targets = self.page_of_targets(task, conversation, after);
                self.review_members(task, conversation, &targets);
            }
            PushWork::MemberReview(conversation, user) => {
                self.review_member(task, conversation, user);
            }
            PushWork::MuteEnd(user) => {
                self.review(task, &push::targets(self.rows, user), None, true);
            }
            PushWork::FriendRequest { user, asker } => self.friend_request(user, asker, since),
            PushWork::Summary(user) => self.catch_up(user, &push::targets(self.rows, user), since),
            PushWork::Retry(id) => {
                self.catch_up(&id.user, push::target(self.rows, id).as_slice(), since);
            }
            PushWork::Recovery => self.begin_recovery(since),
        }
    }

    const fn chat(&self) -> ChatRows<'a> {
        ChatRows(self.rows)
    }

    /// The targets of the next members. The task goes on with those after them.
    fn page_of_targets(
        &mut self,
        task: &PushTask,
        conversation: &ConversationId,
        after: Option<&UserId>,
    ) -> Vec<Target> {
        let members = self.chat().members(conversation, after, PAGE_ROWS);
        self.cost += members.len();
        if members.len() == PAGE_ROWS {
            self.planner.steps.push_front(Step::Task(task.clone(), members.last().cloned()));
            if after.is_none() && matches!(task.work, PushWork::Round(_) | PushWork::Review(_)) {
                let head = self.chat().head(conversation);
                self.plan.groups.extend(head.map(|head| (task.work.clone(), head.members)));
            }
        }
        if conversation.group().is_some() {
            return push::targets_among(self.rows, &members);
        }
        members.iter().flat_map(|user| push::targets(self.rows, user)).collect()
    }

    fn round(&mut self, task: &PushTask, conversation: &ConversationId, targets: &[Target]) {
        let Some(head) = targets.first().and_then(|_| self.chat().head(conversation)) else {
            return;
        };
        let digest = self.digest(conversation, &head, task.since);
        for targets in targets.chunk_by(|one, other| one.id.user == other.id.user) {
            let Some(first) = targets.first() else { continue };
            let recipient = self.recipient(&first.id.user, task.since);
            match (recipient.news(conversation, &digest), &task.work) {
                (Ok(PushSubject::Message(message)), PushWork::Refresh(_)) => {
                    let subject =
                        PushSubject::Message(UnreadMessage { class: Class::Refresh, ..message });
                    self.offer(&recipient, targets, subject);
                }
                (_, PushWork::Refresh(_)) => {}
                (Ok(subject), _) => self.offer(&recipient, targets, subject),
                (Err(skip), _) => skip.count(targets.len()),
            }
        }
    }

    /// Of a conversation that has had no message since the takeover, and is read to its end.
    fn inherited_withdrawal(
        &mut self,
        conversation: &ConversationId,
        user: &UserId,
        since: LogTime,
    ) {
        let chat = self.chat();
        let Some(head) = chat.head(conversation).filter(|head| head.said_at < since) else {
            return;
        };
        let is_read = chat.member(conversation, user).is_some_and(|one| one.read == head.head);
        let recipient = self.recipient(user, since);
        if is_read
            && head.counts
            && recipient.settings.enabled
            && !recipient.is_muted(conversation)
            && !chat.has_unread_reply(user, conversation)
        {
            let subject =
                PushSubject::Withdrawal(Topic::Conversation(conversation.clone()), head.head);
            let candidate = |target| PushCandidate::new(target, subject.clone(), since);
            self.plan.inherited.extend(push::targets(self.rows, user).iter().map(candidate));
        }
    }

    fn friend_request(&mut self, user: &UserId, asker: &UserId, since: LogTime) {
        let targets = push::targets(self.rows, user);
        if self.chat().friend_request(user, asker).is_some() {
            self.offer(
                &self.recipient(user, since),
                &targets,
                PushSubject::FriendRequest(asker.clone()),
            );
        } else {
            let topic = Topic::FriendRequest(asker.clone());
            self.tell(&targets, &PushSubject::Withdrawal(topic, Sequence(0)), since);
        }
    }

    /// One push for all that came since then and is still new.
    fn catch_up(&mut self, user: &UserId, targets: &[Target], since: LogTime) {
        if targets.is_empty() {
            return;
        }
        let (recipient, chat) = (self.recipient(user, since), self.chat());
        let requests = chat.friend_requests(user).into_iter().filter(|(_, one)| one.at >= since);
        let mut news: Vec<_> =
            requests.map(|(asker, _)| PushSubject::FriendRequest(asker)).collect();
        for conversation in chat.conversations(user) {
            self.cost += 2;
            if let Some(head) = chat.head(&conversation).filter(|head| head.at >= since) {
                let digest = self.digest(&conversation, &head, since);
                news.extend(recipient.news(&conversation, &digest));
            }
        }
        match news.as_slice() {
            [] => {}
            [only] => self.offer(&recipient, targets, only.clone()),
            [..] => self.offer(&recipient, targets, PushSubject::Summary(news)),
        }
    }

    fn recipient<'u>(&self, user: &'u UserId, since: LogTime) -> Recipient<'u>
    where
        'a: 'u,
    {
        let settings = push::settings(self.rows, user);
        Recipient { chat: self.chat(), user, settings, since, now: self.now }
    }

    /// Tells news, as far as the user's settings allow.
    fn offer(&mut self, recipient: &Recipient<'_>, targets: &[Target], subject: PushSubject) {
        if !recipient.settings.enabled {
            return Skip::Disabled.count(targets.len());
        }
        match quiet::interval(&recipient.settings.quiet_hours, self.now) {
            Some(quiet) if !recipient.breaks_quiet(&subject) => {
                Skip::Quiet.count(targets.len());
                let work = PushWork::Summary(recipient.user.clone());
                self.plan.summaries.push((PushTask { work, since: recipient.since }, quiet.end));
            }
            Some(_) | None => self.tell(targets, &subject, recipient.since),
        }
    }

    fn tell(&mut self, targets: &[Target], subject: &PushSubject, since: LogTime) {
        let candidate = |target| PushCandidate::new(target, subject.clone(), since);
        self.plan.candidates.extend(targets.iter().map(candidate));
    }

    fn digest(
        &mut self,
        conversation: &ConversationId,
        head: &Head,
        since: LogTime,
    ) -> Arc<Digest> {
        let chat = self.chat();
        let digests = &mut self.planner.digests;
        if let Some(known) = digests.get(conversation).filter(|known| known.since <= since) {
            return Arc::clone(known);
        }
        let digest = Arc::new(Digest::read(chat, conversation, head, since));
        self.cost += digest.messages;
        if conversation.group().is_some() {
            if digests.len() >= DIGESTS_MAX {
                digests.clear();
            }
            digests.insert(conversation.clone(), Arc::clone(&digest));
        }
        digest
    }
}
