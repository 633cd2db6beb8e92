//! Webhooks as the callbacks of Tencent Cloud's live streaming service (CSS).
//!
//! The outbox holds the same entries for every receiver. Each attempt turns one into a callback and
//! signs that anew, because a signature expires sooner than an entry.
//!
//! Codemap: `config` a receiver; `callback` the JSON.

mod callback;
mod config;
#[cfg(test)]
mod tests;

use std::time::Duration;

use cluster_log::LogClient;
use proto::error::NodeError;
use serde_json::Value;
use state_machine::outbox::{Webhook, WebhookKind};
use state_streams::stream_sessions::{self, Session};

use self::callback::{Callback, File};
pub(crate) use self::config::Template;
pub use self::config::TencentReceiver;

/// The time of a file is cut to whole seconds.
const FILE_TIME_PRECISION: Duration = Duration::from_secs(1);

/// What a callback tells of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CallbackKind {
    Push,
    End,
    Recording,
    Screenshot,
}

impl CallbackKind {
    const ALL: [Self; 4] = [Self::Push, Self::End, Self::Recording, Self::Screenshot];

    fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Its name in the configuration.
    const fn name(self) -> &'static str {
        match self {
            Self::Push => "push",
            Self::End => "end",
            Self::Recording => "recording",
            Self::Screenshot => "screenshot",
        }
    }

    const fn event_type(self) -> u16 {
        match self {
            Self::Push => 1,
            Self::End => 0,
            Self::Recording => 100,
            Self::Screenshot => 200,
        }
    }

    /// The webhook that it is made of.
    const fn webhook(self) -> WebhookKind {
        match self {
            Self::Push => WebhookKind::StreamStarted,
            Self::End => WebhookKind::StreamEnded,
            Self::Recording => WebhookKind::RecordingFinished,
            Self::Screenshot => WebhookKind::ScreenshotTaken,
        }
    }
}

/// The signed body of one attempt; `None`: the receiver gets no callback for this webhook.
pub(crate) async fn body(
    log: &LogClient,
    template: &Template,
    webhook: &Webhook,
) -> Result<Option<Value>, NodeError> {
    let Some(callback) = Callback::of(template, webhook) else { return Ok(None) };
    let session = match callback.file() {
        Some(file) => session_of(log, file).await?,
        None => None,
    };
    Ok(Some(callback.signed(template, session.as_ref(), log.now())))
}

/// The last session during which a file was made, as long as the log knows it.
async fn session_of(log: &LogClient, file: &File) -> Result<Option<Session>, NodeError> {
    let stream = file.stream.clone();
    let latest = log.read(move |rows| stream_sessions::session(rows, &stream)).await?;

    // The middle of a file is furthest from the sessions before and after it.
    let middle = file.began_at + file.duration() / 2 + FILE_TIME_PRECISION;
    let within = log.log_time_at(file.end_after_outage().unwrap_or(middle));
    Ok(latest.filter(|session| session.started_at <= within))
}
