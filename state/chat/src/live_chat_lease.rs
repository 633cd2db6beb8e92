//! Live chat lease: names the sequencer node. Acquired by compare-and-set on its epoch, and expires
//! unless renewed. Its mutes and bans keep it while its chat is empty.

use proto::{
    im::{
        Reject,
        live_chat::{
            LIVE_CHAT_ID_BYTES_MAX, LiveChatAction, LiveChatId, LiveChatLease, Restriction,
        },
        reject::{LimitKind, Part},
    },
    level::Rule,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    actor::VerifiedActor,
    expiry::{self, ExpiryTask},
    key,
    model::{
        ChatEvent, ChatReply,
        limit::{LIVE_LEASE_KEPT, LIVE_LEASES_MAX, LIVE_RESTRICTIONS_KEPT, LIVE_RESTRICTIONS_MAX},
    },
    tx::Tx,
};

/// With more leases than this, mutes and bans keep none. Otherwise hosts of many rooms could use up
/// all leases with empty chats, and nobody could open a chat for weeks.
const KEEPING_LEASES_MAX: u32 = LIVE_LEASES_MAX / 2;

/// What is known of all leases together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LeaseCount {
    /// How many there are.
    pub(crate) leases: u32,
    /// The last epoch that was given.
    pub(crate) epoch: u64,
}

pub(crate) fn act(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    room: &LiveChatId,
    action: &LiveChatAction,
) -> Result<ChatReply, Reject> {
    actor.backend_only()?;
    let lease = tx.read(&key::live(room));
    match action {
        LiveChatAction::Take { holder, instead_of } => match lease {
            Some(LiveChatLease { epoch, .. }) if *instead_of != Some(epoch) => {}
            lease => {
                let epoch = next_epoch(tx, lease.is_none())?;
                let due = lease.as_ref().map(|lease| lease.until);
                let restrictions = lease.map(|lease| lease.restrictions).unwrap_or_default();
                let until = kept_until(tx, &restrictions);
                let taken = LiveChatLease { holder: *holder, epoch, until, restrictions };
                file(tx, room, due, &taken);
                tx.emit(ChatEvent::LiveHeld { room: room.clone(), lease: taken });
            }
        },
        LiveChatAction::Renew { holder, epoch } => {
            if let Some(lease) = lease
                && (lease.holder, lease.epoch) == (*holder, *epoch)
            {
                let due = lease.until;
                let renewed = LiveChatLease { until: kept_until(tx, &lease.restrictions), ..lease };
                file(tx, room, Some(due), &renewed);
            }
        }
        LiveChatAction::End { epoch } => {
            // With an epoch, the holder gives up a chat that is empty. If the lease stays, that
            // node takes it again when somebody joins, as it does after a restart.
            let may_give_up = |lease: &LiveChatLease| {
                *epoch == Some(lease.epoch) && last_end(tx, &lease.restrictions).is_none()
            };
            if let Some(lease) = lease.filter(|lease| epoch.is_none() || may_give_up(lease)) {
                end(tx, room, &lease, epoch.is_none());
            }
        }
        LiveChatAction::Restrict(restriction) => {
            if let Some(lease) = lease {
                restrict(tx, room, lease, restriction)?;
            }
        }
    }
    Ok(ChatReply::Live(tx.read(&key::live(room))))
}

fn restrict(
    tx: &mut Tx<'_>,
    room: &LiveChatId,
    mut lease: LiveChatLease,
    restriction: &Restriction,
) -> Result<(), Reject> {
    if restriction.who.is_empty() || restriction.who.len() > LIVE_CHAT_ID_BYTES_MAX {
        let (bytes, limit) = (restriction.who.len(), LIVE_CHAT_ID_BYTES_MAX);
        return Err(Reject::Length { part: Part::Name, bytes, limit });
    }
    let is_other = |other: &Restriction| {
        other.until > tx.at && (&other.who, other.guest) != (&restriction.who, restriction.guest)
    };
    lease.restrictions.retain(is_other);
    if restriction.until > tx.at {
        if lease.restrictions.len() >= LIVE_RESTRICTIONS_MAX {
            let limit = u32::try_from(LIVE_RESTRICTIONS_MAX).unwrap_or(u32::MAX);
            return Err(Reject::TooMany { what: LimitKind::LiveMutesAndBans, limit });
        }
        lease.restrictions.push(restriction.clone());
    }
    if tx.level.has(Rule::LastingLiveBans) {
        let due = lease.until;
        lease.until = kept_until(tx, &lease.restrictions);
        file(tx, room, Some(due), &lease);
    } else {
        tx.put(key::live(room), &lease);
    }
    tx.emit(ChatEvent::LiveHeld { room: room.clone(), lease });
    Ok(())
}

/// When a lease ends that is not renewed from now on.
fn kept_until(tx: &Tx<'_>, restrictions: &[Restriction]) -> LogTime {
    let last_end = last_end(tx, restrictions).unwrap_or(tx.at);
    last_end.clamp(tx.at + LIVE_LEASE_KEPT, tx.at + LIVE_RESTRICTIONS_KEPT)
}

/// The end of the last mute or ban that is in force, if they may keep their lease.
fn last_end(tx: &Tx<'_>, restrictions: &[Restriction]) -> Option<LogTime> {
    let last = restrictions.iter().map(|restriction| restriction.until).max()?;
    let leases = tx.read(&key::lease_count()).unwrap_or_default().leases;
    (last > tx.at && tx.level.has(Rule::LastingLiveBans) && leases <= KEEPING_LEASES_MAX)
        .then_some(last)
}

/// A lease that was not renewed is forgotten.
pub(crate) fn expire(tx: &mut Tx<'_>, room: &LiveChatId) {
    let lease: Option<LiveChatLease> = tx.read(&key::live(room));
    if let Some(lease) = lease.filter(|lease| lease.until <= tx.at) {
        end(tx, room, &lease, false);
    }
}

fn next_epoch(tx: &mut Tx<'_>, is_new: bool) -> Result<u64, Reject> {
    let mut counts = tx.read(&key::lease_count()).unwrap_or_default();
    if is_new {
        if counts.leases >= LIVE_LEASES_MAX {
            let limit = LIVE_LEASES_MAX;
            return Err(Reject::TooMany { what: LimitKind::LiveRooms, limit });
        }
        counts.leases += 1;
    }
    counts.epoch = tx.at.0.max(counts.epoch.saturating_add(1));
    tx.put(key::lease_count(), &counts);
    Ok(counts.epoch)
}

fn file(tx: &mut Tx<'_>, room: &LiveChatId, before: Option<LogTime>, lease: &LiveChatLease) {
    unfile(tx, room, before);
    expiry::schedule(tx, lease.until, &ExpiryTask::LiveLease(room.clone()));
    tx.put(key::live(room), lease);
}

fn unfile(tx: &mut Tx<'_>, room: &LiveChatId, due: Option<LogTime>) {
    if let Some(due) = due {
        expiry::unschedule(tx, due, &ExpiryTask::LiveLease(room.clone()));
    }
}

fn end(tx: &mut Tx<'_>, room: &LiveChatId, lease: &LiveChatLease, closed: bool) {
    unfile(tx, room, Some(lease.until));
    tx.remove(key::live(room));
    let mut counts = tx.read(&key::lease_count()).unwrap_or_default();
    counts.leases = counts.leases.saturating_sub(1);
    tx.put(key::lease_count(), &counts);
    tx.emit(ChatEvent::LiveEnded { room: room.clone(), epoch: lease.epoch, closed });
}
