//! Arena allocator for keys and values: large chunks that never move and are freed one at a time.
//!
//! Memtable rows live for seconds and are freed by another thread than the one that allocated them.
//! With one allocation per row, allocating would cost more than copying.

/// The chunk size, unless a single slice is longer.
const PIECE_BYTES: usize = 256 << 10;
/// The first piece: a round is small, a table is not.
const FIRST_BYTES: usize = 16 << 10;

/// The location of a byte string in the arena.
#[derive(Clone, Copy, Debug)]
pub(super) struct ArenaSlice {
    piece: u32,
    begin: u32,
    length: u32,
    /// Capacity for replacement in place.
    room: u32,
}

impl ArenaSlice {
    /// Bytes.
    pub(super) const fn len(self) -> usize {
        self.length as usize
    }
}

/// An arena of byte strings.
#[derive(Default)]
pub(super) struct Arena {
    pieces: Vec<Vec<u8>>,
    /// What all of them take.
    bytes: usize,
}

/// Commands are bounded far below this.
fn small(number: usize) -> u32 {
    let Ok(number) = u32::try_from(number) else {
        unreachable!("a slice of {number} bytes: no command is so long");
    };
    number
}

impl Arena {
    /// Copies bytes into the arena.
    pub(super) fn add(&mut self, bytes: &[u8]) -> ArenaSlice {
        self.add_with_room(bytes, bytes.len())
    }

    /// Replaces a slice's bytes.
    pub(super) fn replace(&mut self, text: ArenaSlice, bytes: &[u8]) -> ArenaSlice {
        if bytes.len() > text.room as usize {
            // What grows once grows again, and what it leaves behind stays until all is forgotten.
            return self.add_with_room(bytes, bytes.len().saturating_add(bytes.len() / 2));
        }
        let piece = self.pieces.get_mut(text.piece as usize);
        let begin = text.begin as usize;
        let place = piece.and_then(|piece| piece.get_mut(begin..begin.saturating_add(bytes.len())));
        if let Some(place) = place {
            place.copy_from_slice(bytes);
        }
        ArenaSlice { length: small(bytes.len()), ..text }
    }

    /// The bytes of a slice of this arena.
    pub(super) fn bytes_of(&self, text: ArenaSlice) -> &[u8] {
        let begin = text.begin as usize;
        let piece = self.pieces.get(text.piece as usize);
        piece
            .and_then(|piece| piece.get(begin..begin.saturating_add(text.len())))
            .unwrap_or_default()
    }

    /// What they take in memory, with what was replaced.
    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Discards all slices, and keeps memory for reuse.
    pub(super) fn clear(&mut self) {
        let last = self.pieces.pop().filter(|piece| piece.capacity() <= PIECE_BYTES);
        self.pieces.clear();
        self.pieces.extend(last.map(|mut piece| {
            piece.clear();
            piece
        }));
        self.bytes = 0;
    }

    /// How many pieces there are.
    pub(super) const fn pieces(&self) -> usize {
        self.pieces.len()
    }

    /// The memory, piece by piece.
    pub(super) fn into_pieces(self) -> impl Iterator<Item = Vec<u8>> {
        self.pieces.into_iter()
    }

    fn add_with_room(&mut self, bytes: &[u8], room: usize) -> ArenaSlice {
        let is_free = |piece: &Vec<u8>| piece.capacity().saturating_sub(piece.len()) >= room;
        if !self.pieces.last().is_some_and(is_free) {
            let next = self
                .pieces
                .last()
                .map_or(FIRST_BYTES, |last| last.capacity().saturating_mul(4).min(PIECE_BYTES));
            self.pieces.push(Vec::with_capacity(next.max(room)));
        }
        let number = self.pieces.len().saturating_sub(1);
        let begin = self.pieces.last_mut().map_or(0, |piece| {
            let begin = piece.len();
            piece.extend_from_slice(bytes);
            piece.resize(begin.saturating_add(room), 0);
            begin
        });
        self.bytes = self.bytes.saturating_add(room);
        let (piece, begin) = (small(number), small(begin));
        ArenaSlice { piece, begin, length: small(bytes.len()), room: small(room) }
    }
}

#[cfg(test)]
mod tests {
    use super::{Arena, FIRST_BYTES, PIECE_BYTES};

    #[test]
    fn a_text_keeps_its_bytes_whatever_comes_and_goes_beside_it() {
        let mut texts = Arena::default();
        let bytes = |number: usize| vec![u8::try_from(number % 251).unwrap(); number % 97];
        let mut all: Vec<_> = (0..20_000).map(|number| texts.add(&bytes(number))).collect();
        for number in (0..all.len()).step_by(3) {
            all[number] = texts.replace(all[number], &bytes(number * 7));
        }
        for (number, text) in all.iter().enumerate() {
            let now = if number % 3 == 0 { number * 7 } else { number };
            assert_eq!(texts.bytes_of(*text), bytes(now));
        }
    }

    #[test]
    fn a_text_that_grows_again_and_again_leaves_little_behind() {
        let mut texts = Arena::default();
        let mut text = texts.add(&[]);
        for length in 0..100_000 {
            text = texts.replace(text, &vec![1; length]);
        }
        assert!(texts.bytes() < 500_000, "{}", texts.bytes());
    }

    #[test]
    fn memory_is_kept_for_the_next_round_unless_it_was_for_something_unusual() {
        let mut texts = Arena::default();
        texts.add(&[0; FIRST_BYTES]);
        texts.add(&[0; 1]);
        texts.clear();
        assert_eq!((texts.pieces(), texts.bytes()), (1, 0));
        texts.add(&vec![0; PIECE_BYTES + 1]);
        texts.clear();
        assert_eq!(texts.pieces(), 0);
    }
}
