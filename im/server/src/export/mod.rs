//! The export of a person's data: a ZIP file behind a signed link.
//!
//! `state_chat::exports` has the requests. A job reads the rows page by page, writes the
//! file to its node's disk, and hands it to the store, from which chat's route for files serves it
//! at any node. An attempt leaves no checkpoint: the next one begins again.
//!
//! Invariants: the file has nobody else's words, so each part names the fields that it takes or
//! removes those that others write; memory holds one page, and the names of the file's entries.
//!
//! Codemap: `rest` the routes; `job` an attempt; `archive` the ZIP file; `pages` reading rows into
//! it; `json` what its parts share; and the parts `account`, `relations`, `writings`, `reports`,
//! `calls` and `uploads`.

mod account;
mod archive;
mod calls;
mod job;
mod json;
mod pages;
mod relations;
mod reports;
mod rest;
mod uploads;
mod writings;

use std::sync::Arc;

use cluster_http::rest::Endpoints;
use cluster_log::jobs::Runner;
use cluster_store::{Collection, Store};

pub use self::account::Section;
use self::job::ExportWorker;
use crate::ServiceContext;

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Exporter {
    context: ServiceContext,
    runner: Runner,
}

impl Exporter {
    /// Starts it. `sections` are what other services know of a person.
    #[must_use]
    pub fn start(context: &ServiceContext, store: &Store, sections: Vec<Section>) -> Self {
        let volume = Arc::clone(store.volume(Collection::Files));
        let worker = Arc::new(ExportWorker::new(context.log.clone(), volume, sections));
        Self { context: context.clone(), runner: Runner::start(&context.log, worker) }
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        rest::endpoints(&self.context)
    }

    /// Hands this node's exports to others.
    pub async fn stop(&self) {
        self.runner.stop().await;
    }
}
