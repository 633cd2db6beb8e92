//! Live streams that accounts own. The right to own rooms is the right to own these.
//!
//! A stream's name is random and never changes. Its *key* lets an encoder in, and the *code* of its
//! short link lets viewers in. Both hold only while the owner has that right. No row says so: every
//! node asks [`open_stream`] again when an event names the stream.
//!
//! Its recordings are the library's assets of its name, so the leader deletes those after it.

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
    im::UserId,
    ingress::StreamKey,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Table, Transaction,
    application_sweep::Sweep,
    endings::{self, Thing},
    key, owned_room_table, withdrawal_table,
};

use super::{
    LinkCode, OwnedRoomEvent, OwnedRooms, OwnerPolicy, check_title, code_is_taken, may_own, owners,
    recording_links,
    recordings::{DELETE_EVERY, RECORDING_ARRIVES_WITHIN},
    restore::has_account,
};

/// Most owned streams. Each takes one of the cluster's rows of stream details.
pub const OWNED_STREAMS_MAX: u32 = 5_000;
/// Most streams of one account: as many as one search of the library takes.
pub const STREAMS_OF_ACCOUNT_MAX: usize = 20;

/// By name.
const STREAMS: Table<OwnedStream> = Table::of::<OwnedRooms>(10);
/// By owner and name.
const STREAMS_BY_OWNER: Table<StreamName> = Table::of::<OwnedRooms>(11);
/// By the code of the short link.
const STREAMS_BY_CODE: Table<StreamName> = Table::of::<OwnedRooms>(12);
/// One row: the number of rows in [`STREAMS`].
const STREAM_COUNT: Table<u32> = Table::of::<OwnedRooms>(13);
/// By due time and name.
const DELETED_STREAMS: Table<DeletedStream> = Table::of::<OwnedRooms>(14);

/// A stream that an account owns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnedStream {
    pub stream: StreamName,
    pub owner: UserId,
    pub title: String,
    /// Sealed, with its digest. `None`: it has ended with its maker.
    pub key: Option<StreamKey>,
    /// `None`: it has ended with its maker.
    pub link: Option<SecretLink>,
    /// Whether it is recorded whenever it is live.
    pub is_recorded: bool,
    pub created_at: LogTime,
    /// The digest of the idempotency key with which it was made.
    pub request: Option<[u8; 32]>,
}

/// A short link, and what signs the URLs that it hands out. Those end when `secret` changes.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecretLink {
    pub code: LinkCode,
    /// Random, and shown to nobody.
    pub secret: u128,
}

impl SecretLink {
    /// The secret as a key of signed URLs.
    #[must_use]
    pub fn signing_key(&self) -> String {
        format!("{:032x}", self.secret)
    }
}

impl core::fmt::Debug for SecretLink {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("SecretLink(..)")
    }
}

/// A stream that is to be made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewStream {
    pub owner: UserId,
    /// The random bits of its name.
    pub name_bits: u128,
    pub title: String,
    pub key: StreamKey,
    pub link: SecretLink,
    pub is_recorded: bool,
    /// The digest of an idempotency key. With that of an earlier stream, nothing is made.
    pub request: Option<[u8; 32]>,
}

/// A deleted stream whose recordings and details are to be deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletedStream {
    pub stream: StreamName,
    pub deleted_at: LogTime,
    /// When that is next done.
    pub due_at: LogTime,
}

/// A command about owned streams.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OwnedStreamCommand {
    /// Makes a stream.
    Create(NewStream),
    /// Changes a stream.
    Change {
        stream: StreamName,
        /// The account that asks, and must be the owner; `None`: a back end asks.
        user: Option<UserId>,
        action: OwnedStreamAction,
    },
    /// All that a deleted stream has left so far is deleted.
    RemainsDeleted(DeletedStream),
}

/// A change of one owned stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OwnedStreamAction {
    /// Changes what is not `None`.
    Edit { title: Option<String>, is_recorded: Option<bool> },
    /// Ends its key, with a running broadcast, and makes another.
    ReplaceKey(StreamKey),
    /// Ends its short link, with the URLs that this has given, and makes another.
    ReplaceLink(SecretLink),
    /// Deletes it with its recordings.
    Delete,
    /// Gives it to another account, with a key that nobody has seen. A running broadcast ends.
    Transfer { to: UserId, key: StreamKey },
}

/// The owned stream with this name.
#[must_use]
pub fn stream(rows: &dyn View, name: &str) -> Option<OwnedStream> {
    STREAMS.get(rows, name.as_bytes())
}

/// The same, unless its owner is disabled or may own none. It lacks a key or a link that came from
/// a withdrawn API key.
#[must_use]
pub fn open_stream(rows: &dyn View, policy: OwnerPolicy, name: &str) -> Option<OwnedStream> {
    let mut own = stream(rows, name).filter(|stream| may_own(rows, policy, &stream.owner))?;
    if withdrawal_table::is_suspended(rows, &Thing::StreamKey(own.stream.clone())) {
        own.key = None;
    }
    if withdrawal_table::is_suspended(rows, &Thing::StreamLink(own.stream.clone())) {
        own.link = None;
    }
    Some(own)
}

/// At most `limit` owned streams whose names come after `after`.
#[must_use]
pub fn streams(rows: &dyn View, prefix: &str, after: &str, limit: usize) -> Vec<OwnedStream> {
    STREAMS.page(rows, prefix.as_bytes(), &[after.as_bytes(), &[0]].concat(), limit)
}

/// The streams of an account, the newest first.
#[must_use]
pub fn streams_of_owner(rows: &dyn View, owner: &UserId) -> Vec<OwnedStream> {
    let names = STREAMS_BY_OWNER.list(rows, &key(&[owner.as_str()]), STREAMS_OF_ACCOUNT_MAX);
    let mut own: Vec<_> = names.iter().filter_map(|name| stream(rows, name.as_str())).collect();
    own.sort_by_key(|stream| core::cmp::Reverse(stream.created_at));
    own
}

/// The stream whose short link has this code.
#[must_use]
pub fn stream_of_code(rows: &dyn View, code: LinkCode) -> Option<StreamName> {
    STREAMS_BY_CODE.get(rows, &code.0)
}

/// The number of owned streams.
#[must_use]
pub fn stream_count(rows: &dyn View) -> u32 {
    STREAM_COUNT.get(rows, &[]).unwrap_or(0)
}

/// At most `limit` deleted streams, the first that is due first.
#[must_use]
pub fn deleted_streams(rows: &dyn View, limit: usize) -> Vec<DeletedStream> {
    DELETED_STREAMS.list(rows, &[], limit)
}

/// The refusal of a stream that does not exist, or is another account's.
#[must_use]
pub fn no_such_stream() -> NodeError {
    NodeError::new(ErrorCode::NotFound, "there is no such owned stream")
}

pub(super) fn apply(
    tx: &mut Transaction<'_>,
    command: OwnedStreamCommand,
) -> Result<(), NodeError> {
    match command {
        OwnedStreamCommand::Create(new) => create(tx, new),
        OwnedStreamCommand::Change { stream: name, user, action } => {
            let is_own = |own: &OwnedStream| user.as_ref().is_none_or(|user| *user == own.owner);
            let present = stream(tx, name.as_str()).filter(is_own).ok_or_else(no_such_stream)?;
            change(tx, present, user.as_ref(), action)
        }
        OwnedStreamCommand::RemainsDeleted(deleted) => {
            note_remains_deleted(tx, deleted);
            Ok(())
        }
    }
}

pub(super) fn follow_ending(tx: &mut Transaction<'_>, thing: &Thing) {
    let (Thing::StreamKey(name) | Thing::StreamLink(name)) = thing else { return };
    let Some(mut own) = stream(tx, name.as_str()) else { return };

    if matches!(thing, Thing::StreamKey(_)) {
        own.key = None;
    } else {
        set_link(tx, &mut own, None);
    }
    save(tx, &own);
}

pub(super) fn is_stream_row(row: &[u8]) -> bool {
    row.starts_with(&STREAMS.prefix())
}

/// Gives streams to the owners that they have in a `later` backup, and returns their number.
pub(super) fn repeat_transfers(tx: &mut Transaction<'_>, later: &dyn View) -> usize {
    let mut count = 0;
    for new in STREAMS.list(later, &[], usize::MAX) {
        let Some(mut own) = stream(tx, new.stream.as_str()) else { continue };
        if own.owner != new.owner
            && has_account(tx, &new.owner)
            && set_owner(tx, &mut own, new.owner).is_ok()
        {
            save(tx, &own);
            count += 1;
        }
    }
    count
}

/// Ends the keys and links that a `later` backup lacks, and returns their number.
pub(super) fn end_withdrawn(tx: &mut Transaction<'_>, later: &dyn View) -> usize {
    let mut ended = Vec::new();
    for own in STREAMS.list(tx, &[], usize::MAX) {
        let new = stream(later, own.stream.as_str());
        let (later_key, later_link) = new.map_or((None, None), |new| (new.key, new.link));
        if own.key.is_some() && own.key != later_key {
            ended.push(Thing::StreamKey(own.stream.clone()));
        }
        if own.link.is_some() && own.link != later_link {
            ended.push(Thing::StreamLink(own.stream));
        }
    }

    for thing in &ended {
        endings::forget(tx, thing);
        follow_ending(tx, thing);
    }
    ended.len()
}

/// Has every node look at the streams of an account whose right may have changed.
pub(super) fn announce_all_of(tx: &mut Transaction<'_>, owner: &UserId) {
    for own in streams_of_owner(tx, owner) {
        announce(tx, own.stream);
    }
}

pub(super) fn delete_all_of(tx: &mut Transaction<'_>, owner: &UserId) {
    for own in streams_of_owner(tx, owner) {
        delete(tx, own);
    }
}

/// Forgets an application's deleted streams, whose remains go with all its others.
pub(super) fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
    sweep.remove_owned(
        tx,
        &DELETED_STREAMS,
        |row| row.stream.as_str(),
        |tx, key, _| DELETED_STREAMS.remove(tx, key),
    );
}

fn create(tx: &mut Transaction<'_>, new: NewStream) -> Result<(), NodeError> {
    let NewStream { owner, name_bits, title, key: stream_key, link, is_recorded, request } = new;
    let prefix = tx.state().applications.prefix_of(owner.as_str());
    let name = owned_room_table::stream_name(&prefix, name_bits);
    owners::check_may_own(tx, &owner)?;

    let own = streams_of_owner(tx, &owner);
    if own.iter().any(|own| own.stream == name || (request.is_some() && own.request == request)) {
        return Ok(());
    }
    check_title(&title)?;
    if stream_of_code(tx, link.code).is_some() {
        return Err(code_is_taken());
    }
    check_account_has_space(tx, &owner)?;
    if stream_count(tx) >= OWNED_STREAMS_MAX {
        let message = format!("the cluster has {OWNED_STREAMS_MAX} owned streams already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    STREAM_COUNT.add(tx, &[], 1);
    STREAMS_BY_OWNER.put(tx, &key(&[owner.as_str(), name.as_str()]), &name);
    endings::note(tx, &Thing::StreamKey(name.clone()));
    let mut made = OwnedStream {
        stream: name,
        owner,
        title,
        key: Some(stream_key),
        link: None,
        is_recorded,
        created_at: tx.at,
        request,
    };
    set_link(tx, &mut made, Some(link));
    save(tx, &made);
    Ok(())
}

fn change(
    tx: &mut Transaction<'_>,
    mut own: OwnedStream,
    user: Option<&UserId>,
    action: OwnedStreamAction,
) -> Result<(), NodeError> {
    match action {
        OwnedStreamAction::Edit { title, is_recorded } => {
            own.title = title.unwrap_or(own.title);
            own.is_recorded = is_recorded.unwrap_or(own.is_recorded);
            check_title(&own.title)?;
        }
        OwnedStreamAction::ReplaceKey(stream_key) => {
            own.key = Some(stream_key);
            endings::note(tx, &Thing::StreamKey(own.stream.clone()));
        }
        OwnedStreamAction::ReplaceLink(link) => {
            if stream_of_code(tx, link.code).is_some_and(|other| other != own.stream) {
                return Err(code_is_taken());
            }
            set_link(tx, &mut own, Some(link));
        }
        OwnedStreamAction::Delete => {
            delete(tx, own);
            return Ok(());
        }
        OwnedStreamAction::Transfer { to, .. } if to == own.owner => return Ok(()),
        OwnedStreamAction::Transfer { to, key: stream_key } => {
            owners::check_transfer(tx, user, &own.owner, &to)?;
            set_owner(tx, &mut own, to)?;
            // The caller does not get the key, so the key does not end with the caller's rights.
            endings::forget(tx, &Thing::StreamKey(own.stream.clone()));
            own.key = Some(stream_key);
        }
    }
    save(tx, &own);
    Ok(())
}

/// The caller saves the stream.
fn set_owner(tx: &mut Transaction<'_>, own: &mut OwnedStream, to: UserId) -> Result<(), NodeError> {
    check_account_has_space(tx, &to)?;

    let name = own.stream.as_str();
    STREAMS_BY_OWNER.remove(tx, &key(&[own.owner.as_str(), name]));
    STREAMS_BY_OWNER.put(tx, &key(&[to.as_str(), name]), &own.stream);
    recording_links::transfer_all_of(tx, name, &to);
    own.owner = to;
    own.request = None;
    Ok(())
}

fn check_account_has_space(tx: &Transaction<'_>, owner: &UserId) -> Result<(), NodeError> {
    if streams_of_owner(tx, owner).len() < STREAMS_OF_ACCOUNT_MAX {
        return Ok(());
    }
    let message = format!("the account owns {STREAMS_OF_ACCOUNT_MAX} streams already");
    Err(NodeError::new(ErrorCode::TooMany, message))
}

fn set_link(tx: &mut Transaction<'_>, own: &mut OwnedStream, link: Option<SecretLink>) {
    if let Some(old) = core::mem::replace(&mut own.link, link) {
        STREAMS_BY_CODE.remove(tx, &old.code.0);
    }

    let thing = Thing::StreamLink(own.stream.clone());
    if let Some(new) = link {
        STREAMS_BY_CODE.put(tx, &new.code.0, &own.stream);
        endings::note(tx, &thing);
    } else {
        endings::forget(tx, &thing);
    }
}

fn save(tx: &mut Transaction<'_>, own: &OwnedStream) {
    STREAMS.put(tx, own.stream.as_str().as_bytes(), own);
    announce(tx, own.stream.clone());
}

fn delete(tx: &mut Transaction<'_>, mut own: OwnedStream) {
    set_link(tx, &mut own, None);
    let name = own.stream;
    endings::forget(tx, &Thing::StreamKey(name.clone()));
    recording_links::remove_all_of(tx, name.as_str());

    STREAMS.remove(tx, name.as_str().as_bytes());
    STREAMS_BY_OWNER.remove(tx, &key(&[own.owner.as_str(), name.as_str()]));
    STREAM_COUNT.add(tx, &[], -1);

    let deleted = DeletedStream { stream: name.clone(), deleted_at: tx.at, due_at: tx.at };
    DELETED_STREAMS.put(tx, &due_key(&deleted), &deleted);
    tx.emit::<OwnedRooms>(vec![OwnedRoomEvent::Discarded]);
    announce(tx, name);
}

/// The last file of a broadcast that the deletion has ended arrives later.
fn note_remains_deleted(tx: &mut Transaction<'_>, deleted: DeletedStream) {
    if DELETED_STREAMS.get(tx, &due_key(&deleted)).is_none() {
        return;
    }
    DELETED_STREAMS.remove(tx, &due_key(&deleted));

    if tx.at < deleted.deleted_at + RECORDING_ARRIVES_WITHIN {
        let again = DeletedStream { due_at: tx.at + DELETE_EVERY, ..deleted };
        DELETED_STREAMS.put(tx, &due_key(&again), &again);
    }
}

fn announce(tx: &mut Transaction<'_>, name: StreamName) {
    tx.emit::<OwnedRooms>(vec![OwnedRoomEvent::StreamChanged(name)]);
}

fn due_key(deleted: &DeletedStream) -> Vec<u8> {
    [&deleted.due_at.0.to_be_bytes(), deleted.stream.as_str().as_bytes()].concat()
}
