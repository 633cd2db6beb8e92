//! Tests of recordings on request and of joins.

use std::{fs, sync::Arc};

use cluster_log::LogClient;
use live_core::name_rules::AutomaticOutputs;
use live_origin::{
    StreamRegistry,
    record::{Config, Event, Recordings},
};
use proto::recorded_file::RecordedFile;
use tempfile::TempDir;
use tokio::sync::{mpsc, watch};

use super::{Joins, RecordingJobs, Thumbnailer, joins::JoinFault};
use crate::{
    automatic_outputs::OutputsByStream,
    testing::{memory_log, new_registry, send, until, within},
};

/// `recording.json` as old data folders have it.
const SAVED: &str = concat!(
    r#"{"show":{"audioOnly":true,"fileMinutes":5,"inputName":"","names":"","#,
    r#""screenshots":{"everySeconds":2}}}"#
);

struct Node {
    data: TempDir,
    registry: StreamRegistry,
    recordings: Recordings,
    events: mpsc::Receiver<Event>,
    jobs: Arc<RecordingJobs>,
    automatic: watch::Sender<OutputsByStream>,
}

impl Node {
    async fn start(log: &LogClient, saved: &str) -> Self {
        let (data, registry) = (tempfile::tempdir().unwrap(), new_registry());
        fs::write(data.path().join("recording.json"), saved).unwrap();
        let ((queue, events), config) = (mpsc::channel(16), Config::new(data.path().join("files")));
        let recordings = Recordings::open(registry.clone(), config, queue).await.unwrap();
        let thumbnailer = Thumbnailer::new(registry.clone(), recordings.clone(), None);
        let (automatic, decision) = watch::channel(OutputsByStream::new());
        let jobs = RecordingJobs::open(
            log,
            &registry,
            &recordings,
            thumbnailer,
            data.path(),
            10,
            decision,
        );
        Self { data, registry, recordings, events, jobs: jobs.unwrap(), automatic }
    }

    /// Publishes the stream, and waits for its file to begin.
    async fn publish(&mut self) {
        send(&self.registry, "show");
        let event = within("a file", self.events.recv()).await;
        assert!(matches!(event, Some(Event::FileOpened { .. })), "{event:?}");
    }

    async fn finish(&mut self) -> RecordedFile {
        assert!(self.jobs.end("show").await.unwrap());
        let Ok(Event::FileClosed(file)) = self.events.try_recv() else { panic!("not finished") };
        assert!(self.events.is_empty(), "there is one file");
        file
    }
}

#[tokio::test]
async fn a_saved_recording_is_imported_into_the_log() {
    let (_memory, log) = memory_log();
    let mut node = Node::start(&log, SAVED).await;
    let file = node.data.path().join("recording.json");
    until("the file is removed", || !file.exists()).await;
    node.publish().await;
    until("it is leased", || log.state().jobs.all().any(|job| job.lease().is_some())).await;
    assert_eq!(node.finish().await.source.stream, Some("show".into()));
}

#[tokio::test]
async fn the_node_with_the_stream_records_it_even_without_a_leader() {
    let (memory, log) = memory_log();
    let (asked, mut origin) = (Node::start(&log, "{}").await, Node::start(&log, "{}").await);
    assert!(asked.jobs.begin("show", None).await.unwrap());
    memory.set_has_leader(false);
    origin.publish().await;
    assert!(asked.events.is_empty());
}

#[tokio::test]
async fn a_recording_without_a_request_has_a_job_only_while_it_runs() {
    let (_memory, log) = memory_log();
    let mut node = Node::start(&log, "{}").await;
    let outputs = AutomaticOutputs { record: true, targets: Vec::new() };
    node.automatic.send_replace([("show".into(), outputs)].into());
    node.publish().await;

    until("it is leased", || node.jobs.job("show").is_some_and(|job| job.lease().is_some())).await;
    assert_eq!(node.jobs.streams(), ["show".into()]);
    assert!(node.jobs.end("show").await.is_err(), "it cannot be ended, and says so");
    assert!(node.jobs.begin("show", None).await.unwrap());
    assert!(node.jobs.end("show").await.unwrap(), "a request beside it can be withdrawn");

    node.automatic.send_replace(OutputsByStream::new());
    let event = within("the file's end", node.events.recv()).await;
    assert!(matches!(event, Some(Event::FileClosed(_))), "{event:?}");
    until("the job is over", || node.jobs.streams().is_empty()).await;
}

#[tokio::test]
async fn a_join_outlives_its_request_and_its_worker_unless_it_is_cancelled() {
    let (_, log) = memory_log();
    let mut node = Node::start(&log, "{}").await;
    node.jobs.begin("show", None).await.unwrap();
    node.publish().await;
    let part = node.finish().await.name;
    let stopped = Joins::start(&log, &node.recordings);
    stopped.stop().await;
    let queue = async |name: &str| {
        tokio::select! {
            joined = stopped.join(vec![part.clone(); 2], name.into()) => panic!("{joined:?}"),
            () = until("it is queued", || !stopped.pending().is_empty()) => {}
        }
    };
    queue("never.mp4").await;
    assert!(stopped.cancel(&stopped.pending()[0].id).await.unwrap());
    queue("whole.mp4").await;

    let joins = Joins::start(&log, &node.recordings);
    until("it is finished", || joins.pending().is_empty()).await;
    assert!(node.recordings.is_on_disk("whole.mp4") && !node.recordings.is_on_disk("never.mp4"));
    let refused = joins.join(vec!["no.mp4".into()], "all.mp4".into()).await.unwrap();
    assert_eq!(refused, Err(JoinFault::Missing("there is no recording no.mp4".into())));
}
