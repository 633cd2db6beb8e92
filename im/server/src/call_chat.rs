//! The live chat of a call outlasts its room for a moment, since a job ends it. Nobody may join it
//! meanwhile: it has what was written in the call, and no open room guards it.

use std::time::Duration;

use im_core::live_chat::{ANSWER_AFTER_MAX, LiveChatError, LiveChats};
use platform_http::Error;
use proto::im::{Answer, LiveChatId, Query, query::QueryKind};
use state_machine::{chat::EndLiveChat, jobs::JobId};
use tokio::time::{Instant, sleep};

use crate::chat::Chat;

/// The job takes a few entries of the log.
const RETRY_EVERY: Duration = Duration::from_millis(20);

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
        while Instant::now() < give_up_at {
            // The job may be done while the event of the end still waits in this node's queue.
            let was_ending = self.is_ending(room);
            let epoch = self.lease_epoch(room).await?;
            let joined = self.live(|live| {
                let must_wait = was_ending || self.is_ending(room) || live.is_behind(room, epoch);
                (!must_wait).then(|| join(live))
            });
            match joined {
                Some(joined) => return Ok(joined?),
                None => sleep(RETRY_EVERY).await,
            }
        }
        Err(LiveChatError::Unavailable.into())
    }

    fn is_ending(&self, room: &LiveChatId) -> bool {
        let state = self.shared.log.state();
        let job = state.jobs.get(&JobId::of::<EndLiveChat>(room.as_str()));
        job.is_some_and(|job| !job.is_finished())
    }

    async fn lease_epoch(&self, room: &LiveChatId) -> Result<Option<u64>, Error> {
        let query = Query { viewer: None, kind: QueryKind::LiveChat(room.clone()) };
        let Answer::LiveChat(lease) = *self.query(query).await? else {
            return Err(Error::Internal);
        };
        Ok(lease.map(|lease| lease.epoch))
    }
}
