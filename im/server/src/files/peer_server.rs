//! Answers to the requests of other nodes.

use std::{sync::Arc, time::Duration};

use cluster_mesh::{Channel, LinkError};
use cluster_store::{FilesRequest, ObjectId, peer_protocol::Exchange};
use platform_files::disk;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use crate::files::{
    failures::{Failure, count_refusal},
    service::Service,
};

/// A disk that does not tell its free space in this time hangs, and counts as full.
const MEASURED_WITHIN: Duration = Duration::from_secs(1);

/// A node's disk and failures: the answer to [`FilesRequest::Status`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct NodeStatus {
    pub(crate) free_bytes: u64,
    pub(crate) cache_bytes: u64,
    pub(crate) failures: Vec<Failure>,
}

/// Answers other nodes until the mesh ends.
pub(crate) fn serve(service: &Arc<Service>) {
    let (mesh, service) = (&service.context.mesh, Arc::clone(service));
    let answer = move |request, exchange| answer(Arc::clone(&service), request, exchange);
    cluster_store::peer_protocol::serve(mesh, Channel::Files, count_refusal, answer);
}

async fn answer(
    service: Arc<Service>,
    request: FilesRequest,
    exchange: Exchange,
) -> Result<(), LinkError> {
    match request {
        FilesRequest::Advance { file, chunk } => {
            let advance =
                |mut body| async move { service.advance_here(file, chunk, &mut body).await };
            exchange.reply_advanced(advance).await
        }
        FilesRequest::Read { address, bytes, range } => {
            let name = ObjectId::from(address.file).part(address.variant);
            service.volume.answer_read(&name, Some(bytes), range, exchange).await
        }
        FilesRequest::Copy { file, parts } => {
            let parts = parts.iter().map(Into::into).collect();
            service.volume.answer_copy(file.into(), parts, exchange).await
        }
        FilesRequest::InReview { file } => {
            let original = service.in_review.lock().get(&file).cloned();
            exchange.reply(&original).await
        }
        FilesRequest::Status => exchange.reply(&NodeStatus::of(&service).await).await,
    }
}

impl NodeStatus {
    pub(crate) async fn of(service: &Service) -> Self {
        let measured = timeout(MEASURED_WITHIN, disk::free_bytes(service.volume.root())).await;
        let free_bytes = measured.ok().and_then(Result::ok).unwrap_or(0);
        let mut failures = service.failures.latest();
        failures.extend(service.volume.failures().into_iter().filter_map(Failure::of_store));

        Self {
            free_bytes: free_bytes.saturating_sub(service.limits.get().reserve_bytes),
            cache_bytes: service.cache.bytes(),
            failures,
        }
    }
}
