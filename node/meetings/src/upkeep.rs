//! The leader's task: it keeps the policy in the log, and deletes discarded recordings and what
//! deleted streams have left.

use std::{collections::BTreeSet, slice};

use cluster_http::Error;
use im_server::Announcer;
use media_library::Change;
use proto::error::{ErrorCode, NodeError};
use state_calls::owned_rooms::{
    self, DeletedStream, DiscardedRecording, HostedRecording, OwnedRoomCommand, OwnedRooms,
    OwnedStreamCommand,
};
use state_streams::{
    recordings,
    stream_details::{self, StreamDetailsCommand, StreamDetailsDomain},
};

use crate::Meetings;

/// The discarded recordings of one round, and its deleted streams.
const DELETIONS_MAX: usize = 64;

impl Meetings {
    /// Runs until it is aborted.
    pub(crate) async fn run_upkeep(self) {
        tokio::join!(self.follow_streams(), self.keep_up_as_leader());
    }

    async fn keep_up_as_leader(&self) {
        let mut discards = self.log().subscribe::<OwnedRooms>();
        let mut ticks = self.log().idle_ticks();
        // While this is false, an idle node reads no rows.
        let mut may_have_discards = true;
        loop {
            tokio::select! {
                _ = discards.next() => may_have_discards = true,
                _ = ticks.tick() => {}
            }
            // One round takes in what any number of events have brought.
            while discards.try_next().is_some() {
                may_have_discards = true;
            }
            if !self.log().is_leader() {
                continue;
            }

            if self.is_anything_owned()
                && let Err(error) = self.publish_policy().await
            {
                tracing::info!(%error, "meetings.owners is not in force yet; will retry");
            }
            if may_have_discards {
                let may_have_recordings = self.delete_discarded().await;
                may_have_discards = self.clear_deleted_streams().await || may_have_recordings;
            }
        }
    }

    /// Deletes those that are due, and returns whether any may be left.
    async fn delete_discarded(&self) -> bool {
        let read = self.log().read(|rows| owned_rooms::discarded_recordings(rows, DELETIONS_MAX));
        let Ok(discarded) = read.await else { return true };

        let now = self.log().log_time();
        for one in discarded.iter().filter(|one| one.due_at <= now) {
            if let Err(error) = self.delete(one).await {
                let egress = &one.recording.egress;
                tracing::info!(%egress, %error, "a recording is not deleted yet; will retry");
            }
        }
        !discarded.is_empty()
    }

    async fn delete(&self, discarded: &DiscardedRecording) -> Result<(), Error> {
        let DiscardedRecording { due_at, recording } = discarded;
        for asset in self.assets_of(slice::from_ref(recording)).await? {
            self.library.commit(vec![Change::Delete { asset: asset.id }]).await?;
        }
        for name in self.file_names(recording).await? {
            match self.files.delete(&name).await {
                Err(error) if error != live_origin::Error::not_found() => {
                    return Err(NodeError::new(ErrorCode::StorageUnavailable, error).into());
                }
                Ok(()) | Err(_) => {}
            }
        }

        let egress = recording.egress.clone();
        self.submit(&OwnedRoomCommand::RecordingDeleted { due_at: *due_at, egress }).await.map(drop)
    }

    /// As [`Self::delete_discarded`], for what deleted streams have left.
    async fn clear_deleted_streams(&self) -> bool {
        let read = self.log().read(|rows| owned_rooms::deleted_streams(rows, DELETIONS_MAX));
        let Ok(deleted) = read.await else { return true };

        let now = self.log().log_time();
        for one in deleted.iter().filter(|one| one.due_at <= now) {
            if let Err(error) = self.clear(one).await {
                let stream = &one.stream;
                tracing::info!(%stream, %error, "a stream's recordings are not deleted yet; will retry");
            }
        }
        !deleted.is_empty()
    }

    async fn clear(&self, deleted: &DeletedStream) -> Result<(), Error> {
        let streams = slice::from_ref(&deleted.stream);
        let mut has_more = true;
        while has_more {
            let records = self.recordings_of_streams(streams, None, DELETIONS_MAX).await?;
            has_more = records.len() == DELETIONS_MAX;
            for record in records {
                self.library.commit(vec![Change::Delete { asset: record.asset.id }]).await?;
            }
        }
        self.delete_files(deleted.stream.as_str(), 0..=u64::MAX).await?;

        let name = deleted.stream.clone();
        let details = self.log().read(move |rows| stream_details::details(rows, name.as_str()));
        if let Some(details) = details.await? {
            let remove = StreamDetailsCommand::Remove(details.stream);
            self.context.api.submit::<StreamDetailsDomain>(&remove).await?;
        }
        // Its pin and slow mode would outlast the chat's lease.
        let room = stream_details::room_of(&deleted.stream);
        Announcer::new(Some(self.chat.clone())).end(&room).await?;

        let done = OwnedStreamCommand::RemainsDeleted(deleted.clone());
        self.submit(&OwnedRoomCommand::Stream(done)).await.map(drop)
    }

    /// The files and screenshots of a recording, also those finished after it was discarded.
    async fn file_names(&self, recording: &HostedRecording) -> Result<BTreeSet<String>, NodeError> {
        let mut names: BTreeSet<String> = recording.files.iter().cloned().collect();
        if let Some(egress) = self.log().state().egresses.egress(&recording.egress) {
            names.extend(egress.outputs.finished_files().map(|file| file.name.clone()));
        }

        // The name of a file that has expired may be another recording's by now.
        let (stream, own) = (recording.stream.clone(), recording.egress.clone());
        let read = self.log().read(move |rows| {
            names.retain(|name| {
                recordings::get(rows, name)
                    .is_none_or(|entry| entry.file.source.egress.as_ref() == Some(&own))
            });
            names.extend(recordings::screenshots_of(rows, &stream, &own));
            names
        });
        read.await
    }
}
