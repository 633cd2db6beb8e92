//! What a call of the server API is about, for the audit log. Its path names only the method.

use axum::http::Extensions;
use cluster_operators::AuditNote;
use livekit_protocol as pb;

use super::{body::Form, error::TwirpError};

/// Tells the audit log the ids and the decisions in a call's body, if the call is recorded.
pub(super) fn note_targets(request: &Extensions, name: &str, form: Form, body: &[u8]) {
    if AuditNote::is_wanted(request) {
        // The method itself reports a body that cannot be read.
        let _ = try_note(request, name, form, body);
    }
}

fn try_note(request: &Extensions, name: &str, form: Form, body: &[u8]) -> Result<(), TwirpError> {
    /// Reads the body as a message, and notes these of its fields under these names.
    macro_rules! note {
        ($message:ident, $($target:literal = $field:ident),+) => {{
            let message: pb::$message = form.read(body)?;
            AuditNote::add_targets(request, &[$(($target, &*format!("{}", message.$field))),+]);
        }};
    }

    match name {
        "CreateRoom" => note!(CreateRoomRequest, "room" = name),
        "DeleteRoom" => note!(DeleteRoomRequest, "room" = room),
        "UpdateRoomMetadata" => note!(UpdateRoomMetadataRequest, "room" = room),
        "SendData" => note!(SendDataRequest, "room" = room),
        "RemoveParticipant" => note!(RoomParticipantIdentity, "room" = room, "identity" = identity),
        "UpdateParticipant" => note_participant_update(request, &form.read(body)?),
        "MutePublishedTrack" => {
            note!(
                MuteRoomTrackRequest,
                "room" = room,
                "identity" = identity,
                "track" = track_sid,
                "muted" = muted
            );
        }
        "UpdateSubscriptions" => {
            note!(
                UpdateSubscriptionsRequest,
                "room" = room,
                "identity" = identity,
                "subscribe" = subscribe
            );
        }
        "PerformRpc" => note!(PerformRpcRequest, "room" = room, "identity" = destination_identity),
        "MoveParticipant" => {
            note!(
                MoveParticipantRequest,
                "room" = room,
                "identity" = identity,
                "to" = destination_room
            );
        }
        "ForwardParticipant" => {
            note!(
                ForwardParticipantRequest,
                "room" = room,
                "identity" = identity,
                "to" = destination_room
            );
        }
        "StartEgress" => note!(StartEgressRequest, "room" = room_name),
        "StartRoomCompositeEgress" => note!(RoomCompositeEgressRequest, "room" = room_name),
        "StartTrackCompositeEgress" => note!(TrackCompositeEgressRequest, "room" = room_name),
        "StartTrackEgress" => note!(TrackEgressRequest, "room" = room_name, "track" = track_id),
        "StartParticipantEgress" => {
            note!(ParticipantEgressRequest, "room" = room_name, "identity" = identity);
        }
        "UpdateLayout" => note!(UpdateLayoutRequest, "egress" = egress_id, "layout" = layout),
        "UpdateStream" => note_stream_update(request, &form.read(body)?),
        "StopEgress" => note!(StopEgressRequest, "egress" = egress_id),
        "CreateIngress" => note!(CreateIngressRequest, "room" = room_name),
        "UpdateIngress" => note_ingress_update(request, &form.read(body)?),
        "DeleteIngress" => note!(DeleteIngressRequest, "ingress" = ingress_id),
        "CreateDispatch" => note!(CreateAgentDispatchRequest, "room" = room, "agent" = agent_name),
        "DeleteDispatch" => {
            note!(DeleteAgentDispatchRequest, "room" = room, "dispatch" = dispatch_id);
        }
        _ if name.contains("SIP") => note_sip(request, name, form, body)?,
        _ => {}
    }
    Ok(())
}

fn note_sip(request: &Extensions, name: &str, form: Form, body: &[u8]) -> Result<(), TwirpError> {
    let note = |target: &str, id: String| AuditNote::add_targets(request, &[(target, &id)]);
    match name {
        "UpdateSIPInboundTrunk" => {
            note("trunk", form.read::<pb::UpdateSipInboundTrunkRequest>(body)?.sip_trunk_id);
        }
        "UpdateSIPOutboundTrunk" => {
            note("trunk", form.read::<pb::UpdateSipOutboundTrunkRequest>(body)?.sip_trunk_id);
        }
        "DeleteSIPTrunk" => {
            note("trunk", form.read::<pb::DeleteSipTrunkRequest>(body)?.sip_trunk_id);
        }
        "UpdateSIPDispatchRule" => {
            note("rule", form.read::<pb::UpdateSipDispatchRuleRequest>(body)?.sip_dispatch_rule_id);
        }
        "DeleteSIPDispatchRule" => {
            note("rule", form.read::<pb::DeleteSipDispatchRuleRequest>(body)?.sip_dispatch_rule_id);
        }
        "CreateSIPParticipant" => {
            let call: pb::CreateSipParticipantRequest = form.read(body)?;
            note("room", call.room_name);
            note("trunk", call.sip_trunk_id);
        }
        "TransferSIPParticipant" => {
            let transfer: pb::TransferSipParticipantRequest = form.read(body)?;
            note("room", transfer.room_name);
            note("identity", transfer.participant_identity);
        }
        _ => {}
    }
    Ok(())
}

fn note_participant_update(request: &Extensions, update: &pb::UpdateParticipantRequest) {
    AuditNote::add_targets(request, &[("room", &update.room), ("identity", &update.identity)]);

    if let Some(permission) = &update.permission {
        for (name, is_granted) in [
            ("canPublish", permission.can_publish),
            ("canSubscribe", permission.can_subscribe),
            ("canPublishData", permission.can_publish_data),
            ("canUpdateMetadata", permission.can_update_metadata),
            ("hidden", permission.hidden),
        ] {
            AuditNote::add_targets(request, &[(name, &is_granted.to_string())]);
        }
        let sources: Vec<&str> =
            permission.can_publish_sources().map(|source| source.as_str_name()).collect();
        AuditNote::add_targets(request, &[("canPublishSources", &sources.join(","))]);
    }

    let fields = [
        ("name", update.name.is_empty()),
        ("metadata", update.metadata.is_empty()),
        ("attributes", update.attributes.is_empty()),
    ];
    let set: Vec<&str> =
        fields.into_iter().filter(|(_, is_empty)| !is_empty).map(|(name, _)| name).collect();
    AuditNote::add_targets(request, &[("sets", &set.join(","))]);
}

/// The URLs hold stream keys, so they are only counted.
fn note_stream_update(request: &Extensions, update: &pb::UpdateStreamRequest) {
    let added = update.add_output_urls.len().to_string();
    let removed = update.remove_output_urls.len().to_string();
    let targets = [("egress", &*update.egress_id), ("added", &added), ("removed", &removed)];
    AuditNote::add_targets(request, &targets);
}

fn note_ingress_update(request: &Extensions, update: &pb::UpdateIngressRequest) {
    let enabled = update.enabled.map(|is_enabled| is_enabled.to_string()).unwrap_or_default();
    let targets = [
        ("ingress", &*update.ingress_id),
        ("room", &update.room_name),
        ("identity", &update.participant_identity),
        ("enabled", &enabled),
    ];
    AuditNote::add_targets(request, &targets);
}
