//! STUN and TURN servers in `Link` headers (RFC 9725 section 4.6).

use axum::http::{HeaderMap, header};
use cluster_http::Error;
use proto::time::LogTime;

use super::exchange::header_value;
use crate::config::{IceServer, IceServers};

impl IceServers {
    /// The configured servers, and the embedded one with a participant's credentials.
    ///
    /// # Errors
    /// A server's URL or credentials are no header value.
    pub fn links(&self, room: &str, identity: &str, now: LogTime) -> Result<HeaderMap, Error> {
        let turn = self.turn.as_ref().map(|turn| turn.issue(room, identity, now));
        let links = self.listed.iter().chain(&turn).flat_map(links);
        links.map(|link| Ok((header::LINK, header_value(&link)?))).collect()
    }
}

/// A STUN or TURN server as `Link` headers (RFC 9725 4.6).
fn links(server: &IceServer) -> impl Iterator<Item = String> {
    let quoted = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"");
    let name = quoted(&server.username);
    let secret = quoted(&server.credential);
    server.urls.iter().map(move |url| {
        let link = format!("<{url}>; rel=\"ice-server\"");
        if name.is_empty() {
            return link;
        }
        let rights = format!("username=\"{name}\"; credential=\"{secret}\"");
        format!("{link}; {rights}; credential-type=\"password\"")
    })
}
