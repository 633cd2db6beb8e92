//! Tests of the payload descriptor parsers.

use super::*;

fn parse_vp8(payload: &[u8]) -> Option<Vp8> {
    vp8(payload).map(|(vp8, _)| vp8)
}

fn parse_vp9(payload: &[u8]) -> Option<Vp9> {
    vp9(payload).map(|(vp9, _)| vp9)
}

#[test]
fn a_vp8_descriptor_with_everything_is_read() {
    // X S | I L T K | 15-bit id 0x1234 | tl0 9 | tid 2, Y, keyidx 17 | key frame header
    let payload = [0x90, 0xf0, 0x92, 0x34, 9, 0xb1, 0x00, 1, 2];
    let vp8 = parse_vp8(&payload).unwrap();
    assert_eq!(
        vp8,
        Vp8 {
            keyframe: true,
            start: true,
            picture_id: Some(PictureId::Long(0x1234)),
            tl0: Some(9),
            temporal: Some(2),
            sync: true,
            key_index: Some(17),
        }
    );
}

#[test]
fn a_later_vp8_packet_or_partition_starts_no_keyframe() {
    assert!(!parse_vp8(&[0x00, 0x00]).unwrap().keyframe);
    assert!(!parse_vp8(&[0x11, 0x00]).unwrap().keyframe);
    assert!(!parse_vp8(&[0x10, 0x01]).unwrap().keyframe);
    assert!(parse_vp8(&[0x10, 0x00]).unwrap().keyframe);
}

#[test]
fn a_cut_vp8_descriptor_is_refused() {
    let payload = [0x90, 0xf0, 0x92, 0x34, 9, 0xb1, 0x00];
    for len in 0..payload.len() {
        assert_eq!(parse_vp8(&payload[..len]), None, "{len}");
    }
}

#[test]
fn a_vp9_descriptor_is_read_in_both_modes() {
    // I L B, not flexible: id 5, layer tid 1 sid 0, tl0 77
    let vp9 = parse_vp9(&[0xa8, 5, 0x20, 77, 0]).unwrap();
    assert_eq!(vp9.picture_id, Some(PictureId::Short(5)));
    assert_eq!((vp9.layer.temporal, vp9.layer.spatial, vp9.tl0), (1, 0, Some(77)));
    assert!(vp9.layer.keyframe);
    // I P L F B, flexible: no tl0, spatial 2
    let vp9 = parse_vp9(&[0xf8, 0x81, 0x00, 0x04, 1]).unwrap();
    assert_eq!(vp9.picture_id, Some(PictureId::Long(0x100)));
    assert_eq!((vp9.layer.spatial, vp9.tl0), (2, None));
    assert!(!vp9.layer.keyframe);
}

#[test]
fn a_vp9_layer_says_where_it_ends_and_what_may_follow() {
    // I L B E, not flexible: id 5, layer tid 2 U sid 2, tl0 77
    let vp9 = parse_vp9(&[0xac, 5, 0x54, 77, 0]).unwrap();
    assert_eq!((vp9.layer.temporal, vp9.layer.spatial, vp9.layer.switch_up), (2, 2, true));
    assert!(vp9.layer.end && !vp9.layer.start && !vp9.layer.keyframe);
    // I P L B of the base: a frame begins that needs others.
    let vp9 = parse_vp9(&[0xe8, 5, 0x00, 77, 0]).unwrap();
    assert!(vp9.layer.start && !vp9.layer.end && !vp9.layer.keyframe && !vp9.layer.switch_up);
}

#[test]
fn picture_fields_are_written_again_in_their_own_width() {
    let payload = [0xa8, 0x81, 0x02, 0x20, 77, 9, 9];
    let (_, places) = read(Codec::Vp9, &payload);
    let mut copy = payload;
    places.patch(Some(PictureId::Long(0x1555)), Some(3), None).unwrap().apply(&mut copy, 0);
    assert_eq!(copy, [0xa8, 0x95, 0x55, 0x20, 3, 9, 9]);
    assert_eq!(places.patch(Some(PictureId::Short(1)), None, None), None);

    let payload = [0x90, 0xf0, 0x92, 0x34, 9, 0xb1, 0x00, 1, 2];
    let (_, places) = read(Codec::Vp8, &payload);
    let mut copy = payload;
    places.patch(Some(PictureId::Long(0x1555)), Some(3), Some(18)).unwrap().apply(&mut copy, 0);
    assert_eq!(copy, [0x90, 0xf0, 0x95, 0x55, 3, 0xb2, 0x00, 1, 2]);
}

#[test]
fn an_h264_keyframe_starts_at_its_parameter_set() {
    assert!(starts_h264_keyframe(&[0x67, 1, 2]));
    assert!(starts_h264_keyframe(&[0x78, 0, 2, 0x67, 1, 0, 1, 0x68]));
    assert!(starts_h264_keyframe(&[0x7c, 0x87, 1]));
    assert!(!starts_h264_keyframe(&[0x65, 1]));
    assert!(!starts_h264_keyframe(&[0x7c, 0x85, 1]));
    assert!(!starts_h264_keyframe(&[0x78, 0, 9, 0x67]));
    assert!(!starts_h264_keyframe(&[]));
}

#[test]
fn an_av1_keyframe_is_told_by_its_header() {
    assert!(starts_av1_keyframe(&[0x18]));
    assert!(!starts_av1_keyframe(&[0x10]));
    assert!(!starts_av1_keyframe(&[]));
}

#[test]
fn any_bytes_are_survived() {
    let mut state = 1u32;
    for len in 0..64 {
        for _ in 0..200 {
            let bytes: Vec<u8> = (0..len)
                .map(|_| {
                    state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
                    state.to_be_bytes()[0]
                })
                .collect();
            for codec in [Codec::Opus, Codec::Vp8, Codec::Vp9, Codec::H264, Codec::Av1] {
                let _ = frame_info(codec, &bytes);
            }
            let (_, places) = read(Codec::Vp9, &bytes);
            let _ = places.patch(Some(PictureId::Long(3)), Some(1), None);
        }
    }
}

#[test]
fn a_key_frame_of_h265_starts_at_its_video_parameter_set() {
    assert!(starts_h265_keyframe(&[0x40, 1, 0x0c]));
    assert!(starts_h265_keyframe(&[0x60, 1, 0, 2, 0x46, 1, 0, 2, 0x40, 1]), "after a delimiter");
    assert!(!starts_h265_keyframe(&[0x42, 1, 1]), "the sequence parameter set follows it");
    assert!(!starts_h265_keyframe(&[0x62, 1, 0x93]), "a fragment of the picture");
    assert!(!starts_h265_keyframe(&[0x60, 1, 0, 9, 0x40, 1]), "cut");
}
