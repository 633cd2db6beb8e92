//! Mentions in the text of a push. A message has `@ID`, which a lock screen cannot look up.

/// Puts `@NAME` in place of each `@ID` for which `name_of` has a name.
pub(crate) fn with_names(text: &str, name_of: impl Fn(&str) -> Option<String>) -> String {
    let is_of_id = |letter: char| letter.is_ascii_alphanumeric() || "-_.@+=|~".contains(letter);
    let mut named = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('@') {
        named.push_str(before);
        let is_address = named.ends_with(|letter: char| letter.is_ascii_alphanumeric());
        named.push('@');

        let word = after.split(|letter| !is_of_id(letter)).next().unwrap_or_default();
        // A full stop ends the sentence, and an underscore its italics.
        let ids = [word, word.trim_end_matches(['.', '_'])];
        let found = ids.into_iter().filter(|_| !is_address).find_map(|id| Some((id, name_of(id)?)));
        let (id, name) = found.unwrap_or_else(|| (word, word.to_owned()));
        named.push_str(&name);
        rest = after.strip_prefix(id).unwrap_or_default();
    }
    named + rest
}
