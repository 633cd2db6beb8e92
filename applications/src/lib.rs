//! Several applications on one cluster, and what each has used.
//!
//! This crate carries their configuration into the log, and usage out of the nodes. What keeps
//! applications apart is elsewhere: `proto::application` says who owns a name, `platform-auth`
//! confines keys, `platform-http` has each caller's `Reach`, and `state-machine` the limits.
//!
//! Codemap: `config` the section; `adoption` whether a prefix is in use; `registrar` keeps the
//! cluster and the keys in step with it; `reporter` submits usage, with the `time_meter` of what
//! runs here and the `storage_meter`; `routes`; `usage_query` and `usage_report` for `/v1/usage`.

mod adoption;
mod config;
mod registrar;
mod reporter;
mod routes;
mod storage_meter;
mod time_meter;
mod usage_query;
mod usage_report;

pub use self::{
    config::{ApplicationConfig, ApplicationSections, ConfigError, check, key_owners},
    registrar::Registrar,
    reporter::UsageReporter,
    routes::endpoints,
};
