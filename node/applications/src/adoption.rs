//! Whether a new application would take over names that somebody uses already.

use std::ops::ControlFlow;

use cluster_log::LogClient;
use proto::{
    error::NodeError,
    id::ApplicationName,
    im::{GroupId, UserId},
    store::View,
    time::LogTime,
};
use state_calls::call_history;
use state_chat::model::{Answer, Query, QueryKind, query::PageOf};
use state_library::{library, tasks};
use state_machine::{State, application_table};
use state_streams::{
    recordings::{self, FileKind},
    stream_bans, stream_details, stream_sessions,
};
use state_telephony::trunks;

/// Accounts of one read, during which commands wait.
const PAGE_ROWS: usize = 100;

/// One thing that the application would own, with its kind.
pub(crate) fn name_in_use(
    rows: &dyn View,
    state: &State,
    application: &ApplicationName,
) -> Option<(&'static str, String)> {
    if application_table::was_forgotten(rows, application) {
        return Some(("forgotten application", application.to_string()));
    }

    let prefix = application.prefix();
    let mut names = first_in_chat(rows, &prefix);

    let of_ingresses = state.ingresses.ingresses().map(|ingress| &ingress.guest.room);
    let of_egresses = state.egresses.egresses().map(|egress| &egress.room);
    let rooms = state.rooms_of(application).chain(of_ingresses).chain(of_egresses);
    names.extend(rooms.map(|room| ("room", room.to_string())));

    let past = call_history::call_with_prefix(rows, &prefix);
    names.extend(past.map(|call| ("earlier call", call.room.to_string())));

    let live = stream_sessions::open_sessions(rows).into_iter().map(|session| session.stream);
    let described = stream_details::page(rows, &prefix, "", 1).into_iter().map(|card| card.stream);
    names.extend(live.chain(described).map(|stream| ("stream", stream.to_string())));

    let bans = stream_bans::page_with_prefix(rows, &prefix, &[], 1);
    names.extend(bans.iter().map(|ban| ("banned stream", ban.target.stream.to_string())));

    for prefix in application.prefixes() {
        let files = FileKind::ALL.map(|kind| recordings::list(rows, kind, &prefix, "", 1)).concat();
        names.extend(files.into_iter().map(|entry| ("recording", entry.file.name)));
    }

    // Every change of an asset or task is an event.
    let library = application.library();
    let has_library = library::newest_event(rows, &library) > 0
        || !library::categories(rows, &library).is_empty()
        || tasks::has_definitions(rows, &library);
    names.extend(has_library.then_some(("library", library)));
    names.extend(trunks::entries(rows).into_iter().map(|entry| ("trunk or rule", entry.id)));

    // Targets, pulls, failovers, requested recordings and live tasks wait as jobs.
    let job = || state.jobs.all().find(|job| !job.is_finished() && job.belongs_to(application));
    let owned = names.into_iter().find(|(_, name)| application.owns(name));
    owned.or_else(|| job().map(|job| ("job", job.id.name.clone())))
}

/// The account and the group that follow a prefix.
fn first_in_chat(rows: &dyn View, prefix: &str) -> Vec<(&'static str, String)> {
    let ask = |kind| state_chat::query(rows, LogTime(0), &Query { viewer: None, kind });
    let mut names = Vec::new();

    // Of an erased person only the id is left, also in a restored backup that never had them.
    let mut after = prefix.parse().ok();
    while let Ok(Answer::Accounts(mut page)) = ask(QueryKind::Accounts(PageOf { after, limit: 1 }))
        && let Some((user, _)) = page.rows.pop()
        && user.as_str().starts_with(prefix)
    {
        if !state_chat::is_erased(rows, &user) {
            names.push(("account", user.to_string()));
            break;
        }
        after = Some(user);
    }

    if let Ok(Answer::Groups(page)) =
        ask(QueryKind::Groups(PageOf { after: prefix.parse().ok(), limit: 1 }))
    {
        names.extend(page.rows.iter().map(|(group, _)| ("group", group.to_string())));
    }
    names
}

/// A member and its group, of which the application would own only one. The group's new messages
/// would go on reaching that member.
pub(crate) async fn crossing_membership(
    log: &LogClient,
    application: &ApplicationName,
) -> Result<Option<(UserId, GroupId)>, NodeError> {
    let mut after = None;
    loop {
        let application = application.clone();
        match log.read(move |rows| crossing_in_page(rows, &application, after)).await? {
            ControlFlow::Continue(last) => after = Some(last),
            ControlFlow::Break(crossing) => return Ok(crossing),
        }
    }
}

/// Looks at the groups of a page of all accounts, and goes on after the last of them.
fn crossing_in_page(
    rows: &dyn View,
    application: &ApplicationName,
    after: Option<UserId>,
) -> ControlFlow<Option<(UserId, GroupId)>, UserId> {
    let ask = |kind| state_chat::query(rows, LogTime(0), &Query { viewer: None, kind });
    let Ok(Answer::Accounts(mut page)) =
        ask(QueryKind::Accounts(PageOf { after, limit: PAGE_ROWS }))
    else {
        return ControlFlow::Break(None);
    };

    for (user, _) in &page.rows {
        let Ok(Answer::Memberships(groups)) = ask(QueryKind::Memberships(user.clone())) else {
            continue;
        };
        let is_crossing =
            |group: &GroupId| application.owns(group.as_str()) != application.owns(user.as_str());
        if let Some(group) = groups.into_iter().find(is_crossing) {
            return ControlFlow::Break(Some((user.clone(), group)));
        }
    }
    page.rows.pop().map_or(ControlFlow::Break(None), |(last, _)| ControlFlow::Continue(last))
}

#[cfg(test)]
mod tests {
    use proto::{
        id::ApplicationName,
        level::Level,
        store::{Batch, Memory},
        time::LogTime,
    };
    use state_machine::{
        Machine, Registration, Registry,
        application_table::ApplicationTerms,
        applications::{ApplicationCommand, Applications},
    };

    use super::name_in_use;

    static DOMAINS: Registry = &[Registration::of::<Applications>()];

    #[test]
    fn the_name_of_an_application_that_an_old_log_has_forgotten_stays_in_use() {
        let shop = ApplicationName::from("shop");
        let removed = ApplicationTerms { is_removed: true, ..ApplicationTerms::default() };
        let mut machine = Machine::new(DOMAINS);
        let mut rows = Memory::default();

        for command in [
            ApplicationCommand::Add(shop.clone(), ApplicationTerms::default()),
            ApplicationCommand::Update(shop.clone(), removed),
            ApplicationCommand::Forget(shop.clone()),
        ] {
            let command = state_machine::encode::<Applications>(&command).unwrap();
            let mut changes = Batch::new();
            machine.apply(&rows, LogTime(1), Level::RELEASE_0_4, &command, &mut changes).unwrap();
            rows.write(changes);
        }

        let found = name_in_use(&rows, machine.state(), &shop);
        assert_eq!(found, Some(("forgotten application", "shop".to_owned())));
        assert_eq!(name_in_use(&rows, machine.state(), &"blog".into()), None);
    }
}
