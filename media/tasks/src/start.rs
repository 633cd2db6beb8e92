//! The start and stop of the service's loops.

use std::{io, sync::Arc};

use cluster_log::jobs::Runner;
use media_library::api::MediaContext;
use platform_runtime::spawn;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    arrivals,
    callbacks::CallbackSender,
    config::Config,
    dispatcher::{self, Dispatcher},
    refreshing,
    service::{Parts, Tasks},
    triggers::Watcher,
};

impl Tasks {
    /// Starts it.
    ///
    /// # Errors
    /// The configuration cannot be used.
    pub fn start(config: &Config, context: &MediaContext, parts: Parts) -> io::Result<Self> {
        config.check().map_err(io::Error::other)?;
        let tasks = Self {
            context: context.clone(),
            parts: Arc::new(parts),
            config: Arc::new(config.clone()),
            board: Arc::default(),
            downloads: Arc::default(),
            mps_writer: Arc::default(),
            stopping: CancellationToken::new(),
            loops: TaskTracker::new(),
            runners: Arc::default(),
        };
        dispatcher::register_metrics();
        tasks.loops.spawn(spawn::boxed(Dispatcher::new(tasks.clone()).run()));
        let arrivals = arrivals::follow(tasks.clone());
        tasks.loops.spawn(spawn::boxed(tasks.stopping.clone().run_until_cancelled_owned(arrivals)));
        let refreshes = refreshing::follow(tasks.clone());
        tasks
            .loops
            .spawn(spawn::boxed(tasks.stopping.clone().run_until_cancelled_owned(refreshes)));
        tasks.loops.close();
        tasks.runners.get_or_init(|| {
            let courier = Runner::start(&context.log, Arc::new(CallbackSender::new(tasks.clone())));
            [courier, Runner::start(&context.log, Arc::new(Watcher(tasks.clone())))]
        });
        Ok(tasks)
    }

    /// Ends this node's steps, and gives them back for other nodes to take.
    pub async fn stop(&self) {
        self.stopping.cancel();
        let runners = self.runners.get().into_iter().flatten().map(Runner::stop);
        tokio::join!(self.loops.wait(), futures_util::future::join_all(runners));
    }
}
