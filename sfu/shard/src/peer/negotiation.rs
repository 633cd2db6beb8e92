//! SDP offer/answer negotiation of one connection.

use proto::{
    id::TrackKey,
    media::{Codec, MediaKind, Mid, SDP_BYTES_MAX, SUBSCRIPTIONS_MAX},
    time::Instant,
};
use str0m::{
    change::{SdpAnswer, SdpOffer, SdpPendingOffer},
    media::Direction,
};

use super::{
    config::{ConnectionDefaults, ice},
    connection::{Connection, EarlyPacket, Sink},
    data,
    downlink::SectionTrack,
};
use crate::{
    api::Section,
    error::Error,
    sdp::{self, Credentials, Edit, Outbound},
};

/// The payload type of FEC in the shard's offers; none of [`super::config`] has it.
const FEC_PAYLOAD_TYPE: u8 = 118;

/// Sections of a client's description. Half of them can be for the audio and video that it
/// receives, and the rest is for the tracks that it has sent since it joined.
const SECTIONS_MAX: usize = 4 * SUBSCRIPTIONS_MAX;
/// Bytes of one section. A browser's largest has about a tenth of this.
const SECTION_BYTES_MAX: usize = 64 * 1024;
/// Different candidates in a client's description.
const CANDIDATES_MAX: usize = 1024;

/// A description of the shard and what its sections carry.
pub(crate) struct LocalDescription {
    pub(crate) sdp: String,
    pub(crate) sections: Vec<Section>,
    /// Tracks that lost their section.
    pub(crate) displaced: Vec<TrackKey>,
}

/// Signalling state of a connection.
pub(super) enum Negotiation {
    /// Nothing.
    Stable,
    /// The client's answer to the shard's offer.
    Offered {
        pending: SdpPendingOffer,
        /// Credentials in the offer, when it restarts ICE.
        restart: Option<Credentials>,
    },
}

/// Bytes alone do not bound the time for which a description holds up the media thread. That grows
/// with the square of its sections, of its candidates, and of the lines in one section.
fn check_size(sdp: &str) -> Result<(), Error> {
    let check = |what, count, max| {
        if count > max { Err(Error::TooLarge { what, count, max }) } else { Ok(()) }
    };
    check("bytes", sdp.len(), SDP_BYTES_MAX)?;

    let size = sdp::size(sdp);
    check("sections", size.sections, SECTIONS_MAX)?;
    check("bytes in one section", size.largest_section_bytes, SECTION_BYTES_MAX)?;
    check("candidates", size.candidates, CANDIDATES_MAX)
}

impl Connection {
    /// Answers the client's offer. Tracks that wait get what sections the offer leaves free; those
    /// left over stay in `waiting`. Video codecs keep the order of the offer, except that the
    /// section's codec in `wished` comes first.
    pub(crate) fn accept_offer(
        &mut self,
        seat: &ConnectionDefaults,
        (sdp, wished): (&str, &[(Mid, Codec)]),
        waiting: &mut Vec<(MediaKind, SectionTrack)>,
        now: Instant,
    ) -> Result<LocalDescription, Error> {
        check_size(sdp)?;
        // Its SCTP association is restarted by a handshake, however it once began.
        let plain = self.is_migrated.then(|| sdp::without_sctp_init(sdp));
        let sdp = plain.as_deref().unwrap_or(sdp);
        let offer = SdpOffer::from_sdp_string(sdp).map_err(Error::Description)?;
        waiting.retain(|(kind, occupant)| !self.downlink.assign(*kind, occupant.clone(), false));
        self.downlink.renew(&mut self.rtc);
        let answer = self.rtc.sdp_api().accept_offer(offer).map_err(Error::Negotiation)?;
        let mut text = answer.to_sdp_string();
        if let Some(old) = self.reroute(seat) {
            text = sdp::replace_credentials(&text, &old, &self.credentials);
        }
        let lines = sdp::lines(&text);
        let displaced = self.downlink.adopt(&lines);
        self.downlink.restore(waiting);
        self.downlink.learn_fec(sdp);
        waiting.retain(|(kind, occupant)| !self.downlink.assign(*kind, occupant.clone(), false));
        self.on_remote_description(now);
        let (payload_types, ids) = self.uplink.renew(&self.rtc, &lines, sdp);
        self.simulcast.retain(|encoding| self.uplink.is_sent(encoding));
        self.session.inbound.set_negotiated(payload_types, ids);
        self.downlink.mark_signalled();
        self.downlink.wire(&mut self.rtc, &mut self.session);
        let mut preferred = sdp::preferred(sdp, wished);
        let sdp = sdp::rewrite(&text, |line| {
            let first = preferred.remove(&line.mid).filter(|_| line.direction.receives());
            Edit { first: first.unwrap_or_default(), ..self.edit(line, Outbound::Nothing) }
        });
        Ok(LocalDescription { sections: self.sections(&lines), sdp, displaced })
    }

    /// A restart by the client made str0m choose credentials; ours name the owner. Returns str0m's.
    fn reroute(&mut self, seat: &ConnectionDefaults) -> Option<Credentials> {
        let chosen = self.rtc.direct_api().local_ice_credentials();
        if chosen.ufrag == self.credentials.ufrag {
            return None;
        }
        self.generation = self.generation.wrapping_add(1);
        self.credentials = seat.credentials(self.slot, self.generation);
        self.rtc.direct_api().set_local_ice_credentials(ice(&self.credentials));
        self.link.is_restarted = true;
        Some(Credentials { ufrag: chosen.ufrag, password: chosen.pass })
    }

    /// Makes the shard's offer, when there is something to offer and no offer is outstanding.
    pub(crate) fn make_offer(
        &mut self,
        seat: &ConnectionDefaults,
        data: bool,
        restart: bool,
    ) -> Option<LocalDescription> {
        if self.is_offering() {
            return None;
        }
        let open_channels = data && !self.channels.offered;
        let fresh = std::mem::take(&mut self.downlink.fresh);
        self.downlink.renew(&mut self.rtc);
        let mut api = self.rtc.sdp_api();
        if open_channels {
            for config in data::configs() {
                api.add_channel_with_config(config);
            }
            self.channels.offered = true;
        }
        for section in &self.downlink.sections {
            let wanted = section.occupant.as_ref().map(|occupant| occupant.track);
            if wanted == section.signalled {
                continue;
            }
            // Off and on again makes str0m offer even when only the names change.
            api.set_direction(section.mid, Direction::Inactive);
            if wanted.is_some() || self.downlink.keeps_active {
                api.set_direction(section.mid, Direction::SendOnly);
            }
        }
        for (kind, occupant) in fresh {
            let library_kind = match kind {
                MediaKind::Audio => str0m::media::MediaKind::Audio,
                MediaKind::Video => str0m::media::MediaKind::Video,
            };
            let stream = Some(occupant.msid.stream.to_string());
            let track = Some(occupant.msid.track.to_string());
            let mid = api.add_media(library_kind, Direction::SendOnly, stream, track, None);
            if let Some(name) = Mid::new(&mid) {
                self.downlink.add(mid, name, kind, Some(occupant));
            }
        }
        let chosen = restart.then(|| api.ice_restart(true));
        let (offer, pending) = api.apply()?;
        let mut text = offer.to_sdp_string();
        let restart = chosen.map(|chosen| {
            self.generation = self.generation.wrapping_add(1);
            let new = seat.credentials(self.slot, self.generation);
            let old = Credentials { ufrag: chosen.ufrag, password: chosen.pass };
            text = sdp::replace_credentials(&text, &old, &new);
            new
        });
        self.negotiation = Negotiation::Offered { pending, restart };
        self.downlink.mark_signalled();
        let lines = sdp::lines(&text);
        let free = if self.downlink.keeps_active { Outbound::Idle } else { Outbound::Keep };
        let sdp = sdp::rewrite(&text, |line| Edit {
            fec: (line.kind == MediaKind::Video).then_some(FEC_PAYLOAD_TYPE),
            ..self.edit(line, free.clone())
        });
        Some(LocalDescription { sections: self.sections(&lines), sdp, displaced: Vec::new() })
    }

    /// Takes the client's answer; returns the requests that came too early for it, to be read
    /// again.
    pub(crate) fn accept_answer(
        &mut self,
        sdp: &str,
        now: Instant,
        sink: &mut Sink<'_>,
    ) -> Result<Vec<EarlyPacket>, Error> {
        check_size(sdp)?;
        let answer = SdpAnswer::from_sdp_string(sdp).map_err(Error::Description)?;
        let state = std::mem::replace(&mut self.negotiation, Negotiation::Stable);
        let Negotiation::Offered { pending, restart } = state else { return Err(Error::NoOffer) };
        self.rtc.sdp_api().accept_answer(pending, answer).map_err(Error::Negotiation)?;
        self.downlink.keeps_active = sdp::is_from_pion(sdp);
        if let Some(new) = restart {
            self.rtc.direct_api().set_local_ice_credentials(ice(&new));
            self.credentials = new;
            self.link.is_restarted = true;
        }
        self.on_remote_description(now);
        self.downlink.learn_fec(sdp);
        self.downlink.wire(&mut self.rtc, &mut self.session);
        self.flush(sink)?;
        Ok(std::mem::take(&mut self.early_packets))
    }

    /// Whether the shard's offer has not been answered yet.
    pub(crate) fn is_offering(&self) -> bool {
        matches!(self.negotiation, Negotiation::Offered { .. })
    }

    /// Whether a description would say something new.
    pub(crate) fn is_stale(&self, data: bool) -> bool {
        self.downlink.is_stale() || (data && !self.channels.offered)
    }

    /// What is written into a section of the shard's description; `free` into one that carries
    /// nothing.
    fn edit(&self, line: &sdp::MediaLine, free: Outbound) -> Edit<'static> {
        let occupant = self.downlink.section(line.mid).and_then(|s| s.occupant.as_ref());
        let mut edit = Edit { audio_nack: true, ..Edit::default() };
        if line.direction.sends() {
            edit.fec = self.downlink.section(line.mid).and_then(|section| section.fec);
            edit.outbound = occupant.map_or(free, |occupant| {
                Outbound::Named(occupant.msid.stream.to_string(), occupant.msid.track.to_string())
            });
            if occupant.is_some_and(|occupant| occupant.stereo) {
                edit.opus.push_str(";stereo=1;sprop-stereo=1");
            }
        }
        if line.direction.receives() && line.kind == MediaKind::Video {
            edit.fec = self.uplink.fec_type(line.mid);
        }
        if line.direction.receives() && line.kind == MediaKind::Audio {
            let binding = self.uplink.bindings.iter().find(|binding| binding.mid == line.mid);
            edit.plain_first = binding.is_none_or(|binding| binding.disable_red);
            if !binding.is_some_and(|binding| binding.disable_dtx) {
                edit.opus.push_str(";usedtx=1");
            }
            if binding.is_some_and(|binding| binding.stereo) {
                edit.opus.push_str(";stereo=1;maxaveragebitrate=510000");
            }
        }
        edit
    }

    fn sections(&self, lines: &[sdp::MediaLine]) -> Vec<Section> {
        let outbound = |line: &sdp::MediaLine| {
            let section = self.downlink.section(line.mid).filter(|_| line.direction.sends())?;
            section.occupant.as_ref().map(|occupant| (occupant.track, occupant.msid.clone()))
        };
        lines
            .iter()
            .map(|line| Section {
                mid: line.mid,
                kind: line.kind,
                inbound: line.direction.receives(),
                outbound: outbound(line),
            })
            .collect()
    }
}
