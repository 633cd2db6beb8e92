//! The SOCKS 5 proxy (RFC 1928) through which a page's connections pass the guard.

use std::{
    io,
    net::{Ipv4Addr, Ipv6Addr},
    sync::Arc,
    time::Duration,
};

use platform_runtime::{descriptors, spawn};
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, copy_bidirectional},
    net::{TcpListener, TcpStream},
    sync::mpsc,
    task::JoinSet,
    time::timeout,
};

use super::Event;
use crate::pages::{guard::Guard, refusals::Limit};

/// Twice what Chromium opens through one proxy.
const CONNECTIONS_MAX: usize = 256;
const CONNECTS_WITHIN: Duration = Duration::from_secs(20);
const VERSION: u8 = 5;
const CONNECT: u8 = 1;
const SUCCEEDED: u8 = 0;
const NOT_ALLOWED: u8 = 2;

/// Serves until it is dropped, which closes every connection.
pub(super) async fn serve(listener: TcpListener, guard: Arc<Guard>, events: mpsc::Sender<Event>) {
    let mut connections = JoinSet::new();
    loop {
        let (client, _) = descriptors::accept(&listener, "SOCKS").await;
        while connections.try_join_next().is_some() {}
        if connections.len() < CONNECTIONS_MAX {
            connections.spawn(spawn::boxed(relay(client, Arc::clone(&guard), events.clone())));
        } else {
            Limit::Connections.count();
            let line = format!("proxy: the page has more than {CONNECTIONS_MAX} connections");
            let _is_full = events.try_send(Event::Console(line));
        }
    }
}

async fn relay(
    mut client: TcpStream,
    guard: Arc<Guard>,
    events: mpsc::Sender<Event>,
) -> io::Result<()> {
    let (host, port) = timeout(CONNECTS_WITHIN, socks_handshake(&mut client)).await??;
    let reply = |status| [VERSION, status, 0, 1, 0, 0, 0, 0, 0, 0];
    match connect(&guard, &host, port).await {
        Ok(mut server) => {
            client.write_all(&reply(SUCCEEDED)).await?;
            client.set_nodelay(true).and_then(|()| server.set_nodelay(true))?;
            copy_bidirectional(&mut client, &mut server).await.map(drop)
        }
        Err(cause) => {
            let _has_ended =
                events.send(Event::Console(format!("proxy: {host}:{port} {cause}"))).await;
            client.write_all(&reply(NOT_ALLOWED)).await
        }
    }
}

async fn connect(guard: &Guard, host: &str, port: u16) -> Result<TcpStream, String> {
    let addresses = guard.resolve(host, port).await.map_err(|refusal| refusal.to_string())?;
    let connected = timeout(CONNECTS_WITHIN, TcpStream::connect(&addresses[..])).await;
    let connected = connected.unwrap_or_else(|late| Err(late.into()));
    connected.map_err(|error| format!("cannot be reached: {error}"))
}

/// Greets a client of the proxy, and reads the host and port that it wants to reach.
///
/// # Errors
/// It does not ask for a connection by SOCKS 5, or its own connection fails.
pub async fn socks_handshake(
    client: &mut (impl AsyncRead + AsyncWrite + Unpin),
) -> io::Result<(String, u16)> {
    let refused = || io::Error::from(io::ErrorKind::InvalidData);
    let [VERSION] = array(client).await? else { return Err(refused()) };
    let _methods = counted(client).await?;
    client.write_all(&[VERSION, 0]).await?;
    let host = match array(client).await? {
        [VERSION, CONNECT, _, 1] => Ipv4Addr::from(array::<4>(client).await?).to_string(),
        [VERSION, CONNECT, _, 3] => String::from_utf8_lossy(&counted(client).await?).into_owned(),
        [VERSION, CONNECT, _, 4] => Ipv6Addr::from(array::<16>(client).await?).to_string(),
        _ => return Err(refused()),
    };
    Ok((host, client.read_u16().await?))
}

async fn array<const N: usize>(from: &mut (impl AsyncRead + Unpin)) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    from.read_exact(&mut bytes).await.map(|_| bytes)
}

/// Bytes behind their number.
async fn counted(from: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; from.read_u8().await?.into()];
    from.read_exact(&mut bytes).await?;
    Ok(bytes)
}
