//! Reads what devices should show after a change that is no news.

use proto::im::{ConversationId, UserId};
use state_chat::{push, push::Target};

use super::Pass;
use crate::push::{
    model::{PushCandidate, PushSubject, PushTask, ReadState, Review},
    quiet,
};

/// An estimate of the rows that a badge takes.
const BADGE_ROWS: usize = 16;

impl Pass<'_> {
    /// Reviews those members of a page who have not read a conversation to its end, or who may be
    /// shown a reply.
    pub(super) fn review_members(
        &mut self,
        task: &PushTask,
        conversation: &ConversationId,
        targets: &[Target],
    ) {
        let head = self.chat().head(conversation).map(|head| head.head);
        for targets in targets.chunk_by(|one, other| one.id.user == other.id.user) {
            let Some(first) = targets.first() else { continue };
            let member = self.chat().member(conversation, &first.id.user);
            if member.zip(head).is_none_or(|(member, head)| member.read < head)
                || !self.chat().thread_cursors(&first.id.user, conversation).is_empty()
            {
                let state = self.read_state(conversation, &first.id.user);
                self.review(task, targets, Some(&state), false);
            }
        }
    }

    /// Reviews a conversation that a user has changed. If it counts, it may have been unmuted.
    pub(super) fn review_member(
        &mut self,
        task: &PushTask,
        conversation: &ConversationId,
        user: &UserId,
    ) {
        let unread = self.chat().unread(user, conversation).unwrap_or_default();
        let state = self.read_state(conversation, user);
        let targets = push::targets(self.rows, user);
        self.review(task, &targets, Some(&state), unread.badge(self.now) > 0);
    }

    /// `targets` are those of one user.
    pub(super) fn review(
        &mut self,
        task: &PushTask,
        targets: &[Target],
        conversation: Option<&ReadState>,
        may_raise: bool,
    ) {
        let Some(user) = targets.first().map(|target| &target.id.user) else { return };
        let settings = push::settings(self.rows, user);
        if !settings.enabled {
            return;
        }

        self.cost += BADGE_ROWS;
        let badge = self.planner.unread.lock().badge(self.chat(), user, self.now);
        let may_raise = may_raise && quiet::interval(&settings.quiet_hours, self.now).is_none();
        self.plan.reviews.extend(targets.iter().map(|target| Review {
            candidate: PushCandidate::new(target, PushSubject::Badge, task.since),
            badge,
            may_raise,
            conversation: conversation.cloned(),
        }));
    }

    fn read_state(&self, conversation: &ConversationId, user: &UserId) -> ReadState {
        let chat = self.chat();
        let hidden = chat.hidden_up_to(user, conversation);
        let head = chat.head(conversation);
        let gone_up_to = head.as_ref().map_or(hidden, |head| head.first.previous().max(hidden));
        let member = head.and_then(|_| chat.member(conversation, user));
        ReadState {
            threads: chat.thread_cursors(user, conversation),
            id: conversation.clone(),
            done_up_to: member.map(|member| member.read.max(gone_up_to)),
            gone_up_to,
            unread: chat.unread(user, conversation).map_or(0, |unread| unread.messages),
        }
    }
}
