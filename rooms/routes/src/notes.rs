//! Endpoints of pinned notes: `/v1/rooms/{room}/notes`.

use axum::extract::State;
use cluster_http::{
    ApiState, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{error::ErrorCode, id::RoomName};
use state_calls::notes::{self, Note, NoteAction, NoteCommand, Notes};

use crate::RoomsApi;

const ALL: &str = "/v1/rooms/{room}/notes";
const ONE: &str = "/v1/rooms/{room}/notes/{id}";

const LIST: Endpoint<ApiCaller> =
    Endpoint::get(ALL, ApiCaller::ROOM_ACCESS, "Lists the pinned notes of a room.")
        .names_in_path()
        .errors(&[ErrorCode::ParticipantNotFound]);
const PIN: Endpoint<ApiCaller> =
    Endpoint::put(ONE, ApiCaller::ROOM_ADMIN, "Pins a note to an open room, or replaces its text.")
        .names_in_path()
        .errors(&[ErrorCode::RoomNotFound, ErrorCode::FieldLength, ErrorCode::TooMany]);
const UNPIN: Endpoint<ApiCaller> =
    Endpoint::delete(ONE, ApiCaller::ROOM_ADMIN, "Unpins a note and returns it.")
        .names_in_path()
        .errors(&[ErrorCode::RoomNotFound, ErrorCode::NotFound]);

pub(super) fn endpoints(endpoints: Endpoints<RoomsApi>) -> Endpoints<RoomsApi> {
    endpoints.serve(LIST, list).serve(PIN, pin).serve(UNPIN, unpin)
}

async fn list(
    State(api): State<ApiState>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Notes>, Error> {
    api.log.linearizable().await?;
    // Catching up may have brought a revocation, together with notes that came after it.
    api.authenticator.check_not_revoked(&request.caller)?;
    api.authenticator.check_attendance(&request.caller)?;
    let notes = api.log.read(move |rows| notes::of_room(rows, &room)).await?;
    Ok(ProtoJson(pb::Notes { notes: notes.into_iter().map(to_wire).collect() }))
}

async fn pin(
    State(api): State<ApiState>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::NoteSpec>>,
) -> Result<ProtoJson<pb::Note>, Error> {
    let pb::NoteSpec { text } = request.body()?;
    let author = request.caller.identity.as_ref().map(ToString::to_string).unwrap_or_default();
    let command = NoteCommand { room, id, action: NoteAction::Pin { text, author } };
    Ok(ProtoJson(to_wire(api.submit::<Notes>(&command).await?)))
}

async fn unpin(
    State(api): State<ApiState>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    _: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Note>, Error> {
    let command = NoteCommand { room, id, action: NoteAction::Unpin };
    Ok(ProtoJson(to_wire(api.submit::<Notes>(&command).await?)))
}

fn to_wire(Note { id, text, author, updated_at }: Note) -> pb::Note {
    pb::Note { id, text, author, updated_at: updated_at.0 }
}
