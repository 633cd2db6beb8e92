//! Tests of the reports of forwarding. The end-to-end tests push to real servers.

use std::sync::Arc;

use cluster_log::LogClient;
use live_core::name_rules::AutomaticOutputs;
use live_origin::{Dialer, StreamRegistry, rtmp::Pusher};
use platform_auth::{Keys, stream_keys};
use proto::egress::Target;
use state_machine::jobs::{self, JobId, JobPolicy, Jobs};
use state_streams::forwarding::{self, ForwardingJob, StreamTarget, TargetState};
use tokio::{net::TcpListener, sync::watch};

use super::Forwarder;
use crate::{
    automatic_outputs::OutputsByStream,
    egress::TargetGuard,
    testing::{memory_log, new_registry, send, until},
};

fn keys(name: &str) -> Keys {
    [(name, format!("secret of {name}"))].into_iter().collect()
}

/// Starts forwarding under the API key `shop`. Private addresses are refused.
fn start(log: &LogClient, registry: &StreamRegistry, automatic: OutputsByStream) -> Arc<Forwarder> {
    let (_, automatic) = watch::channel(automatic);
    let guard = Arc::new(TargetGuard::default());
    let pusher = Pusher::new(registry.clone(), Dialer::default(), guard);
    super::start(log, registry, pusher, &keys("shop"), automatic).1
}

fn states(log: &LogClient) -> Option<Vec<TargetState>> {
    let statuses = forwarding::statuses(log.state().jobs.get(&JobId::of::<ForwardingJob>("show"))?);
    Some(statuses?.into_iter().map(|status| status.state).collect())
}

fn has_failed(state: &TargetState, cause: &str) -> bool {
    matches!(state, TargetState::Failed { reason } if reason.contains(cause))
}

#[tokio::test]
async fn each_target_says_why_it_fails_while_its_stream_is_published() {
    let (_memory, log) = memory_log();
    let registry = new_registry();
    start(&log, &registry, OutputsByStream::new());

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let plain = Target { url: format!("rtmp://{}/live/hush", listener.local_addr().unwrap()) };
    let sealed_by = |api_key| StreamTarget {
        target: stream_keys::seal_target(&keys(api_key), api_key, &plain).unwrap(),
        label: String::new(),
    };
    let targets = vec![sealed_by("shop"), sealed_by("gone")];
    let put = jobs::put::<ForwardingJob>("show", &targets, JobPolicy::default());
    log.submit::<Jobs>(&put).await.unwrap();
    assert_eq!(states(&log), None);

    let encoder = send(&registry, "show");
    until("both have failed", || {
        states(&log).is_some_and(|states| {
            has_failed(&states[0], "private_networks") && has_failed(&states[1], "API key")
        })
    })
    .await;

    encoder.abort();
    until("the report is withdrawn", || states(&log).is_none()).await;
}

#[tokio::test]
async fn an_automatic_target_is_guarded_like_any_other_and_is_not_pushed_to_twice() {
    let (_memory, log) = memory_log();
    let registry = new_registry();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = |app: &str| format!("rtmp://{}/{app}/hush", listener.local_addr().unwrap());

    let both = Target { url: url("both") };
    let target = stream_keys::seal_target(&keys("shop"), "shop", &both).unwrap();
    let targets = vec![StreamTarget { target, label: String::new() }];
    let put = jobs::put::<ForwardingJob>("show", &targets, JobPolicy::default());
    log.submit::<Jobs>(&put).await.unwrap();
    let outputs = AutomaticOutputs { record: false, targets: vec![url("both"), url("ruled")] };
    let forwarder = start(&log, &registry, [("show".into(), outputs)].into());

    let _encoder = send(&registry, "show");
    let described = || forwarder.describe(&"show".into());
    until("the automatic one has failed", || {
        described().last().is_some_and(|(_, it)| has_failed(&it.state, "private_networks"))
    })
    .await;
    let urls: Vec<_> = described().into_iter().map(|(url, _)| url).collect();
    assert_eq!(urls, ["both", "ruled"].map(|app| url(app).replace("hush", "***")));
}
