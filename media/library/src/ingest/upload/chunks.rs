//! Uploads from their creation to their last byte, at whichever node a request arrives.

use std::sync::Arc;

use cluster_mesh::Channel;
use cluster_store::peer_protocol::{Exchange, Pieces};
use media_model::asset::{Asset, AssetSource, AssetState, FileRole};
use platform_files::tus::{self, Chunk, Creation, Metadata, Progress, Writer};
use proto::error::{ErrorCode, NodeError};
use serde::{Deserialize, Serialize};
use state_machine::{
    blobs as rows,
    blobs::{BlobCommand, Blobs, Upload},
};

use super::metadata::{asset_of, check_only_file};
use crate::{
    AssetEdit, Change,
    api::{Error, Exemption, Permit, Scope, id, invalid},
    ingest::{
        active_upload::{ActiveUpload, from_tus},
        assets::check_waiting,
        counters::{Outcome, Way, count_end, count_refusal},
        limits::UploadLimits,
        original::{Original, file_name},
        service::{Service, check_kind},
    },
};

/// An upload's expiry is postponed once this part of its time has passed, and not at every chunk.
const RENEWED_AFTER_PART: u32 = 16;

/// A request to another node. Variants are append-only.
#[derive(Serialize, Deserialize)]
enum PeerRequest {
    /// A request of tus.
    Advance { asset: String, chunk: Option<Chunk> },
    /// That of a signed upload with limits.
    AdvanceWithin { asset: String, chunk: Option<Chunk>, limits: UploadLimits },
}

/// Where an upload stands.
enum UploadStage {
    Incomplete(Upload),
    /// It had so many bytes.
    Complete(u64),
}

/// Answers other nodes until the mesh ends.
pub(crate) fn serve_peers(service: &Arc<Service>) {
    let (mesh, service) = (&service.context.mesh, Arc::clone(service));
    let answer = move |request: PeerRequest, exchange: Exchange| {
        let (asset, chunk, limits) = match request {
            PeerRequest::Advance { asset, chunk } => (asset, chunk, UploadLimits::default()),
            PeerRequest::AdvanceWithin { asset, chunk, limits } => (asset, chunk, limits),
        };
        let service = Arc::clone(&service);
        exchange.reply_advanced(move |mut body| async move {
            service.context.log.linearizable().await?;
            service.advance_here(&asset, chunk, limits, &mut body).await
        })
    };
    cluster_store::peer_protocol::serve(mesh, Channel::Ingest, count_refusal, answer);
}

impl Service {
    /// Creates an asset, and its upload at this node.
    pub(super) async fn create_upload(
        &self,
        scope: &Scope,
        creation: &Creation,
    ) -> Result<Upload, Error> {
        let Creation { length, metadata, .. } = creation;
        let new = asset_of(metadata).map_err(|error| invalid(error.within("Upload-Metadata")))?;
        length.map_or(Ok(()), |length| self.check_length(length, UploadLimits::default()))?;
        self.blobs.require_room(0)?;
        let asset = id::random("AS");
        // Most refusals come here, before back ends hear of an asset.
        self.check_quota(&scope.library, &asset, length.unwrap_or(0)).await?;
        let mut active_upload = ActiveUpload::new(self.progress.track(&asset));
        active_upload.reserve(&self.blobs, 0, *length)?;
        let name = file_name(&metadata.file_name());
        self.create_asset(&asset, scope, new, &name, AssetSource::Upload).await?;
        let upload = self.new_upload(&asset, creation);
        if let Err(error) = self.begin_upload(&upload).await {
            // If this fails too, the asset expires.
            let _ = self.delete_incomplete(&asset).await;
            return Err(error);
        }
        self.active_uploads.lock().insert(asset, active_upload);
        Ok(upload)
    }

    /// Begins the upload for an asset that waits, at this node. It takes the place of an
    /// incomplete one, because a page that was loaded again may send another file.
    pub(super) async fn restart_upload(
        &self,
        asset: &Asset,
        creation: &Creation,
        limits: UploadLimits,
    ) -> Result<Upload, Error> {
        let Creation { length, metadata, .. } = creation;
        check_waiting(asset)?;
        check_only_file(metadata).map_err(|error| invalid(error.within("Upload-Metadata")))?;
        length.map_or(Ok(()), |length| self.check_length(length, limits))?;
        self.blobs.require_room(0)?;
        self.reserve_quota(&asset.id, length.unwrap_or(0)).await?;

        let writer = self.uploads.take_over(&asset.id).await.map_err(from_tus)?;
        self.active_uploads.lock().remove(&asset.id);
        writer.remove().await.map_err(from_tus)?;
        let mut active_upload = ActiveUpload::new(self.progress.track(&asset.id));
        active_upload.reserve(&self.blobs, 0, *length)?;

        let mut changes = vec![Change::Touch { asset: asset.id.clone() }];
        let name = file_name(&metadata.file_name());
        if asset.name.is_empty() && !name.is_empty() {
            let edit = AssetEdit { name: Some(name), ..AssetEdit::default() };
            changes.push(Change::Edit { asset: asset.id.clone(), edit });
        }
        self.library.commit(changes).await?;

        let upload = self.new_upload(&asset.id, creation);
        let command = match self.upload_row(&asset.id).await? {
            Some(earlier) => BlobCommand::ChangeUpload { at: earlier.node, upload: upload.clone() },
            None => BlobCommand::BeginUpload(upload.clone()),
        };
        self.context.submit::<Blobs>(&command).await?;
        self.active_uploads.lock().insert(asset.id.clone(), active_upload);
        Ok(upload)
    }

    fn new_upload(&self, asset: &str, creation: &Creation) -> Upload {
        let log = &self.context.log;
        Upload {
            asset: asset.into(),
            node: log.node(),
            length: creation.length,
            metadata: creation.metadata.text.clone(),
            expires_at: log.log_time() + self.config.idle(),
        }
    }

    async fn begin_upload(&self, upload: &Upload) -> Result<(), Error> {
        self.reserve_quota(&upload.asset, upload.length.unwrap_or(0)).await?;
        self.context.submit::<Blobs>(&BlobCommand::BeginUpload(upload.clone())).await
    }

    /// Deletes an incomplete upload with its asset. Clients also terminate uploads to tidy up,
    /// which must not take a video out of the library.
    pub(super) async fn terminate(&self, asset: &str) -> Result<(), Error> {
        if let UploadStage::Incomplete(_) = self.stage(asset).await? {
            self.delete_incomplete(asset).await?;
        }
        Ok(())
    }

    /// Forgets an incomplete upload, whose asset waits for another. Upkeep removes its bytes.
    pub(super) async fn cancel(&self, asset: &str) -> Result<(), Error> {
        if let UploadStage::Incomplete(_) = self.stage(asset).await? {
            self.forget(asset, Outcome::Abandoned).await?;
        }
        Ok(())
    }

    async fn forget(&self, asset: &str, outcome: Outcome) -> Result<(), Error> {
        count_end(Way::Upload, outcome);
        self.release_quota(asset).await;
        self.context.submit::<Blobs>(&BlobCommand::EndUpload { asset: asset.into() }).await
    }

    /// Appends a chunk, if there is one, and says how far the upload is. Its full length is
    /// reported only once the original is stored, because clients take that for success.
    pub(super) async fn advance(
        &self,
        asset: &str,
        chunk: Option<Chunk>,
        limits: UploadLimits,
        body: &mut Pieces,
    ) -> Result<Progress, Error> {
        let node = self.context.log.node();
        if let UploadStage::Incomplete(upload) = self.stage(asset).await?
            && upload.node != node
        {
            if !self.blobs.has_lost_uploads(upload.node) {
                let request = if limits == UploadLimits::default() {
                    PeerRequest::Advance { asset: asset.into(), chunk }
                } else {
                    PeerRequest::AdvanceWithin { asset: asset.into(), chunk, limits }
                };
                return self.peers.advance(upload.node, &request, body).await;
            }
            // The bytes are lost with their node, so the client starts again at this one's offset.
            let take =
                BlobCommand::ChangeUpload { at: upload.node, upload: Upload { node, ..upload } };
            self.context.submit::<Blobs>(&take).await?;
        }
        self.advance_here(asset, chunk, limits, body).await
    }

    /// As [`Self::advance`], at the node that has the upload. Not cancel-safe.
    async fn advance_here(
        &self,
        asset: &str,
        chunk: Option<Chunk>,
        limits: UploadLimits,
        body: &mut Pieces,
    ) -> Result<Progress, Error> {
        let writer = self.uploads.take_over(asset).await.map_err(from_tus)?;
        let upload = match self.stage(asset).await? {
            UploadStage::Complete(length) => {
                chunk.map_or(Ok(()), |chunk| chunk.check_at_end(length)).map_err(from_tus)?;
                return Ok(complete(length));
            }
            UploadStage::Incomplete(upload) if upload.node == self.context.log.node() => upload,
            UploadStage::Incomplete(_) => return Err(from_tus(tus::Error::Locked)),
        };
        // There is none after a restart, or at a node that has taken the upload over.
        let known = self.active_uploads.lock().remove(asset);
        let mut active_upload =
            known.unwrap_or_else(|| ActiveUpload::new(self.progress.track(asset)));
        let chunk = chunk.as_ref().map(|chunk| (chunk, body));
        let advanced = self.write(upload, &writer, &mut active_upload, limits, chunk).await;

        match &advanced {
            Ok(progress) if progress.expires_at.is_none() => {
                count_end(Way::Upload, Outcome::Stored);
                // Upkeep repeats either if it fails.
                drop(
                    self.context
                        .log
                        .submit::<Blobs>(&BlobCommand::EndUpload { asset: asset.into() }),
                );
                let _ = writer.remove().await;
            }
            // The file is of the wrong kind, and the asset waits for another.
            Err(error) if error.code() == ErrorCode::MediaTypeUnsupported => {
                self.forget(asset, Outcome::Failed).await?;
                writer.remove().await.map_err(from_tus)?;
            }
            _ => drop(self.active_uploads.lock().insert(asset.into(), active_upload)),
        }
        advanced
    }

    /// The upload's bytes stay until the asset has its original, so after a crash or a passing
    /// failure the next request stores them again.
    async fn write(
        &self,
        mut upload: Upload,
        writer: &Writer,
        active_upload: &mut ActiveUpload,
        limits: UploadLimits,
        chunk: Option<(&Chunk, &mut Pieces)>,
    ) -> Result<Progress, Error> {
        let mut offset = writer.offset().await.map_err(from_tus)?;
        let asks_for_offset = chunk.is_none();
        if let Some((chunk, body)) = chunk {
            let declared_length = chunk.new_length(offset, upload.length).map_err(from_tus)?;
            declared_length.map_or(Ok(()), |length| self.check_length(length, limits))?;
            let length = declared_length.or(upload.length);
            let permit = if upload.length.is_some() {
                Permit::exempt(Exemption::UnderWay)
            } else {
                let arrived = offset.saturating_add(chunk.bytes.unwrap_or(0));
                self.reserve_quota(&upload.asset, length.unwrap_or(arrived)).await?
            };
            let bounds = self.bounds(length, limits, permit);
            active_upload.reserve(&self.blobs, offset, length)?;
            upload = self.renew(upload, length).await?;
            offset = active_upload.append(writer, (chunk, body), length, bounds).await?;
        }
        if upload.length != Some(offset) {
            return Ok(progress(&upload, offset));
        }
        self.check_length(offset, limits)?;
        check_kind(writer.path(), limits).await?;

        let sha256 = active_upload.sha256(writer.path(), offset).await.map_err(from_tus)?;
        let name = file_name(&Metadata::parse(&upload.metadata).unwrap_or_default().file_name());
        let original = Original { path: writer.path(), sha256, name: &name, omission: None };
        let added = self.add_original(&upload.asset, original).await;
        added.map_err(|error| if asks_for_offset { as_locked(error) } else { error })?;
        Ok(complete(offset))
    }

    /// Records a length that was deferred, and now and then that the upload goes on.
    async fn renew(&self, upload: Upload, length: Option<u64>) -> Result<Upload, Error> {
        let (idle, at) = (self.config.idle(), upload.node);
        let expires_at = self.context.log.log_time() + idle;
        if length == upload.length
            && expires_at.since(upload.expires_at) < idle / RENEWED_AFTER_PART
        {
            return Ok(upload);
        }
        let upload = Upload { length, expires_at, ..upload };
        self.library.commit(vec![Change::Touch { asset: upload.asset.clone() }]).await?;
        self.context
            .submit::<Blobs>(&BlobCommand::ChangeUpload { at, upload: upload.clone() })
            .await?;
        Ok(upload)
    }

    async fn upload_row(&self, asset: &str) -> Result<Option<Upload>, NodeError> {
        let asset = asset.to_owned();
        self.context.log.read(move |view| rows::upload(view, &asset)).await
    }

    /// As this node knows it.
    async fn stage(&self, asset: &str) -> Result<UploadStage, NodeError> {
        // The row first: it ends only after the asset has its original.
        let upload = self.upload_row(asset).await?;
        let record = self.library.record(asset).await?;
        let unknown =
            || NodeError::new(ErrorCode::FileNotFound, "the asset has no resumable upload");
        match (record.asset.source, record.asset.state) {
            (AssetSource::Upload, AssetState::Uploading) => {
                upload.map(UploadStage::Incomplete).ok_or_else(unknown)
            }
            (AssetSource::Upload, _) => {
                let original =
                    record.files.iter().find(|stored| stored.file.role == FileRole::Original);
                // The asset's description is that of the upload, and outlasts the original.
                let described = record.asset.info.as_ref().map(|info| info.bytes);
                let length = original.map(|stored| stored.file.bytes).or(described);
                Ok(UploadStage::Complete(length.unwrap_or(record.asset.bytes)))
            }
            _ => Err(unknown()),
        }
    }
}

/// A passing failure of the store, as the answer to `HEAD`. After any status but 423,
/// `tus-js-client` gives the upload up, and sends the whole file to a new one.
fn as_locked(error: NodeError) -> NodeError {
    if matches!(error.code, ErrorCode::StorageUnavailable | ErrorCode::StorageFull) {
        NodeError { code: ErrorCode::UploadLocked, ..error }
    } else {
        error
    }
}

pub(super) fn progress(upload: &Upload, offset: u64) -> Progress {
    let Upload { length, expires_at, metadata, .. } = upload;
    Progress { offset, length: *length, expires_at: Some(*expires_at), metadata: metadata.clone() }
}

const fn complete(length: u64) -> Progress {
    Progress { offset: length, length: Some(length), expires_at: None, metadata: String::new() }
}
