//! An encoder and a decoder, as Hugging Face's Optimum exports them to ONNX.
//!
//! The encoder reads a batch of sentences once. The decoder then writes one token of each
//! translation in each run, and the likeliest one is taken. It is a "merged" decoder: its first run
//! computes what attention needs of the sentences (`present.N.encoder.*`), and every run adds to
//! what it needs of the tokens so far (`present.N.decoder.*`). Later runs get both back, as
//! `past_key_values.N.*`.

use std::ops::RangeInclusive;

use media_sandbox::onnx::{Failure, Model, Tensor};

use super::tokenizer::SpecialTokens;

const PAST: &str = "past_key_values";
/// A translation with more tokens than this for each that was read, and some more, is given up.
const GROWTH_MAX: usize = 3;
const TOKENS_SPARE: usize = 8;
/// The positions that Opus-MT's models have.
const TOKENS_MAX: usize = 512;
/// A model is stuck once it has written a run of so many tokens four times in a row.
const RUN_TOKENS: RangeInclusive<usize> = 1..=8;
const REPEATS: usize = 4;

pub(super) struct Network {
    pub(super) encoder: Model,
    pub(super) decoder: Model,
    pub(super) special: SpecialTokens,
}

/// A translation that is being written.
struct Draft {
    tokens: Vec<i64>,
    tokens_max: usize,
    /// Whether its original repeats itself, as "no, no, no, no" does.
    may_repeat: bool,
    has_ended: bool,
}

impl Draft {
    fn new(original: &[i64]) -> Self {
        let mut beginnings = (0..original.len()).filter_map(|end| original.get(..end));
        Self {
            tokens: Vec::new(),
            tokens_max: TOKENS_MAX.min(original.len() * GROWTH_MAX + TOKENS_SPARE),
            may_repeat: beginnings.any(|tokens| ends_in_repeats(tokens, REPEATS - 1)),
            has_ended: false,
        }
    }

    fn is_open(&self) -> bool {
        let is_stuck = !self.may_repeat && ends_in_repeats(&self.tokens, REPEATS);
        !self.has_ended && !is_stuck && self.tokens.len() < self.tokens_max
    }
}

fn ends_in_repeats(tokens: &[i64], times: usize) -> bool {
    RUN_TOKENS.into_iter().any(|length| {
        let mut runs = tokens.rchunks_exact(length);
        let last = runs.next();
        last.is_some() && runs.take_while(|run| Some(*run) == last).count() + 1 >= times
    })
}

impl Network {
    /// The tokens of each sentence's translation; none if that gets stuck, or does not end.
    pub(super) fn translate(
        &mut self,
        sentences: &[&[i64]],
    ) -> Result<Vec<Option<Vec<i64>>>, Failure> {
        let (mask, states) = self.encode(sentences)?;
        let mut drafts: Vec<_> = sentences.iter().copied().map(Draft::new).collect();
        let names = self.decoder.input_names();
        let mut past = self.empty_past(&names, sentences.len())?;

        let mut position = 0;
        while drafts.iter().any(Draft::is_open) {
            // The padding also begins a translation.
            let last = |draft: &Draft| draft.tokens.last().copied().unwrap_or(self.special.padding);
            let tokens = Tensor::integers(&[drafts.len(), 1], drafts.iter().map(last).collect())?;
            let has_past = Tensor::booleans(&[1], vec![position > 0])?;
            let at = Tensor::integers(&[1], vec![position])?;
            let mut inputs = vec![
                ("input_ids", &tokens),
                ("encoder_attention_mask", &mask),
                ("encoder_hidden_states", &states),
                ("use_cache_branch", &has_past),
                ("cache_position", &at),
            ];
            // Exports of different years take different ones.
            inputs.retain(|(name, _)| names.iter().any(|known| known == name));
            inputs.extend(past.iter().map(|(name, tensor)| (name.as_str(), tensor)));

            let changes = |name: &str| position == 0 || name.contains(".decoder.");
            let changing = past.iter().filter(|(name, _)| changes(name));
            let present: Vec<_> = changing.map(|(name, _)| name.replace(PAST, "present")).collect();
            let wanted: Vec<_> = present.iter().map(String::as_str).chain(["logits"]).collect();
            let mut outputs = self.decoder.run(&inputs, &wanted)?;

            let logits = outputs.pop().ok_or("the decoder gives no logits")?;
            self.extend(&mut drafts, logits.as_floats()?);
            for ((_, old), new) in past.iter_mut().filter(|(name, _)| changes(name)).zip(outputs) {
                *old = new;
            }
            position += 1;
        }

        Ok(drafts.into_iter().map(|draft| draft.has_ended.then_some(draft.tokens)).collect())
    }

    /// Which places of the batch have a token, and what the encoder makes of them.
    fn encode(&mut self, sentences: &[&[i64]]) -> Result<(Tensor, Tensor), Failure> {
        let longest = sentences.iter().map(|sentence| sentence.len()).max().unwrap_or(0);
        let mut tokens = Vec::new();
        let mut mask = Vec::new();
        for sentence in sentences {
            for place in 0..longest {
                tokens.push(sentence.get(place).copied().unwrap_or(self.special.padding));
                mask.push(i64::from(place < sentence.len()));
            }
        }

        let shape = [sentences.len(), longest];
        let tokens = Tensor::integers(&shape, tokens)?;
        let mask = Tensor::integers(&shape, mask)?;
        let inputs = [("input_ids", &tokens), ("attention_mask", &mask)];
        let states = self.encoder.run(&inputs, &["last_hidden_state"])?.pop();
        Ok((mask, states.ok_or("the encoder gives nothing")?))
    }

    /// The first run ignores these inputs, but must have them.
    fn empty_past(&self, names: &[String], rows: usize) -> Result<Vec<(String, Tensor)>, Failure> {
        let empty = |(name, shape): (&String, Vec<Option<u32>>)| {
            let [_, Some(heads), _, Some(width)] = shape[..] else {
                return Err(format!("the decoder's input {name} has an unknown shape").into());
            };
            let shape = [rows, heads as usize, 1, width as usize];
            Ok((name.clone(), Tensor::floats(&shape, vec![0.0; shape.iter().product()])?))
        };
        let inputs = names.iter().zip(self.decoder.input_shapes());
        inputs.filter(|(name, _)| name.starts_with(PAST)).map(empty).collect()
    }

    /// Gives each open draft the likeliest token of its row.
    fn extend(&self, drafts: &mut [Draft], logits: &[f32]) {
        let SpecialTokens { padding, unknown, end } = self.special;
        let rows = logits.chunks((logits.len() / drafts.len()).max(1));
        for (draft, row) in drafts.iter_mut().zip(rows).filter(|(draft, _)| draft.is_open()) {
            let mut best = (end, f32::NEG_INFINITY);
            for (token, logit) in (0..).zip(row) {
                if *logit > best.1 && token != padding && token != unknown {
                    best = (token, *logit);
                }
            }

            draft.has_ended = best.0 == end;
            draft.tokens.extend((!draft.has_ended).then_some(best.0));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Draft;

    #[test]
    fn a_draft_is_given_up_when_it_repeats_itself_unless_its_original_does() {
        let is_open = |original: &[i64], tokens: &[i64]| {
            Draft { tokens: tokens.to_vec(), ..Draft::new(original) }.is_open()
        };
        let stuck = [9, 1, 2, 1, 2, 1, 2, 1, 2];

        assert!(is_open(&[5, 6, 7, 0], &stuck[..8]) && !is_open(&[5, 6, 7, 0], &stuck));
        assert!(is_open(&[5, 5, 5, 0], &stuck));
        assert!(!is_open(&[0], &Vec::from_iter(0..11)));
    }
}
