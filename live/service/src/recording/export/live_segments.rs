//! The upload of an egress's segments and playlists while it runs.
//!
//! It reads the piece that the recorder writes, and never the stream, so a slow bucket only delays
//! it. A node that takes the egress over goes on with the playlist in the bucket. The export at the
//! end writes everything again, and so makes up for whatever is missed here.

use std::{io, path::PathBuf, time::Duration};

use live_core::record::PARTIAL_SUFFIX;
use live_origin::record::{Recordings, export::Piece};
use platform_runtime::spawn;
use proto::{
    egress::{Egress, EgressState},
    id::EgressId,
};
use tokio::{fs, time::sleep};
use tokio_util::sync::{CancellationToken, DropGuard};

use super::segments::{SegmentWriter, SegmentedPiece};
use crate::{buckets::Buckets, path_check::PathCheck};

/// The recorder writes a fragment each second.
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// Most segments that are uploaded while an egress runs: nine days of four seconds each.
const SEGMENTS_MAX: usize = 200_000;

/// Uploads the segments of one egress.
pub(crate) struct SegmentUploader {
    egress: EgressId,
    writer: SegmentWriter,
    /// `None`: it is done, and the writer has the final paths.
    path_check: Option<PathCheck>,
    /// Where the recorder writes.
    folder: PathBuf,
    /// What the names of its pieces begin with.
    piece_prefix: String,
    /// Whether the bucket may have a playlist of an earlier holder that is not read yet.
    may_resume: bool,
    /// Whether no node has run the egress before.
    is_first_holder: bool,
    /// The number of segments in the bucket's playlists.
    listed: usize,
    /// The piece whose segments come next, and the name that it has while it grows. It stays
    /// readable when its file is renamed or deleted.
    current: Option<(String, SegmentedPiece)>,
}

impl SegmentUploader {
    /// Uploads until the guard is dropped, if the egress has segments and this node their bucket.
    pub(crate) fn start(
        path_check: &PathCheck,
        egress: &Egress,
        buckets: &Buckets,
        recordings: &Recordings,
    ) -> Option<DropGuard> {
        let export = egress.spec.exports.segments.clone()?;
        let uploader = Self {
            egress: egress.id.clone(),
            path_check: Some(path_check.clone()),
            writer: SegmentWriter::new(buckets.get(&export.bucket)?.clone(), export),
            folder: recordings.config().folder.clone(),
            piece_prefix: piece_prefix(&egress.spec.recording.as_ref()?.names, &egress.id),
            may_resume: egress.state != EgressState::Starting,
            is_first_holder: egress.state == EgressState::Starting,
            listed: 0,
            current: None,
        };
        let stop = CancellationToken::new();
        spawn::task(stop.clone().run_until_cancelled_owned(uploader.run()));
        Some(stop.drop_guard())
    }

    async fn run(mut self) {
        let mut was_failing = false;
        loop {
            sleep(LOOK_EVERY).await;
            let caught_up = self.catch_up().await;
            if let Err(error) = &caught_up
                && !was_failing
            {
                metrics::counter!("stoa_recording_upload_failures_total").increment(1);
                // Finding: bucketFailing.
                tracing::warn!(egress = %self.egress, %error, "live segments are not stored; will retry");
            }
            was_failing = caught_up.is_err();
        }
    }

    async fn catch_up(&mut self) -> io::Result<()> {
        if let Some(check) = &self.path_check {
            let checked = check.run(&self.writer.export.bucket, &self.writer.bucket, None).await?;
            if let Some(export) = checked.exports.segments {
                self.writer.export = export;
            }
            self.path_check = None;
        }
        if self.may_resume {
            self.writer.resume(&self.egress).await?;
            self.may_resume = false;
        }

        // The name is read first: a piece that has lost it has all its fragments.
        let growing = self.growing_name().await?;
        let is_growing = self.current.as_ref().map(|(name, _)| name) == growing.as_ref();
        self.upload_segments(is_growing).await?;
        if !is_growing {
            self.current = match growing {
                Some(name) => self.open(name).await,
                None => None,
            };
        }
        self.upload_playlists().await
    }

    /// The name of the piece that the recorder writes. Names differ only in their time.
    async fn growing_name(&self) -> io::Result<Option<String>> {
        let prefix = self.piece_prefix.as_str();
        let mut entries = fs::read_dir(&self.folder).await?;
        let mut newest: Option<String> = None;
        while let Some(entry) = entries.next_entry().await? {
            let name = entry.file_name().into_string().ok();
            let is_piece =
                |name: &String| name.starts_with(prefix) && name.ends_with(PARTIAL_SUFFIX);
            newest = newest.max(name.filter(is_piece));
        }
        Ok(newest)
    }

    /// `None`: its head is not written yet, or it has just been finished.
    async fn open(&self, name: String) -> Option<(String, SegmentedPiece)> {
        let file = fs::File::open(self.folder.join(&name)).await.ok()?.into_std().await;
        let piece = spawn::blocking(move || Piece::open(file)).await.ok()?.ok()?;
        let is_first = self.is_first_holder && self.writer.playlist.pieces() == 0;
        Some((name, SegmentedPiece::new(piece, is_first)))
    }

    async fn upload_segments(&mut self, is_growing: bool) -> io::Result<()> {
        let Some((_, piece)) = &mut self.current else { return Ok(()) };
        let mut segments = piece.segments(self.writer.export.duration, is_growing).await?;
        let allowed = piece.uploaded + SEGMENTS_MAX.saturating_sub(self.writer.playlist.segments());
        let is_full = segments.len() > allowed;
        segments.truncate(allowed);

        self.writer.upload(piece, segments, 1).await?;
        if is_full {
            return Err(io::Error::other(format!("there are {SEGMENTS_MAX} segments")));
        }
        Ok(())
    }

    async fn upload_playlists(&mut self) -> io::Result<()> {
        let segments = self.writer.playlist.segments();
        if self.listed != segments {
            self.writer.store_growing(&self.egress).await?;
            self.listed = segments;
        }
        Ok(())
    }
}

/// What the pieces with this pattern of `names` begin with: any application's prefix, and the id.
fn piece_prefix(names: &str, egress: &EgressId) -> String {
    let application = names.split_once("{taskId}").map_or("", |(before, _)| before);
    format!("{application}{egress}-")
}

#[cfg(test)]
mod tests {
    use proto::id::ApplicationName;

    use super::piece_prefix;

    #[test]
    fn the_pieces_of_an_application_are_sought_under_its_prefix() {
        let names = "{taskId}-{startTime}";
        assert_eq!(piece_prefix(names, &"MX_1".into()), "MX_1-");

        let names = ApplicationName::from("shop").file_names(names);
        assert_eq!(piece_prefix(&names, &"MX_1".into()), "shop--MX_1-");
    }
}
