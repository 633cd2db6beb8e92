//! This node's live origin: publish and play authorization, listeners, recording and signed URLs.

mod faults;
mod public_address;
pub(crate) mod pull;
mod recording;
pub(crate) mod recording_jobs;
pub(crate) mod remote_streams;
pub(crate) mod sign;
mod thumbnails;

use std::time::Duration;

use anyhow::Context;
use aws_lc_rs::digest;
use axum::Router;
use cluster::ClusterHandle;
use gateway::{
    auth::Keys,
    sendfile::{FileResponse, Files},
    webhook::Webhooks,
};
use live_core::{
    hls::Settings,
    record::Template,
    url_signing::{AccessRules, Network, StreamAccess},
};
use live_origin::{
    Hls, StreamRegistry, hls, http,
    record::{self, FileRetention, Recordings},
    registry,
};
use serde::{Deserialize, Serialize};
use tokio::{
    net::TcpListener,
    sync::{broadcast, mpsc},
};

use self::{
    public_address::PublicAddress, pull::Pulls, recording_jobs::RecordingJobs,
    thumbnails::Thumbnailer,
};
use crate::{
    config::{Config, Live},
    control::WorkerRequest,
    egress,
};

/// Capacity of the recording event queue.
const EVENTS_MAX: usize = 1_024;
/// The file that says what is recorded by request.
const RUNNING: &str = "recording.json";

/// Access rules for publishing or playing.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct AccessConfig {
    /// Keys that sign URLs, the first one those of this node; a second one lets old URLs live on
    /// while keys change. Empty: derived from the API keys, so that nothing is open and `stoa
    /// sign` makes URLs.
    pub(crate) keys: Vec<String>,
    /// Whether URLs need no signature. Always in development mode.
    pub(crate) open: bool,
    /// Hosts whose pages may show streams, `*.example.org` for all below; empty: all.
    pub(crate) referers: Vec<String>,
    /// Addresses and networks that are let in, such as `192.0.2.0/24`; empty: all.
    pub(crate) addresses: Vec<Network>,
    /// Those that are not.
    pub(crate) addresses_denied: Vec<Network>,
}

/// The keys in force: those configured, or one that every node with the same API keys derives.
pub(crate) fn keys(config: &Config, access: &AccessConfig, what: &str) -> Vec<String> {
    if !access.keys.is_empty() {
        return access.keys.clone();
    }
    let mut text = format!("live {what}\n");
    for (key, secret) in &config.keys {
        text.extend([key, ": ", secret, "\n"]);
    }
    let sum = digest::digest(&digest::SHA256, text.as_bytes());
    vec![sum.as_ref().iter().map(|byte| format!("{byte:02x}")).collect()]
}

fn rules(config: &Config, access: &AccessConfig, what: &str) -> AccessRules {
    AccessRules {
        keys: keys(config, access, what),
        open: access.open || config.dev,
        referers: access.referers.clone(),
        addresses: access.addresses.clone(),
        addresses_denied: access.addresses_denied.clone(),
    }
}

/// Consumers of recording events.
pub(crate) struct RecordingListeners {
    pub(crate) webhooks: Webhooks,
    /// The control loop, for egress recordings.
    pub(crate) requests: mpsc::Sender<WorkerRequest>,
}

/// The streams of this node, and what records them.
pub(crate) struct Origin {
    pub(crate) registry: StreamRegistry,
    pub(crate) recordings: Recordings,
    pub(crate) pulls: Pulls,
    place: PublicAddress,
    /// What happens to recordings.
    events: mpsc::Receiver<record::Event>,
    faults: broadcast::Receiver<registry::StreamFault>,
}

impl Origin {
    /// Begins without streams but those of other nodes, and those that are fetched; recordings that
    /// were cut off are finished.
    ///
    /// # Errors
    /// The folder of recordings cannot be used, or names cannot be like that.
    pub(crate) async fn start(config: &Config, log: &ClusterHandle) -> anyhow::Result<Self> {
        let access = StreamAccess {
            push: rules(config, &config.live.push, "push"),
            play: rules(config, &config.live.play, "play"),
        };
        let registry = StreamRegistry::new(registry::Config {
            access,
            write_timeout: config.timeouts.write(),
            hls_viewer_timeout: config.timeouts.hls_viewer(),
            ..registry::Config::default()
        });
        let faults = registry.subscribe_faults();
        remote_streams::start(log, &registry);
        let folder = match config.live.recordings.as_os_str() {
            none if none.is_empty() => config.data.join("recordings"),
            _ => config.live.recordings.clone(),
        };
        let usual = record::Config::new(folder.clone());
        let template = match config.live.recording_names.as_str() {
            "" => usual.template.clone(),
            names => Template::parse(names).context("reading live.recording_names")?,
        };
        let (events_out, events) = mpsc::channel(EVENTS_MAX);
        let store = Some(&config.live.store).filter(|store| !store.bucket.is_empty()).cloned();
        let days = |days: u32| Duration::from_hours(24) * days;
        let retention = FileRetention {
            recordings: days(config.live.recordings_days),
            screenshots: days(config.live.screenshots_days),
        };
        let kept = record::Config { template, store, retention, ..usual };
        let recordings = Recordings::open(registry.clone(), kept, events_out)
            .await
            .with_context(|| format!("opening the recordings in {}", folder.display()))?;
        let inside = config.live.pull_private_networks || config.dev;
        let pulls = Pulls::open(&registry, &config.data, inside).context("reading pulls.json")?;
        let place = PublicAddress::new(&config.cluster.http, log);
        Ok(Self { registry, recordings, pulls, place, events, faults })
    }

    /// Starts the non-HTTP listeners and returns the HTTP routes and the HLS files.
    ///
    /// # Errors
    /// The port of RTMP is taken, or what is to be recorded cannot be read.
    pub(crate) async fn open(
        self,
        config: &Config,
        listeners: RecordingListeners,
    ) -> anyhow::Result<(Router, Files)> {
        let Self { registry, recordings, pulls, place, events, faults } = self;
        let address = config.rtmp();
        let listener = TcpListener::bind(address)
            .await
            .with_context(|| format!("listening for RTMP on {address}"))?;
        tracing::info!(%address, "listening for RTMP");
        let per_address = config.live.rtmp_per_address;
        tokio::spawn(live_origin::rtmp::serve(listener, registry.clone(), per_address));
        tokio::spawn(faults::report(faults, listeners.webhooks.clone()));
        tokio::spawn(recording::report(events, listeners, place, recordings.has_store()));
        let file = config.data.join(RUNNING);
        let worker = egress::worker(&config.egress.worker);
        let thumbnailer = Thumbnailer::new(registry.clone(), recordings.clone(), worker);
        let jobs = RecordingJobs::open(recordings.clone(), thumbnailer, file);
        let jobs = jobs.context("reading recording.json")?;
        let keys: Keys = config.keys.clone().into_iter().collect();
        let hls = Hls::new(registry.clone(), window(&config.live));
        let watched = http::router(registry, hls.clone()).merge(recordings.time_shift_router());
        let asked = recording::router(&recordings, jobs, keys.clone());
        Ok((watched.merge(asked).merge(pull::router(pulls, keys)), files(hls)))
    }
}

/// How much of each stream is kept for HLS. As many bytes for each second as always: 9 Mbit/s.
fn window(live: &Live) -> hls::Config {
    let usual = hls::Config::default();
    let (before, seconds) = (usual.settings.window.as_secs().max(1), live.hls_window_s);
    let times = usize::try_from(seconds.div_ceil(before)).unwrap_or(1);
    let bytes_max = usual.settings.bytes_max.saturating_mul(times);
    let window = Duration::from_secs(seconds);
    let settings = Settings { window, bytes_max, ..usual.settings };
    hls::Config { settings, unwatched: Duration::from_secs(live.hls_unwatched_s), ..usual }
}

/// Frequently requested HLS files, for the gateway's fast path.
fn files(hls: Hls) -> Files {
    Files::new(hls::PATH_PREFIX, move |request| {
        let hls = hls.clone();
        async move {
            let hls::HlsResponse { response, file } = hls.answer(request).await?;
            Some(FileResponse { response, file })
        }
    })
}
