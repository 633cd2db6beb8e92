//! The operator's HTTP API for nodes, stored bytes, backups, jobs and the feature level, and its
//! client.
//!
//! Codemap: `api` the server, with `routes`, `storage_routes` and `backup_routes`; `model` its
//! JSON; `client` requests to it; `commands` and `storage_commands` what `stoa cluster` does;
//! `backup` backups and their restoring; `cancellation` of their export; `output` what they print;
//! `upgrade` rolling upgrades; `process` status and restart of a node's process; `monitor` and
//! `monitor_routes` its health and figures; `build_info` the version line; `site` where a node is;
//! `regions` the nearest nodes, which anybody may ask for; `faults` what is wrong with a node's
//! data; `upkeep` its scrub and compaction, with `upkeep_routes` and `upkeep_commands`;
//! `survey` gathers the findings for the health, the metric and `status_command`;
//! `webhook_routes` the events that are set aside; `export_key` the keys of egresses in a bucket;
//! `log_time` the reset of the cluster's time.

mod api;
pub mod backup;
mod backup_locations;
mod backup_routes;
mod build_info;
mod cancellation;
mod client;
pub mod commands;
mod export_key;
mod faults;
pub mod health;
pub mod join;
mod log_time;
mod model;
mod monitor;
mod monitor_routes;
mod output;
mod process;
mod regions;
mod routes;
mod site;
mod status_command;
pub mod storage_commands;
mod storage_routes;
mod survey;
mod upgrade;
mod upkeep;
mod upkeep_commands;
mod upkeep_routes;
mod webhook_routes;

pub use self::{
    api::{endpoints, read_body},
    build_info::BuildInfo,
    client::Client,
    faults::FAULT_KINDS,
    log_time::reset_time,
    model::{AddNodeRequest, EngineStatus},
    monitor::{MetricsProbe, Monitor},
    output::say,
    process::{
        ConfigurationProbe, EnginesProbe, Process, ReadinessProbe, round_trips_between,
        site_report_of,
    },
    routes::Admin,
    site::{Coordinates, Site, SiteReport},
    status_command::{StatusCommand, Unwell},
    survey::notices_of_parts,
    upgrade::Upgrade,
    upkeep::{EraseFiles, NodeFiles, Upkeep, UpkeepSettings},
    upkeep_commands::{compact, scrub},
};
