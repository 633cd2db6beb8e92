//! Commands that keep their sender's order, and answer with the state right after them.

use std::sync::Arc;

use proto::error::ErrorCode;
use state_machine::{Domain, State};
use tokio::sync::oneshot;

use crate::{
    CommandSender, LogClient, SubmitError,
    client::{finish, proposal_span},
    screening::{HeldCommand, SenderQueues, is_rejection},
};

/// Submits the commands of request handlers, which have no [`crate::Subscription`]. Its clones
/// share the senders' queues.
#[derive(Clone)]
pub struct OrderedSubmitter {
    log: LogClient,
    senders: SenderQueues,
}

impl std::fmt::Debug for OrderedSubmitter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OrderedSubmitter")
    }
}

impl OrderedSubmitter {
    /// A submitter that knows no sender yet.
    #[must_use]
    pub fn new(log: &LogClient) -> Self {
        Self { log: log.clone(), senders: SenderQueues::default() }
    }

    /// Submits a command of `C`, which traces attribute to `D`, and returns the state right after
    /// it. Like [`crate::Submitter::submit_from`], it screens the command if `sender` says so.
    ///
    /// # Errors
    /// The command is rejected, or the log refuses it.
    pub async fn submit<D, C>(
        &self,
        sender: CommandSender,
        command: &C::Command,
    ) -> Result<Arc<State>, SubmitError<D::Reject>>
    where
        D: Domain,
        C: Domain<Output = D::Output, Reject = D::Reject>,
    {
        let command = self.log.encode::<C>(command).map_err(SubmitError::Refused)?;
        let (senders, span) = (self.senders.clone(), proposal_span::<D>());
        let (done, outcome) = oneshot::channel();
        let waiter = Box::new(move |completion, state: Option<&Arc<State>>| {
            let submitted = finish::<D>(span, completion);
            if let Err(SubmitError::Rejected(_)) = submitted {
                senders.note_rejection(sender);
            }
            let _caller_gave_up = done.send(submitted.map(|_| state.cloned()));
        });
        let held = HeldCommand { command, is_rejection: is_rejection::<C>, waiter };
        self.senders.submit(&self.log, sender, held);

        let unknown = || SubmitError::Refused(ErrorCode::OutcomeUnknown.into());
        outcome.await.map_err(|_| unknown())??.ok_or_else(unknown)
    }
}
