//! Push targets: one for each device, which ends with the device's login.

use alloc::{string::String, vec, vec::Vec};
use core::fmt;

use proto::{
    error::{ErrorCode, NodeError},
    im::{AccountState, DeviceId, UserId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain as _, Table, Transaction,
    endings::{self, Thing},
    jobs::{self, JobPolicy, Jobs},
    key,
    web_push::Subscription,
    withdrawal_table,
};

use super::{Dispatch, Push, PushEvent, id_key, progress, settings};
use crate::{
    ChatRows,
    model::{Actor, limit::SESSIONS_MAX},
};

/// Most targets of a user, as many as logins. One more replaces the one registered first.
pub const TARGETS_MAX: usize = SESSIONS_MAX;
/// Targets that one scan reads while it looks for those of a list of users.
const SCAN_ROWS: usize = 2 * TARGETS_MAX;

/// By user and device.
const TARGETS: Table<Target> = Table::of::<Push>(0);
/// By kind and endpoint or token: the device that has it.
const OWNERS: Table<TargetId> = Table::of::<Push>(1);
/// By kind: the number of targets.
const COUNTS: Table<u64> = Table::of::<Push>(2);

/// Names a target.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TargetId {
    pub user: UserId,
    pub device: DeviceId,
}

/// A device that takes pushes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    /// Its name.
    pub id: TargetId,
    /// Where it is reached.
    pub address: Address,
    /// Whether the device has a login. Those with tokens that a back end signs have none.
    pub has_login: bool,
    /// When it was registered last.
    pub registered_at: LogTime,
}

/// The service that reaches a device. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Kind {
    /// A browser's push service.
    WebPush = 0,
    /// A UnifiedPush distributor.
    UnifiedPush = 1,
    /// Apple's.
    Apns = 2,
    /// Google's.
    Fcm = 3,
    /// The operator's webhook.
    Webhook = 4,
}

/// A validated address. Anyone who knows it can disturb the device, so `Debug` shows only its kind.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Address {
    /// Of a browser.
    WebPush(Subscription),
    /// Of an app behind a UnifiedPush distributor.
    UnifiedPush(Subscription),
    /// Of an Apple device.
    Apns(ApnsAddress),
    /// A registration token of FCM.
    Fcm(String),
    /// A token for the webhook.
    Webhook {
        /// Who issued it.
        vendor: String,
        token: String,
    },
}

/// An app on an Apple device.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApnsAddress {
    /// The device token.
    pub token: String,
    /// The token for VoIP pushes, or empty.
    pub voip_token: String,
    /// The bundle id.
    pub topic: String,
    /// Whether the tokens are of Apple's development service.
    pub is_sandbox: bool,
}

impl Kind {
    /// Every kind.
    pub const ALL: [Self; 5] =
        [Self::WebPush, Self::UnifiedPush, Self::Apns, Self::Fcm, Self::Webhook];

    /// Its name in metrics and callbacks.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::WebPush => "web_push",
            Self::UnifiedPush => "unified_push",
            Self::Apns => "apns",
            Self::Fcm => "fcm",
            Self::Webhook => "webhook",
        }
    }
}

impl Address {
    /// Its kind.
    #[must_use]
    pub const fn kind(&self) -> Kind {
        match self {
            Self::WebPush(_) => Kind::WebPush,
            Self::UnifiedPush(_) => Kind::UnifiedPush,
            Self::Apns(_) => Kind::Apns,
            Self::Fcm(_) => Kind::Fcm,
            Self::Webhook { .. } => Kind::Webhook,
        }
    }

    fn owner_key(&self) -> Vec<u8> {
        let (issuer, text) = match self {
            Self::WebPush(to) | Self::UnifiedPush(to) => ("", &to.endpoint),
            Self::Apns(to) => (to.topic.as_str(), &to.token),
            Self::Fcm(token) => ("", token),
            Self::Webhook { vendor, token } => (vendor.as_str(), token),
        };
        key(&[self.kind().name(), issuer, text])
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Address({})", self.kind().name())
    }
}

impl TargetId {
    pub(super) fn key(&self) -> Vec<u8> {
        id_key(&[self.user.as_str(), self.device.as_str()])
    }

    fn thing(&self) -> Thing {
        Thing::PushTarget(self.user.clone(), self.device.clone())
    }
}

/// A device's target.
#[must_use]
pub fn target(rows: &dyn View, id: &TargetId) -> Option<Target> {
    TARGETS.get(rows, &id.key())
}

/// A device's target, unless its login has expired or the API key behind it is withdrawn.
#[must_use]
pub fn live_target(rows: &dyn View, id: &TargetId, now: LogTime) -> Option<Target> {
    let login = || ChatRows(rows).login(&id.user, &id.device);
    let is_live = || login().is_some_and(|login| login.expires_at > now);
    let target = target(rows, id).filter(|target| !target.has_login || is_live());
    target.filter(|_| !withdrawal_table::is_suspended(rows, &id.thing()))
}

/// A user's targets, by device.
#[must_use]
pub fn targets(rows: &dyn View, user: &UserId) -> Vec<Target> {
    TARGETS.list(rows, &id_key(&[user.as_str()]), TARGETS_MAX)
}

/// The targets of `users`, who are in ascending order. One scan serves a run of them.
#[must_use]
pub fn targets_among(rows: &dyn View, mut users: &[UserId]) -> Vec<Target> {
    let mut found = Vec::new();
    while let [first, later @ ..] = users {
        if later.is_empty() {
            found.extend(targets(rows, first));
            break;
        }
        let scanned = TARGETS.page(rows, &[], &id_key(&[first.as_str()]), SCAN_ROWS);
        // The last user of a full scan may have more targets. It is never the first one.
        let end = scanned.get(SCAN_ROWS - 1).map(|last| last.id.user.clone());
        let covered = users.partition_point(|user| end.as_ref().is_none_or(|end| user < end));
        let (covered, rest) = users.split_at(covered.max(1));
        found.extend(scanned.into_iter().filter(|one| covered.binary_search(&one.id.user).is_ok()));
        users = rest;
    }
    found
}

/// The number of targets of a kind.
#[must_use]
pub fn target_count(rows: &dyn View, kind: Kind) -> u64 {
    COUNTS.get(rows, &[kind as u8]).unwrap_or_default()
}

/// Whether push reaches a user: it is enabled, and a live target waits for no retry.
#[must_use]
pub fn has_working_target(rows: &dyn View, user: &UserId, now: LogTime) -> bool {
    let works = |Target { id, .. }: &Target| {
        live_target(rows, id, now).is_some() && progress::retry(rows, id).is_none()
    };
    targets(rows, user).iter().any(works) && settings(rows, user).enabled
}

pub(super) fn put(
    tx: &mut Transaction<'_>,
    actor: &Actor,
    id: TargetId,
    address: Address,
) -> Result<(), NodeError> {
    check_access(tx, actor, &id.user)?;
    start_dispatch(tx)?;
    if target(tx, &id).is_none_or(|old| old.address != address) {
        if progress::retry(tx, &id).is_some() {
            tx.emit::<Push>(vec![PushEvent::AddressChanged(id.clone())]);
        }
        make_room(tx, &id, &address);
        OWNERS.put(tx, &address.owner_key(), &id);
        count(tx, address.kind(), 1);
    }
    endings::note(tx, &id.thing());
    let has_login = ChatRows(tx).login(&id.user, &id.device).is_some();
    TARGETS.put(tx, &id.key(), &Target { id, address, has_login, registered_at: tx.at });
    Ok(())
}

/// A registration may reach the log after the end of its login.
fn check_access(tx: &Transaction<'_>, actor: &Actor, user: &UserId) -> Result<(), NodeError> {
    let account = ChatRows(tx).account(user).ok_or(ErrorCode::AccountNotFound)?;
    match account.state {
        AccountState::Active => {}
        AccountState::Disabled => return Err(ErrorCode::AccountDisabled.into()),
        AccountState::Deleted => return Err(ErrorCode::AccountNotFound.into()),
    }
    let Actor::User { session, epoch, .. } = actor else { return Ok(()) };
    let lives = session.is_none_or(|session| account.sessions.contains(&session));
    let holds = epoch.is_none_or(|epoch| epoch == account.epoch);
    if lives && holds { Ok(()) } else { Err(ErrorCode::SessionEnded.into()) }
}

fn start_dispatch(tx: &mut Transaction<'_>) -> Result<(), NodeError> {
    if Dispatch::job(tx.state()).is_none() {
        Jobs::apply(tx, jobs::create::<Dispatch>(Dispatch::NAME, &(), JobPolicy::default()))?;
        progress::begin(tx);
    }
    Ok(())
}

/// Removes the device's former target, any other with the address, and a target too many. Two
/// users of one browser have the same address, and the second must not see the first's messages.
fn make_room(tx: &mut Transaction<'_>, id: &TargetId, address: &Address) {
    remove(tx, id);
    if let Some(owner) = OWNERS.get(tx, &address.owner_key()) {
        remove(tx, &owner);
    }
    let others = targets(tx, &id.user);
    let oldest = others.iter().min_by_key(|other| other.registered_at);
    if let Some(oldest) = oldest.filter(|_| others.len() >= TARGETS_MAX) {
        remove(tx, &oldest.id);
    }
}

pub(super) fn remove(tx: &mut Transaction<'_>, id: &TargetId) {
    let Some(Target { address, .. }) = target(tx, id) else { return };
    TARGETS.remove(tx, &id.key());
    OWNERS.remove(tx, &address.owner_key());
    count(tx, address.kind(), -1);
    progress::remove_retry(tx, id);
    endings::forget(tx, &id.thing());
}

/// Targets without a login end when their account's tokens are revoked.
pub(super) fn remove_without_login(tx: &mut Transaction<'_>, user: &UserId) {
    for target in targets(tx, user).iter().filter(|target| !target.has_login) {
        remove(tx, &target.id);
    }
}

pub(super) fn set_sandbox(tx: &mut Transaction<'_>, id: &TargetId, is_sandbox: bool) {
    let Some(mut target) = target(tx, id) else { return };
    if let Address::Apns(address) = &mut target.address {
        address.is_sandbox = is_sandbox;
        TARGETS.put(tx, &id.key(), &target);
    }
}

fn count(tx: &mut Transaction<'_>, kind: Kind, change: i64) {
    COUNTS.put(tx, &[kind as u8], &target_count(tx, kind).saturating_add_signed(change));
}
