//! Frames in JSON that have an invalid field: the rest of them is still read.

use cluster_http::json::parse;
use serde_json::{Map, Value};

use super::{
    DecodeError, FieldError, PartialFrame,
    normalise::{self, Transport},
    pb,
};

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
    let rest = pb::ClientFrame { rid, body: Some(body), ..pb::ClientFrame::default() };
    if faults.is_empty() {
        return Ok(rest);
    }
    Err(DecodeError::Requests(Box::new(PartialFrame { faults, rest: Some(rest) })))
}

/// The number of a frame whose requests are not read.
pub(super) fn rid(bytes: &[u8]) -> Option<u32> {
    number(parse(bytes).ok()?.as_object()?)
}

/// One frame, or its number and what is wrong with it; `None`: it cannot be answered.
fn one(fields: Map<String, Value>) -> Result<pb::ClientFrame, Option<(u32, FieldError)>> {
    let rid = number(&fields);
    normalise::read(fields, Transport::Socket).map_err(|fault| rid.map(|rid| (rid, fault)))
}

fn number(fields: &Map<String, Value>) -> Option<u32> {
    let rid = fields.get("rid").and_then(normalise::whole)?;
    u32::try_from(rid).ok().filter(|rid| *rid > 0)
}
