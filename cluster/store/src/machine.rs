//! Whether a node runs where its data was written, or on a copy of that data.
//!
//! The file `machine` in the data folder notes when that folder was created, and the machine's
//! network cards. A copy of the files has another creation time, and a cloned virtual machine has
//! other cards. Host names and IP addresses are not compared, since they change with a container.
//! The cards count only for a folder on the root file system. A volume goes from one machine to the
//! next with its container, which sees each machine's cards if it uses the host's network.

use std::{
    collections::BTreeSet,
    fs, io,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, UNIX_EPOCH},
};

use platform_files::NodeRole;
use serde::{Deserialize, Serialize};

const FILE: &str = "machine";
/// The kernel's `addr_assign_type` of an address that is built into the card.
const PERMANENT_ADDRESS: &str = "0";

/// What tells one home of a data folder from another. What is unknown matches everything.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Fingerprint {
    /// The data folder's creation time since the Unix epoch, if its file system has one.
    created: Option<Duration>,
    /// The hardware addresses of the network cards; none for a data folder on a volume.
    cards: BTreeSet<String>,
}

impl Fingerprint {
    /// `root` is the root of the machine's file systems.
    fn of(data: &Path, root: &Path) -> Self {
        let created = fs::metadata(data).and_then(|folder| folder.created()).ok();
        let created = created.and_then(|time| time.duration_since(UNIX_EPOCH).ok());

        let device = |path: &Path| fs::metadata(path).map(|folder| folder.dev()).ok();
        if device(data) != device(root) {
            return Self { created, cards: BTreeSet::new() };
        }

        let interfaces = fs::read_dir(root.join("sys/class/net")).into_iter().flatten().flatten();
        let cards = interfaces.filter_map(|interface| card_address(&interface.path())).collect();
        Self { created, cards }
    }

    /// One card in common is enough, so that cards can be added and replaced.
    fn matches(&self, other: &Self) -> bool {
        let is_same_folder = self.created.zip(other.created).is_none_or(|(one, two)| one == two);
        let has_no_cards = self.cards.is_empty() || other.cards.is_empty();
        is_same_folder && (has_no_cards || !self.cards.is_disjoint(&other.cards))
    }
}

/// `None` for a virtual interface, and for an address that was set or drawn at random.
fn card_address(interface: &Path) -> Option<String> {
    let is_card = interface.join("device").exists()
        && read_line(&interface.join("addr_assign_type"))? == PERMANENT_ADDRESS;
    read_line(&interface.join("address")).filter(|_| is_card)
}

fn read_line(path: &Path) -> Option<String> {
    fs::read_to_string(path).ok().map(|text| text.trim().to_owned())
}

/// The machine and the data folder of this process.
pub(crate) struct Machine {
    file: PathBuf,
    fingerprint: Fingerprint,
    /// Its name in leases, which outlasts a restart of the node, but not a reboot.
    lease_name: String,
    is_copy: AtomicBool,
}

impl Machine {
    /// Compares the machine with the note in `data`. A missing or damaged note is written again.
    pub(crate) fn inspect(data: &Path) -> Self {
        let file = data.join(FILE);
        let fingerprint = Fingerprint::of(data, Path::new("/"));
        let noted: Option<Fingerprint> =
            fs::read(&file).ok().and_then(|json| serde_json::from_slice(&json).ok());
        let is_copy = noted.as_ref().is_some_and(|noted| !noted.matches(&fingerprint));
        let needs_note = !is_copy && noted.as_ref() != Some(&fingerprint);

        let boot = read_line(Path::new("/proc/sys/kernel/random/boot_id"));
        let boot = boot.unwrap_or_else(|| hex::encode(rand::random::<[u8; 16]>()));
        let (device, inode) = fs::metadata(data).map_or((0, 0), |it| (it.dev(), it.ino()));
        let lease_name = format!("{boot}/{device}/{inode}");

        let machine = Self { file, fingerprint, lease_name, is_copy: AtomicBool::new(is_copy) };
        if needs_note && let Err(error) = machine.write_note() {
            tracing::debug!(%error, "the machine was not noted; the next start tries again");
        }
        machine
    }

    /// The role of this node in a cluster of so many `members`.
    pub(crate) fn role(&self, members: usize) -> NodeRole {
        if members > 1 {
            NodeRole::Member
        } else if self.is_copy.load(Ordering::Relaxed) {
            NodeRole::Copied
        } else {
            NodeRole::Single(self.lease_name.clone())
        }
    }

    /// Makes this machine the home of copied data.
    pub(crate) fn adopt(&self) -> io::Result<()> {
        if self.is_copy.load(Ordering::Relaxed) {
            self.write_note()?;
            self.is_copy.store(false, Ordering::Relaxed);
        }
        Ok(())
    }

    fn write_note(&self) -> io::Result<()> {
        fs::write(&self.file, serde_json::to_vec(&self.fingerprint)?)
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, Fingerprint, Path, fs};

    fn at(created_s: Option<u64>, cards: &[&str]) -> Fingerprint {
        let cards = cards.iter().map(|card| (*card).to_owned()).collect();
        Fingerprint { created: created_s.map(Duration::from_secs), cards }
    }

    #[test]
    fn copied_files_and_a_cloned_machine_are_told_from_a_changed_one() {
        let home = at(Some(1), &["a", "b"]);
        assert!(!home.matches(&at(Some(2), &["a", "b"])), "the files were copied");
        assert!(!home.matches(&at(Some(1), &["c", "d"])), "the machine was cloned");

        assert!(home.matches(&at(Some(1), &["b", "c"])), "a card was replaced");
        assert!(home.matches(&at(Some(1), &[])), "the node has moved into a container");
        assert!(home.matches(&at(None, &["a"])), "the file system has no creation times");
    }

    #[test]
    fn a_volume_moves_to_a_machine_with_other_cards_but_a_root_file_system_does_not() {
        let machines = ["0a:00:00:00:00:01", "0a:00:00:00:00:02"].map(|address| {
            let root = tempfile::tempdir().unwrap();
            let card = root.path().join("sys/class/net/eth0");
            fs::create_dir_all(card.join("device")).unwrap();
            fs::write(card.join("addr_assign_type"), "0\n").unwrap();
            fs::write(card.join("address"), address).unwrap();
            root
        });
        let is_at_home_on_both = |data: &Path| {
            let [one, two] = machines.each_ref().map(|root| Fingerprint::of(data, root.path()));
            one.matches(&two)
        };

        assert!(!is_at_home_on_both(machines[0].path()));
        // It stands for a volume, because it is a file system of its own everywhere.
        assert!(is_at_home_on_both(Path::new("/dev")));
    }
}
