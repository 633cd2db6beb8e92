//! Bans of live streams and of their viewers, and orders to disconnect them.
//!
//! Bans are rows, because a client's signature outlasts its connection. Every node follows the
//! events, and acts on its own connections.

#[cfg(test)]
mod tests;

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
    ingress::ViewerAccess,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Table, Tick, Transaction, application_sweep::Sweep, check_length, ingress, key,
    restore::report,
};

use crate::stream_sessions::{self, EndReason};

/// Most bans of streams. Bans of viewers have as many again, so that they cannot prevent one.
pub const BANS_MAX: u32 = 100_000;
/// Most bans of one stream's viewers.
pub const VIEWER_BANS_PER_STREAM_MAX: u32 = 10_000;
/// The longest reason, as at Tencent.
pub const REASON_BYTES_MAX: usize = 2_048;
/// The longest label of a viewer.
pub const LABEL_BYTES_MAX: usize = 256;
/// Most bans that expire by one command.
const EXPIRED_MAX: usize = 256;

/// By [`Target::key`].
const BANS: Table<Ban> = Table::of::<StreamBans>(0);
/// By the end of the ban, then its target.
const EXPIRIES: Table<(LogTime, Target)> = Table::of::<StreamBans>(1);
/// By the keys of [`Target::limits`].
const COUNTS: Table<u32> = Table::of::<StreamBans>(2);
/// By [`Target::key`]: the bans of streams that cover their recorded past.
const COVERING: Table<StreamName> = Table::of::<StreamBans>(3);

/// Whom a ban or a disconnection is for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    pub stream: StreamName,
    /// Some of its viewers; `None`: its publishers.
    pub viewer: Option<Viewer>,
}

/// What viewers are known by.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Viewer {
    /// The label that the back end gave them.
    Label(String),
    /// An IPv4 address or an IPv6 network, in its canonical text.
    Address(String),
}

/// A ban.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ban {
    /// Who is banned.
    pub target: Target,
    /// A note for the back end, which clients do not see.
    pub reason: String,
    /// When it began.
    pub created_at: LogTime,
    /// When it ends.
    pub until: LogTime,
}

/// A command about bans and connections.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StreamBanCommand {
    /// Bans, or changes the end and the reason of a ban.
    Ban { target: Target, until: LogTime, reason: String },
    /// Ends a ban.
    Lift(Target),
    /// Disconnects on every node.
    Disconnect(Target),
    /// Disconnects all viewers of a stream on every node.
    DisconnectAudience(StreamName),
    /// Ends the bans whose time has come.
    Expire,
    /// As [`Self::Ban`] for a stream, and sets what that leaves as it is.
    BanStream {
        stream: StreamName,
        until: LogTime,
        reason: String,
        /// Whether its viewers lose its recorded past too.
        covers_recordings: bool,
    },
}

/// What every node acts on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StreamBanEvent {
    /// A ban began or was changed.
    Banned(Target),
    /// A ban was lifted or has expired.
    Lifted(Target),
    /// [`StreamBanCommand::Disconnect`] was applied at this time.
    Disconnected(Target, LogTime),
    /// [`StreamBanCommand::DisconnectAudience`] was applied at this time.
    AudienceDisconnected(StreamName, LogTime),
}

/// The domain of bans.
pub struct StreamBans;

impl Domain for StreamBans {
    const TAG: u8 = 23;
    const TRACE_NAME: &'static str = "state::stream_bans::StreamBans";
    type Command = StreamBanCommand;
    /// The ban that was set or lifted.
    type Output = Option<Ban>;
    type Reject = NodeError;
    type Event = StreamBanEvent;

    fn apply(
        tx: &mut Transaction<'_>,
        command: StreamBanCommand,
    ) -> Result<Option<Ban>, NodeError> {
        let event = match command {
            StreamBanCommand::Ban { target, until, reason } => {
                let ban = Ban { target, reason, created_at: tx.at, until };
                return put(tx, ban).map(Some);
            }
            StreamBanCommand::BanStream { stream, until, reason, covers_recordings } => {
                let target = Target::stream(stream);
                let ban = put(tx, Ban { target, reason, created_at: tx.at, until })?;
                set_covering(tx, &ban.target, covers_recordings);
                return Ok(Some(ban));
            }
            StreamBanCommand::Lift(target) => {
                return lift(tx, &target).ok_or_else(not_banned).map(Some);
            }
            StreamBanCommand::Expire => {
                expire(tx);
                return Ok(None);
            }
            StreamBanCommand::Disconnect(target) => {
                target.check()?;
                end_session(tx, &target, EndReason::Disconnected);
                StreamBanEvent::Disconnected(target, tx.at)
            }
            StreamBanCommand::DisconnectAudience(stream) => {
                StreamBanEvent::AudienceDisconnected(stream, tx.at)
            }
        };
        tx.emit::<Self>(vec![event]);
        Ok(None)
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        key.starts_with(&BANS.prefix()) || key.starts_with(&COVERING.prefix())
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        let mut count = 0;
        for ban in BANS.list(later, &[], usize::MAX) {
            let target = ban.target.clone();
            let is_longer = find(tx, &target).is_none_or(|own| own.until < ban.until);
            if is_longer && put(tx, ban).is_ok() {
                count += 1;
            }
            if covers_recordings(later, &target) && find(tx, &target).is_some() {
                set_covering(tx, &target, true);
            }
        }
        report("later bans of streams and viewers are kept", count)
    }

    fn due(tick: &Tick<'_>) -> Vec<StreamBanCommand> {
        if EXPIRIES.has_due(tick.rows, tick.now) { vec![StreamBanCommand::Expire] } else { vec![] }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        sweep.remove_owned(
            tx,
            &BANS,
            |ban| ban.target.stream.as_str(),
            |tx, _, ban| drop(lift(tx, &ban.target)),
        );
    }
}

impl Growth for StreamBanCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

impl Target {
    /// The publishers of a stream.
    #[must_use]
    pub const fn stream(stream: StreamName) -> Self {
        Self { stream, viewer: None }
    }

    /// Whether it is this viewer of this stream.
    #[must_use]
    pub fn names(&self, stream: &StreamName, access: &ViewerAccess) -> bool {
        let is_viewer = match &self.viewer {
            None => false,
            Some(Viewer::Address(address)) => *address == access.address,
            Some(Viewer::Label(label)) => Some(label) == access.label.as_ref(),
        };
        is_viewer && self.stream == *stream
    }

    /// Its key among the bans, which [`page`] sorts by.
    #[must_use]
    pub fn key(&self) -> Vec<u8> {
        let (kind, name) = match &self.viewer {
            None => ("all", ""),
            Some(Viewer::Address(address)) => ("ip", address.as_str()),
            Some(Viewer::Label(label)) => ("label", label.as_str()),
        };
        key(&[self.stream.as_str(), kind, name])
    }

    fn check(&self) -> Result<(), NodeError> {
        match &self.viewer {
            Some(Viewer::Label(name) | Viewer::Address(name)) => {
                check_length("viewer", name, 1, LABEL_BYTES_MAX)
            }
            None => Ok(()),
        }
    }

    /// The counts that its ban is part of.
    fn limits(&self) -> Vec<Limit> {
        let limit = |parts: &[&str], most, name| Limit { key: key(parts), most, name };
        if self.viewer.is_none() {
            return vec![limit(&["streams"], BANS_MAX, "streams")];
        }
        let of_stream = ["viewers", self.stream.as_str()];
        vec![
            limit(&["viewers"], BANS_MAX, "viewers"),
            limit(&of_stream, VIEWER_BANS_PER_STREAM_MAX, "viewers of this stream"),
        ]
    }
}

/// A count of bans, and how high it may go.
struct Limit {
    key: Vec<u8>,
    most: u32,
    /// What is counted, for the refusal.
    name: &'static str,
}

/// The ban of a target.
#[must_use]
pub fn find(rows: &dyn View, target: &Target) -> Option<Ban> {
    BANS.get(rows, &target.key())
}

/// Whether a target has a ban that covers its stream's recorded past.
#[must_use]
pub fn covers_recordings(rows: &dyn View, target: &Target) -> bool {
    COVERING.get(rows, &target.key()).is_some()
}

/// Whether a viewer is banned from a stream, by its address or by its label.
fn is_viewer_banned(rows: &dyn View, stream: &StreamName, access: &ViewerAccess) -> bool {
    let names =
        [Some(Viewer::Address(access.address.clone())), access.label.clone().map(Viewer::Label)];
    let target = |viewer| Target { stream: stream.clone(), viewer: Some(viewer) };
    names.into_iter().flatten().any(|viewer| find(rows, &target(viewer)).is_some())
}

/// Whether a ban stops a viewer's pass. That of the whole stream does if the pass `is_for_call`,
/// because the call goes on without its audience.
#[must_use]
pub fn is_pass_banned(
    rows: &dyn View,
    stream: &StreamName,
    access: &ViewerAccess,
    is_for_call: bool,
) -> bool {
    is_viewer_banned(rows, stream, access)
        || (is_for_call && find(rows, &Target::stream(stream.clone())).is_some())
}

/// At most `limit` bans of one stream or of all, from the [`Target::key`] `from` on.
#[must_use]
pub fn page(rows: &dyn View, stream: Option<&StreamName>, from: &[u8], limit: usize) -> Vec<Ban> {
    let prefix = stream.map(|stream| key(&[stream.as_str()])).unwrap_or_default();
    BANS.page(rows, &prefix, from, limit)
}

/// As [`page`], of the streams whose names begin with `prefix`.
#[must_use]
pub fn page_with_prefix(rows: &dyn View, prefix: &str, from: &[u8], limit: usize) -> Vec<Ban> {
    BANS.page(rows, prefix.as_bytes(), from, limit)
}

/// The targets of all bans.
#[must_use]
pub fn targets(rows: &dyn View) -> Vec<Target> {
    EXPIRIES.list(rows, &[], usize::MAX).into_iter().map(|(_, target)| target).collect()
}

/// The refusal for a ban that does not exist.
#[must_use]
pub fn not_banned() -> NodeError {
    NodeError::new(ErrorCode::NotFound, "there is no such ban")
}

fn put(tx: &mut Transaction<'_>, mut ban: Ban) -> Result<Ban, NodeError> {
    ban.target.check()?;
    check_length("reason", &ban.reason, 0, REASON_BYTES_MAX)?;

    match find(tx, &ban.target) {
        Some(former) => {
            EXPIRIES.remove(tx, &expiry_key(&former));
            ban.created_at = former.created_at;
        }
        None => count_in(tx, &ban.target)?,
    }

    BANS.put(tx, &ban.target.key(), &ban);
    EXPIRIES.put(tx, &expiry_key(&ban), &(ban.until, ban.target.clone()));
    tx.emit::<StreamBans>(vec![StreamBanEvent::Banned(ban.target.clone())]);
    end_session(tx, &ban.target, EndReason::Banned);
    ingress::follow_ban(tx, &|stream, access| ban.target.names(stream, access));
    Ok(ban)
}

fn set_covering(tx: &mut Transaction<'_>, target: &Target, is_covering: bool) {
    if is_covering {
        COVERING.put(tx, &target.key(), &target.stream);
    } else if covers_recordings(tx, target) {
        COVERING.remove(tx, &target.key());
    }
}

fn end_session(tx: &mut Transaction<'_>, target: &Target, reason: EndReason) {
    if target.viewer.is_none() {
        stream_sessions::order_end(tx, &target.stream, reason);
    }
}

fn lift(tx: &mut Transaction<'_>, target: &Target) -> Option<Ban> {
    let ban = find(tx, target)?;
    BANS.remove(tx, &target.key());
    EXPIRIES.remove(tx, &expiry_key(&ban));
    set_covering(tx, target, false);

    for Limit { key, .. } in target.limits() {
        COUNTS.add(tx, &key, -1);
    }
    tx.emit::<StreamBans>(vec![StreamBanEvent::Lifted(target.clone())]);
    Some(ban)
}

fn expire(tx: &mut Transaction<'_>) {
    for (_, target) in EXPIRIES.due(tx, tx.at, EXPIRED_MAX) {
        lift(tx, &target);
    }
}

/// Counts a new ban, if there is room for it.
fn count_in(tx: &mut Transaction<'_>, target: &Target) -> Result<(), NodeError> {
    let mut counts = Vec::new();
    for Limit { key, most, name } in target.limits() {
        let count = COUNTS.get(tx, &key).unwrap_or(0);
        if count >= most {
            return Err(NodeError::new(ErrorCode::TooMany, format!("{most} {name} are banned")));
        }
        counts.push((key, count + 1));
    }

    counts.iter().for_each(|(key, count)| COUNTS.put(tx, key, count));
    Ok(())
}

fn expiry_key(ban: &Ban) -> Vec<u8> {
    [ban.until.0.to_be_bytes().as_slice(), &ban.target.key()].concat()
}
