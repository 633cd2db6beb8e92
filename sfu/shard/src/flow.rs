//! Backpressure for reliable data messages: a client is read from only as fast as its receivers
//! take what it sends.

use std::sync::{
    Arc,
    atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
};

use bytes::Bytes;
use mio::Waker;

/// Messages of one client between its shard and their receivers at most. Each is an event in a
/// queue of its session, which also holds all its other events.
pub(crate) const MESSAGES_MAX: usize = 64;

/// Counts a client's messages for as long as their bytes exist anywhere in the process. Cheap to
/// clone.
#[derive(Clone, Debug)]
pub struct Flow(Arc<Counts>);

#[derive(Debug)]
struct Counts {
    bytes: AtomicUsize,
    messages: AtomicUsize,
    /// Bytes that have reached their receivers since the beginning; wraps around.
    passed: AtomicUsize,
    /// The shard wants to be woken when there are at most so many bytes.
    wake_at: AtomicUsize,
    is_awaited: AtomicBool,
    waker: Arc<Waker>,
}

impl Flow {
    pub(crate) fn new(waker: Arc<Waker>) -> Self {
        Self(Arc::new(Counts {
            bytes: AtomicUsize::new(0),
            messages: AtomicUsize::new(0),
            passed: AtomicUsize::new(0),
            wake_at: AtomicUsize::new(0),
            is_awaited: AtomicBool::new(false),
            waker,
        }))
    }

    /// Counts a message to others until the last clone of what is returned is dropped.
    #[must_use]
    pub fn count(&self, message: Bytes) -> Bytes {
        self.hold(message, true)
    }

    /// Counts a message as it came from the client, while it is made into one to others.
    pub(crate) fn count_raw(&self, message: Bytes) -> Bytes {
        self.hold(message, false)
    }

    fn hold(&self, message: Bytes, is_final: bool) -> Bytes {
        self.0.bytes.fetch_add(message.len(), SeqCst);
        self.0.messages.fetch_add(1, SeqCst);
        Bytes::from_owner(CountedMessage { message, is_final, flow: self.clone() })
    }

    /// Bytes in flight.
    pub(crate) fn bytes(&self) -> usize {
        self.0.bytes.load(SeqCst)
    }

    /// Messages in flight.
    pub(crate) fn messages(&self) -> usize {
        self.0.messages.load(SeqCst)
    }

    /// Bytes that have reached their receivers since the beginning; wraps around.
    pub(crate) fn passed(&self) -> usize {
        self.0.passed.load(SeqCst)
    }

    /// Has the shard woken when at most `bytes` and half of [`MESSAGES_MAX`] are in flight. The
    /// shard looks around by itself a few times a second: what is dropped at this very moment
    /// delays it no longer than that.
    pub(crate) fn wake_at(&self, bytes: usize) {
        self.0.wake_at.store(bytes, SeqCst);
        self.0.is_awaited.store(true, SeqCst);
    }
}

/// A message that is counted.
struct CountedMessage {
    message: Bytes,
    /// Dropping it completes the message's delivery.
    is_final: bool,
    flow: Flow,
}

impl AsRef<[u8]> for CountedMessage {
    fn as_ref(&self) -> &[u8] {
        &self.message
    }
}

impl Drop for CountedMessage {
    fn drop(&mut self) {
        let (counts, len) = (&self.flow.0, self.message.len());
        if self.is_final {
            counts.passed.fetch_add(len, SeqCst);
        }
        let bytes = counts.bytes.fetch_sub(len, SeqCst) - len;
        let messages = counts.messages.fetch_sub(1, SeqCst) - 1;
        let is_low = bytes <= counts.wake_at.load(SeqCst) && messages <= MESSAGES_MAX / 2;
        if is_low && counts.is_awaited.swap(false, SeqCst) {
            // A wake-up that fails leaves it to the thread's next turn.
            let _ = counts.waker.wake();
        }
    }
}
