//! What the requests of one dialog share (RFC 3261 section 12).

use std::net::SocketAddr;

use crate::{
    address::{Uri, uri_text},
    digest::{self, Credentials},
    flow::{AddressGuard, Flow, Listener, Transport},
    message::Message,
    transaction::{CHALLENGES_MAX, Pending},
};

/// Our end of a dialog.
#[derive(Clone, Debug)]
pub struct LocalEnd {
    /// Where peers reach our listener of the dialog's transport.
    pub address: SocketAddr,
    /// Nobody but the peer may know it: with it, a request can end the call.
    pub tag: String,
    pub guard: AddressGuard,
}

#[derive(Clone, Debug)]
pub(crate) struct Dialog {
    pub(crate) end: LocalEnd,
    pub(crate) call_id: String,
    /// The values of `From` and `To` in our requests.
    local: String,
    pub(crate) remote: String,
    /// The URI of our requests.
    target: String,
    routes: Vec<String>,
    /// By which the dialog began, or by which the peer's last request came.
    pub(crate) flow: Flow,
    /// The peer has named a `Contact`. Until then, requests go by `flow`.
    has_contact: bool,
    contact_user: String,
    pub(crate) sequence: u32,
    branches: u32,
}

impl Dialog {
    /// One that we begin. `from` and `to` are values of headers, without tags.
    pub(crate) fn outgoing(
        end: LocalEnd,
        flow: Flow,
        call_id: String,
        target: String,
        from: &str,
        to: String,
    ) -> Self {
        Self {
            local: format!("{from};tag={}", end.tag),
            contact_user: Uri::in_header(from).map(|uri| uri.user).unwrap_or_default(),
            end,
            call_id,
            remote: to,
            target,
            routes: Vec::new(),
            flow,
            has_contact: false,
            sequence: 0,
            branches: 0,
        }
    }

    /// One that a peer's INVITE begins.
    pub(crate) fn incoming(end: LocalEnd, flow: Flow, invite: &Message) -> Self {
        let from = invite.header("From").unwrap_or_default();
        let to = invite.header("To").unwrap_or_default();
        let call_id = invite.call_id().to_owned();
        let mut dialog = Self::outgoing(end, flow, call_id, uri_text(from).into(), to, from.into());
        dialog.routes = invite.values("Record-Route").map(str::to_owned).collect();
        dialog.follow_contact(invite);
        dialog
    }

    /// Takes the peer's side from a 2xx to our first INVITE.
    pub(crate) fn confirm(&mut self, response: &Message) {
        response.header("To").unwrap_or_default().clone_into(&mut self.remote);
        self.routes = response.values("Record-Route").map(str::to_owned).collect();
        self.routes.reverse();
        self.follow_contact(response);
    }

    /// A copy whose transactions have other ids than this one's.
    pub(crate) fn fork(&self, name: &str) -> Self {
        let mut fork = self.clone();
        fork.end.tag = format!("{}.{name}", self.end.tag);
        fork.branches = 0;
        fork
    }

    pub(crate) fn follow_contact(&mut self, message: &Message) {
        let contact = message.values("Contact").next().map(uri_text);
        if let Some(uri) = contact.filter(|uri| !uri.is_empty() && !uri.contains(' ')) {
            uri.clone_into(&mut self.target);
            self.has_contact = true;
        }
    }

    /// The value of our `Contact`.
    pub(crate) fn contact(&self) -> String {
        let uri = Uri {
            user: self.contact_user.clone(),
            host: self.end.address.ip().to_string(),
            port: Some(self.end.address.port()),
            transport: Some(self.flow.transport),
        };
        format!("<{}>", uri.to_sip())
    }

    /// The next request.
    pub(crate) fn request(&mut self, method: &str) -> Message {
        self.sequence += 1;
        self.numbered_request(method, self.sequence)
    }

    pub(crate) fn numbered_request(&mut self, method: &str, number: u32) -> Message {
        let via = self.next_via();
        let request =
            Message::request(method, &self.target).with("Via", &via).with("Max-Forwards", "70");
        let request =
            self.routes.iter().fold(request, |request, route| request.with("Route", route));
        request
            .with("From", &self.local)
            .with("To", &self.remote)
            .with("Call-ID", &self.call_id)
            .with("CSeq", &format!("{number} {method}"))
    }

    /// The next form of a request that was challenged, if credentials can help.
    pub(crate) fn authorize(
        &mut self,
        refused: &Pending,
        response: &Message,
        credentials: Option<&Credentials>,
    ) -> Option<Message> {
        let credentials = credentials.filter(|_| refused.challenges < CHALLENGES_MAX)?;
        let cnonce = format!("{}{}", self.end.tag, self.branches);
        let mut request = digest::authorize(&refused.message, response, credentials, &cnonce)?;
        self.sequence += 1;
        request.set("CSeq", format!("{} {}", self.sequence, refused.message.sequence().1));
        request.set("Via", self.next_via());
        Some(request)
    }

    fn next_via(&mut self) -> String {
        self.branches += 1;
        let LocalEnd { address, tag, .. } = &self.end;
        let transport = self.flow.transport.name();
        format!("SIP/2.0/{transport} {address};rport;branch=z9hG4bK{tag}.{}", self.branches)
    }

    /// Where requests go: to the first route, or else to the peer's `Contact`. If that is a host
    /// name, or an address that the guard refuses, as one behind NAT, they go the way that the
    /// dialog came. A connection is used for as long as it lasts.
    pub(crate) fn next_hop(&self) -> Flow {
        let flow = self.flow.clone();
        let first = self.routes.first().map_or(self.target.as_str(), |route| uri_text(route));
        let Some(uri) = Uri::parse(first).filter(|_| self.has_contact) else { return flow };
        let port = uri.port.unwrap_or_else(|| flow.transport.default_port());
        let is_same_transport = uri.transport.unwrap_or(Transport::Udp) == flow.transport;
        let allowed = uri.ip().filter(|ip| self.end.guard.allows(*ip) && is_same_transport);

        match (flow.transport, allowed) {
            (Transport::Udp, Some(ip)) => Flow { peer: SocketAddr::new(ip, port), ..flow },
            (Transport::Udp, None) => flow,
            _ if flow.listener.is_some() => flow,
            (_, allowed) => {
                let address = SocketAddr::new(allowed.unwrap_or_else(|| flow.peer.ip()), port);
                Flow { listener: Some(Listener { address, host: uri.host }), ..flow }
            }
        }
    }
}
