//! Disconnecting and banning publishers and viewers, on every node.
//!
//! Codemap: this file submits the commands; `follower` applies them to this node's connections;
//! `rest` the endpoints.

mod follower;
mod rest;

use std::{fmt, time::Duration};

use cluster_log::LogClient;
use live_origin::StreamRegistry;
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
    time::LogTime,
};
use state_streams::stream_bans::{self, StreamBanCommand, StreamBans};
pub use state_streams::stream_bans::{Ban, Target};
use tokio::time::timeout;

pub(crate) use self::{follower::start, rest::endpoints};
use crate::withholding::REVIEW_REASON;
pub use crate::withholding::review_block;

/// The end of a ban that lasts until it is lifted, and the latest of any: the year 9999.
const UNTIL_LIFTED: LogTime = LogTime(253_402_300_799_999);
/// How long a caller waits for the log.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);

/// What a request says of a ban.
struct BanTerms {
    /// A time of the wall clock.
    until: Option<LogTime>,
    reason: Option<String>,
    covers_recordings: Option<bool>,
}

/// Disconnects and bans for callers whose rights were checked. Cheap to clone.
#[derive(Clone)]
pub struct StreamControl {
    log: LogClient,
    registry: StreamRegistry,
}

impl StreamControl {
    /// The control of a node's cluster.
    #[must_use]
    pub fn new(log: &LogClient, registry: &StreamRegistry) -> Self {
        Self { log: log.clone(), registry: registry.clone() }
    }

    /// Disconnects a stream's publishers, which may connect again.
    ///
    /// # Errors
    /// `StreamNotFound`: it has none. `StreamBusy`: an egress makes it. Or the log is unavailable.
    pub async fn disconnect_publisher(&self, stream: &StreamName) -> Result<(), NodeError> {
        let state = self.log.state();
        if state.egresses.egresses().any(|egress| egress.runs() && egress.stream == *stream) {
            let message = "an egress makes this stream: stop the egress, or ban the stream";
            return Err(NodeError::new(ErrorCode::StreamBusy, message));
        }
        drop(state);
        if !self.registry.has_publisher(stream) {
            return Err(ErrorCode::StreamNotFound.into());
        }

        self.submit(&StreamBanCommand::Disconnect(Target::stream(stream.clone()))).await.map(drop)
    }

    /// Bans until a time of the wall clock. A new ban of a stream covers its recordings.
    ///
    /// # Errors
    /// The time has passed, a text is too long, there are too many bans, or the log is unavailable.
    pub async fn ban(
        &self,
        target: Target,
        until: LogTime,
        reason: String,
    ) -> Result<Ban, NodeError> {
        let terms = BanTerms { until: Some(until), reason: Some(reason), covers_recordings: None };
        self.ban_or_amend(target, terms).await
    }

    /// As [`Self::ban`], but what is `None` stays as it is in a ban that holds already. A new ban
    /// without an end lasts until it is lifted.
    async fn ban_or_amend(&self, target: Target, terms: BanTerms) -> Result<Ban, NodeError> {
        let present = self.find(target.clone()).await?;
        let present = present.filter(|ban| ban.until > self.log.log_time());
        let until = match (terms.until, &present) {
            // The stored end is in log time already.
            (None, Some(present)) => present.until,
            (until, _) => self.end_of_ban(until)?,
        };
        let is_new_stream_ban = present.is_none() && target.viewer.is_none();
        let reason = terms.reason.or_else(|| Some(present?.reason)).unwrap_or_default();

        let command = match terms.covers_recordings.or_else(|| is_new_stream_ban.then_some(true)) {
            Some(covers_recordings) => StreamBanCommand::BanStream {
                stream: target.stream,
                until,
                reason,
                covers_recordings,
            },
            None => StreamBanCommand::Ban { target, until, reason },
        };
        self.submit(&command).await?.ok_or_else(|| ErrorCode::Internal.into())
    }

    /// The log time of a time of the wall clock, or [`UNTIL_LIFTED`].
    fn end_of_ban(&self, until: Option<LogTime>) -> Result<LogTime, NodeError> {
        let Some(until) = until.filter(|until| *until < UNTIL_LIFTED) else {
            return Ok(UNTIL_LIFTED);
        };
        if until <= self.log.now() {
            let message = "until: the time has passed; it counts milliseconds since 1970";
            return Err(NodeError::new(ErrorCode::MalformedRequest, message));
        }
        Ok(self.log.log_time_at(until))
    }

    /// Bans a stream for what a review has found, until the ban is lifted. The review blocks the
    /// stream's assets by itself.
    ///
    /// # Errors
    /// As [`Self::ban`].
    pub async fn block(&self, stream: StreamName, finding: &str) -> Result<Ban, NodeError> {
        let (target, reason) = (Target::stream(stream), format!("{REVIEW_REASON}{finding}"));
        let command = StreamBanCommand::Ban { target, until: UNTIL_LIFTED, reason };
        self.submit(&command).await?.ok_or_else(|| ErrorCode::Internal.into())
    }

    /// Ends a ban, and returns it.
    ///
    /// # Errors
    /// `NotFound`: there is none. Or the log is unavailable.
    pub async fn lift(&self, target: Target) -> Result<Ban, NodeError> {
        self.submit(&StreamBanCommand::Lift(target)).await?.ok_or_else(stream_bans::not_banned)
    }

    /// The ban of a target, whichever node has acknowledged it.
    ///
    /// # Errors
    /// The log is unavailable.
    pub async fn find(&self, target: Target) -> Result<Option<Ban>, NodeError> {
        self.log.linearizable().await?;
        self.log.read(move |rows| stream_bans::find(rows, &target)).await
    }

    async fn submit(&self, command: &StreamBanCommand) -> Result<Option<Ban>, NodeError> {
        let submitted = timeout(ANSWER_WITHIN, self.log.submit_screened::<StreamBans>(command));
        Ok(submitted.await.map_err(|_| NodeError::from(ErrorCode::OutcomeUnknown))??)
    }
}

impl fmt::Debug for StreamControl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StreamControl").finish_non_exhaustive()
    }
}
