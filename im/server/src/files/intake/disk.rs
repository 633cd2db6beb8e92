//! The blocking work: inspecting, cleaning and writing files.

use std::{
    fs::File,
    io::{self, BufWriter, Write as _},
    path::Path,
};

use crate::files::intake::{Error, Prepared, Thumbnail, worker::Image};

/// Inspects `upload` and, if it has metadata, writes a copy without into `folder`.
pub(crate) fn clean(upload: &Path, folder: &Path) -> Result<Prepared, Error> {
    let mut file = File::open(upload)?;
    let found = platform_formats::inspect(&mut file)?;
    let path = if found.is_clean() { upload.to_owned() } else { folder.join("clean") };
    if !found.is_clean() {
        let mut copy = BufWriter::new(File::create(&path)?);
        found.write_clean(&mut file, &mut copy)?;
        copy.flush()?;
        copy.get_ref().sync_data()?;
    }
    Ok(Prepared {
        media_type: found.media_type,
        bytes: path.metadata()?.len(),
        path,
        size: found.size(),
        duration_ms: found.duration_ms,
        is_animated: found.is_animated,
        blurhash: None,
        thumbnails: Vec::new(),
        thumbnails_failed: false,
    })
}

/// Writes a thumbnail into `folder`.
pub(crate) fn write_thumbnail(image: &Image, folder: &Path) -> io::Result<Thumbnail> {
    let &Image { variant, media_type, size, ref bytes } = image;
    let path = folder.join(format!("thumbnail-{}", variant.side()));
    let mut file = File::create(&path)?;
    file.write_all(bytes)?;
    file.sync_data()?;
    Ok(Thumbnail { variant, media_type, size, path, bytes: bytes.len() as u64 })
}
