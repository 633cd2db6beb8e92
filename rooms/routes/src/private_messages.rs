//! Private messages between a host and one other person in a meeting.
//!
//! They pass the node and not the clients' data channels, because the node knows who is a host,
//! reaches the other rooms of the meeting, and can say that the receiver has left. It stores none.

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    error::{ErrorCode, NodeError},
    grant::ParticipantKind,
    id::{Identity, RoomName},
    media::Delivery,
    room::{Participant, Reject},
};
use rooms_signal::{livekit::data, node_api::AdminCall};
use serde_json::json;
use state_machine::meeting::Meeting;

use crate::RoomsApi;

/// The topic on which the receiver gets a message. No client can send on it.
const TOPIC: &str = "stoa.private_message";
/// As long as a message in the call page's chat.
const TEXT_CHARS_MAX: usize = 2_000;

const SEND: Endpoint<ApiCaller> = Endpoint::post(
    "/v1/rooms/{room}/private-messages",
    ApiCaller::ROOM_ACCESS
        .and_in_handler("roomJoin, to be in the call, and to be a host or to write to one"),
    "Sends a text to one person in a meeting, as the data message `stoa.private_message`.",
)
.names_in_path()
.errors(&[ErrorCode::FieldLength, ErrorCode::NotPermitted, ErrorCode::ParticipantNotFound]);

pub(super) fn endpoints(endpoints: Endpoints<RoomsApi>) -> Endpoints<RoomsApi> {
    endpoints.serve(SEND, send)
}

async fn send(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::PrivateMessageSpec>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let caller = &request.caller;
    caller.require_room_join()?;
    let from = caller.identity.as_ref().ok_or(Error::IdentityMissing)?;
    let pb::PrivateMessageSpec { to, text } = request.body()?;
    let to = Identity::from(to);
    let text = text.trim();
    check_text(text)?;

    api.log.linearizable().await?;
    let state = api.log.state();
    let meeting = state.meeting(&room);
    let sender = visible_person(meeting, from)?;
    visible_person(meeting, &to)?;
    // The rule `onlyHostsWrite` does not apply: a guest must still be able to ask a host for help.
    if !sender.permission.can_publish_data {
        return Err(Error::GrantMissing("canPublishData"));
    }
    if !caller.grant.room_admin && !state.host_roles(&room, &to).is_any() {
        let message = "a guest can write privately only to a host or a co-host";
        return Err(NodeError::new(ErrorCode::NotPermitted, message).into());
    }

    let message = json!({ "from": from, "name": sender.name, "text": text }).to_string();
    // With two tabs or devices, the receiver can be in several rooms.
    let sessions: Vec<(&RoomName, &Participant)> = meeting.sessions(&to).collect();
    for (room, _) in sessions {
        let call = AdminCall::SendData {
            room: room.clone(),
            delivery: Delivery::Reliable,
            to: vec![to.clone()],
            to_sids: Vec::new(),
            payload: data::from_server(TOPIC, message.as_bytes()),
        };
        api.rooms.call(call).await?;
    }
    Ok(ProtoJson(pb::Done {}))
}

fn check_text(text: &str) -> Result<(), NodeError> {
    let length = text.chars().count();
    if (1..=TEXT_CHARS_MAX).contains(&length) {
        return Ok(());
    }
    let message = format!("text has {length} characters, and may have 1 to {TEXT_CHARS_MAX}");
    Err(NodeError::new(ErrorCode::FieldLength, message))
}

/// Somebody in the call who can read and write. A hidden participant counts as absent.
fn visible_person<'a>(
    meeting: Meeting<'a>,
    identity: &Identity,
) -> Result<&'a Participant, NodeError> {
    let session = meeting.session(identity);
    session
        .filter(|who| who.kind == ParticipantKind::Standard && who.counts())
        .ok_or_else(|| Reject::ParticipantNotFound { identity: identity.clone() }.into())
}
