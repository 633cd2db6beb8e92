//! Reading a person's rows into the archive. No command is applied during a read, so each is short.

use std::time::Duration;

use cluster_log::LogClient;
use proto::{
    error::{ErrorCode, NodeError},
    im::UserId,
    store::View,
};
use serde_json::Value;
use tokio::time::sleep;

use crate::export::archive::Archive;

/// Rows of an ordinary page.
pub(crate) const PAGE_ROWS: usize = 100;
/// The pause before each read, in which commands are applied.
const PAUSE: Duration = Duration::from_millis(1);
/// The pause while the node has too many reads.
const OVERLOAD_PAUSE: Duration = Duration::from_millis(250);

/// An export while it is written.
pub(crate) struct Pages {
    pub(crate) log: LogClient,
    pub(crate) user: UserId,
    pub(crate) archive: Archive,
}

/// The lines of a page, and where the next one begins.
pub(crate) struct Page<Cursor> {
    pub(crate) lines: Vec<Value>,
    pub(crate) next: Option<Cursor>,
}

impl Pages {
    /// Reads something about the user.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        look: impl FnOnce(&dyn View, &UserId) -> T + Clone + Send + 'static,
    ) -> Result<T, NodeError> {
        sleep(PAUSE).await;
        loop {
            let (look, user) = (look.clone(), self.user.clone());
            match self.log.read(move |rows| look(rows, &user)).await {
                Err(error) if error.code == ErrorCode::NodeOverloaded => {
                    sleep(OVERLOAD_PAUSE).await;
                }
                read => return read,
            }
        }
    }

    /// Appends all pages to the present entry. The first one has no cursor.
    pub(crate) async fn append_all<Cursor: Clone + Send + 'static>(
        &mut self,
        page: impl FnOnce(&dyn View, &UserId, Option<Cursor>) -> Page<Cursor> + Clone + Send + 'static,
    ) -> Result<(), NodeError> {
        let mut cursor = None;
        loop {
            let page = page.clone();
            let Page { lines, next } =
                self.read(move |rows, user| page(rows, user, cursor)).await?;
            self.archive.append_lines(&lines).await?;

            if next.is_none() {
                return Ok(());
            }
            cursor = next;
        }
    }
}
