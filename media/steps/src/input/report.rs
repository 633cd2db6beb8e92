//! Reads what `ffprobe` says of a file. Pure.

use media_model::{
    Fault, FaultKind,
    info::{AudioStream, MediaInfo, SubtitleStream, VideoStream},
    unit::Seconds,
};
use serde_json::Value;

use super::{
    Traits,
    json::{list, number, ratio, text},
    source::{DURATION_S_MAX, PIXELS_MAX},
};
use crate::number::{kbps, whole};

/// What is asked for. Other tags are left out: they can be of any size.
pub(super) const ENTRIES: &str = "format=format_name,start_time,duration,size:stream=index,\
    codec_type,codec_name,profile,width,height,pix_fmt,sample_aspect_ratio,avg_frame_rate,\
    r_frame_rate,bit_rate,start_time,duration,nb_frames,color_transfer,color_primaries,color_space,\
    field_order,sample_rate,channels,channel_layout,extradata_size,codec_tag_string:\
    stream_tags=language,alpha_mode:chapter=id:\
    stream_disposition=attached_pic,default:stream_side_data=rotation";
/// Words by which FFmpeg says that an intact input uses a feature that it lacks.
const MISSING_FEATURE_WORDS: [&str; 3] =
    ["is not implemented", "patches welcome", "unsupported chunk: ANIM"];
/// Words by which a demuxer says that the file ends amid a packet.
const CUT_WORDS: [&str; 3] = ["File ended prematurely", "Packet corrupt", "partial file"];
/// Higher rates are a container's time base.
pub(super) const FRAME_RATE_MAX: f64 = 480.0;
const SIDE_MAX: u32 = 32_768;
/// The streams of each type that are reported: what a probe finds is stored in the log.
const STREAMS_MAX: usize = 8;
/// Videos come with subtitles in many more languages than they are dubbed in.
const SUBTITLE_STREAMS_MAX: usize = 48;
const LANGUAGE_BYTES_MAX: usize = 16;

/// What the log of a probe shows.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Symptoms {
    has_too_many_pixels: bool,
    lacks_feature: bool,
    /// Whether the coding of a stream was not found in the analysed part of the file.
    pub(super) lacks_parameters: bool,
    pub(super) is_cut: bool,
    /// Whether a demuxer took the file for its own.
    is_recognised: bool,
}

impl Symptoms {
    pub(super) fn read(&mut self, line: &str) {
        self.has_too_many_pixels |= line.contains("Picture size") && !line.contains(" 0x0");
        self.lacks_feature |= names_missing_feature(line);
        self.lacks_parameters |= line.contains("Could not find codec parameters");
        self.is_cut |= CUT_WORDS.iter().any(|words| line.contains(words));
        self.is_recognised |= line.starts_with('[') && !line.starts_with("[mp3");
    }

    /// Names the fault of a probe that failed.
    pub(super) fn explain(self, fault: Fault) -> Fault {
        if fault.kind == FaultKind::Truncated && !self.is_recognised {
            return Fault { log: fault.log, ..not_media() };
        }
        name_missing_feature(fault)
    }
}

/// A worker that failed for a feature which FFmpeg lacks did not meet a damaged input.
pub(crate) fn name_missing_feature(fault: Fault) -> Fault {
    if fault.kind != FaultKind::Truncated || !fault.log.iter().any(|it| names_missing_feature(it)) {
        return fault;
    }
    let cause = "the input uses a feature of its format that this node's ffmpeg lacks";
    Fault { log: fault.log, ..Fault::new(FaultKind::Unsupported, cause) }
}

fn names_missing_feature(line: &str) -> bool {
    MISSING_FEATURE_WORDS.iter().any(|words| line.contains(words))
}

/// The report; null if it is no JSON.
pub(super) fn parse(json: &[u8]) -> Value {
    serde_json::from_str(&String::from_utf8_lossy(json)).unwrap_or_default()
}

/// Reads the JSON. Streams that cannot be decoded are left out, and the default audio is the first.
pub(super) fn read(json: &[u8], symptoms: Symptoms) -> Result<(MediaInfo, Traits), Fault> {
    let report = parse(json);
    let container = text(&report, "/format/format_name").split(',').next().unwrap_or_default();
    let is_image = container.ends_with("_pipe")
        || (container == "gif" && text(&report, "/streams/0/nb_frames") == "1");
    let duration = if is_image { 0.0 } else { number(&report, "/format/duration").max(0.0) };
    let bytes = text(&report, "/format/size").parse().unwrap_or_default();
    let mut info = MediaInfo {
        container: container.to_owned(),
        duration: Seconds(duration),
        bytes,
        bitrate_kbps: kbps(bytes, duration),
        ..MediaInfo::default()
    };
    let mut problem: Option<(bool, Fault)> = None;
    for stream in list(&report, "/streams") {
        let first_frame = list(&report, "/frames").first();
        let found = add_stream(&mut info, stream, first_frame, symptoms).err();
        // One of the video counts most.
        problem = problem.into_iter().chain(found).max_by_key(|(is_video, _)| *is_video);
    }
    if is_image {
        make_still(&mut info);
    }
    let defaults =
        list(&report, "/streams").iter().filter(|it| number(it, "/disposition/default") > 0.0);
    let defaults: Vec<_> = defaults.map(|stream| whole(number(stream, "/index"))).collect();
    info.audio.sort_by_key(|audio| !defaults.contains(&audio.index));
    // An animated AVIF has a still image before its video.
    let stills = list(&report, "/streams").iter().filter(|it| text(it, "/nb_frames") == "1");
    let stills: Vec<_> = stills.map(|stream| whole(number(stream, "/index"))).collect();
    info.video.sort_by_key(|video| stills.contains(&video.index));
    let traits = Traits::read(&report, &info);
    info.video.truncate(STREAMS_MAX);
    info.audio.truncate(STREAMS_MAX);
    info.subtitles.truncate(SUBTITLE_STREAMS_MAX);
    match problem {
        // A video must not pass for its audio.
        Some((true, fault)) if info.video.is_empty() => Err(fault),
        _ if !info.video.is_empty() || !info.audio.is_empty() => Ok((info, traits)),
        Some((_, fault)) => Err(fault),
        None => Err(not_media()),
    }
}

/// The error tells whether the stream is video.
fn add_stream(
    info: &mut MediaInfo,
    stream: &Value,
    first_frame: Option<&Value>,
    symptoms: Symptoms,
) -> Result<(), (bool, Fault)> {
    let (index, codec) = (whole(number(stream, "/index")), text(stream, "/codec_name").to_owned());
    let language = Some(text(stream, "/tags/language"))
        .filter(|tag| tag.len() <= LANGUAGE_BYTES_MAX && *tag != "und")
        .filter(|tag| tag.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-'))
        .unwrap_or_default()
        .to_owned();
    match text(stream, "/codec_type") {
        "video" if number(stream, "/disposition/attached_pic") > 0.0 => {
            info.cover_art = video(stream, None, symptoms).ok().map(Box::new);
        }
        "video" => info.video.push(video(stream, first_frame, symptoms).map_err(|it| (true, it))?),
        "audio" => {
            let sample_rate = whole(number(stream, "/sample_rate"));
            let channels = whole(number(stream, "/channels"));
            if codec.is_empty() || sample_rate == 0 || channels == 0 {
                return Err((false, undecodable("audio", &codec, symptoms)));
            }
            let bitrate_kbps = whole(number(stream, "/bit_rate") / 1_000.0);
            let audio = AudioStream { index, codec, sample_rate, channels, bitrate_kbps, language };
            info.audio.push(audio);
        }
        "subtitle" => info.subtitles.push(SubtitleStream { index, codec, language }),
        _ => {}
    }
    Ok(())
}

fn video(stream: &Value, frame: Option<&Value>, symptoms: Symptoms) -> Result<VideoStream, Fault> {
    let aspect = Some(ratio(stream, "/sample_aspect_ratio")).filter(|it| (0.1..10.0).contains(it));
    let width = whole(number(stream, "/width") * aspect.unwrap_or(1.0));
    let height = whole(number(stream, "/height"));
    let (codec, pixel_format) = (text(stream, "/codec_name"), text(stream, "/pix_fmt"));
    let is_readable = width > 0 && height > 0 && !pixel_format.is_empty();
    if u64::from(width) * u64::from(height) > PIXELS_MAX
        || width.max(height) > SIDE_MAX
        || (!is_readable && symptoms.has_too_many_pixels)
    {
        let cause = format!("the frames have more than {PIXELS_MAX} pixels, or {SIDE_MAX} a side");
        return Err(Fault::new(FaultKind::TooLarge, cause));
    }
    if !is_readable {
        return Err(undecodable("video", codec, symptoms));
    }
    let side_data = frame.into_iter().chain([stream]).flat_map(|it| list(it, "/side_data_list"));
    let anticlockwise: f64 = side_data.map(|data| number(data, "/rotation")).sum();
    let rotation = whole((-anticlockwise).rem_euclid(360.0)) % 360;
    let (width, height) = if rotation % 180 == 90 { (height, width) } else { (width, height) };
    let rates = ["/avg_frame_rate", "/r_frame_rate"].map(|key| ratio(stream, key));
    Ok(VideoStream {
        index: whole(number(stream, "/index")),
        codec: codec.to_owned(),
        profile: text(stream, "/profile").to_owned(),
        pixel_format: pixel_format.to_owned(),
        width,
        height,
        rotation,
        frame_rate: rates.into_iter().find(|it| *it > 0.0 && *it <= FRAME_RATE_MAX).unwrap_or(0.0),
        bitrate_kbps: whole(number(stream, "/bit_rate") / 1_000.0),
        hdr: matches!(text(stream, "/color_transfer"), "smpte2084" | "arib-std-b67"),
        interlaced: matches!(text(stream, "/field_order"), "tt" | "bb" | "tb" | "bt"),
        duration: Seconds(number(stream, "/duration").max(0.0)),
    })
}

/// Whether its format is one of still images.
pub(super) fn is_still(info: &MediaInfo) -> bool {
    info.container.ends_with("_pipe") || (info.container == "gif" && info.is_image())
}

/// Describes a file as one image.
fn make_still(info: &mut MediaInfo) {
    info.duration = Seconds(0.0);
    info.bitrate_kbps = 0;
    info.video.iter_mut().for_each(|it| (it.duration, it.frame_rate) = (Seconds(0.0), 0.0));
}

pub(super) fn check_duration(info: &MediaInfo) -> Result<(), Fault> {
    if info.duration.0 > DURATION_S_MAX {
        let cause = format!("the input lasts more than {} hours", DURATION_S_MAX / 3_600.0);
        return Err(Fault::new(FaultKind::TooLong, cause));
    }
    if info.duration.0 <= 0.0 && !is_still(info) {
        return Err(Fault::new(FaultKind::Truncated, "the input has no samples"));
    }
    Ok(())
}

fn not_media() -> Fault {
    Fault::new(FaultKind::NotMedia, "the input is no video, audio or image")
}

fn undecodable(what: &str, codec: &str, symptoms: Symptoms) -> Fault {
    if codec.is_empty() {
        return Fault::new(FaultKind::Unsupported, format!("the {what} has an unknown codec"));
    }
    if symptoms.lacks_feature {
        let cause = format!("the {what} ({codec}) uses a feature that this node's ffmpeg lacks");
        return Fault::new(FaultKind::Unsupported, cause);
    }
    Fault::new(FaultKind::Truncated, format!("the {what} ({codec}) cannot be decoded"))
}

#[cfg(test)]
mod tests {
    use media_model::{Fault, FaultKind, info::MediaInfo};
    use serde_json::{Value, json};

    use super::{Symptoms, read};

    fn report(format: &str, streams: Value, log: &str) -> Result<MediaInfo, Fault> {
        let mut symptoms = Symptoms::default();
        symptoms.read(log);
        let report = json!({"format": {"format_name": format, "size": "1000"}, "streams": streams});
        read(report.to_string().as_bytes(), symptoms).map(|(info, _)| info)
    }

    #[test]
    fn frames_have_the_size_at_which_they_are_displayed() {
        let stream = json!({"codec_type": "video", "codec_name": "h264", "pix_fmt": "yuv420p",
            "width": 1440, "height": 1080, "sample_aspect_ratio": "4:3",
            "side_data_list": [{"rotation": -90}]});
        let video = report("mov,mp4", json!([stream]), "").unwrap().video.remove(0);
        assert_eq!((video.width, video.height, video.rotation), (1080, 1920, 90));
    }

    #[test]
    fn a_file_whose_video_cannot_be_read_does_not_pass_for_its_audio() {
        let audio = json!({"codec_type": "audio", "codec_name": "aac", "sample_rate": "48000",
            "channels": 2});
        let streams = json!([audio, {"codec_type": "video", "codec_name": "png"}]);
        let kind = |log| report("avi", streams.clone(), log).unwrap_err().kind;
        assert_eq!(kind(""), FaultKind::Truncated);
        assert_eq!(kind("[png] Picture size 60000x60000 is invalid"), FaultKind::TooLarge);
        assert_eq!(kind("[png] Bit depth 3 is not implemented."), FaultKind::Unsupported);
        assert_eq!(report("avi", json!([]), "").unwrap_err().kind, FaultKind::NotMedia);
    }

    #[test]
    fn the_default_audio_comes_first() {
        let audio = |index, default| {
            json!({"index": index, "codec_type": "audio", "codec_name": "ac3", "channels": 2,
                "sample_rate": "48000", "disposition": {"default": default}})
        };
        let info = report("matroska", json!([audio(0, 0), audio(1, 1), audio(2, 0)]), "").unwrap();
        assert_eq!(info.audio.iter().map(|it| it.index).collect::<Vec<_>>(), [1, 0, 2]);
    }
}
