//! Rooms and streams that accounts own, and the recordings of any room for its hosts. The rules are
//! in `state_calls::owned_rooms`; this crate joins them with accounts, tokens and the library.
//!
//! Codemap: `part` its interface to the node; `rooms` an account's routes; `owners` the mark;
//! `entry` the tokens of short links and of owners; `schedule` and `calendar` when meetings take
//! place; `recordings` their routes; `streams` an account's routes, and `stream_recordings`;
//! `owned_recordings` all of an account, with their links; `transfer` a change of owner; `viewing`
//! what links to streams and recordings give, and `access` what holds of that; `upkeep` the
//! leader's task; `roster` the import of a school's list; `short_link` the limits on guessing a
//! code; `host_shares` the keys of hosts' URLs.

mod access;
mod calendar;
mod entry;
mod host_shares;
mod owned_recordings;
mod owners;
mod part;
mod recordings;
mod rooms;
mod roster;
mod schedule;
mod short_link;
mod stream_recordings;
mod streams;
mod transfer;
mod upkeep;
mod viewing;

use std::{
    ops::Deref,
    sync::{Arc, atomic::AtomicBool},
};

use axum::extract::FromRef;
use cluster_http::{ApiState, Error, Provenance, endpoint::Endpoints, rate_limit::RequestLimits};
use cluster_log::LogClient;
use im_server::Chat;
use live_origin::{StreamRegistry, record::Recordings};
use media_library::{Library, api::MediaContext, playback::Playback};
use platform_auth::Reloadable;
use proto::error::ErrorCode;
use serde::{Deserialize, Serialize};
pub use state_calls::owned_rooms::OwnerPolicy;
use state_calls::owned_rooms::{LinkCode, OwnedRoomCommand, OwnedRoomOutput, OwnedRooms};
use tokio::sync::Mutex;

pub use self::{part::MeetingsPart, rooms::personal_data};

/// The section `[meetings]`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct MeetingsConfig {
    /// Which accounts may own rooms, and so record and stream there: `marked` for those that have
    /// the mark in the console, `all` or `none`. In development mode, all may.
    pub owners: OwnerPolicy,
}

impl MeetingsConfig {
    /// The policy of a node.
    #[must_use]
    pub const fn policy(&self, is_dev: bool) -> OwnerPolicy {
        if is_dev { OwnerPolicy::All } else { self.owners }
    }
}

/// The other parts of the node that the service works with.
pub struct MeetingParts {
    /// Has the log, the keys and the libraries of keys.
    pub context: MediaContext,
    /// Answers knocks.
    pub rooms: rooms_routes::RoomsApi,
    /// Authenticates accounts.
    pub chat: Chat,
    /// Has the assets of recordings.
    pub library: Library,
    /// Signs their URLs.
    pub playback: Playback,
    /// The files that they were made of.
    pub files: Recordings,
    /// Admits the encoders and viewers of streams.
    pub registry: StreamRegistry,
    /// The port that encoders are told; `None`: RTMP is off.
    pub rtmp_port: Option<u16>,
    /// This node's `meetings.owners`.
    pub policy: Reloadable<OwnerPolicy>,
}

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Meetings {
    parts: Arc<MeetingParts>,
    /// Apart from the node's other limits, so that no flood of those makes it forget an address.
    guesses: Arc<RequestLimits>,
    /// Held while the terms of streams go from the rows to the registry.
    loading_streams: Arc<Mutex<()>>,
    /// Whether an account owned a stream when that was last done.
    has_streams: Arc<AtomicBool>,
}

impl Meetings {
    fn new(parts: MeetingParts) -> Self {
        parts.playback.set_shares(Box::new(access::RecordingShares(parts.context.clone())));
        Self {
            parts: Arc::new(parts),
            guesses: Arc::default(),
            loading_streams: Arc::default(),
            has_streams: Arc::default(),
        }
    }

    fn endpoints(&self) -> Endpoints<()> {
        let others = [
            owners::endpoints(),
            entry::endpoints(),
            recordings::endpoints(),
            streams::endpoints(),
            owned_recordings::endpoints(),
            transfer::endpoints(),
            viewing::endpoints(),
        ];
        let own = others.into_iter().fold(rooms::endpoints(), Endpoints::merge);
        own.with_state(self.clone()).merge(roster::endpoints(self.clone()))
    }

    fn log(&self) -> &LogClient {
        &self.context.log
    }

    async fn submit(&self, command: &OwnedRoomCommand) -> Result<OwnedRoomOutput, Error> {
        self.submit_for(&Provenance::default(), command).await
    }

    /// Submits a command that makes a short link, which ends with the makers behind the request.
    async fn make_short_link(
        &self,
        provenance: &Provenance,
        mut command: OwnedRoomCommand,
    ) -> Result<OwnedRoomOutput, Error> {
        if !provenance.is_empty() {
            let spare = LinkCode::from_random(rand::random());
            command = OwnedRoomCommand::WithSpareCode(spare, Box::new(command));
        }
        self.submit_for(provenance, &command).await
    }

    async fn submit_for(
        &self,
        provenance: &Provenance,
        command: &OwnedRoomCommand,
    ) -> Result<OwnedRoomOutput, Error> {
        self.context.api.submit_for::<OwnedRooms>(provenance, command).await.inspect_err(|error| {
            if error.code() == ErrorCode::TooMany {
                metrics::counter!("stoa_owned_rooms_refused_total").increment(1);
            }
        })
    }
}

impl Deref for Meetings {
    type Target = MeetingParts;

    fn deref(&self) -> &MeetingParts {
        &self.parts
    }
}

impl FromRef<Meetings> for Chat {
    fn from_ref(meetings: &Meetings) -> Self {
        meetings.chat.clone()
    }
}

impl FromRef<Meetings> for ApiState {
    fn from_ref(meetings: &Meetings) -> Self {
        meetings.context.api.clone()
    }
}
