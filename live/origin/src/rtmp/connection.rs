//! Inbound RTMP connection of a publisher or player.

use std::{
    future::poll_fn,
    io,
    mem::MaybeUninit,
    net::IpAddr,
    pin::Pin,
    task::{Context, Poll, ready},
    time::Duration,
};

use bytes::BytesMut;
use live_core::{
    flv,
    gop_cache::{GopChunk, PlayerAudio},
    media::{Demuxed, Unit},
    rtmp::{self, Event, Request, RtmpError, Server},
    url_signing::{AccessDenied, AccessRequest, Action, other_app},
};
use socket2::SockRef;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _, ReadBuf},
    net::TcpStream,
    time::timeout,
};
use tokio_rustls::TlsAcceptor;

use super::{batch::Batch, transport::Transport};
use crate::{
    StreamRegistry,
    registry::{CallStreams, Publisher, StreamError, Viewer},
};

/// Deadline for a new connection to finish its TLS handshake, and then to request publish or play,
/// however slowly it sends.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// A publisher that sends neither audio nor video for this long has gone.
const SILENT_FOR_MAX: Duration = Duration::from_secs(30);
/// Bytes that may wait in the kernel for one player, beyond what is under way. More would only make
/// it late: the registry leaves out what a slow player misses.
const WAITING_BYTES_MAX: u32 = 256 * 1024;
/// The same for a player in a call, where a second is much.
const CALL_WAITING_BYTES_MAX: u32 = 32 * 1024;
/// Bytes read at once from a publisher, and from other peers.
const READ_BYTES: usize = 64 * 1024;
const READ_BYTES_FEW: usize = 4 * 1024;

/// Why a connection ends before its time.
#[derive(Debug, thiserror::Error)]
enum Fault {
    #[error("the connection broke: {0}")]
    Io(#[from] io::Error),
    #[error(transparent)]
    Rtmp(#[from] RtmpError),
    #[error("peer timed out")]
    Slow,
    #[error("refused; reason sent to the peer")]
    Refused,
}

struct Connection<T> {
    socket: T,
    server: Server,
    buffer: Vec<u8>,
    write_timeout: Duration,
}

/// Serves an RTMPS connection to its end.
pub(super) async fn serve_tls(
    acceptor: TlsAcceptor,
    socket: TcpStream,
    address: IpAddr,
    registry: StreamRegistry,
) {
    let handshake = timeout(REQUEST_TIMEOUT, acceptor.accept(socket)).await;
    match handshake.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())) {
        Ok(socket) => serve(socket, address, registry).await,
        Err(error) => {
            metrics::counter!("stoa_rtmps_handshake_failures_total").increment(1);
            tracing::debug!(%address, %error, "RTMPS handshake failed");
        }
    }
}

/// Serves a connection to its end.
pub(super) async fn serve<T: Transport>(socket: T, address: IpAddr, registry: StreamRegistry) {
    let buffer = vec![0; READ_BYTES_FEW];
    let write_timeout = registry.write_timeout();
    let mut connection = Connection { socket, server: Server::default(), buffer, write_timeout };
    let Err(fault) = connection.run(address, &registry).await else { return };
    match fault {
        Fault::Io(_) | Fault::Refused => {}
        Fault::Rtmp(_) | Fault::Slow => {
            metrics::counter!("stoa_rtmp_faults_total").increment(1);
        }
    }
    tracing::debug!(%address, %fault, "RTMP connection closed");
}

impl<T: Transport> Connection<T> {
    async fn run(&mut self, address: IpAddr, registry: &StreamRegistry) -> Result<(), Fault> {
        loop {
            let event =
                timeout(REQUEST_TIMEOUT, self.next_event()).await.map_err(|_| Fault::Slow)??;
            match event {
                // Boxed, because the connections of thousands of viewers would keep room for them.
                Event::Publish(request)
                    if let Some(calls) = registry.call_streams(&request.app) =>
                {
                    Box::pin(self.push_to_call(calls, &request.stream)).await?;
                }
                Event::Play(request) if let Some(calls) = registry.call_streams(&request.app) => {
                    Box::pin(self.play_from_call(calls, &request.stream)).await?;
                }
                Event::Publish(request) => {
                    let visit = Self::access_request(&request, Action::Push, address);
                    match registry.publish(&visit).await {
                        Ok(publisher) => self.publish(publisher, address).await?,
                        Err(refused @ StreamError::Denied(AccessDenied::Name)) => {
                            // A pasted value may have invisible trailing characters.
                            let text = format!("{refused}; received: {:?}", visit.stream);
                            return self.refuse(&text).await;
                        }
                        Err(refused) => return self.refuse(&refused.to_string()).await,
                    }
                }
                Event::Play(request) => {
                    let visit = Self::access_request(&request, Action::Play, address);
                    match registry.watch(&visit).await {
                        Ok(viewer) => self.play(viewer, request.audio).await?,
                        Err(refused) => return self.refuse(&refused.to_string()).await,
                    }
                }
                Event::Unit(_) | Event::LegacyAudio(_) | Event::Ended => {}
            }
        }
    }

    /// The input of the access check.
    fn access_request(request: &Request, action: Action, address: IpAddr) -> AccessRequest<'_> {
        AccessRequest {
            action,
            protocol: T::PROTOCOL,
            app: other_app(&request.app),
            stream: &request.stream,
            query: &request.query,
            referer: request.page_url.as_deref(),
            address: Some(address),
        }
    }

    /// Passes on what comes until it ends.
    async fn publish(&mut self, publisher: Publisher, address: IpAddr) -> Result<(), Fault> {
        self.server.accept();
        self.buffer.resize(READ_BYTES, 0);
        let mut left_out = None;
        loop {
            match timeout(SILENT_FOR_MAX, self.next_demuxed()).await {
                Ok(Ok(Some(demuxed))) => {
                    if self.server.left_out() != left_out {
                        left_out = self.server.left_out();
                        publisher.set_fault(left_out.map(|error| error.to_string()));
                    }
                    if !publisher.ingest(demuxed) {
                        return self.refuse(&publisher.eviction().to_string()).await;
                    }
                    publisher.wait_for_transcoder().await;
                }
                Ok(Ok(None)) => {
                    publisher.end();
                    return Ok(());
                }
                Ok(Err(Fault::Rtmp(error))) => {
                    tracing::info!(stream = %publisher.name(), %address, %error, "RTMP publish ended with an error");
                    return self.refuse(&error.to_string()).await;
                }
                Ok(Err(fault)) => return Err(fault),
                Err(_) => {
                    return self.refuse("timed out waiting for audio or video").await;
                }
            }
        }
    }

    /// The next piece of what is published; `None`: that was all.
    async fn next_demuxed(&mut self) -> Result<Option<Demuxed>, Fault> {
        loop {
            match self.next_event().await? {
                Event::Unit(unit) => return Ok(Some(Demuxed::Unit(unit))),
                Event::LegacyAudio(audio) => return Ok(Some(Demuxed::LegacyAudio(audio))),
                Event::Ended => return Ok(None),
                Event::Publish(_) | Event::Play(_) => {}
            }
        }
    }

    async fn next_event(&mut self) -> Result<Event, Fault> {
        loop {
            if let Some(event) = self.server.poll_event()? {
                return Ok(event);
            }
            self.flush().await?;
            let count = self.socket.read(&mut self.buffer).await?;
            if count == 0 {
                return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
            }
            self.server.handle_input(self.buffer.get(..count).unwrap_or_default());
        }
    }

    /// Sends the stream until it ends or the player goes.
    async fn play(&mut self, mut viewer: Viewer, audio: PlayerAudio) -> Result<(), Fault> {
        let audio = viewer.ask_for(audio);
        self.server.accept();
        self.buffer = Vec::new();
        // Without it the kernel keeps more for slow players; nothing else changes.
        let _ = SockRef::from(self.socket.tcp()).set_tcp_notsent_lowat(WAITING_BYTES_MAX);
        self.flush().await?;
        let mut batch = Batch::default();
        let mut begun = false;
        loop {
            tokio::select! {
                chunk = viewer.next() => {
                    let Some(chunk) = chunk else { break };
                    if !std::mem::replace(&mut begun, true) {
                        batch.push(metadata(&chunk, audio));
                    }
                    batch.push(viewer.metered(chunk.rtmp(audio)));
                }
                read = poll_fn(|context| self.poll_player_input(context)) => {
                    read?;
                    if self.has_player_stopped()? {
                        break;
                    }
                    self.flush().await?;
                    continue;
                }
            }
            while !batch.is_full()
                && let Some(chunk) = viewer.ready()
            {
                batch.push(viewer.metered(chunk.rtmp(audio)));
            }
            while !batch.is_empty() {
                let write = async {
                    batch.write(&mut self.socket).await?;
                    // TLS keeps what the socket did not take at once.
                    self.socket.flush().await
                };
                timeout(self.write_timeout, write).await.map_err(|_| Fault::Slow)??;
            }
        }
        self.server.finish();
        self.flush().await?;
        self.buffer = vec![0; READ_BYTES_FEW];
        Ok(())
    }

    /// Passes a participant's media on until the push or its address ends.
    async fn push_to_call(&mut self, calls: &dyn CallStreams, key: &str) -> Result<(), Fault> {
        let units = match calls.push(key).await {
            Ok(units) => units,
            Err(refused) => return self.refuse(&refused.to_string()).await,
        };
        self.server.accept();
        self.buffer.resize(READ_BYTES, 0);

        let reason = loop {
            let read = tokio::select! {
                () = units.closed() => break "this address has ended, or has another pusher".to_owned(),
                read = timeout(SILENT_FOR_MAX, self.next_demuxed()) => read,
            };
            if let Some(error) = self.server.left_out() {
                break error.to_string();
            }
            match read {
                // The next round finds that the queue is closed.
                Ok(Ok(Some(Demuxed::Unit(unit)))) => drop(units.send(unit).await),
                Ok(Ok(Some(_))) => break "the audio must be AAC".to_owned(),
                Ok(Ok(None)) => return Ok(()),
                Ok(Err(Fault::Rtmp(error))) => break error.to_string(),
                Ok(Err(fault)) => return Err(fault),
                Err(_) => break "timed out waiting for audio or video".to_owned(),
            }
        };
        self.refuse(&reason).await
    }

    /// Sends another participant's media, each frame at once, until the address or the player ends.
    async fn play_from_call(&mut self, calls: &dyn CallStreams, key: &str) -> Result<(), Fault> {
        let mut units = match calls.play(key).await {
            Ok(units) => units,
            Err(refused) => return self.refuse(&refused.to_string()).await,
        };
        self.server.accept();
        let _ = SockRef::from(self.socket.tcp()).set_tcp_notsent_lowat(CALL_WAITING_BYTES_MAX);
        self.flush().await?;

        let mut context = flv::Context::default();
        let mut message = BytesMut::new();
        loop {
            tokio::select! {
                unit = units.recv() => {
                    let Some(unit) = unit else { break };
                    context = context.after(&unit);
                    rtmp::put_message(&mut message, &unit, context);
                    self.write(&message).await?;
                    message.clear();
                }
                read = poll_fn(|context| self.poll_player_input(context)) => {
                    read?;
                    if self.has_player_stopped()? {
                        break;
                    }
                    self.flush().await?;
                }
            }
        }
        self.server.finish();
        self.flush().await
    }

    /// Passes the little that a player sends to the protocol.
    fn poll_player_input(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        // Here and not in the connection: thousands of players would keep it for nothing. It is not
        // zeroed, since this runs for every chunk that is sent.
        let mut buffer = [MaybeUninit::uninit(); 2_048];
        let mut buffer = ReadBuf::uninit(&mut buffer);
        ready!(Pin::new(&mut self.socket).poll_read(context, &mut buffer))?;
        if buffer.filled().is_empty() {
            return Poll::Ready(Err(io::ErrorKind::UnexpectedEof.into()));
        }

        self.server.handle_input(buffer.filled());
        Poll::Ready(Ok(()))
    }

    /// Whether the player has said that it stops playing.
    fn has_player_stopped(&mut self) -> Result<bool, Fault> {
        while let Some(event) = self.server.poll_event()? {
            if event == Event::Ended {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Sends the reason for a refusal, and closes the connection.
    async fn refuse(&mut self, text: &str) -> Result<(), Fault> {
        self.server.refuse(text);
        self.flush().await?;
        // Waits until the peer has read it and closes: a close with something unread would take the
        // text back.
        let mut rest = [0; 2_048];
        let gone = async {
            if self.socket.shutdown().await.is_ok() {
                while matches!(self.socket.read(&mut rest).await, Ok(1..)) {}
            }
        };
        let _ = timeout(Duration::from_secs(2), gone).await;
        Err(Fault::Refused)
    }

    async fn flush(&mut self) -> Result<(), Fault> {
        while let Some(bytes) = self.server.poll_output() {
            self.write(&bytes).await?;
        }
        Ok(())
    }

    async fn write(&mut self, bytes: &[u8]) -> Result<(), Fault> {
        let write = async {
            self.socket.write_all(bytes).await?;
            self.socket.flush().await
        };
        Ok(timeout(self.write_timeout, write).await.map_err(|_| Fault::Slow)??)
    }
}

/// The metadata that a player gets before the first chunk.
fn metadata(first: &GopChunk, audio_part: PlayerAudio) -> bytes::Bytes {
    let (mut video, mut audio) = (None, None);
    for unit in first.units_for(audio_part) {
        match unit {
            Unit::Video(config) => video = Some(&**config),
            Unit::Audio(config) => audio = Some(&**config),
            Unit::Frame(_) | Unit::Data(_) => break,
        }
    }
    rtmp::metadata(video, audio)
}
