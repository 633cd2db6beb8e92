//! Halves of UTF-16 pairs in JSON, which the parser refuses, in tokens as in bodies.

use std::borrow::Cow;

/// U+FFFD as escape digits: what browsers show for a lone surrogate.
const REPLACEMENT: &[u8] = b"fffd";

/// Replaces lone surrogates: UTF-16 programs may cut a string inside a pair, leaving `\ud83d` alone
/// in the JSON.
#[must_use]
pub fn replace_lone_surrogates(bytes: &[u8]) -> Cow<'_, [u8]> {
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
