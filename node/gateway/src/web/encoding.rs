//! Content codings of the pages, and their negotiation.

use axum::http::{HeaderMap, header};

/// A content coding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Encoding {
    Brotli,
    Gzip,
    Identity,
}

/// The smallest first.
const PREFERRED: [Encoding; 3] = [Encoding::Brotli, Encoding::Gzip, Encoding::Identity];

impl Encoding {
    /// The name of the coding in `Content-Encoding`; a plain file has none.
    pub(super) fn name(self) -> Option<&'static str> {
        match self {
            Self::Brotli => Some("br"),
            Self::Gzip => Some("gzip"),
            Self::Identity => None,
        }
    }

    /// Whether `name` of `Accept-Encoding` means this one. `x-gzip` is the same as `gzip` (RFC 9110
    /// 8.4.1.3).
    fn is_called(self, name: &str) -> bool {
        let own = self.name().unwrap_or("identity");
        name.eq_ignore_ascii_case(own)
            || (self == Self::Gzip && name.eq_ignore_ascii_case("x-gzip"))
    }
}

/// The codings a client takes, the best first (RFC 9110 12.5.3). A client that takes none still
/// gets the plain file.
pub(super) fn accepted(headers: &HeaderMap) -> Vec<Encoding> {
    let lines = headers.get_all(header::ACCEPT_ENCODING).iter();
    let wishes: Vec<(&str, u16)> = lines
        .filter_map(|line| line.to_str().ok())
        .flat_map(|line| line.split(','))
        .map(parse_entry)
        .collect();
    let weight = |encoding: Encoding| {
        let find = |test: &dyn Fn(&str) -> bool| {
            wishes.iter().find(|(name, _)| test(name)).map(|(_, weight)| *weight)
        };
        let otherwise = if encoding == Encoding::Identity { LEAST } else { 0 };
        find(&|name| encoding.is_called(name))
            .or_else(|| find(&|name| name == "*"))
            .unwrap_or(otherwise)
    };
    let mut all: Vec<(Encoding, u16)> =
        PREFERRED.into_iter().map(|encoding| (encoding, weight(encoding))).collect();
    all.retain(|(encoding, weight)| *weight > 0 || *encoding == Encoding::Identity);
    // The sort is stable: of equal weights the smaller file comes first.
    all.sort_by_key(|(_, weight)| std::cmp::Reverse(*weight));
    all.into_iter().map(|(encoding, _)| encoding).collect()
}

/// Weights in thousandths, as fine as they are written.
const FULL: u16 = 1_000;
const LEAST: u16 = 1;

/// One entry, such as `gzip;q=0.8`. A weight that cannot be read refuses the coding, which is
/// always safe.
fn parse_entry(entry: &str) -> (&str, u16) {
    let mut parts = entry.split(';').map(str::trim);
    let name = parts.next().unwrap_or_default();
    let weight = parts.find_map(|part| part.strip_prefix("q=").or_else(|| part.strip_prefix("Q=")));
    (name, weight.map_or(FULL, thousandths))
}

/// A weight of `0` to `1` with up to three decimals.
fn thousandths(weight: &str) -> u16 {
    let (whole, decimals) = weight.split_once('.').unwrap_or((weight, ""));
    let is_number = decimals.len() <= 3 && decimals.bytes().all(|digit| digit.is_ascii_digit());
    match whole {
        "1" if is_number => FULL,
        "0" if is_number => format!("{decimals:0<3}").parse().unwrap_or(0),
        _ => 0,
    }
}
