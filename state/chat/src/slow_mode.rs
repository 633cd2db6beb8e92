//! Slow mode: a member must wait between two messages to a group.
//!
//! A channel has its community's interval unless it has its own, and each channel has its own wait.
//! Every message passes [`take_turn`] as it is stored, so replies and scheduled messages count too.
//! The time of a member's last message outlasts the membership, so that leaving lifts no wait.

use core::time::Duration;

use proto::{
    im::{GroupId, Reject, Role},
    level::Rule,
    store::View,
};

use crate::{
    actor::VerifiedActor,
    community::community_of,
    key,
    model::Member,
    tx::{self, Tx},
};

/// The interval that is in force in a group, if any.
pub(crate) fn interval(rows: &dyn View, group: &GroupId) -> Option<Duration> {
    let of_community = || tx::read(rows, &key::slow_mode(&community_of(rows, group)?));
    let interval = tx::read(rows, &key::slow_mode(group)).or_else(of_community);
    interval.filter(|interval| !interval.is_zero())
}

/// Refuses a message that comes too early, or else begins its sender's next wait. `member` is
/// `None` for a bot that writes from outside.
pub(crate) fn take_turn(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    group: &GroupId,
    member: Option<&Member>,
) -> Result<(), Reject> {
    let is_exempt = actor.backend || member.is_some_and(|member| member.role > Role::Member);
    if is_exempt || !tx.level.has(Rule::GroupSlowMode) {
        return Ok(());
    }
    let Some(interval) = interval(tx, group) else { return Ok(()) };

    // A time in the future is from before the cluster's clock was set back.
    let now = tx.at;
    let row = key::last_sent(group, actor.user()?);
    if let Some(last) = tx.read(&row).filter(|last| *last <= now) {
        let wait = interval.saturating_sub(now.since(last));
        if !wait.is_zero() {
            return Err(Reject::SlowMode { wait });
        }
    }

    tx.put(row, &now);
    Ok(())
}
