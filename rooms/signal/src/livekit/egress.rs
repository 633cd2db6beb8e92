//! Conversion of egresses to LiveKit's `EgressInfo`.

use livekit_protocol as pb;
use proto::{
    egress::{
        Egress, EgressState, EndReason, File, Layout, Push, PushState, Recording, Target,
        Thumbnails,
    },
    error::ErrorCode,
    time::LogTime,
};

/// An egress as the server API and webhooks report it. Stream keys of targets are redacted.
#[must_use]
pub fn info(egress: &Egress) -> pb::EgressInfo {
    let ended_at = if egress.runs() { LogTime(0) } else { egress.since };
    let gaps = egress.recording_gaps();
    let has_gap = egress.outputs.files.iter().any(File::is_gap);
    let (status, error) = match egress.state {
        EgressState::Starting => (pb::EgressStatus::EgressStarting, ""),
        EgressState::Live | EgressState::Interrupted => (pb::EgressStatus::EgressActive, ""),
        // Its files are being finished.
        EgressState::Ended(_) if egress.outputs.waits.is_some() => {
            (pb::EgressStatus::EgressEnding, "")
        }
        EgressState::Ended(EndReason::Stopped | EndReason::RoomClosed) if has_gap => {
            (pb::EgressStatus::EgressComplete, "a part of the recording is missing")
        }
        EgressState::Ended(EndReason::Stopped | EndReason::RoomClosed) => {
            (pb::EgressStatus::EgressComplete, "")
        }
        EgressState::Ended(EndReason::Failed) => {
            (pb::EgressStatus::EgressFailed, "the egress worker is not running")
        }
    };
    let targets = egress.spec.targets.iter();
    let urls = targets.map(Target::masked).collect();
    let outputs = pb::StreamOutput { protocol: pb::StreamProtocol::Rtmp.into(), urls };
    let request = pb::RoomCompositeEgressRequest {
        room_name: egress.room.to_string(),
        layout: layout_name(&egress.spec.layout).to_owned(),
        audio_only: egress.spec.video.is_none(),
        stream_outputs: vec![outputs],
        file_outputs: egress.spec.recording.iter().map(file).collect(),
        ..pb::RoomCompositeEgressRequest::default()
    };
    pb::EgressInfo {
        egress_id: egress.id.to_string(),
        room_name: egress.room.to_string(),
        status: status.into(),
        started_at: nanoseconds(egress.created_at),
        ended_at: nanoseconds(ended_at),
        updated_at: nanoseconds(egress.since),
        stream_results: egress
            .spec
            .targets
            .iter()
            .zip(&egress.pushes)
            .map(|(target, push)| stream(target, *push, ended_at))
            .collect(),
        file_results: egress.outputs.finished_files().map(file_info).collect(),
        image_results: images(egress).into_iter().collect(),
        error: error.to_owned(),
        details: gaps.join("; "),
        request: Some(pb::egress_info::Request::RoomComposite(request)),
        ..pb::EgressInfo::default()
    }
}

/// A finished file.
#[must_use]
pub fn file_info(file: &File) -> pb::FileInfo {
    let File { name, bytes, began_at, duration_ms, location, is_uploading: _ } = file;
    let lasts = std::time::Duration::from_millis((*duration_ms).into());
    pb::FileInfo {
        filename: name.clone(),
        started_at: nanoseconds(*began_at),
        ended_at: nanoseconds(*began_at + lasts),
        duration: i64::try_from(lasts.as_nanos()).unwrap_or(i64::MAX),
        size: i64::try_from(*bytes).unwrap_or(i64::MAX),
        location: location.clone(),
    }
}

/// Screenshots, if any.
fn images(egress: &Egress) -> Option<pb::ImagesInfo> {
    let Thumbnails { count, first_at, last_at } = egress.outputs.thumbnails;
    (count > 0).then(|| pb::ImagesInfo {
        filename_prefix: format!("{}_", egress.stream),
        image_count: count.into(),
        started_at: nanoseconds(first_at),
        ended_at: nanoseconds(last_at),
    })
}

fn file(recording: &Recording) -> pb::EncodedFileOutput {
    let file_type = pb::EncodedFileType::Mp4.into();
    let filepath = recording.names.clone();
    pb::EncodedFileOutput { file_type, filepath, ..pb::EncodedFileOutput::default() }
}

fn stream(target: &Target, push: Push, ended_at: LogTime) -> pb::StreamInfo {
    let is_over = ended_at > LogTime(0);
    let (status, error) = match push.state {
        _ if is_over => (pb::stream_info::Status::Finished, ""),
        PushState::Connecting | PushState::Live => (pb::stream_info::Status::Active, ""),
        PushState::Broken => (pb::stream_info::Status::Failed, "push interrupted; retrying"),
        PushState::TimedOut => (pb::stream_info::Status::Failed, ErrorCode::PushTimedOut.text()),
    };
    let duration = if is_over { ended_at.since(push.since) } else { std::time::Duration::ZERO };
    pb::StreamInfo {
        url: target.masked(),
        started_at: nanoseconds(push.since),
        ended_at: nanoseconds(ended_at),
        duration: i64::try_from(duration.as_nanos()).unwrap_or(i64::MAX),
        status: status.into(),
        error: error.to_owned(),
        ..pb::StreamInfo::default()
    }
}

fn nanoseconds(at: LogTime) -> i64 {
    i64::try_from(at.0.saturating_mul(1_000_000)).unwrap_or(i64::MAX)
}

/// A layout by its LiveKit name, ignoring the colour scheme. `None` for unknown names.
#[must_use]
pub fn layout(name: &str) -> Option<Layout> {
    let plain = name.strip_suffix("-dark").or_else(|| name.strip_suffix("-light")).unwrap_or(name);
    match plain {
        // In LiveKit's grid a shared screen is large.
        "" | "grid" | "screen" => Some(Layout::Screen),
        "speaker" => Some(Layout::Speaker),
        "single-speaker" => Some(Layout::Single { identity: None }),
        _ => None,
    }
}

const fn layout_name(layout: &Layout) -> &'static str {
    match layout {
        Layout::Grid | Layout::Screen => "grid",
        Layout::Speaker => "speaker",
        Layout::Single { .. } => "single-speaker",
        Layout::Custom(_) => "custom",
    }
}
