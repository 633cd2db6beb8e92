//! `StartEgress`, whose one request stands for those of all the other starts.

use livekit_protocol as pb;
use pb::{
    audio_route::Match,
    media_source::Video,
    start_egress_request::{Encoding as Options, Source},
};
use proto::egress::{Layout, Selection};

use super::{
    Outcome, Rpc, TwirpError,
    encoding::Encoding,
    request::{self, DirectFile, EgressRequest, other_storage, rtmp_urls},
};

/// The outputs as the other requests have them, each with its storage.
#[derive(Default)]
struct Outputs {
    files: Vec<pb::EncodedFileOutput>,
    streams: Vec<pb::StreamOutput>,
    segments: Vec<pb::SegmentedFileOutput>,
    images: Vec<pb::ImageOutput>,
}

/// The audio that a media source takes.
enum Audio<'a> {
    None,
    All,
    Track(&'a str),
    Participant(&'a str),
}

impl Rpc<'_> {
    pub(super) async fn start_unified(&self, request: pb::StartEgressRequest) -> Outcome {
        let outputs = Outputs::read(&request)?;
        match &request.source {
            Some(Source::Template(source)) => {
                self.start(request::composite(&composite(&request, source, outputs))?).await
            }
            Some(Source::Web(source)) => {
                self.start_web_egress(web(&request, source, outputs)).await
            }
            Some(Source::Media(source)) => self.start(media(&request, source, &outputs)?).await,
            None => Err(TwirpError::invalid("template, web and media are all missing")),
        }
    }
}

impl Outputs {
    fn read(request: &pb::StartEgressRequest) -> Result<Self, TwirpError> {
        use pb::{output::Config, storage_config::Provider};

        if request.outputs.is_empty() {
            return Err(TwirpError::invalid("outputs are missing"));
        }
        let mut outputs = Self::default();
        for output in &request.outputs {
            let mut storages = output.storage.iter().chain(&request.storage);
            let s3 = match storages.find_map(|storage| storage.provider.as_ref()) {
                Some(Provider::S3(s3)) => Some(s3.clone()),
                Some(_) => return Err(other_storage()),
                None => None,
            };
            match output.config.clone() {
                Some(Config::File(file)) => outputs.files.push(pb::EncodedFileOutput {
                    file_type: file.file_type,
                    filepath: file.filepath,
                    disable_manifest: file.disable_manifest,
                    output: s3.map(pb::encoded_file_output::Output::S3),
                }),
                Some(Config::Stream(stream)) => outputs.streams.push(stream),
                Some(Config::Segments(mut segments)) => {
                    let s3 = s3.map(pb::segmented_file_output::Output::S3);
                    segments.output = segments.output.or(s3);
                    outputs.segments.push(segments);
                }
                Some(Config::Images(mut images)) => {
                    let s3 = s3.map(pb::image_output::Output::S3);
                    images.output = images.output.or(s3);
                    outputs.images.push(images);
                }
                None => return Err(TwirpError::invalid("outputs: one of them has no kind")),
            }
        }
        Ok(outputs)
    }
}

fn composite(
    request: &pb::StartEgressRequest,
    source: &pb::TemplateSource,
    outputs: Outputs,
) -> pb::RoomCompositeEgressRequest {
    use pb::room_composite_egress_request::Options as Composite;

    pb::RoomCompositeEgressRequest {
        room_name: request.room_name.clone(),
        layout: source.layout.clone(),
        audio_only: source.audio_only,
        video_only: source.video_only,
        custom_base_url: source.custom_base_url.clone(),
        options: request.encoding.map(|options| match options {
            Options::Preset(preset) => Composite::Preset(preset),
            Options::Advanced(advanced) => Composite::Advanced(advanced),
        }),
        file_outputs: outputs.files,
        stream_outputs: outputs.streams,
        segment_outputs: outputs.segments,
        image_outputs: outputs.images,
        webhooks: request.webhooks.clone(),
        ..pb::RoomCompositeEgressRequest::default()
    }
}

fn web(
    request: &pb::StartEgressRequest,
    source: &pb::WebSource,
    outputs: Outputs,
) -> pb::WebEgressRequest {
    use pb::web_egress_request::Options as Web;

    pb::WebEgressRequest {
        url: source.url.clone(),
        audio_only: source.audio_only,
        video_only: source.video_only,
        await_start_signal: source.await_start_signal,
        options: request.encoding.map(|options| match options {
            Options::Preset(preset) => Web::Preset(preset),
            Options::Advanced(advanced) => Web::Advanced(advanced),
        }),
        file_outputs: outputs.files,
        stream_outputs: outputs.streams,
        segment_outputs: outputs.segments,
        image_outputs: outputs.images,
        webhooks: request.webhooks.clone(),
        ..pb::WebEgressRequest::default()
    }
}

fn media<'a>(
    request: &'a pb::StartEgressRequest,
    source: &pb::MediaSource,
    outputs: &'a Outputs,
) -> Result<EgressRequest<'a>, TwirpError> {
    let audio = audio(source.audio.as_ref())?;
    let read = EgressRequest {
        room: &request.room_name,
        selection: selection(&audio, source.video.as_ref())?,
        layout: Layout::Single { identity: None },
        audio_only: source.video.is_none(),
        video_only: matches!(audio, Audio::None),
        encoding: match &request.encoding {
            Some(Options::Advanced(options)) => Encoding::Advanced(options),
            Some(Options::Preset(preset)) => Encoding::Preset(*preset),
            None => Encoding::Usual,
        },
        stream_urls: rtmp_urls(outputs.streams.iter())?,
        files: outputs.files.iter().collect(),
        segments: outputs.segments.iter().collect(),
        images: &outputs.images,
        webhooks: &request.webhooks,
        ..EgressRequest::default()
    };
    let passthrough = Options::Preset(pb::EncodingOptionsPreset::Passthrough.into());
    if request.encoding == Some(passthrough) {
        unchanged(read, request.outputs.len())
    } else {
        Ok(read)
    }
}

fn audio(config: Option<&pb::AudioConfig>) -> Result<Audio<'_>, TwirpError> {
    let Some(config) = config else { return Ok(Audio::None) };
    let both = i32::from(pb::AudioChannel::Both);
    match (config.capture_all, config.routes.as_slice()) {
        (false, []) => Ok(Audio::None),
        (true, []) => Ok(Audio::All),
        (false, [route]) if route.channel == both => match &route.r#match {
            Some(Match::TrackId(track)) => Ok(Audio::Track(track)),
            Some(Match::ParticipantIdentity(identity)) => Ok(Audio::Participant(identity)),
            Some(Match::ParticipantKind(_)) | None => Err(other_routes()),
        },
        _ => Err(other_routes()),
    }
}

/// What is taken of the room; `None`: all of it.
fn selection(audio: &Audio<'_>, video: Option<&Video>) -> Result<Option<Selection>, TwirpError> {
    let participant =
        |identity: &str| Selection::Participant { identity: identity.into(), screen_share: false };
    let tracks = |audio: Option<&str>, video: Option<&str>| Selection::Tracks {
        audio: audio.map(Into::into),
        video: video.map(Into::into),
    };
    Ok(Some(match (audio, video) {
        (Audio::None, None) => return Err(TwirpError::invalid("media has no audio and no video")),
        (_, Some(Video::ParticipantVideo(video))) if video.prefer_screen_share => {
            let msg = "prefer_screen_share is not supported; name the screen's video_track_id";
            return Err(TwirpError::unimplemented(msg));
        }
        (Audio::All, None) => return Ok(None),
        (Audio::Track(audio), None) => tracks(Some(audio), None),
        (Audio::Track(audio), Some(Video::VideoTrackId(video))) => tracks(Some(audio), Some(video)),
        (Audio::None, Some(Video::VideoTrackId(video))) => tracks(None, Some(video)),
        (Audio::Participant(identity), None) => participant(identity),
        (Audio::None, Some(Video::ParticipantVideo(video))) => participant(&video.identity),
        (Audio::Participant(identity), Some(Video::ParticipantVideo(video)))
            if *identity == video.identity =>
        {
            participant(identity)
        }
        _ => {
            let msg = "media: with video, the audio is that of the same participant, or both are \
                       named by their tracks";
            return Err(TwirpError::unimplemented(msg));
        }
    }))
}

/// The request for a track as it is sent, of one with so many outputs.
fn unchanged(request: EgressRequest<'_>, outputs: usize) -> Result<EgressRequest<'_>, TwirpError> {
    let msg = "PASSTHROUGH takes one track, and one file without a file_type";
    let Some(
        Selection::Tracks { audio: Some(track), video: None }
        | Selection::Tracks { audio: None, video: Some(track) },
    ) = request.selection
    else {
        return Err(TwirpError::invalid(msg));
    };
    let is_untyped = |file: &&pb::EncodedFileOutput| {
        file.file_type == i32::from(pb::EncodedFileType::DefaultFiletype)
    };
    let file = request.files.first().copied().filter(is_untyped).filter(|_| outputs == 1);
    let file = file.ok_or_else(|| TwirpError::invalid(msg))?;
    let s3 = match &file.output {
        Some(pb::encoded_file_output::Output::S3(s3)) => Some(s3),
        _ => None,
    };
    Ok(EgressRequest {
        room: request.room,
        selection: Some(Selection::Track(track)),
        direct_file: Some(DirectFile { path: &file.filepath, s3 }),
        webhooks: request.webhooks,
        ..EgressRequest::default()
    })
}

fn other_routes() -> TwirpError {
    TwirpError::unimplemented(
        "audio takes capture_all, or one route by track_id or participant_identity to both \
         channels; StartRoomCompositeEgress has audio_mixing for two channels",
    )
}
