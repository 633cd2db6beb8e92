//! The rows, commands and events of the library.

use alloc::{boxed::Box, collections::BTreeSet, string::String, vec::Vec};

use proto::{
    level::{Level, Rule},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use super::{Publication, PublicationChange, Review, ReviewChange, UPLOAD_IDLE_MAX};

/// A command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LibraryCommand {
    /// Changes assets, all or none. A repetition changes nothing.
    Change(Vec<Change>),
    /// Creates a category, or renames or moves it.
    PutCategory {
        library: String,
        id: String,
        /// Unique among its siblings.
        name: String,
        /// `None`: at the top.
        parent: Option<String>,
        /// The version to replace; `None`: it is new.
        version: Option<u64>,
    },
    /// Deletes a category without assets and children.
    DeleteCategory {
        library: String,
        id: String,
        /// The version that it must have.
        version: Option<u64>,
    },
    /// Records an event.
    Announce {
        /// Whose event it is.
        library: String,
        /// Webhooks of one subject are delivered in order.
        subject: String,
        /// Its name.
        event: String,
        /// The key of `json` in its body.
        field: String,
        /// What it is about.
        json: String,
    },
    /// Deletes some of the assets, events and statistics that have expired.
    Expire,
    /// Adds to the statistics of today. A repetition changes nothing.
    CountPlays(super::PlayReport),
    /// Holds so many bytes of its application's limit for an asset that waits for its original.
    /// 0 holds none.
    Reserve { asset: String, bytes: u64 },
    /// Leases or confirms events of a library.
    EventQueue { library: String, action: super::QueueAction },
    /// Ends the playback URLs that have been signed for a viewer of a library.
    RevokeViewer { library: String, viewer: String },
}

impl LibraryCommand {
    /// The feature level that it needs, also within the command of another domain.
    #[must_use]
    pub fn level(&self) -> Level {
        let Self::Change(changes) = self else { return Level::FLOOR };
        let needed = changes.iter().map(|change| match change.action {
            AssetAction::Publication(PublicationChange::RecordFile(_)) => {
                Rule::DeletionEndsTimeShift.level()
            }
            AssetAction::ShowStreams(_) => Rule::AssetsShowStreams.level(),
            _ => Level::FLOOR,
        });
        needed.max().unwrap_or(Level::FLOOR)
    }
}

/// A change of one asset.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The asset's id.
    pub asset: String,
    /// What happens to it.
    pub action: AssetAction,
}

/// What happens to an asset.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AssetAction {
    /// Creates it in [`Stage::Uploading`], unless it exists.
    Create(Box<NewAsset>),
    /// Rejects the command unless it has this version.
    RequireVersion(u64),
    /// Rejects the command unless it is in this stage.
    RequireStage(Stage),
    /// Sets a field.
    Set(Field),
    /// Postpones the expiry of an incomplete upload.
    Touch,
    /// Adds a file, unless it has one of this id.
    AddFile(NewFile),
    /// Records what a probe found in a file.
    DescribeFile {
        /// The file's id.
        file: String,
        /// The findings.
        probe: Probe,
    },
    /// Removes the file of this id, if it has one.
    RemoveFile(String),
    /// [`Stage::Uploading`] and [`Stage::Failed`] become [`Stage::Preparing`].
    Uploaded,
    /// It becomes [`Stage::Ready`].
    Ready {
        /// What it holds, as JSON.
        info: String,
        duration_ms: u64,
    },
    /// It becomes [`Stage::Failed`] with this JSON as its fault, unless it is ready.
    Fail(String),
    /// Deletes it with its files, if it exists.
    Delete,
    /// Changes its review.
    Review(ReviewChange),
    /// Replaces the description of a file.
    EditFile {
        /// The file's id.
        file: String,
        /// Its new [`NewFile::json`].
        json: String,
    },
    /// Changes its publication.
    Publication(PublicationChange),
    /// Notes that it shows these live streams too. It needs [`Rule::AssetsShowStreams`].
    ShowStreams(BTreeSet<String>),
}

/// A field of an asset, with its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Field {
    /// [`Details::name`].
    Name(String),
    /// [`Details::description`].
    Description(String),
    /// [`Details::category`].
    Category(Option<String>),
    /// [`Details::tags`].
    Tags(Vec<String>),
    /// [`Details::context`].
    Context(String),
    /// [`Details::expires_at`].
    ExpiresAt(Option<LogTime>),
    /// [`Asset::cover`].
    Cover(Option<String>),
    /// [`Asset::encryption`].
    Encryption(Option<Vec<u8>>),
}

/// What is fixed or given when an asset is created.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewAsset {
    /// Its library; empty for the shared one.
    pub library: String,
    /// The API key whose usage it counts for.
    pub key: String,
    /// The API's name of where it came from.
    pub source: String,
    /// The live stream that it is the recording of, or empty.
    pub stream: String,
    /// The orchestration that starts when it is ready.
    pub orchestration: Option<u32>,
    /// The context of that orchestration's task.
    pub task_context: String,
    /// What can be changed later.
    pub details: Details,
}

/// What people say of an asset.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Details {
    /// For people.
    pub name: String,
    /// For people.
    pub description: String,
    /// The id of a category of its library.
    pub category: Option<String>,
    /// For searching.
    pub tags: Vec<String>,
    /// The caller's text.
    pub context: String,
    /// When it is deleted.
    pub expires_at: Option<LogTime>,
}

/// The life of an asset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// It waits for its originals.
    #[default]
    Uploading,
    /// It waits to be probed and made playable.
    Preparing,
    /// It plays.
    Ready,
    /// It has a fault.
    Failed,
}

/// An asset.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Asset {
    /// Unique in the cluster.
    pub id: String,
    /// What it was created with, and its present details.
    pub spec: NewAsset,
    /// How far it is.
    pub stage: Stage,
    /// The id of one of its files.
    pub cover: Option<String>,
    /// What it holds, as JSON.
    pub info: Option<String>,
    /// 0 until it is ready.
    pub duration_ms: u64,
    /// Why it failed, as JSON.
    pub fault: Option<String>,
    /// How its playback is encrypted, sealed.
    pub encryption: Option<Vec<u8>>,
    /// The number of its files.
    pub files: u32,
    /// Their size.
    pub bytes: u64,
    /// When it was created.
    pub created_at: LogTime,
    /// When it was last changed or touched.
    pub changed_at: LogTime,
    /// Rises with every change.
    pub version: u64,
    /// It has a row of its own, because the encoding of this one is released.
    #[serde(skip)]
    pub review: Review,
    /// It has a row of its own too.
    #[serde(skip)]
    pub publication: Publication,
}

impl Asset {
    /// When it is deleted: at its expiry, or as an abandoned upload.
    #[must_use]
    pub fn deadline(&self) -> Option<LogTime> {
        let abandoned = (self.stage == Stage::Uploading).then(|| self.changed_at + UPLOAD_IDLE_MAX);
        self.spec.details.expires_at.into_iter().chain(abandoned).min()
    }
}

/// What is given when a file is added. Only its description can change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewFile {
    /// Unique in the cluster.
    pub id: String,
    /// The blob that it retains.
    pub blob: String,
    /// Its size.
    pub bytes: u64,
    /// Whether it becomes the cover of an asset that has none.
    pub is_cover: bool,
    /// Its description, as JSON.
    pub json: String,
}

/// What a probe found in a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Probe {
    /// What it holds, as JSON.
    pub info: String,
    /// Whether browsers play it.
    pub is_playable: bool,
}

/// A file of an asset.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    /// Its asset's id.
    pub asset: String,
    /// What it was added with.
    pub spec: NewFile,
    /// Overrides its description.
    pub probe: Option<Probe>,
    /// Orders the files of an asset: the version that added it, and its place in that command.
    pub position: (u64, u32),
    /// When it was added.
    pub created_at: LogTime,
}

/// A category.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Category {
    /// Unique in its library.
    pub id: String,
    /// Unique among its siblings.
    pub name: String,
    /// `None`: at the top.
    pub parent: Option<String>,
    /// The assets in it, without those of its children.
    pub assets: u64,
    /// Rises when it is renamed or moved.
    pub version: u64,
}

/// What the assets of one API key take.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// The API key; empty for the cluster itself.
    pub key: String,
    /// Their number.
    pub assets: u64,
    /// The size of their files.
    pub bytes: u64,
    pub duration_ms: u64,
}

/// An event that back ends can fetch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedEvent {
    /// Counts the events of its library from 1, without gaps.
    pub sequence: u64,
    /// When it happened.
    pub at: LogTime,
    /// Its name.
    pub event: String,
    /// The key of `json` in its body.
    pub field: String,
    /// What it is about.
    pub json: String,
}

/// What subscribers on every node receive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LibraryEvent {
    /// The asset of this id, or one of its files, was created, changed or deleted.
    Changed(String),
    /// The asset of this id entered [`Stage::Preparing`].
    Preparing(String),
    /// The asset of this id entered [`Stage::Ready`].
    Ready(String),
    /// The asset of this id was deleted, or has expired.
    Deleted(String),
    /// The asset of this id has another video, or has given its own away.
    Replaced(String),
    /// A library has a new [`RecordedEvent`].
    Recorded,
}
