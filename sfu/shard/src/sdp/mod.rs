//! SDP parsing and munging: adds to str0m's descriptions what it cannot express itself.
//!
//! Text only: no state, no decisions. str0m does not parse its own output again, so the edits are
//! safe (names of received tracks, unused sections, Opus parameters).

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    iter,
};

pub use proto::media::Direction;
use proto::media::{Codec, MediaKind, Mid, Ssrc};

fn direction_of(line: &str) -> Option<Direction> {
    Direction::from_attribute(line.strip_prefix("a=")?)
}

/// One audio or video media section (`m=` line).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MediaLine {
    /// The media section's id.
    pub mid: Mid,
    /// Audio or video.
    pub kind: MediaKind,
    /// Direction, from the author's side.
    pub direction: Direction,
}

/// Lists the sections of audio and video, in order. Sections without a usable mid are left out.
#[must_use]
pub fn lines(sdp: &str) -> Vec<MediaLine> {
    sections(sdp).filter_map(line).collect()
}

fn line(section: &str) -> Option<MediaLine> {
    let kind = kind(section)?;
    let mid = Mid::new(attribute(section, "a=mid:")?)?;
    let direction = section.lines().find_map(direction_of).unwrap_or(Direction::SendRecv);
    let direction = if is_refused(section) { Direction::Inactive } else { direction };
    Some(MediaLine { mid, kind, direction })
}

/// Port 0 refuses a section (RFC 3264 section 6), whatever direction stands in it, unless it only
/// rides in a bundle.
fn is_refused(section: &str) -> bool {
    section.lines().next().and_then(|media| media.split(' ').nth(1)) == Some("0")
        && !section.lines().any(|line| line == "a=bundle-only")
}

fn kind(section: &str) -> Option<MediaKind> {
    if section.starts_with("m=audio") {
        Some(MediaKind::Audio)
    } else if section.starts_with("m=video") {
        Some(MediaKind::Video)
    } else {
        None
    }
}

fn attribute<'a>(section: &'a str, name: &str) -> Option<&'a str> {
    section.lines().find_map(|line| line.strip_prefix(name))
}

/// Splits a description into its session part and media sections.
fn split(sdp: &str) -> (&str, &str) {
    let at = if sdp.starts_with("m=") { Some(0) } else { sdp.find("\nm=").map(|at| at + 1) };
    sdp.split_at(at.unwrap_or(sdp.len()))
}

fn sections(sdp: &str) -> impl Iterator<Item = &str> {
    let mut rest = split(sdp).1;
    iter::from_fn(move || {
        if rest.is_empty() {
            return None;
        }
        let end = rest.find("\nm=").map_or(rest.len(), |at| at + 1);
        let (section, next) = rest.split_at(end);
        rest = next;
        Some(section)
    })
}

/// How large the parts of a description are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    /// The number of media sections.
    pub sections: usize,
    /// The session part counts as a section here.
    pub largest_section_bytes: usize,
    /// The number of different candidates. Some clients repeat theirs in each section.
    pub candidates: usize,
}

/// Measures a description without parsing it.
#[must_use]
pub fn size(sdp: &str) -> Size {
    let candidates: BTreeSet<&str> =
        sdp.lines().filter(|line| line.starts_with("a=candidate:")).collect();
    Size {
        sections: sections(sdp).count(),
        largest_section_bytes: sections(sdp).map(str::len).fold(split(sdp).0.len(), usize::max),
        candidates: candidates.len(),
    }
}

/// A source that a description names (RFC 5576 section 4).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SsrcLine {
    /// The media section's id.
    pub mid: Mid,
    pub ssrc: Ssrc,
    /// It is the repair stream of another SSRC (`FID`, RFC 5576 section 4.2).
    pub is_repair: bool,
}

/// Sources of one description that are read at most.
const SOURCES_MAX: usize = 1024;

/// Lists the sources of all sections of audio and video.
#[must_use]
pub fn sources(sdp: &str) -> Vec<SsrcLine> {
    let mut sources: Vec<SsrcLine> = Vec::new();
    for section in sections(sdp) {
        let Some(MediaLine { mid, .. }) = line(section) else { continue };
        let mut add = |number: &str, is_repair| {
            let Ok(ssrc) = number.parse().map(Ssrc) else { return };
            if let Some(source) = sources.iter_mut().find(|source| source.ssrc == ssrc) {
                source.is_repair |= is_repair;
            } else if sources.len() < SOURCES_MAX {
                sources.push(SsrcLine { mid, ssrc, is_repair });
            }
        };
        for line in section.lines() {
            if let Some(rest) = line.strip_prefix("a=ssrc:") {
                add(rest.split(' ').next().unwrap_or_default(), false);
            } else if let Some(repair) = line.strip_prefix("a=ssrc-group:FID ") {
                add(repair.split(' ').nth(1).unwrap_or_default(), true);
            }
        }
    }
    sources
}

/// The video payload types of each section, with those of the section's codec in `wished` first.
/// Browsers send with the one that the answer lists first.
#[must_use]
pub fn preferred<'a>(sdp: &'a str, wished: &[(Mid, Codec)]) -> BTreeMap<Mid, Vec<&'a str>> {
    let wished: BTreeMap<Mid, Codec> = wished.iter().copied().collect();
    let mut preferred = BTreeMap::new();
    for section in sections(sdp) {
        let Some(MediaLine { mid, kind: MediaKind::Video, .. }) = line(section) else { continue };
        let media = section.lines().next().unwrap_or_default();
        let mut types: Vec<&str> = media.split(' ').skip(3).collect();
        if let Some(codec) = wished.get(&mid) {
            let maps =
                section.lines().filter_map(|line| line.strip_prefix("a=rtpmap:")?.split_once(' '));
            let of_codec: BTreeSet<&str> = maps
                .filter(|(_, name)| {
                    name.split('/').next().and_then(Codec::from_mime) == Some(*codec)
                })
                .map(|(pt, _)| pt)
                .collect();
            types.sort_by_key(|pt| !of_codec.contains(pt));
        }
        preferred.insert(mid, types);
    }
    preferred
}

/// FlexFEC as browsers implement it (draft-ietf-payload-flexible-fec-scheme-03), and its one
/// parameter: the repair window in microseconds.
const FLEXFEC: &str = "flexfec-03/90000";
const FLEXFEC_WINDOW: &str = "repair-window=10000000";

/// The payload type of FEC in each section whose author takes it.
#[must_use]
pub fn fec_types(sdp: &str) -> BTreeMap<Mid, u8> {
    let of = |section: &str| {
        let line = line(section).filter(|line| line.kind == MediaKind::Video)?;
        Some((line.mid, payload_type(section, FLEXFEC)?.parse().ok()?))
    };
    sections(sdp).filter_map(of).collect()
}

/// Payload types for which the author supports generic NACK (RFC 4585 section 4.2).
#[must_use]
pub fn nack_types(sdp: &str) -> BTreeSet<u8> {
    let mut types = BTreeSet::new();
    for section in sections(sdp) {
        let feedback = section.lines().filter_map(|line| line.strip_prefix("a=rtcp-fb:"));
        let said: BTreeSet<&str> = feedback.filter_map(|rest| rest.strip_suffix(" nack")).collect();
        let listed = section.lines().next().unwrap_or_default().split(' ').skip(3);
        let resent = listed.filter(|pt| said.contains(pt) || said.contains("*"));
        types.extend(resent.filter_map(|pt| pt.parse::<u8>().ok()));
    }
    types
}

/// The FEC SSRC for a media SSRC. It is derived, so it need not be stored.
#[must_use]
pub const fn fec_ssrc(ssrc: Ssrc) -> Ssrc {
    Ssrc(!ssrc.0)
}

/// Edits to one media section.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Edit<'a> {
    /// What the author sends here.
    pub outbound: Outbound,
    /// Parameters appended to Opus, such as `;usedtx=1`.
    pub opus: String,
    /// Enables NACK for audio; by default browsers use it only for video.
    pub audio_nack: bool,
    /// The remote side is to send audio without RED (RFC 2198): the payload type listed first is
    /// used.
    pub plain_first: bool,
    /// Payload types that are listed first, in this order, as far as the section has them.
    pub first: Vec<&'a str>,
    /// FEC payload type for the video sent here.
    pub fec: Option<u8>,
}

/// What the author sends in a section, as far as it must be written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Outbound {
    /// As it stands.
    #[default]
    Keep,
    /// A track of these names: stream and track.
    Named(String, String),
    /// Nothing: the section is inactive, or only receives.
    Nothing,
    /// No track, but the direction stays.
    Idle,
}

/// Writes edits into a description; `edit` is asked for each section of audio or video.
#[must_use]
pub fn rewrite<'a>(sdp: &str, mut edit: impl FnMut(&MediaLine) -> Edit<'a>) -> String {
    let mut out = String::with_capacity(sdp.len() + 512);
    for line in split(sdp).0.lines() {
        if line.starts_with("a=msid-semantic:") {
            push(&mut out, "a=msid-semantic: WMS *");
        } else {
            push(&mut out, line);
        }
    }
    for section in sections(sdp) {
        match line(section) {
            Some(line) => rewrite_section(&mut out, section, &edit(&line)),
            None => section.lines().for_each(|line| push(&mut out, line)),
        }
    }
    out
}

fn push(out: &mut String, line: &str) {
    out.push_str(line);
    out.push_str("\r\n");
}

fn rewrite_section(out: &mut String, section: &str, edit: &Edit<'_>) {
    let opus = payload_type(section, "opus/");
    let plain: Vec<&str> = opus.filter(|_| edit.plain_first).into_iter().collect();
    let first = if plain.is_empty() { &edit.first } else { &plain };
    let mut fmtp_seen = opus.is_none() || edit.opus.is_empty();
    let source = edit.fec.and_then(|_| sent_source(section));
    for line in section.lines() {
        if let Some(line) = line.strip_prefix("m=") {
            out.push_str(&listed_first(line, first));
            let _ = edit.fec.map(|pt| write!(out, " {pt}"));
            out.push_str("\r\n");
            continue;
        }
        let fmtp = opus.filter(|pt| is_fmtp(line, pt));
        if fmtp.is_some() && !edit.opus.is_empty() {
            fmtp_seen = true;
            let _ = write!(out, "{line}{}\r\n", edit.opus);
            continue;
        }
        let covering = source.and_then(|source| fec_ssrc_line(line, source));
        for line in iter::once(line).chain(covering.as_deref()) {
            match &edit.outbound {
                Outbound::Keep => push(out, line),
                Outbound::Named(stream, track) => name_line(out, line, stream, track),
                Outbound::Idle if direction_of(line).is_some() => push(out, line),
                Outbound::Nothing | Outbound::Idle => silence_line(out, line),
            }
        }
    }
    if let Some(pt) = edit.fec {
        let _ = write!(out, "a=rtpmap:{pt} {FLEXFEC}\r\na=fmtp:{pt} {FLEXFEC_WINDOW}\r\n");
    }
    if let Some(pt) = opus.filter(|_| edit.audio_nack) {
        let _ = write!(out, "a=rtcp-fb:{pt} nack\r\n");
    }
    if let (false, Some(pt)) = (fmtp_seen, opus) {
        let _ = write!(out, "a=fmtp:{pt} {}\r\n", edit.opus.trim_start_matches(';'));
    }
}

/// The media SSRC of a section with RTX (RFC 5576 section 4.2).
fn sent_source(section: &str) -> Option<Ssrc> {
    attribute(section, "a=ssrc-group:FID ")?.split(' ').next()?.parse().ok().map(Ssrc)
}

/// The FEC attribute that accompanies a line about a media SSRC (RFC 5956 section 4.3).
fn fec_ssrc_line(line: &str, source: Ssrc) -> Option<String> {
    let fec = fec_ssrc(source).0;
    if line.starts_with("a=ssrc-group:FID ") {
        return Some(format!("a=ssrc-group:FEC-FR {} {fec}", source.0));
    }
    let (ssrc, rest) = line.strip_prefix("a=ssrc:")?.split_once(' ')?;
    (ssrc.parse() == Ok(source.0)).then(|| format!("a=ssrc:{fec} {rest}"))
}

fn is_fmtp(line: &str, pt: &str) -> bool {
    line.strip_prefix("a=fmtp:").and_then(|rest| rest.split_once(' ')).is_some_and(|(n, _)| n == pt)
}

/// The first payload type whose name begins so.
fn payload_type<'a>(section: &'a str, codec: &str) -> Option<&'a str> {
    let is = |name: &str| name.get(..codec.len()).is_some_and(|n| n.eq_ignore_ascii_case(codec));
    let mut types =
        section.lines().filter_map(|line| line.strip_prefix("a=rtpmap:")?.split_once(' '));
    types.find(|(_, name)| is(name)).map(|(pt, _)| pt)
}

/// A media line, given without its `m=`, with those payload types that it has of `first` at the
/// head of its list.
fn listed_first(line: &str, first: &[&str]) -> String {
    let words: Vec<&str> = line.split(' ').collect();
    let (head, types) = words.split_at_checked(3).unwrap_or((&words, &[]));
    let led = first.iter().filter(|pt| types.contains(pt));
    let rest = types.iter().filter(|pt| !first.contains(pt));
    let all = head.iter().chain(led).chain(rest);
    format!("m={}", all.copied().collect::<Vec<_>>().join(" "))
}

fn name_line(out: &mut String, line: &str, stream: &str, track: &str) {
    if line.starts_with("a=msid:") {
        let _ = write!(out, "a=msid:{stream} {track}\r\n");
        return;
    }
    match line.split_once(" msid:") {
        Some((head, _)) if head.starts_with("a=ssrc:") => {
            let _ = write!(out, "{head} msid:{stream} {track}\r\n");
        }
        Some(_) | None => push(out, line),
    }
}

fn silence_line(out: &mut String, line: &str) {
    match line {
        "a=sendonly" => push(out, "a=inactive"),
        "a=sendrecv" => push(out, "a=recvonly"),
        _ if ["a=msid:", "a=ssrc:", "a=ssrc-group:"].iter().any(|name| line.starts_with(name)) => {}
        _ => push(out, line),
    }
}

/// ICE credentials as written in a description.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Credentials {
    /// User name fragment.
    pub ufrag: String,
    pub password: String,
}

/// Replaces the author's ICE credentials, also in its candidates.
#[must_use]
pub fn replace_credentials(sdp: &str, old: &Credentials, new: &Credentials) -> String {
    let mut out = String::with_capacity(sdp.len() + 64);
    for line in sdp.lines() {
        if line.starts_with("a=ice-ufrag:") {
            let _ = write!(out, "a=ice-ufrag:{}\r\n", new.ufrag);
        } else if line.starts_with("a=ice-pwd:") {
            let _ = write!(out, "a=ice-pwd:{}\r\n", new.password);
        } else if line.starts_with("a=candidate:") {
            let (old, new) = (format!(" ufrag {}", old.ufrag), format!(" ufrag {}", new.ufrag));
            push(&mut out, &line.replace(&old, &new));
        } else {
            push(&mut out, line);
        }
    }
    out
}

/// A description without its SCTP INIT chunk (draft-hancke-tsvwg-snap).
pub(crate) fn without_sctp_init(sdp: &str) -> String {
    sdp.split_inclusive('\n').filter(|line| !line.starts_with("a=sctp-init:")).collect()
}

/// Whether pion wrote a description: libwebrtc puts a space before `WMS`, and Firefox names itself
/// as the origin.
pub(crate) fn is_from_pion(sdp: &str) -> bool {
    ["o=- ", "a=msid-semantic:WMS"].iter().all(|name| attribute(split(sdp).0, name).is_some())
}

/// Whether a name may stand in `a=msid` (RFC 8830: 1 to 64 token characters).
#[must_use]
pub fn is_msid_name(name: &str) -> bool {
    let token = |byte: u8| matches!(byte, 0x21 | 0x23..=0x27 | 0x2a | 0x2b | 0x2d | 0x2e | 0x30..=0x39 | 0x41..=0x5a | 0x5e..=0x7e);
    (1..=64).contains(&name.len()) && name.bytes().all(token)
}

/// The order of simulcast rids, smallest encoding first: `q h f`, `l m h`, or else by name.
pub fn sort_rids(rids: &mut [String]) {
    for order in [["q", "h", "f"], ["l", "m", "h"]] {
        let place = |rid: &String| order.iter().position(|name| name == rid);
        if rids.iter().all(|rid| place(rid).is_some()) {
            rids.sort_by_key(place);
            return;
        }
    }
    rids.sort();
}

#[cfg(test)]
mod tests;
