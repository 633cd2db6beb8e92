//! The steps that make one video: `transcode` and `edit`.

use std::collections::BTreeMap;

use media_model::{
    Fault,
    asset::FileRole,
    location::MediaInput,
    step::{AudioCodec, Container, Edit, Transcode},
};

use super::{
    assemble::Assembly,
    audio_tracks,
    edited_audio::EditedAudio,
    layers,
    prepare::choose_cover,
    segments::{Segmenter, require_export},
    sound,
};
use crate::{
    input::{Source, examine, probe},
    plan::{
        assembly::{Target, Track},
        audio_tracks::add_to_mp4,
        container::{Format, is_playable},
        part::Part,
        picture::Picture,
    },
    work::{Cut, MadeFile, StepOutcome, StepWork, of_field},
};

/// The name of a step's one file in its workspace.
const RESULT: &str = "result";

/// The further inputs of a step, each probed once.
#[derive(Default)]
struct Further<'a>(BTreeMap<&'a MediaInput, Source>);

impl<'a> Further<'a> {
    async fn add(
        &mut self,
        input: &'a MediaInput,
        field: &str,
        work: &StepWork<'_>,
    ) -> Result<(), Fault> {
        if !self.0.contains_key(input) {
            let name = format!("further{}", self.0.len());
            let source = probe(work.workspace, work.file(input)?, &name).await;
            self.0.insert(input, source.map_err(|fault| of_field(field, fault))?);
        }
        Ok(())
    }
}

pub(super) async fn transcode(
    transcode: &Transcode,
    work: &StepWork<'_>,
) -> Result<StepOutcome, Fault> {
    let target = Target::transcode(transcode, work.source)?;
    let mut part = Part::between(work.source, transcode.start, transcode.end)?;

    let mut warnings = Vec::new();
    if let (Track::Encode(plan), Some(stream)) = (&target.audio, work.source.audio()) {
        part.correction =
            sound::correction(&transcode.audio, part, stream, plan, &mut warnings, work).await?;
    }

    let picture = match target.video {
        Track::Encode(plan) => {
            let has_audio = target.audio != Track::Absent;
            layers::picture(&transcode.picture, part, &plan, has_audio, work).await?
        }
        Track::Absent | Track::Copy(_) => Picture::default(),
    };
    let mut further = Further::default();
    for (field, inputs) in [("head", &transcode.head), ("tail", &transcode.tail)] {
        for (index, input) in inputs.iter().enumerate() {
            further.add(input, &format!("{field}[{index}]"), work).await?;
        }
    }
    let mut assembly = if further.0.is_empty() {
        Assembly::convert(&target, &part, &picture)?
    } else {
        let unchanged = Picture::default();
        let whole = |input| Some((Part::whole(further.0.get(input)?), &unchanged));
        let head = transcode.head.iter().filter_map(whole);
        let tail = transcode.tail.iter().filter_map(whole);
        Assembly::join(&target, &head.chain([(part, &picture)]).chain(tail).collect::<Vec<_>>())?
    };
    assembly.share.start = layers::progress(&picture);

    let files = if transcode.play {
        write_played(assembly, &target, transcode, &mut warnings, work).await?
    } else if target.container == Container::Hls {
        let encryption = transcode.encryption.as_ref();
        let codec = target.video_codec();
        let segmenter = Segmenter::new(transcode.segment_duration, encryption, codec, work).await?;
        write_hls(assembly, &target, &segmenter, "transcode", work).await?
    } else {
        write_file(assembly, &target, "transcode", work).await?
    };

    Ok(layers::outcome(picture, files, warnings))
}

/// A transcode that stands for its input: with all audio tracks, and followed by its cover.
async fn write_played(
    mut assembly: Assembly,
    target: &Target,
    transcode: &Transcode,
    warnings: &mut Vec<String>,
    work: &StepWork<'_>,
) -> Result<Vec<MadeFile>, Fault> {
    if target.audio != Track::Absent {
        let all = Part::whole(work.source);
        let encoding = &transcode.audio;
        let mut further = audio_tracks::further(work).await?;
        for track in &mut further {
            let plan = track.plan(encoding);
            track.correction =
                sound::correction(encoding, all, &track.stream, &plan, warnings, work).await?;
        }
        add_to_mp4(&mut assembly.command, work.source, &further, false);
    }

    let mut files = write_file(assembly, target, "transcode", work).await?;
    files.extend(choose_cover(&examine(work.workspace, RESULT).await?, work).await?);
    Ok(files)
}

pub(super) async fn edit(edit: &Edit, work: &StepWork<'_>) -> Result<StepOutcome, Fault> {
    let mut further = Further::default();
    for (index, clip) in edit.clips.iter().enumerate() {
        if let Some(input) = &clip.input {
            further.add(input, &format!("clips[{index}].input"), work).await?;
        }
    }
    let mut parts = Vec::new();
    for (index, clip) in edit.clips.iter().enumerate() {
        let source = clip.input.as_ref().and_then(|input| further.0.get(input));
        let part = Part::between(source.unwrap_or(work.source), clip.start, clip.end);
        parts.push(part.map_err(|fault| of_field(&format!("clips[{index}]"), fault))?);
    }
    let finds_key_frames = parts.iter().all(|part| part.source.has_index() || part.start <= 0.0);
    let copy =
        Target::copy(&parts, edit.container).filter(|_| edit.at_key_frames && finds_key_frames);
    let target = copy.map_or_else(|| Target::like_first(&parts, edit.container), Ok)?;
    let audio = EditedAudio::cut(&target, &parts, work).await?;
    let mut assembly = Assembly::of(&target, &parts, work).await?;
    audio.add_to(&mut assembly.command);

    let files = if target.container == Container::Hls {
        let segmenter = Segmenter::new(None, None, target.video_codec(), work).await?;
        write_hls(assembly, &target, &segmenter, "edit", work).await?
    } else {
        write_file(assembly, &target, "edit", work).await?
    };

    let is_exact = !target.copies() || parts.iter().all(|part| part.start <= 0.0);
    let cut = |part: &Part<'_>| Cut { start: part.start, seconds: target.seconds(part) };
    let cuts = if is_exact { parts.iter().map(cut).collect() } else { Vec::new() };
    Ok(StepOutcome { files, cuts, ..StepOutcome::default() })
}

async fn write_file(
    assembly: Assembly,
    target: &Target,
    word: &str,
    work: &StepWork<'_>,
) -> Result<Vec<MadeFile>, Fault> {
    let format @ Format { extension, media_type, .. } = Format::of(target.container);
    let exported = work.export.map(|names| names.main(word, extension, None)).transpose()?;
    let result = assembly.write(format, RESULT, work).await?;
    let name = exported.unwrap_or_else(|| match result.video() {
        Some(video) => format!("{}p.{extension}", video.width.min(video.height)),
        None => format!("audio.{extension}"),
    });
    let file = work.made(&result.name, name, FileRole::Transcode, media_type);
    Ok(vec![MadeFile { playable: is_playable(&result), info: Some(result.info), ..file }])
}

async fn write_hls(
    mut assembly: Assembly,
    target: &Target,
    segmenter: &Segmenter<'_>,
    word: &str,
    work: &StepWork<'_>,
) -> Result<Vec<MadeFile>, Fault> {
    let name = require_export(work)?.main(word, "m3u8", None)?;
    if segmenter.is_fragmented && target.audio == Track::Copy(AudioCodec::Aac) {
        // The HLS muxer does not take the headers of MPEG-TS off AAC by itself.
        assembly.command.output("-bsf:a aac_adtstoasc");
    }
    assembly.command.output(segmenter.muxer(0));
    assembly.run(work).await?;
    let mut stream = segmenter.collect(word, None, name, FileRole::Transcode).await?;
    assembly.check_length(stream.seconds())?;
    stream.playlist.info = Some(segmenter.describe(&stream).await?);
    Ok(stream.files.into_iter().chain([stream.playlist]).collect())
}
