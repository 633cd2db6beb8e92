//! Whether a new application would take over names that somebody uses already.

use proto::{
    id::ApplicationName,
    im::{Answer, Query, QueryKind, query::PageOf},
    store::View,
    time::LogTime,
};
use state_library::library;
use state_machine::State;
use state_streams::{
    recordings::{self, FileKind},
    stream_details, stream_sessions,
};
use state_telephony::trunks;

/// One thing that the application would own, with its kind.
pub(crate) fn name_in_use(
    rows: &dyn View,
    state: &State,
    application: &ApplicationName,
) -> Option<(&'static str, String)> {
    let prefix = application.prefix();
    let mut names = first_in_chat(rows, &prefix);

    let of_ingresses = state.ingresses.ingresses().map(|ingress| &ingress.guest.room);
    names.extend(
        state.rooms_of(application).chain(of_ingresses).map(|room| ("room", room.to_string())),
    );

    let live = stream_sessions::open_sessions(rows).into_iter().map(|session| session.stream);
    let described = stream_details::page(rows, &prefix, "", 1).into_iter().map(|card| card.stream);
    names.extend(live.chain(described).map(|stream| ("stream", stream.to_string())));

    let files = FileKind::ALL.map(|kind| recordings::list(rows, kind, &prefix, "", 1)).concat();
    names.extend(files.into_iter().map(|entry| ("recording", entry.file.name)));

    // A forgotten application has left these behind. Every change of an asset or task is an event.
    let has_library = library::newest_event(rows, &application.library()) > 0;
    names.extend(has_library.then(|| ("library", application.library())));
    names.extend(trunks::entries(rows).into_iter().map(|entry| ("trunk or rule", entry.id)));

    names.into_iter().find(|(_, name)| application.owns(name))
}

/// The account and the group that follow a prefix.
fn first_in_chat(rows: &dyn View, prefix: &str) -> Vec<(&'static str, String)> {
    let ask = |kind| state_chat::query(rows, LogTime(0), &Query { viewer: None, kind });
    let mut names = Vec::new();
    if let Ok(Answer::Accounts(page)) =
        ask(QueryKind::Accounts(PageOf { after: prefix.parse().ok(), limit: 1 }))
    {
        names.extend(page.rows.iter().map(|(user, _)| ("account", user.to_string())));
    }
    if let Ok(Answer::Groups(page)) =
        ask(QueryKind::Groups(PageOf { after: prefix.parse().ok(), limit: 1 }))
    {
        names.extend(page.rows.iter().map(|(group, _)| ("group", group.to_string())));
    }
    names
}
