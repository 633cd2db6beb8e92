//! The operator's HTTP API for nodes, backups, jobs and the feature level, and its client.
//!
//! Codemap: `routes` the server; `model` its JSON; `client` requests to it; `commands` what `stoa
//! backup` and `stoa cluster` do; `output` what they print.

mod client;
pub mod commands;
mod model;
mod output;
mod routes;

pub use self::{
    client::Client,
    model::AddNodeRequest,
    output::say,
    routes::{Admin, router},
};
