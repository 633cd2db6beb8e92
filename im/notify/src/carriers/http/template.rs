//! Texts with placeholders such as `{to}`, whose values are escaped for where they stand.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// All but the unreserved characters of RFC 3986, section 2.3.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Placeholder {
    To,
    ToDigits,
    From,
    Text,
    Id,
    Callback,
    Username,
    Password,
    Template,
    Signature,
    /// 0 for the GSM alphabet and 2 for UCS-2, as Kannel counts.
    Coding,
    Language,
    /// A whole XML document, which is then escaped like any other value.
    Twiml,
    RingSeconds,
    TimeLimitSeconds,
    /// From 0.
    Parameter(usize),
}

const NAMES: [(&str, Placeholder); 15] = [
    ("to", Placeholder::To),
    ("to_digits", Placeholder::ToDigits),
    ("from", Placeholder::From),
    ("text", Placeholder::Text),
    ("id", Placeholder::Id),
    ("callback", Placeholder::Callback),
    ("username", Placeholder::Username),
    ("password", Placeholder::Password),
    ("template", Placeholder::Template),
    ("signature", Placeholder::Signature),
    ("coding", Placeholder::Coding),
    ("language", Placeholder::Language),
    ("twiml", Placeholder::Twiml),
    ("ring_s", Placeholder::RingSeconds),
    ("time_limit_s", Placeholder::TimeLimitSeconds),
];

#[derive(Clone, Copy)]
pub(super) enum Escape {
    /// For paths, queries and forms.
    Percent,
    /// For the inside of a JSON string.
    Json,
    /// For a header's value: control characters become spaces.
    Header,
}

#[derive(Clone)]
enum Piece {
    Literal(String),
    Value(Placeholder),
}

#[derive(Clone)]
pub(super) struct Template(Vec<Piece>);

impl Template {
    /// Braces around anything but a single word are literal, as in JSON.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut chunks = text.split('{');
        let mut pieces = vec![Piece::Literal(chunks.next().unwrap_or_default().to_owned())];
        for chunk in chunks {
            match chunk.split_once('}').filter(|(name, _)| is_word(name)) {
                Some((name, rest)) => {
                    pieces.extend([Piece::Value(placeholder(name)?), Piece::Literal(rest.into())]);
                }
                None => pieces.push(Piece::Literal(format!("{{{chunk}"))),
            }
        }
        Ok(Self(pieces))
    }

    pub(super) fn uses(&self, wanted: Placeholder) -> bool {
        self.0.iter().any(|piece| matches!(piece, Piece::Value(used) if *used == wanted))
    }

    pub(super) fn render(&self, escape: Escape, value: impl Fn(Placeholder) -> String) -> String {
        let render = |piece: &Piece| match piece {
            Piece::Literal(text) => text.clone(),
            Piece::Value(placeholder) => escape.apply(&value(*placeholder)),
        };
        self.0.iter().map(render).collect()
    }
}

impl Escape {
    pub(super) fn apply(self, value: &str) -> String {
        match self {
            Self::Percent => utf8_percent_encode(value, RESERVED).to_string(),
            Self::Json => {
                let quoted = serde_json::Value::from(value).to_string();
                quoted.get(1..quoted.len() - 1).unwrap_or_default().to_owned()
            }
            Self::Header => value.replace(char::is_control, " "),
        }
    }
}

fn is_word(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '.'))
}

fn placeholder(name: &str) -> Result<Placeholder, String> {
    let parameter = || name.strip_prefix("param.")?.parse::<usize>().ok()?.checked_sub(1);
    let named = NAMES.iter().find(|(known, _)| *known == name).map(|entry| entry.1);
    named.or_else(|| parameter().map(Placeholder::Parameter)).ok_or_else(|| {
        let known = NAMES.map(|(name, _)| name).join(", ");
        format!("has the unknown placeholder {{{name}}}; known are {known}, param.1 and so on")
    })
}
