//! The HTTP side of WHIP and WHEP for live streams, on a node and on an edge. The exchange of
//! offers is that of rooms, in [`rooms_routes::whip`].
//!
//! Codemap: `sessions` the handlers; `host` what they need of a node or an edge; `app_paths`
//! streams under other applications than `live`.

mod app_paths;
mod host;
mod sessions;

use std::sync::Arc;

use axum::{
    Router,
    extract::Request,
    http::{HeaderMap, header},
    routing::{MethodRouter, patch, post},
};
use cluster_http::{
    client_address,
    endpoint::{Anonymous, Endpoint, Right},
    part::{Hooks, Routes},
};
use live_core::name_rules::ClientApp;
use proto::{error::ErrorCode, id::StreamName};
use rooms_routes::whip::{
    at_its_node, endpoint, endpoint_and_name,
    openapi::{SECRET_URL, end, find, offer, probe, trickle},
};
use tokio::time::Instant;

pub use self::host::EdgeHost;
use self::{host::StreamHost, sessions::LiveState};
use crate::{routes::LiveApi, stream_api::StreamClient};

const ENCODER: Right<Anonymous> =
    Anonymous::proof_in_handler("what publishing the stream needs, such as its signed URL");
const VIEWER: Right<Anonymous> =
    Anonymous::proof_in_handler("what playing the stream needs, such as its signed URL");

const ROUTES: &[Endpoint<Anonymous>] = &[
    offer(
        "/whip/live/{stream}",
        ENCODER,
        "Publishes a live stream by WHIP. Location names the session.",
    )
    .errors(&[ErrorCode::SdpMalformed, ErrorCode::SdpUnacceptable, ErrorCode::StreamDenied])
    .query(&["txSecret", "txTime"]),
    probe("/whip/live/{stream}"),
    find("/whip/live/{stream}/{session}"),
    trickle("/whip/live/{stream}/{session}", SECRET_URL),
    end("/whip/live/{stream}/{session}", SECRET_URL),
    offer(
        "/whep/live/{stream}",
        VIEWER,
        "Plays a live stream by WHEP. Location names the session.",
    )
    .errors(&[ErrorCode::SdpMalformed, ErrorCode::SdpUnacceptable, ErrorCode::StreamDenied])
    .query(&["txSecret", "txTime"]),
    probe("/whep/live/{stream}"),
    find("/whep/live/{stream}/{session}"),
    trickle("/whep/live/{stream}/{session}", SECRET_URL),
    end("/whep/live/{stream}/{session}", SECRET_URL),
];

/// The routes of a node, which forwards the requests for the sessions of other nodes.
pub(crate) fn node_routes(api: &LiveApi) -> Routes {
    let host: Arc<dyn StreamHost> = Arc::new(api.clone());
    let session = at_its_node(&api.rooms, session());
    let router = Router::new()
        .route("/whep/live/{stream}", endpoint(post(sessions::watch)))
        .route("/whep/live/{stream}/{session}", session.clone())
        .route("/whip/live/{stream}", endpoint(post(sessions::publish)))
        .route("/whip/live/{stream}/{session}", session)
        .with_state(LiveState::new(Arc::clone(&host)));
    Routes::default().with_protocol(router, ROUTES).with_hooks(StreamHooks(host))
}

impl EdgeHost {
    /// The routes of an edge, which only plays streams.
    #[must_use]
    pub fn routes(self) -> Routes {
        let host: Arc<dyn StreamHost> = Arc::new(self);
        let router = Router::new()
            .route("/whep/live/{stream}", endpoint(post(sessions::watch)))
            .route("/whep/live/{stream}/{session}", session())
            .with_state(LiveState::new(Arc::clone(&host)));
        Routes::default().with_protocol(router, &[]).with_hooks(StreamHooks(host))
    }
}

fn session() -> MethodRouter<LiveState> {
    patch(sessions::patch).delete(sessions::end).get(sessions::find)
}

struct StreamHooks(Arc<dyn StreamHost>);

impl Hooks for StreamHooks {
    fn rewrite(&self, request: Request) -> Request {
        app_paths::resolve(&*self.0, request)
    }

    /// The STUN and TURN servers, so that a viewer has them before its offer.
    fn options(&self, request: &Request) -> Option<HeaderMap> {
        let host = &*self.0;
        let (_, name) = endpoint_and_name(request).filter(|(at, _)| *at == "whep/live")?;
        let address = client_address::address(request.extensions());
        host.limiter().join(Instant::now(), address).ok()?;

        let query = request.uri().query().unwrap_or_default();
        let referer =
            request.headers().get(header::REFERER).map(|value| value.to_str().unwrap_or(""));
        let app = request.extensions().get().map(|ClientApp(app)| app.as_str());
        let client = StreamClient { app, query, referer, address };
        let is_admitted = host.playback()?.admits(&StreamName::from(&*name), &client);
        is_admitted.then(|| host.ice_links().ok())?
    }
}
