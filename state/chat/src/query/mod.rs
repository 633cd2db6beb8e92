//! Read-only queries, computed from the current rows.
//!
//! A client's query is answered with the message of the wire schema, which holds only what its
//! viewer may see. `internal` has the queries that only the node asks.

pub(crate) mod account;
pub(crate) mod communities;
pub(crate) mod conversation;
pub(crate) mod details;
mod group;
pub(crate) mod history;
mod internal;
mod members;
mod relation;
pub(crate) mod search;
mod sync;
mod thread;

use proto::{
    application::claimant,
    im::{ConversationId, Reject, UserId},
    store::View,
    time::LogTime,
};
use proto_chat as pb;
use serde::de::DeserializeOwned;

use crate::{
    ChatRows, Signal,
    key::{self, Rest},
    model::{
        Answer, Member, Query, QueryKind, Response,
        limit::PAGE_MAX,
        query::{Page, PageOf},
    },
    scan::Scan,
    scheduled, to_wire, tx,
};

/// Answers a query. `at` is the time now, as far as it is known; only what ends by itself depends
/// on it.
///
/// # Errors
/// A [`Reject`] says why the viewer may not know, or what is not there.
///
/// # Panics
/// When a row cannot be read: the replica is damaged and must not go on.
pub fn query(view: &dyn View, at: LogTime, query: &Query) -> Result<Answer, Reject> {
    let reader = Reader { view, at, viewer: query.viewer.as_ref() };
    let kind = &query.kind;
    let response = match kind {
        QueryKind::Settings
        | QueryKind::Credential(_)
        | QueryKind::Access { .. }
        | QueryKind::Accounts(_)
        | QueryKind::Blockers { .. }
        | QueryKind::MayMessage { .. }
        | QueryKind::Memberships(_)
        | QueryKind::Message(..)
        | QueryKind::Groups(_)
        | QueryKind::NextDue
        | QueryKind::LiveChat(_) => return internal::answer(&reader, kind),
        QueryKind::Account(_) | QueryKind::Devices(_) | QueryKind::Profiles(_) => {
            account::respond(&reader, kind)?
        }
        QueryKind::Relation { .. }
        | QueryKind::Friends(..)
        | QueryKind::FriendGroups(_)
        | QueryKind::RequestsIn(..)
        | QueryKind::RequestsOut(..)
        | QueryKind::Blocks(..)
        | QueryKind::Following(..)
        | QueryKind::Followers(..) => relation::respond(&reader, kind)?,
        QueryKind::Conversations(..)
        | QueryKind::Conversation(..)
        | QueryKind::Unread(_)
        | QueryKind::Mentions(..) => conversation::respond(&reader, kind)?,
        // Only a node knows the cluster's applications, so here every prefix counts as one.
        QueryKind::Communities(search) => {
            let is_in_reach = |id: &str| search.application.is_some() || claimant(id).is_none();
            communities::find_communities(view, reader.viewer, search, &is_in_reach)?
        }
        QueryKind::Sync(from) => Response::Synced(sync::respond(&reader, from)?),
        QueryKind::Search(search) => {
            let found = search::search(view, reader.viewer, search, search::SearchMethod::Scan)?;
            Response::Found(to_wire::found(&found))
        }
        QueryKind::Thread(..) | QueryKind::Threads(..) => thread::respond(&reader, kind)?,
        QueryKind::Scheduled(user) => {
            reader.only(user)?;
            let messages = scheduled::list(view, user).iter().map(to_wire::scheduled).collect();
            Response::ScheduledMessages(pb::ScheduledMessages { messages })
        }
        QueryKind::History { .. }
        | QueryKind::Replies { .. }
        | QueryKind::Revisions { .. }
        | QueryKind::Edits(..)
        | QueryKind::Reactions(..)
        | QueryKind::Receipts(..)
        | QueryKind::Cursors(..)
        | QueryKind::Pins(_) => history::respond(&reader, kind)?,
        QueryKind::Group(_)
        | QueryKind::Members(..)
        | QueryKind::FindMembers { .. }
        | QueryKind::JoinRequests(..)
        | QueryKind::Bans(..)
        | QueryKind::Attributes(_)
        | QueryKind::Channels(_)
        | QueryKind::Counters(_) => group::respond(&reader, kind)?,
    };
    Ok(Answer::Response(response))
}

/// The users of a page, without what its rows hold.
fn users<V>(page: &Page<UserId, V>) -> Response {
    let users = to_wire::names(page.rows.iter().map(|(user, _)| user));
    Response::Users(pb::Users { users, next: page.next() })
}

/// What a conversation adds to a user's unread total, if the user is in it.
pub(crate) fn unread_in(
    view: &dyn View,
    user: &UserId,
    id: &ConversationId,
) -> Option<conversation::Unread> {
    let reader = Reader { view, at: LogTime(0), viewer: None };
    conversation::unread_share(&reader, user, id, &reader.read(&key::own(user, id))?)
}

/// A query's context: rows, viewer and time.
struct Reader<'a> {
    view: &'a dyn View,
    at: LogTime,
    /// `None`: the back end.
    viewer: Option<&'a UserId>,
}

impl Reader<'_> {
    fn read<T: DeserializeOwned>(&self, row: &key::Row<T>) -> Option<T> {
        tx::read(self.view, row)
    }

    fn has_blocked(&self, user: &UserId, peer: &UserId) -> bool {
        self.view.get(key::block(user, peer).bytes()).is_some()
    }

    /// Whether `viewer` may know when `user` is online, and how far they have read.
    fn shows_activity(&self, user: &UserId, viewer: &UserId) -> bool {
        ChatRows(self.view).passes(Signal::Activity, user, viewer)
    }

    /// Refuses users.
    const fn backend_only(&self) -> Result<(), Reject> {
        if self.viewer.is_none() { Ok(()) } else { Err(Reject::NotPermitted) }
    }

    /// Refuses all users but this one.
    fn only(&self, user: &UserId) -> Result<(), Reject> {
        let is_own = self.viewer.is_none_or(|viewer| viewer == user);
        if is_own { Ok(()) } else { Err(Reject::NotPermitted) }
    }

    /// One page of rows with a prefix, by an id that follows it.
    fn page<K, V: DeserializeOwned>(
        &self,
        prefix: &[u8],
        after: Option<&str>,
        limit: usize,
        parse: impl Fn(&mut Rest<'_>) -> Option<K>,
    ) -> Page<K, V> {
        let scan = Scan::new(self.view, prefix).resume_at(Some(key::after(prefix, after)));
        scan.page(limit.clamp(1, PAGE_MAX), parse)
    }

    /// One page of rows of a user's or a group's, by user.
    fn users<V: DeserializeOwned>(&self, prefix: &[u8], page: &PageOf<UserId>) -> Page<UserId, V> {
        self.page(prefix, page.after.as_ref().map(UserId::as_str), page.limit, |rest| rest.user())
    }

    /// The viewer's part in a conversation: `Ok(None)` for the back end.
    fn share(&self, conversation: &ConversationId) -> Result<Option<Member>, Reject> {
        let Some(viewer) = self.viewer else {
            return Ok(None);
        };
        let member = self.read(&key::member(conversation, viewer));
        member.map(Some).ok_or(Reject::ConversationNotFound)
    }
}
