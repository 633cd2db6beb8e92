//! Video and audio of two fragmented MP4 files, as one (ISO/IEC 14496-12). Pure.
//!
//! Fragments of HLS and DASH address their samples from their own start, so they can stand
//! anywhere. Only the audio's track needs another number.

use std::ops::Range;

use platform_formats::mp4::{Mp4Box, boxes};

/// Joins an audio rendition to a video rendition.
#[derive(Clone, Copy, Debug)]
pub struct AudioJoiner {
    /// The audio's number in the joined file.
    track: u32,
}

impl AudioJoiner {
    /// Also returns the initialization segment for both. `None`: one of them is damaged, or the
    /// audio has several tracks.
    #[must_use]
    pub fn new(video: &[u8], audio: &[u8]) -> Option<(Self, Vec<u8>)> {
        let numbers = find(video, &[b"moov", b"trak", b"tkhd"]).into_iter();
        let numbers = numbers.map(|tkhd| number(video, track_at(video, tkhd)?));
        let joiner = Self { track: numbers.max()??.checked_add(1)? };

        let tkhd = only(audio, &[b"moov", b"trak", b"tkhd"])?;
        let trex = only(audio, &[b"moov", b"mvex", b"trex"])?;
        let mut renumbered = audio.to_vec();
        for at in [track_at(audio, tkhd)?, trex.body_start + 4] {
            put(&mut renumbered, at, joiner.track)?;
        }
        let trak = only(&renumbered, &[b"moov", b"trak"])?.whole;
        let trex = renumbered.get(trex.start..trex.start + trex.whole.len())?;

        let moov = only(video, &[b"moov"])?;
        let mut content = Vec::new();
        for child in moov.children().take_while(has_size) {
            if child.is(b"mvex") {
                content.extend([trak, &boxed(b"mvex", &[child.body, trex].concat())?].concat());
                continue;
            }
            content.extend_from_slice(child.whole);
            if child.is(b"mvhd") {
                let next_track_at = content.len().checked_sub(4)?;
                put(&mut content, next_track_at, joiner.track.saturating_add(1))?;
            }
        }
        Some((joiner, [video.get(..moov.start)?, &boxed(b"moov", &content)?].concat()))
    }

    /// Gives the fragments of an audio segment their track's number. `None`: one is damaged.
    pub fn renumber(self, segment: &mut [u8]) -> Option<()> {
        let headers = find(segment, &[b"moof", b"traf", b"tfhd"]);
        let places: Vec<usize> = headers.iter().map(|tfhd| tfhd.body_start + 4).collect();
        places.into_iter().try_for_each(|at| put(segment, at, self.track))
    }
}

/// Turns a segment's indexes into free space: they describe a file that this one is not.
pub(super) fn blank_indexes(segment: &mut [u8]) {
    let indexes = [b"sidx", b"styp"].iter().flat_map(|name| find(segment, &[*name]));
    let starts: Vec<usize> = indexes.map(|index| index.start).collect();
    for start in starts {
        put(segment, start + 4, u32::from_be_bytes(*b"free"));
    }
}

/// The start in seconds and the bytes of each segment that a `sidx` box lists (section 8.16.3).
/// `index` begins at `offset` in its file. `None`: it is damaged, or refers to further indexes.
#[must_use]
pub fn indexed_segments(index: &[u8], offset: u64) -> Option<Vec<(f64, Range<u64>)>> {
    let sidx = find(index, &[b"sidx"]).into_iter().next()?;
    let body = sidx.body;
    let timescale = f64::from(number(body, 8).filter(|timescale| *timescale > 0)?);
    let (gap, count_at) = match body.first()? {
        0 => (u64::from(number(body, 16)?), 20),
        _ => (u64::from(number(body, 20)?) << 32 | u64::from(number(body, 24)?), 28),
    };
    let mut at = offset.checked_add((sidx.start + sidx.whole.len()) as u64)?.checked_add(gap)?;
    let mut start = 0.0;
    let (count, mut segments) = (number(body, count_at)? & 0xFFFF, Vec::new());
    for (_, entry) in (0..count).zip((count_at + 4..).step_by(12)) {
        let bytes = number(body, entry).filter(|bytes| (1..1 << 31).contains(bytes))?;
        let end = at.checked_add(bytes.into())?;
        segments.push((start, at..end));
        (at, start) = (end, start + f64::from(number(body, entry + 4)?) / timescale);
    }
    Some(segments).filter(|segments| !segments.is_empty())
}

/// The track and the decode time of each fragment of a segment (section 8.8.12).
pub(super) fn decode_times(segment: &[u8]) -> Vec<(u32, i64)> {
    let read = |traf: &Mp4Box<'_>| {
        let track = number(only(traf.body, &[b"tfhd"])?.body, 4)?;
        let tfdt = only(traf.body, &[b"tfdt"])?.body;
        // Signed, because some packagers begin the audio before zero.
        let time = match tfdt.first()? {
            0 => i64::from(number(tfdt, 4)?),
            _ => i64::from_be_bytes(*tfdt.get(4..)?.first_chunk()?),
        };
        Some((track, time))
    };
    find(segment, &[b"moof", b"traf"]).iter().filter_map(read).collect()
}

/// A box that extends to the end of its container would take in what is joined behind it.
const fn has_size(found: &Mp4Box<'_>) -> bool {
    found.header.size.is_some()
}

/// Every box at the end of a path of types.
fn find<'a>(bytes: &'a [u8], path: &[&[u8; 4]]) -> Vec<Mp4Box<'a>> {
    let Some((name, above)) = path.split_last() else { return Vec::new() };
    let is_wanted = |child: &Mp4Box<'_>| child.is(name);
    if above.is_empty() {
        return boxes(bytes).take_while(has_size).filter(is_wanted).collect();
    }
    let parents = find(bytes, above).into_iter();
    parents.flat_map(|parent| parent.children().take_while(has_size)).filter(is_wanted).collect()
}

fn only<'a>(bytes: &'a [u8], path: &[&[u8; 4]]) -> Option<Mp4Box<'a>> {
    let [only] = find(bytes, path).try_into().ok()?;
    Some(only)
}

/// Where a track header has its track's number.
fn track_at(bytes: &[u8], tkhd: Mp4Box<'_>) -> Option<usize> {
    Some(tkhd.body_start + if *bytes.get(tkhd.body_start)? == 1 { 20 } else { 12 })
}

fn number(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..)?.first_chunk().copied().map(u32::from_be_bytes)
}

fn put(bytes: &mut [u8], at: usize, number: u32) -> Option<()> {
    *bytes.get_mut(at..)?.first_chunk_mut()? = number.to_be_bytes();
    Some(())
}

pub(super) fn boxed(kind: &[u8; 4], content: &[u8]) -> Option<Vec<u8>> {
    let size = u32::try_from(content.len() + 8).ok()?;
    Some([&size.to_be_bytes(), kind, content].concat())
}
