//! The posters of streams: pictures that are stored as blobs. A node does not decode them.

use std::{io::Cursor, sync::Arc};

use axum::{
    extract::{FromRef, State},
    http::header,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use cluster_http::{
    ApiState, Error, body,
    endpoint::{
        Anonymous, ApiCaller, ApiRequest, Content, Endpoint, Endpoints, PathParameters, Unread,
        Upload,
    },
    rate_limit::network_of,
};
use platform_formats::{Inspection, MediaType};
use platform_http::protojson::{ProtoJson, pb};
use platform_runtime::spawn;
use proto::{error::ErrorCode, id::StreamName};
use rooms_routes::SlideStore;
use state_streams::stream_details::{self, StreamDetailsCommand, StreamDetailsDomain};
use tokio::time::Instant;

use crate::{
    routes::{LiveApi, stream_details::HOST},
    stream_api::StreamClient,
};

/// The largest poster.
const POSTER_BYTES_MAX: usize = 2 << 20;
/// Its longest side. A small file can hold more pixels than a viewer's phone has memory for.
const SIDE_PIXELS_MAX: u32 = 4_096;

const POSTER: &str = "/v1/streams/{stream}/poster";

const UPLOAD: Endpoint<ApiCaller> = Endpoint::put(
    POSTER,
    HOST,
    "Sets a stream's poster: a JPEG, PNG or WebP of up to 2 MiB and 4096 pixels a side. The image \
     must not be animated, and the node removes its metadata, such as where a photo was taken. A \
     stream without details gets empty details.",
)
.names_in_path()
.errors(&[ErrorCode::TooMany, ErrorCode::StorageUnavailable]);
const REMOVE: Endpoint<ApiCaller> = Endpoint::delete(
    POSTER,
    HOST,
    "Removes a stream's poster. An operator with the role moderator may remove a poster too.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound]);
const DOWNLOAD: Endpoint<Anonymous> = Endpoint::get(
    "/v1/streams/{stream}/poster/{id}",
    Anonymous::proof_in_handler("what playing the stream needs, such as its signed URL"),
    "Returns the poster that a stream's details name to a client that may play the stream.",
)
.names_in_path()
.query(&["txSecret", "txTime"])
.returns(Content::Bytes("image/*"))
.errors(&[ErrorCode::StreamDenied, ErrorCode::NotFound]);

#[derive(Clone)]
struct Posters {
    api: LiveApi,
    blobs: Arc<dyn SlideStore>,
}

impl FromRef<Posters> for ApiState {
    fn from_ref(posters: &Posters) -> Self {
        Self::clone(&posters.api)
    }
}

/// The routes of the posters of streams.
pub(crate) fn poster_endpoints(api: LiveApi, blobs: Arc<dyn SlideStore>) -> Endpoints<()> {
    let endpoints = Endpoints::<Posters>::default().serve(UPLOAD, upload).serve(REMOVE, remove);
    endpoints.serve(DOWNLOAD, download).with_state(Posters { api, blobs })
}

async fn upload(
    State(Posters { api, blobs }): State<Posters>,
    PathParameters(stream): PathParameters<StreamName>,
    mut request: ApiRequest<ApiCaller, Upload>,
) -> Result<ProtoJson<pb::StreamPoster>, Error> {
    let file = body::read(request.take_body(), POSTER_BYTES_MAX).await;
    let file = file.map_err(|_| Error::TooLarge { limit: POSTER_BYTES_MAX })?;
    let picture = without_metadata(&file)?;

    // Refuse it before it costs disk space and log entries.
    let name = stream.clone();
    api.log.read(move |rows| stream_details::check_fits(rows, name.as_str())).await??;

    // A task of its own removes its temporary file even if the client hangs up.
    let stored = spawn::task(blobs.store(picture)).await;
    let id = stored.map_err(|_| Error::Internal)??;

    let command = StreamDetailsCommand::SetPoster { stream, blob: id.clone() };
    api.submit::<StreamDetailsDomain>(&command).await.inspect_err(|_| blobs.abandon(&id))?;
    Ok(ProtoJson(pb::StreamPoster { id }))
}

async fn remove(
    State(Posters { api, .. }): State<Posters>,
    PathParameters(stream): PathParameters<StreamName>,
    _: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    api.submit::<StreamDetailsDomain>(&StreamDetailsCommand::RemovePoster(stream)).await?;
    Ok(ProtoJson(pb::Done {}))
}

async fn download(
    State(Posters { api, blobs }): State<Posters>,
    PathParameters((stream, id)): PathParameters<(StreamName, String)>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<Response, Error> {
    let client = StreamClient::of(&request.parts);
    let limit = api.limiter.limits.get().rest_user_per_second;
    let bucket = format!("poster {}", network_of(client.address));
    api.rest_limiter.second(Instant::now(), bucket, limit)?;
    let name = api.admit_viewer(&stream, &client).await?.viewing.stream;

    let poster = api.log.read(move |rows| stream_details::poster(rows, name.as_str())).await?;
    let blob = poster.filter(|blob| *blob == id).ok_or(Error::NotFound)?;
    let picture = blobs.read(&blob, 0..POSTER_BYTES_MAX as u64).await?;

    let headers = [
        (header::CONTENT_TYPE, inspect(&picture)?.media_type.mime()),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        // Another picture has another id.
        (header::CACHE_CONTROL, "private, max-age=3600"),
    ];
    Ok((headers, picture).into_response())
}

/// A photo says where it was taken, which is not for the audience.
fn without_metadata(file: &[u8]) -> Result<Bytes, Error> {
    let mut clean = Vec::with_capacity(file.len());
    let written = inspect(file)?.write_clean(&mut Cursor::new(file), &mut clean);
    written.map_err(|_| Error::Internal)?;
    Ok(clean.into())
}

/// Refuses what is no still picture that every browser shows.
fn inspect(file: &[u8]) -> Result<Inspection, Error> {
    let found = platform_formats::inspect(&mut Cursor::new(file));
    let found = found.map_err(|damage| Error::field("poster", damage))?;

    let is_picture = matches!(found.media_type, MediaType::Jpeg | MediaType::Png | MediaType::Webp);
    let size = found.size().filter(|_| is_picture && !found.is_animated);
    let size = size.ok_or(Error::MediaType("a JPEG, PNG or WebP picture that is not animated"))?;
    if size.width.max(size.height) > SIDE_PIXELS_MAX {
        return Err(Error::field("poster", format!("a side may have {SIDE_PIXELS_MAX} pixels")));
    }
    Ok(found)
}
