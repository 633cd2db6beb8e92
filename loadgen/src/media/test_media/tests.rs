//! Tests of the synthetic video and audio.

use std::time::Duration;

use super::{AudioSource, Encoding, Mark, PAYLOAD_MAX, Video, VideoSource, encodings};

const RUN: u32 = 7;

fn only(video: Video) -> Encoding {
    encodings(video, false, None)[0]
}

#[test]
fn a_mark_is_read_as_written_and_only_by_its_own_run() {
    let mark = Mark { sent_at: Duration::from_micros(123_456_789_012), layer: 2 };
    let mut payload = vec![9; 40];
    mark.write(RUN, &mut payload);
    assert_eq!(Mark::read(RUN, &payload), Some(mark));
    assert_eq!(Mark::read(RUN + 1, &payload), None);
    assert_eq!(Mark::read(RUN, &payload[30..]), None);
    assert_eq!(payload[..24], [9; 24]);
}

#[test]
fn simulcast_has_the_encodings_of_browsers() {
    let heights = |video, simulcast| -> Vec<u32> {
        encodings(video, simulcast, None).iter().map(|encoding| encoding.height).collect()
    };
    assert_eq!(heights(Video::P720, true), [180, 360, 720]);
    assert_eq!(heights(Video::P360, true), [180, 360]);
    assert_eq!(heights(Video::P180, true), [180]);
    assert_eq!(heights(Video::P1080, false), [1080]);
    assert!(heights(Video::Off, true).is_empty());
    assert_eq!(encodings(Video::P720, true, Some(1_500))[2].bits_per_s, 1_500_000);
}

#[test]
fn pictures_have_the_rate_of_their_encoding_and_fit_packets() {
    for video in [Video::P180, Video::P360, Video::P540, Video::P720, Video::P1080] {
        let encoding = only(video);
        let mut reel = VideoSource::new(encoding, 0, Duration::ZERO, 3);
        let mut bytes = 0;
        while reel.due() < Duration::from_secs(20) {
            let at = reel.due();
            let payloads = reel.frame(RUN, at);
            assert!(payloads.iter().all(|payload| payload.len() <= PAYLOAD_MAX));
            let last = payloads.last().expect("a picture has a packet");
            assert!(
                Mark::read(RUN, last)
                    .is_some_and(|mark| at - mark.sent_at < Duration::from_micros(1))
            );
            bytes += payloads.iter().map(Vec::len).sum::<usize>();
            assert_eq!(reel.step(at), 0);
        }
        let wanted = encoding.bits_per_s as usize / 8 * 20;
        assert!(bytes > wanted * 95 / 100 && bytes < wanted * 105 / 100, "{bytes} for {wanted}");
    }
}

#[test]
fn a_picture_that_was_asked_for_needs_no_other() {
    let mut reel = VideoSource::new(only(Video::P720), 0, Duration::ZERO, 3);
    // The lowest bit of a frame's first byte (RFC 6386 section 9.1), after the payload descriptor.
    let mut is_key = |ask: bool| {
        reel.wants_key |= ask;
        reel.frame(RUN, Duration::ZERO)[0][6] & 1 == 0
    };
    assert_eq!(
        [is_key(false), is_key(false), is_key(true), is_key(false)],
        [true, false, true, false]
    );
}

#[test]
fn who_cannot_keep_up_leaves_out_what_is_too_old() {
    let mut reel = VideoSource::new(only(Video::P720), 0, Duration::ZERO, 3);
    assert_eq!(reel.step(Duration::from_millis(500)), 0);
    assert!(reel.due() < Duration::from_millis(34), "half a second is caught up with");
    let missed = reel.step(Duration::from_secs(5));
    assert!((140..150).contains(&missed), "{missed}");
    assert!(reel.due() > Duration::from_secs(5));
}

#[test]
fn participants_speak_in_turns_and_packets_are_alike_in_size() {
    let mut voices = [0, 1].map(|me| AudioSource::new(Duration::ZERO, (me, 2)));
    for (second, speaks) in [(1, [true, false]), (5, [false, true]), (9, [true, false])] {
        let audio_frames =
            voices.each_mut().map(|voice| voice.audio(RUN, Duration::from_secs(second)));
        assert_eq!(audio_frames.each_ref().map(|audio| audio.is_speech), speaks);
        assert_eq!(audio_frames[0].payload.len(), audio_frames[1].payload.len());
        assert!(audio_frames.iter().all(|audio| Mark::read(RUN, &audio.payload).is_some()));
    }
}
