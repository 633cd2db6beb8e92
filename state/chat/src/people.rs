//! Search of people by name. There is no index: a query reads the viewer's contacts and a bounded
//! number of other profiles, and has a cursor to continue from.

use alloc::{collections::BTreeSet, string::String, vec::Vec};

use icu_normalizer::DecomposingNormalizerBorrowed;
use proto::{
    folding::{folded, without_marks},
    im::{AccountState, Profile, UserId},
    store::{Direction, ScanControl, View, after_prefix},
};

use crate::{
    ChatRows, key,
    key::{Key, Rest, table},
    listed_name,
    model::{Friend, limit::FRIENDS_MAX},
    tx,
};

/// The custom field of a profile that says whether strangers find it: `yes` or `no`.
pub const FINDABLE_FIELD: &str = "stoa.findable";
/// Most people of one answer.
const FOUND_MAX: usize = 20;
/// Most profiles of strangers that one query reads.
const SCANNED_MAX: usize = 10_000;
/// A shorter word of a query must begin a word of the name, or it would find too many.
const INNER_PART_BYTES_MIN: usize = 4;

/// A search for people.
#[derive(Clone, Debug)]
pub struct PeopleSearch {
    /// Who searches.
    pub viewer: UserId,
    /// What the ids of the viewer's application begin with; empty outside applications.
    pub prefix: String,
    /// Each of these must be found in the name or id.
    pub words: String,
    /// Continues after this account.
    pub after: Option<UserId>,
    /// Whose profiles strangers find without [`FINDABLE_FIELD`].
    pub findable_by_default: FindableByDefault,
}

/// Who is found by name without having chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FindableByDefault {
    Nobody,
    /// The accounts of rosters find each other, since an operator has listed them as the people of
    /// one school or company.
    ListedAccounts,
    Everybody,
}

/// The answer to a [`PeopleSearch`].
#[derive(Clone, Debug, Default)]
pub struct FoundPeople {
    /// The exact id first, then contacts, then strangers. The profiles are whole.
    pub people: Vec<(UserId, Profile)>,
    /// Where to go on; `None`: this was all.
    pub next: Option<UserId>,
}

impl PeopleSearch {
    /// Runs the search. Nobody finds an account that is not active, or that has blocked them.
    #[must_use]
    pub fn run(&self, rows: &dyn View, is_in_reach: &dyn Fn(&UserId) -> bool) -> FoundPeople {
        let chat = ChatRows(rows);
        let query = plain(&self.words);
        let words = words_of(&query);
        let exact = self.exact(rows).filter(is_in_reach);
        let contacts = self.contacts(rows);
        let is_shown = |user: &UserId| {
            let is_active = chat.account(user).is_some_and(|one| one.state == AccountState::Active);
            is_active && *user != self.viewer && !chat.has_blocked(user, &self.viewer)
        };

        let mut found = FoundPeople::default();
        if self.after.is_none() {
            let others = contacts.iter().filter(|user| Some(*user) != exact.as_ref());
            let known = exact.iter().chain(others);
            let known = known.filter_map(|user| Some((user.clone(), chat.profile(user)?)));
            let known = known.filter(|(user, one)| is_match(&words, user, one) && is_shown(user));
            found.people.extend(known.take(FOUND_MAX));
        }

        let is_listed = |user: &UserId| listed_name(rows, user).is_some();
        let is_findable = |user: &UserId, profile: &Profile| match (
            profile.custom.get(FINDABLE_FIELD),
            self.findable_by_default,
        ) {
            (Some(choice), _) => choice.value == "yes",
            (None, FindableByDefault::Nobody) => false,
            (None, FindableByDefault::ListedAccounts) => is_listed(&self.viewer) && is_listed(user),
            (None, FindableByDefault::Everybody) => true,
        };
        let (strangers, next) = self.scan(rows, |user, profile| {
            let is_known = contacts.contains(user) || Some(user) == exact.as_ref();
            // An id may be a phone number or an address, so strangers are found by name only.
            !is_known
                && is_in_reach(user)
                && name_has_words(&profile.name, &words)
                && is_findable(user, profile)
        });
        found.people.extend(strangers.into_iter().filter(|(user, _)| is_shown(user)));
        found.next = next;
        found
    }

    /// The account whose id was typed, perhaps as a mention. An id may itself begin with `@`.
    fn exact(&self, rows: &dyn View) -> Option<UserId> {
        let existing = |id: &str| {
            let id = [&self.prefix, id.strip_prefix(&self.prefix).unwrap_or(id)].concat();
            UserId::try_from(id).ok().filter(|user| ChatRows(rows).account(user).is_some())
        };
        let typed = self.words.trim();
        existing(typed).or_else(|| existing(typed.strip_prefix('@')?))
    }

    /// The viewer's friends, and those with whom it has a private conversation.
    fn contacts(&self, rows: &dyn View) -> BTreeSet<UserId> {
        let prefix = key::of_user(table::FRIEND, &self.viewer);
        let friends: Vec<(UserId, Friend)> =
            tx::rows(rows, &prefix, FRIENDS_MAX as usize, |rest| rest.user());
        let conversations = ChatRows(rows).conversations(&self.viewer);
        let peers = conversations.iter().filter_map(|id| id.pair()?.other(&self.viewer).cloned());
        friends.into_iter().map(|(user, _)| user).chain(peers).collect()
    }

    /// The wanted profiles after the cursor, and the next cursor.
    fn scan(
        &self,
        rows: &dyn View,
        is_wanted: impl Fn(&UserId, &Profile) -> bool,
    ) -> (Vec<(UserId, Profile)>, Option<UserId>) {
        let prefix = Key::of(table::PROFILE).bytes();
        let from = key::after(&prefix, self.after.as_ref().map(UserId::as_str));
        let of_application = [&prefix, self.prefix.as_bytes()].concat();
        let to = after_prefix(&of_application);
        let from = from.clamp(of_application, to.clone());
        let mut wanted = Vec::new();
        let mut scanned = 0;
        let mut next = None;
        rows.scan(&from, &to, Direction::Up, &mut |key, row| {
            let Some(user) = Rest::of(key, &prefix).user() else { return ScanControl::Continue };
            let profile: Profile = tx::decode(row);
            if is_wanted(&user, &profile) {
                wanted.push((user.clone(), profile));
            }

            scanned += 1;
            if scanned < SCANNED_MAX && wanted.len() < FOUND_MAX {
                return ScanControl::Continue;
            }
            next = Some(user);
            ScanControl::Stop
        });
        (wanted, next)
    }
}

/// A text without case and accents. Korean is taken apart into its letters, because a name is
/// looked for while its last syllable is still being typed.
pub(crate) fn plain(text: &str) -> String {
    let is_korean = |letter| matches!(letter, '\u{3131}'..='\u{3163}' | '\u{ac00}'..='\u{d7a3}');
    let plain = without_marks(&folded(text));
    if !plain.contains(is_korean) {
        return plain;
    }

    let nfkd = DecomposingNormalizerBorrowed::new_nfkd();
    let mut apart = String::new();
    for letter in plain.chars() {
        if is_korean(letter) {
            apart.extend(nfkd.normalize_iter(core::iter::once(letter)));
        } else {
            apart.push(letter);
        }
    }
    apart
}

/// The words of a query, which may be written as `Lovelace, Ada`, `Anna-Lena` or `@ada`.
pub(crate) fn words_of(query: &str) -> Vec<&str> {
    let words = query.split(|letter: char| letter.is_whitespace() || matches!(letter, ',' | '-'));
    words.map(|word| word.trim_start_matches('@')).filter(|word| !word.is_empty()).collect()
}

fn is_match(words: &[&str], user: &UserId, profile: &Profile) -> bool {
    name_has_words(&profile.name, words) || has_words(&plain(user.as_str()), words)
}

/// As [`has_words`], also for `mueller` in `Müller`, as keyboards without umlauts have it typed.
pub(crate) fn name_has_words(name: &str, words: &[&str]) -> bool {
    if has_words(&plain(name), words) {
        return true;
    }
    !name.is_ascii() && has_words(&plain(&spelled_out(&folded(name))), words)
}

/// A text with two letters for each umlaut.
pub(crate) fn spelled_out(text: &str) -> String {
    text.replace(['ä', 'Ä'], "ae").replace(['ö', 'Ö'], "oe").replace(['ü', 'Ü'], "ue")
}

/// Whether each of `words` begins a word of `text`, or is a long part of one. Outside ASCII a word
/// may begin anywhere, because many scripts have no spaces.
fn has_words(text: &str, words: &[&str]) -> bool {
    let begins_a_word = |at: usize| {
        let before = text.get(..at).and_then(|before| before.chars().next_back());
        before.is_none_or(|letter| !letter.is_ascii_alphanumeric())
    };
    let has = |word: &&str| {
        let is_long = word.len() >= INNER_PART_BYTES_MIN;
        text.match_indices(*word).any(|(at, _)| is_long || begins_a_word(at))
    };
    !words.is_empty() && words.iter().all(has)
}

#[cfg(test)]
mod tests {
    use super::{name_has_words, plain, words_of};

    fn finds(query: &str, name: &str) -> bool {
        name_has_words(name, &words_of(&plain(query)))
    }

    #[test]
    fn a_name_is_found_as_people_type_it() {
        for (query, name) in [
            ("o'brien", "Pat O’Brien"),
            ("lukasz zolc", "Łukasz Żółć"),
            ("soren", "Søren"),
            ("dang", "Đặng"),
            ("احمد", "أحمد"),
            ("Lovelace, Ada", "Ada Lovelace"),
            ("@bob", "Bob"),
            ("mueller anna-lena", "Anna Lena Müller"),
            ("schmidt", "Jo Goldschmidt"),
            ("김처", "김철수"),
            ("김ㅊ", "김철수"),
        ] {
            assert!(finds(query, name), "{query}");
            assert!(finds(name, name), "{name}");
        }
    }

    #[test]
    fn a_query_without_a_word_finds_nobody() {
        assert!(!finds("@ , \u{64b}", "Ada"));
    }
}
