//! The plain HTTP port: answers to HTTP-01 challenges, and redirects of everything else.

use std::{future::ready, time::Duration};

use cluster_log::LogClient;
use hyper::{
    Request, Response, StatusCode, header,
    http::{self, uri::Authority},
    server::conn::http1,
    service::service_fn,
};
use hyper_util::rt::TokioIo;
use platform_runtime::{descriptors, spawn};
use tokio::{
    net::{TcpListener, TcpStream},
    task::JoinSet,
    time::timeout,
};

use crate::{challenges, config::https_origin, resolver::refused};

const CHALLENGE_PATH: &str = "/.well-known/acme-challenge/";
const CONNECTIONS_MAX: usize = 4_096;
const HEAD_BYTES_MAX: usize = 32 * 1024;
/// The life of a connection, which carries one request.
const ANSWERED_WITHIN: Duration = Duration::from_secs(10);

pub(crate) async fn serve(listener: TcpListener, https_port: u16, log: LogClient) {
    let mut tasks = JoinSet::new();
    loop {
        let (socket, _) = descriptors::accept(&listener, "HTTP").await;
        while tasks.try_join_next().is_some() {}
        if tasks.len() < CONNECTIONS_MAX {
            tasks.spawn(spawn::boxed(serve_connection(socket, https_port, log.clone())));
        } else {
            refused("capacity").increment(1);
        }
    }
}

async fn serve_connection(socket: TcpStream, https_port: u16, log: LogClient) {
    let service = service_fn(move |request| ready(respond(&request, https_port, &log)));
    let connection = http1::Builder::new()
        .keep_alive(false)
        .max_buf_size(HEAD_BYTES_MAX)
        .serve_connection(TokioIo::new(socket), service);
    // A failure concerns only this client.
    let _ = timeout(ANSWERED_WITHIN, connection).await;
}

fn respond<B>(request: &Request<B>, port: u16, log: &LogClient) -> http::Result<Response<String>> {
    let response = Response::builder();
    if let Some(token) = request.uri().path().strip_prefix(CHALLENGE_PATH) {
        let Some(challenge) = challenges::find(log, |challenge| challenge.token == token) else {
            return response.status(StatusCode::NOT_FOUND).body("no such challenge\n".into());
        };
        tracing::debug!(domain = challenge.domain, "answering HTTP-01");
        return response.body(challenge.key_authorization);
    }
    let Some(url) = location(request, port) else {
        return response.status(StatusCode::BAD_REQUEST).body("invalid host or path\n".into());
    };
    response.status(StatusCode::PERMANENT_REDIRECT).header(header::LOCATION, url).body("".into())
}

fn location<B>(request: &Request<B>, https_port: u16) -> Option<String> {
    let authority = Authority::try_from(request.headers().get(header::HOST)?.as_bytes()).ok()?;
    let path = request.uri().path_and_query()?.as_str();
    let is_valid = path.starts_with('/') && !authority.host().is_empty();
    is_valid.then(|| https_origin(authority.host(), https_port) + path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_keeps_host_path_and_query() {
        for (host, path, port, expected) in [
            ("a.test:80", "/x?y=%20", 443, Some("https://a.test/x?y=%20")),
            ("[::1]:8080", "//b.test", 8443, Some("https://[::1]:8443//b.test")),
            ("a.test/x", "/", 443, None),
            (":80", "/b.test", 443, None),
            ("a.test", "*", 443, None),
        ] {
            let request = Request::get(path).header(header::HOST, host).body(()).unwrap();
            assert_eq!(location(&request, port).as_deref(), expected);
        }
    }
}
