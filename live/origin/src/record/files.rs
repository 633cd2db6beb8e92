//! The files in the folder: listing, reading, repair and screenshots.

use std::{
    collections::BTreeMap,
    fs::{self, DirEntry, File, OpenOptions},
    io,
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
    time::UNIX_EPOCH,
};

use live_core::{
    mp4::read::{BoxWalker, FileHeader, FileSection},
    record::{Mp4Concat, PARTIAL_SUFFIX, finished, is_name},
    utc::Utc,
};

use super::{
    Label, RecordedFile, RecordingSource, Recordings, RecordingsInner,
    disk::{create_growing, finish},
    label::SIDECAR_SUFFIX,
    queue::Finished,
};
use crate::clock::unix_ms;

/// What the result of joining is called until it is whole. It is thrown away if it never is.
pub(super) const JOINING: &str = ".joining";

/// Some of the recordings, in order of their names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Page {
    pub(super) recordings: Vec<RecordedFile>,
    /// After which name the next page begins, if there is one.
    pub(super) next: Option<String>,
}

impl Recordings {
    /// Finishes the copy at `mirror` of another node's growing file `name`, like a file of this
    /// node that was cut off. `false`: there was nothing in it.
    ///
    /// # Errors
    /// The disk failed, or the copy is no recording.
    pub async fn recover(&self, mirror: PathBuf, name: String, label: Label) -> io::Result<bool> {
        finished(&name, 0).ok_or(io::ErrorKind::InvalidInput)?;
        self.blocking(move |shared| {
            let (_, path) = create_growing(&shared.config.folder, &name)?;
            label.write(&path)?;
            fs::rename(mirror, &path)?;

            let Some(finished) = shared.repair(&path, label)? else { return Ok(false) };
            shared.deliver(finished, None);
            Ok(true)
        })
        .await
    }

    /// The finished files in the folder, oldest first. Without a catalog they stay there.
    ///
    /// # Errors
    /// The folder or one of the files cannot be read.
    pub async fn finished_files(&self) -> io::Result<Vec<RecordedFile>> {
        self.blocking(|shared| {
            let names = entries(&shared.config.folder, is_name)?.into_keys();
            let mut files = names.map(|name| shared.look(name)).collect::<io::Result<Vec<_>>>()?;
            files.sort_by_key(|file| file.began_at);
            Ok(files)
        })
        .await
    }

    /// Whether the folder has the file with this id, growing or finished.
    ///
    /// # Errors
    /// The disk failed.
    pub async fn has_file(&self, id: u64) -> io::Result<bool> {
        self.blocking(move |shared| {
            // With it, no label changes its name during the search.
            let _naming = shared.naming.lock();
            for entry in fs::read_dir(&shared.config.folder)? {
                let name = entry?.file_name();
                let name = name.to_str().and_then(|name| name.strip_suffix(SIDECAR_SUFFIX));
                let Some(path) = name.map(|name| shared.config.folder.join(name)) else { continue };
                if Label::read(&path).is_some_and(|label| label.id == id) && path.exists() {
                    return Ok(true);
                }
            }
            Ok(false)
        })
        .await
    }
}

impl RecordingsInner {
    /// Finishes every file that was cut off, and throws away what was half joined.
    pub(super) fn repair_all(&self) -> io::Result<()> {
        fs::create_dir_all(&self.config.folder)?;
        // Listed first, because a repair adds names that are none of its business.
        let entries: Vec<_> = fs::read_dir(&self.config.folder)?.collect();
        for entry in entries {
            let path = entry?.path();
            let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
            if name.ends_with(JOINING) {
                fs::remove_file(&path)?;
            } else if let Some(of) = name.strip_suffix(SIDECAR_SUFFIX) {
                if !self.config.folder.join(of).exists() {
                    // It may just have gone with its recording.
                    let _ = fs::remove_file(&path);
                }
            } else if name.ends_with(PARTIAL_SUFFIX) {
                let label = Label { is_cut: true, ..Label::read(&path).unwrap_or_default() };
                match self.repair(&path, label) {
                    Ok(Some(finished)) => self.deliver(finished, None),
                    Ok(None) => tracing::info!(name, "truncated recording has no media"),
                    // No finding: it concerns one file.
                    Err(error) => tracing::warn!(name, %error, "recording repair failed"),
                }
            }
        }
        Ok(())
    }

    /// Finishes a growing file behind its last whole fragment. `None`: there was nothing in it.
    pub(super) fn repair(&self, path: &Path, label: Label) -> io::Result<Option<Finished>> {
        let file = OpenOptions::new().read(true).write(true).open(path)?;
        let (mut mender, mut has_media) = (None, false);
        let whole = walk(&file, |piece| {
            match piece {
                FileSection::Head(head) => mender = Some(Mp4Concat::new(head)),
                FileSection::Fragment { moof, len, .. } => {
                    has_media = true;
                    if let Some(mender) = &mut mender {
                        mender.fragment(moof, len);
                    }
                }
            }
            Ok(())
        })?;
        let growing = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        let Some(mender) = mender.filter(|_| has_media) else {
            fs::remove_file(path)?;
            Label::remove(path);
            return Ok(None);
        };
        let Some(ending) = mender.end_truncated(growing) else {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "invalid recording name"));
        };
        file.set_len(whole)?;
        finish(self, &file, path, whole, &ending, label).map(Some)
    }

    /// Writes a screenshot of a stream.
    pub(super) fn save_screenshot(&self, subject: &RecordingSource, jpeg: &[u8]) -> io::Result<()> {
        let now_ms = unix_ms();
        let stream = subject.stream.as_ref().map_or("stream", |stream| stream.as_str());
        let name = format!("{stream}_{}.jpg", Utc::from_unix_ms(now_ms).compact());
        // Two in one second are written one after the other.
        let growing = self.config.folder.join(format!("{name}{JOINING}"));
        let _room = self.config.reserve.take(jpeg.len() as u64)?;
        fs::write(&growing, jpeg)?;

        let label = self.label(subject.clone());
        let claim = self.rename_labelled(&growing, &name, &label, |_| {})?;
        let file = RecordedFile::new(claim.name.clone(), jpeg.len() as u64, now_ms / 1_000, 0);
        let file = RecordedFile { source: subject.clone(), ..file };
        self.deliver(Finished { file, label, claim }, None);
        Ok(())
    }

    /// Finished recordings whose names begin with `prefix` and come after `after`.
    pub(super) fn list(&self, prefix: &str, after: &str, limit: usize) -> io::Result<Page> {
        let is_wanted = |name: &str| is_name(name) && name.starts_with(prefix) && name > after;
        let mut names: Vec<_> = entries(&self.config.folder, is_wanted)?.into_keys().collect();
        let more = names.len() > limit;
        names.truncate(limit);
        let next = names.last().filter(|_| more).cloned();
        // One may be deleted meanwhile.
        let recordings = names.into_iter().filter_map(|name| self.look(name).ok()).collect();
        Ok(Page { recordings, next })
    }

    /// What a file says of itself.
    pub(super) fn look(&self, name: String) -> io::Result<RecordedFile> {
        let file = File::open(self.config.folder.join(&name))?;
        let metadata = file.metadata()?;
        let bytes = metadata.len();
        if name.ends_with(".jpg") {
            let made = metadata.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
            return Ok(RecordedFile::new(name, bytes, made.as_secs(), 0));
        }
        let (began_s, lasts_ms) = read_head(&file)?.map_or((0, 0), |it| (it.made_s, it.lasts_ms));
        Ok(RecordedFile::new(name, bytes, began_s, lasts_ms))
    }
}

/// The entries of a folder whose names are wanted, by name.
pub(super) fn entries(
    folder: &Path,
    is_wanted: impl Fn(&str) -> bool,
) -> io::Result<BTreeMap<String, DirEntry>> {
    let mut entries = BTreeMap::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().into_string().ok().filter(|name| is_wanted(name));
        entries.extend(name.map(|name| (name, entry)));
    }
    Ok(entries)
}

/// A variant of a name that is taken, with `tag` before its extension.
pub(super) fn tagged(name: &str, tag: &str) -> String {
    let (stem, extension) = name.rsplit_once('.').unwrap_or((name, "mp4"));
    format!("{stem}{tag}.{extension}")
}

/// Goes through the whole pieces of a file; says where the last one ends.
pub(super) fn walk(
    file: &File,
    mut on_piece: impl FnMut(FileSection) -> io::Result<()>,
) -> io::Result<u64> {
    let mut walk = BoxWalker::new(file.metadata()?.len());
    while let Some(piece) = step(file, &mut walk)? {
        on_piece(piece)?;
    }
    Ok(walk.whole())
}

/// The head of a file, if it has a whole one.
pub(super) fn read_head(file: &File) -> io::Result<Option<FileHeader>> {
    match step(file, &mut BoxWalker::new(file.metadata()?.len()))? {
        Some(FileSection::Head(head)) => Ok(Some(head)),
        Some(FileSection::Fragment { .. }) | None => Ok(None),
    }
}

/// The next piece of a file.
pub(super) fn step(file: &File, walk: &mut BoxWalker) -> io::Result<Option<FileSection>> {
    while let Some((at, len)) = walk.wants() {
        let mut bytes = vec![0; len];
        file.read_exact_at(&mut bytes, at)?;
        let piece = walk
            .on_bytes(&bytes)
            .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
        if piece.is_some() {
            return Ok(piece);
        }
    }
    Ok(None)
}
