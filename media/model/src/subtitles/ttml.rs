//! The paragraphs of TTML documents (W3C TTML 2). Regions, fonts and colours are dropped.

use std::collections::BTreeMap;

use quick_xml::{
    Reader,
    events::{BytesStart, Event},
};

use crate::subtitles::{
    SubtitleError,
    cue::{Cue, ENDS_EARLY, Style, TIME_MS_MAX},
    markup::{escape, reference},
};

/// Documents nest about six elements.
const DEPTH_MAX: usize = 64;
/// The root has the most, some twenty.
const ATTRIBUTES_MAX: usize = 128;
const MALFORMED: &str = "the XML is malformed";
const TIMES_EXPECTED: &str = "times such as 00:01:02.500 or 62.5s are expected";
/// The attributes that WebVTT has tags for.
const STYLED: [&str; 3] = ["fontWeight", "fontStyle", "textDecoration"];

/// The attributes of an element, by their local names.
type Attributes = BTreeMap<String, String>;

/// An open element, with what it inherits.
#[derive(Clone, Copy, Default)]
struct Scope {
    /// In seconds of the document.
    begin: f64,
    /// `None`: it lasts as long as the media.
    end: Option<f64>,
    /// Of a sequential container: when its next child may begin.
    cursor: Option<f64>,
    /// The times of the enclosing paragraph, if it states its end. All its text is then one cue.
    paragraph_times: Option<(f64, f64)>,
    style: Style,
    is_in_paragraph: bool,
    /// Whether it is metadata, whose text is not shown.
    is_hidden: bool,
    preserves_lines: bool,
}

/// What the time expressions of a document count in, each a second (section 7.2).
#[derive(Clone, Copy, Default)]
struct Rates {
    frames: f64,
    ticks: f64,
}

#[derive(Default)]
struct Document {
    open: Vec<Scope>,
    rates: Rates,
    /// The [`STYLED`] attributes of each style, by its id.
    styles: BTreeMap<String, Attributes>,
    cues: Vec<Cue>,
    /// The number of cues before the present paragraph.
    earlier_cues: usize,
}

/// The cues of a document.
pub(crate) fn read(xml: &str) -> Result<Vec<Cue>, SubtitleError> {
    let mut reader = Reader::from_str(xml);
    reader.config_mut().expand_empty_elements = true;
    // People write `Tom & Jerry` into these files.
    reader.config_mut().allow_dangling_amp = true;
    let mut document = Document::default();
    loop {
        let result = match reader.read_event() {
            Ok(Event::Start(root))
                if document.open.is_empty() && root.local_name().as_ref() != "tt" =>
            {
                return Err(SubtitleError::NoCue);
            }
            Ok(Event::Start(element)) => document.open(&element),
            Ok(Event::End(_)) => document.open.pop().map(drop).ok_or(MALFORMED),
            Ok(Event::Text(plain)) => document.add_plain(&plain),
            Ok(Event::CData(plain)) => document.add_plain(&plain),
            Ok(Event::GeneralRef(name)) => {
                let name: &str = &name;
                document.add(&reference(name).unwrap_or_else(|| escape(&format!("&{name};"))))
            }
            Ok(Event::Eof) if document.open.is_empty() => return Ok(document.cues),
            Ok(Event::Eof) => Err("the document is cut off"),
            Ok(_) => Ok(()),
            Err(_) => Err(MALFORMED),
        };
        if let Err(cause) = result {
            let read = usize::try_from(reader.buffer_position()).unwrap_or(usize::MAX);
            let line = xml.bytes().take(read).filter(|byte| *byte == b'\n').count() + 1;
            return Err(SubtitleError::Syntax { line, cause });
        }
    }
}

impl Document {
    fn open(&mut self, element: &BytesStart<'_>) -> Result<(), &'static str> {
        if self.open.len() == DEPTH_MAX {
            return Err("the elements are nested too deeply");
        }
        let attributes = attributes(element).ok_or(MALFORMED)?;
        let parent = self.open.last().copied().unwrap_or_default();
        let mut scope = Scope { cursor: None, ..parent };
        if let Some(space) = attributes.get("space") {
            scope.preserves_lines = space == "preserve";
        }

        match element.local_name().as_ref() {
            "tt" => self.rates = Rates::read(&attributes).ok_or("a rate is no positive number")?,
            "style" => {
                let id = attributes.get("id").cloned().unwrap_or_default();
                self.styles.insert(id, self.styling(&attributes));
            }
            _ if parent.is_hidden => {}
            name if name == "image" || attributes.contains_key("backgroundImage") => {
                return Err("the subtitle is an image, and text is expected");
            }
            "br" => self.add("\n")?,
            name @ ("body" | "div" | "p" | "span") => {
                let has_end = self.time(&mut scope, &attributes)?;
                restyle(&mut scope.style, &self.styling(&attributes));
                if name == "p" {
                    scope.is_in_paragraph = true;
                    scope.paragraph_times = Some(scope.begin).zip(scope.end).filter(|_| has_end);
                    self.earlier_cues = self.cues.len();
                }
            }
            "head" | "metadata" | "desc" | "title" => scope.is_hidden = true,
            _ => {}
        }
        self.open.push(scope);
        Ok(())
    }

    /// Gives an element its times, which count from its parent's (section 12.4). Returns whether it
    /// states its end.
    fn time(&mut self, scope: &mut Scope, attributes: &Attributes) -> Result<bool, &'static str> {
        let rates = self.rates;
        let read = |name: &str| {
            attributes.get(name).map(|time| rates.seconds(time).ok_or(TIMES_EXPECTED)).transpose()
        };
        let cursor = self.open.last_mut().and_then(|parent| parent.cursor.as_mut());
        let origin = cursor.as_deref().copied().unwrap_or(scope.begin);
        let begin = origin + read("begin")?.unwrap_or(0.0);
        let ends = [read("end")?.map(|end| origin + end), read("dur")?.map(|it| begin + it)];
        let end = ends.into_iter().flatten().reduce(f64::min);
        if end.is_some_and(|end| end < begin) {
            return Err(ENDS_EARLY);
        }

        if let Some(cursor) = cursor {
            *cursor = end.ok_or("an element in a sequence needs end or dur")?;
        }
        scope.begin = begin;
        // Some programs repeat a container's times in its children, as if they were absolute. By
        // the standard, such children would never be shown.
        if let Some(parent_end) = scope.end.filter(|parent_end| begin >= *parent_end) {
            scope.begin = begin - origin;
            scope.end = Some(end.map_or(parent_end, |end| end - origin));
        } else {
            scope.end = end.into_iter().chain(scope.end).reduce(f64::min);
        }
        let is_sequence = attributes.get("timeContainer").is_some_and(|kind| kind == "seq");
        scope.cursor = is_sequence.then_some(scope.begin);
        Ok(end.is_some())
    }

    /// The [`STYLED`] attributes of an element: those of the styles that it names, then its own.
    fn styling(&self, attributes: &Attributes) -> Attributes {
        let ids = attributes.get("style").into_iter().flat_map(|ids| ids.split_whitespace());
        let all = ids.filter_map(|id| self.styles.get(id)).chain([attributes]).flatten();
        let styled = all.filter(|(name, _)| STYLED.contains(&name.as_str()));
        styled.map(|(name, value)| (name.clone(), value.chars().take(64).collect())).collect()
    }

    fn add_plain(&mut self, plain: &str) -> Result<(), &'static str> {
        let preserves_lines = self.open.last().is_some_and(|scope| scope.preserves_lines);
        let mut text = String::new();
        for letter in escape(plain).chars() {
            if !letter.is_ascii_whitespace() || (letter == '\n' && preserves_lines) {
                text.push(letter);
            } else if !text.ends_with(' ') {
                text.push(' ');
            }
        }
        self.add(&text)
    }

    /// Adds text in WebVTT's markup to the paragraph's cue of its times.
    fn add(&mut self, text: &str) -> Result<(), &'static str> {
        let Some(scope) = self.open.last().filter(|scope| !scope.is_hidden) else { return Ok(()) };
        let is_continued = scope.is_in_paragraph && self.cues.len() > self.earlier_cues;
        let last = self.cues.last_mut().filter(|_| is_continued);
        if text.trim().is_empty() {
            last.into_iter().for_each(|cue| cue.text += text);
            return Ok(());
        }

        let times = scope.paragraph_times.or_else(|| Some((scope.begin, scope.end?)));
        let (begin, end) = times.ok_or("the text needs end or dur")?;
        let (start_ms, end_ms) = whole_ms(begin).zip(whole_ms(end)).ok_or(TIMES_EXPECTED)?;
        if end_ms < start_ms {
            return Err(ENDS_EARLY);
        }
        let text = scope.style.apply(text);
        match last.filter(|cue| (cue.start_ms, cue.end_ms) == (start_ms, end_ms)) {
            Some(cue) => cue.text += &text,
            None => self.cues.push(Cue { start_ms, end_ms, text, ..Cue::default() }),
        }
        Ok(())
    }
}

impl Rates {
    fn read(root: &Attributes) -> Option<Self> {
        let positive = |text: &str| number(text).filter(|rate| *rate > 0.0);
        let multiplier = match root.get("frameRateMultiplier") {
            Some(fraction) => {
                let (above, below) = fraction.split_once(' ')?;
                positive(above)? / positive(below.trim())?
            }
            None => 1.0,
        };
        let frames = root.get("frameRate").map_or(Some(30.0), |it| positive(it))? * multiplier;
        let usual_ticks = if root.contains_key("frameRate") { frames } else { 1.0 };
        let ticks = root.get("tickRate").map_or(Some(usual_ticks), |it| positive(it))?;
        Some(Self { frames, ticks })
    }

    /// Reads a time expression (section 12.3.1).
    fn seconds(self, time: &str) -> Option<f64> {
        if let Some(unit_at) = time.find(|letter: char| letter.is_ascii_alphabetic()) {
            let (count, unit) = time.split_at(unit_at);
            let unit = match unit {
                "h" => 3_600.0,
                "m" => 60.0,
                "s" => 1.0,
                "ms" => 0.001,
                "f" => self.frames.recip(),
                "t" => self.ticks.recip(),
                _ => return None,
            };
            return Some(number(count)? * unit);
        }

        let fields = time.split(':').map(number).collect::<Option<Vec<f64>>>()?;
        let (hours, minutes, seconds) = match fields[..] {
            [seconds] => (0.0, 0.0, seconds),
            [hours, minutes, seconds] => (hours, minutes, seconds),
            // More frames than a second has are milliseconds, or of another rate.
            [hours, minutes, seconds, frames] if frames < self.frames.ceil() => {
                (hours, minutes, seconds + frames.floor() / self.frames)
            }
            _ => return None,
        };
        Some(hours.mul_add(60.0, minutes).mul_add(60.0, seconds))
    }
}

fn attributes(element: &BytesStart<'_>) -> Option<Attributes> {
    let text = |written: &str| written.trim().to_owned();
    let mut attributes = Attributes::new();
    for (count, attribute) in element.attributes().enumerate() {
        let attribute = attribute.ok().filter(|_| count < ATTRIBUTES_MAX)?;
        attributes.insert(text(attribute.key.local_name().as_ref()), text(&attribute.value));
    }
    Some(attributes)
}

fn restyle(style: &mut Style, styling: &Attributes) {
    if let Some(weight) = styling.get("fontWeight") {
        style.is_bold = weight == "bold";
    }
    if let Some(slant) = styling.get("fontStyle") {
        style.is_italic = slant != "normal";
    }
    if let Some(decoration) = styling.get("textDecoration") {
        style.is_underlined = decoration.split(' ').any(|word| word == "underline");
    }
}

fn number(text: &str) -> Option<f64> {
    text.parse().ok().filter(|number: &f64| number.is_finite() && *number >= 0.0)
}

fn whole_ms(seconds: f64) -> Option<u64> {
    let duration = std::time::Duration::try_from_secs_f64(seconds + 0.000_5).ok()?;
    u64::try_from(duration.as_millis()).ok().filter(|ms| *ms <= TIME_MS_MAX)
}
