//! Hands each message to its call, and answers those of no call without keeping anything.

use std::sync::Arc;

use cluster_http::rate_limit::network_of;
use phone_core::{
    flow::Flow,
    message::{ALLOW, Message},
};

use crate::{
    refusals::Refusal,
    service::{Phone, count_dropped},
};

impl Phone {
    /// Takes a message, and returns whether it belongs to a call or a registration.
    pub(crate) fn dispatch(self: &Arc<Self>, bytes: &[u8], flow: &Flow) -> bool {
        let Ok((message, missing_bytes)) = Message::parse_partly(bytes) else {
            count_dropped("malformed");
            return false;
        };
        if missing_bytes > 0 {
            self.refuse_truncated(&message, flow, missing_bytes);
            return false;
        }

        let named = message.tag(if message.status().is_some() { "From" } else { "To" });
        let is_in_dialog = named.is_some();
        let tag = named.map_or_else(|| self.tag_for(&message), str::to_owned);
        let inbox = self.inboxes.lock().get(&tag).cloned();
        if let Some(inbox) = inbox {
            if inbox.try_send((message, flow.clone())).is_err() {
                count_dropped("inbox");
            }
            return true;
        }

        let status = match message.request_method() {
            None | Some("ACK") => return false,
            Some("INVITE") if !is_in_dialog => return self.on_invite(&message, flow, tag),
            Some("OPTIONS") if !is_in_dialog && self.is_serving() => 200,
            Some("OPTIONS") if !is_in_dialog => 503,
            Some(method) if is_in_dialog || matches!(method, "CANCEL" | "BYE") => 481,
            Some(_) => 405,
        };
        if self.may_respond(flow) {
            self.respond(&message, flow, status, &[("Allow".to_owned(), ALLOW.to_owned())]);
        }
        false
    }

    /// RFC 3261 section 18.3.
    fn refuse_truncated(self: &Arc<Self>, message: &Message, flow: &Flow, missing_bytes: usize) {
        count_dropped("malformed");
        match message.request_method() {
            None | Some("ACK") => {}
            Some("INVITE") if message.tag("To").is_none() => {
                let cause = format!(
                    "the INVITE is {missing_bytes} bytes shorter than its Content-Length says; \
                     switch off the SIP ALG of any router on the way, or use TLS"
                );
                self.refuse_invite(message, flow, Refusal::new(400, "invite", cause));
            }
            Some(_) if self.may_respond(flow) => self.respond(message, flow, 400, &[]),
            Some(_) => {}
        }
    }

    /// Our tag for the call that a request without one begins or cancels. Every node derives the
    /// same, and so the same id of the call.
    fn tag_for(&self, request: &Message) -> String {
        let from = request.tag("From").unwrap_or_default();
        let number = request.sequence().0.to_be_bytes();
        let mac =
            self.secret.mac("sip tag", &[request.call_id().as_bytes(), from.as_bytes(), &number]);
        hex::encode(mac.get(..12).unwrap_or_default())
    }

    /// Counts a response outside any call against the limit of its address.
    pub(crate) fn may_respond(&self, flow: &Flow) -> bool {
        let may = self.attempts.responses.count(network_of(flow.peer.ip()).to_string());
        if !may {
            count_dropped("flood");
        }
        may
    }

    pub(crate) fn respond(
        self: &Arc<Self>,
        request: &Message,
        flow: &Flow,
        status: u16,
        headers: &[(String, String)],
    ) {
        let response = request.response(status, "stateless", flow).with_all(headers);
        self.send(&request.response_flow(flow), response.to_bytes());
    }
}
