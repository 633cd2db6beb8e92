//! What a carrier is given to read out: plain text, or Twilio's markup.

use std::iter::successors;

use crate::carriers::{Submission, VoiceConfig};

/// The locales of Twilio's `<Say>` beside the usual one of their language.
const SAY_VARIANTS: [&str; 19] = [
    "ar-AE",
    "ar-XA",
    "de-AT",
    "en-AU",
    "en-CA",
    "en-GB",
    "en-GB-WLS",
    "en-IE",
    "en-IN",
    "en-NZ",
    "en-ZA",
    "es-MX",
    "es-US",
    "fr-BE",
    "fr-CA",
    "nl-BE",
    "pt-PT",
    "zh-HK",
    "zh-TW",
];
/// Its usual locale for a language.
const SAY_LOCALES: [(&str, &str); 36] = [
    ("ar", "arb"),
    ("bg", "bg-BG"),
    ("bn", "bn-IN"),
    ("ca", "ca-ES"),
    ("cs", "cs-CZ"),
    ("da", "da-DK"),
    ("de", "de-DE"),
    ("el", "el-GR"),
    ("en", "en-US"),
    ("es", "es-ES"),
    ("fi", "fi-FI"),
    ("fr", "fr-FR"),
    ("he", "he-IL"),
    ("hi", "hi-IN"),
    ("hu", "hu-HU"),
    ("id", "id-ID"),
    ("it", "it-IT"),
    ("ja", "ja-JP"),
    ("ko", "ko-KR"),
    ("ms", "ms-MY"),
    ("nb", "nb-NO"),
    ("nl", "nl-NL"),
    ("no", "nb-NO"),
    ("pl", "pl-PL"),
    ("pt", "pt-BR"),
    ("ro", "ro-RO"),
    ("ru", "ru-RU"),
    ("sk", "sk-SK"),
    ("sv", "sv-SE"),
    ("th", "th-TH"),
    ("tr", "tr-TR"),
    ("uk", "uk-UA"),
    ("vi", "vi-VN"),
    ("zh", "zh-CN"),
    ("zh-Hans", "zh-CN"),
    ("zh-Hant", "zh-TW"),
];

/// The text as often as it is to be heard.
pub(crate) fn repeated(submission: &Submission, config: &VoiceConfig) -> String {
    vec![submission.text.as_str(); config.repeat.into()].join("\n")
}

/// The instructions for the whole call. With `loop`, the longest text stays below Twilio's limit of
/// 4000 characters.
pub(crate) fn twiml(submission: &Submission, config: &VoiceConfig) -> String {
    let language = escape_xml(say_locale(&submission.language));
    let text = escape_xml(&submission.text);
    let repeat = config.repeat;

    // The pause lets the phone reach the ear before the first word.
    format!(
        "<Response><Pause length=\"1\"/><Say language=\"{language}\" loop=\"{repeat}\">{text}</Say></Response>"
    )
}

/// The nearest locale that `<Say>` has (RFC 4647, section 3.4). With any other it may say nothing,
/// in a call that is paid for. The tag of a language that is not listed stays as it is.
fn say_locale(tag: &str) -> &str {
    let mut tags = successors(Some(tag), |tag| tag.rsplit_once('-').map(|(shorter, _)| shorter));
    let locale_of = |tag: &str| {
        let usual = || SAY_LOCALES.iter().find(|(known, _)| *known == tag).map(|(_, it)| *it);
        SAY_VARIANTS.into_iter().find(|variant| *variant == tag).or_else(usual)
    };
    tags.find_map(locale_of).unwrap_or(tag)
}

/// For text and for attributes in double quotes. What XML 1.0 cannot hold (section 2.2), and other
/// control characters, become spaces.
fn escape_xml(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\u{fffe}' | '\u{ffff}' => escaped.push(' '),
            _ if c.is_control() => escaped.push(' '),
            _ => escaped.push(c),
        }
    }
    escaped
}
