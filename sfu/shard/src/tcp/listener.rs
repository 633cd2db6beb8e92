//! The thread that accepts ICE-TCP connections for all shards.

use std::{
    io::{self, ErrorKind, Read as _},
    net::SocketAddr,
    sync::{Arc, OnceLock},
    thread::JoinHandle,
    time::{Duration, Instant},
};

use mio::{
    Events, Interest, Poll, Token, Waker,
    net::{TcpListener, TcpStream},
};
use platform_runtime::descriptors;
use slab::Slab;

use super::{AcceptedConnection, ShardInbox, shard_of};
use crate::{clock::Clock, end_signal::EndSignal, error::Error, framing};

/// Maximum connections that have not identified their shard yet; more are closed at once.
const HALF_OPEN_MAX: usize = 512;

/// A connection must name its owner within this time. Slow paths need a second, port scanners never
/// do.
const FIRST_FRAME_WAIT: Duration = Duration::from_secs(5);

/// How often the thread expires half-open connections, while there are any.
const SWEEP_EVERY: Duration = Duration::from_millis(500);

const PROTOCOL: &str = "ICE-TCP";

const LISTENER: Token = Token(usize::MAX);
const SHARDS_ENDED: Token = Token(usize::MAX - 1);

/// Shared by the shards' threads. When the last of them drops it, it wakes the listener's thread.
#[derive(Debug, Default)]
pub(crate) struct ShardsAlive {
    listener: OnceLock<Arc<Waker>>,
}

impl Drop for ShardsAlive {
    fn drop(&mut self) {
        if let Some(Err(error)) = self.listener.get().map(|waker| waker.wake()) {
            // No finding: the node is stopping.
            tracing::warn!(%error, "the ICE-TCP listener could not be stopped");
        }
    }
}

/// The bound listener.
#[derive(Debug)]
pub(crate) struct Listener {
    socket: TcpListener,
    addr: SocketAddr,
}

struct HalfOpen {
    stream: TcpStream,
    bytes: Vec<u8>,
    deadline: Instant,
}

/// Result of parsing a connection's first bytes.
enum FirstBytes {
    Wait,
    For(usize),
    Nobody,
}

impl Listener {
    pub(crate) fn bind(addr: SocketAddr) -> Result<Self, Error> {
        let bind = |source| Error::Bind { addr, source };
        let socket = TcpListener::bind(addr).map_err(bind)?;
        let addr = socket.local_addr().map_err(bind)?;
        Ok(Self { socket, addr })
    }

    pub(crate) fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// Starts the thread; it ends when `alive` is gone.
    pub(crate) fn start(
        mut self,
        inboxes: Vec<ShardInbox>,
        clock: Clock,
        alive: &Arc<ShardsAlive>,
        end_signal: EndSignal,
    ) -> Result<JoinHandle<()>, Error> {
        let mut poll = Poll::new().map_err(Error::Start)?;
        poll.registry()
            .register(&mut self.socket, LISTENER, Interest::READABLE)
            .map_err(Error::Start)?;
        let waker = Arc::new(Waker::new(poll.registry(), SHARDS_ENDED).map_err(Error::Start)?);
        alive.listener.get_or_init(|| Arc::clone(&waker));
        let alive = Arc::downgrade(alive);

        let run = move || {
            // Closing a waker takes back a wake-up that the poller has not yet reported.
            let _waker = waker;
            let _end_signal = end_signal;
            let mut half_open = Slab::new();
            let mut ready = Events::with_capacity(256);
            // After a failure, connections may wait that the poller does not report again.
            let mut has_backlog = false;
            while alive.strong_count() > 0 {
                let timeout = (has_backlog || !half_open.is_empty()).then_some(SWEEP_EVERY);
                // An interrupted wait is a short one.
                let _ = poll.poll(&mut ready, timeout);
                let now = clock.now().std;
                for event in &ready {
                    if event.token() == LISTENER {
                        has_backlog = true;
                    } else if event.token() != SHARDS_ENDED {
                        advance(&poll, &mut half_open, event.token().0, &inboxes);
                    }
                }
                if has_backlog {
                    let accepted = self.accept(&poll, &mut half_open, now);
                    let report = |error: &_| descriptors::report_accept_error(error, PROTOCOL);
                    has_backlog = accepted.inspect_err(report).is_err();
                }
                half_open.retain(|_, connection: &mut HalfOpen| connection.deadline > now);
            }
        };
        std::thread::Builder::new().name("ice-tcp".to_owned()).spawn(run).map_err(Error::Start)
    }

    /// Takes all connections that wait.
    fn accept(&self, poll: &Poll, half_open: &mut Slab<HalfOpen>, now: Instant) -> io::Result<()> {
        loop {
            let mut stream = match self.socket.accept() {
                Ok((stream, _)) => stream,
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) if descriptors::concerns_one_connection(&error) => continue,
                Err(error) => return Err(error),
            };
            if half_open.len() >= HALF_OPEN_MAX || !descriptors::admits(&stream, PROTOCOL) {
                continue;
            }
            let entry = half_open.vacant_entry();
            let token = Token(entry.key());
            if poll.registry().register(&mut stream, token, Interest::READABLE).is_ok() {
                let deadline = now + FIRST_FRAME_WAIT;
                entry.insert(HalfOpen { stream, bytes: Vec::new(), deadline });
            }
        }
    }
}

/// Reads what came on a half-open connection, and hands it over when it named its owner.
fn advance(poll: &Poll, half_open: &mut Slab<HalfOpen>, key: usize, inboxes: &[ShardInbox]) {
    let Some(connection) = half_open.get_mut(key) else { return };
    let inbox = match connection.read(inboxes.len()) {
        FirstBytes::Wait => return,
        FirstBytes::For(shard) => inboxes.get(shard),
        FirstBytes::Nobody => None,
    };
    let mut connection = half_open.remove(key);
    // Deregistering can only fail when the connection is gone, which its new owner will see.
    let _ = poll.registry().deregister(&mut connection.stream);
    if let Some(inbox) = inbox {
        let _ = connection.stream.set_nodelay(true);
        let handed =
            AcceptedConnection { stream: connection.stream.into(), bytes: connection.bytes };
        if inbox.send(handed).is_err() {
            tracing::debug!("shard queue full; ICE-TCP connection dropped");
        }
    }
}

impl HalfOpen {
    fn read(&mut self, shards: usize) -> FirstBytes {
        let mut buffer = [0; 2048];
        loop {
            match self.stream.read(&mut buffer) {
                Ok(0) => return FirstBytes::Nobody,
                Ok(len) => self.bytes.extend_from_slice(buffer.get(..len).unwrap_or(&[])),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return FirstBytes::Wait,
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Err(_) => return FirstBytes::Nobody,
            }
            match framing::split(&self.bytes) {
                Ok(None) => {}
                Ok(Some((frame, _))) => {
                    return match shard_of(frame) {
                        Some(shard) if shard < shards => FirstBytes::For(shard),
                        Some(_) | None => FirstBytes::Nobody,
                    };
                }
                Err(_) => return FirstBytes::Nobody,
            }
        }
    }
}
