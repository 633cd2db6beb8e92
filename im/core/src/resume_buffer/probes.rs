//! Probes of a session: whether its client answers a ping now.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;

/// The probes that wait for a session's next pong.
#[derive(Debug, Default)]
pub struct Probes {
    is_ping_due: AtomicBool,
    /// Those that gave up are dropped with the next one.
    waiting: Mutex<Vec<oneshot::Sender<Duration>>>,
}

impl Probes {
    /// Adds a probe, which gets the time since the user was active. The caller wakes the session.
    pub fn begin(&self) -> oneshot::Receiver<Duration> {
        let (sender, receiver) = oneshot::channel();
        let mut waiting = self.lock();
        waiting.retain(|earlier| !earlier.is_closed());
        waiting.push(sender);
        self.is_ping_due.store(true, Ordering::Relaxed);
        receiver
    }

    /// Whether the session must send a ping; true once for any number of new probes.
    pub fn take_ping(&self) -> bool {
        self.is_ping_due.load(Ordering::Relaxed) && self.is_ping_due.swap(false, Ordering::Relaxed)
    }

    /// Answers every probe.
    pub fn on_pong(&self, idle_for: Duration) {
        for probe in std::mem::take(&mut *self.lock()) {
            // It may have given up.
            let _ = probe.send(idle_for);
        }
    }

    fn lock(&self) -> MutexGuard<'_, Vec<oneshot::Sender<Duration>>> {
        self.waiting.lock()
    }
}
