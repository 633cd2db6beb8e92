//! Reading the history, page by page.

use alloc::{format, string::String, vec::Vec};

use proto::{
    folding::{has_terms, terms_of},
    id::{ApplicationName, Identity, RoomName},
    im::UserId,
    store::View,
};
use state_machine::{key, owned_room_table};

use super::{
    Call, Sample, Session, Settings,
    erasure::VERIFIED_PREFIXES,
    rows::{self, CALL_IDS, CALLS, CALLS_BY_ROOM, SESSIONS, SESSIONS_BY_IDENTITY},
};
use crate::admissions::is_verified_as;

/// Calls that one page looks at. It may so be short, or empty, and still have a successor.
const VISITS_MAX: usize = 2_000;
/// After a search has read so many sessions, its page ends with the current call.
const SEARCHED_SESSIONS_MAX: usize = 10_000;

/// Which calls are wanted.
#[derive(Clone, Debug, Default)]
pub struct CallFilter {
    /// Only those of this room.
    pub room: Option<RoomName>,
    /// Only those that this identity took part in.
    pub identity: Option<Identity>,
    /// Only those that have all these words, or parts of words, in the name of their meeting and
    /// in the name and identity of one participant. Case and accents are folded as in chat.
    pub words: Option<String>,
    /// Only those in the rooms of this application.
    pub application: Option<ApplicationName>,
}

/// A part of a list.
#[derive(Debug)]
pub struct Page<T> {
    /// Its entries.
    pub items: Vec<T>,
    /// The `after` of the next page; `None` at the end.
    pub next: Option<u64>,
}

/// The cluster's settings.
#[must_use]
pub fn settings(view: &dyn View) -> Settings {
    rows::head(view).settings
}

/// The call of a room's sid.
#[must_use]
pub fn call(view: &dyn View, id: &str) -> Option<Call> {
    rows::call(view, CALL_IDS.get(view, id.as_bytes())?)
}

/// Any call in a room whose name begins with `prefix`.
#[must_use]
pub fn call_with_prefix(view: &dyn View, prefix: &str) -> Option<Call> {
    rows::call(view, CALLS_BY_ROOM.list(view, prefix.as_bytes(), 1).pop()?)
}

/// At most `limit` calls, the newest first.
#[must_use]
pub fn calls(view: &dyn View, filter: &CallFilter, after: Option<u64>, limit: usize) -> Page<Call> {
    let mut items = Vec::new();
    let mut position = after;
    let terms = filter.words.as_deref().map(terms_of).unwrap_or_default();
    let mut searched_sessions = 0;

    for _ in 0..VISITS_MAX {
        let Some(call) = call_before(view, filter, position) else {
            return Page { items, next: None };
        };
        if items.len() == limit || searched_sessions >= SEARCHED_SESSIONS_MAX {
            break;
        }

        position = Some(call.number);
        if filter.room.as_ref().is_some_and(|room| *room != call.room)
            || filter.application.as_ref().is_some_and(|own| !own.owns(call.room.as_str()))
        {
            continue;
        }
        let title = owned_room_table::stored_title(view, &call.room);
        let title = title.as_deref().unwrap_or_else(|| call.room.main_room());
        if terms.is_empty() || has_terms(title, &terms) {
            items.push(call);
            continue;
        }

        let sessions = SESSIONS.list(view, &call.number.to_be_bytes(), usize::MAX);
        searched_sessions += sessions.len();
        if sessions.iter().any(|session| has_terms(&searched_text(title, session), &terms)) {
            items.push(call);
        }
    }
    Page { items, next: position }
}

/// With the room, so that "maths ada" finds the lessons that Ada attended.
fn searched_text(title: &str, session: &Session) -> String {
    // Short names would be found among the random letters of a minted identity.
    let identity = if session.identity.is_minted() { "" } else { session.identity.as_str() };
    format!("{title} {} {identity}", session.name)
}

/// The latest call below a number, from the index that fits the filter best.
fn call_before(view: &dyn View, filter: &CallFilter, number: Option<u64>) -> Option<Call> {
    let number = number.map(u64::to_be_bytes);
    let before = number.as_ref().map(<[u8; 8]>::as_slice);

    let found = match (&filter.identity, &filter.room) {
        (Some(identity), _) => {
            SESSIONS_BY_IDENTITY.last(view, &key(&[identity.as_str()]), before)?.call
        }
        (None, Some(room)) => CALLS_BY_ROOM.last(view, &key(&[room.as_str()]), before)?,
        (None, None) => return CALLS.last(view, &[], before),
    };
    rows::call(view, found)
}

/// At most `limit` sessions of a call with their series, in the order of their joins.
#[must_use]
pub fn sessions(
    view: &dyn View,
    call: &Call,
    identity: Option<&Identity>,
    after: Option<u64>,
    limit: usize,
) -> Page<(Session, Vec<Sample>)> {
    let of_call = call.number.to_be_bytes();
    let first = u32::try_from(after.unwrap_or(0).saturating_add(1)).unwrap_or(u32::MAX);
    let from = [of_call.as_slice(), &first.to_be_bytes()].concat();

    // One more shows whether there is another page.
    let wanted = limit.saturating_add(1);
    let mut found: Vec<Session> = match identity {
        None => SESSIONS.page(view, &of_call, &from, wanted),
        Some(identity) => {
            let prefix = rows::text_key(identity.as_str(), &of_call);
            let from = rows::text_key(identity.as_str(), &from);
            let keys = SESSIONS_BY_IDENTITY.page(view, &prefix, &from, wanted);
            keys.into_iter().filter_map(|key| rows::session(view, key)).collect()
        }
    };

    let has_more = found.len() > limit;
    found.truncate(limit);
    let next = found.last().filter(|_| has_more).map(|last| last.key.number.into());
    Page { items: found.into_iter().map(|session| with_series(view, session)).collect(), next }
}

/// Some of the sessions that an account has had under its verified name, each with its call, and
/// the `from` of the next page. The first page has an empty `from`, and any page may be empty.
///
/// A verified identity differs from meeting to meeting and no row says whose it is, so all are
/// tried.
#[must_use]
pub fn verified_sessions(
    view: &dyn View,
    user: &UserId,
    from: &[u8],
) -> (Vec<(Call, Session)>, Option<Vec<u8>>) {
    let mut found = Vec::new();
    let mut visits = 0;
    for prefix in VERIFIED_PREFIXES {
        for position in SESSIONS_BY_IDENTITY.page(view, prefix, from, VISITS_MAX + 1) {
            let Some(session) = rows::session(view, position) else { continue };
            if visits == VISITS_MAX {
                return (found, Some(rows::text_key(session.identity.as_str(), &position.bytes())));
            }
            visits += 1;

            let call = rows::call(view, position.call);
            let own = call.filter(|call| is_verified_as(&session.identity, &call.room, user));
            found.extend(own.map(|call| (call, session)));
        }
    }
    (found, None)
}

/// The session of a participant's sid, with its series.
#[must_use]
pub fn session(view: &dyn View, call: &Call, id: &str) -> Option<(Session, Vec<Sample>)> {
    rows::session_by_sid(view, call.number, id).map(|session| with_series(view, session))
}

fn with_series(view: &dyn View, session: Session) -> (Session, Vec<Sample>) {
    let series = rows::series(view, session.key);
    (session, series)
}
