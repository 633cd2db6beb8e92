//! Why another server has not answered, in one line that says what to change.
//!
//! The layers of an HTTP client say little ("error sending request") or repeat each other. The
//! innermost one knows what happened, and tells it only as text.

use std::{error::Error, iter};

/// A part of a cause's text, and what to do about it. The first that matches counts.
const REMEDIES: [(&str, &str); 11] = [
    ("UnknownIssuer", "if its authority is a private one, add that to the file in SSL_CERT_FILE"),
    ("CaUsedAsEndEntity", "give the server a certificate that is not itself an authority"),
    ("not valid for name", "use a name that its certificate has"),
    ("certificate expired", "renew its certificate, or correct this machine's clock"),
    ("not valid yet", "correct this machine's clock"),
    ("corrupt message", "it does not seem to speak TLS, so check the scheme and the port"),
    ("invalid HTTP version", "it does not seem to speak plain HTTP, so check the scheme"),
    ("failed to lookup address", "check the host's name, and this machine's DNS"),
    ("Connection refused", "check the host and the port, and that the server runs"),
    ("timed out", "check that the server runs, and that no firewall is in the way"),
    ("deadline has elapsed", "check that the server runs, and that no firewall is in the way"),
];

/// The innermost cause of a failure to reach a server, and its remedy if one is known.
#[must_use]
pub fn explain(error: &(dyn Error + 'static)) -> String {
    let causes = iter::successors(Some(error), |&error| error.source());
    let cause = causes.last().map(ToString::to_string).unwrap_or_default();
    match REMEDIES.iter().find(|(sign, _)| cause.contains(*sign)) {
        Some((_, remedy)) => format!("{cause}; {remedy}"),
        None => cause,
    }
}

/// [`explain`] for a request, without its URL, which may hold a secret.
#[must_use]
pub fn root_cause(error: reqwest::Error) -> String {
    explain(&error.without_url())
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncReadExt as _, AsyncWriteExt as _},
        net::{TcpListener, TcpSocket},
    };

    use super::root_cause;
    use crate::client_builder;

    async fn failure_of(url: String) -> String {
        let client = client_builder().no_proxy().build().unwrap();
        root_cause(client.get(url).send().await.unwrap_err())
    }

    #[tokio::test]
    async fn a_closed_port_is_told_once_with_its_remedy_and_without_the_url() {
        let closed = TcpSocket::new_v4().unwrap();
        closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();

        let line = failure_of(format!("http://{}/secret", closed.local_addr().unwrap())).await;
        assert!(line.starts_with("Connection refused") && !line.contains("secret"), "{line}");
        assert!(line.ends_with("check the host and the port, and that the server runs"), "{line}");
    }

    #[tokio::test]
    async fn a_plain_server_behind_an_https_url_points_at_the_scheme() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}/", listener.local_addr().unwrap());
        tokio::spawn(async move {
            let (mut socket, _) = listener.accept().await.unwrap();
            socket.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await.unwrap();
            let _ = socket.read_to_end(&mut Vec::new()).await;
        });

        let line = failure_of(url).await;
        assert!(line.ends_with("check the scheme and the port"), "{line}");
    }
}
