//! The segments of a representation: by template, list or index (ISO/IEC 23009-1, 5.3.9). Pure.

use std::{fmt::Write as _, ops::Range};

use media_model::{Fault, FaultKind};
use reqwest::Url;

use super::xml::Element;
use crate::sources::segments::damaged;

/// Two days in segments of a second.
const SEGMENTS_MAX: usize = 172_800;
/// Of one URI, and of all of a representation.
const URI_BYTES_MAX: usize = 8 << 10;
const URIS_BYTES_MAX: usize = 32 << 20;
/// The widest number in a template.
const DIGITS_MAX: usize = 32;
/// A period may outlast its video by less than this, because its duration is rounded up.
const OVERHANG_S_MAX: f64 = 1.0;

/// Where the segments of a representation are.
#[derive(Clone, Debug, PartialEq)]
pub struct Representation {
    /// What its URIs are relative to.
    pub base: Url,
    /// Its initialization segment.
    pub init: Option<Part>,
    /// Its media segments.
    pub addressing: Addressing,
    /// The time in its segments at which the period begins, in seconds.
    pub offset: f64,
}

/// How media segments are found.
#[derive(Clone, Debug, PartialEq)]
pub enum Addressing {
    /// The manifest names them.
    Listed {
        /// At least one, each with its start in seconds.
        media: Vec<(f64, Part)>,
        /// Whether the last may not exist, because it follows from the period's duration alone.
        is_count_estimated: bool,
    },
    /// These bytes of the file at the base URL are an index of them.
    Indexed(Range<u64>),
}

/// A file, or a part of one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Part {
    /// Empty: the base URL.
    pub uri: String,
    /// Never empty; `None`: the whole file.
    pub range: Option<Range<u64>>,
}

/// A representation, its adaptation set and its period. Each inherits from the next.
#[derive(Clone, Copy)]
pub(super) struct Levels<'a>(pub(super) [&'a Element; 3]);

/// The elements of one name on these levels, the nearest first.
struct Inherited<'a>(Vec<&'a Element>);

impl Levels<'_> {
    /// For a period of so many seconds.
    pub(super) fn representation(
        self,
        base: Url,
        seconds: Option<f64>,
    ) -> Result<Representation, Fault> {
        let kinds = ["SegmentTemplate", "SegmentList", "SegmentBase"];
        let is_at = |level: &&Element| kinds.into_iter().find(|kind| level.child(kind).is_some());
        let kind = self.0.iter().find_map(is_at).unwrap_or("SegmentBase");
        let given = Inherited(self.0.iter().filter_map(|level| level.child(kind)).collect());
        let initialization = given.child("Initialization");
        let mut init = initialization.map(|it| part(it, "sourceURL", "range")).transpose()?;
        let listed = |media| Addressing::Listed { media, is_count_estimated: false };
        let addressing = match (kind, given.attribute("indexRange")) {
            ("SegmentTemplate", _) => {
                if let Some(template) = given.attribute("initialization") {
                    init = Some(Part { uri: self.expand(template, 0, 0)?, range: None });
                }
                self.templated(&given, seconds)?
            }
            ("SegmentList", _) => listed(given.list()?),
            (_, Some(index)) => {
                let index = range(index)?;
                let head = Part { range: Some(0..index.start), ..Part::default() };
                init = init.or_else(|| (index.start > 0).then_some(head));
                Addressing::Indexed(index)
            }
            (_, None) => {
                init = None;
                listed(vec![(0.0, Part::default())])
            }
        };
        if matches!(&addressing, Addressing::Listed { media, .. } if media.is_empty()) {
            return Err(Fault::new(FaultKind::NotMedia, "the DASH manifest has no segments"));
        }
        Ok(Representation { base, init, addressing, offset: given.seconds(given.offset()?)? })
    }

    fn templated(self, given: &Inherited<'_>, seconds: Option<f64>) -> Result<Addressing, Fault> {
        let template = given.attribute("media").filter(|template| template.len() <= URI_BYTES_MAX);
        let template = template.ok_or_else(|| damaged("SegmentTemplate"))?;
        let (first, offset) = (given.number("startNumber")?.unwrap_or(1), given.offset()?);
        let last = given.number("endNumber")?.unwrap_or(u64::MAX);
        let (timescale, mut media, mut bytes) = (given.timescale()?, Vec::new(), 0);
        for (number, time) in (first..=last).zip(given.times(seconds)?) {
            let uri = self.expand(template, number, time)?;
            bytes += uri.len().max(template.len());
            if bytes > URIS_BYTES_MAX {
                return Err(too_many());
            }
            media.push((time.saturating_sub(offset) as f64 / timescale, Part { uri, range: None }));
        }
        let last_s = seconds.zip(media.last()).map(|(end, (start, _))| end - *start);
        let is_count_estimated = given.child("SegmentTimeline").is_none()
            && (self.is_audio() || last_s.is_some_and(|last_s| last_s < OVERHANG_S_MAX));
        Ok(Addressing::Listed { media, is_count_estimated })
    }

    /// Whether this is audio, which may end seconds before the video and the period.
    fn is_audio(self) -> bool {
        let media_type = self.0.into_iter().find_map(|level| level.attribute("mimeType"));
        media_type.is_some_and(|media_type| media_type.starts_with("audio"))
    }

    /// Replaces identifiers such as `$Number%05d$`.
    fn expand(self, template: &str, number: u64, time: u64) -> Result<String, Fault> {
        let ([own, ..], mut uri) = (self.0, String::new());
        let invalid = || damaged("SegmentTemplate");
        for (piece, is_identifier) in template.split('$').zip([false, true].into_iter().cycle()) {
            let (name, format) = piece.split_once('%').unwrap_or((piece, "1d"));
            let width = format.strip_suffix('d').and_then(|digits| digits.parse::<usize>().ok());
            let width = width.filter(|width| *width <= DIGITS_MAX);
            let _ = match (is_identifier, name, width) {
                (false, ..) => uri.write_str(piece),
                (_, "", _) => uri.write_str("$"),
                (_, "RepresentationID", _) => {
                    uri.write_str(own.attribute("id").ok_or_else(invalid)?)
                }
                (_, "Bandwidth", Some(width)) => {
                    write!(uri, "{:0>width$}", own.attribute("bandwidth").ok_or_else(invalid)?)
                }
                (_, "Number", Some(width)) => write!(uri, "{number:0width$}"),
                (_, "Time", Some(width)) => write!(uri, "{time:0width$}"),
                _ => return Err(invalid()),
            };
            if uri.len() > URI_BYTES_MAX {
                return Err(invalid());
            }
        }
        Ok(uri)
    }
}

impl<'a> Inherited<'a> {
    fn attribute(&self, name: &str) -> Option<&'a str> {
        self.0.iter().copied().find_map(|element| element.attribute(name))
    }

    fn child(&self, name: &'static str) -> Option<&'a Element> {
        self.0.iter().copied().find_map(|element| element.child(name))
    }

    fn number(&self, name: &str) -> Result<Option<u64>, Fault> {
        self.attribute(name).map(|text| text.parse().map_err(|_| damaged(name))).transpose()
    }

    fn offset(&self) -> Result<u64, Fault> {
        Ok(self.number("presentationTimeOffset")?.unwrap_or(0))
    }

    fn timescale(&self) -> Result<f64, Fault> {
        Ok(self.number("timescale")?.unwrap_or(1).max(1) as f64)
    }

    fn seconds(&self, ticks: u64) -> Result<f64, Fault> {
        Ok(ticks as f64 / self.timescale()?)
    }

    /// The segments of a `SegmentList`. Their starts only order them, so equal durations will do.
    fn list(&self) -> Result<Vec<(f64, Part)>, Fault> {
        let list = self.0.iter().find(|list| list.child("SegmentURL").is_some());
        let timeline = self.child("SegmentTimeline").and_then(|timeline| timeline.child("S"));
        let ticks = self.number("duration")?.or_else(|| timeline?.attribute("d")?.parse().ok());
        let seconds = self.seconds(ticks.unwrap_or(0))?;
        let urls = list.into_iter().flat_map(|list| list.all("SegmentURL")).zip(0_u32..);
        urls.map(|(url, at)| Ok((f64::from(at) * seconds, part(url, "media", "mediaRange")?)))
            .collect()
    }

    /// When the segments of a template begin, in ticks.
    fn times(&self, seconds: Option<f64>) -> Result<Vec<u64>, Fault> {
        let (offset, timescale) = (self.offset()?, self.timescale()?);
        let end = seconds.map(|seconds| seconds.mul_add(timescale, offset as f64));
        let (mut times, mut time) = (Vec::new(), offset);
        // Adds segments until there are `count` more, or else until one begins at `until`.
        let mut add =
            |time: &mut u64, ticks: Option<u64>, count: Option<u64>, until: Option<f64>| {
                let ticks =
                    ticks.filter(|ticks| *ticks > 0 && (count.is_some() || until.is_some()));
                let ticks = ticks.ok_or_else(|| damaged("duration"))?;
                for _ in 0..count.unwrap_or(u64::MAX) {
                    if count.is_none() && until.is_some_and(|until| *time as f64 >= until) {
                        break;
                    }
                    if times.len() == SEGMENTS_MAX {
                        return Err(too_many());
                    }
                    times.push(*time);
                    *time = time.saturating_add(ticks);
                }
                Ok(())
            };
        let Some(timeline) = self.child("SegmentTimeline") else {
            add(&mut time, self.number("duration")?, None, end)?;
            return Ok(times);
        };
        let mut entries = timeline.all("S").map(|entry| Inherited(vec![entry])).peekable();
        time = 0;
        while let Some(entry) = entries.next() {
            time = entry.number("t")?.unwrap_or(time);
            // A negative count repeats up to the next entry, or to the end of the period.
            let count = match entry.attribute("r") {
                Some(repeats) if repeats.starts_with('-') => None,
                Some(_) | None => Some(entry.number("r")?.unwrap_or(0).saturating_add(1)),
            };
            let next = entries.peek().map(|next| next.number("t")).transpose()?.flatten();
            add(&mut time, entry.number("d")?, count, next.map(|next| next as f64).or(end))?;
        }
        Ok(times)
    }
}

/// The file and the bytes that two attributes of an element name.
fn part(element: &Element, uri: &str, bytes: &str) -> Result<Part, Fault> {
    let uri = element.attribute(uri).unwrap_or_default().to_owned();
    Ok(Part { uri, range: element.attribute(bytes).map(range).transpose()? })
}

/// `FIRST-LAST`.
fn range(text: &str) -> Result<Range<u64>, Fault> {
    let read = || {
        let (first, last) = text.split_once('-')?;
        Some(first.parse().ok()?..last.parse::<u64>().ok()?.checked_add(1)?)
    };
    read().filter(|range| !range.is_empty()).ok_or_else(|| damaged("byte range"))
}

fn too_many() -> Fault {
    let message =
        format!("the DASH source has more than {SEGMENTS_MAX} segments, or too long URIs");
    Fault::new(FaultKind::TooLarge, message)
}
