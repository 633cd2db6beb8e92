//! The pieces of a recording as one file in another container, or as segments. All of it blocks.

use std::{
    fs::File,
    io::{self, Write as _},
    ops::Range,
    os::unix::fs::FileExt as _,
    sync::Arc,
};

use live_core::{
    media::Time,
    mp4::{
        AUDIO_TRACK, VIDEO_HZ, VIDEO_TRACK,
        read::{FileHeader, FileSection, Sample},
    },
    record::{Avc3Writer, Mp4Concat, OggWriter, VodSegmentIndex, WebmWriter},
};
use proto::egress::Container;

use super::{
    files::{read_head, walk},
    finalize,
    join::append,
    segments::walk_file,
};

/// Opus counts so many samples a second.
const OPUS_HZ: u32 = 48_000;

/// A file of a recorder. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Piece {
    file: Arc<File>,
    head: FileHeader,
}

impl Piece {
    /// Reads its head.
    ///
    /// # Errors
    /// `InvalidData`: no recorder has written it.
    pub fn open(file: File) -> io::Result<Self> {
        let head = read_head(&file)?.ok_or(io::ErrorKind::InvalidData)?;
        Ok(Self { file: Arc::new(file), head })
    }

    /// The container that is `wanted`, if it holds this piece, or else MP4.
    #[must_use]
    pub fn container(&self, wanted: Container) -> Container {
        let fits = match wanted {
            Container::Mp4 => true,
            Container::Ogg => self.head.codec() == Some(*b"Opus"),
            Container::Mp3 => self.head.codec() == Some(*b"mp4a"),
            Container::WebM => self.head.audio_hz.is_none() && self.webm_codec().is_some(),
        };
        if fits { wanted } else { Container::Mp4 }
    }

    /// Whether the next piece can follow it in one file.
    #[must_use]
    pub fn joins(&self, next: &Self, wanted: Container) -> bool {
        match (self.container(wanted), next.container(wanted)) {
            // Each key frame says its size.
            (Container::WebM, Container::WebM) => self.head.codec() == next.head.codec(),
            _ if self.head.coding == next.head.coding => true,
            _ => [self, next].iter().all(|it| Avc3Writer::parameter_sets(&it.head).is_some()),
        }
    }

    /// Where its init segment is.
    #[must_use]
    pub const fn init_segment(&self) -> Range<u64> {
        0..self.head.len
    }

    /// Its index, while it may still grow. Only what is new since the `known` one is read.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn index(&self, known: Option<Arc<VodSegmentIndex>>) -> io::Result<Arc<VodSegmentIndex>> {
        walk_file(&self.file, known)
    }

    /// A small range of it.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn read(&self, range: Range<u64>) -> io::Result<Vec<u8>> {
        let len = usize::try_from(range.end.saturating_sub(range.start));
        let mut bytes = vec![0; len.map_err(io::Error::other)?];
        self.file.read_exact_at(&mut bytes, range.start)?;
        Ok(bytes)
    }

    fn webm_codec(&self) -> Option<&'static str> {
        WebmWriter::codec_id(self.head.codec()?)
    }

    /// Has `convert` make the output for each frame of a track, and returns when the track ends.
    fn remux(
        &self,
        track: u32,
        out: &mut File,
        mut convert: impl FnMut(&Sample, &[u8], &mut Vec<u8>),
    ) -> io::Result<Time> {
        let mut ends = Time(0);
        walk(&self.file, |section| {
            let FileSection::Fragment { at, len, moof } = section else { return Ok(()) };
            let fragment = self.read(at..at + len)?;
            let mut converted = Vec::new();
            for sample in moof.samples(track) {
                let frame = fragment.get(sample.bytes.clone()).ok_or(io::ErrorKind::InvalidData)?;
                convert(&sample, frame, &mut converted);
            }
            ends = ends.max(moof.ends(&self.head, track).unwrap_or_default());
            out.write_all(&converted)
        })?;
        Ok(ends)
    }
}

/// Writes pieces that [join](Piece::joins) into an empty file, each right behind the one before,
/// and returns its length in milliseconds. `container` is that of the first. For MP3 it writes
/// the MP4 file that is to be transcoded.
///
/// # Errors
/// `InvalidData`: a piece is damaged; otherwise the disk failed.
pub fn write(pieces: &[Piece], container: Container, out: &mut File) -> io::Result<u32> {
    let mut pairs = pieces.iter().zip(pieces.iter().skip(1));
    let are_coded_alike = pairs.all(|(piece, next)| piece.head.coding == next.head.coding);
    match container {
        Container::Mp4 if !are_coded_alike => write_avc3(pieces, out),
        Container::Mp4 | Container::Mp3 => write_mp4(pieces, out),
        Container::Ogg => write_ogg(pieces, out),
        Container::WebM => write_webm(pieces, out),
    }
}

fn write_mp4(pieces: &[Piece], out: &mut File) -> io::Result<u32> {
    let mut joiner: Option<Mp4Concat> = None;
    for piece in pieces {
        append(&mut joiner, &piece.file, out)?;
    }
    let ending = joiner.ok_or(io::ErrorKind::InvalidData)?.end(String::new());
    finalize(out, &ending)?;
    Ok(ending.lasts_ms)
}

fn write_avc3(pieces: &[Piece], out: &mut File) -> io::Result<u32> {
    let largest = pieces.iter().max_by_key(|piece| piece.head.size());
    let largest = largest.ok_or(io::ErrorKind::InvalidData)?;
    let mut init = largest.read(largest.init_segment())?;
    let mut writer =
        Avc3Writer::begin(&largest.head, &mut init).ok_or(io::ErrorKind::InvalidData)?;
    out.write_all(&init)?;

    let mut before = Time(0);
    for piece in pieces {
        let sets = Avc3Writer::parameter_sets(&piece.head).ok_or(io::ErrorKind::InvalidData)?;
        let lasts = piece.remux(VIDEO_TRACK, out, |sample, frame, fragments| {
            let at = before.0.saturating_add(Time::from_ticks(sample.begins, VIDEO_HZ).0);
            writer.push(Time(at), sample.keyframe.then_some(&sets[..]), frame, fragments);
        })?;
        before = Time(before.0.saturating_add(lasts.0));
    }

    let mut tail = Vec::new();
    writer.finish(&mut tail);
    out.write_all(&tail)?;
    out.write_all_at(&milliseconds(before).to_be_bytes(), largest.head.lasts_at)?;
    Ok(milliseconds(before))
}

fn write_ogg(pieces: &[Piece], out: &mut File) -> io::Result<u32> {
    let mut head = Vec::new();
    let mut writer = OggWriter::begin(&mut head);
    out.write_all(&head)?;

    for piece in pieces {
        let before = writer.samples();
        piece.remux(AUDIO_TRACK, out, |sample, packet, pages| {
            writer.push(before.saturating_add(sample.begins), packet, pages);
        })?;
    }

    let mut tail = Vec::new();
    writer.finish(&mut tail);
    out.write_all(&tail)?;
    Ok(milliseconds(Time::from_ticks(writer.samples(), OPUS_HZ)))
}

fn write_webm(pieces: &[Piece], out: &mut File) -> io::Result<u32> {
    let codec = pieces.first().and_then(Piece::webm_codec).ok_or(io::ErrorKind::InvalidData)?;
    let size = pieces.iter().filter_map(|piece| piece.head.size()).max().unwrap_or_default();
    let mut head = Vec::new();
    let mut writer = WebmWriter::begin(codec, size, &mut head);
    out.write_all(&head)?;

    let mut before = Time(0);
    for piece in pieces {
        let lasts = piece.remux(VIDEO_TRACK, out, |sample, frame, clusters| {
            let at = before.0.saturating_add(Time::from_ticks(sample.begins, VIDEO_HZ).0);
            writer.push(Time(at).as_ms(), sample.keyframe, frame, clusters);
        })?;
        before = Time(before.0.saturating_add(lasts.0));
    }

    let mut tail = Vec::new();
    let head = writer.finish(milliseconds(before), &mut tail);
    out.write_all(&tail)?;
    out.write_all_at(&head, 0)?;
    Ok(milliseconds(before))
}

fn milliseconds(time: Time) -> u32 {
    u32::try_from(time.as_ms()).unwrap_or(u32::MAX)
}
