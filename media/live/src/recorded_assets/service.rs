//! The service's start and stop.

use std::{io, sync::Arc, time::Duration};

use cluster_log::jobs::Runner;
use futures_util::{FutureExt as _, TryFutureExt as _};
use live_origin::record::ReadPurpose;
use live_service::LiveService;
use media_library::{
    Embedded, Library, RecordedStart,
    api::{Endpoints, MediaContext},
};
use media_sandbox::Sandbox;
use media_tasks::Tasks;
use platform_runtime::spawn;
use state_streams::stream_bans::{self, Target};
use tokio::sync::Mutex;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    Audience,
    recorded_assets::{
        Config,
        clips::{self, Clips},
        collector::Collector,
        interruptions::Interruptions,
        pieces::Pieces,
    },
};

/// How long a node that stops goes on taking in its last files. The next start does the rest.
const STOP_WITHIN: Duration = Duration::from_secs(3);

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct RecordedAssets {
    clips: Clips,
    clip_runner: Runner,
    stopping: CancellationToken,
    running: TaskTracker,
}

impl RecordedAssets {
    /// Starts it.
    ///
    /// # Errors
    /// What an earlier run left in the data folder cannot be removed.
    pub fn start(
        config: &Config,
        context: &MediaContext,
        library: &Library,
        sandbox: &Sandbox,
        live: &Arc<LiveService>,
        audience: &Audience,
        tasks: &Tasks,
    ) -> io::Result<Self> {
        let clips = Clips::new(context, library, live, audience)?;
        let clip_runner = Runner::start(&context.log, Arc::new(clips.clone()));
        let streams = Arc::downgrade(live);
        let referers =
            move || streams.upgrade().map(|live| live.play_referers()).unwrap_or_default();
        library.restrict_frames(Embedded::Live, referers);
        let (stopping, running) = (CancellationToken::new(), TaskTracker::new());
        let recordings = live.recordings();
        let assets = library.clone();
        recordings.withhold_files(Box::new(move |stream, starts, purpose| {
            let assets = assets.clone();
            let found = async move {
                match purpose {
                    ReadPurpose::TimeShift => assets.protected_recordings(stream, starts).await,
                    ReadPurpose::Clip => assets.deleted_recordings(stream, starts).await,
                    ReadPurpose::Download { egress } => {
                        let file = RecordedStart { start: starts.start().clone(), egress };
                        let is_closed = assets.is_recording_closed(stream, file).await;
                        is_closed.map(|is_closed| Vec::from_iter(is_closed.then_some(starts)))
                    }
                }
            };
            found.map_err(io::Error::other).boxed()
        }));
        library.follow_stream_bans(|rows, stream| {
            stream_bans::covers_recordings(rows, &Target::stream(stream.into()))
        });
        let reading = library.clone().follow_recordings();
        running.spawn(spawn::boxed(stopping.clone().run_until_cancelled_owned(reading)));
        let pieces = Arc::new(Pieces {
            config: config.clone(),
            context: context.clone(),
            library: library.clone(),
            audience: audience.clone(),
            retention: recordings.config().retention.recordings,
            placing: Mutex::default(),
        });
        audience.follow(recordings.interruptions());
        let interruptions = Interruptions::new(Arc::clone(&pieces), sandbox.clone(), tasks.clone());
        let following = interruptions.follow(recordings.interruptions());
        running.spawn(spawn::boxed(stopping.clone().run_until_cancelled_owned(following)));
        running.spawn(spawn::boxed(Collector::new(pieces, live).run(stopping.clone())));
        running.close();
        Ok(Self { clips, clip_runner, stopping, running })
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        clips::endpoints().with_state(self.clips.clone())
    }

    /// Takes in the files that the node has finished, and ends.
    pub async fn stop(&self) {
        self.stopping.cancel();
        let ended = async { tokio::join!(self.running.wait(), self.clip_runner.stop()) };
        let _ = tokio::time::timeout(STOP_WITHIN, ended).await;
    }
}
