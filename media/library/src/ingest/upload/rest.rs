//! The routes of tus, `/v1/assets/uploads`, which a token or an upload's signature opens.

use axum::{
    extract::State,
    http::{Method, StatusCode, header, request::Parts},
    response::{IntoResponse as _, Response},
};
use cluster_http::{endpoint::Anonymous, rest::query_of};
use cluster_store::peer_protocol::{
    Pieces,
    upload::{authenticate, detached},
};
use media_model::asset::Asset;
use platform_files::tus::{self, Chunk, Creation, Progress};
use proto::error::ErrorCode;

use super::{
    ALL,
    chunks::progress,
    signed::{self, SIGNATURE, SignedCaller},
};
use crate::{
    api::{ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, Right, Unread, Upload},
    ingest::{
        active_upload::from_tus,
        assets::{UPLOADER, put_original},
        counters::{count_received, count_refusal},
        limits::UploadLimits,
        service::Api,
    },
};

const ONE: &str = "/v1/assets/uploads/{id}";

const TOKEN_OR_SIGNATURE: cluster_http::endpoint::Right<Anonymous> = Anonymous::proof_in_handler(
    "library: write or nodeAdmin, or the signature of the upload's URL",
)
.with_query(LibraryCaller::QUERY);

const PUT: Endpoint<Anonymous> = Endpoint::put(
    ONE,
    TOKEN_OR_SIGNATURE,
    "Uploads the whole file of a signed upload as the body. The answer means that it is durable.",
)
.names_in_token()
.query(&[SIGNATURE])
.errors(&[ErrorCode::AssetNotFound, ErrorCode::AssetNotReady, ErrorCode::LinkInvalid]);

const OPERATIONS: [((&str, &str), &str); 5] = [
    (
        ("POST", ALL),
        "Creates an asset and the upload of its original, by tus 1.0.0. Stoa-Asset is the asset's id.",
    ),
    (("HEAD", ONE), "Returns the Upload-Offset of an asset's upload, by tus."),
    (("PATCH", ONE), "Appends to an asset's upload, by tus."),
    (("DELETE", ONE), "Deletes an incomplete upload by tus, and with a token also its asset."),
    (
        ("POST", ONE),
        "Begins the upload for an asset that waits, by tus, or acts as the method in \
         X-HTTP-Method-Override.",
    ),
];

/// The sender of a request about one upload.
struct Uploader {
    asset: Asset,
    limits: UploadLimits,
    proof: Proof,
}

enum Proof {
    Token(Box<LibraryCaller>),
    Signature(SignedCaller),
}

pub(crate) fn endpoints(bytes_max: u64) -> Endpoints<Api> {
    let mut endpoints = signed::endpoints().with_uploads(ALL, move || tus::describe(bytes_max));
    for ((method, path), summary) in OPERATIONS {
        let endpoint = if path == ONE {
            Endpoint::new(method, path, TOKEN_OR_SIGNATURE, summary)
                .query(&[SIGNATURE])
                .errors(&[ErrorCode::AssetNotFound, ErrorCode::LinkInvalid])
        } else {
            Endpoint::new(method, path, UPLOADER, summary)
        };
        endpoints = endpoints.serve(endpoint.names_in_token().headers(tus::REQUIRED), handle);
    }
    endpoints.serve(PUT, put)
}

async fn handle(
    State(api): State<Api>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<Response, Error> {
    let served = detached(api, request.into_http(), count_received, |api, parts, body| {
        Box::pin(serve(api, parts, body))
    });
    Ok(tus::with_version(served.await.inspect_err(count_refusal).into_response()))
}

async fn put(
    State(api): State<Api>,
    request: ApiRequest<Anonymous, Upload>,
) -> Result<StatusCode, Error> {
    let served = detached(api, request.into_http(), count_received, |api, parts, body| {
        Box::pin(take_whole(api, parts, body))
    });
    served.await.inspect_err(count_refusal).map(|response| response.status())
}

/// The answer does not show the asset, whose `context` is the back end's own.
async fn take_whole(api: &Api, parts: &mut Parts, body: &mut Pieces) -> Result<Response, Error> {
    let proof = Proof::of(api, parts).await?;
    let uploader = Uploader::new(api, proof, id_of(parts).ok_or(Error::NotFound)?).await?;
    uploader.check_deadline(api)?;
    put_original(api, &uploader.asset, uploader.limits, &parts.headers, body).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

async fn serve(api: &Api, parts: &mut Parts, body: &mut Pieces) -> Result<Response, Error> {
    let proof = Proof::of(api, parts).await?;
    tus::check_version(&parts.headers).map_err(from_tus)?;
    let uploader = match (id_of(parts), proof) {
        (Some(id), proof) => Uploader::new(api, proof, id).await?,
        (None, Proof::Token(caller)) => return create(api, &caller, parts, body).await,
        (None, Proof::Signature(_)) => return Err(ErrorCode::LinkInvalid.into()),
    };

    let id = uploader.asset.id.as_str();
    let (status, chunk) = match tus::method(&parts.method, &parts.headers) {
        Method::HEAD => (StatusCode::OK, None),
        Method::PATCH => {
            (StatusCode::NO_CONTENT, Some(Chunk::parse(&parts.headers).map_err(from_tus)?))
        }
        Method::POST => return restart(api, &uploader, parts, body).await,
        Method::DELETE => {
            match uploader.proof {
                Proof::Token(_) => api.terminate(id).await?,
                // The asset is the back end's, which may have given it a cover and subtitles.
                Proof::Signature(_) => api.cancel(id).await?,
            }
            return Ok(StatusCode::NO_CONTENT.into_response());
        }
        _ => return Err(Error::MethodUnknown),
    };
    let progress = api.advance(id, chunk, uploader.limits, body).await?;
    Ok((status, [("stoa-asset", id)], progress.headers()).into_response())
}

async fn create(
    api: &Api,
    caller: &LibraryCaller,
    parts: &Parts,
    body: &mut Pieces,
) -> Result<Response, Error> {
    let scope = caller.require(Right::Write)?;
    let creation = Creation::parse(&parts.headers).map_err(from_tus)?;
    let upload = api.create_upload(scope, &creation).await?;
    let id = &upload.asset;
    let location = api.location(caller, id).await?;

    let advanced = match creation.chunk {
        Some(chunk) => api.advance(id, Some(chunk), UploadLimits::default(), body).await,
        None => Ok(progress(&upload, 0)),
    };
    if advanced.is_err() {
        // The client never learns its address. If this fails too, it expires.
        let _ = api.terminate(id).await;
    }
    Ok(created(id, &location, &advanced?))
}

async fn restart(
    api: &Api,
    uploader: &Uploader,
    parts: &Parts,
    body: &mut Pieces,
) -> Result<Response, Error> {
    uploader.check_deadline(api)?;
    let creation = Creation::parse(&parts.headers).map_err(from_tus)?;
    let upload = api.restart_upload(&uploader.asset, &creation, uploader.limits).await?;
    let id = &upload.asset;
    let location = match &uploader.proof {
        Proof::Token(caller) => api.location(caller, id).await?,
        Proof::Signature(caller) => signed::signed_path(id, &caller.signature),
    };

    let advanced = match creation.chunk {
        Some(chunk) => api.advance(id, Some(chunk), uploader.limits, body).await?,
        None => progress(&upload, 0),
    };
    Ok(created(id, &location, &advanced))
}

fn created(id: &str, location: &str, progress: &Progress) -> Response {
    let location = [(header::LOCATION, location)];
    (StatusCode::CREATED, location, [("stoa-asset", id)], progress.headers()).into_response()
}

fn id_of(parts: &Parts) -> Option<&str> {
    parts.uri.path().strip_prefix(ALL)?.strip_prefix('/')
}

impl Proof {
    /// A request that has a token is judged by that alone.
    async fn of(api: &Api, parts: &mut Parts) -> Result<Self, Error> {
        let is_signed = id_of(parts).is_some()
            && !parts.headers.contains_key(header::AUTHORIZATION)
            && !query_of(parts.uri.query(), &[SIGNATURE])?.is_empty();
        Ok(if is_signed {
            Self::Signature(authenticate(api, parts).await?)
        } else {
            Self::Token(Box::new(authenticate(api, parts).await?))
        })
    }
}

impl Uploader {
    async fn new(api: &Api, proof: Proof, id: &str) -> Result<Self, Error> {
        let (asset, limits) = match &proof {
            Proof::Token(caller) => {
                let record = api.library.find(caller.require(Right::Write)?, id).await?;
                (record.asset, UploadLimits::default())
            }
            Proof::Signature(caller) => (caller.asset(api).await?, caller.grant.limits),
        };
        Ok(Self { asset, limits, proof })
    }

    fn check_deadline(&self, api: &Api) -> Result<(), Error> {
        match &self.proof {
            Proof::Token(_) => Ok(()),
            Proof::Signature(caller) => Ok(caller.check_deadline(api.context.now())?),
        }
    }
}
