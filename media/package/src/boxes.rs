//! Reading and writing boxes in memory (ISO/IEC 14496-12 section 4.2).

use platform_formats::mp4::boxes;

/// The type of a box.
pub(crate) type Name = [u8; 4];

/// Big-endian fields, read one after the other. `None`: the bytes have ended.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Fields<'a>(pub(crate) &'a [u8]);

impl<'a> Fields<'a> {
    /// The version, the flags and the other fields of a full box.
    pub(crate) fn full(body: &'a [u8]) -> Option<(u8, u32, Self)> {
        let (&[version, a, b, c], rest) = body.split_first_chunk()?;
        Some((version, u32::from_be_bytes([0, a, b, c]), Self(rest)))
    }

    pub(crate) fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count)?;
        self.0 = rest;
        Some(taken)
    }

    pub(crate) fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (taken, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(*taken)
    }

    pub(crate) fn u8(&mut self) -> Option<u8> {
        self.array().map(u8::from_be_bytes)
    }

    pub(crate) fn u16(&mut self) -> Option<u16> {
        self.array().map(u16::from_be_bytes)
    }

    pub(crate) fn u32(&mut self) -> Option<u32> {
        self.array().map(u32::from_be_bytes)
    }

    pub(crate) fn u64(&mut self) -> Option<u64> {
        self.array().map(u64::from_be_bytes)
    }

    /// A field that has 32 bits in version 0 of its box, and 64 in later ones.
    pub(crate) fn wide(&mut self, version: u8) -> Option<u64> {
        if version == 0 { self.u32().map(u64::from) } else { self.u64() }
    }
}

/// Names and bodies of the boxes in `body`, up to the first that is not whole.
pub(crate) fn children(body: &[u8]) -> impl Iterator<Item = (Name, &[u8])> {
    boxes(body).map(|child| (child.header.name, child.body))
}

/// The bodies of the children with this name.
pub(crate) fn all<'a>(body: &'a [u8], name: &Name) -> impl Iterator<Item = &'a [u8]> + use<'a> {
    let name = *name;
    children(body).filter(move |child| child.0 == name).map(|child| child.1)
}

/// The body of the first box at the end of a path.
pub(crate) fn find<'a>(body: &'a [u8], path: &[&Name]) -> Option<&'a [u8]> {
    path.iter().try_fold(body, |body, name| all(body, name).next())
}

/// Appends boxes and their fields.
pub(crate) trait BoxWriter {
    /// A box with what `body` writes.
    fn nest(&mut self, name: &Name, body: impl FnOnce(&mut Self));
    /// Big-endian numbers. The first of a full box is its version and flags.
    fn words(&mut self, words: &[u32]);
    /// A box with these bytes.
    fn leaf(&mut self, name: &Name, body: &[u8]);
    /// A box with these numbers.
    fn table(&mut self, name: &Name, words: &[u32]);
    /// Overwrites a number with a length or an offset that was not known before.
    fn patch(&mut self, at: usize, value: usize);
}

impl BoxWriter for Vec<u8> {
    fn nest(&mut self, name: &Name, body: impl FnOnce(&mut Self)) {
        let at = self.len();
        self.words(&[0, u32::from_be_bytes(*name)]);
        body(self);
        self.patch(at, self.len() - at);
    }

    fn words(&mut self, words: &[u32]) {
        for word in words {
            self.extend_from_slice(&word.to_be_bytes());
        }
    }

    fn leaf(&mut self, name: &Name, body: &[u8]) {
        self.nest(name, |out| out.extend_from_slice(body));
    }

    fn table(&mut self, name: &Name, words: &[u32]) {
        self.nest(name, |out| out.words(words));
    }

    fn patch(&mut self, at: usize, value: usize) {
        if let Some(place) = self.get_mut(at..at + 4) {
            place.copy_from_slice(&word(value).to_be_bytes());
        }
    }
}

/// A count or a length that the limits of segments keep within 32 bits.
pub(crate) fn word(value: impl TryInto<u32>) -> u32 {
    value.try_into().unwrap_or(u32::MAX)
}
