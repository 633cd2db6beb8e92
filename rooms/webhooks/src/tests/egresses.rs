//! Tests of what webhooks say of egresses, and of the rooms that these record.

use proto::egress::{
    EgressCommand, EgressSpec,
    command::{EgressAction, EgressHealth, Quota, Start, StreamNaming},
};
use state_machine::egress::Egresses;

use super::*;

async fn egress(log: &LogClient, action: EgressAction) -> Option<Box<proto::egress::Egress>> {
    log.submit::<Egresses>(&EgressCommand { egress: "MX_1".into(), action }).await.unwrap()
}

/// Opens the hall, and has an egress take it.
async fn record_hall(log: &LogClient) {
    hall(log, create()).await;
    let start = Start {
        room: "hall".into(),
        stream: StreamNaming::Again { or: "show".into() },
        account: "shop".to_owned(),
        spec: EgressSpec::default(),
        quota: Quota { egresses: 1, minutes: 0 },
    };
    egress(log, EgressAction::Start(Box::new(start))).await;
    let held = egress(log, EgressAction::Claim { node: NodeId(1), instead_of: None }).await;
    let (epoch, health) = (held.unwrap().holder.unwrap().epoch, EgressHealth::Live);
    egress(log, EgressAction::Report { epoch, health, version: 1, pushes: Vec::new() }).await;
}

fn file() -> RecordedFile {
    let (stream, egress, room) = (Some("show".into()), Some("MX_1".into()), Some("hall".into()));
    let source = RecordingSource { stream, egress, room };
    RecordedFile { source, ..RecordedFile::new("a.mp4".into(), 9, 2, 3) }
}

async fn next_named(back_end: &mut BackEnd, name: &str) -> Value {
    loop {
        let body = back_end.json().await;
        if body["event"] == name {
            return body;
        }
    }
}

#[tokio::test]
async fn a_room_is_called_recorded_while_an_egress_takes_it() {
    let mut back_end = BackEnd::new(&[]).await;
    let (_, log) = memory_log();
    record_hall(&log).await;
    let webhooks = start(&[&back_end.url], &log);
    webhooks.registered().await;

    let participant = Box::new(Participant::new("PA_1".into(), "ada".into()));
    hall(&log, RoomAction::Join { room_sid: "RM_1".into(), create: None, participant }).await;
    let action = room::command::ParticipantAction::Activate;
    hall(&log, RoomAction::Participant { identity: "ada".into(), sid: None, action }).await;
    let joined = next_named(&mut back_end, "participant_joined").await;
    assert_eq!(joined["room"]["activeRecording"], true);

    hall(&log, RoomAction::Close).await;
    let finished = next_named(&mut back_end, "room_finished").await;
    assert_eq!(finished["room"].get("activeRecording"), None);
}

#[tokio::test]
async fn the_event_of_a_file_does_not_take_the_end_of_its_egress_back() {
    let mut back_end = BackEnd::new(&[]).await;
    let (_, log) = memory_log();
    record_hall(&log).await;
    let webhooks = start(&[&back_end.url], &log);
    webhooks.registered().await;

    webhooks.notify_recording(WebhookKind::RecordingFinished, &file());
    let running = next_named(&mut back_end, "recording_finished").await;
    assert_eq!(running["egressInfo"]["status"], "EGRESS_ACTIVE");

    // The end reaches the log first, because the event waits for a task of its own.
    webhooks.notify_recording(WebhookKind::RecordingStored, &file());
    egress(&log, EgressAction::Stop).await;
    let mut ended = next_named(&mut back_end, "egress_ended").await["egressInfo"].take();
    let stored = next_named(&mut back_end, "recording_stored").await["egressInfo"].take();
    assert_eq!(stored["status"], "EGRESS_COMPLETE");
    assert_eq!(stored["fileResults"][0]["filename"], "a.mp4");
    ended["fileResults"] = stored["fileResults"].clone();
    assert_eq!(stored, ended);
}
