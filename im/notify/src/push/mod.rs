//! Offline push: decides which devices to notify, and sends for the whole cluster. The protocols of
//! the push services are in `im-notify`, and the rows in [`state_chat::push`].
//!
//! # The way of a message
//! 1. One node holds the job [`state_chat::push::Dispatch`]. A message makes a *round* of its
//!    conversation due there, after a delay in which it may be read.
//! 2. The planner reads the members' cursors, targets and settings, and names candidates.
//! 3. The holder drops those whose device shows the notification already or answers a ping.
//! 4. The rest is claimed in the log. Each push is composed from the rows just before its request.
//! 5. A settlement records the time up to which all is done, and the targets that wait for a retry.
//!
//! Any other change of a conversation makes a *review* due, which compares what devices show with
//! the rows, and corrects notifications and badges.
//!
//! The next holder searches the rows from that time on, and repeats silently what was claimed.
//!
//! Codemap, without I/O: `model`; `plan` who is concerned; `quiet` quiet hours; `holder` the
//! decisions of a lease; `compose` what a push says; `unread` badges; `direct` calls and tests;
//! `address` stored addresses. With I/O: `dispatcher` the job; `service` what a node's parts share;
//! `remote` requests to the holder from any node; `ringing` the calls of conversations; `reminders`
//! the job that tells viewers that a stream has begun; `rest`.

mod address;
mod compose;
mod config;
mod counters;
mod direct;
mod dispatcher;
mod holder;
mod mentions;
mod mint;
mod model;
mod plan;
mod quiet;
mod reminders;
mod remote;
mod rest;
mod ringing;
mod service;
#[cfg(test)]
mod tests;
mod unread;

use std::{fmt, sync::Arc};

use cluster_http::rest::Endpoints;
use cluster_log::jobs::Runner;
use im_server::ServiceContext;
use platform_runtime::spawn;
use tokio_util::sync::CancellationToken;

use self::{dispatcher::DispatchWorker, reminders::ReminderWorker, service::Service};
pub use self::{quiet::is_quiet, rest::personal_data};
pub use crate::providers::{Config, ConfigError};

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Push {
    worker: DispatchWorker,
    runner: Runner,
    reminders: Runner,
    stop: CancellationToken,
}

impl Push {
    /// Starts it. It does nothing until a target is registered.
    ///
    /// # Errors
    /// The configuration is invalid.
    pub fn start(config: &Config, context: &ServiceContext) -> Result<Self, ConfigError> {
        config.check()?;
        counters::register();
        let (service, stop) = (Service::new(config, context), CancellationToken::new());
        let reminders = Runner::start(&context.log, Arc::new(ReminderWorker(service.clone())));
        let worker = DispatchWorker::new(service);
        spawn::task(stop.clone().run_until_cancelled_owned(remote::serve(worker.clone())));
        spawn::task(stop.clone().run_until_cancelled_owned(ringing::follow(worker.clone())));
        let runner = Runner::start(&context.log, Arc::new(worker.clone()));
        Ok(Self { worker, runner, reminders, stop })
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        rest::endpoints().with_state(self.worker.clone())
    }

    /// Applies a checked configuration.
    pub fn reload(&self, config: &Config) {
        self.worker.service.config.set(config.clone());
    }

    /// Hands this node's work to others.
    pub async fn stop(&self) {
        tokio::join!(self.runner.stop(), self.reminders.stop());
        self.stop.cancel();
    }
}

impl fmt::Debug for Push {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Push").finish_non_exhaustive()
    }
}
