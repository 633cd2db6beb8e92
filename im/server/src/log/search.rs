//! Searches of messages, on threads that may wait for the disk.

use std::{cell::Cell, sync::Arc, time::Duration};

use cluster_log::LogClient;
use im_core::requests::RequestError;
use im_search::Index;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError, Retry},
    im::UserId,
    store::{Direction, ScanControl, View},
};
use state_chat::{
    model::{Answer, Response, query::Search},
    to_wire,
};
use tokio::sync::Semaphore;

/// Searches that run or wait; more are refused.
const SEARCHES_MAX: usize = 1_024;
/// Each holds one of the few blocking threads, which files and passwords need too.
const RUNNING_MAX: usize = 8;
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// Answers searches. Cheap to clone.
#[derive(Clone)]
pub(super) struct Searches {
    log: LogClient,
    index: Index,
    admitted: Arc<Semaphore>,
    running: Arc<Semaphore>,
}

impl Searches {
    pub(super) fn new(log: LogClient, index: Index) -> Self {
        let admitted = Arc::new(Semaphore::new(SEARCHES_MAX));
        Self { log, index, admitted, running: Arc::new(Semaphore::new(RUNNING_MAX)) }
    }

    pub(super) async fn answer(
        self,
        viewer: Option<UserId>,
        search: Box<Search>,
    ) -> Result<Box<Answer>, RequestError> {
        let Ok(_admitted) = Arc::clone(&self.admitted).try_acquire_owned() else {
            metrics::counter!("stoa_im_searches_refused_total").increment(1);
            let retry = Retry::After(RETRY_AFTER);
            return Err(NodeError { retry, ..ErrorCode::NodeOverloaded.into() }.into());
        };

        // The semaphore is never closed.
        let _running = Arc::clone(&self.running).acquire_owned().await;
        let answer = spawn::blocking(move || self.run(viewer.as_ref(), &search));
        answer.await.map_err(|_| NodeError::from(ErrorCode::Internal))?
    }

    fn run(&self, viewer: Option<&UserId>, search: &Search) -> Result<Box<Answer>, RequestError> {
        let rows = ShortReads { log: &self.log, error: Cell::new(None) };
        let found = self.index.search(&rows, viewer, search);

        match rows.error.take() {
            Some(error) => Err(error.into()),
            None => Ok(Box::new(Answer::Response(Response::Found(to_wire::found(&found?))))),
        }
    }
}

/// The rows, held for one read at a time: commands would wait for the view of a whole search.
struct ShortReads<'a> {
    log: &'a LogClient,
    /// Why a read showed nothing.
    error: Cell<Option<NodeError>>,
}

impl ShortReads<'_> {
    fn read(&self, look: &mut dyn FnMut(&dyn View)) {
        if let Err(error) = self.log.view(look) {
            self.error.set(Some(error));
        }
    }
}

impl View for ShortReads<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        let mut value = None;
        self.read(&mut |rows| value = rows.get(key));
        value
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        // `visit` must not read rows itself: the store's lock is not reentrant.
        self.read(&mut |rows| rows.scan(from, to, direction, visit));
    }
}
