//! Start-up of the media threads, and handles to them.

use std::{net::SocketAddr, sync::Arc, thread::JoinHandle};

use mio::{Poll, Waker};
use proto::id::ShardId;
use tokio::sync::{mpsc, watch};

use crate::{
    api::{ShardCommand, ShardConfig, ShardEvent},
    clock::Clock,
    driver::{self, ShardInit},
    end_signal::EndSignal,
    error::Error,
    link,
    memory_socket::MemorySocket,
    metrics::ShardMetrics,
    peer::ProcessCrypto,
    queue::{self, Overloaded},
    tcp::{self, Listener, ShardsAlive, TcpHandoff},
    udp::Udp,
};

/// Events that wait for the node at most, of all shards together.
pub const EVENTS_MAX: usize = 16_384;

/// Events for the node, each with its shard.
pub type Events = mpsc::Receiver<(ShardId, ShardEvent)>;

/// The running media threads of a node.
#[derive(Debug)]
pub struct Shards {
    /// One handle per shard, indexed by [`ShardId`].
    pub handles: Vec<ShardHandle>,
    /// Events for the node.
    pub events: Events,
    /// Where the ICE-TCP listener is bound, if there is one.
    pub tcp: Option<SocketAddr>,
    /// Takes ICE-TCP connections from other listeners.
    pub tcp_handoff: TcpHandoff,
    /// The threads themselves.
    pub threads: Threads,
}

/// The threads of the shards. A process waits for them before it ends: a thread that still seals
/// packets while the libraries under it are torn down aborts the process.
#[derive(Debug)]
pub struct Threads {
    handles: Vec<JoinHandle<()>>,
    has_any_ended: watch::Sender<bool>,
}

impl Threads {
    /// Waits until one of the threads has ended. Before [`ShardCommand::Stop`], that is a failure.
    pub async fn any_ended(&self) {
        // The sender is in `self`, so this cannot fail.
        let _ = self.has_any_ended.subscribe().wait_for(|has_ended| *has_ended).await;
    }

    fn end_signal(&self) -> EndSignal {
        EndSignal(self.has_any_ended.clone())
    }

    /// Waits until every thread has ended; they end after [`ShardCommand::Stop`].
    pub fn join(self) {
        for thread in self.handles {
            // A panic of the thread was logged by the panic hook; nothing is left to do for it
            // here.
            let _ = thread.join();
        }
    }
}

impl Shards {
    /// Waits until every thread has ended; they end after [`ShardCommand::Stop`].
    pub fn join(self) {
        self.threads.join();
    }
}

/// A handle to one media thread. Cheap to clone.
#[derive(Clone, Debug)]
pub struct ShardHandle {
    pub shard: ShardId,
    /// Where its UDP socket is bound.
    pub udp: SocketAddr,
    pub counters: Arc<ShardMetrics>,
    queue: queue::Sender,
    waker: Arc<Waker>,
}

impl ShardHandle {
    /// Hands a command to the shard without waiting. Reliable data messages may wait in greater
    /// numbers than others.
    ///
    /// # Errors
    /// [`Overloaded`] when the queue is full or the thread has ended.
    pub fn send(&self, command: ShardCommand) -> Result<(), Overloaded> {
        self.queue.send(command)?;
        self.wake();
        Ok(())
    }

    /// Has the thread take a turn; needed after something was sent to it over a [`MemorySocket`].
    pub fn wake(&self) {
        // A wake-up that fails leaves what waits to the thread's next turn, at most ten seconds
        // away.
        let _ = self.waker.wake();
    }
}

/// Opens the sockets, makes the links and starts one thread per shard; `tcp` is where the node's
/// one ICE-TCP listener binds.
///
/// A port 0 in an announced address is replaced by the bound port.
///
/// # Errors
/// [`Error::Numbering`] when the shards are not 0, 1, 2, ...; [`Error::Bind`] when an address is
/// taken; [`Error::Start`] when the system refuses a thread or a poller; [`Error::Certificate`]
/// when no key can be made.
pub fn start(configs: Vec<ShardConfig>, tcp: Option<SocketAddr>) -> Result<Shards, Error> {
    start_each(configs.into_iter().map(|config| (config, None)).collect(), tcp)
}

/// Starts one shard whose datagrams pass through memory, for benchmarks and tests: no socket is
/// opened, and [`ShardConfig::udp`] is only what the shard calls itself in candidates.
///
/// The sender at the other end of the memory socket must call [`ShardHandle::wake`] afterwards.
///
/// # Errors
/// As [`start`].
pub fn start_in_memory(config: ShardConfig, wire: MemorySocket) -> Result<Shards, Error> {
    start_each(vec![(config, Some(wire))], None)
}

fn start_each(
    configs: Vec<(ShardConfig, Option<MemorySocket>)>,
    tcp: Option<SocketAddr>,
) -> Result<Shards, Error> {
    let numbered = configs.iter().enumerate().all(|(i, (c, _))| usize::from(c.shard.0) == i);
    if configs.is_empty() || !numbered {
        return Err(Error::Numbering);
    }
    let shared = ProcessCrypto::make().ok_or(Error::Certificate)?;
    let listener = tcp.map(Listener::bind).transpose()?;
    let tcp = listener.as_ref().map(Listener::addr);
    let (events_tx, events) = mpsc::channel(EVENTS_MAX);
    let clock = Clock::start();
    let alive = Arc::new(ShardsAlive::default());
    let opened = configs
        .into_iter()
        .map(|(c, wire)| ShardIo::open(c, wire))
        .collect::<Result<Vec<_>, _>>()?;
    let wakers: Vec<_> = opened.iter().map(|opened| Arc::clone(&opened.waker)).collect();
    let mut shards = Shards {
        handles: Vec::new(),
        events,
        tcp,
        tcp_handoff: TcpHandoff::default(),
        threads: Threads { handles: Vec::new(), has_any_ended: watch::Sender::new(false) },
    };
    let mut inboxes = Vec::new();
    for (opened, links) in opened.into_iter().zip(link::mesh(&wakers)) {
        let (inbox, accepted) = tcp::shard_inbox(Arc::clone(&opened.waker));
        inboxes.push(inbox);
        let (queue, commands) = queue::channel();
        let shard = opened.config.shard;
        let counters = Arc::new(ShardMetrics::default());
        shards.handles.push(ShardHandle {
            shard,
            udp: opened.udp_addr,
            counters: Arc::clone(&counters),
            queue,
            waker: Arc::clone(&opened.waker),
        });
        let seed = ShardInit {
            config: opened.config,
            poll: opened.poll,
            waker: opened.waker,
            udp: opened.udp,
            udp_addr: opened.udp_addr,
            tcp_addr: tcp,
            counters,
            commands,
            accepted,
            events: events_tx.clone(),
            links,
            clock,
            crypto: shared.clone(),
            alive: Arc::clone(&alive),
        };
        let end_signal = shards.threads.end_signal();
        let thread = std::thread::Builder::new()
            .name(format!("shard-{}", shard.0))
            .spawn(move || {
                let _end_signal = end_signal;
                driver::run(seed);
            })
            .map_err(Error::Start)?;
        shards.threads.handles.push(thread);
    }
    if let Some(listener) = listener {
        shards.tcp_handoff = TcpHandoff(inboxes.clone());
        let thread = listener.start(inboxes, clock, &alive, shards.threads.end_signal())?;
        shards.threads.handles.push(thread);
    }
    Ok(shards)
}

/// What a shard needs before any thread runs.
struct ShardIo {
    config: ShardConfig,
    poll: Poll,
    waker: Arc<Waker>,
    udp: Udp,
    udp_addr: SocketAddr,
}

impl ShardIo {
    fn open(config: ShardConfig, wire: Option<MemorySocket>) -> Result<Self, Error> {
        let poll = Poll::new().map_err(Error::Start)?;
        let waker = Arc::new(Waker::new(poll.registry(), driver::WAKE).map_err(Error::Start)?);
        let (udp, udp_addr) = match wire {
            Some(wire) => (Udp::Memory(wire), config.udp),
            None => driver::bind(config.udp)?,
        };
        Ok(Self { config, poll, waker, udp, udp_addr })
    }
}
