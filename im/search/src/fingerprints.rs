//! Ties the content of each file of a segment to its name.
//!
//! tantivy's checksum lies inside the file, so a sound file of another segment or index passes it.

use std::{
    collections::BTreeMap,
    fmt::Write as _,
    fs::{self, File},
    io,
    os::unix::fs::FileExt as _,
    path::Path,
};

use xxhash_rust::xxh3::xxh3_64_with_seed;

/// In the index's folder: a name and a fingerprint on each line.
const LIST_FILE: &str = "fingerprints";
/// The end of a file that has tantivy's footer, and so the checksum of all the rest.
const TAIL_BYTES: u64 = 256;

/// The fingerprints of the files of the last commit, by their names.
#[derive(Debug, Default)]
pub(crate) struct Fingerprints(BTreeMap<String, u64>);

impl Fingerprints {
    /// Reads the list. An index of 0.3.0 has none, and a crash may leave it a commit behind.
    pub(crate) fn load(dir: &Path) -> io::Result<Self> {
        let list = read_list(dir)?;
        let entries = list.lines().filter_map(|line| {
            let (name, fingerprint) = line.split_once(' ')?;
            Some((name.to_owned(), fingerprint.parse().ok()?))
        });
        Ok(Self(entries.collect()))
    }

    /// Fails if one of the files is not the one that had its name.
    pub(crate) fn check(&self, dir: &Path, names: &[String]) -> io::Result<()> {
        for (name, expected) in names.iter().filter_map(|name| self.0.get_key_value(name)) {
            if fingerprint(&dir.join(name))? != *expected {
                return Err(io::Error::other(format!("{name} is not the file that was written")));
            }
        }
        Ok(())
    }

    /// Fails unless the list on the disk is this one.
    pub(crate) fn check_list(&self, dir: &Path) -> io::Result<()> {
        if read_list(dir)? == self.list() {
            Ok(())
        } else {
            Err(io::Error::other(format!("{LIST_FILE} is damaged")))
        }
    }

    /// Takes the new ones among the files of a commit, and forgets all others.
    pub(crate) fn record(&mut self, dir: &Path, names: Vec<String>) -> io::Result<()> {
        let mut current = BTreeMap::new();
        for name in names {
            let known = self.0.get(&name).copied();
            let fingerprint = known.map_or_else(|| fingerprint(&dir.join(&name)), Ok)?;
            current.insert(name, fingerprint);
        }
        self.0 = current;

        let list = self.list();
        if read_list(dir)? == list {
            return Ok(());
        }
        // It is not synced: files that it lacks after a power cut are taken as new.
        let draft = dir.join(LIST_FILE).with_extension("new");
        fs::write(&draft, list)?;
        fs::rename(draft, dir.join(LIST_FILE))
    }

    fn list(&self) -> String {
        self.0.iter().fold(String::new(), |mut list, (name, fingerprint)| {
            let _cannot_fail = writeln!(list, "{name} {fingerprint}");
            list
        })
    }
}

fn read_list(dir: &Path) -> io::Result<String> {
    match fs::read_to_string(dir.join(LIST_FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        list => list,
    }
}

fn fingerprint(path: &Path) -> io::Result<u64> {
    let file = File::open(path)?;
    let length = file.metadata()?.len();
    let start = length.saturating_sub(TAIL_BYTES);

    let mut tail = vec![0; usize::try_from(length - start).map_err(io::Error::other)?];
    file.read_exact_at(&mut tail, start)?;
    Ok(xxh3_64_with_seed(&tail, length))
}
