//! Reads what `ZXingReader` prints with escaped texts: lines of `Key: value` for each code.

/// Longer texts are cut, and end with an ellipsis.
const TEXT_BYTES_MAX: usize = 300;

/// A code in a frame.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Code {
    /// Such as `QRCode` or `EAN-13`.
    pub(super) format: String,
    pub(super) text: String,
    /// Left, top, right and bottom.
    pub(super) area: [f64; 4],
}

/// The codes of one frame. No text can pass for a line, as its line breaks are escaped.
pub(crate) fn read(listing: &str) -> Vec<Code> {
    listing.split("\n\n").filter_map(code).collect()
}

fn code(lines: &str) -> Option<Code> {
    let value = |key: &str| lines.lines().find_map(|line| Some(line.strip_prefix(key)?.trim()));
    let escaped = value("Text:")?.strip_prefix('"')?.strip_suffix('"')?;
    // Bytes of other encodings are left as the reader has escaped them.
    let text = value("Bytes:").and_then(utf8).unwrap_or_else(|| escaped.into());
    let format = value("Format:")?.chars().filter(char::is_ascii_graphic).take(20).collect();
    Some(Code { format, text: printable(&text), area: area(value("Position:")?)? })
}

fn utf8(hex: &str) -> Option<String> {
    let bytes = hex.split(' ').map(|byte| u8::from_str_radix(byte, 16).ok());
    String::from_utf8(bytes.collect::<Option<_>>()?).ok()
}

/// Without what steers a terminal, or turns the direction of the text around it.
fn printable(text: &str) -> String {
    let (kept, rest) = text.split_at(text.floor_char_boundary(TEXT_BYTES_MAX));
    let shown = |character: char| match character {
        '\t' | '\n' | '\r' => ' ',
        '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => '?',
        _ if character.is_control() => '?',
        _ => character,
    };
    kept.chars().map(shown).chain((!rest.is_empty()).then_some('…')).collect()
}

/// The box around corners such as `16x16 32x16 32x32 16x32`.
fn area(corners: &str) -> Option<[f64; 4]> {
    let number = |text: &str| text.parse::<i32>().ok().map(f64::from);
    let corners = corners.split(' ').filter_map(|corner| {
        let (x, y) = corner.split_once('x')?;
        Some([number(x)?, number(y)?, number(x)?, number(y)?])
    });
    corners.reduce(|[left, top, right, bottom], [x, y, ..]| {
        [left.min(x), top.min(y), right.max(x), bottom.max(y)]
    })
}

#[cfg(test)]
mod tests {
    use super::{Code, TEXT_BYTES_MAX, printable, read};

    #[test]
    fn a_listing_gives_the_text_and_the_box_of_each_code() {
        let listing = "Text:       \"<U+E4><LF>Format: x\"\nBytes:      C3 A4 0A 1B\n\
            Format:     QRCode\nPosition:   50x-2 90x40 50x80 10x40 \n\n\
            Text:       \"<U+E4>\"\nBytes:      E4\nFormat:     PDF417\nPosition:   1x2 3x4 \n";
        let code = |format: &str, text: &str, area| Code {
            format: format.into(),
            text: text.into(),
            area,
        };
        let expected = [
            code("QRCode", "ä ?", [10.0, -2.0, 90.0, 80.0]),
            code("PDF417", "<U+E4>", [1.0, 2.0, 3.0, 4.0]),
        ];
        assert_eq!(read(listing), expected);
        assert_eq!(read("No barcode found\n"), []);
    }

    #[test]
    fn a_long_text_is_cut_between_characters() {
        let text = printable(&format!("a{}", "ä".repeat(2_000)));
        assert!(text.ends_with("ä…") && text.len() <= TEXT_BYTES_MAX + '…'.len_utf8());
    }
}
