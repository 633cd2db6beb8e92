//! The bound on nested batches, which is checked before a frame is decoded.
//!
//! A batch holds frames, and a frame may be a batch: that is the schema's only cycle. The protocol
//! forbids it, but the generated readers follow it, and without optimisation each level takes about
//! 70 KB of a stack of 2 MB. The limits of prost (100 levels) and serde_json (128) come too late.

use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};

/// Most batches within each other that are decoded. In JSON, it bounds lists of any kind.
pub const NESTING_MAX: usize = 8;

/// Number of the field `batch` in `ClientFrame`.
pub const CLIENT_BATCH_TAG: u32 = 11;
/// Number of the field `batch` in `ServerFrame`.
pub const SERVER_BATCH_TAG: u32 = 10;
/// Number of the field `frames` in either batch.
pub const FRAMES_TAG: u32 = 1;

/// Whether a frame in protobuf keeps to [`NESTING_MAX`]. One whose fields cannot be told apart does
/// not, because prost follows a field beyond the end of its message before it notices.
#[must_use]
pub fn is_shallow_protobuf(frame: &[u8], batch_tag: u32) -> bool {
    has_batches_within(frame, batch_tag, NESTING_MAX)
}

fn has_batches_within(frame: &[u8], batch_tag: u32, levels: usize) -> bool {
    let is_shallow = |entry: &[u8]| has_batches_within(entry, batch_tag, levels - 1);
    all_fields(frame, batch_tag, &|batch| levels > 0 && all_fields(batch, FRAMES_TAG, &is_shallow))
}

/// Whether `message` is well formed, and all its messages with the number `tag` pass the test.
fn all_fields(mut message: &[u8], tag: u32, test: &dyn Fn(&[u8]) -> bool) -> bool {
    while !message.is_empty() {
        let is_good = match decode_key(&mut message) {
            Ok(key) if key == (tag, WireType::LengthDelimited) => {
                take_delimited(&mut message).is_some_and(test)
            }
            Ok((other, wire_type)) => {
                skip_field(wire_type, other, &mut message, DecodeContext::default()).is_ok()
            }
            Err(_) => false,
        };
        if !is_good {
            return false;
        }
    }
    true
}

fn take_delimited<'m>(message: &mut &'m [u8]) -> Option<&'m [u8]> {
    let length = usize::try_from(decode_varint(message).ok()?).ok()?;
    message.split_off(..length)
}

/// Whether a frame in JSON keeps to [`NESTING_MAX`]. It counts lists, since every batch has one,
/// and a key has many spellings.
#[must_use]
pub fn is_shallow_json(frame: &[u8]) -> bool {
    let mut depth = 0_usize;
    let mut is_in_string = false;
    let mut bytes = frame.iter();
    while let Some(byte) = bytes.next() {
        match (byte, is_in_string) {
            (b'"', _) => is_in_string = !is_in_string,
            (b'\\', true) => _ = bytes.next(),
            (b'[', false) if depth == NESTING_MAX => return false,
            (b'[', false) => depth += 1,
            (b']', false) => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    true
}
