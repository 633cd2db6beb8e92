//! The pieces that wait for the speech engine. The oldest makes room, so captions stay current.

use std::collections::VecDeque;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

/// Up to 15 s of speech.
const WAITING_MAX: usize = 3;

/// A queue for one reader.
pub(super) struct Backlog<T> {
    waiting: Mutex<VecDeque<T>>,
    arrival: Notify,
    /// Fires when nothing more comes.
    pub(super) closed: CancellationToken,
}

impl<T> Backlog<T> {
    pub(super) fn new() -> Self {
        Self { waiting: Mutex::default(), arrival: Notify::new(), closed: CancellationToken::new() }
    }

    /// Returns the piece that had to make room.
    pub(super) fn push(&self, piece: T) -> Option<T> {
        let mut waiting = self.waiting();
        let oldest = if waiting.len() == WAITING_MAX { waiting.pop_front() } else { None };
        waiting.push_back(piece);
        self.arrival.notify_one();
        oldest
    }

    pub(super) fn pop(&self) -> Option<T> {
        self.waiting().pop_front()
    }

    /// `None`: it is closed and empty.
    pub(super) async fn next(&self) -> Option<T> {
        loop {
            if let Some(piece) = self.pop() {
                return Some(piece);
            }
            if self.closed.run_until_cancelled(self.arrival.notified()).await.is_none() {
                return self.pop();
            }
        }
    }

    fn waiting(&self) -> MutexGuard<'_, VecDeque<T>> {
        self.waiting.lock()
    }
}
