//! `calls.jsonl`: the person's sessions in the history of calls, first those whose identity is the
//! user's id, and then those under the user's verified name.

use proto::{error::NodeError, id::Identity, im::UserId, store::View};
use serde_json::{Value, json};
use state_calls::call_history::{self, Call, CallFilter, Session};
use state_machine::application_table::ApplicationTable;

use crate::export::{
    json::time,
    pages::{PAGE_ROWS, Page, Pages},
};

/// The next page: of the latest call before this one, the sessions after that one.
#[derive(Clone, Copy, Default)]
struct Cursor {
    before_call: Option<u64>,
    after_session: Option<u64>,
}

pub(crate) async fn write(pages: &mut Pages) -> Result<(), NodeError> {
    pages.archive.start("calls.jsonl", None).await?;
    pages.append_all(page).await?;
    pages.append_all(verified_page).await
}

fn verified_page(rows: &dyn View, user: &UserId, from: Option<Vec<u8>>) -> Page<Vec<u8>> {
    let (sessions, next) = call_history::verified_sessions(rows, user, &from.unwrap_or_default());
    Page { lines: sessions.iter().map(|(call, session)| line(call, session)).collect(), next }
}

fn page(rows: &dyn View, user: &UserId, cursor: Option<Cursor>) -> Page<Cursor> {
    let Cursor { before_call, after_session } = cursor.unwrap_or_default();
    let identity = Identity::from(user.as_str());
    let filter = CallFilter { identity: Some(identity.clone()), ..CallFilter::default() };
    let Some(call) = call_history::calls(rows, &filter, before_call, 1).items.pop() else {
        return Page { lines: Vec::new(), next: None };
    };

    // In the rooms of another application, the same identity is somebody else.
    if !ApplicationTable::read(rows).have_same_owner(call.room.as_str(), user.as_str()) {
        let next = Cursor { before_call: Some(call.number), after_session: None };
        return Page { lines: Vec::new(), next: Some(next) };
    }

    let sessions = call_history::sessions(rows, &call, Some(&identity), after_session, PAGE_ROWS);
    let lines = sessions.items.iter().map(|(session, _)| line(&call, session)).collect();

    let before_call = Some(call.number + u64::from(sessions.next.is_some()));
    Page { lines, next: Some(Cursor { before_call, after_session: sessions.next }) }
}

fn line(call: &Call, session: &Session) -> Value {
    let device = &session.device;
    json!({
        "call": call.id.as_str(),
        "room": call.room.as_str(),
        "name": session.name,
        "joinedAt": time(session.joined_at),
        "leftAt": session.departure.map(|departure| time(departure.at)),
        "leaveReason": session.leave_reason(),
        "device": {
            "sdk": device.sdk,
            "sdkVersion": device.sdk_version,
            "os": device.os,
            "osVersion": device.os_version,
            "browser": device.browser,
            "browserVersion": device.browser_version,
            "model": device.model,
            "network": device.network,
        },
    })
}
