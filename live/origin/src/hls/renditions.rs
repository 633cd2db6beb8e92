//! Renditions of a stream: other qualities, which are served under its name and access rules and
//! are no streams of their own.

use std::sync::{Arc, Weak};

use futures_util::future::BoxFuture;
use live_core::{
    hls::{Follower, Variant},
    media::Unit,
};
use proto::id::StreamName;

use super::{Hls, StreamSegmenter};
use crate::{Error, registry::StreamError};

/// What makes renditions.
pub trait Renditions: Send + Sync {
    /// Those that viewers of a stream can have now. It starts no work.
    fn offered<'a>(&'a self, stream: &'a StreamName) -> BoxFuture<'a, Vec<Variant>>;

    /// One of them, for a request that was admitted.
    fn watch<'a>(
        &'a self,
        stream: &'a StreamName,
        rendition: &'a str,
    ) -> BoxFuture<'a, Result<RenditionSegmenter, Error>>;
}

/// The playlist and the files of a rendition. Cheap to clone.
#[derive(Clone)]
pub struct RenditionSegmenter(pub(super) Arc<StreamSegmenter>);

/// Fills a [`RenditionSegmenter`].
pub struct RenditionWriter {
    own: Arc<StreamSegmenter>,
    source: Arc<StreamSegmenter>,
    follower: Follower,
}

impl Hls {
    /// Serves these renditions for as long as they exist. Only the first call counts.
    pub fn set_renditions(&self, renditions: Weak<dyn Renditions>) {
        self.shared.renditions.get_or_init(|| renditions);
    }

    pub(super) fn renditions(&self) -> Option<Arc<dyn Renditions>> {
        self.shared.renditions.get()?.upgrade()
    }

    /// Begins an empty rendition of a stream.
    ///
    /// # Errors
    /// There is no such stream.
    pub fn begin_rendition(&self, stream: &StreamName) -> Result<RenditionWriter, StreamError> {
        let source = self.segmenter_for(stream.as_str(), true)?;
        let own =
            Arc::new(StreamSegmenter::new(self.shared.config.settings, source.tenure.clone()));
        Ok(RenditionWriter { own, source, follower: Follower::default() })
    }
}

impl RenditionSegmenter {
    /// Whether another broadcast has begun since this did, or the publisher has been at another
    /// node and is back. Its playlist would then go backwards for players.
    #[must_use]
    pub fn is_outdated(&self) -> bool {
        self.0.tenure.is_over()
    }
}

impl RenditionWriter {
    /// What viewers read.
    #[must_use]
    pub fn segmenter(&self) -> RenditionSegmenter {
        RenditionSegmenter(Arc::clone(&self.own))
    }

    /// Takes the next unit, on the time line that the source has on this node.
    pub fn push(&mut self, unit: Unit) {
        self.own.follow(&self.source, &mut self.follower, unit);
    }

    /// The source has ended, and so does the playlist.
    pub fn end(self) {
        self.own.end();
    }
}
