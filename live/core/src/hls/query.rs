//! Blocking playlist reload (rfc8216bis 6.2.5.2): query parsing and the decision to wait.

/// Longest non-HLS query that is propagated to file URLs, in bytes.
pub const PROPAGATED_BYTES_MAX: usize = 1_024;
/// Parts beyond the newest that may be asked for: what comes in 3 s (rfc8216bis 6.2.5.2, advance
/// part limit).
const PARTS_AHEAD_MAX: u64 = 9;

/// The parsed query string of a request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Query {
    /// What the playlist must contain.
    pub blocking_reload: Option<BlockingReload>,
    /// Non-HLS parameters such as a signature, which are propagated to file URLs.
    pub propagated: String,
}

/// The segment and part that a blocking reload waits for (`_HLS_msn`, `_HLS_part`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BlockingReload {
    /// The number of a segment.
    pub segment: u64,
    /// A part of it, from 0; `None`: all of it.
    pub part: Option<u64>,
}

/// What is wrong with a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// `_HLS_msn` or `_HLS_part` is no number, or there is a part without a segment.
    #[error("_HLS_msn and _HLS_part are whole numbers, and a part needs a segment")]
    BlockingReload,
    /// The rest is too long, or has characters that no URL has.
    #[error("the query is longer than 1024 bytes or malformed")]
    Propagated,
}

/// The live edge of a stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LiveEdge {
    /// The number of the segment that is not whole yet.
    pub segment: u64,
    /// How many parts of it there are.
    pub parts: u64,
    /// How many parts the one before has.
    pub parts_before: u64,
    /// Whether there is a playlist at all: it begins with the first whole segment.
    pub listed: bool,
    /// Whether nothing comes any more.
    pub ended: bool,
}

/// Whether a playlist can be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Availability {
    /// It contains what is asked for.
    Now,
    /// It will soon: the request blocks.
    Wait,
    /// The request is too far ahead of the live edge, and invalid.
    TooFar,
}

impl Query {
    /// Reads a query.
    ///
    /// # Errors
    /// See [`QueryError`].
    pub fn parse(query: &str) -> Result<Self, QueryError> {
        let (mut segment, mut part, mut propagated) = (None, None, String::new());
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            match pair.split_once('=').unwrap_or((pair, "")) {
                ("_HLS_msn", value) => segment = Some(number(value)?),
                ("_HLS_part", value) => part = Some(number(value)?),
                (name, _) if name.starts_with("_HLS_") => {}
                _ => {
                    if !propagated.is_empty() {
                        propagated.push('&');
                    }
                    propagated.push_str(pair);
                }
            }
        }
        // What would end the name in a playlist is written `%22` in a URL.
        let is_plain = propagated.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'"');
        if !is_plain || propagated.len() > PROPAGATED_BYTES_MAX {
            return Err(QueryError::Propagated);
        }
        let blocking_reload = match (segment, part) {
            (Some(segment), part) => Some(BlockingReload { segment, part }),
            (None, None) => None,
            (None, Some(_)) => return Err(QueryError::BlockingReload),
        };
        Ok(Self { blocking_reload, propagated })
    }
}

fn number(value: &str) -> Result<u64, QueryError> {
    let digits = value.bytes().all(|byte| byte.is_ascii_digit());
    value.parse().ok().filter(|_| digits).ok_or(QueryError::BlockingReload)
}

impl LiveEdge {
    /// Whether the playlist already has what is asked for.
    #[must_use]
    pub fn availability(&self, ask: Option<BlockingReload>) -> Availability {
        if self.ended {
            return Availability::Now;
        }
        if !self.listed {
            return Availability::Wait;
        }
        let Some(BlockingReload { segment, part }) = ask else { return Availability::Now };
        // A part behind the last of a segment is the first of the next.
        let (segment, part) = match part {
            Some(part)
                if segment.checked_add(1) == Some(self.segment) && part >= self.parts_before =>
            {
                (self.segment, Some(0))
            }
            _ => (segment, part),
        };
        let ahead = part.unwrap_or(0).saturating_sub(self.parts);
        if segment < self.segment
            || (segment == self.segment && part.is_some_and(|part| part < self.parts))
        {
            Availability::Now
        } else if segment > self.segment.saturating_add(1) || ahead > PARTS_AHEAD_MAX {
            Availability::TooFar
        } else {
            Availability::Wait
        }
    }
}
