//! What parts, reels and edits get from the assets that they show: encryption, watermarks,
//! expiry, subtitles and chapters. Whatever they lack of these, or of the audio tracks, is a
//! warning.
//!
//! Holds, blocks and drafts are in `ancestry`, because they also reach other new assets.

use std::collections::{BTreeMap, BTreeSet};

use media_library::{AssetRecord, Change, CueList, DrawnWatermarks, StoredFile};
use media_model::{
    Fault, FaultKind,
    asset::{Asset, AssetFile, AssetSource, FileRole},
    encryption::Encryption,
    info::MediaInfo,
    location::MediaInput,
    step::Step,
    timeline::Timeline,
    track::TrackOrigin,
    unit::{Seconds, Timestamp},
};
use media_sandbox::Workspace;
use media_steps::Cut;
use platform_runtime::spawn;
use proto::error::ErrorCode;

use super::{
    Attempt,
    keep::{self, StepResults},
    written,
};
use crate::{
    rules::spec::{StepSpec, TaskSpec},
    store::StoredTask,
};

/// The files of subtitles and chapters that one step passes on. They share its command of 1 MiB.
const TRACK_FILES_MAX: usize = 400;
/// The watermarks of all heirs of one step, as JSON. They share that command too.
const WATERMARKS_BYTES_MAX: usize = 128 << 10;
/// A file whose length differs from its asset's by more seconds has times of its own.
const DURATION_ERROR_S_MAX: f64 = 0.25;
/// Begins the id of a live task, which is the context of its pieces.
const LIVE_TASK_PREFIX: &str = "LT_";

/// An asset that a step makes of stretches of its inputs.
#[derive(Clone, Debug)]
pub(super) struct Heir {
    pub(super) asset: String,
    /// What it shows, in order: a clip's input, or with `None` the step's, and the cut if that is
    /// known.
    pub(super) stretches: Vec<(Option<MediaInput>, Option<Cut>)>,
    pub(super) audio_tracks: usize,
}

/// An asset behind an input.
struct Ancestor {
    record: AssetRecord,
    /// Whether the asset's tracks fit the input.
    has_same_times: bool,
    /// Whether the input is a file of the asset that has watermarks already.
    is_watermarked: bool,
}

/// The assets behind the inputs of a step that makes assets, and nothing for any other step.
#[derive(Default)]
pub(super) struct Heritage {
    /// By the keys of [`Heir::stretches`].
    ancestors: BTreeMap<Option<MediaInput>, Ancestor>,
    /// What the step's input holds, if it is from outside.
    outside: Option<MediaInfo>,
    /// Whether that input is an export for which earlier steps have cut or joined.
    is_outside_cut: bool,
    /// The id of the asset that another step may make of the task's input from outside.
    adopted: String,
    /// What another step of the task gives the input's asset, or that gets from the asset which it
    /// replaces. Which step ends first is chance.
    planned_encryption: Option<Encryption>,
    /// Whether a later step of the task makes the version that viewers get of the step's result.
    has_planned_version: bool,
}

/// The same track in the ancestors that have it.
type TrackSources<'a> = Vec<(&'a Option<MediaInput>, &'a Ancestor, &'a StoredFile)>;

/// What an heir gets of a track.
struct Portion {
    asset: String,
    webvtt: String,
    /// Those that gave cues, by the keys of [`Heir::stretches`].
    inputs: BTreeSet<Option<MediaInput>>,
}

impl Heritage {
    /// Reads the assets before the work, during which they may be deleted. `named` is the step's
    /// input, which holds `info`.
    pub(super) async fn of(
        attempt: &Attempt,
        task: &StoredTask,
        (spec, step): (&TaskSpec, &StepSpec),
        (named, info): (&MediaInput, &MediaInfo),
    ) -> Result<Self, Fault> {
        let inputs: Vec<Option<MediaInput>> = match &step.step {
            Step::Edit(edit) => edit.clips.iter().map(|clip| clip.input.clone()).collect(),
            Step::Split(split) if !split.list_only => vec![None],
            Step::Highlights(highlights) if !highlights.list_only => vec![None],
            _ => Vec::new(),
        };

        let mut heritage = Self { adopted: keep::adopted_asset_id(task, None), ..Self::default() };
        let mut protections = spec.protections(spec.origin(step));
        heritage.planned_encryption = protections.find_map(StepSpec::encryption).cloned();
        let mut later = spec.protections(Some(attempt.lease.step));
        heritage.has_planned_version = later.any(|step| spec.makes_version(step));

        for input in inputs {
            if heritage.ancestors.contains_key(&input) {
                continue;
            }
            let mut found = ancestor(attempt, task, input.as_ref().unwrap_or(named)).await?;
            if found.is_none() && input.is_none() {
                heritage.outside = Some(info.clone());
                // An earlier step's export shows the task's own input.
                heritage.is_outside_cut = !spec.keeps_times_until(step, info.duration);
                found = ancestor(attempt, task, &spec.input).await?;
                if let Some(Ancestor { record, has_same_times, .. }) = &mut found {
                    *has_same_times &= !heritage.is_outside_cut && fits(record, info);
                }
            }
            heritage.ancestors.extend(found.map(|ancestor| (input, ancestor)));
        }
        heritage.find_adopted(attempt).await?;

        let target = heritage.ancestors.get(&None).and_then(|it| it.record.asset.replaces.as_ref());
        if let Some(target) = target.filter(|_| heritage.planned_encryption.is_none()) {
            let replaced = attempt.tasks.parts.library.record(target).await;
            heritage.planned_encryption = replaced?.encryption;
        }
        Ok(heritage)
    }

    /// Lets the asset that another step has made of an input from outside stand for that input.
    async fn find_adopted(&mut self, attempt: &Attempt) -> Result<(), Fault> {
        let Some(info) = self.outside.as_ref().filter(|_| !self.ancestors.contains_key(&None))
        else {
            return Ok(());
        };

        attempt.tasks.until_current().await?;
        match attempt.tasks.parts.library.record(&self.adopted).await {
            Ok(record) => {
                let has_same_times = !self.is_outside_cut && fits(&record, info);
                let ancestor = Ancestor { record, has_same_times, is_watermarked: false };
                self.ancestors.insert(None, ancestor);
                Ok(())
            }
            Err(error) if error.code == ErrorCode::AssetNotFound => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Passes everything on to the heirs among `results`, as it is by now.
    pub(super) async fn pass_on(
        mut self,
        attempt: &Attempt,
        step: &StepSpec,
        workspace: &Workspace,
        results: &mut StepResults,
    ) -> Result<(), Fault> {
        if step.export().is_some() {
            results.products.warnings.extend(self.left_by_export());
            return Ok(());
        }
        let heirs = std::mem::take(&mut results.heirs);
        if heirs.is_empty() {
            return Ok(());
        }

        self.refresh(attempt).await?;
        self.find_adopted(attempt).await?;
        self.protect(&heirs, results);
        results.effects.library.extend(self.watermarks(attempt, &heirs));
        let mut files_left = TRACK_FILES_MAX;
        let mut left_behind = Vec::new();
        let mut pins = BTreeSet::new();
        for sources in self.tracks() {
            let Some((_, _, StoredFile { file: first, .. })) = sources.first() else { continue };
            let name = match first.role {
                FileRole::Chapters => "chapters".to_owned(),
                _ => format!("subtitles in {}", first.track_language()),
            };
            let texts = match cut(attempt, &sources, &heirs).await? {
                Some(texts) if texts.len() <= files_left => texts,
                Some(_) | None => {
                    left_behind.push(name);
                    continue;
                }
            };

            let mut files = Vec::new();
            for Portion { asset, webvtt, inputs } in texts {
                let givers = sources.iter().filter(|(input, ..)| inputs.contains(*input));
                let givers: Vec<_> = givers.map(|(.., stored)| &stored.file).collect();
                let Some(file) = describe(&givers, &asset, &mut pins) else { continue };
                if let Some(heir) = heirs.iter().find(|heir| heir.asset == asset) {
                    results.products.warnings.extend(hiding_transcript(&file, heir, &inputs));
                }
                let path = workspace.path(format!("inherited{files_left}"));
                files_left -= 1;
                tokio::fs::write(&path, webvtt).await?;
                files.push((asset, file, path));
            }
            results.add_copies(attempt, files).await?;
        }

        results.products.warnings.extend(self.left_behind(&heirs, &left_behind));
        Ok(())
    }

    /// An asset may have been encrypted or corrected during hours of encoding.
    async fn refresh(&mut self, attempt: &Attempt) -> Result<(), Fault> {
        for Ancestor { record, has_same_times, .. } in self.ancestors.values_mut() {
            match attempt.tasks.parts.library.find(&record.scope, &record.asset.id).await {
                Ok(current) => *record = current,
                // Its protection still counts, but its files are gone.
                Err(error) if error.code == ErrorCode::AssetNotFound => *has_same_times = false,
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    fn records(&self) -> impl Iterator<Item = &AssetRecord> {
        self.ancestors.values().map(|ancestor| &ancestor.record)
    }

    /// Every heir gets the earliest expiry, and the encryption of the first of its sources that has
    /// one. They are part of the command that creates it, so it never plays without them.
    fn protect(&self, heirs: &[Heir], results: &mut StepResults) {
        let expires_at = self.records().filter_map(|record| inherited_expiry(&record.asset)).min();
        for change in &mut results.effects.library {
            if let Change::Create { id, asset, .. } = change
                && heirs.iter().any(|heir| heir.asset == *id)
            {
                asset.expires_at = expires_at;
            }
        }

        for Heir { asset, stretches, .. } in heirs {
            let sources = stretches.iter().filter_map(|(input, _)| self.ancestors.get(input));
            let mut encrypted = sources.map(|it| &it.record).filter(|it| it.encryption.is_some());
            let Some(first) = encrypted.next() else {
                let shows_input = stretches.iter().any(|(input, _)| input.is_none());
                if self.planned_encryption.is_some() && shows_input {
                    let (asset, encryption) = (asset.clone(), self.planned_encryption.clone());
                    results.effects.library.push(Change::Encrypt { asset, encryption });
                }
                continue;
            };
            if encrypted.any(|other| other.encryption != first.encryption) {
                let id = &first.asset.id;
                let warning =
                    format!("the sources are encrypted differently; that of {id} is used");
                results.products.warnings.push(warning);
            }
            let encryption = first.encryption.clone();
            results.effects.library.push(Change::Encrypt { asset: asset.clone(), encryption });
        }
    }

    /// Every heir stores the watermarks of the first of its sources whose renditions have some. It
    /// gets renditions with them when it is ready, and viewers wait for those. It also notes
    /// whether it shows watermarks of its inputs, which a replacement would lack.
    fn watermarks(&self, attempt: &Attempt, heirs: &[Heir]) -> Vec<Change> {
        let secrets = &attempt.tasks.context.access.get().secrets;
        let of_source = |Ancestor { record, .. }: &Ancestor| {
            let all = [record.watermarks(secrets).renditions, record.inherited_watermarks(secrets)];
            all.into_iter().find(|watermarks| !watermarks.is_empty())
        };

        let shows_watermarks = |source: &Ancestor| {
            source.is_watermarked
                || source.record.played_version().is_some_and(|it| it.file.watermarked)
                || source.record.watermarks(secrets).in_original
        };

        let mut all = Vec::new();
        let mut bytes = 0;
        for Heir { asset, stretches, .. } in heirs {
            let sources = || stretches.iter().filter_map(|(input, _)| self.ancestors.get(input));
            let renditions = sources().filter(|it| !it.is_watermarked).find_map(of_source);
            bytes += renditions.as_ref().map_or(0, |it| serde_json::json!(it).to_string().len());
            all.push((asset, renditions, sources().any(shows_watermarks)));
        }

        // Without them, the step's disclosure warns.
        let are_inherited = !self.has_planned_version && bytes <= WATERMARKS_BYTES_MAX;
        let mut changes = Vec::new();
        for (asset, renditions, in_original) in all {
            let renditions = renditions.filter(|_| are_inherited).unwrap_or_default();
            let watermarks = DrawnWatermarks { renditions, played: Vec::new(), in_original };
            if watermarks != DrawnWatermarks::default() {
                changes.push(Change::Watermark { asset: asset.clone(), watermarks });
            }
        }
        changes
    }

    /// The tracks that viewers get. They keep their order and pins, so the same ones are chosen.
    fn tracks(&self) -> Vec<TrackSources<'_>> {
        let mut tracks: Vec<TrackSources<'_>> = Vec::new();
        for (input, ancestor) in &self.ancestors {
            let record = &ancestor.record;
            for stored in record.offered_subtitles().into_iter().chain(record.chosen_chapters()) {
                let is_same = |other: &AssetFile| {
                    other.role == stored.file.role
                        && (other.role == FileRole::Chapters
                            || other.compared_language() == stored.file.compared_language())
                };
                let source = (input, ancestor, stored);
                let is_track = |it: &&mut TrackSources<'_>| {
                    it.first().is_some_and(|(.., other)| is_same(&other.file))
                };
                match tracks.iter_mut().find(is_track) {
                    Some(sources) => sources.push(source),
                    None => tracks.push(vec![source]),
                }
            }
        }
        tracks
    }

    fn left_behind(&self, heirs: &[Heir], tracks: &[String]) -> Vec<String> {
        let mut warnings = Vec::new();
        if !tracks.is_empty() {
            warnings.push(format!(
                "the {} are left behind: their times in the result are unknown, or more than \
                 {TRACK_FILES_MAX} files would be made",
                tracks.join(", ")
            ));
        }
        if self.records().any(|record| !record.offered_audio().is_empty()) {
            warnings.push("the dubs are left behind; run the step dub on each new asset".into());
        }
        // Only its preparation gives an asset the text tracks of its file.
        let is_prepared = self.records().any(|record| record.asset.info.is_some());
        if !is_prepared && self.outside.iter().any(|it| !it.subtitles.is_empty()) {
            let advice = "make an asset of it first";
            warnings.push(format!("the text tracks of the input are left behind; {advice}"));
        }

        let sources = self.records().filter_map(|record| record.asset.info.as_ref());
        let all = sources.chain(&self.outside).map(|info| info.audio.len()).max().unwrap_or(0);
        let kept = heirs.iter().map(|heir| heir.audio_tracks).min().unwrap_or(0);
        if kept < all {
            warnings.push(format!("{kept} of {all} audio tracks are kept"));
        }
        warnings
    }

    fn left_by_export(&self) -> Option<String> {
        let any = |has: fn(&AssetRecord) -> bool| self.records().any(has);
        let lost = [
            ("encryption", any(|record| record.encryption.is_some())),
            ("expiry", any(|record| inherited_expiry(&record.asset).is_some())),
            ("subtitles", any(|record| !record.offered_subtitles().is_empty())),
            ("chapters", any(|record| record.chosen_chapters().is_some())),
            ("dubs", any(|record| !record.offered_audio().is_empty())),
        ];
        let lost: Vec<_> = lost.into_iter().filter(|(_, is)| *is).map(|(name, _)| name).collect();
        (!lost.is_empty()).then(|| format!("an export lacks its source's {}", lost.join(", ")))
    }
}

/// `None`: the input is from outside.
async fn ancestor(
    attempt: &Attempt,
    task: &StoredTask,
    input: &MediaInput,
) -> Result<Option<Ancestor>, Fault> {
    let library = &attempt.tasks.parts.library;
    Ok(match input {
        MediaInput::Asset(id) => {
            let record = library.find(&task.scope, id).await?;
            Some(Ancestor { record, has_same_times: true, is_watermarked: false })
        }
        MediaInput::File(id) => {
            let stored = library.find_file(&task.scope, id).await?;
            let record = library.find(&task.scope, &stored.asset).await?;
            let has_same_times = record.timeline_of(&stored) == Timeline::Asset
                && stored.file.info.is_some_and(|info| fits(&record, &info));
            Some(Ancestor { record, has_same_times, is_watermarked: stored.file.watermarked })
        }
        MediaInput::Url(_) | MediaInput::Object(_) => None,
    })
}

/// The expiry that an asset passes on. That of a live task's piece only clears the piece away.
fn inherited_expiry(asset: &Asset) -> Option<Timestamp> {
    let is_piece = asset.source == AssetSource::Task && asset.context.starts_with(LIVE_TASK_PREFIX);
    asset.expires_at.filter(|_| !is_piece)
}

/// Whether a file that holds `info` shows all of an asset.
fn fits(record: &AssetRecord, info: &MediaInfo) -> bool {
    let whole = record.asset.info.as_ref().map(|whole| whole.duration.0);
    whole.is_some_and(|whole| (whole - info.duration.0).abs() <= DURATION_ERROR_S_MAX)
}

/// The description of a track that an `heir` gets from those of `givers`. It has their highest
/// origin, or a task would replace what a person wrote. Only the first of a kind keeps its pin;
/// `pins` has the heirs and kinds that have one.
fn describe(
    givers: &[&AssetFile],
    heir: &str,
    pins: &mut BTreeSet<(String, FileRole)>,
) -> Option<AssetFile> {
    // Of equals, the first.
    let best = *givers.iter().rev().max_by_key(|file| file.track_origin())?;
    let pinned = givers.iter().any(|file| file.pinned) && pins.insert((heir.into(), best.role));
    // The heir has none of its sources, so with them it is outdated there too.
    let sources = if best.outdated { best.sources.clone() } else { Vec::new() };
    let origin = Some(best.track_origin());
    Some(AssetFile { origin, pinned, sources, outdated: false, ..best.clone() })
}

/// The warning for inherited subtitles that would go before a transcript, although the `inputs`
/// that gave their cues are less than half of the `heir`.
fn hiding_transcript(
    file: &AssetFile,
    heir: &Heir,
    inputs: &BTreeSet<Option<MediaInput>>,
) -> Option<String> {
    let seconds = |is_giver: bool| -> f64 {
        let stretches = heir.stretches.iter().filter(|(it, _)| inputs.contains(it) == is_giver);
        stretches.filter_map(|(_, cut)| *cut).map(|cut| cut.seconds).sum()
    };
    let goes_before = file.pinned || file.track_origin() != TrackOrigin::Machine;

    (file.role == FileRole::Subtitles && goes_before && seconds(true) < seconds(false)).then(|| {
        format!(
            "the subtitles in {} cover less than half of the result, but go before a transcript \
             of it; delete them, or pin the transcript",
            file.track_language()
        )
    })
}

/// A track's WebVTT for each heir in which it has something to show. `None`: its times are unknown.
async fn cut(
    attempt: &Attempt,
    sources: &TrackSources<'_>,
    heirs: &[Heir],
) -> Result<Option<Vec<Portion>>, Fault> {
    let is_timed = |heir: &Heir| heir.stretches.iter().all(|(_, cut)| cut.is_some());
    if !heirs.iter().all(is_timed) || !sources.iter().all(|(_, it, _)| it.has_same_times) {
        return Ok(None);
    }

    let mut texts = Vec::new();
    for (input, ancestor, stored) in sources {
        let webvtt = written::read(&attempt.beside(&ancestor.record, stored).await?).await?;
        texts.push(((*input).clone(), webvtt));
    }
    // One chapter divides nothing.
    let has_chapters = sources.iter().any(|(.., stored)| stored.file.role == FileRole::Chapters);
    let cues_min = if has_chapters { 2 } else { 1 };

    let heirs = heirs.to_vec();
    let cutting = spawn::blocking(move || {
        let read = |(input, webvtt): (_, Vec<u8>)| {
            Some((input, CueList::read(&String::from_utf8_lossy(&webvtt)).ok()?))
        };
        let lists = texts.into_iter().map(read).collect::<Option<BTreeMap<_, _>>>()?;
        let text = |heir: Heir| {
            let (cues, inputs) = joined(&heir, &lists);
            let cues = Some(cues).filter(|cues| cues.cue_count() >= cues_min)?;
            Some(Portion { asset: heir.asset, webvtt: cues.into_webvtt()?, inputs })
        };
        Some(heirs.into_iter().filter_map(text).collect())
    });
    cutting.await.map_err(|error| Fault::new(FaultKind::WorkerDied, error))
}

/// An heir's cues, and the inputs that gave some.
fn joined(
    heir: &Heir,
    lists: &BTreeMap<Option<MediaInput>, CueList>,
) -> (CueList, BTreeSet<Option<MediaInput>>) {
    let ms = |seconds: f64| {
        u64::try_from(Seconds(seconds + 0.0005).duration().as_millis()).unwrap_or(u64::MAX)
    };
    let mut cues = CueList::default();
    let mut inputs = BTreeSet::new();
    let mut at = 0.0;
    for (input, cut) in &heir.stretches {
        let Cut { start, seconds } = cut.unwrap_or_default();
        if let Some(list) = lists.get(input) {
            let before = cues.cue_count();
            cues.append(list, ms(start)..ms(start + seconds), ms(at));
            inputs.extend((cues.cue_count() > before).then(|| input.clone()));
        }
        at += seconds;
    }
    (cues, inputs)
}

#[cfg(test)]
mod tests {
    use super::{
        Asset, AssetFile, AssetSource, BTreeMap, BTreeSet, CueList, Cut, FileRole, Heir,
        MediaInput, Timestamp, TrackOrigin, describe, hiding_transcript, inherited_expiry, joined,
    };

    fn track(origin: TrackOrigin, pinned: bool) -> AssetFile {
        let label = format!("{origin:?}");
        let role = FileRole::Subtitles;
        AssetFile { role, label, origin: Some(origin), pinned, ..AssetFile::default() }
    }

    #[test]
    fn the_piece_of_a_live_task_passes_no_expiry_on() {
        let expires_at = Some(Timestamp(1_000));
        let expiry_of = |source, context: &str| {
            let context = context.to_owned();
            inherited_expiry(&Asset { source, context, expires_at, ..Asset::default() })
        };

        assert_eq!(expiry_of(AssetSource::Task, "LT_1"), None);
        assert_eq!(expiry_of(AssetSource::Task, ""), expires_at);
        assert_eq!(expiry_of(AssetSource::Live, "LT_1"), expires_at);
    }

    #[test]
    fn a_joined_track_is_a_persons_if_a_part_of_it_is() {
        let machine = track(TrackOrigin::Machine, false);
        let person = track(TrackOrigin::Person, false);
        for givers in [[&machine, &person], [&person, &machine]] {
            assert_eq!(describe(&givers, "AS_1", &mut BTreeSet::new()).as_ref(), Some(&person));
        }
    }

    #[test]
    fn each_heir_gets_one_pin_of_a_kind() {
        let subtitles = track(TrackOrigin::Person, true);
        let chapters = AssetFile { role: FileRole::Chapters, ..subtitles.clone() };
        let mut pins = BTreeSet::new();

        let given = [(&subtitles, "a"), (&subtitles, "a"), (&chapters, "a"), (&subtitles, "b")];
        let pinned = given.map(|(file, heir)| describe(&[file], heir, &mut pins).unwrap().pinned);
        assert_eq!(pinned, [true, false, true, true]);
    }

    #[test]
    fn a_persons_subtitles_for_the_lesser_part_of_an_edit_have_a_warning() {
        let ident = Some(MediaInput::Asset("AS_2".into()));
        let lasting = |seconds| Some(Cut { start: 0.0, seconds });
        let stretches = vec![(ident.clone(), lasting(2.0)), (None, lasting(8.0))];
        let heir = Heir { asset: "AS_1".into(), stretches, audio_tracks: 0 };
        let warns = |origin, giver| {
            hiding_transcript(&track(origin, false), &heir, &BTreeSet::from([giver])).is_some()
        };

        assert!(warns(TrackOrigin::Person, ident.clone()));
        assert!(!warns(TrackOrigin::Machine, ident) && !warns(TrackOrigin::Person, None));
    }

    #[test]
    fn a_source_whose_cues_are_cut_away_gives_nothing() {
        let list = || CueList::read("WEBVTT\n\n00:00.000 --> 00:01.000\nWords\n").unwrap();
        let other = Some(MediaInput::Asset("AS_2".into()));
        let lists = BTreeMap::from([(None, list()), (other.clone(), list())]);
        let from = |start| Some(Cut { start, seconds: 2.0 });
        let stretches = vec![(None, from(0.0)), (other, from(1.0))];

        let (_, inputs) =
            joined(&Heir { asset: "AS_1".into(), stretches, audio_tracks: 0 }, &lists);
        assert_eq!(inputs, BTreeSet::from([None]));
    }
}
