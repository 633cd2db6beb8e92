//! From text to the numbers that a model reads, and back. Pure.
//!
//! A sentence is divided into the pieces whose probabilities have the highest product (Kudo,
//! "Subword Regularization", 2018). T5 numbers them as SentencePiece does. Opus-MT has pieces for
//! each of its two languages, and one vocabulary that numbers both.

use std::collections::HashMap;

use media_model::language::mp4_language_code;
use media_sandbox::onnx::Failure;
use prost::Message as _;

use super::sentencepiece::{PieceModel, SPACE};

/// The score of a letter that is no piece, far below that of any which is.
const UNKNOWN_SCORE: f32 = -100.0;

/// The tokens that stand for no text.
#[derive(Clone, Copy, Debug)]
pub(super) struct SpecialTokens {
    pub(super) padding: i64,
    pub(super) unknown: i64,
    pub(super) end: i64,
}

pub(super) struct Tokenizer {
    pub(super) special: SpecialTokens,
    model: PieceModel,
    scores: HashMap<String, f32>,
    piece_bytes_max: usize,
    numbers: HashMap<String, i64>,
    texts: HashMap<i64, String>,
}

impl Tokenizer {
    /// Reads SentencePiece's file, and a vocabulary as JSON.
    pub(super) fn new(pieces: &[u8], vocabulary: Option<&[u8]>) -> Result<Self, Failure> {
        let model = PieceModel::decode(pieces)?;
        let numbers: HashMap<String, i64> = match vocabulary {
            Some(json) => serde_json::from_slice(json)?,
            None => model.pieces.iter().map(|piece| piece.text.clone()).zip(0..).collect(),
        };
        let number = |name: &str| {
            numbers.get(name).copied().ok_or_else(|| format!("the vocabulary has no {name}"))
        };
        let special = SpecialTokens {
            padding: number("<pad>")?,
            unknown: number("<unk>")?,
            end: number("</s>")?,
        };

        let plain = || model.pieces.iter().filter(|piece| piece.kind.is_none_or(|kind| kind == 1));
        Ok(Self {
            special,
            scores: plain().map(|piece| (piece.text.clone(), piece.score)).collect(),
            piece_bytes_max: plain().map(|piece| piece.text.len()).max().unwrap_or(0),
            texts: numbers.iter().map(|(text, number)| (*number, text.clone())).collect(),
            numbers,
            model,
        })
    }

    /// The tokens of a sentence, with its end. A model that writes several languages or scripts
    /// gets the mark of `target` first.
    pub(super) fn encode(&self, sentence: &str, target: &str) -> Vec<i64> {
        let SpecialTokens { unknown, end, .. } = self.special;
        let text = self.model.normalised(sentence);
        let number = |piece| self.numbers.get(piece).copied().unwrap_or(unknown);

        let mut tokens = Vec::from_iter(self.mark_of(target));
        tokens.extend(self.divide(&text).into_iter().map(number));
        tokens.dedup_by(|one, other| *one == unknown && *other == unknown);
        tokens.push(end);
        tokens
    }

    pub(super) fn decode(&self, tokens: &[i64]) -> String {
        let pieces = tokens.iter().filter_map(|token| self.texts.get(token));
        pieces.map(String::as_str).collect::<String>().replace(SPACE, " ").trim().to_owned()
    }

    fn mark_of(&self, target: &str) -> Option<i64> {
        let long = if target == "zh" { Some("cmn_Hans".into()) } else { mp4_language_code(target) };
        let mut codes = long.as_deref().into_iter().chain([target]);
        codes.find_map(|code| self.numbers.get(&format!(">>{code}<<")).copied())
    }

    /// Viterbi's algorithm.
    fn divide<'a>(&self, text: &'a str) -> Vec<&'a str> {
        // For each offset: the best score of the text before it, and where its last piece begins.
        let mut best = vec![(f32::NEG_INFINITY, 0); text.len() + 1];
        for (start, letter) in text.char_indices() {
            let before = best.get(start).filter(|_| start > 0).map_or(0.0, |(score, _)| *score);
            let first_end = start + letter.len_utf8();

            for end in first_end..=first_end.max(start + self.piece_bytes_max) {
                let Some((piece, known)) = text.get(start..end).zip(best.get_mut(end)) else {
                    continue;
                };
                let as_letter = (end == first_end).then_some(UNKNOWN_SCORE);
                let score = self.scores.get(piece).copied().or(as_letter).map(|own| before + own);
                if let Some(score) = score.filter(|score| *score > known.0) {
                    *known = (score, start);
                }
            }
        }

        let mut pieces = Vec::new();
        let mut end = text.len();
        while let Some(&(_, start)) = best.get(end).filter(|_| end > 0) {
            pieces.extend(text.get(start..end));
            end = start;
        }
        pieces.reverse();
        pieces
    }
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::{super::sentencepiece::Piece, PieceModel, Tokenizer};

    fn pieces() -> Vec<u8> {
        let mark = |text: &str| Piece { text: text.into(), score: 0.0, kind: Some(3) };
        let piece = |(text, score): (&str, f32)| Piece { text: text.into(), score, kind: None };
        let plain = [("▁", -2.0), ("▁un", -3.0), ("▁unit", -9.0), ("it", -3.0), ("▁it", -4.0)];

        let mut model = PieceModel::default();
        model.pieces.extend(["<pad>", "</s>", "<unk>"].map(mark));
        model.pieces.extend(plain.map(piece));
        model.encode_to_vec()
    }

    #[test]
    fn the_likeliest_division_counts_and_text_is_never_a_mark() {
        let tokenizer = Tokenizer::new(&pieces(), None).unwrap();

        assert_eq!(tokenizer.encode("unit it", "de"), [4, 6, 7, 1]);
        assert_eq!(tokenizer.encode("</s>好 it", "de"), [3, 2, 7, 1]);
        assert_eq!(tokenizer.decode(&[4, 6, 7, 99]), "unit it");
    }

    #[test]
    fn a_vocabulary_numbers_the_pieces_and_may_have_a_mark_for_the_target() {
        let vocabulary =
            r#"{"</s>":0,"<unk>":1,">>cmn_Hans<<":5,">>ara<<":6,"▁it":7,"▁它":8,"<pad>":9}"#;
        let tokenizer = Tokenizer::new(&pieces(), Some(vocabulary.as_bytes())).unwrap();

        assert_eq!(tokenizer.encode("it un", "zh"), [5, 7, 1, 0]);
        assert_eq!(tokenizer.encode("it", "ar"), [6, 7, 0]);
        assert_eq!(tokenizer.encode("it", "de"), [7, 0]);
        assert_eq!((&*tokenizer.decode(&[8]), tokenizer.special.padding), ("它", 9));
    }
}
