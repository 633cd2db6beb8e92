//! The tags and character references in a cue of SRT or WebVTT.
//!
//! SRT has no escapes, so `<p>` may be markup, or a word of a lecture on HTML. Markup comes in
//! pairs or clings to the text that it styles, and a word stands alone. A tag that may have been
//! meant as a word, and is not shown, is reported.

use std::collections::BTreeMap;

use encoding_rs::WINDOWS_1252;

use crate::subtitles::SubtitleFormat;

/// Longer tags are text. The bound keeps the search for their ends linear.
const TAG_BYTES_MAX: usize = 256;
/// HTML's longest name of a character has 31 letters.
const REFERENCE_BYTES_MAX: usize = 34;
/// Tags that only WebVTT has.
const WEBVTT_TAGS: [&str; 3] = ["c", "v", "lang"];
/// Tags of HTML that WebVTT lacks. Other words in angle brackets are text.
const DROPPED_TAGS: [&str; 13] =
    ["a", "big", "center", "del", "div", "font", "p", "s", "small", "span", "strike", "sub", "sup"];

/// Tags that are kept, each with WebVTT's name for it.
const STYLE_TAGS: [(&str, &str); 7] = [
    ("b", "b"),
    ("i", "i"),
    ("u", "u"),
    ("ruby", "ruby"),
    ("rt", "rt"),
    ("strong", "b"),
    ("em", "i"),
];

/// What stands between `<` and `>`.
struct Tag<'a> {
    inner: &'a str,
    is_closing: bool,
    /// In lower case.
    name: String,
    attributes: &'a str,
}

/// What becomes of a tag.
enum Reading {
    Text,
    Markup(String),
    /// Markup that may have been meant as text.
    Doubtful(String),
}

/// Where a cue has its first opening tag and its last closing tag of each name.
#[derive(Default)]
struct Partners {
    first_opening: BTreeMap<String, usize>,
    last_closing: BTreeMap<String, usize>,
}

/// A cue in WebVTT's markup: with the tags that WebVTT has, and with all else escaped. `on_doubt`
/// gets each tag that may have been meant as text, with the number of lines before it.
pub(crate) fn to_cue_text(
    cue: &str,
    format: SubtitleFormat,
    on_doubt: &mut dyn FnMut(usize, &str),
) -> String {
    let partners = Partners::of(cue);
    let mut text = String::new();
    let mut lines_before = 0;
    let mut rest = cue;
    while let Some(letter) = rest.chars().next() {
        lines_before += usize::from(letter == '\n');
        let markup = match letter {
            '<' => Tag::at_start_of(rest).and_then(|tag| {
                let before = cue.get(..cue.len() - rest.len())?;
                let (whole, after) = rest.split_at_checked(tag.inner.len() + 2)?;
                let is_paired = partners.has_one_for(&tag, before.len());
                match tag.read(format, is_paired, before, after) {
                    Reading::Text => None,
                    Reading::Markup(markup) => Some((markup, whole.len())),
                    Reading::Doubtful(markup) => {
                        on_doubt(lines_before, whole);
                        Some((markup, whole.len()))
                    }
                }
            }),
            '&' => enclosed(rest, b';', REFERENCE_BYTES_MAX)
                .and_then(|name| Some((reference(name)?, name.len() + 2))),
            '{' | '\\' if format == SubtitleFormat::Srt => ass_command(rest),
            _ => None,
        };
        let taken = if let Some((replacement, taken)) = markup {
            text += &replacement;
            taken
        } else {
            push_escaped(&mut text, letter);
            letter.len_utf8()
        };
        rest = rest.get(taken..).unwrap_or_default();
    }
    text
}

/// Plain text in WebVTT's markup.
pub(crate) fn escape(plain: &str) -> String {
    let mut text = String::new();
    plain.chars().for_each(|letter| push_escaped(&mut text, letter));
    text
}

/// The markup for `&name;`. `None`: it is no character reference.
pub(crate) fn reference(name: &str) -> Option<String> {
    let code = match name {
        "apos" => 0x27,
        "quot" => 0x22,
        _ => match name.strip_prefix('#') {
            Some(number) => match number.strip_prefix(['x', 'X']) {
                Some(digits) => u32::from_str_radix(digits, 16).ok()?,
                None => number.parse().ok()?,
            },
            // WebVTT has all of HTML's names, and shows an unknown one as it is.
            None => {
                let is_name = name.len() > 1 && name.bytes().all(|it| it.is_ascii_alphanumeric());
                return is_name.then(|| format!("&{name};"));
            }
        },
    };
    // HTML reads the codes from 128 to 159 as Windows-1252.
    Some(match u8::try_from(code) {
        Ok(byte) => escape(&WINDOWS_1252.decode_without_bom_handling(&[byte]).0),
        Err(_) => char::from_u32(code)?.to_string(),
    })
}

fn push_escaped(text: &mut String, letter: char) {
    match letter {
        '&' => text.push_str("&amp;"),
        '<' => text.push_str("&lt;"),
        '>' => text.push_str("&gt;"),
        _ => text.push(letter),
    }
}

/// What stands between the first byte and `close`, within one line.
fn enclosed(text: &str, close: u8, bytes_max: usize) -> Option<&str> {
    let mut line = text.bytes().take(bytes_max).take_while(|byte| *byte != b'\n');
    text.get(1..line.position(|byte| byte == close)?)
}

impl<'a> Tag<'a> {
    fn at_start_of(text: &'a str) -> Option<Self> {
        let inner = enclosed(text, b'>', TAG_BYTES_MAX)?;
        let body = inner.strip_prefix('/').unwrap_or(inner).trim().trim_end_matches('/');
        let (name, attributes) = body.split_at(body.find([' ', '\t', '.']).unwrap_or(body.len()));
        let is_closing = inner.starts_with('/');
        Some(Self { inner, is_closing, name: name.to_ascii_lowercase(), attributes })
    }

    /// `before` and `after` are the rest of its cue.
    fn read(&self, format: SubtitleFormat, is_paired: bool, before: &str, after: &str) -> Reading {
        let Self { inner, name, attributes, .. } = self;
        let is_webvtt = format == SubtitleFormat::WebVtt;
        if is_webvtt && self.is_only_of_webvtt() {
            // An arrow would end the cue.
            let ends_cue = inner.ends_with("--");
            return if ends_cue { Reading::Text } else { Reading::Markup(format!("<{inner}>")) };
        }
        // Otherwise `<i think so>` would be a tag.
        if !attributes.trim().is_empty() && !attributes.contains('=') && name != "font" {
            return Reading::Text;
        }

        let previous = before.chars().next_back().unwrap_or('\n');
        let next = after.chars().next().unwrap_or('\n');
        let stands_alone = (previous.is_whitespace() || "(\"'“`".contains(previous))
            && (next.is_whitespace() || ".,;:!?)\"'”`".contains(next));
        // Styles that span cues, and misspelt closing tags, are at the ends of lines.
        let is_within_line = previous != '\n' && next != '\n';

        if let Some((_, own)) = STYLE_TAGS.iter().find(|(given, _)| given == name) {
            let markup = format!("<{}{own}>", if self.is_closing { "/" } else { "" });
            return match (stands_alone, is_paired) {
                _ if is_webvtt && own == name => Reading::Markup(markup),
                (false, _) => Reading::Markup(markup),
                (true, false) if is_within_line => Reading::Text,
                (true, true) if !is_within_line => Reading::Markup(markup),
                (true, _) => Reading::Doubtful(markup),
            };
        }

        // Programs leave the tags of colours open.
        let is_styling = name == "font" || attributes.contains("style");
        match name.as_str() {
            "br" if stands_alone && is_within_line => Reading::Doubtful("\n".into()),
            "br" => Reading::Markup("\n".into()),
            name if !DROPPED_TAGS.contains(&name) => Reading::Text,
            _ if !is_paired && (!is_styling || (stands_alone && is_within_line)) => Reading::Text,
            "font" => Reading::Markup(String::new()),
            _ => Reading::Doubtful(String::new()),
        }
    }

    fn is_only_of_webvtt(&self) -> bool {
        let body = self.inner.trim_start_matches('/').trim();
        let is_time =
            body.contains(':') && body.bytes().all(|it| it.is_ascii_digit() || b":.".contains(&it));
        let has_classes =
            self.attributes.starts_with('.') && STYLE_TAGS.iter().any(|(_, own)| *own == self.name);
        is_time || has_classes || WEBVTT_TAGS.contains(&self.name.as_str())
    }
}

impl Partners {
    fn of(cue: &str) -> Self {
        let mut partners = Self::default();
        for (at, _) in cue.match_indices('<') {
            match cue.get(at..).and_then(Tag::at_start_of) {
                Some(tag) if tag.is_closing => {
                    partners.last_closing.insert(tag.name, at);
                }
                Some(tag) => {
                    partners.first_opening.entry(tag.name).or_insert(at);
                }
                None => {}
            }
        }
        partners
    }

    /// Whether the tag that begins `at` a byte is closed later, or closes an earlier one.
    fn has_one_for(&self, tag: &Tag<'_>, at: usize) -> bool {
        if tag.is_closing {
            self.first_opening.get(&tag.name).is_some_and(|opening| *opening < at)
        } else {
            self.last_closing.get(&tag.name).is_some_and(|closing| *closing > at)
        }
    }
}

/// What becomes of a command that a conversion from ASS left in SRT, and its length.
fn ass_command(text: &str) -> Option<(String, usize)> {
    match text.as_bytes() {
        [b'{', b'\\', ..] => Some((String::new(), enclosed(text, b'}', TAG_BYTES_MAX)?.len() + 2)),
        [b'\\', b'N', ..] => Some(("\n".into(), 2)),
        // A path such as `C:\home` is text.
        [b'\\', b'h', b'a'..=b'z', ..] => None,
        [b'\\', b'h', ..] => Some(("\u{a0}".into(), 2)),
        _ => None,
    }
}
