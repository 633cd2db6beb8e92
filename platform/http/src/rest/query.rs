//! Query strings of REST requests.

use crate::Error;

/// Pagination parameters of this and other APIs.
const PAGINATION_PARAMETERS: &[&str] =
    &["after", "before", "cursor", "from", "next", "offset", "page", "skip", "start"];

/// The query of a request, in order.
type Pairs = Vec<(String, String)>;

/// The parameters of a query.
///
/// # Errors
/// The query cannot be read.
pub fn pairs(query: Option<&str>) -> Result<Pairs, Error> {
    let read = serde_urlencoded::from_str(query.unwrap_or_default());
    read.map_err(|_| Error::Malformed("the query cannot be read"))
}

/// Parses a query with these known parameters. Others are ignored, since programs add their own,
/// except likely typos and other APIs' pagination parameters: ignoring those would return the first
/// page forever.
///
/// # Errors
/// The query cannot be read, or has such a parameter.
pub fn query_of(query: Option<&str>, known: &[&str]) -> Result<Pairs, Error> {
    let mut pairs = pairs(query)?;
    pairs.iter().try_for_each(|(name, value)| check_parameter((name, value), known, &pairs))?;
    pairs.retain(|(name, _)| known.contains(&name.as_str()));
    Ok(pairs)
}

fn check_parameter(
    (name, value): (&str, &str),
    known: &[&str],
    given: &[(String, String)],
) -> Result<(), Error> {
    // Parameters that identify the caller are valid on every route.
    if known.contains(&name) || matches!(name, "as" | "access_token") {
        return Ok(());
    }
    let is_given = |other: &str| given.iter().any(|(name, _)| name == other);
    let meant = known.iter().find(|other| !is_given(other) && crate::json::is_typo(name, other));
    let is_first = matches!((name, value), (_, "" | "0") | ("page", "1"));
    let goes_on = PAGINATION_PARAMETERS.contains(&name) && !is_first && known.contains(&"limit");
    let cause = match meant {
        Some(meant) => format!("there is no such parameter; did you mean {meant}?"),
        None if goes_on => {
            format!("there is no such parameter beside as, {}", known.join(", "))
        }
        None => return Ok(()),
    };
    Err(Error::field(&crate::json::quoted(name), cause))
}
