//! TURN over UDP: one socket, demultiplexed to a task per allocation.

use std::{
    collections::HashMap,
    io::{self, IoSliceMut},
    net::{IpAddr, SocketAddr},
    slice,
    sync::Arc,
};

use quinn_udp::{RecvMeta, Transmit, UdpSocketState};
use socket2::SockRef;
use tokio::{io::Interest, net::UdpSocket, sync::mpsc, task::JoinSet};

use super::{
    Shared,
    client::{Client, Downlink, QUEUE_MAX},
    count,
};
use crate::protocol::{Refusal, framing::MESSAGE_BYTES_MAX};

/// Kernel buffers in each direction, as far as the system allows.
const BUFFER_BYTES: usize = 4 << 20;

/// The client's address, and the local one that it sent to and expects responses from.
type Path = (SocketAddr, Option<IpAddr>);

pub(super) struct Socket {
    io: UdpSocket,
    state: UdpSocketState,
}

impl Socket {
    pub(super) async fn bind(address: SocketAddr) -> io::Result<Self> {
        let io = UdpSocket::bind(address).await?;
        SockRef::from(&io).set_recv_buffer_size(BUFFER_BYTES)?;
        SockRef::from(&io).set_send_buffer_size(BUFFER_BYTES)?;
        Ok(Self { state: UdpSocketState::new((&io).into())?, io })
    }

    /// Receives a datagram, or a GRO run of them.
    async fn receive(&self, buffer: &mut [u8]) -> io::Result<RecvMeta> {
        let (mut buffers, mut meta) = ([IoSliceMut::new(buffer)], RecvMeta::default());
        let read = || self.state.recv((&self.io).into(), &mut buffers, slice::from_mut(&mut meta));
        self.io.async_io(Interest::READABLE, read).await?;
        Ok(meta)
    }
}

struct UdpDownlink(Arc<Socket>, Path);

impl Downlink for UdpDownlink {
    fn respond(&self, packet: Vec<u8>) {
        let (Socket { io, state }, (destination, src_ip)) = (&*self.0, self.1);
        let transmit =
            Transmit { destination, ecn: None, contents: &packet, segment_size: None, src_ip };
        if state.try_send(io.into(), &transmit).is_err() {
            count(Refusal::QueueFull);
        }
    }

    fn relay(&self, packet: Vec<u8>) {
        self.respond(packet);
    }
}

pub(super) async fn serve(socket: Arc<Socket>, shared: Arc<Shared>) {
    // Only clients with an allocation are kept, so the node's quota limits the map.
    let mut clients: HashMap<Path, mpsc::Sender<Vec<u8>>> = HashMap::new();
    let mut tasks = JoinSet::new();
    let mut buffer = vec![0; usize::from(u16::MAX)];
    loop {
        let received = socket.receive(&mut buffer).await;
        while let Some(Ok(path)) = tasks.try_join_next() {
            if clients.get(&path).is_some_and(mpsc::Sender::is_closed) {
                clients.remove(&path);
            }
        }
        let Ok(meta) = received else { continue };
        let path = (meta.addr, meta.dst_ip);
        for packet in buffer.get(..meta.len).unwrap_or_default().chunks(meta.stride.max(1)) {
            if packet.len() > MESSAGE_BYTES_MAX {
                count(Refusal::Malformed);
            } else if let Some(queue) = clients.get(&path).filter(|queue| !queue.is_closed()) {
                queue.try_send(packet.to_vec()).unwrap_or_else(|_| count(Refusal::QueueFull));
            } else {
                let downlink = UdpDownlink(Arc::clone(&socket), path);
                let mut client = Client::new(Arc::clone(&shared), meta.addr, "udp", downlink);
                client.on_client(packet);
                if client.is_allocated() {
                    let (queue, packets) = mpsc::channel(QUEUE_MAX);
                    clients.insert(path, queue);
                    tasks.spawn(async move {
                        client.run(packets).await;
                        path
                    });
                }
            }
        }
    }
}
