//! Tests of the `sendfile` fast path.

use std::{
    io::Write as _,
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use axum::{
    Router,
    extract::{ConnectInfo, Request},
    http::{HeaderMap, Response},
    routing::get,
};
use bytes::Bytes;
use cluster_http::{files::FileResponse, rate_limit::Limits};
use proto::time::LogTime;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpListener,
};

use super::*;
use crate::listen;

/// A segment of 4 Mbit/s: more than a socket takes at once.
const LONG: usize = 1_000_000;

/// A server with `/files/short`, `/files/long`, `/files/who`, `/files/from`, `/files/gone` and
/// `/files/never`, and everything else through the router. Behind a proxy.
async fn services() -> (SocketAddr, Arc<AtomicUsize>) {
    services_with(Limits::default()).await
}

async fn services_with(limits: Limits) -> (SocketAddr, Arc<AtomicUsize>) {
    let mut long = tempfile::tempfile().unwrap();
    long.write_all(&[7; LONG]).unwrap();
    let (long, never) = (Arc::new(long), Arc::new(AtomicUsize::new(0)));
    let waiting = Arc::clone(&never);
    let files = Files::new("/files/", move |request| {
        let (long, never) = (Arc::clone(&long), Arc::clone(&waiting));
        Box::pin(async move {
            let (body, file) = match request.path {
                "/files/short" => (Bytes::from_static(b"short"), None),
                "/files/long" => (Bytes::from(vec![7; LONG]), Some(long)),
                "/files/who" => (Bytes::from(request.client.to_string()), None),
                "/files/from" => {
                    (Bytes::from(format!("{:?}", [request.referer, request.user_agent])), None)
                }
                "/files/gone" => {
                    let response = Response::builder().status(410).header("x-query", request.query);
                    return FileAnswer::Refused(Box::new(response.body("gone".into()).unwrap()));
                }
                "/files/never" => {
                    never.fetch_add(1, Ordering::SeqCst);
                    let _gone = Leaving(never);
                    std::future::pending().await
                }
                _ => return FileAnswer::Routed,
            };
            let (media_type, cache_control) = ("video/mp4", "public");
            FileAnswer::Found(FileResponse { media_type, cache_control, body, file })
        })
    });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let usual = Router::new()
        .route("/who", get(|request: Request| async move { client(request.extensions()) }))
        .route("/from", get(|headers: HeaderMap| async move { referer_and_agent(&headers) }))
        .fallback(get(|request: Request| async move { format!("usual {}", request.uri()) }));
    let clock = Clock::new(|| LogTime(784_111_777_000));
    let services = listen::Services {
        router: usual,
        files: Some(files),
        clock,
        proxies: crate::peers::TrustedProxies::LoopbackAnd([].into()),
        handoff: Default::default(),
    };
    tokio::spawn(listen::serve(listener, services, limits, std::future::pending()));
    (address, never)
}

/// The client address as handlers see it.
fn client(extensions: &axum::http::Extensions) -> String {
    extensions.get::<ConnectInfo<SocketAddr>>().unwrap().0.ip().to_string()
}

/// The referrer and the user agent as handlers see them.
fn referer_and_agent(headers: &HeaderMap) -> String {
    format!("{:?}", ["referer", "user-agent"].map(|name| headers.get(name)?.to_str().ok()))
}

/// Counts down when it is dropped.
struct Leaving(Arc<AtomicUsize>);

impl Drop for Leaving {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Asks, and reads head and body of the answer.
async fn ask(socket: &mut TcpStream, request: &str) -> (String, Vec<u8>) {
    socket.write_all(request.as_bytes()).await.unwrap();
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(socket.read_u8().await.unwrap());
    }
    let head = String::from_utf8(head).unwrap();
    let length = head.split("content-length: ").nth(1).unwrap().split('\r').next().unwrap();
    let mut body = vec![0; length.parse().unwrap()];
    socket.read_exact(&mut body).await.unwrap();
    (head, body)
}

#[tokio::test]
async fn files_and_everything_else_come_over_one_connection() {
    let (address, _) = services().await;
    let mut socket = TcpStream::connect(address).await.unwrap();
    let (head, body) = ask(&mut socket, "GET /files/short HTTP/1.1\r\nhost: x\r\n\r\n").await;
    assert_eq!(body, b"short");
    assert_eq!(
        head,
        "HTTP/1.1 200 OK\r\ncontent-type: video/mp4\r\ncache-control: public\r\n\
         access-control-allow-origin: *\r\ncontent-length: 5\r\n\
         access-control-expose-headers: *\r\ndate: Sun, 06 Nov 1994 08:49:37 GMT\r\n\r\n"
    );
    let (head, body) = ask(&mut socket, "GET /files/gone?a=b?c HTTP/1.1\r\n\r\n").await;
    assert!(head.starts_with("HTTP/1.1 410 Gone\r\nx-query: a=b?c\r\n"), "{head}");
    assert_eq!(body, b"gone");
    for _ in 0..3 {
        let (_, body) =
            ask(&mut socket, "GET /files/long HTTP/1.1\r\nConnection: keep-alive\r\n\r\n").await;
        assert!(body.len() == LONG && body.iter().all(|byte| *byte == 7));
    }
    for path in ["/files/unknown", "/elsewhere", "/files/short"] {
        let (_, body) = ask(&mut socket, &format!("GET {path} HTTP/1.1\r\nhost: x\r\n\r\n")).await;
        assert_eq!(String::from_utf8(body).unwrap(), format!("usual {path}"));
    }
}

#[tokio::test]
async fn what_is_no_plain_request_for_a_file_takes_the_usual_way() {
    let (address, _) = services().await;
    for request in [
        "GET /files/short HTTP/1.1\r\nconnection: close\r\n\r\n",
        "GET /files/short HTTP/1.1\r\ncontent-length: 0\r\n\r\n",
        "GET /files/short HTTP/1.1\r\nUpgrade: websocket\r\n\r\n",
        "GET /files/short#fragment HTTP/1.1\r\n\r\n",
        "GET /files/short HTTP/1.0\r\n\r\n",
        "GET /files/short HTTP/1.1\r\nhost: x\r\n\r\nGET /files/short HTTP/1.1\r\nhost: x\r\n\r\n",
    ] {
        let mut socket = TcpStream::connect(address).await.unwrap();
        assert_eq!(ask(&mut socket, request).await.1, b"usual /files/short", "{request}");
    }
    let mut socket = TcpStream::connect(address).await.unwrap();
    socket.write_all(b"GET /files/sh").await.unwrap();
    // The rest comes when this much was read, most likely.
    tokio::task::yield_now().await;
    let (_, body) = ask(&mut socket, "ort HTTP/1.1\r\nhost: x\r\n\r\n").await;
    assert!(body.ends_with(b"short"));
}

#[tokio::test]
async fn whom_a_proxy_asks_for_is_the_same_on_both_ways() {
    let (address, _) = services().await;
    for path in ["/files/who", "/who"] {
        for (header, expected) in [
            ("", "127.0.0.1"),
            ("x-forwarded-for: 1.2.3.4, 192.0.2.7\r\n", "192.0.2.7"),
            ("x-forwarded-for: 192.0.2.1\r\nX-Forwarded-For: 192.0.2.7\r\n", "192.0.2.7"),
            ("x-forwarded-for: 192.0.2.1\r\nx-forwarded-for: ü, 192.0.2.7\r\n", "127.0.0.1"),
        ] {
            let mut socket = TcpStream::connect(address).await.unwrap();
            let request = format!("GET {path} HTTP/1.1\r\nhost: x\r\n{header}\r\n");
            let (_, body) = ask(&mut socket, &request).await;
            assert_eq!(String::from_utf8(body).unwrap(), expected, "{path} {header}");
        }
    }
}

#[tokio::test]
async fn referrer_and_user_agent_are_the_same_on_both_ways() {
    let (address, _) = services().await;
    for path in ["/files/from", "/from"] {
        for (headers, expected) in [
            ("", [None, None]),
            ("Referer:  a \r\nUSER-AGENT: b\tc\r\n", [Some("a"), Some("b\tc")]),
            ("referer: a\r\nreferer: b\r\nuser-agent:\r\n", [Some("a"), Some("")]),
            ("referer: ü\r\nreferer: b\r\n", [None, None]),
        ] {
            let mut socket = TcpStream::connect(address).await.unwrap();
            let (_, body) =
                ask(&mut socket, &format!("GET {path} HTTP/1.1\r\n{headers}\r\n")).await;
            assert_eq!(String::from_utf8(body).unwrap(), format!("{expected:?}"), "{path}");
        }
    }
}

#[tokio::test]
async fn a_connection_ends_when_it_has_been_idle_since_its_last_request() {
    let limit = Duration::from_hours(1);
    let (address, _) =
        services_with(Limits { request_after_max: limit, ..Limits::default() }).await;
    let mut socket = TcpStream::connect(address).await.unwrap();
    for _ in 0..4 {
        assert_eq!(ask(&mut socket, "GET /files/short HTTP/1.1\r\n\r\n").await.1, b"short");
        skip(limit * 2 / 3).await;
    }

    skip(limit).await;
    assert_eq!(socket.read(&mut [0]).await.unwrap(), 0);
}

/// The clock runs between jumps: a paused one would jump by itself while a socket is waited for.
async fn skip(time: Duration) {
    tokio::time::pause();
    tokio::time::advance(time).await;
    tokio::time::resume();
}

#[tokio::test]
async fn who_hangs_up_is_not_waited_for() {
    let (address, waiting) = services().await;
    let mut socket = TcpStream::connect(address).await.unwrap();
    socket.write_all(b"GET /files/never HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
    while waiting.load(Ordering::SeqCst) == 0 {
        tokio::task::yield_now().await;
    }
    drop(socket);
    while waiting.load(Ordering::SeqCst) > 0 {
        tokio::task::yield_now().await;
    }
}
