//! Endpoints of pinned notes: `/v1/rooms/{room}/notes`.

use axum::extract::State;
use platform_http::{
    ApiState, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters},
};
use platform_protojson::{ProtoJson, pb};
use proto::{error::ErrorCode, id::RoomName};
use state_calls::notes::{self, Note, NoteAction, NoteCommand, Notes};

use crate::GatewayState;

const ALL: &str = "/v1/rooms/{room}/notes";
const ONE: &str = "/v1/rooms/{room}/notes/{id}";

const LIST: Endpoint<ApiCaller> =
    Endpoint::get(ALL, ApiCaller::ROOM_ACCESS, "Lists the pinned notes of a room.");
const PIN: Endpoint<ApiCaller> =
    Endpoint::put(ONE, ApiCaller::ROOM_ADMIN, "Pins a note to an open room, or replaces its text.")
        .errors(&[ErrorCode::RoomNotFound, ErrorCode::FieldLength, ErrorCode::TooMany]);
const UNPIN: Endpoint<ApiCaller> =
    Endpoint::delete(ONE, ApiCaller::ROOM_ADMIN, "Unpins a note and returns it.")
        .errors(&[ErrorCode::RoomNotFound, ErrorCode::NotFound]);

pub(super) fn endpoints(endpoints: Endpoints<GatewayState>) -> Endpoints<GatewayState> {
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

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::testing::{self, NOW_S};

    #[tokio::test]
    async fn an_administrator_pins_and_unpins_what_participants_read() {
        let url = testing::serve(testing::config()).await.url;
        let ask = async |method: &str, path: &str, token: &str, body: &'static str| {
            let request =
                reqwest::Client::new().request(method.parse().unwrap(), format!("{url}/v1/{path}"));
            let response = request.bearer_auth(token).body(body).send().await.unwrap();
            serde_json::from_slice::<Value>(&response.bytes().await.unwrap()).unwrap()
        };
        let (admin, ada) = (testing::administrator("hall"), testing::joiner("ada", "hall"));
        let (all, one) = ("rooms/hall/notes", "rooms/hall/notes/agenda");
        let note = json!({"id": "agenda", "text": "Tea", "updatedAt": (NOW_S * 1000).to_string()});
        assert_eq!(ask("PUT", one, &admin, r#"{"text":"Tea"}"#).await, note);
        assert_eq!(ask("GET", all, &ada, "").await, json!({"notes": [note]}));
        assert_eq!(ask("DELETE", one, &admin, "").await, note);
        for (method, path, token, body, refusal) in [
            ("GET", all, "", "", "TokenMissing"),
            ("GET", "rooms/yard/notes", &ada, "", "WrongRoom"),
            ("GET", "rooms/%FF/notes", &ada, "", "MalformedRequest"),
            ("PUT", one, &ada, "", "GrantMissing"),
            ("PUT", one, &admin, r#"{"text":[]}"#, "MalformedRequest"),
            ("PUT", one, &admin, "", "FieldLength"),
            ("POST", one, &admin, "", "MethodUnknown"),
            ("DELETE", one, &ada, "", "GrantMissing"),
            ("DELETE", one, &admin, "", "NotFound"),
        ] {
            assert_eq!(ask(method, path, token, body).await["name"], refusal, "{method} {path}");
        }
        assert!(ask("GET", "openapi.json", "", "").await["paths"][super::ONE]["put"].is_object());
    }
}
