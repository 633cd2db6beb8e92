//! Subtitles that exist, for the steps that read them instead of the video.

use media_library::{AssetRecord, EncodingHints, StoredFile, to_webvtt};
use media_model::{
    Fault, FaultKind, asset::FileRole, info::MediaInfo, location::MediaInput,
    step::TranscriptSource,
};

use super::{Attempt, input::Input};
use crate::{
    rules::spec::{StepSpec, TaskSpec},
    store::StoredTask,
};

/// A day of speech in two languages has less.
const SUBTITLES_BYTES_MAX: u64 = 16 << 20;

/// A file of subtitles on this node.
pub(super) struct SubtitleInput {
    pub(super) input: Input,
    pub(super) webvtt: String,
    /// As a BCP 47 tag; empty: unknown.
    pub(super) language: String,
    /// What their video holds, if that is known.
    pub(super) video_info: Option<MediaInfo>,
}

impl Attempt {
    /// The subtitles that a step reads for `named`, its input; `None`: it reads the input as media.
    pub(super) async fn written(
        &self,
        task: &StoredTask,
        (spec, step): (&TaskSpec, &StepSpec),
        named: &MediaInput,
    ) -> Result<Option<SubtitleInput>, Fault> {
        let source = spec.transcript_source(step);
        if matches!(source, Some(TranscriptSource::Speech | TranscriptSource::Picture)) {
            return Ok(None);
        }
        let library = &self.tasks.parts.library;
        let (record, stored) = match named {
            MediaInput::Asset(id) => {
                let record = library.find(&task.scope, id).await?;
                let chosen = choose(&record, step).cloned();
                (record, chosen)
            }
            MediaInput::File(id) => {
                let stored = library.find_file(&task.scope, id).await?;
                let record = library.find(&task.scope, &stored.asset).await?;
                (record, Some(stored).filter(|it| it.file.role == FileRole::Subtitles))
            }
            MediaInput::Url(_) | MediaInput::Object(_) if source.is_none() => return Ok(None),
            MediaInput::Url(_) | MediaInput::Object(_) => {
                return self.outside(task, step, named).await.map(Some);
            }
        };
        let Some(stored) = stored else {
            let missing =
                || invalid("source: the input has no subtitles, or none in this language");
            return source.map_or(Ok(None), |_| Err(missing()));
        };
        self.stored_subtitles(&record, &stored).await.map(Some)
    }

    /// The subtitles of an asset that suit a step, if it has some.
    pub(super) async fn subtitles_of(
        &self,
        record: &AssetRecord,
        step: &StepSpec,
    ) -> Result<Option<SubtitleInput>, Fault> {
        match choose(record, step) {
            Some(stored) => self.stored_subtitles(record, stored).await.map(Some),
            None => Ok(None),
        }
    }

    async fn stored_subtitles(
        &self,
        record: &AssetRecord,
        stored: &StoredFile,
    ) -> Result<SubtitleInput, Fault> {
        let input = self.beside(record, stored).await?;
        let webvtt = String::from_utf8_lossy(&read(&input).await?).into_owned();
        let language = stored.file.language.clone();
        let video_info = if stored.file.has_own_timeline() {
            let excerpt = input.transcode.as_ref().and_then(|id| record.file(id));
            excerpt.and_then(|excerpt| excerpt.file.info.clone())
        } else {
            record.asset.info.clone()
        };
        Ok(SubtitleInput { input, webvtt, language, video_info })
    }

    /// An input that is itself a subtitle file, perhaps as an earlier step exported it.
    async fn outside(
        &self,
        task: &StoredTask,
        step: &StepSpec,
        named: &MediaInput,
    ) -> Result<SubtitleInput, Fault> {
        if step.export().is_none() {
            return Err(invalid("output: a file of subtitles from outside needs an export"));
        }
        let input = self.input(task, named).await?;
        let webvtt = to_webvtt(&read(&input).await?, EncodingHints::default())
            .map_err(|error| Fault::new(FaultKind::Unsupported, error))?;
        let earlier = step.predecessor().and_then(|index| task.status.steps.get(index));
        let file = earlier.and_then(|earlier| earlier.files.first());
        let language = file.map(|file| file.language.clone()).unwrap_or_default();
        let is_of_input =
            |index| task.spec.steps.get(index).is_some_and(|it: &StepSpec| it.input_step.is_none());
        let video_info =
            task.status.info.clone().filter(|_| step.predecessor().is_some_and(is_of_input));
        Ok(SubtitleInput { input, webvtt, language, video_info })
    }
}

fn choose<'a>(record: &'a AssetRecord, step: &StepSpec) -> Option<&'a StoredFile> {
    let files: Vec<_> = record.files.iter().map(|stored| &stored.file).collect();
    let chosen = media_speech::choose_subtitles(&files, step.transcript_language())?;
    record.files.iter().find(|stored| stored.file.id == chosen.id)
}

pub(super) async fn read(input: &Input) -> Result<Vec<u8>, Fault> {
    if tokio::fs::metadata(&input.file.path).await?.len() > SUBTITLES_BYTES_MAX {
        let cause = format!("subtitles have at most {SUBTITLES_BYTES_MAX} bytes");
        return Err(Fault::new(FaultKind::TooLarge, cause));
    }
    Ok(tokio::fs::read(&input.file.path).await?)
}

fn invalid(cause: &str) -> Fault {
    Fault::new(FaultKind::InvalidParameter, cause)
}
