//! One call, from its INVITE until the timers of its last transaction have run out.
//!
//! ```text
//! call          the phase, offer and answer, session timers, transfers
//! dialog        tags, numbers and the route; one for each fork that responds to our INVITE
//! transaction   retransmissions, timeouts, and the second try at another server
//! ```
//!
//! A call that we dial has an *early* dialog for each tag in a provisional response. The first 2xx
//! makes its dialog the call's, and any later one is hung up.
//!
//! Change a call with one `handle_*` method or one action, then drain [`Call::poll_output`].

mod answering;
mod forks;
mod requests;
mod responses;
mod retries;
mod session_timer;
#[cfg(test)]
mod tests;
mod transfer;

use std::{collections::VecDeque, time::Duration};

pub use self::retries::RedirectFilter;
use self::{
    answering::Incoming, forks::Forks, retries::Retries, session_timer::SessionTimer,
    transfer::Transfer,
};
pub use crate::dialog::LocalEnd;
use crate::{
    dialog::Dialog,
    digest::Credentials,
    flow::{Flow, Transport},
    message::{ALLOW, Headers, Message, SDP, Status},
    network::{Arrival, NetworkRequest},
    rtp::Key,
    sdp::{MediaPlan, MediaPolicy, Negotiator, SdpError},
    target::Target,
    transaction::{TransactionEvent, Transactions, is_first_invite},
};

/// The extensions that a peer may require.
const EXTENSIONS: [&str; 2] = ["timer", "100rel"];
/// Routers forget an idle flow after 30 s.
const KEEP_ALIVE_EVERY: Duration = Duration::from_secs(25);
/// Some carriers hang up a transferred call before they report the transfer.
const NOTIFY_AFTER_BYE: Duration = Duration::from_secs(2);
/// A stored BYE must have a higher number than all requests that may follow its making.
const STORED_SEQUENCE_LEAD: u32 = 10_000;

/// What a call asks of its caller, or tells it.
#[derive(Debug, PartialEq, Eq)]
pub enum CallOutput {
    Network(NetworkRequest),
    /// Audio flows by this plan from now on.
    Media(MediaPlan),
    /// The far end of an outgoing call rings.
    Ringing,
    /// Both sides know that it is answered. An outgoing call has the headers of the 2xx.
    Answered(Headers),
    /// [`Call::stored_hang_up`] has changed.
    DialogChanged,
    /// A key that came by INFO.
    Key(Key),
    Transferred(Result<(), TransferFailure>),
    /// It comes once. Transactions may outlast it.
    Ended(CallEnd),
    /// Our BYE was refused, or got no response (408) or no connection (503). The carrier may go on
    /// charging.
    HangUpFailed(Status),
    /// A response was ignored, because the call has too many forks or reliable responses.
    OverLimit,
}

/// Why a call has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CallEnd {
    /// By [`Call::hang_up`].
    Local,
    /// The peer has hung up.
    Bye,
    /// The caller has given up before the answer.
    Cancelled,
    /// The final response to our INVITE.
    Refused(Status),
    /// Our INVITE got no response, or our answer no ACK.
    NoResponse,
    /// Its connection has closed before our answer, or before any response to our INVITE.
    Disconnected,
    /// The session was not refreshed, or the peer no longer knows it.
    Expired,
    /// The peer's answer cannot be used.
    Media(SdpError),
    Transferred,
}

/// Why a call was not transferred.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransferFailure {
    /// The carrier has refused the REFER, or the destination the call.
    Refused(Status),
    TimedOut,
    /// The carrier has stopped reporting without a result, or has not said whose result it is.
    Unreported,
    CallEnded,
    /// The call is not answered, or another transfer is under way.
    NotNow,
}

/// Why an INVITE begins no call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InviteRefusal {
    pub status: u16,
    /// For the response.
    pub headers: Headers,
    /// For the operator.
    pub cause: String,
}

/// The first INVITE of an outgoing call.
#[derive(Clone, Debug)]
pub struct Invitation {
    pub call_id: String,
    pub uri: String,
    /// The values of the headers, without tags.
    pub from: String,
    pub to: String,
    pub headers: Headers,
    pub credentials: Option<Credentials>,
}

#[derive(Debug)]
enum Phase {
    /// The peer's INVITE has no final response.
    Incoming(Box<Incoming>),
    /// Ours has none.
    Outgoing,
    /// Our 2xx awaits its ACK, before which we may send no BYE.
    Answering,
    Established,
    /// It was refused, or a BYE was sent or received.
    Closed,
}

/// A call.
#[derive(Debug)]
pub struct Call {
    transactions: Transactions,
    dialog: Dialog,
    forks: Forks,
    phase: Phase,
    has_ended: bool,
    negotiator: Negotiator,
    /// Our last response had an offer, which the ACK or the PRACK answers.
    awaits_answer: bool,
    retries: Retries,
    timer: Option<SessionTimer>,
    /// The largest `Min-SE` of the dialog, which each of our refreshes names (RFC 4028, 7.4).
    least_interval: Option<Duration>,
    transfer: Option<Transfer>,
    /// Those that have timed out without a result, the oldest first.
    overdue_transfers: Vec<Transfer>,
    bye_headers: Headers,
    keep_alive_at: Option<Duration>,
    outputs: VecDeque<CallOutput>,
}

impl Call {
    fn new(end: LocalEnd, dialog: Dialog, phase: Phase, negotiator: Negotiator) -> Self {
        Self {
            transactions: Transactions::new(end),
            dialog,
            forks: Forks::default(),
            phase,
            has_ended: false,
            negotiator,
            awaits_answer: false,
            retries: Retries::default(),
            timer: None,
            least_interval: None,
            transfer: None,
            overdue_transfers: Vec::new(),
            bye_headers: Vec::new(),
            keep_alive_at: None,
            outputs: VecDeque::new(),
        }
    }

    /// Takes a peer's INVITE, and says that it is being tried.
    ///
    /// # Errors
    /// It asks for what we do not have, or its offer cannot be used.
    pub fn incoming(
        end: LocalEnd,
        mut negotiator: Negotiator,
        invite: &Message,
        flow: &Flow,
        now: Duration,
    ) -> Result<Self, InviteRefusal> {
        requests::check_extensions(invite)?;
        if let Some(offer) = invite.sdp() {
            negotiator.answer(offer).map_err(requests::refusal_of)?;
        }

        let dialog = Dialog::incoming(&end, flow, invite);
        let phase = Phase::Incoming(Box::new(Incoming::new(invite, flow)));
        let mut call = Self::new(end, dialog, phase, negotiator);
        call.reply(invite, 100, flow, now);
        Ok(call)
    }

    /// Sends an INVITE. `spares` are the carrier's other servers, which are tried after `flow`.
    #[must_use]
    pub fn outgoing(
        end: LocalEnd,
        mut negotiator: Negotiator,
        invitation: Invitation,
        flow: Flow,
        spares: &[Flow],
        now: Duration,
    ) -> Self {
        let Invitation { call_id, uri, from, to, headers, credentials } = invitation;
        let offer = negotiator.offer();
        let dialog = Dialog::outgoing(&end, flow.clone(), call_id, uri, &from, to);
        let mut call =
            Self::new(end, dialog, Phase::Outgoing, negotiator).with_credentials(credentials);
        call.retries.is_dialled = true;
        spares.iter().for_each(|spare| call.transactions.add_carrier(spare));
        call.transactions.keep_confidential(&headers);

        let invite = call.dialog.request("INVITE");
        let invite = call.with_capabilities(invite).with_all(&headers).with_body(SDP, offer);
        call.transactions.send(invite, Target::of_flows(spares.to_vec()).preferring(flow), now);
        call
    }

    /// Takes a message that has our tag, a repetition or a CANCEL of the first INVITE, or other
    /// news of the network.
    ///
    /// An answered call outlasts its connection, since its audio needs none. So does one that the
    /// carrier is dialling, which connects again for its response (RFC 3261 section 18.2.2).
    pub fn handle_arrival(&mut self, arrival: &Arrival, now: Duration) {
        match arrival {
            Arrival::Message(message, _) if message.call_id() != self.dialog.call_id => return,
            Arrival::Disconnect(flow)
                if matches!(self.phase, Phase::Incoming(_)) && *flow == self.dialog.flow =>
            {
                return self.close(CallEnd::Disconnected, 503, now);
            }
            _ => {}
        }

        let cancellation = self.transactions.cancellation();
        self.transactions.handle_arrival(arrival, now);
        self.drain_events(now);
        self.report_new_attempt(cancellation.as_ref());
    }

    /// Does what is due.
    pub fn handle_timeout(&mut self, now: Duration) {
        let cancellation = self.transactions.cancellation();
        self.transactions.handle_timeout(now);
        self.drain_events(now);
        self.report_new_attempt(cancellation.as_ref());

        if self.transfer.is_some_and(|transfer| transfer.gives_up_at <= now) {
            self.give_up_transfer();
        }
        self.check_session_timer(now);
        if self.keep_alive_at.is_some_and(|at| at <= now) {
            self.keep_alive(now);
        }
    }

    /// Goes on under a narrower policy, or ends if what was agreed does not meet it.
    pub fn narrow(&mut self, policy: MediaPolicy, now: Duration) {
        if let Err(error) = self.negotiator.narrow(policy) {
            self.close(CallEnd::Media(error), 488, now);
        }
    }

    /// Ends the call in any phase. One that has not been answered yet is refused with `status`.
    pub fn hang_up(&mut self, status: u16, headers: Headers, now: Duration) {
        if !self.has_ended {
            self.bye_headers = headers;
            self.close(CallEnd::Local, status, now);
        }
    }

    /// The next thing to do. Messages come last, so that the audio is ready before the peer learns
    /// of it, and no early key is lost.
    pub fn poll_output(&mut self) -> Option<CallOutput> {
        self.outputs
            .pop_front()
            .or_else(|| self.transactions.poll_network().map(CallOutput::Network))
    }

    /// When [`Self::handle_timeout`] is due. `None` after the end: nothing is left of the call.
    #[must_use]
    pub fn next_timeout(&self) -> Option<Duration> {
        let transfer = self.transfer.map(|transfer| transfer.gives_up_at);
        let session = self.timer.map(SessionTimer::next_timeout);
        [self.transactions.next_timeout(), transfer, session, self.keep_alive_at]
            .into_iter()
            .flatten()
            .min()
    }

    /// Whether it has ended, and awaits nothing. Until its last timeout, it still answers what the
    /// peer repeats.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        self.has_ended && !self.transactions.is_waiting() && self.transfer.is_none()
    }

    /// A message that ends the call as it is now, even if another node sends it much later.
    #[must_use]
    pub fn stored_hang_up(&self) -> Option<(Flow, Vec<u8>)> {
        let end = self.transactions.end();
        let (flow, message) = match &self.phase {
            Phase::Incoming(incoming) => {
                let Incoming { invite, flow, .. } = &**incoming;
                (invite.reconnecting_response_flow(flow), invite.response(503, &end.tag, flow))
            }
            Phase::Outgoing => self.transactions.cancellation()?,
            Phase::Answering | Phase::Established => {
                let number = self.dialog.sequence + STORED_SEQUENCE_LEAD;
                let bye = self.dialog.numbered_request("BYE", number);
                let flow = self.next_hop(&bye)?;
                let bye = bye.with_via(flow.transport, end.address, &format!("{}.lost", end.tag));
                (flow, bye)
            }
            Phase::Closed => return None,
        };
        Some((flow, message.to_bytes()))
    }

    /// Where a request of the dialog goes first, as far as that is known without the resolver.
    fn next_hop(&self, request: &Message) -> Option<Flow> {
        self.dialog.target().destinations(request, &[], self.transactions.end().guard).pop_front()
    }

    fn drain_events(&mut self, now: Duration) {
        while let Some(event) = self.transactions.poll_event() {
            match event {
                TransactionEvent::Request(request, flow) => self.on_request(&request, &flow, now),
                TransactionEvent::Acknowledged(ack) => self.on_ack(&ack, now),
                TransactionEvent::Unacknowledged => self.on_unacknowledged(now),
                TransactionEvent::Response(sent, response) => {
                    self.on_response(&sent, &response, now);
                }
                TransactionEvent::Failed(request, failure) => {
                    self.on_failed(&request, failure, now);
                }
            }
        }
    }

    /// Each attempt of our first INVITE needs its own CANCEL.
    fn report_new_attempt(&mut self, before: Option<&(Flow, Message)>) {
        if self.transactions.cancellation().is_some_and(|present| Some(&present) != before) {
            self.outputs.push_back(CallOutput::DialogChanged);
        }
    }

    fn keep_alive(&mut self, now: Duration) {
        self.keep_alive_at = Some(now + KEEP_ALIVE_EVERY);
        self.transactions.keep_alive(&self.dialog.flow);

        // The peer's requests may come from the route, and not from the first hop.
        let hop = self.next_hop(&self.dialog.numbered_request("OPTIONS", 0));
        let is_other =
            |hop: &Flow| hop.transport == Transport::Udp && hop.peer != self.dialog.flow.peer;
        if let Some(hop) = hop.filter(is_other) {
            self.transactions.keep_alive(&hop);
        }
    }

    /// Reports the end, and tells the peer as soon as the phase allows it.
    fn close(&mut self, end: CallEnd, status: u16, now: Duration) {
        match self.phase {
            Phase::Incoming(_) => self.refuse_invite(status, now),
            Phase::Outgoing => {
                self.phase = Phase::Closed;
                self.transactions.abandon(is_first_invite, now);
            }
            Phase::Established => self.bye(now),
            Phase::Answering | Phase::Closed => {}
        }
        self.report_end(end, now);
    }

    fn report_end(&mut self, end: CallEnd, now: Duration) {
        if !std::mem::replace(&mut self.has_ended, true) {
            self.timer = None;
            self.keep_alive_at = None;
            if let Some(transfer) = &mut self.transfer {
                transfer.gives_up_at = transfer.gives_up_at.min(now + NOTIFY_AFTER_BYE);
            }
            self.outputs.push_back(CallOutput::Ended(end));
        }
    }

    fn establish(&mut self, headers: Headers, now: Duration) {
        self.phase = Phase::Established;
        if self.has_ended {
            return self.bye(now);
        }
        self.keep_alive_at = Some(now + KEEP_ALIVE_EVERY);
        self.outputs.extend([CallOutput::Answered(headers), CallOutput::DialogChanged]);
    }

    fn bye(&mut self, now: Duration) {
        self.phase = Phase::Closed;
        let bye = self.dialog.request("BYE").with_all(&self.bye_headers);
        self.send(bye, now);
    }

    fn announce_media(&mut self) {
        if let Some(plan) = self.negotiator.plan().filter(|_| !self.has_ended) {
            self.outputs.push_back(CallOutput::Media(plan.clone()));
        }
    }

    fn with_capabilities(&self, message: Message) -> Message {
        // A refresh has no use for provisional responses.
        let is_refresh = message.status().is_none() && !is_first_invite(&message);
        let supported = if is_refresh { "timer".to_owned() } else { EXTENSIONS.join(", ") };
        message
            .with("Contact", &self.dialog.contact)
            .with("Allow", ALLOW)
            .with("Supported", &supported)
    }

    /// Sends a request of the call's dialog.
    fn send(&mut self, request: Message, now: Duration) {
        self.transactions.send(request, self.dialog.target(), now);
    }
}
