//! `files.jsonl`, and the folder `files` with the person's uploads.

use std::sync::Arc;

use cluster_store::{ObjectId, Volume};
use futures_util::TryStreamExt as _;
use proto::{
    error::{ErrorCode, NodeError},
    im::UserId,
    store::View,
};
use serde_json::{Value, json};
use state_chat::{
    files,
    files::{File, Position},
};
use state_cluster::objects::{self, Record};

use crate::export::{
    archive::disk_failure,
    json::time,
    pages::{PAGE_ROWS, Page, Pages},
};

pub(crate) async fn write(pages: &mut Pages, volume: &Arc<Volume>) -> Result<(), NodeError> {
    let mut after = None;
    loop {
        let (files, next) = pages.read(move |rows, user| own_files(rows, user, after)).await?;
        for file in &files {
            copy(pages, volume, file).await?;
        }

        after = next;
        if after.is_none() {
            break;
        }
    }

    pages.archive.start("files.jsonl", None).await?;
    pages.append_all(list).await
}

/// A page of the person's complete files. One that only a report still holds is gone for them.
fn own_files(
    rows: &dyn View,
    user: &UserId,
    after: Option<Position>,
) -> (Vec<File>, Option<Position>) {
    let mut page = files::list(rows, Some(user), after, PAGE_ROWS);
    let next = page.last().filter(|_| page.len() == PAGE_ROWS).map(Position::of);
    page.retain(|file| file.original().is_some() && !files::is_withheld(rows, file.id));
    (page, next)
}

/// Leaves out a file that is lost, or was deleted meanwhile. Any other failure ends the attempt.
async fn copy(pages: &mut Pages, volume: &Arc<Volume>, file: &File) -> Result<(), NodeError> {
    let record = volume.find(&ObjectId::from(file.id)).await?;
    let (Record::Stored(object), Some(original)) = (record, file.original()) else { return Ok(()) };
    if object.is_lost {
        return Ok(());
    }

    let mut pieces = match volume.read(&object, &original.into(), 0..original.bytes).await {
        Err(error) if error.code == ErrorCode::FileNotFound => return Ok(()),
        pieces => pieces?,
    };
    pages.archive.start(&path_of(file), Some(original.bytes)).await?;
    while let Some(piece) = pieces.try_next().await.map_err(disk_failure)? {
        pages.archive.append(piece).await?;
    }
    Ok(())
}

fn list(rows: &dyn View, user: &UserId, after: Option<Position>) -> Page<Position> {
    let (files, next) = own_files(rows, user, after);
    Page { lines: files.iter().filter_map(|file| line(rows, file)).collect(), next }
}

fn line(rows: &dyn View, file: &File) -> Option<Value> {
    let (id, original) = (file.id.to_string(), file.original()?);
    Some(json!({
        "id": id,
        "name": file.name,
        "mime": original.mime,
        "bytes": original.bytes.to_string(),
        "sha256": hex::encode(original.sha256),
        "createdAt": time(file.created_at),
        "path": path_of(file),
        "lost": objects::is_lost(rows, &id),
    }))
}

fn path_of(file: &File) -> String {
    format!("files/{}/{}", file.id, portable_name(&file.name))
}

/// A name that stays in its folder, and whose characters every common file system takes.
fn portable_name(name: &str) -> String {
    let name =
        name.replace(|letter: char| letter.is_control() || r#"/\:*?"<>|"#.contains(letter), "_");
    match name.trim_end_matches(['.', ' ']) {
        "" => "file".to_owned(),
        name => name.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::portable_name;

    #[test]
    fn a_name_cannot_leave_its_folder() {
        for (name, portable) in [
            ("Größe 1.pdf", "Größe 1.pdf"),
            ("../../notes", ".._.._notes"),
            ("c:\\a\nb?.", "c__a_b_"),
            ("..", "file"),
            ("", "file"),
        ] {
            assert_eq!(portable_name(name), portable);
        }
    }
}
