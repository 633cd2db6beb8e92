//! The sessions of erased people. Their identities in calls are their ids in chat, or the verified
//! ones that links have given them.

use alloc::{collections::BTreeSet, vec::Vec};

use proto::{im::UserId, level::Rule, store::after_prefix};
use state_machine::{Transaction, erasure_table, key, table::VISITED_ROWS_MAX};

use super::{
    Session,
    rows::{self, SESSIONS_BY_IDENTITY},
};
use crate::admissions::is_verified_as;

/// What verified identities begin with. They differ from room to room, so all of them are tried.
pub(super) const VERIFIED_PREFIXES: [&[u8]; 2] = [b"guest-.", b"host-."];

/// Removes some of their sessions that have ended, and returns the key of the next.
pub(super) fn erase(
    tx: &mut Transaction<'_>,
    people: &BTreeSet<UserId>,
    from: &[u8],
) -> Option<Vec<u8>> {
    // Keys are ordered otherwise than ids.
    let mut prefixes: BTreeSet<Vec<u8>> = people.iter().map(|user| key(&[user.as_str()])).collect();
    if tx.level.has(Rule::VerifiedNames) {
        prefixes.extend(VERIFIED_PREFIXES.map(Vec::from));
    }
    let mut left = VISITED_ROWS_MAX;

    for prefix in prefixes.iter().filter(|prefix| from < after_prefix(prefix).as_slice()) {
        for position in SESSIONS_BY_IDENTITY.page(tx, prefix, from, left) {
            let Some(session) = rows::session(tx, position) else { continue };
            if is_of_any(tx, &session, people) {
                rows::remove_session(tx, position);
            }
            left -= 1;
            if left == 0 {
                let own_key = rows::text_key(session.identity.as_str(), &position.bytes());
                return Some([own_key.as_slice(), &[0]].concat());
            }
        }
    }
    None
}

/// Removes a session that has just ended, if its person was erased while it lasted.
pub(super) fn on_ended(tx: &mut Transaction<'_>, session: &Session) {
    if !tx.level.has(Rule::Erasure) {
        return;
    }

    let user = UserId::try_from(session.identity.as_str()).ok();
    let erasure = user.and_then(|user| erasure_table::of_user(tx, &user));
    let erasure = erasure.filter(|_| is_of_account(tx, session));
    if erasure.is_some_and(|erasure| erasure.erased_at.is_none_or(|at| session.joined_at <= at)) {
        rows::remove_session(tx, session.key);
    }
}

fn is_of_any(tx: &Transaction<'_>, session: &Session, people: &BTreeSet<UserId>) -> bool {
    let identity = &session.identity;
    if people.iter().any(|user| user.as_str() == identity.as_str()) {
        return is_of_account(tx, session);
    }
    rows::call(tx, session.key.call)
        .is_some_and(|call| people.iter().any(|user| is_verified_as(identity, &call.room, user)))
}

/// In the rooms of another application, the same identity is somebody else.
fn is_of_account(tx: &Transaction<'_>, session: &Session) -> bool {
    rows::call(tx, session.key.call).is_none_or(|call| {
        tx.state().applications.have_same_owner(call.room.as_str(), session.identity.as_str())
    })
}
