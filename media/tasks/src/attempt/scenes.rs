//! The steps `split` and `highlights`: what they read beside the video, and where their passages
//! are stored.

use media_library::{AssetRecord, Change};
use media_model::{
    Fault, FaultKind,
    asset::{FileRole, NewAsset},
    audience::{AUDIENCE_FILE, AudienceTimeline},
    location::{MediaInput, ObjectPath},
    passage::{Excerpt, Passage, Placement, Scenes},
    step::Step,
};
use media_speech::{
    Words,
    scenes::{MadePassage, MadeScenes, SceneWork},
};
use media_steps::{Cut, MadeFile, StepOutcome, StepWork};

use super::{
    Attempt, export,
    heritage::Heir,
    input::Input,
    keep::{self, StepResults},
    written,
};
use crate::{
    rules::{names::InputName, spec::StepSpec},
    store::StoredTask,
};

/// The names, tags and descriptions of all the assets that one step makes. They share a command of
/// 1 MiB with 1 KiB more for each asset, and with the task's status, its event and its callback.
const TEXTS_BYTES_MAX: usize = 128 << 10;
/// The report's name in the workspace.
const REPORT: &str = "scenes-report.json";

/// Does the step, and stores what it made. `named` is its input as the task names it.
pub(super) async fn perform(
    attempt: &Attempt,
    task: &StoredTask,
    step: &StepSpec,
    (named, input): (&MediaInput, &Input),
    work: &StepWork<'_>,
) -> Result<StepResults, Fault> {
    let made = find(attempt, task, step, named, work).await?;
    let videos = made.passages.iter().chain(&made.reel).filter_map(|it| it.video.as_ref());
    let transcoded = videos.filter_map(|it| Some(it.info.as_ref()?.duration.duration())).sum();

    let (mut results, scenes) = match step.export() {
        Some(folder) => export_scenes(attempt, task, &folder.location, work, made).await?,
        None => keep_scenes(attempt, task, step, input, work, made).await?,
    };
    results.transcoded = transcoded;

    results.products.scenes = Some(scenes.abridged(task.spec.scenes_bytes_max()));
    Ok(results)
}

async fn find(
    attempt: &Attempt,
    task: &StoredTask,
    step: &StepSpec,
    named: &MediaInput,
    video: &StepWork<'_>,
) -> Result<MadeScenes, Fault> {
    // Any other file of an asset may be cut, and so have a time line of its own.
    let record = match named {
        MediaInput::Asset(id) => Some(attempt.tasks.parts.library.find(&task.scope, id).await?),
        MediaInput::File(_) | MediaInput::Url(_) | MediaInput::Object(_) => None,
    };

    let mut subtitles = None;
    let mut audience = None;
    if let Some(record) = &record {
        subtitles = attempt.subtitles_of(record, step).await?;
        if matches!(step.step, Step::Highlights(_)) {
            audience = read_audience(attempt, record).await?;
        }
    }

    let words = subtitles.as_ref().map_or(Words::Spoken(video), |written| Words::Written {
        webvtt: &written.webvtt,
        language: &written.language,
        duration: video.source.info.duration,
    });
    let speech = &attempt.tasks.parts.speech;
    let work = SceneWork { video, speech, words, audience: audience.as_ref() };
    match &step.step {
        Step::Split(split) => media_speech::scenes::split(split, work).await,
        Step::Highlights(highlights) => media_speech::scenes::highlights(highlights, work).await,
        _ => Err(Fault::new(FaultKind::Unsupported, "this step finds no passages")),
    }
}

/// What the viewers did, if the asset is a recording to which some reacted.
async fn read_audience(
    attempt: &Attempt,
    record: &AssetRecord,
) -> Result<Option<AudienceTimeline>, Fault> {
    let reports = record.files_of(FileRole::Report);
    let Some(stored) = reports.filter(|stored| stored.file.name == AUDIENCE_FILE).last() else {
        return Ok(None);
    };

    let json = written::read(&attempt.beside(record, stored).await?).await?;
    serde_json::from_slice(&json).map(Some).map_err(|error| {
        Fault::new(FaultKind::Unsupported, format_args!("{AUDIENCE_FILE} cannot be read: {error}"))
    })
}

async fn export_scenes(
    attempt: &Attempt,
    task: &StoredTask,
    location: &str,
    work: &StepWork<'_>,
    made: MadeScenes,
) -> Result<(StepResults, Scenes), Fault> {
    let mut files = Vec::new();
    let mut place = |file: MadeFile| {
        let object = ObjectPath { location: location.into(), path: file.name.clone() };
        files.push(file);
        Placement { object: Some(object), ..Placement::default() }
    };
    let mut placed = |made: MadePassage| Passage {
        video: made.video.map(&mut place),
        cover: made.cover.map(&mut place),
        ..made.passage
    };
    let reel = made.reel.map(&mut placed);
    let passages = made.passages.into_iter().map(&mut placed).collect();
    let scenes = Scenes { passages, reel, signals: made.signals, abridged: false };

    files.extend(made.files);
    files.push(report(work, &scenes, made.report_name).await?);
    let outcome = StepOutcome { files, warnings: made.warnings, ..StepOutcome::default() };
    let exported = export::write(attempt, task, location, outcome).await?;
    Ok((StepResults::exported(exported), scenes))
}

/// Each video becomes an asset. All else becomes files of the input's asset.
async fn keep_scenes(
    attempt: &Attempt,
    task: &StoredTask,
    step: &StepSpec,
    input: &Input,
    work: &StepWork<'_>,
    made: MadeScenes,
) -> Result<(StepResults, Scenes), Fault> {
    let mut results = StepResults::default();
    let owner = results.target_asset(attempt, task, step, (input, &work.source.info)).await?;
    let videos = made.passages.iter().chain(&made.reel).filter(|it| it.video.is_some()).count();
    let mut keeper = PassageWriter {
        attempt,
        task,
        results,
        owner,
        texts_bytes_max: TEXTS_BYTES_MAX / videos.max(1),
    };

    let mut passages = Vec::with_capacity(made.passages.len());
    for (index, passage) in made.passages.into_iter().enumerate() {
        passages.push(keeper.keep(passage, &index.to_string()).await?);
    }
    let reel = match made.reel {
        Some(reel) => Some(keeper.keep(reel, "reel").await?),
        None => None,
    };
    let scenes = Scenes { passages, reel, signals: made.signals, abridged: false };

    let PassageWriter { mut results, owner, .. } = keeper;
    let mut files = made.files;
    files.push(report(work, &scenes, made.report_name).await?);
    results.add_files(attempt, &owner, &files).await?;
    results.products.warnings = made.warnings;
    Ok((results, scenes))
}

/// Stores the passages of one step in the library.
struct PassageWriter<'a> {
    attempt: &'a Attempt,
    task: &'a StoredTask,
    results: StepResults,
    /// The input's asset.
    owner: String,
    /// Of each asset.
    texts_bytes_max: usize,
}

impl PassageWriter<'_> {
    /// Stores a passage's files, and says where they are. `key` tells it from the step's others.
    async fn keep(&mut self, made: MadePassage, key: &str) -> Result<Passage, Fault> {
        let MadePassage { mut passage, video, cover } = made;
        let mut asset = self.owner.clone();
        let mut role = FileRole::Snapshot;
        if let Some(video) = video {
            asset = self.create(&passage, video, key).await?;
            role = FileRole::Cover;
            passage.video = Some(Placement { asset: Some(asset.clone()), ..Placement::default() });
        }

        if let Some(cover) = cover {
            // Their descriptions would not fit into the command.
            let cover = MadeFile { role, info: None, ..cover };
            let file = self.results.add_unlisted(self.attempt, &asset, &cover).await?;
            passage.cover = Some(Placement { asset: Some(asset), file: Some(file), object: None });
        }
        Ok(passage)
    }

    /// Makes an asset, which is prepared like any other once the step has ended.
    async fn create(
        &mut self,
        passage: &Passage,
        video: MadeFile,
        key: &str,
    ) -> Result<String, Fault> {
        let step = self.attempt.lease.step;
        let id = keep::derived_asset_id(self.task, &format!("passage {step} {key}"));
        let description = new_asset(passage, &video.name, self.texts_bytes_max);
        self.results.create_asset(self.task, &id, description);
        self.results.heirs.push(Heir {
            asset: id.clone(),
            stretches: cuts(passage).into_iter().map(|cut| (None, Some(cut))).collect(),
            audio_tracks: video.info.as_ref().map_or(0, |info| info.audio.len()),
        });

        let extension = InputName::of_name(&video.name).extension;
        let name = InputName { stem: format!("passage_{key}"), extension }.whole();
        let original = MadeFile { name, role: FileRole::Original, info: None, ..video };
        self.results.add_unlisted(self.attempt, &id, &original).await?;
        self.results.effects.library.push(Change::Uploaded { asset: id.clone() });
        Ok(id)
    }
}

/// What the video of a passage shows.
fn cuts(passage: &Passage) -> Vec<Cut> {
    let whole = [Excerpt { start: passage.start, end: passage.end }];
    let excerpts = if passage.excerpts.is_empty() { &whole[..] } else { &passage.excerpts };
    excerpts.iter().map(|it| Cut { start: it.start.0, seconds: it.end.0 - it.start.0 }).collect()
}

/// The asset of a passage. Its tags and then its description get what its name leaves of
/// `texts_bytes_max`.
fn new_asset(passage: &Passage, file_name: &str, texts_bytes_max: usize) -> NewAsset {
    let name = if passage.title.is_empty() { file_name } else { &passage.title };
    let mut bytes_left = texts_bytes_max.saturating_sub(name.len());

    let mut tags = Vec::new();
    for keyword in &passage.keywords {
        let Some(rest) = bytes_left.checked_sub(keyword.len()) else { break };
        bytes_left = rest;
        tags.push(keyword.clone());
    }

    let (description, _) =
        passage.summary.split_at(passage.summary.floor_char_boundary(bytes_left));
    NewAsset { name: name.into(), description: description.into(), tags, ..NewAsset::default() }
}

/// The file that has all passages, however many a task can show.
async fn report(work: &StepWork<'_>, scenes: &Scenes, name: String) -> Result<MadeFile, Fault> {
    work.write(REPORT, serde_json::to_vec(scenes).map_err(std::io::Error::from)?).await?;
    Ok(work.made(REPORT, name, FileRole::Report, "application/json"))
}

#[cfg(test)]
mod tests {
    use super::{Passage, new_asset};

    #[test]
    fn the_texts_of_a_part_stay_within_their_share_of_the_command() {
        let passage = Passage {
            title: "題".repeat(10),
            summary: "文".repeat(100),
            keywords: vec!["語".repeat(10); 3],
            ..Passage::default()
        };
        let lengths = |bytes_max| {
            let asset = new_asset(&passage, "part0.mp4", bytes_max);
            (asset.name.len(), asset.tags.len(), asset.description.len())
        };

        assert_eq!(lengths(1_000), (30, 3, 300));
        assert_eq!(lengths(200), (30, 3, 78));
        assert_eq!(lengths(70), (30, 1, 9));
    }
}
