//! Checking the files of a node's identity. A damaged key or certificate would otherwise show only
//! as links that fail, or be handed to the next node that joins.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
};

use cluster_mesh::pki::{Authority, Identity, tidy_pem};
use cluster_raft::{DataFault, ScrubReport, StartError};
use proto::id::NodeId;

use crate::join::credential::sha256;

/// The others' SHA-256, as `sha256sum` writes them. Programs up to 0.3.0 have left none.
const CHECKSUMS: &str = "checksums";
/// Only a node that may vote has it.
const AUTHORITY_KEY: &str = "ca.key";
const NAMES: [&str; 5] = [AUTHORITY_KEY, "ca.pem", "node", "node.key", "node.pem"];

pub(crate) const LOST_IDENTITY_REMEDY: &str = "Put a sound copy back, or remove this node and add it again with an empty data folder. The only member of a cluster makes a new identity if you delete the folder `cluster/identity`, and remove `cluster.peers` and the token from its settings";

/// The sound files of a folder `identity`.
#[derive(Clone)]
pub(crate) struct IdentityFiles {
    folder: PathBuf,
    contents: BTreeMap<&'static str, Vec<u8>>,
}

impl IdentityFiles {
    /// Reads and checks a folder without writing to it. `None`: the node has no identity.
    pub(crate) fn read(folder: &Path) -> anyhow::Result<Option<Self>> {
        let mut contents = BTreeMap::new();
        for name in NAMES {
            contents.extend(read_if_there(&folder.join(name))?.map(|bytes| (name, bytes)));
        }
        if contents.is_empty() {
            return Ok(None);
        }

        let files = Self { folder: folder.to_owned(), contents };
        let recorded = read_if_there(&folder.join(CHECKSUMS))?.unwrap_or_default();
        if recorded != files.checksums() {
            files.check(&recorded)?;
        }
        Ok(Some(files))
    }

    /// Finds what is to blame for checksums that do not fit.
    fn check(&self, recorded: &[u8]) -> Result<(), StartError> {
        let recorded = parse_checksums(recorded).unwrap_or_default();
        let has_changed = |name: &&str| {
            let found = self.contents.get(name).map(|bytes| hex::encode(sha256(bytes)));
            recorded.get(*name).is_some_and(|sum| Some(sum) != found.as_ref())
        };
        let changed: Vec<&str> = NAMES.into_iter().filter(has_changed).collect();

        // Damage hits one file. If several have changed and fit together, they were replaced.
        let suspects = match changed[..] {
            [name] => vec![name],
            _ => self.misfits(),
        };
        let remedy = match suspects[..] {
            [] => return Ok(()),
            [AUTHORITY_KEY | "ca.pem"] => {
                "Copy it from another node that votes. The only member of a cluster makes a new identity if you delete the folder `cluster/identity`, and remove `cluster.peers` and the token from its settings"
            }
            ["node"] => "Write this node's id into it, as the file `cluster/node` has it",
            _ => LOST_IDENTITY_REMEDY,
        };
        let paths = suspects.iter().map(|name| self.folder.join(name).display().to_string());
        let what = format!("{} is damaged or missing", paths.collect::<Vec<_>>().join(" or "));
        Err(StartError::Unmendable { what, remedy })
    }

    /// The files of which one does not go with the others.
    fn misfits(&self) -> Vec<&'static str> {
        let is_missing = |name: &&str| *name != AUTHORITY_KEY && !self.contents.contains_key(name);
        if let Some(name) = NAMES.into_iter().find(is_missing) {
            return vec![name];
        }

        let bytes = |name: &str| self.contents.get(name).map_or(&[][..], Vec::as_slice);
        let Ok(node) = String::from_utf8_lossy(bytes("node")).trim().parse().map(NodeId) else {
            return vec!["node"];
        };
        let pem = |name: &str| tidy_pem(bytes(name));
        let fits = |certificate: &str, key: &str| {
            let identity = Identity::from_pem(&pem("ca.pem"), certificate, key);
            identity.is_ok_and(|identity| cluster_mesh::check_identity(&identity, node).is_ok())
        };
        if !fits(&pem("node.pem"), &pem("node.key")) {
            return vec!["node.pem", "node.key", "ca.pem", "node"];
        }

        let authority = Authority { certificate: pem("ca.pem"), key: pem(AUTHORITY_KEY) };
        let can_issue = || authority.issue(node).is_ok_and(|issued| fits(&issued.0, &issued.1));
        if self.contents.contains_key(AUTHORITY_KEY) && !can_issue() {
            return vec![AUTHORITY_KEY];
        }
        Vec::new()
    }

    /// The last line is the sum of those before, so that damage here is not blamed on another file.
    fn checksums(&self) -> Vec<u8> {
        let line = |name: &str, bytes: &[u8]| format!("{}  {name}\n", hex::encode(sha256(bytes)));
        let lines: String = self.contents.iter().map(|(name, bytes)| line(name, bytes)).collect();
        format!("{lines}# {}\n", hex::encode(sha256(lines.as_bytes()))).into_bytes()
    }

    /// Writes the checksums unless they are right.
    pub(crate) fn record(&self) -> io::Result<()> {
        write_unless_equal(&self.folder.join(CHECKSUMS), &self.checksums()).map(drop)
    }

    /// Compares the folder with what was read, and writes again what differs. It blocks.
    pub(crate) fn scrub(&self) -> ScrubReport {
        let checksums = self.checksums();
        let files = self.contents.iter().map(|(name, bytes)| (*name, bytes));

        let mut report = ScrubReport::default();
        for (name, bytes) in files.chain([(CHECKSUMS, &checksums)]) {
            let path = self.folder.join(name);
            let what = format!("{} was damaged or missing", path.display());
            report.bytes += bytes.len() as u64;
            match write_unless_equal(&path, bytes) {
                Ok(false) => {}
                rewritten => {
                    report.faults.push(DataFault::after_rewrite(what, rewritten.map(drop)));
                }
            }
        }
        report
    }
}

/// Checks the folder of `cluster.certificates`. It is the operator's, so nothing is written to it.
pub(crate) fn scrub_configured(folder: &Path, node: NodeId) -> ScrubReport {
    let read = |name| Some((name, fs::read(folder.join(name)).ok()?));
    let mut contents: BTreeMap<_, _> = NAMES.into_iter().filter_map(read).collect();
    let bytes = contents.values().map(|bytes| bytes.len() as u64).sum();
    contents.insert("node", node.0.to_string().into_bytes());

    let mut suspects = IdentityFiles { folder: folder.to_owned(), contents }.misfits();
    suspects.retain(|name| *name != "node");
    let damage = (!suspects.is_empty()).then(|| DataFault::Damaged {
        what: format!("{} in {} is damaged or missing", suspects.join(" or "), folder.display()),
        remedy: "Copy the node's folder of `stoa cluster init` there again before it restarts."
            .to_owned(),
    });
    ScrubReport { bytes, faults: damage.into_iter().collect() }
}

/// The sums by name; `None` if the text is damaged.
fn parse_checksums(text: &[u8]) -> Option<BTreeMap<String, String>> {
    let (lines, own) = str::from_utf8(text).ok()?.rsplit_once("# ")?;
    if own.trim_ascii_end() != hex::encode(sha256(lines.as_bytes())) {
        return None;
    }
    let sums = lines.lines().filter_map(|line| line.split_once("  "));
    Some(sums.map(|(sum, name)| (name.to_owned(), sum.to_owned())).collect())
}

fn read_if_there(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(io::Error::new(error.kind(), format!("{}: {error}", path.display()))),
    }
}

/// Replaces a file durably, and returns whether it had to.
fn write_unless_equal(path: &Path, bytes: &[u8]) -> io::Result<bool> {
    if fs::read(path).is_ok_and(|found| found == bytes) {
        return Ok(false);
    }

    let folder = path.parent().ok_or(io::ErrorKind::InvalidInput)?;
    fs::create_dir_all(folder)?;
    let draft = folder.join("draft");
    let mut file =
        File::options().write(true).create(true).truncate(true).mode(0o600).open(&draft)?;
    file.write_all(bytes)?;
    file.sync_all()?;

    fs::rename(&draft, path)?;
    File::open(folder)?.sync_all().map(|()| true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::join::identity;

    /// The identity of a new cluster's node 12, in a folder that goes with the first value.
    fn installed() -> (tempfile::TempDir, IdentityFiles) {
        let dir = tempfile::tempdir().unwrap();
        identity::install(dir.path(), NodeId(12), &Authority::generate().unwrap()).unwrap();
        let files = IdentityFiles::read(&identity::folder(dir.path())).unwrap().unwrap();
        files.record().unwrap();
        (dir, files)
    }

    fn refusal(files: &IdentityFiles) -> String {
        IdentityFiles::read(&files.folder).err().expect("it is not refused").to_string()
    }

    #[test]
    fn a_flipped_cut_missing_or_foreign_file_is_named_at_a_start_and_mended_by_a_scrub() {
        let ((_dir, files), (_other_dir, foreign)) = (installed(), installed());
        for (name, sound) in &files.contents {
            let path = files.folder.join(name);
            let mut flipped = sound.clone();
            flipped[sound.len() / 2] ^= 1;
            let foreign = if *name == "node" { b"7\n" } else { &foreign.contents[name][..] };

            for content in [Some(&flipped[..]), Some(&sound[..1]), Some(foreign), None] {
                content.map_or_else(|| fs::remove_file(&path), |it| fs::write(&path, it)).unwrap();
                let named = format!("{} is damaged or missing. ", path.display());
                assert!(refusal(&files).starts_with(&named), "{}", refusal(&files));

                let what = format!("{} was damaged or missing", path.display());
                assert_eq!(files.scrub().faults, [DataFault::Mended { what }]);
                assert_eq!(fs::read(&path).unwrap(), *sound);
            }
        }
        assert_eq!(files.scrub().faults, []);
    }

    #[test]
    fn damaged_missing_or_foreign_checksums_stop_no_sound_node() {
        let ((_dir, files), (_other_dir, foreign)) = (installed(), installed());
        let path = files.folder.join(CHECKSUMS);
        let mut flipped = files.checksums();
        flipped[3] ^= 1;

        for content in [flipped, Vec::new(), foreign.checksums()] {
            fs::write(&path, content).unwrap();
            assert!(IdentityFiles::read(&files.folder).unwrap().is_some());
        }
    }

    #[test]
    fn without_checksums_the_files_are_checked_against_each_other() {
        let ((_dir, files), (_other_dir, foreign)) = (installed(), installed());
        for name in [AUTHORITY_KEY, "ca.pem", "node.key", "node.pem"] {
            fs::remove_file(files.folder.join(CHECKSUMS)).unwrap();
            fs::write(files.folder.join(name), &foreign.contents[name]).unwrap();
            assert!(refusal(&files).contains(name), "{name}");
            assert_eq!(scrub_configured(&files.folder, NodeId(12)).faults.len(), 1, "{name}");
            files.scrub();
        }
        assert_eq!(scrub_configured(&files.folder, NodeId(12)).faults, []);
    }
}
