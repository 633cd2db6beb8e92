//! Tests of locations without a node. Their rows are a text, so they need no cluster;
//! `tests/e2e/storage/backup.test.mjs` has real ones.
#![expect(deprecated, reason = "age prefers post-quantum keys, and backups have X25519 keys")]

use std::{fs, io::Read as _, path::PathBuf};

use age::{secrecy::ExposeSecret as _, x25519};
use futures_util::stream;
use proto::time::LogTime;
use tempfile::TempDir;

use super::{
    catalog::{Catalog, OwnFile},
    contents::{Contents, Source},
    create::commit,
    encoding::{Encoder, Identities},
    local_file::LocalFile,
    location::Location,
    lock::Lock,
    position::tests::at,
    prune::prune,
    reader::{Flaw, Reader},
    receipt::{self, RECEIPT},
    restore_mark::{RestoreMark, refuse_unfinished_restore},
    retention::Retention,
    rows::{Inventory, Rows},
    uploaded_list::{UploadedRecordings, shared_file},
    writer::Writer,
};
use crate::model::UploadedRecording;

const HOUR_MS: u64 = 3_600_000;

/// A folder of encrypted backups.
struct Vault {
    folder: TempDir,
    location: Location,
    key: x25519::Identity,
    encoder: Encoder,
}

impl Vault {
    fn new() -> Self {
        let (folder, key) = (TempDir::new().unwrap(), x25519::Identity::generate());
        let encoder = Encoder::new(false, &[key.to_public().to_string()]).unwrap();
        Self { location: Location::Folder(folder.path().into()), folder, key, encoder }
    }

    /// Adds a backup with recordings whose names are their bytes, and returns its name.
    async fn add(&self, hour: u64, recordings: &[&'static str]) -> String {
        self.add_changed(hour, recordings, |_| {}).await
    }

    async fn add_changed(
        &self,
        hour: u64,
        recordings: &[&'static str],
        change: fn(&mut Contents),
    ) -> String {
        let now = LogTime(hour * HOUR_MS);
        let _lock = Lock::take(&self.location, now).await.unwrap();
        let catalog = Catalog::read(&self.location).await.unwrap();
        let writer = Writer::new(&self.location, &catalog, &self.encoder).await.unwrap();
        let mut uploaded = UploadedRecordings::new();
        for name in recordings {
            let file = shared_file(&recording(name), self.encoder.encoding());
            if !writer.has(&file, 0) {
                let pieces = stream::iter([Ok((*name).into())]);
                assert!(writer.store(&file, pieces, |_| Ok(())).await.unwrap().is_ok());
            }
            uploaded.recordings.push(recording(name));
        }

        let file = LocalFile::anonymous().unwrap();
        fs::write(file.path(), "secret rows").unwrap();
        let (position, inventory) = (at(Some("a"), 7), Inventory::default());
        let rows = Rows { file, position, inventory, is_unconfirmed: false };
        let name = catalog.next_name(now);
        let mut contents = Contents { rows, uploaded, faults: Vec::new() };
        change(&mut contents);
        commit(&catalog, &writer, &name, &contents).await.unwrap();
        name
    }

    async fn prune(&self, last: usize, prunes_other_clusters: bool) -> anyhow::Result<()> {
        self.prune_by(Retention { last, prunes_other_clusters, ..Retention::default() }).await
    }

    async fn prune_by(&self, retention: Retention) -> anyhow::Result<()> {
        let lock = Lock::take(&self.location, LogTime(0)).await.unwrap();
        prune(&self.location, &lock, &self.names().await.pop().unwrap(), retention, false).await
    }

    async fn names(&self) -> Vec<String> {
        let catalog = Catalog::read(&self.location).await.unwrap();
        catalog.backups.into_iter().map(|backup| backup.name).collect()
    }

    async fn is_whole(&self) -> bool {
        let source = Source::find(self.folder.path(), &Identities::default()).await;
        let Ok(Source::Stored(newest)) = source else { return false };
        let Ok(files) = newest.needs().await else { return false };
        newest.verify_as_stored(&files).await.unwrap().is_empty()
    }

    async fn files(&self, below: &str) -> Vec<PathBuf> {
        let keys = self.location.list(below).await.unwrap().into_keys();
        keys.map(|key| self.folder.path().join(key)).collect()
    }

    fn key_of(&self, name: &str) -> String {
        shared_file(&recording(name), self.encoder.encoding()).key
    }
}

fn recording(name: &str) -> UploadedRecording {
    UploadedRecording { name: name.into(), bytes: name.len() as u64, tag: String::new() }
}

#[tokio::test]
async fn a_file_is_zstd_within_age_and_opens_only_with_its_key() {
    let vault = Vault::new();
    vault.add(1, &["secret talk"]).await;
    for file in [vault.files("rows").await, vault.files("uploaded").await].concat() {
        assert!(!String::from_utf8_lossy(&fs::read(file).unwrap()).contains("secret"));
    }

    let key = vault.key_of("secret talk");
    let compressed = age::decrypt(&vault.key, &fs::read(vault.folder.path().join(&key)).unwrap());
    let mut text = String::new();
    zstd::Decoder::new(&compressed.unwrap()[..]).unwrap().read_to_string(&mut text).unwrap();
    assert_eq!(text, "secret talk");

    let wrong_key = x25519::Identity::generate().to_string();
    let identities = Identities::parse(wrong_key.expose_secret()).unwrap();
    let encoding = vault.encoder.encoding().clone();
    let reader = Reader { location: vault.location.clone(), encoding, identities };
    let (reading, _) = reader.read(&key, Vec::new()).await.unwrap().unwrap();
    assert!(matches!(reading.content, Err(Flaw::WrongKey)));
}

#[test]
fn a_secret_key_in_the_place_of_a_public_one_is_not_printed() {
    let secret = x25519::Identity::generate().to_string().expose_secret().to_owned();
    let refusal = Encoder::new(false, std::slice::from_ref(&secret)).err().unwrap();
    assert!(!format!("{refusal:#}").contains(&secret));
}

#[tokio::test]
async fn any_file_that_is_changed_cut_missing_or_swapped_is_noticed_without_the_key() {
    let (vault, other) = (Vault::new(), Vault::new());
    vault.add(1, &["one", "two"]).await;
    other.add(2, &["three", "four"]).await;
    let mut pairs = Vec::new();
    for below in ["rows", "uploaded"] {
        pairs.extend(vault.files(below).await.into_iter().zip(other.files(below).await));
    }
    assert_eq!(pairs.len(), 8);

    for (file, foreign) in pairs {
        let sound = fs::read(&file).unwrap();
        let mut flipped = sound.clone();
        flipped[sound.len() / 2] ^= 1;
        for damaged in [flipped, sound[..sound.len() - 1].to_vec(), fs::read(foreign).unwrap()] {
            fs::write(&file, damaged).unwrap();
            assert!(!vault.is_whole().await, "{}", file.display());
        }

        fs::remove_file(&file).unwrap();
        assert!(!vault.is_whole().await, "{}", file.display());
        fs::write(&file, sound).unwrap();
        assert!(vault.is_whole().await);
    }
}

#[tokio::test]
async fn pruning_needs_no_key_and_deletes_nothing_for_a_damaged_backup() {
    let vault = Vault::new();
    vault.add(1, &["old", "shared"]).await;
    let newest = vault.add(2, &["shared"]).await;
    let shared = vault.folder.path().join(vault.key_of("shared"));
    let sound = fs::read(&shared).unwrap();

    fs::write(&shared, "rot").unwrap();
    assert!(vault.prune(1, false).await.is_err());
    assert_eq!((vault.names().await.len(), vault.files("uploaded").await.len()), (2, 4));

    fs::write(&shared, sound).unwrap();
    vault.prune(1, false).await.unwrap();
    assert_eq!(vault.names().await, [newest]);
    assert_eq!((vault.files("rows").await.len(), vault.files("uploaded").await.len()), (4, 2));
    assert!(vault.is_whole().await);
}

#[tokio::test]
async fn a_month_keeps_its_newest_good_backup_with_the_files_that_it_needs() {
    let vault = Vault::new();
    vault.add(1, &["early"]).await;
    let january = vault.add(2, &["january"]).await;
    let unconfirmed = vault.add_changed(3, &[], |it| it.rows.is_unconfirmed = true).await;
    vault.add(40 * 24, &["february"]).await;
    let newest = vault.add(41 * 24, &["talk"]).await;

    vault.prune_by(Retention { monthly: 2, ..Retention::default() }).await.unwrap();
    assert_eq!(vault.names().await, [january, unconfirmed, newest]);
    let is_stored = |name| vault.folder.path().join(vault.key_of(name)).exists();
    assert_eq!(["early", "january", "february", "talk"].map(is_stored), [false, true, false, true]);
}

#[tokio::test]
async fn the_last_backup_with_recordings_stays_while_the_bucket_shows_none() {
    let vault = Vault::new();
    let retention = Retention { last: 1, ..Retention::default() };
    vault.add(1, &["expired", "talk"]).await;
    let last = vault.add(2, &["talk"]).await;

    for hour in [3, 4] {
        let newest = vault.add(hour, &[]).await;
        let lock = Lock::take(&vault.location, LogTime(0)).await.unwrap();
        prune(&vault.location, &lock, &newest, retention, true).await.unwrap();
        assert_eq!(vault.names().await, [last.clone(), newest]);
        assert_eq!(vault.files("uploaded").await.len(), 2);
    }

    vault.prune(1, false).await.unwrap();
    assert!(vault.files("uploaded").await.is_empty());
}

#[tokio::test]
async fn only_confirmed_and_whole_backups_count_as_kept() {
    let vault = Vault::new();
    vault.add(1, &[]).await;
    let kept = [
        vault.add(2, &[]).await,
        vault.add_changed(3, &[], |contents| contents.rows.is_unconfirmed = true).await,
        vault.add_changed(4, &[], |contents| contents.faults.push("it is lost".into())).await,
        vault.add(5, &[]).await,
    ];
    vault.prune(2, false).await.unwrap();
    assert_eq!(vault.names().await, kept);
}

#[tokio::test]
async fn a_backup_that_has_lost_one_of_its_own_files_does_not_count_as_kept() {
    for file in [OwnFile::Rows, OwnFile::Uploaded, OwnFile::Files, OwnFile::Manifest] {
        let vault = Vault::new();
        let kept = [vault.add(1, &[]).await, vault.add(2, &[]).await, vault.add(3, &[]).await];
        let key = file.key(&kept[1], vault.encoder.encoding());
        fs::remove_file(vault.folder.path().join(&key)).unwrap();

        vault.prune(2, false).await.unwrap();
        assert_eq!(vault.names().await, kept, "{key}");
    }
}

#[tokio::test]
async fn backups_of_other_and_unknown_clusters_are_pruned_only_on_request() {
    let vault = Vault::new();
    let of_other = |contents: &mut Contents| contents.rows.position = at(Some("b"), 7);
    let other = vault.add_changed(1, &["theirs"], of_other).await;
    vault.add(2, &[]).await;
    let unknown = vault.add(3, &[]).await;
    let newest = vault.add(4, &[]).await;
    fs::write(vault.folder.path().join(format!("rows/{unknown}.manifest")), "rot").unwrap();

    vault.prune(1, false).await.unwrap();
    assert_eq!(vault.names().await, [other, unknown, newest.clone()]);
    assert_eq!(vault.files("uploaded").await.len(), 2);

    vault.prune(1, true).await.unwrap();
    assert_eq!((vault.names().await, vault.files("uploaded").await), (vec![newest], vec![]));
}

#[tokio::test]
async fn a_damaged_backup_ages_out_where_only_one_cluster_has_backed_up() {
    let vault = Vault::new();
    let damaged = vault.add(1, &["deleted"]).await;
    let newest = vault.add(2, &[]).await;
    fs::write(vault.folder.path().join(format!("rows/{damaged}.manifest")), "rot").unwrap();

    vault.prune(1, false).await.unwrap();
    assert_eq!((vault.names().await, vault.files("uploaded").await), (vec![newest], vec![]));
}

#[tokio::test]
async fn a_location_notes_the_last_recorded_backup_for_its_cluster_alone() {
    let vault = Vault::new();
    vault.add(1, &[]).await;
    let noted = async |cluster| {
        let noted = receipt::read(&vault.location, RECEIPT, &at(Some(cluster), 90)).await.unwrap();
        noted.map(|backup| backup.index)
    };
    assert_eq!(noted("a").await, None);

    receipt::write(&vault.location, RECEIPT, &at(Some("a"), 7)).await.unwrap();
    assert_eq!([noted("a").await, noted("b").await], [Some(7), None]);
}

#[tokio::test]
async fn a_location_in_which_a_node_keeps_its_own_files_is_refused() {
    for stamp in ["files/node", "library/cluster", "uploaded/live/.stoa-cluster"] {
        let vault = Vault::new();
        let path = vault.folder.path().join(stamp);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "1").unwrap();
        let catalog = Catalog::read(&vault.location).await.unwrap();

        let writer = Writer::new(&vault.location, &catalog, &vault.encoder).await;
        assert!(writer.err().unwrap().to_string().contains(stamp));
    }
}

#[tokio::test]
async fn an_encrypted_file_that_was_cut_is_copied_again() {
    let vault = Vault::new();
    vault.add(1, &["talk"]).await;
    for (hour, rest) in [(2, "age"), (3, "")] {
        fs::write(vault.folder.path().join(vault.key_of("talk")), rest).unwrap();
        vault.add(hour, &["talk"]).await;
        assert!(vault.is_whole().await);
    }
}

#[tokio::test]
async fn a_file_that_a_check_has_found_damaged_is_noted_until_the_next_backup_copies_it_again() {
    let vault = Vault::new();
    vault.add(1, &["talk"]).await;
    let path = vault.folder.path().join(vault.key_of("talk"));
    let mut bytes = fs::read(&path).unwrap();
    bytes[0] ^= 1;
    fs::write(&path, bytes).unwrap();
    let noted = async || Catalog::read(&vault.location).await.unwrap().damaged().count();

    assert!(!vault.is_whole().await);
    assert_eq!(noted().await, 1);
    vault.add(2, &["talk"]).await;
    assert_eq!(noted().await, 0);
    assert!(vault.is_whole().await);
}

#[tokio::test]
async fn the_newest_backup_is_the_last_that_was_finished_whatever_the_clock_said() {
    let vault = Vault::new();
    let mut made = Vec::new();
    for hour in [1, 9, 2, 2, 3] {
        made.push(vault.add(hour, &[]).await);
    }
    assert_eq!(vault.names().await, made);

    let _lock = Lock::take(&vault.location, LogTime(0)).await.unwrap();
    let catalog = Catalog::read(&vault.location).await.unwrap();
    catalog.begin(&made.pop().unwrap()).await.unwrap();
    assert_eq!(vault.names().await, made);
    Catalog::read(&vault.location).await.unwrap().delete_unfinished().await.unwrap();
    assert_eq!(vault.files("rows").await.len(), 4 * made.len());
}

#[tokio::test]
async fn a_folder_is_refused_from_the_beginning_of_a_restore_until_one_finishes() {
    let data = TempDir::new().unwrap();
    let interrupted = RestoreMark::set(data.path()).await.unwrap();
    assert!(RestoreMark::set(data.path()).await.is_err());
    drop(interrupted);
    assert!(refuse_unfinished_restore(data.path()).is_err());

    RestoreMark::set(data.path()).await.unwrap().finish().await.unwrap();
    refuse_unfinished_restore(data.path()).unwrap();
}
