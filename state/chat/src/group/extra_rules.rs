//! The rules of a group that have rows of their own, since the group's row has a released shape.

use proto::{
    im::{GroupId, Reject, Role},
    store::View,
};

use super::GroupContext;
use crate::{
    key,
    model::{ChatReply, GroupKind, command::ExtraRules, event::GroupPart},
    slow_mode,
    tx::{self, Tx},
};

/// Those that are in force.
pub(crate) fn read(rows: &dyn View, group: &GroupId) -> ExtraRules {
    ExtraRules {
        members_edit: tx::read(rows, &key::members_edit(group)),
        discoverable: tx::read(rows, &key::discoverable(group)).map(|()| true),
        slow_mode: slow_mode::interval(rows, group).map(Some),
    }
}

/// Changes those that are given. Each checks its own right.
pub(super) fn change(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    extra: ExtraRules,
) -> Result<ChatReply, Reject> {
    if let Some(members_edit) = extra.members_edit {
        set_members_edit(tx, open, members_edit)?;
    }
    if let Some(is_discoverable) = extra.discoverable {
        set_discoverable(tx, open, is_discoverable)?;
    }
    if let Some(interval) = extra.slow_mode {
        super::slow_mode_rule::set_slow_mode(tx, open, interval)?;
    }
    Ok(ChatReply::Done)
}

/// Removes those of a group that ends.
pub(super) fn remove(tx: &mut Tx<'_>, group: &GroupId) {
    // Even the removal of no row would change what earlier levels write.
    if tx.has(&key::members_edit(group)) {
        tx.remove(key::members_edit(group));
    }
    if tx.has(&key::discoverable(group)) {
        tx.remove(key::discoverable(group));
    }
}

fn set_members_edit(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    members_edit: bool,
) -> Result<(), Reject> {
    open.at_least(Role::Owner)?;
    let row = key::members_edit(open.id);
    if tx.read(&row) != Some(members_edit) {
        tx.put(row, &members_edit);
        open.changed(tx, GroupPart::Info, None);
    }
    Ok(())
}

fn set_discoverable(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    is_discoverable: bool,
) -> Result<(), Reject> {
    open.at_least(Role::Owner)?;
    let row = key::discoverable(open.id);
    if tx.has(&row) == is_discoverable {
        return Ok(());
    }
    if open.group.kind != GroupKind::Community {
        return Err(Reject::KindForbids);
    }

    if is_discoverable {
        tx.put(row, &());
    } else {
        tx.remove(row);
    }
    open.changed(tx, GroupPart::Info, None);
    Ok(())
}
