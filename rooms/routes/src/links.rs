//! What calls need of the parts that are built on them. Those implement these traits.

use std::{collections::BTreeMap, sync::Arc};

use cluster_http::{Caller, Error, Provenance, twirp::TwirpError};
use futures_util::future::BoxFuture;
use livekit_protocol as pb;
use proto::{
    egress::AutoEgress,
    error::NodeError,
    id::{Identity, RoomName},
};
use rooms_signal::livekit::captions::CaptionReviewer;

/// The other parts of the node, as calls see them.
pub struct CallLinks {
    /// Streams, which record rooms.
    pub egresses: Arc<dyn AutoEgresses>,
    /// Chat, whose reviewer also sees the captions of calls.
    pub captions: Arc<dyn CaptionReviewer>,
    /// The telephone, whose participants have attributes that only it sets.
    pub attributes: Arc<dyn AttributeGuard>,
}

/// Starts the egresses that `CreateRoom`, a token or a dispatch rule names for a room.
pub trait AutoEgresses: Send + Sync {
    /// Checks what a back end wants of a room, before that is opened.
    fn check<'a>(
        &'a self,
        caller: &'a Caller,
        room: &'a RoomName,
        wanted: &'a pb::RoomEgress,
    ) -> BoxFuture<'a, Result<AutoEgress, TwirpError>>;

    /// Has an open room start the checked egresses, unless it does so already.
    fn start<'a>(
        &'a self,
        provenance: &'a Provenance,
        auto: AutoEgress,
    ) -> BoxFuture<'a, Result<(), Error>>;

    /// Checks and starts them where no caller waits for the result. A failure is logged with its
    /// `source` and counted, and its cause returned.
    fn try_start(
        &self,
        source: &'static str,
        maker: EgressMaker,
        room: RoomName,
        wanted: Result<pb::RoomEgress, TwirpError>,
    ) -> BoxFuture<'_, Result<(), String>>;
}

/// On whose behalf a room starts egresses.
#[derive(Clone, Debug)]
pub struct EgressMaker {
    /// The API key whose quota they count against.
    pub api_key: String,
    /// The keys and the operator with whose rights they end.
    pub provenance: Provenance,
}

/// Keeps back ends from changing the attributes that the node gives a participant.
pub trait AttributeGuard: Send + Sync {
    /// Those of `attributes` that a back end may set on a participant.
    fn writable<'a>(
        &'a self,
        room: &'a RoomName,
        identity: &'a Identity,
        attributes: BTreeMap<String, String>,
    ) -> BoxFuture<'a, Result<BTreeMap<String, String>, NodeError>>;
}
