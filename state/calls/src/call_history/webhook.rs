//! The webhook at the end of a call.

use alloc::{format, string::ToString as _, vec::Vec};

use serde_json::{Value, json};
use state_machine::{Transaction, outbox};

use super::{Call, Finding, Sample, Session, findings, queries};

/// The most sessions in a summary. The API has the others.
const SESSIONS_MAX: usize = 100;
/// The most findings of each.
const FINDINGS_MAX: usize = 10;

pub(super) fn announce(tx: &mut Transaction<'_>, call: &Call) {
    let page = queries::sessions(tx, call, None, None, SESSIONS_MAX);
    let sessions: Vec<Value> =
        page.items.iter().map(|(session, series)| session_json(session, series)).collect();

    let summary = json!({
        "id": call.id,
        "room": call.room,
        "startedAt": call.started_at,
        "endedAt": call.ended_at,
        "participantCount": call.participants,
        "peakSessionCount": call.peak,
        "sessionCount": call.sessions,
        "troubledSessionCount": call.troubled_sessions,
        "nodes": call.nodes,
        "sessions": sessions,
    });

    // A queue of its own: a receiver that fails on this event still gets those of the room.
    let queue = format!("calls/{}", call.room);
    outbox::on_event(tx, &queue, "call_summary", "call", &summary.to_string());
}

fn session_json(session: &Session, series: &[Sample]) -> Value {
    let device = &session.device;
    let found = findings(session, series);
    let found: Vec<Value> = found.iter().take(FINDINGS_MAX).map(finding_json).collect();

    without_absent(json!({
        "id": session.id,
        "identity": session.identity,
        "name": session.name,
        "kind": session.kind_name(),
        "device": without_absent(json!({
            "sdk": device.sdk,
            "sdkVersion": device.sdk_version,
            "os": device.os,
            "osVersion": device.os_version,
            "browser": device.browser,
            "browserVersion": device.browser_version,
            "model": device.model,
            "network": device.network,
        })),
        "joinedAt": session.joined_at,
        "leftAt": session.departure.map(|departure| departure.at),
        "leaveReason": session.leave_reason(),
        "mean": Sample::mean(series).as_ref().map(mean_json),
        "findings": found,
    }))
}

fn mean_json(mean: &Sample) -> Value {
    json!({
        "upLossPermille": mean.up_loss_permille,
        "downLossPermille": mean.down_loss_permille,
        "upKbps": mean.up_kbps,
        "downKbps": mean.down_kbps,
        "roundTripMs": mean.round_trip_ms,
        "frozenMs": mean.frozen_ms,
    })
}

fn finding_json(finding: &Finding) -> Value {
    without_absent(json!({
        "kind": finding.kind.name(),
        "value": finding.kind.value(),
        "from": finding.from,
        "until": finding.until,
    }))
}

fn without_absent(mut object: Value) -> Value {
    if let Some(fields) = object.as_object_mut() {
        fields.retain(|_, value| !value.is_null() && value.as_str() != Some(""));
    }
    object
}
