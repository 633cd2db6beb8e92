//! The scripts of Chinese. Whisper and language models write either, whichever was asked for. Pure.

use crate::language;

/// How Chinese is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Script {
    Simplified,
    /// Traditional, in Taiwan's forms.
    Traditional,
    /// Traditional, in Hong Kong's forms.
    HongKong,
}

/// The tags that name a script. A script's own subtag goes before a region's.
const TAGS: [(&str, Script); 7] = [
    ("zh-Hans", Script::Simplified),
    ("zh-Hant", Script::Traditional),
    ("zh-CN", Script::Simplified),
    ("zh-SG", Script::Simplified),
    ("zh-TW", Script::Traditional),
    ("zh-HK", Script::HongKong),
    ("zh-MO", Script::HongKong),
];

/// The tag of Chinese that is written as the given language asks.
pub(crate) fn tag(given: &str) -> &'static str {
    named(given).map_or("zh", |(tag, _)| tag)
}

fn named(given: &str) -> Option<(&'static str, Script)> {
    let has =
        |subtag: &str| given.trim().split(['-', '_']).any(|it| it.eq_ignore_ascii_case(subtag));
    TAGS.into_iter().find(|(tag, _)| tag.strip_prefix("zh-").is_some_and(has))
}

impl Script {
    /// That of a BCP 47 tag; `zh` alone is Simplified. `None`: it is another language.
    pub(crate) fn of(tag: &str) -> Option<Self> {
        let script = named(tag).map_or(Self::Simplified, |(_, script)| script);
        (language::primary(tag) == "zh").then_some(script)
    }

    /// A text of either script, or of both, in this one.
    pub(crate) fn write(self, text: &str) -> String {
        // The dictionaries know words only as a whole script has them.
        let simplified = simplified(text);
        match self {
            Self::Simplified => simplified,
            Self::Traditional => hanconv::s2tw(simplified),
            Self::HongKong => hanconv::s2hk(simplified),
        }
    }
}

/// Whisper's Traditional has Taiwan's forms. Their dictionary would spoil what is Simplified
/// already, above all the common 么.
fn simplified(text: &str) -> String {
    let plain = hanconv::t2s(text);
    if plain == text || text.contains('么') { plain } else { hanconv::tw2s(text) }
}

#[cfg(test)]
mod tests {
    use super::{Script, tag};

    #[test]
    fn a_tag_names_a_script_by_itself_or_by_its_region() {
        let given = ["zh_tw", "zh-Hans-HK", "zh-HK", "Chinese", "zh-medical"].map(tag);
        assert_eq!(given, ["zh-TW", "zh-Hans", "zh-HK", "zh", "zh"]);

        let scripts = ["zh", "zh-Hant", "en-HK"].map(Script::of);
        assert_eq!(scripts, [Some(Script::Simplified), Some(Script::Traditional), None]);
    }

    #[test]
    fn either_script_and_a_mixture_become_the_one_that_is_asked_for() {
        let simplified = "为什么他看着头发发呆 OK";
        let traditional = "為什麼他看著頭髮發呆 OK";

        for text in [simplified, traditional, "为什么他看着頭髮發呆 OK"] {
            assert_eq!(Script::Simplified.write(text), simplified);
            assert_eq!(Script::Traditional.write(text), traditional);
        }
    }
}
