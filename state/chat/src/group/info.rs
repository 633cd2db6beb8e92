//! Group profile, rules and dismissal.

use proto::{
    im::{
        Reject, Role,
        reject::{LimitKind, Part},
    },
    time::LogTime,
};

use super::{GroupContext, channel, extra_rules};
use crate::{
    check,
    expiry::{self, ExpiryTask},
    key, message,
    model::{
        ChatEvent, ChatReply,
        command::GroupChange,
        event::GroupPart,
        group::{Announcement, GroupInfo, GroupRules},
        limit::{
            ABOUT_BYTES_MAX, CUSTOM_FIELDS_MAX, NAME_BYTES_MAX, NOTICE_BYTES_MAX, URL_BYTES_MAX,
        },
        message::SystemMessage,
    },
    tx::{self, Tx},
};

/// Refuses what is too long.
pub(crate) fn check(info: &GroupInfo) -> Result<(), Reject> {
    check::within(Part::Name, info.name.len(), NAME_BYTES_MAX)?;
    check::within(Part::Url, info.avatar.len(), URL_BYTES_MAX)?;
    check::within(Part::About, info.about.len(), ABOUT_BYTES_MAX)?;
    check::within(Part::About, info.notice.text.len(), NOTICE_BYTES_MAX)?;
    check::at_most(LimitKind::Fields, info.custom.len(), CUSTOM_FIELDS_MAX)?;
    info.custom.iter().try_for_each(|(key, value)| check::field(key, value))
}

/// Updates the group profile.
pub(crate) fn update(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    change: &GroupChange,
) -> Result<ChatReply, Reject> {
    open.editors_only()?;
    let by = open.actor.by().cloned();
    let mut info = open.group.info.clone();
    info.name = change.name.clone().unwrap_or(info.name);
    info.avatar = change.avatar.clone().unwrap_or(info.avatar);
    info.about = change.about.clone().unwrap_or(info.about);
    let notice = change.notice.as_ref().filter(|text| **text != info.notice.text);
    if let Some(text) = notice {
        info.notice = Announcement { text: text.clone(), by: by.clone(), at: tx.at };
    }
    check::change_fields(&mut info.custom, &change.custom, CUSTOM_FIELDS_MAX)?;
    check(&info)?;
    if info == open.group.info {
        return Ok(ChatReply::Done);
    }
    let renamed = info.name != open.group.info.name;
    open.group.info = info;
    open.changed(tx, GroupPart::Info, None);
    if renamed {
        channel::follow_name(tx, open.id);
    }
    if open.policy.tips && renamed {
        let tip = SystemMessage::Renamed { name: open.group.info.name.clone(), by: by.clone() };
        message::append_system_message(tx, &open.conversation, &mut open.head, tip);
    }
    if open.policy.tips && notice.is_some() {
        message::append_system_message(
            tx,
            &open.conversation,
            &mut open.head,
            SystemMessage::NoticeChanged { by },
        );
    }
    Ok(ChatReply::Done)
}

/// Changes the rules.
pub(crate) fn set_rules(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    rules: &GroupRules,
) -> Result<ChatReply, Reject> {
    open.at_least(Role::Owner)?;
    let rules = open.policy.check_rules(rules)?;
    if rules != open.group.rules {
        open.group.rules = rules;
        apply_retention(tx, open);
        open.changed(tx, GroupPart::Info, None);
    }
    Ok(ChatReply::Done)
}

/// Lets the head know how long messages are kept.
pub(crate) fn apply_retention(tx: &mut Tx<'_>, open: &mut GroupContext<'_>) {
    let own = open.group.rules.retention;
    open.head.retention.own = own.is_some();
    open.head.retention.keep = own.or_else(|| tx::settings(tx).retention);
    expiry::reschedule_trim(tx, &open.conversation, &mut open.head);
}

/// Mutes or unmutes all members except administrators.
pub(crate) fn mute_all(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    on: bool,
) -> Result<ChatReply, Reject> {
    open.at_least(Role::Admin)?;
    if open.head.muted != on {
        open.head.muted = on;
        open.changed(tx, GroupPart::Info, None);
        if open.policy.tips {
            let by = open.actor.by().cloned();
            message::append_system_message(
                tx,
                &open.conversation,
                &mut open.head,
                SystemMessage::MutedAll { on, by },
            );
        }
    }
    Ok(ChatReply::Done)
}

/// Dismisses the group at once; housekeeping purges its remaining rows.
pub(crate) fn dismiss(tx: &mut Tx<'_>, open: &mut GroupContext<'_>) -> Result<ChatReply, Reject> {
    open.at_least(Role::Owner)?;
    if !open.is_ruled_by_owner(tx) {
        open.actor.backend_only()?;
    }
    end(tx, open);
    Ok(ChatReply::Done)
}

/// Ends the group.
pub(crate) fn end(tx: &mut Tx<'_>, open: &mut GroupContext<'_>) {
    let now: LogTime = tx.at;
    open.group.dismissed_at = Some(now);
    open.group.owner = None;
    open.group.info = GroupInfo::default();
    if let Some(due) = open.head.retention.due.take() {
        expiry::unschedule(tx, due, &ExpiryTask::Trim { conversation: open.conversation.clone() });
    }
    tx.remove(key::head(&open.conversation));
    extra_rules::remove(tx, open.id);
    expiry::schedule(tx, now, &ExpiryTask::ForgetGroup(open.id.clone()));
    tx.emit(ChatEvent::Dismissed { group: open.id.clone() });
}
