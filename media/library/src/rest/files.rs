//! The files of an asset: listing and deleting them, and uploading a cover or subtitles.

use std::io::Cursor;

use axum::{
    body::{Body, Bytes},
    extract::State,
    http::{HeaderMap, header},
    response::Response,
};
use media_api::{
    Endpoints, Error, LibraryCaller, Operation, PathParameters, Right, id, json, schemas,
};
use media_model::{
    Fault,
    asset::{AssetFile, FileRole},
    language::language_tag,
};
use proto::error::{ErrorCode, NodeError};
use schemars::JsonSchema;
use serde::Serialize;
use storage_formats::MediaType;

use super::assets::change;
use crate::{AssetEdit, AssetRecord, Change, EncodingHints, Library, StoredFile, to_webvtt};

const COVER_BYTES_MAX: usize = 10 << 20;
const SUBTITLES_BYTES_MAX: usize = 4 << 20;

/// The files of an asset.
#[derive(Serialize, JsonSchema)]
struct AssetFileList {
    /// Oldest first.
    files: Vec<AssetFile>,
}

pub(super) fn endpoints() -> Endpoints<Library> {
    let of_file = |route, summary| Operation::new(route, None, "AssetFile", summary);
    let upload = |route, summary| Operation::new(route, Operation::FILE, "AssetFile", summary);
    let all = ("GET", "/v1/assets/{id}/files");
    let cover = "Makes the body, a JPEG, PNG, WebP, GIF or AVIF image, the asset's cover.";
    let subtitles =
        "Makes the body, WebVTT, SRT, ASS or TTML, the asset's subtitles in a language.";
    Endpoints::default()
        .route(Operation::new(all, None, "AssetFileList", "The files of an asset."), list)
        .route(of_file(("DELETE", "/v1/assets/{id}/files/{file}"), "Deletes a file."), delete)
        .route(upload(("PUT", "/v1/assets/{id}/cover"), cover), put_cover)
        .route(upload(("PUT", "/v1/assets/{id}/subtitles/{language}"), subtitles), put_subtitles)
        .with_schemas(schemas!(AssetFileList))
}

async fn list(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    caller: LibraryCaller,
) -> Result<Response, Error> {
    let record = library.find_to_edit(caller.require(Right::Read)?, &id).await?;
    Ok(json(&AssetFileList { files: record.files.into_iter().map(|it| it.file).collect() }))
}

async fn delete(
    State(library): State<Library>,
    PathParameters((id, file)): PathParameters<(String, String)>,
    caller: LibraryCaller,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let record = library.find_to_edit(caller.require(Right::Write)?, &id).await?;
    let doomed = record.files.iter().find(|stored| stored.file.id == file);
    let doomed = doomed.ok_or(ErrorCode::FileNotFound)?;
    if is_needed(&record, &doomed.file) {
        let message = "the asset plays from this file; delete the asset instead";
        return Err(NodeError::new(ErrorCode::StillInUse, message).into());
    }
    change(&library, &headers, &record.asset, vec![removal(doomed)]).await?;
    Ok(json(&doomed.file))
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
    caller: LibraryCaller,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Error> {
    let record = library.find_to_edit(caller.require(Right::Write)?, &id).await?;
    let (media_type, image) = clean_image(&read(body, COVER_BYTES_MAX).await?)?;
    let name = format!("cover.{}", media_type.trim_start_matches("image/"));
    let file = new_file(FileRole::Cover, name, media_type);
    let edit = AssetEdit { cover: Some(file.id.clone()), ..AssetEdit::default() };
    let mut changes: Vec<Change> = record.files_of(FileRole::Cover).map(removal).collect();
    changes.push(Change::Edit { asset: id, edit });
    add(&library, &headers, &record, file, image, changes).await
}

/// Its media type, and the image without its metadata: a cover is public, and a photo may say where
/// it was taken.
fn clean_image(upload: &[u8]) -> Result<(&'static str, Vec<u8>), Error> {
    use MediaType::{Avif, Gif, Jpeg, Png, Webp};
    let (mut upload, mut clean) = (Cursor::new(upload), Vec::new());
    let found =
        storage_formats::inspect(&mut upload).map_err(|error| Error::field("cover", error))?;
    if !matches!(found.media_type, Jpeg | Png | Webp | Gif | Avif) {
        return Err(Error::field("cover", "the body must be a JPEG, PNG, WebP, GIF or AVIF image"));
    }
    found.write_clean(&mut upload, &mut clean).map_err(|error| Error::field("cover", error))?;
    Ok((found.media_type.mime(), clean))
}

async fn put_subtitles(
    State(library): State<Library>,
    PathParameters((id, language)): PathParameters<(String, String)>,
    caller: LibraryCaller,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Error> {
    let record = library.find_to_edit(caller.require(Right::Write)?, &id).await?;
    let language = language_tag(&language)
        .ok_or_else(|| Error::field("language", "a tag such as en or zh-Hans is expected"))?;
    let webvtt = convert(read(body, SUBTITLES_BYTES_MAX).await?, &headers, &language).await?;
    let subtitles = record.files_of(FileRole::Subtitles);
    let replaced = subtitles.filter(|old| old.file.language.eq_ignore_ascii_case(&language));
    let changes = replaced.map(removal).collect();
    let file = new_file(FileRole::Subtitles, format!("{language}.vtt"), "text/vtt");
    add(&library, &headers, &record, AssetFile { language, ..file }, webvtt.into(), changes).await
}

/// An upload as WebVTT. Detecting its encoding takes too long for the reactor.
async fn convert(upload: Bytes, headers: &HeaderMap, language: &str) -> Result<String, Error> {
    let charset = charset(headers).map(str::to_owned);
    let language = language.to_owned();
    let converted = tokio::task::spawn_blocking(move || {
        to_webvtt(&upload, EncodingHints { charset: charset.as_deref(), language: &language })
    });
    converted.await.map_err(|_| Error::Internal)?.map_err(|error| Error::field("subtitles", error))
}

/// The parameter `charset` of the `Content-Type`.
fn charset(headers: &HeaderMap) -> Option<&str> {
    let content_type = headers.get(header::CONTENT_TYPE)?.to_str().ok()?;
    let mut parameters = content_type.split(';').filter_map(|parameter| parameter.split_once('='));
    let (_, value) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"))?;
    Some(value.trim().trim_matches('"'))
}

async fn read(body: Body, limit: usize) -> Result<Bytes, Error> {
    axum::body::to_bytes(body, limit).await.map_err(|_| Error::TooLarge { limit })
}

fn new_file(role: FileRole, name: String, media_type: &str) -> AssetFile {
    let (id, media_type) = (id::random("FI"), media_type.into());
    AssetFile { id, role, name, media_type, ..AssetFile::default() }
}

fn removal(stored: &StoredFile) -> Change {
    Change::RemoveFile { asset: stored.asset.clone(), file: stored.file.id.clone() }
}

/// Stores `content` as a file of the asset, in one command with the changes that follow it.
async fn add(
    library: &Library,
    headers: &HeaderMap,
    record: &AssetRecord,
    file: AssetFile,
    content: Vec<u8>,
    mut changes: Vec<Change>,
) -> Result<Response, Error> {
    library.blobs.require_room(content.len() as u64)?;
    let (id, path) = (file.id.clone(), library.incoming.join(&file.id));
    let stored: Result<_, Fault> = async {
        tokio::fs::create_dir_all(&*library.incoming).await?;
        tokio::fs::write(&path, content).await?;
        library.blobs.store(&path).await
    }
    .await;
    // What stays is removed at the next start.
    let _ = tokio::fs::remove_file(&path).await;
    let blob = stored.map_err(NodeError::from)?;
    changes.insert(0, Change::AddFile { asset: record.asset.id.clone(), file, blob });
    change(library, headers, &record.asset, changes).await?;
    Ok(json(&library.find_file(&record.scope, &id).await?.file))
}
