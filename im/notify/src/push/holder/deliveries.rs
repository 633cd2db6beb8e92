//! The way of a push from the planner to its answer.

use std::{collections::BTreeMap, time::Duration};

use im_server::ConnectedDevice;
use proto::{im::ConversationId, time::LogTime};
use state_chat::push::{ClaimedPage, Failure, Kind, TargetId};

use super::{
    Holder, Record,
    shown::{Entry, Mark, ShownMessage, hash},
};
use crate::{
    providers::{Environment, Outcome, Report},
    push::{
        compose::{ComposedPush, Obsolete},
        counters::Skip,
        model::{Class, PushCandidate, PushSubject, PushTask, PushWork, Topic, UnreadMessage},
        plan::Plan,
    },
};

/// A user who did something on a device within this time is at that device.
const ACTIVE_WITHIN: Duration = Duration::from_mins(1);
/// Most failures that wait for a settlement. A dead target that is left out fails again.
const FAILURES_MAX: usize = 20_000;

/// A push that was admitted. It ends with [`Holder::drop_obsolete`], [`Holder::put_off`] or
/// [`Holder::handle_answer`].
#[derive(Clone, Debug)]
pub(crate) struct Delivery {
    pub(crate) candidate: PushCandidate,
    pub(crate) is_silent: bool,
    /// Made at once, so that a concurrent round does not send the same.
    marks: Vec<Mark>,
}

/// What a claim says of these pushes.
pub(crate) fn claimed_pages(deliveries: &[Delivery]) -> Vec<ClaimedPage> {
    let mut pages = BTreeMap::<(&ConversationId, _), ClaimedPage>::new();
    for PushCandidate { id: TargetId { user, .. }, subject, .. } in
        deliveries.iter().map(|one| &one.candidate)
    {
        let PushSubject::Message(UnreadMessage { conversation, seq, .. }) = subject else {
            continue;
        };
        let page = pages.entry((conversation, *seq)).or_insert_with(|| ClaimedPage {
            conversation: conversation.clone(),
            up_to: *seq,
            first: user.clone(),
            last: user.clone(),
        });
        page.first = user.min(&page.first).clone();
        page.last = user.max(&page.last).clone();
    }
    pages.into_values().collect()
}

impl Holder {
    /// Takes a step of the planner, and returns the pushes that tell devices something new.
    pub(crate) fn admit(&mut self, plan: Plan, now: LogTime) -> Vec<Delivery> {
        plan.summaries.into_iter().for_each(|(task, due)| self.schedule.add_summary(task, due));
        plan.groups.into_iter().for_each(|(work, members)| self.schedule.pause(work, members, now));
        let mut deliveries = Vec::new();
        for PushCandidate { id, subject, .. } in &plan.inherited {
            let (topic, seq) = subject.topic();
            if self.shown.get(&topic, id).is_none() {
                self.shown.mark(&topic, id, Entry { seq, at: now, message: None });
            }
        }
        for candidate in plan.candidates.into_iter().chain(plan.inherited) {
            // The planner knows only the cursor, and not whether this device shows a reply.
            if let PushSubject::Withdrawal(topic, read) = &candidate.subject
                && let Some(shown) = self.shown.get(topic, &candidate.id)
                && !shown.is_outdated(*read)
            {
                continue;
            }

            if !candidate.subject.is_news() {
                self.admit_correction(candidate, now, &mut deliveries);
            } else if self.retries.is_waiting(&candidate.id) {
                self.retries.add(&candidate.id, candidate.since, now, false);
            } else {
                deliveries.extend(self.admit_news(candidate, now));
            }
        }
        self.await_badges(&deliveries, now);

        // After the others, so that a device gets no review's push beside one of those.
        for review in plan.reviews {
            let mut corrections = Vec::new();
            if let Some(candidate) = self.review(review, now) {
                self.admit_correction(candidate, now, &mut corrections);
            }
            self.await_badges(&corrections, now);
            deliveries.append(&mut corrections);
        }
        deliveries
    }

    /// A browser takes no push that only sets the badge, so its badge is not remembered.
    fn await_badges(&mut self, deliveries: &[Delivery], now: LogTime) {
        for delivery in deliveries.iter().filter(|one| one.candidate.kind != Kind::WebPush) {
            self.badges.admit(&delivery.candidate.id, now);
        }
    }

    /// Leaves out connected devices, and puts off messages for users who are at another device.
    pub(crate) fn leave_out_connected(
        &mut self,
        deliveries: &mut Vec<Delivery>,
        connected: &[ConnectedDevice],
        now: LogTime,
    ) {
        let mut by_user = BTreeMap::<_, Vec<_>>::new();
        connected.iter().for_each(|one| by_user.entry(&one.user).or_default().push(one));
        deliveries.retain(|delivery| {
            let PushCandidate { id, subject, since, .. } = &delivery.candidate;
            let devices = by_user.get(&id.user).map(Vec::as_slice).unwrap_or_default();
            let due = *since + self.policy.active_delay;
            if devices.iter().any(|one| one.device == id.device) {
                Skip::Connected.count(1);
                self.badges.set(id, None);
            } else if let PushSubject::Message(message) = subject
                && due > now
                && devices.iter().any(|one| one.idle_for < ACTIVE_WITHIN)
            {
                let work = PushWork::Member(message.conversation.clone(), id.user.clone());
                self.schedule.add(PushTask { work, since: *since }, due);
            } else {
                return true;
            }
            self.cancel(delivery);
            false
        });
    }

    /// Asked just before the request. Returns the notifications that the push also removes, or
    /// `None` if the delivery has ended instead.
    pub(crate) fn begin(&mut self, delivery: &Delivery, now: LogTime) -> Option<Vec<Topic>> {
        let PushCandidate { id, service, subject, .. } = &delivery.candidate;
        let is_superseded = match subject {
            PushSubject::Withdrawal(topic, _) => self.shown.get(topic, id).is_some(),
            PushSubject::Message(_) => {
                delivery.marks.iter().any(|one| self.shown.is_superseded(one))
            }
            PushSubject::Update(_) => {
                let (topic, seq) = subject.topic();
                self.shown.get(&topic, id).is_none_or(|shown| shown.seq != seq)
            }
            _ => false,
        };
        if is_superseded {
            Skip::Shown.count(1);
            return None;
        }
        let waiting = self.retries.is_waiting(id).then_some(now);
        if let Some(due) = self.breakers.open_until(service, now).or(waiting) {
            self.put_off(delivery, due);
            return None;
        }
        Some(self.shown.closed(id))
    }

    /// Ends a push that could not be composed. One that stood for earlier messages too is planned
    /// again.
    pub(crate) fn drop_obsolete(&mut self, delivery: &Delivery, why: Obsolete, now: LogTime) {
        self.cancel(delivery);
        let PushCandidate { id, subject, since, .. } = &delivery.candidate;
        match (why, subject) {
            (Obsolete::Removed, PushSubject::Message(message)) => {
                let work = PushWork::Member(message.conversation.clone(), id.user.clone());
                self.schedule.add(PushTask { work, since: *since }, now);
            }
            _ => Skip::Read.count(1),
        }
        if *subject == PushSubject::Badge {
            self.badges.set(id, None);
        }
    }

    /// Ends a push whose user's application is shut out.
    pub(crate) fn drop_suspended(&mut self, delivery: &Delivery) {
        Skip::Suspended.count(1);
        self.cancel(delivery);
        self.badges.set(&delivery.candidate.id, None);
    }

    fn cancel(&mut self, delivery: &Delivery) {
        delivery.marks.iter().for_each(|mark| self.shown.undo(mark));
    }

    /// The push cannot be sent now.
    pub(crate) fn put_off(&mut self, delivery: &Delivery, due: LogTime) {
        self.cancel(delivery);
        let PushCandidate { id, subject, since, .. } = &delivery.candidate;
        if subject.is_news() {
            self.retries.add(id, *since, due, false);
        } else if *subject == PushSubject::Badge {
            self.badges.set(id, None);
        }
    }

    /// Takes the answer to a delivery, which also told the device to remove `closed`.
    pub(crate) fn handle_answer(
        &mut self,
        (delivery, closed): (&Delivery, &[Topic]),
        push: &ComposedPush,
        report: &Report,
        now: LogTime,
    ) {
        let PushCandidate { id, service, subject, since, .. } = &delivery.candidate;
        self.record(push, subject.name(), report, now);
        self.breakers.note(service, report, now);
        if report.outcome != Outcome::Accepted {
            self.badges.set(id, None);
        }
        let demanded = match report.outcome {
            Outcome::Accepted if subject.is_news() => return self.shown.forget_closed(id, closed),
            Outcome::Later { after } if subject.is_news() => after,
            Outcome::Alarm { after } if subject.is_news() => Some(after),
            _ => return self.cancel(delivery),
        };
        self.cancel(delivery);
        let backoff = push.target.kind().provider().backoff(self.retries.count_failure(id));
        // Up to a quarter more, so that targets that failed together do not return together.
        let jitter = backoff / 1_024 * u32::from(hash(&(&id.user, now)).to_le_bytes()[0]);
        let pause = demanded.unwrap_or_default().min(self.policy.ttl).max(backoff + jitter);
        self.retries.add(id, *since, now + pause, demanded.is_some());
        if self.retries.expire(id, self.policy.ttl, now) {
            self.fail(push, report, None);
        }
    }

    /// Takes the answer to any request, and returns its entry in the journal.
    pub(crate) fn record(
        &mut self,
        push: &ComposedPush,
        event: &str,
        report: &Report,
        now: LogTime,
    ) -> Record {
        let record = Record::new(push, event, report, now);
        self.journal.add(record.clone(), report);
        self.has_sent = true;
        match report.outcome {
            Outcome::Gone { since } => {
                let since = since.map_or(push.registered_at, |since| since.min(push.registered_at));
                self.fail(push, report, Some(since));
            }
            Outcome::Rejected => self.fail(push, report, None),
            Outcome::Accepted
            | Outcome::Later { .. }
            | Outcome::Alarm { .. }
            | Outcome::Skipped => {}
        }
        if let Some(right) = report.environment.filter(|_| self.environments.len() < FAILURES_MAX) {
            self.environments.push((push.id.clone(), right == Environment::Sandbox));
        }
        record
    }

    fn fail(&mut self, push: &ComposedPush, report: &Report, gone_since: Option<LogTime>) {
        if self.failures.len() >= FAILURES_MAX {
            return Skip::Overflow.count(1);
        }
        let (id, cause) = (push.id.clone(), report.reason.clone());
        self.failures.push(Failure { id, kind: push.kind, cause, gone_since });
    }

    fn admit_news(&mut self, candidate: PushCandidate, now: LogTime) -> Option<Delivery> {
        let (topic, _) = candidate.subject.topic();
        let shown = self.shown.get(&topic, &candidate.id);
        let is_silent = match &candidate.subject {
            PushSubject::Message(message) => self.admit_message(&candidate, message, shown, now),
            PushSubject::Summary(_) => Some(false),
            _ => shown.is_none().then_some(false),
        };
        let Some(is_silent) = is_silent else {
            Skip::Shown.count(1);
            return None;
        };
        // Reading any part of a summary changes the badge.
        let parts = match &candidate.subject {
            PushSubject::Summary(parts) => parts.as_slice(),
            single => std::slice::from_ref(single),
        };
        let message = match candidate.subject {
            PushSubject::Message(UnreadMessage { class, thread, edits, .. }) => {
                Some(ShownMessage { class, thread, edits, count: 0, staleness: None })
            }
            _ => None,
        };
        let mark =
            |(topic, seq)| self.shown.mark(&topic, &candidate.id, Entry { seq, at: now, message });
        let marks = parts.iter().map(PushSubject::topic).map(mark).collect();
        Some(Delivery { candidate, is_silent, marks })
    }

    /// Whether the message is pushed without sound; `None` if it is not pushed.
    fn admit_message(
        &mut self,
        candidate: &PushCandidate,
        message: &UnreadMessage,
        shown: Option<Entry>,
        now: LogTime,
    ) -> Option<bool> {
        let is_silent = message.is_silent || self.is_doubtful(message, &candidate.id);
        // An unread reply may lie before the conversation's cursor.
        let unread = shown.filter(|shown| shown.seq > message.read || shown.seq == message.seq);
        match (unread, message.class) {
            (Some(shown), _) if shown.seq >= message.seq => None,
            (None, Class::Refresh) => None,
            (None, _) | (_, Class::Direct | Class::Mention) => Some(is_silent),
            (Some(shown), _) if shown.at + self.policy.group_interval <= now => Some(true),
            (Some(_), _) => {
                let work = PushWork::Refresh(message.conversation.clone());
                let task = PushTask { work, since: candidate.since };
                self.schedule.add(task, now + self.policy.group_interval);
                None
            }
        }
    }

    /// Whether an earlier holder may have pushed it.
    fn is_doubtful(&self, message: &UnreadMessage, TargetId { user, .. }: &TargetId) -> bool {
        let mut pages = self.doubtful.get(&message.conversation).into_iter().flatten();
        pages.any(|page| page.up_to >= message.seq && (&page.first..=&page.last).contains(&user))
    }

    /// Recalls, updates and withdrawals go only to devices that show what they are about.
    fn admit_correction(
        &mut self,
        candidate: PushCandidate,
        now: LogTime,
        admitted: &mut Vec<Delivery>,
    ) {
        let ((topic, seq), id) = (candidate.subject.topic(), candidate.id.clone());
        let delivery = |candidate| Delivery { candidate, is_silent: true, marks: Vec::new() };
        if candidate.subject == PushSubject::Badge {
            return admitted.push(delivery(candidate));
        }

        let Some(shown) = self.shown.get_mut(&topic, &id) else { return };
        if matches!(candidate.subject, PushSubject::Recall(..) | PushSubject::Update(_)) {
            if shown.seq == seq {
                let kept =
                    shown.message.filter(|_| matches!(candidate.subject, PushSubject::Update(_)));
                shown.message =
                    kept.map(|message| ShownMessage { count: 0, staleness: None, ..message });
                admitted.push(delivery(candidate));
            }
            return;
        }
        if shown.seq > seq {
            return;
        }
        self.shown.remove(&topic, &id);
        match candidate.kind {
            Kind::WebPush => self.shown.close_later(topic, &id, now),
            Kind::Apns => {
                self.shown.close_later(topic, &id, now);
                let may_wake = self.shown.take_background_push(&id, now);
                let subject = if may_wake { candidate.subject } else { PushSubject::Badge };
                admitted.push(delivery(PushCandidate { subject, ..candidate }));
            }
            Kind::UnifiedPush | Kind::Fcm | Kind::Webhook => admitted.push(delivery(candidate)),
        }
    }
}
