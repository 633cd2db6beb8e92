//! The step `dub`.

use std::{io, io::SeekFrom, sync::Arc};

use media_model::{Fault, FaultKind, FieldError, language::track_language_tag, step::Dub};
use media_sandbox::{Sandbox, Workspace};
use media_steps::{DubSpeech, ExportNames, Source, StepOutcome};
use platform_runtime::spawn;
use tokio::{
    fs::File,
    io::{AsyncSeekExt as _, AsyncWriteExt as _},
};

use crate::{
    Transcript,
    dubbing::{
        Config,
        clip::Clip,
        piper::{self, Voice},
        sentences::{Sentence, sentences},
        server::Server,
        timing::Next,
        track::Track,
    },
};

const VOICE_CHARACTERS_MAX: usize = 100;
/// The speech, as raw samples in the workspace.
const SPEECH_FILE: &str = "speech.pcm";
/// The progress when all is said, and remains to be encoded.
const SPOKEN: f64 = 0.9;
/// Where a dub without a video ends at the latest: after two days, as every input.
const END_MS_MAX: u32 = 48 * 3_600_000;

/// The voices of one node. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Dubbing(Arc<Config>);

/// What the step works with.
#[derive(Clone, Copy, Debug)]
pub struct DubWork<'a> {
    /// Where its programs run, and its result is.
    pub workspace: &'a Workspace,
    /// What is spoken.
    pub subtitles: &'a Transcript,
    /// Their video. `None`: they came alone, so the dub ends with its last sentence.
    pub video: Option<&'a Source>,
    /// `None`: the result is for the library.
    pub export: Option<&'a ExportNames>,
}

enum Engine<'a> {
    Server(Server<'a>),
    /// It has said all sentences into the workspace.
    Piper(Voice),
}

/// Checks the parameters.
///
/// # Errors
/// The first field that is wrong.
pub fn check(dub: &Dub) -> Result<(), FieldError> {
    if dub.language.as_deref().is_some_and(|language| track_language_tag(language).is_none()) {
        return Err(FieldError::new("language", "a tag such as en or pt-BR is expected"));
    }

    let is_name = |voice: &str| (1..=VOICE_CHARACTERS_MAX).contains(&voice.chars().count());
    if !dub.voice.as_deref().is_none_or(is_name) {
        let cause = format_args!("a name of 1 to {VOICE_CHARACTERS_MAX} characters is expected");
        return Err(FieldError::new("voice", cause));
    }
    Ok(())
}

impl Dubbing {
    /// Does nothing until the first step.
    #[must_use]
    pub fn new(config: &Config) -> Self {
        Self(Arc::new(config.clone()))
    }

    /// Checks that this node has a voice, and if they are given, one of this language and name.
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`], which says how to get one.
    pub fn require(
        &self,
        sandbox: &Sandbox,
        language: Option<&str>,
        voice: Option<&str>,
    ) -> Result<(), Fault> {
        if !self.0.server_url.is_empty() {
            return Ok(());
        }
        Voice::find(sandbox, language, voice).map(drop)
    }

    /// Speaks subtitles into one M4A.
    ///
    /// # Errors
    /// They have nothing to say, no voice has their language, the engine fails, or the work is
    /// cancelled.
    pub async fn dub(&self, dub: &Dub, work: DubWork<'_>) -> Result<StepOutcome, Fault> {
        let DubWork { workspace, subtitles, video, export } = work;
        if subtitles.language.contains("-x-") {
            return Err(invalid("language: these subtitles are bilingual; name a single language"));
        }

        let duration_ms =
            video.and_then(|it| it.info.duration.duration().as_millis().try_into().ok());
        let end_ms = duration_ms.unwrap_or(END_MS_MAX);
        let mut sentences = sentences(&subtitles.cues);
        let beyond = sentences.split_off(sentences.partition_point(|it| it.start_ms < end_ms));
        if sentences.is_empty() {
            return Err(invalid(
                "the subtitles have no words within the video, so nothing is said",
            ));
        }

        let language = track_language_tag(&subtitles.language);
        let engine = self.engine(dub, language.as_deref(), &sentences, workspace).await?;
        let speaking = speak(&engine, &sentences, end_ms, workspace);
        let spoken = workspace.cancel().run_until_cancelled(speaking).await;
        let (mut track, sample_rate) = spoken.ok_or_else(Fault::cancelled)??;
        beyond.iter().for_each(|sentence| track.skip(sentence.start_ms));

        let language = match &engine {
            Engine::Piper(voice) => language.unwrap_or_else(|| voice.language.clone()),
            Engine::Server(_) => language.unwrap_or_else(|| "und".into()),
        };
        let speech = DubSpeech {
            file: SPEECH_FILE,
            sample_rate,
            seconds: f64::from(track.spoken_ms()) / 1_000.0,
            language: &language,
            share: SPOKEN..1.0,
        };
        let file = media_steps::write_dub(workspace, speech, video, dub.original, export).await?;
        Ok(StepOutcome {
            files: vec![file],
            warnings: track.warnings(),
            found: track.findings(),
            ..StepOutcome::default()
        })
    }

    async fn engine<'a>(
        &'a self,
        dub: &'a Dub,
        language: Option<&str>,
        sentences: &[Sentence],
        workspace: &Workspace,
    ) -> Result<Engine<'a>, Fault> {
        let name = dub.voice.as_deref();
        if !self.0.server_url.is_empty() {
            return Server::new(&self.0, name).map(Engine::Server);
        }
        if language.is_none() && name.is_none() {
            return Err(invalid(
                "voice: the language of the subtitles is unknown, so name a voice",
            ));
        }

        let voice = Voice::find(workspace.sandbox(), language, name)?;
        voice.say(sentences, workspace, SPOKEN).await?;
        Ok(Engine::Piper(voice))
    }
}

/// Writes [`SPEECH_FILE`], and returns what it holds and its sample rate.
async fn speak(
    engine: &Engine<'_>,
    sentences: &[Sentence],
    end_ms: u32,
    workspace: &Workspace,
) -> Result<(Track, u32), Fault> {
    let mut file = File::create(workspace.path(SPEECH_FILE)).await?;
    let mut track = Track::default();
    let mut sample_rate = None;

    for (index, sentence) in sentences.iter().enumerate() {
        let clip = match engine {
            Engine::Piper(voice) => {
                let path = workspace.path(piper::clip_file(index));
                let pcm = tokio::fs::read(&path).await?;
                tokio::fs::remove_file(path).await?;
                Clip::from_pcm(&pcm, 1, voice.sample_rate)
            }
            Engine::Server(server) => {
                workspace.progress().send_replace(SPOKEN * index as f64 / sentences.len() as f64);
                server.say(&sentence.text).await?
            }
        };
        if *sample_rate.get_or_insert(clip.sample_rate) != clip.sample_rate {
            let cause = "the voice server changes its sample rate between sentences";
            return Err(Fault::new(FaultKind::NotInstalled, cause));
        }

        let cue_ms = sentence.start_ms;
        let next =
            sentences.get(index + 1).map_or(Next::End(end_ms), |it| Next::Sentence(it.start_ms));
        let adding = spawn::blocking(move || (track.add(cue_ms, clip, next, end_ms), track));
        let passage;
        (passage, track) = adding.await.map_err(io::Error::from)?;

        if let Some(passage) = passage {
            file.seek(SeekFrom::Start(passage.offset_bytes)).await?;
            file.write_all(&passage.pcm).await?;
            file.flush().await?;
        }
    }

    let sample_rate = sample_rate.filter(|_| track.spoken_ms() > 0);
    let cause = "the voice has no sound for any sentence; check the language of the subtitles";
    Ok((track, sample_rate.ok_or_else(|| invalid(cause))?))
}

fn invalid(cause: &str) -> Fault {
    Fault::new(FaultKind::InvalidParameter, cause)
}
