//! Reading single files of a backup, and telling damage from a store that does not answer.

use std::{
    fmt,
    io::{self, BufReader, Read, Write},
    path::Path,
};

use anyhow::Context as _;
use cluster_store::{Part, PartName, copy_path};
use platform_files::Hashed;
use platform_runtime::{background, spawn};

use super::{
    encoding::{Checksum, Encoding, Identities, is_wrong_key},
    local_file::LocalFile,
    location::Location,
};

pub(super) const CHECKSUM_SUFFIX: &str = ".sha256";
const PIECE_BYTES: usize = 128 * 1024;

/// An object or a recording in a location, which several backups may need.
#[derive(Clone)]
pub(super) struct SharedFile {
    pub(super) key: String,
    /// The checksum of its content, where rows have it and can be read.
    pub(super) content: Option<Checksum>,
}

/// What is wrong with a file.
#[derive(Debug)]
pub(super) enum Flaw {
    Missing,
    WrongChecksum,
    /// It differs from the checksum in this other file.
    DiffersFrom(String),
    WrongKey,
    Unreadable(io::Error),
}

/// The outer error is of the store or of this machine, and says nothing about the file.
pub(super) type Verified<T> = anyhow::Result<Result<T, Flaw>>;

/// A file that was read to its end.
pub(super) struct Reading {
    /// The checksum of the file as it is stored.
    pub(super) stored: Checksum,
    /// Its content, decoded.
    pub(super) content: Result<Checksum, Flaw>,
}

/// Reads files of one encoding.
#[derive(Clone)]
pub(super) struct Reader {
    pub(super) location: Location,
    pub(super) encoding: Encoding,
    pub(super) identities: Identities,
}

impl SharedFile {
    pub(super) fn of_part(name: &PartName, part: &Part, encoding: &Encoding) -> Self {
        let path = copy_path(Path::new(name.object.collection().name()), name);
        Self { key: encoding.key(&path.to_string_lossy()), content: Some(part.sha256) }
    }

    /// The file beside it that has its checksum, unless the rows do. So it can be checked without
    /// the secret key.
    pub(super) fn checksum_key(&self) -> Option<String> {
        (self.content.is_none() || !self.is_plain())
            .then(|| format!("{}{CHECKSUM_SUFFIX}", self.key))
    }

    /// What that file holds: a line as `sha256sum` writes it, or the bare digits as 0.3.0 did.
    pub(super) fn checksum_line(&self, stored: &Checksum) -> String {
        let digits = hex::encode(stored);
        let name = self.key.rsplit('/').next().unwrap_or_default();
        if self.is_plain() { digits } else { format!("{digits}  {name}\n") }
    }

    fn is_plain(&self) -> bool {
        Encoding::split(&self.key).1.is_plain()
    }
}

impl Reader {
    /// A reader of the files as they are stored.
    pub(super) fn raw(location: &Location) -> Self {
        Self {
            location: location.clone(),
            encoding: Encoding::Plain,
            identities: Identities::default(),
        }
    }

    /// Decodes a file into a writer, which it returns.
    pub(super) async fn read<W: Write + Send + 'static>(
        &self,
        key: &str,
        mut into: W,
    ) -> Verified<(Reading, W)> {
        let read = match self.location.open(key).await {
            Err(error) => Ok(Err(error)),
            Ok(file) => {
                let reader = self.clone();
                let decode = move || Ok(reader.decode(file, &mut into)?.map(|read| (read, into)));
                spawn::blocking(decode).await?
            }
        };
        let read: io::Result<io::Result<_>> = read;

        match read.with_context(|| format!("copying {}", self.location.show(key)))? {
            Ok(read) => Ok(Ok(read)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Err(Flaw::Missing)),
            Err(error) if matches!(self.location, Location::Folder(_)) => {
                Ok(Err(Flaw::Unreadable(error)))
            }
            Err(error) => Err(error).context(format!("reading {}", self.location.show(key))),
        }
    }

    /// Gives the content of a file as one on this machine: itself, or a decoded copy.
    pub(super) async fn read_to_file(&self, key: &str) -> Verified<(Reading, LocalFile)> {
        if let (Location::Folder(folder), Encoding::Plain) = (&self.location, &self.encoding) {
            let read = self.read(key, io::sink()).await?;
            return Ok(read.map(|(reading, _)| (reading, LocalFile::Existing(folder.join(key)))));
        }

        let copy = LocalFile::anonymous()?;
        let read = self.read(key, background::PacedWriter::create(copy.path())?).await?;
        Ok(read.map(|(reading, _)| (reading, copy)))
    }

    /// Judges a file by its content, or by the checksum beside it where that is not known.
    pub(super) async fn judge(&self, file: &SharedFile, reading: Reading) -> Verified<()> {
        if file.content.is_none()
            && let Err(flaw) = self.compare_with_checksum(file, &reading.stored).await?
        {
            return Ok(Err(flaw));
        }
        Ok(reading.content.and_then(|content| {
            let is_right = file.content.is_none_or(|expected| expected == content);
            is_right.then_some(()).ok_or(Flaw::WrongChecksum)
        }))
    }

    /// Reads a file whole, and compares it with its checksums.
    pub(super) async fn verify(&self, file: &SharedFile) -> Verified<()> {
        let reading = match self.read(&file.key, io::sink()).await? {
            Ok((reading, _)) => reading,
            Err(flaw) => return Ok(Err(flaw)),
        };

        // A restore does without the checksum beside an object, but pruning relies on it.
        let stored = reading.stored;
        match self.judge(file, reading).await? {
            Ok(()) if file.content.is_some() => self.compare_with_checksum(file, &stored).await,
            verdict => Ok(verdict),
        }
    }

    async fn compare_with_checksum(&self, file: &SharedFile, stored: &Checksum) -> Verified<()> {
        let Some(key) = file.checksum_key() else { return Ok(Ok(())) };
        let read = Self::raw(&self.location).read(&key, Vec::new()).await?;
        let is_same = read.is_ok_and(|(_, line)| line == file.checksum_line(stored).as_bytes());
        Ok(is_same.then_some(()).ok_or_else(|| Flaw::DiffersFrom(self.location.show(&key))))
    }

    /// The outer error is of the writer, the inner one of the location.
    fn decode(&self, file: impl Read, into: impl Write) -> io::Result<io::Result<Reading>> {
        let mut source = Watched { file, error: None };
        let mut stored = Hashed::new(BufReader::with_capacity(PIECE_BYTES, &mut source));

        let content = if self.encoding.is_plain() {
            copy(&mut stored, into)?.map(|()| stored.sha256())
        } else {
            match self.encoding.decoder(&mut stored, &self.identities) {
                Ok(decoder) => {
                    let mut content = Hashed::new(decoder);
                    copy(&mut content, into)?.map(|()| content.sha256())
                }
                Err(error) => Err(error),
            }
        };
        // A decoder that has given up has left the rest unread.
        let _is_watched = copy(&mut stored, io::sink())?;
        let stored = stored.sha256();

        let flaw =
            |error| if is_wrong_key(&error) { Flaw::WrongKey } else { Flaw::Unreadable(error) };
        Ok(source.error.map_or_else(|| Ok(Reading { stored, content: content.map_err(flaw) }), Err))
    }
}

/// Keeps the error of a location, which a decoder would report as damage.
struct Watched<R> {
    file: R,
    error: Option<io::Error>,
}

impl<R: Read> Read for Watched<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.error.is_none() {
            match self.file.read(buffer) {
                Ok(read) => return Ok(read),
                Err(error) => self.error = Some(error),
            }
        }
        Ok(0)
    }
}

/// The outer error is of the writer, the inner one of the reader.
fn copy(mut from: impl Read, mut into: impl Write) -> io::Result<io::Result<()>> {
    let mut piece = vec![0; PIECE_BYTES];
    loop {
        match from.read(&mut piece) {
            Ok(0) => return into.flush().map(Ok),
            Ok(read) => into.write_all(piece.split_at(read).0)?,
            Err(error) => return Ok(Err(error)),
        }
    }
}

impl fmt::Display for Flaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing => f.write_str("it is missing"),
            Self::WrongChecksum => f.write_str("it has a wrong checksum"),
            Self::DiffersFrom(list) => write!(f, "it does not have the checksum in {list}"),
            Self::WrongKey => f.write_str("no key of --identity opens it"),
            Self::Unreadable(error) => write!(f, "it cannot be read: {error}"),
        }
    }
}

/// The fault of a restore that needs a flawed file.
pub(super) fn cannot_restore(shown: &str, flaw: &Flaw) -> String {
    format!("{shown}: {flaw}. Put a sound copy there, or restore another backup")
}
