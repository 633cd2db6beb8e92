//! Which translations suit a language (RFC 4647, section 3.4). Pure.

/// The default language of a call.
pub(crate) const DEFAULT: &str = "en-US";
/// A BCP 47 tag of any usual length.
pub(crate) const TAG_BYTES_MAX: usize = 35;

/// A tag as carriers expect it, such as `pt-BR` (RFC 5646, section 2.1.1). `None` if it is no tag.
pub(crate) fn canonical(tag: &str) -> Option<String> {
    let lower = tag.trim().to_ascii_lowercase();
    let mut subtags = lower.split(['-', '_']);
    let language = subtags.next()?;
    let is_language =
        (2..=3).contains(&language.len()) && language.bytes().all(|byte| byte.is_ascii_lowercase());
    if !is_language || lower.len() > TAG_BYTES_MAX {
        return None;
    }

    let mut parts = vec![language.to_owned()];
    for subtag in subtags {
        if !(2..=8).contains(&subtag.len())
            || !subtag.bytes().all(|byte| byte.is_ascii_alphanumeric())
        {
            return None;
        }
        let (initial, rest) = subtag.split_at(1);
        parts.push(match subtag.len() {
            2 | 3 => subtag.to_ascii_uppercase(),
            4 => format!("{}{rest}", initial.to_ascii_uppercase()),
            _ => subtag.to_owned(),
        });
    }
    Some(parts.join("-"))
}

/// A language tag in lower case with dashes, also from a POSIX or Android locale, or from the
/// first entry of `Accept-Language`.
fn normalise(tag: &str) -> String {
    let first = tag.split([',', ';', '.', '@']).next().unwrap_or_default();
    first.trim().to_lowercase().replace('_', "-").replace('#', "")
}

/// The normalised tags whose texts a reader of `tag` can use, the best first.
pub(crate) fn fallbacks(tag: &str) -> Vec<String> {
    let exact = normalise(tag);
    let mut subtags = exact.split('-');
    let language = subtags.next().unwrap_or_default();
    // A subtag of one letter begins an extension.
    let subtags: Vec<&str> = subtags.take_while(|subtag| subtag.len() > 1).collect();
    let script = subtags.iter().copied().find(|subtag| subtag.len() == 4);
    let region = subtags.iter().copied().find(|subtag| subtag.len() < 4);

    let mut variants = Vec::from_iter(script.zip(region).map(|(s, r)| format!("{s}-{r}")));
    if language == "zh" {
        variants.extend(chinese_variants(script, region).into_iter().map(str::to_owned));
    } else {
        variants.extend(script.into_iter().chain(region).map(str::to_owned));
    }

    let mut tags = vec![exact.clone()];
    tags.extend(variants.iter().map(|variant| format!("{language}-{variant}")));
    tags.push(language.to_owned());
    tags.dedup();
    tags
}

/// Chinese is tagged by script on iOS and by region in browsers, and each implies the other.
fn chinese_variants<'a>(script: Option<&'a str>, region: Option<&'a str>) -> Vec<&'a str> {
    let implied = if matches!(region, Some("tw" | "hk" | "mo")) { "hant" } else { "hans" };
    let script = script.unwrap_or(implied);
    let main_region = if script == "hant" { "tw" } else { "cn" };
    let own_region = region.filter(|_| script == implied);

    let mut variants = Vec::from_iter(own_region);
    variants.push(script);
    variants.extend(Some(main_region).filter(|main| own_region != Some(*main)));
    variants
}

#[cfg(test)]
mod tests {
    use super::{canonical, fallbacks};

    #[test]
    fn a_spoken_language_is_a_tag_in_its_usual_case() {
        for (tag, expected) in [("DE", "de"), ("pt_br", "pt-BR"), ("zh-hant-tw", "zh-Hant-TW")] {
            assert_eq!(canonical(tag).unwrap(), expected);
        }
        for tag in ["", "german", "de-", "de\" voice=\"x", "de-ÄT"] {
            assert_eq!(canonical(tag), None, "{tag}");
        }
    }

    #[test]
    fn a_language_falls_back_over_script_and_region() {
        for (tag, expected) in [
            ("de", "de"),
            ("pt_BR.UTF-8", "pt-br pt"),
            ("de-AT,de;q=0.9", "de-at de"),
            ("es-419", "es-419 es"),
            ("en-GB-u-ca-gregory", "en-gb-u-ca-gregory en-gb en"),
            ("sr-Latn-RS", "sr-latn-rs sr-latn sr-rs sr"),
            ("zh-TW", "zh-tw zh-hant zh"),
            ("zh-Hant", "zh-hant zh-tw zh"),
            ("zh-Hant-HK", "zh-hant-hk zh-hk zh-hant zh-tw zh"),
            ("zh_TW_#Hant", "zh-tw-hant zh-hant-tw zh-tw zh-hant zh"),
            ("zh-Hans-TW", "zh-hans-tw zh-hans zh-cn zh"),
        ] {
            assert_eq!(fallbacks(tag).join(" "), expected, "{tag}");
        }
    }
}
