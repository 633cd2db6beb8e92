//! Egress commands. As with rooms, the proposer mints every id, and every command gets a result.

use alloc::{boxed::Box, string::String, vec::Vec};

use serde::{Deserialize, Serialize};

use super::{
    export::{ExportFault, Exported},
    model::PushState,
    outputs::{File, Thumbnails},
    selection::AutoEgress,
    spec::EgressSpec,
};
use crate::id::{EgressId, NodeId, RoomName, StreamName};

/// A request to the replicated state of one egress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EgressCommand {
    /// The egress it is about.
    pub egress: EgressId,
    /// The request.
    pub action: EgressAction,
}

/// An action on an egress. Variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EgressAction {
    /// Begins it. An egress of this id that is there already is left as it is.
    Start(Box<Start>),
    /// Gives it another spec.
    Update {
        /// The version that was changed; `None`: whatever it is.
        version: Option<u32>,
        /// The new whole.
        spec: Box<EgressSpec>,
    },
    /// Ends it.
    Stop,
    /// Acquires the lease for a node. Does nothing if another claim came first.
    Claim {
        node: NodeId,
        /// The epoch of the holder that it takes over from.
        instead_of: Option<u64>,
    },
    /// Its holder gives it up.
    Release {
        /// The holder's epoch.
        epoch: u64,
    },
    /// Its holder says how it is.
    Report {
        /// The holder's epoch.
        epoch: u64,
        /// How the egress is.
        health: EgressHealth,
        /// The version of the spec that `pushes` is about.
        version: u32,
        /// How each of its targets is, in their order.
        pushes: Vec<PushState>,
    },
    /// Ends or forgets it if its time has come; otherwise nothing happens.
    Expire,
    /// A file was made of it, or is another or somewhere else by now.
    File {
        /// The file's name in the previous report.
        was: String,
        /// The file as it is.
        file: Box<File>,
    },
    /// A node will make no more files of it.
    FilesFinished {
        node: NodeId,
        /// Thumbnails that it took.
        thumbnails: Thumbnails,
    },
    /// Its holder reports the full list of canvas images it cannot show.
    MissingImages {
        /// The holder's epoch.
        epoch: u64,
        /// Their names.
        images: Vec<String>,
    },
    /// Its recording was exported, or cannot be.
    Exported(Result<Box<Exported>, ExportFault>),
    /// Has a room start egresses by itself, unless it does so already. The command's id is that of
    /// the room's composite, and the others' ids begin with it.
    Automate(Box<AutoEgress>),
    /// A node has looked for files at the paths of its images and segments in a bucket, before it
    /// writes there. Only the first report about a path counts.
    PathsChecked {
        bucket: String,
        /// The keys at which it has seen a file.
        occupied: Vec<String>,
    },
}

/// What an egress begins with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Start {
    /// What is mixed. Must be open.
    pub room: RoomName,
    /// The name of its stream.
    pub stream: StreamNaming,
    /// The API key on whose behalf it runs.
    pub account: String,
    pub spec: EgressSpec,
    /// What the account may use.
    pub quota: Quota,
}

/// How a stream gets its name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StreamNaming {
    /// This name.
    Exactly(StreamName),
    /// The name that the room's last egress had, so that its URLs go on.
    Again {
        /// The name if there was none.
        or: StreamName,
    },
}

/// What an account may use, as the proposing node is configured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quota {
    /// Egresses at once.
    pub egresses: u32,
    /// Minutes of egresses in 30 days; 0: any number.
    pub minutes: u32,
}

/// How an egress is, as its holder sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EgressHealth {
    /// It comes out.
    Live,
    /// Its mixer died and is started again.
    Interrupted,
    /// Its mixer cannot be made to run.
    Failed,
}
