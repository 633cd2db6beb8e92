//! Fuzz targets for callbacks.

use live_core::url_signing::Action;
use rooms_signal::livekit::captions::CaptionReader;

/// A back end's answer to a before-callback.
pub fn answer(data: &[u8]) {
    let _ = im_notify::callbacks::Answer::parse(data);
    let _ = im_notify::callbacks::Answer::parse_for_stream(Action::Play, data);
}

/// An agent's data packets, each behind one byte of length. A correction is a final caption with
/// the new text.
pub fn captions(mut data: &[u8]) {
    let mut reader = CaptionReader::default();
    while let Some((length, rest)) = data.split_first()
        && let Some((packet, rest)) = rest.split_at_checked(usize::from(*length))
    {
        data = rest;
        for caption in reader.read("room", packet) {
            let mut receiver = CaptionReader::default();
            let packets = caption.correction("new".to_owned());
            let read = packets.iter().flat_map(|packet| receiver.read("room", packet));
            assert!(read.map(|one| one.caption.text).eq(["new"]));
        }
    }
}
