//! Writes down the pieces of a live stream.

use std::{ops::Range, time::Duration};

use media_model::{Fault, FaultKind, cue, step::Transcribe};
use media_sandbox::Workspace;

use crate::{
    chinese::Script,
    cues::Cues,
    engine::Request,
    language, parameters, pcm,
    pieces::Piece,
    recognition::{Engine, Recognition},
    silence::Batch,
    text::{self, Cue},
};

/// The speech engine, ready for the pieces of one stream.
pub struct Listener<'a> {
    engine: Engine<'a>,
    /// `None`: it is detected in each piece, since one is too short to decide for all.
    language: Option<&'static str>,
    /// The language as it was given, which may name a script.
    given: Option<String>,
    translate: bool,
    vocabulary: Vec<String>,
    prompt: String,
}

/// Words that fit two lines of 42 characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Phrase {
    /// When they were spoken, on the time line of their piece's `start`. It lasts 1 to 7 s.
    pub time: Range<Duration>,
    /// Plain, and without line breaks.
    pub text: String,
    /// As a BCP 47 tag.
    pub language: &'static str,
}

impl<'a> Listener<'a> {
    pub(crate) async fn new(
        recognition: &'a Recognition,
        asked: &Transcribe,
        workspace: &'a Workspace,
    ) -> Result<Self, Fault> {
        let language = parameters::spoken_language(asked.language.as_deref())
            .map_err(|error| Fault::new(FaultKind::InvalidParameter, error))?;
        let (engine, _) = recognition.engine(workspace).await?;
        let prompt = parameters::prompt(&asked.vocabulary, &[]);
        Ok(Self {
            engine,
            language,
            given: asked.language.clone(),
            translate: asked.translate,
            vocabulary: asked.vocabulary.clone(),
            prompt,
        })
    }

    /// What is said in a piece.
    ///
    /// # Errors
    /// The engine fails.
    pub async fn hear(&self, piece: &Piece) -> Result<Vec<Phrase>, Fault> {
        let Self { language, translate, ref prompt, .. } = *self;
        let whole = 0..piece.duration_ms();
        let mut wav = pcm::wav_header(whole.end * pcm::BYTES_PER_MS);
        wav.extend_from_slice(&piece.samples);

        let batch = Batch(Vec::from([whole]));
        // A piece is too short to tell speech over music from music.
        let request =
            Request { wav, language, translate, prompt, is_clear_speech: true, share: 0.0..1.0 };
        let heard = self.engine.transcribe(request).await?;

        let written = if translate { Some("en") } else { language.or(heard.language) };
        let tag = language::written_tag(written, self.given.as_deref());
        let mut cues = Cues::default();
        cues.add(&batch, &heard.segments, Script::of(tag), &self.vocabulary, &[]);

        let at = |ms: u32| piece.start + Duration::from_millis(ms.into());
        let phrase = |Cue { time, text }| Phrase {
            time: at(time.start)..at(time.end),
            text: text::one_line(&text),
            language: tag,
        };
        Ok(cues.into_vec().into_iter().map(phrase).collect())
    }
}

/// The block of WebVTT that shows a plain text during a time.
#[must_use]
pub fn webvtt_cue(time: &Range<Duration>, plain: &str) -> String {
    let clock = |time: Duration| cue::clock(time.as_millis(), '.');
    let lines = cue::escaped(&text::lines(plain));
    format!("{} --> {}\n{lines}\n\n", clock(time.start), clock(time.end))
}
