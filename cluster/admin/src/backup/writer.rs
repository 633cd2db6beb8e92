//! Writing the files that the backups of a location share.

use std::{cell::RefCell, collections::BTreeMap, io};

use anyhow::Context as _;
use axum::body::Bytes;
use cluster_store::{Collection, PartName};
use futures_util::Stream;

use super::{
    catalog::Catalog,
    contents::Stored,
    download::{Cause, is_interruption},
    encoding::{Encoded, Encoder, Encoding, Identities},
    location::Location,
    reader::{CHECKSUM_SUFFIX, SharedFile},
    uploaded_list::{UPLOADED, is_recording_name},
};

/// The files by which a node, or another location, marks a folder or a bucket as its own.
const STAMPS: [&str; 4] = ["node", "cluster", ".stoa-cluster", super::receipt::RECEIPT];

/// A locked location, and how new files in it are encoded.
pub(super) struct Writer<'a> {
    pub(super) location: &'a Location,
    pub(super) encoder: &'a Encoder,
    /// The sizes of the shared files that are there, and not known to be damaged.
    present: RefCell<BTreeMap<String, u64>>,
    /// The sizes with which compressed and encrypted files were stored.
    recorded: RefCell<BTreeMap<String, u64>>,
}

impl<'a> Writer<'a> {
    pub(super) async fn new(
        location: &'a Location,
        catalog: &Catalog,
        encoder: &'a Encoder,
    ) -> anyhow::Result<Self> {
        let recorded = recorded_sizes(location, catalog, encoder.encoding()).await?;
        let mut present = list_shared(location).await?;
        for key in catalog.damaged() {
            present.remove(key);
        }
        Ok(Self { location, encoder, present: present.into(), recorded: recorded.into() })
    }

    /// Whether a file is there, as far as a listing tells.
    pub(super) fn has(&self, file: &SharedFile, content_bytes: u64) -> bool {
        let size_of = |key: &str| self.present.borrow().get(key).copied();
        let is_plain = self.encoder.encoding().is_plain();
        let expected = if is_plain { content_bytes } else { self.stored_bytes(file) };
        let is_there = size_of(&file.key) == Some(expected) && (is_plain || expected > 0);

        let checksum_bytes = file.checksum_line(&[0; 32]).len() as u64;
        is_there && file.checksum_key().is_none_or(|key| size_of(&key) == Some(checksum_bytes))
    }

    /// The size that a compressed or encrypted file should have. One that an interrupted backup has
    /// left is taken as it is.
    pub(super) fn stored_bytes(&self, file: &SharedFile) -> u64 {
        let recorded = self.recorded.borrow().get(&file.key).copied();
        recorded.or_else(|| self.present.borrow().get(&file.key).copied()).unwrap_or(0)
    }

    /// Stores a download, unless `judge` rejects what has arrived. The outer error is of the
    /// location, and ends the backup.
    pub(super) async fn store(
        &self,
        file: &SharedFile,
        pieces: impl Stream<Item = io::Result<Bytes>>,
        judge: impl FnOnce(&Encoded) -> Result<(), Cause>,
    ) -> anyhow::Result<Result<(), Cause>> {
        let staged = self.location.stage(&file.key)?;
        let encoded = match self.encoder.encode(pieces, staged.path()).await {
            Err(error) if is_interruption(&error) => {
                return Ok(Err(Cause::Failed(error.to_string())));
            }
            other => other.with_context(|| format!("writing {}", self.location.show(&file.key)))?,
        };
        if let Err(cause) = judge(&encoded) {
            return Ok(Err(cause));
        }

        // The checksum comes last, so an interruption leaves a file that is copied again.
        let checksum_key = file.checksum_key();
        if let Some(stale) = checksum_key.as_ref().filter(|key| self.is_listed(key)) {
            self.location.delete(stale).await?;
        }
        let bytes = staged.path().metadata()?.len();
        self.location.put(&file.key, &staged).await?;
        self.present.borrow_mut().insert(file.key.clone(), bytes);
        self.recorded.borrow_mut().insert(file.key.clone(), bytes);

        if let Some(key) = checksum_key {
            let line = file.checksum_line(&encoded.stored);
            self.location.put_bytes(&key, line.as_bytes()).await?;
            self.present.borrow_mut().insert(key, line.len() as u64);
        }
        Ok(Ok(()))
    }

    /// Takes the files that were stored again off the earlier backups' lists of damaged ones.
    pub(super) async fn note_mended(&self, catalog: &Catalog) {
        for backup in &catalog.backups {
            let mut damaged = backup.damaged.clone();
            damaged.retain(|key| !self.is_listed(key));
            backup.note_damaged(self.location, &damaged).await;
        }
    }

    fn is_listed(&self, key: &str) -> bool {
        self.present.borrow().contains_key(key)
    }
}

/// The sizes in the newest list of that encoding that can be read.
async fn recorded_sizes(
    location: &Location,
    catalog: &Catalog,
    encoding: &Encoding,
) -> anyhow::Result<BTreeMap<String, u64>> {
    for backup in catalog.backups.iter().rev() {
        let stored = Stored::new(location, backup, &Identities::default());
        if !encoding.is_plain()
            && backup.encoding == *encoding
            && let Ok(sizes) = stored.stored_sizes().await?
        {
            return Ok(sizes);
        }
    }
    Ok(BTreeMap::new())
}

/// The keys and sizes of all that lies where shared files do.
///
/// # Errors
/// Also if a node keeps its own files there. They would pass for copies, go when users delete them,
/// and be pruned.
pub(super) async fn list_shared(location: &Location) -> anyhow::Result<BTreeMap<String, u64>> {
    let mut files = BTreeMap::new();
    for folder in Collection::ALL.map(Collection::name).into_iter().chain([UPLOADED]) {
        files.extend(location.list(folder).await?);
    }

    let is_stamp = |key: &&String| key.rsplit('/').next().is_some_and(|it| STAMPS.contains(&it));
    if let Some(stamp) = files.keys().find(is_stamp) {
        let stamp = location.show(stamp);
        anyhow::bail!(
            "a node or another backup keeps its files beside {stamp}: use another location"
        );
    }
    files.retain(|key, _| key.starts_with(UPLOADED) || key.split('/').nth(1) == Some("stored"));
    Ok(files)
}

/// Whether a key is that of a shared file, or of its checksum.
pub(super) fn is_shared_file(key: &str) -> bool {
    let file = key.strip_suffix(CHECKSUM_SUFFIX).unwrap_or(key);
    let (name, _) = Encoding::split(file.rsplit('/').next().unwrap_or_default());
    let has_own_name = name.parse::<PartName>().is_ok() || is_recording_name(name);

    let mut folders = key.split('/');
    let (first, second) = (folders.next().unwrap_or_default(), folders.next());
    let is_collection = Collection::ALL.map(Collection::name).contains(&first);
    has_own_name && (first == UPLOADED || (is_collection && second == Some("stored")))
}
