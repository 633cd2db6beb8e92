//! Payload patch: the few bytes that differ between subscribers.

/// Bytes one patch writes at most: a picture id of two, TL0PICIDX and KEYIDX.
const EDITS_MAX: usize = 4;

/// What is written over the first bytes of a payload, such as the picture id of a payload
/// descriptor.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Patch {
    edits: [(u8, u8); EDITS_MAX],
    len: u8,
}

impl Patch {
    /// Writes nothing.
    pub const NONE: Self = Self { edits: [(0, 0); EDITS_MAX], len: 0 };

    /// Has `value` written at a place of the payload; `None` when the patch is full or the place
    /// lies too far behind.
    #[must_use]
    pub fn with(mut self, place: usize, value: u8) -> Option<Self> {
        let edit = self.edits.get_mut(usize::from(self.len))?;
        *edit = (u8::try_from(place).ok()?, value);
        self.len += 1;
        Some(self)
    }

    /// Writes into the payload that begins at `start`.
    pub fn apply(&self, buffer: &mut [u8], start: usize) {
        for (place, value) in self.edits.iter().take(usize::from(self.len)) {
            if let Some(byte) = buffer.get_mut(start + usize::from(*place)) {
                *byte = *value;
            }
        }
    }
}
