//! Mixer process tests: each participant's colour and tone must appear in the output.

#[cfg(test)]
mod harness;
#[cfg(test)]
mod images;
#[cfg(test)]
mod room;

use harness::{
    output::{Viewer, loudness},
    person::Person,
};
use live_core::worker_protocol::ToMixer;
use proto::{
    egress::{Canvas, EgressSpec, Encoder, Layout, VideoSpec},
    id::TrackKey,
    media::{MediaKind, Source},
    unit::Bitrate,
};
use room::Room;

const RED: [u8; 3] = [82, 90, 240];
const BLUE: [u8; 3] = [41, 240, 110];
const GREEN: [u8; 3] = [145, 54, 34];
/// Background of a tile without video.
const NOBODY: [u8; 3] = [57, 131, 126];
const BLACK: [u8; 3] = [16, 128, 128];

/// 640x360 at 30 frames a second.
fn small(layout: Layout) -> EgressSpec {
    let video = VideoSpec {
        width: 640,
        height: 360,
        bitrate: Bitrate::from_kbps(800),
        ..VideoSpec::default()
    };
    EgressSpec { layout, video: Some(video), canvas: Canvas::default(), ..EgressSpec::default() }
}

fn is_near(seen: Option<[u8; 3]>, colour: [u8; 3]) -> bool {
    seen.is_some_and(|seen| seen.iter().zip(colour).all(|(one, other)| one.abs_diff(other) < 12))
}

#[test]
fn everybody_is_seen_in_their_box_and_heard_until_they_mute_or_leave() {
    let mut room = Room::open(small(Layout::Grid));
    room.until("an empty room is black", |seen| is_near(seen.pixel(320, 180), BLACK));
    room.enter(Person::new("ann", 1, RED, 440.0));
    room.until("ann fills the canvas", |seen| {
        is_near(seen.pixel(20, 20), RED) && seen.tone(440.0) > 0.3
    });
    room.enter(Person::new("bob", 2, BLUE, 1_000.0));
    room.until("two side by side fill the canvas", |seen| {
        is_near(seen.pixel(20, 180), RED)
            && is_near(seen.pixel(620, 180), BLUE)
            && is_near(seen.pixel(20, 20), RED)
    });
    room.until("both are heard", |seen| seen.tone(440.0) > 0.2 && seen.tone(1_000.0) > 0.2);
    let layout = room.viewer.layout.clone().expect("who is where travels in the stream");
    assert_eq!(layout["regions"][1]["uid"], "bob");
    assert_eq!([&layout["regions"][1]["x"], &layout["regions"][1]["w"]], [320, 320]);

    room.mute(0, Source::Microphone, true);
    room.until("ann is silent", |seen| seen.tone(440.0) < 0.01 && seen.tone(1_000.0) > 0.2);
    room.mute(0, Source::Camera, true);
    room.until("ann's name stands for her", |seen| is_near(seen.pixel(10, 180), NOBODY));
    room.mute(0, Source::Camera, false);
    room.participants[0].wants_keyframe = true;
    room.until("ann is back", |seen| is_near(seen.pixel(10, 180), RED));
    room.enter(Person::new("cem", 3, GREEN, 2_500.0));
    room.until("the third is below", |seen| {
        is_near(seen.pixel(320, 350), GREEN) && is_near(seen.pixel(20, 20), RED)
    });
    let bob = room.participants.remove(1);
    room.mixer.tell([ToMixer::Left { identity: bob.identity.clone() }]);
    room.until("bob is gone", |seen| {
        seen.tone(1_000.0) < 0.01 && is_near(seen.pixel(620, 180), GREEN)
    });
    room.mixer
        .tell([ToMixer::Spec(Box::new(small(Layout::Single { identity: Some("cem".into()) })))]);
    room.until("cem alone", |seen| {
        is_near(seen.pixel(20, 20), GREEN) && is_near(seen.pixel(620, 340), GREEN)
    });

    // Whatever happened, the clock went on: frames on whole multiples of their duration, audio
    // without a hole.
    let grid = |time: &u64| {
        time.div_ceil(1_000_000 / 30).abs_diff((*time * 30 + 500_000) / 1_000_000) <= 1
    };
    assert!(room.viewer.frames.iter().all(grid), "{:?}", room.viewer.frames);
    let audio = &room.viewer.audio_frames;
    assert!(audio[0] < 50_000, "sound begins with the stream: {}", audio[0]);
    assert!(
        audio.windows(2).all(|pair| (21_333..=21_334).contains(&(pair[1] - pair[0]))),
        "{audio:?}"
    );
    // Both carry the same samples, but AAC's encoder holds two frames back while a third fills.
    assert!(
        (room.opus * 960).abs_diff(audio.len() * 1_024) < 3 * 1_024,
        "{} frames of Opus, {} of AAC",
        room.opus,
        audio.len()
    );
    room.mixer.hang_up();
    assert!(room.mixer.wait().success(), "it ends with its input");
}

#[test]
fn an_emptied_room_shows_its_whiteboard_or_a_pause_sign_and_never_a_camera() {
    let mut room = Room::open(small(Layout::Grid));
    let visit = |room: &mut Room, person: Person| {
        let identity = person.identity.clone();
        let colour = person.colour;
        room.enter(person);
        room.until("the visitor is seen", |seen| is_near(seen.pixel(20, 20), colour));
        room.participants.clear();
        room.mixer.tell([ToMixer::Left { identity }]);
        room.until("the visitor has no box", |seen| {
            seen.layout.as_ref().is_some_and(|layout| layout["regions"][0].is_null())
        });
    };

    visit(&mut room, Person::new("ann", 1, RED, 440.0));
    room.until("a pause sign", |seen| {
        is_near(seen.pixel(20, 20), NOBODY) && is_near(seen.pixel(300, 180), [235, 128, 128])
    });

    room.mixer.tell([ToMixer::Board { track: TrackKey(20) }]);
    visit(&mut room, Person::new("bob", 2, BLUE, 440.0));
    for _ in 0..10 {
        room.frame();
        assert!(is_near(room.viewer.pixel(300, 180), BLUE), "the whiteboard stays");
    }
}

#[test]
fn nothing_is_heard_before_the_first_picture() {
    let mut room = Room::open(small(Layout::Grid));
    let first = (0..100).find_map(|_| room.step());
    assert_eq!((first, room.opus), (Some(MediaKind::Video), 0));
}

#[test]
fn a_clap_is_seen_and_heard_together() {
    let mut room = Room::open(small(Layout::Grid));
    let mut ann = Person::new("ann", 1, BLACK, 1_000.0);
    ann.claps = true;
    room.enter(ann);
    let (mut seen, mut heard) = (Vec::new(), Vec::new());
    let (mut was_white, mut was_loud) = (true, true);
    while seen.len() < 5 || heard.len() < 5 {
        room.frame();
        let viewer = &room.viewer;
        assert!(viewer.frames.len() < 600, "claps seen at {seen:?}, heard at {heard:?}");
        let is_white = viewer.pixel(320, 180).is_some_and(|pixel| pixel[0] > 128);
        if is_white && !was_white {
            seen.push(*viewer.frames.last().unwrap());
        }
        was_white = is_white;
        // The first loud sample behind silence, in what was decoded recently.
        let recent = &viewer.audio_part[viewer.audio_part.len().saturating_sub(4_800)..];
        let first = recent.iter().position(|value| value.abs() > 0.1);
        if let Some(first) = first.filter(|_| !was_loud) {
            let end = viewer.audio_frames.last().unwrap() + 21_333;
            heard.push(end - (recent.len() - first) as u64 * 125 / 6);
        }
        was_loud = first.is_some();
    }
    for (seen, heard) in seen.iter().zip(&heard) {
        // Half a second more: the first clap may have been seen before anything was heard.
        let off = (seen + 500_000 - heard) % 1_000_000;
        assert!(off.abs_diff(500_000) <= 45_000, "seen at {seen}, heard at {heard}");
    }
}

#[test]
fn audio_alone_is_mixed_without_a_picture() {
    let mut room = Room::open(EgressSpec::default());
    room.enter(Person::new("ann", 1, RED, 440.0));
    room.enter(Person::new("bob", 2, BLUE, 1_000.0));
    let is_heard = |audio: &[f32]| loudness(audio, 440.0) > 0.2 && loudness(audio, 1_000.0) > 0.2;
    while !(is_heard(&room.viewer.audio_part) && is_heard(&room.viewer.opus_audio)) {
        assert_ne!(room.step(), Some(MediaKind::Video));
        assert!(room.opus < 500, "never both in AAC and in Opus");
    }
    room.mixer.tell([ToMixer::Stop]);
    assert!(room.mixer.wait().success(), "it ends when told");
}

#[test]
fn lost_packets_cost_a_key_frame_and_never_the_picture() {
    let mut room = Room::open(small(Layout::Grid));
    room.enter(Person::new("ann", 1, RED, 440.0));
    room.until("ann is there", |seen| is_near(seen.pixel(320, 180), RED));
    room.loses = 20;
    for colour in [GREEN, BLUE, RED, GREEN, BLUE] {
        let before = room.participants[0].colour;
        room.participants[0].colour = colour;
        room.until("the new colour", |seen| {
            let pixel = seen.pixel(320, 180);
            assert!(is_near(pixel, before) || is_near(pixel, colour), "something else: {pixel:?}");
            is_near(pixel, colour)
        });
    }
}

/// The process can open no files any more when it hears of a name.
#[test]
fn names_are_written_in_every_script() {
    let mut room = Room::open(small(Layout::Grid));
    let ann = Person::new("ann", 1, RED, 440.0);
    let called = |name: &str| {
        let (identity, name) = (ann.identity.clone(), name.to_owned());
        [ToMixer::Member { identity, name }]
    };
    let named = ["王小明", "さくら", "김민준", "สมชาย", "דוד", "Жана"].map(called);
    let unnamed = called(" ");
    room.enter(ann);
    room.mute(0, Source::Camera, true);
    let is_written = |seen: &Viewer| {
        let is_bright = |x, y| seen.pixel(x, y).is_some_and(|pixel| pixel[0] > 180);
        (200..440).any(|x| (150..210).any(|y| is_bright(x, y)))
    };
    for name in named {
        room.mixer.tell(unnamed.clone());
        room.until("nothing but the placeholder", |seen| {
            is_near(seen.pixel(320, 180), NOBODY) && !is_written(seen)
        });
        let what = format!("{name:?}");
        room.mixer.tell(name);
        room.until(&what, is_written);
    }
}

#[test]
fn size_and_rate_change_while_audio_goes_on() {
    let mut room = Room::open(small(Layout::Grid));
    room.enter(Person::new("ann", 1, RED, 440.0));
    room.until("ann is there", |seen| is_near(seen.pixel(320, 180), RED));
    let mut spec = small(Layout::Grid);
    let video = VideoSpec { width: 320, height: 240, fps: 15, ..spec.video.unwrap() };
    spec.video = Some(video);
    room.mixer.tell([ToMixer::Spec(Box::new(spec))]);
    room.until("a smaller picture", |seen| {
        let size = seen.frame.as_ref().map(|frame| (frame.width(), frame.height()));
        size == Some((320, 240)) && is_near(seen.pixel(160, 120), RED)
    });
    let before = room.viewer.frames.len();
    room.until("another second", |seen| seen.frames.len() > before + 15);
    let steps = room.viewer.frames[before..].windows(2).map(|pair| pair[1] - pair[0]);
    assert!(steps.min().unwrap() > 66_000, "15 pictures a second: {:?}", room.viewer.frames);
    let audio = &room.viewer.audio_frames;
    let is_whole = |pair: &[u64]| (21_333..=21_334).contains(&(pair[1] - pair[0]));
    assert!(audio.windows(2).all(is_whole), "{audio:?}");
}

#[test]
fn the_free_encoder_works_where_it_is_built_in_and_is_refused_elsewhere() {
    let mut spec = small(Layout::Grid);
    spec.video = spec.video.map(|video| VideoSpec { encoder: Encoder::OpenH264, ..video });
    let mut room = Room::open(spec);
    if cfg!(feature = "openh264") {
        room.enter(Person::new("ann", 1, RED, 440.0));
        room.until("ann is there", |seen| is_near(seen.pixel(320, 180), RED));
    } else {
        assert!(!room.mixer.wait().success());
    }
}
