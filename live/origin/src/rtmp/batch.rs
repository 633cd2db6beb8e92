//! Vectored writes of shared buffers to one socket.

use std::{collections::VecDeque, io, io::IoSlice};

use bytes::{Buf, Bytes};
use tokio::io::{AsyncWrite, AsyncWriteExt};

/// Pieces in one write: the GOP that a viewer begins with comes in 20 to 50.
const PIECES_MAX: usize = 32;

/// Pieces that are written together.
#[derive(Debug, Default)]
pub(super) struct Batch {
    pieces: VecDeque<Bytes>,
}

impl Batch {
    /// Whether another piece would have to wait for the next write.
    pub(super) fn is_full(&self) -> bool {
        self.pieces.len() >= PIECES_MAX
    }

    pub(super) fn is_empty(&self) -> bool {
        self.pieces.is_empty()
    }

    pub(super) fn push(&mut self, piece: Bytes) {
        if !piece.is_empty() {
            self.pieces.push_back(piece);
        }
    }

    /// Writes what the socket takes at once.
    pub(super) async fn write<W: AsyncWrite + Unpin>(&mut self, socket: &mut W) -> io::Result<()> {
        let mut slices = [IoSlice::new(&[]); PIECES_MAX];
        for (slice, piece) in slices.iter_mut().zip(&self.pieces) {
            *slice = IoSlice::new(piece);
        }
        let count = self.pieces.len().min(PIECES_MAX);
        let written = socket.write_vectored(slices.get(..count).unwrap_or_default()).await?;
        if written == 0 {
            return Err(io::ErrorKind::WriteZero.into());
        }
        self.advance(written);
        Ok(())
    }

    fn advance(&mut self, mut written: usize) {
        while let Some(piece) = self.pieces.front_mut() {
            if written < piece.len() {
                piece.advance(written);
                return;
            }
            written -= piece.len();
            self.pieces.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::Batch;

    #[tokio::test]
    async fn what_the_socket_did_not_take_is_written_later() {
        // Takes 5 bytes before it must be read.
        let (mut near, mut far) = tokio::io::duplex(5);
        let mut batch = Batch::default();
        ["abc", "", "defg", "hi"].into_iter().for_each(|piece| batch.push(Bytes::from(piece)));
        let writer = tokio::spawn(async move {
            while !batch.is_empty() {
                batch.write(&mut near).await.unwrap();
            }
        });
        let mut all = String::new();
        tokio::io::AsyncReadExt::read_to_string(&mut far, &mut all).await.unwrap();
        writer.await.unwrap();
        assert_eq!(all, "abcdefghi");
    }
}
