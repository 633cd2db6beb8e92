//! Ordered command queue from the node to a shard.

use std::{
    collections::VecDeque,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::SeqCst},
        mpsc::{self, SyncSender, TryRecvError, TrySendError, sync_channel},
    },
};

use parking_lot::{Mutex, MutexGuard};
use proto::media::Delivery;

use crate::api::Command;

/// Commands that wait for a shard at most. A larger queue hides overload, a smaller one refuses
/// join bursts.
pub const COMMANDS_MAX: usize = 4096;

/// The shard's command queue is full, or its thread has ended; the command comes back.
#[derive(Debug, thiserror::Error)]
#[error("media thread queue is full or closed")]
pub struct Overloaded(pub Box<Command>);

/// Reliable data messages that wait beyond the queue at most. Their senders are held back, each
/// after a few dozen.
const OVERFLOW_MAX: usize = 65_536;

/// The node's end.
#[derive(Clone, Debug)]
pub(crate) struct Sender {
    queue: SyncSender<Command>,
    late: Arc<Overflow>,
}

/// The shard's end.
#[derive(Debug)]
pub(crate) struct Receiver {
    queue: mpsc::Receiver<Command>,
    late: Arc<Overflow>,
}

/// Reliable data messages that found the queue full: they were already acknowledged to their
/// sender.
#[derive(Debug, Default)]
struct Overflow {
    messages: Mutex<VecDeque<Command>>,
    /// There are some, or were a moment ago; later ones go behind them.
    is_used: AtomicBool,
}

pub(crate) fn channel() -> (Sender, Receiver) {
    let (sender, queue) = sync_channel(COMMANDS_MAX);
    let late = Arc::<Overflow>::default();
    (Sender { queue: sender, late: Arc::clone(&late) }, Receiver { queue, late })
}

impl Sender {
    /// Hands a command over without waiting.
    pub(crate) fn send(&self, command: Command) -> Result<(), Overloaded> {
        if !matches!(command, Command::Send { delivery: Delivery::Reliable, .. }) {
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
        let mut messages = self.late.messages();
        if messages.len() >= OVERFLOW_MAX {
            return Err(Overloaded(Box::new(command)));
        }
        messages.push_back(command);
        self.late.is_used.store(true, SeqCst);
        Ok(())
    }
}

fn refused(error: TrySendError<Command>) -> Overloaded {
    let (TrySendError::Full(command) | TrySendError::Disconnected(command)) = error;
    Overloaded(Box::new(command))
}

impl Receiver {
    /// The next command.
    pub(crate) fn next(&self) -> Result<Command, TryRecvError> {
        match self.queue.try_recv() {
            Err(TryRecvError::Empty) if self.late.is_used.load(SeqCst) => {
                let mut messages = self.late.messages();
                let next = messages.pop_front();
                self.late.is_used.store(!messages.is_empty(), SeqCst);
                next.ok_or(TryRecvError::Empty)
            }
            next => next,
        }
    }
}

impl Overflow {
    fn messages(&self) -> MutexGuard<'_, VecDeque<Command>> {
        self.messages.lock()
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    fn message(number: usize) -> Command {
        let payload = Bytes::copy_from_slice(&number.to_be_bytes());
        let delivery = Delivery::Reliable;
        Command::Send { peers: Vec::new(), delivery, payload, may_miss: false }
    }

    #[test]
    fn reliable_messages_wait_in_order_where_other_commands_are_refused() {
        const MESSAGES: usize = COMMANDS_MAX + 100;
        let (sender, receiver) = channel();
        (0..MESSAGES).for_each(|number| sender.send(message(number)).unwrap());
        assert!(sender.send(Command::Stop).is_err());
        for number in 0..MESSAGES {
            if number == COMMANDS_MAX / 2 {
                sender.send(message(MESSAGES)).unwrap();
            }
            let Ok(Command::Send { payload, .. }) = receiver.next() else { panic!("{number}") };
            assert_eq!(payload, number.to_be_bytes()[..]);
        }
        assert!(receiver.next().is_ok());
        assert!(matches!(receiver.next(), Err(TryRecvError::Empty)));
    }
}
