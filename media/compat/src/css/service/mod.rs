//! Carries out the actions.

mod mixes;
mod tasks;

use std::{sync::Arc, time::Duration};

use cluster_http::{Error, Provenance, Reach};
use live_core::name_rules::ApplicationRule;
use live_service::{
    LiveService, TimedPulls, TimedRecordings,
    control::{StreamControl, Target},
    routes::LiveApi,
};
use media_library::api::MediaContext;
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
    store::View,
    time::LogTime,
};
use serde_json::{Value, json};
use state_streams::{
    stream_bans::{self, StreamBanCommand, StreamBans},
    stream_sessions::{open_sessions, session},
    stream_viewers,
};

use super::{
    Action,
    online::{OnlineQuery, is_online},
    playback::PlaybackQuery,
};
use crate::Failure;

/// How long `ForbidLiveStream` bans without a `ResumeTime`, as at Tencent.
const FORBIDDEN_FOR: Duration = Duration::from_hours(7 * 24);

/// The services behind the actions of the live streaming API. Cheap to clone.
#[derive(Clone)]
pub struct Css {
    context: MediaContext,
    live: Arc<LiveService>,
    control: StreamControl,
    recordings: TimedRecordings,
    pulls: TimedPulls,
    api: LiveApi,
}

/// The sender of a request, whose signature and grant were checked.
pub(crate) struct CssCaller<'a> {
    /// Its API key.
    pub(crate) key: &'a str,
    pub(crate) reach: Reach,
    /// The name that the request went to.
    pub(crate) host: String,
}

impl CssCaller<'_> {
    fn provenance(&self) -> Provenance {
        Provenance::of_key(self.key)
    }
}

impl Css {
    /// The service of a node. It mixes through `api`.
    #[must_use]
    pub fn new(context: &MediaContext, live: &Arc<LiveService>, api: LiveApi) -> Self {
        Self {
            context: context.clone(),
            live: Arc::clone(live),
            control: StreamControl::new(&context.log, &live.registry()),
            recordings: live.timed_recordings(),
            pulls: live.timed_pulls(),
            api,
        }
    }

    /// The rules by which an `AppName` is read.
    pub(crate) fn applications(&self) -> Vec<ApplicationRule> {
        self.live.registry().applications()
    }

    pub(crate) async fn carry_out(
        &self,
        caller: &CssCaller<'_>,
        action: Action,
    ) -> Result<Value, Failure> {
        for (field, stream) in action.streams() {
            let refused = |error| Failure::new("AuthFailure.UnauthorizedOperation", error);
            caller.reach.require(stream).map_err(|error| refused(error).within(field))?;
        }

        match action {
            Action::ListOnline(query) => {
                self.list_online(&caller.reach, &query, &caller.host).await
            }
            Action::DescribeState(stream) => {
                let state = self.read(move |rows| stream_state(rows, &stream)).await?;
                Ok(json!({"StreamState": state}))
            }
            Action::DescribePlayback(query) => self.describe_playback(&query).await,
            Action::Disconnect(stream) => self.disconnect(stream).await,
            Action::Ban { stream, until, reason } => self.ban(stream, until, reason).await,
            Action::LiftBan(stream) => match self.control.lift(Target::stream(stream)).await {
                Err(error) if error.code != ErrorCode::NotFound => Err(error.into()),
                Ok(_) | Err(_) => Ok(json!({})),
            },
            Action::Mix(request) => self.mix(caller, &request).await,
            Action::CancelMix(session) => self.cancel_mix(caller, &session).await,
            Action::Task(action) => self.carry_out_on_task(caller, action).await,
        }
    }

    async fn list_online(
        &self,
        reach: &Reach,
        query: &OnlineQuery,
        host: &str,
    ) -> Result<Value, Failure> {
        let stream = query.stream.clone();
        let sessions = self.read(move |rows| match stream {
            Some(stream) => Vec::from_iter(session(rows, stream.as_str())),
            None => open_sessions(rows),
        });
        let mut sessions = sessions.await?;
        sessions.retain(|session| reach.includes(session.stream.as_str()));
        Ok(query.answer(sessions, host))
    }

    async fn describe_playback(&self, query: &PlaybackQuery) -> Result<Value, Failure> {
        let time = query.time(self.context.log.now())?;
        let stream = query.stream().to_owned();
        let asked = time.clone();
        let history = self.read(move |rows| stream_viewers::history(rows, &stream, &asked)).await?;
        Ok(query.answer(&time, &history))
    }

    /// It succeeds for a stream without a publisher, but only if the log agrees that there is none:
    /// this node may not have heard from the publisher's.
    async fn disconnect(&self, stream: StreamName) -> Result<Value, Failure> {
        match self.control.disconnect_publisher(&stream).await {
            Err(error) if error.code == ErrorCode::StreamNotFound => {}
            outcome => return Ok(outcome.map(|()| json!({}))?),
        }

        let name = stream.clone();
        if self.read(move |rows| is_active(rows, &name)).await? {
            let command = StreamBanCommand::Disconnect(Target::stream(stream));
            self.context.log.submit::<StreamBans>(&command).await.map_err(NodeError::from)?;
        }
        Ok(json!({}))
    }

    async fn ban(
        &self,
        stream: StreamName,
        until: Option<LogTime>,
        reason: String,
    ) -> Result<Value, Failure> {
        if until.is_some_and(|until| until <= self.context.log.now()) {
            return Err(Failure::invalid("the time has passed").within("ResumeTime"));
        }
        let until = until.unwrap_or_else(|| self.context.log.now() + FORBIDDEN_FOR);
        self.control.ban(Target::stream(stream), until, reason).await?;
        Ok(json!({}))
    }

    /// Reads all that any node has acknowledged, and so all that a callback has told of.
    async fn read<T: Send + 'static>(
        &self,
        look: impl FnOnce(&dyn View) -> T + Send + 'static,
    ) -> Result<T, NodeError> {
        self.context.log.linearizable().await?;
        self.context.log.read(look).await
    }
}

/// The refusal of a mix, a recording or a pull, in the codes of this API.
fn refusal(error: Error) -> Failure {
    let code = match error.code() {
        ErrorCode::StreamBusy | ErrorCode::AlreadyLive | ErrorCode::StreamKept => "ResourceInUse",
        ErrorCode::TooManyMixes | ErrorCode::LiveMinutesUsedUp | ErrorCode::TooManyJobs => {
            "LimitExceeded"
        }
        ErrorCode::MixSpecInvalid => "InvalidParameterValue",
        ErrorCode::LiveDisabled => "ResourceUnavailable",
        _ => return error.into(),
    };
    Failure::new(code, error)
}

fn stream_state(rows: &dyn View, stream: &StreamName) -> &'static str {
    if stream_bans::find(rows, &Target::stream(stream.clone())).is_some() {
        "forbid"
    } else if is_active(rows, stream) {
        "active"
    } else {
        "inactive"
    }
}

fn is_active(rows: &dyn View, stream: &StreamName) -> bool {
    session(rows, stream.as_str()).is_some_and(|session| is_online(&session))
}
