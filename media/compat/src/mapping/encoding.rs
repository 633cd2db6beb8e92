//! The parameters of transcoding and of adaptive streaming.

use serde_json::{Value, json};

use super::{SWITCH, overlays::SUBTITLES, whole};
use crate::{
    Failure,
    table::{
        Form::{self, Count, Flag, Names, Rounded, Text},
        Reader, Table, Writer, at, field, fixed, get, group, ignored, joint, list, remove,
        request_only, set, unsupported, value,
    },
};

/// What a distance in frames is divided by where the frame rate follows the input.
const USUAL_FRAME_RATE: f64 = 25.0;

pub(super) const ORIENTATION: Form = Names(&[("open", "true"), ("close", "false")]);
pub(super) const FIT: Form =
    Names(&[("black", "black"), ("white", "white"), ("gauss", "blur"), ("stretch", "stretch")]);

const CONTAINER: Form = Names(&[
    ("mp4", "mp4"),
    ("hls", "hls"),
    ("flv", "flv"),
    ("ts", "ts"),
    ("mov", "mov"),
    ("mkv", "mkv"),
    ("webm", "webm"),
    ("mp3", "mp3"),
    ("m4a", "m4a"),
    ("ogg", "ogg"),
    ("flac", "flac"),
    ("wav", "wav"),
]);
const VIDEO_CODEC: Form = Names(&[
    ("h264", "h264"),
    ("h265", "hevc"),
    ("av1", "av1"),
    ("vp9", "vp9"),
    ("copy", "copy"),
    ("libx264", "h264"),
    ("libx265", "hevc"),
]);
const AUDIO_CODEC: Form = Names(&[
    ("aac", "aac"),
    ("mp3", "mp3"),
    ("opus", "opus"),
    ("vorbis", "vorbis"),
    ("flac", "flac"),
    ("ac3", "ac3"),
    ("pcm16", "pcm"),
    ("copy", "copy"),
    ("libfdk_aac", "aac"),
    ("libmp3lame", "mp3"),
]);

const VIDEO: Table = &[
    value("Codec", "video.codec", VIDEO_CODEC),
    value("Bitrate", "video.bitrateKbps", Count),
    value("ResolutionAdaptive", "video.followOrientation", ORIENTATION).or("open"),
    value("Width", "video.width", Count),
    value("Height", "video.height", Count),
    value("FillType", "video.fit", FIT),
    value("Vcrf", "video.quality", Count),
    value("HlsTime", "segmentDuration", Rounded),
    joint("Fps FpsDenominator Gop GopUnit", read_timing, write_timing),
    request_only("", |_, _, own| {
        let encoded = "width height frameRate bitrateKbps quality keyFrameInterval";
        if let Some(video) = own.get_mut("video").filter(|video| at(video, "codec") == "copy") {
            clear(video, encoded);
        }
        Ok(())
    }),
    fixed("Mode", "VBR VCRF"),
    fixed("VideoProfile", "default"),
    fixed("Sar", "default 1:1"),
    fixed("BitDepth", "8"),
    unsupported("SegmentType Stereo3dType VideoLevel Bframes NoScenecut RawPts Compress"),
    unsupported("SegmentSpecificInfo ScenarioBased SceneType CompressType ContentAdaptStream"),
];

const AUDIO: Table = &[
    value("Codec", "codec", AUDIO_CODEC),
    value("Bitrate", "bitrateKbps", Count),
    value("SampleRate", "sampleRate", Count),
    value("AudioChannel", "channels", Count).or("2"),
    request_only("", |_, _, own| {
        match at(own, "codec").as_str() {
            Some("copy") => clear(own, "bitrateKbps sampleRate channels"),
            Some("flac" | "pcm") => clear(own, "bitrateKbps"),
            _ => {}
        }
        Ok(())
    }),
    unsupported("TrackChannelInfo AudioLanguage AudioName DefaultTrack StreamSelects"),
];

/// One scaler serves both types of `SuperResolution`.
const VIDEO_ENHANCE: Table = &[
    group(
        "Denoise",
        "",
        &[value("Switch", "denoise", SWITCH).or("ON"), request_only("Type", read_strength)],
    ),
    group(
        "SuperResolution",
        "",
        &[request_only("Switch Type Size", |reader, given, own| {
            const OPTIONS: Table = &[ignored("Switch"), fixed("Type", "lq hq"), fixed("Size", "2")];
            read_switch(reader, (given, OPTIONS), own, "upscale", json!({"factor": 2}))
        })],
    ),
    group(
        "ColorEnhance",
        "",
        &[value("Switch", "colours", SWITCH).or("ON"), fixed("Type", "weak")],
    ),
    unsupported("FrameRate Hdr ImageQualityEnhance LowLightEnhance ScratchRepair"),
    unsupported("ArtifactRepair EnhanceSceneType DiffusionEnhance FrameRateWithDen AiRestoration"),
    unsupported("DiffusionEnhanceV2"),
];

const AUDIO_ENHANCE: Table = &[
    group(
        "Denoise",
        "",
        &[request_only("Switch", |reader, given, own| {
            const OPTIONS: Table = &[ignored("Switch")];
            read_switch(reader, (given, OPTIONS), own, "denoise", json!(true))
        })],
    ),
    group(
        "VolumeBalance",
        "",
        &[request_only("Switch Type", |reader, given, own| {
            const OPTIONS: Table = &[ignored("Switch"), fixed("Type", "loudNorm")];
            let loudness = json!({"lufs": LOUDNESS_LUFS});
            read_switch(reader, (given, OPTIONS), own, "loudness", loudness)
        })],
    ),
    unsupported("Separate Beautify AudioEnhanceEdit"),
];

/// The loudness of `VolumeBalance`, which has no field for it.
const LOUDNESS_LUFS: i32 = -16;

/// Reads a `Switch` that sets `target` to `on`, or removes it. The `options` beside it do not
/// matter while it is off.
fn read_switch(
    reader: Reader<'_>,
    (given, options): (&Value, Table),
    own: &mut Value,
    target: &str,
    on: Value,
) -> Result<(), Failure> {
    const TABLE: Table = &[value("Switch", "isOn", SWITCH).or("ON")];
    let read = reader.read(TABLE, &json!({"Switch": get(given, "Switch")}))?;
    let is_on = at(&read, "isOn").as_bool();
    if is_on != Some(false) {
        reader.read(options, given)?;
    }

    if let Some(is_on) = is_on {
        set(own, target, is_on.then_some(on));
    }
    Ok(())
}

/// Reads the `Type` of `Denoise`. A weak filter is the default.
fn read_strength(reader: Reader<'_>, given: &Value, own: &mut Value) -> Result<(), Failure> {
    const TABLE: Table =
        &[value("Type", "strength", Names(&[("weak", "weak"), ("strong", "strong")]))];
    let read = reader.read(TABLE, &json!({"Type": get(given, "Type")}))?;
    let is_strong = at(&read, "strength") == "strong" && at(own, "denoise") != false;
    if !at(&read, "strength").is_null() || at(own, "denoise") == false {
        set(own, "denoiseStrength", is_strong.then_some("strong"));
    }
    Ok(())
}

/// A transcoding template, `RawParameter` and `OverrideParameter`.
pub(super) const TRANSCODE: Table = &[
    value("Container", "container", CONTAINER).required(),
    value("RemoveVideo", "removeVideo", Flag),
    value("RemoveAudio", "removeAudio", Flag),
    group("VideoTemplate", "", VIDEO),
    group("AudioTemplate", "audio", AUDIO),
    group("SubtitleTemplate", "picture.subtitles", SUBTITLES).hidden(),
    group(
        "EnhanceConfig",
        "",
        &[
            group("VideoEnhance", "picture.enhance", VIDEO_ENHANCE),
            group("AudioEnhance", "audio", AUDIO_ENHANCE),
        ],
    )
    .hidden(),
    unsupported("TEHDConfig StdExtInfo AddonAudioStream AddOnSubtitles"),
];

const STREAM: Table = &[
    group("Video", "", VIDEO).required(),
    group("Audio", "audio", AUDIO),
    value("RemoveAudio", "removeAudio", Flag),
    unsupported("RemoveVideo AudioList"),
];

/// An adaptive streaming template. No rendition is larger than its input, whatever is asked.
pub(super) const ADAPTIVE: Table = &[
    value("Format", "format", Names(&[("HLS", "hls"), ("MPEG-DASH", "dash")])).required(),
    list("StreamInfos", "streams", STREAM).required().hidden(),
    joint("", share_audio, write_streams),
    ignored("DisableHigherVideoBitrate DisableHigherVideoResolution"),
    fixed("SegmentType", "ts-segment"),
    unsupported("PureAudio"),
];

/// The renditions of one task, instead of its template's.
pub(super) const OWN_STREAMS: Table = &[
    list("StdExtStreamInfos", "parameters.streams", STREAM).hidden(),
    request_only("", |reader, given, own| {
        own.get_mut("parameters")
            .map_or(Ok(()), |parameters| share_audio(reader, given, parameters))
    }),
];

/// `DrmInfo`.
pub(super) const DRM: Table = &[
    joint("Type", read_systems, |_, own| {
        let systems = at(own, "systems").as_array().into_iter().flatten().filter_map(Value::as_str);
        let names = systems.map(str::to_lowercase).reduce(|all, next| format!("{all}+{next}"));
        json!({"Type": names.or_else(|| own.is_object().then(|| "simpleaes".into()))})
    }),
    group(
        "SimpleAesDrm",
        "",
        &[
            value("Uri", "keyUrl", Text).required(),
            value("Key", "key", Text).required().hidden(),
            value("Vector", "iv", Text).hidden(),
        ],
    ),
    group(
        "SpekeDrm",
        "",
        &[
            value("ResourceId", "keyServer.resourceId", Text).required(),
            value("KeyServerUrl", "keyServer.url", Text).required().hidden(),
            value("Vector", "iv", Text).hidden(),
            value("EncryptionMethod", "scheme", Names(&[("cenc", "cenc"), ("cbcs", "cbcs")])),
            value(
                "EncryptionPreset",
                "keyServer.keyPerRendition",
                Names(&[("preset0", "false"), ("preset1", "true")]),
            ),
        ],
    ),
];

/// Removes fields that the API requires even where they mean nothing, as for a copied stream.
pub(super) fn clear(own: &mut Value, fields: &str) {
    fields.split(' ').for_each(|name| set(own, name, Value::Null));
}

fn read_timing(_: Reader<'_>, video: &Value, own: &mut Value) -> Result<(), Failure> {
    let denominator = field::<u32>(video, "FpsDenominator")?.unwrap_or_default().max(1);
    let rate = field::<u32>(video, "Fps")?.map(|frames| f64::from(frames) / f64::from(denominator));
    let known_rate = rate.filter(|rate| *rate > 0.0);
    if rate.is_some() {
        set(own, "video.frameRate", known_rate);
    }
    let per_second = match field::<String>(video, "GopUnit")?
        .map(|unit| unit.to_lowercase())
        .as_deref()
    {
        None | Some("frame") => known_rate.unwrap_or(USUAL_FRAME_RATE),
        Some("second") => 1.0,
        Some(_) => return Err(Failure::invalid("frame or second is expected").within("GopUnit")),
    };
    if let Some(distance) = field::<u32>(video, "Gop")? {
        set(
            own,
            "video.keyFrameInterval",
            (distance > 0).then(|| f64::from(distance) / per_second),
        );
    }
    Ok(())
}

fn write_timing(writer: Writer<'_>, own: &Value) -> Value {
    let (rate, interval) =
        (at(own, "video.frameRate").as_f64(), at(own, "video.keyFrameInterval").as_f64());
    let denominator = rate.filter(|rate| rate.fract() > 0.0).map(|_| 1_001_u32);
    let frames = rate.map(|rate| whole(rate * f64::from(denominator.unwrap_or(1))));
    let distance = interval.map(|seconds| whole(seconds * rate.unwrap_or(USUAL_FRAME_RATE)));
    let absent = writer.is_whole.then_some(0);
    json!({"Fps": frames.or(absent), "FpsDenominator": denominator, "Gop": distance.or(absent)})
}

/// Turns `streams` into renditions. They have the frame rate of the first, and share one audio
/// track: the best that a stream asks for.
fn share_audio(_: Reader<'_>, _: &Value, own: &mut Value) -> Result<(), Failure> {
    let Value::Array(streams) = remove(own, "streams") else { return Ok(()) };
    let Some(first) = streams.first() else { return Ok(()) };
    let with_audio = streams.iter().filter(|stream| at(stream, "removeAudio") != true);
    let best = with_audio.max_by_key(|stream| at(stream, "audio.bitrateKbps").as_u64());
    let rendition = |stream| {
        let mut video = at(stream, "video").clone();
        set(&mut video, "frameRate", at(first, "video.frameRate").clone());
        video
    };
    set(own, "renditions", streams.iter().map(rendition).collect::<Value>());
    set(own, "removeAudio", best.is_none());
    set(own, "audio", best.map(|stream| at(stream, "audio").clone()));
    set(own, "segmentDuration", at(first, "segmentDuration").clone());
    Ok(())
}

fn write_streams(writer: Writer<'_>, own: &Value) -> Value {
    let stream = |video: &Value| {
        let mut stream = own.clone();
        set(&mut stream, "video", video.clone());
        writer.write(STREAM, &stream)
    };
    let streams: Value =
        at(own, "renditions").as_array().into_iter().flatten().map(stream).collect();
    json!({"StreamInfos": streams, "DisableHigherVideoBitrate": 1, "DisableHigherVideoResolution": 1})
}

/// Such as `simpleaes` or `widevine+fairplay`.
fn read_systems(_: Reader<'_>, drm: &Value, own: &mut Value) -> Result<(), Failure> {
    let names =
        field::<String>(drm, "Type")?.ok_or_else(|| Failure::missing("Type"))?.to_lowercase();
    let is_simple = names.trim() == "simpleaes";
    if get(drm, "SpekeDrm").is_null() && (!is_simple || get(drm, "SimpleAesDrm").is_null()) {
        return Err(Failure::missing(if is_simple { "SimpleAesDrm" } else { "SpekeDrm" }));
    }
    if is_simple {
        set(own, "scheme", "aes128");
        return Ok(());
    }
    let systems: Vec<_> = names.split('+').map(str::trim).collect();
    if !systems.iter().all(|name| ["widevine", "fairplay", "playready"].contains(name)) {
        let cause = "simpleaes is expected, or widevine, fairplay and playready joined by +";
        return Err(Failure::invalid(cause).within("Type"));
    }
    set(own, "systems", systems);
    Ok(())
}
