//! Real-time traffic shaper: a UDP proxy in front of a node that uses the simulations' link model.
//!
//! Clients send to the proxy instead of the node. Each gets its own socket towards the node, so
//! that replies can be routed back. Link conditions can change at run time.

mod link_conditions;

use core::{cmp::Reverse, net::SocketAddr, time::Duration};
use std::{
    collections::{BinaryHeap, HashMap},
    sync::Arc,
};

use anyhow::{Context as _, Result};
use proto::time::Instant;
use tokio::{
    net::UdpSocket,
    sync::mpsc::{self, Receiver, Sender},
    time,
};

pub use self::link_conditions::{Direction, LinkConditions};
use crate::{
    link::{Fate, Link},
    rng::Rng,
};

/// Clients at most; others are not served.
pub const CLIENTS_MAX: usize = 1_024;
/// Datagrams in flight at most: some seconds of hundreds of clients. More are dropped.
pub const WAITING_MAX: usize = 200_000;
/// Datagrams that were read but not looked at yet.
const READ_MAX: usize = 4_096;
/// The largest datagram.
const DATAGRAM_MAX: usize = 65_536;

/// What happened to datagrams.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Passed on, duplicates included.
    pub passed: u64,
    /// Lost by the path.
    pub lost: u64,
    /// Dropped because a queue was full.
    pub dropped: u64,
}

/// What changes a relay while it works.
#[derive(Debug)]
pub enum ShaperCommand {
    /// Something else happens to packets from now on.
    Change(LinkConditions),
    /// Reports the counts so far.
    Count(tokio::sync::oneshot::Sender<Counts>),
}

/// The relay.
pub struct Shaper {
    socket: Arc<UdpSocket>,
    to: SocketAddr,
    weather: LinkConditions,
    /// All clients share one link, as on a home network.
    is_shared: bool,
    dice: Rng,
    clients: Vec<Client>,
    by_address: HashMap<SocketAddr, usize>,
    links: Vec<[Link; 2]>,
    waiting: BinaryHeap<Reverse<DelayedDatagram>>,
    sent: u64,
    counts: Counts,
    answers: (Sender<Answer>, Receiver<Answer>),
}

/// What the node sent, and to which client.
struct Answer {
    client: usize,
    bytes: Vec<u8>,
}

struct Client {
    address: SocketAddr,
    socket: Arc<UdpSocket>,
}

/// A datagram that arrives later. The order is that of arrivals, then of sending.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct DelayedDatagram {
    at: Instant,
    number: u64,
    client: usize,
    is_down: bool,
    bytes: Vec<u8>,
}

impl Shaper {
    /// A relay that listens and passes on to a node.
    ///
    /// # Errors
    ///
    /// The address is taken.
    pub async fn new(listen: SocketAddr, to: SocketAddr, weather: LinkConditions) -> Result<Self> {
        let socket = UdpSocket::bind(listen).await.with_context(|| format!("bind {listen}"))?;
        Ok(Self {
            socket: Arc::new(socket),
            to,
            weather,
            is_shared: false,
            dice: Rng::new(1),
            clients: Vec::new(),
            by_address: HashMap::new(),
            links: Vec::new(),
            waiting: BinaryHeap::new(),
            sent: 0,
            counts: Counts::default(),
            answers: mpsc::channel(READ_MAX),
        })
    }

    /// Lets all clients share one link, and says from which seed its impairments follow.
    #[must_use]
    pub fn with(mut self, is_shared: bool, seed: u64) -> Self {
        self.is_shared = is_shared;
        self.dice = Rng::new(seed);
        self
    }

    /// Where clients are to send to.
    ///
    /// # Errors
    ///
    /// The socket has none.
    pub fn address(&self) -> Result<SocketAddr> {
        Ok(self.socket.local_addr()?)
    }

    /// Relays until the command channel closes.
    ///
    /// # Errors
    ///
    /// The socket fails.
    pub async fn run(mut self, mut orders: Receiver<ShaperCommand>) -> Result<()> {
        let epoch = time::Instant::now();
        let mut buffer = vec![0; DATAGRAM_MAX];
        let socket = Arc::clone(&self.socket);
        loop {
            let due = self.waiting.peek().map(|Reverse(parcel)| parcel.at);
            let wait = due.unwrap_or(Instant(u64::MAX / 4)).0;
            tokio::select! {
                biased;
                () = time::sleep_until(epoch + Duration::from_micros(wait)), if due.is_some() => {
                    self.deliver(now(epoch));
                }
                read = socket.recv_from(&mut buffer) => {
                    let (length, from) = read?;
                    if let Some(client) = self.client(from).await {
                        let bytes = buffer.get(..length).unwrap_or_default().to_vec();
                        self.take(now(epoch), client, false, bytes);
                    }
                }
                Some(Answer { client, bytes }) = self.answers.1.recv() => {
                    self.take(now(epoch), client, true, bytes);
                }
                order = orders.recv() => match order {
                    Some(ShaperCommand::Change(weather)) => self.change(weather),
                    Some(ShaperCommand::Count(tell)) => {
                        let _gone = tell.send(self.counts);
                    }
                    None => return Ok(()),
                }
            }
        }
    }

    fn change(&mut self, weather: LinkConditions) {
        self.weather = weather;
        let terms = [Direction::Up, Direction::Down].map(|way| self.weather.params(way));
        for links in &mut self.links {
            links.iter_mut().zip(terms).for_each(|(link, terms)| link.change(terms));
        }
    }

    /// The client with an address; a new one gets its socket.
    async fn client(&mut self, address: SocketAddr) -> Option<usize> {
        if let Some(client) = self.by_address.get(&address) {
            return Some(*client);
        }
        if self.clients.len() >= CLIENTS_MAX {
            self.counts.dropped += 1;
            return None;
        }
        let any =
            SocketAddr::new(if self.to.is_ipv4() { [0; 4].into() } else { [0_u8; 16].into() }, 0);
        let socket = UdpSocket::bind(any).await.ok()?;
        socket.connect(self.to).await.ok()?;
        let socket = Arc::new(socket);
        let client = self.clients.len();
        tokio::spawn(read(client, Arc::clone(&socket), self.answers.0.clone()));
        self.clients.push(Client { address, socket });
        self.by_address.insert(address, client);
        if !self.is_shared || self.links.is_empty() {
            let mut link = |way| Link::new(self.weather.params(way), self.dice.next_u64());
            self.links.push([link(Direction::Up), link(Direction::Down)]);
        }
        Some(client)
    }

    fn take(&mut self, now: Instant, client: usize, is_down: bool, bytes: Vec<u8>) {
        let links = if self.is_shared { 0 } else { client };
        let Some([up, down]) = self.links.get_mut(links) else { return };
        match (if is_down { down } else { up }).send(now, bytes.len()) {
            Fate::Lost => self.counts.lost += 1,
            Fate::Dropped => self.counts.dropped += 1,
            Fate::Arrives(at, again) => {
                if let Some(again) = again {
                    self.wait(again, client, is_down, bytes.clone());
                }
                self.wait(at, client, is_down, bytes);
            }
        }
    }

    fn wait(&mut self, at: Instant, client: usize, is_down: bool, bytes: Vec<u8>) {
        if self.waiting.len() >= WAITING_MAX {
            self.counts.dropped += 1;
            return;
        }
        self.sent += 1;
        self.waiting.push(Reverse(DelayedDatagram {
            at,
            number: self.sent,
            client,
            is_down,
            bytes,
        }));
    }

    /// Passes on what has arrived by now. What a socket does not take at once is dropped, as a
    /// network would.
    fn deliver(&mut self, now: Instant) {
        while self.waiting.peek().is_some_and(|Reverse(parcel)| parcel.at <= now) {
            let Some(Reverse(parcel)) = self.waiting.pop() else { return };
            let Some(client) = self.clients.get(parcel.client) else { continue };
            let sent = if parcel.is_down {
                self.socket.try_send_to(&parcel.bytes, client.address)
            } else {
                client.socket.try_send(&parcel.bytes)
            };
            match sent {
                Ok(_) => self.counts.passed += 1,
                Err(_) => self.counts.dropped += 1,
            }
        }
    }
}

/// Reads what the node answers a client, until the relay is gone.
async fn read(client: usize, socket: Arc<UdpSocket>, answers: Sender<Answer>) {
    let mut buffer = vec![0; DATAGRAM_MAX];
    while !answers.is_closed() {
        // An error concerns one undeliverable datagram, not the socket.
        if let Ok(length) = socket.recv(&mut buffer).await {
            let bytes = buffer.get(..length).unwrap_or_default().to_vec();
            let _full = answers.try_send(Answer { client, bytes });
        }
    }
}

fn now(epoch: time::Instant) -> Instant {
    Instant(u64::try_from(epoch.elapsed().as_micros()).unwrap_or(u64::MAX))
}
