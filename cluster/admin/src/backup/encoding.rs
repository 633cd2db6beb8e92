//! Compression with zstd, and encryption with age (<https://age-encryption.org/v1>).
//!
//! What is encrypted is always compressed first, so `age -d | zstd -d` opens any such file.
#![expect(deprecated, reason = "age prefers post-quantum keys, and backups have X25519 keys")]

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, BufWriter, Read, Write},
    path::{Path, PathBuf},
    pin::pin,
};

use age::{DecryptError, Decryptor, Encryptor, x25519};
use anyhow::{Context as _, anyhow, ensure};
use axum::body::Bytes;
use futures_util::{Stream, TryStreamExt as _};
use platform_files::Hashed;
use platform_runtime::background::PacedWriter;

const COMPRESSED: &str = ".zst";
const ENCRYPTED: &str = ".zst.age";
const ZSTD_MAGIC: &[u8] = &[0x28, 0xb5, 0x2f, 0xfd];
const AGE_MAGIC: &[u8] = b"age-";
const FINGERPRINT_DIGITS: usize = 16;

/// A SHA-256.
pub(super) type Checksum = [u8; 32];

/// How the files of a backup are stored. It shows in the ends of their names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Encoding {
    Plain,
    Compressed,
    /// The fingerprint is of the public keys. Backups share only files of the same one, so a new
    /// key opens all of a new backup.
    Encrypted {
        fingerprint: String,
    },
}

/// Encodes the files of a new backup.
pub struct Encoder {
    encoding: Encoding,
    recipients: Vec<x25519::Recipient>,
}

/// The secret keys that may open a backup.
#[derive(Clone, Default)]
pub struct Identities(Vec<x25519::Identity>);

/// A file that was encoded.
pub(super) struct Encoded {
    /// The checksum of the file.
    pub(super) stored: Checksum,
    /// The checksum of what went in.
    pub(super) content: Checksum,
    pub(super) content_bytes: u64,
}

impl Encoding {
    /// A name without its suffix, and what that suffix means.
    pub(super) fn split(name: &str) -> (&str, Self) {
        if let Some((stem, digits)) = name.strip_suffix(ENCRYPTED).and_then(|s| s.rsplit_once('.'))
        {
            return (stem, Self::Encrypted { fingerprint: digits.to_owned() });
        }
        name.strip_suffix(COMPRESSED).map_or((name, Self::Plain), |stem| (stem, Self::Compressed))
    }

    /// That of a single file of rows, whose name the operator has chosen.
    pub(super) fn of_rows(path: &Path) -> io::Result<Self> {
        let mut magic = Vec::new();
        File::open(path)?.take(4).read_to_end(&mut magic)?;
        Ok(match magic.as_slice() {
            ZSTD_MAGIC => Self::Compressed,
            AGE_MAGIC => Self::Encrypted { fingerprint: String::new() },
            _ => Self::Plain,
        })
    }

    /// The key under which a file is stored.
    pub(super) fn key(&self, stem: &str) -> String {
        match self {
            Self::Plain => stem.to_owned(),
            Self::Compressed => format!("{stem}{COMPRESSED}"),
            Self::Encrypted { fingerprint } => format!("{stem}.{fingerprint}{ENCRYPTED}"),
        }
    }

    pub(super) fn is_plain(&self) -> bool {
        *self == Self::Plain
    }

    pub(super) const fn is_encrypted(&self) -> bool {
        matches!(self, Self::Encrypted { .. })
    }

    /// A reader of the content of a stored file.
    pub(super) fn decoder<'r>(
        &self,
        stored: impl Read + 'r,
        identities: &Identities,
    ) -> io::Result<Box<dyn Read + 'r>> {
        Ok(match self {
            Self::Plain => Box::new(stored),
            Self::Compressed => Box::new(zstd::Decoder::new(stored)?),
            Self::Encrypted { .. } => {
                let keys = identities.0.iter().map(|key| key as &dyn age::Identity);
                let opened = Decryptor::new(stored).and_then(|file| file.decrypt(keys));
                Box::new(zstd::Decoder::new(opened.map_err(of_decryption)?)?)
            }
        })
    }
}

impl Encoder {
    /// Encrypts to the age public keys in `recipients`, if there are any. That compresses too.
    ///
    /// # Errors
    /// One is no public key.
    pub fn new(compresses: bool, recipients: &[String]) -> anyhow::Result<Self> {
        let mut keys = BTreeMap::new();
        for text in recipients {
            // The text is not repeated, since it may be the secret key.
            let key: x25519::Recipient = text.parse().map_err(|cause| {
                anyhow!("--encrypt-to takes a public key of age, which begins with age1: {cause}")
            })?;
            keys.insert(key.to_string(), key);
        }

        let encoding = if !keys.is_empty() {
            let mut fingerprint =
                checksum_text(keys.keys().cloned().collect::<String>().as_bytes());
            fingerprint.truncate(FINGERPRINT_DIGITS);
            Encoding::Encrypted { fingerprint }
        } else if compresses {
            Encoding::Compressed
        } else {
            Encoding::Plain
        };
        Ok(Self { encoding, recipients: keys.into_values().collect() })
    }

    pub(super) const fn encoding(&self) -> &Encoding {
        &self.encoding
    }

    /// Writes a file, which is not durable yet.
    pub(super) async fn encode(
        &self,
        pieces: impl Stream<Item = io::Result<Bytes>>,
        path: &Path,
    ) -> io::Result<Encoded> {
        let mut file = Hashed::new(BufWriter::new(PacedWriter::create(path)?));
        let (content, content_bytes) = match self.encoding {
            Encoding::Plain => {
                write_pieces(pieces, &mut file).await?;
                (file.sha256(), file.byte_count())
            }
            Encoding::Compressed => compress(pieces, &mut file).await?,
            Encoding::Encrypted { .. } => {
                let keys = self.recipients.iter().map(|key| key as &dyn age::Recipient);
                let encryptor = Encryptor::with_recipients(keys).map_err(io::Error::other)?;
                let mut encrypted = encryptor.wrap_output(&mut file)?;
                let content = compress(pieces, &mut encrypted).await?;
                encrypted.finish()?;
                content
            }
        };

        file.flush()?;
        Ok(Encoded { stored: file.sha256(), content, content_bytes })
    }
}

impl Identities {
    /// Reads files as `age-keygen` writes them.
    ///
    /// # Errors
    /// A file cannot be read, has no key, or has a line that is none.
    pub fn read(files: &[PathBuf]) -> anyhow::Result<Self> {
        let mut keys = Vec::new();
        for file in files {
            let text = fs::read_to_string(file);
            let of_file = text.map_err(Into::into).and_then(|text| Self::parse(&text));
            keys.extend(of_file.with_context(|| format!("--identity {}", file.display()))?.0);
        }
        Ok(Self(keys))
    }

    pub(super) fn parse(text: &str) -> anyhow::Result<Self> {
        let mut keys = Vec::new();
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            if !line.is_empty() && !line.starts_with('#') {
                let unknown = |_| anyhow!("line {number} is no key like AGE-SECRET-KEY-1…");
                keys.push(line.parse().map_err(unknown)?);
            }
        }
        ensure!(!keys.is_empty(), "it has no key");
        Ok(Self(keys))
    }

    pub(super) const fn can_try(&self, encoding: &Encoding) -> bool {
        !encoding.is_encrypted() || !self.0.is_empty()
    }
}

/// The SHA-256 of some bytes, in hexadecimal.
pub(super) fn checksum_text(bytes: &[u8]) -> String {
    let mut hashed = Hashed::new(io::sink());
    let _never_fails = hashed.write_all(bytes);
    hex::encode(hashed.sha256())
}

/// Whether an error of a decoder means that the file is for other keys.
pub(super) fn is_wrong_key(error: &io::Error) -> bool {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
    matches!(cause, Some(DecryptError::NoMatchingKeys))
}

fn of_decryption(error: DecryptError) -> io::Error {
    match error {
        DecryptError::Io(error) => error,
        error => io::Error::new(io::ErrorKind::InvalidData, error),
    }
}

/// Returns the checksum and the size of what went in.
async fn compress(
    pieces: impl Stream<Item = io::Result<Bytes>>,
    into: impl Write,
) -> io::Result<(Checksum, u64)> {
    let mut compressor = zstd::Encoder::new(into, zstd::DEFAULT_COMPRESSION_LEVEL)?;
    compressor.include_checksum(true)?;
    let mut content = Hashed::new(compressor);
    write_pieces(pieces, &mut content).await?;

    let passed = (content.sha256(), content.byte_count());
    content.into_inner().finish()?;
    Ok(passed)
}

async fn write_pieces(
    pieces: impl Stream<Item = io::Result<Bytes>>,
    mut into: impl Write,
) -> io::Result<()> {
    let mut pieces = pin!(pieces);
    while let Some(piece) = pieces.try_next().await? {
        into.write_all(&piece)?;
    }
    Ok(())
}
