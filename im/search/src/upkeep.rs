//! What an operator may ask of the indexer: to check its files, or to erase removed text now.

use std::{io, sync::mpsc};

use crate::feed::Shared;

/// What a check of the index's files has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verification {
    /// The size of the files, if they are sound.
    pub bytes: u64,
    /// What was wrong. The files are deleted then, and the index is built again.
    pub damage: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UpkeepTask {
    Verify,
    Erase,
}

/// It stays queued until its task is done, or a failure has ended with the deletion of all files.
pub(crate) struct UpkeepRequest {
    pub(crate) task: UpkeepTask,
    reply: mpsc::SyncSender<io::Result<Verification>>,
}

impl UpkeepRequest {
    pub(crate) fn answer(self, outcome: io::Result<Verification>) {
        let _is_not_awaited = self.reply.try_send(outcome);
    }
}

/// Waits for the indexer. Each caller is a thread that waits, which bounds the queue.
pub(crate) fn request(shared: &Shared, task: UpkeepTask) -> io::Result<Verification> {
    let stopping = || io::Error::other("the node is stopping");
    let (reply, answer) = mpsc::sync_channel(1);

    let mut state = shared.state.lock();
    if !state.is_started {
        // An index that is switched off has no files.
        return Ok(Verification::default());
    }
    if state.is_stopping {
        return Err(stopping());
    }
    state.requests.push_back(UpkeepRequest { task, reply });
    drop(state);

    shared.changed.notify_one();
    answer.recv().map_err(|_| stopping())?
}
