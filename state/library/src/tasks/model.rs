//! The rows and commands of tasks. Their encodings are stored.

use alloc::{boxed::Box, string::String, vec::Vec};

use proto::time::LogTime;
use serde::{Deserialize, Serialize};

use crate::library;

/// A change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskCommand {
    /// Creates a task, unless its id exists.
    Create(Box<NewTask>),
    /// Replaces a task's status.
    Update(Box<Update>),
    /// Queues a callback, unless its id is queued.
    CallBack(Box<Callback>),
    /// Removes a callback that was delivered or given up.
    CallbackEnded { id: String },
    /// Stores a definition, if its version follows the stored one. A new one has version 1 and a
    /// number above all earlier ones.
    Define(Box<Definition>),
    /// Removes a definition.
    Undefine { library: String, kind: String, number: u32 },
    /// Changes what a watch remembers.
    Mark {
        /// Its [`Watch::id`].
        watch: u64,
        /// They replace the marks of their paths.
        put: Vec<Mark>,
        /// Each is removed if it is still the mark of its path.
        forget: Vec<Mark>,
    },
    /// Removes some of the rows that are no longer kept.
    Expire,
}

/// What subscribers learn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TaskEvent {
    /// The task of this id was created or updated.
    Task(String),
    /// A callback was queued.
    Callback(QueuedCallback),
    /// A task's callback was dropped, because too many are queued.
    CallbackDropped,
}

/// JSON without its secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    /// What may be shown.
    pub json: String,
    /// The rest, sealed; empty: there is none.
    pub sealed: Vec<u8>,
}

/// A task to create.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewTask {
    pub id: String,
    pub library: String,
    /// The API key whose limit it counts against.
    pub key: String,
    /// What is to be done.
    pub spec: Document,
    /// Its first status.
    pub status: Status,
    /// What is told of it.
    pub notices: Vec<Notice>,
}

/// A stored task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskRecord {
    pub id: String,
    pub library: String,
    /// The API key whose limit it counts against.
    pub key: String,
    /// Its place in the order of creation.
    pub sequence: u64,
    /// Rises by one with each update.
    pub version: u64,
    /// When it was created.
    pub created_at: LogTime,
    /// What is to be done.
    pub spec: Document,
    /// How far it is.
    pub status: Status,
}

/// The part of a task that changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// Its steps, with their leases and results.
    pub json: String,
    /// When it ended; `None`: it is open.
    pub finished_at: Option<LogTime>,
    /// The lists of its library that show it.
    pub lists: Vec<String>,
}

/// A task's next status, and all that takes effect with it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    /// The task.
    pub id: String,
    /// The version that the status was derived from.
    pub version: u64,
    /// The new status.
    pub status: Status,
    /// A change of the library. If it is rejected, so is the update.
    pub library: Option<library::LibraryCommand>,
    /// What is told of it.
    pub notices: Vec<Notice>,
    /// Tasks that follow from it. The limit of their key does not apply.
    pub then: Vec<NewTask>,
}

/// Something that is told of a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Notice {
    /// An event of its library.
    Event {
        /// Events of one subject keep their order.
        subject: String,
        /// Such as `task_finished`.
        name: String,
        /// The task.
        json: String,
    },
    /// A request to the caller's URL.
    Callback(Callback),
}

/// A request to a caller's URL.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Callback {
    /// The same in every attempt.
    pub id: String,
    /// The API key that signs it, and whose limit it counts against.
    pub key: String,
    /// Callbacks of one subject keep their order.
    pub subject: String,
    /// Where it goes, and what it says.
    pub request: Document,
}

/// A callback's place in the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueuedCallback {
    pub id: String,
    /// Its API key.
    pub key: String,
    pub subject: String,
    /// Its place in the order of queueing.
    pub sequence: u64,
    /// When it was queued.
    pub created_at: LogTime,
}

/// A template or an orchestration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Definition {
    pub library: String,
    pub kind: String,
    /// Unique among all definitions.
    pub number: u32,
    /// Rises by one with each change.
    pub version: u64,
    /// The API key that created it.
    pub key: String,
    /// No other definition of its library and kind has it; empty: any may.
    pub unique_name: String,
    /// What it defines.
    pub document: Document,
    /// The folder whose new files start it.
    pub watched: Option<Folder>,
}

/// A path in a bucket or folder of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Folder {
    /// The name of the bucket or folder.
    pub location: String,
    /// The path in it.
    pub path: String,
}

/// The watching of a folder for an orchestration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watch {
    /// Never reused.
    pub id: u64,
    /// The orchestration's library.
    pub library: String,
    /// The orchestration's number.
    pub number: u32,
    /// What is watched.
    pub folder: Folder,
    /// When it began.
    pub since: LogTime,
}

/// A file that starts nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// Its path in the location.
    pub path: String,
    /// The version that was seen; `None`: any, because a task writes it.
    pub version: Option<String>,
    /// When it was marked.
    pub at: LogTime,
}
