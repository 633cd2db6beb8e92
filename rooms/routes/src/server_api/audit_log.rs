//! What the calls of these services are about, for the audit log.

use cluster_http::{
    audit_targets,
    twirp::{AuditTargets, Call, TwirpError},
};
use livekit_protocol as pb;

pub(super) fn targets(call: &Call<'_>) -> Result<AuditTargets, TwirpError> {
    Ok(match call.method {
        "CreateRoom" => audit_targets!(call as pb::CreateRoomRequest: "room" = name),
        "DeleteRoom" => audit_targets!(call as pb::DeleteRoomRequest: "room" = room),
        "UpdateRoomMetadata" => {
            audit_targets!(call as pb::UpdateRoomMetadataRequest: "room" = room)
        }
        "SendData" => audit_targets!(call as pb::SendDataRequest: "room" = room),
        "RemoveParticipant" => audit_targets!(call as pb::RoomParticipantIdentity:
            "room" = room, "identity" = identity),
        "UpdateParticipant" => of_participant_update(call.form.read(call.body)?),
        "MutePublishedTrack" => audit_targets!(call as pb::MuteRoomTrackRequest:
            "room" = room, "identity" = identity, "track" = track_sid, "muted" = muted),
        "UpdateSubscriptions" => audit_targets!(call as pb::UpdateSubscriptionsRequest:
            "room" = room, "identity" = identity, "subscribe" = subscribe),
        "PerformRpc" => audit_targets!(call as pb::PerformRpcRequest:
            "room" = room, "identity" = destination_identity),
        "MoveParticipant" => audit_targets!(call as pb::MoveParticipantRequest:
            "room" = room, "identity" = identity, "to" = destination_room),
        "ForwardParticipant" => audit_targets!(call as pb::ForwardParticipantRequest:
            "room" = room, "identity" = identity, "to" = destination_room),
        "CreateDispatch" => audit_targets!(call as pb::CreateAgentDispatchRequest:
            "room" = room, "agent" = agent_name),
        "DeleteDispatch" => audit_targets!(call as pb::DeleteAgentDispatchRequest:
            "room" = room, "dispatch" = dispatch_id),
        _ => Vec::new(),
    })
}

fn of_participant_update(update: pb::UpdateParticipantRequest) -> AuditTargets {
    let mut targets = vec![("room", update.room), ("identity", update.identity)];

    if let Some(permission) = &update.permission {
        let grants = [
            ("canPublish", permission.can_publish),
            ("canSubscribe", permission.can_subscribe),
            ("canPublishData", permission.can_publish_data),
            ("canUpdateMetadata", permission.can_update_metadata),
            ("hidden", permission.hidden),
        ];
        targets.extend(grants.map(|(name, is_granted)| (name, is_granted.to_string())));
        let sources: Vec<&str> =
            permission.can_publish_sources().map(|source| source.as_str_name()).collect();
        targets.push(("canPublishSources", sources.join(",")));
    }

    let fields = [
        ("name", update.name.is_empty()),
        ("metadata", update.metadata.is_empty()),
        ("attributes", update.attributes.is_empty()),
    ];
    let set: Vec<&str> =
        fields.into_iter().filter(|(_, is_empty)| !is_empty).map(|(name, _)| name).collect();
    targets.push(("sets", set.join(",")));
    targets
}
