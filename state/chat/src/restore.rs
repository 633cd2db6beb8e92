//! The rights that accounts and members have lost between an older backup and a later one.

use alloc::{collections::BTreeSet, string::String, vec::Vec};

use proto::{
    im::{Account, AccountState, ConversationId, GroupId, NewMember, Role, UserId},
    level::{Level, Rule},
    store::{Batch, Overlay, View, space},
    time::LogTime,
};
use state_machine::{chat_table::is_account_row, restore::Roster};

use crate::{
    community::channels_of,
    group::close,
    key::{self, Key, table},
    model::{
        ChatEvent, Group, Member,
        command::{AccountAction, GroupAction},
        group::Ban,
    },
    session,
    tx::{self, Tx},
};

/// Whether this module reads a row of the later backup.
#[must_use]
pub fn needs_row(key: &[u8]) -> bool {
    is_account_row(key)
        || matches!(key, [space::IM, table::DEVICE | table::BLOCK, ..])
        || matches!(key, [space::IM, table::GROUP | table::BAN | table::MUTE, ..])
        || matches!(key, [space::IM, table::RIGHTS_VERSION, ..])
        // The members of groups, but not those of private conversations.
        || matches!(key, [space::IM, table::MEMBER, b'g', ..])
}

/// All accounts.
#[must_use]
pub fn accounts(rows: &dyn View) -> Vec<(UserId, Account)> {
    tx::rows(rows, &Key::of(table::ACCOUNT).bytes(), usize::MAX, |rest| rest.user())
}

/// The actions that take from a user in `rows` what their `account` in the `later` rows lacks. A
/// change of state comes first. A deleted account is only disabled, so that its data comes back.
#[must_use]
pub fn withdrawals(
    rows: &dyn View,
    later: &dyn View,
    user: &UserId,
    account: &Account,
) -> Vec<AccountAction> {
    let own = tx::read(rows, &key::account(user));
    let Some(own) = own.filter(|own| own.state != AccountState::Deleted) else { return Vec::new() };

    let mut actions = Vec::new();
    if own.state == AccountState::Active && account.state != AccountState::Active {
        actions.push(AccountAction::SetState { state: AccountState::Disabled });
    } else if own.epoch < account.epoch {
        actions.push(AccountAction::RevokeAll);
    } else {
        // A login that has changed since would accept a refresh token that is spent.
        for (id, device) in session::devices(rows, user) {
            if tx::read(later, &key::device(user, &id)).as_ref() != Some(&device) {
                actions.push(AccountAction::Logout { session: device.session });
            }
        }
    }

    if let Some(credential) = tx::read(later, &key::credential(user))
        && tx::read(rows, &key::credential(user)).as_ref() != Some(&credential)
    {
        actions.push(AccountAction::SetCredential { credential, keep_only: None });
    }
    actions
}

/// The blocks that `later` has and `rows` lack, each as its owner and the blocked user.
#[must_use]
pub fn blocks(rows: &dyn View, later: &dyn View) -> Vec<(UserId, UserId)> {
    let prefix = Key::of(table::BLOCK).bytes();
    let mut blocks = tx::keys(later, &prefix, usize::MAX, |rest| rest.user().zip(rest.user()));
    blocks.retain(|(owner, peer)| {
        rows.get(key::block(owner, peer).bytes()).is_none()
            && has_account(rows, owner)
            && has_account(rows, peer)
    });
    blocks
}

/// The groups that are not dismissed.
#[must_use]
pub fn lasting_groups(rows: &dyn View) -> Vec<GroupId> {
    let prefix = Key::of(table::GROUP).bytes();
    let groups: Vec<(GroupId, Group)> =
        tx::rows(rows, &prefix, usize::MAX, |rest| GroupId::try_from(rest.text()?).ok());
    groups.into_iter().filter(|(_, group)| group.dismissed_at.is_none()).map(|(id, _)| id).collect()
}

/// The groups in which somebody may have lost a right that `later` cannot show, because it has
/// dismissed them. `rows` are those of the older backup without any change, and `level` is theirs.
#[must_use]
pub fn doubtful_groups(rows: &dyn View, later: &dyn View, level: Level) -> Vec<GroupId> {
    let is_doubtful = |id: &GroupId| {
        let both = tx::read(rows, &key::group(id)).zip(tx::read(later, &key::group(id)));
        let Some((_, new)) = both.filter(|(own, new)| own.created_at == new.created_at) else {
            return true;
        };
        // Below the rule, a change between the backups may have left no note.
        let version = key::rights_version(id);
        let is_unchanged =
            level.has(Rule::RightsVersion) && tx::read(rows, &version) == tx::read(later, &version);
        new.dismissed_at.is_some() && !is_unchanged
    };

    let mut groups = lasting_groups(rows);
    groups.retain(|id| !follows_community(rows, id) && is_doubtful(id));
    groups
}

/// The rosters that closing a group empties: its own, and then those of its private channels.
#[must_use]
pub fn rosters(rows: &dyn View, id: &GroupId) -> Vec<Roster> {
    let mut groups = Vec::from([id.clone()]);
    groups.extend(channels_of(rows, id).into_iter().filter(|id| !follows_community(rows, id)));
    groups.into_iter().map(|id| roster(rows, id)).filter(|it| !it.members.is_empty()).collect()
}

fn roster(rows: &dyn View, group: GroupId) -> Roster {
    let is_channel = tx::read(rows, &key::channel(&group)).is_some();
    let prefix = key::of_conversation(table::MEMBER, &ConversationId::Group(group.clone()));
    let mut members: Vec<(UserId, Member)> =
        tx::rows(rows, &prefix, usize::MAX, |rest| rest.user());
    members.retain(|(user, _)| has_account(rows, user));

    let as_imported = |(user, member): (UserId, Member)| {
        let Member { role, card, joined_at, muted_until, .. } = member;
        if is_channel {
            // A channel takes the rest from its community.
            let card = String::new();
            return NewMember {
                user,
                role: Role::Member,
                card,
                joined_at,
                muted_until: LogTime(0),
            };
        }
        let role = if role == Role::Owner { Role::Member } else { role };
        NewMember { user, role, card, joined_at, muted_until }
    };
    let owner = tx::read(rows, &key::group(&group)).and_then(|group| group.owner);
    Roster {
        owner: owner.filter(|owner| !is_channel && has_account(rows, owner)),
        members: members.into_iter().map(as_imported).collect(),
        group,
    }
}

/// Takes these `users` out of a group, whatever their roles. `None` takes out all, and lets nobody
/// join. Returns who was taken out, and the events.
pub fn evict(
    rows: &dyn View,
    at: LogTime,
    level: Level,
    (id, users): (&GroupId, Option<Vec<UserId>>),
    batch: &mut Batch,
) -> (Vec<UserId>, Vec<ChatEvent>) {
    let mut tx = Tx::new(rows, batch, at, level);
    let evicted = match users {
        Some(users) => close::evict(&mut tx, id, users),
        None => close::close(&mut tx, id),
    };
    let (own, events) = tx.finish();
    batch.merge(own);
    (evicted, events)
}

/// A channel has its community's members, unless it is private.
fn follows_community(rows: &dyn View, id: &GroupId) -> bool {
    tx::read(rows, &key::channel(id)).is_some_and(|channel| !channel.is_private)
}

/// The actions that take from users what they have lost in a group of `later`, each with the user
/// who loses by it. An account that was deleted keeps its groups, as it keeps its other data.
#[must_use]
pub fn group_withdrawals(
    rows: &dyn View,
    later: &dyn View,
    id: &GroupId,
    now: LogTime,
) -> Vec<(UserId, GroupAction)> {
    let both = tx::read(rows, &key::group(id)).zip(tx::read(later, &key::group(id)));
    let both = both.filter(|(own, new)| own.created_at == new.created_at);
    let Some((own, new)) = both.filter(|_| !follows_community(rows, id)) else { return Vec::new() };

    let mut actions = Vec::new();
    if let (Some(owner), Some(to)) = (own.owner, new.owner)
        && owner != to
        && has_account(later, &owner)
    {
        actions.push((owner, GroupAction::Transfer { to }));
    }
    actions.extend(losses_of_members(rows, later, id, now));
    actions.extend(bans(rows, later, id, now));
    if tx::read(rows, &key::channel(id)).is_some() {
        actions.retain(|(_, action)| matches!(action, GroupAction::Remove { .. }));
    }
    actions
}

fn losses_of_members(
    rows: &dyn View,
    later: &dyn View,
    id: &GroupId,
    now: LogTime,
) -> Vec<(UserId, GroupAction)> {
    let conversation = ConversationId::Group(id.clone());
    let prefix = key::of_conversation(table::MEMBER, &conversation);
    let members: Vec<(UserId, Member)> = tx::rows(rows, &prefix, usize::MAX, |rest| rest.user());

    let mut actions = Vec::new();
    for (user, own) in members.into_iter().filter(|(user, _)| has_account(later, user)) {
        let new = tx::read(later, &key::member(&conversation, &user));
        // A mute outlasts its membership.
        let muted_until = new.as_ref().map(|new| new.muted_until);
        if let Some(until) = muted_until.or_else(|| tx::read(later, &key::mute(id, &user)))
            && until > own.muted_until.max(now)
        {
            actions.push((user.clone(), GroupAction::Mute { user: user.clone(), until }));
        }

        let action = match new {
            None => GroupAction::Remove { users: BTreeSet::from([user.clone()]), ban_until: None },
            Some(new) if own.role == Role::Admin && new.role == Role::Member => {
                GroupAction::SetRole { user: user.clone(), role: Role::Member }
            }
            Some(_) => continue,
        };
        actions.push((user, action));
    }
    actions
}

fn bans(
    rows: &dyn View,
    later: &dyn View,
    id: &GroupId,
    now: LogTime,
) -> Vec<(UserId, GroupAction)> {
    let end = |ban: &Ban| ban.until.unwrap_or(LogTime(u64::MAX));
    let prefix = key::of_group(table::BAN, id);
    let mut bans: Vec<(UserId, Ban)> = tx::rows(later, &prefix, usize::MAX, |rest| rest.user());
    bans.retain(|(user, ban)| {
        let banned_until =
            tx::read(rows, &key::ban(id, user)).map_or(now, |own| end(&own).max(now));
        end(ban) > banned_until && has_account(rows, user)
    });

    let action =
        |(user, ban): (UserId, Ban)| (user.clone(), GroupAction::Ban { user, until: ban.until });
    bans.into_iter().map(action).collect()
}

fn has_account(rows: &dyn View, user: &UserId) -> bool {
    tx::read(rows, &key::account(user)).is_some_and(|it| it.state != AccountState::Deleted)
}

/// Raises the epoch of an account to at least `epoch`, so that no revoked epoch comes again.
pub fn raise_epoch(rows: &dyn View, user: &UserId, epoch: u32, batch: &mut Batch) {
    let account = tx::read(&Overlay { base: rows, batch }, &key::account(user));
    if let Some(account) = account.filter(|account| account.epoch < epoch) {
        batch.put(key::account(user).into_bytes(), tx::encode(&Account { epoch, ..account }));
    }
}
