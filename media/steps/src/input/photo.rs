//! Photos in HEIC and AVIF, which steps read as a PNG.
//!
//! Phones store a grid of tiles. FFmpeg 5.1 opens no HEIC, and 7.1 neither joins tiles nor turns
//! them. So the tiles become the frames of a video, which every version decodes.

use std::{
    fs::File,
    io::{Cursor, Write as _},
    path::Path,
};

use media_model::{
    Fault, FaultKind,
    info::{MediaInfo, VideoStream},
};
use media_sandbox::{Program, Workspace};
use platform_formats::{CodePoints, Damage, HeifCodec, HeifImage, Orientation, Region, Size};
use platform_runtime::spawn;

use super::{
    Source, headers::ask, orientation, picture::ColourTags, report::Symptoms, source::PIXELS_MAX,
};

/// Of a file, which the node holds in memory, and of all its tiles, which may share their bytes.
const BYTES_MAX: u64 = 64 << 20;
/// Tiles reach beyond the photo, which is then held to [`PIXELS_MAX`].
const GRID_PIXELS_MAX: u64 = 2 * PIXELS_MAX;
/// For a few copies of the largest grid.
const MEMORY_BYTES_MAX: u64 = 4 << 30;
/// The header of an IVF file with AV1. FFmpeg takes the size from the frames.
const IVF_HEADER: &[u8; 32] = b"DKIF\0\0\x20\0AV01\0\0\0\0\x01\0\0\0\x01\0\0\0\0\0\0\0\0\0\0\0";

/// How tiles make a photo.
#[derive(Debug)]
struct Grid {
    codec: HeifCodec,
    tile: Size,
    columns: u32,
    rows: u32,
    visible: Region,
    orientation: Orientation,
    code_points: Option<CodePoints>,
    file_bytes: u64,
}

/// Decodes the photo `name` into a PNG beside it, which is the returned source.
pub(super) async fn decode(workspace: &Workspace, name: &str) -> Result<Source, Fault> {
    let (tiles_name, png_name) = (format!("{name}.tiles"), format!("{name}.png"));
    let (from, to) = (workspace.path(name), workspace.path(&tiles_name));
    let writing = spawn::blocking(move || write_tiles(&from, &to));
    let grid = writing.await.map_err(|error| Fault::new(FaultKind::WorkerDied, error))??;

    let format = match grid.codec {
        HeifCodec::Hevc => "-f hevc",
        HeifCodec::Av1 => "-f ivf",
    };
    let tiles = ask(workspace, &tiles_name, 0, format, &mut Symptoms::default()).await?.source;
    let coded = tiles.traits.picture.colour;
    let colour = grid.code_points.map_or(coded, |stated| coded.overridden(stated));
    let checksums = workspace.run(&grid.join(&tiles, colour, &png_name)?).await?;
    // FFmpeg passes over a frame that it cannot decode, and later tiles would move up.
    let decoded = String::from_utf8_lossy(&checksums);
    let decoded = decoded.lines().filter(|line| !line.starts_with('#')).count();
    if decoded != (grid.columns * grid.rows) as usize {
        return Err(Fault::new(FaultKind::Truncated, "a tile of the photo cannot be decoded"));
    }

    let png = ask(workspace, &png_name, 0, "", &mut Symptoms::default()).await?.source;
    grid.describe(png, tiles.require_video()?, colour)
}

/// Writes the tiles of a photo as a video: HEVC as a raw stream, and AV1 in IVF.
fn write_tiles(photo: &Path, video: &Path) -> Result<Grid, Fault> {
    let file_bytes = photo.metadata()?.len();
    if file_bytes > BYTES_MAX {
        return Err(too_large());
    }
    let file = std::fs::read(photo)?;
    let found = platform_formats::inspect(&mut Cursor::new(&file)).map_err(unreadable)?;
    let image = HeifImage::read(&file, found.media_type).map_err(unreadable)?;

    let tiles = &image.colour.tiles;
    let damaged = || Fault::new(FaultKind::Truncated, "the photo has a damaged tile");
    let first = tiles.first().ok_or_else(damaged)?;
    let tile = first.region.size;
    let count = u32::try_from(tiles.len()).map_err(|_| too_large())?;
    if tile.pixels().saturating_mul(count.into()) > GRID_PIXELS_MAX
        || tiles.iter().map(|tile| tile.stored_bytes() as u64).sum::<u64>() > BYTES_MAX
    {
        return Err(too_large());
    }

    let mut video = File::create(video)?;
    if first.codec == HeifCodec::Av1 {
        video.write_all(IVF_HEADER)?;
    }
    let mut columns = 0;
    for (tile, time) in tiles.iter().zip(0_u64..) {
        let frame = tile.bitstream().ok_or_else(damaged)?;
        if first.codec == HeifCodec::Av1 {
            video.write_all(&u32::try_from(frame.len()).map_err(|_| too_large())?.to_le_bytes())?;
            video.write_all(&time.to_le_bytes())?;
        }
        video.write_all(&frame)?;
        columns += u32::from(tile.region.y == 0);
    }

    Ok(Grid {
        codec: first.codec,
        tile,
        columns,
        rows: count / columns.max(1),
        visible: image.colour.visible,
        orientation: found.orientation,
        code_points: image.code_points,
        file_bytes,
    })
}

impl Grid {
    /// The `ffmpeg` that writes the PNG, and prints a line for each tile.
    fn join(&self, tiles: &Source, colour: ColourTags, png: &str) -> Result<Program, Fault> {
        let Self { tile, columns, rows, visible: Region { x, y, size }, .. } = *self;
        let fitting = match self.codec {
            HeifCodec::Hevc => format!("crop={}:{}:0:0:exact=1", tile.width, tile.height),
            // AV1 may be coded at another resolution than it is shown at.
            HeifCodec::Av1 => format!("scale={}:{}", tile.width, tile.height),
        };
        let cropping = format!("crop={}:{}:{x}:{y}:exact=1", size.width, size.height);

        let range = match self.code_points {
            Some(CodePoints { is_full_range: true, .. }) => "pc",
            Some(_) => "tv",
            None => "auto",
        };
        // Unlike video, a photo of any size is BT.601 unless it says otherwise.
        let matrix = colour.matrix.unwrap_or("smpte170m");
        let is_yuv = tiles.require_video()?.pixel_format.starts_with("yuv");
        let matrix = if is_yuv { matrix } else { "auto" };
        let pixel_format = if colour.is_hdr() { "rgb48be" } else { "rgb24" };

        let options = format!(
            "-filter_complex [0:0]{fitting},split[tiles][counted];\
             [tiles]tile={columns}x{rows},{cropping},setparams=range={range}:colorspace={matrix},\
             scale=flags=bicubic+accurate_rnd+full_chroma_int,format={pixel_format},\
             setsar=1[photo] \
             -map [photo] -c:v png -compression_level 0 -threads 1 -fps_mode passthrough \
             -f image2 -update 1 {png} \
             -map [counted] -fps_mode passthrough -f framecrc pipe:1"
        );
        let options = options.split_whitespace().map(String::from);
        let program = Program::ffmpeg(tiles.arguments().into_iter().chain(options));
        Ok(Program { memory_bytes_max: MEMORY_BYTES_MAX, share: 0.0..0.0, ..program })
    }

    /// Gives the `png` the photo's orientation and gamut, which steps apply, and its description.
    fn describe(
        &self,
        mut png: Source,
        tile: &VideoStream,
        colour: ColourTags,
    ) -> Result<Source, Fault> {
        let mut video = VideoStream { hdr: colour.is_hdr(), ..png.require_video()?.clone() };
        orientation::turn(&mut video, self.orientation);
        png.traits.picture.orientation = self.orientation;
        png.traits.picture.colour = ColourTags { matrix: None, ..colour };
        png.info.video = vec![video.clone()];

        let VideoStream { codec, profile, pixel_format, .. } = tile.clone();
        png.original = Some(Box::new(MediaInfo {
            container: "mov".into(),
            bytes: self.file_bytes,
            video: vec![VideoStream { codec, profile, pixel_format, ..video }],
            ..MediaInfo::default()
        }));
        Ok(png)
    }
}

fn unreadable(error: platform_formats::Error) -> Fault {
    match error {
        platform_formats::Error::Io(error) => error.into(),
        platform_formats::Error::Damaged(damage @ Damage::Missing("image in HEVC or AV1")) => {
            Fault::new(FaultKind::Unsupported, damage)
        }
        platform_formats::Error::Damaged(damage) => Fault::new(FaultKind::Truncated, damage),
    }
}

fn too_large() -> Fault {
    let cause = format!("the photo has more than {PIXELS_MAX} pixels, or {BYTES_MAX} bytes");
    Fault::new(FaultKind::TooLarge, cause)
}
