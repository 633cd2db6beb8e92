//! The look into a bucket that precedes an egress's first image or segment there.

use std::{io, time::Duration};

use platform_log::LogClient;
use proto::{
    egress::{Egress, EgressCommand, Exports, command::EgressAction},
    level::Rule,
};
use state_machine::egress::{Egresses, first_keys_of_series};
use storage_io::Bucket;
use tokio::time::timeout;

/// It outlasts an election, and a node without a majority can still stop.
const APPLIED_WITHIN: Duration = Duration::from_secs(10);

/// A look for older files at the paths of an egress. Any node may repeat it.
pub(crate) struct PathCheck {
    log: LogClient,
    egress: Egress,
}

impl PathCheck {
    pub(crate) fn new(log: &LogClient, egress: &Egress) -> Self {
        Self { log: log.clone(), egress: egress.clone() }
    }

    /// Reports the occupied paths in the bucket of this `name`, and returns the exports with the
    /// paths that the egress may write.
    pub(crate) async fn run(&self, name: &str, bucket: &Bucket) -> io::Result<Exports> {
        let Self { log, egress } = self;
        if !log.level().has(Rule::PathClaims) {
            return Ok(Exports::clone(&egress.spec.exports));
        }

        let mut occupied = Vec::new();
        for key in first_keys_of_series(egress, name) {
            if bucket.len_if_visible(&key).await?.is_some() {
                occupied.push(key);
            }
        }

        let action = EgressAction::PathsChecked { bucket: name.to_owned(), occupied };
        let command = EgressCommand { egress: egress.id.clone(), action };
        let applied = timeout(APPLIED_WITHIN, log.submit_until_applied::<Egresses>(&command));
        let checked = applied.await?.map_err(io::Error::other)?;
        Ok(*checked.ok_or_else(|| io::Error::other("the egress is forgotten"))?.spec.exports)
    }
}
