//! What a task does. Its JSON is stored, and never changes after the task's creation.

use std::collections::{BTreeMap, BTreeSet};

use media_model::{
    encryption::{Encryption, EncryptionScheme},
    location::{MediaInput, MediaOutput, ObjectPath},
    passage::HighlightSignal,
    step::{Adaptive, AudioCodec, SplitBy, Step, StepKind, TranscriptSource, VideoCodec},
    task::{FileNames, TaskCallback},
    unit::Seconds,
};
use serde::{Deserialize, Serialize};

/// The highest priority; the lowest is its negative.
pub(crate) const PRIORITY_MAX: i8 = 10;
/// The JSON of the summaries that all steps of a task show.
const SUMMARIES_BYTES_MAX: usize = 48 << 10;
/// The same of the parts and highlights.
const SCENES_BYTES_MAX: usize = 64 << 10;

/// A task, with its own copy of every template.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TaskSpec {
    pub(crate) input: MediaInput,
    pub(crate) orchestration: Option<u32>,
    pub(crate) priority: i8,
    #[serde(default)]
    pub(crate) off_peak: bool,
    pub(crate) context: String,
    pub(crate) labels: BTreeMap<String, String>,
    pub(crate) callback: Option<TaskCallback>,
    pub(crate) steps: Vec<StepSpec>,
}

/// A step with all its parameters.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct StepSpec {
    pub(crate) step: Step,
    pub(crate) template: Option<u32>,
    pub(crate) input_step: Option<u32>,
    pub(crate) output: MediaOutput,
    pub(crate) names: FileNames,
}

/// What a node must have to run a step. Nodes send it to each other, so it grows only at its end.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Need {
    Ffmpeg,
    Speech,
    /// A language model.
    Language,
    /// The face detector's model.
    FaceModel,
    /// The engine that reads text in the picture.
    Text,
    /// The operator's classifier.
    Classifier,
    /// The bucket or folder of this name.
    Location(String),
    /// The operator's detector of number plates.
    PlateModel,
    /// The operator's detector of people.
    PeopleModel,
    /// A voice for dubbing, of this language and name if they are given.
    Voice {
        language: Option<String>,
        name: Option<String>,
    },
    /// Models for translating, or a language model.
    Translation,
}

/// All that one step needs.
pub(crate) type Needs = BTreeSet<Need>;

impl TaskSpec {
    /// A task of one step without parameters, into the library.
    pub(crate) fn plain(input: MediaInput, step: Step) -> Self {
        let (output, names) = (MediaOutput::Library, FileNames::default());
        Self {
            input,
            orchestration: None,
            priority: 0,
            off_peak: false,
            context: String::new(),
            labels: BTreeMap::new(),
            callback: None,
            steps: vec![StepSpec { step, template: None, input_step: None, output, names }],
        }
    }

    /// Whether it makes a new asset playable.
    pub(crate) fn is_preparation(&self) -> bool {
        self.steps.iter().any(|step| step.step.kind() == StepKind::Prepare)
    }

    /// Whether it adds a video or an input from outside to the library, even without encoding.
    pub(crate) fn stores_media(&self) -> bool {
        let is_from_outside = matches!(self.input, MediaInput::Url(_) | MediaInput::Object(_));
        self.steps.iter().filter(|step| step.export().is_none()).any(|step| match step.step {
            Step::Probe => false,
            Step::Transcode(_) | Step::Edit(_) => true,
            _ => is_from_outside,
        })
    }

    /// The step whose result `step` reads.
    pub(crate) fn predecessor(&self, step: &StepSpec) -> Option<&StepSpec> {
        self.steps.get(step.predecessor()?)
    }

    /// Whether what `step` reads has the times of the task's input, which has this duration.
    pub(crate) fn keeps_times_until(&self, step: &StepSpec, duration: Seconds) -> bool {
        let mut earlier = std::iter::successors(self.predecessor(step), |it| self.predecessor(it));
        earlier.all(|it| matches!(&it.step, Step::Transcode(it) if it.keeps_times(duration)))
    }

    /// `step`, and the steps before it that make the tracks which it reads, the last first.
    pub(crate) fn chain<'a>(&'a self, step: &'a StepSpec) -> impl Iterator<Item = &'a StepSpec> {
        std::iter::successors(Some(step), |it| self.predecessor(it).filter(|it| it.makes_tracks()))
    }

    /// Whether the [`Self::chain`] of `step` begins with speech or a picture, and not with a file
    /// of subtitles.
    pub(crate) fn begins_with_media(&self, step: &StepSpec) -> bool {
        self.chain(step).any(|it| {
            let source = self.transcript_source(it);
            matches!(source, Some(TranscriptSource::Speech | TranscriptSource::Picture))
        })
    }

    /// Every input that callers named.
    pub(crate) fn inputs(&self) -> BTreeSet<MediaInput> {
        let further = self.steps.iter().flat_map(|step| media_steps::inputs(&step.step));
        further.map(|(input, _)| input).chain([self.input.clone()]).collect()
    }

    /// Where a step gets the video's words; `None`: from subtitles, if its input has some. Steps
    /// that read no words count as reading the speech.
    pub(crate) fn transcript_source(&self, step: &StepSpec) -> Option<TranscriptSource> {
        let follows_subtitles = self.predecessor(step).is_some_and(StepSpec::makes_subtitles);
        match &step.step {
            _ if follows_subtitles => Some(TranscriptSource::Subtitles),
            Step::Translate(_) | Step::Dub(_) => Some(TranscriptSource::Subtitles),
            Step::Summary(summarize) => summarize.source,
            Step::Subtitles(transcribe) => transcribe.source.or(Some(TranscriptSource::Speech)),
            _ => Some(TranscriptSource::Speech),
        }
    }

    /// How much of its summary each step may show.
    pub(crate) fn summary_bytes_max(&self) -> usize {
        let summaries = self.steps.iter().filter(|it| it.step.kind() == StepKind::Summary);
        SUMMARIES_BYTES_MAX / summaries.count().max(1)
    }

    /// How much of its passages each step may show.
    pub(crate) fn scenes_bytes_max(&self) -> usize {
        let finds = |it: &&StepSpec| matches!(it.step, Step::Split(_) | Step::Highlights(_));
        SCENES_BYTES_MAX / self.steps.iter().filter(finds).count().max(1)
    }

    pub(crate) fn needs(&self, step: &StepSpec) -> Needs {
        let predecessor = self.predecessor(step);
        let further = media_steps::inputs(&step.step).into_iter();
        let mut inputs = Vec::from_iter(further.map(|(input, _)| input));
        inputs.extend(predecessor.is_none().then(|| self.input.clone()));
        // A dub, or a transcode with tracks, also reads what the steps of its chain read and wrote.
        for earlier in self.chain(step).filter(|_| step.step.concerns_tracks()) {
            let exported = self.predecessor(earlier).and_then(StepSpec::export);
            inputs.extend(exported.cloned().map(MediaInput::Object));
            inputs.extend(earlier.input_step.is_none().then(|| self.input.clone()));
        }
        let read = inputs.iter().filter_map(|input| match input {
            MediaInput::Object(object) => Some(object),
            MediaInput::Asset(_) | MediaInput::File(_) | MediaInput::Url(_) => None,
        });
        let objects = read.chain(step.export()).chain(predecessor.and_then(StepSpec::export));
        let locations = objects.map(|object| Need::Location(object.location.clone()));
        let faces = step.step.finds_faces().then_some(Need::FaceModel);
        let plates = step.step.finds_plates().then_some(Need::PlateModel);
        let people = step.step.finds_people().then_some(Need::PeopleModel);
        let text = step.step.finds_text().then_some(Need::Text);
        let classifier = matches!(step.step, Step::Review(_)).then_some(Need::Classifier);
        let viewers = [faces, plates, people, text, classifier].into_iter().flatten();
        locations.chain(viewers).chain(self.engines(step)).chain([Need::Ffmpeg]).collect()
    }

    /// An asset may have subtitles, so its summary does not wait for a node with a speech engine.
    fn engines(&self, step: &StepSpec) -> Needs {
        let writer = match &step.step {
            Step::Subtitles(transcribe) if transcribe.translate_to.is_empty() => None,
            Step::Subtitles(_) | Step::Translate(_) => Some(Need::Translation),
            Step::Summary(_) => Some(Need::Language),
            Step::Split(_) | Step::Highlights(_) => return self.engines_of_scenes(step),
            Step::Dub(dub) => {
                return [Need::Voice { language: dub.language.clone(), name: dub.voice.clone() }]
                    .into();
            }
            _ => return Needs::new(),
        };
        let is_in_library = matches!(self.input, MediaInput::Asset(_) | MediaInput::File(_));
        let listens = match self.transcript_source(step) {
            Some(source) => source == TranscriptSource::Speech,
            None => !is_in_library || step.input_step.is_some(),
        };
        listens.then_some(Need::Speech).into_iter().chain(writer).collect()
    }

    /// Passages are found with whatever engines a node has, unless words are asked for by name.
    /// Only an asset may have them as subtitles.
    fn engines_of_scenes(&self, step: &StepSpec) -> Needs {
        let needs_words = match &step.step {
            Step::Split(split) => split.by == Some(SplitBy::Topics),
            Step::Highlights(it) => it.signals.contains(&HighlightSignal::Transcript),
            _ => false,
        };
        let is_asset = matches!(self.input, MediaInput::Asset(_)) && step.input_step.is_none();
        (needs_words && !is_asset).then_some(Need::Speech).into_iter().collect()
    }
}

impl StepSpec {
    /// The index of the step whose result it reads.
    pub(crate) fn predecessor(&self) -> Option<usize> {
        self.input_step.and_then(|index| index.try_into().ok())
    }

    /// Where its files are exported to. A probe makes none.
    pub(crate) const fn export(&self) -> Option<&ObjectPath> {
        match (&self.output, &self.step) {
            (MediaOutput::Library, _) | (_, Step::Probe) => None,
            (MediaOutput::Export(folder), _) => Some(folder),
        }
    }

    /// Whether it usually takes seconds, however long the input is.
    pub(crate) const fn is_short(&self) -> bool {
        match &self.step {
            Step::Probe | Step::Prepare | Step::Preview(_) => true,
            Step::Snapshots(snapshots) => snapshots.interval.is_none(),
            Step::Transcode(_)
            | Step::Adaptive(_)
            | Step::Sprites(_)
            | Step::Edit(_)
            | Step::Subtitles(_)
            | Step::Translate(_)
            | Step::Summary(_)
            | Step::Split(_)
            | Step::Highlights(_)
            | Step::Review(_)
            | Step::Dub(_)
            | Step::Inspect(_) => false,
        }
    }

    /// The engines that it uses where they are, and does without elsewhere.
    pub(crate) fn wishes(&self) -> Needs {
        let reads_words = match &self.step {
            Step::Split(_) => true,
            Step::Highlights(it) => {
                it.signals.is_empty() || it.signals.contains(&HighlightSignal::Transcript)
            }
            _ => false,
        };
        if reads_words { Needs::from([Need::Speech, Need::Language]) } else { Needs::new() }
    }

    pub(crate) const fn makes_subtitles(&self) -> bool {
        matches!(self.step, Step::Subtitles(_) | Step::Translate(_))
    }

    /// Whether its result is subtitles or a dub.
    pub(crate) const fn makes_tracks(&self) -> bool {
        self.makes_subtitles() || matches!(self.step, Step::Dub(_))
    }

    /// Whether it rewrites the whole video.
    pub(crate) const fn is_encoding(&self) -> bool {
        match &self.step {
            Step::Transcode(_) | Step::Adaptive(_) => true,
            Step::Split(split) => !split.list_only,
            _ => false,
        }
    }

    /// Whether its results count as transcoded minutes. Those of a remux do not.
    pub(crate) fn is_metered(&self) -> bool {
        match &self.step {
            Step::Transcode(own) if own.remove_video => own.audio.codec != Some(AudioCodec::Copy),
            Step::Transcode(own) => own.video.codec != Some(VideoCodec::Copy),
            Step::Edit(own) => !own.at_key_frames,
            Step::Split(own) => !own.list_only,
            Step::Highlights(own) => !own.list_only && (own.clips || own.reel != Some(false)),
            step => matches!(step, Step::Adaptive(_)),
        }
    }

    /// The language of its transcript, if its parameters name one.
    pub(crate) fn transcript_language(&self) -> Option<&str> {
        match &self.step {
            Step::Subtitles(transcribe) => transcribe.language.as_deref(),
            Step::Translate(translate) => translate.language.as_deref(),
            Step::Summary(summarize) => summarize.language.as_deref(),
            Step::Split(split) => split.language.as_deref(),
            Step::Dub(dub) => dub.language.as_deref(),
            Step::Highlights(highlights) => highlights.language.as_deref(),
            _ => None,
        }
    }

    pub(crate) fn encryption(&self) -> Option<&Encryption> {
        match &self.step {
            Step::Transcode(transcode) => transcode.encryption.as_ref(),
            Step::Adaptive(adaptive) => adaptive.encryption.as_ref(),
            _ => None,
        }
    }
}

/// A step's parameters, if the packager is to write its export. FFmpeg encrypts only by AES-128
/// with the caller's own key.
pub(crate) fn for_packager(step: &Step) -> Option<(&Adaptive, &Encryption)> {
    let Step::Adaptive(adaptive) = step else { return None };
    let is_plain = |it: &Encryption| {
        let is_aes128 = it.scheme.is_none_or(|scheme| scheme == EncryptionScheme::Aes128);
        is_aes128 && it.systems.is_empty() && it.key.is_some()
    };
    Some((adaptive, adaptive.encryption.as_ref().filter(|it| !is_plain(it))?))
}
