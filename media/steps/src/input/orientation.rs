//! The Exif orientation of a PNG, which FFmpeg 5.1 and 7.1 do not follow.

use std::path::PathBuf;

use media_model::{Fault, FaultKind, info::VideoStream};
use platform_formats::Orientation;
use platform_runtime::spawn;

use super::Source;

/// Notes how a still image must be turned, unless FFmpeg does that, and gives it its upright size.
pub(super) async fn read(path: PathBuf, source: &mut Source) -> Result<(), Fault> {
    let Source { info, traits, .. } = source;
    if traits.picture.has_display_matrix || info.container != "png_pipe" {
        return Ok(());
    }

    let mut file = tokio::fs::File::open(path).await?.into_std().await;
    let reading = spawn::blocking(move || platform_formats::inspect(&mut file));
    let found = reading.await.map_err(|error| Fault::new(FaultKind::WorkerDied, error))?;
    // FFmpeg decodes some images whose chunks cannot be followed. Those stay as they are stored.
    let (Ok(found), Some(video)) = (found, info.video.first_mut()) else { return Ok(()) };

    traits.picture.orientation = found.orientation;
    turn(video, found.orientation);
    Ok(())
}

/// Describes a stored image as it is shown.
pub(super) const fn turn(video: &mut VideoStream, orientation: Orientation) {
    let Orientation { transposes, flips_x, flips_y } = orientation;
    video.rotation = match (transposes, flips_x, flips_y) {
        (true, true, _) => 90,
        (true, false, _) => 270,
        (false, true, true) => 180,
        (false, _, _) => 0,
    };
    if transposes {
        (video.width, video.height) = (video.height, video.width);
    }
}
