//! The changes that clean a file, planned first and applied while it is copied.

use std::{
    io::{self, Read, Seek, SeekFrom, Write},
    ops::Range,
};

use crate::{Damage, Error, source::Source};

/// Edits of one file. A video has one for each chunk of a metadata track, an image a dozen.
const EDITS_MAX: usize = 1 << 17;

#[derive(Debug)]
enum Replacement {
    Nothing,
    Zeros,
    Bytes(Box<[u8]>),
}

/// Ranges of a file and what takes their place. An edit that would change nothing is not kept.
#[derive(Debug, Default)]
pub(crate) struct Edits(Vec<(Range<u64>, Replacement)>);

impl Edits {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Cuts `range` out; what follows moves up.
    pub(crate) fn remove(&mut self, range: Range<u64>) -> Result<(), Error> {
        match self.0.last_mut() {
            _ if range.is_empty() => Ok(()),
            Some((last, Replacement::Nothing)) if last.end == range.start => {
                last.end = range.end;
                Ok(())
            }
            _ => self.push(range, Replacement::Nothing),
        }
    }

    /// Overwrites `range` with zeros, so that offsets stay right.
    pub(crate) fn zero(&mut self, source: &mut Source<'_>, range: Range<u64>) -> Result<(), Error> {
        match source.find(range.clone(), |byte| byte != 0)? {
            Some(_) => self.push(range, Replacement::Zeros),
            None => Ok(()),
        }
    }

    /// Puts `bytes` in the place of `range`.
    pub(crate) fn replace(
        &mut self,
        source: &mut Source<'_>,
        range: Range<u64>,
        bytes: &[u8],
    ) -> Result<(), Error> {
        if range.end - range.start == bytes.len() as u64 && source.has(range.start, bytes)? {
            return Ok(());
        }
        self.push(range, Replacement::Bytes(bytes.into()))
    }

    fn push(&mut self, range: Range<u64>, replacement: Replacement) -> Result<(), Error> {
        if self.0.len() >= EDITS_MAX {
            return Err(Damage::TooManyParts.into());
        }
        self.0.push((range, replacement));
        Ok(())
    }

    /// Puts the edits in the file's order, and refuses those that overlap.
    pub(crate) fn sort(&mut self) -> Result<(), Damage> {
        self.0.sort_by_key(|(range, _)| range.start);
        let overlaps = self.0.array_windows().any(|[(one, _), (next, _)]| one.end > next.start);
        if overlaps { Err(Damage::Invalid("offset")) } else { Ok(()) }
    }

    /// Each range and its bytes; `None`: zeros.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Range<u64>, Option<&[u8]>)> {
        self.0.iter().map(|(range, replacement)| match replacement {
            Replacement::Nothing => (range.clone(), Some(&[][..])),
            Replacement::Zeros => (range.clone(), None),
            Replacement::Bytes(bytes) => (range.clone(), Some(&**bytes)),
        })
    }

    /// Copies `file` to `out` with the sorted edits.
    pub(crate) fn apply(
        &self,
        file: &mut (impl Read + Seek),
        out: &mut impl Write,
    ) -> io::Result<()> {
        let mut at = file.seek(SeekFrom::Start(0))?;
        for (range, replacement) in &self.0 {
            io::copy(&mut file.by_ref().take(range.start - at), out)?;
            match replacement {
                Replacement::Nothing => {}
                Replacement::Zeros => {
                    io::copy(&mut io::repeat(0).take(range.end - range.start), out)?;
                }
                Replacement::Bytes(bytes) => out.write_all(bytes)?,
            }
            at = file.seek(SeekFrom::Start(range.end))?;
        }
        io::copy(file, out).map(drop)
    }
}
