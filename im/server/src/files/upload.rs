//! Uploads from their creation to their last byte, at whichever node a request arrives.

use cluster_http::Error;
use cluster_log::Demand;
use cluster_store::{FilesRequest, peer_protocol::Pieces};
use platform_files::{
    disk,
    tus::{self, Bounds, Chunk, Creation, Progress, Writer},
};
use proto::{
    error::{ErrorCode, NodeError},
    im::UserId,
};
use state_chat::files::{
    File, FileCommand, FileId, NAME_BYTES_MAX, NewFile, Stage, Tombstone, Upload,
};

use crate::files::{
    failures::{Step, from_tus},
    service::Service,
};

impl Service {
    /// Creates an upload at this node.
    pub(crate) async fn create(
        &self,
        owner: Option<UserId>,
        creation: &Creation,
    ) -> Result<File, Error> {
        // The log also holds the length against the limit.
        if let Some(owner) = &owner {
            self.context.log.permit(owner.as_str(), Demand::Storage)?;
        }

        let (id, limits, length) = (FileId(rand::random()), self.limits.get(), creation.length);
        if limits.file_bytes_max == 0 {
            return Err(NodeError::new(ErrorCode::FileTooLarge, "uploads are switched off").into());
        }
        // What is too large anyway is refused as that.
        let needed = length.filter(|length| *length <= limits.file_bytes_max).unwrap_or(0);
        let space = disk::check_space(self.volume.root(), needed, limits.reserve_bytes).await;
        space.map_err(|error| self.failures.of_storage(id, Step::Upload, error))?;
        let new = NewFile {
            id,
            owner,
            name: shortened(&creation.metadata.file_name()),
            upload: Upload { node: self.node, length, metadata: creation.metadata.text.clone() },
            lifetimes: limits.lifetimes(),
            uses_bucket: self.volume.writable_bucket().is_some(),
            file_bytes_max: limits.file_bytes_max,
            quota_bytes: limits.quota_bytes,
        };
        self.submit(&FileCommand::Create(Box::new(new))).await
    }

    /// The row of an upload, complete or not.
    pub(crate) async fn find_upload(&self, id: FileId) -> Result<File, Error> {
        let is_here = |file: &File| file.upload().is_none_or(|upload| upload.node == self.node);
        let mut file = self.find(id, |_| true).await?;
        // Only the node that has an upload is sure to know how far it is.
        if file.as_ref().is_some_and(|file| !is_here(file)) {
            file = self.find(id, |_| false).await?;
        }
        if let Some(file) = file {
            return Ok(file);
        }
        Err(match self.tombstone(id).await? {
            Some(Tombstone::UploadExpired) => ErrorCode::UploadExpired.into(),
            Some(Tombstone::Deleted) | None => ErrorCode::FileNotFound.into(),
        })
    }

    /// Appends a chunk, if there is one, and says how far the upload is. Its full length is
    /// reported only once the file is stored, because clients take that for success.
    pub(crate) async fn advance(
        &self,
        file: &File,
        chunk: Option<Chunk>,
        body: &mut Pieces,
    ) -> Result<Progress, Error> {
        match file.upload().map(|upload| upload.node).filter(|node| *node != self.node) {
            Some(from) if self.volume.has_lost_uploads(from) => {
                self.submit(&FileCommand::Move { file: file.id, from, to: self.node }).await?;
            }
            Some(node) => {
                let request = FilesRequest::Advance { file: file.id, chunk };
                return self.peers.advance(node, &request, body).await;
            }
            None => {}
        }
        self.advance_here(file.id, chunk, body).await
    }

    /// As [`Self::advance`], at the node that has the upload. Not cancel-safe.
    pub(crate) async fn advance_here(
        &self,
        id: FileId,
        chunk: Option<Chunk>,
        body: &mut Pieces,
    ) -> Result<Progress, Error> {
        let writer = self.uploads.take_over(&id.to_string()).await.map_err(from_tus)?;
        let mut file = self.find_upload(id).await?;
        match &file.stage {
            Stage::Stored(stored) => return after_the_end(&file, stored.uploaded_bytes, chunk),
            Stage::Uploading(upload) if upload.node == self.node => {}
            Stage::Uploading(_) => return Err(from_tus(tus::Error::Locked)),
        }
        let mut offset = writer.offset().await.map_err(|error| self.failed(id, error))?;
        if let Some(chunk) = chunk {
            file = self.accept_length(file, offset, &chunk).await?;
            offset = self.append(&writer, &file, &chunk, body).await?;
        }
        if file.upload().is_some_and(|upload| upload.length == Some(offset)) {
            file = self.finish(writer, &file).await?;
        }
        Ok(progress(&file, offset))
    }

    /// Records the length that a chunk tells, if it was deferred.
    async fn accept_length(&self, file: File, offset: u64, chunk: &Chunk) -> Result<File, Error> {
        let known = file.upload().and_then(|upload| upload.length);
        match chunk.new_length(offset, known).map_err(from_tus)? {
            Some(length) => self.submit(&FileCommand::SetLength { file: file.id, length }).await,
            None => Ok(file),
        }
    }

    async fn append(
        &self,
        writer: &Writer,
        file: &File,
        chunk: &Chunk,
        body: &mut Pieces,
    ) -> Result<u64, Error> {
        let bounds =
            Bounds { length: file.charged_bytes, reserve: self.limits.get().reserve_bytes };
        writer.append(chunk, bounds, body).await.map_err(|error| self.failed(file.id, error))
    }

    fn failed(&self, id: FileId, error: tus::Error) -> Error {
        match error {
            tus::Error::Disk(error) => self.failures.of_storage(id, Step::Upload, error),
            error => from_tus(error),
        }
    }
}

pub(crate) fn progress(file: &File, offset: u64) -> Progress {
    match &file.stage {
        Stage::Uploading(Upload { length, metadata, .. }) => {
            let (length, metadata) = (*length, metadata.clone());
            Progress { offset, length, expires_at: file.expires_at, metadata }
        }
        Stage::Stored(_) => {
            Progress { offset, length: Some(offset), expires_at: None, metadata: String::new() }
        }
    }
}

/// A complete upload takes only an empty chunk at its end.
fn after_the_end(file: &File, length: u64, chunk: Option<Chunk>) -> Result<Progress, Error> {
    chunk.map_or(Ok(()), |chunk| chunk.check_at_end(length)).map_err(from_tus)?;
    Ok(progress(file, length))
}

/// A name within the limit, with its extension.
pub(crate) fn shortened(name: &str) -> String {
    const EXTENSION_BYTES_MAX: usize = 16;
    let dot = name.rfind('.').filter(|dot| name.len() - dot <= EXTENSION_BYTES_MAX);
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    let (stem, _) = stem.split_at(stem.floor_char_boundary(NAME_BYTES_MAX - extension.len()));
    [stem, extension].concat()
}

#[cfg(test)]
mod tests {
    use super::shortened;

    #[test]
    fn a_long_name_keeps_its_extension() {
        assert_eq!(shortened("a.tar.gz"), "a.tar.gz");
        assert_eq!(
            shortened(&format!("{}.pdf", "ü".repeat(200))),
            format!("{}.pdf", "ü".repeat(125))
        );
        assert_eq!(shortened(&format!(".{}", "a".repeat(300))).len(), 255);
    }
}
