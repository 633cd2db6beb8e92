//! The slides of whiteboards: images that are stored as blobs. A node does not decode them.

use std::io;

use axum::{
    extract::{Request, State},
    http::header,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use platform_http::{
    ApiState, Caller, Error, body,
    rest::{Endpoints, Operation, PathParameters, admit},
};
use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
    level::Level,
    room::Reject,
};
use state_calls::board::{self, BoardAction, Page};
use storage_store::{BlobStore, Collection, Redundancy, Store};
use tokio::fs;

use super::{Changed, admit_reader, change, count_refusal};
use crate::Gateway;

/// The largest slide.
const SLIDE_BYTES_MAX: usize = 2 << 20;

const SLIDE: &str = "/v1/rooms/{room}/board/pages/{page}/slide";

const UPLOAD: Operation = Operation::new(
    ("PUT", SLIDE),
    Operation::FILE,
    "BoardVersion",
    "Sets the slide of a page, which is added if need be: a PNG or JPEG of up to 2 MiB. Needs roomAdmin.",
);
const DOWNLOAD: Operation = Operation::new(
    ("GET", SLIDE),
    None,
    "",
    "Returns the slide of a page as an image. For hosts, and participants who are in the room.",
);

#[derive(Clone)]
struct Slides {
    api: ApiState,
    blobs: BlobStore,
}

impl Gateway {
    /// Adds the slides of whiteboards, which are kept with the library's files.
    #[must_use]
    pub fn with_slides(self, store: &Store) -> Self {
        let api = self.state().api.clone();
        let slides = Slides { api, blobs: store.blobs(Collection::Library) };
        let endpoints = Endpoints::<Slides>::default();
        let endpoints = endpoints.route(UPLOAD, upload).route(DOWNLOAD, download);
        self.with_endpoints(endpoints.with_state(slides))
    }
}

async fn upload(
    State(Slides { api, blobs }): State<Slides>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: Request,
) -> Changed {
    let (parts, image) = request.into_parts();
    let caller = admit(&api, &parts)?;
    caller.require_room_admin(&room)?;

    let image = body::read(image, SLIDE_BYTES_MAX).await;
    let image = image.map_err(|_| Error::TooLarge { limit: SLIDE_BYTES_MAX })?;
    media_type(&image).ok_or(Error::MediaType("a PNG or JPEG image"))?;
    check_fits(&api, &caller, room.clone(), id.clone(), image.len())
        .await
        .inspect_err(count_refusal)?;

    // A task of its own removes its temporary file even if the client hangs up.
    let stored = tokio::spawn(store(blobs.clone(), image)).await;
    let slide = stored.map_err(|_| Error::Internal)??;

    let page = Page { id, slide: slide.clone() };
    // Back ends have no share, and older nodes know none.
    let has_share = caller.participant_room().is_some() && api.log.level() >= Level::RELEASE_0_4;
    let action =
        if has_share { BoardAction::SetPageWithinShare(page) } else { BoardAction::SetPage(page) };
    let changed = change(&api, &caller, room, action).await;
    changed.inspect_err(|_| blobs.abandon(&slide))
}

async fn download(
    State(Slides { api, blobs }): State<Slides>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: Request,
) -> Result<Response, Error> {
    let (parts, _) = request.into_parts();
    let caller = admit(&api, &parts)?;
    admit_reader(&api, &caller, &room).await?;

    let board = api.log.read(move |rows| board::of_room(rows, &room)).await?;
    let page = board.find_page(&id).filter(|page| !page.slide.is_empty()).ok_or(Error::NotFound)?;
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
    page: String,
    bytes: usize,
) -> Result<(), Error> {
    api.log.linearizable().await?;
    let state = api.log.state();
    if state.rooms.room(&room).is_none() {
        return Err(Error::Refused(Reject::RoomNotFound { room }.into()));
    }

    let is_participant = caller.participant_room().is_some();
    let checked = api.log.read(move |rows| -> Result<(), NodeError> {
        board::check_page_fits(&board::of_room(rows, &room), &page)?;
        if is_participant {
            board::check_slide_fits(&state, rows, &room, &page, bytes as u64)?;
        }
        Ok(())
    });
    Ok(checked.await??)
}

/// Returns the id of the new blob.
async fn store(blobs: BlobStore, image: Bytes) -> Result<String, NodeError> {
    let _space = blobs.volume().reserve(image.len() as u64)?;
    let path = blobs.volume().temporary().await.map_err(|error| unwritable(&error))?;

    let stored = match fs::write(&path, &image).await {
        Ok(()) => blobs.store(&path, Redundancy::Required).await,
        Err(error) => Err(unwritable(&error)),
    };
    // What stays is removed when the node starts again.
    let _ = fs::remove_file(&path).await;
    Ok(stored?.id)
}

fn unwritable(error: &io::Error) -> NodeError {
    tracing::warn!(%error, "a slide cannot be written");
    ErrorCode::StorageUnavailable.into()
}

fn media_type(image: &[u8]) -> Option<&'static str> {
    match image {
        [0x89, b'P', b'N', b'G', ..] => Some("image/png"),
        [0xff, 0xd8, 0xff, ..] => Some("image/jpeg"),
        _ => None,
    }
}
