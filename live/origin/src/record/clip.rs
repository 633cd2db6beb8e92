//! A span of a stream's recordings as files of its own, without encoding.

use std::{
    fs::File,
    io::{self, Write as _},
    ops::Range,
    os::unix::fs::FileExt as _,
    path::PathBuf,
};

use live_core::{
    media::Time,
    mp4::{
        AUDIO_TRACK, VIDEO_TRACK,
        read::{FileHeader, FileSection, Moof},
    },
};

use super::{DiskReserve, ReadPurpose, Recordings, files::walk, join::copy};

/// A part of a recorded file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Excerpt {
    /// When the file began, in Unix seconds.
    pub began_s: u64,
    /// The part, in milliseconds of the file.
    pub span_ms: Range<u64>,
}

/// A file of a clip, in which the coding does not change.
#[derive(Debug)]
pub struct ClipPiece {
    pub path: PathBuf,
    /// What it has of each recorded file, in order.
    pub excerpts: Vec<Excerpt>,
}

impl Recordings {
    /// Writes what was recorded of a stream in a span of Unix milliseconds into `folder`, from the
    /// key frame before it to the end of its last fragment. It reads the files that time shift
    /// plays, growing ones too. `reserve` is that of the disk of `folder`. Each change of the
    /// coding begins another piece; there is none if the files hold nothing of that time.
    ///
    /// # Errors
    /// The disk or the store failed, or a file was finished meanwhile.
    pub async fn clip(
        &self,
        stream: &str,
        span: Range<u64>,
        folder: PathBuf,
        reserve: DiskReserve,
    ) -> io::Result<Vec<ClipPiece>> {
        let mut parts = self.parts_between(stream, span.start, span.end).await?;
        self.drop_withheld(stream, &mut parts, ReadPurpose::Clip).await?;

        let mut clip = Clip { folder, reserve, span, finished: Vec::new(), open: None };
        for location in parts.values() {
            let file = self.shared.open(location).await?;
            clip = self.blocking(move |_| clip.add(&file)).await?;
        }
        self.blocking(move |_| clip.end()).await
    }
}

struct Clip {
    folder: PathBuf,
    reserve: DiskReserve,
    span: Range<u64>,
    finished: Vec<ClipPiece>,
    open: Option<OpenPiece>,
}

/// The piece that is being written.
struct OpenPiece {
    piece: ClipPiece,
    out: File,
    /// That of its first recorded file.
    head: FileHeader,
    sequence: u32,
    /// Where the leading track of what is written ends.
    ends: Time,
}

struct Fragment {
    moof: Moof,
    at: u64,
    len: u64,
    /// Of its leading track, in its file's time.
    times: Range<Time>,
}

impl Clip {
    fn add(mut self, file: &File) -> io::Result<Self> {
        let Some((head, fragments)) = select(file, &self.span)? else { return Ok(self) };
        let bytes: u64 = fragments.iter().map(|fragment| fragment.len).sum();
        let _room = self.reserve.take(head.len + bytes)?;
        if let Some(other) = self.open.take_if(|open| open.head.coding != head.coding) {
            self.finished.push(other.end()?);
        }

        let open = match &mut self.open {
            Some(open) => open,
            none => {
                let path = self.folder.join(format!("{}.mp4", self.finished.len()));
                none.insert(OpenPiece::begin(path, file, head.clone())?)
            }
        };
        open.add(file, &head, fragments)?;
        Ok(self)
    }

    fn end(mut self) -> io::Result<Vec<ClipPiece>> {
        self.finished.extend(self.open.map(OpenPiece::end).transpose()?);
        Ok(self.finished)
    }
}

impl OpenPiece {
    fn begin(path: PathBuf, file: &File, head: FileHeader) -> io::Result<Self> {
        let mut out = File::create(&path)?;
        copy(file, 0, head.len, &mut out)?;
        let piece = ClipPiece { path, excerpts: Vec::new() };
        Ok(Self { piece, out, head, sequence: 0, ends: Time(0) })
    }

    fn add(&mut self, file: &File, head: &FileHeader, fragments: Vec<Fragment>) -> io::Result<()> {
        let (from, to) = (fragments.first().map_or(Time(0), |first| first.times.start), self.ends);
        for Fragment { moof, at, len, times } in fragments {
            self.sequence += 1;
            let moof = rebased(moof, self.sequence, from, to, head);
            self.out.write_all(&moof)?;
            copy(file, at + moof.len() as u64, len - moof.len() as u64, &mut self.out)?;
            self.ends = Time(to.0 + times.end.since(from));
        }
        let span_ms = from.as_ms()..from.as_ms() + Time(self.ends.since(to)).as_ms();
        self.piece.excerpts.push(Excerpt { began_s: head.made_s, span_ms });
        Ok(())
    }

    fn end(self) -> io::Result<ClipPiece> {
        let duration_ms = u32::try_from(self.ends.as_ms()).unwrap_or(u32::MAX);
        self.out.write_all_at(&duration_ms.to_be_bytes(), self.head.lasts_at)?;
        Ok(self.piece)
    }
}

/// The head of a file and its fragments for a span, if it has any.
fn select(file: &File, span: &Range<u64>) -> io::Result<Option<(FileHeader, Vec<Fragment>)>> {
    let (mut head, mut fragments, mut ends) = (None, Vec::new(), Time(0));
    // What outages have left out before the current fragment, and before the latest key frame.
    let mut gaps_ms = 0_u64;
    let mut gop_gaps_ms = 0;
    let wall_ms = |head: &FileHeader, time: Time, gaps_ms: u64| {
        (head.made_s * 1_000 + time.as_ms()).saturating_add(gaps_ms)
    };
    walk(file, |section| {
        if let FileSection::Fragment { moof, .. } = &section {
            gaps_ms = gaps_ms.saturating_add(moof.gap_ms());
        }
        match (section, &head) {
            (FileSection::Head(found), _) => head = Some(found),
            (FileSection::Fragment { at, len, moof }, Some(head))
                if wall_ms(head, ends, gaps_ms) < span.end =>
            {
                let leading = if head.has_video { VIDEO_TRACK } else { AUDIO_TRACK };
                let key_frame =
                    moof.start(head).map(|ticks| Time::from_ticks(ticks, head.hz(leading)));
                if let Some(time) = key_frame {
                    // The GOP before this key frame ends before any gap between the two.
                    if wall_ms(head, time, gop_gaps_ms) <= span.start {
                        fragments.clear();
                    }
                    gop_gaps_ms = gaps_ms;
                }
                let times = key_frame.unwrap_or(ends)..moof.ends(head, leading).unwrap_or(ends);
                ends = times.end;
                fragments.push(Fragment { moof, at, len, times });
            }
            (FileSection::Fragment { .. }, _) => {}
        }
        Ok(())
    })?;
    let overlaps =
        |head: &FileHeader| !fragments.is_empty() && wall_ms(head, ends, gop_gaps_ms) > span.start;
    Ok(head.filter(overlaps).map(|head| (head, fragments)))
}

/// A `moof` as the `sequence`th of the clip, with its file's time `from` at the clip's time `to`.
fn rebased(moof: Moof, sequence: u32, from: Time, to: Time, head: &FileHeader) -> Vec<u8> {
    moof.retimed(sequence, |track| {
        let [from, to] = [from, to].map(|time| time.as_ticks(head.hz(track.track)));
        track.begins.saturating_add(to).saturating_sub(from)
    })
}

#[cfg(test)]
mod tests {
    use std::{fs::File, io::Write as _, sync::Arc};

    use bytes::Bytes;
    use live_core::{
        media::{Frame, Time, Unit, VideoCodec, VideoConfig},
        record::{Naming, Recorder, Rules, Step, Template},
    };
    use proto::media::MediaKind;

    use super::select;

    const WALL_MS: u64 = 1_797_487_057_000;

    /// A file of 4 s, an outage of 18 s, and 4 s more, with a key frame every 2 s.
    fn record_with_outage() -> File {
        let naming = Naming {
            template: Template::default(),
            input_name: String::new(),
            stream: "show".to_owned(),
            task: String::new(),
            rand: String::new(),
        };
        let config =
            VideoConfig { codec: VideoCodec::Vp8, record: Bytes::new(), width: 320, height: 180 };
        let mut recorder = Recorder::new(Rules::default(), naming);
        for start_ms in [WALL_MS, WALL_MS + 22_000] {
            recorder.push(Unit::Video(Arc::new(config.clone())), start_ms);
            for ms in (0..4_000_u64).step_by(40) {
                let at = Time(ms * 1_000);
                let keyframe = matches!(ms, 0 | 2_000);
                let data = Bytes::from_static(b"frame");
                let frame = Frame { kind: MediaKind::Video, dts: at, pts: at, keyframe, data };
                recorder.push(Unit::Frame(frame), start_ms + ms);
            }
            recorder.on_break(start_ms + 4_000);
        }

        let mut file = tempfile::tempfile().unwrap();
        while let Some(step) = recorder.pop() {
            if let Step::Write(bytes) = step {
                file.write_all(&bytes).unwrap();
            }
        }
        file
    }

    #[test]
    fn a_clip_is_chosen_by_the_time_of_day_across_an_outage() {
        let file = record_with_outage();
        let file_ms = |from_s: u64, until_s: u64| {
            let span = WALL_MS + from_s * 1_000..WALL_MS + until_s * 1_000;
            let (_, fragments) = select(&file, &span).unwrap()?;
            Some(fragments.first()?.times.start.as_ms()..fragments.last()?.times.end.as_ms())
        };

        assert_eq!(file_ms(0, 21), Some(0..4_000));
        assert_eq!(file_ms(3, 23), Some(2_000..5_000));
        assert_eq!(file_ms(5, 21), None);
        assert_eq!(file_ms(10, 24), Some(4_000..6_000));
        assert_eq!(file_ms(24, 26), Some(6_000..8_000));
    }
}
