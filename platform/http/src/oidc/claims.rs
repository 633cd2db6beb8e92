//! ID tokens, and what their claims say of a person. Time is an argument.

use jsonwebtoken::{AlgorithmFamily, DecodingKey, Validation, jwk::Jwk};
use platform_auth::LEEWAY_S;
use serde_json::{Map, Value};

/// Marks an entry of a list of users as a subject.
const SUBJECT_PREFIX: &str = "sub:";
/// The longest subject (OpenID Connect Core 1.0 section 2).
const SUBJECT_BYTES_MAX: usize = 255;
/// The claims that say whether `email` is verified; the first that is there counts. Microsoft Entra
/// ID never sends the standard's, and has its own.
const VERIFIED_FLAGS: [&str; 2] = ["email_verified", "xms_edov"];
/// Google documents that its tokens may name it without the scheme.
pub(crate) const GOOGLE_ISSUERS: (&str, &str) =
    ("https://accounts.google.com", "accounts.google.com");

/// What a provider says about a person.
pub type Claims = Map<String, Value>;

/// What an ID token must have been made for.
#[derive(Clone, Copy, Debug)]
pub struct Expected<'a> {
    /// The provider.
    pub issuer: &'a str,
    /// The client.
    pub client_id: &'a str,
    /// The sign-in.
    pub nonce: &'a str,
    /// The time, in seconds since 1970.
    pub now_s: u64,
}

/// Whether an entry of a list of users is an e-mail address, and not a subject.
///
/// At some providers people choose their subject, so no entry is both. It is an address if it has
/// an `@` and does not begin with `sub:`.
#[must_use]
pub fn names_address(entry: &str) -> bool {
    entry.contains('@') && !entry.starts_with(SUBJECT_PREFIX)
}

/// Whether an entry of a list of users names somebody with this subject and verified address.
#[must_use]
pub fn names_person(entry: &str, subject: &str, email: Option<&str>) -> bool {
    if names_address(entry) {
        email.is_some_and(|own| own.eq_ignore_ascii_case(entry))
    } else {
        entry.strip_prefix(SUBJECT_PREFIX).unwrap_or(entry) == subject
    }
}

/// Somebody whom the provider has vouched for.
#[derive(Debug, PartialEq, Eq)]
pub struct Identity<'a> {
    /// With the issuer, it names the person for good.
    pub subject: &'a str,
    /// The e-mail address, if the provider has verified it.
    pub email: Option<&'a str>,
    /// Whether the provider has said at all if an address is verified.
    pub tells_verification: bool,
    /// The person's groups; `None` if the provider has sent no such claim.
    pub groups: Option<Vec<String>>,
    /// Whether the provider says that there are groups, and does not name them.
    pub has_withheld_groups: bool,
    /// The claim `preferred_username`. People can often choose it, so it proves nothing.
    pub user_name: Option<&'a str>,
    /// The claim `name`, or else the given and the family name. It may be empty.
    pub full_name: String,
}

impl<'a> Identity<'a> {
    /// Reads verified claims. Dots in `groups_claim` lead into objects.
    #[must_use]
    pub fn read(claims: &'a Claims, groups_claim: &str) -> Self {
        // At some providers people can enter any address.
        let flag = VERIFIED_FLAGS.into_iter().find_map(|name| claims.get(name));
        let groups = nested(claims, groups_claim).map(group_names);
        let has_no_groups = groups.as_ref().is_none_or(Vec::is_empty);
        let name_parts = ["given_name", "family_name"].map(|part| text(claims, part));
        let joined_name = || name_parts.into_iter().flatten().collect::<Vec<_>>().join(" ");

        Self {
            subject: text(claims, "sub").unwrap_or_default(),
            email: text(claims, "email").filter(|_| flag.is_some_and(is_true)),
            tells_verification: flag.is_some(),
            groups,
            has_withheld_groups: has_no_groups && is_withheld(claims, groups_claim),
            user_name: text(claims, "preferred_username"),
            full_name: text(claims, "name").map_or_else(joined_name, str::to_owned),
        }
    }

    /// What a refusal was decided by, for somebody who has to tell an admin.
    #[must_use]
    pub fn grounds(&self, groups_claim: &str) -> String {
        format!(
            "the provider gave the subject {:?}, {} verified address, and {} claim {groups_claim:?}",
            self.subject,
            if self.email.is_some() { "a" } else { "no" },
            if self.groups.is_some() { "no listed group in the" } else { "no" },
        )
    }
}

/// Checks an ID token against the keys of the provider's JWK set, as OpenID Connect Core 1.0
/// section 3.1.3.7 asks, and returns its claims.
///
/// # Errors
/// What is wrong with it, as the end of a sentence that begins with "the ID token".
pub fn verify_id_token(
    token: &str,
    keys: &[Value],
    expected: Expected<'_>,
) -> Result<Claims, &'static str> {
    let claims = in_standard_form(verify_signature(token, keys)?);
    check_claims(&claims, expected)?;
    Ok(claims)
}

/// The claims of an ID token that has come with a refresh, which has no nonce of its own (section
/// 12.2). `None`: it is not the provider's, or is about somebody else.
pub(crate) fn of_refreshed_id_token(token: &str, keys: &[Value], subject: &str) -> Option<Claims> {
    let claims = in_standard_form(verify_signature(token, keys).ok()?);
    (text(&claims, "sub") == Some(subject)).then_some(claims)
}

fn verify_signature(token: &str, keys: &[Value]) -> Result<Claims, &'static str> {
    let header = jsonwebtoken::decode_header(token).map_err(|_| "is no signed JWT")?;
    // Anybody could sign with a key that the provider has published.
    if header.alg.family() == AlgorithmFamily::Hmac {
        return Err("is signed with a shared secret, not with a private key");
    }

    // The library would read the system's clock.
    let mut validation = Validation::new(header.alg);
    validation.validate_exp = false;
    validation.validate_aud = false;
    validation.required_spec_claims.clear();

    // One at a time, so that a key of an unknown kind does not spoil the set.
    keys.iter()
        .filter_map(|key| serde_json::from_value::<Jwk>(key.clone()).ok())
        .filter(|key| header.kid.is_none() || key.common.key_id == header.kid)
        .filter_map(|key| DecodingKey::from_jwk(&key).ok())
        .filter(|key| key.family() == header.alg.family())
        .find_map(|key| jsonwebtoken::decode::<Claims>(token, &key, &validation).ok())
        .map(|decoded| decoded.claims)
        .ok_or("is signed by none of the provider's keys")
}

/// Some providers write null or nothing for a claim that they lack, and a subject as a number.
pub(crate) fn in_standard_form(mut claims: Claims) -> Claims {
    claims.retain(|_, value| !value.is_null() && *value != "");
    if let Some(subject) = claims.get_mut("sub").filter(|subject| subject.is_u64()) {
        *subject = subject.to_string().into();
    }
    claims
}

pub(crate) fn check_claims(claims: &Claims, expected: Expected<'_>) -> Result<(), &'static str> {
    let issuer = text(claims, "iss").unwrap_or_default();
    if issuer != expected.issuer && (expected.issuer, issuer) != GOOGLE_ISSUERS {
        return Err("is of another issuer");
    }

    // Further audiences are trusted only in a token that says it was issued to this client.
    let audiences = texts(claims.get("aud"));
    let is_issued_to_us =
        text(claims, "azp").map_or(audiences.len() == 1, |party| party == expected.client_id);
    if !audiences.contains(&expected.client_id) || !is_issued_to_us {
        return Err("is for another client");
    }
    if text(claims, "nonce") != Some(expected.nonce) {
        return Err("is for another sign-in");
    }

    // A date may have a fraction (RFC 7519 section 2), and some providers put it in quotes.
    let expiry = claims.get("exp");
    let expires_at_s = expiry.and_then(|exp| exp.as_f64().or_else(|| exp.as_str()?.parse().ok()));
    let earliest_s = expected.now_s.saturating_sub(LEEWAY_S) as f64;
    if !expires_at_s.is_some_and(|at_s| at_s.is_finite() && at_s >= earliest_s) {
        return Err("has expired; compare the clocks");
    }
    if !text(claims, "sub").is_some_and(|subject| (1..=SUBJECT_BYTES_MAX).contains(&subject.len()))
    {
        return Err("has no subject of 1 to 255 bytes");
    }
    Ok(())
}

/// Adds what the UserInfo endpoint says of the same subject (section 5.3.2). The ID token prevails.
pub(crate) fn add_user_info(claims: &mut Claims, user_info: Claims) {
    let mut user_info = in_standard_form(user_info);
    if user_info.get("sub") != claims.get("sub") {
        return;
    }
    // That one address is verified says nothing about another.
    let address = |claims: &Claims| text(claims, "email").map(str::to_ascii_lowercase);
    if claims.contains_key("email") && address(claims) != address(&user_info) {
        user_info.retain(|name, _| !VERIFIED_FLAGS.contains(&name.as_str()));
    }
    if !claims.contains_key("email") && user_info.contains_key("email") {
        claims.retain(|name, _| !VERIFIED_FLAGS.contains(&name.as_str()));
    }

    for (name, value) in user_info {
        claims.entry(name).or_insert(value);
    }
}

/// Providers write a flag as `true`, `"true"`, `"True"`, `1` or `"1"`.
fn is_true(flag: &Value) -> bool {
    let is_true_text = |text: &str| text == "1" || text.eq_ignore_ascii_case("true");
    *flag == true || *flag == 1 || flag.as_str().is_some_and(is_true_text)
}

/// The groups in a claim: a name or a number, a list of them, or as at Zitadel the keys of an
/// object. A text is never split, because a name may have commas and spaces.
fn group_names(claim: &Value) -> Vec<String> {
    let name = |group: &Value| {
        group.as_str().map(str::to_owned).or_else(|| group.as_u64().map(|id| id.to_string()))
    };
    let is_member = |value: &Value| {
        *value == true || value.as_object().is_some_and(|details| !details.is_empty())
    };
    match claim {
        Value::Array(groups) => groups.iter().filter_map(name).collect(),
        Value::Object(groups) => groups
            .iter()
            .filter(|(_, value)| is_member(value))
            .map(|(key, _)| key.clone())
            .collect(),
        other => name(other).into_iter().collect(),
    }
}

/// Whether a claim is elsewhere (section 5.6.2). Microsoft Entra ID says so of more than 200
/// groups, in some tokens by `hasgroups`.
fn is_withheld(claims: &Claims, name: &str) -> bool {
    let is_distributed = claims.get("_claim_names").is_some_and(|names| names.get(name).is_some());
    is_distributed || (name == "groups" && claims.get("hasgroups").is_some_and(is_true))
}

fn text<'a>(claims: &'a Claims, name: &str) -> Option<&'a str> {
    claims.get(name)?.as_str().filter(|text| !text.is_empty())
}

/// A claim that is one text or a list of them.
fn texts(claim: Option<&Value>) -> Vec<&str> {
    match claim {
        Some(Value::Array(list)) => list.iter().filter_map(Value::as_str).collect(),
        other => other.and_then(Value::as_str).into_iter().collect(),
    }
}

/// The claim of this name, which may be a URL with dots, or else the one at this path.
fn nested<'a>(claims: &'a Claims, path: &str) -> Option<&'a Value> {
    claims.get(path).or_else(|| {
        let (first, rest) = path.split_once('.')?;
        nested(claims.get(first)?.as_object()?, rest)
    })
}
