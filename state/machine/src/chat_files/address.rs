//! How messages name uploaded files: `stoa:ID`, or `stoa:ID/small` for a thumbnail. Links expire,
//! so they are added only on the way to a client.

use alloc::string::String;
use core::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

const SCHEME: &str = "stoa:";
const ANIMATED: &str = ";animated";

/// A file's id: 128 random bits, written as 32 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FileId(pub [u8; 16]);

/// A text that is no [`FileId`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a file's id has 32 hexadecimal digits")]
pub struct FileIdInvalid;

impl FromStr for FileId {
    type Err = FileIdInvalid;

    fn from_str(text: &str) -> Result<Self, FileIdInvalid> {
        if text.len() != 32 || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Err(FileIdInvalid);
        }
        u128::from_str_radix(text, 16).map(|id| Self(id.to_be_bytes())).map_err(|_| FileIdInvalid)
    }
}

impl fmt::Display for FileId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

/// One of the forms in which a file is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Variant {
    /// What was uploaded, without its metadata.
    Original,
    /// A thumbnail for lists.
    Small,
    /// A thumbnail that fills a screen.
    Large,
}

impl Variant {
    /// Every variant.
    pub const ALL: [Self; 3] = [Self::Original, Self::Small, Self::Large];

    /// Its name in addresses and links.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Original => "original",
            Self::Small => "small",
            Self::Large => "large",
        }
    }

    /// The variant of that name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|variant| variant.name() == name)
    }
}

/// A variant of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Address {
    pub file: FileId,
    pub variant: Variant,
}

impl Address {
    /// The address of a file's original.
    #[must_use]
    pub const fn original(file: FileId) -> Self {
        Self { file, variant: Variant::Original }
    }

    /// Reads `stoa:ID[/VARIANT]`; `None` for any other text.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let rest = text.strip_prefix(SCHEME)?;
        let (file, variant) = rest.split_once('/').unwrap_or((rest, Variant::Original.name()));
        Some(Self { file: file.parse().ok()?, variant: Variant::named(variant)? })
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.variant {
            Variant::Original => write!(f, "{SCHEME}{}", self.file),
            variant => write!(f, "{SCHEME}{}/{}", self.file, variant.name()),
        }
    }
}

/// An uploaded thumbnail as a message's preview stores it: `ADDRESS[;animated][#BLURHASH]`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Thumbnail {
    pub address: Address,
    /// It shows the first of several frames.
    pub is_animated: bool,
    /// A placeholder; may be empty.
    pub blurhash: String,
}

impl Thumbnail {
    /// Reads the stored form; `None` for an address elsewhere.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (head, blurhash) = text.split_once('#').unwrap_or((text, ""));
        let animated = head.strip_suffix(ANIMATED);
        let address = Address::parse(animated.unwrap_or(head))?;
        Some(Self { address, is_animated: animated.is_some(), blurhash: blurhash.into() })
    }
}

impl fmt::Display for Thumbnail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let animated = if self.is_animated { ANIMATED } else { "" };
        let mark = if self.blurhash.is_empty() { "" } else { "#" };
        write!(f, "{}{animated}{mark}{}", self.address, self.blurhash)
    }
}
