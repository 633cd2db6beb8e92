//! A registration at a carrier (RFC 3261 section 10), which is renewed until it is withdrawn.

use std::{collections::VecDeque, time::Duration};

use crate::{
    address::{Uri, parameter},
    call::LocalEnd,
    dialog::Dialog,
    digest::Credentials,
    flow::Flow,
    message::{Message, Status},
    transaction::{Due, Pending},
};

/// What is asked for at first. A lost node's address stays at the carrier for this long.
const EXPIRES_S: u64 = 120;
const EXPIRES_S_MAX: u64 = 86_400;
const RENEW_AFTER_MIN: Duration = Duration::from_secs(5);

/// What a registration asks of its caller.
#[derive(Debug, PartialEq, Eq)]
pub enum RegistrationOutput {
    Transmit(Flow, Vec<u8>),
    Registered,
    /// Nothing follows. The status is 408 if the registrar has not answered.
    Failed(Status),
}

/// One address of record.
#[derive(Debug)]
pub struct Registration {
    dialog: Dialog,
    credentials: Credentials,
    expires_s: u64,
    pending: Option<Pending>,
    renew_at: Option<Duration>,
    outputs: VecDeque<RegistrationOutput>,
}

impl Registration {
    /// Registers `account`, a user at the registrar's host.
    #[must_use]
    pub fn start(
        end: LocalEnd,
        flow: Flow,
        call_id: String,
        account: &Uri,
        credentials: Credentials,
        now: Duration,
    ) -> Self {
        let registrar = Uri { user: String::new(), ..account.clone() }.to_sip();
        let record =
            format!("<{}>", Uri { port: None, transport: None, ..account.clone() }.to_sip());
        let mut registration = Self {
            dialog: Dialog::outgoing(end, flow, call_id, registrar, &record, record.clone()),
            credentials,
            expires_s: EXPIRES_S,
            pending: None,
            renew_at: None,
            outputs: VecDeque::new(),
        };
        registration.register(now);
        registration
    }

    /// Takes our address from the carrier. [`RegistrationOutput::Registered`] confirms that too.
    pub fn withdraw(&mut self, now: Duration) {
        self.expires_s = 0;
        self.register(now);
    }

    /// Takes a message that has our tag.
    pub fn handle_message(&mut self, response: &Message, now: Duration) {
        let Some(status) = response.status().filter(|status| status.code >= 200) else { return };
        let Some(pending) = self.pending.take_if(|it| it.is_answered_by(response)) else { return };
        let seconds =
            |value: Option<&str>| value?.parse::<u64>().ok().filter(|it| *it <= EXPIRES_S_MAX);
        let longer = seconds(response.header("Min-Expires")).filter(|it| *it > self.expires_s);

        if status.code < 300 {
            // The response lists the addresses of all nodes that have registered.
            let own = Uri::in_header(&self.dialog.contact());
            let listed = response.values("Contact").find(|it| Uri::in_header(it) == own);
            let granted = seconds(listed.and_then(|contact| parameter(contact, "expires")));
            let granted = granted.or_else(|| seconds(response.header("Expires")));
            let lasts = Duration::from_secs(granted.unwrap_or(self.expires_s));
            self.renew_at = (self.expires_s > 0).then(|| now + RENEW_AFTER_MIN.max(lasts / 2));
            self.outputs.push_back(RegistrationOutput::Registered);
        } else if let Some(request) =
            self.dialog.authorize(&pending, response, Some(&self.credentials))
        {
            self.send(request, pending.challenges + 1, now);
        } else if let Some(longer) = longer.filter(|_| status.code == 423) {
            self.expires_s = longer;
            self.register(now);
        } else {
            self.outputs.push_back(RegistrationOutput::Failed(status.clone()));
        }
    }

    /// Does what is due.
    pub fn handle_timeout(&mut self, now: Duration) {
        if self.renew_at.is_some_and(|at| at <= now) {
            self.register(now);
        }
        let Some(pending) = &mut self.pending else { return };
        match pending.poll(now) {
            Due::Nothing => {}
            Due::Resend => {
                let again =
                    RegistrationOutput::Transmit(pending.flow.clone(), pending.message.to_bytes());
                self.outputs.push_back(again);
            }
            Due::Timeout => {
                self.pending = None;
                self.outputs.push_back(RegistrationOutput::Failed(Status::new(408)));
            }
        }
    }

    /// When [`Self::handle_timeout`] is due.
    #[must_use]
    pub fn next_timeout(&self) -> Option<Duration> {
        self.pending.as_ref().and_then(Pending::next_timeout).or(self.renew_at)
    }

    /// The next thing to do.
    pub fn poll_output(&mut self) -> Option<RegistrationOutput> {
        self.outputs.pop_front()
    }

    fn register(&mut self, now: Duration) {
        self.renew_at = None;
        let request = self.dialog.request("REGISTER").with("Contact", &self.dialog.contact());
        self.send(request.with("Expires", &self.expires_s.to_string()), 0, now);
    }

    fn send(&mut self, request: Message, challenges: u8, now: Duration) {
        let flow = self.dialog.flow.clone();
        self.outputs.push_back(RegistrationOutput::Transmit(flow.clone(), request.to_bytes()));
        let mut pending = Pending::new(request, flow, now);
        pending.challenges = challenges;
        self.pending = Some(pending);
    }
}
