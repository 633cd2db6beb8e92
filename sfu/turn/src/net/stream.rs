//! TURN over TCP and TLS. The allocation ends with its connection.

use std::{io, net::SocketAddr, sync::Arc, time::Duration};

use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader},
    sync::mpsc,
    time::timeout,
};

use super::{
    Shared, Stream,
    client::{Client, Downlink, QUEUE_MAX},
    count,
};
use crate::protocol::{Refusal, framing};

/// Queue slots that media leaves to responses: over TCP, clients do not repeat requests.
const RESPONSE_SLOTS: usize = 16;
/// Packets in one write.
const BATCH_MAX: usize = 64;
/// A client that does not take a batch in this time loses its connection.
const WRITE_WITHIN: Duration = Duration::from_secs(30);

impl Downlink for mpsc::Sender<Vec<u8>> {
    fn respond(&self, packet: Vec<u8>) {
        self.try_send(packet).unwrap_or_else(|_| count(Refusal::QueueFull));
    }

    fn relay(&self, packet: Vec<u8>) {
        if self.capacity() > RESPONSE_SLOTS {
            self.respond(packet);
        } else {
            count(Refusal::QueueFull);
        }
    }
}

/// Serves one connection. A congested downlink does not hold up the uplink.
pub(super) async fn serve(
    stream: Box<dyn Stream>,
    address: SocketAddr,
    transport: &'static str,
    shared: Arc<Shared>,
) {
    let (reader, writer) = tokio::io::split(stream);
    let (uplink, received) = mpsc::channel(BATCH_MAX);
    let (downlink, to_send) = mpsc::channel(QUEUE_MAX);
    // Each stage ends when the one before it has ended and its queue is empty.
    let client = Client::new(shared, address, transport, downlink).run(received);
    let input = async {
        let _ = tokio::join!(read(BufReader::new(reader), uplink), client);
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = input => {}
        _ = write(writer, to_send) => {}
    }
}

async fn read(mut reader: impl AsyncRead + Unpin, to: mpsc::Sender<Vec<u8>>) -> io::Result<()> {
    loop {
        let mut head = [0; 4];
        reader.read_exact(&mut head).await?;
        let Some(length) = framing::message_length(head) else {
            count(Refusal::Malformed);
            return Err(io::ErrorKind::InvalidData.into());
        };
        let mut packet = vec![0; length];
        head.as_slice().chain(&mut reader).read_exact(&mut packet).await?;
        if to.send(packet).await.is_err() {
            return Ok(());
        }
    }
}

async fn write(
    mut writer: impl AsyncWrite + Unpin,
    mut packets: mpsc::Receiver<Vec<u8>>,
) -> io::Result<()> {
    let mut batch = Vec::new();
    while packets.recv_many(&mut batch, BATCH_MAX).await > 0 {
        let written = async {
            writer.write_all(&batch.concat()).await?;
            writer.flush().await
        };
        timeout(WRITE_WITHIN, written).await??;
        batch.clear();
    }
    Ok(())
}
