//! The live chat of a call outlasts its room for a moment, since a job ends it. Nobody may join it
//! meanwhile: it has what was written in the call, and no open room guards it.

use std::time::Duration;

use cluster_http::Error;
use im_core::live_chat::{ANSWER_AFTER_MAX, LiveChatError, LiveChats};
use proto::im::LiveChatId;
use state_chat::model::{Answer, Query, query::QueryKind};
use state_machine::{chat_table::EndLiveChat, jobs::JobId};
use tokio::time::{Instant, sleep};

use crate::chat::Chat;

/// The job takes a few entries of the log.
const RETRY_EVERY: Duration = Duration::from_millis(20);

/// How far the job is that ends a chat.
#[derive(Clone, Copy, PartialEq, Eq)]
enum EndJob {
    Pending,
    Finished,
}

impl Chat {
    /// Runs `join` on the live chats once this node has nothing left of an ended chat of that name.
    ///
    /// # Errors
    /// That of `join`, or `LiveUnavailable` if the end takes too long.
    pub(crate) async fn join_current_chat(
        &self,
        room: &LiveChatId,
        join: impl Fn(&mut LiveChats) -> Result<(), LiveChatError>,
    ) -> Result<(), Error> {
        if !self.config.live_in_calls {
            return Ok(self.live(join)?);
        }

        let give_up_at = Instant::now() + ANSWER_AFTER_MAX;
        let mut had_job = false;
        while Instant::now() < give_up_at {
            let job_state = self.state_of_end_job(room);
            had_job |= job_state.is_some();
            if job_state != Some(EndJob::Pending) {
                // A job's end is in the state before the rows of the same entries can be read.
                if had_job {
                    self.catch_up().await?;
                }
                if let Some(joined) = self.try_join(room, &join).await? {
                    return Ok(joined?);
                }
            }
            sleep(RETRY_EVERY).await;
        }
        Err(LiveChatError::Unavailable.into())
    }

    /// `None` if a room has closed meanwhile, or the event of its chat's end is still in a queue.
    async fn try_join<T>(
        &self,
        room: &LiveChatId,
        join: impl FnOnce(&mut LiveChats) -> T,
    ) -> Result<Option<T>, Error> {
        // Joins of other chats, which may come by the thousand, read no row.
        let is_of_call = self.live(|live| live.epoch_of_call(room)).is_some();
        let current = if is_of_call { self.lease_epoch(room).await? } else { None };

        Ok(self.live(|live| {
            let known = live.epoch_of_call(room);
            let is_behind = known.is_some_and(|known| current.is_none_or(|epoch| known < epoch));
            let is_ending = self.state_of_end_job(room) == Some(EndJob::Pending);
            (!is_behind && !is_ending).then(|| join(live))
        }))
    }

    fn state_of_end_job(&self, room: &LiveChatId) -> Option<EndJob> {
        let state = self.shared.log.state();
        let job = state.jobs.get(&JobId::of::<EndLiveChat>(room.as_str()))?;
        Some(if job.is_finished() { EndJob::Finished } else { EndJob::Pending })
    }

    async fn lease_epoch(&self, room: &LiveChatId) -> Result<Option<u64>, Error> {
        let query = Query { viewer: None, kind: QueryKind::LiveChat(room.clone()) };
        let Answer::LiveChat(lease) = *self.query(query).await? else {
            return Err(Error::Internal);
        };
        Ok(lease.map(|lease| lease.epoch))
    }
}
