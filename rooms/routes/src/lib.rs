//! The REST routes of calls under `/v1/`, and the checks that they share with signalling, the
//! server API and WHIP.
//!
//! It listens on no port: the gateway serves its [`endpoints`]. A capability is a module with an
//! entry in `CAPABILITIES`; [`cluster_http::endpoint`] says how a route is declared.
//!
//! Codemap: [`RoomsApi`] the handlers' state, the check of admission, and the wait for tracks;
//! `admissions` locks, waiting rooms, invite links and breakout rooms; `agents` their workers and
//! jobs; `board` whiteboards; `call_history`; `notes` pinned notes; `polls`; `private_messages`.

mod admissions;
pub mod agent_workers;
mod agents;
mod api;
mod board;
mod call_history;
mod notes;
mod own_url;
mod polls;
mod private_messages;

use cluster_http::{ApiState, endpoint::Endpoints};

pub use self::{
    admissions::{AccountKnock, knock_as_account, require_host, sign_link},
    api::RoomsApi,
    board::slides::{SlideStore, slide_endpoints},
    own_url::own_url,
};
use crate::agent_workers::AgentService;

/// Adds the endpoints of one capability.
type Capability = fn(Endpoints<RoomsApi>) -> Endpoints<RoomsApi>;

const CAPABILITIES: &[Capability] = &[
    admissions::endpoints,
    board::endpoints,
    call_history::endpoints,
    notes::endpoints,
    polls::endpoints,
    private_messages::endpoints,
];

/// Every route of calls but those of slides. `agents` is `None` if the node serves no workers.
#[must_use]
pub fn endpoints(api: RoomsApi, agents: Option<AgentService>) -> Endpoints<()> {
    let of_agents = agents::endpoints(ApiState::clone(&api), agents);
    let endpoints = CAPABILITIES.iter().fold(Endpoints::default(), |endpoints, add| add(endpoints));
    endpoints.with_state(api).merge(of_agents)
}
