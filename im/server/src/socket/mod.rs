//! Chat WebSocket endpoint `/im/v1/ws`: upgrade, authentication by the first frame, session.

use axum::{
    Router,
    extract::{
        Request, State,
        ws::{WebSocketUpgrade, rejection::WebSocketUpgradeRejection},
    },
    response::{IntoResponse as _, Response},
    routing::get,
};
use cluster_http::Provenance;

mod connect;
mod frame_socket;
mod guest;
mod session;

use cluster_http::{
    Error,
    client_address::address,
    endpoint::{Anonymous, Endpoint},
};
use im_core::{
    token::{Bearer, User},
    wire::Codec,
};
use proto::error::ErrorCode;
use serde_json::{Value, json};

use super::chat::Chat;

/// Bytes read from a socket at once: one buffer a socket, and most sockets are idle.
const READ_BYTES: usize = 2 * 1024;
/// Bytes gathered before they are written: none, frames leave in batches as they are.
const WRITE_BYTES: usize = 0;
/// Largest message that is written, in bytes: a page of the largest messages.
const WRITE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// It is served apart from the REST API, by [`router`].
pub(crate) const OPEN: Endpoint<Anonymous> = Endpoint::get(
    "/im/v1/ws",
    Anonymous::proof_in_handler("a user's or a guest's token, here or in the first frame"),
    "Opens chat's WebSocket, with the subprotocol stoa.im.v1.pb or stoa.im.v1.json.",
)
.names_in_handler()
.query(&["access_token"])
.errors(&[ErrorCode::UnsupportedRequest])
.amend(|_, operation| {
    if let Some(Value::Object(responses)) = operation.get_mut("responses") {
        responses.remove("2XX");
        let upgraded = json!({ "description": "The connection is a WebSocket now." });
        responses.insert("101".to_owned(), upgraded);
    }
});

/// The route of the socket.
pub fn router(chat: Chat) -> Router {
    Router::new().route(OPEN.operation.path, get(open)).with_state(chat)
}

async fn open(
    State(chat): State<Chat>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
    request: Request,
) -> Response {
    let Ok(upgrade) = upgrade else {
        return Error::Malformed("this endpoint needs a WebSocket upgrade").into_response();
    };
    let (parts, _) = request.into_parts();
    let address = address(&parts.extensions);
    let let_in = || {
        let shared = &chat.shared;
        shared.limiter.join(tokio::time::Instant::now(), address)?;
        if shared.draining() {
            return Err(Error::Draining);
        }
        let credentials = shared.authenticator.credentials(&parts.headers, parts.uri.query());
        let user = credentials.token().map(|token| authenticate(&chat, token)).transpose()?;
        Ok((user, shared.limiter.socket()?))
    };
    let (user, permit) = match let_in() {
        Ok(let_in) => let_in,
        Err(error) => {
            metrics::counter!("stoa_im_sockets_refused_total").increment(1);
            return error.into_response();
        }
    };
    let upgrade = tuned(upgrade, chat.limits.get().frame_bytes_max);
    let upgrade = upgrade.protocols(Codec::ALL.map(Codec::subprotocol));
    let names_protocol = upgrade.requested_protocols().next().is_some();
    let selected = upgrade.selected_protocol().and_then(|name| name.to_str().ok());
    let codec = match selected.and_then(Codec::from_subprotocol) {
        Some(codec) => codec,
        // A client that requests no subprotocol, such as a command-line tool, gets JSON.
        None if !names_protocol => Codec::Json,
        None => return Error::Unsupported("no supported subprotocol was offered").into_response(),
    };
    upgrade.on_upgrade(move |socket| {
        connect::enter(chat, frame_socket::FrameSocket::new(socket, codec), user, address, permit)
    })
}

/// A WebSocket as chat has it: small buffers, and no frame beyond the limit. Public for the example
/// `echo`, by which others' conformance suites judge it.
pub fn tuned(upgrade: WebSocketUpgrade, frame_bytes_max: usize) -> WebSocketUpgrade {
    upgrade
        .max_message_size(frame_bytes_max)
        .max_frame_size(frame_bytes_max)
        .read_buffer_size(READ_BYTES)
        .write_buffer_size(WRITE_BYTES)
        .max_write_buffer_size(WRITE_BYTES_MAX)
}

/// The authenticated client.
enum Principal {
    User(User, Provenance),
    Guest(Box<guest::Guest>),
}

fn authenticate(chat: &Chat, token: &str) -> Result<Principal, Error> {
    match guest::Guest::read(chat, token) {
        Some(guest) => guest.map(Box::new).map(Principal::Guest),
        None => user_of(chat, token).map(|(user, provenance)| Principal::User(user, provenance)),
    }
}

/// The user of a token, and its makers. Back ends have no sockets: they use the REST API.
fn user_of(chat: &Chat, token: &str) -> Result<(User, Provenance), Error> {
    let (bearer, origin) = chat.verify(token)?;
    match bearer {
        Bearer::User(user) => Ok((user, origin.provenance)),
        Bearer::Backend(_) => Err(Error::GrantMissing("im")),
    }
}
