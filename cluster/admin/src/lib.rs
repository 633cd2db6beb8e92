//! Running a cluster: joining, health, backups and upgrades, with their HTTP API and its client.
//!
//! One part of this crate runs in a node. The other runs in the operator's `stoa` command, and
//! reaches a running node only by that API.
//!
//! Codemap, in a node: [`join`] how it becomes a member; `process` its program, vitals and upkeep,
//! which other nodes ask for; `site` where it is; `survey` gathers the facts of all members, which
//! [`health`] judges; `api` the routes; [`Admin`] what routes and surveys work with.
//!
//! In the command: [`commands`] what `stoa cluster` does; `upgrade` rolling upgrades; [`backup`]
//! backups and their restoring; `client` requests to the API; `output` what they print.
//!
//! In both: `model` the API's JSON; `export_key` the keys of egresses in a bucket; `build_info` the
//! version line.

mod admin;
mod api;
pub mod backup;
mod build_info;
mod client;
pub mod commands;
mod export_key;
pub mod health;
pub mod join;
mod model;
mod output;
mod process;
mod site;
mod survey;
mod upgrade;

pub use self::{
    admin::Admin,
    api::endpoints,
    build_info::BuildInfo,
    client::Client,
    commands::{
        reset_time,
        status::{StatusCommand, Unwell},
        upkeep::{compact, scrub},
    },
    model::{AddNodeRequest, EngineStatus},
    output::say,
    process::{
        ConfigurationProbe, EnginesProbe, Process, ReadinessProbe,
        faults::FAULT_KINDS,
        monitor::{MetricsProbe, Monitor, notices_of_parts},
        upkeep::{EraseFiles, NodeFiles, Upkeep, UpkeepSettings},
    },
    site::{Coordinates, Site},
    upgrade::Upgrade,
};
