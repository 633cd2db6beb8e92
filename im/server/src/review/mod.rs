//! Review of requests by the application's back end, which may refuse or rewrite them.
//!
//! Chat holds a request back and keeps its place; a [`Reviewer`] in another crate asks.
//!
//! Codemap: `subject` what is reviewed; `order` who waits for whom.

pub(crate) mod order;
mod subject;

use std::fmt::Debug;

use cluster_http::Provenance;
use futures_util::future::BoxFuture;
use proto::{
    error::NodeError,
    im::{DeviceId, UserId},
};
pub use rooms_signal::livekit::captions::Caption;
use state_chat::model::ChatAction;

pub use self::subject::{LiveMessage, ReviewKind, ReviewSubject, SignUp, Upload};

/// Chat's way to the application's back end.
pub trait Reviewer: Debug + Send + Sync + 'static {
    /// Whether requests of a kind are reviewed. Called for every message.
    fn reviews(&self, kind: ReviewKind) -> bool;

    /// Leaves `subject` as it is, rewrites it, or refuses it, within a bounded time. `context` is
    /// the caller's text for the back end, and may be empty.
    fn review<'a>(
        &'a self,
        subject: ReviewSubject<'a>,
        context: &'a str,
    ) -> BoxFuture<'a, Result<(), NodeError>>;

    /// Notes that a device's socket opened or closed. Never blocks.
    fn note_presence(&self, user: &UserId, device: &DeviceId, is_online: bool);
}

/// What goes with a request through its review: what it says about its callbacks, and its makers.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReviewOptions {
    /// A back end's own request, which it is not asked about.
    pub(crate) is_skipped: bool,
    /// A text that comes back in its callbacks.
    pub(crate) context: String,
    /// The makers behind it, if it schedules a message.
    pub(crate) provenance: Provenance,
}

impl ReviewOptions {
    /// The same for an action of these makers. Other actions, such as sending, make nothing that
    /// could end, and enter the log without them.
    pub(crate) fn for_action(self, action: &ChatAction, provenance: &Provenance) -> Self {
        if matches!(action.unguarded(), ChatAction::Schedule { .. }) {
            return Self { provenance: provenance.clone(), ..self };
        }
        self
    }
}
