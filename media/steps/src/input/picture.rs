//! What a probe finds about the picture of the first video. Pure.

use platform_formats::{CodePoints, Orientation};
use serde_json::Value;

use super::json::{list, number, ratio, text};

/// FFmpeg's names of the tags that Stoa converts from, or passes on.
const MATRICES: [&str; 6] = ["bt709", "bt470bg", "smpte170m", "bt2020nc", "smpte240m", "fcc"];
const PRIMARIES: [&str; 6] = ["bt709", "bt470bg", "smpte170m", "bt2020", "smpte431", "smpte432"];
const TRANSFERS: [&str; 5] = ["bt709", "smpte170m", "iec61966-2-1", "smpte2084", "arib-std-b67"];
/// Their numbers, in the same order.
const MATRIX_CODES: [u8; 6] = [1, 5, 6, 9, 7, 4];
const PRIMARY_CODES: [u8; 6] = [1, 5, 6, 9, 11, 12];
const TRANSFER_CODES: [u8; 5] = [1, 6, 13, 16, 18];
/// A video is sparse if its frames come so many times faster than on average.
const SPARSE_FACTOR: f64 = 1.25;
/// The size of an `hvcC` box's content without parameter sets.
const EMPTY_HEVC_RECORD_BYTES: f64 = 23.0;
/// The same of `avcC`, with the fields of the high profiles.
const EMPTY_AVC_RECORD_BYTES: f64 = 11.0;

/// Peculiarities of a video's picture.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct PictureTraits {
    pub(crate) colour: ColourTags,
    /// Whether it is VP8 or VP9 with its transparency in a second layer.
    pub(crate) has_alpha_layer: bool,
    /// Whether the container tells players to rotate or mirror it.
    pub(crate) has_display_matrix: bool,
    /// How filters must turn a still image, because FFmpeg does not.
    pub(crate) orientation: Orientation,
    /// Whether frames are left out while nothing changes, as in screen recordings.
    pub(crate) is_sparse: bool,
    pub(crate) parameter_sets: ParameterSets,
}

/// The colour tags of a video, by FFmpeg's names. `None`: absent or unknown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ColourTags {
    pub(crate) matrix: Option<&'static str>,
    pub(crate) primaries: Option<&'static str>,
    pub(crate) transfer: Option<&'static str>,
}

impl ColourTags {
    pub(super) fn is_hdr(self) -> bool {
        matches!(self.transfer, Some("smpte2084" | "arib-std-b67"))
    }

    /// With the tags that a container states in their place (ITU-T H.273, section 8).
    pub(super) fn overridden(self, stated: CodePoints) -> Self {
        let name = |names: &[&'static str], codes: &[u8], code| {
            names.get(codes.iter().position(|known| *known == code)?).copied()
        };
        Self {
            matrix: name(&MATRICES, &MATRIX_CODES, stated.matrix).or(self.matrix),
            primaries: name(&PRIMARIES, &PRIMARY_CODES, stated.primaries).or(self.primaries),
            transfer: name(&TRANSFERS, &TRANSFER_CODES, stated.transfer).or(self.transfer),
        }
    }
}

/// Where an MP4 keeps the parameter sets of H.264 or HEVC (ISO/IEC 14496-15).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ParameterSets {
    /// In the sample entry, which Apple's players require. Also of all other files.
    #[default]
    InEntry,
    /// There, and perhaps in the samples: `hev1` or `avc3`. A remux renames the entry.
    Anywhere,
    /// Only in the samples, so that a renamed entry could not be decoded.
    InSamples,
}

impl PictureTraits {
    /// From a stream of `ffprobe`'s report, and the first frame if that was asked for.
    pub(super) fn read(stream: &Value, frame: Option<&Value>) -> Self {
        let tag = |names: &[&'static str], key: &str| {
            names.iter().copied().find(|name| *name == text(stream, key))
        };
        let colour = ColourTags {
            matrix: tag(&MATRICES, "/color_space"),
            primaries: tag(&PRIMARIES, "/color_primaries"),
            transfer: tag(&TRANSFERS, "/color_transfer"),
        };

        let record_bytes = number(stream, "/extradata_size");
        let parameter_sets = match text(stream, "/codec_tag_string") {
            "hev1" | "dvhe" if record_bytes <= EMPTY_HEVC_RECORD_BYTES => ParameterSets::InSamples,
            "avc3" if record_bytes <= EMPTY_AVC_RECORD_BYTES => ParameterSets::InSamples,
            "hev1" | "dvhe" | "avc3" => ParameterSets::Anywhere,
            _ => ParameterSets::InEntry,
        };

        let average_rate = ratio(stream, "/avg_frame_rate");
        // Of interlaced video, the base rate counts fields.
        let has_fields = matches!(text(stream, "/field_order"), "tt" | "bb" | "tb" | "bt");
        let is_sparse = average_rate > 0.0
            && !has_fields
            && ratio(stream, "/r_frame_rate") > average_rate * SPARSE_FACTOR;

        let alpha_modes = ["/tags/alpha_mode", "/tags/ALPHA_MODE"].map(|key| text(stream, key));
        let mut side_data =
            frame.into_iter().chain([stream]).flat_map(|it| list(it, "/side_data_list"));
        Self {
            colour,
            has_alpha_layer: alpha_modes.contains(&"1")
                && matches!(text(stream, "/codec_name"), "vp8" | "vp9"),
            has_display_matrix: side_data.any(|data| data.get("rotation").is_some()),
            orientation: Orientation::default(),
            is_sparse,
            parameter_sets,
        }
    }
}
