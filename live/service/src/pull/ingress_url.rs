//! The pull of an ingress's URL: published under the ingress's id, in real time and once.

use std::{convert::Infallible, sync::Arc, time::Duration};

use cluster_log::{
    LogClient,
    jobs::{Attempt, AttemptEnd, Runner, Worker},
};
use live_origin::registry::Publisher;
use platform_auth::{Keys, stream_keys};
use proto::{
    egress::Target,
    ingress::{IngressAction, IngressCommand, IngressFault},
};
use state_machine::{
    ingress::{Ingresses, UrlJob},
    jobs::JobId,
};
use tokio::time::sleep;

use super::{PRIVATE_SOURCE, PullError, PullProgress, PullUrl, Pulls, worker::PullWorker};

/// An ingress is given up when its source has failed so many times.
const FAILURES_MAX: u32 = 3;
/// The last frames get this long to reach the room.
const DRAIN_FOR: Duration = Duration::from_millis(500);
const NO_SOURCE: &str = "source is neither like rtmp://host/application/stream, nor rtsp://, nor an \
                         address of MP4, FLV or HLS by http:// or https://";

struct UrlWorker {
    /// Has the slots and the address guard of all pulls.
    pulls: Arc<PullWorker>,
    keys: Keys,
}

impl Pulls {
    /// Checks that an ingress can and may play a URL.
    pub(crate) async fn check_ingress_url(&self, url: &str) -> Result<(), &'static str> {
        let source = url.parse::<PullUrl>().map_err(|_| NO_SOURCE)?;
        if !*self.worker.allows_private.get() && source.resolves_to_private().await {
            return Err(PRIVATE_SOURCE);
        }
        Ok(())
    }

    /// Starts pulling the URLs of ingresses on this node.
    pub(crate) fn start_ingresses(&self, log: &LogClient, keys: &Keys) -> Runner {
        let worker = UrlWorker { pulls: Arc::clone(&self.worker), keys: keys.clone() };
        Runner::start(log, Arc::new(worker))
    }
}

impl UrlWorker {
    fn open(&self, sealed: &Target) -> Option<PullUrl> {
        stream_keys::open_target(&self.keys, sealed)?.url.parse().ok()
    }

    /// Publishes what comes. The end of the source is [`PullError::Ended`].
    async fn play(
        &self,
        stream: &str,
        source: &PullUrl,
        publisher: &mut Option<Publisher>,
    ) -> Result<Infallible, PullError> {
        let mut reader = self.pulls.connect(source, &PullProgress::default()).await?;
        reader.pace_flv();

        let mut demuxed = reader.next_demuxed().await?;
        let publisher = publisher.insert(self.pulls.acquire(&stream.into()).await?);
        let mut left_out = None;
        while publisher.ingest(demuxed) {
            publisher.wait_for_transcoder().await;
            demuxed = reader.next_demuxed().await?;
            if reader.left_out() != left_out {
                left_out = reader.left_out();
                publisher.set_fault(left_out.clone());
            }
        }
        Err(PullError::TakenOver)
    }
}

impl Worker for UrlWorker {
    type Kind = UrlJob;

    fn can_run(&self, _: &str, sealed: &Target) -> bool {
        self.pulls.slots.available_permits() > 0 && self.open(sealed).is_some()
    }

    async fn run(&self, attempt: Attempt<UrlJob>) -> AttemptEnd<UrlJob> {
        let Attempt { name, spec, cancel, log, .. } = attempt;
        let (Some(source), Ok(_slot)) = (self.open(&spec), self.pulls.slots.try_acquire()) else {
            return AttemptEnd::Release;
        };
        let job = JobId::of::<UrlJob>(&name);

        // When it is dropped, the participant waits a while for the next attempt.
        let mut publisher = None;
        let played = cancel.run_until_cancelled(self.play(&name, &source, &mut publisher)).await;
        let failures = log.state().jobs.get(&job).map(|job| job.failures);
        let Some(Err(error)) = played else {
            if let Some(publisher) = publisher.filter(|_| failures.is_none()) {
                publisher.end();
            }
            return AttemptEnd::Release;
        };

        let fault = match error {
            PullError::Ended if publisher.is_some() => None,
            _ if error.is_about_format() => Some(IngressFault::SourceFormat),
            _ => Some(IngressFault::Source),
        };
        if let Some(fault) = fault {
            metrics::counter!("stoa_live_pull_failures_total").increment(1);
            let source = spec.masked();
            tracing::warn!(ingress = name, source, %error, "the URL of an ingress failed");
            // A server's refusal may repeat the URL's secret, and so stays out of the job's row.
            if failures.is_some_and(|before| before + 1 < FAILURES_MAX) {
                return AttemptEnd::Retry(fault.to_string());
            }
        }

        sleep(DRAIN_FOR).await;
        let command =
            IngressCommand { ingress: name.into(), action: IngressAction::Finish { fault } };
        if log.submit_until_applied::<Ingresses>(&command).await.is_err() {
            return AttemptEnd::Release;
        }
        if let Some(publisher) = publisher {
            publisher.end();
        }
        AttemptEnd::Done(())
    }
}
