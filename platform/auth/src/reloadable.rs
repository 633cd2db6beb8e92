//! A setting that a configuration reload replaces while others use it.

use std::sync::Arc;

use tokio::sync::watch;

/// A shared value: all clones see what one of them sets.
#[derive(Debug, Default)]
pub struct Reloadable<T>(watch::Sender<Arc<T>>);

impl<T> Reloadable<T> {
    /// The first handle to `value`.
    pub fn new(value: T) -> Self {
        Self(watch::Sender::new(Arc::new(value)))
    }

    /// The value in force.
    #[must_use]
    pub fn get(&self) -> Arc<T> {
        Arc::clone(&self.0.borrow())
    }

    /// Replaces the value.
    pub fn set(&self, value: T) {
        self.0.send_replace(Arc::new(value));
    }

    /// Notifications of later values.
    #[must_use]
    pub fn subscribe(&self) -> watch::Receiver<Arc<T>> {
        self.0.subscribe()
    }
}

impl<T> Clone for Reloadable<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}
