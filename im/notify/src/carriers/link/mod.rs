//! The handle of a link, and the tasks behind it. They receive, hand over to a pure core, and send.

mod clock;
mod dial;
mod http;
mod socket;

use std::collections::HashMap;

use platform_runtime::conditions::{Condition, MINUTE};
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;

pub(crate) use self::{
    clock::first_reference,
    dial::{Endpoint, http_client},
    http::spawn_http,
    socket::spawn_socket,
};
use crate::carriers::{
    LinkStatus, Outcome, Report, Submission,
    queue::{self, QUEUE_MAX, Ticket},
    session::ReportId,
};

/// Reports of one link that await their [`Ack`]. The carrier is told to repeat further ones later.
pub const REPORTS_MAX: usize = 1024;

const FAULTS: &str = "stoa_sms_carrier_faults_total";

const CARRIER_DOWN: Condition = Condition::new(
    "carrierDown",
    "Check its address and its credentials.",
    "/docs/chat/sms-carriers.html#if-it-does-not-work",
)
.after(MINUTE);

/// The receipts and inbound texts of an SMPP or CMPP link. It ends when the link is closed.
pub type Reports = mpsc::Receiver<(Report, Ack)>;

/// Makes the carriers' metrics visible before anything has happened.
pub fn register_metrics() {
    metrics::counter!(FAULTS).increment(0);
}

/// The way to one carrier. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Link {
    requests: mpsc::Sender<Request>,
    status: watch::Receiver<LinkStatus>,
    closing: CancellationToken,
}

type Request = (Submission, oneshot::Sender<Outcome>);

impl Link {
    /// Queues a text at once, and gives its outcome. Texts for one number leave in the order of
    /// the calls. Dropping the future does not withdraw the text.
    pub fn submit(&self, submission: Submission) -> impl Future<Output = Outcome> + Send + use<> {
        let (reply, outcome) = oneshot::channel();
        let queued = self.requests.try_send((submission, reply)).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => queue::FULL,
            mpsc::error::TrySendError::Closed(_) => queue::CLOSED,
        });
        async move {
            if let Err(cause) = queued {
                return Outcome::NotSent { cause: cause.to_owned() };
            }
            let lost = |_| Outcome::Unknown { ids: Vec::new(), cause: queue::CLOSED.to_owned() };
            outcome.await.unwrap_or_else(lost)
        }
    }

    /// Its state at this moment.
    #[must_use]
    pub fn status(&self) -> LinkStatus {
        self.status.borrow().clone()
    }

    /// Gives waiting texts back as [`Outcome::NotSent`], lets those under way finish and unbinds,
    /// within about 3 s.
    pub async fn close(&self) {
        self.closing.cancel();
        let mut status = self.status.clone();
        while status.changed().await.is_ok() {}
    }
}

/// The answer that a carrier awaits for a report. Dropping it asks for the report again later.
#[derive(Debug)]
pub struct Ack {
    id: ReportId,
    permit: Option<mpsc::OwnedPermit<(ReportId, bool)>>,
}

impl Ack {
    /// Tells the carrier that the report is stored, or of no use, and must not be repeated.
    pub fn confirm(mut self) {
        self.send(true);
    }

    fn send(&mut self, is_stored: bool) {
        if let Some(permit) = self.permit.take() {
            permit.send((self.id, is_stored));
        }
    }
}

impl Drop for Ack {
    fn drop(&mut self) {
        self.send(false);
    }
}

/// A task's end of its [`Link`].
struct Callers {
    carrier: String,
    requests: mpsc::Receiver<Request>,
    replies: HashMap<Ticket, oneshot::Sender<Outcome>>,
    last_ticket: Ticket,
    status: watch::Sender<LinkStatus>,
    closing: CancellationToken,
    is_closed: bool,
}

impl Drop for Callers {
    fn drop(&mut self) {
        CARRIER_DOWN.clear(&self.carrier);
    }
}

impl Callers {
    fn new(carrier: &str, status: LinkStatus) -> (Link, Self) {
        let (sender, requests) = mpsc::channel(QUEUE_MAX);
        let (status, watcher) = watch::channel(status);
        let closing = CancellationToken::new();
        let link = Link { requests: sender, status: watcher, closing: closing.clone() };
        let (carrier, replies) = (carrier.to_owned(), HashMap::new());
        let callers =
            Self { carrier, requests, replies, last_ticket: 0, status, closing, is_closed: false };
        (link, callers)
    }

    /// The next submission; `None`, once, when the link is to close. Cancel-safe.
    async fn next(&mut self) -> Option<(Ticket, Submission)> {
        if self.is_closed {
            return std::future::pending().await;
        }
        let request = self.closing.run_until_cancelled(self.requests.recv()).await.flatten();
        let Some((submission, reply)) = request else {
            self.is_closed = true;
            self.requests.close();
            while let Ok((_, reply)) = self.requests.try_recv() {
                _ = reply.send(Outcome::NotSent { cause: queue::CLOSED.to_owned() });
            }
            return None;
        };
        self.last_ticket += 1;
        self.replies.insert(self.last_ticket, reply);
        Some((self.last_ticket, submission))
    }

    fn reply(&mut self, ticket: Ticket, outcome: Outcome) {
        if let Some(reply) = self.replies.remove(&ticket) {
            _ = reply.send(outcome);
        }
    }

    /// Publishes the status, and logs it if it has changed.
    fn set_status(&self, status: &LinkStatus) {
        if *self.status.borrow() == *status {
            return;
        }
        let carrier = self.carrier.as_str();
        match status {
            LinkStatus::Connecting => tracing::info!(carrier, "reconnecting to the SMS carrier"),
            LinkStatus::Up => {
                tracing::info!(carrier, "SMS carrier is up");
                CARRIER_DOWN.clear(carrier);
            }
            LinkStatus::Down { cause } => {
                tracing::warn!(carrier, cause, "SMS carrier is down");
                CARRIER_DOWN
                    .raise(carrier, format_args!("The SMS carrier {carrier} is down: {cause}"));
            }
        }
        self.status.send_replace(status.clone());
    }

    fn count_fault(&self, cause: &str) {
        metrics::counter!(FAULTS).increment(1);
        tracing::debug!(carrier = self.carrier, cause, "SMS carrier fault");
    }
}
