//! Screening by sender: whose commands are screened, and the queues that keep each sender's order.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher as _},
    sync::Arc,
    time::Duration,
};

use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError, Retry};
use tokio::time::Instant;

use super::{RejectionTest, UNSCREENED_BYTES_MAX};
use crate::{LogClient, dispatch::Waiter, timers::TICK};

/// A sender's commands are screened for this long after one was rejected.
pub(super) const SCREENED_FOR: Duration = Duration::from_secs(30);
/// Most senders whose rejection is remembered. One that is forgotten costs another log entry.
const REJECTED_MAX: usize = 65_536;
/// Most commands that wait in one sender's queue.
pub(super) const QUEUE_COMMANDS_MAX: usize = 4_096;
/// Large commands are refused while this many bytes wait in their sender's queue.
const QUEUE_BYTES_MAX: usize = 16 << 20;
/// Large commands are refused while this many bytes wait in all queues together.
const HELD_BYTES_MAX: usize = 256 << 20;

/// Which commands of a sender are screened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Screening {
    /// Large ones. For back ends.
    Large,
    /// Large ones, and all for a while after a rejection. For users.
    AfterRejection,
    /// All. For callers without a token, who can take any name.
    Always,
}

/// The origin of commands that keep their order.
#[derive(Clone, Copy, Debug)]
pub struct CommandSender {
    key: u64,
    screening: Screening,
}

impl CommandSender {
    /// The sender with this name.
    #[must_use]
    pub fn new(name: impl Hash, screening: Screening) -> Self {
        let mut hasher = DefaultHasher::new();
        name.hash(&mut hasher);
        Self { key: hasher.finish(), screening }
    }
}

/// A command on its way to the log.
pub(crate) struct HeldCommand {
    pub(crate) command: Vec<u8>,
    pub(crate) is_rejection: RejectionTest,
    pub(crate) waiter: Waiter,
}

/// The senders of one submitter. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct SenderQueues(Arc<Mutex<Senders>>);

#[derive(Default)]
struct Senders {
    /// When each was last rejected.
    rejected_at: BTreeMap<u64, Instant>,
    /// A sender has a queue, maybe empty, as long as a task screens its commands.
    queues: BTreeMap<u64, SenderQueue>,
    /// The bytes of all queues.
    bytes: usize,
}

#[derive(Default)]
struct SenderQueue {
    commands: Vec<HeldCommand>,
    /// Those of `commands`, and of the commands that are being screened.
    bytes: usize,
}

impl SenderQueues {
    /// Proposes a command at once, unless it is to be screened or waits behind one that is.
    pub(crate) fn submit(&self, log: &LogClient, sender: CommandSender, held: HeldCommand) {
        let bytes = held.command.len();
        let mut senders = self.0.lock();
        let has_queue = senders.queues.contains_key(&sender.key);
        // The lock is released before a waiter can run, because that notes rejections.
        if !has_queue && !senders.is_screened(sender, bytes) {
            drop(senders);
            return log.propose_for(Ok(held.command), held.waiter);
        }
        if !senders.has_room(sender, bytes) {
            drop(senders);
            metrics::counter!("stoa_log_screening_overflows_total").increment(1);
            let retry = Retry::After(TICK);
            return (held.waiter)(
                Err(NodeError { retry, ..ErrorCode::NodeOverloaded.into() }),
                None,
            );
        }

        senders.bytes += bytes;
        let queue = senders.queues.entry(sender.key).or_default();
        queue.bytes += bytes;
        queue.commands.push(held);
        drop(senders);
        if !has_queue {
            spawn::task(self.clone().screen_queue(log.clone(), sender.key));
        }
    }

    /// Notes that a command of the sender was rejected.
    pub(crate) fn note_rejection(&self, sender: CommandSender) {
        if sender.screening != Screening::AfterRejection {
            return;
        }
        let rejected_at = &mut self.0.lock().rejected_at;
        let now = Instant::now();
        if rejected_at.len() >= REJECTED_MAX {
            rejected_at.retain(|_, at| now.duration_since(*at) < SCREENED_FOR);
            // Otherwise every further rejection would search them all again.
            if rejected_at.len() > REJECTED_MAX / 2 {
                rejected_at.clear();
            }
        }
        rejected_at.insert(sender.key, now);
    }

    async fn screen_queue(self, log: LogClient, key: u64) {
        let mut done_bytes = 0;
        while let Some(batch) = self.next_batch(key, done_bytes) {
            done_bytes = batch.iter().map(|held| held.command.len()).sum();
            // All of a batch have arrived, so catching up once serves a run of refusals.
            let mut caught_up = None;
            for HeldCommand { command, is_rejection, waiter } in batch {
                match log.screen(&command, is_rejection, &mut caught_up).await {
                    Some(refusal) => waiter(refusal, None),
                    None => {
                        log.propose_for(Ok(command), waiter);
                        caught_up = None;
                    }
                }
            }
        }
    }

    /// Takes the commands that wait in a queue, or removes the queue if there are none.
    fn next_batch(&self, key: u64, done_bytes: usize) -> Option<Vec<HeldCommand>> {
        let mut senders = self.0.lock();
        senders.bytes -= done_bytes;
        let queue = senders.queues.get_mut(&key)?;
        queue.bytes -= done_bytes;
        if queue.commands.is_empty() {
            senders.queues.remove(&key);
            return None;
        }
        Some(std::mem::take(&mut queue.commands))
    }
}

impl Senders {
    fn is_screened(&mut self, sender: CommandSender, bytes: usize) -> bool {
        if bytes > UNSCREENED_BYTES_MAX || sender.screening == Screening::Always {
            return true;
        }
        let Some(rejected_at) = self.rejected_at.get(&sender.key) else { return false };
        let is_recent = rejected_at.elapsed() < SCREENED_FOR;
        if !is_recent {
            self.rejected_at.remove(&sender.key);
        }
        is_recent
    }

    /// Small commands are limited by number only, so that large ones cannot crowd them out.
    fn has_room(&self, sender: CommandSender, bytes: usize) -> bool {
        let queue = self.queues.get(&sender.key);
        let has_place = queue.is_none_or(|queue| queue.commands.len() < QUEUE_COMMANDS_MAX);
        let has_bytes =
            self.bytes < HELD_BYTES_MAX && queue.is_none_or(|queue| queue.bytes < QUEUE_BYTES_MAX);
        has_place && (has_bytes || bytes <= UNSCREENED_BYTES_MAX)
    }
}
