//! `GET /v1/streams/{stream}/health`.

use std::time::Duration;

use axum::{Json, extract::State};
use cluster_http::{
    Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Unread},
};
use live_core::{failover::Input, srt::SrtHealth};
use live_origin::registry::PublisherHealth;
use proto::{
    egress::{Egress, PushState},
    error::{ErrorCode, NodeError},
    id::{NodeId, StreamName},
};
use schemars::JsonSchema;
use serde::Serialize;
use state_streams::forwarding::TargetState;

use super::{InspectionApi, Inspector, OriginHealth};
use crate::{
    node_questions::{ANSWERS_WITHIN, Question},
    request::{check_stream_name, optional_fields},
};

const SHOW: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/streams/{stream}/health",
    ApiCaller::RECORD_ALL,
    "Returns the bit rate, frame rate and key frame interval of a live stream, and the loss and \
     round trip of SRT. The response is 503 if the stream's node does not answer within a second.",
)
.names_in_path()
.errors(&[ErrorCode::StreamNotFound, ErrorCode::StreamNotReady]);

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = optional_fields)]
struct StreamHealth {
    /// The stream's name.
    #[schemars(with = "String")]
    stream: StreamName,
    #[serde(flatten)]
    publisher: StreamPublisherHealth,
    /// What a stream with several sources has on air: primary, backup, egress, rerun or slate.
    #[serde(skip_serializing_if = "Option::is_none")]
    on_air: Option<&'static str>,
    /// The connected encoders of such a stream.
    encoders: Vec<StreamEncoderHealth>,
    /// Whether a request, a rule, an answer or its egress has it recorded.
    recording: bool,
    /// Where those have it forwarded to.
    targets: Vec<StreamTargetHealth>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(transform = optional_fields)]
struct StreamEncoderHealth {
    /// primary or backup.
    input: &'static str,
    #[serde(flatten)]
    publisher: StreamPublisherHealth,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = optional_fields)]
struct StreamPublisherHealth {
    /// The node that it is published to.
    node: u16,
    /// Bits a second that arrived in the last 10 s.
    video_bitrate: u64,
    /// The same for audio.
    audio_bitrate: u64,
    /// Video frames a second that arrived in the last 10 s.
    frame_rate: f64,
    /// Between the last two key frames, or since the last.
    #[serde(skip_serializing_if = "Option::is_none")]
    key_frame_interval_ms: Option<u64>,
    /// The time since the last frame.
    silent_ms: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "StreamSrtHealth")]
    srt: Option<StreamSrtHealth>,
    /// Why media is lost on that node.
    faults: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = optional_fields)]
struct StreamSrtHealth {
    /// The smoothed round-trip time.
    #[serde(skip_serializing_if = "Option::is_none")]
    round_trip_ms: Option<f64>,
    /// How long packets are held for their repair.
    latency_ms: u64,
    /// Packets of the last 10 s that were asked for again.
    missed_percent: f64,
    /// Packets of the last 10 s that were given up.
    lost_percent: f64,
    /// Packets delivered since the connection began.
    packets: u64,
    /// Packets asked for again since then.
    packets_missed: u64,
    /// Packets given up since then.
    packets_lost: u64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(transform = optional_fields)]
struct StreamTargetHealth {
    /// Without its stream key.
    url: String,
    /// connecting, live or failed.
    state: &'static str,
    /// Why it has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    fault: Option<String>,
}

pub(super) fn endpoints() -> Endpoints<InspectionApi> {
    Endpoints::default().serve(SHOW, show)
}

async fn show(
    State(InspectionApi { inspector, .. }): State<InspectionApi>,
    PathParameters(stream): PathParameters<StreamName>,
    _: ApiRequest<ApiCaller, Unread>,
) -> Result<Json<StreamHealth>, Error> {
    check_stream_name(stream.as_str())?;

    let of_input = |input: Input| inspector.health(input.of_stream(stream.as_str()));
    let (own, primary, backup) = tokio::join!(
        inspector.health(stream.clone()),
        of_input(Input::Primary),
        of_input(Input::Backup)
    );
    let (node, health) = own?;

    // An encoder whose node does not answer is left out, as one that is not connected.
    let encoders =
        Input::ENCODERS.into_iter().zip([primary, backup]).filter_map(|(input, found)| {
            let (node, health) = found.ok()?;
            let publisher = StreamPublisherHealth::new(node, health.publisher);
            Some(StreamEncoderHealth { input: input.name(), publisher })
        });

    let state = inspector.log.state();
    let egress = state.egresses.egresses().find(|egress| egress.runs() && egress.stream == stream);
    let own_targets = health.targets.into_iter().map(|(url, status)| (url, status.state));
    let own_targets = own_targets.map(StreamTargetHealth::new);
    let targets = own_targets.chain(egress.into_iter().flat_map(StreamTargetHealth::of_egress));
    Ok(Json(StreamHealth {
        stream,
        publisher: StreamPublisherHealth::new(node, health.publisher),
        on_air: health.on_air.map(|source| source.name()),
        encoders: encoders.collect(),
        recording: health.is_recorded || egress.is_some_and(|it| it.spec.recording.is_some()),
        targets: targets.collect(),
    }))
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
            let message = format!("the stream's node {} does not answer", node.0);
            NodeError::new(ErrorCode::StreamNotReady, message)
        })?;
        Ok((node, answer.ok_or_else(unpublished)?))
    }
}

impl StreamPublisherHealth {
    fn new(node: NodeId, PublisherHealth { rates, srt, faults }: PublisherHealth) -> Self {
        Self {
            node: node.0,
            video_bitrate: rates.video_bps,
            audio_bitrate: rates.audio_bps,
            frame_rate: rounded(rates.frame_rate),
            key_frame_interval_ms: rates.key_frame_interval.map(whole_ms),
            silent_ms: whole_ms(rates.silent_for),
            srt: srt.as_ref().map(StreamSrtHealth::new),
            faults,
        }
    }
}

impl StreamSrtHealth {
    fn new(health: &SrtHealth) -> Self {
        Self {
            round_trip_ms: health.round_trip.map(|time| rounded(time.as_secs_f64() * 1_000.0)),
            latency_ms: whole_ms(health.latency),
            missed_percent: rounded(health.missed_share * 100.0),
            lost_percent: rounded(health.lost_share * 100.0),
            packets: health.delivered,
            packets_missed: health.missed,
            packets_lost: health.lost,
        }
    }
}

impl StreamTargetHealth {
    fn new((url, state): (String, TargetState)) -> Self {
        let (state, fault) = match state {
            TargetState::Connecting => ("connecting", None),
            TargetState::Live => ("live", None),
            TargetState::Failed { reason } => ("failed", Some(reason)),
        };
        Self { url, state, fault }
    }

    fn of_egress(egress: &Egress) -> impl Iterator<Item = Self> {
        egress.spec.targets.iter().zip(&egress.pushes).map(|(target, push)| {
            let failed = |reason: &str| TargetState::Failed { reason: reason.to_owned() };
            let state = match push.state {
                PushState::Connecting => TargetState::Connecting,
                PushState::Live => TargetState::Live,
                PushState::Broken => failed("the connection broke or was refused"),
                PushState::TimedOut => failed("the target does not respond"),
            };
            Self::new((target.masked(), state))
        })
    }
}

fn whole_ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

fn rounded(number: f64) -> f64 {
    (number * 100.0).round() / 100.0
}
