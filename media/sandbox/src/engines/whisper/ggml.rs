//! Converts Whisper's weights from safetensors to whisper.cpp's ggml file, as they arrive. Pure.
//!
//! A safetensors file is the length of a JSON header, the header, and the tensors. A ggml file is a
//! magic number, the dimensions, the mel filters, the vocabulary, and the tensors in any order,
//! each behind its name and shape. All numbers are little-endian.

use std::collections::{BTreeMap, VecDeque};

use serde::Deserialize;
use serde_json::Value;

use super::numbers::{self, FREQUENCY_BINS};

pub(super) const MAGIC: u32 = 0x6767_6d6c;
/// The header of `small` has 55 KB.
const HEADER_BYTES_MAX: usize = 1 << 20;
/// The width of an attention head in every size of Whisper.
const HEAD_WIDTH: u32 = 64;
const MELS_MAX: u32 = 128;
/// The first special token. whisper.cpp adds those itself.
const END_OF_TEXT: &str = "<|endoftext|>";

/// The names of Transformers, and those of the original model. Earlier rows go first.
const RENAMES: [(&str, &str); 16] = [
    ("embed_positions.weight", "positional_embedding"),
    ("embed_tokens", "token_embedding"),
    ("encoder.layer_norm", "encoder.ln_post"),
    ("decoder.layer_norm", "decoder.ln"),
    ("final_layer_norm", "mlp_ln"),
    ("_layer_norm", "_ln"),
    ("layers", "blocks"),
    ("self_attn", "attn"),
    ("encoder_attn", "cross_attn"),
    ("q_proj", "query"),
    ("k_proj", "key"),
    ("v_proj", "value"),
    ("out_proj", "out"),
    ("fc1", "mlp.0"),
    ("fc2", "mlp.2"),
    ("model.", ""),
];

/// Why the files are not a model of Whisper.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum ConvertError {
    #[error("the vocabulary is damaged")]
    Vocabulary,
    #[error("the weights are not those of Whisper in 32 bits")]
    Header,
    #[error("the weights do not have the length that their header says")]
    Length,
}

#[derive(Debug, Deserialize)]
struct Entry {
    dtype: String,
    shape: Vec<u32>,
    data_offsets: [usize; 2],
}

#[derive(Debug)]
struct Tensor {
    /// Its name and shape in the ggml file, until they are written.
    head: Vec<u8>,
    is_halved: bool,
    bytes_left: usize,
}

/// Holds no more than the header, or the last piece of input.
#[derive(Debug)]
pub(super) struct Converter {
    vocabulary: Vec<u8>,
    input: Vec<u8>,
    /// In the order of the input; `None` until its header is read.
    tensors: Option<VecDeque<Tensor>>,
}

impl Converter {
    /// Takes the tokenizer's `vocab.json`.
    pub(super) fn new(vocabulary: &[u8]) -> Result<Self, ConvertError> {
        let vocabulary = convert_vocabulary(vocabulary).ok_or(ConvertError::Vocabulary)?;
        Ok(Self { vocabulary, input: Vec::new(), tensors: None })
    }

    /// Takes the next bytes of `model.safetensors`, and returns those of the ggml file.
    pub(super) fn push(&mut self, bytes: &[u8]) -> Result<Vec<u8>, ConvertError> {
        self.input.extend_from_slice(bytes);
        let mut output = if self.tensors.is_none() { self.read_header()? } else { Vec::new() };
        let Some(tensors) = &mut self.tensors else { return Ok(output) };
        let mut rest = self.input.as_slice();
        while rest.len() >= 4 {
            let tensor = tensors.front_mut().ok_or(ConvertError::Length)?;
            let (values, later) = rest.split_at(tensor.bytes_left.min(rest.len() / 4 * 4));
            output.append(&mut tensor.head);
            if tensor.is_halved {
                for value in values.as_chunks().0 {
                    output.extend_from_slice(
                        &numbers::half(u32::from_le_bytes(*value)).to_le_bytes(),
                    );
                }
            } else {
                output.extend_from_slice(values);
            }
            (rest, tensor.bytes_left) = (later, tensor.bytes_left - values.len());
            if tensor.bytes_left == 0 {
                tensors.pop_front();
            }
        }
        self.input = rest.to_vec();
        Ok(output)
    }

    /// Checks that all has come.
    pub(super) fn finish(&self) -> Result<(), ConvertError> {
        let is_whole = self.tensors.as_ref().is_some_and(VecDeque::is_empty);
        (is_whole && self.input.is_empty()).then_some(()).ok_or(ConvertError::Length)
    }

    /// Once the header is whole, returns all that precedes the tensors.
    fn read_header(&mut self) -> Result<Vec<u8>, ConvertError> {
        let Some((length, rest)) = self.input.split_first_chunk() else { return Ok(Vec::new()) };
        let length = usize::try_from(u64::from_le_bytes(*length)).ok();
        let length = length.filter(|length| *length <= HEADER_BYTES_MAX);
        let Some((json, data)) = rest.split_at_checked(length.ok_or(ConvertError::Header)?) else {
            return Ok(Vec::new());
        };
        let entries = entries(json).ok_or(ConvertError::Header)?;
        let mut output = preamble(&entries).ok_or(ConvertError::Header)?;
        output.append(&mut self.vocabulary);
        self.tensors = Some(tensors(&entries).ok_or(ConvertError::Header)?);
        self.input = data.to_vec();
        Ok(output)
    }
}

/// By their names in the ggml file.
fn entries(json: &[u8]) -> Option<BTreeMap<String, Entry>> {
    let mut header: BTreeMap<String, Value> = serde_json::from_slice(json).ok()?;
    header.remove("__metadata__");
    let rename =
        |name| RENAMES.iter().fold(name, |name: String, (from, to)| name.replace(from, to));
    let entry = |(name, entry)| Some((rename(name), serde_json::from_value(entry).ok()?));
    header.into_iter().map(entry).collect()
}

/// The magic number, the dimensions and the mel filters.
fn preamble(entries: &BTreeMap<String, Entry>) -> Option<Vec<u8>> {
    let side = |name: &str, axis: usize| entries.get(name)?.shape.get(axis).copied();
    let mut numbers = vec![MAGIC, side("decoder.token_embedding.weight", 0)?];
    for half in ["encoder", "decoder"] {
        let positions = format!("{half}.positional_embedding");
        let (context, width) = (side(&positions, 0)?, side(&positions, 1)?);
        let is_missing =
            |layer: &u32| !entries.contains_key(&format!("{half}.blocks.{layer}.mlp_ln.bias"));
        numbers.extend([context, width, width / HEAD_WIDTH, (0..).find(is_missing)?]);
    }
    let mels = side("encoder.conv1.weight", 1).filter(|mels| *mels <= MELS_MAX)?;
    let is_mostly_halved = 1;
    numbers.extend([mels, is_mostly_halved, mels, FREQUENCY_BINS]);
    numbers.extend(numbers::mel_filters(mels).into_iter().map(f32::to_bits));
    Some(numbers.into_iter().flat_map(u32::to_le_bytes).collect())
}

/// Matrices get 16 bits; vectors and the embeddings of positions keep 32.
fn tensors(entries: &BTreeMap<String, Entry>) -> Option<VecDeque<Tensor>> {
    let mut ordered: Vec<_> = entries.iter().collect();
    ordered.sort_by_key(|(_, entry)| entry.data_offsets);
    let mut position = 0;
    let tensor = |(name, entry): (&String, &Entry)| {
        let Entry { dtype, shape, data_offsets: [start, end] } = entry;
        let bytes = shape.iter().try_fold(4_usize, |all, side| all.checked_mul(*side as usize))?;
        if dtype != "F32" || *start != position || start.checked_add(bytes)? != *end || bytes == 0 {
            return None;
        }
        position = *end;
        let is_halved = shape.len() > 1 && !name.ends_with("positional_embedding");
        // The bias of a convolution is a column.
        let column = (name.starts_with("encoder.conv") && shape.len() == 1).then_some(1);
        let sides: Vec<u32> = column.into_iter().chain(shape.iter().rev().copied()).collect();
        let counts = [sides.len().try_into().ok()?, name.len().try_into().ok()?, is_halved.into()];
        let head = counts.into_iter().chain(sides).flat_map(u32::to_le_bytes).chain(name.bytes());
        Some(Tensor { head: head.collect(), is_halved, bytes_left: bytes })
    };
    ordered.into_iter().map(tensor).collect()
}

/// The number of tokens, then each with its length, in the order of their ids.
fn convert_vocabulary(json: &[u8]) -> Option<Vec<u8>> {
    let ids: BTreeMap<String, u32> = serde_json::from_slice(json).ok()?;
    let count = *ids.get(END_OF_TEXT)?;
    let tokens: BTreeMap<u32, &str> = ids.iter().map(|(token, id)| (*id, &**token)).collect();
    // The tokenizer writes printable bytes as themselves, and the others as U+0100 and up.
    let is_printable = |byte: &u8| matches!(byte, b'!'..=b'~' | 0xa1..=0xac | 0xae..=0xff);
    let others: Vec<u8> = (0..=u8::MAX).filter(|byte| !is_printable(byte)).collect();
    let byte = |letter: char| {
        u8::try_from(letter).ok().or_else(|| others.get(letter as usize - 0x100).copied())
    };
    let mut output = count.to_le_bytes().to_vec();
    for id in 0..count {
        let token: Vec<u8> = tokens.get(&id)?.chars().map(byte).collect::<Option<_>>()?;
        output.extend(u32::try_from(token.len()).ok()?.to_le_bytes());
        output.extend(token);
    }
    Some(output)
}

#[cfg(test)]
mod tests {
    use serde_json::{Map, json};

    use super::{ConvertError, Converter};

    const VOCABULARY: &str = r#"{"Ġa": 1, "!": 0, "<|endoftext|>": 2}"#;

    /// Every value is 1.
    fn weights() -> Vec<u8> {
        let shapes: [(&str, &[usize]); 6] = [
            ("decoder.embed_positions.weight", &[2, 64]),
            ("decoder.embed_tokens.weight", &[3, 64]),
            ("encoder.embed_positions.weight", &[5, 64]),
            ("encoder.conv1.weight", &[64, 2, 3]),
            ("encoder.layers.0.final_layer_norm.bias", &[64]),
            ("decoder.layers.0.encoder_attn.q_proj.weight", &[1, 2]),
        ];
        let (mut header, mut end) = (Map::new(), 0);
        for (name, shape) in shapes {
            let start = end;
            end += 4 * shape.iter().product::<usize>();
            let entry = json!({"dtype": "F32", "shape": shape, "data_offsets": [start, end]});
            header.insert(format!("model.{name}"), entry);
        }
        let header = serde_json::to_vec(&header).unwrap();
        let values = 1_f32.to_le_bytes().repeat(end / 4);
        [&(header.len() as u64).to_le_bytes()[..], &header, &values].concat()
    }

    fn convert(weights: &[u8], piece: usize) -> Result<Vec<u8>, ConvertError> {
        let mut converter = Converter::new(VOCABULARY.as_bytes())?;
        let pieces: Result<Vec<_>, _> =
            weights.chunks(piece).map(|piece| converter.push(piece)).collect();
        let file = pieces?.concat();
        converter.finish().map(|()| file)
    }

    fn words(numbers: &[u32]) -> Vec<u8> {
        numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
    }

    #[test]
    fn the_file_is_the_same_however_its_input_arrives() {
        let file = convert(&weights(), usize::MAX).unwrap();
        assert_eq!(convert(&weights(), 7).unwrap(), file);
        let dimensions = words(&[0x6767_6d6c, 3, 5, 64, 1, 1, 2, 64, 1, 0, 2, 1, 2, 201]);
        assert!(file.starts_with(&dimensions));
        assert!(
            file[dimensions.len() + 2 * 201 * 4..]
                .starts_with(b"\x02\0\0\0\x01\0\0\0!\x02\0\0\0 a")
        );
        let name = b"decoder.blocks.0.cross_attn.query.weight";
        assert!(file.ends_with(&[&words(&[2, 40, 1, 2, 1])[..], name, b"\0\x3c\0\x3c"].concat()));
    }

    #[test]
    fn weights_that_are_cut_off_too_long_or_something_else_are_refused() {
        let whole = weights();
        assert_eq!(convert(&whole[..whole.len() - 4], 100), Err(ConvertError::Length));
        assert_eq!(convert(&[&whole[..], &[0; 4]].concat(), 100), Err(ConvertError::Length));
        assert_eq!(convert(b"<!doctype html><title>Sign in", 100), Err(ConvertError::Header));
    }
}
