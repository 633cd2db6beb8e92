//! Uploads and fetches into the library.
//!
//! Each way ends alike: the file becomes a blob, and one command adds it to its asset as the
//! original and hands the asset on to be prepared. Only then is an upload acknowledged.
//!
//! Codemap: `assets` creating an asset, and its original in one request; `upload` tus and signed
//! uploads; `fetch` the job for URLs and objects; `original` the common end; `quota` of
//! applications; `sniff` media types; `active_upload` checksums on the way; `progress` shown at
//! every node; `counters` metrics; `service` what they share; [`mirror`] fetches from an old server
//! on demand; `limits` of one upload.

mod active_upload;
mod assets;
mod config;
mod counters;
mod fetch;
mod limits;
pub mod mirror;
mod original;
mod progress;
mod quota;
mod service;
mod sniff;
mod upload;

use std::{io, sync::Arc};

use cluster_log::jobs::Runner;
use media_model::{asset::NewAsset, location::MediaInput};

pub use self::config::Config;
use self::{
    fetch::Fetcher,
    service::{Api, Service},
};
use crate::{
    Library,
    api::{Endpoints, Error, MediaContext, Scope},
    blobs::Blobs,
    sources::Sources,
};

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Ingest {
    service: Arc<Service>,
    fetches: Runner,
}

impl Ingest {
    /// Starts it.
    ///
    /// # Errors
    /// The configuration is invalid.
    pub fn start(
        config: &Config,
        context: &MediaContext,
        library: &Library,
        blobs: &Blobs,
        sources: &Sources,
    ) -> io::Result<Self> {
        config.check().map_err(io::Error::other)?;
        counters::register();
        let service = Arc::new(Service::new(config, context, library, blobs, sources));
        upload::serve_peers(&service);
        service.spawn(upload::keep_tidy(Arc::clone(&service)));
        service.spawn(service.progress.clone().share(context.mesh.clone(), library.clone()));
        let fetches = Runner::start(&context.log, Arc::new(Fetcher::new(&service)));
        Ok(Self { service, fetches })
    }

    /// Has new assets refused whose orchestration `look_up` does not find.
    pub fn check_orchestrations<F: Future<Output = Result<(), Error>> + Send + 'static>(
        &self,
        look_up: impl Fn(Scope, u32) -> F + Send + Sync + 'static,
    ) {
        self.service
            .orchestrations
            .get_or_init(|| Box::new(move |scope, number| Box::pin(look_up(scope, number))));
    }

    /// Creates an asset whose original is fetched from a URL, a bucket or a folder.
    ///
    /// # Errors
    /// The asset's fields are invalid, the source is refused, or the log does not take the fetch.
    pub async fn fetch(
        &self,
        scope: &Scope,
        id: &str,
        asset: NewAsset,
        source: MediaInput,
    ) -> Result<(), Error> {
        self.service.fetch(scope, id, asset, source).await
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        let uploads = upload::endpoints(self.service.config.bytes_max);
        assets::endpoints().merge(uploads).with_state(Api(Arc::clone(&self.service)))
    }

    /// Gives its fetches to other nodes. Uploads are served until the node stops.
    pub async fn stop(&self) {
        self.service.stopping.cancel();
        self.fetches.stop().await;
    }
}
