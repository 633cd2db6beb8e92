//! Downlink of a client: media sections, their tracks, and packet writing. Hot path:
//! [`Downlink::write`].

use std::{hint::black_box, sync::Arc};

use proto::{
    id::TrackKey,
    media::{Codec, MediaKind, Mid, Ssrc},
    time::Instant,
};
use sfu_core::{
    input::{FrameInfo, Vp9},
    output::{Forward, Rewrite},
};
use sfu_rtp::{
    outbound::{
        Datagrams, FecConfig, ForwardedExtensions, OutboundPacket, Patch, SendError, SendSpec,
        SharedContent, StreamId,
    },
    session::RtpSession,
};
use str0m::Rtc;

use super::{burst::BurstPacket, extension, stream_continuity::StreamContinuity, uplink::codec_of};
use crate::{api::TrackNames, metrics::DropReason, sdp};

/// Sections of one kind that a shard's own offers have at most. Sections never change their kind,
/// so each kind needs enough for all of a client's tracks.
const SECTIONS_OF_KIND_MAX: usize = proto::media::SUBSCRIPTIONS_MAX;

/// Used sections of one kind that may stay empty for a client that avoids them. Beyond that they
/// are used again, because a description that is too large would end the session.
const AVOIDED_SECTIONS_MAX: usize = 32;

/// 20 ms of silence in Opus.
const OPUS_SILENCE: [u8; 3] = [0xf8, 0xff, 0xfe];

/// The length of a table that is indexed by `codec as usize`.
const CODECS: usize = Codec::ALL.len();

/// The track in a section, and its names.
#[derive(Clone, Debug)]
pub(crate) struct SectionTrack {
    pub(crate) track: TrackKey,
    pub(crate) msid: TrackNames,
    pub(crate) stereo: bool,
    /// Its frames are encrypted end to end, so it takes no RED.
    pub(crate) is_encrypted: bool,
}

/// A section the client receives on.
#[derive(Debug)]
pub(super) struct Section {
    pub(super) mid: str0m::media::Mid,
    pub(super) name: Mid,
    pub(super) kind: MediaKind,
    /// FEC payload type, if negotiated.
    pub(super) fec: Option<u8>,
    pub(super) occupant: Option<SectionTrack>,
    /// The track that the last description named here.
    pub(super) signalled: Option<TrackKey>,
    /// Any description has named a track here.
    is_used: bool,
    /// The client has taken the description that named it.
    live: bool,
    /// The client has closed it; the entry stays, because packets refer to sections by index.
    closed: bool,
    wire: Option<SendParams>,
}

/// Send parameters of a section.
#[derive(Debug)]
struct SendParams {
    ssrc: Ssrc,
    payload_types: [Option<Types>; CODECS],
    timeline: StreamContinuity,
}

/// Payload types of one codec.
#[derive(Clone, Copy, Debug)]
struct Types {
    media: u8,
    repair: Option<u8>,
    red: Option<u8>,
}

/// Everything a client receives on one connection.
#[derive(Debug, Default)]
pub(super) struct Downlink {
    pub(super) sections: Vec<Section>,
    /// Free sections are offered as active: pion stops the receiver of an inactive one for good.
    pub(super) keeps_active: bool,
    /// The client reads packet trailers.
    pub(super) keeps_trailers: bool,
    /// The client cannot decrypt a track in a section that has carried another.
    pub(super) avoids_used: bool,
    /// Tracks that get a new section with the shard's next offer.
    pub(super) fresh: Vec<(MediaKind, SectionTrack)>,
    /// The name of the track that each section carried before a migration.
    pub(super) previous: Vec<(Mid, String)>,
}

impl Downlink {
    /// Puts waiting tracks back into the sections they had before a migration.
    pub(super) fn restore(&mut self, waiting: &mut Vec<(MediaKind, SectionTrack)>) {
        for (mid, name) in std::mem::take(&mut self.previous) {
            let free = |s: &&mut Section| s.name == mid && s.occupant.is_none() && !s.closed;
            let Some(section) = self.sections.iter_mut().find(free) else { continue };
            let at = waiting
                .iter()
                .position(|(kind, track)| *kind == section.kind && *track.msid.track == name);
            section.occupant = at.map(|at| waiting.remove(at).1);
        }
    }

    /// Whether a track has left a section in which the client still knows it. It must not come back
    /// before a description without it: the SDK may have dropped it, and would get no new `track`
    /// event for a section that looks unchanged.
    pub(super) fn is_withdrawing(&self, track: TrackKey) -> bool {
        let mut named = self.sections.iter().filter(|section| section.signalled == Some(track));
        named.any(|section| section.occupant.as_ref().is_none_or(|other| other.track != track))
    }

    /// Puts a track into a free section; `grow` makes one with the next offer if none is free.
    pub(super) fn assign(&mut self, kind: MediaKind, occupant: SectionTrack, grow: bool) -> bool {
        if self.is_withdrawing(occupant.track) {
            return false;
        }

        let is_free = |s: &Section| s.kind == kind && s.occupant.is_none() && !s.closed;
        let avoided = || self.sections.iter().filter(|s| s.is_used && is_free(s)).count();
        let fresh_kinds = self.fresh.iter().map(|(kind, _)| *kind);
        let kinds = self.sections.iter().map(|section| section.kind).chain(fresh_kinds);
        let is_full = grow && kinds.filter(|other| *other == kind).count() >= SECTIONS_OF_KIND_MAX;
        let needs_unused = self.avoids_used
            && occupant.is_encrypted
            && !is_full
            && avoided() <= AVOIDED_SECTIONS_MAX;
        let fits = |s: &&mut Section| is_free(s) && !(needs_unused && s.is_used);
        if let Some(section) = self.sections.iter_mut().find(fits) {
            section.occupant = Some(occupant);
            return true;
        }
        let room = grow && !is_full;
        if room {
            self.fresh.push((kind, occupant));
        }
        room
    }

    /// Takes a track out of its section.
    pub(super) fn release(&mut self, track: TrackKey) {
        self.fresh.retain(|(_, occupant)| occupant.track != track);
        for section in &mut self.sections {
            if section.occupant.as_ref().is_some_and(|occupant| occupant.track == track) {
                section.occupant = None;
                if let Some(wire) = &mut section.wire {
                    wire.timeline.end();
                }
            }
        }
    }

    /// Where a track can be sent: its section, when the client knows it by name and it can carry
    /// packets.
    pub(super) fn ready(&self, track: TrackKey) -> Option<usize> {
        self.sections.iter().position(|section| {
            let here = section.occupant.as_ref().is_some_and(|occupant| occupant.track == track);
            here && section.live && section.signalled == Some(track) && section.wire.is_some()
        })
    }

    /// Whether the client is known to lack a codec: in the track's section, or, until that is
    /// ready, in every negotiated section of the codec's kind.
    pub(super) fn lacks(&self, track: TrackKey, codec: Codec) -> bool {
        let own = self.ready(track);
        let counts = |(at, section): &(usize, &Section)| {
            own.map_or_else(|| section.kind == codec.kind(), |own| own == *at)
        };
        let sections = self.sections.iter().enumerate().filter(counts);
        let mut wires = sections.filter_map(|(_, section)| section.wire.as_ref()).peekable();
        wires.peek().is_some()
            && wires.all(|wire| wire.payload_types.get(codec as usize).is_none_or(Option::is_none))
    }

    /// Whether what a description should say differs from what the last one said.
    pub(super) fn is_stale(&self) -> bool {
        let wanted = |s: &Section| s.occupant.as_ref().map(|occupant| occupant.track);
        !self.fresh.is_empty() || self.sections.iter().any(|s| wanted(s) != s.signalled)
    }

    pub(super) fn section(&self, name: Mid) -> Option<&Section> {
        self.sections.iter().find(|section| section.name == name && !section.closed)
    }

    /// Learns which sections the client's offer left for receiving; `lines` are of the shard's own
    /// answer. Returns tracks whose section is gone.
    pub(super) fn adopt(&mut self, lines: &[sdp::MediaLine]) -> Vec<TrackKey> {
        let ours = |line: &&sdp::MediaLine| line.direction == sdp::Direction::SendOnly;
        let mut displaced = Vec::new();
        for section in &mut self.sections {
            section.closed = !lines.iter().filter(ours).any(|line| line.mid == section.name);
            if section.closed {
                displaced.extend(section.occupant.take().map(|occupant| occupant.track));
                (section.signalled, section.live) = (None, false);
            }
        }
        for line in lines.iter().filter(ours) {
            if self.section(line.mid).is_none() {
                self.add(str0m::media::Mid::from(line.mid.as_str()), line.mid, line.kind, None);
            }
        }
        displaced
    }

    pub(super) fn add(
        &mut self,
        mid: str0m::media::Mid,
        name: Mid,
        kind: MediaKind,
        occupant: Option<SectionTrack>,
    ) {
        self.sections.push(Section {
            mid,
            name,
            kind,
            fec: None,
            occupant,
            signalled: None,
            is_used: false,
            live: false,
            closed: false,
            wire: None,
        });
    }

    /// Reads from the client's SDP which sections accept FEC.
    pub(super) fn learn_fec(&mut self, sdp: &str) {
        let types = sdp::fec_types(sdp);
        for section in &mut self.sections {
            section.fec = types.get(&section.name).copied();
        }
    }

    /// Marks the current track assignment as signalled to the client.
    pub(super) fn mark_signalled(&mut self) {
        for section in &mut self.sections {
            let named = section.occupant.as_ref().map(|occupant| occupant.track);
            section.live &= section.signalled == named;
            section.signalled = named;
            section.is_used |= named.is_some();
        }
    }

    /// Gives sections that are about to carry another track than they did a fresh SSRC: libwebrtc
    /// does not connect its player again to a receiver that comes back under the SSRC it had.
    pub(super) fn renew(&self, rtc: &mut Rtc) {
        let renamed = |s: &&Section| {
            s.wire.is_some() && s.occupant.as_ref().is_some_and(|o| s.signalled != Some(o.track))
        };
        for section in self.sections.iter().filter(renamed) {
            let mut direct = rtc.direct_api();
            let Some(stream) = direct.stream_tx_by_mid(section.mid, None) else { continue };
            let (old, resends) = (stream.ssrc(), stream.rtx().is_some());
            // Resetting the stream in place would leave str0m looking for it under the old SSRC.
            direct.remove_stream_tx(old);
            let ssrc = direct.new_ssrc();
            let rtx = resends.then(|| direct.new_ssrc());
            direct.declare_stream_tx(ssrc, rtx, section.mid, None);
        }
    }

    /// Updates the send parameters after a negotiation.
    pub(super) fn wire(&mut self, rtc: &mut Rtc, session: &mut RtpSession) {
        for (index, section) in self.sections.iter_mut().enumerate() {
            let Some(id) = stream_id(index) else { return };
            section.live = !section.closed;
            if self.keeps_active && section.signalled.is_none() {
                // Padding would look like a new track. The next track gets a fresh SSRC.
                session.outbound.close(id);
                continue;
            }
            let spec = spec(rtc, section).filter(|_| !section.closed);
            let types = payload_types(rtc, section.mid);
            let (Some(spec), Some(payload_types)) = (spec, types) else {
                if let Some(wire) = section.wire.take() {
                    // It may open again: under the same source, numbers that were sealed would be
                    // sealed again.
                    rtc.direct_api().remove_stream_tx(wire.ssrc.0.into());
                }
                session.outbound.close(id);
                continue;
            };
            match &mut section.wire {
                Some(wire) if wire.ssrc == spec.ssrc => wire.payload_types = payload_types,
                wire => {
                    let (ssrc, timeline) = (spec.ssrc, StreamContinuity::default());
                    *wire = Some(SendParams { ssrc, payload_types, timeline });
                }
            }
            session.outbound.open(id, spec);
        }
    }

    /// Prefetches what [`Self::write`] reads.
    #[inline]
    pub(super) fn prefetch(&self, session: &RtpSession, index: usize) {
        let (Some(section), Some(id)) = (self.sections.get(index), stream_id(index)) else {
            return;
        };

        black_box(section.occupant.as_ref().is_some_and(|track| track.is_encrypted));
        black_box(section.wire.as_ref().map(|wire| wire.ssrc));
        session.prefetch(id);
    }

    /// Writes a packet to a section; it leaves at once, or as soon as the path takes it.
    pub(super) fn write(
        &mut self,
        session: &mut RtpSession,
        now: Instant,
        (section, forward): (usize, &Forward),
        source: &BurstPacket,
        out: &mut impl Datagrams,
    ) -> Result<(), DropReason> {
        let id = stream_id(section).ok_or(DropReason::NoSection)?;
        let section = self.sections.get_mut(section).ok_or(DropReason::NoSection)?;
        let is_encrypted = section.occupant.as_ref().is_some_and(|track| track.is_encrypted);
        let wire = section.wire.as_mut().ok_or(DropReason::NoSection)?;
        let codec = source.packet.codec;
        let types = wire.payload_types.get(codec as usize).copied().flatten();
        let types = types.ok_or(DropReason::NoSection)?;
        let at = source.packet.arrived_at;
        let numbers = (forward.seq, forward.time);
        let mapped = wire.timeline.map(forward.slot, numbers, at, codec.clock_hz());
        let (seq, time) = mapped.ok_or(DropReason::Rewrite)?;
        let patch = match forward.rewrite {
            Rewrite::None => Patch::NONE,
            Rewrite::Descriptor { picture_id, tl0, key_index } => source
                .descriptor_fields
                .patch(picture_id, tl0, key_index)
                .ok_or(DropReason::Rewrite)?,
        };
        let packet = OutboundPacket {
            payload_type: types.media,
            rtx_type: types.repair,
            red_type: types.red.filter(|_| !is_encrypted),
            seq,
            time,
            marker: forward.marker,
            is_base: is_base(&source.packet.frame),
            clock_hz: codec.clock_hz(),
            live_at: source.live_at,
            content: if self.keeps_trailers {
                &source.content
            } else {
                source.content_without_trailer()
            },
            patch,
        };
        session.send(now, id, &packet, out).map_err(|unsent| match unsent {
            SendError::NoStream | SendError::Sealing => DropReason::NoSection,
            SendError::QueueFull => DropReason::PathFull,
        })
    }

    /// Writes a packet without content to a section: silence for audio, and else padding. It has
    /// the payload type of `codec`, or any if that is not known. `None`: nothing was written.
    pub(super) fn write_filler(
        &mut self,
        session: &mut RtpSession,
        now: Instant,
        section: usize,
        codec: Option<Codec>,
        out: &mut impl Datagrams,
    ) -> Option<()> {
        let id = stream_id(section)?;
        let section = self.sections.get_mut(section)?;
        let wire = section.wire.as_mut()?;
        let types = match codec {
            Some(codec) => wire.payload_types.get(codec as usize)?.as_ref()?,
            None => wire.payload_types.iter().flatten().next()?,
        };

        // A receiver would fail to decrypt our silence.
        if section.kind == MediaKind::Video || section.occupant.as_ref()?.is_encrypted {
            // Padding is no frame, so its time stands still.
            let numbers = wire.timeline.insert(now, 0);
            return session.send_padding(now, id, types.media, numbers, out).ok();
        }

        let clock_hz = Codec::Opus.clock_hz();
        let (seq, time) = wire.timeline.insert(now, clock_hz);
        let payload = Arc::from(OPUS_SILENCE);
        let packet = OutboundPacket {
            payload_type: types.media,
            rtx_type: None,
            red_type: types.red,
            seq,
            time,
            marker: false,
            is_base: true,
            clock_hz,
            live_at: now,
            content: &Arc::new(SharedContent {
                payload,
                extensions: ForwardedExtensions::default(),
            }),
            patch: Patch::NONE,
        };
        session.send(now, id, &packet, out).ok()
    }

    /// Which track a key frame request on a stream is for.
    pub(super) fn track_of(&self, stream: StreamId) -> Option<TrackKey> {
        let section = self.sections.get(usize::from(stream.0))?;
        section.occupant.as_ref().map(|occupant| occupant.track)
    }
}

/// Whether later frames depend on this one; assumed when the descriptor does not say.
const fn is_base(frame: &FrameInfo) -> bool {
    match frame {
        FrameInfo::Opaque { .. } => true,
        FrameInfo::Vp8(vp8) => matches!(vp8.temporal, None | Some(0)),
        FrameInfo::Vp9(Vp9 { layer, .. }) | FrameInfo::Av1(layer) => layer.temporal == 0,
    }
}

/// The engine's name for a section.
fn stream_id(section: usize) -> Option<StreamId> {
    u16::try_from(section).ok().map(StreamId)
}

/// Send parameters of a section's stream, if it can send.
fn spec(rtc: &mut Rtc, section: &Section) -> Option<SendSpec> {
    let ids = extension::negotiated(rtc.media(section.mid)?.remote_extmap());
    let mut direct = rtc.direct_api();
    let stream = direct.stream_tx_by_mid(section.mid, None)?;
    let ssrc = Ssrc(*stream.ssrc());
    let rtx = stream.rtx().map(|ssrc| Ssrc(*ssrc));
    let of = |payload_type| FecConfig { ssrc: sdp::fec_ssrc(ssrc), payload_type };
    let fec = section.fec.filter(|_| rtx.is_some()).map(of);
    Some(SendSpec { ssrc, rtx, fec, kind: section.kind, mid: section.name, ids })
}

/// The payload types of each codec on a section; the first the client listed wins.
fn payload_types(rtc: &Rtc, mid: str0m::media::Mid) -> Option<[Option<Types>; CODECS]> {
    let media = rtc.media(mid)?;
    let mut found = [None; CODECS];
    for pt in media.remote_pts() {
        let params = rtc.codec_config().params().iter().find(|params| params.pt() == *pt);
        let Some(params) = params else { continue };
        let types = Types {
            media: **pt,
            repair: params.resend().map(|pt| *pt),
            red: params.red().map(|pt| *pt),
        };
        let codec = codec_of(params.spec().codec);
        if let Some(place) = codec.and_then(|codec| found.get_mut(codec as usize)) {
            place.get_or_insert(types);
        }
    }
    Some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_track_comes_back_only_after_a_description_without_it() {
        let track = TrackKey(1);
        let msid = TrackNames { stream: "PA_1|camera".into(), track: "TR_1".into() };
        let occupant = SectionTrack { track, msid, stereo: false, is_encrypted: false };
        let mut downlink = Downlink::default();
        downlink.add("0".into(), Mid::new("0").unwrap(), MediaKind::Audio, Some(occupant.clone()));
        downlink.mark_signalled();

        downlink.release(track);
        assert!(!downlink.assign(MediaKind::Audio, occupant.clone(), true));
        assert!(downlink.is_stale());

        downlink.mark_signalled();
        assert!(downlink.assign(MediaKind::Audio, occupant, false));
        assert!(downlink.is_stale());
    }

    #[test]
    fn a_video_gets_a_section_although_the_most_audio_sections_exist() {
        let msid = TrackNames { stream: "PA_1|camera".into(), track: "TR_1".into() };
        let occupant =
            SectionTrack { track: TrackKey(1), msid, stereo: false, is_encrypted: false };
        let mut downlink = Downlink::default();
        for mid in (0..proto::media::SUBSCRIPTIONS_MAX).map(|number| number.to_string()) {
            downlink.add(mid.as_str().into(), Mid::new(&mid).unwrap(), MediaKind::Audio, None);
        }
        assert!(downlink.assign(MediaKind::Video, occupant, true));
    }

    #[test]
    fn an_encrypted_track_avoids_used_sections_until_they_are_too_many() {
        let occupant = |track: TrackKey, is_encrypted: bool| {
            let msid = TrackNames { stream: "PA_1|camera".into(), track: "TR_1".into() };
            SectionTrack { track, msid, stereo: false, is_encrypted }
        };
        let (earlier, next, video) = (TrackKey(1), TrackKey(2), MediaKind::Video);
        for (avoids_used, is_encrypted, used, is_assigned) in [
            (true, true, AVOIDED_SECTIONS_MAX, false),
            (true, true, AVOIDED_SECTIONS_MAX + 1, true),
            (true, false, 1, true),
            (false, true, 1, true),
        ] {
            let mut downlink = Downlink { avoids_used, ..Downlink::default() };
            for mid in (0..used).map(|number| number.to_string()) {
                let name = Mid::new(&mid).unwrap();
                downlink.add(mid.as_str().into(), name, video, Some(occupant(earlier, true)));
            }
            downlink.mark_signalled();
            downlink.release(earlier);
            downlink.mark_signalled();
            assert_eq!(downlink.assign(video, occupant(next, is_encrypted), false), is_assigned);
        }
    }
}
