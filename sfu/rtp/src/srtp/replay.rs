//! SRTCP replay protection (RFC 3711 section 3.3.2).

/// Maximum SSRCs tracked. Browsers keep a separate SRTCP index per SSRC; the oldest entry is
/// evicted first.
const SOURCES_MAX: usize = 64;

/// Numbers behind the newest that are remembered: at 50 reports a second, more than two seconds of
/// reordering.
const WINDOW: u32 = 128;

/// The replay window of each SSRC.
#[derive(Default)]
pub(super) struct Replays(Vec<Source>);

struct Source {
    ssrc: u32,
    newest: u32,
    /// Bit `n`: the number `n` before the newest came.
    seen: u128,
}

impl Replays {
    /// Whether the packet is unseen and not older than the window.
    pub(super) fn is_new(&self, ssrc: u32, index: u32) -> bool {
        self.0.iter().find(|source| source.ssrc == ssrc).is_none_or(|source| {
            index > source.newest || {
                let age = source.newest - index;
                age < WINDOW && source.seen >> age & 1 == 0
            }
        })
    }

    /// Remembers a packet that was authenticated.
    pub(super) fn note(&mut self, ssrc: u32, index: u32) {
        if let Some(source) = self.0.iter_mut().find(|source| source.ssrc == ssrc) {
            if index > source.newest {
                source.seen = source.seen.checked_shl(index - source.newest).unwrap_or(0) | 1;
                source.newest = index;
            } else {
                source.seen |= 1_u128.checked_shl(source.newest - index).unwrap_or(0);
            }
            return;
        }
        if self.0.len() >= SOURCES_MAX {
            self.0.remove(0);
        }
        self.0.push(Source { ssrc, newest: index, seen: 1 });
    }
}
