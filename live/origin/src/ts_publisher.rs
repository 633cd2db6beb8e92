//! Publishes an MPEG transport stream, whichever protocol carries it.

use live_core::ts::{Demuxer, TsError};

use crate::{TsMonitor, registry::Publisher};

/// Turns the bytes of a transport stream into a live stream. Dropping it means that the push was
/// interrupted; [`TsPublisher::end`], that this was all.
#[derive(Debug)]
pub struct TsPublisher {
    publisher: Publisher,
    demuxer: Demuxer,
    monitor: TsMonitor,
}

/// Why no more of a transport stream is taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TsPublishError {
    /// The stream cannot be read.
    #[error(transparent)]
    Unreadable(#[from] TsError),
    /// The publisher has lost its hold on the stream.
    #[error("the publisher was ended")]
    Ended,
}

impl TsPublisher {
    /// Begins before the first byte.
    #[must_use]
    pub fn new(publisher: Publisher) -> Self {
        Self { publisher, demuxer: Demuxer::default(), monitor: TsMonitor::default() }
    }

    /// Takes the next bytes, which may be cut anywhere. Never blocks. Returns whether they
    /// completed any audio or video, so that the caller can give up on a sender of padding.
    ///
    /// # Errors
    /// The connection should be closed.
    pub fn handle_input(&mut self, bytes: &[u8]) -> Result<bool, TsPublishError> {
        self.demuxer.handle_input(bytes)?;
        if self.monitor.check(&mut self.demuxer) {
            self.publisher.set_fault(self.monitor.fault());
        }
        self.publish_ready()
    }

    /// Learns that bytes are missing before the next input.
    pub fn handle_loss(&mut self) {
        self.demuxer.handle_loss();
    }

    /// Publishes the last frames and ends the stream. A last frame that is cut short is no fault:
    /// libsrt discards what it has not sent when an encoder closes it.
    pub fn end(mut self) {
        if self.demuxer.finish().is_ok() {
            let _ends_anyway = self.publish_ready();
        }
        self.publisher.end();
    }

    /// The hold on the stream.
    #[must_use]
    pub const fn publisher(&self) -> &Publisher {
        &self.publisher
    }

    fn publish_ready(&mut self) -> Result<bool, TsPublishError> {
        let mut has_media = false;
        while let Some(demuxed) = self.demuxer.poll() {
            has_media |= demuxed.dts().is_some();
            if !self.publisher.ingest(demuxed) {
                return Err(TsPublishError::Ended);
            }
        }
        Ok(has_media)
    }
}
