//! The requests that start an egress of a room, in one form.

use livekit_protocol as pb;
use proto::{
    egress::{AudioMixing, Layout, Selection},
    id::TrackSid,
};
use rooms_signal::livekit::egress;

use super::{TwirpError, encoding::Encoding, no_layout};

/// What the kinds of request have in common.
#[derive(Default)]
pub(super) struct EgressRequest<'a> {
    pub(super) room: &'a str,
    pub(super) selection: Option<Selection>,
    pub(super) layout: Layout,
    pub(super) audio_only: bool,
    pub(super) video_only: bool,
    pub(super) mixing: AudioMixing,
    pub(super) encoding: Encoding<'a>,
    pub(super) stream_urls: Vec<String>,
    pub(super) files: Vec<&'a pb::EncodedFileOutput>,
    /// The file of a track that is not transcoded.
    pub(super) direct_file: Option<DirectFile<'a>>,
    pub(super) segments: Vec<&'a pb::SegmentedFileOutput>,
    pub(super) images: &'a [pb::ImageOutput],
    pub(super) webhooks: &'a [pb::WebhookConfig],
}

pub(super) struct DirectFile<'a> {
    pub(super) path: &'a str,
    pub(super) s3: Option<&'a pb::S3Upload>,
}

type Read<'a> = Result<EgressRequest<'a>, TwirpError>;

#[expect(deprecated, reason = "older server SDKs still name one output")]
pub(super) fn composite(request: &pb::RoomCompositeEgressRequest) -> Read<'_> {
    use pb::room_composite_egress_request::{Options, Output};

    if !request.custom_base_url.is_empty() {
        return Err(TwirpError::unimplemented("custom_base_url: templates are not supported"));
    }
    let (stream, file, segments) = match &request.output {
        Some(Output::Stream(stream)) => (Some(stream), None, None),
        Some(Output::File(file)) => (None, Some(file), None),
        Some(Output::Segments(segments)) => (None, None, Some(segments)),
        None => (None, None, None),
    };
    Ok(EgressRequest {
        room: &request.room_name,
        selection: None,
        layout: egress::layout(&request.layout).ok_or_else(no_layout)?,
        audio_only: request.audio_only,
        video_only: request.video_only,
        mixing: match pb::AudioMixing::try_from(request.audio_mixing) {
            Ok(pb::AudioMixing::DualChannelAgent) => AudioMixing::AgentsLeft,
            Ok(pb::AudioMixing::DualChannelAlternate) => AudioMixing::Alternate,
            Ok(pb::AudioMixing::DefaultMixing) | Err(_) => AudioMixing::Together,
        },
        encoding: match &request.options {
            Some(Options::Advanced(options)) => Encoding::Advanced(options),
            Some(Options::Preset(preset)) => Encoding::Preset(*preset),
            None => Encoding::Usual,
        },
        stream_urls: rtmp_urls(request.stream_outputs.iter().chain(stream))?,
        files: request.file_outputs.iter().chain(file).collect(),
        direct_file: None,
        segments: request.segment_outputs.iter().chain(segments).collect(),
        images: &request.image_outputs,
        webhooks: &request.webhooks,
    })
}

pub(super) fn participant(request: &pb::ParticipantEgressRequest) -> Read<'_> {
    use pb::participant_egress_request::Options;

    if request.identity.is_empty() {
        return Err(TwirpError::invalid("identity is missing"));
    }
    let identity = request.identity.as_str().into();
    Ok(EgressRequest {
        room: &request.room_name,
        selection: Some(Selection::Participant { identity, screen_share: request.screen_share }),
        layout: Layout::Single { identity: None },
        encoding: match &request.options {
            Some(Options::Advanced(options)) => Encoding::Advanced(options),
            Some(Options::Preset(preset)) => Encoding::Preset(*preset),
            None => Encoding::Usual,
        },
        stream_urls: rtmp_urls(request.stream_outputs.iter())?,
        files: request.file_outputs.iter().collect(),
        segments: request.segment_outputs.iter().collect(),
        images: &request.image_outputs,
        webhooks: &request.webhooks,
        ..EgressRequest::default()
    })
}

#[expect(deprecated, reason = "older server SDKs still name one output")]
pub(super) fn tracks(request: &pb::TrackCompositeEgressRequest) -> Read<'_> {
    use pb::track_composite_egress_request::{Options, Output};

    let audio = track_sid(&request.audio_track_id);
    let video = track_sid(&request.video_track_id);
    if audio.is_none() && video.is_none() {
        return Err(TwirpError::invalid("audio_track_id and video_track_id are both missing"));
    }
    let (stream, file, segments) = match &request.output {
        Some(Output::Stream(stream)) => (Some(stream), None, None),
        Some(Output::File(file)) => (None, Some(file), None),
        Some(Output::Segments(segments)) => (None, None, Some(segments)),
        None => (None, None, None),
    };
    Ok(EgressRequest {
        room: &request.room_name,
        layout: Layout::Single { identity: None },
        audio_only: video.is_none(),
        video_only: audio.is_none(),
        selection: Some(Selection::Tracks { audio, video }),
        encoding: match &request.options {
            Some(Options::Advanced(options)) => Encoding::Advanced(options),
            Some(Options::Preset(preset)) => Encoding::Preset(*preset),
            None => Encoding::Usual,
        },
        stream_urls: rtmp_urls(request.stream_outputs.iter().chain(stream))?,
        files: request.file_outputs.iter().chain(file).collect(),
        segments: request.segment_outputs.iter().chain(segments).collect(),
        images: &request.image_outputs,
        webhooks: &request.webhooks,
        ..EgressRequest::default()
    })
}

pub(super) fn track(request: &pb::TrackEgressRequest) -> Read<'_> {
    use pb::{direct_file_output::Output as Storage, track_egress_request::Output};

    let sid = track_sid(&request.track_id);
    let sid = sid.ok_or_else(|| TwirpError::invalid("track_id is missing"))?;
    let file = match &request.output {
        Some(Output::File(file)) => file,
        Some(Output::WebsocketUrl(_)) => {
            return Err(TwirpError::unimplemented("websocket_url is not supported; use file"));
        }
        None => return Err(TwirpError::invalid("file is missing")),
    };
    let s3 = match &file.output {
        Some(Storage::S3(s3)) => Some(s3),
        Some(_) => return Err(other_storage()),
        None => None,
    };
    Ok(EgressRequest {
        room: &request.room_name,
        selection: Some(Selection::Track(sid)),
        direct_file: Some(DirectFile { path: &file.filepath, s3 }),
        webhooks: &request.webhooks,
        ..EgressRequest::default()
    })
}

pub(super) fn other_storage() -> TwirpError {
    TwirpError::unimplemented("gcp, azure and aliOSS are not supported; use s3")
}

pub(super) fn rtmp_urls<'a>(
    outputs: impl Iterator<Item = &'a pb::StreamOutput>,
) -> Result<Vec<String>, TwirpError> {
    let mut urls = Vec::new();
    for output in outputs {
        let protocol = pb::StreamProtocol::try_from(output.protocol);
        if !matches!(protocol, Ok(pb::StreamProtocol::DefaultProtocol | pb::StreamProtocol::Rtmp)) {
            return Err(TwirpError::unimplemented("streams are sent by RTMP only"));
        }
        if !output.destinations.is_empty() {
            return Err(TwirpError::unimplemented("destinations is not supported; use urls"));
        }
        urls.extend(output.urls.iter().cloned());
    }
    Ok(urls)
}

fn track_sid(id: &str) -> Option<TrackSid> {
    (!id.is_empty()).then(|| id.into())
}
