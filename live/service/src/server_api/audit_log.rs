//! What the calls of these services are about, for the audit log.

use cluster_http::{
    audit_targets,
    twirp::{AuditTargets, Call, TwirpError},
};
use livekit_protocol as pb;

pub(super) fn targets(call: &Call<'_>) -> Result<AuditTargets, TwirpError> {
    Ok(match call.method {
        "StartEgress" => audit_targets!(call as pb::StartEgressRequest: "room" = room_name),
        "StartRoomCompositeEgress" => {
            audit_targets!(call as pb::RoomCompositeEgressRequest: "room" = room_name)
        }
        "StartTrackCompositeEgress" => {
            audit_targets!(call as pb::TrackCompositeEgressRequest: "room" = room_name)
        }
        "StartTrackEgress" => {
            audit_targets!(call as pb::TrackEgressRequest: "room" = room_name, "track" = track_id)
        }
        "StartParticipantEgress" => audit_targets!(call as pb::ParticipantEgressRequest:
            "room" = room_name, "identity" = identity),
        "UpdateLayout" => {
            audit_targets!(call as pb::UpdateLayoutRequest: "egress" = egress_id, "layout" = layout)
        }
        "UpdateStream" => of_stream_update(call.form.read(call.body)?),
        "StopEgress" => audit_targets!(call as pb::StopEgressRequest: "egress" = egress_id),
        "CreateIngress" => audit_targets!(call as pb::CreateIngressRequest: "room" = room_name),
        "UpdateIngress" => of_ingress_update(call.form.read(call.body)?),
        "DeleteIngress" => audit_targets!(call as pb::DeleteIngressRequest: "ingress" = ingress_id),
        _ => Vec::new(),
    })
}

/// The URLs hold stream keys, so they are only counted.
fn of_stream_update(update: pb::UpdateStreamRequest) -> AuditTargets {
    vec![
        ("egress", update.egress_id),
        ("added", update.add_output_urls.len().to_string()),
        ("removed", update.remove_output_urls.len().to_string()),
    ]
}

fn of_ingress_update(update: pb::UpdateIngressRequest) -> AuditTargets {
    vec![
        ("ingress", update.ingress_id),
        ("room", update.room_name),
        ("identity", update.participant_identity),
        ("enabled", update.enabled.map(|is_enabled| is_enabled.to_string()).unwrap_or_default()),
    ]
}
