//! Conversion of ingresses to LiveKit's `IngressInfo`.

use livekit_protocol as pb;
use proto::ingress::{Ingress, IngressSession, Input, State};

use super::{
    convert::{self, nanoseconds},
    unknown_enums,
};

/// An ingress with its latest session, as the server API and webhooks report it. It lacks the
/// stream key, which only its managers may see.
#[must_use]
pub fn info(ingress: &Ingress, session: Option<&IngressSession>) -> pb::IngressInfo {
    let guest = &ingress.guest;
    let input = match ingress.input {
        Input::Encoder { .. } => pb::IngressInput::RtmpInput,
        Input::Whip { .. } => pb::IngressInput::WhipInput,
        Input::Stream { .. } | Input::ViewedStream { .. } | Input::Url { .. } => {
            pb::IngressInput::UrlInput
        }
    };
    let url = if let Input::Url { source } = &ingress.input { Some(source.masked()) } else { None };
    pb::IngressInfo {
        ingress_id: ingress.id.to_string(),
        name: guest.label.clone(),
        input_type: input.into(),
        room_name: guest.room.to_string(),
        participant_identity: guest.identity.to_string(),
        participant_name: guest.name.clone(),
        participant_metadata: guest.metadata.clone(),
        reusable: url.is_none(),
        url: url.unwrap_or_default(),
        enabled: Some(guest.enabled),
        state: Some(state(ingress, session)),
        ..pb::IngressInfo::default()
    }
}

fn state(ingress: &Ingress, session: Option<&IngressSession>) -> pb::IngressState {
    use pb::ingress_state::Status;

    let ended_at = session.and_then(|session| session.ended_at);
    let (status, error) = match &ingress.state {
        State::Live { .. } if ended_at.is_none() => (Status::EndpointPublishing, String::new()),
        // A deleted ingress is kept as it was last, and only its session has ended.
        State::Live { .. } | State::Waiting => (Status::EndpointInactive, String::new()),
        State::Failed(fault) => (Status::EndpointError, fault.to_string()),
        State::Complete => (Status::EndpointComplete, String::new()),
    };

    // A stored webhook may have no session.
    let start = match (session, &ingress.state) {
        (Some(session), _) => Some((&session.participant, session.started_at)),
        (None, State::Live { participant }) => Some((participant, ingress.since)),
        (None, State::Waiting | State::Failed(_) | State::Complete) => None,
    };
    let ended_at = if ingress.is_finished() { Some(ingress.since) } else { ended_at };
    let tracks = session.into_iter().flat_map(|session| &session.tracks);

    pb::IngressState {
        status: status.into(),
        error,
        room_id: session.map(|session| session.room_sid.to_string()).unwrap_or_default(),
        resource_id: start.map(|(participant, _)| participant.to_string()).unwrap_or_default(),
        started_at: start.map_or(0, |(_, started_at)| nanoseconds(started_at)),
        ended_at: ended_at.map_or(0, nanoseconds),
        updated_at: nanoseconds(ingress.since.max(ended_at.unwrap_or_default())),
        tracks: tracks.map(convert::track_info).map(unknown_enums::track).collect(),
        ..pb::IngressState::default()
    }
}
