//! Sends one stream to one edge.

use std::time::Duration;

use axum::extract::ws::{Message, WebSocket};
use live_core::{gop_cache::NewUnits, media::Unit};
use tokio::time::{Instant, sleep, timeout};

use super::{COPIES_MAX, EdgeServer};
use crate::{
    edge::wire::{self, HEARTBEAT_EVERY, StreamMessage},
    registry::FrameReader,
};

/// A message ends with the frame that reaches this size. A whole GOP would count as silence while
/// it travels, and both ends would keep buffers as large.
const MESSAGE_BYTES: usize = 32 * 1024;
/// With more copies than this, frames gather for so long. That adds to their latency, and saves two
/// of three writes.
const UNBATCHED_COPIES_MAX: usize = 256;
const BATCH_FOR: Duration = Duration::from_millis(40);
/// An edge that takes no message for this long has gone.
const SEND_WITHIN: Duration = Duration::from_secs(10);

/// Runs until the stream ends, the edge goes, or its key is no longer valid. An edge that falls
/// behind skips to the newest key frame, as a viewer does.
pub(super) async fn send(
    server: &EdgeServer,
    key_digest: &str,
    mut socket: WebSocket,
    mut reader: FrameReader,
) -> Option<()> {
    let mut checked_at = Instant::now();
    let heartbeat = |_| Some(NewUnits::default());

    while let Some(mut fresh) =
        timeout(HEARTBEAT_EVERY, reader.next()).await.unwrap_or_else(heartbeat)
    {
        if checked_at.elapsed() >= HEARTBEAT_EVERY {
            // Without a link this edge would soon say that the stream has ended, although others
            // behind the same balancer still have it.
            let may_go_on = server.accepts(key_digest) && server.chain().is_some();
            checked_at = may_go_on.then(Instant::now)?;
        }

        while let Some(units) = split_off_front(&mut fresh.units) {
            write(&mut socket, &StreamMessage::Units(NewUnits { units, opus: Vec::new() })).await?;
        }
        write(&mut socket, &StreamMessage::Units(fresh)).await?;

        if COPIES_MAX - server.0.copies.permits.available_permits() > UNBATCHED_COPIES_MAX {
            sleep(BATCH_FOR).await;
        }
    }
    write(&mut socket, &StreamMessage::Ended).await
}

/// Takes the units of one message, unless all of them fit.
fn split_off_front(units: &mut Vec<Unit>) -> Option<Vec<Unit>> {
    let mut bytes = 0;
    let count = units.iter().position(|unit| {
        let is_full = bytes >= MESSAGE_BYTES;
        if let Unit::Frame(frame) = unit {
            bytes += frame.data.len();
        }
        is_full
    })?;
    Some(units.drain(..count).collect())
}

async fn write(socket: &mut WebSocket, message: &StreamMessage) -> Option<()> {
    timeout(SEND_WITHIN, socket.send(Message::Binary(wire::encode(message)))).await.ok()?.ok()
}
