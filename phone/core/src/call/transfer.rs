//! Transfers by REFER (RFC 3515). Nothing cancels one, so the peer goes on with a transfer that we
//! have given up, and may report it during the next.

use std::time::Duration;

use super::{Call, CallEnd, CallOutput, Phase, TransferFailure};
use crate::{
    address::parameter,
    flow::Flow,
    message::{Message, Status},
};

/// Transfers that have timed out, and whose result is still recognised.
const OVERDUE_MAX: usize = 8;
/// Proxies let a call ring for about this long (timer C of RFC 3261).
const RINGS_FOR: Duration = Duration::from_mins(3);

#[derive(Clone, Copy, Debug)]
pub(super) struct Transfer {
    /// The number of its REFER.
    pub(super) sequence: u32,
    pub(super) gives_up_at: Duration,
    /// The peer names that number as the `id` of its reports.
    has_id: bool,
    /// Until when a failure without an `id` counts for it, once it is overdue.
    may_fail_until: Duration,
    /// A failure without an `id` has counted for an earlier transfer, and may have been its own.
    may_have_failed: bool,
}

impl Call {
    /// Asks the peer to call `target` instead (RFC 3515), and hangs up if it has got through.
    pub fn transfer(
        &mut self,
        target: &str,
        headers: &[(String, String)],
        gives_up_at: Duration,
        now: Duration,
    ) {
        if !matches!(self.phase, Phase::Established) || self.transfer.is_some() {
            return self.outputs.push_back(CallOutput::Transferred(Err(TransferFailure::NotNow)));
        }
        let contact = self.dialog.contact.clone();
        let refer =
            self.dialog.request("REFER").with("Contact", &contact).with("Referred-By", &contact);
        self.transfer = Some(Transfer {
            sequence: self.dialog.sequence,
            gives_up_at,
            has_id: false,
            may_fail_until: gives_up_at + RINGS_FOR,
            may_have_failed: false,
        });
        self.send(refer.with("Refer-To", &format!("<{target}>")).with_all(headers), now);
    }

    pub(super) fn on_notify(&mut self, notify: &Message, flow: &Flow, now: Duration) {
        let event = notify.header("Event").unwrap_or_default();
        if !event.to_ascii_lowercase().starts_with("refer") {
            return self.reply(notify, 489, flow, now);
        }
        self.reply(notify, 200, flow, now);

        let id = parameter(event, "id").and_then(|id| id.parse().ok());
        for transfer in self.overdue_transfers.iter_mut().chain(&mut self.transfer) {
            transfer.has_id |= id == Some(transfer.sequence);
        }
        if let Some(result) = reported_result(notify)
            && let Some(sequence) = id.or_else(|| self.unnamed_transfer(result.is_ok(), now))
        {
            if id.is_none()
                && let Some(current) = &mut self.transfer
            {
                // The result may have been its own. It would then take the next one's, and so on.
                current.may_fail_until = now;
                current.may_have_failed = true;
            }
            self.on_transfer_result(sequence, result, now);
        }
    }

    /// The transfer that a result without an `id` is of. Only a dialog's first may lack one
    /// (section 2.4.6), but some peers never send any. A failure then counts for the oldest that
    /// may still ring, and a success for the newest, so that no transfer that gets through is
    /// reported as failed.
    fn unnamed_transfer(&self, is_success: bool, now: Duration) -> Option<u32> {
        let open = self.overdue_transfers.iter().chain(&self.transfer);
        let mut unnamed = open.filter(|transfer| !transfer.has_id);
        let found = if is_success {
            unnamed.next_back()
        } else {
            unnamed.find(|it| now < it.may_fail_until)
        };
        found.or(self.transfer.as_ref()).map(|transfer| transfer.sequence)
    }

    /// Takes the peer's last word on the REFER of this number.
    pub(super) fn on_transfer_result(
        &mut self,
        sequence: u32,
        result: Result<(), TransferFailure>,
        now: Duration,
    ) {
        let is_transferred = result.is_ok();
        let overdue = self.overdue_transfers.iter().position(|it| it.sequence == sequence);
        if let Some(index) = overdue {
            self.overdue_transfers.remove(index);
        } else if self.transfer.take_if(|it| it.sequence == sequence).is_some() {
            self.outputs.push_back(CallOutput::Transferred(result));
        } else {
            return;
        }

        if is_transferred {
            self.close(CallEnd::Transferred, 0, now);
        }
    }

    /// Stops waiting for the result of the current transfer.
    pub(super) fn give_up_transfer(&mut self) {
        let failure = if self.has_ended {
            TransferFailure::CallEnded
        } else if self.transfer.is_some_and(|it| it.may_have_failed && !it.has_id) {
            TransferFailure::Unreported
        } else {
            TransferFailure::TimedOut
        };
        self.leave_transfer_overdue(failure);
    }

    /// Reports the current transfer as failed, although the peer may go on with it.
    pub(super) fn leave_transfer_overdue(&mut self, failure: TransferFailure) {
        let Some(transfer) = self.transfer.take() else { return };
        if self.overdue_transfers.len() == OVERDUE_MAX {
            self.overdue_transfers.remove(0);
        }
        self.overdue_transfers.push(transfer);
        self.outputs.push_back(CallOutput::Transferred(Err(failure)));
    }

    pub(super) fn is_current_transfer(&self, sequence: u32) -> bool {
        self.transfer.is_some_and(|transfer| transfer.sequence == sequence)
    }
}

/// `None`: the transfer goes on.
fn reported_result(notify: &Message) -> Option<Result<(), TransferFailure>> {
    let state = notify.header("Subscription-State").unwrap_or_default().to_ascii_lowercase();
    let status = String::from_utf8_lossy(&notify.body).lines().next().and_then(Status::parse);
    match status.filter(|status| status.code >= 200) {
        Some(status) if status.code < 300 => Some(Ok(())),
        Some(status) => Some(Err(TransferFailure::Refused(status))),
        None => state.starts_with("terminated").then_some(Err(TransferFailure::Unreported)),
    }
}
