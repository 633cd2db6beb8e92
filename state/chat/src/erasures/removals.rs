//! Requests for erasures and removals, the commands of their job, and their ends.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    string::{String, ToString as _},
    vec::Vec,
};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    im::{AccountState, ConversationId, GroupId, UserId},
    level::Rule,
};
use serde_json::json;
use state_machine::{
    Domain as _, Transaction,
    erasure_table::{ERASURES, of_user},
    jobs,
    jobs::{JobKind as _, JobPolicy, Jobs},
};

use super::{
    Cursor, Erasure, Removal, RemoveMessages, purges,
    rows::{self, REMOVALS, removal_key},
};
use crate::{
    ChatRows, Trace, callbacks,
    callbacks::Kind,
    domain,
    domain::Chat,
    model,
    model::{
        Actor, ChatEvent, Message,
        command::{AccountAction, ProfileChange},
    },
    sms,
};

/// Most removals that wait in one group. Those for everywhere are as many as there are accounts.
pub const GROUP_REMOVALS_MAX: usize = 1_000;
/// Most groups with removals that wait. It is far below the limit of jobs, so that an erasure,
/// whose account is deleted first, always gets its job.
const GROUPS_MAX: usize = 10_000;
/// The same without [`Rule::MoreChannels`]. Each channel counts as a group.
const GROUPS_MAX_OF_LEVEL_5: usize = 1_000;

pub(super) fn erase(
    tx: &mut Transaction<'_>,
    actor: Actor,
    user: &UserId,
) -> Result<Erasure, NodeError> {
    let is_deleted = ChatRows(tx).account(user).is_some_and(|it| it.state == AccountState::Deleted);
    if !is_deleted || !matches!(actor, Actor::Backend { .. }) {
        // The deletion forgets the number.
        let phone = sms::phones::of_user(tx, user);
        let action =
            model::ChatAction::Account { user: user.clone(), action: AccountAction::Delete };
        Chat::apply(tx, model::ChatCommand { actor, action })?;
        if let Some(phone) = phone {
            sms::phones::erase_messages(tx, &phone);
        }
    }
    if let Some(erasure) = of_user(tx, user) {
        return Ok(erasure);
    }

    let requested_at = tx.at;
    queue(tx, &Removal { user: user.clone(), group: None, requested_at, is_erasure: true })?;
    let erasure = Erasure {
        user: user.clone(),
        requested_at,
        erased_at: None,
        purged_at: None,
        number: None,
    };
    ERASURES.put(tx, user.as_str().as_bytes(), &erasure);
    crate::mark_erased(user, tx.batch);
    Ok(erasure)
}

pub(super) fn request(
    tx: &mut Transaction<'_>,
    actor: &Actor,
    user: UserId,
    group: Option<GroupId>,
) -> Result<Removal, NodeError> {
    crate::check_may_remove_traces(tx, tx.at, tx.level, actor, &user, group.as_ref())?;

    let waiting = REMOVALS.get(tx, &removal_key(group.as_ref(), &user));
    if let Some(erasure) = waiting.filter(|waiting| waiting.is_erasure) {
        return Ok(erasure);
    }

    let channels = group.as_ref().map(|group| ChatRows(tx).channels(group)).unwrap_or_default();
    if let Some(group) = &group {
        check_room(tx, group, channels.len())?;
    }

    let removal = Removal { user, group, requested_at: tx.at, is_erasure: false };
    queue(tx, &removal)?;
    for channel in channels {
        queue(tx, &Removal { group: Some(channel), ..removal.clone() })?;
    }
    Ok(removal)
}

pub(super) fn remove_traces(tx: &mut Transaction<'_>, group: Option<&GroupId>, traces: Vec<Trace>) {
    let with_time = |trace: Trace| {
        let removal = REMOVALS.get(tx, &removal_key(group, &trace.user))?;
        removal.covers(&trace).then(|| (trace, removal.until()))
    };
    let traces: Vec<_> = traces.into_iter().filter_map(with_time).collect();

    let events = crate::remove_traces(tx.rows, tx.at, tx.level, &traces, tx.batch);
    domain::follow_housekeeping(tx, &events);
    tx.emit::<Chat>(bundled(events));
}

/// Returns where to go on, if the removals have not ended yet.
pub(super) fn finish(
    tx: &mut Transaction<'_>,
    mut removals: Vec<Removal>,
    from: Option<Cursor>,
) -> Option<Cursor> {
    let key_of = |removal: &Removal| removal_key(removal.group.as_ref(), &removal.user);
    removals.retain(|removal| REMOVALS.get(tx, &key_of(removal)).as_ref() == Some(removal));

    let erased = removals.iter().filter(|removal| removal.is_erasure);
    let people: BTreeSet<UserId> = erased.map(|removal| removal.user.clone()).collect();
    if !people.is_empty()
        && let Some(next) = erase_in_domains(tx, &people, from)
    {
        return Some(next);
    }

    for removal in &removals {
        REMOVALS.remove(tx, &key_of(removal));
        if removal.is_erasure {
            purges::on_erased(tx, &removal.user);
        } else {
            clear_profile(tx, removal);
            let group = removal.group.as_ref();
            let fields = || group.map_or_else(|| json!({}), |id| json!({ "group": id }));
            callbacks::report(tx, Kind::MessagesRemoved, Some(&removal.user), fields);
        }
    }

    // Within this transaction, or a request could find the job about to end.
    let group = removals.first()?.group.as_ref();
    if rows::removals(tx, group, None, 1).is_empty() {
        let _cannot_fail = Jobs::apply(tx, jobs::remove::<RemoveMessages>(&job_name(group)));
    }
    None
}

/// A disabled spammer's name and avatar would stay as the titles of their victims' conversations.
/// A profile is in no conversation, so no trace can name it.
fn clear_profile(tx: &mut Transaction<'_>, removal: &Removal) {
    let state = ChatRows(tx).account(&removal.user).map(|account| account.state);
    let is_due = removal.group.is_none() && state == Some(AccountState::Disabled);
    if !is_due || !tx.level.has(Rule::WholeRemoval) {
        return;
    }

    let change = ProfileChange {
        name: Some(String::new()),
        avatar: Some(String::new()),
        about: Some(String::new()),
        ..ProfileChange::default()
    };
    let action = AccountAction::UpdateProfile(change.into());
    let action = model::ChatAction::Account { user: removal.user.clone(), action };
    let command = model::ChatCommand { actor: Actor::Backend { user: None }, action };
    let _cannot_fail = Chat::apply(tx, command);
}

fn queue(tx: &mut Transaction<'_>, removal: &Removal) -> Result<(), NodeError> {
    let group = removal.group.as_ref();
    let policy = JobPolicy { keep_for: Duration::ZERO, ..JobPolicy::default() };
    Jobs::apply(tx, jobs::create::<RemoveMessages>(&job_name(group), &removal.group, policy))?;
    REMOVALS.put(tx, &removal_key(group, &removal.user), removal);
    Ok(())
}

/// The removals in a community's channels do not count against those channels' limit. They are
/// bounded all the same, since each user waits in a group only once.
fn check_room(tx: &Transaction<'_>, group: &GroupId, channels: usize) -> Result<(), NodeError> {
    let waiting = rows::removals(tx, Some(group), None, GROUP_REMOVALS_MAX).len();
    let has_more = tx.level.has(Rule::MoreChannels);
    let groups_max = if has_more { GROUPS_MAX } else { GROUPS_MAX_OF_LEVEL_5 };
    let message = if waiting >= GROUP_REMOVALS_MAX {
        format!("{GROUP_REMOVALS_MAX} removals are under way in the group")
    } else if tx.state().jobs.count(RemoveMessages::KIND) + channels >= groups_max {
        format!("removals are under way in too many groups, of at most {groups_max}")
    } else {
        return Ok(());
    };
    Err(NodeError::new(ErrorCode::TooMany, message))
}

fn job_name(group: Option<&GroupId>) -> String {
    group.map_or_else(|| "everywhere".into(), |id| ConversationId::Group(id.clone()).to_string())
}

/// Backwards, so that webhooks and callbacks come after the domains whose erasing causes some.
fn erase_in_domains(
    tx: &mut Transaction<'_>,
    people: &BTreeSet<UserId>,
    cursor: Option<Cursor>,
) -> Option<Cursor> {
    let (tag, mut from) = cursor.map(|cursor| (cursor.tag, cursor.from)).unzip();
    let is_done = |other: u8| tag.is_some_and(|tag| other != tag);

    for domain in tx.domains.iter().rev().skip_while(|domain| is_done(domain.tag)) {
        if let Some(from) = (domain.erase)(tx, people, &from.take().unwrap_or_default()) {
            return Some(Cursor { tag: domain.tag, from });
        }
    }
    None
}

/// Makes one event of the changed messages of each conversation, so that clients get one hint.
fn bundled(events: Vec<ChatEvent>) -> Vec<ChatEvent> {
    let mut revised: BTreeMap<ConversationId, Vec<Message>> = BTreeMap::new();
    let mut others = Vec::new();
    for event in events {
        if let ChatEvent::MessageChanged { conversation, message } = event {
            revised.entry(conversation).or_default().push(*message);
        } else {
            others.push(event);
        }
    }

    let bundle = |(conversation, messages)| ChatEvent::MessagesChanged { conversation, messages };
    revised.into_iter().map(bundle).chain(others).collect()
}
