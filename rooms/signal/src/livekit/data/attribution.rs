//! Attribution of an agent's transcriptions to the participant who spoke.

use prost::encoding::{WireType, encode_key, encode_varint};
use proto::id::Identity;

use super::{DataError, Fields, SENDER_IDENTITY, Value, put_bytes};

const CHAT_MESSAGE: u32 = 9;
const STREAM_HEADER: u32 = 13;

const HEADER_TEXT: u32 = 9;
const HEADER_TEXT_GENERATED: u32 = 5;
const CHAT_GENERATED: u32 = 6;

/// Whether a message of this field is text, which may stand under another name.
pub(super) const fn is_text(tag: u32) -> bool {
    matches!(tag, CHAT_MESSAGE | STREAM_HEADER)
}

/// The participant to whom the agent `me` attributes a message; `None`: its own, or it is no text.
/// Only the header of a text stream has a name: receivers find the rest by the stream's id.
pub(super) fn speaker<'a>(packet: &'a [u8], me: &Identity) -> Result<Option<&'a str>, DataError> {
    let (mut named, mut is_words) = (None, false);
    for field in Fields(packet) {
        let field = field?;
        match (field.tag, field.value) {
            (SENDER_IDENTITY, Value::Bytes(name)) => {
                named = Some(std::str::from_utf8(name).map_err(|_| DataError::Malformed)?);
            }
            (CHAT_MESSAGE, Value::Bytes(_)) => is_words = true,
            (STREAM_HEADER, Value::Bytes(header)) => {
                for field in Fields(header) {
                    is_words |= field?.tag == HEADER_TEXT;
                }
            }
            _ => {}
        }
    }
    Ok(named.filter(|name| is_words && !name.is_empty() && *name != me.as_str()))
}

/// A chat message or a stream's header, marked as made by a program.
pub(super) fn generated(tag: u32, text: &[u8]) -> Result<Vec<u8>, DataError> {
    if tag == CHAT_MESSAGE {
        return Ok(marked(text, CHAT_GENERATED));
    }
    let mut out = Vec::with_capacity(text.len() + 4);
    for field in Fields(text) {
        let field = field?;
        match (field.tag, field.value) {
            (HEADER_TEXT, Value::Bytes(text)) => {
                put_bytes(HEADER_TEXT, &marked(text, HEADER_TEXT_GENERATED), &mut out);
            }
            _ => out.extend_from_slice(field.raw),
        }
    }
    Ok(out)
}

/// A message with a flag set: of a field that comes twice the last counts.
fn marked(message: &[u8], flag: u32) -> Vec<u8> {
    let mut out = message.to_vec();
    encode_key(flag, WireType::Varint, &mut out);
    encode_varint(1, &mut out);
    out
}
