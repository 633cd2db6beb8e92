//! What the application's back end is asked about a publisher or a viewer, and what it answers.

use std::{pin::Pin, sync::Arc, time::Duration};

use proto::id::StreamName;
use serde::{Deserialize, Serialize};

use crate::{
    name_rules::OutputChoice,
    url_signing::{AccessRequest, Action},
};

/// The application's back end.
pub trait BackEnd: Send + Sync {
    /// Whether it is asked about an action. Called for every HLS request.
    fn reviews(&self, action: Action) -> bool;

    /// Asks it, within a bounded time.
    fn ask<'a>(
        &'a self,
        request: &'a AccessRequest<'a>,
    ) -> Pin<Box<dyn Future<Output = Verdict> + Send + 'a>>;
}

/// The outcome of a question to the back end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verdict {
    /// It allows the request, on these terms.
    Allowed(Grant),
    /// It refuses, with this message.
    Refused(String),
    /// It did not answer, and such requests pass.
    FailedOpen,
    /// It did not answer, and such requests are refused.
    FailedClosed,
}

/// The terms on which a back end allows a request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    /// The stream to publish or play, in place of the requested one.
    pub stream: Option<StreamName>,
    /// How long the client may stay.
    pub lifetime: Option<Duration>,
    /// The label by which a viewer is disconnected and banned.
    pub viewer: Option<Arc<str>>,
    /// Whether a publisher's stream is recorded and forwarded. Edges do not get it.
    #[serde(skip)]
    pub outputs: OutputChoice,
    /// Whether another back end failed open, so that an HLS viewer is asked about again soon.
    /// Edges do not get it.
    #[serde(skip)]
    pub is_provisional: bool,
}
