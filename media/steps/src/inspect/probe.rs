//! Reads what `ffprobe` lists of a file, and applies the rules over its streams.

use crate::inspect::{
    Detector, HlsSource, Packet,
    catalogue::Kind,
    hls::{self, SegmentPacket, SegmentRules},
};

/// What `ffprobe` is asked for, one line each.
pub(crate) const ARGUMENTS: [&str; 4] = [
    "-of",
    "compact",
    "-show_entries",
    "packet=codec_type,stream_index,pts_time,dts_time,size,pos,flags:\
     packet_side_data=side_data_type:\
     stream=index,codec_tag_string,sample_aspect_ratio:format=nb_programs",
];
/// Sample entries with parameter sets in the stream, which HLS for Apple's devices forbids.
const REFUSED_ENTRIES: [&str; 3] = ["hev1", "dvhe", "avc3"];

/// Reads the lines of one listing.
#[derive(Debug)]
pub struct ProbeReader {
    /// That of the file, in seconds.
    duration: f64,
    /// The decoding time of the first packet.
    origin: Option<f64>,
    has_video: bool,
    /// Whether the first video packet, which may lack its times, is a key frame.
    begins_with_key: Option<bool>,
    segments: SegmentRules,
}

impl ProbeReader {
    /// For a file that lasts so many seconds.
    #[must_use]
    pub fn new(duration: f64) -> Self {
        let segments = SegmentRules::default();
        Self { duration, origin: None, has_video: false, begins_with_key: None, segments }
    }

    /// Before the first line: checks the playlists from which the file was made, if any.
    pub fn begin(&mut self, source: HlsSource<'_>, detector: &mut Detector) {
        self.segments = hls::judge(source, self.duration, &mut detector.episodes);
    }

    /// After the last line: checks the boundaries of those playlists' segments.
    pub fn finish(self, detector: &mut Detector) {
        self.segments.finish(&mut detector.episodes);
    }

    /// Hands a line to the detector.
    pub fn read(&mut self, line: &str, detector: &mut Detector) {
        let field = |key: &str| {
            line.split('|').find_map(|field| field.strip_prefix(key)?.strip_prefix('='))
        };
        let number = |key| field(key)?.parse::<u32>().ok();
        let is = |index: Option<u32>, key| index.is_some() && index == number(key);
        let video = detector.tracks.video.as_ref().map(|video| video.index);
        let audio = detector.tracks.audio.as_ref().map(|audio| audio.index);
        let whole = 0.0..self.duration;
        let time = |key| field(key)?.parse::<f64>().ok().filter(|time| time.is_finite());
        if let (Some("video" | "audio"), Some(stream), Some(Ok(offset))) =
            (field("codec_type"), number("stream_index"), field("pos").map(str::parse))
        {
            let times = time("dts_time").zip(time("pts_time"));
            let times = times.filter(|_| video.or(audio) == Some(stream)).map(Into::into);
            self.segments.add(SegmentPacket { offset, stream, times });
        }
        match line.split('|').next() {
            Some("packet") if is(video, "stream_index") || is(audio, "stream_index") => {
                let packet = Packet {
                    is_video: is(video, "stream_index"),
                    bytes: number("size").unwrap_or_default(),
                    is_key: field("flags").is_some_and(|flags| flags.contains('K')),
                    has_new_parameters: line.contains("New Extradata"),
                    ..Packet::default()
                };
                self.on_packet(packet, time("dts_time"), time("pts_time"), detector);
            }
            Some("stream") => {
                let entry = field("codec_tag_string").unwrap_or_default();
                if entry == "tmcd" {
                    detector.episodes.note(Kind::TimecodeTrackExist, whole, None, "");
                } else if is(video, "index") {
                    self.on_video(
                        entry,
                        field("sample_aspect_ratio").unwrap_or_default(),
                        detector,
                    );
                }
            }
            Some("format") => {
                if let Some(programs @ 2..) = number("nb_programs") {
                    detector.episodes.note(
                        Kind::TsMultiPrograms,
                        whole,
                        None,
                        programs.to_string(),
                    );
                }
            }
            _ => {}
        }
    }

    fn on_packet(
        &mut self,
        mut packet: Packet,
        dts: Option<f64>,
        pts: Option<f64>,
        detector: &mut Detector,
    ) {
        if packet.is_video && !self.has_video {
            packet.is_key = *self.begins_with_key.get_or_insert(packet.is_key);
        }
        // Matroska has no decoding times, and FFmpeg infers all but the first.
        let Some(dts) = dts else { return };
        self.has_video |= packet.is_video;
        let origin = *self.origin.get_or_insert(dts);
        (packet.dts, packet.pts) = (dts - origin, pts.unwrap_or(dts) - origin);
        detector.packets.judge(packet, &detector.tracks, &mut detector.episodes);
    }

    fn on_video(&self, entry: &str, proportions: &str, detector: &mut Detector) {
        let (episodes, whole) = (&mut detector.episodes, 0.0..self.duration);
        if REFUSED_ENTRIES.contains(&entry) {
            episodes.note(Kind::Mp4InvalidCodecFourcc, whole.clone(), None, entry);
        }
        let side = |side: &str| side.parse::<u32>().ok().filter(|side| *side > 0).map(f64::from);
        if let Some((width, height)) = proportions.split_once(':')
            && let Some((width, height)) = side(width).zip(side(height))
            && (width / height).max(height / width)
                > episodes.settings.threshold(Kind::DarOrSarInvalid)
        {
            episodes.note(Kind::DarOrSarInvalid, whole.clone(), None, proportions);
        }
        if let Some(degrees @ 1..) = detector.tracks.video.as_ref().map(|video| video.rotation) {
            episodes.note(Kind::VideoRotation, whole, None, format!("by {degrees} degrees"));
        }
    }
}
