//! Streams as a part of the node.

use std::sync::{Arc, Weak};

use axum::http::request::Parts;
use cluster_http::part::{Hooks, Part, Routes, Stage};
use cluster_mesh::Mesh;
use futures_util::future::BoxFuture;
use live_origin::edge::Readiness;
use rooms_routes::{CallState, SlideStore};

use crate::{
    Settings, edges,
    routes::{self, LiveApi, LiveChats},
    server_api::{EgressService, IngressService},
    service::LiveService,
    web_egress::WebEgresses,
    whip,
};

/// What the routes of streams need of the other parts.
pub struct LiveLinks {
    /// The live chats of rooms.
    pub chats: Arc<dyn LiveChats>,
    /// Stores posters, as it does the slides of whiteboards.
    pub posters: Arc<dyn SlideStore>,
    /// Records web pages, if this node does.
    pub web_egresses: Option<Weak<dyn WebEgresses>>,
}

/// The live streams of one node. The [`LiveService`] starts with the media threads, and this after
/// the parts that are built on the service, because its routes lead to them.
pub struct LivePart {
    service: Arc<LiveService>,
    routes: Routes,
}

impl LivePart {
    /// Begins to serve edges, and the participants of `calls` who push and play by RTMP. Edges
    /// prefer a node whose `readiness` is true.
    #[must_use]
    pub fn start(
        service: Arc<LiveService>,
        api: &LiveApi,
        links: LiveLinks,
        calls: CallState,
        mesh: &Mesh,
        readiness: Readiness,
    ) -> Self {
        let rest = service
            .endpoints(api)
            .merge(edges::endpoints(api, mesh, service.edge_server()))
            .merge(service.start_rtmp_sessions(calls));
        let routes = Routes { rest, files: Some(service.hls().files()), ..Routes::default() }
            .with_protocol(service.edge_server().router(readiness), &[])
            .merge(api_routes(api, links));
        Self { service, routes }
    }
}

impl Part for LivePart {
    type Settings = Settings;

    fn routes(&self) -> Routes {
        self.routes.clone()
    }

    fn reload(&self, settings: Settings) {
        self.service.reload(settings);
    }

    async fn stop(&self, stage: Stage) {
        if stage == Stage::Streams {
            self.service.stop().await;
        }
    }
}

/// The routes that reach streams only through `api`: its REST routes, the server API, WHIP and
/// WHEP.
#[must_use]
pub fn api_routes(api: &LiveApi, links: LiveLinks) -> Routes {
    let LiveLinks { chats, posters, web_egresses: web } = links;
    let posters = routes::poster_endpoints(api.clone(), posters);
    Routes::rest(routes::endpoints(api.clone(), chats).merge(posters))
        .with_service(EgressService { api: api.clone(), web })
        .with_service(IngressService(api.clone()))
        .with_hooks(StreamTitles(api.clone()))
        .merge(whip::node_routes(api))
}

/// Gives the page of a stream its title.
struct StreamTitles(LiveApi);

impl Hooks for StreamTitles {
    fn title<'a>(&'a self, request: &'a Parts) -> BoxFuture<'a, Option<String>> {
        Box::pin(async {
            let stream = request.uri.path().strip_prefix("/watch/")?;
            self.0.title_for_viewer(&stream.into(), request).await.ok()
        })
    }
}
