//! `POST /v1/assets`, and `PUT /v1/assets/{id}/original`.

use axum::{
    Extension, Json,
    extract::{FromRequestParts as _, State},
    http::{HeaderMap, StatusCode, header, request::Parts},
    response::Response,
};
use cluster_http::{endpoint::Anonymous, rest::Decision};
use cluster_store::peer_protocol::{
    Pieces,
    upload::{authenticate, detached},
};
use media_model::{
    asset::{Asset, AssetSource, AssetState, NewAsset},
    location::MediaInput,
};
use platform_files::tus::{Bounds, Chunk, Writer};
use proto::error::{ErrorCode, NodeError};
use schemars::JsonSchema;
use serde_json::Value;
use tokio::time::timeout;

use crate::{
    Change,
    api::{
        ApiRequest, Created, Demand, Endpoint, Endpoints, Error, Exemption, LibraryCaller,
        LibraryRequestExt as _, PathParameters, Permit, Reply, Right, Scope, Upload, invalid, json,
    },
    check_new,
    ingest::{
        active_upload::{ActiveUpload, from_tus},
        counters::{Outcome, Way, count_end, count_received, count_refusal},
        fetch::Source,
        limits::UploadLimits,
        original::Original,
        service::{Api, Service, check_kind},
    },
};

const ORIGINAL: &str = "/v1/assets/{id}/original";

/// The caller of an upload is authenticated in the task that outlives its connection, and waits
/// there while it is over its rate limit.
pub(crate) const UPLOADER: cluster_http::endpoint::Right<Anonymous> =
    Anonymous::token_in_handler("library: write or nodeAdmin").with_query(LibraryCaller::QUERY);

const CREATE: Endpoint<LibraryCaller> = Endpoint::post(
    "/v1/assets",
    LibraryCaller::WRITE,
    "Creates an asset that waits for its original. With a source it is fetched, \
     and the answer is 202.",
)
.names_in_token()
.idempotency_key();
const PUT: Endpoint<Anonymous> = Endpoint::put(
    ORIGINAL,
    UPLOADER,
    "Uploads an asset's original as the body. The answer means that it is durable. An asset takes \
     its original only once, and a second upload gets the status 409.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound, ErrorCode::AssetNotReady, ErrorCode::UploadExpired]);

/// A new asset, and where its original comes from.
#[derive(JsonSchema)]
struct AssetCreation {
    #[schemars(flatten)]
    asset: NewAsset,
    /// A URL or an object to fetch; without it, the asset waits for an upload.
    source: Option<MediaInput>,
}

impl AssetCreation {
    fn read(mut fields: Value) -> Result<Self, Error> {
        use media_model::json::read;
        let source = match take_field(&mut fields, "source") {
            Value::String(url) => Some(MediaInput::Url(url)),
            source => read(&source).map_err(|error| invalid(error.within("source")))?,
        };
        Ok(Self { asset: read(&fields).map_err(invalid)?, source })
    }
}

/// Takes a field in any spelling out of a body, so that the rest describes the asset.
pub(crate) fn take_field(fields: &mut Value, name: &str) -> Value {
    let taken = fields.as_object_mut().and_then(|all| {
        let key = all.keys().find(|key| media_model::json::is_same_name(key, name))?.clone();
        all.remove(&key)
    });
    taken.unwrap_or_default()
}

pub(crate) fn endpoints() -> Endpoints<Api> {
    Endpoints::default()
        .serve(CREATE, create)
        .serve(PUT, put)
        .with_uploads(ORIGINAL, HeaderMap::new)
}

async fn create(
    State(api): State<Api>,
    request: ApiRequest<LibraryCaller, Json<AssetCreation>>,
) -> Result<Reply<Created<Json<Asset>>>, Error> {
    let scope = request.caller.scope();
    let ids = request.new_asset_ids()?;
    let id = api.library.choose_id(ids).await?;
    let AssetCreation { asset, source } = AssetCreation::read(request.fields.into())?;
    let status = match source {
        None => {
            api.create_asset(&id, scope, asset, "", AssetSource::Upload).await?;
            StatusCode::CREATED
        }
        Some(source) => {
            api.fetch(scope, &id, asset, source).await?;
            StatusCode::ACCEPTED
        }
    };
    let location = [(header::LOCATION, request.caller.location(&format!("/v1/assets/{id}")))];
    let asset = api.library.record(&id).await?.asset;
    let audited = Extension(Decision(vec![("id", id)]));
    Ok(Reply::new(Created(Json(asset))).with(location).with(audited).with_status(status))
}

async fn put(
    State(api): State<Api>,
    request: ApiRequest<Anonymous, Upload>,
) -> Result<Reply<Json<Asset>>, Error> {
    let served = detached(api, request.into_http(), count_received, |api, parts, body| {
        Box::pin(take_body(api, parts, body))
    });
    served.await.inspect_err(count_refusal).map(Reply::encoded)
}

async fn take_body(api: &Api, parts: &mut Parts, body: &mut Pieces) -> Result<Response, Error> {
    let caller: LibraryCaller = authenticate(api, parts).await?;
    let PathParameters::<String>(id) = PathParameters::from_request_parts(parts, api).await?;
    let scope = caller.require(Right::Write)?;
    let asset = api.library.find(scope, &id).await?.asset;
    put_original(api, &asset, UploadLimits::default(), &parts.headers, body).await?;
    Ok(json(&api.library.record(&id).await?.asset))
}

/// Stores a request's body as the original of an asset.
pub(crate) async fn put_original(
    api: &Api,
    asset: &Asset,
    limits: UploadLimits,
    headers: &HeaderMap,
    body: &mut Pieces,
) -> Result<(), Error> {
    check_waiting(asset)?;
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
    if text(header::CONTENT_TYPE).is_some_and(|mime| mime.to_lowercase().starts_with("multipart/"))
    {
        return Err(Error::MediaType("the file itself, not a form"));
    }
    if text(header::CONTENT_RANGE).is_some() {
        return Err(Error::Malformed(
            "the body must be the whole file; /v1/assets/uploads takes parts",
        ));
    }
    let length = text(header::CONTENT_LENGTH).and_then(|length| length.parse().ok());
    length.map_or(Ok(()), |length| api.check_length(length, limits))?;

    let writer = api.bodies.take_over(&asset.id).await.map_err(from_tus)?;
    let stored = api.store_body(&asset.id, &writer, length, limits, body).await;
    if stored.is_err() {
        api.release_quota(&asset.id).await;
    }
    writer.remove().await.map_err(from_tus)?;
    count_end(Way::Upload, if stored.is_ok() { Outcome::Stored } else { Outcome::Failed });
    stored
}

/// Refuses an asset that does not wait for an upload.
pub(crate) fn check_waiting(asset: &Asset) -> Result<(), NodeError> {
    let cause = match (asset.state, asset.source) {
        (AssetState::Uploading, AssetSource::Upload) => return Ok(()),
        (AssetState::Uploading, _) => "the asset's original is being fetched or recorded",
        (AssetState::Failed, _) => "the asset has failed; create another",
        (AssetState::Preparing | AssetState::Ready, _) => {
            "the asset has its original already; for a new video, create an asset with replaces"
        }
    };
    Err(NodeError::new(ErrorCode::AssetNotReady, cause))
}

impl Service {
    /// Creates an asset, which without a name of its own has its file's.
    pub(crate) async fn create_asset(
        &self,
        id: &str,
        scope: &Scope,
        asset: NewAsset,
        file_name: &str,
        source: AssetSource,
    ) -> Result<(), Error> {
        let mut asset = self.library.resolve_new(scope, asset).await?;
        if asset.name.trim().is_empty() {
            file_name.clone_into(&mut asset.name);
        }
        check_new(&asset, self.context.now()).map_err(invalid)?;
        let permit = match self.context.permit(scope, Demand::Storage) {
            Err(_) if self.library.find(scope, id).await.is_ok() => {
                Permit::exempt(Exemption::Repetition)
            }
            permit => permit?,
        };
        if let Some((look_up, number)) = self.orchestrations.get().zip(asset.orchestration) {
            look_up(scope.clone(), number).await.map_err(|error| match error.code() {
                ErrorCode::OrchestrationNotFound => Error::field("orchestration", error),
                _ => error,
            })?;
        }
        let create = Change::Create { id: id.into(), scope: scope.clone(), asset, source, permit };
        Ok(self.library.commit(vec![create]).await?)
    }

    /// Creates an asset, and queues the fetch of its original.
    pub(crate) async fn fetch(
        &self,
        scope: &Scope,
        id: &str,
        asset: NewAsset,
        source: MediaInput,
    ) -> Result<(), Error> {
        let source = Source::check(&self.sources, scope, source).await?;
        self.create_asset(id, scope, asset, &source.file_name(), AssetSource::Fetch).await?;
        self.queue_fetch(id, &source).await
    }

    /// What an upload of this length may take.
    pub(crate) fn bounds(
        &self,
        length: Option<u64>,
        limits: UploadLimits,
        permit: Permit,
    ) -> Bounds {
        let bytes_max = limits.bytes_max(self.config.bytes_max);
        Bounds {
            length: length.unwrap_or_else(|| bytes_max.min(permit.bytes_max())),
            reserve: self.blobs.reserve_bytes(),
        }
    }

    async fn store_body(
        &self,
        asset: &str,
        writer: &Writer,
        length: Option<u64>,
        limits: UploadLimits,
        body: &mut Pieces,
    ) -> Result<(), Error> {
        let permit = self.reserve_quota(asset, length.unwrap_or(0)).await?;
        let bounds = self.bounds(length, limits, permit);
        let mut active_upload = ActiveUpload::new(self.progress.track(asset));
        active_upload.reserve(&self.blobs, 0, length)?;
        let chunk = Chunk { offset: 0, bytes: length, length, checksum: None };
        let appended = active_upload.append(writer, (&chunk, body), length, bounds);
        let bytes = timeout(self.config.idle(), appended).await.map_err(|_| {
            let message = format!("the body has not ended after {} s", self.config.idle_s);
            NodeError::new(ErrorCode::UploadExpired, message)
        })??;
        self.check_length(bytes, limits)?;
        check_kind(writer.path(), limits).await?;
        let sha256 = active_upload.sha256(writer.path(), bytes).await.map_err(from_tus)?;
        let original = Original { path: writer.path(), sha256, name: "", omission: None };
        Ok(self.add_original(asset, original).await?)
    }
}
