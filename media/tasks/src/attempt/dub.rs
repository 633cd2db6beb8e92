//! The step `dub`, and the tracks that a transcode names by their language.
//!
//! Steps that make tracks can form a *chain* by their `inputStep`, such as `subtitles`, `translate`
//! and `dub`. A transcode at its end reads the video that the chain began with. It takes each track
//! from the last step of the chain that has made one in the language, or else from the asset.

use media_library::AssetRecord;
use media_model::{
    Fault, FaultKind,
    asset::FileRole,
    language::shortest_tag,
    location::MediaInput,
    step::{Dub, Step},
    task::StepFile,
    timeline::Timeline,
};
use media_sandbox::Workspace;
use media_speech::{Hints, TextWork, dubbing::DubWork};
use media_steps::{Source, StepOutcome};

use super::{
    Attempt,
    input::{self, Input},
};
use crate::{
    rules::spec::{StepSpec, TaskSpec},
    store::StoredTask,
};

/// A transcode whose tracks have been found.
pub(super) struct WithTracks {
    /// It reads its video, and names its subtitles as a file.
    pub(super) step: StepSpec,
    pub(super) dub: Option<MediaInput>,
}

/// Speaks the subtitles of `work`. `video` is theirs, unless they came alone.
pub(super) async fn speak(
    attempt: &Attempt,
    task: &StoredTask,
    dub: &Dub,
    work: TextWork<'_>,
    video: Option<MediaInput>,
) -> Result<StepOutcome, Fault> {
    let parts = &attempt.tasks.parts;
    let hints = Hints { language: dub.language.as_deref(), ..Hints::default() };
    let subtitles = &parts.speech.transcript(hints, work, 0.0).await?;
    if dub.language.as_deref().is_some_and(|wanted| !is_akin(wanted, &subtitles.language)) {
        let tag = &subtitles.language;
        return Err(invalid(format!("language: the subtitles are in {tag}; translate them first")));
    }

    let TextWork { workspace, export, .. } = work;
    let Some(video) = video else {
        return parts.dubbing.dub(dub, DubWork { workspace, subtitles, video: None, export }).await;
    };
    let input = attempt.input(task, &video).await?;
    input.file.outline.require_whole()?;
    let source = media_steps::probe(workspace, &input.file.path, "video").await?;
    parts.dubbing.dub(dub, DubWork { workspace, subtitles, video: Some(&source), export }).await
}

impl WithTracks {
    /// `None`: the step names no track.
    pub(super) async fn find(
        attempt: &Attempt,
        task: &StoredTask,
        (spec, step): (&TaskSpec, &StepSpec),
    ) -> Result<Option<Self>, Fault> {
        let mut found = step.clone();
        let Step::Transcode(transcode) = &mut found.step else { return Ok(None) };
        if !transcode.names_track() {
            return Ok(None);
        }

        let mut made = Vec::new();
        let mut first = step;
        while let Some(earlier) = spec.predecessor(first).filter(|it| it.makes_tracks()) {
            let status = first.predecessor().and_then(|index| task.status.steps.get(index));
            made.extend(status.into_iter().flat_map(|status| &status.files));
            first = earlier;
        }
        let video = first.predecessor().map(|index| input::result_of(task, index)).transpose()?;
        let asset = whole_asset(attempt, task, video.as_ref().unwrap_or(&spec.input)).await?;
        let tracks = Tracks { made, asset };

        if let Some(burnt) = &mut transcode.picture.subtitles
            && let Some(language) = burnt.track.take()
        {
            burnt.file = Some(tracks.find(FileRole::Subtitles, &language)?);
        }
        let language = transcode.audio.track.as_deref();
        let dub = language.map(|language| tracks.find(FileRole::Audio, language)).transpose()?;

        found.input_step = first.input_step;
        Ok(Some(Self { step: found, dub }))
    }

    /// Gives `source` the audio of the dub, if one is named, and adds that to the `further` inputs.
    pub(super) async fn apply(
        &self,
        attempt: &Attempt,
        task: &StoredTask,
        workspace: &Workspace,
        source: &mut Source,
        further: &mut Vec<(MediaInput, Input)>,
    ) -> Result<(), Fault> {
        let Some(named) = &self.dub else { return Ok(()) };
        let input = attempt.input(task, named).await?;

        *source = source.dubbed(media_steps::probe(workspace, &input.file.path, "dub").await?)?;
        further.push((named.clone(), input));
        Ok(())
    }
}

/// The tracks that fit a transcode's video.
struct Tracks<'a> {
    /// The results of its chain, the last step's first.
    made: Vec<&'a StepFile>,
    asset: Option<AssetRecord>,
}

impl Tracks<'_> {
    /// The track of this very language, or else one of another region.
    fn find(&self, role: FileRole, language: &str) -> Result<MediaInput, Fault> {
        let made = self.made.iter().filter(|file| file.role == role).filter_map(|file| {
            let exported = file.object.clone().map(MediaInput::Object);
            Some((&file.language, exported.or_else(|| file.file.clone().map(MediaInput::File))?))
        });
        let offered = self.asset.iter().flat_map(|asset| match role {
            FileRole::Audio => asset.offered_audio(),
            _ => asset.offered_subtitles(),
        });
        let offered = offered.map(|it| (&it.file.language, MediaInput::File(it.file.id.clone())));

        let akin = made.chain(offered).filter(|(tag, _)| is_akin(tag, language));
        let is_other = |tag: &str| !shortest_tag(tag).eq_ignore_ascii_case(&shortest_tag(language));
        akin.min_by_key(|(tag, _)| is_other(tag)).map(|(_, input)| input).ok_or_else(|| {
            let (field, kind) = match role {
                FileRole::Audio => ("audio.track", "dub"),
                _ => ("picture.subtitles.track", "subtitles"),
            };
            let remedy = "name the step that makes such a track in inputStep";
            invalid(format!("{field}: the video has no {kind} in {language}; {remedy}"))
        })
    }
}

/// The asset whose times `video` has, if any.
async fn whole_asset(
    attempt: &Attempt,
    task: &StoredTask,
    video: &MediaInput,
) -> Result<Option<AssetRecord>, Fault> {
    let library = &attempt.tasks.parts.library;
    match video {
        MediaInput::Asset(id) => Ok(Some(library.find(&task.scope, id).await?)),
        MediaInput::File(id) => {
            let stored = library.find_file(&task.scope, id).await?;
            let record = library.find(&task.scope, &stored.asset).await?;
            Ok((record.timeline_of(&stored) == Timeline::Asset).then_some(record))
        }
        MediaInput::Url(_) | MediaInput::Object(_) => Ok(None),
    }
}

/// Whether two tags name one language, whatever their regions.
fn is_akin(one: &str, other: &str) -> bool {
    let primary = |tag| shortest_tag(tag).split(['-', '_']).next().map(str::to_lowercase);
    primary(one) == primary(other)
}

fn invalid(cause: String) -> Fault {
    Fault::new(FaultKind::InvalidParameter, cause)
}
