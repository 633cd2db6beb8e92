//! The settings of the live streaming service, as the node's configuration gives them.

pub(crate) mod listeners;
pub(crate) mod sign;

use std::time::Duration;

use anyhow::Context;
use applications::{ConfiguredKeys, LinkPurpose};
use live_core::{
    hls::Settings,
    record::Template,
    url_signing::{AccessRules, StreamAccess},
};
use live_origin::{
    hls,
    record::{self, FileRetention},
    registry,
};

use crate::config::{AccessConfig, Config, Live};

/// Converts the configuration.
///
/// # Errors
/// The template for the names of recordings is invalid.
pub(crate) fn settings(config: &Config) -> anyhow::Result<live_service::Settings> {
    let live = &config.live;
    Ok(live_service::Settings {
        data: config.data.clone(),
        keys: config.keyring.opening_secrets().clone(),
        streams: registry::Config {
            access: access(config),
            applications: live.applications.clone(),
            write_timeout: config.timeouts.write(),
            hls_viewer_timeout: config.timeouts.hls_viewer(),
            streams_max: live.streams_max,
            viewers_max: live.viewers_max,
            ..registry::Config::default()
        },
        output_rules: live.outputs.clone(),
        viewer_events: live.viewer_events,
        edge_keys: live.edge_keys.clone(),
        hls: window(live),
        recordings: recordings(config)?,
        store: live.store.clone(),
        egress_buckets: config.egress.buckets.clone(),
        rtmp_per_address: live.rtmp_per_address,
        transcoders: live_service::TranscoderLimits {
            whep_video: live.whep_transcoders,
            opus: live.opus_transcoders,
        },
        call_transcoders: live.call_transcoders,
        pull_private_networks: live.pull_private_networks || config.dev,
        egress_private_networks: config.egress.private_networks || config.dev,
        pulls_max: live.pulls_max,
        recorded_max: live.recorded_max,
        push_to_targets: config.egress.push_to_targets,
        worker: config.egress.worker.clone(),
        images: config.images(),
        public_url: config.cluster.http.clone(),
    })
}

/// Who may publish and play.
pub(crate) fn access(config: &Config) -> StreamAccess {
    StreamAccess {
        push: rules(config, &config.live.push, LinkPurpose::Push),
        play: rules(config, &config.live.play, LinkPurpose::Play),
    }
}

fn rules(config: &Config, access: &AccessConfig, purpose: LinkPurpose) -> AccessRules {
    let is_configured = !access.keys.is_empty();
    let configured =
        ConfiguredKeys { keys: &access.keys, are_checked_outside: access.sign_with_keys };
    AccessRules {
        keys: if is_configured {
            access.keys.clone()
        } else {
            config.keyring.shared_stream_keys(purpose)
        },
        links: config.keyring.stream_link_keys(purpose, configured),
        open: access.open || config.dev,
        referers: access.referers.clone(),
        addresses: access.addresses.clone(),
        addresses_denied: access.addresses_denied.clone(),
    }
}

fn recordings(config: &Config) -> anyhow::Result<record::Config> {
    let folder = match config.live.recordings.as_os_str() {
        none if none.is_empty() => config.data.join("recordings"),
        _ => config.live.recordings.clone(),
    };
    let usual = record::Config::new(folder);
    let template = match config.live.recording_names.as_str() {
        "" => usual.template.clone(),
        names => Template::parse(names).context("reading live.recording_names")?,
    };
    let store = Some(&config.live.store).filter(|store| !store.bucket.is_empty()).cloned();
    let days = |days: u32| Duration::from_hours(24) * days;
    let retention = FileRetention {
        recordings: days(config.live.recordings_days),
        screenshots: days(config.live.screenshots_days),
    };
    Ok(record::Config { template, store, retention, ..usual })
}

/// How much of each stream is kept for HLS. As many bytes for each second as always: 9 Mbit/s.
fn window(live: &Live) -> hls::Config {
    let usual = hls::Config::default();
    let (before, seconds) = (usual.settings.window.as_secs().max(1), live.hls_window_s);
    let times = usize::try_from(seconds.div_ceil(before)).unwrap_or(1);
    let bytes_max = usual.settings.bytes_max.saturating_mul(times);
    let window = Duration::from_secs(seconds);
    let settings = Settings { window, bytes_max, ..usual.settings };
    let unwatched = Duration::from_secs(live.hls_unwatched_s);
    hls::Config { settings, unwatched, waiting_max: live.viewers_max, ..usual }
}
