//! Starts the storage of chat's files.

use cluster_store::Store;
use im_server::ServiceContext;

use crate::config::Config;

pub(crate) fn start(
    config: &Config,
    context: &ServiceContext,
    store: &Store,
) -> anyhow::Result<im_server::files::Files> {
    let worker = live_service::worker(&config.egress.worker);
    Ok(im_server::files::Files::start(&config.files, context, store, worker)?)
}
