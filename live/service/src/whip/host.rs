//! What the WebRTC endpoints of live streams need of their server, which is a node or an edge.

use cluster_http::{Error, rate_limit::RequestLimiter};
use proto::{id::NodeId, time::LogTime};
use rooms_signal::streams::Playback;

use crate::{Config, GatewayState};

/// A node or an edge.
pub(crate) trait StreamHost: Send + Sync {
    fn config(&self) -> &Config;

    fn limiter(&self) -> &RequestLimiter;

    /// Its streams, if it has any.
    fn playback(&self) -> Option<&dyn Playback>;

    /// Fails while it takes no new sessions.
    fn check_open(&self) -> Result<(), Error>;

    /// The node that the ids of its resources name.
    fn node(&self) -> NodeId;

    /// The time by which TURN credentials expire.
    fn now(&self) -> LogTime;

    /// The state of a node, which has rooms too.
    fn with_rooms(&self) -> Option<&GatewayState>;
}

impl StreamHost for GatewayState {
    fn config(&self) -> &Config {
        &self.config
    }

    fn limiter(&self) -> &RequestLimiter {
        &self.limiter
    }

    fn playback(&self) -> Option<&dyn Playback> {
        Some(self.config.live.origin.as_deref()?)
    }

    fn check_open(&self) -> Result<(), Error> {
        if self.draining() { Err(Error::Draining) } else { Ok(()) }
    }

    fn node(&self) -> NodeId {
        self.log.node()
    }

    fn now(&self) -> LogTime {
        self.clock.now()
    }

    fn with_rooms(&self) -> Option<&GatewayState> {
        Some(self)
    }
}
