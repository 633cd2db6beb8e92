//! Fragmented MP4 parser for files that may be truncated at any byte.
//!
//! [`BoxWalker`] requests byte ranges, at most [`BOX_BYTES_MAX`] at once, and returns headers and
//! fragments. Media data is skipped.

use std::ops::Range;

use platform_formats::mp4::{BoxHeader, Mp4Box, boxes};

use super::{AUDIO_TRACK, VIDEO_HZ, VIDEO_TRACK, gaps};
use crate::media::Time;

/// Longest box that is read as a whole, in bytes: a fragment of 10 s has a `moof` of 20 kB.
pub const BOX_BYTES_MAX: usize = 1024 * 1024;

/// Why a file cannot be parsed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// Lengths do not add up.
    #[error("the file is malformed")]
    Malformed,
    /// It is an MP4 file, but not made of fragments like ours.
    #[error("the file was not made by a recorder")]
    Foreign,
}

/// A piece of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileSection {
    /// The head: everything before the first fragment.
    Head(FileHeader),
    /// A whole fragment.
    Fragment {
        /// Where its `moof` begins.
        at: u64,
        /// Its length with its media.
        len: u64,
        /// The `moof`.
        moof: Moof,
    },
}

/// What the head of a file says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileHeader {
    /// Its length, from the file's beginning.
    pub len: u64,
    /// When it was made, in seconds since 1970.
    pub made_s: u64,
    /// How long it is, in milliseconds; 0: it was not finished.
    pub lasts_ms: u32,
    /// Where that is written.
    pub lasts_at: u64,
    /// The audio timescale, if there is audio.
    pub audio_hz: Option<u32>,
    /// Whether there is video.
    pub has_video: bool,
    /// How its tracks are coded, as it is written there: the same for files that can be joined.
    pub coding: Vec<u8>,
}

/// The front of a fragment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moof {
    bytes: Vec<u8>,
    sequence_at: usize,
    tracks: Vec<TrackFragment>,
    gap_ms: u64,
}

/// What a fragment holds of one track. Times in ticks of the track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TrackFragment {
    /// [`VIDEO_TRACK`] or [`AUDIO_TRACK`].
    pub track: u32,
    /// When its first sample is decoded.
    pub begins: u64,
    /// How long all its samples last.
    pub lasts: u64,
    /// How many samples there are.
    pub samples: u32,
    /// Whether decoding can begin at the first.
    pub keyframe: bool,
    begins_at: usize,
    /// Where the fields of its `trun` begin.
    trun_at: usize,
}

/// One frame of a fragment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sample {
    /// When it is decoded, in ticks of its track.
    pub begins: u64,
    /// Whether decoding can begin here.
    pub keyframe: bool,
    /// Where its bytes are said to be, from the beginning of the fragment.
    pub bytes: Range<usize>,
}

/// Sans-IO iterator over the header and fragments of a file.
#[derive(Clone, Debug)]
pub struct BoxWalker {
    len: u64,
    at: u64,
    /// The end of the last whole piece.
    whole: u64,
    state: State,
    head: Option<FileHeader>,
}

#[derive(Clone, Debug)]
enum State {
    /// The front of the next box.
    Front,
    /// All of a box.
    Box {
        name: [u8; 4],
        len: u64,
    },
    /// The front of the media of this fragment.
    Media {
        at: u64,
        moof: Moof,
    },
    Done,
}

impl BoxWalker {
    /// Through a file of `len` bytes.
    #[must_use]
    pub const fn new(len: u64) -> Self {
        Self { len, at: 0, whole: 0, state: State::Front, head: None }
    }

    /// Through what is behind the first `whole` bytes, which are known, of a file that has grown to
    /// `len`.
    #[must_use]
    pub const fn after(head: FileHeader, whole: u64, len: u64) -> Self {
        Self { len, at: whole, whole, state: State::Front, head: Some(head) }
    }

    /// Which bytes to bring to [`BoxWalker::on_bytes`]: from where, and how many. `None`: that was
    /// all.
    #[must_use]
    pub fn wants(&self) -> Option<(u64, usize)> {
        let left = self.len.saturating_sub(self.at);
        let len = match &self.state {
            State::Done => return None,
            State::Front | State::Media { .. } => left.min(BoxHeader::BYTES_MAX.into()),
            State::Box { len, .. } => *len,
        };
        usize::try_from(len).ok().filter(|len| *len > 0).map(|len| (self.at, len))
    }

    /// The first section of a file whose `front` is in memory. `None`: there is none, it is
    /// damaged, or more of the file is needed.
    #[must_use]
    pub fn first_section(mut self, front: &[u8]) -> Option<FileSection> {
        loop {
            let (at, len) = self.wants()?;
            let wanted = front.get(usize::try_from(at).ok()?..)?.get(..len)?;
            if let Some(section) = self.on_bytes(wanted).ok()? {
                return Some(section);
            }
        }
    }

    /// Where the last whole piece ends: what is behind it was cut off.
    #[must_use]
    pub const fn whole(&self) -> u64 {
        self.whole
    }

    /// Takes the bytes that were wanted.
    ///
    /// # Errors
    /// The file is not one of ours. What was found before stands.
    pub fn on_bytes(&mut self, bytes: &[u8]) -> Result<Option<FileSection>, ReadError> {
        match std::mem::replace(&mut self.state, State::Done) {
            State::Done => Ok(None),
            State::Front => {
                self.on_front(bytes)?;
                Ok(None)
            }
            State::Box { name, len } => self.on_box(name, len, bytes),
            State::Media { at, moof } => self.on_media(at, moof, bytes),
        }
    }

    fn on_front(&mut self, bytes: &[u8]) -> Result<(), ReadError> {
        let Some((name, len)) = front(bytes)? else { return Ok(()) };
        if len > self.len - self.at {
            return Ok(());
        }
        match &name {
            b"moov" | b"moof" => {
                if len > BOX_BYTES_MAX as u64 {
                    return Err(ReadError::Foreign);
                }
                self.state = State::Box { name, len };
            }
            b"mdat" => return Err(ReadError::Foreign),
            _ => {
                self.at += len;
                self.state = State::Front;
            }
        }
        Ok(())
    }

    fn on_box(
        &mut self,
        name: [u8; 4],
        len: u64,
        bytes: &[u8],
    ) -> Result<Option<FileSection>, ReadError> {
        let at = self.at;
        self.at += len;
        if name == *b"moof" {
            if self.head.is_none() {
                return Err(ReadError::Foreign);
            }
            self.state = State::Media { at, moof: Moof::parse(bytes)? };
            return Ok(None);
        }
        if self.head.is_some() {
            return Err(ReadError::Foreign);
        }
        let head = FileHeader::parse(bytes, at)?;
        (self.head, self.whole, self.state) = (Some(head.clone()), self.at, State::Front);
        Ok(Some(FileSection::Head(head)))
    }

    fn on_media(
        &mut self,
        at: u64,
        moof: Moof,
        bytes: &[u8],
    ) -> Result<Option<FileSection>, ReadError> {
        let Some((name, len)) = front(bytes)? else { return Ok(None) };
        if name != *b"mdat" {
            return Err(ReadError::Foreign);
        }
        if len > self.len - self.at {
            return Ok(None);
        }
        self.at += len;
        (self.whole, self.state) = (self.at, State::Front);
        Ok(Some(FileSection::Fragment { at, len: self.at - at, moof }))
    }
}

impl FileHeader {
    /// Reads the `moov` that begins at `moov_at`.
    fn parse(bytes: &[u8], moov_at: u64) -> Result<Self, ReadError> {
        let moov = boxes(bytes).next().ok_or(ReadError::Foreign)?;
        let (mut made_s, mut audio_hz, mut has_video, mut coding) = (0, None, false, Vec::new());
        for child in children(moov) {
            match &child.header.name {
                // Version 0 has the time in 4 bytes; since 1904.
                b"mvhd" => {
                    let (_, body) = fields(child).ok_or(ReadError::Malformed)?;
                    let made = if body.first() == Some(&0) {
                        number(body, 4).map(u64::from)
                    } else {
                        long_number(body, 4)
                    };
                    made_s = made.ok_or(ReadError::Malformed)?.saturating_sub(2_082_844_800);
                }
                b"trak" => {
                    let track = find(child, &[*b"tkhd"]).and_then(|(_, tkhd)| track_of(tkhd));
                    let mdhd = find(child, &[*b"mdia", *b"mdhd"]).map(|(_, mdhd)| mdhd);
                    let hz = mdhd.and_then(|mdhd| {
                        number(mdhd, if mdhd.first() == Some(&0) { 12 } else { 20 })
                    });
                    match (track, hz) {
                        (Some(VIDEO_TRACK), Some(VIDEO_HZ)) => has_video = true,
                        (Some(AUDIO_TRACK), Some(hz)) if hz > 0 => audio_hz = Some(hz),
                        _ => return Err(ReadError::Foreign),
                    }
                    let path = [*b"mdia", *b"minf", *b"stbl", *b"stsd"];
                    let (_, stsd) = find(child, &path).ok_or(ReadError::Malformed)?;
                    coding.extend_from_slice(stsd);
                }
                _ => {}
            }
        }
        if !has_video && audio_hz.is_none() {
            return Err(ReadError::Foreign);
        }
        let (mehd_at, mehd) = find(moov, &[*b"mvex", *b"mehd"]).ok_or(ReadError::Foreign)?;
        let lasts_ms = number(mehd, 4).ok_or(ReadError::Malformed)?;
        let (len, lasts_at) = (moov_at + bytes.len() as u64, moov_at + mehd_at as u64 + 4);
        Ok(Self { len, made_s, lasts_ms, lasts_at, audio_hz, has_video, coding })
    }

    /// The name of its first track's sample entry, such as `vp08` or `Opus`.
    #[must_use]
    pub fn codec(&self) -> Option<[u8; 4]> {
        number(&self.coding, 12).map(u32::to_be_bytes)
    }

    /// The width and height of its video (ISO/IEC 14496-12 12.1.3).
    #[must_use]
    pub fn size(&self) -> Option<(u32, u32)> {
        let both = number(&self.coding, 40).filter(|_| self.has_video)?;
        Some((both >> 16, both & 0xFFFF))
    }

    /// Ticks a second of a track's time.
    #[must_use]
    pub fn hz(&self, track: u32) -> u32 {
        if track == VIDEO_TRACK { VIDEO_HZ } else { self.audio_hz.unwrap_or(VIDEO_HZ) }
    }
}

impl Moof {
    fn parse(bytes: &[u8]) -> Result<Self, ReadError> {
        let moof = boxes(bytes).next().ok_or(ReadError::Malformed)?;
        let (sequence_at, _) = find(moof, &[*b"mfhd"]).ok_or(ReadError::Malformed)?;
        let tracks = children(moof).filter(|child| child.is(b"traf")).map(TrackFragment::parse);
        let tracks = tracks.collect::<Result<_, _>>()?;
        let gap_ms = children(moof).find_map(|it| gaps::read_numbers(it.whole).next()).unwrap_or(0);
        // The number of the fragment is behind version and flags.
        Ok(Self { bytes: bytes.to_vec(), sequence_at: sequence_at + 4, tracks, gap_ms })
    }

    /// The length of the outage that the recording leaves out before it, or 0.
    #[must_use]
    pub const fn gap_ms(&self) -> u64 {
        self.gap_ms
    }

    /// What it holds, track by track.
    #[must_use]
    pub fn tracks(&self) -> &[TrackFragment] {
        &self.tracks
    }

    /// The frames of one of its tracks.
    #[must_use]
    pub fn samples(&self, track: u32) -> Vec<Sample> {
        let Some(part) = self.tracks.iter().find(|part| part.track == track) else {
            return Vec::new();
        };
        let trun = self.bytes.get(part.trun_at..).unwrap_or_default();
        let has_flags = number(trun, 0) == Some(0x0F01);
        let rows = trun.get(12..).unwrap_or_default().chunks_exact(if has_flags { 16 } else { 8 });

        let mut begins = part.begins;
        let mut at = number(trun, 8).unwrap_or(0) as usize;
        let sample = |row: &[u8]| {
            let end = at.saturating_add(number(row, 4).unwrap_or(0) as usize);
            let keyframe = number(row, 8).is_none_or(|flags| flags & 0x0001_0000 == 0);
            let sample = Sample { begins, keyframe, bytes: at..end };
            begins = begins.saturating_add(number(row, 0).unwrap_or(0).into());
            at = end;
            sample
        };
        rows.take(part.samples as usize).map(sample).collect()
    }

    /// When one of its tracks ends; `None`: it has nothing of this track.
    #[must_use]
    pub fn ends(&self, head: &FileHeader, track: u32) -> Option<Time> {
        let part = self.tracks.iter().find(|part| part.track == track)?;
        Some(Time::from_ticks(part.begins.saturating_add(part.lasts), head.hz(track)))
    }

    /// Whether decoding can begin with it, and when its first track begins, in ticks of that.
    #[must_use]
    pub fn start(&self, head: &FileHeader) -> Option<u64> {
        let first = self.tracks.first()?;
        (first.keyframe && (first.track == VIDEO_TRACK || !head.has_video)).then_some(first.begins)
    }

    /// The same fragment as the `sequence`th of another file, `later` than it was.
    #[must_use]
    pub fn moved(self, sequence: u32, later: Time, head: &FileHeader) -> Vec<u8> {
        self.retimed(sequence, |part| {
            part.begins.saturating_add(later.as_ticks(head.hz(part.track)))
        })
    }

    /// The same fragment as the `sequence`th of another file, where each track `begins` anew.
    #[must_use]
    pub fn retimed(mut self, sequence: u32, begins: impl Fn(&TrackFragment) -> u64) -> Vec<u8> {
        put(&mut self.bytes, self.sequence_at, &sequence.to_be_bytes());
        for part in &self.tracks {
            put(&mut self.bytes, part.begins_at, &begins(part).to_be_bytes());
        }
        self.bytes
    }
}

impl TrackFragment {
    fn parse(traf: Mp4Box<'_>) -> Result<Self, ReadError> {
        let (_, tfhd) = find(traf, &[*b"tfhd"]).ok_or(ReadError::Malformed)?;
        let (tfdt_at, tfdt) = find(traf, &[*b"tfdt"]).ok_or(ReadError::Foreign)?;
        let (trun_at, trun) = find(traf, &[*b"trun"]).ok_or(ReadError::Foreign)?;
        let track = number(tfhd, 4).ok_or(ReadError::Malformed)?;
        let begins = long_number(tfdt, 4).ok_or(ReadError::Foreign)?;
        let samples = number(trun, 4).ok_or(ReadError::Malformed)?;
        // As `fragment` writes them: video samples with four numbers, audio with two.
        let (flags, width) = match number(trun, 0) {
            Some(0x0F01) => (true, 16),
            Some(0x0301) => (false, 8),
            _ => return Err(ReadError::Foreign),
        };
        let table = trun.get(12..).unwrap_or_default();
        if !matches!(track, VIDEO_TRACK | AUDIO_TRACK) || samples == 0 {
            return Err(ReadError::Foreign);
        }
        if usize::try_from(samples).ok().and_then(|n| n.checked_mul(width)) != Some(table.len()) {
            return Err(ReadError::Malformed);
        }
        let lasts = table.chunks_exact(width).filter_map(|sample| number(sample, 0)).map(u64::from);
        let keyframe = !flags || number(table, 8).is_some_and(|flags| flags & 0x0001_0000 == 0);
        let begins_at = tfdt_at + 4;
        Ok(Self { track, begins, lasts: lasts.sum(), samples, keyframe, begins_at, trun_at })
    }
}

/// Where the head has room for the length of the whole: the number in `mehd`.
pub(super) fn duration_at(head: &[u8]) -> Option<u64> {
    let moov = boxes(head).find(|found| found.is(b"moov"))?;
    let (mehd_at, _) = find(moov, &[*b"mvex", *b"mehd"])?;
    u64::try_from(mehd_at + 4).ok()
}

/// Name and length of a box. `None`: there is not enough to tell.
fn front(bytes: &[u8]) -> Result<Option<([u8; 4], u64)>, ReadError> {
    let Some(header) = BoxHeader::read(bytes) else { return Ok(None) };
    // A recorder states every length, so a box without one gets no room.
    let len = header.checked_size(0).ok_or(ReadError::Malformed)?;
    Ok(Some((header.name, len)))
}

/// The boxes in `parent`, as far as a recorder could have written them: it states every length,
/// and that of a container in 32 bits.
fn children(parent: Mp4Box<'_>) -> impl Iterator<Item = Mp4Box<'_>> {
    let is_short = parent.header.bytes < BoxHeader::BYTES_MAX;
    parent.children().take_while(move |child| is_short && child.header.size.is_some())
}

/// The [`fields`] of the first box on a path below `parent`.
fn find<'a>(parent: Mp4Box<'a>, path: &[[u8; 4]]) -> Option<(usize, &'a [u8])> {
    let child = |parent: Mp4Box<'a>, name| children(parent).find(|child| child.is(name));
    fields(path.iter().try_fold(parent, child)?)
}

/// The offset and the bytes of a box's fields, which a recorder writes behind a header of 8 bytes.
fn fields(leaf: Mp4Box<'_>) -> Option<(usize, &[u8])> {
    Some((leaf.start + 8, leaf.whole.get(8..)?))
}

fn track_of(tkhd: &[u8]) -> Option<u32> {
    number(tkhd, if tkhd.first() == Some(&0) { 12 } else { 20 })
}

fn number(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..)?.first_chunk().map(|chunk| u32::from_be_bytes(*chunk))
}

fn long_number(bytes: &[u8], at: usize) -> Option<u64> {
    bytes.get(at..)?.first_chunk().map(|chunk| u64::from_be_bytes(*chunk))
}

fn put(bytes: &mut [u8], at: usize, value: &[u8]) {
    if let Some(place) = at.checked_add(value.len()).and_then(|end| bytes.get_mut(at..end)) {
        place.copy_from_slice(value);
    }
}
