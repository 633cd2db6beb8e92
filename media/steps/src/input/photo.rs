//! Photos in HEIC and AVIF, which steps read as an upright PNG in sRGB.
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
use media_sandbox::Workspace;
use storage_formats::{CodePoints, Damage, HeifCodec, HeifImage, Orientation, Region};

use super::{Source, orientation, probe::ask, report::Symptoms, source::PIXELS_MAX};
use crate::plan::{
    colour::to_image,
    command::{Chain, FfmpegCommand},
    frame::Size,
};

/// Of a file, which the node holds in memory, and of all its tiles, which may share their bytes.
const BYTES_MAX: u64 = 64 << 20;
/// Tiles reach beyond the photo, which is then held to [`PIXELS_MAX`].
const GRID_PIXELS_MAX: u64 = 2 * PIXELS_MAX;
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
    let (command, mut video) = grid.join(tiles, &png_name)?;
    let checksums = workspace.run(&command.program(0.0, 0.0..0.0)).await?;
    // FFmpeg passes over a frame that it cannot decode, and later tiles would move up.
    let decoded = String::from_utf8_lossy(&checksums);
    let decoded = decoded.lines().filter(|line| !line.starts_with('#')).count();
    if decoded != (grid.columns * grid.rows) as usize {
        return Err(Fault::new(FaultKind::Truncated, "a tile of the photo cannot be decoded"));
    }

    let png = ask(workspace, &png_name, 0, "", &mut Symptoms::default()).await?.source;
    orientation::turn(&mut video, grid.orientation);
    let original = MediaInfo {
        container: "mov".into(),
        bytes: grid.file_bytes,
        video: vec![video],
        ..MediaInfo::default()
    };
    Ok(Source { original: Some(Box::new(original)), ..png })
}

/// Writes the tiles of a photo as a video: HEVC as a raw stream, and AV1 in IVF.
fn write_tiles(photo: &Path, video: &Path) -> Result<Grid, Fault> {
    let file_bytes = photo.metadata()?.len();
    if file_bytes > BYTES_MAX {
        return Err(too_large());
    }
    let file = std::fs::read(photo)?;
    let found = storage_formats::inspect(&mut Cursor::new(&file)).map_err(unreadable)?;
    let image = HeifImage::read(&file, found.media_type).map_err(unreadable)?;

    let tiles = &image.colour.tiles;
    let damaged = || Fault::new(FaultKind::Truncated, "the photo has a damaged tile");
    let first = tiles.first().ok_or_else(damaged)?;
    let tile = Size(first.region.size.width, first.region.size.height);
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
    /// The command that writes the PNG and prints a line for each tile, and the photo as it is
    /// stored.
    fn join(&self, mut tiles: Source, png: &str) -> Result<(FfmpegCommand, VideoStream), Fault> {
        let Self { tile, columns, rows, visible: Region { x, y, size }, .. } = *self;
        let (width, height) = (size.width, size.height);
        let coded = tiles.require_video()?.clone();
        let mut video = VideoStream { width, height, frame_rate: 0.0, ..coded };
        let size = Size::of(&video);

        let tags = &mut tiles.traits.picture.colour;
        if let Some(code_points) = self.code_points {
            *tags = tags.overridden(code_points);
        }
        video.hdr = matches!(tags.transfer, Some("smpte2084" | "arib-std-b67"));
        // Unlike video, a photo of any size is BT.601 unless it says otherwise (ISO/IEC 23000-22).
        let matrix = *tags.matrix.get_or_insert("smpte170m");
        let range = match self.code_points {
            Some(CodePoints { is_full_range: true, .. }) => "pc",
            Some(_) => "tv",
            None => "auto",
        };
        let fitting = match self.codec {
            HeifCodec::Hevc => format!("crop={tile}:0:0:exact=1"),
            // AV1 may be coded at another resolution than it is shown at.
            HeifCodec::Av1 => format!("scale={tile}"),
        };

        let mut command = FfmpegCommand::default();
        command.reserve(size);
        let input = command.input(&tiles, "");
        let (frames, counted) = command.fork(Chain::of(input, 0).then(fitting));
        let joined =
            frames.then(format_args!("tile={columns}x{rows},crop={size}:{x}:{y}:exact=1")).then_if(
                video.pixel_format.starts_with("yuv"),
                format_args!("setparams=range={range}:colorspace={matrix}"),
            );
        // The conversion makes odd sides even.
        let photo = to_image(&mut command, joined, &tiles, &video, size, false)
            .then(format_args!("scale={size},setsar=1"))
            .turned(self.orientation);

        command.map(photo);
        command.output("-c:v png -pix_fmt rgb24 -compression_level 0 -fps_mode passthrough");
        command.output(format_args!("-f image2 -update 1 {png}"));
        command.map(counted);
        command.output("-fps_mode passthrough -f framecrc pipe:1");
        Ok((command, video))
    }
}

fn unreadable(error: storage_formats::Error) -> Fault {
    match error {
        storage_formats::Error::Io(error) => error.into(),
        storage_formats::Error::Damaged(damage @ Damage::Missing("image in HEVC or AV1")) => {
            Fault::new(FaultKind::Unsupported, damage)
        }
        storage_formats::Error::Damaged(damage) => Fault::new(FaultKind::Truncated, damage),
    }
}

fn too_large() -> Fault {
    let cause = format!("the photo has more than {PIXELS_MAX} pixels, or {BYTES_MAX} bytes");
    Fault::new(FaultKind::TooLarge, cause)
}
