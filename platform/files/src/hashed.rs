//! The checksum of bytes as they pass through a blocking reader or writer.

use std::io::{self, Read, Write};

use aws_lc_rs::digest::{Context, SHA256};

/// A reader or writer that hashes and counts what passes.
pub struct Hashed<T> {
    inner: T,
    digest: Context,
    bytes: u64,
}

impl<T> Hashed<T> {
    /// Wraps a reader or a writer.
    pub fn new(inner: T) -> Self {
        Self { inner, digest: Context::new(&SHA256), bytes: 0 }
    }

    /// The SHA-256 of what has passed so far.
    pub fn sha256(&self) -> [u8; 32] {
        let mut sha256 = [0; 32];
        sha256.copy_from_slice(self.digest.clone().finish().as_ref());
        sha256
    }

    /// How many bytes have passed.
    pub const fn byte_count(&self) -> u64 {
        self.bytes
    }

    /// What was wrapped.
    pub fn into_inner(self) -> T {
        self.inner
    }

    fn note(&mut self, buffer: &[u8], passed: usize) -> usize {
        self.digest.update(buffer.get(..passed).unwrap_or(buffer));
        self.bytes += passed as u64;
        passed
    }
}

impl<R: Read> Read for Hashed<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.inner.read(buffer)?;
        Ok(self.note(buffer, read))
    }
}

impl<W: Write> Write for Hashed<W> {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        let written = self.inner.write(buffer)?;
        Ok(self.note(buffer, written))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}
