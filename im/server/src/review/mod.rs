//! Review of requests by the application's back end, which may refuse or rewrite them.
//!
//! Chat holds a request back and keeps its place; a [`Reviewer`] in another crate asks.
//!
//! Codemap: `subject` what is reviewed; `order` who waits for whom; `hold` a request's way to the
//! node.

mod hold;
mod order;
mod subject;

use std::{fmt::Debug, sync::Arc};

use futures_util::future::BoxFuture;
use platform_http::Error;
use proto::{
    error::NodeError,
    im::{DeviceId, Profile, UserId},
};
pub use rooms_signal::livekit::captions::Caption;

pub use self::subject::{Kind, LiveMessage, SignUp, Subject, Upload};
pub(crate) use self::{hold::ReviewOptions, order::Order};
use super::Chat;

/// Chat's way to the application's back end.
pub trait Reviewer: Debug + Send + Sync + 'static {
    /// Whether requests of a kind are reviewed. Called for every message.
    fn reviews(&self, kind: Kind) -> bool;

    /// Leaves `subject` as it is, rewrites it, or refuses it, within a bounded time. `context` is
    /// the caller's text for the back end, and may be empty.
    fn review<'a>(
        &'a self,
        subject: Subject<'a>,
        context: &'a str,
    ) -> BoxFuture<'a, Result<(), NodeError>>;

    /// Notes that a device's socket opened or closed. Never blocks.
    fn note_presence(&self, user: &UserId, device: &DeviceId, is_online: bool);
}

impl Chat {
    /// The reviewer, if it reviews a kind.
    #[must_use]
    pub fn reviewer_of(&self, kind: Kind) -> Option<&Arc<dyn Reviewer>> {
        self.reviewer.get().filter(|reviewer| reviewer.reviews(kind))
    }

    /// Installs the reviewer of chat and calls. Only the first one counts.
    pub fn set_reviewer(&self, reviewer: Arc<dyn Reviewer>) {
        self.reviewer.get_or_init(|| reviewer);
    }

    /// Asks the back end about a complete upload, before its link works. Returns the name to store
    /// it under. Without a callback of the kind `file` it returns at once.
    ///
    /// # Errors
    /// `CallbackRefused` is final. Other errors have a time to retry after.
    pub async fn review_upload(&self, mut upload: Upload) -> Result<String, Error> {
        self.review(Subject::Upload(&mut upload), "").await?;
        Ok(upload.name)
    }

    /// Asks the back end about an account before it is created. Returns the profile to give it.
    /// Without a callback of the kind `account` it returns at once.
    ///
    /// # Errors
    /// `CallbackRefused` is final. Other errors have a time to retry after.
    pub async fn review_sign_up(&self, mut sign_up: SignUp) -> Result<Profile, Error> {
        self.review(Subject::SignUp(&mut sign_up), "").await?;
        Ok(sign_up.profile)
    }

    pub(crate) async fn review(
        &self,
        subject: Subject<'_>,
        context: &str,
    ) -> Result<(), NodeError> {
        match subject.kind().and_then(|kind| self.reviewer_of(kind)) {
            Some(reviewer) => reviewer.review(subject, context).await,
            None => Ok(()),
        }
    }

    pub(crate) fn note_presence(&self, user: &UserId, device: &DeviceId, is_online: bool) {
        if let Some(reviewer) = self.reviewer.get() {
            reviewer.note_presence(user, device, is_online);
        }
    }
}
