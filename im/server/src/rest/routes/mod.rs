//! The table of routes that stand for a frame of the socket.
//!
//! Path and query parameters fill the request fields of the same name; the rest is the body, in
//! proto3 JSON.

mod conversations;
mod document;
mod groups;
mod messages;
mod users;

use cluster_http::endpoint::{Content, Endpoint};
use im_core::wire::pb;
use proto::error::ErrorCode;

use super::ChatCaller;

/// One route.
#[derive(Clone, Copy, Debug)]
pub(super) struct Route {
    /// In capitals.
    pub(super) method: &'static str,
    /// With its parameters in braces.
    pub(super) path: &'static str,
    /// The field of `ClientFrame`, in JSON.
    pub(super) frame: &'static str,
    /// The name of that field's message.
    pub(super) request: &'static str,
    /// A field that the route itself sets to true.
    pub(super) fixed: &'static str,
    response: &'static str,
    summary: &'static str,
    errors: &'static [ErrorCode],
    /// Whether a back end must name a user, in whose name it acts.
    needs_user: bool,
}

/// Every row of the table.
pub(super) fn all() -> impl Iterator<Item = &'static Route> {
    [users::ROUTES, groups::ROUTES, conversations::ROUTES, messages::ROUTES].into_iter().flatten()
}

const fn route<Request: pb::Json, Response: pb::Json>(
    method: &'static str,
    path: &'static str,
    frame: &'static str,
    summary: &'static str,
) -> Route {
    Route {
        method,
        path,
        frame,
        request: Request::NAME,
        fixed: "",
        response: Response::NAME,
        summary,
        errors: &[],
        needs_user: true,
    }
}

impl Route {
    const fn fixed(self, fixed: &'static str) -> Self {
        Self { fixed, ..self }
    }

    /// Also admits a back end on its own.
    const fn anybody(self) -> Self {
        Self { needs_user: false, ..self }
    }

    const fn errors(self, errors: &'static [ErrorCode]) -> Self {
        Self { errors, ..self }
    }

    /// Whether it changes nothing.
    pub(super) const fn is_query(&self) -> bool {
        matches!(self.method.as_bytes(), b"GET")
    }

    pub(super) fn endpoint(&self) -> Endpoint<ChatCaller> {
        let right = if self.needs_user { ChatCaller::USER } else { ChatCaller::TOKEN };
        let mut endpoint = Endpoint::new(self.method, self.path, right, self.summary)
            .names_in_handler()
            .errors(self.errors)
            .returns(Content::Message(self.response))
            .amend(document::amend);

        if matches!(self.method, "POST" | "PUT" | "PATCH") {
            endpoint = endpoint.accepts(Content::Message(self.request));
        }
        if self.is_query() { endpoint } else { endpoint.idempotency_key() }
    }
}

#[cfg(test)]
mod tests {
    use im_core::wire::pb;

    use crate::rest::fields::{Kind, kind};

    #[test]
    fn every_route_asks_with_a_frame_of_the_schema() {
        for route in super::all() {
            let frame = format!(r#"{{"{}":{{}}}}"#, route.frame);
            let frame: pb::ClientFrame = serde_json::from_str(&frame).unwrap();
            assert!(frame.body.is_some(), "{} is no frame", route.frame);
            let names = route.path.split('/').filter_map(|part| part.strip_prefix('{'));
            for name in names.map(|name| name.trim_end_matches('}')) {
                assert!(kind(route.request, name).is_some(), "{}: {name}", route.path);
            }
            let fixed = route.fixed;
            assert!(fixed.is_empty() || kind(route.request, fixed) == Some(Kind::Flag), "{fixed}");
        }
    }
}
