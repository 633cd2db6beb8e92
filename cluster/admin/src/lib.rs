//! The operator's HTTP API for nodes, backups, jobs and the feature level, and its client.
//!
//! Codemap: `routes` the server; `model` its JSON; `client` requests to it; `commands` what `stoa
//! backup` and `stoa cluster` do; `output` what they print; `upgrade` rolling upgrades;
//! `process` status and restart of a node's process; `build_info` the version line.

mod build_info;
mod client;
pub mod commands;
mod model;
mod output;
mod process;
mod routes;
mod upgrade;

pub use self::{
    build_info::BuildInfo,
    client::Client,
    model::AddNodeRequest,
    output::say,
    process::Process,
    routes::{Admin, router},
    upgrade::Upgrade,
};
