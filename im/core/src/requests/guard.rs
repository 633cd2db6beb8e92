//! What a frame says beside its request: the idempotency key, and which messages it means.

use std::time::Duration;

use aws_lc_rs::digest::{SHA256, digest};
use cluster_http::Error;
use proto::{im::ClientKey, time::LogTime};
use state_chat::model::{
    ChatAction,
    command::{ConversationAction, RequestKey, Seen},
};

use super::{ChatRequest, text};

/// A `cmid` that seems older than this has no time in it, but random bits.
const WRITTEN_AGO_MAX: Duration = Duration::from_hours(365 * 24);

/// The fields `key` and `as_of` of a frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FrameGuard {
    /// The idempotency key.
    pub key: Option<ClientKey>,
    /// The request means no later message.
    pub as_of: Option<LogTime>,
}

impl FrameGuard {
    /// Reads the two fields.
    ///
    /// # Errors
    /// The key has another length than 16 bytes.
    pub fn read(key: &[u8], as_of: u64) -> Result<Self, Error> {
        let key = (!key.is_empty()).then(|| text::key("key", key)).transpose()?;
        Ok(Self { key, as_of: (as_of > 0).then_some(LogTime(as_of)) })
    }
}

impl ChatRequest {
    /// Puts the request's change under the guard of its frame.
    #[must_use]
    pub fn guarded(mut self, frame: FrameGuard) -> Self {
        if frame == FrameGuard::default() {
            return self;
        }
        self.action = self.action.map(|action| {
            let (mut guard, action) = action.split_guard();
            let key = frame.key.filter(|_| needs_key(&action));
            guard.key = key.map(|key| RequestKey { key, digest: digest_of(&action) });
            guard.as_of = frame.as_of;
            action.with_guard(guard)
        });
        self
    }

    /// Allows for a send that does not say how far its sender had seen. If its `cmid` shows that it
    /// was written before its socket opened, it reads nothing that came after it was written.
    #[must_use]
    pub fn on_socket_since(mut self, opened_at: LogTime) -> Self {
        let Some(ChatAction::Send(send)) = &self.action else { return self };
        let is_offline = |at: &LogTime| *at < opened_at && opened_at.since(*at) < WRITTEN_AGO_MAX;
        if let Some(written_at) = time_in(send.key).filter(is_offline) {
            self.action = self.action.map(|action| action.having_seen(Seen::Until(written_at)));
        }
        self
    }
}

/// A send has its `cmid`, and cursors only move forward.
const fn needs_key(action: &ChatAction) -> bool {
    use ConversationAction::{Delivered, Read, ReadThread};
    !matches!(
        action,
        ChatAction::Send(_)
            | ChatAction::DeliveredMany(_)
            | ChatAction::Conversation {
                action: Read { .. } | ReadThread { .. } | Delivered { .. },
                ..
            }
    )
}

fn digest_of(action: &ChatAction) -> [u8; 8] {
    let bytes = postcard::to_vec(action).unwrap_or_default();
    digest(&SHA256, &bytes).as_ref().first_chunk().copied().unwrap_or_default()
}

/// The time in a UUID of version 7 (RFC 9562 section 5.7).
fn time_in(key: ClientKey) -> Option<LogTime> {
    let bits = u128::from_be_bytes(key.0);
    let is_version_7 = (bits >> 76) & 0xf == 7 && (bits >> 62) & 0b11 == 0b10;
    u64::try_from(bits >> 80).ok().filter(|_| is_version_7).map(LogTime)
}
