//! File outputs that are plain recordings: one MP4 file, without storage of its own.

use livekit_protocol as pb;
use proto::egress::{Recording, recording::is_pattern};

use super::TwirpError;

/// LiveKit's variables in paths, and ours.
const VARIABLES: [(&str, &str); 2] = [("{room_name}", "{inputName}"), ("{time}", "{startTime}")];

/// The path of the file that is asked for: one at most.
pub(super) fn path<'a>(files: &[&'a pb::EncodedFileOutput]) -> Result<Option<&'a str>, TwirpError> {
    let (file, others) = match files {
        [] => return Ok(None),
        [file, others @ ..] => (file, others),
    };
    let kind = pb::EncodedFileType::try_from(file.file_type);
    let is_mp4 =
        matches!(kind, Ok(pb::EncodedFileType::DefaultFiletype | pb::EncodedFileType::Mp4));
    if !others.is_empty() || !is_mp4 || file.filepath.ends_with(".ogg") {
        return Err(TwirpError::unimplemented("only one MP4 file is supported"));
    }
    if file.output.is_some() {
        let msg = "file storage is set in the node configuration, not per request";
        return Err(TwirpError::unimplemented(msg));
    }
    Ok(Some(&file.filepath))
}

/// A recording for the files that are asked for.
pub(super) fn recording(
    files: &[&pb::EncodedFileOutput],
    room: &str,
) -> Result<Option<Recording>, TwirpError> {
    let Some(names) = path(files)?.map(names) else { return Ok(None) };
    if !names.is_empty() && !is_pattern(&names) {
        return Err(TwirpError::invalid(
            "filepath has letters, digits, _, -, ., /, {room_name} and {time}",
        ));
    }
    Ok(Some(Recording { input_name: room.to_owned(), names, ..Recording::default() }))
}

/// A path as a pattern for names. There are no folders: a slash becomes `_`.
fn names(path: &str) -> String {
    let path = path.strip_suffix(".mp4").unwrap_or(path);
    let path = path.trim_start_matches('/').replace('/', "_");
    VARIABLES.iter().fold(path, |path, (theirs, ours)| path.replace(theirs, ours))
}
