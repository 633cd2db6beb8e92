//! The API keys of a cluster, its applications, and what each has used.
//!
//! This crate carries their configuration into the log, stored keys out of it, and usage out of the
//! nodes. What keeps applications apart is elsewhere: `proto::application` says who owns a name,
//! `platform-auth` confines keys, `cluster-http` has each caller's `Reach`, and `state-machine`
//! the limits.
//!
//! Codemap: `part` its interface to the node; `config` the section; `files` how the files meet the
//! cluster's keys; `vault` the master key; `kept` the secrets that outlast their configuration;
//! `keyring` what a node signs with; `registrar` keeps all that in step, and `warnings` tells of
//! it; `adoption` whether a prefix is in use; `deletion` the job that removes an application's
//! data; `webhook_urls` its addresses; `reporter` submits usage, with the `time_meter` of what runs
//! here and the `storage_meter`; `routes`; `usage_query` and `usage_report` for `/v1/usage`.

mod adoption;
mod config;
mod deletion;
mod files;
mod kept;
mod keyring;
mod part;
mod registrar;
mod reporter;
mod routes;
mod storage_meter;
mod time_meter;
mod usage_query;
mod usage_report;
mod vault;
mod warnings;
mod webhook_urls;

pub use self::{
    config::{ApplicationConfig, ApplicationSections, ConfigError, check, key_owners},
    files::KeyFiles,
    kept::{KeptSetting, SealingSecret},
    keyring::{ConfiguredKeys, Keyring, LinkPurpose},
    part::ApplicationsPart,
    registrar::{KeyringFollower, Registrar},
    webhook_urls::WebhookUrl,
};
