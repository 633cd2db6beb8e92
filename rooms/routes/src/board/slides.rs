//! The slides of whiteboards: images that are stored as blobs. A node does not decode them.

use std::{ops::Range, sync::Arc};

use axum::{
    extract::{FromRef, State},
    http::header,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use cluster_http::{
    ApiState, Caller, Error, body,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Unread, Upload},
};
use futures_util::future::BoxFuture;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
    room::Reject,
};
use state_calls::board::{self, BoardAction, DocumentAction, Outline, Page};

use super::{Changed, READER, actor, admit_reader, change, count_refusal};

/// The largest slide.
const SLIDE_BYTES_MAX: usize = 2 << 20;

const SLIDE: &str = "/v1/rooms/{room}/board/pages/{page}/slide";

const UPLOAD: Endpoint<ApiCaller> = Endpoint::put(
    SLIDE,
    ApiCaller::ROOM_ADMIN,
    "Sets the slide of a page, which is added if need be: a PNG or JPEG of up to 2 MiB.",
)
.names_in_path()
.errors(&[ErrorCode::RoomNotFound, ErrorCode::TooMany, ErrorCode::StorageUnavailable]);
const UPLOAD_FOR_DOCUMENT: Endpoint<ApiCaller> = Endpoint::put(
    "/v1/rooms/{room}/board/documents/{document}/slides/{number}",
    ApiCaller::ROOM_ADMIN,
    "Uploads the next slide of a document, from number 1: a PNG or JPEG of up to 2 MiB.",
)
.names_in_path()
.errors(&[
    ErrorCode::RoomNotFound,
    ErrorCode::FieldLength,
    ErrorCode::TooMany,
    ErrorCode::StorageUnavailable,
]);
const DOWNLOAD: Endpoint<ApiCaller> =
    Endpoint::get(SLIDE, READER, "Returns the slide of a page. Only hosts get a withheld one.")
        .names_in_path()
        .errors(&[ErrorCode::NotPermitted, ErrorCode::NotFound, ErrorCode::ParticipantNotFound]);

/// Where slides are kept. It is a trait so that an edit of the storage does not recompile the
/// routes, and the gateway with them.
pub trait SlideStore: Send + Sync {
    /// Stores an image as a blob, and returns its id.
    fn store(&self, image: Bytes) -> BoxFuture<'static, Result<String, NodeError>>;

    /// Reads a range of a blob. What lies beyond its end is left out.
    fn read<'a>(
        &'a self,
        id: &'a str,
        range: Range<u64>,
    ) -> BoxFuture<'a, Result<Bytes, NodeError>>;

    /// Gives up a blob that no page came to refer to.
    fn abandon(&self, id: &str);
}

#[derive(Clone)]
struct Slides {
    api: ApiState,
    blobs: Arc<dyn SlideStore>,
}

/// What an uploaded slide is for.
#[derive(Clone)]
enum Destination {
    Page(String),
    Document { id: String, number: u32 },
}

impl FromRef<Slides> for ApiState {
    fn from_ref(slides: &Slides) -> Self {
        slides.api.clone()
    }
}

/// The routes of the slides of whiteboards.
#[must_use]
pub(crate) fn slide_endpoints(api: ApiState, blobs: Arc<dyn SlideStore>) -> Endpoints<()> {
    Endpoints::<Slides>::default()
        .serve(UPLOAD, upload)
        .serve(UPLOAD_FOR_DOCUMENT, upload_for_document)
        .serve(DOWNLOAD, download)
        .with_state(Slides { api, blobs })
}

async fn upload(
    State(slides): State<Slides>,
    PathParameters((room, page)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller, Upload>,
) -> Changed {
    store(slides, room, Destination::Page(page), request).await
}

async fn upload_for_document(
    State(slides): State<Slides>,
    PathParameters((room, id, number)): PathParameters<(RoomName, String, String)>,
    request: ApiRequest<ApiCaller, Upload>,
) -> Changed {
    let number = number.parse().map_err(|_| Error::field("number", "it counts pages from 1"))?;
    store(slides, room, Destination::Document { id, number }, request).await
}

async fn store(
    Slides { api, blobs }: Slides,
    room: RoomName,
    destination: Destination,
    mut request: ApiRequest<ApiCaller, Upload>,
) -> Changed {
    let image = body::read(request.take_body(), SLIDE_BYTES_MAX).await;
    let caller = request.caller;
    let image = image.map_err(|_| Error::TooLarge { limit: SLIDE_BYTES_MAX })?;
    media_type(&image).ok_or(Error::MediaType("a PNG or JPEG image"))?;
    check_fits(&api, &caller, room.clone(), destination.clone(), image.len())
        .await
        .inspect_err(count_refusal)?;

    // A task of its own removes its temporary file even if the client hangs up.
    let stored = spawn::task(blobs.store(image)).await;
    let slide = stored.map_err(|_| Error::Internal)??;

    // Back ends have no share.
    let has_share = caller.participant_room().is_some();
    let action = match destination {
        Destination::Page(id) if has_share => {
            BoardAction::SetPageWithinShare(Page { id, slide: slide.clone() })
        }
        Destination::Page(id) => BoardAction::SetPage(Page { id, slide: slide.clone() }),
        Destination::Document { id, number } => {
            let action = DocumentAction::Upload { number, slide: slide.clone(), has_share };
            BoardAction::Document { id, action }
        }
    };
    let changed = change(&api, &caller, room, action).await;
    changed.inspect_err(|_| blobs.abandon(&slide))
}

async fn download(
    State(Slides { api, blobs }): State<Slides>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller, Unread>,
) -> Result<Response, Error> {
    admit_reader(&api, &request.caller, &room).await?;

    let level = api.log.level();
    let outline = api.log.read(move |rows| Outline::of_room(rows, level, &room)).await?;
    if !request.caller.grant.room_admin && outline.is_withheld(&id) {
        return Err(Error::Refused(board::withheld_page(&id)));
    }
    let page = outline.board.find_page(&id).filter(|page| !page.slide.is_empty());
    let page = page.ok_or(Error::NotFound)?;
    let image = blobs.read(&page.slide, 0..SLIDE_BYTES_MAX as u64).await?;

    let headers = [
        (header::CONTENT_TYPE, media_type(&image).ok_or(Error::Internal)?),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    Ok((headers, image).into_response())
}

/// Refuses a slide before it costs disk space and log entries.
async fn check_fits(
    api: &ApiState,
    caller: &Caller,
    room: RoomName,
    destination: Destination,
    bytes: usize,
) -> Result<(), Error> {
    api.log.linearizable().await?;
    let state = api.log.state();
    if state.rooms.room(&room).is_none() {
        return Err(Error::Refused(Reject::RoomNotFound { room }.into()));
    }

    let is_participant = caller.participant_room().is_some();
    let actor = actor(caller);
    let checked = api.log.read(move |rows| -> Result<(), NodeError> {
        let page = match destination {
            Destination::Page(page) => {
                board::check_page_fits(&board::of_room(rows, &room), &page)?;
                page
            }
            Destination::Document { id, number } => {
                board::check_upload_fits(rows, &room, &actor, &id, number)?;
                String::new()
            }
        };
        if is_participant {
            board::check_slide_fits(&state, rows, &room, &page, bytes as u64)?;
        }
        Ok(())
    });
    Ok(checked.await??)
}

fn media_type(image: &[u8]) -> Option<&'static str> {
    match image {
        [0x89, b'P', b'N', b'G', ..] => Some("image/png"),
        [0xff, 0xd8, 0xff, ..] => Some("image/jpeg"),
        _ => None,
    }
}
