//! Reads `ffprobe`'s list of all packets, which shows where tracks really begin and end. Pure.

use std::{collections::BTreeMap, ops::Range};

use media_model::info::MediaInfo;

use super::{Timeline, extents::Extents, traits::FrameDurations};

/// The options that print the lines which [`PacketScan::read`] takes.
pub(super) const OPTIONS: &str = "-loglevel warning -of compact=p=0 -show_entries \
    packet=codec_type,stream_index,pts_time,dts_time,duration_time,pos,flags:\
    packet_side_data=side_data_type";
/// The demuxers in which FFmpeg closes jumps of the clock.
const JUMPING_CONTAINERS: [&str; 4] = ["live_flv", "mpeg", "mpegts", "ogg"];
/// FFmpeg takes a longer step forward for a jump (`-dts_delta_threshold`), in seconds.
const STEP_S_MAX: f64 = 10.0;
/// The same of a step back.
const STEP_BACK_S_MAX: f64 = 0.1;
/// Seeking tolerates jumps that add up to no more seconds.
const DRIFT_S_MAX: f64 = 2.0;
/// A shorter duration of a packet is only its container's time base, in seconds.
const PACKET_S_MIN: f64 = 0.002;
/// The seconds of a packet that states none.
const USUAL_PACKET_S: f64 = 0.04;

/// What the packets of a file have shown so far.
#[derive(Debug, Default)]
pub(super) struct PacketScan {
    /// The video and audio streams that have packets, by index.
    tracks: BTreeMap<u32, TrackScan>,
    /// The first video and the default audio. Other programmes of a broadcast have other clocks.
    main: Vec<u32>,
    closes_jumps: bool,
    /// Whether the samples before the stated origin are not played, as with the pre-skip of Opus.
    skips_start: bool,
    /// The seconds that the headers state; 0 where they are only guessed from timestamps.
    stated_duration: f64,
    /// The seconds that are added to timestamps, to close the jumps so far.
    offset: f64,
    /// The decoding time of the last packet of a main track.
    clock: f64,
    timeline: Timeline,
}

/// The packets of one stream. Times are in seconds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct TrackScan {
    pub(super) is_video: bool,
    /// The byte at which its first packet is.
    pub(super) position: u64,
    /// The longest time between the end of a packet and the next one.
    pub(super) longest_gap: f64,
    /// The longest time from one packet to the next.
    longest_step: f64,
    pub(super) has_timestamps: bool,
    /// Whether a later packet brings a decoder configuration, as in FLV.
    pub(super) has_new_configuration: bool,
    is_last_duration_stated: bool,
    packets: u32,
    first_shown: f64,
    /// Nothing before the first key frame can be decoded.
    first_key_shown: Option<f64>,
    last_shown: f64,
    last_decoded: f64,
    last_duration: f64,
}

#[derive(Debug)]
struct Packet {
    stream: u32,
    is_video: bool,
    is_key: bool,
    position: u64,
    shown: Option<f64>,
    decoded: Option<f64>,
    duration: Option<f64>,
    has_configuration: bool,
}

impl PacketScan {
    pub(super) fn new(info: &MediaInfo) -> Self {
        let video = info.video.first().map(|video| video.index);
        let audio = info.audio.first().map(|audio| audio.index);
        let closes_jumps = JUMPING_CONTAINERS.contains(&info.container.as_str());
        Self {
            main: video.into_iter().chain(audio).collect(),
            closes_jumps,
            stated_duration: if closes_jumps { 0.0 } else { info.duration.0 },
            skips_start: info.container == "ogg",
            ..Self::default()
        }
    }

    /// Takes a line of the list.
    pub(super) fn read(&mut self, line: &str) {
        let Some(packet) = Packet::parse(line) else { return };
        let is_main = self.main.contains(&packet.stream);
        if is_main && self.closes_jumps {
            self.close_jump(&packet);
        }

        let track = self.tracks.entry(packet.stream).or_default();
        track.add(&packet, self.offset, self.stated_duration);
        if is_main {
            self.clock = track.last_decoded;
        }
    }

    /// A step forward after which a track meets the other one again is a pause, and no jump.
    fn close_jump(&mut self, packet: &Packet) {
        let (Some(track), Some(decoded)) = (self.tracks.get(&packet.stream), packet.decoded) else {
            return;
        };
        let decoded = decoded + self.offset;
        let step = decoded - track.next_decoded();
        let is_ahead = step > STEP_S_MAX && decoded - self.clock > STEP_S_MAX;

        if is_ahead || decoded < track.last_decoded - STEP_BACK_S_MAX {
            self.offset -= step;
        }
        if self.offset.abs() > DRIFT_S_MAX {
            self.timeline = Timeline::Discontinuous;
        }
    }

    /// A packet of WMA can last seconds, and states no duration. The last one ends where the
    /// headers say, if the packets before it make that plausible.
    pub(super) fn end_audio_as_stated(&mut self, stated: &Extents) {
        for (index, track) in &mut self.tracks {
            let Some(extent) = stated.tracks.get(index) else { continue };
            let seconds = extent.end - track.last_shown;
            let longest = if track.packets > 1 { 2.0 * track.longest_gap } else { STEP_S_MAX };

            let is_plausible = (track.last_duration..longest.min(STEP_S_MAX)).contains(&seconds);
            if is_plausible && !track.is_video && !track.is_last_duration_stated {
                track.last_duration = seconds;
            }
        }
    }

    pub(super) const fn tracks(&self) -> &BTreeMap<u32, TrackScan> {
        &self.tracks
    }

    pub(super) const fn timeline(&self) -> Timeline {
        self.timeline
    }

    /// Whether FFmpeg would take the pause of one track for a jump, and so lose their sync.
    pub(super) fn has_long_pause(&self) -> bool {
        self.closes_jumps
            && self.timeline == Timeline::Continuous
            && self.main_tracks().any(|track| track.longest_gap > STEP_S_MAX)
    }

    /// FFmpeg counts from the container's start, but where clocks jump from the streams it reads.
    pub(super) fn extents(&self, stated_origin: f64) -> Extents {
        let earliest = self.main_tracks().map(|track| track.first_shown).reduce(f64::min);
        let earliest =
            earliest.map(|time| if self.skips_start { time.max(stated_origin) } else { time });
        Extents {
            origin: earliest.filter(|_| self.closes_jumps).unwrap_or(stated_origin),
            tracks: self.tracks.iter().map(|(index, track)| (*index, track.extent())).collect(),
        }
    }

    fn main_tracks(&self) -> impl Iterator<Item = &TrackScan> {
        self.main.iter().filter_map(|index| self.tracks.get(index))
    }
}

impl TrackScan {
    fn add(&mut self, packet: &Packet, offset: f64, stated_duration: f64) {
        let decoded = packet.decoded.map_or_else(|| self.next_decoded(), |time| time + offset);
        let shown = packet.shown.map_or(decoded, |time| time + offset);
        if self.packets == 0 {
            self.is_video = packet.is_video;
            self.position = packet.position;
            self.first_shown = shown;
        } else {
            self.longest_gap = self.longest_gap.max(decoded - self.next_decoded());
            self.longest_step = self.longest_step.max(decoded - self.last_decoded);
            self.has_new_configuration |= packet.has_configuration;
        }

        // Only slides are reordered that far. Beyond the stated end, the later time was damaged.
        let was_stray = self.last_shown - shown > STEP_S_MAX
            && self.last_shown - self.first_shown > stated_duration;
        if self.packets == 0 || shown > self.last_shown || was_stray {
            self.last_shown = shown;
        }
        self.first_key_shown = self.first_key_shown.or_else(|| packet.is_key.then_some(shown));
        self.has_timestamps |= packet.decoded.is_some();
        self.last_decoded = decoded;
        self.last_duration = packet.duration.unwrap_or(USUAL_PACKET_S);
        self.is_last_duration_stated = packet.duration.is_some();
        self.packets = self.packets.saturating_add(1);
    }

    fn next_decoded(&self) -> f64 {
        self.last_decoded + self.last_duration
    }

    fn extent(&self) -> Range<f64> {
        let key_frame = self.first_key_shown.filter(|_| self.is_video);
        key_frame.unwrap_or(self.first_shown)..self.last_shown + self.last_duration
    }

    pub(super) const fn frame_durations(&self) -> FrameDurations {
        let last = self.last_duration;
        FrameDurations { longest: self.longest_step.max(last), last }
    }

    /// Packets a second on average, to three decimals.
    pub(super) fn rate(&self) -> f64 {
        let seconds = self.last_shown - self.first_shown;
        if seconds <= 0.0 {
            return USUAL_PACKET_S.recip();
        }
        (f64::from(self.packets.saturating_sub(1)) / seconds * 1_000.0).round() / 1_000.0
    }
}

impl Packet {
    /// `None`: it is no video or audio, or an edit list hides it.
    fn parse(line: &str) -> Option<Self> {
        let field = |key: &str| line.split('|').find_map(|field| field.strip_prefix(key));
        let seconds = |key: &str| field(key)?.parse::<f64>().ok().filter(|time| time.is_finite());
        let kind = field("codec_type=").filter(|kind| matches!(*kind, "video" | "audio"))?;
        let flags = field("flags=").filter(|flags| !flags.contains('D'))?;
        let shown = seconds("pts_time=");
        let duration = seconds("duration_time=").filter(|duration| *duration >= PACKET_S_MIN);

        Some(Self {
            stream: field("stream_index=")?.parse().ok()?,
            is_video: kind == "video",
            is_key: flags.contains('K'),
            position: field("pos=").and_then(|bytes| bytes.parse().ok()).unwrap_or(0),
            shown,
            decoded: seconds("dts_time=").or(shown),
            duration,
            has_configuration: line.contains("New Extradata"),
        })
    }
}

#[cfg(test)]
mod tests {
    use media_model::info::{AudioStream, MediaInfo, VideoStream};

    use super::{Extents, PacketScan, Timeline};

    /// Packets of a second, each as its stream and time. Stream 0 is video, and 1 is audio.
    fn scanned(container: &str, packets: impl IntoIterator<Item = (u32, i32)>) -> PacketScan {
        let mut scan = PacketScan::new(&MediaInfo {
            container: container.into(),
            video: vec![VideoStream::default()],
            audio: vec![AudioStream { index: 1, ..AudioStream::default() }],
            ..MediaInfo::default()
        });
        for (stream, time) in packets {
            let kind = if stream == 0 { "video" } else { "audio" };
            scan.read(&format!(
                "codec_type={kind}|stream_index={stream}|pts_time={time}|dts_time={time}|\
                 duration_time=1|pos=0|flags=K_|"
            ));
        }
        scan
    }

    #[test]
    fn a_jump_of_both_tracks_is_closed_and_a_pause_of_one_is_kept() {
        let both = [100, 101, 5_000, 5_001, 7].into_iter().flat_map(|time| [(0, time), (1, time)]);
        let jumping = scanned("mpegts", both);
        assert_eq!(jumping.extents(0.0).tracks[&1], 100.0..105.0);
        assert_eq!(jumping.timeline(), Timeline::Discontinuous);

        let video = (0..30).map(|time| (0, time));
        let pausing = scanned("mpegts", [(1, 0)].into_iter().chain(video).chain([(1, 29)]));
        assert_eq!(pausing.extents(0.0).tracks[&1], 0.0..30.0);
        assert!(pausing.has_long_pause() && !jumping.has_long_pause());
    }

    #[test]
    fn a_last_audio_packet_without_a_duration_ends_as_stated_if_that_is_plausible() {
        let end = |stated: f64| {
            let mut scan = scanned("asf", []);
            for time in [0, 2] {
                scan.read(&format!("codec_type=audio|stream_index=1|pts_time={time}|flags=K_"));
            }
            scan.end_audio_as_stated(&Extents { origin: 0.0, tracks: [(1, 0.0..stated)].into() });
            format!("{:.2}", scan.extents(0.0).tracks[&1].end)
        };
        assert_eq!([end(3.5), end(60.0)], ["3.50", "2.04"]);
    }

    #[test]
    fn what_an_ogg_file_skips_at_its_start_does_not_count() {
        let scan = scanned("ogg", [(1, -2), (1, -1), (1, 0)]);
        assert_eq!(scan.extents(0.0).of(1), Some(0.0..1.0));
    }

    #[test]
    fn one_damaged_timestamp_does_not_lengthen_a_track() {
        let scan = scanned("matroska", [(0, 0), (0, 90_000), (0, 2)]);
        assert_eq!(scan.extents(0.0).tracks[&0], 0.0..3.0);
    }

    #[test]
    fn reordered_slides_last_until_the_one_that_is_shown_last() {
        let mut scan = PacketScan { stated_duration: 61.0, ..scanned("mov", []) };
        for (shown, decoded) in [(0, -2), (60, -1), (20, 0), (40, 20)] {
            scan.read(&format!(
                "codec_type=video|stream_index=0|pts_time={shown}|dts_time={decoded}|\
                 duration_time=1|flags=K_"
            ));
        }
        assert_eq!(scan.extents(0.0).tracks[&0], 0.0..61.0);
        assert_eq!(scan.tracks()[&0].frame_durations().longest.to_string(), "20");
    }

    #[test]
    fn packets_without_timestamps_follow_each_other_and_video_begins_at_a_key_frame() {
        let mut scan = scanned("h264", []);
        for flags in ["__", "K_", "__", "__", "_D"] {
            scan.read(&format!(
                "codec_type=video|stream_index=0|pts_time=N/A|dts_time=N/A|duration_time=0.5|\
                 pos=N/A|flags={flags}"
            ));
        }
        assert_eq!(scan.extents(0.0).tracks[&0], 0.5..2.0);
        assert_eq!(scan.tracks()[&0].rate().to_string(), "2");
    }
}
