//! The headers of requests. Pure.

use std::collections::BTreeMap;

use axum::http::{HeaderMap, Method};
use base64::{
    Engine as _, alphabet,
    engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig},
};
use serde::{Deserialize, Serialize};

use super::{Error, VERSION};

/// The longest `Upload-Metadata`.
const METADATA_BYTES_MAX: usize = 4_096;
const CHUNK_TYPE: &str = "application/offset+octet-stream";
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &alphabet::STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// Checks `Tus-Resumable`, which every request but `OPTIONS` has.
///
/// # Errors
/// [`Error::Version`].
pub fn check_version(headers: &HeaderMap) -> Result<(), Error> {
    let is_known = headers.get("Tus-Resumable").is_some_and(|version| version == VERSION);
    if is_known { Ok(()) } else { Err(Error::Version) }
}

/// The method that `X-HTTP-Method-Override` names, or else the request's own.
#[must_use]
pub fn method(own: &Method, headers: &HeaderMap) -> Method {
    let named = headers.get("X-HTTP-Method-Override");
    let named =
        named.and_then(|name| Method::from_bytes(&name.as_bytes().to_ascii_uppercase()).ok());
    named.unwrap_or_else(|| own.clone())
}

/// A request that creates an upload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Creation {
    /// `None`: a later chunk tells it.
    pub length: Option<u64>,
    /// What the client says about the file.
    pub metadata: Metadata,
    /// The body, if it has the first bytes.
    pub chunk: Option<Chunk>,
}

impl Creation {
    /// Reads the headers of a `POST`.
    ///
    /// # Errors
    /// A header is missing or invalid.
    pub fn parse(headers: &HeaderMap) -> Result<Self, Error> {
        const DEFER: &str = "Upload-Defer-Length";
        let length = match (number(headers, "Upload-Length")?, text(headers, DEFER)?) {
            (Some(length), None) => Some(length),
            (None, Some("1")) => None,
            (None, None) => return Err(Error::Header("Upload-Length", "is missing")),
            (_, Some(_)) => return Err(Error::Header(DEFER, "must be 1, without Upload-Length")),
        };
        if headers.contains_key("Upload-Concat") {
            return Err(Error::Header("Upload-Concat", "is not supported: upload in one piece"));
        }
        let metadata = Metadata::parse(text(headers, "Upload-Metadata")?.unwrap_or_default())?;
        let chunk = match (has_chunk(headers), number(headers, "Content-Length")?) {
            (true, _) => Some(Chunk::at(0, headers)?),
            (false, None | Some(0)) => None,
            (false, Some(_)) => return Err(Error::MediaType),
        };
        Ok(Self { length, metadata, chunk })
    }
}

/// `Upload-Metadata`: keys, each with a value in base64.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The header as it came.
    pub text: String,
    values: BTreeMap<String, Vec<u8>>,
}

impl Metadata {
    /// Reads the header.
    ///
    /// # Errors
    /// It is too long, has a key twice, or a value is not base64.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let invalid = |cause| Error::Header("Upload-Metadata", cause);
        if text.len() > METADATA_BYTES_MAX {
            return Err(invalid("is longer than 4096 bytes"));
        }
        let mut values = BTreeMap::new();
        for pair in text.split(',').map(str::trim).filter(|pair| !pair.is_empty()) {
            let (key, value) = pair.split_once(' ').unwrap_or((pair, ""));
            let value = BASE64.decode(value.trim());
            let value = value.map_err(|_| invalid("has a value that is not base64"))?;
            if values.insert(key.to_owned(), value).is_some() {
                return Err(invalid("has a key twice"));
            }
        }
        Ok(Self { text: text.to_owned(), values })
    }

    /// Every key with its value.
    pub fn values(&self) -> impl Iterator<Item = (&str, &[u8])> {
        self.values.iter().map(|(key, value)| (key.as_str(), value.as_slice()))
    }

    /// The file's name, under either key that clients use, without folders and without characters
    /// that control or reverse text. May be empty.
    #[must_use]
    pub fn file_name(&self) -> String {
        let name = self.values.get("filename").or_else(|| self.values.get("name"));
        let name = String::from_utf8_lossy(name.map(Vec::as_slice).unwrap_or_default());
        let is_hidden = |letter: char| {
            letter.is_control()
                || matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
        };
        name.rsplit(['/', '\\']).next().unwrap_or_default().replace(is_hidden, "").trim().to_owned()
    }
}

/// What the headers say about a body of bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chunk {
    /// Where it belongs.
    pub offset: u64,
    /// Its size, if the request tells.
    pub bytes: Option<u64>,
    /// The length of the whole upload, if the request tells.
    pub length: Option<u64>,
    /// With a checksum, it is kept whole or not at all.
    pub checksum: Option<Checksum>,
}

impl Chunk {
    /// Reads the headers of a `PATCH`.
    ///
    /// # Errors
    /// A header is missing or invalid.
    pub fn parse(headers: &HeaderMap) -> Result<Self, Error> {
        if !has_chunk(headers) {
            return Err(Error::MediaType);
        }
        let offset = number(headers, "Upload-Offset")?;
        Self::at(offset.ok_or(Error::Header("Upload-Offset", "is missing"))?, headers)
    }

    /// The length that it tells of an upload at `offset`, if none was `known`.
    ///
    /// # Errors
    /// It does not continue the upload, or its length contradicts what is known.
    pub fn new_length(&self, offset: u64, known: Option<u64>) -> Result<Option<u64>, Error> {
        let invalid = |cause| Err(Error::Header("Upload-Length", cause));
        match (known, self.length) {
            _ if self.offset != offset => Err(Error::Offset(offset)),
            (Some(known), Some(told)) if known != told => invalid("cannot be changed"),
            (None, Some(told)) if told < offset => invalid("is less than the upload has"),
            (None, told) => Ok(told),
            (Some(_), _) => Ok(None),
        }
    }

    /// Checks it against a complete upload, which takes only an empty chunk at its end.
    ///
    /// # Errors
    /// It is elsewhere, or has bytes.
    pub const fn check_at_end(&self, length: u64) -> Result<(), Error> {
        match self {
            Self { offset, .. } if *offset != length => Err(Error::Offset(length)),
            Self { bytes: Some(1..), .. } => Err(Error::TooLong(length)),
            Self { .. } => Ok(()),
        }
    }

    fn at(offset: u64, headers: &HeaderMap) -> Result<Self, Error> {
        Ok(Self {
            offset,
            bytes: number(headers, "Content-Length")?,
            length: number(headers, "Upload-Length")?,
            checksum: text(headers, "Upload-Checksum")?.map(Checksum::parse).transpose()?,
        })
    }
}

/// `Upload-Checksum`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checksum {
    /// How it is made.
    pub algorithm: Algorithm,
    /// What the chunk must give.
    pub digest: Vec<u8>,
}

impl Checksum {
    fn parse(text: &str) -> Result<Self, Error> {
        let invalid = |cause| Error::Header("Upload-Checksum", cause);
        let (name, digest) = text.split_once(' ').unwrap_or((text, ""));
        let algorithm = match name.to_ascii_lowercase().as_str() {
            "sha1" | "sha-1" => Algorithm::Sha1,
            "sha256" | "sha-256" => Algorithm::Sha256,
            _ => return Err(invalid("must begin with sha1 or sha256")),
        };
        let digest = BASE64.decode(digest.trim()).ok().filter(|digest| !digest.is_empty());
        Ok(Self { algorithm, digest: digest.ok_or_else(|| invalid("needs a digest in base64"))? })
    }
}

/// An algorithm of checksums.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Algorithm {
    /// The one that tus requires.
    Sha1,
    /// SHA-256.
    Sha256,
}

fn has_chunk(headers: &HeaderMap) -> bool {
    let mime = text(headers, "Content-Type").ok().flatten().and_then(|all| all.split(';').next());
    mime.is_some_and(|mime| mime.trim().eq_ignore_ascii_case(CHUNK_TYPE))
}

fn text<'a>(headers: &'a HeaderMap, name: &'static str) -> Result<Option<&'a str>, Error> {
    let text = headers.get(name).map(|value| value.to_str().map(str::trim));
    text.transpose().map_err(|_| Error::Header(name, "is not ASCII"))
}

fn number(headers: &HeaderMap, name: &'static str) -> Result<Option<u64>, Error> {
    let number = text(headers, name)?.map(str::parse);
    number.transpose().map_err(|_| Error::Header(name, "is not a number of bytes"))
}
