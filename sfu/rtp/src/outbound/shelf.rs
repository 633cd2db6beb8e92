//! Chunked ring buffer of expiring values, indexed by increasing numbers.
//!
//! Chunks are reused: a stream holds what its rate needs, and thousands of streams that grow
//! together do not fragment the heap.
//!
//! Hot path: one division and two look-ups; a chunk is allocated only while the rate rises.

use std::{collections::VecDeque, time::Duration};

use proto::time::Instant;

use super::moment::Moment;

/// Values of one chunk.
const PIECE: usize = 64;

/// Values expire after this time: older packets are neither played nor reported.
const KEPT_FOR: Duration = Duration::from_secs(3);

/// A jump of this many chunks resets the ring, so one packet cannot allocate hundreds of chunks.
const JUMP_PIECES: u64 = 32;

/// Memory that a value holds outside the ring.
pub(super) trait Weigh {
    /// Bytes of it.
    fn bytes(&self) -> usize;
}

/// At most `PIECES` chunks of values that hold about `BYTES` together.
#[derive(Debug)]
pub(super) struct Shelf<T, const PIECES: usize, const BYTES: usize = { usize::MAX }> {
    pieces: VecDeque<Piece<T>>,
    /// How many chunks were before the first.
    first: u64,
    /// What all values hold.
    bytes: usize,
}

#[derive(Debug)]
struct Piece<T> {
    /// When something was put here last.
    used_at: Moment,
    /// What its values hold.
    bytes: usize,
    values: Box<[Option<T>; PIECE]>,
}

impl<T, const PIECES: usize, const BYTES: usize> Default for Shelf<T, PIECES, BYTES> {
    fn default() -> Self {
        Self { pieces: VecDeque::new(), first: 0, bytes: 0 }
    }
}

impl<T: Weigh, const PIECES: usize, const BYTES: usize> Shelf<T, PIECES, BYTES> {
    /// Puts a value in its place. One whose number lies before all that is kept is of no use.
    pub(super) fn put(&mut self, now: Instant, number: u64, value: T) {
        let (piece, place) = split(number);
        if self.pieces.is_empty() || piece >= self.end() + JUMP_PIECES {
            self.clear();
            self.first = piece;
        }
        while piece >= self.end() {
            self.extend(now);
        }
        let Some(piece) = self.piece(piece) else { return };
        piece.used_at = Moment::of(now);
        let Some(place) = piece.values.get_mut(place) else { return };
        let more = value.bytes();
        let less = place.replace(value).map_or(0, |old| old.bytes());
        piece.bytes = piece.bytes + more - less;
        self.bytes = self.bytes + more - less;
    }

    /// One after the last chunk.
    fn end(&self) -> u64 {
        self.first + self.pieces.len() as u64
    }

    /// Adds a chunk, of those that are no longer of use if there is one.
    fn extend(&mut self, now: Instant) {
        let is_old = |piece: Option<&Piece<T>>| {
            piece.is_some_and(|piece| piece.used_at.age(now) >= KEPT_FOR)
        };
        let mut spare = None;
        while self.pieces.len() >= PIECES || self.bytes > BYTES {
            spare = self.take_first();
        }
        // One old chunk may stay until the next is needed: rates waver.
        while is_old(self.pieces.get(1)) || spare.is_none() && is_old(self.pieces.front()) {
            spare = self.take_first();
        }
        let values = match spare {
            Some(Piece { mut values, .. }) => {
                values.fill_with(|| None);
                values
            }
            None => Box::new([const { None }; PIECE]),
        };
        self.pieces.push_back(Piece { used_at: Moment::of(now), bytes: 0, values });
    }

    fn take_first(&mut self) -> Option<Piece<T>> {
        let piece = self.pieces.pop_front()?;
        self.first += 1;
        self.bytes -= piece.bytes;
        Some(piece)
    }

    fn piece(&mut self, piece: u64) -> Option<&mut Piece<T>> {
        let index = usize::try_from(piece.checked_sub(self.first)?).ok()?;
        self.pieces.get_mut(index)
    }

    pub(super) fn get_mut(&mut self, number: u64) -> Option<&mut T> {
        let (piece, place) = split(number);
        self.piece(piece)?.values.get_mut(place)?.as_mut()
    }

    /// Takes a value out.
    pub(super) fn take(&mut self, number: u64) -> Option<T> {
        let (piece, place) = split(number);
        let piece = self.piece(piece)?;
        let value = piece.values.get_mut(place)?.take()?;
        piece.bytes -= value.bytes();
        self.bytes -= value.bytes();
        Some(value)
    }

    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }
}

/// The chunk of a number, and its place there.
#[expect(clippy::cast_possible_truncation, reason = "the remainder is below the chunk length")]
const fn split(number: u64) -> (u64, usize) {
    (number / PIECE as u64, (number % PIECE as u64) as usize)
}
