//! Ordered command queue from the node to a shard.

use std::{
    collections::VecDeque,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
        mpsc::{self, SyncSender, TryRecvError, TrySendError, sync_channel},
    },
};

use parking_lot::{Mutex, MutexGuard};
use proto::media::Delivery;

use crate::api::ShardCommand;

/// Commands that wait for a shard before media and lossy messages are refused and the others
/// overflow.
pub const COMMANDS_MAX: usize = 4096;

/// The shard's command queue is full, or its thread has ended; the command comes back.
#[derive(Debug, thiserror::Error)]
#[error("media thread queue is full or closed")]
pub struct Overloaded(pub Box<ShardCommand>);

/// Commands that wait beyond the queue at most. A new track brings one for each subscriber at once.
/// The senders of reliable messages are held back, each after a few dozen.
const OVERFLOW_MAX: usize = 65_536;
/// Most bytes of descriptions and candidates among them, whose senders are not held back.
const OVERFLOW_SDP_BYTES_MAX: usize = 64 << 20;

/// The node's end.
#[derive(Clone, Debug)]
pub(crate) struct Sender {
    queue: SyncSender<ShardCommand>,
    late: Arc<Overflow>,
}

/// The shard's end.
#[derive(Debug)]
pub(crate) struct Receiver {
    queue: mpsc::Receiver<ShardCommand>,
    late: Arc<Overflow>,
}

/// Commands that found the queue full, and that nobody would repeat.
#[derive(Debug, Default)]
struct Overflow {
    commands: Mutex<VecDeque<ShardCommand>>,
    /// There are some, or were a moment ago; later ones go behind them.
    is_used: AtomicBool,
    /// The sum of their [`sdp_bytes`]; changed only under the lock.
    sdp_bytes: AtomicUsize,
}

pub(crate) fn channel() -> (Sender, Receiver) {
    let (sender, queue) = sync_channel(COMMANDS_MAX);
    let late = Arc::<Overflow>::default();
    (Sender { queue: sender, late: Arc::clone(&late) }, Receiver { queue, late })
}

impl Sender {
    /// Hands a command over without waiting.
    pub(crate) fn send(&self, command: ShardCommand) -> Result<(), Overloaded> {
        if matches!(
            command,
            ShardCommand::Send { delivery: Delivery::Lossy, .. }
                | ShardCommand::InjectPackets { .. }
        ) {
            // The overflow is read only when the queue is empty, which these must not prevent.
            if self.late.is_used.load(SeqCst) {
                return Err(Overloaded(Box::new(command)));
            }
            return self.queue.try_send(command).map_err(refused);
        }
        let command = if self.late.is_used.load(SeqCst) {
            command
        } else {
            match self.queue.try_send(command) {
                Ok(()) => return Ok(()),
                Err(TrySendError::Full(command)) => command,
                Err(error @ TrySendError::Disconnected(_)) => return Err(refused(error)),
            }
        };
        let mut commands = self.late.commands();
        let bytes = self.late.sdp_bytes.load(SeqCst) + sdp_bytes(&command);
        if commands.len() >= OVERFLOW_MAX || bytes > OVERFLOW_SDP_BYTES_MAX {
            return Err(Overloaded(Box::new(command)));
        }
        commands.push_back(command);
        self.late.sdp_bytes.store(bytes, SeqCst);
        self.late.is_used.store(true, SeqCst);
        Ok(())
    }
}

fn sdp_bytes(command: &ShardCommand) -> usize {
    match command {
        ShardCommand::Offer { sdp, .. } | ShardCommand::Answer { sdp, .. } => sdp.len(),
        ShardCommand::Candidate { candidate, .. } => candidate.len(),
        _ => 0,
    }
}

fn refused(error: TrySendError<ShardCommand>) -> Overloaded {
    let (TrySendError::Full(command) | TrySendError::Disconnected(command)) = error;
    Overloaded(Box::new(command))
}

impl Receiver {
    /// The next command.
    pub(crate) fn next(&self) -> Result<ShardCommand, TryRecvError> {
        match self.queue.try_recv() {
            Err(TryRecvError::Empty) if self.late.is_used.load(SeqCst) => {
                let mut commands = self.late.commands();
                // The queue may have filled and overflowed since it was found empty.
                if let Ok(earlier) = self.queue.try_recv() {
                    return Ok(earlier);
                }
                let next = commands.pop_front();
                self.late.sdp_bytes.fetch_sub(next.as_ref().map_or(0, sdp_bytes), SeqCst);
                self.late.is_used.store(!commands.is_empty(), SeqCst);
                next.ok_or(TryRecvError::Empty)
            }
            next => next,
        }
    }
}

impl Overflow {
    fn commands(&self) -> MutexGuard<'_, VecDeque<ShardCommand>> {
        self.commands.lock()
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use proto::id::{PeerId, TrackKey};

    use super::*;

    fn message(number: usize) -> ShardCommand {
        let payload = Bytes::copy_from_slice(&number.to_be_bytes());
        let delivery = Delivery::Reliable;
        ShardCommand::Send { peers: Vec::new(), delivery, payload, is_broadcast: false }
    }

    #[test]
    fn a_command_for_each_peer_of_the_largest_room_waits_in_order_but_sdp_is_bounded() {
        let (sender, receiver) = channel();
        let peers = (0..proto::room::model::PARTICIPANTS_MAX).map(|peer| PeerId(peer.into()));
        peers.clone().for_each(|peer| sender.send(ShardCommand::Close { peer }).unwrap());
        let answer = |bytes| ShardCommand::Answer { peer: PeerId(0), sdp: "v".repeat(bytes) };
        assert!(sender.send(answer(OVERFLOW_SDP_BYTES_MAX)).is_ok());
        assert!(sender.send(answer(1)).is_err());

        for next in peers {
            assert!(matches!(receiver.next(), Ok(ShardCommand::Close { peer }) if peer == next));
        }
        assert!(receiver.next().is_ok());
        assert_eq!(sender.late.sdp_bytes.load(SeqCst), 0);
    }

    #[test]
    fn reliable_messages_wait_in_order_where_lossy_ones_are_refused() {
        const MESSAGES: usize = COMMANDS_MAX + 100;
        let (sender, receiver) = channel();
        (0..MESSAGES).for_each(|number| sender.send(message(number)).unwrap());
        let lossy = ShardCommand::Send {
            peers: Vec::new(),
            delivery: Delivery::Lossy,
            payload: Bytes::new(),
            is_broadcast: true,
        };
        assert!(sender.send(lossy).is_err());
        let media = ShardCommand::InjectPackets { track: TrackKey(0), packets: Vec::new() };
        assert!(sender.send(media).is_err());
        for number in 0..MESSAGES {
            if number == COMMANDS_MAX / 2 {
                sender.send(message(MESSAGES)).unwrap();
            }
            let Ok(ShardCommand::Send { payload, .. }) = receiver.next() else {
                panic!("{number}")
            };
            assert_eq!(payload, number.to_be_bytes()[..]);
        }
        assert!(receiver.next().is_ok());
        assert!(matches!(receiver.next(), Err(TryRecvError::Empty)));
    }
}
