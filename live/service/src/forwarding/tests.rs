//! Tests of the reports of forwarding. The end-to-end tests push to real servers.

use std::sync::Arc;

use live_origin::{Dialer, StreamRegistry, rtmp::Pusher};
use platform_auth::{Keys, stream_keys};
use platform_log::LogClient;
use proto::egress::Target;
use state_machine::{
    forwarding::{self, ForwardingJob, StreamTarget, TargetState},
    jobs::{self, JobId, Jobs, Policy},
};
use tokio::net::TcpListener;

use crate::{
    egress::TargetGuard,
    testing::{memory_log, new_registry, send, until},
};

fn keys(name: &str) -> Keys {
    [(name, format!("secret of {name}"))].into_iter().collect()
}

/// Starts forwarding under the API key `shop`. Private addresses are refused.
fn start(log: &LogClient, registry: &StreamRegistry) {
    let guard = Arc::new(TargetGuard::default());
    let pusher = Pusher::new(registry.clone(), Dialer::default(), guard);
    super::start(log, registry, pusher, &keys("shop"));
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
    start(&log, &registry);

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let plain = Target { url: format!("rtmp://{}/live/hush", listener.local_addr().unwrap()) };
    let sealed_by = |api_key| StreamTarget {
        target: stream_keys::seal_target(&keys(api_key), api_key, &plain).unwrap(),
        label: String::new(),
    };
    let targets = vec![sealed_by("shop"), sealed_by("gone")];
    let put = jobs::put::<ForwardingJob>("show", &targets, Policy::default());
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
