//! Tasks, templates and orchestrations, and the recording of web [`pages`].
//!
//! A task is a list of steps on one input. Every node follows the open tasks in the log, claims a
//! step when it has a free slot, runs it in the sandbox, and commits its results together with its
//! end. Each change of a task is decided by `rules` and written by compare-and-set.
//!
//! Codemap: `rules` the pure decisions; `service` what the parts share, and `start` their start and
//! stop; `store` tasks in the log; `requests` what callers do with tasks; `definitions`,
//! `templates` and `orchestrations`; `dispatcher` which steps this node runs; `board` what nodes
//! tell each other; `downloads` inputs on this node; `attempt` the work of one step; `arrivals`
//! the preparation of new assets; `publishing` the tasks that viewers wait for;
//! `refreshing` outdated results; `replacing` the results of a replaced video; `triggers` watched
//! folders; `export_paths` claims in buckets and folders; `callbacks`; `rest` the routes.

mod arrivals;
mod attempt;
mod board;
mod callbacks;
mod config;
mod definitions;
mod dispatcher;
mod downloads;
mod export_paths;
mod orchestrations;
pub mod pages;
mod publishing;
mod refreshing;
mod replacing;
mod requests;
mod rest;
mod rules;
mod service;
mod start;
mod store;
mod templates;
mod triggers;

pub use self::{
    arrivals::orchestrated_task_id,
    config::Config,
    export_paths::{REPLACED_WARNING, TIMESTAMP_LABEL, suffix_of},
    requests::TaskQuery,
    rules::names::{INPUT_FOLDER, OUTPUT_FOLDER},
    service::{CallbackEvent, MpsWriter, Parts, Tasks},
};
