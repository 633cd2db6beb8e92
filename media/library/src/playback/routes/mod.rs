//! The routes below `/library/{asset}/`, for the holder of a signature.

mod descriptions;
pub(crate) mod files;
mod keys;
mod manifests;
mod segments;

use std::collections::BTreeMap;

use axum::{
    Router,
    extract::{FromRequestParts, Path, State},
    http::{HeaderValue, header, request::Parts, uri::Authority},
    middleware,
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use proto::error::{ErrorCode, NodeError};

pub(crate) use self::descriptions::descriptions;
use crate::{
    AssetRecord, StoredFile,
    api::{Demand, Error},
    playback::{
        Playback,
        access::{MANIFEST_AGE_S_MAX, Pass, Visit},
        meter::Meter,
        urls,
    },
};

/// The parameter for playlists that offer ClearKey by licence only.
const BY_LICENCE: &str = "keyformat=clearkey";

impl Playback {
    /// Its routes outside the REST API.
    pub fn routes(&self) -> Router {
        Router::new()
            .route(descriptions::PLAY.operation.path, get(play))
            .route(descriptions::HLS.operation.path, get(manifests::hls))
            .route(descriptions::DASH.operation.path, get(manifests::dash))
            .route(descriptions::COVER.operation.path, get(files::cover))
            .route(descriptions::KEY.operation.path, get(keys::key))
            .route(descriptions::LICENCE.operation.path, post(keys::licence))
            .route(descriptions::FILE.operation.path, get(files::whole))
            .route(descriptions::PART.operation.path, get(segments::part))
            .layer(middleware::map_response(protect))
            .with_state(self.clone())
    }
}

/// A request that may play its asset.
struct Viewer {
    record: AssetRecord,
    pass: Pass,
    meter: Meter,
    now_s: u64,
    /// The public URL, or else the host that it asked, without a scheme.
    origin: String,
    /// Whether its query has [`BY_LICENCE`].
    is_by_licence: bool,
    /// The parameters of its path.
    path: BTreeMap<String, String>,
}

impl FromRequestParts<Playback> for Viewer {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, playback: &Playback) -> Result<Self, Error> {
        let path = Path::<BTreeMap<String, String>>::from_request_parts(parts, playback).await;
        let Path(path) = path.map_err(|_| Error::NotFound)?;
        let visit = Visit {
            asset: path.get("asset").ok_or(Error::NotFound)?,
            query: parts.uri.query().unwrap_or_default(),
            referer: parts.headers.get(header::REFERER).and_then(|value| value.to_str().ok()),
            address: cluster_http::client_address::address(&parts.extensions),
        };
        let now_s = playback.now_s();
        let public_url = &playback.context.access.get().public_url;
        let public_host = public_url.split('/').nth(2);
        let in_header = || parts.headers.get(header::HOST)?.to_str().ok();
        let host = parts.uri.authority().map(Authority::as_str).or_else(in_header);
        let gate = playback.gate().with_own_pages(public_host.or(host));
        let pass = playback.admit(&gate, &visit).await?;
        let origin = host
            .filter(|_| public_url.is_empty())
            .map_or_else(|| playback.base_url(), |host| format!("//{host}{}", playback.base_url()));
        let record = playback.library.record(visit.asset).await?;
        if let Some(claim) = &pass.viewer {
            let revoked_at =
                playback.library.viewer_revoked_at(&record.scope, claim.digest.clone());
            if revoked_at.await? > claim.seen {
                let cause = "the viewer's URLs have been revoked";
                return Err(NodeError::new(ErrorCode::LinkInvalid, cause).into());
            }
        }
        pass.check_asset(&record.asset)?;
        if !pass.is_preview {
            playback.library.check_stream_ban(&record.asset).await?;
        }

        let is_by_licence = visit.query.split('&').any(|pair| pair == BY_LICENCE);
        let meter = if pass.is_preview {
            Meter::BackEnd
        } else {
            let permit = playback.context.permit(&record.scope, Demand::Playback)?;
            Meter::of_viewer(&playback.library, &record, permit)
        };
        Ok(Self { record, pass, meter, now_s, origin, is_by_licence, path })
    }
}

impl Viewer {
    fn parameter(&self, name: &str) -> &str {
        self.path.get(name).map_or("", String::as_str)
    }

    /// The file that the path names.
    fn file(&self) -> Result<&StoredFile, Error> {
        self.record.file(self.parameter("file")).ok_or_else(|| ErrorCode::FileNotFound.into())
    }

    /// Lets caches keep a good answer for up to `age_s_max`.
    fn cached(&self, age_s_max: u64, mut response: Response) -> Response {
        let value = self.pass.cache_control(age_s_max, self.record.asset.expires_at, self.now_s);
        if !response.status().is_client_error()
            && let Ok(value) = value.try_into()
        {
            response.headers_mut().insert(header::CACHE_CONTROL, value);
        }
        response
    }

    /// A text that holds signed URLs.
    fn manifest(&self, media_type: &'static str, text: String) -> Response {
        self.cached(
            MANIFEST_AGE_S_MAX,
            ([(header::CONTENT_TYPE, media_type)], text).into_response(),
        )
    }
}

async fn play(State(playback): State<Playback>, viewer: Viewer) -> Result<Response, Error> {
    let base = &playback.base_url();
    let mut urls = urls::playback_urls(&viewer.record, &viewer.pass, base)?;
    // The embedded player gives `licence` to hls.js.
    if urls.licence.is_some() {
        urls.hls = urls.hls.map(|hls| urls::with_parameter(&hls, BY_LICENCE));
    }
    Ok(viewer.cached(MANIFEST_AGE_S_MAX, crate::api::json(&urls)))
}

/// Nothing is cached unless its handler says so, and nothing runs as a page.
pub(crate) async fn protect(mut response: Response) -> Response {
    for (name, value) in [
        ("cache-control", "no-store"),
        ("x-content-type-options", "nosniff"),
        ("content-security-policy", "default-src 'none'; sandbox"),
        ("cross-origin-resource-policy", "cross-origin"),
    ] {
        response.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
    }
    response
}
