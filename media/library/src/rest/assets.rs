//! `/v1/assets`: search, reading, editing and deleting; and the usage by API key.

use axum::{Json, extract::State, http::HeaderMap};
use cluster_http::rest::query_of;
use media_model::{
    asset::{Asset, FileRole},
    unit::Seconds,
};
use proto::error::ErrorCode;
use schemars::JsonSchema;
use serde::Serialize;

use super::conditional::{patch, required_version, with_version};
use crate::{
    AssetEdit, AssetList, AssetRecord, Change, Library, Search,
    api::{
        ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson, PathParameters, Reply,
        invalid,
    },
    search::PARAMETERS,
};

const ONE: &str = "/v1/assets/{id}";

const SEARCH: Endpoint<LibraryCaller> =
    Endpoint::get("/v1/assets", LibraryCaller::READ, "Searches the library.")
        .names_in_token()
        .query(PARAMETERS);
const GET: Endpoint<LibraryCaller> = Endpoint::get(ONE, LibraryCaller::READ, "An asset.")
    .names_in_token()
    .errors(&[ErrorCode::AssetNotFound]);
const EDIT: Endpoint<LibraryCaller> =
    Endpoint::patch(ONE, LibraryCaller::WRITE, "Changes an asset; takes If-Match.")
        .names_in_token()
        .errors(&[ErrorCode::AssetNotFound, ErrorCode::FileNotFound, ErrorCode::VersionChanged]);
const DELETE: Endpoint<LibraryCaller> =
    Endpoint::delete(ONE, LibraryCaller::WRITE, "Deletes an asset with its files.")
        .names_in_token()
        .errors(&[ErrorCode::AssetNotFound, ErrorCode::VersionChanged]);
const USAGE: Endpoint<LibraryCaller> = Endpoint::get(
    "/v1/library/usage",
    LibraryCaller::READ,
    "The space and duration of the library, by API key.",
)
.names_in_token();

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
    Endpoints::default()
        .serve(SEARCH, list)
        .serve(GET, get)
        .serve(EDIT, edit)
        .serve(DELETE, delete)
        .serve(USAGE, usage)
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

async fn list(
    State(library): State<Library>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<AssetList>, Error> {
    let scope = request.caller.scope();
    let parameters = query_of(request.parts.uri.query(), PARAMETERS)?;
    let search = Search::read(parameters.iter().map(|(name, value)| (&**name, &**value)));
    Ok(Json(library.search(scope, search.map_err(invalid)?).await?))
}

async fn get(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Reply<Json<Asset>>, Error> {
    let asset = library.find_to_edit(request.caller.scope(), &id).await?.asset;
    Ok(with_version(asset.version, Json(asset)))
}

async fn edit(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<AssetEdit>>,
) -> Result<Reply<Json<Asset>>, Error> {
    let scope = request.caller.scope();
    let edit: AssetEdit = patch(request.fields.into())?;
    let record = library.find_to_edit(scope, &id).await?;
    if let Some(cover) = edit.cover.as_deref().map(str::trim).filter(|id| !id.is_empty()) {
        check_cover(&record, cover)?;
    }
    let changes = vec![Change::Edit { asset: id.clone(), edit }];
    change(&library, &request.parts.headers, &record.asset, changes).await?;
    let asset = library.find_to_edit(scope, &id).await?.asset;
    Ok(with_version(asset.version, Json(asset)))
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
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<Asset>, Error> {
    let asset = library.find_to_edit(request.caller.scope(), &id).await?.asset;
    change(&library, &request.parts.headers, &asset, vec![Change::Delete { asset: id }]).await?;
    Ok(Json(asset))
}

async fn usage(
    State(library): State<Library>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<LibraryUsage>, Error> {
    let name = request.caller.scope().library.clone();
    let rows = library.read(move |view| state_library::library::usage(view, &name)).await?;
    let keys = rows.into_iter().map(|row| LibraryKeyUsage {
        key: row.key,
        assets: row.assets,
        bytes: row.bytes,
        duration: Seconds(row.duration_ms as f64 / 1_000.0),
    });
    Ok(Json(LibraryUsage { keys: keys.collect() }))
}
