//! The file `NAME.onnx.json` of a voice.

use std::{collections::HashMap, fs, path::Path};

use icu_normalizer::DecomposingNormalizerBorrowed;
use serde::Deserialize;

use crate::dubbing::clip::SAMPLE_RATES;

/// The symbols that begin and end an input, and that follow each of its phonemes.
const BEGIN: char = '^';
const END: char = '$';
const PAD: char = '_';

/// What a model needs beside its weights.
#[derive(Debug, Deserialize)]
pub(super) struct Settings {
    audio: Audio,
    espeak: Espeak,
    /// Early voices lack it.
    language: Option<Language>,
    inference: Inference,
    phoneme_type: Option<String>,
    phoneme_id_map: HashMap<String, Vec<i64>>,
}

#[derive(Debug, Deserialize)]
struct Audio {
    sample_rate: u32,
}

#[derive(Debug, Deserialize)]
struct Espeak {
    voice: String,
}

#[derive(Debug, Deserialize)]
struct Language {
    /// Such as `en_US`.
    code: String,
}

#[derive(Debug, Deserialize)]
struct Inference {
    noise_scale: f32,
    length_scale: f32,
    noise_w: f32,
}

impl Settings {
    /// `Err`: why the file is of no use.
    pub(super) fn read(path: &Path) -> Result<Self, String> {
        Self::parse(&fs::read(path).map_err(|error| error.to_string())?)
    }

    fn parse(json: &[u8]) -> Result<Self, String> {
        let settings: Self = serde_json::from_slice(json).map_err(|error| error.to_string())?;
        if settings.phoneme_type.as_deref().is_some_and(|kind| kind != "espeak") {
            return Err("its phoneme_type is not espeak".into());
        }
        if !SAMPLE_RATES.contains(&settings.audio.sample_rate) {
            return Err("its sample_rate is that of no voice".into());
        }
        Ok(settings)
    }

    /// As a BCP 47 tag.
    pub(super) fn language(&self) -> String {
        self.language.as_ref().map_or(&self.espeak.voice, |it| &it.code).replace('_', "-")
    }

    pub(super) const fn sample_rate(&self) -> u32 {
        self.audio.sample_rate
    }

    /// The name of its language in espeak-ng.
    pub(super) fn espeak_voice(&self) -> &str {
        &self.espeak.voice
    }

    /// The model's input `scales`.
    pub(super) fn scales(&self) -> Vec<f32> {
        let Inference { noise_scale, length_scale, noise_w } = self.inference;
        vec![noise_scale, length_scale, noise_w]
    }

    /// The model's `input`. It was trained on decomposed symbols, and knows no others.
    pub(super) fn ids(&self, phonemes: &str) -> Vec<i64> {
        let ids_of = |symbol: char| self.phoneme_id_map.get(symbol.encode_utf8(&mut [0; 4]));
        let decomposed = DecomposingNormalizerBorrowed::new_nfd().normalize(phonemes);

        let known = [BEGIN].into_iter().chain(decomposed.chars()).filter_map(ids_of);
        let padded = known.flat_map(|ids| [Some(ids), ids_of(PAD)]);
        padded.chain([ids_of(END)]).flatten().flatten().copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::Settings;

    #[test]
    fn phonemes_are_decomposed_framed_and_padded() {
        let json = json!({
            "audio": {"sample_rate": 16_000}, "espeak": {"voice": "de"},
            "inference": {"noise_scale": 0.667, "length_scale": 1, "noise_w": 0.8},
            "phoneme_id_map": {"_": [0], "^": [1], "$": [2], "c": [16], "\u{327}": [140]},
        });
        let settings = Settings::parse(json.to_string().as_bytes()).unwrap();

        assert_eq!(settings.ids("ç☃"), [1, 0, 16, 0, 140, 0, 2]);
        assert_eq!(settings.language(), "de");
    }
}
