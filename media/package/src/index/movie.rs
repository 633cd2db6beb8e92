//! The `moov` box: the headers of tracks, and their edit lists.

use super::{Sample, Track, entry::Entry, table};
use crate::{
    PackageError,
    boxes::{Fields, Name, all, children, find},
};

/// Samples of all tracks: 12 hours at 60 frames a second with audio, 160 MiB in memory.
pub(super) const SAMPLES_MAX: usize = 5 << 20;
/// Further audio tracks are left out.
const AUDIO_TRACKS_MAX: usize = 8;
/// Larger times in the file are damage; sums of a few stay within 64 bits.
const TICKS_MAX: u64 = 1 << 60;

/// A file's tracks, with the times that it stores.
#[derive(Debug)]
pub(super) struct Movie {
    pub(super) tracks: Vec<StoredTrack>,
    /// The last video and the last audio track that could not be read, by their sample entries.
    unread_video: Option<Name>,
    unread_audio: Option<Name>,
    pub(super) is_fragmented: bool,
    /// How many more samples are accepted.
    pub(super) samples_left: usize,
}

#[derive(Debug)]
pub(super) struct StoredTrack {
    pub(super) id: u32,
    pub(super) track: Track,
    pub(super) edit: Edit,
    pub(super) defaults: SampleDefaults,
}

/// The part of a track that is presented, in the track's ticks (section 8.6.6).
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Edit {
    /// When it begins in the presentation.
    pub(super) at: i64,
    /// When it begins in the track.
    pub(super) from: i64,
    /// `None`: to the end.
    pub(super) duration: Option<i64>,
}

/// What the samples of a fragment have unless it says otherwise.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SampleDefaults {
    pub(super) duration: u32,
    pub(super) bytes: u32,
    pub(super) flags: u32,
}

impl Movie {
    pub(super) fn read(moov: &[u8], samples_max: usize) -> Result<Self, PackageError> {
        let timescale = find(moov, &[b"mvhd"]).and_then(clock).map(|(timescale, _)| timescale);
        let timescale = timescale.ok_or(PackageError::Damaged("mvhd box"))?;
        let extends = find(moov, &[b"mvex"]);
        let mut movie = Self {
            tracks: Vec::new(),
            unread_video: None,
            unread_audio: None,
            is_fragmented: extends.is_some(),
            samples_left: samples_max,
        };
        for trak in all(moov, b"trak") {
            let Some(tables) = find(trak, &[b"mdia", b"minf", b"stbl"]) else { continue };
            let Some(stsd) = find(tables, &[b"stsd"]) else { continue };
            let Some(entry) = Entry::read(stsd) else {
                movie.note_unread(trak, stsd);
                continue;
            };
            let (id, mut track) =
                header(trak, entry).ok_or(PackageError::Damaged("track header"))?;
            let alike =
                movie.tracks.iter().filter(|other| other.track.is_video() == track.is_video());
            if alike.count() >= if track.is_video() { 1 } else { AUDIO_TRACKS_MAX } {
                continue;
            }
            table::read(tables, &mut track, &mut movie.samples_left)?;
            let list = find(trak, &[b"edts", b"elst"]);
            let edit = match list {
                Some(list) => edit(list, timescale, &track),
                None => Some(Edit::default()),
            };
            let edit = edit.ok_or(PackageError::Damaged("edit list"))?;
            let defaults =
                extends.and_then(|mvex| all(mvex, b"trex").find_map(|trex| defaults(trex, id)));
            movie.tracks.push(StoredTrack {
                id,
                track,
                edit,
                defaults: defaults.unwrap_or_default(),
            });
        }
        Ok(movie)
    }

    /// Why it lacks the video or the audio that the file has.
    pub(super) fn left_out(&self) -> Option<String> {
        let lacks = |is_video: bool| self.tracks.iter().all(|it| it.track.is_video() != is_video);
        let video = self.unread_video.filter(|_| lacks(true)).map(|name| ("video", name));
        let audio = self.unread_audio.filter(|_| lacks(false)).map(|name| ("audio", name));
        let (kind, name) = video.or(audio)?;
        Some(format!("{kind} in {} cannot be played", name.escape_ascii()))
    }

    /// Subtitles, chapters and time codes are missed by nobody (section 8.4.3).
    fn note_unread(&mut self, trak: &[u8], stsd: &[u8]) {
        let name = stsd.get(8..).and_then(|entries| children(entries).next()).map(|entry| entry.0);
        match find(trak, &[b"mdia", b"hdlr"]).and_then(|handler| handler.get(8..12)) {
            Some(b"vide") => self.unread_video = name,
            Some(b"soun") => self.unread_audio = name,
            _ => {}
        }
    }
}

/// Takes `count` samples from what is left of the limit.
pub(super) fn reserve(samples_left: &mut usize, count: u32) -> Result<usize, PackageError> {
    let count = usize::try_from(count).unwrap_or(usize::MAX);
    let left = samples_left.checked_sub(count);
    *samples_left = left.ok_or(PackageError::TooLarge("the number of samples"))?;
    Ok(count)
}

/// A time of the file, if it is credible.
pub(super) fn ticks(value: u64) -> Option<i64> {
    i64::try_from(value).ok().filter(|_| value < TICKS_MAX)
}

/// The timescale of `mvhd` or `mdhd`, and the fields behind the duration.
fn clock(body: &[u8]) -> Option<(u32, Fields<'_>)> {
    let (version, _, mut fields) = Fields::full(body)?;
    fields.wide(version)?;
    fields.wide(version)?;
    let timescale = fields.u32().filter(|timescale| *timescale > 0)?;
    fields.wide(version)?;
    Some((timescale, fields))
}

fn header(trak: &[u8], entry: Entry) -> Option<(u32, Track)> {
    let (version, _, mut fields) = Fields::full(find(trak, &[b"tkhd"])?)?;
    fields.wide(version)?;
    fields.wide(version)?;
    let id = fields.u32()?;
    fields.take(4)?;
    fields.wide(version)?;
    fields.take(16)?;
    let matrix = fields.array()?;
    let (timescale, mut fields) = clock(find(trak, &[b"mdia", b"mdhd"])?)?;
    let (language, samples) = (language(fields.u16()?), Vec::<Sample>::new());
    Some((id, Track { language, timescale, entry, matrix, samples, end: 0, overhang: 0 }))
}

/// Three letters of five bits. QuickTime's own language numbers give no letters.
fn language(code: u16) -> String {
    let letters = [10, 5, 0].map(|shift| char::from(0x60 | (code >> shift).to_be_bytes()[1] & 31));
    if letters.iter().all(char::is_ascii_lowercase) {
        letters.iter().collect()
    } else {
        "und".into()
    }
}

/// Empty edits delay the track, and the first other one says where it begins. With further ones the
/// track plays to its end: segments cannot express cuts between key frames.
fn edit(list: &[u8], movie_timescale: u32, track: &Track) -> Option<Edit> {
    let (version, _, mut fields) = Fields::full(list)?;
    let rescale = |duration: u64| {
        let scaled = u128::from(duration) * u128::from(track.timescale);
        ticks(u64::try_from(scaled / u128::from(movie_timescale)).ok()?)
    };
    let (count, mut empty) = (fields.u32()?, 0_u64);
    for position in 1..=count {
        let (duration, from) = (fields.wide(version)?, fields.wide(version)?);
        fields.take(4)?;
        if from >> if version == 0 { 31 } else { 63 } == 1 {
            empty = empty.checked_add(duration)?;
            continue;
        }
        let duration = rescale(duration).filter(|duration| *duration > 0 && position == count);
        return Some(Edit { at: rescale(empty)?, from: ticks(from)?, duration });
    }
    Some(Edit { at: rescale(empty)?, ..Edit::default() })
}

fn defaults(trex: &[u8], id: u32) -> Option<SampleDefaults> {
    let (_, _, mut fields) = Fields::full(trex)?;
    fields.u32().filter(|track| *track == id)?;
    fields.u32()?;
    Some(SampleDefaults { duration: fields.u32()?, bytes: fields.u32()?, flags: fields.u32()? })
}
