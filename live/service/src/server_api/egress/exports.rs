//! The files, segments and images of a request as exports: their buckets and their paths.
//!
//! `s3` only chooses a bucket of the configuration. Its keys, region and endpoint are never read.

use std::{ops::RangeInclusive, time::Duration};

use livekit_protocol as pb;
use proto::{
    egress::{
        AudioCoding, Container, Exports, Selection,
        export::{FileExport, ImageExport, SegmentExport, Suffix, is_path},
    },
    error::{ErrorCode, NodeError},
};

use super::{
    TwirpError,
    request::{DirectFile, EgressRequest, other_storage},
    spec::SpecReader,
};
use crate::stream_api::BucketFolder;

/// The variables of paths. A room composite has the first four, and only a track has all.
const VARIABLES: [&str; 8] = [
    "{room_name}",
    "{room_id}",
    "{time}",
    "{utc}",
    "{publisher_identity}",
    "{track_id}",
    "{track_type}",
    "{track_source}",
];
/// The seconds of a segment: LiveKit's default, and what may be asked for.
const SEGMENT_S: u32 = 4;
const SEGMENT_S_RANGE: RangeInclusive<u32> = 1..=60;

/// How the paths of one kind of request are read.
#[derive(Clone, Copy)]
struct Paths {
    variables: &'static [&'static str],
    /// What a file is called whose path has no name.
    usual_name: &'static str,
}

impl SpecReader<'_> {
    pub(super) fn exports(&self, request: &EgressRequest<'_>) -> Result<Exports, TwirpError> {
        let counts = [
            ("file_outputs", request.files.len()),
            ("segment_outputs", request.segments.len()),
            ("image_outputs", request.images.len()),
        ];
        if let Some((field, _)) = counts.iter().find(|(_, count)| *count > 1) {
            return Err(TwirpError::unimplemented(&format!("{field}: only one is supported")));
        }

        let paths = Paths::of(request.selection.as_ref());
        let file = match (&request.direct_file, request.files.first()) {
            // The state machine chooses the container by the track.
            (Some(DirectFile { path, s3 }), _) => {
                Some(self.file(path, *s3, Container::Mp4, paths)?)
            }
            (None, Some(file)) => Some(self.encoded_file(request, file, paths)?),
            (None, None) => None,
        };
        Ok(Exports {
            file,
            segments: request.segments.first().map(|it| self.segments(it, paths)).transpose()?,
            images: request.images.first().map(|it| self.images(it, paths)).transpose()?,
        })
    }

    fn encoded_file(
        &self,
        request: &EgressRequest<'_>,
        file: &pb::EncodedFileOutput,
        paths: Paths,
    ) -> Result<FileExport, TwirpError> {
        use pb::EncodedFileType as Type;

        let s3 = match &file.output {
            Some(pb::encoded_file_output::Output::S3(s3)) => Some(s3),
            Some(_) => return Err(other_storage()),
            None => None,
        };
        let may_be_ogg = request.audio_only
            && request.stream_urls.is_empty()
            && request.segments.is_empty()
            && request.encoding.audio_coding()? != Some(AudioCoding::Aac);
        let extension = file.filepath.rsplit_once('.').map(|(_, extension)| extension);
        let container = match (Type::try_from(file.file_type), extension) {
            (Ok(Type::Mp4), _) | (Ok(Type::DefaultFiletype), Some("mp4")) => Container::Mp4,
            (Ok(Type::Ogg), _) | (Ok(Type::DefaultFiletype), Some("ogg")) => Container::Ogg,
            (Ok(Type::Mp3), _) | (Ok(Type::DefaultFiletype), Some("mp3")) => Container::Mp3,
            (Ok(Type::Mcap) | Err(_), _) | (_, Some("webm")) => {
                let msg = "file_type: only MP4, OGG and MP3 are supported";
                return Err(TwirpError::unimplemented(msg));
            }
            (Ok(Type::DefaultFiletype), _) if request.encoding.is_mp3() => Container::Mp3,
            (Ok(Type::DefaultFiletype), _) if may_be_ogg => Container::Ogg,
            (Ok(Type::DefaultFiletype), _) => Container::Mp4,
        };
        self.file(&file.filepath, s3, container, paths)
    }

    fn file(
        &self,
        path: &str,
        s3: Option<&pb::S3Upload>,
        container: Container,
        paths: Paths,
    ) -> Result<FileExport, TwirpError> {
        let is_container = |extension| Container::ALL.iter().any(|it| it.extension() == extension);
        let stem = path.rsplit_once('.').filter(|(_, extension)| is_container(*extension));
        let path = paths.read("filepath", stem.map_or(path, |(stem, _)| stem))?;
        Ok(match self.bucket(s3)? {
            Some(BucketFolder { bucket, folder }) => {
                FileExport { bucket: Some(bucket), path: format!("{folder}{path}"), container }
            }
            None => FileExport { bucket: None, path, container },
        })
    }

    fn segments(
        &self,
        output: &pb::SegmentedFileOutput,
        paths: Paths,
    ) -> Result<SegmentExport, TwirpError> {
        let seconds =
            if output.segment_duration == 0 { SEGMENT_S } else { output.segment_duration };
        if !SEGMENT_S_RANGE.contains(&seconds) {
            return Err(TwirpError::invalid("segment_duration must be from 1 to 60"));
        }
        let suffix = match pb::SegmentedFileSuffix::try_from(output.filename_suffix) {
            Ok(pb::SegmentedFileSuffix::Index) => Suffix::Index,
            Ok(pb::SegmentedFileSuffix::Timestamp) => Suffix::Timestamp,
            Err(_) => return Err(unknown_suffix()),
        };
        let s3 = match &output.output {
            Some(pb::segmented_file_output::Output::S3(s3)) => Some(s3),
            Some(_) => return Err(other_storage()),
            None => None,
        };
        let BucketFolder { bucket, folder } = self.required_bucket("segment_outputs", s3)?;

        // Each of the two lends the other the folder or the name that it lacks.
        let playlist = output.playlist_name.strip_suffix(".m3u8").unwrap_or(&output.playlist_name);
        let (playlist_folder, playlist_name) = split(playlist);
        let (prefix_folder, prefix_name) = split(&output.filename_prefix);
        let shared_folder = or(playlist_folder, prefix_folder);
        let own_folder = prefix_folder.strip_prefix(shared_folder).unwrap_or(prefix_folder);
        let playlist = format!("{shared_folder}{}", or(playlist_name, prefix_name));
        let prefix = format!("{own_folder}{}", or(prefix_name, playlist_name));
        let playlist = paths.read("playlist_name", &playlist)?;
        let live_playlist = paths.read_live_playlist(&output.live_playlist_name, &playlist)?;
        Ok(SegmentExport {
            bucket,
            playlist: format!("{folder}{playlist}.m3u8"),
            live_playlist: live_playlist.map(|path| format!("{folder}{path}.m3u8")),
            prefix: paths.read("filename_prefix", &prefix)?,
            suffix,
            duration: Duration::from_secs(seconds.into()),
            count: 0,
        })
    }

    fn images(&self, output: &pb::ImageOutput, paths: Paths) -> Result<ImageExport, TwirpError> {
        if pb::ImageCodec::try_from(output.image_codec).is_err() {
            return Err(TwirpError::unimplemented("image_codec: only JPEG is supported"));
        }
        let suffix = match pb::ImageFileSuffix::try_from(output.filename_suffix) {
            Ok(pb::ImageFileSuffix::ImageSuffixIndex) => Suffix::Index,
            Ok(pb::ImageFileSuffix::ImageSuffixTimestamp) => Suffix::Timestamp,
            Ok(pb::ImageFileSuffix::ImageSuffixNoneOverwrite) => Suffix::Overwrite,
            Err(_) => return Err(unknown_suffix()),
        };
        let s3 = match &output.output {
            Some(pb::image_output::Output::S3(s3)) => Some(s3),
            Some(_) => return Err(other_storage()),
            None => None,
        };
        let BucketFolder { bucket, folder } = self.required_bucket("image_outputs", s3)?;
        let prefix = paths.read("filename_prefix", &output.filename_prefix)?;
        Ok(ImageExport { bucket, prefix: format!("{folder}{prefix}"), suffix })
    }

    /// As [`Self::whole_bucket`]. Applications share the buckets, so each gets a folder in them.
    fn bucket(&self, s3: Option<&pb::S3Upload>) -> Result<Option<BucketFolder>, TwirpError> {
        let mut found = self.whole_bucket(s3)?;
        let application = self.state.keys.application_of(self.api_key);
        if let Some((found, application)) = found.as_mut().zip(application) {
            found.folder = format!("{}{application}/", found.folder);
        }
        Ok(found)
    }

    /// The bucket that an output names, or else that of `live.store`, if there is one.
    fn whole_bucket(&self, s3: Option<&pb::S3Upload>) -> Result<Option<BucketFolder>, TwirpError> {
        let origin = self.state.config.origin.as_ref();
        let Some(s3) = s3 else { return Ok(origin.and_then(|origin| origin.bucket(None))) };

        let unsupported = [
            ("metadata", !s3.metadata.is_empty()),
            ("tagging", !s3.tagging.is_empty()),
            ("content_disposition", !s3.content_disposition.is_empty()),
        ];
        if let Some((field, _)) = unsupported.iter().find(|(_, is_given)| *is_given) {
            return Err(TwirpError::unimplemented(&format!("s3.{field} is not supported")));
        }
        let msg = "s3.bucket is neither live.store.bucket nor among egress.buckets in the node's \
                   configuration; the keys of a request are not used";
        let found = origin.and_then(|origin| origin.bucket(Some(&s3.bucket)));
        found.map(Some).ok_or_else(|| TwirpError::invalid(msg))
    }

    fn required_bucket(
        &self,
        field: &str,
        s3: Option<&pb::S3Upload>,
    ) -> Result<BucketFolder, TwirpError> {
        let message = format!("{field} need a bucket: name one in s3, or configure live.store");
        self.bucket(s3)?
            .ok_or_else(|| NodeError::new(ErrorCode::PreconditionFailed, message).into())
    }
}

impl Paths {
    fn of(selection: Option<&Selection>) -> Self {
        let (count, usual_name) = match selection {
            None => (4, "{room_name}-{time}"),
            Some(Selection::Participant { .. } | Selection::Tracks { .. }) => {
                (5, "{publisher_identity}-{time}")
            }
            Some(Selection::Track(_)) => (VARIABLES.len(), "{track_id}-{time}"),
        };
        let variables: &'static [&'static str] = &VARIABLES;
        Self { variables: variables.get(..count).unwrap_or(variables), usual_name }
    }

    /// The path in a field, with a name. Its variables stay.
    fn read(self, field: &str, path: &str) -> Result<String, TwirpError> {
        let (folder, name) = split(path);
        let path = format!("{folder}{}", or(name, self.usual_name));
        let sample = self.variables.iter().fold(path.clone(), |path, name| path.replace(name, "_"));
        if is_path(&sample) {
            return Ok(path);
        }
        let variables = self.variables.join(", ");
        Err(TwirpError::invalid(&format!(
            "{field} has up to 900 bytes, no part that is empty, . or .., and no variables but {variables}"
        )))
    }

    /// The path of a live playlist, if `name` asks for one. Neither it nor `playlist` has an
    /// extension.
    fn read_live_playlist(self, name: &str, playlist: &str) -> Result<Option<String>, TwirpError> {
        if name.is_empty() {
            return Ok(None);
        }
        let (own_folder, name) = split(name.strip_suffix(".m3u8").unwrap_or(name));
        let (folder, _) = split(playlist);
        let path = self.read("live_playlist_name", &format!("{}{name}", or(own_folder, folder)))?;
        if split(&path).0 != folder || path == playlist {
            let msg = "live_playlist_name must be another name in the folder of the playlist";
            return Err(TwirpError::invalid(msg));
        }
        Ok(Some(path))
    }
}

/// The folder of a path with its final slash, from the bucket's root, and the name.
fn split(path: &str) -> (&str, &str) {
    let path = path.strip_prefix("./").unwrap_or(path).trim_start_matches('/');
    path.split_at(path.rfind('/').map_or(0, |slash| slash + 1))
}

const fn or<'a>(text: &'a str, otherwise: &'a str) -> &'a str {
    if text.is_empty() { otherwise } else { text }
}

fn unknown_suffix() -> TwirpError {
    TwirpError::unimplemented("this filename_suffix is not supported")
}
