//! Finds tracks whose coding changes midway, as between the programmes of a broadcast. An MP4
//! describes a track once, so a copy would be decoded wrongly from the change on.

use media_model::{Fault, FaultKind, unit::Seconds};
use media_sandbox::{Program, Workspace};

use super::{Source, Timeline, lines::read_lines};
use crate::number::kbps;

/// The containers in which AAC can bring a new configuration.
const AAC_CONTAINERS: [&str; 5] = ["aac", "flv", "live_flv", "mpeg", "mpegts"];
/// Packets of a rate that is so many times the first overrun the next timestamp of MPEG-TS. FFmpeg
/// takes each overrun for a jump of the clock, and stretches all tracks.
const RISE_FACTOR_MAX: f64 = 1.25;
/// Fewer seconds at such a rate are damaged frames.
const RISEN_S_MAX: f64 = 0.5;

/// Notes the changes in the traits of a file that is no MP4.
pub(super) async fn find(workspace: &Workspace, source: &mut Source) -> Result<(), Fault> {
    if !source.traits.has_changing_video {
        source.traits.has_changing_video = changes_parameter_sets(workspace, source).await?;
    }
    if !AAC_CONTAINERS.contains(&source.info.container.as_str()) {
        return Ok(());
    }

    let mut tracks = Vec::new();
    for audio in source.info.audio.iter().filter(|audio| audio.codec == "aac") {
        tracks.push(decode(workspace, source, audio.index).await?);
    }
    let Source { info, traits, .. } = source;
    traits.has_changing_audio = tracks.iter().any(|track| track.changes_format);

    // FFmpeg times the packets that have no timestamp of their own by the first sample rate.
    let Some(track) = tracks.iter().find(|track| track.changes_rate) else { return Ok(()) };
    traits.has_misleading_audio_times = true;
    if info.container == "mpegts" && tracks.iter().any(|track| track.risen_seconds > RISEN_S_MAX) {
        let cause = "the sample rate of the audio rises midway by more than a quarter";
        return Err(Fault::new(FaultKind::Unsupported, cause));
    }
    if info.container == "aac" {
        traits.timeline = Timeline::Discontinuous;
        info.duration = Seconds((track.seconds * 1e6).round() / 1e6);
        info.bitrate_kbps = kbps(info.bytes, track.seconds);
    }
    Ok(())
}

/// Whether the samples of H.264 or HEVC hold differing sequence parameter sets. Nothing is decoded.
async fn changes_parameter_sets(workspace: &Workspace, source: &Source) -> Result<bool, Fault> {
    let Some(video) = source.video() else { return Ok(false) };
    let filters = match video.codec.as_str() {
        // The first filter brings the header's set into those key frames that have none.
        "h264" => "h264_mp4toannexb,filter_units=pass_types=7",
        "hevc" => "filter_units=pass_types=33",
        _ => return Ok(false),
    };
    let output = format!("-map 0:{} -c copy -bsf:v {filters} -f framecrc -", video.index);

    let mut first = None;
    let mut differs = false;
    let compare = |line: &str| {
        if !line.starts_with('#')
            && let Some(checksum) = line.split(", ").find(|field| field.starts_with("0x"))
        {
            differs |= first.get_or_insert_with(|| checksum.to_owned()) != checksum;
        }
    };
    up_to_damage(read_lines(workspace, &ffmpeg(source, &output), compare, |_| {}).await)?;
    Ok(differs)
}

async fn decode(workspace: &Workspace, source: &Source, index: u32) -> Result<AudioScan, Fault> {
    let output = format!("-loglevel info -map 0:{index} -af ashowinfo -f null -");
    let mut scan = AudioScan::default();
    let program = ffmpeg(source, &output);
    up_to_damage(read_lines(workspace, &program, |_| {}, |line| scan.read(line)).await)?;
    Ok(scan)
}

fn ffmpeg(source: &Source, output: &str) -> Program {
    Program::ffmpeg(source.arguments().into_iter().chain(output.split(' ').map(String::from)))
}

/// A step that needs the damaged track reports it, and the others still work.
fn up_to_damage(result: Result<(), Fault>) -> Result<(), Fault> {
    match result {
        Err(Fault { kind: FaultKind::Truncated | FaultKind::Unsupported, .. }) => Ok(()),
        result => result,
    }
}

/// What the decoded frames of an audio track have shown so far.
#[derive(Debug, Default)]
struct AudioScan {
    /// The sample rate and the channels of the first frame.
    first: Option<(u32, u32)>,
    changes_format: bool,
    changes_rate: bool,
    seconds: f64,
    /// Those at a rate beyond [`RISE_FACTOR_MAX`].
    risen_seconds: f64,
}

impl AudioScan {
    /// Takes a line of FFmpeg's log.
    fn read(&mut self, line: &str) {
        let Some(frame) = line.strip_prefix("[Parsed_ashowinfo") else { return };
        let field = |key: &str| -> Option<u32> {
            frame.split(' ').find_map(|field| field.strip_prefix(key))?.parse().ok()
        };
        let (Some(rate @ 1..), Some(channels), Some(samples)) =
            (field("rate:"), field("channels:"), field("nb_samples:"))
        else {
            return;
        };

        let first = *self.first.get_or_insert((rate, channels));
        self.changes_format |= first != (rate, channels);
        self.changes_rate |= first.0 != rate;

        let seconds = f64::from(samples) / f64::from(rate);
        self.seconds += seconds;
        if f64::from(rate) > f64::from(first.0) * RISE_FACTOR_MAX {
            self.risen_seconds += seconds;
        }
    }
}
