//! Replaces what the headers of a file state with what its packets show.

use media_model::{Fault, FaultKind};
use media_sandbox::{Program, Workspace};

use super::{
    Layout, Packaging, Source, Timeline, changes,
    extents::{Extents, SLACK_S},
    headers::{Headers, WINDOW_BYTES_MAX, ask},
    lines::read_lines,
    packaging::PackagedTracks,
    packets::{self, PacketScan, TrackScan},
    report::{FRAME_RATE_MAX, Symptoms},
    source::is_far_shorter,
};

/// How far behind the first packet of a late stream FFmpeg looks for its coding.
const WINDOW_MARGIN_BYTES: u64 = 5 << 20;

/// Of an MP4, whose index lists its packets. They are read only if it contradicts the headers.
pub(super) async fn mp4(
    workspace: &Workspace,
    Headers { mut source, stated }: Headers,
    layout: Layout,
) -> Result<Source, Fault> {
    let packaged = PackagedTracks::of_file(workspace.path(&source.name)).await?;
    let is_confirmed = !layout.is_cut
        && layout.has_audio == source.audio().is_some()
        && packaged.judge(&source.info, &stated) == Packaging::Exact
        && source.info.audio.iter().all(|it| stated.of(it.index).is_some_and(|it| !it.is_empty()))
        && source.video().is_none_or(|video| video.frame_rate > 0.0);

    if is_confirmed {
        stated.apply(&mut source.info, &mut source.traits);
        source.traits.frame_durations = packaged.frame_durations;
    } else {
        let (scan, is_cut) = scan(workspace, &source).await?;
        let extents = scan.extents(stated.origin);
        // A box that states too many bytes does no harm while all samples are there.
        let lacks_samples =
            is_cut || (layout.is_cut && extents.falls_short_of(&stated, &source.info));
        if lacks_samples && !layout.is_fragmented {
            return Err(Fault::new(FaultKind::Truncated, "the input ends within its samples"));
        }
        source.traits.packaging = packaged.judge(&source.info, &extents);
        take_scan(&mut source, &scan, &extents, lacks_samples && !layout.is_duration_unknown);
    }

    if layout.is_edited {
        source.traits.timeline = Timeline::Edited;
    }
    Ok(source)
}

/// Of any other container. All packets are read.
pub(super) async fn stream(workspace: &Workspace, mut headers: Headers) -> Result<Source, Fault> {
    let (mut packets, mut is_cut) = scan(workspace, &headers.source).await?;
    if may_lack_late_stream(&headers.source, &packets) {
        let count = |it: &Headers| it.source.info.video.len() + it.source.info.audio.len();
        let name = &headers.source.name;
        let wider = ask(workspace, name, WINDOW_BYTES_MAX, "", &mut Symptoms::default()).await?;
        if count(&wider) > count(&headers) {
            headers = wider;
            (packets, is_cut) = scan(workspace, &headers.source).await?;
        }
    }

    let Headers { mut source, stated } = headers;
    let last_start = packets.tracks().values().map(|track| track.position).max().unwrap_or(0);
    let needed_bytes = last_start.saturating_add(WINDOW_MARGIN_BYTES);
    source.traits.window_bytes = source.traits.window_bytes.min(needed_bytes);
    packets.end_audio_as_stated(&stated);
    take_scan(&mut source, &packets, &packets.extents(stated.origin), is_cut);

    let video = source.video().and_then(|video| packets.tracks().get(&video.index));
    source.traits.has_changing_video = video.is_some_and(|track| track.has_new_configuration);
    changes::find(workspace, &mut source).await?;
    Ok(source)
}

/// Lists all packets, and returns also whether the file ends amid one.
async fn scan(workspace: &Workspace, source: &Source) -> Result<(PacketScan, bool), Fault> {
    let options = packets::OPTIONS.split_whitespace().map(String::from);
    let program = Program::ffprobe(options.chain(source.arguments()));
    let mut scan = PacketScan::new(&source.info);
    let mut symptoms = Symptoms::default();

    let listed =
        read_lines(workspace, &program, |line| scan.read(line), |line| symptoms.read(line)).await;
    match listed {
        Ok(()) => Ok((scan, symptoms.is_cut)),
        // What comes before the damage can still be used.
        Err(fault) if fault.kind == FaultKind::Truncated => Ok((scan, true)),
        Err(fault) => Err(fault),
    }
}

/// Whether a stream may begin behind the part of the file that the probe has analysed.
fn may_lack_late_stream(source: &Source, scan: &PacketScan) -> bool {
    let info = &source.info;
    let is_known = |index: u32| info.audio.iter().any(|audio| audio.index == index);
    match info.container.as_str() {
        "mpegts" => scan.tracks().iter().any(|(index, it)| !it.is_video && !is_known(*index)),
        // These announce no streams, and `ffprobe` lists no packets of those that it has missed.
        "flv" | "live_flv" | "mpeg" => info.video.is_empty() || info.audio.is_empty(),
        _ => false,
    }
}

fn take_scan(source: &mut Source, scan: &PacketScan, extents: &Extents, is_cut: bool) {
    if is_cut {
        source.traits.duration_before_cut = source.info.duration.0;
        // Steps that need the missing part then fail, and those that do not still work.
        let is_short = is_far_shorter(extents.duration(&source.info), source.info.duration.0);
        if is_short && source.states_duration() {
            return;
        }
    }

    let Source { info, traits, .. } = source;
    let tracks = scan.tracks();
    info.audio.retain(|audio| tracks.contains_key(&audio.index));
    if let Some(video) = info.video.first_mut()
        && let Some(track) = tracks.get(&video.index)
        && (video.frame_rate <= 0.0 || !track.has_timestamps)
    {
        video.frame_rate = track.rate().min(FRAME_RATE_MAX);
    }

    let video = info.video.first().and_then(|video| tracks.get(&video.index));
    traits.frame_durations = video.map(TrackScan::frame_durations).unwrap_or_default();

    let mut audio = info.audio.iter().filter_map(|audio| tracks.get(&audio.index));
    traits.has_audio_gaps = audio.any(|track| track.longest_gap > SLACK_S);
    traits.has_unreadable_audio = info.audio.is_empty() && tracks.values().any(|it| !it.is_video);
    traits.has_long_pause = scan.has_long_pause();
    traits.timeline = scan.timeline();
    extents.apply(info, traits);
}
