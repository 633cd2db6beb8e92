//! `GET /v1/streams/{stream}/health`.

use std::time::Duration;

use axum::{Json, extract::State, http::request::Parts};
use live_core::{failover::Input, srt::SrtHealth};
use live_origin::registry::PublisherHealth;
use platform_http::{
    Error,
    rest::{Endpoints, Operation, PathParameters, admit},
};
use proto::{
    error::{ErrorCode, NodeError},
    id::{NodeId, StreamName},
};
use serde_json::{Map, Value, json};
use state_streams::forwarding::{TargetState, TargetStatus};

use super::{InspectionApi, Inspector, OriginHealth};
use crate::{
    node_questions::{ANSWERS_WITHIN, Question},
    request::check_stream_name,
};

const SHOW: Operation = Operation::new(
    ("GET", "/v1/streams/{stream}/health"),
    None,
    "StreamHealth",
    "Returns the bit rate, frame rate and key frame interval of a live stream, and the loss and round trip of SRT. Needs roomRecord without a room.",
);

pub(super) fn endpoints(endpoints: Endpoints<InspectionApi>) -> Endpoints<InspectionApi> {
    endpoints.route(SHOW, show).with_schemas(schemas)
}

async fn show(
    State(InspectionApi { api, inspector }): State<InspectionApi>,
    PathParameters(stream): PathParameters<StreamName>,
    parts: Parts,
) -> Result<Json<Value>, Error> {
    admit(&api, &parts)?.require_record_all()?;
    check_stream_name(stream.as_str())?;

    let of_input = |input: Input| inspector.health(input.of_stream(stream.as_str()));
    let (own, primary, backup) = tokio::join!(
        inspector.health(stream.clone()),
        of_input(Input::Primary),
        of_input(Input::Backup)
    );
    let (node, health) = own?;

    // An encoder whose node does not answer is left out, as one that is not connected.
    let encoders = Input::ALL.into_iter().zip([primary, backup]).filter_map(|(input, found)| {
        let (node, health) = found.ok()?;
        Some(object(publisher_json(node, &health.publisher), json!({ "input": input.name() })))
    });
    let of_stream = json!({
        "stream": stream,
        "onAir": health.on_air.map(|source| source.name()),
        "encoders": encoders.collect::<Vec<_>>(),
        "recording": health.is_recorded,
        "targets": health.targets.iter().map(target_json).collect::<Vec<_>>(),
    });
    Ok(Json(object(publisher_json(node, &health.publisher), of_stream)))
}

impl Inspector {
    /// The health of a stream or of an input, with the node that it is published to.
    async fn health(&self, name: StreamName) -> Result<(NodeId, OriginHealth), NodeError> {
        if let Some(health) = self.own_health(&name) {
            return Ok((self.log.node(), health));
        }
        let unpublished = || NodeError::from(ErrorCode::StreamNotFound);
        let node = self.nodes.registry.announced_by(&name).ok_or_else(unpublished)?;

        let question = Question::Health(name);
        let answer = self.nodes.ask::<Option<OriginHealth>>(node, &question, ANSWERS_WITHIN).await;
        let answer = answer.ok_or_else(|| {
            let message = format!("the stream's node {} does not answer, or is too old", node.0);
            NodeError::new(ErrorCode::StreamNotReady, message)
        })?;
        Ok((node, answer.ok_or_else(unpublished)?))
    }
}

fn publisher_json(node: NodeId, PublisherHealth { rates, srt, faults }: &PublisherHealth) -> Value {
    json!({
        "node": node.0,
        "videoBitrate": rates.video_bps,
        "audioBitrate": rates.audio_bps,
        "frameRate": rounded(rates.frame_rate),
        "keyFrameIntervalMs": rates.key_frame_interval.map(whole_ms),
        "silentMs": whole_ms(rates.silent_for),
        "srt": srt.as_ref().map(srt_json),
        "faults": faults,
    })
}

fn srt_json(health: &SrtHealth) -> Value {
    let recent = json!({
        "roundTripMs": health.round_trip.map(|time| rounded(time.as_secs_f64() * 1_000.0)),
        "latencyMs": whole_ms(health.latency),
        "missedPercent": rounded(health.missed_share * 100.0),
        "lostPercent": rounded(health.lost_share * 100.0),
    });
    let totals = json!({
        "packets": health.delivered,
        "packetsMissed": health.missed,
        "packetsLost": health.lost,
    });
    object(recent, totals)
}

fn target_json((url, status): &(String, TargetStatus)) -> Value {
    let state = match &status.state {
        TargetState::Connecting => json!({ "state": "connecting" }),
        TargetState::Live => json!({ "state": "live" }),
        TargetState::Failed { reason } => json!({ "state": "failed", "fault": reason }),
    };
    object(json!({ "url": url }), state)
}

/// The fields of two objects, without the absent ones.
fn object(one: Value, other: Value) -> Value {
    let fields = |value| if let Value::Object(fields) = value { fields } else { Map::new() };
    fields(one).into_iter().chain(fields(other)).filter(|(_, value)| !value.is_null()).collect()
}

fn whole_ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

fn rounded(number: f64) -> f64 {
    (number * 100.0).round() / 100.0
}

fn schemas() -> Map<String, Value> {
    let field = |kind: &str, text: &str| json!({ "type": kind, "description": text });
    let named = |name: &str| json!({ "$ref": format!("#/components/schemas/{name}") });
    let list = |items: Value, text: &str| object(field("array", text), json!({ "items": items }));

    let srt = json!({
        "roundTripMs": field("number", "The smoothed round-trip time."),
        "latencyMs": field("integer", "How long packets are held for their repair."),
        "missedPercent": field("number", "Packets of the last 10 s that were asked for again."),
        "lostPercent": field("number", "Packets of the last 10 s that were given up."),
        "packets": field("integer", "Packets delivered since the connection began."),
        "packetsMissed": field("integer", "Packets asked for again since then."),
        "packetsLost": field("integer", "Packets given up since then."),
    });
    let publisher = json!({
        "node": field("integer", "The node that it is published to."),
        "videoBitrate": field("integer", "Bits a second that arrived in the last 10 s."),
        "audioBitrate": field("integer", "The same for audio."),
        "frameRate": field("number", "Video frames a second that arrived in the last 10 s."),
        "keyFrameIntervalMs": field("integer", "Between the last two key frames, or since the last."),
        "silentMs": field("integer", "The time since the last frame."),
        "srt": named("StreamSrtHealth"),
        "faults": list(json!({ "type": "string" }), "Why media is lost on that node."),
    });
    let encoder = json!({ "input": field("string", "primary or backup.") });
    let target = json!({
        "url": field("string", "Without its stream key."),
        "state": field("string", "connecting, live or failed."),
        "fault": field("string", "Why it has failed."),
    });
    let stream = json!({
        "stream": field("string", "The stream's name."),
        "onAir": field("string", "What a failover has on air: primary, backup or slate."),
        "encoders": list(named("StreamEncoderHealth"), "The connected encoders of a failover."),
        "recording": field("boolean", "Whether a request, a rule or an answer has it recorded."),
        "targets": list(named("StreamTargetHealth"), "Where those have it forwarded to."),
    });

    let schemas = [
        ("StreamHealth", object(publisher.clone(), stream)),
        ("StreamEncoderHealth", object(publisher, encoder)),
        ("StreamSrtHealth", srt),
        ("StreamTargetHealth", target),
    ];
    let schema = |(name, properties): (&str, Value)| {
        (name.to_owned(), json!({ "type": "object", "properties": properties }))
    };
    schemas.into_iter().map(schema).collect()
}
