//! Templates, their parameters, and signatures.

use std::{collections::BTreeSet, ops::RangeInclusive};

use proto::error::{ErrorCode, NodeError};
use state_chat::sms::Country;

/// Most characters of a text, with its signature.
pub(crate) const TEXT_CHARS_MAX: usize = 500;
/// Most characters of a parameter. Longer ones would let a sender bypass the review.
const PARAMETER_CHARS_MAX: usize = 64;
const VARIABLES_MAX: usize = 20;
const SIGNATURE_CHARS: RangeInclusive<usize> = 2..=12;
/// Endings that make phones show a bare name as a link.
const LINKED_DOMAINS: [&str; 20] = [
    "app", "cc", "cn", "co", "com", "de", "gl", "info", "io", "link", "ly", "me", "net", "org",
    "ru", "shop", "top", "uk", "us", "xyz",
];

/// Why a text cannot be sent.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TextError {
    /// A template's braces hold something else than the numbers from 1 on.
    #[error("variables are written {{1}}, {{2}} and so on, without gaps and up to {VARIABLES_MAX}")]
    Variables,
    /// The number of parameters is not that of the variables.
    #[error("parameters: the template takes {expected}, not {given}")]
    ParameterCount {
        /// The template's variables.
        expected: usize,
        /// The parameters.
        given: usize,
    },
    /// The parameter of this variable is too long.
    #[error("parameters: the value of {{{0}}} has more than {PARAMETER_CHARS_MAX} characters")]
    ParameterTooLong(usize),
    /// The parameter of this variable has a link.
    #[error("parameters: the value of {{{0}}} has a link; links belong in the template")]
    ParameterHasLink(usize),
    /// The parameter of this variable has a line break or another control character.
    #[error("parameters: the value of {{{0}}} has a control character")]
    ParameterHasControl(usize),
    /// The text has this many characters.
    #[error("the text has {0} characters, more than {TEXT_CHARS_MAX}")]
    TooLong(usize),
    /// The text has this forbidden word.
    #[error("the text contains the forbidden word {0:?}")]
    Forbidden(String),
}

impl From<TextError> for NodeError {
    fn from(error: TextError) -> Self {
        let code = match error {
            TextError::Variables => ErrorCode::MalformedRequest,
            TextError::ParameterCount { .. }
            | TextError::ParameterTooLong(_)
            | TextError::ParameterHasLink(_)
            | TextError::ParameterHasControl(_) => ErrorCode::SmsParameterInvalid,
            TextError::TooLong(_) => ErrorCode::SmsTooLong,
            TextError::Forbidden(_) => ErrorCode::SmsWordForbidden,
        };
        Self::new(code, error)
    }
}

enum Piece<'a> {
    Literal(&'a str),
    Variable(usize),
}

/// Braces around anything but a word are literal.
fn pieces(template: &str) -> Result<Vec<Piece<'_>>, TextError> {
    let mut segments = template.split('{');
    let mut pieces = Vec::from_iter(segments.next().map(Piece::Literal));
    let is_word = |name: &str| name.chars().all(|c| c.is_alphanumeric() || c == '_');
    for segment in segments {
        pieces.extend(match segment.split_once('}').filter(|(name, _)| is_word(name.trim())) {
            Some((name, rest)) => {
                let number = name.trim().parse().map_err(|_| TextError::Variables)?;
                [Piece::Variable(number), Piece::Literal(rest)]
            }
            None if segment.is_empty() => return Err(TextError::Variables),
            None => [Piece::Literal("{"), Piece::Literal(segment)],
        });
    }
    Ok(pieces)
}

/// How many parameters a template takes.
pub(crate) fn count_variables(template: &str) -> Result<usize, TextError> {
    let number = |piece| if let Piece::Variable(number) = piece { Some(number) } else { None };
    let numbers: BTreeSet<usize> = pieces(template)?.into_iter().filter_map(number).collect();
    let count = numbers.len();
    let is_gapless = numbers.into_iter().eq(1..=count);
    if is_gapless && count <= VARIABLES_MAX { Ok(count) } else { Err(TextError::Variables) }
}

/// A template's text without its variables.
pub(crate) fn literal_text(template: &str) -> String {
    let literal = |piece| if let Piece::Literal(text) = piece { Some(text) } else { None };
    pieces(template).into_iter().flatten().filter_map(literal).collect()
}

/// Fills a template's variables.
///
/// # Errors
/// The template is malformed, or the parameters do not fit it.
pub fn render(template: &str, parameters: &[String]) -> Result<String, TextError> {
    let (expected, given) = (count_variables(template)?, parameters.len());
    if given != expected {
        return Err(TextError::ParameterCount { expected, given });
    }
    (1..).zip(parameters).try_for_each(|(number, value)| check_parameter(number, value))?;
    let fill = |piece| match piece {
        Piece::Literal(text) => text,
        Piece::Variable(number) => parameters.get(number - 1).map_or("", String::as_str),
    };
    Ok(pieces(template)?.into_iter().map(fill).collect())
}

fn check_parameter(number: usize, value: &str) -> Result<(), TextError> {
    if value.chars().count() > PARAMETER_CHARS_MAX {
        Err(TextError::ParameterTooLong(number))
    } else if value.chars().any(char::is_control) {
        Err(TextError::ParameterHasControl(number))
    } else if has_link(&value.to_lowercase()) {
        Err(TextError::ParameterHasLink(number))
    } else {
        Ok(())
    }
}

/// Whether a phone would make a link of it. Mail addresses and file names pass.
fn has_link(text: &str) -> bool {
    let is_link = |word: &str| {
        let (host, has_path) = word.split_once('/').map_or((word, false), |(host, _)| (host, true));
        let Some((name, ending)) = host.trim_end_matches('.').rsplit_once('.') else {
            return false;
        };
        let is_domain = ending.len() >= 2 && ending.bytes().all(|byte| byte.is_ascii_lowercase());
        !name.is_empty()
            && !name.contains('@')
            && (name.starts_with("www.")
                || LINKED_DOMAINS.contains(&ending)
                || is_domain && has_path)
    };
    let mut words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"@./-".contains(c));
    text.contains("://") || words.any(is_link)
}

/// A signature without the brackets that people type around it, if it is a valid one.
pub(crate) fn signature(text: &str) -> Option<&str> {
    let is_bracket = |c: char| "[]【】".contains(c);
    let text = text.trim().trim_matches(is_bracket).trim();
    let is_plain = !text.chars().any(|c| is_bracket(c) || c.is_control());
    (is_plain && SIGNATURE_CHARS.contains(&text.chars().count())).then_some(text)
}

/// The text with its signature in front; China's carriers demand full-width brackets.
pub(crate) fn sign(signature: &str, body: &str, country: Country) -> String {
    match (signature, &country.0) {
        ("", _) => body.to_owned(),
        (_, b"CN") => format!("【{signature}】{body}"),
        _ => format!("[{signature}] {body}"),
    }
}

/// Checks the length, and that none of the lower-case words occurs.
pub(crate) fn check(text: &str, forbidden_words: &[String]) -> Result<(), TextError> {
    let (length, lower) = (text.chars().count(), text.to_lowercase());
    if length > TEXT_CHARS_MAX {
        return Err(TextError::TooLong(length));
    }
    let found = forbidden_words.iter().find(|word| lower.contains(word.as_str()));
    found.map_or(Ok(()), |word| Err(TextError::Forbidden(word.clone())))
}

#[cfg(test)]
mod tests {
    use state_chat::sms::Country;

    use super::{TextError, count_variables, render, sign, signature};

    #[test]
    fn variables_are_filled_once_and_other_braces_stay() {
        let text = render("{2}, { 1 } {a b} {1}", &["{2}".into(), "Ada".into()]);
        assert_eq!(text.unwrap(), "Ada, {2} {a b} {2}");
    }

    #[test]
    fn other_notations_of_variables_are_refused() {
        for template in ["{0}", "{1} {3}", "{name}", "${code}", "{}", "{{1}}"] {
            assert_eq!(count_variables(template), Err(TextError::Variables), "{template}");
        }
    }

    #[test]
    fn links_are_told_from_addresses_amounts_and_file_names() {
        let has_link =
            |value: &str| render("{1}", &[value.into()]) == Err(TextError::ParameterHasLink(1));
        for link in ["HTTPS://a.example", "see www.a.example", "a.example/x", "点击example.com。"]
        {
            assert!(has_link(link), "{link}");
        }
        for plain in ["ada@example.com", "12.50/kg", "report.pdf", "1.2.2027", "Mr. Co"] {
            assert!(!has_link(plain), "{plain}");
        }
        for link in ["Shop.de Now", "Jan.de Vries"] {
            assert!(has_link(link), "{link}");
        }
    }

    #[test]
    fn a_signature_stands_in_the_brackets_of_its_country() {
        assert_eq!(
            [signature(" 【Stoa】"), signature("S"), signature("a]b")],
            [Some("Stoa"), None, None]
        );
        assert_eq!(sign("Stoa", "Hi", Country(*b"CN")), "【Stoa】Hi");
        assert_eq!(sign("Stoa", "Hi", Country(*b"DE")), "[Stoa] Hi");
    }
}
