//! Passthrough egress tests in virtual time.

use bytes::Bytes;
use proto::{
    egress::{EgressSpec, Layout, PassthroughSource},
    id::TrackKey,
    media::{Codec, MediaKind, Quality, RtpTime, SeqNo, Source, TrackInfo},
    time::Instant,
};

use super::PassthroughEgress;
use crate::{
    media::{Unit, VideoCodec},
    mp4::{InterleavedUnit, Interleaver},
    worker_protocol::{FromMixer, Packet, ToMixer},
};

const CAMERA: TrackKey = TrackKey(1);
const MICROPHONE: TrackKey = TrackKey(2);
const SCREEN: TrackKey = TrackKey(3);

fn track(track: TrackKey, who: &str, source: Source) -> ToMixer {
    let kind = if source == Source::Microphone { MediaKind::Audio } else { MediaKind::Video };
    let identity = who.into();
    ToMixer::Track(TrackInfo { track, identity, kind, source, muted: false, encodings: Vec::new() })
}

fn spec(who: &str, passthrough: PassthroughSource) -> ToMixer {
    let layout = Layout::Single { identity: Some(who.into()) };
    ToMixer::Spec(Box::new(EgressSpec {
        layout,
        passthrough: Some(passthrough),
        ..EgressSpec::default()
    }))
}

/// A packet that holds a whole frame: 20 ms of audio, or a key frame of VP8 of `width` pixels.
fn packet(track: TrackKey, number: u64, at: Instant, width: u8) -> ToMixer {
    let (codec, hz, payload) = match track {
        MICROPHONE => (Codec::Opus, 48, vec![0xFC, 1]),
        _ => (Codec::Vp8, 90, vec![0x10, 0x10, 0, 0, 0x9D, 0x01, 0x2A, width, 0, 0xB4, 0, 7]),
    };
    ToMixer::Rtp(Packet {
        track,
        quality: Quality::Low,
        seq: SeqNo(number),
        time: RtpTime(u32::try_from(at.0 / 1_000).unwrap() * hz),
        marker: codec == Codec::Vp8,
        codec,
        arrived_us: at.0,
        sender_clock: None,
        payload: Bytes::from(payload),
    })
}

/// Drains the output.
fn said(relay: &mut PassthroughEgress, now: Instant) -> Vec<FromMixer> {
    std::iter::from_fn(|| relay.poll(now)).collect()
}

/// Sends a second of all three tracks from `from` on.
fn second(relay: &mut PassthroughEgress, from: u64, width: u8) -> Vec<Unit> {
    let mut units = Vec::new();
    for number in 0..50 {
        let now = Instant((from * 50 + number) * 20_000);
        for track in [CAMERA, MICROPHONE, SCREEN] {
            relay.handle(now, &packet(track, from * 50 + number, now, width));
        }
        units.extend(said(relay, now).into_iter().filter_map(|message| match message {
            FromMixer::Unit(unit) => Some(unit),
            _ => None,
        }));
    }
    units
}

fn count(units: &[Unit], wanted: MediaKind) -> usize {
    units.iter().filter(|unit| matches!(unit, Unit::Frame(frame) if frame.kind == wanted)).count()
}

#[test]
fn a_person_is_passed_on_with_camera_and_microphone() {
    let mut relay = PassthroughEgress::default();
    relay.handle(Instant(0), &spec("ada", PassthroughSource::default()));
    relay.handle(Instant(0), &track(SCREEN, "ada", Source::ScreenShare));
    relay.handle(Instant(0), &track(CAMERA, "ada", Source::Camera));
    relay.handle(Instant(0), &track(MICROPHONE, "ada", Source::Microphone));
    let views = said(&mut relay, Instant(0));
    let best = FromMixer::View { track: CAMERA, quality_max: Some(Quality::High) };
    let none = FromMixer::View { track: SCREEN, quality_max: None };
    assert!(views.contains(&best) && views.contains(&none), "{views:?}");
    let units = second(&mut relay, 0, 64);
    assert_eq!((count(&units, MediaKind::Video), count(&units, MediaKind::Audio)), (50, 50));
    let vp8 =
        |unit: &Unit| matches!(unit, Unit::Video(c) if c.codec == VideoCodec::Vp8 && c.width == 64);
    assert!(units.iter().any(vp8), "{:?}", units.first());
}

#[test]
fn a_stream_begins_with_audio_and_video_whichever_comes_first() {
    for (audio_from, frame_from) in [(0, 20), (20, 0)] {
        let (mut relay, mut feed, mut begins) =
            (PassthroughEgress::default(), Interleaver::default(), Vec::new());
        relay.handle(Instant(0), &spec("ada", PassthroughSource::default()));
        relay.handle(Instant(0), &track(CAMERA, "ada", Source::Camera));
        relay.handle(Instant(0), &track(MICROPHONE, "ada", Source::Microphone));
        for number in 0..100 {
            let now = Instant(number * 20_000);
            for (track, from) in [(MICROPHONE, audio_from), (CAMERA, frame_from)] {
                if number >= from {
                    relay.handle(now, &packet(track, number, now, 64));
                }
            }
            for message in said(&mut relay, now) {
                if let FromMixer::Unit(unit) = message {
                    feed.push(unit);
                }
            }
            begins.extend(std::iter::from_fn(|| feed.pop()).filter_map(|fed| match fed {
                InterleavedUnit::Begin(tracks) => {
                    Some((tracks.video.is_some(), tracks.audio.is_some()))
                }
                InterleavedUnit::Frame(_) => None,
            }));
        }
        assert_eq!(begins, [(true, true)], "sound from {audio_from}, pictures from {frame_from}");
    }
}

#[test]
fn a_sender_is_asked_for_a_key_frame_as_often_as_the_stream_is_to_have_one() {
    let mut relay = PassthroughEgress::default();
    relay.handle(Instant(0), &spec("ada", PassthroughSource::default()));
    relay.handle(Instant(0), &track(CAMERA, "ada", Source::Camera));
    relay.handle(Instant(0), &track(MICROPHONE, "ada", Source::Microphone));
    let mut asked = Vec::new();
    for number in 0..500 {
        let now = Instant(number * 20_000);
        // After the first one there is none by itself: the lowest bit of VP8's first byte says so.
        let mut frame = packet(CAMERA, number, now, 64);
        if let (ToMixer::Rtp(packet), true) = (&mut frame, number > 0) {
            packet.payload = Bytes::from_static(&[0x10, 0x11, 0, 0, 7]);
        }
        relay.handle(now, &frame);
        relay.handle(now, &packet(MICROPHONE, number, now, 64));
        let messages = said(&mut relay, now);
        let wants =
            |message: &FromMixer| matches!(message, FromMixer::Keyframe { track: CAMERA, .. });
        asked.extend(messages.iter().filter(|message| wants(message)).map(|_| now.0 / 1_000_000));
    }
    assert_eq!(asked, [2, 4, 6, 8]);
}

#[test]
fn one_track_alone_is_passed_on_alone() {
    for (passthrough, expected) in [
        (PassthroughSource { source: Source::Camera, alone: true }, (50, 0)),
        (PassthroughSource { source: Source::Microphone, alone: false }, (0, 50)),
        (PassthroughSource { source: Source::ScreenShare, alone: false }, (0, 0)),
    ] {
        let mut relay = PassthroughEgress::default();
        relay.handle(Instant(0), &track(CAMERA, "ada", Source::Camera));
        relay.handle(Instant(0), &track(MICROPHONE, "ada", Source::Microphone));
        relay.handle(Instant(0), &track(SCREEN, "bob", Source::ScreenShare));
        relay.handle(Instant(0), &spec("ada", passthrough));
        let units = second(&mut relay, 0, 64);
        let found = (count(&units, MediaKind::Video), count(&units, MediaKind::Audio));
        assert_eq!(found, expected, "{passthrough:?}");
    }
}

#[test]
fn time_does_not_go_back_when_another_person_is_shown() {
    let mut relay = PassthroughEgress::default();
    relay.handle(Instant(0), &track(CAMERA, "ada", Source::Camera));
    relay.handle(Instant(0), &track(SCREEN, "bob", Source::Camera));
    let mut last = 0;
    for (from, who) in ["ada", "bob", "ada", "eve"].into_iter().enumerate() {
        relay.handle(Instant(from as u64 * 1_000_000), &spec(who, PassthroughSource::default()));
        let units = second(&mut relay, from as u64, 64);
        assert_eq!(count(&units, MediaKind::Video), if who == "eve" { 0 } else { 50 }, "{who}");
        for unit in &units {
            let Unit::Frame(frame) = unit else { continue };
            assert!(frame.dts.0 >= last, "{who}: {} after {last}", frame.dts.0);
            last = frame.dts.0;
        }
    }
}
