//! From a video's audio to its transcript.

use std::ops::Range;

use media_model::{Fault, FaultKind, findings::Findings, step::GlossaryEntry, unit::Seconds};
use media_sandbox::Workspace;
use media_steps::StepWork;

use crate::{
    Config,
    audio::Audio,
    chinese::Script,
    cues::Cues,
    engine::{self, Request, Server, Whisper},
    language,
    model::Model,
    parameters,
    silence::{self, Batch},
    transcript::Transcript,
    voice::Voice,
};

/// The progress after decoding, and after a download of the model.
const DECODED: f64 = 0.05;
const DOWNLOADED: f64 = 0.3;
/// Whisper tells the language by so much of the start of its audio.
const DETECTION_MS: u32 = 30_000;
/// The gliding frames of a few seconds of speech. Less is no better sample than any other.
const SAMPLE_GLIDES_MIN: usize = 20;

/// What a step says of the speech.
#[derive(Clone, Copy, Debug, Default)]
pub struct Hints<'a> {
    /// As a tag or an English name; `None`: it is found out.
    pub language: Option<&'a str>,
    /// Names and terms that occur.
    pub vocabulary: &'a [String],
    /// Whether the text is to be English, whatever is spoken.
    pub translate: bool,
    /// Terms, and what is corrected to them.
    pub glossary: &'a [GlossaryEntry],
    /// Whether the engine also gets what sounds like music without a voice.
    pub keep_music: bool,
}

/// The speech engine of one node.
#[derive(Debug)]
pub(crate) struct Recognition {
    pub(crate) config: Config,
    pub(crate) model: Model,
}

pub(crate) enum Engine<'a> {
    Program(Whisper<'a>),
    Server(Server<'a>),
}

/// A video's audio, and what of it goes to the engine.
struct Listening<'a> {
    hints: Hints<'a>,
    workspace: &'a Workspace,
    audio: Audio,
    levels: Vec<u16>,
    voice: Voice,
    batches: Vec<Batch>,
    /// Whisper's code, once it is known.
    language: Option<&'static str>,
}

impl Recognition {
    /// Writes down the first audio stream, brings the progress to `done`, and tells in `found` how
    /// much of it was speech and music.
    pub(crate) async fn listen(
        &self,
        hints: Hints<'_>,
        work: &StepWork<'_>,
        done: f64,
        found: &mut Findings,
    ) -> Result<Transcript, Fault> {
        let language = parameters::spoken_language(hints.language)
            .map_err(|error| Fault::new(FaultKind::InvalidParameter, error))?;
        let workspace = work.workspace;
        let audio = Audio::decode(work, 0.0..DECODED).await?;
        let (levels, voice) = audio.measure(workspace).await?;

        let sound_ms = duration_ms(&silence::batches(&levels, &[]));
        let batches = silence::batches(&levels, &self.music(hints, &levels, &voice));
        let speech_ms = duration_ms(&batches);
        found.speech = Some(Seconds(f64::from(speech_ms) / 1e3));
        found.music = Some(Seconds(f64::from(sound_ms.saturating_sub(speech_ms)) / 1e3));

        let mut listening = Listening { hints, workspace, audio, levels, voice, batches, language };
        let mut cues = Cues::default();
        if speech_ms > 0 {
            let (engine, ready) = self.engine(workspace).await?;
            listening.detect_language(&engine, ready).await?;
            cues = listening.transcribe(&engine, ready..done).await?;
        }
        Ok(Transcript {
            cues: cues.into_vec(),
            language: listening.tag(None).to_owned(),
            duration: work.source.info.duration,
        })
    }

    /// The music that is left out.
    fn music(&self, hints: Hints<'_>, levels: &[u16], voice: &Voice) -> Vec<Range<u32>> {
        // Where no voice at all is found, a server may know better, and costs this node nothing.
        let is_left_to_server = !self.config.server_url.is_empty() && !voice.is_heard();
        if hints.keep_music || is_left_to_server {
            return Vec::new();
        }

        let threshold = silence::threshold(levels);
        voice.music(|frame| levels.get(frame).is_some_and(|level| *level >= threshold))
    }

    /// The engine, and the progress once it is ready.
    pub(crate) async fn engine<'a>(
        &'a self,
        workspace: &'a Workspace,
    ) -> Result<(Engine<'a>, f64), Fault> {
        if !self.config.server_url.is_empty() {
            return Ok((Engine::Server(Server::new(&self.config)?), DECODED));
        }
        let ready = if self.model.is_present() { DECODED } else { DOWNLOADED };
        self.model.obtain(workspace.progress(), DECODED..ready).await?;
        let whisper = Whisper::new(&self.config, workspace, &self.model.path()).await?;
        Ok((Engine::Program(whisper), ready))
    }
}

impl Listening<'_> {
    /// Asks for the language of the clearest speech, if the start would be a poor sample of it.
    async fn detect_language(&mut self, engine: &Engine<'_>, progress: f64) -> Result<(), Fault> {
        if self.language.is_some() {
            return Ok(());
        }
        let Some(sample) = better_sample(&self.batches, |it| self.voice.glides(it)) else {
            return Ok(());
        };

        let request = self.request(&sample, "", progress..progress).await?;
        let heard = engine.transcribe(Request { translate: false, ..request }).await?;
        self.language = heard.language;
        Ok(())
    }

    /// If the language is not known yet, that of the first batch with words holds for the rest.
    async fn transcribe(&mut self, engine: &Engine<'_>, share: Range<f64>) -> Result<Cues, Fault> {
        let prompt = parameters::prompt(self.hints.vocabulary, self.hints.glossary);
        let progress_per_ms = (share.end - share.start) / f64::from(duration_ms(&self.batches));
        let mut progress = share.start;
        let mut cues = Cues::default();
        let mut next = 0;
        let mut is_in_phrases = false;

        while let Some(batch) = self.batches.get(next).cloned() {
            let end = progress + progress_per_ms * f64::from(batch.duration_ms());
            let request = self.request(&batch, &prompt, progress..end).await?;
            let mut heard = engine.transcribe(request).await?;
            if heard.is_untimed() && !is_in_phrases {
                // Spread over minutes, the words would be shown far from where they are said.
                is_in_phrases = true;
                let rest = self.batches.split_off(next);
                self.batches.extend(silence::phrases(&rest, &self.levels));
                if self.batches.get(next) != Some(&batch) {
                    continue;
                }
            }

            heard.segments.iter_mut().for_each(|segment| self.voice.tighten(&batch, segment));
            let script = Script::of(self.tag(heard.language));
            cues.add(&batch, &heard.segments, script, self.hints.vocabulary, self.hints.glossary);
            if !cues.as_slice().is_empty() {
                self.language = self.language.or(heard.language);
            }

            next += 1;
            progress = end.min(share.end);
            self.workspace.progress().send_replace(progress);
        }
        Ok(cues)
    }

    async fn request<'p>(
        &self,
        batch: &Batch,
        prompt: &'p str,
        share: Range<f64>,
    ) -> Result<Request<'p>, Fault> {
        Ok(Request {
            wav: self.audio.wav(batch).await?,
            language: self.language,
            translate: self.hints.translate,
            prompt,
            is_clear_speech: self.hints.keep_music || self.voice.is_clear_in(batch),
            share,
        })
    }

    /// Of the text. `heard` counts while the language is not known.
    fn tag(&self, heard: Option<&'static str>) -> &'static str {
        let written = if self.hints.translate { Some("en") } else { self.language.or(heard) };
        language::written_tag(written, self.hints.language)
    }
}

impl Engine<'_> {
    pub(crate) async fn transcribe(
        &self,
        request: Request<'_>,
    ) -> Result<engine::Transcript, Fault> {
        match self {
            Self::Program(whisper) => whisper.transcribe(request).await,
            Self::Server(server) => server.transcribe(request).await,
        }
    }
}

fn duration_ms(batches: &[Batch]) -> u32 {
    batches.iter().map(Batch::duration_ms).sum()
}

/// The audio with the most `glides` of a voice, if it has twice as many as the start.
fn better_sample(batches: &[Batch], glides: impl Fn(&Batch) -> usize) -> Option<Batch> {
    let mut windows = batches.iter().flat_map(|batch| batch.windows(DETECTION_MS));
    let needed = SAMPLE_GLIDES_MIN.max(2 * glides(&windows.next()?));
    windows.max_by_key(&glides).filter(|best| glides(best) >= needed)
}

#[cfg(test)]
mod tests {
    use super::{Batch, better_sample};

    #[test]
    fn the_language_is_told_by_later_speech_only_if_the_start_has_much_less() {
        let video = 0..90_000;
        let video = [Batch(Vec::from([video]))];
        let start = |glides: [usize; 3]| {
            let sample = better_sample(&video, |it| glides[it.0[0].start as usize / 30_000]);
            sample.map(|sample| sample.0[0].start)
        };

        assert_eq!(start([50, 120, 200]), Some(60_000));
        assert_eq!([start([150, 120, 200]), start([0, 3, 0])], [None, None]);
    }
}
