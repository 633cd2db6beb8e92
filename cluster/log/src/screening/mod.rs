//! Screening: a command is rehearsed on this node's state, and does not enter the log if its domain
//! rejects it. So the rules of size and permission exist once, in `apply`.
//!
//! This node may lag, and earlier commands of the same sender may be on their way. A rejection
//! therefore counts only if it is repeated after the node has caught up with both.

mod senders;
#[cfg(test)]
mod tests;

use std::{
    any::Any,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};

use proto::error::{ErrorCode, NodeError};
use state_machine::{Domain, endings::Provenance};

pub use self::senders::{CommandSender, Screening};
pub(crate) use self::senders::{HeldCommand, SenderQueues};
use crate::{
    LogClient, Submitted,
    client::{finish, proposal_span},
    dispatch::Completion,
};

/// A longer command is screened whatever its sender. Ordinary messages are shorter, and are applied
/// only once.
const UNSCREENED_BYTES_MAX: usize = 2 << 10;

/// Tells whether the result of a command, with its type erased, is a rejection.
pub(crate) type RejectionTest = fn(&(dyn Any + Send)) -> bool;

/// The [`RejectionTest`] of a domain.
pub(crate) fn is_rejection<D: Domain>(result: &(dyn Any + Send)) -> bool {
    result.downcast_ref::<Result<D::Output, D::Reject>>().is_some_and(Result::is_err)
}

impl LogClient {
    /// As [`Self::submit`], for a client's request: a command that its domain rejects does not
    /// enter the log. Commands that are submitted meanwhile may pass it.
    ///
    /// # Errors
    /// [`crate::SubmitError`].
    pub async fn submit_screened<D: Domain>(&self, command: &D::Command) -> Submitted<D> {
        self.submit_screened_above::<D>(0, &Provenance::default(), command).await
    }

    /// As [`Self::submit_screened`] and [`Self::submit_for`].
    ///
    /// # Errors
    /// [`crate::SubmitError`].
    pub async fn submit_screened_for<D: Domain>(
        &self,
        provenance: &Provenance,
        command: &D::Command,
    ) -> Submitted<D> {
        self.submit_screened_above::<D>(0, provenance, command).await
    }

    /// As [`Self::submit_screened`] for a large command, and as [`Self::submit`] for a small one.
    ///
    /// # Errors
    /// [`crate::SubmitError`].
    pub async fn submit_screened_if_large<D: Domain>(&self, command: &D::Command) -> Submitted<D> {
        self.submit_screened_above::<D>(UNSCREENED_BYTES_MAX, &Provenance::default(), command).await
    }

    async fn submit_screened_above<D: Domain>(
        &self,
        bytes: usize,
        provenance: &Provenance,
        command: &D::Command,
    ) -> Submitted<D> {
        let span = proposal_span::<D>();
        let command = self.wrap(provenance, self.encode::<D>(command));
        if let Ok(command) = &command
            && command.len() > bytes
            && let Some(refusal) = self.screen(command, is_rejection::<D>, &mut None).await
        {
            return finish::<D>(span, refusal);
        }
        finish::<D>(span, self.submit_encoded(command).await)
    }

    /// The refusal of a command, or `None` if it is to be proposed. `caught_up` is the outcome of
    /// catching up since the command arrived, if that was done.
    async fn screen(
        &self,
        command: &[u8],
        is_rejection: RejectionTest,
        caught_up: &mut Option<Result<(), NodeError>>,
    ) -> Option<Completion> {
        loop {
            let refusal = self.rehearse(command, is_rejection).await?;
            match caught_up {
                None => *caught_up = Some(self.catch_up().await),
                Some(Err(error)) => return Some(Err(error.clone())),
                Some(Ok(())) => {
                    metrics::counter!("stoa_log_commands_screened_out_total").increment(1);
                    return Some(refusal);
                }
            }
        }
    }

    /// A command that panics is refused too, as an internal error of the read.
    async fn rehearse(&self, command: &[u8], is_rejection: RejectionTest) -> Option<Completion> {
        // It waits for its turn: nobody repeats a session's command that too many reads refused.
        let Ok(permit) = Arc::clone(&self.0.reads).acquire_owned().await else {
            return Some(Err(ErrorCode::Internal.into()));
        };

        let log = self.clone();
        let command = command.to_vec();
        let result = self.read_with(permit, move |rows| {
            state_machine::rehearse(
                log.domains(),
                log.state(),
                rows,
                log.log_time(),
                log.level(),
                &command,
            )
        });
        match result.await {
            Ok(result) => result.filter(|result| is_rejection(&**result)).map(Ok),
            Err(error) => Some(Err(error)),
        }
    }

    async fn catch_up(&self) -> Result<(), NodeError> {
        self.0.dispatcher.until_settled().await;
        self.linearizable().await
    }

    /// Refuses a command that panics. It runs on the caller's thread, to keep the order of
    /// commands.
    pub(crate) fn check_for_panic(&self, command: &[u8]) -> Result<(), NodeError> {
        let rehearsed = catch_unwind(AssertUnwindSafe(|| {
            self.view(&mut |rows| {
                drop(state_machine::rehearse(
                    self.domains(),
                    self.state(),
                    rows,
                    self.log_time(),
                    self.level(),
                    command,
                ));
            })
        }));
        rehearsed.unwrap_or_else(|_| {
            // No finding: only a bug can cause it, and the request fails.
            tracing::error!(domain = command.first(), "a command panics and was not proposed");
            Err(ErrorCode::Internal.into())
        })
    }
}
