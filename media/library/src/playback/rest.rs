//! The REST API: signed URLs, downloads for back ends, and an asset's encryption.

use axum::{Json, extract::State, http::StatusCode, response::Response};
use media_model::{asset::PlaybackUrls, encryption::Encryption, review::Verdict, unit::Seconds};
use proto::{
    error::{ErrorCode, NodeError},
    link_keys::LinkMaker,
};
use state_library::library::VIEWER_URL_AGE_MAX;

use crate::{
    AssetRecord, Change,
    api::{
        ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson, PathParameters, Right,
        invalid,
    },
    playback::{
        Playback,
        access::{Gate, Pass},
        encryption,
        meter::Meter,
        refusal, routes, selection, urls,
        viewer_claim::{ViewerClaim, digest_of},
    },
    spoken::is_for_admins,
};

/// How long a signature lasts by default, beyond the asset's duration.
const SIGNED_FOR_S: u64 = 2 * 3_600;

const ENCRYPTION: &str = "/v1/assets/{id}/encryption";

const PLAY: Endpoint<LibraryCaller> = Endpoint::get(
    "/v1/assets/{id}/play",
    LibraryCaller::READ,
    "Returns signed URLs that last for `seconds`; by default two hours more than the asset. \
     With your id of a `viewer`, they can be revoked, and last at most 30 days.",
)
.names_in_token()
.query(&["seconds", "viewer"])
.errors(&[
    ErrorCode::AssetNotFound,
    ErrorCode::AssetNotReady,
    ErrorCode::AssetWithheld,
    ErrorCode::RoleMissing,
]);
const PREVIEW: Endpoint<LibraryCaller> = Endpoint::get(
    "/v1/assets/{id}/review/play",
    LibraryCaller::WRITE,
    "Returns URLs that also open a held, blocked or unpublished asset, and its evidence.",
)
.names_in_token()
.query(PLAY.operation.query)
.errors(&[ErrorCode::AssetNotFound, ErrorCode::AssetNotReady, ErrorCode::RoleMissing]);
const REVOKE: Endpoint<LibraryCaller> = Endpoint::delete(
    "/v1/library/viewers/{viewer}/urls",
    LibraryCaller::WRITE,
    "Revokes the URLs of all assets that have been signed for a viewer so far.",
)
.names_in_token()
.errors(&[ErrorCode::TooMany]);
const DOWNLOAD: Endpoint<LibraryCaller> = Endpoint::get(
    "/v1/assets/{id}/files/{file}/content",
    LibraryCaller::WRITE,
    "Returns a file as it is stored, of an encrypted asset too. Takes Range.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound, ErrorCode::FileNotFound]);
const SHOW: Endpoint<LibraryCaller> = Endpoint::get(
    ENCRYPTION,
    LibraryCaller::READ,
    "Returns how an asset's playback is encrypted, without secrets.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound, ErrorCode::NotFound]);
const ENCRYPT: Endpoint<LibraryCaller> = Endpoint::put(
    ENCRYPTION,
    LibraryCaller::WRITE,
    "Encrypts an asset's playback from now on; absent fields are unchanged. \
     A key server is asked at once.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound]);
const DECRYPT: Endpoint<LibraryCaller> = Endpoint::delete(
    ENCRYPTION,
    LibraryCaller::WRITE,
    "Ends the encryption of an asset's playback.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound]);

impl Playback {
    /// Its REST API, and the description of [`Self::routes`].
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        Endpoints::default()
            .serve(PLAY, play)
            .serve(PREVIEW, preview)
            .serve(REVOKE, revoke)
            .serve(DOWNLOAD, download)
            .serve(SHOW, show)
            .serve(ENCRYPT, encrypt)
            .serve(DECRYPT, decrypt)
            .merge(routes::descriptions())
            .with_state(self.clone())
    }

    /// An asset's URLs, signed for the usual time. They end with the API key that asks, if one
    /// does. Without a public URL they begin with `origin`.
    ///
    /// # Errors
    /// The asset does not play yet, or is held or blocked.
    pub fn urls(
        &self,
        record: &AssetRecord,
        origin: &str,
        api_key: Option<&str>,
    ) -> Result<PlaybackUrls, Error> {
        let (pass, base) = self.usual_pass(record, origin, api_key);
        urls::playback_urls(record, &pass, &base)
    }

    /// The HLS URL that [`Self::urls`] will give once a new asset's tasks or review have ended. It
    /// opens nothing before then. `None`: the asset waits for neither, or has nothing to stream.
    #[must_use]
    pub fn awaited_playlist(
        &self,
        record: &AssetRecord,
        origin: &str,
        api_key: Option<&str>,
    ) -> Option<String> {
        let (pass, base) = self.usual_pass(record, origin, api_key);
        urls::awaited_playlist(record, &pass, &base)
    }

    /// A pass for the usual time, and what its URLs begin with.
    fn usual_pass(
        &self,
        record: &AssetRecord,
        origin: &str,
        api_key: Option<&str>,
    ) -> (Pass, String) {
        // The library of an application may have no key.
        let api_key = api_key.filter(|key| self.context.keys.contains(key));
        let maker = api_key.map(|key| LinkMaker::Key(key.to_owned()));
        let until_s = self.now_s() + usual_lifetime_s(record);
        let pass = self.gate().sign(&record.asset.id, until_s, maker.as_ref());
        let public_url = &self.context.access.get().public_url;
        let base: &str = if public_url.is_empty() { origin } else { public_url };
        (pass, base.to_owned())
    }

    /// An asset's paths at this node, for the node's own pages, signed for `seconds`.
    ///
    /// # Errors
    /// As [`Self::urls`].
    pub fn own_urls(&self, record: &AssetRecord, seconds: u64) -> Result<PlaybackUrls, Error> {
        let pass = self.gate().sign(&record.asset.id, self.now_s() + seconds, None);
        urls::playback_urls(record, &pass, &cluster_http::path_prefix::current())
    }

    /// What the URLs in an answer begin with: the public URL, or else the request's path prefix.
    pub(crate) fn base_url(&self) -> String {
        match self.context.access.get().public_url.as_str() {
            "" => cluster_http::path_prefix::current().to_string(),
            public_url => public_url.to_owned(),
        }
    }
}

fn usual_lifetime_s(record: &AssetRecord) -> u64 {
    SIGNED_FOR_S + record.asset.info.as_ref().map_or(0, |info| info.duration.duration().as_secs())
}

async fn play(
    State(playback): State<Playback>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<PlaybackUrls>, Error> {
    let record = playback.library.find(request.caller.scope(), &id).await?;
    check_may_hear(&request, &record)?;
    // Only operators reach the library of a suspended application, whose viewers are refused.
    let is_shut_out = playback.context.log.state().applications.is_shut_out(&record.scope.library);
    let is_preview = is_shut_out && request.caller.require(Right::Write).is_ok();
    signed_urls(
        &playback,
        &request,
        &record,
        if is_preview { Gate::sign_preview } else { Gate::sign },
    )
    .await
}

async fn preview(
    State(playback): State<Playback>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<PlaybackUrls>, Error> {
    let record = playback.library.find(request.caller.scope(), &id).await?;
    // A moderator's own decision is no reason, or every recording would be open to them.
    let classified = record.asset.review.as_ref().and_then(|review| review.classifier.as_ref());
    if classified.is_none_or(|classified| classified.report.verdict == Verdict::Pass) {
        check_may_hear(&request, &record)?;
    }
    signed_urls(&playback, &request, &record, Gate::sign_preview).await
}

/// Of the operators, only admins listen to recorded calls. A task may have been given one.
fn check_may_hear(request: &ApiRequest<LibraryCaller>, record: &AssetRecord) -> Result<(), Error> {
    if request.is_of_lower_role() && is_for_admins(&record.asset) {
        let message = "the recording of a call, or the result of a task, needs the role admin";
        return Err(NodeError::new(ErrorCode::RoleMissing, message).into());
    }
    Ok(())
}

async fn signed_urls(
    playback: &Playback,
    request: &ApiRequest<LibraryCaller>,
    record: &AssetRecord,
    sign: fn(&Gate, &str, u64, Option<&LinkMaker>) -> Pass,
) -> Result<Json<PlaybackUrls>, Error> {
    let query = request.query()?;
    let seconds = match query.get("seconds").map(|text| text.parse::<Seconds>()) {
        None => usual_lifetime_s(record),
        Some(Ok(seconds)) if seconds.0 >= 1.0 => seconds.duration().as_secs(),
        Some(Ok(_)) => return Err(Error::field("seconds", "must be at least 1")),
        Some(Err(error)) => return Err(Error::field("seconds", error)),
    };
    // A URL with a chosen lifetime is a link for others.
    if request.is_of_lower_role() && query.contains_key("seconds") {
        let message = "seconds: making a link needs the role admin";
        return Err(NodeError::new(ErrorCode::RoleMissing, message).into());
    }

    let viewer = match query.get("viewer") {
        Some(viewer) => Some(claim_of(playback, record, viewer, seconds).await?),
        None => None,
    };

    let (until_s, maker) =
        (playback.now_s() + seconds, request.caller.link_maker(&playback.context));
    let pass = sign(&playback.gate().for_viewer(viewer), &record.asset.id, until_s, Some(&maker));
    Ok(Json(urls::playback_urls(record, &pass, &playback.base_url())?))
}

/// What names a viewer in a signature for `seconds`. The caller has found the `record` by a
/// linearizable read, so the claim has seen every revocation that was answered before.
async fn claim_of(
    playback: &Playback,
    record: &AssetRecord,
    viewer: &str,
    seconds: u64,
) -> Result<ViewerClaim, Error> {
    let seconds_max = VIEWER_URL_AGE_MAX.as_secs();
    if seconds > seconds_max {
        return Err(Error::field("seconds", format!("must be at most {seconds_max} with viewer")));
    }

    let digest = digest_of(viewer)?;
    let seen = playback.library.viewer_revoked_at(&record.scope, digest.clone()).await?;
    Ok(ViewerClaim { digest, seen })
}

async fn revoke(
    State(playback): State<Playback>,
    PathParameters(viewer): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<StatusCode, Error> {
    playback.library.revoke_viewer(request.caller.scope(), digest_of(&viewer)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn download(
    State(playback): State<Playback>,
    PathParameters((id, file)): PathParameters<(String, String)>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Response, Error> {
    let record = playback.library.find(request.caller.scope(), &id).await?;
    let stored = record.file(&file).ok_or(ErrorCode::FileNotFound)?;
    let (method, headers) = (&request.parts.method, &request.parts.headers);
    let response =
        routes::files::download(&playback, &record, stored, None, method, headers, Meter::BackEnd)
            .await?;
    Ok(routes::protect(response).await)
}

async fn show(
    State(playback): State<Playback>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<Encryption>, Error> {
    let encryption = playback.library.find(request.caller.scope(), &id).await?.encryption;
    let encryption = encryption
        .ok_or_else(|| NodeError::new(ErrorCode::NotFound, "the asset is not encrypted"))?;
    Ok(Json(encryption::shown(&encryption)))
}

/// Keys come from one place, so a request that names a place takes them from the others.
fn without_other_keys(present: Encryption, given: &Encryption) -> Encryption {
    if given.key.is_some() {
        Encryption { key_server: None, key_number: None, ..present }
    } else if given.key_server.is_some() || given.key_number.is_some() {
        Encryption { key: None, key_url: None, ..present }
    } else {
        present
    }
}

async fn encrypt(
    State(playback): State<Playback>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<Encryption>>,
) -> Result<Json<Encryption>, Error> {
    let mut record = playback.library.find(request.caller.scope(), &id).await?;
    let present = record.encryption.take().unwrap_or_default();
    let wanted = request.body_over(&without_other_keys(present, &request.body()?))?;
    encryption::check(&wanted).map_err(invalid)?;
    let shown = encryption::shown(&wanted);
    record.encryption = Some(wanted);
    try_out(&playback, &record).await?;
    playback
        .library
        .commit(vec![Change::Encrypt { asset: record.asset.id, encryption: record.encryption }])
        .await?;
    Ok(Json(shown))
}

/// Refuses an encryption under which the asset would not play.
async fn try_out(playback: &Playback, record: &AssetRecord) -> Result<(), Error> {
    let files = selection::streamed(record);
    let keys = playback.keys(record, &files).await?;
    for stored in files {
        for stream in playback.streams(stored, playback.config.get().segment_s).await?.iter() {
            let protection = keys.of(&stored.file.id, stream.track.is_video()).map_err(refusal)?;
            let checked = protection.map_or(Ok(()), |protection| protection.check(&stream.track));
            checked.map_err(|error| Error::field("scheme", error))?;
        }
    }
    Ok(())
}

async fn decrypt(
    State(playback): State<Playback>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller>,
) -> Result<StatusCode, Error> {
    let record = playback.library.find(request.caller.scope(), &id).await?;
    playback
        .library
        .commit(vec![Change::Encrypt { asset: record.asset.id, encryption: None }])
        .await?;
    Ok(StatusCode::NO_CONTENT)
}
