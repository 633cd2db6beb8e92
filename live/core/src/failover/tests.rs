//! Tests of the switcher, with simulated encoders and a virtual clock.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use proptest::{collection::vec, prelude::*, test_runner::RngSeed};
use proto::{media::MediaKind, time::Instant};

use super::{Input, Link, Output, Policy, Slate, SlateSupply, Source, Switcher};
use crate::media::{AudioCodec, AudioConfig, Frame, Time, Unit, VideoCodec, VideoConfig};

const PRIMARY: Source = Source::Input(Input::Primary);
const BACKUP: Source = Source::Input(Input::Backup);
const EGRESS: Source = Source::Input(Input::Egress);
const RERUN: Source = Source::Input(Input::Rerun);
const STEP_MS: u64 = 20;
const POLICY: Policy = Policy {
    slate_after: Duration::from_secs(1),
    slate_for_max: Duration::from_secs(600),
    covers_stop: false,
    switch_back_after: Duration::from_secs(10),
};

/// How an encoder sends.
#[derive(Clone, Copy, Debug)]
struct Settings {
    codec: VideoCodec,
    width: u32,
    frame_ms: u64,
    key_frame_ms: u64,
    /// How long after its decoding each frame is shown.
    delay_ms: u64,
    /// How much earlier audio is sent than the video of the same moment; `None`: there is none.
    audio_lead_ms: Option<u64>,
    audio_record: &'static [u8],
    clock_ms: u64,
}

const USUAL: Settings = Settings {
    codec: VideoCodec::H264,
    width: 160,
    frame_ms: 40,
    key_frame_ms: 2_000,
    delay_ms: 0,
    audio_lead_ms: Some(0),
    audio_record: &[0x11, 0x90],
    clock_ms: 0,
};

impl Settings {
    fn configs(self) -> Vec<Unit> {
        let Self { codec, width, .. } = self;
        let video = VideoConfig { codec, record: Bytes::new(), width, height: 120 };
        let audio = AudioConfig {
            codec: AudioCodec::Aac,
            record: Bytes::from_static(self.audio_record),
            rate_hz: 48_000,
            channels: 2,
        };
        let audio = self.audio_lead_ms.map(|_| Unit::Audio(Arc::new(audio)));
        [Unit::Video(Arc::new(video))].into_iter().chain(audio).collect()
    }

    /// The frames that are due so long after its start. Each holds its own `dts`.
    fn frames(self, age_ms: u64) -> Vec<Unit> {
        let frame = |kind, at_ms: u64, delay_ms: u64, keyframe| {
            let dts = Time::from_ms(self.clock_ms + at_ms);
            let pts = Time::from_ms(self.clock_ms + at_ms + delay_ms);
            let data = Bytes::copy_from_slice(&dts.0.to_be_bytes());
            Unit::Frame(Frame { kind, dts, pts, keyframe, data })
        };
        let is_key = age_ms.is_multiple_of(self.key_frame_ms);
        let video = frame(MediaKind::Video, age_ms, self.delay_ms, is_key);
        let video = age_ms.is_multiple_of(self.frame_ms).then_some(video);
        let audio = self.audio_lead_ms.map(|lead| frame(MediaKind::Audio, age_ms + lead, 0, true));
        video.into_iter().chain(audio).collect()
    }
}

#[derive(Clone, Copy, Debug)]
struct Encoder {
    settings: Settings,
    age_ms: u64,
    is_hung: bool,
}

/// A switcher with its encoders, and all that it has put out.
struct Studio {
    switcher: Switcher,
    now_ms: u64,
    encoders: [Option<Encoder>; Input::ALL.len()],
    outputs: Vec<(u64, Output)>,
}

impl Studio {
    fn new(policy: Policy) -> Self {
        Self {
            switcher: Switcher::new(policy),
            now_ms: 0,
            encoders: [None; Input::ALL.len()],
            outputs: Vec::new(),
        }
    }

    fn with_slate(mut self) -> Self {
        let settings = Settings { width: 162, ..USUAL };
        let frames = (0..100).flat_map(|step| settings.frames(step * STEP_MS));
        let slate = Slate::new(settings.configs().into_iter().chain(frames)).unwrap();
        self.switcher.set_slate(SlateSupply::Ready(Arc::new(slate)));
        self
    }

    const fn now(&self) -> Instant {
        Instant(self.now_ms * 1_000)
    }

    fn connect(&mut self, input: Input, settings: Settings) {
        self.encoders[input as usize] = Some(Encoder { settings, age_ms: 0, is_hung: false });
        self.switcher.handle_reopened(input);
        for config in settings.configs() {
            self.switcher.handle_unit(self.now(), input, config);
        }
    }

    fn disconnect(&mut self, input: Input, link: Link) {
        self.encoders[input as usize] = None;
        self.switcher.set_link(input, link);
    }

    fn hang(&mut self, input: Input, is_hung: bool) {
        if let Some(encoder) = &mut self.encoders[input as usize] {
            encoder.is_hung = is_hung;
        }
    }

    fn run(&mut self, ms: u64) {
        for _ in 0..ms / STEP_MS {
            let now = self.now();
            for input in Input::ALL {
                let Some(encoder) = &mut self.encoders[input as usize] else { continue };
                if !encoder.is_hung {
                    for unit in encoder.settings.frames(encoder.age_ms) {
                        self.switcher.handle_unit(now, input, unit);
                    }
                }
                encoder.age_ms += STEP_MS;
            }
            self.switcher.handle_timeout(now);
            while let Some(output) = self.switcher.poll_output() {
                self.outputs.push((self.now_ms, output));
            }
            self.now_ms += STEP_MS;
        }
    }

    fn switches(&self) -> Vec<(u64, Source)> {
        let switch = |(at_ms, output): &(u64, Output)| match output {
            Output::Switch { source, .. } => Some((*at_ms, *source)),
            Output::Unit(_) | Output::Ended | Output::Interrupted => None,
        };
        self.outputs.iter().filter_map(switch).collect()
    }

    fn last(&self) -> &(u64, Output) {
        self.outputs.last().unwrap()
    }
}

/// A studio whose two encoders have run for 5 s. The backup's key frames are 0.5 s later.
fn both_running(policy: Policy) -> Studio {
    let mut studio = Studio::new(policy).with_slate();
    studio.connect(Input::Primary, USUAL);
    studio.run(500);
    studio.connect(Input::Backup, Settings { clock_ms: 77_000, ..USUAL });
    studio.run(4_500);
    studio
}

#[test]
fn a_stream_begins_with_the_primary_although_the_backup_is_read_first() {
    let mut studio = Studio::new(POLICY);
    studio.switcher.set_link(Input::Primary, Link::Connected);
    studio.connect(Input::Backup, USUAL);
    studio.run(100);
    studio.connect(Input::Primary, USUAL);
    studio.run(3_000);

    assert_eq!(studio.switches(), [(100, PRIMARY)]);
}

#[test]
fn a_stream_begins_with_the_backup_if_the_primary_is_connected_and_silent() {
    let mut studio = Studio::new(POLICY);
    studio.switcher.set_link(Input::Primary, Link::Connected);
    studio.connect(Input::Backup, USUAL);
    studio.run(3_000);

    assert_eq!(studio.switches(), [(1_000, BACKUP)]);
}

#[test]
fn the_backup_takes_over_with_a_key_frame_that_came_during_the_silence() {
    let mut studio = both_running(POLICY);
    studio.run(1_000);
    studio.hang(Input::Primary, true);
    studio.run(2_000);

    assert_eq!(studio.switches(), [(0, PRIMARY), (6_980, BACKUP)]);
    let after_switch = studio.outputs.iter().skip_while(|(at_ms, _)| *at_ms < 6_980);
    let outputs: Vec<_> = after_switch.map(|(_, output)| output).collect();
    assert_eq!(*outputs[0], Output::Switch { source: BACKUP, splice: None });
    assert!(matches!(outputs[3], Output::Unit(Unit::Frame(key)) if key.dts.as_ms() == 6_500));
}

#[test]
fn the_primary_returns_after_it_has_worked_for_long_enough() {
    let mut studio = both_running(POLICY);
    studio.hang(Input::Primary, true);
    studio.run(4_000);
    studio.hang(Input::Primary, false);
    studio.run(8_000);
    studio.hang(Input::Primary, true);
    studio.run(2_000);
    studio.hang(Input::Primary, false);
    studio.run(20_000);
    assert_eq!(studio.switches(), [(0, PRIMARY), (6_500, BACKUP), (30_000, PRIMARY)]);
}

#[test]
fn the_backup_replaces_a_primary_that_sends_only_audio_any_more() {
    let mut studio = both_running(POLICY);
    studio.encoders[0].as_mut().unwrap().settings.frame_ms = u64::MAX;
    studio.run(30_000);
    assert_eq!(studio.switches(), [(0, PRIMARY), (10_500, BACKUP)]);
}

#[test]
fn an_audio_configuration_that_means_the_same_is_no_change() {
    let mut studio = both_running(POLICY);
    let audio_record = &[0x11, 0x90, 0x56, 0xE5, 0x00];
    studio.connect(Input::Backup, Settings { audio_record, ..USUAL });
    studio.hang(Input::Primary, true);
    studio.run(3_000);

    assert_eq!(studio.switches(), [(0, PRIMARY), (5_980, BACKUP)]);
    for (_, output) in &studio.outputs {
        if let Output::Unit(Unit::Audio(config)) = output {
            assert_eq!(config.record, USUAL.audio_record);
        }
    }
}

#[test]
fn a_short_stall_switches_nothing() {
    let mut studio = both_running(POLICY);
    studio.hang(Input::Primary, true);
    studio.run(900);
    studio.hang(Input::Primary, false);
    studio.run(5_000);
    assert_eq!(studio.switches(), [(0, PRIMARY)]);
}

#[test]
fn sparse_video_is_no_failure() {
    let mut studio = Studio::new(POLICY);
    let sparse = Settings { frame_ms: 3_000, key_frame_ms: 3_000, audio_lead_ms: None, ..USUAL };
    studio.connect(Input::Primary, sparse);
    studio.run(4_000);
    let mut studio = studio.with_slate();
    studio.run(30_000);
    assert_eq!(studio.switches(), [(0, PRIMARY)]);
}

#[test]
fn the_slate_waits_its_time_and_ends_the_stream_after_its_longest() {
    let slate_after = Duration::from_secs(3);
    let slate_for_max = Duration::from_secs(20);
    let mut studio = both_running(Policy { slate_after, slate_for_max, ..POLICY });
    studio.disconnect(Input::Primary, Link::Absent);
    studio.disconnect(Input::Backup, Link::Absent);
    studio.run(60_000);

    assert_eq!(studio.switches(), [(0, PRIMARY), (7_980, Source::Slate)]);
    assert_eq!(*studio.last(), (27_980, Output::Ended));
}

#[test]
fn a_clean_stop_goes_to_the_backup_and_then_ends_the_stream_unless_it_is_covered() {
    for covers_stop in [false, true] {
        let mut studio = both_running(Policy { covers_stop, ..POLICY });
        studio.disconnect(Input::Primary, Link::Stopped);
        studio.run(5_000);
        studio.disconnect(Input::Backup, Link::Stopped);
        studio.run(5_000);

        assert_eq!(studio.switches()[1], (6_500, BACKUP));
        if covers_stop {
            assert_eq!(studio.switches()[2], (10_980, Source::Slate));
        } else {
            assert_eq!(*studio.last(), (10_000, Output::Ended));
        }
    }
}

#[test]
fn an_evicted_encoder_is_followed_by_the_other_but_never_by_the_slate() {
    let mut studio = both_running(Policy { covers_stop: true, ..POLICY });
    studio.disconnect(Input::Primary, Link::Evicted);
    studio.run(5_000);
    studio.disconnect(Input::Backup, Link::Evicted);
    studio.run(5_000);

    assert_eq!(studio.switches(), [(0, PRIMARY), (6_500, BACKUP)]);
    assert_eq!(*studio.last(), (10_000, Output::Ended));
}

#[test]
fn a_lost_encoder_whose_slate_is_never_made_has_not_stopped() {
    let mut studio = Studio::new(Policy { slate_for_max: Duration::from_secs(5), ..POLICY });
    studio.switcher.set_slate(SlateSupply::Coming);
    studio.connect(Input::Primary, USUAL);
    studio.run(1_000);
    studio.disconnect(Input::Primary, Link::Absent);
    studio.run(10_000);

    assert_eq!(studio.last().1, Output::Interrupted);
}

#[test]
fn without_a_slate_the_loss_of_the_last_encoder_is_an_interruption() {
    let mut studio = Studio::new(POLICY);
    studio.connect(Input::Primary, USUAL);
    studio.run(1_000);
    studio.disconnect(Input::Primary, Link::Absent);
    studio.run(5_000);
    assert_eq!(*studio.last(), (1_980, Output::Interrupted));
}

#[test]
fn a_backup_with_another_codec_is_passed_over() {
    let mut studio = both_running(POLICY);
    studio.connect(Input::Backup, Settings { codec: VideoCodec::Hevc, ..USUAL });
    studio.hang(Input::Primary, true);
    studio.run(10_000);
    assert!(studio.switcher.refuses_backup());
    assert_eq!(studio.switches(), [(0, PRIMARY), (5_980, Source::Slate)]);
}

#[test]
fn a_switcher_that_takes_over_shows_the_slate() {
    let format = both_running(POLICY).switcher.format().unwrap();
    let switcher = Switcher::resume(POLICY, Instant(0), format);
    let mut studio = Studio { switcher, ..Studio::new(POLICY) }.with_slate();
    studio.run(2_000);
    assert_eq!(studio.switches(), [(1_000, Source::Slate)]);
}

#[test]
fn a_call_takes_the_show_from_a_rerun_and_both_take_it_from_the_encoders() {
    let mut studio = both_running(POLICY);
    studio.connect(Input::Rerun, USUAL);
    studio.run(1_500);
    studio.connect(Input::Egress, USUAL);
    studio.run(30_000);
    studio.disconnect(Input::Egress, Link::Stopped);
    studio.run(2_500);
    studio.disconnect(Input::Rerun, Link::Stopped);
    studio.run(5_000);

    let expected =
        [(0, PRIMARY), (5_000, RERUN), (6_500, EGRESS), (37_000, RERUN), (40_000, PRIMARY)];
    assert_eq!(studio.switches(), expected);
    check_stream(&studio.outputs);
}

#[test]
fn slides_in_a_rerun_stay_on_air_and_its_codec_does_not_refuse_the_backup() {
    let mut studio = both_running(POLICY);
    studio.connect(Input::Rerun, Settings { codec: VideoCodec::Hevc, frame_ms: 60_000, ..USUAL });
    studio.run(30_000);

    assert_eq!(studio.switches(), [(0, PRIMARY), (5_000, RERUN)]);
    assert!(!studio.switcher.refuses_backup());
}

#[test]
fn what_follows_a_call_or_a_rerun_depends_on_how_the_encoder_went() {
    let slate = Output::Switch { source: Source::Slate, splice: Some(Duration::from_millis(40)) };
    for (input, encoder, next) in [
        (Input::Egress, Link::Stopped, (13_000, Output::Interrupted)),
        (Input::Rerun, Link::Stopped, (13_000, Output::Ended)),
        (Input::Egress, Link::Absent, (13_980, slate.clone())),
        (Input::Rerun, Link::Absent, (13_980, slate)),
    ] {
        let mut studio = Studio::new(POLICY).with_slate();
        studio.connect(Input::Primary, USUAL);
        studio.run(1_000);

        // The encoder goes while the next source is connected and has sent nothing yet.
        studio.switcher.set_link(input, Link::Connected);
        studio.disconnect(Input::Primary, encoder);
        studio.run(500);
        studio.connect(input, USUAL);
        studio.run(7_500);
        studio.disconnect(Input::Primary, Link::Absent);
        studio.run(4_000);
        studio.disconnect(input, Link::Stopped);
        studio.run(3_000);

        let mut decisions = studio.outputs.iter().filter(|it| !matches!(it.1, Output::Unit(_)));
        assert_eq!(decisions.nth(2), Some(&next), "{input:?} after {encoder:?}");
    }
}

#[derive(Clone, Copy, Debug)]
enum Event {
    Connect(Settings),
    Disconnect(Link),
    Hang(bool),
}

fn settings() -> impl Strategy<Value = Settings> {
    let shape = (160..162_u32, 1..50_u64, 0..4_u64, 0..10_u64, 0..1_000_000_u64);
    shape.prop_map(|(width, group, delay, lead, clock_ms)| Settings {
        width,
        key_frame_ms: group * 40,
        delay_ms: delay * 40,
        audio_lead_ms: Some(lead * STEP_MS),
        clock_ms,
        ..USUAL
    })
}

/// What happens to which input, and how many steps pass afterwards.
fn events() -> impl Strategy<Value = Vec<(Input, Event, u64)>> {
    let input = proptest::sample::select(&Input::ALL[..]);
    let event = prop_oneof![
        settings().prop_map(Event::Connect),
        prop_oneof![Just(Link::Absent), Just(Link::Stopped)].prop_map(Event::Disconnect),
        any::<bool>().prop_map(Event::Hang),
    ];
    vec((input, event, 0..200_u64), 1..60)
}

/// Gates with a fixed seed; `PROPTEST_RNG_SEED` makes it a search.
fn config() -> ProptestConfig {
    let mut config = ProptestConfig::with_cases(64);
    if config.rng_seed == RngSeed::Random {
        config.rng_seed = RngSeed::Fixed(1_935);
    }
    config
}

/// Checks what every viewer relies on, of a stream that never goes off.
fn check_stream(outputs: &[(u64, Output)]) {
    let mut decoded = [None; 2];
    let mut shown = None;
    let mut shown_before_switch = None;
    // How far the frames of the source on air are moved, once its first has come.
    let mut offset_us = None;
    let mut is_slate = false;
    let mut switch_count = 0;
    // The time of the latest frame, and how long viewers have waited for sources that differ.
    let (mut frame_at_ms, mut closed_ms) = (0, 0);

    for (at_ms, output) in outputs {
        let frame = match output {
            Output::Switch { source, splice } => {
                if let Some(gap) = splice {
                    assert!(gap.as_millis() <= 400, "a hole of {gap:?} at {at_ms} ms");
                    closed_ms += at_ms - frame_at_ms;
                }
                shown_before_switch = shown;
                offset_us = None;
                is_slate = *source == Source::Slate;
                switch_count += 1;
                continue;
            }
            Output::Unit(Unit::Frame(frame)) => frame,
            Output::Unit(_) => continue,
            Output::Ended | Output::Interrupted => panic!("the stream went off at {at_ms} ms"),
        };

        let is_video = frame.kind == MediaKind::Video;
        assert!(offset_us.is_some() || (is_video && frame.keyframe), "no key frame at {at_ms} ms");
        assert!(decoded[usize::from(is_video)].replace(frame.dts) < Some(frame.dts), "dts rises");
        if is_video {
            assert!(shown_before_switch < Some(frame.pts), "sources do not overlap");
            shown = shown.max(Some(frame.pts));
        }

        // Audio and video stay in sync if both are moved alike. Laps move a slate further.
        let theirs = u64::from_be_bytes(frame.data[..].try_into().unwrap());
        let moved_us = i128::from(frame.dts.0) - i128::from(theirs);
        let slip_us = moved_us - *offset_us.get_or_insert(moved_us);
        assert_eq!(if is_slate { slip_us % 2_000_000 } else { slip_us }, 0, "sync at {at_ms} ms");

        // A switch may cost what B-frames and early audio were ahead, and nothing else adds up.
        assert!(frame.dts.as_ms() <= at_ms + switch_count * 400, "ahead at {at_ms} ms");
        assert!(frame.dts.as_ms() + closed_ms + 1_500 >= *at_ms, "behind at {at_ms} ms");
        frame_at_ms = *at_ms;
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn whatever_inputs_do_the_stream_goes_on_in_sync_and_returns_to_the_primary(
        events in events(),
    ) {
        let mut studio = Studio::new(Policy { covers_stop: true, ..POLICY }).with_slate();
        studio.connect(Input::Primary, USUAL);
        studio.run(100);
        for (input, event, steps) in events {
            match event {
                Event::Connect(settings) => studio.connect(input, settings),
                Event::Disconnect(link) => studio.disconnect(input, link),
                Event::Hang(is_hung) => studio.hang(input, is_hung),
            }
            studio.run(steps * STEP_MS);
        }
        studio.connect(Input::Primary, USUAL);
        studio.disconnect(Input::Egress, Link::Stopped);
        studio.disconnect(Input::Rerun, Link::Stopped);
        studio.run(13_000);

        check_stream(&studio.outputs);
        prop_assert_eq!(studio.switches().last().map(|(_, source)| *source), Some(PRIMARY));
        let freezes = studio.outputs.windows(2).map(|pair| pair[1].0 - pair[0].0);
        prop_assert!(freezes.max() <= Some(10_000), "viewers never wait longer");
    }
}
