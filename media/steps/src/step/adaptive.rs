//! The step `adaptive`: renditions, which an export packages as HLS or DASH.

use media_model::{
    Fault,
    asset::FileRole,
    info::MediaInfo,
    language::track_language_tag,
    step::{Adaptive, Container, StreamingFormat, VideoCodec},
};

use super::{
    assemble::{check_length, check_limit},
    audio_tracks, layers,
    prepare::choose_cover,
    segments::Segmenter,
    sound,
};
use crate::{
    export::{
        ExportNames,
        audio_group::{AudioRendition, with_audio_group},
        codec::video_codec,
        dash::{Representation, with_lists},
        hls::{Variant, multivariant},
        reference,
    },
    input::examine,
    plan::{
        assembly::SEGMENT_S,
        audio_tracks::{all_streams, further_audio_file},
        container::Format,
        ladder::{Ladder, rendition_file, video_info},
        part::{Part, limit},
        picture::Picture,
        unfit,
    },
    work::{MadeFile, StepOutcome, StepWork},
};

/// The word of the default names.
const WORD: &str = "adaptiveDynamicStreaming";
/// Where the progress stands when all is encoded.
const ENCODED: f64 = 0.95;
/// An MP4 with its index first has its sample description within so many bytes.
const HEAD_BYTES: u64 = 4_096;

pub(super) async fn run(adaptive: &Adaptive, work: &StepWork<'_>) -> Result<StepOutcome, Fault> {
    let mut ladder = Ladder::new(adaptive, work.source)?;
    if ladder.audio.is_some() {
        ladder.further_audio = audio_tracks::further(work).await?;
    }
    let warnings = correct_audio(adaptive, &mut ladder, work).await?;

    let all = Part::whole(work.source);
    let picture = match ladder.renditions.first() {
        Some(top) => {
            layers::picture(&adaptive.picture, all, top, ladder.audio.is_some(), work).await?
        }
        None => Picture::default(),
    };
    let files = encode(adaptive, &ladder, &picture, work).await?;

    Ok(layers::outcome(picture, files, warnings))
}

/// A cover from the largest rendition, after a step `adaptive` that has made video.
///
/// # Errors
/// A worker fails.
pub async fn cover_of_renditions(work: &StepWork<'_>) -> Result<Option<MadeFile>, Fault> {
    choose_cover(&examine(work.workspace, &rendition_file(0)).await?, work).await
}

/// Measures each audio track by itself, and returns the warnings.
async fn correct_audio(
    adaptive: &Adaptive,
    ladder: &mut Ladder,
    work: &StepWork<'_>,
) -> Result<Vec<String>, Fault> {
    let all = Part::whole(work.source);
    let mut warnings = Vec::new();
    if let (Some(plan), Some(stream)) = (&ladder.audio, work.source.audio()) {
        ladder.correction =
            sound::correction(&adaptive.audio, all, stream, plan, &mut warnings, work).await?;
    }

    for track in &mut ladder.further_audio {
        let plan = track.plan(&adaptive.audio);
        track.correction =
            sound::correction(&adaptive.audio, all, &track.stream, &plan, &mut warnings, work)
                .await?;
    }
    Ok(warnings)
}

/// The renditions for the library, or the files of an export.
async fn encode(
    adaptive: &Adaptive,
    ladder: &Ladder,
    picture: &Picture<'_>,
    work: &StepWork<'_>,
) -> Result<Vec<MadeFile>, Fault> {
    let all = Part::whole(work.source);
    let seconds = work.source.duration();
    let share = layers::progress(picture)..ENCODED;
    let mut command = ladder.encode(work.source, picture)?;
    for (index, track) in ladder.further_audio.iter().enumerate() {
        track.write_rendition(
            &mut command,
            work.source,
            &adaptive.audio,
            &further_audio_file(index),
        );
    }
    work.workspace.run(&command.program(seconds, share)).await?;
    if let Some(top) = ladder.renditions.first() {
        work.workspace.run(&ladder.list_key_frames("keys").program(0.0, ENCODED..1.0)).await?;
        let last = ladder.check_alignment(&work.read("keys").await?)?;
        check_limit(last + top.key_frame_interval.min(SEGMENT_S), limit(&all))?;
        // Only of these is the video's own duration known to be stated.
        if let Some(video) = work.source.video().filter(|_| work.source.states_duration()) {
            check_length(last + top.key_frame_interval, video.duration.0)?;
        }
    }
    let mut files = renditions(ladder, work).await?;
    files.extend(audio_tracks::renditions(ladder, &adaptive.audio, work).await?);
    let Some(names) = work.export else { return Ok(files) };
    let (parts, top) = match adaptive.format {
        StreamingFormat::Hls => export_hls(adaptive, ladder, names, work).await?,
        StreamingFormat::Dash => export_dash(adaptive, ladder, names, work).await?,
    };
    let info = Some(export_info(&files, adaptive.format));
    Ok(parts.into_iter().chain([MadeFile { info, ..top }]).collect())
}

/// The renditions, the largest first.
async fn renditions(ladder: &Ladder, work: &StepWork<'_>) -> Result<Vec<MadeFile>, Fault> {
    let (seconds, mut files) = (work.source.duration(), Vec::<MadeFile>::new());
    for (index, plan) in ladder.renditions.iter().enumerate() {
        let (file, lines) = (rendition_file(index), plan.framing.size.0.min(plan.framing.size.1));
        let name =
            Some(format!("{lines}p.mp4")).filter(|name| files.iter().all(|it| it.name != *name));
        let name = name.unwrap_or_else(|| format!("{lines}p-{index}.mp4"));
        files.push(MadeFile {
            info: Some(video_info(plan, seconds, work.bytes(&file).await?)),
            playable: matches!(plan.codec, VideoCodec::H264 | VideoCodec::Hevc),
            ..work.made(&file, name, FileRole::Rendition, "video/mp4")
        });
    }
    Ok(files)
}

/// What the top manifest of an export holds: the streams of all its renditions.
#[must_use]
pub fn export_info(files: &[MadeFile], format: StreamingFormat) -> MediaInfo {
    let container = if format == StreamingFormat::Hls { "hls" } else { "dash" };
    let mut all = MediaInfo { container: container.into(), ..MediaInfo::default() };
    for info in files.iter().filter_map(|file| file.info.clone()) {
        (all.duration, all.bytes) = (info.duration, all.bytes + info.bytes);
        all.bitrate_kbps = all.bitrate_kbps.max(info.bitrate_kbps);
        all.video.extend(info.video);
        all.audio.extend(info.audio);
    }
    all
}

/// Each variant has the audio in its segments, which every player takes.
async fn export_hls(
    adaptive: &Adaptive,
    ladder: &Ladder,
    names: &ExportNames,
    work: &StepWork<'_>,
) -> Result<(Vec<MadeFile>, MadeFile), Fault> {
    let codec = ladder.renditions.first().map(|plan| plan.codec);
    let segmenter =
        Segmenter::new(adaptive.segment_duration, adaptive.encryption.as_ref(), codec, work)
            .await?;
    let command = ladder.package_variants(|index| segmenter.muxer(index));
    work.workspace.run(&command.program(work.source.duration(), ENCODED..1.0)).await?;
    let (top, mut parts, mut variants) = (names.main(WORD, "m3u8", None)?, Vec::new(), Vec::new());
    for index in 0..ladder.renditions.len().max(1) {
        let name = names.secondary(WORD, "m3u8", Some(index))?;
        let stream = segmenter.collect(WORD, Some(index), name, FileRole::Rendition).await?;
        let plan = ladder.renditions.get(index);
        let head = work.read_start(&rendition_file(index), HEAD_BYTES).await?;
        let codecs = plan.map(|_| video_codec(&head)).into_iter();
        let codecs = codecs.chain(ladder.audio.map(|_| Some("mp4a.40.2".into())));
        variants.push(Variant {
            uri: reference(&top, &stream.playlist.name),
            segments: stream.segments,
            video: plan.map(|it| (it.framing.size.0, it.framing.size.1, it.rate.per_second())),
            codecs: codecs.collect::<Option<Vec<_>>>().map(|codecs| codecs.join(",")),
        });
        parts.extend(
            stream.files.into_iter().chain([MadeFile { is_part: true, ..stream.playlist }]),
        );
    }
    let audio = collect_audio(ladder, &segmenter, names, &mut parts, work).await?;
    work.write("top.m3u8", with_audio_group(multivariant(&variants), &audio)).await?;
    Ok((
        parts,
        work.made("top.m3u8", top, FileRole::Rendition, Format::of(Container::Hls).media_type),
    ))
}

/// The audio tracks of an HLS export. The files of the further ones are added to `parts`.
async fn collect_audio(
    ladder: &Ladder,
    segmenter: &Segmenter<'_>,
    names: &ExportNames,
    parts: &mut Vec<MadeFile>,
    work: &StepWork<'_>,
) -> Result<Vec<AudioRendition>, Fault> {
    let streams = all_streams(work.source, &ladder.further_audio);
    let mut tracks: Vec<_> = streams
        .map(|it| AudioRendition { language: track_language_tag(&it.language), uri: None })
        .collect();

    let top = names.main(WORD, "m3u8", None)?;
    for (index, track) in (ladder.renditions.len().max(1)..).zip(tracks.iter_mut().skip(1)) {
        let name = names.secondary(WORD, "m3u8", Some(index))?;
        let stream = segmenter.collect(WORD, Some(index), name, FileRole::Rendition).await?;
        track.uri = Some(reference(&top, &stream.playlist.name));
        parts.extend(stream.files);
        parts.push(MadeFile { is_part: true, ..stream.playlist });
    }
    Ok(tracks)
}

async fn export_dash(
    adaptive: &Adaptive,
    ladder: &Ladder,
    names: &ExportNames,
    work: &StepWork<'_>,
) -> Result<(Vec<MadeFile>, MadeFile), Fault> {
    if adaptive.encryption.is_some() {
        return Err(unfit("encryption", "aes128 is for HLS"));
    }
    let command = ladder.package_dash(
        adaptive.segment_duration.map_or(SEGMENT_S, |it| it.0),
        work.source,
        "top.mpd",
    );
    work.workspace.run(&command.program(work.source.duration(), ENCODED..1.0)).await?;
    let (top, mut parts, mut all) = (names.main(WORD, "mpd", None)?, Vec::new(), Vec::new());
    for index in 0..ladder.file_count() {
        let media_type = if index < ladder.renditions.len() { "video/mp4" } else { "audio/mp4" };
        let mut add = |file: &str, name: String| {
            let uri = reference(&top, &name);
            parts.push(MadeFile {
                is_part: true,
                ..work.made(file, name, FileRole::Rendition, media_type)
            });
            uri
        };
        let init = add(&format!("stream{index}.mp4"), names.init_segment(WORD, "mp4", index)?);
        let mut segments = Vec::new();
        for number in 0.. {
            let file = format!("stream{index}-{}.m4s", number + 1);
            if !tokio::fs::try_exists(work.workspace.path(&file)).await? {
                break;
            }
            segments.push(add(&file, names.segment(WORD, "m4s", Some(index), number)?));
        }
        let codec = video_codec(&work.read_start(&rendition_file(index), HEAD_BYTES).await?);
        all.push(Representation { codec, init, segments });
    }
    work.write("top.mpd", with_lists(&work.read("top.mpd").await?, &all)).await?;
    Ok((parts, work.made("top.mpd", top, FileRole::Rendition, "application/dash+xml")))
}
