//! Drives a [`Queue`] of HTTP requests.

use std::{sync::Arc, time::Duration};

use platform_runtime::spawn;
use tokio::{sync::mpsc, task::JoinSet};

use super::{Callers, Link, Reports, clock::Clock};
use crate::carriers::{
    CarrierConfig, LinkStatus,
    http::{Api, Request},
    queue::{Answer, CLOSED, Queue, Ticket},
    session::DRAIN_WITHIN,
};

/// The part of a response's body that is read.
const RESPONSE_BYTES_MAX: usize = 64 * 1024;

pub(crate) fn spawn_http(
    config: &CarrierConfig,
    api: Arc<Api>,
    client: reqwest::Client,
) -> (Link, Reports) {
    let (link, callers) = Callers::new(&config.name, LinkStatus::Up);
    let (open_until_closed, reports) = mpsc::channel(1);
    let (queue, clock, requests) = (Queue::new(config), Clock::start(), JoinSet::new());
    let driver = Driver { api, client, callers, queue, clock, requests, closes_at: None };
    spawn::task(async move {
        driver.run().await;
        drop(open_until_closed);
    });
    (link, reports)
}

struct Driver {
    api: Arc<Api>,
    client: reqwest::Client,
    callers: Callers,
    queue: Queue<Arc<Request>>,
    clock: Clock,
    /// At most a window.
    requests: JoinSet<(Ticket, Answer)>,
    closes_at: Option<Duration>,
}

impl Driver {
    async fn run(mut self) {
        loop {
            let now = self.clock.now();
            self.drain(now);
            if self.closes_at.is_some_and(|at| at <= now || self.queue.is_empty()) {
                return;
            }
            let wakes_at = self.queue.wakes_at(true).min(self.closes_at.unwrap_or(Duration::MAX));
            tokio::select! {
                request = self.callers.next() => match request {
                    Some((ticket, text)) => {
                        self.queue.push(self.clock.now(), ticket, &text, self.api.split(&text));
                    }
                    None => self.closes_at = Some(self.clock.now() + DRAIN_WITHIN),
                },
                Some(Ok((ticket, answer))) = self.requests.join_next() => {
                    self.on_answer(ticket, answer);
                }
                () = self.clock.sleep_until(wakes_at) => {}
            }
        }
    }

    fn drain(&mut self, now: Duration) {
        if self.closes_at.is_some() {
            self.queue.give_back_all(CLOSED);
        }
        self.queue.expire(now);
        while let Some((ticket, request)) = self.queue.poll_part(now) {
            let (api, client) = (Arc::clone(&self.api), self.client.clone());
            self.requests.spawn(async move { (ticket, send(&api, &client, &request).await) });
        }
        while let Some((ticket, outcome)) = self.queue.poll_outcome() {
            self.callers.reply(ticket, outcome);
        }
    }

    fn on_answer(&mut self, ticket: Ticket, answer: Answer) {
        if let Answer::NotSent { cause } | Answer::Missing { cause } = &answer {
            self.callers.count_fault(cause);
            self.callers.set_status(&LinkStatus::Down { cause: cause.clone() });
        } else {
            self.callers.set_status(&LinkStatus::Up);
        }
        self.queue.handle_answer(self.clock.now(), ticket, answer);
    }
}

async fn send(api: &Api, client: &reqwest::Client, request: &Request) -> Answer {
    let call = client.request(request.method.clone(), request.url.clone());
    let call = call.headers(request.headers.clone()).body(request.body.clone());
    let mut response = match call.send().await {
        Ok(response) => response,
        Err(error) => return failure(error),
    };
    let mut body = Vec::new();
    while body.len() < RESPONSE_BYTES_MAX {
        match response.chunk().await {
            Ok(Some(chunk)) => body.extend(chunk),
            Ok(None) => break,
            Err(error) => return failure(error),
        }
    }
    api.read_response(request, response.status().as_u16(), &body)
}

fn failure(error: reqwest::Error) -> Answer {
    let is_unsent = error.is_connect() || error.is_builder();
    // The address holds the number, the text and often the password.
    let cause = platform_outbound::root_cause(error);
    if is_unsent {
        Answer::NotSent { cause: format!("cannot connect: {cause}") }
    } else {
        Answer::Missing { cause: format!("no answer from the carrier: {cause}") }
    }
}
