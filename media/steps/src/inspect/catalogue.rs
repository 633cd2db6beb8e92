//! Every check: its name, severity, weight in the score, and default limits.

use media_model::{
    inspection::{CheckGroup, Severity},
    json::is_same_name,
};

/// Names of the compatible API that no check here finds: one is a code without a public
/// specification, and the other needs a trained model.
pub(crate) const UNSUPPORTED: [&str; 2] = ["AppletCode", "AudioEvaluation"];

const PARAMETERS: &str = "DecodeParamException";
const TIMESTAMPS: &str = "TimeStampException";
const FRAMES: &str = "FrameException";
const STATUS: &str = "StreamStatusException";
const STREAM: &str = "StreamInfo";
const ODDITY: &str = "StreamAbnormalCharacteristics";
const DECODING: &str = "DecodeException";
const HLS: &str = "HLSRequirements";

/// What is fixed about a check, and its defaults.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rule {
    pub(crate) group: CheckGroup,
    pub(crate) category: Option<&'static str>,
    pub(crate) severity: Severity,
    /// How much of the score a video loses that has the fault throughout.
    pub(crate) weight: f64,
    /// In seconds.
    pub(crate) duration_min: f64,
    pub(crate) threshold: Option<Threshold>,
    /// Whether it is off unless a template names it.
    pub(crate) is_optional: bool,
}

/// A default, and the range of other values.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Threshold {
    pub(crate) default: f64,
    pub(crate) least: f64,
    pub(crate) most: f64,
}

const fn picture(severity: Severity, weight: f64, duration_min: f64) -> Rule {
    let group = CheckGroup::Picture;
    Rule {
        group,
        category: None,
        severity,
        weight,
        duration_min,
        threshold: None,
        is_optional: false,
    }
}

const fn audio(severity: Severity, weight: f64, duration_min: f64) -> Rule {
    Rule { group: CheckGroup::Audio, ..picture(severity, weight, duration_min) }
}

const fn format(category: &'static str, severity: Severity) -> Rule {
    let weight = if matches!(severity, Severity::Info | Severity::Notice) { 0.0 } else { 0.3 };
    Rule { group: CheckGroup::Format, ..picture(severity, weight, 0.0) }.of(category)
}

impl Rule {
    const fn of(self, category: &'static str) -> Self {
        Self { category: Some(category), ..self }
    }

    const fn at(self, default: f64, least: f64, most: f64) -> Self {
        Self { threshold: Some(Threshold { default, least, most }), ..self }
    }

    const fn lasting(self, duration_min: f64) -> Self {
        Self { duration_min, ..self }
    }

    const fn weighing(self, weight: f64) -> Self {
        Self { weight, ..self }
    }

    const fn optional(self) -> Self {
        Self { is_optional: true, ..self }
    }
}

macro_rules! kinds {
    ($($name:ident $description:literal $rule:expr;)*) => {
        /// A check, named as the fault that it finds.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(crate) enum Kind {
            $($name,)*
        }

        impl Kind {
            pub(crate) const ALL: &[Self] = &[$(Self::$name,)*];

            pub(crate) const fn name(self) -> &'static str {
                match self {
                    $(Self::$name => stringify!($name),)*
                }
            }

            pub(crate) const fn description(self) -> &'static str {
                match self {
                    $(Self::$name => $description,)*
                }
            }

            pub(crate) const fn rule(self) -> Rule {
                use Severity::{Error, Fatal, Info, Notice, Warning};
                match self {
                    $(Self::$name => $rule,)*
                }
            }
        }
    };
}

kinds! {
    SolidColorScreen "the picture has one colour" picture(Error, 1.0, 2.0).at(32.0, 0.0, 255.0);
    FrozenScreen "the picture does not move" picture(Error, 1.0, 5.0).at(0.1, 0.0, 255.0);
    BlackWhiteEdge "the picture has black or white edges"
        picture(Warning, 0.3, 8.0).at(2.0, 0.5, 50.0);
    Blur "the picture is blurred" picture(Warning, 0.5, 2.0).at(6.0, 1.0, 50.0);
    Mosaic "the picture shows blocks" picture(Warning, 0.5, 2.0).at(25.0, 1.0, 100.0);
    Noise "the picture is noisy" picture(Warning, 0.3, 2.0).at(6.0, 1.0, 25.0);
    LowLighting "the picture is dark" picture(Warning, 0.3, 3.0).at(40.0, 0.0, 255.0);
    HighLighting "the picture is too bright" picture(Warning, 0.3, 3.0).at(215.0, 0.0, 255.0);
    CrashScreen "damaged frames show glitches" picture(Error, 0.3, 0.0);
    Jitter "the video shakes" picture(Warning, 0.3, 2.0).at(0.7, 0.3, 6.0).optional();
    QRCode "a QR code is shown" picture(Notice, 0.0, 0.0).optional();
    BarCode "a barcode is shown" picture(Notice, 0.0, 1.0).optional();
    LowEvaluation "the score is low" picture(Notice, 0.0, 0.0).at(60.0, 0.0, 100.0).optional();

    NoVoice "the audio is silent" audio(Error, 1.0, 5.0).at(-60.0, -100.0, 0.0);
    LowVoice "the audio is quiet" audio(Warning, 0.3, 5.0).at(-40.0, -100.0, 0.0);
    HighVoice "the audio is too loud" audio(Warning, 0.3, 2.0).at(-5.0, -100.0, 0.0);
    AudioClipping "the audio is clipped" audio(Error, 0.3, 1.0).at(1.0, 0.1, 100.0);
    AudioNoise "the audio is noise" audio(Warning, 0.3, 3.0).at(0.6, 0.1, 1.0).optional();
    AudioOutOfPhase "the channels have opposite phase"
        audio(Warning, 0.3, 5.0).at(-0.9, -1.0, 0.0).of(ODDITY);

    VideoResolutionChanged "the resolution changes" format(PARAMETERS, Warning);
    AudioSampleRateChanged "the sample rate changes" format(PARAMETERS, Warning);
    AudioChannelsChanged "the number of channels changes" format(PARAMETERS, Warning);
    ParameterSetsChanged "the decoder gets new parameters" format(PARAMETERS, Notice);
    DarOrSarInvalid "the pixels have unusual proportions"
        format(PARAMETERS, Warning).at(3.0, 1.0, 100.0);
    TimestampFallback "decoding times go back" format(TIMESTAMPS, Error);
    DtsJitter "decoding times jump ahead" format(TIMESTAMPS, Warning).at(2.0, 0.1, 3_600.0);
    PtsJitter "presentation times are far from decoding times"
        format(TIMESTAMPS, Warning).at(1.0, 0.1, 3_600.0);
    AACDurationDeviation "the times of AAC frames do not match their length"
        format(TIMESTAMPS, Warning).at(10.0, 1.0, 100.0);
    AudioDroppingFrames "audio frames are missing" format(TIMESTAMPS, Warning).at(0.1, 0.0, 60.0);
    VideoDroppingFrames "video frames are missing" format(TIMESTAMPS, Warning).at(0.25, 0.0, 60.0);
    AVTimestampInterleave "audio and video are far apart in the stream"
        format(TIMESTAMPS, Warning).at(5.0, 0.1, 3_600.0);
    PtsLessThanDts "frames are to be shown before they are decoded" format(TIMESTAMPS, Error);
    FpsJitter "the frame rate changes" format(FRAMES, Notice).at(30.0, 1.0, 100.0);
    ReceiveFpsJitter "frames arrive unevenly" format(FRAMES, Notice).at(50.0, 1.0, 100.0).optional();
    ReceiveFpsTooSmall "few frames arrive" format(FRAMES, Warning).at(10.0, 0.0, 240.0).optional();
    StreamOpenFailed "the stream cannot be opened" format(STATUS, Fatal);
    StreamParseFailed "the container is damaged" format(STATUS, Error);
    StreamStalled "nothing arrives" format(STATUS, Error).lasting(5.0).weighing(1.0);
    StreamEnd "the stream has ended" format(STATUS, Info);
    VideoFirstFrameNotIdr "the first frame is no key frame" format(STREAM, Warning);
    StreamNALUError "NAL units are malformed" format(STREAM, Error);
    TsStreamNoAud "video frames lack access unit delimiters" format(STREAM, Warning);
    AudioStreamLack "there is no audio" format(STREAM, Error).lasting(3.0).weighing(1.0);
    VideoStreamLack "there is no video" format(STREAM, Error).lasting(3.0).weighing(1.0);
    LackAudioRecover "the audio is back" format(STREAM, Info).optional();
    LackVideoRecover "the video is back" format(STREAM, Info).optional();
    VideoBitrateOutofRange "the video's bit rate is high"
        format(STREAM, Warning).at(20_000.0, 1.0, 1e7).optional();
    AudioBitrateOutofRange "the audio's bit rate is high"
        format(STREAM, Warning).at(512.0, 1.0, 1e7).optional();
    VideoDecodeFailed "video cannot be decoded" format(DECODING, Error);
    AudioDecodeFailed "audio cannot be decoded" format(DECODING, Error);
    VideoDuplicatedFrame "video frames are repeated with the same time" format(ODDITY, Warning);
    AudioDuplicatedFrame "audio frames are repeated with the same time" format(ODDITY, Warning);
    VideoRotation "players must rotate the picture" format(ODDITY, Info);
    TsMultiPrograms "the transport stream has several programs" format(ODDITY, Notice);
    TimecodeTrackExist "there is a timecode track" format(ODDITY, Info);
    Mp4InvalidCodecFourcc "Apple's players refuse the sample entry" format(HLS, Notice);
    HLSBadM3u8Format "a playlist is malformed" format(HLS, Error);
    HLSInvalidMasterM3u8 "the multivariant playlist is invalid" format(HLS, Error);
    HLSInvalidMediaM3u8 "a media playlist is invalid" format(HLS, Error);
    HLSMasterM3u8Recommended "the multivariant playlist lacks what is recommended"
        format(HLS, Notice);
    HLSMediaM3u8Recommended "a media playlist lacks what is recommended" format(HLS, Notice);
    HLSMediaM3u8DiscontinuityExist "the playlist has a discontinuity" format(HLS, Info);
    HLSMediaSegmentsStreamNumChange "the number of streams changes between segments"
        format(HLS, Warning);
    HLSMediaSegmentsDTSJitterDeviation "decoding times jump between segments"
        format(HLS, Error).at(0.5, 0.05, 3_600.0);
    HLSMediaSegmentsPTSJitterDeviation "presentation times jump between segments"
        format(HLS, Error).at(0.5, 0.05, 3_600.0);
}

impl Kind {
    /// The check of this name, in any letter case.
    pub(crate) fn named(name: &str) -> Option<Self> {
        // The compatible API's manual has this spelling too.
        let name = if is_same_name(name, "BackWhiteEdge") { "BlackWhiteEdge" } else { name };
        Self::ALL.iter().copied().find(|kind| is_same_name(kind.name(), name.trim()))
    }
}
