//! Ids, objects, and the commands of losses.

use alloc::{
    string::{String, ToString as _},
    vec::Vec,
};
use core::{fmt, str::FromStr};

use proto::id::NodeId;
use serde::{Deserialize, Serialize};
use state_machine::{
    blobs::{self, Place},
    chat_files::{FileId, Variant},
};

/// The hexadecimal digits of a blob's id, after its prefix.
const BLOB_DIGITS: usize = 24;
/// The hexadecimal digits of the id of a file in chat.
const FILE_DIGITS: usize = 32;

/// The objects that share a folder, a bucket and a number of copies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Collection {
    /// Files in chat, with their thumbnails.
    Files,
    /// The files of the library's assets, and the results of tasks.
    Library,
    /// Recordings and screenshots of streams.
    Recordings,
}

impl Collection {
    /// Every collection.
    pub const ALL: [Self; 3] = [Self::Files, Self::Library, Self::Recordings];

    /// Its name in the API and in metrics, and that of its usual folder.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Files => "files",
            Self::Library => "library",
            Self::Recordings => "recordings",
        }
    }

    /// What the ids of its objects begin with.
    #[must_use]
    pub const fn id_prefix(self) -> &'static str {
        match self {
            Self::Files => "",
            Self::Library => "BL_",
            Self::Recordings => blobs::RECORDING_PREFIX,
        }
    }

    /// The parts that one of its objects may have.
    #[must_use]
    pub const fn variants(self) -> &'static [Variant] {
        match self {
            Self::Files => &Variant::ALL,
            Self::Library | Self::Recordings => &[Variant::Original],
        }
    }

    const fn id_digits(self) -> usize {
        match self {
            Self::Files => FILE_DIGITS,
            Self::Library | Self::Recordings => BLOB_DIGITS,
        }
    }
}

/// The id of an object. It is a plain file name, and its form tells the collection.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ObjectId {
    collection: Collection,
    text: String,
}

/// A text that is no [`ObjectId`] or [`PartName`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this is not the name of a stored object")]
pub struct ObjectIdInvalid;

impl ObjectId {
    /// The id that some random bits make in a collection.
    #[must_use]
    pub fn new(collection: Collection, random: u128) -> Self {
        let digits = collection.id_digits();
        let number = random >> (4 * (FILE_DIGITS - digits));
        let text = alloc::format!("{}{number:0digits$x}", collection.id_prefix());
        Self { collection, text }
    }

    /// Its collection.
    #[must_use]
    pub const fn collection(&self) -> Collection {
        self.collection
    }

    /// Its text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// The file in chat that it names; `None` for a blob.
    #[must_use]
    pub fn file(&self) -> Option<FileId> {
        self.text.parse().ok()
    }

    /// The byte that spreads objects over folders and nodes: a file's first, and a blob's last.
    #[must_use]
    pub fn shard(&self) -> u8 {
        let start = if self.collection == Collection::Files { 0 } else { self.text.len() - 2 };
        let digits = self.text.get(start..start + 2);
        digits.and_then(|digits| u8::from_str_radix(digits, 16).ok()).unwrap_or(0)
    }

    /// The name of one of its parts.
    #[must_use]
    pub fn part(&self, variant: Variant) -> PartName {
        PartName { object: self.clone(), variant }
    }
}

impl FromStr for ObjectId {
    type Err = ObjectIdInvalid;

    fn from_str(text: &str) -> Result<Self, ObjectIdInvalid> {
        let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        let has_form_of = |collection: &Collection| {
            text.strip_prefix(collection.id_prefix()).is_some_and(|digits| {
                digits.len() == collection.id_digits() && digits.bytes().all(is_digit)
            })
        };

        let collection = Collection::ALL.into_iter().find(has_form_of).ok_or(ObjectIdInvalid)?;
        Ok(Self { collection, text: text.into() })
    }
}

impl TryFrom<String> for ObjectId {
    type Error = ObjectIdInvalid;

    fn try_from(text: String) -> Result<Self, ObjectIdInvalid> {
        text.parse()
    }
}

impl From<ObjectId> for String {
    fn from(id: ObjectId) -> Self {
        id.text
    }
}

impl From<FileId> for ObjectId {
    fn from(file: FileId) -> Self {
        Self { collection: Collection::Files, text: file.to_string() }
    }
}

impl fmt::Display for ObjectId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// What a part is called on disk, in S3 and in backups: `ID`, or `ID.VARIANT` for a thumbnail.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartName {
    pub object: ObjectId,
    /// Which of its parts.
    pub variant: Variant,
}

impl FromStr for PartName {
    type Err = ObjectIdInvalid;

    fn from_str(text: &str) -> Result<Self, ObjectIdInvalid> {
        let (id, suffix) = text.split_once('.').unwrap_or((text, Variant::Original.name()));
        let object: ObjectId = id.parse()?;
        let variant = Variant::named(suffix);
        let variant = variant.filter(|variant| object.collection.variants().contains(variant));
        Ok(Self { variant: variant.ok_or(ObjectIdInvalid)?, object })
    }
}

impl fmt::Display for PartName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.variant {
            Variant::Original => self.object.fmt(f),
            Variant::Small | Variant::Large => write!(f, "{}.{}", self.object, self.variant.name()),
        }
    }
}

/// Bytes that never change, in one or more parts that are kept together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Object {
    pub id: ObjectId,
    /// The original, and the thumbnails of a file in chat.
    pub parts: Vec<Part>,
    /// Where its row says that it is.
    pub place: Place,
    /// Whether users can reach it. A blob that no row retains is work in progress, or about to go.
    pub is_in_use: bool,
    /// Whether no sound copy is known, whichever nodes `place` lists.
    pub is_lost: bool,
}

impl Object {
    /// The nodes that its row lists; none in a bucket.
    #[must_use]
    pub fn nodes(&self) -> &[NodeId] {
        match &self.place {
            Place::Disks(nodes) => nodes,
            Place::Bucket => &[],
        }
    }

    /// The size of all its parts.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.parts.iter().map(|part| part.bytes).fold(0, u64::saturating_add)
    }
}

/// One file of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    pub variant: Variant,
    /// Its size.
    pub bytes: u64,
    /// Its checksum.
    pub sha256: [u8; 32],
}

/// What the rows say of an id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    /// Nothing: it is of another log, or was deleted more than a week ago.
    Unknown,
    /// It was deleted within the last week.
    Deleted,
    /// Its bytes are being written.
    Writing,
    /// It is complete.
    Stored(Object),
}

/// A change. Each may be repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ObjectCommand {
    /// A node's copy is missing or damaged. The only node of a row is not unlisted.
    Unlist { object: ObjectId, node: NodeId },
    /// No node has a sound copy. Its assets fail.
    Lose {
        object: ObjectId,
        /// The nodes of its row when the search began. With others the command does nothing.
        listed: Vec<NodeId>,
        /// The assets that have it as a file.
        assets: Vec<String>,
    },
    /// A node has a sound copy of a lost object, and becomes its only holder.
    Found { object: ObjectId, node: NodeId },
}

/// What every node learns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObjectEvent {
    /// A lost object has a copy again.
    Found,
    /// An object has one copy less, or is lost.
    Unlisted,
}
