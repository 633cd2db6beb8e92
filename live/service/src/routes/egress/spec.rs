//! Egress spec: conversion from and to the REST schema.

use std::time::Duration;

use cluster_http::Error;
use platform_http::protojson::{message::parse_over, pb};
use proto::{
    egress::{
        AudioSpec, Colour, Egress, EgressSpec, EgressState, Encoder, EndReason, Fit, Layout, Push,
        PushState, Region, Target, VideoSpec,
    },
    error::ErrorCode,
    media::Source,
    unit::Bitrate,
};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use state_streams::stream_sessions::Video;

use super::{images, recording};
use crate::{
    routes::api::egress::PlaybackUrls,
    stream_api::{Pull, PullState},
};

/// Targets that do not answer are tried again this often.
const RETRY_EVERY: Duration = Duration::from_secs(30);
/// The sides that a mix can have, in pixels.
const SIDE_MIN: u16 = 64;
const SIDE_MAX: u32 = 1_920;

/// The defaults of a new egress. One that joins a show has the size of its picture, or the viewers
/// of an upright show would get a wide one.
pub(super) fn defaults(given: &pb::BypassSpec, show: Option<&Video>) -> EgressSpec {
    let mut video = VideoSpec::default();
    if let Some(&Video { width, height, .. }) = show {
        let longer = width.max(height).max(SIDE_MAX);
        let fitted = |side| u64::from(side) * u64::from(SIDE_MAX) / u64::from(longer);
        [video.width, video.height] =
            [width, height].map(|side| u16::try_from(fitted(side) & !1).unwrap_or(0).max(SIDE_MIN));
    }
    let video = (!given.audio_only.unwrap_or_default()).then_some(video);
    EgressSpec { video, ..EgressSpec::default() }
}

/// Applies the given fields to a spec. `fields` distinguishes an empty list from an absent one.
pub(super) fn apply(
    spec: &mut EgressSpec,
    given: &pb::BypassSpec,
    fields: &Map<String, Value>,
) -> Result<(), Error> {
    if given.layout.is_some() || given.identity.is_some() || fields.contains_key("boxes") {
        spec.layout = layout(&spec.layout, given)?;
    }
    if let Some(audio_only) = given.audio_only
        && audio_only != spec.video.is_none()
    {
        spec.video = (!audio_only).then(VideoSpec::default);
    }
    if let (Some(video), Some(given)) = (&mut spec.video, &given.video) {
        *video = changed_video(*video, given)?;
    }
    if let Some(given) = &given.audio {
        spec.audio = changed_audio(spec.audio, given)?;
    }
    if let Some(text) = &given.background {
        spec.canvas.background = colour(text)?;
    }
    spec.canvas.names = given.names.unwrap_or(spec.canvas.names);
    if let Some(watermark) = &given.watermark {
        spec.canvas.watermark.clone_from(watermark);
    }
    images::apply(&mut spec.canvas, given, fields)?;
    if fields.contains_key("targets") {
        spec.targets = given.targets.iter().map(|url| Target { url: url.clone() }).collect();
    }
    recording::apply(spec, given, fields)
}

/// The object in a field of a request, as a change of `present`. `None` if the field is null.
pub(super) fn object_over<T: pb::Json + DeserializeOwned + Default>(
    field: Option<&Value>,
    present: Option<T>,
) -> Result<Option<T>, Error> {
    let given = field.and_then(Value::as_object).cloned();
    given.map(|given| parse_over(&present.unwrap_or_default(), given)).transpose()
}

fn layout(before: &Layout, given: &pb::BypassSpec) -> Result<Layout, Error> {
    let name = given.layout.as_deref().unwrap_or_else(|| match before {
        _ if !given.boxes.is_empty() => "custom",
        _ if given.identity.is_some() => "single",
        before => layout_name(before),
    });
    let who = given.identity.as_deref().filter(|who| !who.is_empty()).map(Into::into);
    Ok(match name {
        "grid" => Layout::Grid,
        "speaker" => Layout::Speaker,
        "screen" => Layout::Screen,
        "single" if given.identity.is_none() && name == layout_name(before) => before.clone(),
        "single" => Layout::Single { identity: who },
        "custom" if given.boxes.is_empty() && name == layout_name(before) => before.clone(),
        "custom" => Layout::Custom(given.boxes.iter().map(region).collect::<Result<_, _>>()?),
        _ => {
            return Err(Error::Malformed(
                "layout is none of grid, speaker, screen, single, custom",
            ));
        }
    })
}

const fn layout_name(layout: &Layout) -> &'static str {
    match layout {
        Layout::Grid => "grid",
        Layout::Speaker => "speaker",
        Layout::Screen => "screen",
        Layout::Single { .. } => "single",
        Layout::Custom(_) => "custom",
    }
}

/// A number that does not fit its field is out of range whatever the range is.
pub(super) fn small<T: TryFrom<u32>>(number: u32, or: T) -> Result<T, Error> {
    match number {
        0 => Ok(or),
        number => T::try_from(number).map_err(|_| Error::Malformed("a number is out of range")),
    }
}

fn region(given: &pb::BypassBox) -> Result<Region, Error> {
    Ok(Region {
        x: small(given.x, 0)?,
        y: small(given.y, 0)?,
        width: small(given.width, 0)?,
        height: small(given.height, 0)?,
        z: small(given.z, 0)?,
        fit: match given.fit.as_str() {
            "" | "cover" => Fit::Cover,
            "contain" => Fit::Contain,
            _ => return Err(Error::Malformed("fit is neither cover nor contain")),
        },
        identity: (!given.identity.is_empty()).then(|| given.identity.as_str().into()),
        source: match given.source.as_str() {
            "" => Source::Unknown,
            "camera" => Source::Camera,
            "screen_share" => Source::ScreenShare,
            _ => return Err(Error::Malformed("source is neither camera nor screen_share")),
        },
    })
}

fn changed_video(video: VideoSpec, given: &pb::BypassVideo) -> Result<VideoSpec, Error> {
    Ok(VideoSpec {
        width: small(given.width, video.width)?,
        height: small(given.height, video.height)?,
        fps: small(given.fps, video.fps)?,
        bitrate: rate(given.kbps, video.bitrate),
        keyframe_every: match given.keyframe_seconds {
            0 => video.keyframe_every,
            seconds => Duration::from_secs(seconds.into()),
        },
        encoder: match given.encoder.as_str() {
            "" => video.encoder,
            "x264" => Encoder::X264,
            "openh264" => Encoder::OpenH264,
            _ => return Err(Error::Malformed("encoder is neither x264 nor openh264")),
        },
    })
}

fn changed_audio(audio: AudioSpec, given: &pb::BypassAudio) -> Result<AudioSpec, Error> {
    let channels = small(given.channels, audio.channels)?;
    Ok(AudioSpec { bitrate: rate(given.kbps, audio.bitrate), channels })
}

fn rate(kbps: u32, or: Bitrate) -> Bitrate {
    if kbps == 0 { or } else { Bitrate::from_kbps(kbps.into()) }
}

/// `#rrggbb`.
fn colour(text: &str) -> Result<Colour, Error> {
    let digits = text
        .strip_prefix('#')
        .filter(|digits| digits.len() == 6 && digits.bytes().all(|byte| byte.is_ascii_hexdigit()));
    let number = digits.and_then(|digits| u32::from_str_radix(digits, 16).ok());
    let bytes = number.map(u32::to_be_bytes);
    let [_, red, green, blue] = bytes.ok_or(Error::Malformed("background is not like #102030"))?;
    Ok(Colour { red, green, blue })
}

/// An egress as its callers see it. Keys of targets stay secret.
pub(super) fn to_wire(egress: &Egress, playback: PlaybackUrls) -> pb::Bypass {
    pb::Bypass {
        id: egress.id.to_string(),
        room: egress.room.to_string(),
        stream: egress.stream.to_string(),
        state: match egress.state {
            EgressState::Starting => "starting",
            EgressState::Live => "live",
            EgressState::Interrupted => "interrupted",
            EgressState::Ended(_) => "ended",
        }
        .to_owned(),
        reason: match egress.state {
            EgressState::Ended(EndReason::Stopped) => "stopped",
            EgressState::Ended(EndReason::RoomClosed) => "room_closed",
            EgressState::Ended(EndReason::SourceGone) => "source_gone",
            EgressState::Ended(
                EndReason::Failed | EndReason::NotExported(_) | EndReason::NotStarted,
            ) => "failed",
            EgressState::Starting | EgressState::Live | EgressState::Interrupted => "",
        }
        .to_owned(),
        version: egress.version,
        playback: Some(self::playback(playback)),
        spec: Some(pb::BypassSpec { on_air: Some(egress.is_broadcast()), ..spec(&egress.spec) }),
        targets: egress.spec.targets.iter().zip(&egress.pushes).map(target).collect(),
        created_at: egress.created_at.0,
        node: egress.holder.map(|holder| holder.node.0.into()),
        files: egress.outputs.finished_files().map(recording::file).collect(),
        recording_gaps: egress.recording_gaps(),
        missing_images: egress.missing.clone(),
    }
}

pub(super) fn playback(playback: PlaybackUrls) -> pb::BypassPlayback {
    let PlaybackUrls { rtmp, flv, hls, whep } = playback;
    pb::BypassPlayback { rtmp, flv, hls, whep }
}

/// An egress as an entry of the stream list.
pub(super) fn live(egress: &Egress) -> pb::LiveStream {
    pb::LiveStream {
        stream: egress.stream.to_string(),
        live: egress.state == EgressState::Live,
        room: egress.room.to_string(),
        bypass: egress.id.to_string(),
        node: egress.holder.map(|holder| holder.node.0.into()),
        ..pb::LiveStream::default()
    }
}

/// A pull's status in wire form.
pub(super) fn pull(pull: Pull) -> pb::LivePull {
    let (state, fault) = match pull.state {
        PullState::Connecting => ("connecting", String::new()),
        PullState::Live => ("live", String::new()),
        PullState::Failed { reason } => ("failed", reason),
    };
    pb::LivePull { source: pull.source, state: state.to_owned(), fault }
}

fn spec(spec: &EgressSpec) -> pb::BypassSpec {
    let (identity, boxes) = match &spec.layout {
        Layout::Single { identity } => (identity.as_ref().map(ToString::to_string), Vec::new()),
        Layout::Custom(regions) => (None, regions.iter().map(box_of).collect()),
        Layout::Grid | Layout::Speaker | Layout::Screen => (None, Vec::new()),
    };
    let Colour { red, green, blue } = spec.canvas.background;
    pb::BypassSpec {
        stream: None,
        on_air: None,
        layout: Some(layout_name(&spec.layout).to_owned()),
        identity,
        boxes,
        audio_only: Some(spec.video.is_none()),
        video: spec.video.map(|video| pb::BypassVideo {
            width: video.width.into(),
            height: video.height.into(),
            fps: video.fps.into(),
            kbps: kbps(video.bitrate),
            keyframe_seconds: u32::try_from(video.keyframe_every.as_secs()).unwrap_or(u32::MAX),
            encoder: match video.encoder {
                Encoder::X264 => "x264",
                Encoder::OpenH264 => "openh264",
            }
            .to_owned(),
        }),
        audio: Some(pb::BypassAudio {
            kbps: kbps(spec.audio.bitrate),
            channels: spec.audio.channels.into(),
        }),
        background: Some(format!("#{red:02x}{green:02x}{blue:02x}")),
        names: Some(spec.canvas.names),
        watermark: Some(spec.canvas.watermark.clone()),
        targets: Vec::new(),
        recording: spec.recording.as_ref().map(recording::recording),
        screenshots: spec.screenshots.map(recording::screenshots),
        transcode: Some(spec.passthrough.is_none()),
        source: spec
            .passthrough
            .map(|passthrough| recording::source_name(passthrough.source).to_owned()),
        alone: spec.passthrough.map(|passthrough| passthrough.alone),
        background_image: spec.canvas.backdrop.clone(),
        logo: spec.canvas.logo.as_ref().map(images::to_wire),
    }
}

fn kbps(rate: Bitrate) -> u32 {
    u32::try_from(rate.as_bps() / 1_000).unwrap_or(u32::MAX)
}

fn box_of(region: &Region) -> pb::BypassBox {
    pb::BypassBox {
        x: region.x.into(),
        y: region.y.into(),
        width: region.width.into(),
        height: region.height.into(),
        z: region.z.into(),
        fit: match region.fit {
            Fit::Cover => "cover",
            Fit::Contain => "contain",
        }
        .to_owned(),
        identity: region.identity.as_ref().map(ToString::to_string).unwrap_or_default(),
        source: match region.source {
            Source::Camera => "camera",
            Source::ScreenShare => "screen_share",
            Source::Unknown | Source::Microphone | Source::ScreenShareAudio => "",
        }
        .to_owned(),
    }
}

fn target((target, push): (&Target, &Push)) -> pb::BypassTarget {
    let (state, fault) = match push.state {
        PushState::Connecting => ("connecting", None),
        PushState::Live => ("live", None),
        PushState::Broken => ("broken", None),
        PushState::TimedOut => ("timed_out", Some(ErrorCode::PushTimedOut)),
    };
    let fault = fault.map(|code| pb::BypassFault {
        code: code.number().into(),
        name: code.name().to_owned(),
        known_as: code.known_as(),
        retry_every_ms: u32::try_from(RETRY_EVERY.as_millis()).unwrap_or(u32::MAX),
    });
    pb::BypassTarget { url: target.masked(), state: state.to_owned(), since: push.since.0, fault }
}
