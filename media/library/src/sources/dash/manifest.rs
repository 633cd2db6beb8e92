//! The best video and audio of a static MPD (ISO/IEC 23009-1 section 5.3). Pure.

use media_model::{Fault, FaultKind};
use reqwest::Url;

use super::{
    addressing::{Levels, Representation},
    xml::Element,
};
use crate::sources::{
    omissions::OfferedTracks,
    segments::{damaged, join},
};

/// Further representations of a period are not looked at.
const REPRESENTATIONS_MAX: usize = 256;
/// Tracks are joined with the times in their segments, so these must agree within so many seconds.
const OFFSET_DIFFERENCE_S_MAX: f64 = 0.1;

/// What is fetched of a manifest.
#[derive(Clone, Debug, PartialEq)]
pub struct Presentation {
    /// The video, or else the audio.
    pub main: Representation,
    /// The audio that goes with the video.
    pub audio: Option<Representation>,
    /// What it offers, fetched or not.
    pub offered: OfferedTracks,
}

/// A representation in its adaptation set.
#[derive(Clone, Copy)]
struct Candidate<'a> {
    set: &'a Element,
    own: &'a Element,
    /// The place of the set in its period.
    position: usize,
}

/// Reads the manifest that came from `url`.
///
/// # Errors
/// It is damaged, is live, or needs what is not supported.
pub fn read_manifest(text: &str, url: &str) -> Result<Presentation, Fault> {
    let mpd = Element::parse(text).ok_or_else(|| damaged("manifest"))?;
    let not_media = |message| Fault::new(FaultKind::NotMedia, message);
    if mpd.name != "MPD" {
        return Err(not_media("the source is XML, but no DASH manifest"));
    }
    if mpd.attribute("type") == Some("dynamic") {
        return Err(Fault::new(FaultKind::Endless, "the DASH manifest is of a live stream"));
    }
    if mpd.all("Period").count() > 1 {
        return Err(unsupported("has several periods"));
    }
    let nothing = || not_media("the DASH manifest has no video or audio");
    let period = mpd.child("Period").ok_or_else(nothing)?;
    let seconds = period.attribute("duration").and_then(duration).or_else(|| {
        let start = period.attribute("start").and_then(duration).unwrap_or(0.0);
        Some(duration(mpd.attribute("mediaPresentationDuration")?)? - start)
    });
    let url = Url::parse(url).map_err(|_| damaged("URI"))?;
    let read = |Candidate { set, own, .. }: Candidate<'_>| {
        if [set, own].iter().any(|level| level.child("ContentProtection").is_some()) {
            return Err(unsupported("is protected by DRM"));
        }
        let mut bases = [&mpd, period, set, own].into_iter().filter_map(|it| it.child("BaseURL"));
        let base = bases.try_fold(url.clone(), |base, next| join(&base, next.text.trim()))?;
        Levels([own, set, period]).representation(base, seconds)
    };
    let (main, audio) = match (best(period, "video"), best(period, "audio")) {
        (Some(video), Some(audio)) if !(video.is_mp4() && audio.is_mp4()) => {
            return Err(unsupported("has separate audio, and is not fragmented MP4"));
        }
        (Some(video), audio) => (read(video)?, audio.map(read).transpose()?),
        (None, audio) => (read(audio.ok_or_else(nothing)?)?, None),
    };
    if audio.as_ref().is_some_and(|it| (it.offset - main.offset).abs() > OFFSET_DIFFERENCE_S_MAX) {
        return Err(unsupported("has different presentation time offsets for video and audio"));
    }
    Ok(Presentation { main, audio, offered: offered(period) })
}

/// Sets of one language and role differ only in their coding, and count once.
fn offered(period: &Element) -> OfferedTracks {
    let mut audio = Vec::new();
    let mut subtitles = Vec::new();
    for candidate @ Candidate { set, .. } in candidates(period) {
        let tracks = match candidate {
            _ if candidate.is_of("audio") => &mut audio,
            _ if candidate.is_text() => &mut subtitles,
            _ => continue,
        };
        let role = set.child("Role").and_then(|role| role.attribute("value"));
        let track = (set.attribute("lang"), role.filter(|role| *role != "main"));
        if !tracks.contains(&track) {
            tracks.push(track);
        }
    }
    OfferedTracks { audio: audio.len(), subtitles: subtitles.len() }
}

fn candidates(period: &Element) -> impl Iterator<Item = Candidate<'_>> {
    let all = period.all("AdaptationSet").enumerate().flat_map(|(position, set)| {
        set.all("Representation").map(move |own| Candidate { set, own, position })
    });
    all.take(REPRESENTATIONS_MAX)
}

/// The one with the most bits, of the clear ones in MP4 if there are such. Audio comes from the
/// main or the first set, because the others are other languages.
fn best<'a>(period: &'a Element, kind: &str) -> Option<Candidate<'a>> {
    let of_kind = candidates(period).filter(|it| it.is_of(kind));
    of_kind.max_by_key(|it @ Candidate { set, own, position }| {
        let is_clear = [set, own].iter().all(|level| level.child("ContentProtection").is_none());
        let is_main = set.all("Role").any(|role| role.attribute("value") == Some("main"));
        let order = std::cmp::Reverse(if kind == "audio" { *position } else { 0 });
        let bandwidth = own.attribute("bandwidth").and_then(|text| text.parse::<u64>().ok());
        (is_clear, it.is_mp4(), is_main, order, bandwidth)
    })
}

impl Candidate<'_> {
    fn media_type(&self) -> &str {
        [self.own, self.set].iter().find_map(|it| it.attribute("mimeType")).unwrap_or_default()
    }

    fn is_of(&self, kind: &str) -> bool {
        self.set.attribute("contentType").unwrap_or_else(|| self.media_type()).starts_with(kind)
    }

    /// TTML, and text in MP4, have the type `application`.
    fn is_text(&self) -> bool {
        self.is_of("text") || self.is_of("application")
    }

    fn is_mp4(&self) -> bool {
        self.media_type().ends_with("/mp4")
    }
}

/// The seconds of an `xs:duration`, such as `PT1H2M3.5S`.
pub(super) fn duration(text: &str) -> Option<f64> {
    const DAY_S: f64 = 86_400.0;
    let text = text.strip_prefix('P')?;
    let (date, time) = text.split_once('T').unwrap_or((text, ""));
    let sum = |mut rest: &str, units: [(char, f64); 3]| {
        let mut seconds = 0.0;
        for (letter, unit) in units {
            if let Some((count, after)) = rest.split_once(letter) {
                (seconds, rest) = (count.parse::<f64>().ok()?.mul_add(unit, seconds), after);
            }
        }
        (rest.is_empty() && seconds.is_finite()).then_some(seconds)
    };
    let days = sum(date, [('Y', 365.0 * DAY_S), ('M', 30.0 * DAY_S), ('D', DAY_S)])?;
    Some(days + sum(time, [('H', 3_600.0), ('M', 60.0), ('S', 1.0)])?)
}

fn unsupported(what: &str) -> Fault {
    Fault::new(FaultKind::Unsupported, format_args!("the DASH source {what}"))
}
