//! Import of groups and their members. It is history, so no system messages are posted.

use alloc::vec::Vec;

use proto::{
    im::{
        Event, Member, Reject, Reply, Role, Sequence,
        command::{NewMember, OldGroup},
        event::ImportResult,
        limit::{ADMINS_MAX, IMPORT_MAX, LABEL_BYTES_MAX},
        reject::{LimitKind, Part},
    },
    level::Level,
};

use super::{GroupContext, create, join};
use crate::{actor::VerifiedActor, check, key, tx::Tx};

/// Makes a group as it was, unless there is one of that id.
pub(crate) fn import_group(tx: &mut Tx<'_>, old: &OldGroup) -> Result<ImportResult, Reject> {
    if let Some(group) = tx.read(&key::group(&old.group)) {
        let taken = || Reject::GroupExists { group: old.group.clone() };
        let exists = group.dismissed_at.is_none() || tx.level < Level::JOBS;
        return if exists { Ok(ImportResult::Exists) } else { Err(taken()) };
    }
    let asker = VerifiedActor::backend_for(tx, &old.owner)?;
    let created_at = tx.past(old.created_at);
    // The time of the owner's membership and of the announcement.
    let owned_since = if tx.level >= Level::JOBS { created_at } else { tx.at };
    let mut open = create::create_with_owner(tx, &asker, &old.group, &old.new, owned_since)?;
    open.group.created_at = created_at;
    open.head.said_at = created_at;
    let new = |user| NewMember {
        user,
        role: Role::Member,
        card: alloc::string::String::new(),
        joined_at: created_at,
        muted_until: proto::time::LogTime(0),
    };
    let members: Vec<NewMember> = old.new.members.iter().cloned().map(new).collect();
    let outcomes = admit(tx, &mut open, &members);
    open.save(tx);
    let failed = members.into_iter().zip(outcomes).filter_map(|(new, outcome)| match outcome {
        ImportResult::Refused(reject) => Some((new.user, reject)),
        _ => None,
    });
    let failed: Vec<_> = failed.collect();
    Ok(if failed.is_empty() { ImportResult::Created } else { ImportResult::Without { failed } })
}

/// Brings members in as they were.
pub(crate) fn members(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    members: &[NewMember],
) -> Result<Reply, Reject> {
    open.actor.backend_only()?;
    check::within(Part::List, members.len(), IMPORT_MAX)?;
    Ok(Reply::Imported(admit(tx, open, members)))
}

fn admit(tx: &mut Tx<'_>, open: &mut GroupContext<'_>, members: &[NewMember]) -> Vec<ImportResult> {
    let mut came = Vec::new();
    let mut outcomes = Vec::with_capacity(members.len());
    for new in members {
        outcomes.push(match admit_one(tx, open, new) {
            Ok(()) => {
                came.push(new.user.clone());
                ImportResult::Created
            }
            Err(Reject::AlreadyMember { .. }) => ImportResult::Exists,
            Err(reject) => ImportResult::Refused(reject),
        });
    }
    if !came.is_empty() {
        open.head.version += 1;
        open.head.at = tx.at;
        tx.emit(Event::Joined { group: open.id.clone(), users: came });
    }
    outcomes
}

fn admit_one(tx: &mut Tx<'_>, open: &mut GroupContext<'_>, new: &NewMember) -> Result<(), Reject> {
    join::check_invited(tx, open, &new.user)?;
    check::within(Part::Name, new.card.len(), LABEL_BYTES_MAX)?;
    match new.role {
        Role::Member => {}
        Role::Admin if !open.policy.has_admins => return Err(Reject::KindForbids),
        Role::Admin => check::room(LimitKind::Admins, open.head.admins, ADMINS_MAX)?,
        Role::Owner => return Err(Reject::NotPermitted),
    }
    let opens = open.group.rules.open_history;
    let member = Member {
        role: new.role,
        joined_at: tx.past(new.joined_at),
        visible_from: if opens { Sequence(1) } else { open.head.head.next() },
        read: open.head.head,
        read_counted: open.head.counted,
        delivered: open.head.head,
        muted_until: new.muted_until,
        card: new.card.clone(),
        ..Member::default()
    };
    join::remove_request(tx, open, &new.user);
    if new.role == Role::Admin {
        open.head.admins += 1;
    }
    join::write_member(tx, open, &new.user, &member);
    Ok(())
}
