//! When a recording is over, and how its pieces are named and placed. Pure.

use media_library::api::id;
use media_model::{
    asset::{AssetFile, AssetSource, FileRole},
    unit::{Seconds, Timestamp},
};
use proto::{id::NodeId, recorded_file::RecordingSource};

/// Leaves room for the time in an asset's name.
const TITLE_CHARS_MAX: usize = 200;

/// What the log says of the recording of a source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Recorder {
    /// Nobody asks for it, or its stream is not published. A rule asks only while it is.
    Idle,
    /// Its egress waits for a node.
    Moving,
    /// A node records it.
    On(NodeId),
}

/// What a node does about an asset to which it has added a piece.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sequel {
    /// Looks again later.
    Wait,
    /// Leaves it to the node that goes on.
    Leave,
    /// Closes it.
    Close,
}

/// `may_return`: the piece was ended by this node's restart, so its encoder may come back.
pub(crate) fn sequel(recorder: Recorder, own: NodeId, may_return: bool) -> Sequel {
    match recorder {
        Recorder::On(node) if node != own => Sequel::Leave,
        Recorder::On(_) | Recorder::Moving => Sequel::Wait,
        Recorder::Idle if may_return => Sequel::Wait,
        Recorder::Idle => Sequel::Close,
    }
}

pub(crate) const fn asset_source(source: &RecordingSource) -> AssetSource {
    if source.egress.is_some() { AssetSource::Call } else { AssetSource::Live }
}

/// Such as `standup 2027-01-31 12:00 UTC`.
pub(crate) fn asset_name(title: &str, began_at: Timestamp) -> String {
    let title: String = title.chars().take(TITLE_CHARS_MAX).collect();
    let minute: String = began_at.to_string().chars().take("2027-01-31T12:00".len()).collect();
    format!("{title} {} UTC", minute.replace('T', " "))
}

/// The name says when the piece began, in Unix seconds, so that any node can place others.
pub(crate) fn piece_name(stream: &str, began_at: Timestamp) -> String {
    format!("{stream}_{}.mp4", began_at.0 / 1_000)
}

/// When a piece began, in Unix seconds.
pub(crate) fn began_s(piece: &AssetFile) -> Option<u64> {
    piece.name.strip_suffix(".mp4")?.rsplit_once('_')?.1.parse().ok()
}

/// The time of each piece from the earliest. That may arrive last, from a node that was down.
pub(crate) fn places(pieces: &[&AssetFile]) -> Vec<Seconds> {
    let first = pieces.iter().filter_map(|piece| began_s(piece)).min().unwrap_or(0);
    let place = |piece: &&AssetFile| Seconds((began_s(piece).unwrap_or(first) - first) as f64);
    pieces.iter().map(place).collect()
}

/// The id of a file that holds only until its recording goes on. Any node tells such a file by it.
pub(crate) fn provisional_id(asset: &str, file: &AssetFile) -> String {
    let at = file.at.unwrap_or_default().0.to_be_bytes();
    id::derived("FI", &[b"provisional", asset.as_bytes(), file.sha256.as_bytes(), &at])
}

pub(crate) fn is_provisional(asset: &str, file: &AssetFile) -> bool {
    file.id == provisional_id(asset, file)
}

/// Whether viewers would get a file in place of the whole recording, though that goes on after it.
pub(crate) fn would_hide_sequel(file: &AssetFile) -> bool {
    matches!(file.role, FileRole::Rendition | FileRole::Sprite | FileRole::SpriteIndex)
        && !file.has_own_timeline()
}

#[cfg(test)]
mod tests {
    use media_model::timeline::Timeline;

    use super::*;

    #[test]
    fn renditions_go_when_a_recording_goes_on_but_excerpts_and_subtitles_stay() {
        let file = |role, timeline| AssetFile { role, timeline, ..AssetFile::default() };
        assert!(would_hide_sequel(&file(FileRole::Rendition, None)));
        assert!(!would_hide_sequel(&file(FileRole::Rendition, Some(Timeline::Own))));
        assert!(!would_hide_sequel(&file(FileRole::Subtitles, None)));
    }

    #[test]
    fn only_the_last_node_closes_a_recording_and_only_when_nothing_can_follow() {
        let (own, other) = (NodeId(1), NodeId(2));
        for (recorder, may_return, expected) in [
            (Recorder::On(other), false, Sequel::Leave),
            (Recorder::On(own), false, Sequel::Wait),
            (Recorder::Moving, false, Sequel::Wait),
            (Recorder::Idle, true, Sequel::Wait),
            (Recorder::Idle, false, Sequel::Close),
        ] {
            assert_eq!(sequel(recorder, own, may_return), expected, "{recorder:?} {may_return}");
        }
    }

    #[test]
    fn a_piece_that_arrives_late_is_placed_by_its_beginning() {
        let piece =
            |ms| AssetFile { name: piece_name("a_1", Timestamp(ms)), ..AssetFile::default() };
        let pieces = [piece(1_801_353_690_000), piece(1_801_353_600_000)];
        assert_eq!(places(&pieces.each_ref()), [Seconds(90.0), Seconds(0.0)]);
        assert_eq!(asset_name("a", Timestamp(1_801_353_690_000)), "a 2027-01-31 00:01 UTC");
    }
}
