//! `/v1/categories`: reading and editing the tree of categories.

use axum::{Json, extract::State};
use proto::error::ErrorCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::conditional::{patch, required_version, with_version};
use crate::{
    AssetCategory, Library,
    api::{
        ApiRequest, Created, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson,
        LibraryRequestExt as _, PathParameters, Reply,
    },
    details,
};

const ALL: &str = "/v1/categories";
const ONE: &str = "/v1/categories/{id}";
const ID_BYTES_MAX: usize = 64;

const LIST: Endpoint<LibraryCaller> =
    Endpoint::get(ALL, LibraryCaller::READ, "All categories.").names_in_token();
const CREATE: Endpoint<LibraryCaller> =
    Endpoint::post(ALL, LibraryCaller::ADMIN, "Creates a category.")
        .names_in_token()
        .idempotency_key()
        .errors(&[ErrorCode::CategoryNotFound]);
const GET: Endpoint<LibraryCaller> = Endpoint::get(ONE, LibraryCaller::READ, "A category.")
    .names_in_token()
    .errors(&[ErrorCode::CategoryNotFound]);
const EDIT: Endpoint<LibraryCaller> =
    Endpoint::patch(ONE, LibraryCaller::ADMIN, "Renames or moves a category.")
        .names_in_token()
        .errors(&[ErrorCode::CategoryNotFound]);
const DELETE: Endpoint<LibraryCaller> =
    Endpoint::delete(ONE, LibraryCaller::ADMIN, "Deletes an empty category.")
        .names_in_token()
        .errors(&[ErrorCode::CategoryNotFound]);

/// All categories.
#[derive(Serialize, JsonSchema)]
struct AssetCategoryList {
    /// Each before its children, by name.
    categories: Vec<AssetCategory>,
}

/// A new category.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default)]
struct NewAssetCategory {
    /// Up to 64 letters, digits, `_` and `-`, such as its number in another system.
    id: Option<String>,
    /// For people.
    name: String,
    /// The id of its parent.
    parent: Option<String>,
}

/// Changes of a category. Absent fields stay.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default)]
struct AssetCategoryEdit {
    /// For people.
    name: Option<String>,
    /// The id of its parent; `null` moves it to the top.
    parent: Option<String>,
}

pub(super) fn endpoints() -> Endpoints<Library> {
    Endpoints::default()
        .serve(LIST, list)
        .serve(CREATE, create)
        .serve(GET, get)
        .serve(EDIT, edit)
        .serve(DELETE, delete)
}

async fn list(
    State(library): State<Library>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<AssetCategoryList>, Error> {
    let categories = library.categories(request.caller.scope()).await?;
    Ok(Json(AssetCategoryList { categories }))
}

async fn create(
    State(library): State<Library>,
    request: ApiRequest<LibraryCaller, LibraryJson<NewAssetCategory>>,
) -> Result<Reply<Created<Json<AssetCategory>>>, Error> {
    let scope = request.caller.scope();
    let new = request.body()?;
    let id = new.id.map_or_else(|| request.new_id("CA"), checked_id)?;
    let parent = new.parent.as_deref().and_then(details::reference);
    let category = library.put_category(scope, &id, &new.name, parent, None).await?;
    Ok(with_version(category.version, Created(Json(category))))
}

async fn get(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Reply<Json<AssetCategory>>, Error> {
    let category = library.category(request.caller.scope(), &id).await?;
    Ok(with_version(category.version, Json(category)))
}

async fn edit(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<AssetCategoryEdit>>,
) -> Result<Reply<Json<AssetCategory>>, Error> {
    let scope = request.caller.scope();
    let edit: AssetCategoryEdit = patch(request.fields.into())?;
    let old = library.category(scope, &id).await?;
    required_version(&request.parts.headers, old.version)?;
    let name = edit.name.unwrap_or(old.name);
    let parent = edit.parent.map_or(old.parent, |parent| details::reference(&parent));
    let category = library.put_category(scope, &id, &name, parent, Some(old.version)).await?;
    Ok(with_version(category.version, Json(category)))
}

async fn delete(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<AssetCategory>, Error> {
    let scope = request.caller.scope();
    let category = library.category(scope, &id).await?;
    let version = required_version(&request.parts.headers, category.version)?;
    library.delete_category(scope, &id, version).await?;
    Ok(Json(category))
}

fn checked_id(id: String) -> Result<String, Error> {
    let is_plain = id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
    if is_plain && (1..=ID_BYTES_MAX).contains(&id.len()) {
        return Ok(id);
    }
    Err(Error::field("id", format_args!("must be 1 to {ID_BYTES_MAX} letters, digits, _ and -")))
}
