//! Minimal parsing of SDP and ICE candidates. Pure; the media threads parse SDP in full.

use std::{borrow::Cow, collections::BTreeSet};

use proto::media::{Codec, MediaKind, Mid};
use serde::Deserialize;
use serde_json::json;

#[cfg(test)]
mod tests;

/// Most media sections of a description that are looked at.
pub const SECTIONS_MAX: usize = 512;
/// Largest candidate message in bytes.
pub const CANDIDATE_BYTES_MAX: usize = 4096;

/// A section of an offer that the client sends on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SendingSection {
    /// The section's mid.
    pub mid: Mid,
    /// What it carries.
    pub kind: MediaKind,
    /// The client's id of the track, if the section names it.
    pub cid: Option<String>,
}

/// Reads the sections of `sdp` that the client sends audio or video on, in order.
///
/// Sections without a usable mid, rejected ones and data channels are left out.
#[must_use]
pub fn sending(sdp: &str) -> Vec<SendingSection> {
    let mut sections = Vec::new();
    let mut section: Option<Section<'_>> = None;
    for line in sdp.lines() {
        let line = line.trim_end();
        if let Some(media) = line.strip_prefix("m=") {
            sections.extend(section.take().and_then(Section::sending));
            if sections.len() >= SECTIONS_MAX {
                return sections;
            }
            section = Some(Section::new(media));
        } else if let Some(section) = &mut section {
            section.on_line(line);
        }
    }
    sections.extend(section.and_then(Section::sending));
    sections
}

/// Whether each section of `sdp` for audio or video names one of `codecs`.
#[must_use]
pub fn has_codecs(sdp: &str, codecs: &[Codec]) -> bool {
    let media = sections(sdp).filter(|section| kind_of(section).is_some());
    media.take(SECTIONS_MAX).all(|section| {
        payload_types(section).any(|(_, codec)| codec.is_some_and(|codec| codecs.contains(&codec)))
    })
}

/// Takes codecs out of the sections that the client sends on, so that it is not answered with them.
/// What it receives may come by them. A section that has no others is left as it is.
#[must_use]
pub fn without_codecs(sdp: String, codecs: &[Codec]) -> String {
    if codecs.is_empty() {
        return sdp;
    }
    let head = sdp.split_at(sdp.find("\nm=").map_or(sdp.len(), |at| at + 1)).0;
    let mut out = String::with_capacity(sdp.len());
    out.push_str(head);
    for section in sections(&sdp) {
        let sends =
            !section.lines().any(|line| matches!(line.trim_end(), "a=recvonly" | "a=inactive"));
        let gone = if sends { types_of(section, codecs) } else { BTreeSet::new() };
        section.split_inclusive('\n').for_each(|line| out.push_str(&without_types(line, &gone)));
    }
    out
}

/// Adds an audio codec of 8 kHz to the section `mid`, as its last.
#[must_use]
pub fn with_telephone_codec(sdp: &str, mid: Mid, codec: &str, payload_type: u8) -> String {
    let mid_line = format!("a=mid:{mid}");
    let own = sections(sdp).find(|section| section.lines().any(|line| line == mid_line));
    let Some(section) = own.filter(|section| kind_of(section) == Some(MediaKind::Audio)) else {
        return sdp.to_owned();
    };
    let (media, rest) = section.split_once('\n').unwrap_or((section, ""));
    let (media, rest) = (media.trim_end(), rest.trim_end());
    let extended =
        format!("{media} {payload_type}\r\n{rest}\r\na=rtpmap:{payload_type} {codec}/8000\r\n");
    sdp.replacen(section, &extended, 1)
}

/// The payload types of codecs with their RTX types, unless the section has no others.
fn types_of<'a>(section: &'a str, codecs: &[Codec]) -> BTreeSet<&'a str> {
    let named = payload_types(section);
    let (gone, left): (Vec<_>, Vec<_>) =
        named.partition(|(_, codec)| codec.is_some_and(|codec| codecs.contains(&codec)));
    if !left.iter().any(|(_, codec)| codec.is_some()) {
        return BTreeSet::new();
    }
    let mut gone: BTreeSet<&str> = gone.into_iter().map(|(pt, _)| pt).collect();
    let repairs = section.lines().filter_map(|line| {
        let (pt, parameters) = line.trim_end().strip_prefix("a=fmtp:")?.split_once(' ')?;
        Some((pt, parameters.strip_prefix("apt=")?))
    });
    let repairs: Vec<&str> =
        repairs.filter(|(_, of)| gone.contains(of)).map(|(pt, _)| pt).collect();
    gone.extend(repairs);
    gone
}

/// A line without payload types; empty when it was about one of them.
fn without_types<'a>(line: &'a str, gone: &BTreeSet<&str>) -> Cow<'a, str> {
    if gone.is_empty() {
        return line.into();
    }
    if line.starts_with("m=") {
        let words = line.trim_end().split(' ').enumerate();
        let kept = words.filter(|(at, word)| *at < 3 || !gone.contains(word)).map(|(_, word)| word);
        return (kept.collect::<Vec<_>>().join(" ") + "\r\n").into();
    }
    let payload_attribute =
        ["a=rtpmap:", "a=fmtp:", "a=rtcp-fb:"].iter().find_map(|name| line.strip_prefix(name));
    let pt = payload_attribute.and_then(|rest| rest.split_ascii_whitespace().next());
    if pt.is_some_and(|pt| gone.contains(pt)) { "".into() } else { line.into() }
}

/// The media sections of a description, as they stand.
fn sections(sdp: &str) -> impl Iterator<Item = &str> {
    let mut rest = sdp.find("\nm=").and_then(|at| sdp.get(at + 1..)).unwrap_or_default();
    std::iter::from_fn(move || {
        let end = rest.find("\nm=").map_or(rest.len(), |at| at + 1);
        let (section, next) = rest.split_at_checked(end).filter(|_| end > 0)?;
        rest = next;
        Some(section)
    })
}

fn kind_of(section: &str) -> Option<MediaKind> {
    match section.split(' ').next() {
        Some("m=audio") => Some(MediaKind::Audio),
        Some("m=video") => Some(MediaKind::Video),
        _ => None,
    }
}

/// The payload types of a section with their codecs, as far as those are known here.
fn payload_types(section: &str) -> impl Iterator<Item = (&str, Option<Codec>)> {
    let maps = section.lines().filter_map(|line| line.strip_prefix("a=rtpmap:")?.split_once(' '));
    maps.map(|(pt, name)| (pt, name.split('/').next().and_then(Codec::from_mime)))
}

/// A media section while it is read.
struct Section<'a> {
    kind: Option<MediaKind>,
    port_zero: bool,
    bundle_only: bool,
    sends: bool,
    mid: Option<Mid>,
    cid: Option<&'a str>,
}

impl<'a> Section<'a> {
    fn new(media: &str) -> Self {
        let mut words = media.split_ascii_whitespace();
        let kind = match words.next() {
            Some("audio") => Some(MediaKind::Audio),
            Some("video") => Some(MediaKind::Video),
            _ => None,
        };
        let port_zero = words.next() == Some("0");
        Self { kind, port_zero, bundle_only: false, sends: true, mid: None, cid: None }
    }

    fn on_line(&mut self, line: &'a str) {
        match line {
            "a=sendrecv" | "a=sendonly" => self.sends = true,
            "a=recvonly" | "a=inactive" => self.sends = false,
            "a=bundle-only" => self.bundle_only = true,
            _ => {
                if let Some(mid) = line.strip_prefix("a=mid:") {
                    self.mid = Mid::new(mid.trim());
                } else if let Some(msid) = line.strip_prefix("a=msid:") {
                    self.cid = msid.split_ascii_whitespace().nth(1);
                } else if let Some((_, msid)) =
                    line.strip_prefix("a=ssrc:").and_then(|ssrc| ssrc.split_once(" msid:"))
                {
                    self.cid = self.cid.or_else(|| msid.split_ascii_whitespace().nth(1));
                }
            }
        }
    }

    /// Port 0 rejects a section, unless it only says that it rides in a bundle.
    fn sending(self) -> Option<SendingSection> {
        let live = self.sends && (!self.port_zero || self.bundle_only);
        let (kind, mid) = (self.kind.filter(|_| live)?, self.mid?);
        Some(SendingSection { mid, kind, cid: self.cid.map(str::to_owned) })
    }
}

/// An ICE candidate as browsers write it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Candidate {
    /// In `candidate:` form (RFC 8839 section 5.1); empty at the end of candidates.
    #[serde(default)]
    pub candidate: String,
    /// The section it belongs to, by name.
    #[serde(default)]
    pub sdp_mid: Option<String>,
    /// The section it belongs to, by number.
    #[serde(default, rename = "sdpMLineIndex")]
    pub sdp_mline_index: Option<u32>,
}

/// A candidate that could not be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the ICE candidate could not be read")]
pub struct CandidateError;

/// Reads a candidate from its JSON form.
///
/// # Errors
/// [`CandidateError`] when it is not such JSON, or larger than [`CANDIDATE_BYTES_MAX`].
pub fn parse_candidate(json: &str) -> Result<Candidate, CandidateError> {
    if json.len() > CANDIDATE_BYTES_MAX {
        return Err(CandidateError);
    }
    serde_json::from_str(json).map_err(|_| CandidateError)
}

/// The candidates of a description that we made, in their JSON form, each once. They stand in its
/// first section that is in use.
#[must_use]
pub fn candidates(sdp: &str) -> Vec<String> {
    let with_candidates = |section: &&str| section.contains("\na=candidate:");
    let found = sections(sdp).zip(0..).find(|(section, _)| with_candidates(section));
    let Some((section, line)) = found else { return Vec::new() };
    let values = |name| section.lines().filter_map(move |line| line.trim_end().strip_prefix(name));
    let mid = values("a=mid:").next().unwrap_or_default();
    let candidates: BTreeSet<&str> = values("a=candidate:").collect();
    let json = |candidate: &str| candidate_json(&format!("candidate:{candidate}"), mid, line);
    candidates.into_iter().map(json).collect()
}

/// Writes a candidate in its JSON form, with all three fields: one client fails without any of
/// them.
#[must_use]
pub fn candidate_json(candidate: &str, mid: &str, line: u32) -> String {
    json!({ "candidate": candidate, "sdpMid": mid, "sdpMLineIndex": line }).to_string()
}
