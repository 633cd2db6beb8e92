//! Calls as clients and back ends reach them: signalling, WHIP and WHEP, the server API and the
//! REST routes. [`Calls`] is their part of the node.
//!
//! It listens on no port and touches no media. It checks tokens and limits, and translates the
//! protocols of clients into the requests of [`rooms_signal::node_api`] and their events back. The
//! state of a session (its socket, the client's track ids) is rebuilt when the client rejoins.
//! Requests go to the control loop over one bounded queue, and each session listens on a bounded
//! queue of its own. Tokens, join requests and the contents of messages are never logged.
//!
//! A capability of the REST API is a module with an entry in `CAPABILITIES` in `part`;
//! [`cluster_http::endpoint`] says how a route is declared.
//!
//! Codemap: `part`; `config`; [`RoomsApi`] the state that other parts share, the check of
//! admission, the changes that go straight to the log, and the wait for tracks; `links` what calls
//! need of those parts, and `state` both together; `livekit` signalling, and `sessions` its
//! registry; [`whip`]; `server_api`; `dev_tokens` for `--dev`. The REST routes: `admissions` locks,
//! waiting rooms, invite links and breakout rooms; `agents` the list of their jobs, and
//! `agent_workers` who runs those; `board` whiteboards; `call_history`; `notes` pinned notes;
//! `polls`; `private_messages`.

mod admissions;
pub mod agent_workers;
mod agents;
mod api;
mod board;
mod call_history;
mod config;
mod dev_tokens;
mod links;
mod livekit;
mod notes;
mod part;
mod polls;
mod private_messages;
mod server_api;
mod sessions;
mod state;
pub mod whip;

pub use self::{
    admissions::{AccountKnock, knock_as_account, require_host, sign_link},
    api::{BackEndRpcs, RoomsApi},
    board::slides::SlideStore,
    config::{CallConfig, IceServer, IceServers, TurnIssuer},
    links::{AttributeGuard, AutoEgresses, CallLinks, EgressMaker},
    livekit::join::AdmittedJoin,
    part::Calls,
    state::CallState,
};
