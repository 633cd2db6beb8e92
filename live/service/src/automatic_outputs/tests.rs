//! Tests of the decision. The end-to-end tests record and push by it.

use std::sync::Arc;

use cluster_mesh::{MemoryNetwork, Mesh};
use futures_util::future::BoxFuture;
use live_core::{
    failover::{Input, Source},
    name_rules::{OutputChoice, OutputRule},
    url_signing::{AccessRequest, Action},
};
use live_origin::{
    StreamRegistry,
    registry::{BackEnd, Grant, Publisher, PublisherSource, Verdict},
};
use platform_auth::Reloadable;
use proto::id::NodeId;

use super::{Decision, start};
use crate::{
    node_questions::NodeQuestions,
    testing::{new_registry, within},
};

/// Decides by a rule that records the streams `cam*`.
fn record_cameras(registry: &StreamRegistry, recorded_max: usize) -> Decision {
    let mesh = Mesh::in_memory(&MemoryNetwork::default(), NodeId(1));
    let rule = OutputRule { streams: "cam*".into(), record: true, targets: Vec::new() };
    let nodes = NodeQuestions::new(&mesh, registry);
    start(&nodes, &Reloadable::new(vec![rule]), recorded_max, |stream| {
        !stream.starts_with("full--")
    })
}

fn publish(registry: &StreamRegistry, name: &str, record: Option<bool>) -> Publisher {
    let outputs = Some(OutputChoice { record, targets: None });
    let source = PublisherSource { outputs, ..PublisherSource::PULL };
    registry.publish_as(&name.into()).unwrap().with_source(source)
}

async fn until_recorded(decision: &mut Decision, expected: &[&str]) {
    let decided = decision.wait_for(|all| all.keys().map(|it| it.as_str()).eq(expected.to_vec()));
    within(&format!("{expected:?} are recorded"), decided).await.unwrap();
}

#[tokio::test]
async fn a_rule_or_an_answer_records_encoders_but_no_egress_and_no_input_of_a_failover() {
    let registry = new_registry();
    let mut decision = record_cameras(&registry, 10);

    let egress = registry.publish_as(&"cam-call".into()).unwrap();
    let _egress = egress.with_source(PublisherSource::EGRESS);
    let _publishers = [
        publish(&registry, "cam1", None),
        publish(&registry, "cam2", Some(false)),
        publish(&registry, "other", None),
        publish(&registry, "full--show", Some(true)),
        publish(&registry, "show~backup", Some(true)),
    ];
    let switcher = registry.publish_as(&"show".into()).unwrap();
    switcher.switched(Source::Input(Input::Backup));

    until_recorded(&mut decision, &["cam1", "show"]).await;
}

struct AllowingBackEnd;

impl BackEnd for AllowingBackEnd {
    fn reviews(&self, _: Action) -> bool {
        true
    }

    fn ask<'a>(&'a self, _: &'a AccessRequest<'a>) -> BoxFuture<'a, Verdict> {
        Box::pin(async { Verdict::Allowed(Grant::default()) })
    }
}

#[tokio::test]
async fn no_rule_applies_while_the_answer_about_a_stream_is_unknown() {
    let registry = new_registry();
    registry.set_back_end(Arc::new(AllowingBackEnd));
    let mut decision = record_cameras(&registry, 10);

    let switcher = registry.publish_as(&"cam1".into()).unwrap();
    switcher.switched(Source::Slate);
    let _answered = publish(&registry, "cam2", None);

    until_recorded(&mut decision, &["cam2"]).await;
}

#[tokio::test]
async fn the_next_publisher_of_a_name_does_not_inherit_the_answer() {
    let registry = new_registry();
    let mut decision = record_cameras(&registry, 10);
    let first = publish(&registry, "show", Some(true));
    until_recorded(&mut decision, &["show"]).await;

    drop(first);
    let _second = publish(&registry, "show", None);
    until_recorded(&mut decision, &[]).await;
}

#[tokio::test]
async fn a_recording_beyond_the_limit_displaces_none_and_is_a_fault() {
    let registry = new_registry();
    let mut faults = registry.subscribe_faults();
    let mut decision = record_cameras(&registry, 1);
    let _running = publish(&registry, "cam2", None);
    until_recorded(&mut decision, &["cam2"]).await;

    let _refused = publish(&registry, "cam1", None);
    let fault = within("a fault", faults.recv()).await.unwrap();
    assert!(fault.stream.as_str() == "cam1" && fault.reason.contains("recorded_max"), "{fault:?}");
    until_recorded(&mut decision, &["cam2"]).await;
}
