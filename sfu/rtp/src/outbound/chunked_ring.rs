//! Chunked ring buffer of expiring values, indexed by increasing numbers.
//!
//! Chunks are reused: a stream holds what its rate needs, and thousands of streams that grow
//! together do not fragment the heap.
//!
//! Hot path: one division and two look-ups; a chunk is allocated only while the rate rises.

use std::{collections::VecDeque, time::Duration};

use proto::time::Instant;

use super::compact_instant::CompactInstant;

/// Values of one chunk.
const CHUNK_LEN: usize = 64;

/// Values expire after this time: older packets are neither played nor reported.
const KEPT_FOR: Duration = Duration::from_secs(3);

/// A jump of this many chunks resets the ring, so one packet cannot allocate hundreds of chunks.
const JUMP_CHUNKS: u64 = 32;

/// Memory that a value holds outside the ring.
pub(super) trait HeapSize {
    /// Bytes of it.
    fn bytes(&self) -> usize;
}

/// At most `PIECES` chunks of values that hold about `BYTES` together.
#[derive(Debug)]
pub(super) struct ChunkedRing<T, const PIECES: usize, const BYTES: usize = { usize::MAX }> {
    pieces: VecDeque<RingChunk<T>>,
    /// How many chunks were before the first.
    first: u64,
    /// What all values hold.
    bytes: usize,
}

#[derive(Debug)]
struct RingChunk<T> {
    /// When something was put here last.
    used_at: CompactInstant,
    /// What its values hold.
    bytes: usize,
    values: Box<[Option<T>; CHUNK_LEN]>,
}

impl<T, const PIECES: usize, const BYTES: usize> Default for ChunkedRing<T, PIECES, BYTES> {
    fn default() -> Self {
        Self { pieces: VecDeque::new(), first: 0, bytes: 0 }
    }
}

impl<T: HeapSize, const PIECES: usize, const BYTES: usize> ChunkedRing<T, PIECES, BYTES> {
    /// Puts a value in its place. One whose number lies before all that is kept is of no use.
    pub(super) fn put(&mut self, now: Instant, number: u64, value: T) {
        let (piece, place) = split(number);
        if self.pieces.is_empty() || piece >= self.end() + JUMP_CHUNKS {
            self.clear();
            self.first = piece;
        }
        while piece >= self.end() {
            self.extend(now);
        }
        let Some(piece) = self.chunk(piece) else { return };
        piece.used_at = CompactInstant::of(now);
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
        let is_old = |piece: Option<&RingChunk<T>>| {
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
            Some(RingChunk { mut values, .. }) => {
                values.fill_with(|| None);
                values
            }
            None => Box::new([const { None }; CHUNK_LEN]),
        };
        self.pieces.push_back(RingChunk { used_at: CompactInstant::of(now), bytes: 0, values });
    }

    fn take_first(&mut self) -> Option<RingChunk<T>> {
        let piece = self.pieces.pop_front()?;
        self.first += 1;
        self.bytes -= piece.bytes;
        Some(piece)
    }

    fn chunk(&mut self, piece: u64) -> Option<&mut RingChunk<T>> {
        let index = usize::try_from(piece.checked_sub(self.first)?).ok()?;
        self.pieces.get_mut(index)
    }

    pub(super) fn get_mut(&mut self, number: u64) -> Option<&mut T> {
        let (piece, place) = split(number);
        self.chunk(piece)?.values.get_mut(place)?.as_mut()
    }

    /// Takes a value out.
    pub(super) fn take(&mut self, number: u64) -> Option<T> {
        let (piece, place) = split(number);
        let piece = self.chunk(piece)?;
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
    (number / CHUNK_LEN as u64, (number % CHUNK_LEN as u64) as usize)
}
