//! Compares what devices show with what they should show, and admits the corrections.

use std::time::Duration;

use proto::{
    im::{Sequence, UserId},
    time::LogTime,
};
use state_chat::push::TargetId;

use super::{
    Delivery, Holder,
    shown::{Entry, Staleness},
};
use crate::{
    providers::Action,
    push::{
        compose::ComposedPush,
        model::{
            PushCandidate, PushSubject, PushTask, PushWork, ReadState, Review, Topic, UnreadMessage,
        },
        unread::Badge,
    },
};

/// A push that was admitted within this time may not be composed yet, and then brings the badge.
const COMPOSED_WITHIN: Duration = Duration::from_secs(1);
/// A mute that ends later than this gets no timer. Mostly it is meant to last for ever.
const MUTE_AWAITED_FOR: Duration = Duration::from_hours(31 * 24);

impl Holder {
    /// The push that brings a device up to date, if it needs one.
    pub(super) fn review(&mut self, review: Review, now: LogTime) -> Option<PushCandidate> {
        let Review { candidate, badge, may_raise, conversation } = review;
        let id = &candidate.id;
        if let Some(subject) = conversation.as_ref().and_then(|state| self.correction(id, state)) {
            return Some(PushCandidate { subject, ..candidate });
        }

        let shown = self.badges.get(id)?;
        self.await_mute_end(&id.user, badge, now);
        let is_right = |count: u32| count == badge.count || (count < badge.count && !may_raise);
        if shown.count.is_some_and(is_right) {
            return None;
        }

        let composed_by = shown.admitted_at + COMPOSED_WITHIN;
        if composed_by <= now {
            return Some(candidate);
        }
        // Corrections are not retried. Two devices that are connected or fail would otherwise put
        // each other's review off for ever.
        shown.count?;

        let user = id.user.clone();
        match conversation {
            Some(state) => {
                let work = PushWork::MemberReview(state.id, user);
                self.schedule.add(PushTask { work, since: candidate.since }, composed_by);
            }
            None => self.schedule.add_mute_end(user, composed_by),
        }
        None
    }

    /// Notes what a push that is about to be sent makes its device show. Returns `false` if it
    /// would change nothing.
    pub(crate) fn note_composed(
        &mut self,
        delivery: &Delivery,
        push: &ComposedPush,
        badge: Badge,
        now: LogTime,
    ) -> bool {
        let PushCandidate { id, subject, .. } = &delivery.candidate;
        let action = &push.notification.action;
        let shown = self.badges.get(id).and_then(|shown| shown.count);
        self.badges.set(id, Some(badge.count));
        self.await_mute_end(&id.user, badge, now);

        let (topic, seq) = subject.topic();
        if let Some(alert) = action.alert()
            && let Some(entry) = self.shown.get_mut(&topic, id).filter(|entry| entry.seq == seq)
            && let Some(message) = &mut entry.message
        {
            message.count = alert.count;
        }
        *action != Action::Badge || shown != Some(badge.count)
    }

    /// What corrects a device's notification of a conversation, if it is wrong.
    fn correction(&self, id: &TargetId, state: &ReadState) -> Option<PushSubject> {
        let topic = Topic::Conversation(state.id.clone());
        let entry = self.shown.get(&topic, id)?;
        let Entry { seq, message, .. } = entry;
        let withdrawal = Some(PushSubject::Withdrawal(topic, seq));
        let Some(read) = state.done_up_to else { return withdrawal };
        let outdated_up_to = if entry.is_reply() { state.gone_up_to } else { read };
        // An invitation has no sequence. The member's first receipt withdraws it.
        if seq > Sequence(0) && seq <= outdated_up_to {
            return withdrawal;
        }

        let message = message?;
        let cursor = state.threads.iter().find(|(root, _)| message.thread == Some(*root));
        if cursor.is_some_and(|(_, cursor)| seq <= cursor.read) {
            return withdrawal;
        }

        // A higher count comes with the push of the newer message.
        let counts_too_many = u64::from(message.count) > state.unread.max(1);
        match message.staleness {
            Some(Staleness::Hidden) => withdrawal,
            None if !counts_too_many => None,
            Some(Staleness::Edited) | None => Some(PushSubject::Update(UnreadMessage {
                conversation: state.id.clone(),
                seq,
                thread: message.thread,
                edits: message.edits,
                read,
                class: message.class,
                is_silent: true,
            })),
        }
    }

    fn await_mute_end(&mut self, user: &UserId, badge: Badge, now: LogTime) {
        if let Some(end) = badge.mute_ends_at.filter(|end| *end < now + MUTE_AWAITED_FOR) {
            self.schedule.add_mute_end(user.clone(), end);
        }
    }
}
