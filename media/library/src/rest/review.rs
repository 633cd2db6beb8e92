//! `/v1/assets/{id}/review`: a person's decision, which outranks the classifier.

use axum::{Json, extract::State, http::HeaderMap};
use media_model::{asset::Asset, review::Verdict};
use proto::error::ErrorCode;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{assets::change, conditional::with_version};
use crate::{
    Change, Library,
    api::{
        ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson, PathParameters, Reply,
        Scope,
    },
};

const PATH: &str = "/v1/assets/{id}/review";

const DECIDE: Endpoint<LibraryCaller> = Endpoint::put(
    PATH,
    LibraryCaller::WRITE,
    "Passes, marks or blocks an asset, whatever the classifier says; takes If-Match.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound, ErrorCode::VersionChanged]);
const WITHDRAW: Endpoint<LibraryCaller> = Endpoint::delete(
    PATH,
    LibraryCaller::WRITE,
    "Withdraws the decision, so that the classifier's verdict counts again.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound, ErrorCode::VersionChanged]);

/// A person's decision about an asset.
#[derive(Deserialize, JsonSchema)]
struct NewReviewDecision {
    /// What is to become of the asset.
    verdict: Verdict,
    /// Why, in up to 500 characters.
    #[serde(default)]
    note: String,
}

pub(super) fn endpoints() -> Endpoints<Library> {
    Endpoints::default().serve(DECIDE, decide).serve(WITHDRAW, withdraw)
}

async fn decide(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<NewReviewDecision>>,
) -> Result<Reply<Json<Asset>>, Error> {
    let scope = request.caller.scope();
    let NewReviewDecision { verdict, note } = request.body()?;
    let key = request.caller.key().to_owned();
    let decision = Change::Decide { asset: id.clone(), verdict, note, key };
    apply(&library, scope, &request.parts.headers, &id, decision).await
}

async fn withdraw(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Reply<Json<Asset>>, Error> {
    let withdrawal = Change::WithdrawDecision { asset: id.clone() };
    apply(&library, request.caller.scope(), &request.parts.headers, &id, withdrawal).await
}

async fn apply(
    library: &Library,
    scope: &Scope,
    headers: &HeaderMap,
    id: &str,
    decision: Change,
) -> Result<Reply<Json<Asset>>, Error> {
    let before = library.find_to_edit(scope, id).await?.asset;
    change(library, headers, &before, vec![decision]).await?;

    let asset = library.find_to_edit(scope, id).await?.asset;
    Ok(with_version(asset.version, Json(asset)))
}
