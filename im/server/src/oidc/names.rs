//! The id and the display name of a new account.

use platform_http::oidc::Identity;
use proto::{
    folding::{folded, without_marks},
    im::UserId,
};
use state_chat::model::limit::NAME_BYTES_MAX;

/// It leaves room for a number within an id's 64 bytes.
const STEM_BYTES_MAX: usize = 40;
/// After this number, one is drawn, so that a common name costs no long search.
const COUNTED_MAX: u32 = 20;
/// `/v1/accounts/import` is a route.
const RESERVED: &str = "import";

/// The ids to try in turn, such as `ada`, `ada2`, and at last one with `random`.
pub(super) fn user_ids(identity: &Identity<'_>, random: u32) -> Vec<UserId> {
    // An id is shown to all and never erased, so it has no whole address.
    let without_domain = |name: &str| name.split('@').next().and_then(stem_of);
    let sources = [identity.user_name, identity.email, Some(identity.full_name.as_str())];
    let stem = sources.into_iter().flatten().find_map(without_domain);
    let stem = stem.unwrap_or_else(|| "user".to_owned());

    let numbered = (2..=COUNTED_MAX).chain([random]).map(|number| format!("{stem}{number}"));
    let all = std::iter::once(stem.clone()).chain(numbered).filter(|id| id != RESERVED);
    all.filter_map(|id| id.parse().ok()).collect()
}

/// The person's name on one line, cut to what a profile takes.
pub(super) fn display_name(identity: &Identity<'_>) -> String {
    let words = identity.full_name.split(|sign: char| sign.is_whitespace() || sign.is_control());
    let mut name = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    name.truncate(name.floor_char_boundary(NAME_BYTES_MAX));
    name
}

/// A name in small letters of ASCII, with dots between its words; `None` if it has no such letter.
fn stem_of(name: &str) -> Option<String> {
    // Two hyphens end the prefix of an application.
    let plain = without_marks(&folded(name)).replace("--", ".");
    let words = plain.split(|sign: char| !sign.is_ascii_alphanumeric() && !"-_".contains(sign));
    let mut stem = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(".");
    stem.truncate(STEM_BYTES_MAX);

    let stem = stem.trim_matches(['.', '-', '_']);
    stem.contains(|sign: char| sign.is_ascii_alphabetic()).then(|| stem.to_owned())
}
