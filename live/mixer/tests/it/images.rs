//! Tests of background and overlay images.

use bytes::Bytes;
use ffmpeg_next::{
    Packet, Rational, codec, encoder, frame::Video as RawFrame, util::format::Pixel,
};
use live_core::worker_protocol::ToMixer;
use proto::egress::{Corner, Layout, Logo};

use crate::{BLUE, GREEN, RED, harness::person::Person, is_near, room::Room, small};

/// A file with one colour.
fn image(codec: &str, format: Pixel, colour: [u8; 3]) -> Bytes {
    let mut decoded = RawFrame::new(format, 320, 180);
    for (plane, value) in colour.into_iter().enumerate().take(decoded.planes()) {
        let pixels = decoded.data_mut(plane);
        match format {
            Pixel::RGB24 => pixels.as_chunks_mut().0.fill(colour),
            _ => pixels.fill(value),
        }
    }
    let codec = encoder::find_by_name(codec).expect("FFmpeg has it");
    let mut video = codec::Context::new_with_codec(codec).encoder().video().unwrap();
    video.set_width(320);
    video.set_height(180);
    video.set_format(format);
    video.set_time_base(Rational(1, 1));
    let mut encoder = video.open().unwrap();
    encoder.send_frame(&decoded).unwrap();
    encoder.send_eof().unwrap();
    let mut packet = Packet::empty();
    encoder.receive_packet(&mut packet).unwrap();
    Bytes::copy_from_slice(packet.data().unwrap())
}

#[test]
fn a_background_and_a_logo_are_shown_and_what_is_no_picture_is_told() {
    let file = |name: &str, file| ToMixer::Image { name: name.into(), file };
    let mut spec = small(Layout::Grid);
    spec.canvas.backdrop = Some("blue.jpg".into());
    let mut room = Room::open(spec.clone());
    // JPEG uses the whole range of luma: 29 is 41 in a stream.
    let blue = image("mjpeg", Pixel::YUVJ420P, [29, 255, 107]);
    room.mixer.tell([file("blue.jpg", blue)]);
    room.until("a blue background", |seen| is_near(seen.pixel(20, 20), BLUE));
    spec.canvas.logo = Some(Logo {
        image: "red.png".into(),
        corner: Corner::BottomRight,
        width_percent: 25,
        opacity_percent: 100,
    });
    let red = image("png", Pixel::RGB24, [255, 0, 0]);
    room.mixer.tell([file("red.png", red), ToMixer::Spec(Box::new(spec.clone()))]);
    room.until("a red logo in its corner", |seen| {
        is_near(seen.pixel(550, 310), RED) && is_near(seen.pixel(460, 310), BLUE)
    });
    room.enter(Person::new("ann", 1, GREEN, 440.0));
    room.until("ann between them", |seen| {
        is_near(seen.pixel(550, 310), RED) && is_near(seen.pixel(320, 180), GREEN)
    });
    spec.canvas.logo = None;
    let broken = file("broken.png", Bytes::from_static(b"\x89PNG, but no picture"));
    room.mixer.tell([broken, ToMixer::Spec(Box::new(spec))]);
    room.until("no logo", |seen| is_near(seen.pixel(550, 310), GREEN));
    assert_eq!(room.unfit, ["broken.png"]);
}
