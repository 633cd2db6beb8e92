//! Chunked ring buffer of expiring values, indexed by increasing numbers.
//!
//! Chunks are reused: a stream holds what its rate needs, and thousands of streams that grow
//! together do not fragment the heap.
//!
//! Hot path: the newest chunk is one pointer away; a chunk is allocated only while the rate rises.

use std::{collections::VecDeque, hint::black_box, time::Duration};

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
    /// All chunks but the newest.
    pieces: VecDeque<RingChunk<T>>,
    /// `None` only while there is no chunk.
    newest: Option<RingChunk<T>>,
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
        Self { pieces: VecDeque::new(), newest: None, first: 0, bytes: 0 }
    }
}

impl<T: HeapSize, const PIECES: usize, const BYTES: usize> ChunkedRing<T, PIECES, BYTES> {
    /// Puts a value in its place. One whose number lies before all that is kept is of no use.
    pub(super) fn put(&mut self, now: Instant, number: u64, value: T) {
        let (piece, place) = split(number);
        if self.newest.is_none() || piece >= self.end() + JUMP_CHUNKS {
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

    /// [Prefetches](crate::session::RtpSession::prefetch) the places of a frame's worth of values
    /// from this number on.
    #[inline]
    pub(super) fn prefetch(&self, number: u64) {
        let Some(chunk) = &self.newest else { return };
        let (_, first) = split(number);
        let is_used = |ahead: usize| {
            chunk.values.get((first + ahead) % CHUNK_LEN).is_some_and(Option::is_some)
        };

        // A cache line holds two values at least.
        black_box((is_used(0), is_used(2), is_used(4), is_used(6)));
    }

    /// One after the last chunk.
    fn end(&self) -> u64 {
        self.first + self.pieces.len() as u64 + u64::from(self.newest.is_some())
    }

    /// Adds a chunk, of those that are no longer of use if there is one.
    fn extend(&mut self, now: Instant) {
        self.pieces.extend(self.newest.take());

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
                // Each drop is an atomic operation that waits for memory alone. Reads overlap.
                black_box(values.iter().flatten().map(T::bytes).sum::<usize>());
                values.fill_with(|| None);
                values
            }
            None => Box::new([const { None }; CHUNK_LEN]),
        };
        self.newest = Some(RingChunk { used_at: CompactInstant::of(now), bytes: 0, values });
    }

    fn take_first(&mut self) -> Option<RingChunk<T>> {
        let piece = self.pieces.pop_front()?;
        self.first += 1;
        self.bytes -= piece.bytes;
        Some(piece)
    }

    fn chunk(&mut self, piece: u64) -> Option<&mut RingChunk<T>> {
        let index = usize::try_from(piece.checked_sub(self.first)?).ok()?;
        if index == self.pieces.len() { self.newest.as_mut() } else { self.pieces.get_mut(index) }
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
