//! What one seed's encoder sends.

use std::sync::Arc;

use bytes::Bytes;
use live_core::media::{AudioConfig, Frame, Time};

use super::{
    Dice,
    clips::{Clips, Coding, GOP_FRAMES, GOPS, Picture},
};

/// The protocol in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Way {
    /// MPEG-TS in one piece.
    Srt,
    /// MPEG-TS in segments.
    HlsPull,
    /// FLV, with new parameter sets in the frames.
    Rtmp,
    /// FLV, with a sequence header for new parameter sets. RTSP's library passes them on like that.
    RtmpWithHeaders,
    Rtp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sound {
    None,
    Aac,
    /// In MPEG-TS; plain AAC elsewhere.
    Latm,
    Opus,
}

/// A step of the encoder's timestamps, by which no time passes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Jump {
    /// It applies to the frames that are decoded from here on. The first picture is a key frame.
    pub(super) at: Time,
    pub(super) by_us: i64,
    /// The protocol announces it.
    pub(super) is_marked: bool,
}

/// Seeds take turns at these ways, with a jump that is marked or not. Only MPEG-TS can mark one.
const TURNS: [(Way, bool); 8] = [
    (Way::Srt, true),
    (Way::Srt, false),
    (Way::HlsPull, true),
    (Way::HlsPull, false),
    (Way::Rtmp, false),
    (Way::RtmpWithHeaders, false),
    (Way::Rtp, false),
    (Way::Srt, true),
];
/// A second source takes its audio from so many packets later in the clip.
const SECOND_AUDIO_FROM: usize = 300;
const FRAME_US: u64 = 40_000;
const HOUR_US: i64 = 3_600_000_000;

/// The choices that a failure prints. The dice decide the details.
#[derive(Clone, Copy, Debug)]
pub(super) struct Plan {
    pub(super) way: Way,
    pub(super) coding: Coding,
    pub(super) sound: Sound,
    /// The PPS changes before one picture in so many.
    pub(super) pps_changes_every: Option<usize>,
    /// The GOP that has another size than those before.
    pub(super) resized_at: Option<usize>,
    /// When stereo becomes mono.
    pub(super) mono_from: Option<Time>,
    /// The picture before which the video pauses, and for how many microseconds.
    pub(super) pause: Option<(usize, u64)>,
    pub(super) jump: Option<Jump>,
    /// It has other colours and other noise, so that its frames are told from a first source's.
    pub(super) is_second_source: bool,
}

impl Plan {
    /// In the first round of [`TURNS`], every way has both a pause and a jump.
    pub(super) fn draw(seed: u64, dice: &mut Dice) -> Self {
        let turn = usize::try_from(seed).unwrap();
        let (way, is_marked) = TURNS[turn % TURNS.len()];
        let has_both = turn < TURNS.len() - 1;
        let sounds = [Sound::None, Sound::Aac, Sound::Aac, Sound::Latm, Sound::Opus];
        let (coding, sound) = match way {
            Way::Rtp => (Coding::Baseline, Sound::Opus),
            _ => (dice.pick(&Coding::ALL), dice.pick(&sounds)),
        };

        // With B-frames, a pause needs a key frame.
        let pauses_in = if coding == Coding::Baseline { dice.below(GOP_FRAMES) } else { 0 };
        let pauses_at = (1 + dice.below(GOPS - 1)) * GOP_FRAMES + pauses_in;
        let is_aac = matches!(sound, Sound::Aac | Sound::Latm);
        let pause =
            (has_both || dice.one_in(3)).then(|| (pauses_at, 200_000 + dice.us_below_ms(8_000)));
        let has_jump = has_both || dice.one_in(2);
        Self {
            way,
            coding,
            sound,
            pps_changes_every: dice.pick(&[None, Some(3), Some(15), Some(50)]),
            resized_at: dice.one_in(4).then(|| 1 + dice.below(GOPS - 1)),
            mono_from: (is_aac && dice.one_in(3)).then(|| Time(500_000 + dice.us_below_ms(2_500))),
            pause,
            jump: has_jump.then(|| Jump::draw(is_marked, pause, sound, dice)),
            is_second_source: false,
        }
    }

    /// By how many microseconds the encoder moves the timestamps of a frame.
    pub(super) fn jumped_us(&self, dts: Time) -> i64 {
        self.jump.filter(|jump| dts >= jump.at).map_or(0, |jump| jump.by_us)
    }
}

impl Jump {
    fn draw(is_marked: bool, pause: Option<(usize, u64)>, sound: Sound, dice: &mut Dice) -> Self {
        // Without audio, nothing in a playlist tells how long a pause with a jump in it has lasted.
        let is_known =
            |picture: &usize| sound != Sound::None || pause.is_none_or(|it| it.0 != *picture);
        let keyframes: Vec<usize> =
            (1..GOPS).map(|gop| gop * GOP_FRAMES).filter(is_known).collect();
        let picture = dice.pick(&keyframes);
        let paused_us = match pause {
            Some((at, us)) if at < picture => us,
            Some((at, us)) if at == picture => dice.pick(&[0, us / 2, us]),
            Some(_) | None => 0,
        };

        // Without their mark, these steps would be taken for rounding and for a pause.
        let steps: &[i64] =
            if is_marked { &[-800_000, 6_000_000] } else { &[-HOUR_US, -3_000_000, HOUR_US] };
        let at = Time(picture as u64 * FRAME_US - FRAME_US / 2 + paused_us);
        Self { at, by_us: dice.pick(steps), is_marked }
    }
}

/// A picture with the parameter sets that it needs.
#[derive(Clone, Debug)]
pub(super) struct TestPicture {
    pub(super) picture: Picture,
    /// All that are in force.
    pub(super) sets: Vec<Bytes>,
    /// Those that are sent with it.
    pub(super) sent_sets: Vec<Bytes>,
}

impl TestPicture {
    pub(super) fn nals(&self) -> impl Iterator<Item = &Bytes> {
        self.sent_sets.iter().chain(&self.picture.nals)
    }

    /// Its NAL units behind start codes, of which the first has four bytes.
    pub(super) fn annex_b(&self) -> Vec<u8> {
        let units = self.nals().flat_map(|nal| [0, 0, 1].iter().chain(nal.iter()));
        [&0].into_iter().chain(units).copied().collect()
    }
}

#[derive(Clone, Debug)]
pub(super) struct TestStream {
    pub(super) video: Vec<TestPicture>,
    pub(super) audio: Vec<(Arc<AudioConfig>, Frame)>,
}

impl TestStream {
    pub(super) fn make(plan: &Plan, clips: &Clips, dice: &mut Dice) -> Self {
        let video = make_video(plan, clips, dice);
        let (first, last) = (&video[0].picture, &video[video.len() - 1].picture);
        let [stereo, mono] = match plan.sound {
            Sound::None => return Self { video, audio: Vec::new() },
            Sound::Aac | Sound::Latm => clips.aac.each_ref(),
            Sound::Opus => [&clips.opus; 2],
        };

        let mut audio = Vec::new();
        for (index, frame) in stereo.frames.iter().enumerate() {
            let clip = if plan.mono_from.is_some_and(|at| frame.dts >= at) { mono } else { stereo };
            if (first.pts..=last.dts).contains(&frame.dts) {
                let from = if plan.is_second_source { SECOND_AUDIO_FROM } else { 0 };
                let data = clip.frames[from + index].data.clone();
                audio.push((Arc::clone(&clip.config), Frame { data, ..*frame }));
            }
        }
        Self { video, audio }
    }

    /// Its video without a container.
    pub(super) fn annex_b(&self) -> Vec<u8> {
        self.video.iter().flat_map(TestPicture::annex_b).collect()
    }
}

fn make_video(plan: &Plan, clips: &Clips, dice: &mut Dice) -> Vec<TestPicture> {
    let clips = clips.video(plan.coding);
    let repeats_sets = dice.one_in(2);
    let mut has_other_pps = plan.is_second_source;
    let mut video: Vec<TestPicture> = Vec::new();
    for index in 0..GOPS * GOP_FRAMES {
        let is_resized = plan.resized_at.is_some_and(|gop| index >= gop * GOP_FRAMES);
        let clip = &clips.sizes[usize::from(is_resized)];
        let mut picture = clip.pictures[index].clone();
        if let Some((_, pause_us)) = plan.pause.filter(|(at, _)| index >= *at) {
            picture.dts.0 += pause_us;
            picture.pts.0 += pause_us;
        }

        // Key frames are where encoders change most.
        let every = plan.pps_changes_every.map(|every| if picture.keyframe { 2 } else { every });
        has_other_pps ^= every.is_some_and(|every| dice.one_in(every));
        let mut sets = clip.sets.clone();
        let pps_at = sets.len() - 1;
        if has_other_pps {
            sets[pps_at] = clips.other_pps.clone();
        }

        let sent_sets = match video.last().map(|before| &before.sets) {
            _ if picture.keyframe && repeats_sets => sets.clone(),
            Some(before) if *before == sets => Vec::new(),
            Some(before) if before[..pps_at] == sets[..pps_at] => sets[pps_at..].to_vec(),
            Some(_) | None => sets.clone(),
        };
        video.push(TestPicture { picture, sets, sent_sets });
    }
    video
}
