//! Conversion of ingresses to LiveKit's `IngressInfo`.

use livekit_protocol as pb;
use proto::{
    ingress::{Ingress, Input, State},
    room::{Participant, Room},
    time::LogTime,
};

use super::{convert, unknown_enums};

/// An ingress as the server API and webhooks report it, without its stream key, which only its
/// managers may see.
#[must_use]
pub fn info(ingress: &Ingress) -> pb::IngressInfo {
    let guest = &ingress.guest;
    let since = nanoseconds(ingress.since);
    let (status, error) = match &ingress.state {
        State::Waiting => (pb::ingress_state::Status::EndpointInactive, String::new()),
        State::Live { .. } => (pb::ingress_state::Status::EndpointPublishing, String::new()),
        State::Failed(fault) => (pb::ingress_state::Status::EndpointError, fault.to_string()),
        State::Complete => (pb::ingress_state::Status::EndpointComplete, String::new()),
    };
    let state = pb::IngressState {
        status: status.into(),
        error,
        started_at: if matches!(ingress.state, State::Live { .. }) { since } else { 0 },
        ended_at: if ingress.is_finished() { since } else { 0 },
        updated_at: since,
        resource_id: match &ingress.state {
            State::Live { participant } => participant.to_string(),
            State::Waiting | State::Failed(_) | State::Complete => String::new(),
        },
        ..pb::IngressState::default()
    };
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
        state: Some(state),
        ..pb::IngressInfo::default()
    }
}

/// The same with what is known only while it publishes: its room, and the tracks of its
/// participant.
#[must_use]
pub fn info_in_room(
    ingress: &Ingress,
    room: Option<&Room>,
    participant: Option<&Participant>,
) -> pb::IngressInfo {
    let mut info = info(ingress);
    if let (State::Live { .. }, Some(state)) = (&ingress.state, &mut info.state) {
        state.room_id = room.map(|room| room.sid.to_string()).unwrap_or_default();
        let tracks = participant.into_iter().flat_map(|it| it.publications.values());
        state.tracks = tracks.map(convert::track_info).map(unknown_enums::track).collect();
    }
    info
}

fn nanoseconds(at: LogTime) -> i64 {
    i64::try_from(at.0.saturating_mul(1_000_000)).unwrap_or(i64::MAX)
}
