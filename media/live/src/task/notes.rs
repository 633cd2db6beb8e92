//! What the jobs of a task tell its journal. They do not wait for it.

use std::time::Duration;

use media_model::{Fault, inspection::Finding, unit::Timestamp};
use media_steps::review::Classification;
use tokio::sync::{mpsc, oneshot};

use crate::{LiveCaption, LiveFile, LivePiece, LiveSnapshot, task::node};

/// The notes that wait for the log.
const NOTES_MAX: usize = 512;

/// Something that happened to a task.
#[derive(Debug)]
pub(crate) enum Note {
    /// Whether it has the stream.
    Reading(bool),
    /// It has opened a URL that an earlier attempt has read.
    StartedOver,
    Tracks {
        video: bool,
        audio: bool,
    },
    Finding(Box<Finding>),
    /// A file that is delivered and announced.
    File(Box<LiveFile>),
    Snapshot(Box<LiveSnapshot>),
    /// Those of one piece of speech, without their numbers.
    Captions(Vec<LiveCaption>),
    CaptionsLost {
        speech: Duration,
        fault: Option<Box<Fault>>,
    },
    /// A piece whose task has begun, and the sender that confirms its commit.
    Piece(Box<LivePiece>, oneshot::Sender<()>),
    Reviewed(Box<Answer>),
}

/// What came of one snapshot of a review.
#[derive(Debug)]
pub(crate) struct Answer {
    /// When its frame was live.
    pub(crate) at: Timestamp,
    /// The classifier's word, and the JPEG that it saw.
    pub(crate) result: Result<(Classification, Vec<u8>), Fault>,
}

/// The journal's queue.
#[derive(Clone)]
pub(crate) struct Notes(mpsc::Sender<Note>);

impl Notes {
    pub(crate) fn new() -> (Self, mpsc::Receiver<Note>) {
        let (sender, notes) = mpsc::channel(NOTES_MAX);
        (Self(sender), notes)
    }

    /// A note that finds no room is counted and lost.
    pub(crate) fn offer(&self, note: Note) {
        if let Err(mpsc::error::TrySendError::Full(_)) = self.0.try_send(note) {
            node::refusals().increment(1);
        }
    }

    /// Makes a piece the task's concern. `false`: the attempt has lost the task.
    pub(crate) async fn hand_over(&self, piece: LivePiece) -> bool {
        let (saved, is_saved) = oneshot::channel();
        self.0.send(Note::Piece(Box::new(piece), saved)).await.is_ok() && is_saved.await.is_ok()
    }
}
