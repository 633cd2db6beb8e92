//! The scripts of Chinese. Whisper and language models write either, whichever was asked for. Pure.

use std::sync::LazyLock;

use hanconv::RawDictionary;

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

/// The letters that Traditional has too, although in Simplified they also stand for others.
static SHARED: LazyLock<String> = LazyLock::new(|| {
    let letters = RawDictionary::STCharacters.var_iter();
    letters.filter(|(letter, forms)| forms.contains(letter)).map(|(letter, _)| letter).collect()
});
/// Those of them that are common in names, and so are no sign of Simplified.
const IN_NAMES: &str = "范余于游郁涂朴岳台";

/// Whether a translation into `target` would only repeat what is written as `tag` says.
pub(crate) fn is_repeated(tag: &str, target: &str) -> bool {
    target == "zh" && Script::of(tag) == Some(Script::Simplified)
}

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
        (tag == "zh" || tag.starts_with("zh-")).then_some(script)
    }

    /// A text of either script, or of both, in this one. What is in this one already stays as it
    /// is, be it the whole text or one of the terms: the dictionaries take names for words.
    pub(crate) fn write(self, text: &str, terms: &[&str]) -> String {
        let has_traditional = hanconv::t2s(text) != text;
        if self.has_all_of(text, if has_traditional { SHARED.as_str() } else { IN_NAMES }) {
            return text.to_owned();
        }

        let is_kept = |term: &&str| {
            !term.is_empty() && text.contains(*term) && self.has_all_of(term, &SHARED)
        };
        let kept: Vec<_> = terms.iter().copied().filter(is_kept).collect();
        let mut written = String::new();
        let mut rest = text;
        while let Some([before, term, after]) = split_at_term(rest, &kept) {
            written.push_str(&self.convert(before));
            written.push_str(term);
            rest = after;
        }
        written.push_str(&self.convert(rest));
        written
    }

    /// Whether a name that was written in Simplified is the same in this script.
    pub(crate) fn has_name(self, name: &str) -> bool {
        self.has_all_of(name, IN_NAMES)
    }

    /// Whether this script has all letters of a text, if the `shared` ones count as Traditional.
    fn has_all_of(self, text: &str, shared: &str) -> bool {
        let mut letters = text.matches(|letter: char| !shared.contains(letter));
        match self {
            Self::Simplified => hanconv::t2s(text) == text,
            Self::Traditional => letters.all(|letter| hanconv::s2tw(letter) == letter),
            Self::HongKong => letters.all(|letter| hanconv::s2hk(letter) == letter),
        }
    }

    fn convert(self, text: &str) -> String {
        // The dictionaries know words only as a whole script has them.
        let simplified = simplified(text);
        match self {
            Self::Simplified => simplified,
            Self::Traditional => hanconv::s2tw(simplified),
            Self::HongKong => hanconv::s2hk(simplified),
        }
    }
}

/// What is before the first of the terms, the longest one there, and what is after it.
fn split_at_term<'a>(text: &'a str, terms: &[&'a str]) -> Option<[&'a str; 3]> {
    let splits = terms
        .iter()
        .filter_map(|&term| text.split_once(term).map(|(before, after)| [before, term, after]));
    splits.min_by_key(|[before, _, after]| (before.len(), after.len()))
}

/// Whisper's Traditional has Taiwan's forms. Their dictionary would spoil what is Simplified
/// already, above all the common 么.
fn simplified(text: &str) -> String {
    let plain = hanconv::t2s(text);
    if plain == text || text.contains('么') { plain } else { hanconv::tw2s(text) }
}

#[cfg(test)]
mod tests {
    use super::{Script, is_repeated, tag};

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
            assert_eq!(Script::Simplified.write(text, &[]), simplified);
            assert_eq!(Script::Traditional.write(text, &[]), traditional);
        }
    }

    #[test]
    fn names_stay_in_a_traditional_text_and_as_terms() {
        for text in ["范先生和余先生說", "于小姐", "游先生走了三公里，沒有見到皇后"]
        {
            assert_eq!(Script::Traditional.write(text, &[]), text);
        }
        assert_eq!(Script::Traditional.write("以后", &[]), "以後");

        let written = Script::Traditional.write("范先生的头发", &["", "头发", "范先生"]);
        assert_eq!(written, "范先生的頭髮");
        assert_eq!(["范先生", "后台"].map(|it| Script::Traditional.has_name(it)), [true, false]);
    }

    #[test]
    fn only_simplified_is_plain_chinese_already() {
        assert_eq!(
            ["zh-CN", "zh-TW", "en"].map(|tag| is_repeated(tag, "zh")),
            [true, false, false]
        );
        assert!(!is_repeated("zh-CN", "zh-TW"));
    }
}
