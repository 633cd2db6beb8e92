//! A new video under an asset's old id.
//!
//! The new video arrives as an asset of its own, the *replacement*, so that it is uploaded,
//! prepared, processed and reviewed like any other while the *target* plays on. When it is due,
//! one transaction moves its files to the target and deletes those of the old video. The empty
//! replacement stays for [`SPENT_KEPT_FOR`], so that its uploader can learn how it ended.
//!
//! A person's tracks and cover stay, and so does what was made from such tracks alone. What goes
//! without a successor is named in [`Publication::lost`].
//!
//! A target has at most one replacement: a newer one deletes the older. Everything here reads and
//! writes rows, and so runs after a command's drafts are written.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    string::{String, ToString as _},
    vec,
    vec::Vec,
};
use core::time::Duration;

use proto::error::{ErrorCode, NodeError};
use serde_json::{Value, json};
use state_machine::Transaction;

use super::{
    Asset, FILES_MAX, File, Library, LibraryEvent, Publication, PublishWhen, Stage, draft,
    lost_files, rows,
};

/// How long a replacement outlasts its publication.
pub const SPENT_KEPT_FOR: Duration = Duration::from_hours(24);

impl Asset {
    /// Refuses unless another upload can replace its video.
    ///
    /// # Errors
    /// It has no complete video, or is a replacement itself.
    pub fn check_replaceable(&self) -> Result<(), NodeError> {
        if let Some(target) = &self.publication.replaces {
            let message = format!("replaces: the asset is a replacement itself; name {target}");
            return Err(NodeError::new(ErrorCode::MalformedRequest, message));
        }
        if matches!(self.stage, Stage::Uploading | Stage::Preparing) {
            let message = format!("replaces: the asset is still {}", self.stage.name());
            return Err(NodeError::new(ErrorCode::AssetNotReady, message));
        }
        Ok(())
    }
}

/// Checks the `target` of a new replacement.
pub(super) fn check(tx: &Transaction<'_>, new: &Asset, target: &str) -> Result<(), NodeError> {
    let target = rows::asset(tx, target).filter(|target| target.spec.library == new.spec.library);
    target.ok_or(ErrorCode::AssetNotFound)?.check_replaceable()
}

/// Does what follows for other assets from a change of the asset `id`.
pub(super) fn follow_change(tx: &mut Transaction<'_>, id: &str) {
    let Some(replacement) = rows::asset(tx, id) else { return };
    let publication = &replacement.publication;
    let Some(target) = publication.replaces.as_ref().filter(|_| publication.is_withheld) else {
        return;
    };
    let Some(target) = rows::asset(tx, target) else {
        return draft::delete(tx, &replacement, "asset_deleted");
    };

    let target = link(tx, target, id);
    if Publication::is_due(&replacement) {
        publish(tx, &replacement, &target);
    }
}

/// The same for an asset that has just been deleted.
pub(super) fn follow_deletion(tx: &mut Transaction<'_>, deleted: &Asset) {
    if let Some(own) = &deleted.publication.replacement
        && let Some(replacement) = rows::asset(tx, own)
    {
        draft::delete(tx, &replacement, "asset_deleted");
    }

    if let Some(target) = &deleted.publication.replaces
        && let Some(before) = rows::asset(tx, target)
        && before.publication.replacement.as_ref() == Some(&deleted.id)
    {
        let mut target = before.clone();
        target.publication.replacement = None;
        rewrite(tx, &before, target);
    }
}

/// Whether viewers get a file in place of the original: a marked rendition, or a played transcode.
pub(super) fn hides_original(file: &File) -> bool {
    let json: Value = serde_json::from_str(&file.spec.json).unwrap_or_default();
    let text = |key| json.get(key).and_then(Value::as_str);
    let is_set = |key| json.get(key) == Some(&Value::Bool(true));
    match text("role") {
        _ if text("timeline") == Some("own") => false,
        Some("rendition") => is_set("watermarked") || is_set("erased"),
        Some("transcode") => is_set("pinned"),
        _ => false,
    }
}

/// Stops the replacement `id`, whose target has just got marks. One that is not ready, or awaits a
/// task, is compared with its target later.
pub(super) fn follow_marks(tx: &mut Transaction<'_>, id: &str) {
    let Some(replacement) = rows::asset(tx, id) else { return };
    let Publication { is_withheld, awaited, fault, .. } = &replacement.publication;
    if replacement.stage != Stage::Ready || !is_withheld || !awaited.is_empty() || fault.is_some() {
        return;
    }

    let message = "the old video has been watermarked or otherwise processed since; process this \
                   one too, and publish it";
    let mut stopped = replacement.clone();
    stopped.publication.stop(json!({ "kind": "InvalidParameter", "message": message }).to_string());
    rewrite(tx, &replacement, stopped);
}

/// Makes the asset `id` the replacement of `before`, in place of any other.
fn link(tx: &mut Transaction<'_>, before: Asset, id: &str) -> Asset {
    let older = before.publication.replacement.as_deref();
    if older == Some(id) {
        return before;
    }
    if let Some(older) = older.and_then(|older| rows::asset(tx, older)) {
        draft::delete(tx, &older, "asset_deleted");
    }

    let mut target = before.clone();
    target.publication.replacement = Some(id.into());
    rewrite(tx, &before, target)
}

fn publish(tx: &mut Transaction<'_>, replacement: &Asset, before: &Asset) {
    let new = rows::files(tx, &replacement.id);
    let (kept, old) = divide(rows::files(tx, &before.id), &new);
    if kept.len() + new.len() > FILES_MAX as usize {
        let message = format!("the asset would have over {FILES_MAX} files; delete some");
        let mut stopped = replacement.clone();
        stopped.publication.stop(json!({ "kind": "TooLarge", "message": message }).to_string());
        rewrite(tx, replacement, stopped);
        return;
    }

    let mut target = with_video_of(before, replacement);
    // A person's cover stays, unless the replacement has another.
    let is_cover = |asset: &Asset, file: &File| {
        asset.cover.as_ref() == Some(&file.spec.id) && is_persons_work(file)
    };
    if new.iter().any(|file| is_cover(replacement, file))
        || !kept.iter().any(|file| is_cover(before, file))
    {
        target.cover.clone_from(&replacement.cover);
    }
    target.files = replacement.files.saturating_add(kept.len().try_into().unwrap_or(FILES_MAX));
    target.bytes = kept.iter().map(|file| file.spec.bytes).sum::<u64>() + replacement.bytes;

    let lost = lost(&old, &kept, &new);
    old.iter().for_each(|file| draft::delete_file(tx, file));
    if let Some(video) = old.first() {
        kept.into_iter().for_each(|file| outdate(tx, file, video));
    }
    for (place, file) in (0..).zip(new) {
        rows::remove_file(tx, &file);
        let position = (before.version, place);
        rows::put_file(tx, &File { asset: before.id.clone(), position, ..file });
    }
    lost_files::reflect(tx, &mut target);

    let mut spent =
        Asset { cover: None, files: 0, bytes: 0, duration_ms: 0, ..replacement.clone() };
    spent.publication.is_withheld = false;
    spent.spec.details.expires_at = Some(tx.at + SPENT_KEPT_FOR);
    spent.spec.details.category = None;
    for asset in [&mut spent, &mut target] {
        asset.publication.replacements = asset.publication.replacements.saturating_add(1);
        asset.publication.replaced_at = Some(tx.at);
        asset.publication.lost.clone_from(&lost);
        tx.emit::<Library>(vec![LibraryEvent::Replaced(asset.id.clone())]);
    }
    rewrite(tx, replacement, spent);
    let target = rewrite(tx, before, target);
    if !target.publication.is_withheld {
        draft::report(tx, &target, "asset_published");
    }
}

/// The target with all that its replacement says of the video, but for the files.
fn with_video_of(before: &Asset, replacement: &Asset) -> Asset {
    let mut target = Asset {
        stage: Stage::Ready,
        fault: None,
        info: replacement.info.clone(),
        duration_ms: replacement.duration_ms,
        encryption: replacement.encryption.clone().or_else(|| before.encryption.clone()),
        ..before.clone()
    };
    target.review.replace_by(&replacement.review);

    // The tasks that it awaited were about the old video.
    let publication = &mut target.publication;
    publication.end_waits();
    publication.is_withheld &= publication.when == PublishWhen::Manual;
    publication.replacement = None;
    publication.watermarks.clone_from(&replacement.publication.watermarks);
    target
}

/// Divides a target's `files`, oldest first, into those that stay and those that go. A machine's
/// result stays if it was made from tracks of which none goes, and has no successor among the `new`
/// files. It shows as outdated, because its sources do.
fn divide(files: Vec<File>, new: &[File]) -> (Vec<File>, Vec<File>) {
    let successors = BTreeSet::from_iter(new.iter().map(kind));
    let mut of_video = BTreeSet::new();

    files.into_iter().partition(|file| {
        if is_persons_work(file) {
            return true;
        }

        let kind = kind(file);
        let json: Value = serde_json::from_str(&file.spec.json).unwrap_or_default();
        let sources = json.get("sources").and_then(Value::as_array);
        let is_gone = |source: &Value| source.as_str().is_none_or(|id| of_video.contains(id));
        let is_of_tracks = matches!(kind.0.as_str(), "subtitles" | "chapters" | "audio" | "report")
            && sources.is_some_and(|ids| !ids.is_empty() && !ids.iter().any(is_gone));
        if !is_of_tracks {
            of_video.insert(file.spec.id.clone());
        }
        is_of_tracks && !successors.contains(&kind)
    })
}

/// A file's role, and its language if viewers choose by that.
fn kind(file: &File) -> (String, String) {
    let json: Value = serde_json::from_str(&file.spec.json).unwrap_or_default();
    let text = |key| json.get(key).and_then(Value::as_str).unwrap_or_default();
    let language =
        if matches!(text("role"), "subtitles" | "audio") { text("language") } else { "" };
    (text("role").into(), language.into())
}

/// The kinds of the `old` files that nothing takes the place of.
fn lost(old: &[File], kept: &[File], new: &[File]) -> Vec<(String, String)> {
    let mut counts = BTreeMap::<_, (usize, usize)>::new();
    for file in old {
        counts.entry(kind(file)).or_default().0 += 1;
    }
    for file in kept.iter().chain(new) {
        counts.entry(kind(file)).or_default().1 += 1;
    }

    counts.retain(|(role, _), (gone, left)| match role.as_str() {
        // Each is a result of its own. The number of other files depends on the video.
        "transcode" => left < gone,
        "rendition" | "sprite" | "snapshot" | "preview" | "cover" | "subtitles" | "chapters"
        | "audio" | "report" => *left == 0,
        _ => false,
    });
    counts.into_keys().collect()
}

/// Whether a file is a cover or a track that a person has given or pinned.
fn is_persons_work(file: &File) -> bool {
    let Ok(json) = serde_json::from_str::<Value>(&file.spec.json) else { return false };
    let text = |key| json.get(key).and_then(Value::as_str);
    let is_given = text("origin").map_or_else(|| text("task").is_none(), |it| it == "person");
    let is_pinned = json.get("pinned") == Some(&Value::Bool(true));
    match text("role") {
        Some("cover" | "subtitles" | "chapters") => is_given || is_pinned,
        Some("audio") => is_pinned,
        _ => false,
    }
}

/// Records that a track was made for a `video` which is gone, so that it shows as outdated. A dub
/// has that video's sound, so it stays outdated when its subtitles are confirmed.
fn outdate(tx: &mut Transaction<'_>, mut file: File, video: &File) {
    let json = serde_json::from_str(&file.spec.json);
    let Ok(Value::Object(mut fields)) = json else { return };
    let sources = if kind(&file).0 == "audio" {
        let subtitles = fields.get("sources").and_then(|sources| sources.get(0));
        subtitles.cloned().into_iter().chain([json!(video.spec.id)]).collect()
    } else if is_persons_work(&file) && !file.spec.is_cover {
        json!([video.spec.id])
    } else {
        return;
    };

    fields.insert("sources".into(), sources);
    file.spec.json = Value::Object(fields).to_string();
    rows::put_file(tx, &file);
}

/// Writes the next version of an asset, and returns it.
pub(super) fn rewrite(tx: &mut Transaction<'_>, before: &Asset, mut asset: Asset) -> Asset {
    asset.version += 1;
    asset.changed_at = tx.at;
    rows::remove(tx, before);
    rows::insert(tx, &asset);
    rows::note_change(tx, &asset);
    draft::announce(tx, Some(before.stage), &asset);
    asset
}
