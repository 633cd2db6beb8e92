//! Uplink of a client: the mapping from mid, rid and SSRC to track and encoding. Hot path:
//! [`Uplink::target`].

use std::collections::{BTreeMap, BTreeSet};

use proto::{
    id::TrackKey,
    media::{Codec, Mid, Quality, Ssrc},
};
use sfu_rtp::{
    inbound::{EncodingId, NackSupport, Payload, PayloadTypes, Role, SsrcResolver, SsrcRoute},
    packet::{ExtensionIds, Extensions, Templates},
};
use str0m::{Rtc, media::Rids};

use super::{extension, simulcast_ssrcs::SimulcastSsrcs};
use crate::sdp;

/// Encodings that one section can have in our numbering.
const ENCODINGS_EACH: usize = 4;

/// A track that a client publishes on a section.
#[derive(Clone, Debug)]
pub(crate) struct Binding {
    pub(crate) mid: Mid,
    pub(crate) track: TrackKey,
    /// Announced encodings, smallest first; may be empty.
    pub(crate) announced: Vec<Quality>,
    pub(crate) disable_dtx: bool,
    pub(crate) disable_red: bool,
    pub(crate) stereo: bool,
}

/// A section the client sends on.
#[derive(Debug)]
struct Section {
    /// Its place among the sections of the description; it does not change.
    index: usize,
    name: Mid,
    kind: proto::media::MediaKind,
    /// Rids in order of size; empty without simulcast.
    rids: Vec<String>,
}

/// Why a packet cannot be routed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RouteError {
    /// Its section carries no published track.
    Unbound,
    /// Its rid or codec is not known.
    Unknown,
}

/// Everything a client sends on one connection.
#[derive(Debug)]
pub(super) struct Uplink {
    sections: Vec<Section>,
    pub(super) bindings: Vec<Binding>,
    /// Sources that the client's description names.
    sources: Vec<sdp::SsrcLine>,
    /// The track and quality of each encoding, by its id.
    targets: Vec<Result<(TrackKey, Quality), RouteError>>,
    started: Vec<(TrackKey, Quality)>,
    codecs: [Option<Codec>; 128],
    /// FEC payload type of each video section in which the client sends FEC.
    fec_type: BTreeMap<Mid, u8>,
    /// What the layers of streams of AV1 are.
    pub(super) templates: BTreeMap<EncodingId, Templates>,
}

impl Default for Uplink {
    fn default() -> Self {
        Self {
            sections: Vec::new(),
            bindings: Vec::new(),
            sources: Vec::new(),
            targets: Vec::new(),
            started: Vec::new(),
            codecs: [None; 128],
            fec_type: BTreeMap::new(),
            templates: BTreeMap::new(),
        }
    }
}

impl Uplink {
    /// Learns what a negotiation has settled; `lines` are of the shard's own description, `offer`
    /// is the client's. Returns what the connection's engine has to know of it.
    pub(super) fn renew(
        &mut self,
        rtc: &Rtc,
        lines: &[sdp::MediaLine],
        offer: &str,
    ) -> (PayloadTypes, ExtensionIds) {
        self.sections.clear();
        self.sources = sdp::sources(offer);
        let mut ids = ExtensionIds::default();
        for (index, line) in lines.iter().enumerate() {
            let mid = str0m::media::Mid::from(line.mid.as_str());
            let Some(media) = rtc.media(mid).filter(|_| line.direction.receives()) else {
                continue;
            };
            let mut rids: Vec<String> = match media.rids_rx() {
                Rids::Specific(rids) => rids.iter().map(ToString::to_string).collect(),
                Rids::None | Rids::Any => Vec::new(),
            };
            sdp::sort_rids(&mut rids);
            // One map serves all sections that are bundled (RFC 8843 section 9): each adds what it
            // has.
            ids = extension::joined(ids, extension::negotiated(media.remote_extmap()));
            self.sections.push(Section { index, name: line.mid, kind: line.kind, rids });
        }
        self.retarget();
        self.fec_type = sdp::fec_types(offer);
        self.fec_type.retain(|mid, _| self.sections.iter().any(|section| section.name == *mid));
        (self.payload_types(rtc, &sdp::nack_types(offer)), ids)
    }

    /// FEC payload type of a video section, if the client sends FEC.
    pub(super) fn fec_type(&self, mid: Mid) -> Option<u8> {
        self.fec_type.get(&mid).copied()
    }

    /// The payload type table; `resent` are the types with signalled NACK support.
    fn payload_types(&mut self, rtc: &Rtc, resent: &BTreeSet<u8>) -> PayloadTypes {
        let mut types = PayloadTypes::default();
        self.codecs = [None; 128];
        for params in rtc.codec_config().params() {
            let Some(codec) = codec_of(params.spec().codec) else { continue };
            let pt = *params.pt();
            if let Some(place) = self.codecs.get_mut(usize::from(pt)) {
                *place = Some(codec);
            }
            let (kind, clock_hz) = (codec.kind(), codec.clock_hz());
            let nack_support = if resent.contains(&pt) {
                NackSupport::Signalled
            } else {
                NackSupport::Unsignalled
            };
            types.set(pt, Payload::Media { kind, clock_hz, nack_support });
            if let Some(repair) = params.resend() {
                types.set(*repair, Payload::Rtx { original: pt });
            }
            if let Some(red) = params.red() {
                types.set(*red, Payload::Red { primary: pt });
                if let Some(place) = self.codecs.get_mut(usize::from(*red)) {
                    *place = Some(codec);
                }
            }
        }
        for pt in self.fec_type.values() {
            types.set(*pt, Payload::Fec);
            if let Some(place) = self.codecs.get_mut(usize::from(*pt)) {
                *place = None;
            }
        }
        types
    }

    /// Binds a track to a section, which may not exist yet.
    pub(super) fn bind(&mut self, binding: Binding) {
        self.bindings.retain(|other| other.mid != binding.mid && other.track != binding.track);
        self.bindings.push(binding);
        self.retarget();
    }

    /// Unbinds a track.
    pub(super) fn unbind(&mut self, track: TrackKey) {
        self.bindings.retain(|binding| binding.track != track);
        self.started.retain(|(other, _)| *other != track);
        self.retarget();
    }

    /// Recomputes the track and quality of each encoding.
    fn retarget(&mut self) {
        let len = self.sections.iter().map(|section| section.index + 1).max().unwrap_or(0);
        self.targets = vec![Err(RouteError::Unbound); len * ENCODINGS_EACH];
        for section in &self.sections {
            let Some(binding) = self.bindings.iter().find(|b| b.mid == section.name) else {
                continue;
            };
            for place in 0..section.rids.len().clamp(1, ENCODINGS_EACH) {
                let announced = binding.announced.get(place).copied();
                let quality = announced.or_else(|| Quality::ALL.get(place).copied());
                let target = quality.map(|q| (binding.track, q)).ok_or(RouteError::Unknown);
                if let Some(known) = self.targets.get_mut(section.index * ENCODINGS_EACH + place) {
                    *known = target;
                }
            }
        }
    }

    /// The track and quality of an encoding.
    pub(super) fn target(&self, encoding: EncodingId) -> Result<(TrackKey, Quality), RouteError> {
        self.targets.get(usize::from(encoding.0)).copied().unwrap_or(Err(RouteError::Unknown))
    }

    /// Whether the client sends on an encoding's section.
    pub(super) fn is_sent(&self, encoding: EncodingId) -> bool {
        let index = usize::from(encoding.0) / ENCODINGS_EACH;
        self.sections.iter().any(|section| section.index == index)
    }

    /// The encoding of a track and quality, if the client has a section for it.
    pub(super) fn encoding(&self, track: TrackKey, quality: Quality) -> Option<EncodingId> {
        let index = self.targets.iter().position(|target| *target == Ok((track, quality)))?;
        u16::try_from(index).ok().map(EncodingId)
    }

    /// Whether this is the first packet of an encoding.
    pub(super) fn starts(&mut self, track: TrackKey, quality: Quality) -> bool {
        let fresh = !self.started.contains(&(track, quality));
        if fresh {
            self.started.push((track, quality));
        }
        fresh
    }

    pub(super) fn codec(&self, pt: u8) -> Option<Codec> {
        self.codecs.get(usize::from(pt)).copied().flatten()
    }

    fn section(&self, mid: Mid) -> Option<&Section> {
        self.sections.iter().find(|section| section.name == mid)
    }

    /// The section of a source: by the names in the packet, else by the client's description, else
    /// there is only one it can be.
    fn find(
        &self,
        ssrc: Ssrc,
        payload_type: u8,
        extensions: &Extensions<'_>,
    ) -> Option<(&Section, usize, Role)> {
        let declared = self.sources.iter().find(|source| source.ssrc == ssrc);
        let mid = extensions.mid.and_then(Mid::new).or_else(|| declared.map(|source| source.mid));
        let section = match mid {
            Some(mid) => self.section(mid)?,
            None => {
                let kind = self.codec(payload_type).map(Codec::kind);
                let mut fitting = self.sections.iter().filter(|s| Some(s.kind) == kind);
                fitting.next().filter(|_| fitting.next().is_none())?
            }
        };
        let rid = extensions.rid.or(extensions.repaired_rid);
        let place = match rid {
            Some(rid) => section.rids.iter().position(|other| other == rid)?,
            // Browsers name an encoding only until its first report: which of several it is, is
            // known from before.
            None if section.rids.len() > 1 => return None,
            None => 0,
        };
        let is_repair = extensions.repaired_rid.is_some()
            || declared.is_some_and(|source| source.is_repair)
            || self.codec(payload_type).is_none();
        Some((section, place, if is_repair { Role::Repair } else { Role::Media }))
    }
}

/// Resolves SSRCs for the RTP engine while it handles packets.
pub(super) struct UplinkResolver<'a>(pub(super) &'a Uplink, pub(super) &'a mut SimulcastSsrcs);

impl SsrcResolver for UplinkResolver<'_> {
    fn resolve(
        &mut self,
        ssrc: Ssrc,
        payload_type: u8,
        extensions: &Extensions<'_>,
    ) -> Option<SsrcRoute> {
        let has_rid = extensions.rid.or(extensions.repaired_rid).is_some();
        if let Some(route) = self.1.get(ssrc).filter(|_| !has_rid) {
            return Some(route);
        }
        let (section, place, role) = self.0.find(ssrc, payload_type, extensions)?;
        let index = section.index * ENCODINGS_EACH + place.min(ENCODINGS_EACH - 1);
        let route = SsrcRoute { encoding: EncodingId(u16::try_from(index).ok()?), role };
        if has_rid {
            self.1.insert(ssrc, route);
        }
        Some(route)
    }
}

/// A codec of str0m in our terms.
pub(super) fn codec_of(codec: str0m::format::Codec) -> Option<Codec> {
    match codec {
        str0m::format::Codec::Opus => Some(Codec::Opus),
        str0m::format::Codec::Vp8 => Some(Codec::Vp8),
        str0m::format::Codec::Vp9 => Some(Codec::Vp9),
        str0m::format::Codec::H264 => Some(Codec::H264),
        str0m::format::Codec::Av1 => Some(Codec::Av1),
        str0m::format::Codec::H265 => Some(Codec::H265),
        _ => None,
    }
}
