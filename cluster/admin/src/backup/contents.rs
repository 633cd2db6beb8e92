//! Finding the backup that the operator names, and reading its rows and lists.

use std::{
    collections::BTreeMap,
    fs::File,
    io,
    os::unix::fs::FileTypeExt as _,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, anyhow, bail, ensure};

use super::{
    UNCONFIRMED,
    catalog::{Backup, Catalog, OwnFile, ROWS},
    encoding::{Encoding, Identities},
    local_file::LocalFile,
    location::{Location, is_url},
    position::Position,
    reader::{Flaw, Reader, Reading, SharedFile, Verified},
    rows::Rows,
    uploaded_list::UploadedRecordings,
    warn,
};
use crate::output::{Progress, quantity, say};

/// The remedy for rows and lists, which no later backup mends.
const USE_ANOTHER: &str = "Make a new backup, or name an older one by its file of rows";

/// The error for an encrypted backup that none of the given keys opens.
#[derive(Debug)]
pub(super) struct WrongKey(String);

impl std::fmt::Display for WrongKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for WrongKey {}

/// What the operator has named.
pub(super) enum Source {
    /// A file of rows by itself.
    RowsOnly(PathBuf),
    Stored(Box<Stored>),
}

/// A backup in its location.
pub(super) struct Stored {
    pub(super) backup: Backup,
    pub(super) reader: Reader,
    /// The backup before it, if it was chosen for being the newest.
    previous: Option<Backup>,
}

/// A backup whose rows can be read.
pub(super) struct Contents {
    pub(super) rows: Rows,
    pub(super) uploaded: UploadedRecordings,
    /// A sentence for each of its own files that is not what it should be.
    pub(super) faults: Vec<String>,
}

impl Source {
    /// The newest backup of a location, or the one whose rows are at `given`.
    pub(super) async fn find(given: &Path, identities: &Identities) -> anyhow::Result<Self> {
        let (root, name) = if is_url(given) {
            let split = split_rows_path(given);
            split.map_or_else(|| (given.into(), None), |(root, name)| (root, Some(name)))
        } else if given.is_dir() {
            (given.into(), None)
        } else if is_pipe(given) {
            return Ok(Self::RowsOnly(given.into()));
        } else {
            let whole = given.canonicalize();
            match split_rows_path(&whole.with_context(|| format!("opening {}", given.display()))?) {
                Some((root, name)) => (root, Some(name)),
                None => return Ok(Self::RowsOnly(given.into())),
            }
        };

        let location = Location::parse(&root)?;
        let mut backups = Catalog::read(&location).await?.backups;
        backups.retain(|backup| name.as_ref().is_none_or(|name| backup.name == *name));
        let backup = backups.pop().ok_or_else(|| match name {
            Some(_) => anyhow!("{} is no finished backup", given.display()),
            None => anyhow!("{} has no backup in {ROWS}/", given.display()),
        })?;

        let stored = Stored::new(&location, &backup, identities);
        Ok(Self::Stored(Box::new(Stored { previous: backups.pop(), ..stored })))
    }
}

/// Reads a file of rows that is in no location. It may be encoded, and a pipe.
pub(super) async fn read_rows_only(path: &Path, identities: &Identities) -> anyhow::Result<Rows> {
    let shown = path.display().to_string();
    let reading = || format!("reading the backup {shown}");
    let file = copy_if_pipe(path).with_context(reading)?;
    let encoding = Encoding::of_rows(file.path()).with_context(reading)?;
    let unusable = |cause: String| anyhow!("{shown}: {cause}. Use another backup");
    if encoding.is_plain() {
        return Rows::read(file).map_err(|error| unusable(format!("{error:#}")));
    }

    require_identity(&shown, &encoding, identities)?;
    let location = Location::Folder(PathBuf::new());
    let reader = Reader { location, encoding, identities: identities.clone() };
    let read = reader.read_to_file(&file.path().to_string_lossy()).await?;
    match read.and_then(|(reading, decoded)| reading.content.map(|_| decoded)) {
        Ok(decoded) => Rows::read(decoded).map_err(|error| unusable(format!("{error:#}"))),
        Err(flaw @ Flaw::WrongKey) => {
            bail!("{shown}: {flaw}. Give the right key, or another backup")
        }
        Err(flaw) => Err(unusable(flaw.to_string())),
    }
}

impl Stored {
    pub(super) fn new(location: &Location, backup: &Backup, identities: &Identities) -> Self {
        let (location, encoding) = (location.clone(), backup.encoding.clone());
        let reader = Reader { location, encoding, identities: identities.clone() };
        Self { backup: backup.clone(), reader, previous: None }
    }

    /// The path or URL of one of its files.
    pub(super) fn show(&self, file: OwnFile) -> String {
        self.reader.location.show(&self.backup.key(file))
    }

    /// Whose it is and how new, without a secret key; `None` if damage hides that.
    pub(super) async fn position(&self) -> anyhow::Result<Option<Position>> {
        if let Some(manifest) = self.backup.sound_manifest() {
            return Ok(Some(manifest.position.clone()));
        }
        let read = self.reader.read_to_file(&self.backup.key(OwnFile::Rows)).await?;
        let Ok((_, rows)) = read else { return Ok(None) };
        let summary = cluster_raft::describe(File::open(rows.path())?);
        Ok(summary.ok().as_ref().map(Position::of))
    }

    /// Reads the rows and the lists. Only rows that are of no use at all are an error.
    pub(super) async fn open(&self) -> anyhow::Result<Contents> {
        let shown = self.show(OwnFile::Rows);
        require_identity(&shown, &self.backup.encoding, &self.reader.identities)?;
        let unusable = |flaw: Flaw| {
            let fault = self.fault(OwnFile::Rows, &flaw);
            if matches!(flaw, Flaw::WrongKey) { anyhow!(WrongKey(fault)) } else { anyhow!(fault) }
        };

        let read = self.reader.read_to_file(&self.backup.key(OwnFile::Rows)).await?;
        let (reading, file) = read.map_err(unusable)?;
        let difference = self.compare_with_manifest(OwnFile::Rows, &reading).err();
        if let Err(flaw) = reading.content {
            return Err(unusable(difference.unwrap_or(flaw)));
        }
        let rows =
            Rows::read(file).map_err(|error| anyhow!("{shown}: {error:#}. {USE_ANOTHER}"))?;
        let mut faults: Vec<String> =
            difference.iter().map(|flaw| self.fault(OwnFile::Rows, flaw)).collect();

        let listed = self.read_list(OwnFile::Uploaded).await?;
        let uploaded = listed.and_then(|json| UploadedRecordings::parse(&json));
        let uploaded = uploaded.unwrap_or_else(|flaw| {
            faults.push(self.fault(OwnFile::Uploaded, &flaw));
            UploadedRecordings::default()
        });
        if !self.backup.encoding.is_plain() {
            let flaw = self.read_list(OwnFile::Files).await?.err();
            faults.extend(flaw.map(|flaw| self.fault(OwnFile::Files, &flaw)));
        }

        faults.extend(self.manifest_fault(uploaded.has_manifest));
        faults.extend(self.order_fault(&rows.position).await?);
        Ok(Contents { rows, uploaded, faults })
    }

    /// The shared files that it needs, as far as they can be known without a secret key.
    ///
    /// # Errors
    /// Its own files cannot be read, or are damaged.
    pub(super) async fn needs(&self) -> anyhow::Result<Vec<SharedFile>> {
        if self.backup.encoding.is_plain() {
            let contents = self.open().await?;
            return match contents.faults.first() {
                None => Ok(contents.shared_files(&Encoding::Plain)),
                Some(fault) => bail!("{fault}"),
            };
        }

        if let Some(fault) = self.manifest_fault(true) {
            bail!(fault);
        }
        let sizes = self.stored_sizes().await?;
        let sizes = sizes.map_err(|flaw| anyhow!(self.fault(OwnFile::Files, &flaw)))?;
        Ok(sizes.into_keys().map(|key| SharedFile { key, content: None }).collect())
    }

    /// The sizes with which its shared files were stored, by key. A plain backup has no such list.
    pub(super) async fn stored_sizes(&self) -> Verified<BTreeMap<String, u64>> {
        let entry = |line: &str| {
            let (bytes, key) = line.split_once(' ')?;
            Some((key.to_owned(), bytes.parse().ok()?))
        };
        Ok(self.read_list(OwnFile::Files).await?.and_then(|list| {
            let sizes: Option<_> = String::from_utf8_lossy(&list).lines().map(entry).collect();
            sizes.ok_or_else(|| Flaw::Unreadable(io::ErrorKind::InvalidData.into()))
        }))
    }

    /// Compares the rows, their list and `files` with their checksums, and decodes nothing. Returns
    /// a sentence for each fault.
    pub(super) async fn verify_as_stored(
        &self,
        files: &[SharedFile],
    ) -> anyhow::Result<Vec<String>> {
        let raw = Reader::raw(&self.reader.location);
        let mut faults = Vec::new();
        for file in [OwnFile::Rows, OwnFile::Uploaded] {
            let read = raw.read(&self.backup.key(file), io::sink()).await?;
            let compared = read.and_then(|(reading, _)| self.compare_with_manifest(file, &reading));
            faults.extend(compared.err().map(|flaw| self.fault(file, &flaw)));
        }

        if let Some(manifest) = self.backup.sound_manifest() {
            faults.extend(self.order_fault(&manifest.position).await?);
        }
        faults.extend(self.verify_shared(&raw, files).await?);
        Ok(faults)
    }

    /// Reads shared files whole, and returns a sentence for each that is missing or damaged. Those
    /// are noted in the location, so that the next backup copies them again.
    pub(super) async fn verify_shared(
        &self,
        reader: &Reader,
        files: &[SharedFile],
    ) -> anyhow::Result<Vec<String>> {
        let progress = Progress::default();
        let mut damaged = self.backup.damaged.clone();
        let mut faults = Vec::new();

        for (checked, file) in files.iter().enumerate() {
            progress.update(&format!("{} checked", quantity(checked, "file")));
            let Err(flaw) = reader.verify(file).await? else {
                damaged.remove(&file.key);
                continue;
            };
            damaged.insert(file.key.clone());
            faults.push(format!(
                "{}: {flaw}. The next backup copies it again, unless `stoa cluster storage` lists it as lost",
                reader.location.show(&file.key)
            ));
        }

        self.backup.note_damaged(&reader.location, &damaged).await;
        Ok(faults)
    }

    /// Prints whose it is, and warns unless a leader has confirmed it.
    pub(super) fn introduce(&self, position: &Position, is_marked: bool) -> anyhow::Result<()> {
        let confirmed = self.backup.sound_manifest().map(|manifest| manifest.confirmed);
        introduce(
            &self.show(OwnFile::Rows),
            position,
            if is_marked { Some(false) } else { confirmed },
        )
    }

    async fn read_list(&self, file: OwnFile) -> Verified<Vec<u8>> {
        let raw = Reader::raw(&self.reader.location);
        let reader = if file.is_encoded() { &self.reader } else { &raw };
        let read = reader.read(&self.backup.key(file), Vec::new()).await?;
        Ok(read.and_then(|(reading, list)| {
            self.compare_with_manifest(file, &reading)?;
            reading.content.map(|_| list)
        }))
    }

    fn compare_with_manifest(&self, file: OwnFile, reading: &Reading) -> Result<(), Flaw> {
        let Some(manifest) = self.backup.sound_manifest() else { return Ok(()) };
        if manifest.checksums.get(&self.backup.key(file)) == Some(&hex::encode(reading.stored)) {
            return Ok(());
        }
        Err(Flaw::DiffersFrom(self.show(OwnFile::Manifest)))
    }

    fn manifest_fault(&self, is_expected: bool) -> Option<String> {
        let cause = match &self.backup.manifest {
            Err(cause) => cause.clone(),
            Ok(None) if is_expected => Flaw::Missing.to_string(),
            Ok(_) => return None,
        };
        Some(format!("{}: {cause}. {USE_ANOTHER}", self.show(OwnFile::Manifest)))
    }

    /// A backup that was copied here with all its files, or one of 0.3.0, has no manifest against
    /// it. But it does not continue the one before.
    async fn order_fault(&self, position: &Position) -> anyhow::Result<Option<String>> {
        let Some(previous) = &self.previous else { return Ok(None) };
        let previous = Self::new(&self.reader.location, previous, &Identities::default());
        let earlier = previous.position().await?;

        Ok(earlier.filter(|earlier| position.continues(earlier).is_err()).map(|earlier| {
            format!(
                "{}: it has the newest name, but is of {position}, and does not continue {} of {earlier}. Name the one that you mean by its file of rows",
                self.show(OwnFile::Rows),
                previous.show(OwnFile::Rows)
            )
        }))
    }

    fn fault(&self, file: OwnFile, flaw: &Flaw) -> String {
        let remedy = match flaw {
            Flaw::WrongKey => "Give the secret key of one of its --encrypt-to",
            _ => USE_ANOTHER,
        };
        format!("{}: {flaw}. {remedy}", self.show(file))
    }
}

impl Contents {
    pub(super) fn shared_files(&self, encoding: &Encoding) -> Vec<SharedFile> {
        let objects = self.rows.inventory.shared_files(encoding);
        objects.chain(self.uploaded.shared_files(encoding)).collect()
    }
}

/// Prints whose a backup is. `confirmed` is `None` where that is not recorded.
pub(super) fn introduce(
    shown: &str,
    position: &Position,
    confirmed: Option<bool>,
) -> anyhow::Result<()> {
    let clause = match confirmed {
        Some(true) => ", confirmed by a leader",
        Some(false) => ", not confirmed by a leader",
        None => "",
    };
    say(&format!("{shown}: {position}{clause}"))?;
    if confirmed == Some(false) {
        warn(UNCONFIRMED);
    }
    Ok(())
}

fn require_identity(shown: &str, encoding: &Encoding, keys: &Identities) -> anyhow::Result<()> {
    ensure!(
        keys.can_try(encoding),
        "{shown} is encrypted: name the file with its secret key by --identity"
    );
    Ok(())
}

/// The location and the backup's name of `LOCATION/rows/NAME.backup`.
fn split_rows_path(path: &Path) -> Option<(PathBuf, String)> {
    let (name, kind, _) = OwnFile::parse(path.file_name()?.to_str()?)?;
    let root = path.parent().filter(|folder| folder.ends_with(ROWS))?.parent()?;
    (kind == OwnFile::Rows).then(|| (root.into(), name.to_owned()))
}

fn is_pipe(path: &Path) -> bool {
    path.metadata().is_ok_and(|metadata| metadata.file_type().is_fifo())
}

/// The rows are read several times, and a pipe gives them only once.
fn copy_if_pipe(path: &Path) -> io::Result<LocalFile> {
    if !is_pipe(path) {
        return Ok(LocalFile::Existing(path.into()));
    }

    let copy = LocalFile::anonymous()?;
    io::copy(&mut File::open(path)?, &mut File::create(copy.path())?)?;
    Ok(copy)
}
