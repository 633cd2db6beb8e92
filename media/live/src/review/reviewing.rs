//! Has key frames classified, and bans a stream that is to be blocked.

use std::{collections::BTreeMap, time::Duration};

use live_service::control::StreamControl;
use media_model::{
    Fault, FaultKind,
    review::Verdict,
    step::{Snapshots, Step},
    unit::{Position, Seconds},
};
use media_steps::review::Classification;
use proto::error::Retry;
use tokio::{
    sync::mpsc,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{
    recording::withholding,
    snapshots::{self, KeyFrame, KeyFrames},
    task::{
        job::Spec,
        node::Node,
        notes::{Answer, Note, Notes},
    },
};

/// The long side of what the classifier gets, in pixels.
const LONG_SIDE: u32 = 640;
/// A stream whose key frame is later than this counts as not reviewed.
const KEY_FRAME_LATE_MAX: Duration = Duration::from_secs(20);
/// The time for making an image. A busy node gives workers little of it.
const IMAGE_WITHIN: Duration = Duration::from_secs(30);
const BAN_RETRY_AFTER: Duration = Duration::from_secs(1);

pub(crate) struct Reviewing<'a> {
    node: &'a Node,
    spec: &'a Spec,
    interval: Duration,
    notes: &'a Notes,
    /// Ends the task.
    stop: &'a CancellationToken,
}

impl<'a> Reviewing<'a> {
    /// `None`: the task reviews nothing.
    pub(crate) fn new(
        node: &'a Node,
        spec: &'a Spec,
        notes: &'a Notes,
        stop: &'a CancellationToken,
    ) -> Option<Self> {
        Some(Self { node, spec, interval: spec.review_every?.duration(), notes, stop })
    }

    /// The work ends when the key frames are dropped, or the stream is banned. It never fails: a
    /// task that has ended would review nothing when the classifier is back.
    pub(crate) fn start(&self) -> (KeyFrames, impl Future<Output = Result<(), Fault>>) {
        let (key_frames, waiting) = KeyFrames::new(self.interval);
        let work = async move {
            self.run(waiting).await;
            Ok(())
        };
        (key_frames, work)
    }

    async fn run(&self, mut waiting: mpsc::Receiver<KeyFrame>) {
        while let Some(Some(answer)) = self.stop.run_until_cancelled(self.next(&mut waiting)).await
        {
            let found = answer.result.as_ref().ok().map(|(found, _)| found);
            count(found.map(|found| found.verdict));

            // Another server's stream is not ours to ban.
            let is_own = self.spec.task.url.is_none();
            let blocking = found.filter(|found| is_own && found.verdict == Verdict::Block);
            let is_banned = match blocking {
                Some(found) => self.ban(found).await,
                None => false,
            };

            self.notes.offer(Note::Reviewed(Box::new(answer)));
            if is_banned {
                self.stop.cancel();
            }
        }
    }

    /// `None`: the connection has ended.
    async fn next(&self, waiting: &mut mpsc::Receiver<KeyFrame>) -> Option<Answer> {
        let Ok(key_frame) = timeout(self.interval + KEY_FRAME_LATE_MAX, waiting.recv()).await
        else {
            let fault = Fault::new(FaultKind::NoVideo, "the stream sends no key frame to review");
            return Some(Answer { at: self.node.context.now(), result: Err(fault) });
        };

        // A slow classifier sees fewer snapshots, not older ones.
        let newer = std::iter::from_fn(|| waiting.try_recv().ok()).last();
        let (mp4, at) = newer.or(key_frame)?;
        Some(Answer { at, result: self.classify(&mp4).await })
    }

    async fn classify(&self, mp4: &[u8]) -> Result<(Classification, Vec<u8>), Fault> {
        let slow = |_| Fault::new(FaultKind::WorkerDied, "the node is too busy to take a snapshot");
        let jpeg = timeout(IMAGE_WITHIN, Box::pin(self.image(mp4))).await.map_err(slow)??;
        Ok((self.node.classifier.classify(&jpeg).await?, jpeg))
    }

    async fn image(&self, mp4: &[u8]) -> Result<Vec<u8>, Fault> {
        let workspace = self.node.sandbox.workspace(self.stop.child_token())?.short(true);
        let step = Step::Snapshots(Snapshots {
            at: vec![Position::At(Seconds(0.0))],
            width: Some(LONG_SIDE),
            follow_orientation: true,
            ..Snapshots::default()
        });
        let made = snapshots::image_of(&workspace, mp4, &step, &BTreeMap::new()).await?;
        Ok(tokio::fs::read(&made.path).await?)
    }

    /// Tries until the log takes the ban. `false`: it refuses, or the task ends.
    async fn ban(&self, found: &Classification) -> bool {
        let control = StreamControl::new(&self.node.context.log, &self.node.registry);
        let stream = self.spec.task.stream.as_str();
        let reason = withholding::reason(found.offence.as_ref());
        loop {
            match control.block(stream.into(), &reason).await {
                Ok(_) => return true,
                Err(error) if error.retry == Retry::Never || self.stop.is_cancelled() => {
                    tracing::error!(stream, %error, "a review could not ban a stream");
                    return false;
                }
                Err(_) => sleep(BAN_RETRY_AFTER).await,
            }
        }
    }
}

/// `None`: there is no verdict.
fn count(verdict: Option<Verdict>) {
    counter(verdict).increment(1);
}

pub(super) fn counter(verdict: Option<Verdict>) -> metrics::Counter {
    let outcome = match verdict {
        Some(Verdict::Pass) => "pass",
        Some(Verdict::Mark) => "mark",
        Some(Verdict::Block) => "block",
        None => "failed",
    };
    metrics::counter!("stoa_live_reviews_total", "outcome" => outcome)
}
