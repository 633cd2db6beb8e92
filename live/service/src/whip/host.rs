//! What the WebRTC endpoints of live streams need of their server, which is a node or an edge.

use std::{sync::Arc, time::Duration};

use axum::http::HeaderMap;
use cluster_http::{Clock, Error, rate_limit::RequestLimiter};
use proto::{id::NodeId, time::LogTime};
use rooms_routes::IceServers;

use crate::{
    routes::LiveApi,
    stream_api::{Origin, Playback},
};

/// A node or an edge.
pub(super) trait StreamHost: Send + Sync {
    fn limiter(&self) -> &RequestLimiter;

    /// How long a media thread may take to answer an offer.
    fn answer_after_max(&self) -> Duration;

    /// Its streams, if it has any.
    fn playback(&self) -> Option<&dyn Playback>;

    /// The same, if they may be published here.
    fn origin(&self) -> Option<&dyn Origin>;

    /// Fails while it takes no new sessions.
    fn check_open(&self) -> Result<(), Error>;

    /// The node that the ids of its resources name.
    fn node(&self) -> NodeId;

    /// The `Link` headers that name its STUN and TURN servers.
    fn ice_links(&self) -> Result<HeaderMap, Error>;
}

impl StreamHost for LiveApi {
    fn limiter(&self) -> &RequestLimiter {
        &self.limiter
    }

    fn answer_after_max(&self) -> Duration {
        self.limits.answer_after_max
    }

    fn playback(&self) -> Option<&dyn Playback> {
        Some(self.origin()?)
    }

    fn origin(&self) -> Option<&dyn Origin> {
        self.config.origin.as_deref()
    }

    fn check_open(&self) -> Result<(), Error> {
        if self.draining() { Err(Error::Draining) } else { Ok(()) }
    }

    fn node(&self) -> NodeId {
        self.log.node()
    }

    fn ice_links(&self) -> Result<HeaderMap, Error> {
        anonymous_links(&self.rooms.config.ice, self.clock.now())
    }
}

/// An edge, which has neither API keys nor a log.
pub struct EdgeHost {
    /// Its streams.
    pub playback: Box<dyn Playback>,
    /// Limits the viewers who come from one address.
    pub limiter: RequestLimiter,
    /// The STUN and TURN servers that viewers are told of.
    pub ice: IceServers,
    /// Tells whether it is ready for new viewers, or why not.
    pub health: Arc<dyn Fn() -> Result<(), Error> + Send + Sync>,
}

impl StreamHost for EdgeHost {
    fn limiter(&self) -> &RequestLimiter {
        &self.limiter
    }

    fn answer_after_max(&self) -> Duration {
        self.limiter.limits.get().answer_after_max
    }

    fn playback(&self) -> Option<&dyn Playback> {
        Some(&*self.playback)
    }

    fn origin(&self) -> Option<&dyn Origin> {
        None
    }

    fn check_open(&self) -> Result<(), Error> {
        (self.health)()
    }

    /// Edges forward no requests, so any id will do.
    fn node(&self) -> NodeId {
        NodeId(u16::MAX)
    }

    fn ice_links(&self) -> Result<HeaderMap, Error> {
        anonymous_links(&self.ice, Clock::system().now())
    }
}

/// The client of a live stream has no identity, so each gets a TURN quota of its own.
fn anonymous_links(ice: &IceServers, now: LogTime) -> Result<HeaderMap, Error> {
    ice.links("", &rand::random::<u64>().to_string(), now)
}
