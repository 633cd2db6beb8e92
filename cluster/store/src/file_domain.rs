//! The domain of chat's files. The program names it, so that the store does not depend on chat.

use cluster_log::LogClient;
use futures_util::future::BoxFuture;
use proto::error::NodeError;
use state_machine::{
    Domain,
    chat_files::{FileCommand, FileEvent},
};

/// The domain that applies the commands of chat's files.
pub trait FileDomain: Domain<Command = FileCommand, Event = FileEvent, Reject = NodeError> {}

impl<D: Domain<Command = FileCommand, Event = FileEvent, Reject = NodeError>> FileDomain for D {}

/// The type of [`submit`].
pub(crate) type Submit =
    for<'a> fn(&'a LogClient, &'a FileCommand) -> BoxFuture<'a, Result<(), NodeError>>;

/// Submits a command until it is applied.
pub(crate) fn submit<'a, F: FileDomain>(
    log: &'a LogClient,
    command: &'a FileCommand,
) -> BoxFuture<'a, Result<(), NodeError>> {
    Box::pin(async move {
        log.submit_until_applied::<F>(command).await?;
        Ok(())
    })
}
