//! Text that stands for no speech, such as `[Music]`. Pure.

/// What Whisper writes for sounds, with or without brackets.
const SOUNDS: &str = "music,applause,laughter,blank audio,musique,musik,música,musica,\
    muziek,muzyka,müzik,музыка,音乐,音樂,音楽,음악";
/// It has learnt from subtitles, and writes their credits where nothing is said.
const CREDITS: &str = "amara.org";

/// Whether a text only names sounds, or has no word at all.
pub(crate) fn is_remark(text: &str) -> bool {
    let text = text.to_lowercase();
    let spoken = without_brackets(&text);
    let words: Vec<_> =
        spoken.split(|it: char| !it.is_alphanumeric()).filter(|it| !it.is_empty()).collect();
    let phrase = words.join(" ");

    phrase.is_empty() || SOUNDS.split(',').any(|sound| sound == phrase) || text.contains(CREDITS)
}

/// A bracket that is not closed is taken as text.
fn without_brackets(text: &str) -> String {
    let mut spoken = String::new();
    let mut rest = text;
    while let Some((at, open)) = rest.char_indices().find(|(_, it)| "[(*（【".contains(*it)) {
        let close = match open {
            '[' => ']',
            '(' => ')',
            '（' => '）',
            '【' => '】',
            same => same,
        };
        let (before, bracket) = rest.split_at(at);
        let inner = bracket.strip_prefix(open).and_then(|inner| inner.split_once(close));
        let Some((_, after)) = inner else { break };
        spoken.push_str(before);
        rest = after;
    }
    spoken + rest
}

#[cfg(test)]
mod tests {
    use super::is_remark;

    #[test]
    fn names_of_sounds_are_remarks_and_words_beside_them_are_not() {
        let credits = "Sous-titres réalisés par la communauté d'Amara.org";
        for text in ["[BLANK_AUDIO]", "(upbeat music)", "*Rires*", "♪♪", "Music.", "音樂", credits]
        {
            assert!(is_remark(text), "{text}");
        }
        for text in ["[Music] Hello [Applause]", "I like music", "♪ Row your boat ♪", "(and then"]
        {
            assert!(!is_remark(text), "{text}");
        }
    }
}
