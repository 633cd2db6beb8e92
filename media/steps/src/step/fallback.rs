//! H.264 in SDR beside a prepared video that only some browsers play.

use media_model::{
    Fault,
    asset::FileRole,
    info::MediaInfo,
    step::{Container, VideoCodec, VideoEncoding},
};

use super::assemble::Assembly;
use crate::{
    input::{Source, examine},
    plan::{
        assembly::{Target, Track},
        container::Format,
        part::Part,
        picture::Picture,
        video::{FRAME_RATE_MAX, VideoPlan},
    },
    work::{MadeFile, StepOutcome, StepWork},
};

/// Adds a `main` file in H.264 to the results of `prepare`, if they would play as HEVC or HDR. It
/// comes last, because the newest `main` is the one that viewers download.
pub(super) async fn add(
    mut outcome: StepOutcome,
    work: &StepWork<'_>,
) -> Result<StepOutcome, Fault> {
    let remuxed;
    let played = match outcome.files.iter_mut().find(|file| file.role == FileRole::Main) {
        Some(main) if main.info.as_ref().is_some_and(needs_fallback) => {
            let file = main.path.file_name().unwrap_or_default().to_string_lossy();
            remuxed = examine(work.workspace, &file).await?;
            main.name = "remuxed.mp4".into();
            &remuxed
        }
        None if outcome.source_is_playable && needs_fallback(&work.source.info) => work.source,
        _ => return Ok(outcome),
    };

    let format = Format::of(Container::Mp4);
    let mut assembly = assembly(played)?;
    assembly.keep_frames_in_order(work.source);
    let result = assembly.write(format, "fallback", work).await?;
    let file = work.made(&result.name, "main.mp4".into(), FileRole::Main, format.media_type);
    outcome.files.push(MadeFile { playable: true, info: Some(result.info), ..file });
    Ok(outcome)
}

fn needs_fallback(info: &MediaInfo) -> bool {
    info.video.first().is_some_and(|video| video.codec == "hevc" || video.hdr)
}

/// Encodes the video with the times of its frames, and copies each AAC track with its language.
fn assembly(played: &Source) -> Result<Assembly, Fault> {
    let stream = played.require_video()?;
    let plan = VideoPlan {
        is_constant: stream.frame_rate > FRAME_RATE_MAX,
        ..VideoPlan::new(&VideoEncoding::default(), VideoCodec::H264, played, stream, None)
    };
    let target =
        Target { container: Container::Mp4, video: Track::Encode(plan), audio: Track::Absent };
    let mut assembly = Assembly::convert(&target, &Part::whole(played), &Picture::default())?;

    let tracks = played.info.audio.iter().filter(|audio| audio.codec == "aac");
    for (position, index) in tracks.map(|audio| audio.index).enumerate() {
        assembly.command.output(format_args!(
            "-map 0:{index} -c:a:{position} copy -map_metadata:s:a:{position} 0:s:{index}"
        ));
    }
    Ok(assembly)
}
