//! The step `prepare`: makes a new asset playable, and chooses its cover.

use media_model::{Fault, FaultKind, asset::FileRole, step::Container};
use media_package::PackageError;

use super::{assemble::Assembly, audio_tracks, text_tracks, user_data};
use crate::{
    input::{Layout, Packaging, SLACK_S, Source, Titles, probe},
    plan::{
        assembly::{Target, Track},
        audio_tracks::{FurtherAudio, add_to_mp4},
        container::{Format, is_playable},
        cover,
        part::Part,
        picture::Picture,
        video::FRAME_RATE_MAX,
    },
    work::{MadeFile, StepOutcome, StepWork},
};

/// More than the sample of a candidate for the cover has.
const SAMPLE_BYTES_MAX: u64 = 1 << 20;
/// A piece of a recording that cannot be read is left out if it is no larger.
const STUB_BYTES_MAX: u64 = 1 << 20;
/// Displays the first frame of a copied video from time 0 on.
const ADVANCE_FIRST_FRAME: &str =
    r"-bsf:v setts=pts=if(eq(N\,0)\,0\,PTS):dts=if(eq(N\,0)\,DTS-PTS\,DTS)";

pub(super) async fn run(work: &StepWork<'_>) -> Result<StepOutcome, Fault> {
    let source = work.source;
    if source.traits.has_unreadable_audio {
        return Err(Fault::new(FaultKind::Unsupported, "this node's ffmpeg cannot read the audio"));
    }
    let further_audio = audio_tracks::further(work).await?;
    let source_is_playable = work.pieces.is_empty()
        && is_playable(source)
        && further_audio.iter().all(FurtherAudio::is_aac)
        && !Layout::of_file(&work.workspace.path(&source.name)).await?.is_cut;
    let mut files = Vec::new();
    let mut warnings = Vec::new();
    if source_is_playable || source.info.is_image() {
        files.extend(choose_cover(source, work).await?);
    } else {
        let main = convert(work, &further_audio, &mut warnings).await?;
        files
            .extend(choose_cover(if main.video().is_some() { &main } else { source }, work).await?);
        let container = if main.video().is_some() { Container::Mp4 } else { Container::M4a };
        let Format { extension, media_type, .. } = Format::of(container);
        let file = work.made(&main.name, format!("main.{extension}"), FileRole::Main, media_type);
        files.insert(0, MadeFile { playable: true, info: Some(main.info), ..file });
    }

    let titles = Titles::of(work.workspace, source).await?;
    let subtitles = text_tracks::extract(&titles, work).await?;
    let (chapters, of_chapters) = text_tracks::chapters(&titles, work).await?;
    let audio_count = usize::from(source.audio().is_some()) + further_audio.len();
    warnings.extend(left_out(source, audio_count, subtitles.len()));
    warnings.extend(of_chapters);
    warnings.extend(audio_tracks::undecoded(work).await?);
    files.extend(subtitles.into_iter().chain(chapters));
    let has_omitted_tracks =
        source.info.video.len() > 1 || audio_count < source.traits.audio_streams;
    Ok(StepOutcome {
        files,
        source_is_playable,
        has_omitted_tracks,
        warnings,
        ..StepOutcome::default()
    })
}

/// The warnings for a source of which so many tracks are offered.
fn left_out(source: &Source, audio_count: usize, subtitle_count: usize) -> Vec<String> {
    let warning = |kind: &str, all: usize, offered: usize, causes: &str| {
        (offered < all).then(|| format!("{offered} of {all} {kind} tracks are offered; {causes}"))
    };
    let audio_causes = "the others are empty, undecodable, of other programmes, or too many";
    let text_causes = "the others are empty, unreadable, images, GPS positions, or too many";

    let video = warning("video", source.info.video.len(), 1, "the others stay in the original");
    let audio = warning("audio", source.traits.audio_streams, audio_count, audio_causes);
    let text = warning("text", source.traits.subtitle_streams, subtitle_count, text_causes);
    video.into_iter().chain(audio).chain(text).collect()
}

async fn convert(
    work: &StepWork<'_>,
    further_audio: &[FurtherAudio],
    warnings: &mut Vec<String>,
) -> Result<Source, Fault> {
    let mut pieces = Vec::new();
    for (index, piece) in work.pieces.iter().enumerate() {
        let is_stub = tokio::fs::metadata(piece).await?.len() <= STUB_BYTES_MAX;
        match probe(work.workspace, piece, &format!("further{index}")).await {
            Ok(piece) => pieces.push(piece),
            // A node that died at the start of a piece must not cost the whole recording.
            Err(Fault { kind: FaultKind::Truncated | FaultKind::NotMedia, .. }) if is_stub => {}
            Err(fault) => return Err(fault),
        }
    }
    let parts: Vec<_> = [work.source].into_iter().chain(&pieces).map(Part::whole).collect();
    let mut target = Target::playable(&parts)?;
    let mut main = write_main(target, &parts, further_audio, work).await?;

    // A copy keeps some faults of its original, but no encoding makes a video shorter.
    if let Packaging::Refused(error) = main.traits.packaging
        && target.copies()
        && !matches!(error, PackageError::TooLarge(_))
    {
        target = Target::encoded_for_browsers(&parts)?;
        main = write_main(target, &parts, further_audio, work).await?;
    }
    if let Packaging::Refused(error) = main.traits.packaging {
        return Err(error.into());
    }

    if let Track::Encode(plan) = target.video
        && carries_cues(&target, &parts)
    {
        match user_data::carry(&parts, &main, plan.rate, work).await {
            Ok(cued) => return Ok(cued.unwrap_or(main)),
            // The recording matters more than its cues do.
            Err(fault) => warnings.push(format!("the recording's SEI is lost: {}", fault.message)),
        }
    }
    Ok(main)
}

/// Whether cues must be carried into an encoded video. Only a recording has several parts. An
/// upload's user data may say where it was made.
fn carries_cues(target: &Target, parts: &[Part<'_>]) -> bool {
    let may_have_cues = match parts {
        [part] => part.source.is_recording && user_data::has_sei(part.source),
        _ => true,
    };
    may_have_cues && matches!(target.video, Track::Encode(_))
}

async fn write_main(
    mut target: Target,
    parts: &[Part<'_>],
    further_audio: &[FurtherAudio],
    work: &StepWork<'_>,
) -> Result<Source, Fault> {
    // Cues find their frames by number, which needs the constant rate of joined parts.
    let assembly = if let [part] = parts
        && !carries_cues(&target, parts)
    {
        if let Track::Encode(plan) = &mut target.video {
            plan.is_constant =
                part.source.video().is_some_and(|video| video.frame_rate > FRAME_RATE_MAX);
        }
        let mut assembly = Assembly::convert(&target, part, &Picture::default())?;
        if matches!(target.video, Track::Copy(_)) && part.source.traits.video_delay > SLACK_S {
            assembly.command.output(ADVANCE_FIRST_FRAME);
        }
        if matches!(target.video, Track::Encode(_)) {
            assembly.keep_frames_in_order(part.source);
        }
        let may_copy = matches!(target.audio, Track::Copy(_));
        add_to_mp4(&mut assembly.command, part.source, further_audio, may_copy);
        assembly
    } else {
        Assembly::of(&target, parts, work).await?
    };
    assembly.write(Format::of(Container::Mp4), "main", work).await
}

pub(super) async fn choose_cover(
    source: &Source,
    work: &StepWork<'_>,
) -> Result<Option<MadeFile>, Fault> {
    let Some(stream) = source.video().or(source.info.cover_art.as_deref()) else { return Ok(None) };
    let mut chosen = None;
    for at_key_frames in [true, false] {
        let (command, count) = cover::candidates(source, stream, at_key_frames);
        match work.workspace.run(&command.program(0.0, 0.0..1.0)).await {
            // Audio plays without its cover art.
            Err(Fault { kind: FaultKind::Truncated, .. }) if source.video().is_none() => {
                return Ok(None);
            }
            result => drop(result?),
        }
        let mut samples = Vec::new();
        for index in 0..count {
            samples.push(work.read_start(&cover::files(index).1, SAMPLE_BYTES_MAX).await?);
        }
        chosen = cover::choose(&samples);
        if count == 1 || chosen.is_some_and(|(_, shows_something)| shows_something) {
            break;
        }
    }
    let file = cover::files(chosen.map_or(0, |(index, _)| index)).0;
    let image = cover::image(source, stream);
    let info = Some(image.info(cover::size(stream), work.bytes(&file).await?));
    Ok(Some(MadeFile {
        info,
        ..work.made(&file, format!("cover.{}", image.extension), FileRole::Cover, image.media_type)
    }))
}
