//! The REST routes of live streams under `/v1/`, and the logic of egress and ingress that they
//! share with the server API.
//!
//! It listens on no port and touches no media: the rest of this crate carries out what they store.
//! A capability is a module with an entry in `CAPABILITIES`; [`cluster_http::endpoint`] says how a
//! route is declared.
//!
//! Codemap: [`LiveApi`] the handlers' state and the shared logic; `egress` with mixes and the list
//! of streams; `ingress`; `links` between the hosts of two rooms; `targets` forwarding;
//! `stream_details` with their `posters`; `stream_links` signed links for operators; `viewers`
//! passes and invitations, and `viewer_tokens` their tokens; `audience` the way to live chats.

mod api;
mod audience;
mod config;
mod egress;
mod ingress;
mod links;
mod posters;
mod stream_details;
mod stream_links;
mod targets;
mod viewer_tokens;
mod viewers;

use std::sync::Arc;

use cluster_http::endpoint::Endpoints;

use self::audience::AudienceState;
pub(crate) use self::posters::poster_endpoints;
pub use self::{
    api::{
        LiveApi,
        egress::egress_id,
        egress_targets::OpenedTarget,
        ingress::{IngestUrl, ingress_id, stream_key},
    },
    audience::LiveChats,
    config::LiveConfig,
};

/// Adds the endpoints of one capability.
type Capability = fn(Endpoints<LiveApi>) -> Endpoints<LiveApi>;

const CAPABILITIES: &[Capability] = &[
    egress::endpoints,
    ingress::endpoints,
    links::endpoints,
    stream_links::endpoints,
    targets::endpoints,
];

/// Every route of this module but those of posters.
pub(crate) fn endpoints(api: LiveApi, chats: Arc<dyn LiveChats>) -> Endpoints<()> {
    let audience = AudienceState { api: api.clone(), chats };
    let of_audience = viewers::endpoints(stream_details::endpoints(Endpoints::default()));
    let endpoints = CAPABILITIES.iter().fold(Endpoints::default(), |endpoints, add| add(endpoints));
    endpoints.with_state(api).merge(of_audience.with_state(audience))
}
