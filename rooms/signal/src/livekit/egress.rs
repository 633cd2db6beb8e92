//! Conversion of egresses to LiveKit's `EgressInfo`.

use livekit_protocol as pb;
use proto::{
    egress::{
        AudioCoding, AudioMixing, Container, Egress, EgressSpec, EgressState, EndReason,
        ExportFault, File, Layout, Push, PushState, Selection, Target, Thumbnails,
        export::FileExport,
    },
    error::ErrorCode,
    id::{RoomSid, TrackSid},
    recorded_file::RecordedFile,
};

use super::{
    convert::nanoseconds,
    egress_report::{self, EgressReport, FileReport, StreamReport},
};

/// An egress as the server API and webhooks report it. Stream keys of targets are redacted.
#[must_use]
pub fn info(egress: &Egress, room_sid: Option<RoomSid>) -> pb::EgressInfo {
    let pushes = egress.spec.targets.iter().zip(&egress.pushes);
    pb::EgressInfo::from(EgressReport {
        id: egress.id.to_string(),
        room_name: Some(egress.room.clone()),
        room_sid,
        source_type: source_type(&egress.spec),
        request: request(egress),
        status: status(egress),
        created_at: egress.created_at,
        updated_at: egress.since,
        ended_at: (!egress.runs()).then_some(egress.since),
        files: files(egress),
        streams: pushes.map(|(target, push)| stream(egress, target, *push)).collect(),
        segments: segments(egress),
        images: images(egress),
        error: error(egress),
        details: details(egress),
    })
}

/// What the event of a recorded file says of its egress, if it has one: the file, or the fault.
/// `egress` is `None` once the cluster has forgotten it, which is long after its end.
#[must_use]
pub fn info_of_file(file: &RecordedFile, egress: Option<&Egress>) -> Option<pb::EgressInfo> {
    let result = || file_info(&file.to_egress_file(false));
    Some(pb::EgressInfo {
        egress_id: file.source.egress.as_ref()?.to_string(),
        room_name: file.source.room.as_ref().map(ToString::to_string).unwrap_or_default(),
        status: egress.map_or(pb::EgressStatus::EgressComplete, status).into(),
        file_results: (!file.name.is_empty()).then(result).into_iter().collect(),
        error: file.fault.clone().unwrap_or_default(),
        ..pb::EgressInfo::default()
    })
}

/// All of an egress with [what the event of a file says](info_of_file). That file comes first. The
/// other results follow once the egress is over, because a back end may keep only the last event.
#[must_use]
pub fn info_with_file(
    egress: &Egress,
    room_sid: Option<RoomSid>,
    of_file: pb::EgressInfo,
) -> pb::EgressInfo {
    let whole = info(egress, room_sid);
    let is_over = !egress.runs() && egress.outputs.waits.is_none();

    let mut file_results = of_file.file_results;
    let name = file_results.first().map(|file| file.filename.clone());
    let is_other = |file: &pb::FileInfo| is_over && Some(&file.filename) != name.as_ref();
    file_results.extend(whole.file_results.into_iter().filter(is_other));

    let error = if of_file.error.is_empty() { whole.error } else { of_file.error };
    pb::EgressInfo { file_results, error, ..whole }
}

/// How LiveKit would take the media: a picture of a whole room comes from a browser there.
const fn source_type(spec: &EgressSpec) -> pb::EgressSourceType {
    if spec.selection.is_none() && spec.video.is_some() {
        pb::EgressSourceType::Web
    } else {
        pb::EgressSourceType::Sdk
    }
}

/// The status of an egress. It is complete only when its files are where they stay.
#[must_use]
pub const fn status(egress: &Egress) -> pb::EgressStatus {
    use pb::EgressStatus as Status;

    match egress.state {
        EgressState::Starting => Status::EgressStarting,
        EgressState::Live | EgressState::Interrupted => Status::EgressActive,
        EgressState::Ended(_) if egress.outputs.waits.is_some() => Status::EgressEnding,
        EgressState::Ended(EndReason::Stopped | EndReason::RoomClosed | EndReason::SourceGone) => {
            Status::EgressComplete
        }
        EgressState::Ended(EndReason::NotExported(ExportFault::Empty)) => Status::EgressAborted,
        EgressState::Ended(
            EndReason::Failed | EndReason::NotExported(_) | EndReason::NotStarted,
        ) => Status::EgressFailed,
    }
}

fn error(egress: &Egress) -> String {
    let has_gap = egress.outputs.files.iter().any(File::is_gap);
    match egress.state {
        _ if egress.runs() || egress.outputs.waits.is_some() => String::new(),
        EgressState::Ended(EndReason::Failed) => "the egress worker is not running".to_owned(),
        EgressState::Ended(EndReason::NotExported(fault)) => fault.to_string(),
        EgressState::Ended(EndReason::NotStarted) => {
            "the automatic egress was not started: a limit is reached, or an option is out of range"
                .to_owned()
        }
        _ if has_gap => "a part of the recording is missing".to_owned(),
        _ => String::new(),
    }
}

/// What its recording lacks, and which older files it replaces.
fn details(egress: &Egress) -> String {
    let mut notes = egress.recording_gaps();
    let replaced = egress.outputs.replaced_keys();
    notes.extend(replaced.map(|key| format!("the egress replaces the file {key}")));
    notes.join("; ")
}

/// The files. An export that is still to come has only its name.
fn files(egress: &Egress) -> Vec<FileReport> {
    let exports = &egress.spec.exports;
    if egress.awaits_export() {
        // The catalog may give a file another name.
        let in_bucket = exports.file.iter().filter(|file| file.bucket.is_some());
        let planned = |file: &FileExport| FileReport {
            name: file.key(file.container, 1),
            ..FileReport::default()
        };
        return in_bucket.map(planned).collect();
    }
    let playlist = exports.segments.as_ref().map(|segments| &segments.playlist);
    let files = egress.outputs.finished_files().filter(|file| Some(&file.name) != playlist);
    files.map(FileReport::from).collect()
}

/// The segments, if any are asked for. Until they are exported there are only their playlists.
fn segments(egress: &Egress) -> Option<pb::SegmentsInfo> {
    let export = egress.spec.exports.segments.as_ref()?;
    let playlist = egress.outputs.finished_files().find(|file| file.name == export.playlist);
    let playlist = playlist.map(file_info).unwrap_or_default();
    let is_stored = !matches!(
        egress.state,
        EgressState::Ended(
            EndReason::NotStarted
                | EndReason::NotExported(ExportFault::Empty | ExportFault::Refused)
        )
    );
    let location = |key: Option<&String>| {
        let key = key.filter(|_| is_stored);
        key.map(|key| format!("s3://{}/{key}", export.bucket)).unwrap_or_default()
    };
    Some(pb::SegmentsInfo {
        playlist_name: export.playlist.clone(),
        playlist_location: location(Some(&export.playlist)),
        live_playlist_name: export.live_playlist.clone().unwrap_or_default(),
        live_playlist_location: location(export.live_playlist.as_ref()),
        duration: playlist.duration,
        size: playlist.size,
        segment_count: export.count.into(),
        started_at: playlist.started_at,
        ended_at: playlist.ended_at,
    })
}

/// A finished file.
fn file_info(file: &File) -> pb::FileInfo {
    FileReport::from(file).into()
}

/// Screenshots, if any.
fn images(egress: &Egress) -> Option<pb::ImagesInfo> {
    let Thumbnails { count, first_at, last_at } = egress.outputs.thumbnails;
    let exported = egress.spec.exports.images.as_ref().map(|images| images.prefix.clone());
    (count > 0 || exported.is_some()).then(|| pb::ImagesInfo {
        filename_prefix: exported.unwrap_or_else(|| format!("{}_", egress.stream)),
        image_count: count.into(),
        started_at: nanoseconds(first_at),
        ended_at: nanoseconds(last_at),
    })
}

/// The request that an egress stands for: its source, its streams and its file.
fn request(egress: &Egress) -> pb::egress_info::Request {
    use pb::egress_info::Request;

    let spec = &egress.spec;
    let room_name = egress.room.to_string();
    let urls = spec.targets.iter().map(Target::masked).collect();
    let stream_outputs = egress_report::stream_outputs(urls);
    let file_outputs: Vec<_> = file_output(spec).into_iter().collect();
    let id = |sid: &Option<TrackSid>| sid.as_ref().map(ToString::to_string).unwrap_or_default();
    match &spec.selection {
        None => Request::RoomComposite(pb::RoomCompositeEgressRequest {
            room_name,
            layout: layout_name(&spec.layout).to_owned(),
            audio_only: spec.video.is_none(),
            video_only: spec.audio_coding == AudioCoding::Omitted,
            audio_mixing: mixing(spec.audio_mixing).into(),
            stream_outputs,
            file_outputs,
            ..pb::RoomCompositeEgressRequest::default()
        }),
        Some(Selection::Participant { identity, screen_share }) => {
            Request::Participant(pb::ParticipantEgressRequest {
                room_name,
                identity: identity.to_string(),
                screen_share: *screen_share,
                stream_outputs,
                file_outputs,
                ..pb::ParticipantEgressRequest::default()
            })
        }
        Some(Selection::Tracks { audio, video }) => {
            Request::TrackComposite(pb::TrackCompositeEgressRequest {
                room_name,
                audio_track_id: id(audio),
                video_track_id: id(video),
                stream_outputs,
                file_outputs,
                ..pb::TrackCompositeEgressRequest::default()
            })
        }
        Some(Selection::Track(sid)) => {
            let direct = |file: pb::EncodedFileOutput| {
                let file = pb::DirectFileOutput { filepath: file.filepath, ..Default::default() };
                pb::track_egress_request::Output::File(file)
            };
            Request::Track(pb::TrackEgressRequest {
                room_name,
                track_id: sid.to_string(),
                output: file_outputs.into_iter().next().map(direct),
                webhooks: Vec::new(),
            })
        }
    }
}

fn file_output(spec: &EgressSpec) -> Option<pb::EncodedFileOutput> {
    let (filepath, container) = match (&spec.exports.file, &spec.recording) {
        (Some(file), _) => (file.key(file.container, 1), file.container),
        (None, Some(recording)) if spec.exports.segments.is_none() => {
            (recording.names.clone(), Container::Mp4)
        }
        (None, _) => return None,
    };
    Some(egress_report::file_output(filepath, container))
}

const fn mixing(mixing: AudioMixing) -> pb::AudioMixing {
    match mixing {
        AudioMixing::Together => pb::AudioMixing::DefaultMixing,
        AudioMixing::AgentsLeft => pb::AudioMixing::DualChannelAgent,
        AudioMixing::Alternate => pb::AudioMixing::DualChannelAlternate,
    }
}

fn stream(egress: &Egress, target: &Target, push: Push) -> StreamReport {
    let error = match push.state {
        _ if !egress.runs() => None,
        PushState::Connecting | PushState::Live => None,
        PushState::Broken => Some("push interrupted; retrying"),
        PushState::TimedOut => Some(ErrorCode::PushTimedOut.text()),
    };
    StreamReport {
        url: target.masked(),
        started_at: Some(push.since),
        error: error.map(str::to_owned),
    }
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
