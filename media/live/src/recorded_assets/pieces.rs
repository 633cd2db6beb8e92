//! Makes recorded files the pieces of their streams' open assets.

use std::{collections::VecDeque, path::Path, time::Duration};

use media_library::{
    AssetRecord, Change, Library, PublicationChange, RecordedStart, StoredFile,
    api::{Exemption, MediaContext, Permit, Scope, id},
    blobs::Blob,
    stop_publication,
};
use media_model::{
    Fault,
    asset::{AssetFile, AssetSource, AssetState, FileRole, NewAsset},
    unit::Timestamp,
};
use proto::{
    error::ErrorCode,
    level::Rule,
    recorded_file::{RecordedFile, RecordingSource},
    utc::Utc,
};
use state_machine::owned_room_table::is_owned_stream_name;
use state_streams::stream_details;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use crate::{
    Audience,
    recorded_assets::{Config, rules},
    recording::withholding,
};

/// Open recordings that one look covers.
pub(crate) const OPEN_MAX: usize = 4_096;
/// Most pieces of one asset.
pub(super) const PIECES_MAX: usize = 200;

pub(crate) struct Pieces {
    pub(crate) config: Config,
    pub(crate) context: MediaContext,
    pub(crate) library: Library,
    pub(crate) audience: Audience,
    /// How long recordings are kept; zero: for ever.
    pub(crate) retention: Duration,
    /// Held while a piece is placed, so that a provisional one never follows its finished file.
    /// It has this node's latest [`OPEN_MAX`] provisional pieces, oldest first.
    pub(crate) placing: Mutex<VecDeque<ProvisionalPiece>>,
}

/// The copy of an unfinished file that an asset was given.
pub(crate) struct ProvisionalPiece {
    source: RecordingSource,
    sha256: String,
    asset: String,
}

/// A stored file on its way into an asset.
struct Piece {
    file: AssetFile,
    blob: Blob,
    /// Whether it is the copy of a file that may still grow.
    is_provisional: bool,
}

impl Pieces {
    /// Whether the files of a source become an asset. Those of an egress that the cluster has
    /// forgotten do, because it is not known that a bucket has them.
    pub(crate) fn takes(&self, source: &RecordingSource) -> bool {
        let state = self.context.log.state();
        let egress = source.egress.as_ref().and_then(|id| state.egresses.egress(id));
        let is_exported = egress.is_some_and(|it| it.spec.exports.buckets().next().is_some());
        self.config.enabled && (self.config.exported || !is_exported)
    }

    /// Makes a file a piece of its stream's open asset, or of a new one. A repetition adds nothing,
    /// and neither does a file that has not grown since its provisional piece, even if that piece's
    /// asset has been deleted.
    pub(crate) async fn add_finished(&self, file: &RecordedFile, path: &Path) -> Result<(), Fault> {
        let blob = self.library.blobs().store(path).await?;
        let placing = self.placing.lock().await;
        let is_copy = |it: &&ProvisionalPiece| it.source == file.source && it.sha256 == blob.sha256;
        if let Some(copy) = placing.iter().rfind(is_copy)
            && self.is_deleted(&copy.asset).await
        {
            self.library.blobs().abandon(&blob.id);
            return Ok(());
        }

        // The next attempt stores the file again.
        let id = blob.id.clone();
        let added = self.add(file, blob, false).await;
        let asset = added.inspect_err(|_| self.library.blobs().abandon(&id))?;
        if let Err(fault) = self.add_reactions(&asset, file).await {
            // No finding: it concerns one file.
            tracing::warn!(name = file.name, %fault, "a recording's likes and chat are lost");
        }
        Ok(())
    }

    async fn is_deleted(&self, asset: &str) -> bool {
        self.library.record(asset).await.is_err_and(|error| error.code == ErrorCode::AssetNotFound)
    }

    /// The changes that close an open asset.
    pub(crate) async fn closing(&self, record: &AssetRecord) -> Vec<Change> {
        let asset = &record.asset.id;
        let mut changes =
            vec![Change::RequireState { asset: asset.clone(), state: AssetState::Uploading }];
        // The recording matters more than they do.
        match self.join_reactions(record).await {
            Ok(joining) => changes.extend(joining),
            Err(fault) => tracing::warn!(asset, %fault, "a recording's likes and chat are lost"),
        }
        changes.push(Change::Uploaded { asset: asset.clone() });
        changes
    }

    /// Adds the copy of an unfinished file, unless its interruption is `over`, and returns the id
    /// of its asset. A later state of the file replaces it.
    pub(crate) async fn add_provisional(
        &self,
        file: &RecordedFile,
        path: &Path,
        over: &CancellationToken,
    ) -> Result<String, Fault> {
        let blob = self.library.blobs().store(path).await?;
        self.context.log.linearizable().await?;
        let mut placing = self.placing.lock().await;
        if over.is_cancelled() {
            self.library.blobs().abandon(&blob.id);
            return Err(Fault::cancelled());
        }

        let sha256 = blob.sha256.clone();
        let asset = self.add(file, blob, true).await?;
        if placing.len() >= OPEN_MAX {
            placing.pop_front();
        }
        let source = file.source.clone();
        placing.push_back(ProvisionalPiece { source, sha256, asset: asset.clone() });
        Ok(asset)
    }

    async fn add(
        &self,
        recorded: &RecordedFile,
        blob: Blob,
        is_provisional: bool,
    ) -> Result<String, Fault> {
        let source = &recorded.source;
        let stream = source.stream.as_ref().map_or("", |stream| stream.as_str());
        let own_id = id::derived("AS", &[recorded.name.as_bytes(), blob.sha256.as_bytes()]);
        let mut open = self.open_assets(stream, rules::asset_source(source)).await?;
        let mut known = open.iter().flat_map(|record| &record.files);
        let holder = match known.find(|piece| piece.file.sha256 == blob.sha256) {
            Some(piece) => Some(piece.asset.clone()),
            None => self.library.record(&own_id).await.ok().map(|record| record.asset.id),
        };
        if let Some(asset) = holder {
            self.library.blobs().abandon(&blob.id);
            return Ok(asset);
        }
        let file = AssetFile {
            name: rules::piece_name(stream, recorded.began_at.into()),
            media_type: "video/mp4".into(),
            sha256: blob.sha256.clone(),
            ..AssetFile::default()
        };
        let (piece, scope) = (Piece { file, blob, is_provisional }, self.scope(source));
        let continued = open.iter().position(|it| it.files.iter().any(|it| piece.replaces(it)));
        let continued = continued.map(|index| open.swap_remove(index));
        // An application's key may have been rotated meanwhile.
        let is_of_application = |record: &AssetRecord| {
            scope.application().is_some() && record.scope.library == scope.library
        };
        open.retain(|record| record.scope == scope || is_of_application(record));
        let with_room = || open.iter().find(|record| self.has_room(record, &piece.file));
        let extended = continued.as_ref().or_else(with_room);
        let (asset, mut changes) = match extended {
            Some(AssetRecord { asset, files, .. }) => {
                let unchanged =
                    Change::RequireVersion { asset: asset.id.clone(), version: asset.version };
                (asset.id.clone(), [vec![unchanged], placing(&asset.id, files, piece)].concat())
            }
            None => {
                let mut changes = Vec::new();
                for full in &open {
                    changes.extend(self.closing(full).await);
                }
                let title = self.title(source, stream).await?;
                changes.push(self.creation(own_id.clone(), scope, recorded, stream, &title));
                changes.extend(placing(&own_id, &[], piece));
                (own_id, changes)
            }
        };
        changes.extend(withholding::of_stream(&self.context, stream, &asset).await?);
        changes.extend(self.publication(&asset, recorded, extended));
        if continued.is_none() {
            changes.extend(self.stop_if_deleted(&asset, stream, recorded).await?);
        }
        self.library.commit(changes).await?;
        Ok(asset)
    }

    /// The change that keeps an asset from viewers, if its new piece begins with the end of a
    /// deleted one. The piece is kept, because it may go on with what nobody has deleted.
    async fn stop_if_deleted(
        &self,
        asset: &str,
        stream: &str,
        piece: &RecordedFile,
    ) -> Result<Option<Change>, Fault> {
        let is_closed = self.library.is_recording_closed(stream.into(), start_of(piece)).await?;

        let cause = "the recording begins with what was deleted while the encoder was away; cut \
                     that off, or publish it as it is";
        let stop = Change::Publication { asset: asset.into(), change: stop_publication(cause) };
        Ok(is_closed.then_some(stop))
    }

    /// What a new piece means for the viewers of its asset, which is `extended` unless it is new.
    fn publication(
        &self,
        asset: &str,
        piece: &RecordedFile,
        extended: Option<&AssetRecord>,
    ) -> Vec<Change> {
        let of_asset = |change| Change::Publication { asset: asset.into(), change };
        let noting = |ms| of_asset(PublicationChange::Record(Utc::from_unix_ms(ms).compact()));
        let mut changes = vec![noting(piece.began_at.0)];
        if self.context.log.level().has(Rule::DeletionEndsTimeShift) {
            changes.push(of_asset(PublicationChange::RecordFile(start_of(piece))));
        }
        // An old asset may not have noted its first piece.
        let first = extended.and_then(|record| rules::began_s(&record.originals().next()?.file));
        changes.extend(first.map(|seconds| noting(seconds.saturating_mul(1_000))));
        if extended.is_some_and(AssetRecord::hides_original) {
            let cause = "the recording went on, and has lost its renditions with their marks; \
                         make those again, and publish it";
            changes.push(of_asset(stop_publication(cause)));
        }
        changes
    }

    fn has_room(&self, record: &AssetRecord, piece: &AssetFile) -> bool {
        let pieces = record.files_of(FileRole::Original).map(|stored| &stored.file);
        let times: Vec<u64> = pieces.chain([piece]).filter_map(rules::began_s).collect();
        let span = times.iter().max().zip(times.iter().min()).map_or(0, |(max, min)| max - min);
        times.len() <= PIECES_MAX && span < u64::from(self.config.hours) * 3_600
    }

    fn scope(&self, source: &RecordingSource) -> Scope {
        let state = self.context.log.state();
        let egress = source.egress.as_ref().and_then(|id| state.egresses.egress(id));
        let stream = source.stream.as_ref().map_or("", |stream| stream.as_str());
        self.context.scope_of_stream(stream, egress.map_or("", |egress| &egress.account))
    }

    /// The name of a room or stream, or its title if an account owns it, whose names are random.
    async fn title(&self, source: &RecordingSource, stream: &str) -> Result<String, Fault> {
        let log = &self.context.log;
        if let Some(room) = &source.room {
            return Ok(log.state().owned_rooms.title(room).unwrap_or(room.as_str()).to_owned());
        }
        if !is_owned_stream_name(stream) {
            return Ok(stream.to_owned());
        }

        let name = stream.to_owned();
        let details = log.read(move |rows| stream_details::details(rows, &name)).await?;
        Ok(details.map_or_else(|| stream.to_owned(), |details| details.title))
    }

    fn creation(
        &self,
        id: String,
        scope: Scope,
        file: &RecordedFile,
        stream: &str,
        title: &str,
    ) -> Change {
        let context = match &file.source.egress {
            Some(id) => id.as_str().into(),
            // Its owner's list needs the beginning, which no file says once the pieces are joined.
            None if is_owned_stream_name(stream) => Timestamp::from(file.began_at).to_string(),
            None => String::new(),
        };
        let retention = self.retention;
        let asset = NewAsset {
            name: rules::asset_name(title, file.began_at.into()),
            context,
            expires_at: (!retention.is_zero()).then(|| (self.context.log.now() + retention).into()),
            orchestration: Some(self.config.orchestration).filter(|number| *number != 0),
            ..NewAsset::default()
        };
        let (source, stream) = (rules::asset_source(&file.source), stream.to_owned());
        let permit = Permit::exempt(Exemption::UnderWay);
        Change::CreateRecording { id, scope, asset, source, stream, permit }
    }

    pub(crate) async fn open_assets(
        &self,
        stream: &str,
        source: AssetSource,
    ) -> Result<Vec<AssetRecord>, Fault> {
        let mut open = self.library.open_recordings(Some(stream.into()), OPEN_MAX).await?;
        open.retain(|record| record.asset.source == source);
        Ok(open)
    }
}

impl Piece {
    fn of(stored: &StoredFile) -> Self {
        let StoredFile { asset, file, blob } = stored;
        let blob = Blob { id: blob.clone(), bytes: file.bytes, sha256: file.sha256.clone() };
        Self { file: file.clone(), blob, is_provisional: rules::is_provisional(asset, file) }
    }

    /// Whether it is a later state of the same recorded file.
    fn replaces(&self, other: &StoredFile) -> bool {
        other.file.name == self.file.name && rules::is_provisional(&other.asset, &other.file)
    }
}

fn start_of(file: &RecordedFile) -> RecordedStart {
    let egress = file.source.egress.as_ref().map_or("", |id| id.as_str());
    let start = Utc::from_unix_ms(file.began_at.0).compact();
    RecordedStart { start, egress: Some(egress.to_owned()) }
}

/// Adds a piece, and replaces those whose place it changes. What was made of the earlier pieces is
/// removed.
fn placing(asset: &str, files: &[StoredFile], new: Piece) -> Vec<Change> {
    let is_piece = |stored: &StoredFile| stored.file.role == FileRole::Original;
    let (stale, kept): (Vec<_>, Vec<_>) = files.iter().partition(|stored| {
        new.replaces(stored)
            || (!is_piece(stored) && rules::is_provisional(asset, &stored.file))
            || rules::would_hide_sequel(&stored.file)
    });
    let removal = |id: &str| Change::RemoveFile { asset: asset.into(), file: id.into() };
    let mut changes: Vec<Change> = stale.iter().map(|stored| removal(&stored.file.id)).collect();
    let kept = kept.into_iter().filter(|stored| is_piece(stored)).map(Piece::of);
    let pieces: Vec<Piece> = kept.chain([new]).collect();
    let places = rules::places(&pieces.iter().map(|piece| &piece.file).collect::<Vec<_>>());
    let moved = pieces.into_iter().zip(places).filter(|(piece, at)| piece.file.at != Some(*at));
    for (Piece { file, blob, is_provisional }, at) in moved {
        changes.extend(file.at.map(|_| removal(&file.id)));
        let file = AssetFile { at: Some(at), ..file };
        let id =
            if is_provisional { rules::provisional_id(asset, &file) } else { id::random("FI") };
        changes.push(Change::AddFile { asset: asset.into(), file: AssetFile { id, ..file }, blob });
    }
    changes
}
