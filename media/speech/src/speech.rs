//! The steps `subtitles`, `translate` and `summary`, and what others ask about a video's words.

use std::{ops::Range, path::Path, sync::Arc};

use media_model::{
    Fault, FaultKind,
    findings::Findings,
    step::{SubtitleFormat, Summarize, Transcribe, TranscriptSource, Translate},
    summary::Summary,
    unit::Seconds,
};
use media_sandbox::{Sandbox, Workspace};
use media_steps::{StepOutcome, StepWork};

use crate::{
    Config, LanguageConfig, chinese,
    engine::Whisper,
    files, language,
    language_engine::LanguageEngine,
    listener::Listener,
    model::Model,
    parameters,
    passages::{Description, Lengths, Reader, Reading, Topic},
    picture,
    recognition::{Hints, Recognition},
    summary,
    transcript::Transcript,
    translation::{self, Order, is_same_language},
    work::{TextWork, Words},
};

/// The progress after recognition, if the language engine has work too.
const RECOGNISED: f64 = 0.7;
/// So many seconds of music that were left out get a warning, and so do more than those of speech.
const MUCH_MUSIC_S: f64 = 30.0;

/// The engines of one node. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Speech {
    recognition: Arc<Recognition>,
    language: Arc<LanguageConfig>,
}

impl Speech {
    /// Does nothing until the first step. `data` is the node's data folder.
    #[must_use]
    pub fn new(config: &Config, language: &LanguageConfig, data: &Path) -> Self {
        let recognition = Recognition { config: config.clone(), model: Model::new(config, data) };
        Self { recognition: Arc::new(recognition), language: Arc::new(language.clone()) }
    }

    /// Checks that this node has a speech engine.
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`]: no server is configured, and the program is missing.
    pub fn require_engine(&self, sandbox: &Sandbox) -> Result<(), Fault> {
        let config = &self.recognition.config;
        if !config.server_url.is_empty() {
            return Ok(());
        }
        Whisper::find(config, sandbox).map(drop)
    }

    /// Checks that this node has a language engine.
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`]: no server is configured, and no engine is installed.
    pub fn require_language(&self, sandbox: &Sandbox) -> Result<(), Fault> {
        LanguageEngine::require(&self.language, sandbox)
    }

    /// Checks that this node has an engine that translates, into whichever languages.
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`].
    pub fn require_translation(&self, sandbox: &Sandbox) -> Result<(), Fault> {
        translation::require_engine(&self.language, sandbox)
    }

    /// Whether [`Self::require_language`] succeeds.
    #[must_use]
    pub(crate) fn has_language_engine(&self, sandbox: &Sandbox) -> bool {
        self.require_language(sandbox).is_ok()
    }

    /// Makes subtitles: those that it hears or sees, if any, and then the translations. A
    /// translation that fails is a warning, unless the step has no other result.
    ///
    /// # Errors
    /// The source has no audio, an engine or its model is missing or fails, or the work is
    /// cancelled.
    pub async fn subtitles(
        &self,
        transcribe: &Transcribe,
        work: TextWork<'_>,
    ) -> Result<StepOutcome, Fault> {
        let Transcribe { vocabulary, glossary, format, bilingual, .. } = transcribe;
        let mut targets = parameters::targets(transcribe)
            .map_err(|error| Fault::new(FaultKind::InvalidParameter, error))?;

        let hints = Hints {
            language: transcribe.language.as_deref(),
            vocabulary,
            translate: transcribe.translate,
            glossary,
            keep_music: transcribe.keep_music,
        };
        let mut outcome = StepOutcome::default();
        let recognised = if targets.is_empty() { 1.0 } else { RECOGNISED };
        let transcript = match work.words {
            Words::Spoken(video) if transcribe.finds_text() => {
                let share = 0.0..recognised;
                picture::subtitles(video, transcribe.area, hints.language, share, &mut outcome)
                    .await?
            }
            Words::Spoken(_) | Words::Written { .. } => {
                self.words(hints, work, recognised, &mut outcome.found).await?
            }
        };
        outcome.found.cues = Findings::count(transcript.cues.len());
        if transcript.cues.is_empty() {
            outcome.warnings.push(format!("{}, so there are no cues", why_empty(outcome.found)));
        }
        outcome.warnings.extend(music_warning(outcome.found));

        let asked = targets.len();
        let is_new = matches!(work.words, Words::Spoken(_));
        targets.retain(|target| !is_same_language(&transcript.language, target));
        targets.retain(|target| !(is_new && chinese::is_repeated(&transcript.language, target)));
        let is_wanted = work.export.is_some() && targets.len() < asked;
        if is_new || is_wanted {
            outcome.files.push(files::original(work, &transcript, *format).await?);
        } else if targets.len() < asked {
            outcome.warnings.push(needless_translation(&transcript));
        }

        let begun = work.progress_after(recognised);
        let share = (1.0 - begun) / targets.len() as f64;
        let mut faults = Vec::new();
        for (target, index) in targets.iter().zip(0_u32..) {
            let start = begun + share * f64::from(index);
            let order = Order { target, is_bilingual: *bilingual, vocabulary, glossary };
            let file = (*format, start..start + share);
            let added = self.add_translation(&transcript, order, work, file, &mut outcome).await;
            faults.extend(added.err().map(|fault| (target, fault)));
        }

        for (target, fault) in faults {
            if outcome.files.is_empty() || fault.kind == FaultKind::Cancelled {
                return Err(fault);
            }
            outcome.warnings.push(format!("there is no translation into {target}: {fault}"));
        }
        Ok(outcome)
    }

    /// Translates subtitles into one language. If they have that already, only an export gets a
    /// file.
    ///
    /// # Errors
    /// No engine knows the languages, it fails or writes another language, or the work is
    /// cancelled.
    pub async fn translate(
        &self,
        translate: &Translate,
        work: TextWork<'_>,
    ) -> Result<StepOutcome, Fault> {
        let Translate { language, bilingual, glossary, format, .. } = translate;
        let target = &parameters::translation_target(translate)
            .map_err(|error| Fault::new(FaultKind::InvalidParameter, error))?;
        let hints = Hints { language: language.as_deref(), ..Hints::default() };
        let transcript = self.transcript(hints, work, 0.0).await?;

        let mut outcome = StepOutcome::default();
        outcome.found.cues = Findings::count(transcript.cues.len());
        if transcript.cues.is_empty() {
            outcome.warnings.push(format!("{}, so there are no cues", why_empty(outcome.found)));
        }

        if is_same_language(&transcript.language, target) {
            outcome.warnings.push(needless_translation(&transcript));
            if work.export.is_some() {
                outcome.files.push(files::translation(work, &transcript, *format).await?);
            }
        } else {
            let order = Order { target, is_bilingual: *bilingual, vocabulary: &[], glossary };
            self.add_translation(&transcript, order, work, (*format, 0.0..1.0), &mut outcome)
                .await?;
        }
        Ok(outcome)
    }

    /// Makes a summary, and as its files a report and the chapters.
    ///
    /// # Errors
    /// As [`Self::subtitles`], or nothing is said.
    pub async fn summary(
        &self,
        summarize: &Summarize,
        work: TextWork<'_>,
    ) -> Result<(Summary, StepOutcome), Fault> {
        let video = match work.words {
            Words::Spoken(video) => Some(video),
            Words::Written { .. } => None,
        };

        self.summarize(summarize, work, video).await
    }

    /// As [`Self::summary`], with the video whose slides are read beside written words.
    ///
    /// # Errors
    /// As [`Self::summary`].
    pub async fn summary_with_slides(
        &self,
        summarize: &Summarize,
        work: TextWork<'_>,
        video: &StepWork<'_>,
    ) -> Result<(Summary, StepOutcome), Fault> {
        self.summarize(summarize, work, Some(video)).await
    }

    /// The topics of a transcript, which cover its video without a gap; none if nothing is said.
    /// They need no language engine.
    ///
    /// # Errors
    /// The node's language engine fails, or the work is cancelled.
    pub(crate) async fn topics(
        &self,
        reading: Reading<'_>,
        lengths: Lengths,
    ) -> Result<Vec<Topic>, Fault> {
        let engine = self.language_engine_if_any(reading.workspace)?;
        let wishes =
            Summarize { chapter_instruction: reading.instruction.into(), ..wishes(&reading) };
        let reader = self.reader(engine.as_ref(), &wishes, reading.transcript);
        let report = reporter(reading.workspace, reading.share);

        unless_cancelled(reading.workspace, reader.topics(lengths, report)).await
    }

    /// A description of each passage, which is empty where nothing is said. Without a language
    /// engine, it is made of the passage's own words.
    ///
    /// # Errors
    /// As [`Self::topics`].
    pub(crate) async fn describe(
        &self,
        reading: Reading<'_>,
        passages: &[Range<u32>],
    ) -> Result<Vec<Description>, Fault> {
        let engine = self.language_engine_if_any(reading.workspace)?;
        let wishes = wishes(&reading);
        let reader = self.reader(engine.as_ref(), &wishes, reading.transcript);
        let report = reporter(reading.workspace, reading.share);

        unless_cancelled(reading.workspace, reader.describe(passages, report)).await
    }

    /// How much of a highlight each passage is, from 0 to 1, at one request for each. It is `None`
    /// without a language engine, where nothing is said, and where the answer is unusable.
    ///
    /// # Errors
    /// As [`Self::topics`].
    pub(crate) async fn rate(
        &self,
        reading: Reading<'_>,
        passages: &[Range<u32>],
    ) -> Result<Vec<Option<f64>>, Fault> {
        let engine = self.language_engine_if_any(reading.workspace)?;
        let wishes = wishes(&reading);
        let reader = self.reader(engine.as_ref(), &wishes, reading.transcript);
        let report = reporter(reading.workspace, reading.share);

        unless_cancelled(reading.workspace, reader.rate(passages, report)).await
    }

    /// Prepares the speech engine for the pieces of a live stream.
    ///
    /// # Errors
    /// The engine or its model is missing.
    pub async fn listener<'a>(
        &'a self,
        transcribe: &Transcribe,
        workspace: &'a Workspace,
    ) -> Result<Listener<'a>, Fault> {
        self.require_engine(workspace.sandbox())?;
        Listener::new(&self.recognition, transcribe, workspace).await
    }

    /// The words of a video. Recognising them brings the progress to `done`.
    ///
    /// # Errors
    /// The source has no audio, the speech engine is missing or fails, or the work is cancelled.
    pub async fn transcript(
        &self,
        hints: Hints<'_>,
        work: TextWork<'_>,
        done: f64,
    ) -> Result<Transcript, Fault> {
        self.words(hints, work, done, &mut Findings::default()).await
    }

    /// `share` is its part of the step's progress.
    async fn add_translation(
        &self,
        original: &Transcript,
        order: Order<'_>,
        work: TextWork<'_>,
        (format, share): (SubtitleFormat, Range<f64>),
        outcome: &mut StepOutcome,
    ) -> Result<(), Fault> {
        let report = reporter(work.workspace, share);
        let working =
            translation::translate(&self.language, work.workspace, original, order, report);
        let translated = unless_cancelled(work.workspace, working).await?;

        outcome.files.push(files::translation(work, &translated.transcript, format).await?);
        outcome.warnings.extend(translated.warnings);
        let earlier = outcome.found.untranslated_cues.unwrap_or(0) as usize;
        outcome.found.untranslated_cues = Findings::count(earlier + translated.untranslated);
        Ok(())
    }

    async fn words(
        &self,
        hints: Hints<'_>,
        work: TextWork<'_>,
        done: f64,
        found: &mut Findings,
    ) -> Result<Transcript, Fault> {
        match work.words {
            Words::Spoken(source) => {
                self.require_engine(work.workspace.sandbox())?;
                let listening = self.recognition.listen(hints, source, done, found);
                unless_cancelled(work.workspace, listening).await
            }
            Words::Written { webvtt, language: own, duration } => {
                let tag = language::any_tag(own).or_else(|| language::any_tag(hints.language?));
                let tag = tag.unwrap_or_else(|| language::UNDETERMINED.into());
                Transcript::read(webvtt, tag, duration)
            }
        }
    }

    async fn summarize(
        &self,
        summarize: &Summarize,
        work: TextWork<'_>,
        video: Option<&StepWork<'_>>,
    ) -> Result<(Summary, StepOutcome), Fault> {
        let engine = LanguageEngine::new(&self.language, work.workspace)?;
        let slides = video.filter(|_| summarize.slides);
        if slides.is_some() {
            media_vision::require_text(work.workspace.sandbox())?;
        }

        let done = if slides.is_some() { RECOGNISED / 2.0 } else { RECOGNISED };
        let mut outcome = StepOutcome::default();
        let mut transcript = self.summarized_words(summarize, work, done, &mut outcome).await?;
        outcome.found.cues = Findings::count(transcript.cues.len());
        outcome.warnings.extend(music_warning(outcome.found));

        let mut begun = work.progress_after(done);
        if let Some(video) = slides {
            picture::add_slides(&mut transcript, video, begun..RECOGNISED, &mut outcome).await?;
            begun = RECOGNISED;
        }

        let report = reporter(work.workspace, begun..1.0);
        let writing = async {
            match &engine {
                LanguageEngine::Server(_) => {
                    let text_bytes = engine.text_bytes(&self.language);
                    summary::write(&engine, text_bytes, summarize, &transcript, report).await
                }
                // A small model writes usable texts, but does not find where topics change.
                LanguageEngine::Program(_) => {
                    self.reader(Some(&engine), summarize, &transcript).summary(report).await
                }
            }
        };
        let summary = unless_cancelled(work.workspace, writing).await?;
        outcome.files = files::summary(work, &summary).await?;

        Ok((summary, outcome))
    }

    async fn summarized_words(
        &self,
        summarize: &Summarize,
        work: TextWork<'_>,
        done: f64,
        outcome: &mut StepOutcome,
    ) -> Result<Transcript, Fault> {
        let language = summarize.language.as_deref();
        let hints = Hints { language, vocabulary: &summarize.vocabulary, ..Hints::default() };
        let Words::Spoken(video) = work.words else {
            return self.transcript(hints, work, done).await;
        };

        if summarize.source == Some(TranscriptSource::Picture) {
            return picture::subtitles(video, None, language, 0.0..done, outcome).await;
        }
        if summarize.slides && video.source.info.audio.is_empty() {
            let silence =
                Words::Written { webvtt: "", language: "", duration: video.source.info.duration };
            return self.transcript(hints, TextWork { words: silence, ..work }, done).await;
        }

        self.words(hints, work, done, &mut outcome.found).await
    }

    fn language_engine_if_any<'a>(
        &'a self,
        workspace: &'a Workspace,
    ) -> Result<Option<LanguageEngine<'a>>, Fault> {
        let has_one = self.has_language_engine(workspace.sandbox());

        has_one.then(|| LanguageEngine::new(&self.language, workspace)).transpose()
    }

    fn reader<'a, 'b>(
        &self,
        engine: Option<&'a LanguageEngine<'b>>,
        wishes: &'a Summarize,
        transcript: &Transcript,
    ) -> Reader<'a, LanguageEngine<'b>> {
        let model = engine.map(|engine| (engine, engine.text_bytes(&self.language)));

        Reader::new(model, wishes, transcript)
    }
}

fn needless_translation(transcript: &Transcript) -> String {
    format!("the subtitles are in {}, so they are not translated into it", transcript.language)
}

/// Why a step that found this much has no cues.
fn why_empty(found: Findings) -> &'static str {
    let is_some = |time: Option<Seconds>| time.is_some_and(|time| time.0 > 0.0);
    match found {
        Findings { unread_lines: Some(_), .. } => "no subtitles were read in the picture",
        Findings { speech: None, .. } => "the subtitles are empty",
        Findings { speech, .. } if is_some(speech) => "the speech engine heard no words",
        Findings { music, .. } if is_some(music) => "the audio has music and no voice",
        Findings { .. } => "the audio is silent",
    }
}

/// Speech can pass for music, so much of that is not left out silently.
fn music_warning(found: Findings) -> Option<String> {
    let music = found.music?.0;
    let advice = "if there is speech in them, make subtitles with keepMusic";
    (music >= MUCH_MUSIC_S || music > found.speech?.0)
        .then(|| format!("{music:.0} s of the audio were left out as music; {advice}"))
}

fn wishes(reading: &Reading<'_>) -> Summarize {
    Summarize {
        instruction: reading.instruction.into(),
        target_language: reading.target_language.map(String::from),
        ..Summarize::default()
    }
}

/// Turns the share of some work that is done into the step's progress.
fn reporter(workspace: &Workspace, share: Range<f64>) -> impl Fn(f64) {
    move |done| {
        workspace.progress().send_replace(share.start + (share.end - share.start) * done);
    }
}

async fn unless_cancelled<T>(
    workspace: &Workspace,
    working: impl Future<Output = Result<T, Fault>>,
) -> Result<T, Fault> {
    workspace.cancel().run_until_cancelled(working).await.ok_or_else(Fault::cancelled)?
}

#[cfg(test)]
mod tests {
    use super::{Findings, Seconds, music_warning};

    #[test]
    fn much_music_that_was_left_out_gets_a_warning() {
        let warns = |(speech, music)| {
            let (speech, music) = (Some(Seconds(speech)), Some(Seconds(music)));
            let warning = music_warning(Findings { speech, music, ..Findings::default() });
            warning.is_some_and(|warning| warning.contains("keepMusic"))
        };

        let found = [(600.0, 30.0), (5.0, 9.0), (60.0, 9.0), (0.0, 0.0)].map(warns);
        assert_eq!(found, [true, true, false, false]);
    }
}
