//! The audio tracks of an edit behind its first, such as dubbed languages.

use media_model::{
    Fault,
    info::AudioStream,
    language::{mp4_language_code, track_language_tag},
    step::{AudioEncoding, Container},
};

use super::{assemble::Assembly, audio_tracks};
use crate::{
    input::Source,
    plan::{
        assembly::{Target, Track},
        command::FfmpegCommand,
        container::Format,
        part::Part,
    },
    work::StepWork,
};

/// The containers in which tracks of AAC have languages.
const CONTAINERS: [Container; 4] = [Container::Mp4, Container::M4a, Container::Mov, Container::Mkv];

/// The audio tracks of an edit.
#[derive(Debug, Default)]
pub(super) struct EditedAudio {
    /// As the source tags it; `None`: the edit has no audio.
    first_language: Option<String>,
    /// Each further track in a file of its own, with its language.
    further: Vec<(Source, String)>,
}

impl EditedAudio {
    /// Cuts each further track of the first part that has audio. It leaves them out where they
    /// could not stay with the video: in copies, and in MPEG streams, whose time begins with the
    /// first of the tracks that are read.
    pub(super) async fn cut(
        target: &Target,
        parts: &[Part<'_>],
        work: &StepWork<'_>,
    ) -> Result<Self, Fault> {
        let lead = parts.iter().map(|part| part.source).find(|source| source.audio().is_some());
        let Some(lead) = lead.filter(|_| CONTAINERS.contains(&target.container)) else {
            return Ok(Self::default());
        };
        let first_language = lead.audio().map(|stream| stream.language.clone());
        let mut audio = Self { first_language, further: Vec::new() };
        if target.copies() || !parts.iter().all(|part| part.source.has_index()) {
            return Ok(audio);
        }

        for track in audio_tracks::further(&StepWork { source: lead, ..*work }).await? {
            let sources: Vec<_> = parts
                .iter()
                .map(|part| with_audio_like(part.source, lead, &track.stream))
                .collect();
            // Each lasts as long as its frames.
            let parts: Vec<_> = (parts.iter().zip(&sources))
                .map(|(part, source)| Part { source, seconds: target.seconds(part), ..*part })
                .collect();

            let plan = track.plan(&AudioEncoding::default());
            let alone = Target {
                container: Container::M4a,
                video: Track::Absent,
                audio: Track::Encode(plan),
            };
            let mut assembly = Assembly::of(&alone, &parts, work).await?;
            assembly.share = 0.0..0.0;
            let file = format!("track{}", audio.further.len());
            let result = assembly.write(Format::of(Container::M4a), &file, work).await?;
            audio.further.push((result, track.stream.language));
        }
        Ok(audio)
    }

    /// Adds the further tracks to the command of the edit, and gives every track its language.
    pub(super) fn add_to(&self, command: &mut FfmpegCommand) {
        for (position, (file, _)) in (1..).zip(&self.further) {
            let input = command.input(file, "");
            // Some players mix all tracks that are enabled.
            command.output(format_args!(
                "-map {input}:a:0 -c:a:{position} copy -disposition:a:0 default \
                 -disposition:a:{position} 0"
            ));
        }

        let further = self.further.iter().map(|(_, language)| language);
        for (position, language) in self.first_language.iter().chain(further).enumerate() {
            if let Some(code) = mp4_language_code(language) {
                command.output(format_args!("-metadata:s:a:{position} language={code}"));
            }
        }
    }
}

/// `source` with only the audio that goes with `stream` of `lead`: that of its language, or else
/// its default, such as the music of an intro.
fn with_audio_like(source: &Source, lead: &Source, stream: &AudioStream) -> Source {
    let language = track_language_tag(&stream.language);
    let is_alike = |other: &&AudioStream| {
        if source.name == lead.name {
            return other.index == stream.index;
        }
        language.is_some() && track_language_tag(&other.language) == language
    };
    let alike = source.info.audio.iter().find(is_alike).or_else(|| source.audio());

    let mut alone = source.clone();
    alone.info.audio = alike.into_iter().cloned().collect();
    alone
}
