//! Publishing an asset, and withdrawing it, on request.

use axum::{Json, extract::State};
use media_model::asset::Asset;
use proto::error::ErrorCode;
use state_library::library::PublicationChange;

use super::{assets::change, conditional::with_version};
use crate::{
    Change, Library,
    api::{ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, PathParameters, Reply},
};

const PUBLICATION: &str = "/v1/assets/{id}/publication";
const ERRORS: &[ErrorCode] = &[ErrorCode::AssetNotFound, ErrorCode::VersionChanged];

const PUBLISH: Endpoint<LibraryCaller> = Endpoint::put(
    PUBLICATION,
    LibraryCaller::WRITE,
    "Publishes an asset as it is, without waiting for its tasks. One that is not ready is \
     published like any new asset.",
)
.names_in_token()
.errors(ERRORS);
const WITHDRAW: Endpoint<LibraryCaller> = Endpoint::delete(
    PUBLICATION,
    LibraryCaller::WRITE,
    "Closes all URLs of an asset's viewers until it is published again.",
)
.names_in_token()
.errors(ERRORS);

pub(super) fn endpoints() -> Endpoints<Library> {
    Endpoints::default().serve(PUBLISH, publish).serve(WITHDRAW, withdraw)
}

async fn publish(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Reply<Json<Asset>>, Error> {
    apply(&library, &request, id, PublicationChange::Publish).await
}

async fn withdraw(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Reply<Json<Asset>>, Error> {
    apply(&library, &request, id, PublicationChange::Withdraw).await
}

async fn apply(
    library: &Library,
    request: &ApiRequest<LibraryCaller>,
    id: String,
    wanted: PublicationChange,
) -> Result<Reply<Json<Asset>>, Error> {
    let scope = request.caller.scope();
    let asset = library.find_to_edit(scope, &id).await?.asset;
    let changes = vec![Change::Publication { asset: id.clone(), change: wanted }];
    change(library, &request.parts.headers, &asset, changes).await?;

    let asset = library.find_to_edit(scope, &id).await?.asset;
    Ok(with_version(asset.version, Json(asset)))
}
