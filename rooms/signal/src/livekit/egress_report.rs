//! LiveKit's `EgressInfo`, for the egresses of rooms and of web pages alike.
//!
//! Each kind fills an [`EgressReport`] with its facts. Units, the states of streams and the
//! deprecated fields are decided here.

use std::time::Duration;

use livekit_protocol as pb;
use proto::{
    egress::{Container, File},
    id::{RoomName, RoomSid},
    time::LogTime,
};
use serde_json::Value;

use super::convert::nanoseconds;

/// What is known of an egress.
#[derive(Clone, Debug)]
pub struct EgressReport {
    /// The egress's id.
    pub id: String,
    /// `None` for a web page.
    pub room_name: Option<RoomName>,
    /// The sid of that room, if it is known.
    pub room_sid: Option<RoomSid>,
    /// Whether LiveKit would take the media from a browser.
    pub source_type: pb::EgressSourceType,
    /// The request that it stands for.
    pub request: pb::egress_info::Request,
    /// How far it is.
    pub status: pb::EgressStatus,
    /// When it was asked for.
    pub created_at: LogTime,
    /// When its status last changed.
    pub updated_at: LogTime,
    /// `None`: it runs.
    pub ended_at: Option<LogTime>,
    /// Its files.
    pub files: Vec<FileReport>,
    /// Its pushes.
    pub streams: Vec<StreamReport>,
    /// Its HLS output, if any.
    pub segments: Option<pb::SegmentsInfo>,
    /// Its screenshots, if any.
    pub images: Option<pb::ImagesInfo>,
    /// Why it has failed, or empty.
    pub error: String,
    /// What else its caller should know, or empty.
    pub details: String,
}

/// A file of an egress. One that is still to come has only its name.
#[derive(Clone, Debug, Default)]
pub struct FileReport {
    /// Its path.
    pub name: String,
    /// Where to get it.
    pub location: String,
    /// Its size.
    pub bytes: u64,
    /// How long it plays.
    pub duration: Duration,
    /// When its first frame was recorded.
    pub started_at: Option<LogTime>,
    /// When its last frame was recorded.
    pub ended_at: Option<LogTime>,
}

/// A push of an egress.
#[derive(Clone, Debug)]
pub struct StreamReport {
    /// Its target, without the stream key.
    pub url: String,
    /// `None`: it has not begun.
    pub started_at: Option<LogTime>,
    /// Why it fails, if it does.
    pub error: Option<String>,
}

impl From<EgressReport> for pb::EgressInfo {
    fn from(report: EgressReport) -> Self {
        let ended_at = report.ended_at;
        let streams = report.streams.into_iter();

        let mut info = Self {
            egress_id: report.id,
            room_id: report.room_sid.as_ref().map(ToString::to_string).unwrap_or_default(),
            room_name: report.room_name.as_ref().map(ToString::to_string).unwrap_or_default(),
            source_type: report.source_type.into(),
            request: Some(report.request),
            status: report.status.into(),
            started_at: nanoseconds(report.created_at),
            updated_at: nanoseconds(report.updated_at),
            ended_at: ended_at.map_or(0, nanoseconds),
            file_results: report.files.into_iter().map(pb::FileInfo::from).collect(),
            stream_results: streams.map(|stream| stream_info(stream, ended_at)).collect(),
            segment_results: report.segments.into_iter().collect(),
            image_results: report.images.into_iter().collect(),
            error: report.error,
            details: report.details,
            ..Self::default()
        };
        info.result = main_result(&info);
        info
    }
}

impl From<&File> for FileReport {
    fn from(file: &File) -> Self {
        let duration = Duration::from_millis(file.duration_ms.into());
        Self {
            name: file.name.clone(),
            location: file.location.clone(),
            bytes: file.bytes,
            duration,
            started_at: Some(file.began_at),
            ended_at: Some(file.began_at + duration),
        }
    }
}

impl From<FileReport> for pb::FileInfo {
    fn from(file: FileReport) -> Self {
        Self {
            filename: file.name,
            started_at: file.started_at.map_or(0, nanoseconds),
            ended_at: file.ended_at.map_or(0, nanoseconds),
            duration: i64::try_from(file.duration.as_nanos()).unwrap_or(i64::MAX),
            size: i64::try_from(file.bytes).unwrap_or(i64::MAX),
            location: file.location,
        }
    }
}

/// The `stream_outputs` of a request with these targets.
#[must_use]
pub fn stream_outputs(urls: Vec<String>) -> Vec<pb::StreamOutput> {
    if urls.is_empty() {
        return Vec::new();
    }
    vec![pb::StreamOutput {
        protocol: pb::StreamProtocol::Rtmp.into(),
        urls,
        destinations: Vec::new(),
    }]
}

/// The info as webhooks carry it. Each crate that did this itself would compile its own writer.
#[must_use]
pub fn json(info: &pb::EgressInfo) -> Option<Value> {
    serde_json::to_value(info).ok()
}

/// One of the `file_outputs` of a request.
#[must_use]
pub fn file_output(filepath: String, container: Container) -> pb::EncodedFileOutput {
    let file_type = match container {
        Container::Mp4 => pb::EncodedFileType::Mp4,
        Container::Ogg => pb::EncodedFileType::Ogg,
        Container::Mp3 => pb::EncodedFileType::Mp3,
        Container::WebM => pb::EncodedFileType::DefaultFiletype,
    };
    pb::EncodedFileOutput { file_type: file_type.into(), filepath, ..Default::default() }
}

/// A push ends with its egress, at `ended_at`.
fn stream_info(stream: StreamReport, ended_at: Option<LogTime>) -> pb::StreamInfo {
    let status = match (ended_at, &stream.error) {
        (Some(_), _) => pb::stream_info::Status::Finished,
        (None, Some(_)) => pb::stream_info::Status::Failed,
        (None, None) => pb::stream_info::Status::Active,
    };
    let span = stream.started_at.zip(ended_at);
    let duration = span.map_or(Duration::ZERO, |(started_at, ended_at)| ended_at.since(started_at));

    pb::StreamInfo {
        url: stream.url,
        started_at: stream.started_at.map_or(0, nanoseconds),
        ended_at: ended_at.map_or(0, nanoseconds),
        duration: i64::try_from(duration.as_nanos()).unwrap_or(i64::MAX),
        status: status.into(),
        error: stream.error.unwrap_or_default(),
        ..pb::StreamInfo::default()
    }
}

/// The one result that an egress had before it could have several outputs.
#[expect(deprecated, reason = "applications of older server SDKs read it")]
fn main_result(info: &pb::EgressInfo) -> Option<pb::egress_info::Result> {
    use pb::egress_info::Result as MainResult;

    if let Some(file) = info.file_results.first() {
        return Some(MainResult::File(file.clone()));
    }
    if let Some(segments) = info.segment_results.first() {
        return Some(MainResult::Segments(segments.clone()));
    }
    let streams = pb::StreamInfoList { info: info.stream_results.clone() };
    (!streams.info.is_empty()).then_some(MainResult::Stream(streams))
}
