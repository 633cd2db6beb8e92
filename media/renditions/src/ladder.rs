//! Which renditions a source gets, and the command that makes them. Pure.

use std::fmt::Write as _;

use live_core::hls::Variant;
use media_sandbox::Program;

use crate::Rung;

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

/// Those below a source of this size, the largest first.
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
        // The level of H.264 that holds this size at 60 frames a second.
        let level = match self.width * self.height {
            0..=414_720 => 31,
            414_721..=921_600 => 32,
            921_601..=2_088_960 => 42,
            _ => 52,
        };
        Variant {
            name: self.name(),
            width: self.width,
            height: self.height,
            peak_bps: u64::from(self.rung.bitrate_kbps) * 1_000 + AUDIO_BPS,
            codec: format!("avc1.4d40{level:02x}"),
        }
    }
}

/// Reads fragmented MP4 from standard input, and writes each rendition as FLV to its pipe.
pub(crate) fn program(renditions: &[Rendition]) -> Program {
    let mut arguments = format!(
        "-copyts -protocol_whitelist pipe -max_pixels {PIXELS_MAX} -probesize 32 -threads 2 \
         -f mp4 -i pipe:0 -filter_threads 1"
    );
    for rendition in renditions {
        let Rendition { width, height, rung: Rung { bitrate_kbps: kbps, .. } } = rendition;
        // A source that changes its proportions gets bars.
        let fit = "force_original_aspect_ratio=decrease:force_divisible_by=2:flags=bilinear";
        let _ = write!(
            arguments,
            " -map 0:v -vf scale={width}:{height}:{fit},pad={width}:{height}:-1:-1,setsar=1 \
             -pix_fmt yuv420p -fps_mode passthrough -enc_time_base 1/1000 \
             -c:v libx264 -profile:v main -preset veryfast \
             -tune zerolatency -crf 23 -maxrate {kbps}k -bufsize {kbps}k -force_key_frames source \
             -forced-idr 1 -x264-params keyint=infinite:scenecut=0:force-cfr=0 \
             -flush_packets 1 -flvflags no_duration_filesize -f flv file:{}",
            rendition.name()
        );
    }
    Program { is_live: true, ..Program::ffmpeg(arguments.split(' ')) }
}

#[cfg(test)]
mod tests {
    use crate::Config;

    fn sizes(width: u32, height: u32) -> Vec<(u32, u32)> {
        let renditions = super::below(&Config::default().ladder, width, height);
        renditions.iter().map(|rendition| (rendition.width, rendition.height)).collect()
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
