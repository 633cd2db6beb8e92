//! A library's events for consumers that confirm each one. The rules are in
//! `state_library::library`.

use std::time::Duration;

use cluster_log::{Subscription, Update};
use proto::{error::ErrorCode, store::View, time::LogTime};
use state_library::{
    library as rows,
    library::{LibraryCommand, LibraryEvent, QueueAction, RecordedEvent, UNCONFIRMED_MAX},
};
use tokio::time::{Instant, timeout_at};

use crate::{
    Library,
    api::{Error, Scope},
};

/// The events that one look reads. A full page without a wanted one moves the cursor by itself.
const PAGE_EVENTS: usize = 64;
/// The end of a lease is no event, so a waiting consumer looks this often.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// What a consumer can lease just now.
struct Available {
    events: Vec<RecordedEvent>,
    /// The last event that was looked at.
    cursor: u64,
    is_page_full: bool,
}

impl Library {
    /// Leases up to `limit` of the events that `is_wanted`, oldest first, and waits for the first
    /// one if there is none. The others are passed over, for all consumers.
    ///
    /// # Errors
    /// The log is not available.
    pub async fn lease_events(
        &self,
        scope: &Scope,
        limit: usize,
        wait: Duration,
        is_wanted: fn(&RecordedEvent) -> bool,
    ) -> Result<Vec<RecordedEvent>, Error> {
        let log = &self.context.log;
        let deadline = Instant::now() + wait;
        let mut changes = log.subscribe::<rows::Library>();

        while Instant::now() < deadline && !self.stopping.is_cancelled() {
            let library = scope.library.clone();
            let now = log.log_time();
            let Available { events, cursor, is_page_full } =
                self.read(move |view| available(view, &library, now, limit, is_wanted)).await?;

            if !events.is_empty() || is_page_full {
                let sequences = events.iter().map(|event| event.sequence).collect();
                match self.change_queue(scope, QueueAction::Lease { sequences, cursor }).await {
                    Ok(()) if events.is_empty() => continue,
                    Ok(()) => return Ok(events),
                    // Another consumer came first.
                    Err(error) if error.code() == ErrorCode::VersionChanged => {}
                    Err(error) => return Err(error),
                }
            }
            let next_look = deadline.min(Instant::now() + LOOK_EVERY);
            let _ = timeout_at(next_look, until_recorded(&mut changes)).await;
        }
        Ok(Vec::new())
    }

    /// Confirms leased events by their sequence numbers, so that they do not come again.
    ///
    /// # Errors
    /// As [`Self::lease_events`].
    pub async fn confirm_events(&self, scope: &Scope, sequences: Vec<u64>) -> Result<(), Error> {
        self.change_queue(scope, QueueAction::Confirm(sequences)).await
    }

    async fn change_queue(&self, scope: &Scope, action: QueueAction) -> Result<(), Error> {
        let command = LibraryCommand::EventQueue { library: scope.library.clone(), action };
        self.context.submit::<rows::Library>(&command).await
    }
}

/// Waits until any library has a new event.
pub(crate) async fn until_recorded(changes: &mut Subscription<rows::Library>) {
    while let Update::Events { events, .. } = changes.next().await {
        if events.contains(&LibraryEvent::Recorded) {
            break;
        }
    }
    while changes.try_next().is_some() {}
}

fn available(
    view: &dyn View,
    library: &str,
    now: LogTime,
    limit: usize,
    is_wanted: fn(&RecordedEvent) -> bool,
) -> Available {
    let queue = rows::event_queue(view, library);
    let lapsed = queue.unconfirmed.iter().filter(|(_, until)| *until <= now).take(limit);
    let mut events: Vec<_> = lapsed
        .filter_map(|(sequence, _)| {
            rows::events(view, library, sequence.saturating_sub(1), 1).pop()
        })
        .collect();

    let room = UNCONFIRMED_MAX.saturating_sub(queue.unconfirmed.len());
    let events_max = limit.min(events.len() + room);
    let mut cursor = queue.cursor;
    let mut looked_at = 0;
    for event in rows::events(view, library, queue.cursor, PAGE_EVENTS) {
        if events.len() == events_max {
            break;
        }
        cursor = event.sequence;
        looked_at += 1;
        events.extend(Some(event).filter(is_wanted));
    }
    Available { events, cursor, is_page_full: looked_at == PAGE_EVENTS }
}
