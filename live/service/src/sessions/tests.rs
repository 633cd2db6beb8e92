//! Tests of the reports of publishers, with a log in memory.

use cluster_mesh::{MemoryNetwork, Mesh};
use proto::id::NodeId;
use state_streams::stream_sessions::{Session, SessionState, session};

use super::{
    EndReason, LogClient, StreamRegistry, StreamReports, StreamSessionCommand, StreamSessions,
};
use crate::testing::{memory_log, new_registry, send_as_pull, until};

fn start_node(log: &LogClient) -> (StreamRegistry, StreamReports) {
    let mesh = Mesh::in_memory(&MemoryNetwork::default(), NodeId(1));
    let registry = new_registry();
    let reports = StreamReports::start(log, &mesh, &registry);
    (registry, reports)
}

fn show(log: &LogClient) -> Option<Session> {
    let mut found = None;
    log.view(&mut |rows| found = session(rows, "show")).unwrap();
    found
}

async fn until_live(log: &LogClient) -> Session {
    until("it is live", || show(log).is_some_and(|it| it.state == SessionState::Live)).await;
    show(log).unwrap()
}

#[tokio::test]
async fn a_node_that_was_taken_for_lost_resumes_its_sessions() {
    let (_, log) = memory_log();
    let (registry, _) = start_node(&log);
    let _sending = send_as_pull(&registry, "show");
    let before = until_live(&log).await;
    assert_eq!(before.feed.source.unwrap().protocol, "pull");

    log.submit::<StreamSessions>(&StreamSessionCommand::LoseNode(NodeId(1))).await.unwrap();
    assert_eq!(until_live(&log).await.id, before.id);
}

#[tokio::test]
async fn a_node_that_stops_interrupts_its_sessions() {
    let (_, log) = memory_log();
    let (registry, reports) = start_node(&log);
    let _sending = send_as_pull(&registry, "show");
    until_live(&log).await;

    reports.stop().await;
    let state = show(&log).unwrap().state;
    assert!(matches!(state, SessionState::Interrupted { reason: EndReason::NodeLost, .. }));
}
