//! STUN and TURN servers in `Link` headers (RFC 9725 section 4.6).

use std::sync::Arc;

use axum::{
    extract::{Request, State},
    http::{HeaderMap, Method, header},
    middleware::Next,
    response::Response,
};
use cluster_http::{Error, client_address};
use live_core::name_rules::ClientApp;
use percent_encoding::percent_decode_str;
use proto::id::StreamName;
use rooms_signal::streams::StreamClient;
use tokio::time::Instant;

use super::{MediaDirection, authorize, header_value, host::StreamHost};
use crate::config::IceServer;

/// The configured servers, and the embedded one with a participant's credentials.
pub(super) fn headers(
    host: &dyn StreamHost,
    room: &str,
    identity: &str,
) -> Result<HeaderMap, Error> {
    let config = host.config();
    let turn = config.turn.as_ref().map(|turn| turn.issue(room, identity, host.now()));
    let links = config.ice_servers.iter().chain(&turn).flat_map(links);
    links.map(|link| Ok((header::LINK, header_value(&link)?))).collect()
}

/// The same for a client of a live stream, which has no identity.
pub(super) fn anonymous_headers(host: &dyn StreamHost) -> Result<HeaderMap, Error> {
    headers(host, "", &rand::random::<u64>().to_string())
}

/// Adds the servers to an authorised `OPTIONS`, so that a client has them before its offer. This is
/// middleware because the CORS layer answers every `OPTIONS` itself.
pub(crate) async fn on_options(
    State(host): State<Arc<dyn StreamHost>>,
    request: Request,
    next: Next,
) -> Response {
    let is_asked = request.method() == Method::OPTIONS
        && !request.headers().contains_key(header::ACCESS_CONTROL_REQUEST_METHOD);
    let links = is_asked.then(|| authorised_headers(&*host, &request)).flatten();
    let mut response = next.run(request).await;
    if let Some(links) = links {
        response.headers_mut().extend(links);
        response.headers_mut().insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, header::LINK.into());
    }
    response
}

fn authorised_headers(host: &dyn StreamHost, request: &Request) -> Option<HeaderMap> {
    let (endpoint, name) = request.uri().path().trim_matches('/').rsplit_once('/')?;
    let name = percent_decode_str(name).decode_utf8().ok()?;
    let in_room = match endpoint {
        "whip" => Some(MediaDirection::Whip),
        "whep" => Some(MediaDirection::Whep),
        "whep/live" => None,
        _ => return None,
    };
    let (address, query) = (client_address::address(request.extensions()), request.uri().query());
    host.limiter().join(Instant::now(), address).ok()?;
    if let Some(direction) = in_room {
        let shared = host.with_rooms()?;
        let credentials = shared.authenticator.credentials(request.headers(), query);
        let caller = shared.live_api.verify_token_or_key(&credentials).ok()?;
        let (room, identity) = authorize(&caller, direction, &name).ok()?;
        return headers(shared, room.as_str(), identity.as_str()).ok();
    }
    let referer = request.headers().get(header::REFERER).map(|value| value.to_str().unwrap_or(""));
    let app = request.extensions().get().map(|ClientApp(app)| app.as_str());
    let client = StreamClient { app, query: query.unwrap_or_default(), referer, address };
    let playback = host.playback()?;
    playback.admits(&StreamName::from(&*name), &client).then(|| anonymous_headers(host).ok())?
}

/// A STUN or TURN server as `Link` headers (RFC 9725 4.6).
fn links(server: &IceServer) -> impl Iterator<Item = String> {
    let quoted = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"");
    let (name, secret) = (quoted(&server.username), quoted(&server.credential));
    server.urls.iter().map(move |url| {
        let link = format!("<{url}>; rel=\"ice-server\"");
        if name.is_empty() {
            return link;
        }
        let rights = format!("username=\"{name}\"; credential=\"{secret}\"");
        format!("{link}; {rights}; credential-type=\"password\"")
    })
}
