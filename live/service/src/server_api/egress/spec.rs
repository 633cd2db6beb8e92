//! From a request to the spec of its egress.
//!
//! A room composite to RTMP and to a plain MP4 file is never refused for an option that has no
//! effect on it. Every other request gets all that it asks for, or is refused.

use std::time::Duration;

use cluster_http::Error;
use proto::egress::{
    AudioCoding, Container, EgressSpec, PassthroughSource, Recording, Screenshots, Target,
};

use super::{TwirpError, file, request::EgressRequest};
use crate::routes::LiveApi;

/// What the pieces of an export are called among the recordings.
const PIECE_NAMES: &str = "{taskId}-{startTime}";
/// The mixer's key frames are at most so many seconds apart.
const KEYFRAME_S_MAX: u64 = 5;
/// The seconds between images unless the request says, as in LiveKit.
const IMAGE_S: u32 = 10;

/// Reads the requests of one caller.
pub(super) struct SpecReader<'a> {
    pub(super) state: &'a LiveApi,
    pub(super) api_key: &'a str,
    /// Whether a back end wrote the request. The host of a room chooses no paths and no receivers.
    pub(super) is_back_end: bool,
}

impl SpecReader<'_> {
    pub(super) async fn read(&self, request: &EgressRequest<'_>) -> Result<EgressSpec, TwirpError> {
        let is_plain = request.selection.is_none()
            && request.segments.is_empty()
            && request.images.is_empty()
            && !request.video_only;
        match file::recording(&request.files, request.room) {
            Ok(recording) if is_plain => match self.read_mp3(request).await {
                Some(spec) => Ok(spec),
                None => self.read_plain(request, recording).await,
            },
            _ => self.read_with_exports(request).await,
        }
    }

    /// The spec of a file that only its name or its codec asks to be MP3. `None`: that cannot be
    /// made, and the request is still good for a plain file.
    async fn read_mp3(&self, request: &EgressRequest<'_>) -> Option<EgressSpec> {
        let is_named = request.files.first().is_some_and(|file| file.filepath.ends_with(".mp3"));
        if !(is_named || request.encoding.is_mp3()) {
            return None;
        }
        let spec = self.read_with_exports(request).await.ok()?;
        let is_mp3 = spec.exports.file.as_ref()?.container == Container::Mp3;
        is_mp3.then_some(spec)
    }

    async fn read_plain(
        &self,
        request: &EgressRequest<'_>,
        recording: Option<Recording>,
    ) -> Result<EgressSpec, TwirpError> {
        let mut spec = EgressSpec { recording, ..common(request)? };
        match self.webhooks(request.webhooks).await {
            Ok(webhooks) => spec.webhooks = webhooks,
            Err(error) => tracing::warn!(room = request.room, %error, "an egress has no webhooks"),
        }
        Ok(spec)
    }

    /// As [`Self::read`], with every file as an export.
    pub(super) async fn read_with_exports(
        &self,
        request: &EgressRequest<'_>,
    ) -> Result<EgressSpec, TwirpError> {
        if request.audio_only && request.video_only {
            return Err(TwirpError::invalid("audio_only and video_only exclude each other"));
        }
        let mut spec = common(request)?;
        *spec.exports = self.exports(request)?;
        if !spec.exports.is_empty() && !self.is_back_end {
            return Err(Error::GrantMissing("roomRecord for all rooms").into());
        }

        spec.audio_coding = audio_coding(request, &spec)?;
        spec.webhooks = self.webhooks(request.webhooks).await?;
        spec.passthrough = request.direct_file.is_some().then(PassthroughSource::default);
        let pieces = || Recording { names: PIECE_NAMES.to_owned(), ..Recording::default() };
        spec.recording = spec.exports.needs_recording().then(pieces);
        fit_keyframes(request, &mut spec);
        fit_images(request, &mut spec)?;
        Ok(spec)
    }
}

fn common(request: &EgressRequest<'_>) -> Result<EgressSpec, TwirpError> {
    let (video, audio_bitrate) = request.encoding.rates()?;
    let mut spec = EgressSpec {
        layout: request.layout.clone(),
        video: (!request.audio_only).then_some(video),
        targets: request.stream_urls.iter().map(|url| Target { url: url.clone() }).collect(),
        audio_mixing: request.mixing,
        selection: request.selection.clone(),
        ..EgressSpec::default()
    };
    spec.audio.bitrate = audio_bitrate.unwrap_or(spec.audio.bitrate);
    Ok(spec)
}

/// The one audio codec that all outputs take.
fn audio_coding(request: &EgressRequest<'_>, spec: &EgressSpec) -> Result<AudioCoding, TwirpError> {
    let wanted = request.encoding.audio_coding()?;
    let container = spec.exports.file.as_ref().map(|file| file.container);
    let is_ogg = container == Some(Container::Ogg);
    if is_ogg && !request.audio_only {
        return Err(TwirpError::invalid(
            "an OGG file holds no video; ask for MP4, a room composite with audio_only, \
             or an egress of the audio track",
        ));
    }
    let needs_aac = !spec.targets.is_empty() || spec.exports.segments.is_some();
    let is_mp3 = container == Some(Container::Mp3);
    if is_mp3 && (!request.audio_only || wanted.is_some()) {
        let msg = "file_type: an MP3 file holds no video, and no other audio_codec";
        return Err(TwirpError::invalid(msg));
    }
    if request.encoding.is_mp3() && (!is_mp3 || needs_aac) {
        return Err(TwirpError::invalid("audio_codec: AC_MP3 is only for an MP3 file alone"));
    }
    match (wanted, is_ogg) {
        _ if request.video_only => Ok(AudioCoding::Omitted),
        (Some(AudioCoding::Aac), true) => {
            Err(TwirpError::invalid("audio_codec: an OGG file holds OPUS"))
        }
        (Some(AudioCoding::Opus), _) | (_, true) if needs_aac => Err(TwirpError::invalid(
            "streams and segments need AAC; start another egress for OGG or OPUS",
        )),
        (Some(AudioCoding::Opus), _) | (_, true) => Ok(AudioCoding::Opus),
        (_, false) => Ok(AudioCoding::Aac),
    }
}

/// Puts a key frame where each segment is to end, unless the request places them itself.
fn fit_keyframes(request: &EgressRequest<'_>, spec: &mut EgressSpec) {
    if let (Some(video), Some(segments)) = (&mut spec.video, &spec.exports.segments)
        && !request.encoding.has_keyframe_interval()
    {
        let seconds = segments.duration.as_secs();
        let divisor = (1..=KEYFRAME_S_MAX).rfind(|every| seconds.is_multiple_of(*every));
        video.keyframe_every = Duration::from_secs(divisor.unwrap_or(1));
    }
}

/// Has the mixer take the images. They are its frames, so they have the size of the video.
fn fit_images(request: &EgressRequest<'_>, spec: &mut EgressSpec) -> Result<(), TwirpError> {
    let Some(images) = request.images.first() else { return Ok(()) };
    let seconds = if images.capture_interval == 0 { IMAGE_S } else { images.capture_interval };
    let every = Duration::from_secs(seconds.into());
    spec.screenshots = Some(Screenshots { every });

    let is_only_output = spec.recording.is_none() && spec.targets.is_empty();
    let video = spec.video.as_mut();
    let video = video.ok_or_else(|| TwirpError::invalid("image_outputs need video"))?;
    for (side, wanted) in [(&mut video.width, images.width), (&mut video.height, images.height)] {
        if wanted == 0 || wanted == i32::from(*side) {
            continue;
        }
        if !is_only_output {
            let msg =
                "image_outputs: beside other outputs, width and height are those of the video";
            return Err(TwirpError::unimplemented(msg));
        }
        // The state machine refuses a size that is out of range.
        *side = u16::try_from(wanted).unwrap_or(0);
    }
    Ok(())
}
