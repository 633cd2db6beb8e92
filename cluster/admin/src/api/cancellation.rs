//! Blocking work that ends when its request is dropped, so that a proxy's retries do not pile up
//! exports.

use std::{
    io::{self, Write},
    sync::{Arc, Weak},
};

use platform_runtime::spawn;
use tokio::{sync::Mutex, task::JoinError};

/// Held by the work that runs. Work notices a dropped request only when it writes, and an export
/// may first wait minutes for a snapshot to be installed.
static TURN: Mutex<()> = Mutex::const_new(());

/// Runs `work` off the reactor, one at a time. Its argument lives as long as this future.
pub(crate) async fn run_while_awaited<T: Send + 'static>(
    work: impl FnOnce(Weak<()>) -> T + Send + 'static,
) -> Result<T, JoinError> {
    let turn = TURN.lock().await;
    let awaiting = Arc::new(());
    let request = Arc::downgrade(&awaiting);

    let running = spawn::blocking(move || {
        let _turn = turn;
        work(request)
    });
    running.await
}

/// A writer that fails once its request is dropped.
pub(crate) struct WhileAwaited<W> {
    pub(crate) into: W,
    pub(crate) request: Weak<()>,
}

impl<W: Write> Write for WhileAwaited<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.request.upgrade().ok_or(io::ErrorKind::ConnectionAborted)?;
        self.into.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.into.flush()
    }
}

#[cfg(test)]
mod tests {
    use std::io::{self, Write as _};

    use futures_util::FutureExt as _;
    use tokio::sync::oneshot;

    use super::{TURN, WhileAwaited, run_while_awaited};

    #[tokio::test]
    async fn work_writes_only_for_as_long_as_it_is_awaited() {
        let write = |request| WhileAwaited { into: io::sink(), request }.write_all(b"rows");
        run_while_awaited(write).await.unwrap().unwrap();

        let (resume, resumed) = oneshot::channel();
        let (report, written) = oneshot::channel();
        let dropped = run_while_awaited(move |request| {
            resumed.blocking_recv().unwrap();
            report.send(write(request)).unwrap();
        });
        assert!(dropped.now_or_never().is_none());
        assert!(TURN.try_lock().is_err());

        resume.send(()).unwrap();
        assert_eq!(written.await.unwrap().unwrap_err().kind(), io::ErrorKind::ConnectionAborted);
    }
}
