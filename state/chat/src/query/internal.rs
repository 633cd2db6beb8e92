//! Queries that only the node asks. Their answers have stored types, and no client gets them.

use alloc::boxed::Box;

use proto::im::{Account, AccountState, ConversationId, GroupId, Reject, UserId, id::SessionId};

use super::{Reader, account, conversation, details, history::VisibleRange};
use crate::{
    actor, expiry,
    key::{self, Key, Rest, table},
    message,
    model::{Answer, QueryKind, query::Access},
    tx,
};

pub(super) fn answer(reader: &Reader<'_>, ask: &QueryKind) -> Result<Answer, Reject> {
    match ask {
        QueryKind::Settings => Ok(Answer::Settings(tx::settings(reader.view))),
        QueryKind::NextDue => {
            reader.backend_only()?;
            Ok(Answer::NextDue(expiry::next_due(reader.view)))
        }
        QueryKind::LiveChat(room) => {
            reader.backend_only()?;
            Ok(Answer::LiveChat(reader.read(&key::live(room))))
        }
        QueryKind::Credential(user) => {
            reader.backend_only()?;
            let account = account::stored(reader, user)?;
            let credential = reader.read(&key::credential(user));
            let credential =
                credential.ok_or_else(|| Reject::AccountNotFound { user: user.clone() })?;
            Ok(Answer::Credential(credential, account.state, account.epoch))
        }
        QueryKind::Access { user, session, epoch, issued_at_s } => {
            reader.backend_only()?;
            Ok(Answer::Access(access(reader, user, *session, *epoch, *issued_at_s)))
        }
        QueryKind::Accounts(page) => {
            reader.backend_only()?;
            let prefix = Key::of(table::ACCOUNT).bytes();
            let after = page.after.as_ref().map(UserId::as_str);
            Ok(Answer::Accounts(reader.page(&prefix, after, page.limit, |rest| rest.user())))
        }
        QueryKind::Blockers { user, peers } => {
            reader.backend_only()?;
            let blockers = peers.iter().filter(|peer| !reader.shows_activity(peer, user));
            Ok(Answer::Blockers(blockers.cloned().collect()))
        }
        QueryKind::MayMessage { user, peer } => {
            reader.backend_only()?;
            let account = reader.read(&key::account(peer));
            let takes = |account| message::check_contact(reader.view, user, peer, &account).is_ok();
            Ok(Answer::MayMessage(account.is_some_and(takes)))
        }
        QueryKind::Memberships(user) => {
            reader.only(user)?;
            let of_groups = |(id, _)| match id {
                ConversationId::Group(group) => Some(group),
                ConversationId::Private(_) => None,
            };
            Ok(Answer::Memberships(
                conversation::own_rows(reader, user).into_iter().filter_map(of_groups).collect(),
            ))
        }
        QueryKind::Message(conversation, seq) => {
            let mut message = VisibleRange::new(reader, conversation)?.message(*seq)?;
            details::add(reader.view, reader.viewer, conversation, &mut message);
            Ok(Answer::Message(Box::new(message)))
        }
        QueryKind::Groups(page) => {
            reader.backend_only()?;
            let prefix = Key::of(table::GROUP).bytes();
            let after = page.after.as_ref().map(GroupId::as_str);
            let parse = |rest: &mut Rest<'_>| GroupId::try_from(rest.text()?).ok();
            Ok(Answer::Groups(reader.page(&prefix, after, page.limit, parse)))
        }
        _ => Err(Reject::NotPermitted),
    }
}

fn access(
    reader: &Reader<'_>,
    user: &UserId,
    session: Option<SessionId>,
    epoch: Option<u32>,
    issued_at_s: Option<u64>,
) -> Access {
    let account: Option<Account> = reader.read(&key::account(user));
    // A token with neither an epoch nor a date counts as older than every revocation.
    let is_revoked = epoch.is_none()
        && reader.read(&key::tokens_revoked(user)).is_some_and(|revoked_at| {
            issued_at_s.is_none_or(|issued_at_s| issued_at_s < revoked_at.as_secs())
        });
    let good = account.as_ref().is_some_and(|account| {
        let holds = actor::check_access(account, session, epoch).is_ok();
        account.state == AccountState::Active && holds && !is_revoked
    });
    let state = account.as_ref().map(|account| account.state);
    let epoch = account.map_or(0, |account| account.epoch);
    Access { state, epoch, good }
}
