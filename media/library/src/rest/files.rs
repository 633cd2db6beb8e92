//! The files of an asset: listing and deleting them, uploading a cover, and choosing what plays.

use std::io::Cursor;

use axum::{
    Json,
    body::{Body, Bytes},
    extract::State,
    http::StatusCode,
};
use media_model::asset::{AssetFile, FileRole};
use platform_formats::MediaType;
use proto::error::{ErrorCode, NodeError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{StagedFile, assets::change};
use crate::{
    AssetEdit, AssetRecord, Change, Library, Marks, StoredFile,
    api::{
        ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson, PathParameters, Unread,
        Upload, id,
    },
    check_version, versions,
};

/// The largest image that a caller can make a cover.
pub const COVER_BYTES_MAX: usize = 10 << 20;
const PLAYED: &str = "/v1/assets/{id}/played";

const LIST: Endpoint<LibraryCaller> =
    Endpoint::get("/v1/assets/{id}/files", LibraryCaller::READ, "The files of an asset.")
        .names_in_token()
        .errors(&[ErrorCode::AssetNotFound]);
const DELETE: Endpoint<LibraryCaller> = Endpoint::delete(
    "/v1/assets/{id}/files/{file}",
    LibraryCaller::WRITE,
    "Deletes a file. An original can be deleted only after it has been converted.",
)
.names_in_token()
.errors(&[
    ErrorCode::AssetNotFound,
    ErrorCode::FileNotFound,
    ErrorCode::StillInUse,
    ErrorCode::VersionChanged,
]);
const PUT_COVER: Endpoint<LibraryCaller> = Endpoint::put(
    "/v1/assets/{id}/cover",
    LibraryCaller::WRITE,
    "Makes the body, a JPEG, PNG, WebP, GIF or AVIF image, the asset's cover. The image may have \
     10 MiB, and its metadata is removed.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound, ErrorCode::VersionChanged]);
const PUT_PLAYED: Endpoint<LibraryCaller> = Endpoint::put(
    PLAYED,
    LibraryCaller::WRITE,
    "Lets viewers and later steps get a transcode in place of the original.",
)
.names_in_token()
.errors(&[
    ErrorCode::AssetNotFound,
    ErrorCode::FileNotFound,
    ErrorCode::AssetNotReady,
    ErrorCode::VersionChanged,
]);
const DELETE_PLAYED: Endpoint<LibraryCaller> = Endpoint::delete(
    PLAYED,
    LibraryCaller::WRITE,
    "Lets the original play again, and deletes the renditions that differ from it.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound, ErrorCode::VersionChanged]);

/// The files of an asset.
#[derive(Serialize, JsonSchema)]
struct AssetFileList {
    /// Oldest first.
    files: Vec<AssetFile>,
}

/// The transcode that an asset is to play in place of its original.
#[derive(Deserialize, JsonSchema)]
struct NewPlayedVersion {
    /// The id of a transcode of the whole asset, in MP4.
    file: String,
}

/// The transcode that an asset plays in place of its original.
#[derive(Serialize, JsonSchema)]
struct PlayedVersion {
    /// Its id.
    file: String,
    /// What viewers no longer get.
    warnings: Vec<String>,
}

pub(super) fn endpoints() -> Endpoints<Library> {
    Endpoints::default()
        .serve(LIST, list)
        .serve(DELETE, delete)
        .serve(PUT_COVER, put_cover)
        .serve(PUT_PLAYED, put_played)
        .serve(DELETE_PLAYED, delete_played)
}

async fn list(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller, Unread>,
) -> Result<Json<AssetFileList>, Error> {
    let record = library.find_to_edit(request.caller.scope(), &id).await?;
    Ok(Json(AssetFileList { files: record.files.into_iter().map(|it| it.file).collect() }))
}

async fn delete(
    State(library): State<Library>,
    PathParameters((id, file)): PathParameters<(String, String)>,
    request: ApiRequest<LibraryCaller, Unread>,
) -> Result<Json<AssetFile>, Error> {
    let record = library.find_to_edit(request.caller.scope(), &id).await?;
    let doomed = record.file(&file).ok_or(ErrorCode::FileNotFound)?;
    if record.played_version().is_some_and(|version| version.file.id == file) {
        let message = "viewers would get the original again; choose that first, or another version";
        return Err(NodeError::new(ErrorCode::StillInUse, message).into());
    }
    let lost = versions::lost_with(&record.descriptions(), &doomed.file);
    if !lost.is_empty() {
        let advice = format!("make new renditions, or end them by DELETE /v1/assets/{id}/played");
        let message = format!("viewers would get the video without its {lost}; {advice}");
        return Err(NodeError::new(ErrorCode::StillInUse, message).into());
    }
    if is_needed(&record, &doomed.file) {
        let message = "the asset plays from this file; delete the asset instead";
        return Err(NodeError::new(ErrorCode::StillInUse, message).into());
    }
    change(&library, &request.parts.headers, &record.asset, vec![removal(doomed)]).await?;
    Ok(Json(doomed.file.clone()))
}

/// The main file never goes, so two deletions at once cannot leave an asset without media.
fn is_needed(record: &AssetRecord, file: &AssetFile) -> bool {
    // Only an asset that is or was ready has its info.
    let is_converted =
        record.asset.info.is_some() && record.files_of(FileRole::Main).next().is_some();
    file.role == FileRole::Main || (file.role == FileRole::Original && !is_converted)
}

async fn put_cover(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    mut request: ApiRequest<LibraryCaller, Upload>,
) -> Result<Json<AssetFile>, Error> {
    let record = library.find_to_edit(request.caller.scope(), &id).await?;
    let upload = read(request.take_body(), COVER_BYTES_MAX).await?;
    let staged = library.stage_cover(&record, &upload).await?;
    let (cover, _) = staged.commit(&library, &request.parts.headers, &record).await?;
    Ok(Json(cover))
}

impl Library {
    /// Stores an image that is to be an asset's cover.
    ///
    /// # Errors
    /// It is no image that browsers show, or cannot be stored.
    pub async fn stage_cover(
        &self,
        record: &AssetRecord,
        upload: &[u8],
    ) -> Result<StagedFile, Error> {
        let (media_type, image) = clean_image(upload)?;
        let name = format!("cover.{}", media_type.trim_start_matches("image/"));
        let file = new_file(FileRole::Cover, name, media_type);

        let edit = AssetEdit { cover: Some(file.id.clone()), ..AssetEdit::default() };
        let mut changes: Vec<Change> = record.files_of(FileRole::Cover).map(removal).collect();
        changes.push(Change::Edit { asset: record.asset.id.clone(), edit });
        StagedFile::store(self, record, file, image, changes).await
    }
}

/// Checks a cover before its asset exists.
///
/// # Errors
/// It is no image that browsers show.
pub fn check_cover(upload: &[u8]) -> Result<(), Error> {
    clean_image(upload).map(drop)
}

/// Its media type, and the image without its metadata: a cover is public, and a photo may say where
/// it was taken.
fn clean_image(upload: &[u8]) -> Result<(&'static str, Vec<u8>), Error> {
    use MediaType::{Avif, Gif, Jpeg, Png, Webp};
    let (mut upload, mut clean) = (Cursor::new(upload), Vec::new());
    let found =
        platform_formats::inspect(&mut upload).map_err(|error| Error::field("cover", error))?;
    if !matches!(found.media_type, Jpeg | Png | Webp | Gif | Avif) {
        return Err(Error::field("cover", "the body must be a JPEG, PNG, WebP, GIF or AVIF image"));
    }
    found.write_clean(&mut upload, &mut clean).map_err(|error| Error::field("cover", error))?;
    Ok((found.media_type.mime(), clean))
}

async fn put_played(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<NewPlayedVersion>>,
) -> Result<Json<PlayedVersion>, Error> {
    let record = library.find_to_edit(request.caller.scope(), &id).await?;
    let NewPlayedVersion { file } = request.body()?;
    let version = record.file(&file).ok_or(ErrorCode::FileNotFound)?;
    let info = record.asset.info.as_ref().ok_or(ErrorCode::AssetNotReady)?;
    let missed = check_version(info, &version.file).map_err(|cause| Error::field("file", cause))?;

    let mut changes = unpinning(&record, FileRole::Transcode);
    changes.push(description(version, AssetFile { pinned: true, ..version.file.clone() }));
    change(&library, &request.parts.headers, &record.asset, changes).await?;

    let after = library.find_to_edit(&record.scope, &id).await?;
    let mut warnings = Vec::from_iter(missed);
    if after.asset.cover.is_some() && after.shown_cover().is_none() {
        warnings.push("viewers get no cover until one is uploaded, or a snapshot is taken".into());
    }
    let lost = Marks::lost(&record.descriptions(), &after.descriptions());
    if !lost.is_empty() {
        warnings.push(format!("viewers now get the video without its {lost}"));
    }
    Ok(Json(PlayedVersion { file, warnings }))
}

async fn delete_played(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<StatusCode, Error> {
    let record = library.find_to_edit(request.caller.scope(), &id).await?;
    let mut changes = unpinning(&record, FileRole::Transcode);
    let is_played = record.played_version().is_some();
    let streamed = record.files.iter().filter(|StoredFile { file, .. }| {
        versions::is_marked_rendition(file) || (is_played && versions::streams_transcode(file))
    });
    changes.extend(streamed.map(removal));
    change(&library, &request.parts.headers, &record.asset, changes).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The changes after which no file of a role is pinned.
pub(super) fn unpinning(record: &AssetRecord, role: FileRole) -> Vec<Change> {
    let pinned = record.files_of(role).filter(|stored| stored.file.pinned);
    let unpin = |stored: &StoredFile| {
        description(stored, AssetFile { pinned: false, ..stored.file.clone() })
    };
    pinned.map(unpin).collect()
}

pub(super) fn description(stored: &StoredFile, file: AssetFile) -> Change {
    Change::EditFile { asset: stored.asset.clone(), file }
}

pub(super) async fn read(body: Body, limit: usize) -> Result<Bytes, Error> {
    axum::body::to_bytes(body, limit).await.map_err(|_| Error::TooLarge { limit })
}

pub(super) fn new_file(role: FileRole, name: String, media_type: &str) -> AssetFile {
    let (id, media_type) = (id::random("FI"), media_type.into());
    AssetFile { id, role, name, media_type, ..AssetFile::default() }
}

pub(super) fn removal(stored: &StoredFile) -> Change {
    Change::RemoveFile { asset: stored.asset.clone(), file: stored.file.id.clone() }
}
