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
    api::{endpoints, log_time::reset_time, nodes::Admin, read_body},
    build_info::BuildInfo,
    client::Client,
    commands::{
        status::{StatusCommand, Unwell},
        storage as storage_commands,
        upkeep::{compact, scrub},
    },
    model::{AddNodeRequest, EngineStatus},
    output::say,
    process::{
        ConfigurationProbe, EnginesProbe, Process, ReadinessProbe,
        faults::FAULT_KINDS,
        monitor::{MetricsProbe, Monitor},
        round_trips_between, site_report_of,
        upkeep::{EraseFiles, NodeFiles, Upkeep, UpkeepSettings},
    },
    site::{Coordinates, Site, SiteReport},
    survey::notices_of_parts,
    upgrade::Upgrade,
};
