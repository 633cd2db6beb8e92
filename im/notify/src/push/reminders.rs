//! The job that tells browsers that a stream has begun.
//!
//! Reminders leave the rows before they are sent, so each is sent at most once.

use std::time::Duration;

use cluster_http::Error;
use cluster_log::jobs::{Attempt, AttemptEnd, Worker};
use futures_util::future::join_all;
use proto::{error::NodeError, id::StreamName};
use state_chat::push::{Address, Kind};
use state_machine::jobs::Job;
use state_streams::stream_details::{
    self, Reminder, SendReminders, StreamDetailsCommand, StreamDetailsDomain,
};

use crate::{
    providers::{Action, Alert, Event, Notification, Outcome, Preview, Provider, Providers},
    push::{address, counters, service::Service},
};

/// How long a push service keeps the news for a browser that is away.
const NEWS_FOR: Duration = Duration::from_hours(1);
/// Requests for one reminder. Its whole batch waits for them.
const TRIES_MAX: u32 = 3;
/// A service that asks for a longer pause gets no further request.
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// Runs [`SendReminders`].
pub(crate) struct ReminderWorker(pub(crate) Service);

impl Worker for ReminderWorker {
    type Kind = SendReminders;

    fn works_for(&self, job: &Job) -> Option<String> {
        Some(job.id.name.clone())
    }

    async fn run(&self, attempt: Attempt<SendReminders>) -> AttemptEnd<SendReminders> {
        let stream = StreamName::from(attempt.name.as_str());
        while !attempt.cancel.is_cancelled() {
            match self.send_batch(&stream).await {
                Ok(0) => return AttemptEnd::Done(()),
                Ok(_) => {}
                Err(error) => return AttemptEnd::Retry(error.to_string()),
            }
        }
        AttemptEnd::Release
    }
}

impl ReminderWorker {
    /// Returns how many reminders it took.
    async fn send_batch(&self, stream: &StreamName) -> Result<usize, Error> {
        let log = &self.0.context.log;
        let clients = self.0.clients().await?;
        let name = stream.clone();
        let details = log.read(move |rows| stream_details::details(rows, name.as_str())).await?;
        let push = notification(details.map(|details| details.title).unwrap_or_default());

        let take = StreamDetailsCommand::TakeReminders(stream.clone());
        let taken = log.submit::<StreamDetailsDomain>(&take).await.map_err(NodeError::from)?;
        let sends = taken.into_iter().map(|one| self.send(&clients.providers, one, &push));
        Ok(join_all(sends).await.len())
    }

    async fn send(&self, providers: &Providers, reminder: Reminder, push: &Notification) {
        let Some(target) = address::sendable(Address::WebPush(reminder.subscription)) else {
            return;
        };

        for tries in 1..=TRIES_MAX {
            let outcome = providers.send(&target, push, self.0.context.log.now()).await.outcome;
            counters::requests(Kind::WebPush, outcome.name()).increment(1);

            let Outcome::Later { after } = outcome else { return };
            let pause = after.unwrap_or_else(|| Provider::WebPush.backoff(tries));
            if tries == TRIES_MAX || pause > PAUSE_MAX {
                return;
            }
            tokio::time::sleep(pause).await;
        }
    }
}

fn notification(title: String) -> Notification {
    let alert = Alert { event: Event::StreamStarted, group_name: title, ..Alert::default() };
    Notification {
        id: [0; 16],
        user: String::new(),
        device: String::new(),
        action: Action::Alert(alert),
        preview: Preview::Full,
        collapse: String::new(),
        ttl: NEWS_FOR,
        badge: None,
        closed: Vec::new(),
    }
}
