//! The state of the routes, and what the server API and WHIP do with it too.

pub(crate) mod egress;
pub(crate) mod egress_targets;
pub(crate) mod ingress;
mod mixes;
mod recording_names;
mod shares;
pub(crate) mod viewing;

use std::{
    fmt,
    ops::Deref,
    sync::{Arc, OnceLock},
};

use axum::extract::FromRef;
use cluster_http::ApiState;
use platform_http::protojson::pb;
use rooms_routes::RoomsApi;

use crate::routes::LiveConfig;

/// What the handlers of streams share. Cheap to clone. Dereferences to the [`ApiState`] of all
/// services.
#[derive(Clone, Debug)]
pub struct LiveApi {
    pub(crate) rooms: RoomsApi,
    pub(crate) config: Arc<LiveConfig>,
    /// `X-Forwarded-Proto` is trusted.
    behind_proxy: bool,
    stream_reviews: Arc<OnceLock<StreamReviews>>,
}

/// Finds the review of a live stream by its name.
type FindReview = dyn Fn(&str) -> Option<pb::StreamReview> + Send + Sync;

struct StreamReviews(Box<FindReview>);

impl fmt::Debug for StreamReviews {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StreamReviews")
    }
}

impl LiveApi {
    /// The state of a node. If it is `behind_proxy`, URLs get the scheme that the proxy names.
    #[must_use]
    pub fn new(rooms: RoomsApi, config: LiveConfig, behind_proxy: bool) -> Self {
        Self { rooms, config: Arc::new(config), behind_proxy, stream_reviews: Arc::default() }
    }

    /// Shows listed streams with the reviews that this finds. Only the first call counts.
    pub fn set_stream_reviews(
        &self,
        find: impl Fn(&str) -> Option<pb::StreamReview> + Send + Sync + 'static,
    ) {
        self.stream_reviews.get_or_init(|| StreamReviews(Box::new(find)));
    }

    pub(crate) fn stream_review(&self, stream: &str) -> Option<pb::StreamReview> {
        self.stream_reviews.get()?.0(stream)
    }
}

impl Deref for LiveApi {
    type Target = ApiState;

    fn deref(&self) -> &ApiState {
        &self.rooms
    }
}

impl FromRef<LiveApi> for ApiState {
    fn from_ref(state: &LiveApi) -> Self {
        Self::clone(state)
    }
}
