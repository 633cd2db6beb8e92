//! The alphabets of SMS (3GPP TS 23.038, section 6.2) and the split into parts (TS 23.040,
//! section 9.2.3.24.1).

use std::collections::BTreeSet;

/// The default alphabet, by septet.
const GSM: &str = "@£$¥èéùìòÇ\nØø\rÅåΔ_ΦΓΛΩΠΨΣΘΞ\u{1b}ÆæßÉ !\"#¤%&'()*+,-./0123456789:;<=>?\
                   ¡ABCDEFGHIJKLMNOPQRSTUVWXYZÄÖÑÜ§¿abcdefghijklmnopqrstuvwxyzäöñüà";
const ESCAPE: u8 = 0x1B;
/// The extension table: each follows an escape, and so counts twice.
const EXTENSION: [(char, u8); 10] = [
    ('\u{c}', 0x0A),
    ('^', 0x14),
    ('{', 0x28),
    ('}', 0x29),
    ('\\', 0x2F),
    ('[', 0x3C),
    ('~', 0x3D),
    (']', 0x3E),
    ('|', 0x40),
    ('€', 0x65),
];

/// How characters become bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Coding {
    /// One septet a byte.
    Gsm,
    /// ISO 8859-1, of characters that the SMSC can turn into septets.
    Latin1,
    /// UTF-16, big endian.
    Ucs2,
}

impl Coding {
    /// This coding if it can carry the text, else UCS-2.
    pub(crate) fn or_ucs2(self, text: &str) -> Self {
        let carries = |c: char| septet(c).is_some() && (self == Self::Gsm || c <= '\u{ff}');
        if text.chars().all(carries) { self } else { Self::Ucs2 }
    }

    /// Septets or code units in a text of one part, and in each part of a longer one.
    const fn capacity(self) -> (usize, usize) {
        match self {
            Self::Gsm | Self::Latin1 => (160, 153),
            Self::Ucs2 => (70, 67),
        }
    }

    fn width(self, c: char) -> usize {
        match self {
            Self::Gsm | Self::Latin1 => 1 + usize::from(matches!(septet(c), Some((true, _)))),
            Self::Ucs2 => c.len_utf16(),
        }
    }

    /// The parts of a text, at least one. Escapes and surrogate pairs stay together.
    pub(crate) fn split(self, text: &str) -> Vec<&str> {
        let (single, each) = self.capacity();
        if text.chars().map(|c| self.width(c)).sum::<usize>() <= single {
            return vec![text];
        }
        let (mut parts, mut start, mut used) = (Vec::new(), 0, 0);
        for (at, c) in text.char_indices() {
            if used + self.width(c) > each {
                parts.extend(text.get(start..at));
                (start, used) = (at, 0);
            }
            used += self.width(c);
        }
        parts.extend(text.get(start..));
        parts
    }

    /// Encodes a text that this coding can carry.
    pub(crate) fn encode(self, text: &str) -> Vec<u8> {
        let escaped = |(is_extended, code): (bool, u8)| {
            is_extended.then_some(ESCAPE).into_iter().chain([code])
        };
        match self {
            Self::Gsm => text.chars().filter_map(septet).flat_map(escaped).collect(),
            Self::Latin1 => text.chars().filter_map(|c| u8::try_from(c).ok()).collect(),
            Self::Ucs2 => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        }
    }

    /// Decodes any bytes; what is invalid becomes U+FFFD.
    pub(crate) fn decode(self, bytes: &[u8]) -> String {
        match self {
            Self::Gsm => decode_gsm(bytes),
            Self::Latin1 => bytes.iter().copied().map(char::from).collect(),
            Self::Ucs2 => {
                let units = bytes.as_chunks().0.iter().copied().map(u16::from_be_bytes);
                String::from_utf16_lossy(&Vec::from_iter(units))
            }
        }
    }
}

/// The parts of a text, at least 1: up to 160 characters of the GSM alphabet or 153 a part, else up
/// to 70 UTF-16 code units or 67 a part.
#[must_use]
pub fn count_parts(text: &str) -> usize {
    Coding::Gsm.or_ucs2(text).split(text).len()
}

/// The characters that the GSM alphabet lacks, each once. Any of them makes the whole text UCS-2.
#[must_use]
pub fn non_gsm_characters(text: &str) -> String {
    let characters: BTreeSet<char> = text.chars().filter(|c| septet(*c).is_none()).collect();
    characters.into_iter().collect()
}

/// Whether a character is in the extension table, and its code.
fn septet(c: char) -> Option<(bool, u8)> {
    if c.is_ascii_alphanumeric() || c == ' ' {
        return Some((false, u8::try_from(c).ok()?));
    }
    let basic = GSM.chars().zip(0..).find(|&(known, code)| known == c && code != ESCAPE);
    let extended = || EXTENSION.iter().find(|(known, _)| *known == c);
    basic.map(|(_, code)| (false, code)).or_else(|| extended().map(|&(_, code)| (true, code)))
}

fn decode_gsm(bytes: &[u8]) -> String {
    let basic = |code: u8| GSM.chars().nth(code.into()).unwrap_or(char::REPLACEMENT_CHARACTER);
    let extended = |code| EXTENSION.iter().find(|entry| entry.1 == code).map(|entry| entry.0);
    let mut codes = bytes.iter().copied();
    let characters = std::iter::from_fn(|| match codes.next()? {
        ESCAPE => codes.next().map(|code| extended(code).unwrap_or_else(|| basic(code))),
        code => Some(basic(code)),
    });
    characters.collect()
}

/// A part's place in a long text.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Segment {
    /// The same in all parts of one text.
    pub(crate) reference: u8,
    pub(crate) total: u8,
    /// From 1.
    pub(crate) number: u8,
}

impl Segment {
    /// Numbers parts; `None` if there are more than 255.
    pub(crate) fn number(
        parts: Vec<&str>,
        reference: u8,
    ) -> Option<impl Iterator<Item = (Self, &str)>> {
        let total = u8::try_from(parts.len()).ok()?;
        Some((1..=total).map(move |number| Self { reference, total, number }).zip(parts))
    }

    /// The user data header; empty for a text of one part.
    pub(crate) fn header(self) -> Vec<u8> {
        if self.total == 1 {
            return Vec::new();
        }
        vec![5, 0, 3, self.reference, self.total, self.number]
    }
}

/// The user data behind its header.
pub(crate) fn skip_header(data: &[u8]) -> Option<&[u8]> {
    let (&length, rest) = data.split_first()?;
    rest.get(length.into()..)
}
