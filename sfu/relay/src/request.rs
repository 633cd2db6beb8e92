//! Requests to a track's origin. The mesh carries them, because only the origin's control loop
//! knows which of its shards has the track.

use proto::{id::ShardId, media::Quality};
use sfu_core::{Encodings, LinkDemand};

use crate::{
    media::{Alias, quality_code, quality_of},
    reader::Reader,
};

const DEMAND: u8 = 0;
const STOP: u8 = 1;
const KEYFRAME: u8 = 2;

/// A request about one track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TrackRequest {
    /// The shard that receives the track.
    pub shard: ShardId,
    /// Its name for the track.
    pub alias: Alias,
    /// What it asks for.
    pub kind: RequestKind,
}

/// What a [`TrackRequest`] asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestKind {
    /// Encodings, with a revision that is returned as the acknowledgement.
    Demand(u16, LinkDemand),
    /// No more packets.
    Stop,
    /// A key frame of an encoding.
    Keyframe(Quality),
}

impl TrackRequest {
    /// The request as bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut out = vec![self.shard.0];
        out.extend(self.alias.0.to_be_bytes());
        match self.kind {
            RequestKind::Demand(revision, demand) => {
                out.extend([DEMAND, demand.encodings.bits(), quality_code(demand.quality_max)]);
                out.extend(demand.viewers.to_be_bytes());
                out.extend(revision.to_be_bytes());
            }
            RequestKind::Stop => out.push(STOP),
            RequestKind::Keyframe(quality) => out.extend([KEYFRAME, quality_code(quality)]),
        }
        out
    }

    /// Reads a request; `None` if it is malformed. Later versions may append fields.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader(bytes);
        let (shard, alias) = (ShardId(reader.u8()?), Alias(reader.u32()?));
        let kind = match reader.u8()? {
            DEMAND => {
                let demand = LinkDemand {
                    encodings: Encodings::from_bits(reader.u8()?),
                    quality_max: quality_of(reader.u8()?)?,
                    viewers: reader.u16()?,
                };
                RequestKind::Demand(reader.u16()?, demand)
            }
            STOP => RequestKind::Stop,
            KEYFRAME => RequestKind::Keyframe(quality_of(reader.u8()?)?),
            _ => return None,
        };
        Some(Self { shard, alias, kind })
    }
}
