//! Setting a group's slow mode. [`crate::slow_mode`] enforces it.

use core::time::Duration;

use proto::im::{GroupId, Reject, Role, reject::Part};

use super::GroupContext;
use crate::{
    actor::VerifiedActor,
    check,
    community::channels_of,
    key,
    model::{event::GroupPart, limit::SLOW_MODE_MAX},
    tx::Tx,
};

/// Gives a group its own interval, of which zero is off, or with `None` removes that.
pub(super) fn set_slow_mode(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    own: Option<Duration>,
) -> Result<(), Reject> {
    open.at_least(Role::Admin)?;
    check::within(Part::SlowMode, seconds(own.unwrap_or_default()), seconds(SLOW_MODE_MAX))?;

    let row = key::slow_mode(open.id);
    if tx.read(&row) == own {
        return Ok(());
    }
    match own {
        Some(interval) => tx.put(row, &interval),
        None => tx.remove(row),
    }

    open.changed(tx, GroupPart::Info, None);
    announce_in_channels(tx, open.id);
    Ok(())
}

/// Raises the versions of the channels that follow a community, so that clients read them again.
fn announce_in_channels(tx: &mut Tx<'_>, community: &GroupId) {
    let actor = VerifiedActor::backend();
    for id in channels_of(tx, community) {
        if !tx.has(&key::slow_mode(&id))
            && let Ok(mut channel) = GroupContext::new(tx, &actor, &id)
        {
            channel.changed(tx, GroupPart::Info, None);
            channel.save(tx);
        }
    }
}

fn seconds(time: Duration) -> usize {
    usize::try_from(time.as_millis().div_ceil(1_000)).unwrap_or(usize::MAX)
}
