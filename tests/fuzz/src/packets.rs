//! Fuzz targets for unauthenticated UDP and framed TCP input.

use proto::media::Codec;
use sfu_core::input::{FrameInfo, PictureId};
use sfu_shard::{
    data_track::{self, DataTrackHeader},
    framing, packet_trailer, payload_descriptor, stun, ufrag,
};

/// A datagram that may be a STUN request.
pub fn stun(data: &[u8]) {
    assert!(!stun::nominates(data) || stun::is_stun(data), "a path was chosen by what is no STUN");
    let Some(fragment) = stun::local_ufrag(data) else { return };
    assert!(stun::is_stun(data), "a fragment was read from what is no STUN");
    if let Some(owner) = ufrag::parse(fragment) {
        assert_eq!(owner.encode(), fragment, "a fragment is not what it was read from");
    }
    let _ = std::str::from_utf8(data).map(ufrag::parse);
}

/// A stream of frames, cut at its first bytes anywhere.
pub fn framing(data: &[u8]) {
    let mut rest = data;
    while let Ok(Some((frame, next))) = framing::split(rest) {
        let consumed = framing::HEADER_LEN + frame.len();
        assert_eq!(consumed + next.len(), rest.len(), "bytes were lost between frames");
        let header = framing::header(frame.len());
        assert_eq!(
            header.as_ref().map(|h| &h[..]),
            rest.get(..framing::HEADER_LEN),
            "the length is another"
        );
        rest = next;
    }
}

/// A message on the channel of data tracks.
pub fn data_track_packet(data: &[u8]) {
    let Some(header) = DataTrackHeader::read(data) else { return };
    let mut packet = data.to_vec();
    data_track::set_handle(&mut packet, 7);
    assert_eq!(DataTrackHeader::read(&packet), Some(DataTrackHeader { handle: 7, ..header }));
    data_track::set_handle(&mut packet, header.handle);
    assert_eq!(packet, data, "more than the handle was changed");
}

/// A payload of every codec that may end with a packet trailer.
pub fn packet_trailer(data: &[u8]) {
    for stripped in Codec::ALL.into_iter().filter_map(|codec| packet_trailer::strip(codec, data)) {
        assert!((1..data.len()).contains(&stripped.len()), "nothing or everything was cut off");
        let changed = stripped.iter().zip(data).filter(|(new, old)| new != old).count();
        assert!(changed <= 2, "more than the size of a unit was changed");
    }
}

/// A payload of every codec.
pub fn payload_descriptor(data: &[u8]) {
    for codec in Codec::ALL {
        let _ = payload_descriptor::frame_info(codec, data);
    }
    let (FrameInfo::Vp9(vp9), places) = payload_descriptor::read(Codec::Vp9, data) else { return };
    let id = vp9.picture_id.map(|id| match id {
        PictureId::Short(_) => PictureId::Short(0x55),
        PictureId::Long(_) => PictureId::Long(0x1234),
    });
    let tl0 = vp9.tl0.map(|_| 0x77);
    let Some(patch) = places.patch(id, tl0, None) else {
        panic!("fields of their own width were refused");
    };
    let mut copy = data.to_vec();
    patch.apply(&mut copy, 0);
    let FrameInfo::Vp9(after) = payload_descriptor::frame_info(Codec::Vp9, &copy) else {
        panic!("rewriting made the descriptor unreadable");
    };
    assert_eq!((after.picture_id, after.tl0), (id, tl0), "rewriting wrote something else");
    assert_eq!(after.layer, vp9.layer, "rewriting changed another field");
}
