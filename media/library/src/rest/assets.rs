//! `/v1/assets`: search, reading, editing and deleting; and the usage by API key.

use axum::{extract::State, http::HeaderMap, response::Response};
use media_api::{
    Endpoints, Error, LibraryRequest, Operation, PathParameters, Right, invalid, json, schemas,
};
use media_model::{
    asset::{Asset, FileRole},
    unit::Seconds,
};
use platform_http::rest::query_of;
use proto::error::ErrorCode;
use schemars::JsonSchema;
use serde::Serialize;

use super::conditional::{patch, required_version, tagged};
use crate::{AssetEdit, AssetList, AssetRecord, Change, Library, Search, search::PARAMETERS};

const ONE: &str = "/v1/assets/{id}";

/// What the assets of a library take.
#[derive(Serialize, JsonSchema)]
struct LibraryUsage {
    /// By the API key that created them.
    keys: Vec<LibraryKeyUsage>,
}

/// What the assets of one API key take.
#[derive(Serialize, JsonSchema)]
struct LibraryKeyUsage {
    /// Empty for the cluster itself, which creates recordings.
    key: String,
    /// Their number.
    assets: u64,
    /// The size of their files, each counted once.
    bytes: u64,
    /// Their duration.
    duration: Seconds,
}

pub(super) fn endpoints() -> Endpoints<Library> {
    let search = Operation::new(("GET", "/v1/assets"), None, "AssetList", "Searches the library.");
    let summary = "Changes an asset; takes If-Match.";
    let usage_summary = "The space and duration of the library, by API key.";
    Endpoints::default()
        .route(Operation { query: PARAMETERS, ..search }, list)
        .route(Operation::new(("GET", ONE), None, "Asset", "An asset."), get)
        .route(Operation::new(("PATCH", ONE), Some("AssetEdit"), "Asset", summary), edit)
        .route(
            Operation::new(("DELETE", ONE), None, "Asset", "Deletes an asset with its files."),
            delete,
        )
        .route(
            Operation::new(("GET", "/v1/library/usage"), None, "LibraryUsage", usage_summary),
            usage,
        )
        .with_schemas(schemas!(Asset, AssetEdit, AssetList, LibraryUsage))
}

/// Applies changes to an asset that was just read, under the request's `If-Match`.
pub(super) async fn change(
    library: &Library,
    headers: &HeaderMap,
    asset: &Asset,
    changes: Vec<Change>,
) -> Result<(), Error> {
    let guard = |version| Change::RequireVersion { asset: asset.id.clone(), version };
    let guard = required_version(headers, asset.version)?.map(guard);
    let command = library.command(guard.into_iter().chain(changes).collect())?;
    library.context.submit::<state_library::library::Library>(&command).await
}

async fn list(State(library): State<Library>, request: LibraryRequest) -> Result<Response, Error> {
    let scope = request.caller.require(Right::Read)?;
    let parameters = query_of(request.parts.uri.query(), PARAMETERS)?;
    let search = Search::read(parameters.iter().map(|(name, value)| (&**name, &**value)));
    Ok(json(&library.search(scope, search.map_err(invalid)?).await?))
}

async fn get(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let asset = library.find_to_edit(request.caller.require(Right::Read)?, &id).await?.asset;
    Ok(tagged(asset.version, json(&asset)))
}

async fn edit(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let scope = request.caller.require(Right::Write)?;
    let edit: AssetEdit = patch(request.fields)?;
    let record = library.find_to_edit(scope, &id).await?;
    if let Some(cover) = edit.cover.as_deref().map(str::trim).filter(|id| !id.is_empty()) {
        check_cover(&record, cover)?;
    }
    let changes = vec![Change::Edit { asset: id.clone(), edit }];
    change(&library, &request.parts.headers, &record.asset, changes).await?;
    let asset = library.find_to_edit(scope, &id).await?.asset;
    Ok(tagged(asset.version, json(&asset)))
}

fn check_cover(record: &AssetRecord, id: &str) -> Result<(), Error> {
    let cover = record.files.iter().find(|stored| stored.file.id == id);
    let cover = &cover.ok_or(ErrorCode::FileNotFound)?.file;
    if cover.role == FileRole::Evidence {
        return Err(Error::field("cover", "the file is evidence, which viewers do not get"));
    }
    match &cover.media_type {
        media_type if media_type.starts_with("image/") => Ok(()),
        other => Err(Error::field("cover", format_args!("the file is {other}, not an image"))),
    }
}

async fn delete(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: LibraryRequest,
) -> Result<Response, Error> {
    let asset = library.find_to_edit(request.caller.require(Right::Write)?, &id).await?.asset;
    change(&library, &request.parts.headers, &asset, vec![Change::Delete { asset: id }]).await?;
    Ok(json(&asset))
}

async fn usage(State(library): State<Library>, request: LibraryRequest) -> Result<Response, Error> {
    let name = request.caller.require(Right::Read)?.library.clone();
    let rows = library.read(move |view| state_library::library::usage(view, &name)).await?;
    let keys = rows.into_iter().map(|row| LibraryKeyUsage {
        key: row.key,
        assets: row.assets,
        bytes: row.bytes,
        duration: Seconds(row.duration_ms as f64 / 1_000.0),
    });
    Ok(json(&LibraryUsage { keys: keys.collect() }))
}
