//! Egress recording, screenshot and passthrough settings: conversion from and to the REST schema.

use std::time::Duration;

use cluster_http::Error;
use platform_http::protojson::pb;
use proto::{
    egress::{EgressSpec, File, PassthroughSource, Recording, Screenshots, VideoSpec},
    media::Source,
};
use serde_json::{Map, Value};

use super::spec::object_over;

/// Default screenshot interval.
const SCREENSHOT_INTERVAL: Duration = Duration::from_secs(10);

/// Applies the given fields to a spec. `fields` distinguishes null from absent.
pub(super) fn apply(
    spec: &mut EgressSpec,
    given: &pb::BypassSpec,
    fields: &Map<String, Value>,
) -> Result<(), Error> {
    if fields.contains_key("recording") {
        let present = spec.recording.as_ref().map(recording);
        spec.recording = object_over(fields.get("recording"), present)?.map(|given| Recording {
            audio_only: given.audio_only,
            file_for: match given.file_minutes {
                0 => Recording::default().file_for,
                minutes => Duration::from_secs(60 * u64::from(minutes)),
            },
            input_name: given.input_name,
            names: given.names,
        });
    }
    if fields.contains_key("screenshots") {
        let every = spec.screenshots.as_ref().map_or(SCREENSHOT_INTERVAL, |present| present.every);
        spec.screenshots = given.screenshots.map(|given| Screenshots {
            every: match given.every_seconds {
                0 => every,
                seconds => Duration::from_secs(seconds.into()),
            },
        });
    }
    if let Some(transcode) = given.transcode
        && transcode != spec.passthrough.is_none()
    {
        spec.passthrough = (!transcode).then(PassthroughSource::default);
    }
    let Some(passthrough) = &mut spec.passthrough else {
        return if given.source.is_some() || given.alone.is_some() {
            Err(Error::Malformed("source and alone are for streams that are not transcoded"))
        } else {
            Ok(())
        };
    };
    passthrough.alone = given.alone.unwrap_or(passthrough.alone);
    if let Some(name) = &given.source {
        passthrough.source = source(name)?;
    } else if spec.video.is_none() && is_video(passthrough.source) {
        passthrough.source = Source::Microphone;
    }
    // Sizes and rates are the sender's.
    spec.video = is_video(passthrough.source).then(VideoSpec::default);
    Ok(())
}

const fn is_video(source: Source) -> bool {
    !matches!(source, Source::Microphone | Source::ScreenShareAudio)
}

fn source(name: &str) -> Result<Source, Error> {
    let wrong = "source is none of camera, screen_share, microphone, screen_share_audio";
    Source::from_name(name).ok_or(Error::Malformed(wrong))
}

pub(super) const fn source_name(source: Source) -> &'static str {
    match source {
        Source::Unknown => Source::Camera.name(),
        known => known.name(),
    }
}

pub(super) fn recording(recording: &Recording) -> pb::BypassRecording {
    pb::BypassRecording {
        audio_only: recording.audio_only,
        file_minutes: u32::try_from(recording.file_for.as_secs() / 60).unwrap_or(u32::MAX),
        input_name: recording.input_name.clone(),
        names: recording.names.clone(),
    }
}

pub(super) fn file(file: &File) -> pb::BypassFile {
    pb::BypassFile {
        name: file.name.clone(),
        bytes: file.bytes,
        began_at: file.began_at.0,
        lasts_ms: file.duration_ms,
        location: file.location.clone(),
    }
}

pub(super) fn screenshots(thumbnails: Screenshots) -> pb::BypassScreenshots {
    let every_seconds = u32::try_from(thumbnails.every.as_secs()).unwrap_or(u32::MAX);
    pb::BypassScreenshots { every_seconds }
}
