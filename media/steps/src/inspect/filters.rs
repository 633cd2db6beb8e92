//! The arguments that make `ffmpeg` measure frames and audio, and print the values in its log.
//!
//! Values and the decoder's errors share one pipe, so that an error has the time of the values
//! around it. `log` reads them.

use media_model::inspection::CheckGroup;

use crate::inspect::{Tracks, catalogue::Kind, settings::Settings};

/// Frames are measured with at most this many pixels on their short side.
pub(crate) const SHORT_SIDE_MAX: f64 = 360.0;
/// Audio is measured this many dB louder. Encoders lower clipped audio a little, and this brings
/// its peaks back to full scale.
pub(crate) const GAIN_DB: f64 = 0.6;
/// Windows of audio in a second.
const WINDOWS_PER_S: u32 = 4;

/// Marks horizontal steps in the middle of the unscaled frame, sorts the columns by their place in
/// a block of 8, and leaves the share of steps at each place. Compression puts them at one place.
const BLOCKS: &str = "crop=w='min(iw,max(16,16*trunc(min(iw,640)/16)))':h='min(ih,360)',\
    format=gray,convolution=0m='0 0 0 -1 1 0 0 0 0':0rdiv=1:0bias=128,\
    lut=c0='255*gte(abs(val-128),3)',transpose,il=l=d,il=l=d,il=l=d,scale=2:8:flags=area,\
    format=yuvj444p,signalstats";
/// The noise estimate of J. Immerkaer, for each of 96 tiles. Noise is in all of them; detail
/// seldom is.
const NOISE: &str = "crop=iw*3/4:ih*3/4,extractplanes=y,\
    convolution=0m='1 -2 1 -2 4 -2 1 -2 1':0rdiv=1:0bias=128,lut=c0='abs(val-128)',\
    scale=12:8:flags=area,format=yuvj444p,signalstats";
const LEVELS: &str = "signalstats,blurdetect=block_width=32:block_height=32:block_pct=25";
const EDGES: &str = "cropdetect=limit=20:round=2:reset=1:skip=0";
const AUDIO: &str = "astats=metadata=1:reset=1:measure_perchannel=none:\
    measure_overall=RMS_level+Peak_level+Peak_count,aphasemeter=video=0";
/// The spectral flatness of each 256 ms below 4 kHz, where no codec cuts off.
const SPECTRUM: &str =
    "aresample=8000,aformat=channel_layouts=mono,aspectralstats=win_size=2048:overlap=0";

/// All arguments; `input` ends with `-i NAME`.
pub(crate) fn arguments(settings: &Settings, tracks: &Tracks, input: Vec<String>) -> Vec<String> {
    // With one thread the decoder's errors come in their place, and split no line.
    let general = "-loglevel repeat+level+info -max_error_rate 1 -filter_threads 1 -threads 1";
    let mut arguments: Vec<String> = general.split(' ').map(Into::into).chain(input).collect();
    // An output for each, so that neither waits for the other.
    let mut output = |index: u32, option: &str, filters: String| {
        let map = format!("0:{index}");
        arguments.extend(["-map", &map, option, &filters, "-f", "null", "-"].map(Into::into));
    };
    if let Some(video) = &tracks.video {
        output(video.index, "-vf", video_filters(settings));
    }
    if let Some(audio) = &tracks.audio {
        let samples = (audio.sample_rate / WINDOWS_PER_S).clamp(1_000, 100_000);
        // As integers, what a lossy codec puts beyond full scale is at full scale again.
        let windows =
            format!("volume={GAIN_DB}dB,aformat=sample_fmts=s16,asetnsamples=n={samples}:p=0");
        let [levels, spectrum] = ["audio", "spectrum"].map(|stage| print("ametadata", stage));
        let mut filters = format!("{windows},asettb=1/1000,ashowinfo,{AUDIO},{levels}");
        if settings.is_on(Kind::AudioNoise) {
            filters = format!("{filters},{SPECTRUM},{spectrum}");
        }
        output(audio.index, "-af", filters);
    }
    arguments
}

fn video_filters(settings: &Settings) -> String {
    let interval = settings.interval;
    let sample = format!(
        "select='not(eq(floor(t/{interval}),floor(prev_selected_t/{interval})))',\
         settb=1/1000,showinfo=checksum=0"
    );
    if !settings.has(CheckGroup::Picture) {
        return sample;
    }
    let side = |side| format!("'max(16,2*trunc({side}*min(1,{SHORT_SIDE_MAX}/min(iw,ih))/2))'");
    let scale = format!("scale=w={}:h={}:flags=area:out_range=tv", side("iw"), side("ih"));
    let [blocks, levels, negative, noise] =
        ["blocks", "levels", "negative", "noise"].map(|stage| print("metadata", stage));
    format!(
        "{sample},metadata=delete,split[whole][scaled];[whole]{BLOCKS},{blocks},nullsink;\
         [scaled]{scale},format=yuv420p,{LEVELS},{EDGES},{levels},\
         lutyuv=y=negval,{EDGES},{negative},{NOISE},{noise}"
    )
}

/// Prints and forgets the values so far, and then `stage=NAME`.
fn print(filter: &str, stage: &str) -> String {
    format!(
        "{filter}=add:key=stage:value={stage},{filter}=print:direct=1:file='pipe\\:2',{filter}=delete"
    )
}
