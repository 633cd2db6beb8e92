//! Which renditions a source gets, and the command that makes them. Pure.

use std::fmt::Write as _;

use live_core::hls::Variant;
use media_sandbox::Program;

use crate::renditions::{Rung, RungCodec};

/// What is allowed for the source's audio in a rendition's bandwidth.
const AUDIO_BPS: u64 = 160_000;
/// Larger sources are not decoded: 4K.
const PIXELS_MAX: u64 = 4_096 * 2_304;

/// A rendition of one source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Rendition {
    pub(crate) rung: Rung,
    width: u32,
    height: u32,
}

/// Those below a source that is shown at this size, the largest first.
pub(crate) fn below(ladder: &[Rung], width: u32, height: u32) -> Vec<Rendition> {
    let (short, long) = (width.min(height), width.max(height));
    let is_decoded = u64::from(width) * u64::from(height) <= PIXELS_MAX;
    let scaled = |rung: &Rung| {
        let side = (long * rung.height + short) / (2 * short) * 2;
        let (width, height) =
            if width < height { (rung.height, side) } else { (side, rung.height) };
        Rendition { rung: *rung, width, height }
    };
    let smaller = ladder.iter().filter(|rung| is_decoded && rung.height < short);
    let mut renditions: Vec<_> = smaller.map(scaled).collect();
    renditions.sort_by_key(|rendition| std::cmp::Reverse(rendition.rung.height));
    renditions
}

impl Rendition {
    /// Its folder in URLs, and its pipe in the workspace.
    pub(crate) fn name(self) -> String {
        self.rung.height.to_string()
    }

    pub(crate) fn variant(self) -> Variant {
        // The levels that hold this size at 60 frames a second, as each codec numbers them.
        let (h264_level, h265_level) = match self.width * self.height {
            0..=414_720 => (31, 93),
            414_721..=921_600 => (32, 120),
            921_601..=2_088_960 => (42, 123),
            _ => (52, 153),
        };
        let codec = match self.rung.codec {
            RungCodec::H264 => format!("avc1.4d40{h264_level:02x}"),
            RungCodec::H265 => format!("hvc1.1.6.L{h265_level}.90"),
        };
        Variant {
            name: self.name(),
            width: self.width,
            height: self.height,
            peak_bps: u64::from(self.rung.bitrate_kbps) * 1_000 + AUDIO_BPS,
            codec,
        }
    }
}

/// Reads fragmented MP4 of about `fps` frames a second from standard input, and writes each
/// rendition to its pipe.
pub(crate) fn program(renditions: &[Rendition], fps: u64) -> Program {
    let mut arguments = format!(
        "-copyts -protocol_whitelist pipe -max_pixels {PIXELS_MAX} -probesize 32 -threads 2 \
         -f mp4 -i pipe:0 -filter_threads 1"
    );
    for rendition in renditions {
        let Rendition { width, height, rung: Rung { bitrate_kbps: kbps, codec, .. } } = rendition;
        // Pixels become square, and a source that changes its proportions gets bars.
        let fitted = format!(
            "'min({width},round({height}*dar/2)*2)':'min({height},round({width}/dar/2)*2)'"
        );
        let coding = match codec {
            RungCodec::H264 => "-c:v libx264 -profile:v main -preset veryfast -crf 23 \
                 -x264-params keyint=infinite:scenecut=0:force-cfr=0 \
                 -flvflags no_duration_filesize -f flv"
                .to_owned(),
            // Unlike x264, it divides the bit rate among the frames by their stated rate alone.
            RungCodec::H265 => format!(
                "-c:v libx265 -preset superfast -crf 26 \
                 -x265-params keyint=-1:scenecut=0:open-gop=0:fps={fps}:info=0:log-level=error \
                 -muxdelay 0 -mpegts_copyts 1 -f mpegts"
            ),
        };
        let _ = write!(
            arguments,
            " -map 0:v -vf scale={fitted}:flags=bilinear,pad={width}:{height}:-1:-1,setsar=1 \
             -pix_fmt yuv420p -fps_mode passthrough -enc_time_base 1/1000 -tune zerolatency \
             -maxrate {kbps}k -bufsize {kbps}k -force_key_frames source -forced-idr 1 \
             -flush_packets 1 {coding} file:{}",
            rendition.name()
        );
    }
    Program { is_live: true, ..Program::ffmpeg(arguments.split(' ')) }
}

#[cfg(test)]
mod tests {
    use crate::renditions::{Config, Rung, RungCodec};

    fn sizes(width: u32, height: u32) -> Vec<(u32, u32)> {
        let renditions = super::below(&Config::default().ladder, width, height);
        renditions.iter().map(|rendition| (rendition.width, rendition.height)).collect()
    }

    #[test]
    fn each_rendition_is_listed_with_its_codec() {
        let rung = |height, codec| Rung { height, bitrate_kbps: 500, codec };
        let ladder = [rung(720, RungCodec::H265), rung(360, RungCodec::H264)];
        let renditions = super::below(&ladder, 1_920, 1_080);
        let codecs: Vec<_> = renditions.iter().map(|it| it.variant().codec).collect();
        assert_eq!(codecs, ["hvc1.1.6.L120.90", "avc1.4d401f"]);
    }

    #[test]
    fn renditions_are_smaller_than_the_source_and_have_its_proportions() {
        assert_eq!(sizes(1_920, 1_080), [(1_280, 720), (854, 480), (640, 360)]);
        assert_eq!(sizes(720, 1_280), [(480, 854), (360, 640)]);
        for (width, height) in [(640, 360), (0, 0), (60_000, 60_000)] {
            assert_eq!(sizes(width, height), []);
        }
    }
}
