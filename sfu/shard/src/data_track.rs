//! Data tracks: the header of their packets, and the routes that the node gives to shards.
//!
//! | bytes | content |
//! |---|---|
//! | 0 | version (3 bits, 0), starts a frame, ends a frame, has extensions, 2 reserved bits |
//! | 2-3 | the track's handle, which is all that a node changes |
//! | 4-5, 6-7, 8-11 | sequence number, frame number, timestamp |
//! | 12-13 | with extensions: the length of their block, which begins here, in words less one |

use proto::id::{DataTrackId, NodeId, PeerId, ShardId};

/// Longest packet in bytes. SDKs cut frames at 16 000, and every client takes messages of 64 KiB.
pub const PACKET_BYTES_MAX: usize = 64_000;

const HEADER_LEN: usize = 12;
const VERSION_BITS: u8 = 0b1110_0000;
const STARTS_FRAME: u8 = 0b0001_0000;
const ENDS_FRAME: u8 = 0b0000_1000;
const HAS_EXTENSIONS: u8 = 0b0000_0100;

/// What a node reads of a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DataTrackHeader {
    /// The track's handle; never 0.
    pub handle: u16,
    /// The packet is the first of its frame.
    pub starts_frame: bool,
    /// The packet is the last of its frame.
    pub ends_frame: bool,
}

impl DataTrackHeader {
    /// `None` if the packet is truncated, too long, of another version or without a handle.
    #[must_use]
    pub fn read(packet: &[u8]) -> Option<Self> {
        let (&[flags, _, high, low, ..], rest) = packet.split_first_chunk::<HEADER_LEN>()?;
        let handle = u16::from_be_bytes([high, low]);
        if flags & VERSION_BITS != 0 || handle == 0 || packet.len() > PACKET_BYTES_MAX {
            return None;
        }
        if flags & HAS_EXTENSIONS != 0 {
            let words = usize::from(u16::from_be_bytes(*rest.first_chunk()?)) + 1;
            rest.get(..4 * words)?;
        }
        let starts_frame = flags & STARTS_FRAME != 0;
        Some(Self { handle, starts_frame, ends_frame: flags & ENDS_FRAME != 0 })
    }
}

/// Replaces the handle of a packet that has a header.
pub fn set_handle(packet: &mut [u8], handle: u16) {
    if let [_, _, high, low, ..] = packet {
        [*high, *low] = handle.to_be_bytes();
    }
}

/// Where one shard sends the packets of a data track.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DataRoute {
    /// The publisher, if it is a peer of this shard.
    pub source: Option<DataSource>,
    /// Peers of this shard.
    pub subscribers: Vec<PeerId>,
    /// Other shards with subscribers, if the track enters the node here.
    pub shards: Vec<ShardId>,
    /// Other nodes with subscribers, if the track is published here.
    pub nodes: Vec<NodeId>,
}

/// The publisher of a data track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DataSource {
    pub peer: PeerId,
    /// The handle in its packets.
    pub handle: u16,
    /// The handle that replaces it.
    pub subscriber_handle: u16,
}

/// The shard at which another node's track enters a node that has `shards` of them. Both nodes
/// compute it, so they need not agree on one.
#[must_use]
pub fn entry_shard(track: DataTrackId, shards: usize) -> ShardId {
    let index = track.0.checked_rem(shards as u64).and_then(|index| u8::try_from(index).ok());
    index.map_or(ShardId(0), ShardId)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: [u8; 13] = [0x10, 0, 1, 2, 0, 7, 0, 3, 0, 0, 0, 9, 0xaa];

    #[test]
    fn only_the_handle_of_a_packet_changes() {
        let header = DataTrackHeader { handle: 0x0102, starts_frame: true, ends_frame: false };
        assert_eq!(DataTrackHeader::read(&PLAIN), Some(header));
        let mut packet = PLAIN;
        set_handle(&mut packet, 0xbeef);
        assert_eq!(packet, [0x10, 0, 0xbe, 0xef, 0, 7, 0, 3, 0, 0, 0, 9, 0xaa]);
    }

    #[test]
    fn a_packet_that_subscribers_could_not_read_is_refused() {
        let with_extensions = [&[0x1c], &PLAIN[1..12], &[0, 1, 2, 3, 7, 7, 7, 0]].concat();
        assert!(DataTrackHeader::read(&with_extensions).is_some());
        for len in 0..with_extensions.len() {
            assert_eq!(DataTrackHeader::read(&with_extensions[..len]), None, "{len} bytes");
        }

        let other_version = [&[0x30], &PLAIN[1..]].concat();
        let too_long = [PLAIN.to_vec(), vec![0; PACKET_BYTES_MAX]].concat();
        for packet in [other_version, too_long, vec![0; HEADER_LEN]] {
            assert_eq!(DataTrackHeader::read(&packet), None);
        }
    }
}
