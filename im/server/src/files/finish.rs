//! From a complete upload to a stored file.
//!
//! The upload's bytes stay until the row says "stored", so after a crash or a passing failure the
//! next request repeats all of this.

use std::{io, path::Path};

use cluster_http::Error;
use cluster_store::{ObjectId, Placement, Redundancy};
use platform_files::{disk, tus::Writer};
use proto::error::{ErrorCode, NodeError};
use state_chat::files::{Address, File, FileCommand, FileId, Media, Part, Stored, Variant};
use tokio::fs;

use crate::{
    files::{
        failures::{Outcome, Step},
        intake::Prepared,
        service::Service,
        upload::shortened,
    },
    review,
};

impl Service {
    /// Stores the file. One that is damaged, or that the back end refuses, is deleted.
    pub(crate) async fn finish(&self, writer: Writer, upload: &File) -> Result<File, Error> {
        let _turn = self.finishing.acquire().await.map_err(|_| Error::Draining)?;
        // An earlier attempt may have succeeded without hearing of it.
        let upload = self.find(upload.id, |_| false).await?.ok_or(ErrorCode::FileNotFound)?;
        if upload.stored().is_some() {
            return Ok(upload);
        }
        let finished = self.store(writer.path(), &upload).await;
        match finished.as_ref().map_err(|error| (error.code(), error)) {
            Ok(file) => self.on_stored(writer, file).await,
            Err((ErrorCode::FileDamaged | ErrorCode::CallbackRefused, error)) => {
                Outcome::Refused.count(1);
                self.failures.record(upload.id, Step::Upload, error);
                self.submit(&FileCommand::Delete { file: upload.id }).await?;
            }
            // It was deleted meanwhile, perhaps before its bytes reached S3.
            Err((ErrorCode::FileNotFound, _)) => {
                self.volume.remove_copy(&upload.id.into()).await;
                self.volume.remove_from_bucket(&upload.id.into()).await;
            }
            Err(_) => {}
        }
        finished
    }

    /// The name in the link by which the back end fetches an upload that it reviews. Users can
    /// have links to any upload signed, but cannot guess this.
    pub(crate) fn review_name(&self, id: FileId) -> String {
        hex::encode(self.context.secrets.get().current.mac("file review", &[&id.0]))
    }

    async fn store(&self, path: &Path, upload: &File) -> Result<File, Error> {
        let id = upload.id;
        let (parts, media) = self.prepare(path, upload).await?;
        let name = self.review(upload, parts.first().ok_or(Error::Internal)?).await?;

        let placement = self.place(upload, &parts).await?;
        let nodes = placement.as_ref().map_or_else(Vec::new, |placement| placement.nodes.clone());
        let stored = Box::new(Stored { uploaded_bytes: upload.charged_bytes, parts, media, nodes });
        self.submit(&FileCommand::Store { file: id, by: self.node, name, stored }).await
    }

    /// Makes this node's copy: the original without its metadata, then the thumbnails.
    async fn prepare(&self, path: &Path, upload: &File) -> Result<(Vec<Part>, Media), Error> {
        let failed = |error| self.failures.of_storage(upload.id, Step::Upload, error);
        // The cleaned file stands beside the upload for a moment, and may dip into the reserve.
        let reserve = self.limits.get().reserve_bytes / 2;
        disk::check_space(path, upload.charged_bytes, reserve).await.map_err(failed)?;
        let work = self.volume.temporary().await.map_err(failed)?;
        fs::create_dir(&work).await.map_err(failed)?;
        let kept = match self.intake.prepare(path, &work).await {
            Ok(prepared) => self.keep(upload.id, prepared, &work).await.map_err(failed),
            Err(crate::files::intake::Error::Io(error)) => Err(failed(error)),
            Err(crate::files::intake::Error::Busy) => Err(Error::Overloaded),
            Err(error @ crate::files::intake::Error::Damaged(_)) => {
                Err(NodeError::new(ErrorCode::FileDamaged, error).into())
            }
        };
        disk::remove(&work).await.map_err(failed)?;
        kept
    }

    async fn keep(
        &self,
        file: FileId,
        prepared: Prepared,
        work: &Path,
    ) -> io::Result<(Vec<Part>, Media)> {
        if prepared.thumbnails_failed {
            self.failures.record(
                file,
                Step::Thumbnail,
                &"it could not be decoded within the limits",
            );
        }
        let (media, original) = (media_of(&prepared), work.join("kept"));
        disk::link_or_copy(&prepared.path, &original).await?;
        fs::File::open(&original).await?.sync_data().await?;
        let thumbnails = prepared.thumbnails.into_iter().map(|thumbnail| {
            let variant = match thumbnail.variant {
                crate::files::intake::Variant::Small => Variant::Small,
                crate::files::intake::Variant::Large => Variant::Large,
            };
            (variant, thumbnail.media_type, thumbnail.bytes, thumbnail.path)
        });
        let mut sources = vec![(Variant::Original, prepared.media_type, prepared.bytes, original)];
        sources.extend(thumbnails);
        let mut parts = Vec::new();
        for (variant, media_type, bytes, path) in sources {
            let sha256 = disk::sha256(&path).await?;
            self.volume.keep(&path, &ObjectId::from(file).part(variant)).await?;
            parts.push(Part { variant, mime: media_type.mime().into(), bytes, sha256 });
        }
        Ok((parts, media))
    }

    /// Asks the back end, and returns the file's name.
    async fn review(&self, upload: &File, original: &Part) -> Result<String, Error> {
        let (id, chat) = (upload.id, &self.context.chat);
        let question = review::Upload {
            id: id.to_string(),
            user: upload.owner.clone(),
            by_backend: upload.owner.is_none(),
            name: upload.name.clone(),
            mime: original.mime.clone(),
            bytes: original.bytes,
            sha256: hex::encode(original.sha256),
            url: chat.links.sign(Address::original(id), &self.review_name(id)),
        };
        self.in_review.lock().insert(id, original.clone());
        let name = chat.review_upload(question).await;
        self.in_review.lock().remove(&id);
        Ok(shortened(&name?))
    }

    /// Has other nodes copy the file; `None`: it is in the bucket instead.
    async fn place(&self, upload: &File, parts: &[Part]) -> Result<Option<Placement>, NodeError> {
        let id = ObjectId::from(upload.id);
        let parts: Vec<cluster_store::Part> = parts.iter().map(Into::into).collect();

        if upload.uses_bucket && self.volume.writable_bucket().is_some() {
            return self.volume.upload(&id, &parts).await.map(|()| None);
        }
        self.volume.replicate(&id, &parts, Redundancy::Required).await.map(Some)
    }

    async fn on_stored(&self, writer: Writer, file: &File) {
        Outcome::Stored.count(1);
        if let Err(error) = writer.remove().await {
            self.failures.record(file.id, Step::Delete, &error);
        }
        if file.stored().is_some_and(|stored| stored.nodes.is_empty()) {
            self.volume.remove_copy(&file.id.into()).await;
        }
    }
}

fn media_of(prepared: &Prepared) -> Media {
    let (width, height) = prepared.size.map_or((0, 0), |size| (size.width, size.height));
    Media {
        width,
        height,
        duration_ms: prepared.duration_ms.unwrap_or(0),
        is_animated: prepared.is_animated,
        blurhash: prepared.blurhash.clone().unwrap_or_default(),
    }
}
