//! Uploads to a stand-in for a cluster whose node dies as soon as it holds an upload.

use std::{
    fs::File,
    io::{self, BufRead as _, BufReader, Read as _, Write as _},
    net::{TcpListener, TcpStream},
    sync::{Arc, mpsc},
    thread,
};

use prost::Message as _;
use sdk_client::{Client, Login, Options, model::SendOptions};
use sdk_core::pb::{self, server_frame::Body as Response};
use tempfile::TempDir;
use tokio_tungstenite::tungstenite::{
    Message, WebSocket, handshake::derive_accept_key, protocol::Role,
};

use crate::{Backend, CHAT, wait};

/// Serves one request, and reports its method unless it opens the socket.
fn serve(mut stream: &TcpStream, methods: &mpsc::SyncSender<String>) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    let lines = reader.by_ref().lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let header = |name| head.iter().find_map(|line| line.strip_prefix(name));

    if let Some(key) = header("sec-websocket-key: ") {
        let accept = derive_accept_key(key.as_bytes());
        write!(stream, "HTTP/1.1 101 \r\nConnection: Upgrade\r\nUpgrade: websocket\r\n")?;
        write!(stream, "Sec-WebSocket-Accept: {accept}\r\n\r\n")?;
        return greet(stream).map_err(io::Error::other);
    }

    let length = header("content-length: ").map_or(0, |length| length.parse().unwrap());
    io::copy(&mut reader.take(length), &mut io::sink())?;

    let Some((method, _)) = head.first().and_then(|line| line.split_once(' ')) else {
        return Ok(());
    };
    methods.send(method.to_owned()).map_err(io::Error::other)?;
    let status = if method == "POST" { "201 \r\nLocation: /v1/uploads/1" } else { "503 " };
    write!(stream, "HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
}

/// Answers `connect`, and nothing else.
fn greet(stream: &TcpStream) -> anyhow::Result<()> {
    let mut socket = WebSocket::from_raw_socket(stream, Role::Server, None);
    let rid = pb::ClientFrame::decode(socket.read()?.into_data())?.rid;
    let connected =
        pb::Connected { user: "ada".to_owned(), feature_level: 6, ..pb::Connected::default() };
    let frame = pb::ServerFrame { rid, push: 0, body: Some(Response::Connected(connected)) };

    socket.send(Message::binary(frame.encode_to_vec()))?;
    while socket.read().is_ok() {}
    Ok(())
}

/// The methods of the first four requests for a file of this size.
fn first_requests(bytes: u64) -> Vec<String> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let (methods, received) = mpsc::sync_channel(4);
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let methods = methods.clone();
            thread::spawn(move || serve(&stream, &methods));
        }
    });

    let folder = TempDir::new().unwrap();
    let path = folder.path().join("clip.mp4");
    File::create(&path).unwrap().set_len(bytes).unwrap();

    let login = Login::Backend(Arc::new(Backend(Ok(Some("token".to_owned())))));
    let client = wait(Client::open(Options::new(folder.path(), &url, "ada"), login)).unwrap();
    wait(client.send_file(CHAT, &path, "clip.mp4", SendOptions::default())).unwrap();
    received.iter().take(4).collect()
}

#[test]
fn a_small_upload_begins_again() {
    assert_eq!(first_requests(4_000_000), ["POST", "PATCH", "HEAD", "POST"]);
}

#[test]
fn a_large_upload_waits_for_its_node() {
    assert_eq!(first_requests(4_000_001), ["POST", "PATCH", "HEAD", "HEAD"]);
}
