//! Offline push: where devices are reached, what their users wish, and how far the sender has come.
//!
//! Nothing is written for a message. Who is notified follows from chat's cursors, and is decided by
//! the node that holds the job [`Dispatch`]. It claims pushes before it sends them and settles them
//! afterwards, so that the next holder repeats only what is in doubt.
//!
//! Codemap: `targets` addresses and their end; `settings` the users' wishes; `progress` claims,
//! settling and retries; `credentials` the key seed and the APNs token.

mod credentials;
mod progress;
mod settings;
mod targets;
#[cfg(test)]
mod tests;

use alloc::{boxed::Box, vec::Vec};
use core::any::Any;

use proto::{
    error::{ErrorCode, NodeError},
    im::{AccountState, UserId},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
pub use state_machine::web_push::Subscription;
use state_machine::{
    Domain, Growth, State, Transaction,
    endings::Thing,
    jobs::{Job, JobId, JobKind},
};

pub use self::{
    credentials::{SealedToken, apns_token, seed},
    progress::{
        ClaimedPage, Failure, Retry, SETTLED_ROWS_MAX, Settlement, claims, retries, retry, settled,
    },
    settings::{
        PERIODS_MAX, Preview, QuietHours, QuietPeriod, Settings, SettingsChange, all_settings,
        settings,
    },
    targets::{
        Address, ApnsAddress, Kind, TARGETS_MAX, Target, TargetId, has_working_target, live_target,
        target, target_count, targets, targets_among,
    },
};
use crate::{domain::ChatChange, model, model::Actor};

/// The job of sending the cluster's pushes. It exists from the first target on.
pub struct Dispatch;

impl Dispatch {
    const NAME: &'static str = "cluster";

    /// The job, if it exists.
    #[must_use]
    pub fn job(state: &State) -> Option<&Job> {
        state.jobs.get(&JobId::of::<Self>(Self::NAME))
    }
}

impl JobKind for Dispatch {
    const KIND: &'static str = "push";
    type Spec = ();
    type Checkpoint = ();
    type Output = ();
}

/// A change of push.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PushCommand {
    /// Registers a device's target, in place of its former one. Another device loses the address.
    PutTarget {
        /// Who asks: the target's user, whose login must live, or the back end.
        actor: Actor,
        /// The device.
        id: TargetId,
        /// Where it is reached.
        address: Box<Address>,
    },
    /// Removes a device's target, if it has one.
    RemoveTarget(TargetId),
    /// Changes a user's settings.
    ChangeSettings(UserId, SettingsChange),
    /// Sets the random bytes from which the cluster's keys are made, unless there are some.
    Seed([u8; 32]),
    /// A command of the node that holds [`Dispatch`], refused unless the epoch is that of the
    /// lease.
    Holder {
        /// The holder's epoch.
        epoch: u64,
        /// What it does.
        action: HolderAction,
    },
}

/// What the holder of [`Dispatch`] writes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HolderAction {
    /// Precedes pushes. It names the messages among them, which a later holder repeats silently.
    Claim(Vec<ClaimedPage>),
    /// Records what came of them.
    Settle(Settlement),
    /// Keeps the APNs token for later holders.
    KeepToken(SealedToken),
}

/// What the holder of [`Dispatch`] must learn at once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PushEvent {
    /// A device that waited for a retry has another address.
    AddressChanged(TargetId),
    /// A user's settings changed.
    SettingsChanged(UserId),
}

/// The push domain.
pub struct Push;

impl Domain for Push {
    const TAG: u8 = 10;
    const TRACE_NAME: &'static str = "state::push::Push";
    type Command = PushCommand;
    /// When it was applied.
    type Output = LogTime;
    type Reject = NodeError;
    type Event = PushEvent;

    fn apply(tx: &mut Transaction<'_>, command: PushCommand) -> Result<LogTime, NodeError> {
        match command {
            PushCommand::PutTarget { actor, id, address } => {
                targets::put(tx, &actor, id, *address)?;
            }
            PushCommand::RemoveTarget(id) => targets::remove(tx, &id),
            PushCommand::ChangeSettings(user, change) => settings::change(tx, user, change)?,
            PushCommand::Seed(seed) => credentials::set_seed(tx, seed),
            PushCommand::Holder { epoch, action } => {
                check_epoch(tx, epoch)?;
                match action {
                    HolderAction::Claim(pages) => progress::claim(tx, pages),
                    HolderAction::Settle(settlement) => progress::settle(tx, settlement)?,
                    HolderAction::KeepToken(token) => credentials::keep_token(tx, &token),
                }
            }
        }
        Ok(tx.at)
    }

    fn follow_ending(tx: &mut Transaction<'_>, thing: &Thing) {
        if let Thing::PushTarget(user, device) = thing {
            targets::remove(tx, &TargetId { user: user.clone(), device: device.clone() });
        }
    }

    fn follow_chat(tx: &mut Transaction<'_>, change: &dyn Any) {
        let change = ChatChange::of(change);
        for event in &change.events {
            if let model::ChatEvent::SessionEnded { user, device, .. } = event {
                targets::remove(tx, &TargetId { user: user.clone(), device: device.clone() });
            } else if let model::ChatEvent::AccountChanged { user, state, .. } = event {
                targets::remove_without_login(tx, user);
                if *state == AccountState::Deleted {
                    settings::remove(tx, user);
                }
            }
        }
    }
}

impl Growth for PushCommand {
    fn adds_data(&self) -> bool {
        // A target comes with signing in.
        false
    }
}

fn check_epoch(tx: &Transaction<'_>, epoch: u64) -> Result<(), NodeError> {
    let lease = Dispatch::job(tx.state()).and_then(Job::lease);
    if lease.is_some_and(|lease| lease.epoch == epoch) {
        return Ok(());
    }
    Err(NodeError::new(ErrorCode::NotFound, "the lease for sending pushes is lost"))
}

/// A key of ids, in the order in which chat keeps them. No id has a zero byte.
fn id_key(ids: &[&str]) -> Vec<u8> {
    ids.iter().flat_map(|id| id.bytes().chain([0])).collect()
}

/// The least key that follows `key` and everything that begins with it; for `None`, the least key.
fn key_after(key: Option<Vec<u8>>) -> Vec<u8> {
    key.map(|key| proto::store::after_prefix(&key)).unwrap_or_default()
}
