//! The index of chat messages: derived state that each node keeps for itself, with tantivy.
//!
//! The index only proposes candidates; [`state_chat::search`] checks them against the rows. The
//! thread that applies commands hands the messages that they wrote to a [`Feed`]. There they wait
//! in memory, where searches see them at once, until the [`Indexer`] writes a large batch. Whatever
//! the feed missed, by a restart, a snapshot or an overflow, the indexer finds by comparing the
//! index with the rows; a rebuild is that comparison with an empty index. Meanwhile searches scan.
//!
//! Codemap: `feed` the changes in memory; `indexer` the thread; `catch_up` the comparison; `files`
//! the folder, commits and merges; `update` what a commit changes; `new_segment` what it adds;
//! `schema` documents; `terms` their tokens; `snapshot` reading; `candidates` answering;
//! `fingerprints` which file has which name; `meta_checksum` guards the list of segments; `upkeep`
//! an operator's requests.

mod candidates;
mod catch_up;
mod clock;
mod feed;
mod files;
mod fingerprints;
mod indexer;
mod meta_checksum;
mod new_segment;
mod schema;
mod snapshot;
mod terms;
mod update;
mod upkeep;

use std::{io, sync::Arc};

use proto::{
    im::{Reject, UserId},
    store::View,
};
use state_chat::{
    SearchMethod,
    model::query::{Search, SearchResults},
};

use self::{candidates::CompleteIndex, feed::Shared, upkeep::UpkeepTask};
pub use self::{
    feed::Feed,
    indexer::{ERASE_WITHIN, Host, Indexer, Settings},
    upkeep::Verification,
};

/// A node's index. Cheap to clone. Until it is started and has caught up, it answers by scanning.
#[derive(Clone, Default)]
pub struct Index(Arc<Shared>);

impl Index {
    /// The feed, which must be shown every command from the node's start on.
    #[must_use]
    pub fn feed(&self) -> Feed {
        Feed::new(Arc::clone(&self.0))
    }

    /// Starts the thread that keeps the files.
    ///
    /// # Errors
    /// The system refuses the thread.
    pub fn start(&self, settings: Settings, host: impl Host) -> io::Result<Indexer> {
        Indexer::start(Arc::clone(&self.0), settings, Box::new(host))
    }

    /// Whether it has every message, so that searches use it.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.0.state.lock().is_complete
    }

    /// Reads the files and compares them with their checksums. Blocks, also while the index
    /// catches up.
    ///
    /// # Errors
    /// The node stops, or damaged files cannot be deleted.
    pub fn verify(&self) -> io::Result<Verification> {
        upkeep::request(&self.0, UpkeepTask::Verify)
    }

    /// Returns when no file has terms of a text that was removed before the call. Blocks.
    ///
    /// # Errors
    /// As [`Self::verify`].
    pub fn erase_removed(&self) -> io::Result<()> {
        upkeep::request(&self.0, UpkeepTask::Erase).map(drop)
    }

    /// Answers a search of `viewer`, or of the back end. Blocks.
    ///
    /// # Errors
    /// As [`state_chat::search`].
    pub fn search(
        &self,
        rows: &dyn View,
        viewer: Option<&UserId>,
        search: &Search,
    ) -> Result<SearchResults, Reject> {
        let index = CompleteIndex::of(&self.0);
        let (method, label) = match &index {
            Some(index) => (SearchMethod::Index(index), "index"),
            None => (SearchMethod::Scan, "scan"),
        };
        metrics::counter!("stoa_im_searches_total", "method" => label).increment(1);
        state_chat::search(rows, viewer, search, method)
    }
}
