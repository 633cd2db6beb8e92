//! Signed uploads: `POST /v1/signed-uploads`, and the callers who have such a URL and no token.

use axum::{
    Json,
    extract::{FromRequestParts, State},
    http::request::Parts,
};
use cluster_http::rest::{admit_link, query_of};
use media_model::{
    FieldError,
    asset::{Asset, AssetSource, NewAsset},
    json,
    unit::{Seconds, Timestamp},
};
use platform_auth::KeyGrant;
use proto::{
    error::{ErrorCode, NodeError},
    link_keys::LinkMaker,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;
use state_library::library::UPLOAD_IDLE_MAX;

use super::{ALL, signature::UploadGrant};
use crate::{
    api::{
        ApiRequest, Created, Endpoint, Endpoints, Error, LibraryCaller, LibraryRequestExt as _,
        PathParameters, invalid,
    },
    ingest::{
        assets::take_field,
        limits::{UploadKind, UploadLimits},
        service::{Api, Service},
    },
};

/// The query parameter.
pub(super) const SIGNATURE: &str = "signature";
const SECONDS_DEFAULT: u64 = 3_600;
/// An asset waits no longer for its original.
const SECONDS_MAX: u64 = UPLOAD_IDLE_MAX.as_secs();

const SIGN: Endpoint<LibraryCaller> = Endpoint::post(
    "/v1/signed-uploads",
    LibraryCaller::WRITE,
    "Creates an asset, and returns a URL that uploads its original without a token: by PUT, or as \
     the endpoint of tus.",
)
.names_in_token()
.idempotency_key();

/// A new asset, and what its upload may be.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
struct NewSignedUpload {
    #[schemars(flatten)]
    asset: NewAsset,
    /// The size of the largest file; absent: the node's limit.
    bytes_max: Option<u64>,
    /// What the file must hold; absent: anything.
    kind: Option<UploadKind>,
    /// For how long the upload can begin, up to two days; absent: an hour.
    seconds: Option<Seconds>,
}

/// The right to one upload.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct SignedUpload {
    /// The id of the asset that waits for it.
    asset: String,
    /// A path at the node, unless `library.public_url` is set.
    url: String,
    /// The upload must begin before this time.
    expires_at: Timestamp,
}

/// The sender of a request whose URL has a valid signature, within its rate limit.
pub(super) struct SignedCaller {
    pub(super) grant: UploadGrant,
    /// As it was sent.
    pub(super) signature: String,
}

pub(super) fn endpoints() -> Endpoints<Api> {
    Endpoints::default().serve(SIGN, sign)
}

async fn sign(
    State(api): State<Api>,
    request: ApiRequest<LibraryCaller, Json<NewSignedUpload>>,
) -> Result<Created<Json<SignedUpload>>, Error> {
    let ids = request.new_asset_ids()?;
    let id = api.library.choose_id(ids).await?;
    let NewSignedUpload { asset, bytes_max, kind, seconds } =
        NewSignedUpload::read(request.fields.into())?;

    let seconds = seconds.map_or(SECONDS_DEFAULT, |seconds| seconds.duration().as_secs());
    if !(1..=SECONDS_MAX).contains(&seconds) {
        return Err(Error::field("seconds", format_args!("1 to {SECONDS_MAX} are expected")));
    }
    let node_max = api.config.bytes_max;
    if bytes_max.is_some_and(|bytes| !(1..=node_max).contains(&bytes)) {
        let cause = format!("1 to {node_max} are expected, as library.ingest.bytes_max says");
        return Err(Error::field("bytesMax", cause));
    }

    api.create_asset(&id, request.caller.scope(), asset, "", AssetSource::Upload).await?;
    let created_at = api.library.record(&id).await?.asset.created_at;
    let grant =
        UploadGrant { asset: id, created_at, seconds, limits: UploadLimits { bytes_max, kind } };

    let path = signed_path(&grant.asset, &api.sign(&grant, &request.caller));
    let url = match api.context.access.get().public_url.as_str() {
        "" => format!("{}{path}", cluster_http::path_prefix::current()),
        public_url => format!("{public_url}{path}"),
    };
    Ok(Created(Json(SignedUpload { url, expires_at: grant.expires_at(), asset: grant.asset })))
}

pub(super) fn signed_path(asset: &str, signature: &str) -> String {
    format!("{ALL}/{asset}?{SIGNATURE}={signature}")
}

impl NewSignedUpload {
    fn read(mut fields: Value) -> Result<Self, Error> {
        let bytes_max = json::read(&take_field(&mut fields, "bytesMax"));
        let kind = json::read(&take_field(&mut fields, "kind"));
        let seconds = json::read(&take_field(&mut fields, "seconds"));
        Ok(Self {
            asset: json::read(&fields).map_err(|error| invalid(with_own_fields(error)))?,
            bytes_max: bytes_max.map_err(|error| invalid(error.within("bytesMax")))?,
            kind: kind.map_err(|error| invalid(error.within("kind")))?,
            seconds: seconds.map_err(|error| invalid(error.within("seconds")))?,
        })
    }
}

/// Completes the list of fields in the refusal of an unknown one.
fn with_own_fields(mut error: FieldError) -> FieldError {
    if !error.field.contains('.') && error.cause.contains("; there are ") {
        error.cause.push_str(", bytesMax, kind, seconds");
    }
    error
}

impl Service {
    fn sign(&self, grant: &UploadGrant, caller: &LibraryCaller) -> String {
        grant.sign(&self.context.access.get().links, &caller.link_maker(&self.context))
    }

    /// The `Location` of a resumable upload that a caller with a token has begun. Its signature
    /// continues that upload, and begins no other.
    pub(super) async fn location(&self, caller: &LibraryCaller, id: &str) -> Result<String, Error> {
        let location = caller.location(&format!("{ALL}/{id}"));

        let created_at = self.library.record(id).await?.asset.created_at;
        let grant = UploadGrant {
            asset: id.into(),
            created_at,
            seconds: 0,
            limits: UploadLimits::default(),
        };
        let separator = if location.contains('?') { '&' } else { '?' };
        Ok(format!("{location}{separator}{SIGNATURE}={}", self.sign(&grant, caller)))
    }
}

impl SignedCaller {
    /// The asset that it may upload to.
    pub(super) async fn asset(&self, service: &Service) -> Result<Asset, Error> {
        let record = service.library.record(&self.grant.asset).await?;
        if record.asset.created_at != self.grant.created_at {
            return Err(ErrorCode::AssetNotFound.into());
        }
        service.context.permit(&record.scope, crate::api::Demand::Unmetered)?;
        Ok(record.asset)
    }

    /// Refuses to begin an upload after the deadline.
    pub(super) fn check_deadline(&self, now: Timestamp) -> Result<(), NodeError> {
        let expires_at = self.grant.expires_at();
        if self.grant.seconds > 0 && now < expires_at {
            return Ok(());
        }
        let message = format!("the upload had to begin before {expires_at}");
        Err(NodeError::new(ErrorCode::LinkInvalid, message))
    }
}

impl FromRequestParts<Api> for SignedCaller {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Error> {
        let PathParameters::<String>(id) = PathParameters::from_request_parts(parts, api).await?;
        let (_, signature) =
            query_of(parts.uri.query(), &[SIGNATURE])?.pop().ok_or(ErrorCode::LinkInvalid)?;

        let access = api.context.access.get();
        let verified = UploadGrant::verify(&access.links, &id, &signature);
        let (grant, maker) = verified.ok_or(ErrorCode::LinkInvalid)?;
        if let Some(LinkMaker::Key(key)) = maker {
            let permitted = api.context.keys.require_grant(key, KeyGrant::LibraryWrite);
            permitted.map_err(|_| ErrorCode::LinkInvalid)?;
        }

        admit_link(&api.context.api, &id)?;
        Ok(Self { grant, signature })
    }
}
