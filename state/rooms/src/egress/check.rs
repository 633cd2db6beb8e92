//! Egress spec validation.

use core::{ops::RangeInclusive, time::Duration};

use proto::{
    egress::{
        AudioCoding, AudioSpec, EgressSpec, Layout, Logo, Recording, Region, Reject, Screenshots,
        Target, VideoSpec,
        export::is_path,
        layout::REGIONS_MAX,
        recording::is_pattern,
        reject::Fault,
        spec::{TARGETS_MAX, WEBHOOKS_MAX, is_plain_name},
    },
    id::StreamName,
    room::model::NAME_BYTES_MAX,
    unit::Bitrate,
};

/// The whole canvas, in hundredths of a percent.
const WHOLE: u32 = 10_000;
/// Longest watermark, in bytes.
const WATERMARK_BYTES_MAX: usize = 128;
/// Longest name of a recording's input, in bytes.
const INPUT_NAME_BYTES_MAX: usize = 128;
/// How long a file of a recording may last.
const FILE_FOR: RangeInclusive<Duration> = Duration::from_mins(1)..=Duration::from_hours(24);
/// How far screenshots may be apart.
const THUMBNAIL_INTERVAL: RangeInclusive<Duration> =
    Duration::from_secs(1)..=Duration::from_hours(1);

fn hold(holds: bool, fault: Fault) -> Result<(), Reject> {
    if holds { Ok(()) } else { Err(Reject::SpecInvalid(fault)) }
}

/// Checks an id, an account or an identity.
pub(super) fn id(text: &str) -> Result<(), Reject> {
    hold((1..=NAME_BYTES_MAX).contains(&text.len()), Fault::Id)
}

/// Checks the name of a stream.
pub(super) fn stream(name: &StreamName) -> Result<(), Reject> {
    hold(is_plain_name(name.as_str()), Fault::StreamName)
}

/// Validates an egress spec.
pub(super) fn spec(spec: &EgressSpec) -> Result<(), Reject> {
    let EgressSpec {
        layout: arrangement,
        video: video_spec,
        audio: audio_part,
        canvas,
        targets,
        ..
    } = spec;
    layout(arrangement)?;
    video_spec.as_ref().map_or(Ok(()), video)?;
    audio(audio_part)?;
    hold(canvas.watermark.len() <= WATERMARK_BYTES_MAX, Fault::Watermark)?;
    let is_percent = |number: u8| (1..=100).contains(&number);
    let is_logo = |logo: &Logo| is_percent(logo.width_percent) && is_percent(logo.opacity_percent);
    let are_named = canvas.images().all(is_plain_name);
    hold(are_named && canvas.logo.as_ref().is_none_or(is_logo), Fault::Image)?;
    let is_once = |(index, one): (usize, &Target)| {
        targets.iter().position(|other| other == one) == Some(index)
    };
    let are_good = targets.iter().all(Target::is_valid) && targets.iter().enumerate().all(is_once);
    hold(targets.len() <= TARGETS_MAX && are_good, Fault::Targets)?;
    spec.recording.as_ref().map_or(Ok(()), recording)?;
    let is_often = |thumbnails: Screenshots| THUMBNAIL_INTERVAL.contains(&thumbnails.every);
    let has_video = video_spec.is_some() && spec.passthrough.is_none();
    hold(spec.screenshots.is_none_or(|s| is_often(s) && has_video), Fault::Screenshots)?;
    hold(spec.exports.paths().all(|path| is_path(path)), Fault::Path)?;
    hold(!spec.exports.needs_recording() || spec.recording.is_some(), Fault::Recording)?;
    hold(spec.audio_coding != AudioCoding::Opus || targets.is_empty(), Fault::OpusPushed)?;
    hold(spec.webhooks.len() <= WEBHOOKS_MAX, Fault::Webhooks)?;
    let is_one = matches!(arrangement, Layout::Single { identity: Some(_) });
    hold(spec.passthrough.is_none() || is_one, Fault::Passthrough)
}

/// Whether a change leaves alone what is fixed while an egress runs.
pub(super) fn keeps_fixed(before: &EgressSpec, after: &EgressSpec) -> bool {
    let media = |spec: &EgressSpec| {
        (spec.video.is_some(), spec.audio, spec.passthrough, spec.audio_coding, spec.audio_mixing)
    };
    // Exports are made of these.
    let keeps_inputs = before.exports.is_empty()
        || (before.recording == after.recording && before.screenshots == after.screenshots);
    media(before) == media(after)
        && before.selection == after.selection
        && before.exports == after.exports
        && before.webhooks == after.webhooks
        && before.joins_show == after.joins_show
        && keeps_inputs
}

fn recording(recording: &Recording) -> Result<(), Reject> {
    let Recording { audio_only: _, file_for, input_name, names } = recording;
    let fits = FILE_FOR.contains(file_for) && input_name.len() <= INPUT_NAME_BYTES_MAX;
    hold(fits && (names.is_empty() || is_pattern(names)), Fault::Recording)
}

fn layout(layout: &Layout) -> Result<(), Reject> {
    match layout {
        Layout::Grid | Layout::Speaker | Layout::Screen | Layout::Single { identity: None } => {
            Ok(())
        }
        Layout::Single { identity: Some(who) } => id(who.as_str()),
        Layout::Custom(boxes) => {
            let fits = (1..=REGIONS_MAX).contains(&boxes.len()) && boxes.iter().all(is_within);
            hold(fits, Fault::Boxes)?;
            boxes
                .iter()
                .filter_map(|one| one.identity.as_ref())
                .try_for_each(|who| id(who.as_str()))
        }
    }
}

fn is_within(region: &Region) -> bool {
    let fits = |from: u16, size: u16| size > 0 && u32::from(from) + u32::from(size) <= WHOLE;
    fits(region.x, region.width) && fits(region.y, region.height)
}

fn video(video: &VideoSpec) -> Result<(), Reject> {
    let is_side = |pixels: u16| (64..=1920).contains(&pixels) && pixels.is_multiple_of(2);
    hold(is_side(video.width) && is_side(video.height), Fault::Size)?;
    hold((1..=60).contains(&video.fps), Fault::FrameRate)?;
    let rates = Bitrate::from_kbps(100)..=Bitrate::from_kbps(10_000);
    hold(rates.contains(&video.bitrate), Fault::VideoRate)?;
    let every = Duration::from_secs(1)..=Duration::from_secs(5);
    hold(every.contains(&video.keyframe_every), Fault::Keyframes)
}

fn audio(audio: &AudioSpec) -> Result<(), Reject> {
    let rates = Bitrate::from_kbps(32)..=Bitrate::from_kbps(320);
    hold(rates.contains(&audio.bitrate) && (1..=2).contains(&audio.channels), Fault::Audio)
}
