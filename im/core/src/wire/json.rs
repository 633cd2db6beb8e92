//! Lenient JSON parsing: byte-order marks, lone surrogates, and frames with one invalid field.

use std::borrow::Cow;

use serde_json::{Map, Value};

use super::{
    DecodeError, FieldError, PartialFrame,
    normalise::{self, Transport},
    pb,
};

/// Windows writes it before UTF-8.
const BYTE_ORDER_MARK: &[u8] = b"\xEF\xBB\xBF";
/// U+FFFD as escape digits: what browsers show for a lone surrogate.
const REPLACEMENT: &[u8] = b"fffd";

/// Reads JSON.
///
/// # Errors
/// The input is not JSON.
pub fn parse(bytes: &[u8]) -> serde_json::Result<Value> {
    let bytes = bytes.strip_prefix(BYTE_ORDER_MARK).unwrap_or(bytes);
    serde_json::from_slice(bytes).or_else(|error| match replace_lone_surrogates(bytes) {
        Cow::Owned(mended) => serde_json::from_slice(&mended),
        Cow::Borrowed(_) => Err(error),
    })
}

/// Replaces lone surrogates: UTF-16 programs may cut a string inside a pair, leaving `\ud83d` alone
/// in the JSON.
fn replace_lone_surrogates(bytes: &[u8]) -> Cow<'_, [u8]> {
    let mut mended = Cow::Borrowed(bytes);
    let mut at = 0;
    while let Some(found) = bytes.get(at..).and_then(|rest| rest.iter().position(|b| *b == b'\\')) {
        let place = at + found;
        at = match (escape(bytes, place), escape(bytes, place + 6)) {
            (Some(0xd800..=0xdbff), Some(0xdc00..=0xdfff)) => place + 12,
            (Some(0xd800..=0xdfff), _) => {
                let digits = mended.to_mut().get_mut(place + 2..place + 6);
                digits.into_iter().for_each(|digits| digits.copy_from_slice(REPLACEMENT));
                place + 6
            }
            _ => place + 2,
        };
    }
    mended
}

/// The number of an escape such as `\ud83d`.
fn escape(bytes: &[u8], place: usize) -> Option<u16> {
    let digits = bytes.get(place..place + 6)?.strip_prefix(b"\\u")?;
    u16::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()
}

/// Reads a frame that the generated types refused.
pub(super) fn frame(bytes: &[u8]) -> Result<pb::ClientFrame, DecodeError> {
    let Ok(Value::Object(mut fields)) = parse(bytes) else { return Err(DecodeError::Frame) };
    let frames = fields.get_mut("batch").and_then(|batch| batch.get_mut("frames"));
    let Some(frames) = frames.and_then(Value::as_array_mut).map(std::mem::take) else {
        return one(fields).map_err(|misread| match misread {
            Some(fault) => {
                DecodeError::Requests(Box::new(PartialFrame { faults: vec![fault], rest: None }))
            }
            None => DecodeError::Frame,
        });
    };
    // An invalid entry does not fail the others.
    let mut faults = Vec::new();
    let mut good = Vec::with_capacity(frames.len());
    for frame in frames {
        let Value::Object(frame) = frame else { return Err(DecodeError::Frame) };
        match one(frame) {
            Ok(frame) => good.push(frame),
            Err(Some(fault)) => faults.push(fault),
            Err(None) => return Err(DecodeError::Frame),
        }
    }
    let rid = number(&fields).unwrap_or_default();
    let body = pb::client_frame::Body::Batch(pb::ClientBatch { frames: good });
    let rest = pb::ClientFrame { rid, body: Some(body) };
    if faults.is_empty() {
        return Ok(rest);
    }
    Err(DecodeError::Requests(Box::new(PartialFrame { faults, rest: Some(rest) })))
}

/// One frame, or its number and what is wrong with it; `None`: it cannot be answered.
fn one(fields: Map<String, Value>) -> Result<pb::ClientFrame, Option<(u32, FieldError)>> {
    let rid = number(&fields);
    normalise::read("ClientFrame", fields, Transport::Socket)
        .map_err(|fault| rid.map(|rid| (rid, fault)))
}

fn number(fields: &Map<String, Value>) -> Option<u32> {
    let rid = fields.get("rid").and_then(normalise::whole)?;
    u32::try_from(rid).ok().filter(|rid| *rid > 0)
}
