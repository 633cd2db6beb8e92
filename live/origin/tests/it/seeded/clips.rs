//! Tiny clips that FFmpeg encodes once, and that every seed cuts its test stream from.

use std::sync::Arc;

use bytes::Bytes;
use live_core::{
    h264,
    media::{AudioConfig, Demuxed, Frame, Time, Unit, VideoCodec},
    ts::Demuxer,
};
use tokio::sync::OnceCell;

use crate::parts;

pub(super) const GOP_FRAMES: usize = 20;
pub(super) const GOPS: usize = 6;
/// Longer than the video with its longest pause.
const AUDIO_SECONDS: u32 = 14;

/// How the video is coded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Coding {
    /// H.264 with two slices in each picture, and no B-frames.
    Baseline,
    /// H.264 with a pyramid of B-frames.
    High,
    /// With B-frames too.
    Hevc,
}

/// A picture without its parameter sets.
#[derive(Clone, Debug)]
pub(super) struct Picture {
    pub(super) dts: Time,
    pub(super) pts: Time,
    pub(super) keyframe: bool,
    pub(super) nals: Vec<Bytes>,
}

/// One video. Its parameter sets end with the PPS.
#[derive(Debug)]
pub(super) struct VideoClip {
    pub(super) sets: Vec<Bytes>,
    pub(super) pictures: Vec<Picture>,
}

/// The videos of one coding.
#[derive(Debug)]
pub(super) struct VideoClips {
    pub(super) sizes: [VideoClip; 2],
    /// The same slices give other colours with it, so an output that misses it is found out.
    pub(super) other_pps: Bytes,
}

/// Noise, so that no two packets are equal.
#[derive(Debug)]
pub(super) struct AudioClip {
    pub(super) config: Arc<AudioConfig>,
    pub(super) frames: Vec<Frame>,
}

#[derive(Debug)]
pub(super) struct Clips {
    videos: Vec<VideoClips>,
    /// In stereo and in mono.
    pub(super) aac: [AudioClip; 2],
    pub(super) opus: AudioClip,
}

impl Coding {
    pub(super) const ALL: [Self; 3] = [Self::Baseline, Self::High, Self::Hevc];

    pub(super) const fn codec(self) -> VideoCodec {
        if matches!(self, Self::Hevc) { VideoCodec::Hevc } else { VideoCodec::H264 }
    }

    /// FFmpeg's name for such video without a container.
    pub(super) const fn bare_format(self) -> &'static str {
        if matches!(self, Self::Hevc) { "hevc" } else { "h264" }
    }

    fn is_parameter_set(self, nal: &[u8]) -> bool {
        match self {
            Self::Baseline | Self::High => matches!(h264::nal_type(nal), h264::SPS | h264::PPS),
            Self::Hevc => matches!(nal[0] >> 1, 32..=34),
        }
    }

    fn options(self, chroma_offset: u8) -> String {
        let gop = format!("keyint={GOP_FRAMES}:min-keyint={GOP_FRAMES}:scenecut=0:b-adapt=0");
        let x264 =
            format!("-c:v libx264 -qp 30 -x264-params {gop}:chroma-qp-offset={chroma_offset}");
        match self {
            Self::Baseline => format!("{x264}:slices=2 -profile:v baseline"),
            Self::High => x264,
            Self::Hevc => format!(
                "-c:v libx265 -preset ultrafast -x265-params \
                 {gop}:open-gop=0:wpp=0:qp=30:info=0:log-level=error:cbqpoffs={chroma_offset}"
            ),
        }
    }
}

impl Clips {
    /// The clips, which the tests of one process share.
    pub(super) async fn encoded() -> &'static Self {
        static CLIPS: OnceCell<Clips> = OnceCell::const_new();
        CLIPS.get_or_init(Self::encode).await
    }

    async fn encode() -> Self {
        let mut videos = Vec::new();
        for coding in Coding::ALL {
            let frames = GOPS * GOP_FRAMES;
            let sizes =
                [video(coding, "64x64", frames, 0).await, video(coding, "96x64", frames, 0).await];
            let other_pps = video(coding, "64x64", 2, 6).await.sets.pop().unwrap();
            assert_eq!(sizes[0].sets.last(), sizes[1].sets.last());
            assert_ne!(Some(&other_pps), sizes[0].sets.last());
            videos.push(VideoClips { sizes, other_pps });
        }
        let aac = "-c:a aac -aac_coder fast -b:a 32k";
        let aac = [audio(&format!("{aac} -ac 2")).await, audio(&format!("{aac} -ac 1")).await];
        Self { videos, aac, opus: audio("-c:a libopus -b:a 24k -ac 2").await }
    }

    pub(super) fn video(&self, coding: Coding) -> &VideoClips {
        &self.videos[coding as usize]
    }
}

/// The units of a transport stream that FFmpeg makes.
pub(super) async fn encode(source: &str, options: &str) -> Vec<Unit> {
    let arguments = format!("-v error -f lavfi -i {source} {options} -f mpegts pipe:1");
    let made = parts::run("ffmpeg", &arguments.split(' ').collect::<Vec<_>>()).await;
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));

    let mut demuxer = Demuxer::default();
    demuxer.handle_input(&made.stdout).unwrap();
    demuxer.finish().unwrap();
    std::iter::from_fn(|| demuxer.poll()).filter_map(Demuxed::into_unit).collect()
}

/// The frames among units, from the time 0 on.
pub(super) fn frames_of(units: &[Unit]) -> Vec<Frame> {
    let frame =
        |unit: &Unit| if let Unit::Frame(frame) = unit { Some(frame.clone()) } else { None };
    let frames: Vec<Frame> = units.iter().filter_map(frame).collect();
    let first = frames[0].dts;
    let moved = |at: Time| Time(at.since(first));
    frames.into_iter().map(|it| Frame { dts: moved(it.dts), pts: moved(it.pts), ..it }).collect()
}

async fn video(coding: Coding, size: &str, frames: usize, chroma_offset: u8) -> VideoClip {
    let source = format!("testsrc2=size={size}:rate=25,noise=alls=12:allf=t");
    let options = format!("-frames:v {frames} -pix_fmt yuv420p {}", coding.options(chroma_offset));
    let mut clip = VideoClip { sets: Vec::new(), pictures: Vec::new() };
    for Frame { dts, pts, keyframe, data, .. } in frames_of(&encode(&source, &options).await) {
        let nals = h264::nals(&data).map(|nal| data.slice_ref(nal));
        let (sets, nals): (Vec<_>, _) = nals.partition(|nal| coding.is_parameter_set(nal));
        if keyframe {
            clip.sets = sets;
        }
        clip.pictures.push(Picture { dts, pts, keyframe, nals });
    }
    assert_eq!(clip.pictures.len(), frames);
    clip
}

async fn audio(options: &str) -> AudioClip {
    let source = format!("anoisesrc=seed=1:sample_rate=48000:duration={AUDIO_SECONDS}");
    let units = encode(&source, options).await;
    let Unit::Audio(config) = &units[1] else { panic!("no configuration: {:?}", units[1]) };
    AudioClip { config: Arc::clone(config), frames: frames_of(&units) }
}

#[tokio::test]
async fn ffmpegs_aac_is_the_same_in_latm_as_in_adts() {
    let options = "-t 1 -ac 2 -c:a aac";
    let adts = audio(options).await;
    let latm = audio(&format!("{options} -mpegts_flags latm")).await;
    assert_eq!(latm.config, adts.config);
    assert_eq!((latm.frames.len(), adts.frames.len()), (48, 48));
    for (latm, adts) in latm.frames.iter().zip(&adts.frames) {
        assert!(latm.data == adts.data && latm.pts.0.abs_diff(adts.pts.0) < 100, "{latm:?}");
    }
}
