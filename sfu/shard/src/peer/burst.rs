//! Packet bursts in transit from a publisher to its subscribers.

use std::{collections::BTreeMap, sync::Arc};

use proto::{
    id::TrackKey,
    media::{Codec, Quality},
    time::Instant,
};
use sfu_core::input::{FrameInfo, Packet, SenderClock};
use sfu_rtp::{
    inbound::{EncodingId, MediaPacket},
    outbound::{ForwardedExtensions, SharedContent},
    packet::Templates,
};

use super::extension;
use crate::{
    packet_trailer,
    payload_descriptor::{self, DescriptorFields},
    tap::{InjectedPacket, TapPacket},
};

/// Packets that came in together, in order of arrival.
#[derive(Debug, Default)]
pub(crate) struct Burst {
    pub(crate) packets: Vec<BurstPacket>,
}

/// A packet to be forwarded to subscribers.
#[derive(Clone, Debug)]
pub(crate) struct BurstPacket {
    pub(crate) track: TrackKey,
    pub(crate) quality: Quality,
    pub(crate) packet: Packet,
    /// When it was live: its arrival at the socket, except for injected tracks.
    pub(crate) live_at: Instant,
    pub(crate) content: Arc<SharedContent>,
    /// The content without its packet trailer, if it has one.
    stripped: Option<Arc<SharedContent>>,
    pub(crate) descriptor_fields: DescriptorFields,
}

impl BurstPacket {
    pub(crate) fn new(
        (track, quality): (TrackKey, Quality),
        packet: Packet,
        live_at: Instant,
        content: Arc<SharedContent>,
        descriptor_fields: DescriptorFields,
    ) -> Self {
        let stripped = packet_trailer::strip(packet.codec, &content.payload).map(|payload| {
            Arc::new(SharedContent { payload, extensions: content.extensions.clone() })
        });
        Self { track, quality, packet, live_at, content, stripped, descriptor_fields }
    }

    /// Takes a received packet over; `templates` are those of the connection's streams of AV1.
    pub(super) fn read(
        (track, quality): (TrackKey, Quality),
        codec: Codec,
        arrived_at: Instant,
        media: &MediaPacket<'_>,
        templates: &mut BTreeMap<EncodingId, Templates>,
    ) -> Self {
        let (mut frame, descriptor_fields) = payload_descriptor::read(codec, media.payload);
        if codec == Codec::Av1
            && let FrameInfo::Opaque { keyframe } = frame
            && let Some(descriptor) = media.extensions.dependency_descriptor
        {
            let templates = templates.entry(media.encoding).or_default();
            let layer = payload_descriptor::av1_layer(templates, descriptor, keyframe);
            frame = layer.map_or(frame, FrameInfo::Av1);
        }
        let sender_clock =
            media.sender_clock.map(|(wallclock_us, time)| SenderClock { wallclock_us, time });
        let packet = Packet {
            arrived_at,
            seq: media.seq,
            time: media.time,
            marker: media.marker,
            codec,
            payload_len: u16::try_from(media.payload.len()).unwrap_or(u16::MAX),
            frame,
            audio_level: media.extensions.audio_level.map(|level| level.level),
            sender_clock,
        };
        let extensions = extension::forwarded(codec, &media.extensions);
        let content = Arc::new(SharedContent { payload: Arc::from(media.payload), extensions });
        Self::new((track, quality), packet, arrived_at, content, descriptor_fields)
    }

    /// Makes a packet of an injected track, as if it had arrived at `now`.
    pub(crate) fn injected(
        now: Instant,
        live_at: Instant,
        (track, quality): (TrackKey, Quality),
        fed: InjectedPacket,
    ) -> Self {
        let (frame, descriptor_fields) = payload_descriptor::read(fed.codec, &fed.payload);
        let packet = Packet {
            arrived_at: now,
            seq: fed.seq,
            time: fed.time,
            marker: fed.marker,
            codec: fed.codec,
            payload_len: u16::try_from(fed.payload.len()).unwrap_or(u16::MAX),
            frame,
            audio_level: fed.audio_level,
            sender_clock: Some(SenderClock { wallclock_us: live_at.0, time: fed.time }),
        };
        let content = Arc::new(SharedContent {
            payload: fed.payload,
            extensions: ForwardedExtensions::default(),
        });
        Self::new((track, quality), packet, live_at, content, descriptor_fields)
    }

    /// The content for a receiver that does not read packet trailers.
    pub(super) fn content_without_trailer(&self) -> &Arc<SharedContent> {
        self.stripped.as_ref().unwrap_or(&self.content)
    }

    /// The packet as a tap receives it.
    pub(crate) fn tapped(&self) -> TapPacket {
        TapPacket {
            track: self.track,
            quality: self.quality,
            seq: self.packet.seq,
            time: self.packet.time,
            marker: self.packet.marker,
            codec: self.packet.codec,
            arrived_at: self.packet.arrived_at,
            sender_clock: self.packet.sender_clock,
            payload: Arc::clone(&self.content_without_trailer().payload),
        }
    }
}
