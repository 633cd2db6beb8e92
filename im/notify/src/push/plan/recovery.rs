//! Finds in the rows the work whose events this holder has not seen.

use std::time::Duration;

use proto::{
    im::{ConversationId, UserId},
    time::LogTime,
};
use state_chat::push;

use super::{PAGE_ROWS, Pass, Step};
use crate::push::{
    model::{PushTask, PushWork, earlier},
    quiet,
};

/// A message that came this long before quiet hours may have had its round within them.
const QUIET_MARGIN: Duration = Duration::from_mins(1);

/// A table that is being searched, and the last key that was seen.
pub(super) enum Scan {
    Conversations(Option<ConversationId>),
    FriendRequests(Option<(UserId, UserId)>),
    Settings(Option<UserId>),
}

impl Pass<'_> {
    pub(super) fn begin_recovery(&mut self, since: LogTime) {
        let scans = [Scan::Conversations(None), Scan::FriendRequests(None), Scan::Settings(None)];
        self.planner.steps.extend(scans.map(|scan| Step::Scan(scan, since)));
    }

    /// Searches one page. What it finds is planned before the next page, so nothing piles up.
    pub(super) fn scan(&mut self, scan: &Scan, since: LogTime) {
        self.cost += PAGE_ROWS;
        let (next, found): (_, Vec<_>) = match scan {
            Scan::Conversations(after) => {
                let page = self.chat().all_heads(after.as_ref(), PAGE_ROWS);
                let next = page.last().map(|(last, _)| Scan::Conversations(Some(last.clone())));
                let moved = page.into_iter().filter(|(_, head)| head.at >= since);
                (next, moved.map(|(conversation, _)| PushWork::Round(conversation)).collect())
            }
            Scan::FriendRequests(after) => {
                let page = self.chat().all_friend_requests(after.as_ref(), PAGE_ROWS);
                let next = page.last().map(|(last, _)| Scan::FriendRequests(Some(last.clone())));
                let new = page.into_iter().filter(|(_, request)| request.at >= since);
                (
                    next,
                    new.map(|((user, asker), _)| PushWork::FriendRequest { user, asker }).collect(),
                )
            }
            Scan::Settings(after) => (self.scan_settings(after.as_ref(), since), Vec::new()),
        };
        let steps = next.map(|next| Step::Scan(next, since)).into_iter();
        let tasks = found.into_iter().map(|work| Step::Task(PushTask { work, since }, None));
        steps.chain(tasks).for_each(|step| self.planner.steps.push_front(step));
    }

    /// Plans the summaries of quiet hours that had begun and not ended at `since`. Rounds find what
    /// came later.
    fn scan_settings(&mut self, after: Option<&UserId>, since: LogTime) -> Option<Scan> {
        let page = push::all_settings(self.rows, after, PAGE_ROWS);
        for (user, settings) in &page {
            if let Some(quiet) = quiet::interval(&settings.quiet_hours, since) {
                let since = earlier(quiet.start, QUIET_MARGIN);
                self.plan
                    .summaries
                    .push((PushTask { work: PushWork::Summary(user.clone()), since }, quiet.end));
            }
        }
        page.last().map(|(last, _)| Scan::Settings(Some(last.clone())))
    }
}
