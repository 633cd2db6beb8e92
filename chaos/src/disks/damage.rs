//! The kinds of files in a folder, and what can befall one.

use std::{
    collections::BTreeMap,
    fmt,
    fs::{self, OpenOptions},
    io,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};

use super::stage::Copies;
use crate::rng::Rng;

/// What befalls a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Damage {
    FlippedBit,
    CutShort,
    Deleted,
    OlderCopy,
    OtherCluster,
}

/// A file that was damaged.
pub(super) struct DamagedFile {
    pub(super) kind: String,
    pub(super) path: PathBuf,
    /// The data or backup folder.
    root: PathBuf,
    damage: Damage,
    /// What it held afterwards; `None` if it was deleted.
    bytes: Option<Vec<u8>>,
}

impl Damage {
    pub(super) const ALL: [Self; 5] =
        [Self::FlippedBit, Self::CutShort, Self::Deleted, Self::OlderCopy, Self::OtherCluster];

    /// Damages a file of a folder. Each kind that this damage can change is as likely as another.
    pub(super) fn inflict(self, folder: &Path, rng: &mut Rng) -> Result<DamagedFile> {
        let copies = Copies::of(folder);
        let sources = match self {
            Self::OlderCopy => kinds(&copies.older)?,
            Self::OtherCluster => kinds(&copies.foreign)?,
            _ => BTreeMap::new(),
        };

        let mut kinds: Vec<_> = kinds(folder)?.into_iter().collect();
        while !kinds.is_empty() {
            let (kind, files) = kinds.swap_remove(rng.index(kinds.len()));
            let path = rng.pick(&files).context("a kind without files")?.clone();
            // A running node may have replaced it meanwhile.
            let Ok(sound) = fs::read(&path) else { continue };

            let others = sources.get(&kind).map(Vec::as_slice).unwrap_or_default();
            let namesake = others.iter().find(|other| other.file_name() == path.file_name());
            // A file that never changes is swapped for another of its kind.
            let differs = |other: &&PathBuf| fs::read(other).is_ok_and(|bytes| bytes != sound);
            let source = namesake.filter(differs).or_else(|| others.iter().find(differs));
            if self.change(&path, &sound, source, rng)? {
                return Ok(DamagedFile {
                    kind,
                    bytes: fs::read(&path).ok(),
                    path,
                    root: folder.to_owned(),
                    damage: self,
                });
            }
        }
        anyhow::bail!("{self:?} changes no file of {}", folder.display())
    }

    /// Changes a file in place, as a disk does. Returns false if there is nothing to change.
    fn change(
        self,
        path: &Path,
        sound: &[u8],
        source: Option<&PathBuf>,
        rng: &mut Rng,
    ) -> io::Result<bool> {
        let used = written_length(sound);
        if used == 0 {
            return Ok(false);
        }

        let at = rng.index(used);
        let file = OpenOptions::new().write(true).open(path)?;
        match (self, source) {
            (Self::FlippedBit, _) => {
                let byte = sound.get(at).copied().unwrap_or_default() ^ (1 << rng.below(8));
                file.write_all_at(&[byte], at as u64)?;
            }
            (Self::CutShort, _) => file.set_len(at as u64)?,
            (Self::Deleted, _) => fs::remove_file(path)?,
            (Self::OlderCopy | Self::OtherCluster, Some(source)) => {
                let other = fs::read(source)?;
                // A copy that is put back is a new file. Its empty end stays sparse.
                fs::remove_file(path)?;
                fs::write(path, other.get(..written_length(&other)).unwrap_or_default())?;
                OpenOptions::new().write(true).open(path)?.set_len(other.len() as u64)?;
            }
            (Self::OlderCopy | Self::OtherCluster, None) => return Ok(false),
        }
        Ok(true)
    }
}

impl DamagedFile {
    /// Whether the file is as the damage has left it. A deleted one may not be needed any more.
    pub(super) fn is_unchanged(&self) -> bool {
        self.bytes.is_some() && fs::read(&self.path).ok() == self.bytes && !self.names_its_rows()
    }

    /// Whether it is a sound `CURRENT`. A scrub raises that number by one, as a flipped bit may.
    fn names_its_rows(&self) -> bool {
        let rows = |number| self.path.with_file_name(format!("rows-{number}"));
        self.path.ends_with("store/CURRENT")
            && fs::read_to_string(&self.path).is_ok_and(|number| rows(number).is_dir())
    }

    /// Whether a text names the file, or the folder that it is one part of.
    pub(super) fn is_named_in(&self, text: &str) -> bool {
        let folder = self.path.parent().unwrap_or(&self.path);
        let in_folder = self.path.strip_prefix(&self.root).unwrap_or(&self.path);
        // A short name, such as `node`, is also a word.
        let is_long = |name: &&Path| name.as_os_str().len() > 8;
        let names = [
            Some(in_folder).filter(is_long),
            self.path.file_name().map(Path::new).filter(is_long),
            Some(&*self.path),
            Some(folder).filter(|folder| *folder != self.root),
        ];
        names.into_iter().flatten().any(|name| text.contains(&*name.to_string_lossy()))
    }
}

impl fmt::Display for DamagedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} of {}", self.damage, self.path.display())
    }
}

/// Whether a refusal tells the operator to do something.
pub(super) fn names_a_remedy(text: &str) -> bool {
    let text = text.to_lowercase();
    let verbs = [
        "restore ",
        "remove ",
        "delete ",
        "put ",
        "copy ",
        "write ",
        "start it ",
        "take ",
        "make ",
    ];
    verbs.iter().any(|verb| text.contains(verb))
}

/// The length of a file without the zeros at its end.
fn written_length(bytes: &[u8]) -> usize {
    // Most of a log's segment is empty, and comparing slices is quick in every build.
    const EMPTY: [u8; 4096] = [0; 4096];
    let pages = bytes.chunks(EMPTY.len()).rposition(|page| Some(page) != EMPTY.get(..page.len()));
    let end = pages.map_or(0, |last| bytes.len().min((last + 1) * EMPTY.len()));
    bytes.iter().take(end).rposition(|byte| *byte != 0).map_or(0, |last| last + 1)
}

/// The files below a folder by their kinds: their paths, with `*` for numbers and ids.
fn kinds(folder: &Path) -> io::Result<BTreeMap<String, Vec<PathBuf>>> {
    let mut kinds = BTreeMap::<_, Vec<_>>::new();
    let mut open = vec![folder.to_owned()];
    while let Some(dir) = open.pop() {
        for entry in fs::read_dir(dir)? {
            let path = entry?.path();
            if path.is_dir() {
                open.push(path);
            } else {
                let relative = path.strip_prefix(folder).unwrap_or(&path).to_string_lossy();
                kinds.entry(kind_of(&relative)).or_default().push(path.clone());
            }
        }
    }
    kinds.values_mut().for_each(|files| files.sort());
    Ok(kinds)
}

fn kind_of(path: &str) -> String {
    let is_id =
        |word: &str| word.contains(|letter: char| letter.is_ascii_digit()) || word.len() > 16;
    let mut names: Vec<String> = path
        .split('/')
        .map(|name| {
            name.split('.')
                .map(|word| if is_id(word) { "*" } else { word })
                .collect::<Vec<_>>()
                .join(".")
        })
        .collect();
    // Stored files lie in folders that are named by a part of their ids.
    if let [.., folder, _] = names.as_mut_slice()
        && folder.len() <= 2
    {
        "*".clone_into(folder);
    }
    names.join("/")
}

#[cfg(test)]
mod tests {
    use super::kind_of;

    #[test]
    fn files_that_differ_by_numbers_or_ids_are_of_one_kind() {
        assert_eq!(
            kind_of("cluster/store/rows-3/segments/1-4.segment"),
            "cluster/store/*/segments/*.segment"
        );
        assert_eq!(kind_of("files/ab/abcdefghijklmnopqrstuv"), "files/*/*");
        assert_eq!(
            kind_of("cluster/snapshot/current.snapshot"),
            "cluster/snapshot/current.snapshot"
        );
    }
}
