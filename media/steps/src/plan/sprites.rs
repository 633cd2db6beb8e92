//! Sheets of thumbnails, and the WebVTT that says which shows which time.

use std::fmt::Write as _;

use media_model::{Fault, FaultKind, cue::clock, info::VideoStream, step::Sprites, unit::Seconds};

use super::{
    colour::to_image, command::FfmpegCommand, frame::Size, framing::Framing, part::Part,
    stills::Image, unfit,
};
use crate::{input::Source, number::whole};

const THUMBNAILS_MAX: u32 = 10_000;
const SHEETS_MAX: u32 = 200;
/// The longest side of a WebP.
const SHEET_SIDE_MAX: u32 = 16_383;
const SHEET_PIXELS_MAX: u64 = 1 << 26;
/// The usual interval, in seconds. From it on only key frames are decoded, unless it is given.
const USUAL_S: f64 = 10.0;
/// Where the filter notes the frames that it took.
pub(crate) const TIMES_FILE: &str = "times";

/// The sheets of an input.
#[derive(Debug)]
pub(crate) struct Sheets<'a> {
    source: &'a Source,
    stream: &'a VideoStream,
    interval_ms: u32,
    takes_key_frames: bool,
    thumbnail: Framing,
    columns: u32,
    rows: u32,
    sheets_max: u32,
    pub(crate) image: Image,
}

impl<'a> Sheets<'a> {
    pub(crate) fn new(sprites: &Sprites, source: &'a Source) -> Result<Self, Fault> {
        let (stream, duration) = (source.require_video()?, source.duration());
        if source.info.is_image() {
            return Err(Fault::new(FaultKind::NoVideo, "the input is a still image"));
        }
        let usual = USUAL_S.min((duration / 60.0).floor()).max((duration / 300.0).ceil());
        let interval = sprites.interval.map_or(usual, |given| given.of(Seconds(duration)).0);
        let interval_ms = whole(interval * 1_000.0).max(1);
        let count = whole(duration * 1_000.0).div_ceil(interval_ms).max(1);
        let columns = sprites.columns.unwrap_or(10).max(1);
        let rows = sprites.rows.unwrap_or_else(|| count.div_ceil(columns).min(10)).max(1);
        let sheets_max = count.div_ceil(columns.saturating_mul(rows));
        if count > THUMBNAILS_MAX || sheets_max > SHEETS_MAX {
            let limits = format!("the limits are {THUMBNAILS_MAX} and {SHEETS_MAX}");
            let cause = format!("it gives {count} thumbnails on {sheets_max} sheets; {limits}");
            return Err(unfit("interval", cause));
        }
        let width = sprites.width.or_else(|| sprites.height.is_none().then_some(160));
        let size = Size::of(stream).resized(width, sprites.height, sprites.follow_orientation);
        let sheets = Self {
            source,
            stream,
            interval_ms,
            takes_key_frames: sprites.interval.is_none() && interval >= USUAL_S,
            thumbnail: Framing::new(size, sprites.fit),
            columns,
            rows,
            sheets_max,
            image: Image::of(sprites.format),
        };
        let sheet = sheets.size();
        if sheet.0.max(sheet.1) > SHEET_SIDE_MAX || sheet.pixels() > SHEET_PIXELS_MAX {
            let cause = format!("a sheet of {} x {} pixels is too large", sheet.0, sheet.1);
            return Err(unfit("columns", cause));
        }
        Ok(sheets)
    }

    /// Of a sheet.
    pub(crate) const fn size(&self) -> Size {
        let Size(width, height) = self.thumbnail.size;
        Size(width.saturating_mul(self.columns), height.saturating_mul(self.rows))
    }

    pub(crate) fn file(&self, index: impl std::fmt::Display) -> String {
        format!("sprite{index}.{}", self.image.extension)
    }

    /// Takes the first frame of each interval, and notes its time.
    pub(crate) fn command(&self) -> FfmpegCommand {
        let Self { stream, interval_ms, columns, rows, .. } = *self;
        let mut command = FfmpegCommand::default();
        let options = if self.takes_key_frames { "-skip_frame nokey" } else { "" };
        let video = Part::whole(self.source).open_video(&mut command, options, stream);
        let video = video.then(format_args!(
            "settb=1/1000,select='isnan(prev_selected_pts)+\
             gt(floor(pts/{interval_ms}),floor(prev_selected_pts/{interval_ms}))',\
             metadata=add:key=taken:value=1,metadata=print:key=taken:file={TIMES_FILE}"
        ));
        // A sheet can take minutes, in which the worker must be seen to get on.
        let video = video.then("metadata=print:key=taken:direct=1:file='pipe\\:2'");
        let holds_alpha = self.image.holds_alpha();
        let video =
            to_image(&mut command, video, self.source, stream, self.thumbnail.size, holds_alpha);
        let video = self.thumbnail.apply(&mut command, video, Size::of(stream));
        let video = video.then(format_args!("tile={columns}x{rows}"));
        self.image.write(&mut command, video, self.sheets_max, &self.file("%d"));
        command
    }

    /// The milliseconds of the thumbnails, from [`TIMES_FILE`], by sheet.
    pub(crate) fn times(&self, noted: &str) -> Vec<Vec<u32>> {
        let times = noted.split_whitespace().filter_map(|it| it.strip_prefix("pts:")?.parse().ok());
        let times: Vec<_> = times.map(whole).collect();
        let sheets = times.chunks((self.columns * self.rows) as usize);
        sheets.take(self.sheets_max as usize).map(Vec::from).collect()
    }

    /// The WebVTT for sheets with these URIs. A cue begins at the time of its thumbnail's frame.
    pub(crate) fn index(&self, times: &[Vec<u32>], uris: &[String]) -> String {
        let (Size(width, height), mut text) = (self.thumbnail.size, String::from("WEBVTT\n"));
        let mut ends = times.iter().flatten().skip(1).copied();
        let (mut start, duration) = (0, whole(self.source.duration() * 1_000.0));
        for (sheet, uri) in times.iter().zip(uris) {
            for (cell, _) in (0..).zip(sheet) {
                let end = ends.next().unwrap_or(duration).max(start + 1);
                let (x, y) = (cell % self.columns * width, cell / self.columns * height);
                let _ = writeln!(text, "\n{} --> {}", clock(start, '.'), clock(end, '.'));
                let _ = writeln!(text, "{uri}#xywh={x},{y},{width},{height}");
                start = end;
            }
        }
        text
    }
}
