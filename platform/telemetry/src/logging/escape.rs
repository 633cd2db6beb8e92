//! Escaping of untrusted text, so that it cannot end a line or control a terminal.

use std::fmt::{self, Display, Write};

/// Most bytes of one field or message in the log. journald splits a line after 48 KiB, and the rest
/// would look like a line of its own.
pub(crate) const FIELD_BYTES_MAX: usize = 4_096;
/// Follows what is left of a longer field.
pub(crate) const TRUNCATED: &str = "...(truncated)";

/// Displays a value within one line: a line break becomes `\n`, and the start of a terminal's
/// escape sequence `\u{1b}`.
#[derive(Debug)]
pub struct Escaped<T>(pub T);

impl<T: Display> Display for Escaped<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(EscapingWriter { out: f, bytes_left: Some(usize::MAX) }, "{}", self.0)
    }
}

/// As [`Escaped`], and ends after [`FIELD_BYTES_MAX`].
pub(crate) struct EscapedField<T>(pub(crate) T);

impl<T: Display> Display for EscapedField<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(EscapingWriter { out: f, bytes_left: Some(FIELD_BYTES_MAX) }, "{}", self.0)
    }
}

/// Whether a character is a control character, a line or paragraph separator, or changes the
/// direction in which the rest of the line is shown (Unicode Standard Annex 9, section 2).
pub(crate) const fn needs_escape(character: char) -> bool {
    matches!(
        character,
        '\0'..='\u{1f}'
            | '\u{7f}'..='\u{9f}'
            | '\u{61c}'
            | '\u{200e}'
            | '\u{200f}'
            | '\u{2028}'..='\u{202e}'
            | '\u{2066}'..='\u{2069}'
    )
}

struct EscapingWriter<W> {
    out: W,
    /// `None` once the text was truncated.
    bytes_left: Option<usize>,
}

impl<W: Write> Write for EscapingWriter<W> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for character in text.chars() {
            let Some(bytes_left) = self.bytes_left else { break };
            let escape = needs_escape(character).then(|| character.escape_default());
            let bytes = escape.as_ref().map_or_else(|| character.len_utf8(), |escape| escape.len());
            self.bytes_left = bytes_left.checked_sub(bytes);

            match (self.bytes_left, escape) {
                (None, _) => self.out.write_str(TRUNCATED)?,
                (Some(_), Some(escape)) => write!(self.out, "{escape}")?,
                (Some(_), None) => self.out.write_char(character)?,
            }
        }
        Ok(())
    }
}
