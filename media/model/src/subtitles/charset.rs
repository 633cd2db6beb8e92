//! From the bytes of a file to its text.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

use crate::subtitles::SubtitleError;

/// What the detector reads, from the first byte that is not ASCII. A video's subtitles have less.
const DETECTED_BYTES_MAX: usize = 256 << 10;
/// What is searched for an XML declaration, and for the zeros of UTF-16.
const HEAD_BYTES: usize = 256;
/// The detector takes a top-level domain as its hint. Each is followed by languages whose legacy
/// encodings are those of that domain.
const DOMAINS: [(&str, &str); 15] = [
    ("tw", "zh-hant zh-tw zh-hk zh-mo"),
    ("cn", "zh-hans zh-cn zh-sg"),
    ("jp", "ja"),
    ("kr", "ko"),
    ("th", "th"),
    ("vn", "vi"),
    ("gr", "el"),
    ("il", "he yi"),
    ("sa", "ar fa ur"),
    ("tr", "tr az"),
    ("ru", "ru uk be bg mk"),
    ("cz", "cs sk hr ro"),
    ("pl", "pl hu sl"),
    ("lt", "lt lv"),
    ("fr", "ca da de es fi fr it nb nl nn no pt sv"),
];

/// What the caller knows of a file's encoding.
#[derive(Clone, Copy, Debug, Default)]
pub struct EncodingHints<'a> {
    /// A label of the WHATWG Encoding Standard, such as `windows-1252`.
    pub charset: Option<&'a str>,
    /// A BCP 47 tag, which helps to detect the encoding of a short file; empty: unknown.
    pub language: &'a str,
}

/// The text of a file, with line feeds as its line ends and without byte order marks.
///
/// # Errors
/// The charset is needed and unknown, or the bytes are not valid in their encoding.
pub fn decode(file: &[u8], hints: EncodingHints<'_>) -> Result<String, SubtitleError> {
    let (text, is_malformed, encoding) = if let Some((text, is_malformed)) = decode_utf_32(file) {
        (text.into(), is_malformed, "UTF-32")
    } else {
        let encoding = match Encoding::for_bom(file) {
            Some((encoding, _)) => encoding,
            None => choose(file, hints)?,
        };
        let (text, is_malformed) = encoding.decode_without_bom_handling(file);
        (text, is_malformed, encoding.name())
    };

    // Files that were joined have a byte order mark at each seam.
    let text = text.replace("\r\n", "\n").replace('\r', "\n").replace('\u{feff}', "");
    if is_malformed {
        let line = text.split('\n').position(|line| line.contains(char::REPLACEMENT_CHARACTER));
        let line = line.map_or(1, |index| index + 1);
        return Err(SubtitleError::Encoding { line, encoding });
    }
    Ok(text)
}

/// The text, and whether it is malformed. `None`: the file begins with neither a byte order mark
/// nor ASCII in UTF-32, which `encoding_rs` lacks.
fn decode_utf_32(file: &[u8]) -> Option<(String, bool)> {
    let code_point: fn([u8; 4]) -> u32 = match file {
        [0xFF, 0xFE, 0, 0, ..] | [1..=127, 0, 0, 0, ..] => u32::from_le_bytes,
        [0, 0, 0xFE, 0xFF, ..] | [0, 0, 0, 1..=127, ..] => u32::from_be_bytes,
        _ => return None,
    };
    let letters = file.chunks(4).map(|bytes| char::from_u32(code_point(bytes.try_into().ok()?)));

    let is_malformed = letters.clone().any(|letter| letter.is_none());
    let text = letters.map(|letter| letter.unwrap_or(char::REPLACEMENT_CHARACTER)).collect();
    Some((text, is_malformed))
}

/// The encoding of a file without a byte order mark.
fn choose(file: &[u8], hints: EncodingHints<'_>) -> Result<&'static Encoding, SubtitleError> {
    let head = file.get(..HEAD_BYTES).unwrap_or(file);
    if let Some(encoding) = utf_16(head) {
        return Ok(encoding);
    }

    // HTTP clients add a default charset to whatever they send, and legacy text is hardly ever
    // valid UTF-8. ISO-2022-JP is, but has escape sequences; WebVTT is never in it.
    let is_escaped = file.is_ascii() && file.windows(2).any(|pair| pair == b"\x1b$");
    if str::from_utf8(file).is_ok() && (!is_escaped || file.starts_with(b"WEBVTT")) {
        return Ok(UTF_8);
    }

    if let Some(label) = hints.charset {
        return Encoding::for_label_no_replacement(label.as_bytes())
            .ok_or(SubtitleError::UnknownCharset);
    }
    if is_damaged_utf_8(file) {
        return Ok(UTF_8);
    }
    Ok(declared_in_xml(head).unwrap_or_else(|| detect(file, hints.language)))
}

/// Every format begins with ASCII, of which each second byte is zero in UTF-16.
fn utf_16(head: &[u8]) -> Option<&'static Encoding> {
    match head {
        [1..=127, 0, 1..=127, 0, ..] => Some(UTF_16LE),
        [0, 1..=127, 0, 1..=127, ..] => Some(UTF_16BE),
        _ => None,
    }
}

/// A detector would take UTF-8 with a few wrong bytes for a legacy encoding, and garble all of it.
fn is_damaged_utf_8(file: &[u8]) -> bool {
    let mut valid = 0;
    let mut invalid = 0;
    for chunk in file.utf8_chunks() {
        valid += chunk.valid().chars().filter(|letter| !letter.is_ascii()).count();
        invalid += usize::from(!chunk.invalid().is_empty());
    }
    valid > 2 * invalid
}

fn declared_in_xml(head: &[u8]) -> Option<&'static Encoding> {
    let head = String::from_utf8_lossy(head);
    let (declaration, _) = head.strip_prefix("<?xml")?.split_once("?>")?;
    let label = declaration.split_once("encoding")?.1.split(['"', '\'']).nth(1)?;
    Encoding::for_label_no_replacement(label.as_bytes())
}

fn detect(file: &[u8], language: &str) -> &'static Encoding {
    let end = Encoding::ascii_valid_up_to(file) + DETECTED_BYTES_MAX;
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Allow);
    detector.feed(file.get(..end).unwrap_or(file), end >= file.len());

    let language = language.to_ascii_lowercase();
    let is_meant = |prefix: &str| {
        language.strip_prefix(prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    };
    let domain = DOMAINS.iter().find(|(_, languages)| languages.split(' ').any(is_meant));
    detector.guess(domain.map(|(domain, _)| domain.as_bytes()), Utf8Detection::Deny)
}
