//! How a thread says that it has ended.

use tokio::sync::watch;

/// Held by a thread, whose end it reports also after a panic.
pub(crate) struct EndSignal(pub(crate) watch::Sender<bool>);

impl Drop for EndSignal {
    fn drop(&mut self) {
        self.0.send_replace(true);
    }
}
