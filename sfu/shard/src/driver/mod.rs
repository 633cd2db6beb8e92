//! Event loop of a media thread: receive -> hand to the connection -> let the core decide for the
//! burst -> subscriber by subscriber: write, drain -> send -> sleep until the next deadline. Hot
//! path: nothing here allocates, locks or logs per packet.
//!
//! After a sleep the loop's code is out of the processor's caches too. So what few turns need is
//! marked `inline(never)`, which keeps the code of the others on few pages.

mod commands;
mod data_tracks;
mod forward;
mod gop_cache;
mod ingest;
mod injected_tracks;
mod messages;
mod peer_events;
mod relay;
mod renegotiate;
mod state;
mod taps;
mod timers;
mod tracks;

use std::{
    net::SocketAddr,
    sync::{
        Arc,
        mpsc::{Receiver, TryRecvError},
    },
    time::Duration,
};

use mio::{Poll, Token, Waker};
use proto::id::ShardId;
pub(crate) use state::Shard;
use tokio::sync::mpsc::Sender;

use crate::{
    api::{ShardCommand, ShardConfig, ShardEvent},
    clock::Clock,
    error::Error,
    link::ShardRing,
    metrics::ShardMetrics,
    peer::ProcessCrypto,
    queue,
    tcp::{AcceptedConnection, ShardsAlive},
    udp::{Socket, Udp},
};

/// The poller's token of the UDP socket.
pub(crate) const UDP: Token = Token(0);

/// The poller's token of the waker.
pub(crate) const WAKE: Token = Token(1);

/// TCP connections use the poller's tokens from here on.
pub(crate) const TCP_FIRST: usize = 2;

/// Readiness events taken in one turn.
const READY_MAX: usize = 1024;

/// Commands taken in one turn at most, so that a storm of them leaves room for packets.
const COMMANDS_EACH_MAX: usize = 512;

/// Batches received in one turn at most, so that timers and commands get their turn under any load.
const BATCHES_MAX: usize = 16;

/// The thread looks around at least this often, unless it is idle.
const SLEEP_MAX: Duration = Duration::from_millis(250);

/// Everything a media thread is started with.
pub(crate) struct ShardInit {
    pub(crate) config: ShardConfig,
    pub(crate) poll: Poll,
    pub(crate) waker: Arc<Waker>,
    pub(crate) udp: Udp,
    pub(crate) udp_addr: SocketAddr,
    pub(crate) tcp_addr: Option<SocketAddr>,
    pub(crate) counters: Arc<ShardMetrics>,
    pub(crate) commands: queue::Receiver,
    pub(crate) accepted: Receiver<AcceptedConnection>,
    pub(crate) events: Sender<(ShardId, ShardEvent)>,
    pub(crate) links: Vec<ShardRing>,
    pub(crate) clock: Clock,
    pub(crate) crypto: ProcessCrypto,
    /// Dropped when the thread ends.
    pub(crate) alive: Arc<ShardsAlive>,
}

/// What the node and the listener hand to the thread.
struct Inbox {
    commands: queue::Receiver,
    handed: Receiver<AcceptedConnection>,
}

/// Whether the loop goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LoopControl {
    Again,
    /// More waits: do not sleep.
    AtOnce,
    Stop,
}

/// Runs a media thread until the stop command.
pub(crate) fn run(mut seed: ShardInit) {
    let _alive = Arc::clone(&seed.alive);
    if let Err(error) = seed.udp.watch(seed.poll.registry(), Some(UDP)) {
        // No finding: the node stops.
        tracing::error!(%error, "the media socket cannot be polled");
        return;
    }
    let (mut poll, inbox, mut shard) = Shard::open(seed);
    let mut ready = mio::Events::with_capacity(READY_MAX);
    let mut turn = LoopControl::Again;
    while turn != LoopControl::Stop {
        let sleep = match turn {
            LoopControl::AtOnce => Duration::ZERO,
            LoopControl::Again | LoopControl::Stop if shard.is_idle() => shard.sleep(),
            LoopControl::Again | LoopControl::Stop => shard.sleep().min(SLEEP_MAX),
        };
        // An interrupted sleep is a short one.
        let _ = poll.poll(&mut ready, Some(sleep));
        turn = shard.turn(&poll, &inbox, &ready);
    }
    shard.close_all();
}

impl Shard {
    /// One turn of the loop.
    fn turn(&mut self, poll: &Poll, inbox: &Inbox, ready: &mio::Events) -> LoopControl {
        self.tick();
        let began_at = self.now.us;
        self.counters.turns.add(1);

        // Whoever queues work for the thread wakes it, so most iterations only read datagrams.
        let mut more = false;
        let is_woken = ready.iter().any(|event| event.token() != UDP);
        if is_woken || self.work.inbox_at <= began_at {
            match self.on_inbox(poll, inbox, ready) {
                LoopControl::Stop => return LoopControl::Stop,
                LoopControl::AtOnce => more = true,
                LoopControl::Again => {}
            }
            self.work.inbox_at = if more { began_at } else { began_at + SLEEP_MAX };
        }

        more |= self.on_udp(ready);
        self.on_timers();
        self.pump();
        if !self.work.stale.is_empty() {
            self.renegotiate();
        }
        self.serve_relay();
        self.hand_over();
        self.sweep();
        self.finish();
        more |= self.moderate(poll, began_at);
        if more { LoopControl::AtOnce } else { LoopControl::Again }
    }

    /// Takes what comes from the node, from other shards and over TCP.
    #[inline(never)]
    fn on_inbox(&mut self, poll: &Poll, inbox: &Inbox, ready: &mio::Events) -> LoopControl {
        let mut more = true;
        for _ in 0..COMMANDS_EACH_MAX {
            match inbox.commands.next() {
                Ok(ShardCommand::Stop) | Err(TryRecvError::Disconnected) => {
                    return LoopControl::Stop;
                }
                Ok(command) => self.on_command(command),
                Err(TryRecvError::Empty) => {
                    more = false;
                    break;
                }
            }
        }
        self.renegotiate();
        more |= self.on_links();
        more |= self.on_tcp(poll, inbox, ready);
        if more { LoopControl::AtOnce } else { LoopControl::Again }
    }
}

/// Opens the socket of a shard.
pub(crate) fn bind(addr: SocketAddr) -> Result<(Udp, SocketAddr), Error> {
    let bind = |source| Error::Bind { addr, source };
    let socket = std::net::UdpSocket::bind(addr).map_err(bind)?;
    let bound = socket.local_addr().map_err(bind)?;
    Ok((Udp::Socket(Socket::new(socket).map_err(bind)?), bound))
}
