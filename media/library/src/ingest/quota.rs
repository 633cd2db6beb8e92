//! Holds originals against the limit `stored_bytes` of their application.
//!
//! An upload reserves its length as soon as that is known, and until then what has arrived. Every
//! original is asked about once more with its true size, just before it is stored.

use cluster_log::counted_refusal;
use proto::error::NodeError;
use state_library::library::{Library, LibraryCommand};
use state_machine::reservations::{self, UploadKey};

use crate::{
    api::{Demand, Permit},
    ingest::service::Service,
};

impl Service {
    /// Refuses an original of so many bytes if they do not fit just now. It reserves nothing.
    pub(crate) async fn check_quota(
        &self,
        library: &str,
        asset: &str,
        bytes: u64,
    ) -> Result<Permit, NodeError> {
        let log = &self.context.log;
        if !self.needs_reservations(library) {
            return log.permit(library, Demand::Unmetered);
        }

        let (state, now) = (log.state(), log.log_time());
        let (owner, id) = (library.to_owned(), asset.to_owned());
        let permit = log.read(move |rows| {
            reservations::permit(&state, rows, UploadKey { owner: &owner, id: &id }, bytes, now)
        });
        permit.await?.map_err(counted_refusal)
    }

    /// Reserves so many bytes for the original of an asset, in place of those that it had.
    pub(crate) async fn reserve_quota(&self, asset: &str, bytes: u64) -> Result<Permit, NodeError> {
        let library = self.library.record(asset).await?.scope.library;
        let permit = self.check_quota(&library, asset, bytes).await?;
        if bytes > 0 && self.needs_reservations(&library) {
            // The log decides between uploads that begin at once.
            let command = LibraryCommand::Reserve { asset: asset.into(), bytes };
            self.context.submit::<Library>(&command).await.map_err(|error| NodeError {
                retry: error.retry(),
                ..NodeError::new(error.code(), &error)
            })?;
        }
        Ok(permit)
    }

    /// Frees the bytes of an upload that has failed, and whose asset waits for another.
    pub(crate) async fn release_quota(&self, asset: &str) {
        let record = self.library.record(asset).await;
        if record.is_ok_and(|record| self.needs_reservations(&record.scope.library)) {
            // If this fails, the next upload or the asset's expiry frees them.
            let command = LibraryCommand::Reserve { asset: asset.into(), bytes: 0 };
            let _ = self.context.submit::<Library>(&command).await;
        }
    }

    fn needs_reservations(&self, library: &str) -> bool {
        reservations::are_needed(&self.context.log.state(), library)
    }
}
