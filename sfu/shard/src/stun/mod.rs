//! Minimal STUN binding request parser: the local ufrag, and nomination (USE-CANDIDATE).

use core::iter;

/// STUN's magic cookie (RFC 8489 section 5).
const COOKIE: [u8; 4] = [0x21, 0x12, 0xa4, 0x42];

/// The USERNAME attribute (RFC 8489 section 14.3).
const USERNAME: u16 = 0x0006;

/// The USE-CANDIDATE attribute (RFC 8445 section 16.1).
const USE_CANDIDATE: u16 = 0x0025;

/// Attributes looked at before giving up; a binding request of a browser has eight.
const ATTRIBUTES_MAX: usize = 32;

/// Whether a datagram is STUN (RFC 7983 section 7 and the cookie).
#[must_use]
pub fn is_stun(datagram: &[u8]) -> bool {
    matches!(datagram, [0..=3, _, _, _, cookie @ ..] if cookie.starts_with(&COOKIE))
}

/// The receiver's half of the user name of a binding request; `None` when it is no binding request
/// or has none.
#[must_use]
pub fn local_ufrag(datagram: &[u8]) -> Option<&str> {
    let (_, name) = attributes(datagram).find(|(kind, _)| *kind == USERNAME)?;
    let name = core::str::from_utf8(name).ok()?;
    name.split_once(':').map(|(local, _)| local)
}

/// Whether a datagram is a binding request by which the client chooses the path that it came on
/// (RFC 8445 section 8.1.1).
#[must_use]
pub fn nominates(datagram: &[u8]) -> bool {
    attributes(datagram).any(|(kind, _)| kind == USE_CANDIDATE)
}

/// The attributes of a binding request in order, up to the first that is cut; none of anything
/// else.
fn attributes(datagram: &[u8]) -> impl Iterator<Item = (u16, &[u8])> {
    let mut rest = body(datagram).unwrap_or_default();
    let next = move || {
        let (head, body) = rest.split_first_chunk::<4>()?;
        let [kind_high, kind_low, len_high, len_low] = *head;
        let len = usize::from(u16::from_be_bytes([len_high, len_low]));
        let value = body.get(..len)?;
        rest = body.get(len.next_multiple_of(4)..).unwrap_or_default();
        Some((u16::from_be_bytes([kind_high, kind_low]), value))
    };
    iter::from_fn(next).take(ATTRIBUTES_MAX)
}

/// What follows the header of a binding request; `None` when it is cut or something else.
fn body(datagram: &[u8]) -> Option<&[u8]> {
    let (header, rest) = datagram.split_at_checked(20)?;
    let [0, 1, high, low, cookie @ ..] = header else { return None };
    let length = usize::from(u16::from_be_bytes([*high, *low]));
    rest.get(..length).filter(|_| cookie.starts_with(&COOKIE))
}

#[cfg(test)]
mod tests;
