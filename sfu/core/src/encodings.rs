//! Sets of encodings: what a link demands of a track, and what the track's origin has available.

use core::ops::{BitAnd, BitOr, Sub};

use proto::{media::Quality, unit::Bitrate};

/// A set of a track's encodings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Encodings(u8);

impl Encodings {
    /// The empty set.
    pub const NONE: Self = Self(0);
    /// Every encoding.
    pub const ALL: Self = Self(0b111);

    /// One encoding.
    #[must_use]
    pub const fn only(quality: Quality) -> Self {
        Self(1 << quality.index())
    }

    /// An encoding and all smaller ones.
    #[must_use]
    pub const fn up_to(quality: Quality) -> Self {
        Self((2 << quality.index()) - 1)
    }

    /// The inverse of [`Self::bits`]; other bits are ignored.
    #[must_use]
    pub const fn from_bits(bits: u8) -> Self {
        Self(bits & Self::ALL.0)
    }

    /// One bit for each encoding, the lowest for the smallest.
    #[must_use]
    pub const fn bits(self) -> u8 {
        self.0
    }

    /// Whether the set is empty.
    #[must_use]
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Whether an encoding is in the set.
    #[must_use]
    pub const fn contains(self, quality: Quality) -> bool {
        self.0 & Self::only(quality).0 != 0
    }

    /// The encodings, smallest first.
    pub fn iter(self) -> impl DoubleEndedIterator<Item = Quality> {
        Quality::ALL.into_iter().filter(move |quality| self.contains(*quality))
    }

    /// The largest encoding up to `quality`, else the smallest.
    #[must_use]
    pub fn nearest(self, quality: Quality) -> Option<Quality> {
        (self & Self::up_to(quality)).iter().next_back().or_else(|| self.iter().next())
    }

    /// Replaces each encoding by the nearest one of `available`.
    #[must_use]
    pub fn within(self, available: Self) -> Self {
        self.iter().filter_map(|quality| available.nearest(quality)).collect()
    }
}

impl FromIterator<Quality> for Encodings {
    fn from_iter<I: IntoIterator<Item = Quality>>(qualities: I) -> Self {
        qualities.into_iter().map(Self::only).fold(Self::NONE, Self::bitor)
    }
}

impl BitOr for Encodings {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

impl BitAnd for Encodings {
    type Output = Self;

    fn bitand(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }
}

impl Sub for Encodings {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }
}

/// What the consumers behind a link need of a track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkDemand {
    /// The encodings that they receive or wait for.
    pub encodings: Encodings,
    /// The largest that one of them would take, bandwidth permitting (dynacast).
    pub quality_max: Quality,
    /// How many they are.
    pub viewers: u16,
}

impl LinkDemand {
    /// One consumer of all encodings up to a quality.
    #[must_use]
    pub const fn up_to(quality_max: Quality) -> Self {
        Self { encodings: Encodings::up_to(quality_max), quality_max, viewers: 1 }
    }
}

/// The encodings that a track's origin can send on demand.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Availability {
    pub encodings: Encodings,
    /// Their rates by quality; zero for one that does not flow.
    pub rates: [Bitrate; 3],
}

impl Availability {
    /// The rate of an encoding.
    #[must_use]
    pub fn rate(&self, quality: Quality) -> Bitrate {
        self.rates.get(quality.index()).copied().unwrap_or_default()
    }
}
